/* Private types and functions of the reference module. */
#ifndef TC_ENGINE_REFERENCE_PRIVATE_H
#define TC_ENGINE_REFERENCE_PRIVATE_H

#include "core/entry/entry.h"
#include "engine/reference/reference.h"
#include "engine/rowset/rowset.h"

enum {
    PROBLEM_BYTES = 160,
};

/* A row set, and the number of references that share it. */
struct reference_rows {
    struct tc_fs *fs;
    size_t buffer_bytes;
    struct rowset *set;
    struct reference_observer observer;
    uint32_t uses;
};

/* Sums of hashes over all rows except auxiliary ones. */
struct reference_item_sums {
    uint64_t keys;
    uint64_t items;
};

/* See reference_changes.c. */
struct reference_changes {
    bool enabled;
    uint64_t first; /* index at which the current span began; 0: there is none */
    bool lacks_images;
    struct reference_item_sums expected;
    struct reference_span wrong;
};

struct reference {
    struct reference_rows *rows;
    uint64_t group_id;
    struct tc_buf start; /* as in reference_opts */
    struct tc_buf end;
    bool only_hashes;
    struct tc_buf encoded_hash;      /* scratch */
    struct btree_sums snapshot_sums; /* of the items loaded from the snapshot */
    struct paxos_mark at;
    struct reference_times times;
    struct tc_buf last_key; /* last key loaded from the snapshot */
    uint64_t seal_index;    /* index of the entry that ended this log; 0: none */
    uint16_t seal_type;
    uint64_t seal_group_ids[2]; /* SPLIT: both children; SEAL, MERGE: the merged group and 0 */
    struct tc_buf split_key;
    uint64_t right_group_id; /* MERGE: the right group and the position of its SEAL */
    struct paxos_mark right_at;
    struct reference_changes changes;
    char problem[PROBLEM_BYTES];
};

/* Return true if the row belongs to the key range in reference_opts. */
bool reference__is_wanted(const struct reference *r, struct tc_slice key);
/* Store a row. `hash` is its hash if the caller has computed it, or else NULL.
 *   Errors   TC_ELIMIT  no replica could hold this key or value; those of rowset_put */
TC_MUST_USE tc_err reference__put(struct reference *r, struct tc_slice key, struct tc_slice value,
                                  const struct btree_item_hash *hash);
TC_MUST_USE tc_err reference__delete(struct reference *r, struct tc_slice key);
/* Copy all rows of `from` into `to`. Backfill and capture rows are copied only if `group_rows` is
 * set, because those of one group do not apply to a merged group. */
TC_MUST_USE tc_err reference__copy_rows(struct reference *to, struct reference *from,
                                        bool group_rows);
TC_MUST_USE tc_err reference__sum_items(struct reference *r, struct reference_item_sums *ret_sums);

/* Call this before applying the write. */
TC_MUST_USE tc_err reference__changes_add(struct reference *r, const struct entry_write *w);
/* Call this before the items change in any other way. */
TC_MUST_USE tc_err reference__changes_end_span(struct reference *r);

#endif
