/* Pushes table records from the leader of the system group to memds
 * (docs/internals/contracts.md). */
#ifndef TC_ENGINE_STORE_GROUP_TABLES_H
#define TC_ENGINE_STORE_GROUP_TABLES_H

#include "engine/store/store_private.h"

/* If the mutation `m` of the system group changes a table record, push that record. Call this
 * before applying the mutation. */
void store__tables_changing(struct replica *r, const struct entry_mutation *m);
/* If the replica leads the system group, push the next `count` table records. After the last
 * table, the next call starts again at the first. */
void store__tables_push(struct replica *r, size_t count);

#endif
