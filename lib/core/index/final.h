/* A schema whose version has its low 32 bits set is the final schema of a table that is being
 * deleted. Older releases take it for an ordinary schema. If a recovery undoes the deletion, the
 * next version is an ordinary one again. */
#ifndef TC_CORE_INDEX_FINAL_H
#define TC_CORE_INDEX_FINAL_H

#include <stdint.h>

static inline uint64_t index_final_version(uint64_t schema_version) {
    return schema_version | UINT32_MAX;
}

static inline bool index_version_is_final(uint64_t schema_version) {
    return schema_version == index_final_version(schema_version);
}

#endif
