/* index_rows: checks that a group's auxiliary rows match its items.
 *
 * It shares no code with core/index. It derives local index rows, item collection sizes and
 * expiry rows independently, from docs/internals/protocols/index.md. It supports one KEYS_ONLY
 * local index and one TTL attribute.
 *
 * Add the rows in B-tree order; they are copied to the heap. Not thread-safe.
 */
#ifndef TC_SIM_KIT_INDEX_ROWS_H
#define TC_SIM_KIT_INDEX_ROWS_H

#include "base/buf.h"
#include "core/item/item.h"

struct index_rows {
    uint8_t local_id; /* 0: no local index */
    const char *hash; /* key attributes of the table */
    const char *range;
    const char *local;
    const char *ttl;       /* NULL: none */
    struct tc_slice start; /* the group's range */
    struct tc_slice end;
    bool ttl_items;  /* every item must have its expiry row */
    bool ttl_strict; /* every expiry row must have its item */
    struct index_row *rows;
    size_t count;
    uint64_t items;
    uint64_t auxiliary;
    uint64_t locals; /* number of local index rows, and their size including keys */
    uint64_t local_bytes;
    char problem[256]; /* the first mismatch, or "" */
};

void index_rows_add(struct index_rows *r, struct tc_slice key, struct tc_slice value);
/* Call after adding all rows. Return false on a mismatch, which r->problem describes. */
bool index_rows_check(struct index_rows *r);
void index_rows_deinit(struct index_rows *r);

#endif
