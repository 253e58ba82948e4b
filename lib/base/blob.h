/* tc_blob: an immutable, reference-counted byte string. It lets the log, the network layer and
 * the apply path share an entry without copying it.
 *
 * Any thread may call tc_blob_ref and tc_blob_unref, which are atomic. The bytes may be written
 * only before the blob is first shared.
 */
#ifndef TC_BASE_BLOB_H
#define TC_BASE_BLOB_H

#include "base/slice.h"

struct tc_blob {
    int refs; /* atomic */
    uint32_t len;
    uint8_t data[];
};

/* Allocate a blob with one reference and uninitialized bytes. */
struct tc_blob *tc_blob_new(size_t len);
struct tc_blob *tc_blob_dup(struct tc_slice s);
struct tc_blob *tc_blob_ref(struct tc_blob *b);
/* NULL is a no-op. */
void tc_blob_unref(struct tc_blob *b);

static inline struct tc_slice tc_blob_slice(const struct tc_blob *b) {
    return b ? tc_slice(b->data, b->len) : TC_SLICE_EMPTY;
}

#endif
