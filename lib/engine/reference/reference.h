/* reference: a replica rebuilt only from the archive, against which live replicas are checked.
 *
 * A reference starts empty or from an archived snapshot, and applies archived log entries in
 * order. Before applying an entry, the reference checks that the index is the next one, that the
 * body matches its checksum, and that the chain hash follows from the previous entry. A
 * reference shares no data with the live replicas, and no code except the entry codec, the chain
 * hash and the hash of an item. In particular it has no B-tree: the log's writes are sorted and
 * merged with the snapshot whenever the rows are read (engine/rowset).
 *
 * Use a reference from one thread only. Its memory does not depend on the number of rows. The rows
 * are stored in a scratch file, or only their hashes if that suffices (reference_keep_hashes). Any
 * call that adds or reads rows can fail with TC_EFULL or TC_EIO because of that file; the reference
 * must then be discarded.
 * Invariant: the rows are exactly the result of the log up to the index of reference_mark.
 */
#ifndef TC_ENGINE_REFERENCE_H
#define TC_ENGINE_REFERENCE_H

#include "core/paxos/paxos.h"
#include "engine/btree/btree.h"

struct tc_fs;
struct reference;

/* Told the size of each row that is added. It must not use that reference. If it returns
 * false, the call that adds the row fails with TC_ECLOSED. */
struct reference_observer {
    bool (*on_row)(void *user, size_t bytes); /* may be NULL */
    void *user;
};

struct reference_opts {
    uint64_t group_id;
    /* Discard rows whose owner (index_key_owner) is outside [start, end), because they would be
     * lost in a later split anyway. An empty `end` means no upper bound. */
    struct tc_slice start;
    struct tc_slice end;
    size_t buffer_bytes;                /* memory for sorting; 0: the default of engine/rowset */
    struct reference_observer observer; /* also for the references that share the rows */
};

/* Create an empty reference at log index 0. `path` names a scratch file in an existing
 * directory; any file with that name is replaced.
 *   Errors   TC_EINVAL, TC_EIO
 */
TC_MUST_USE tc_err reference_new(struct tc_fs *fs, const char *path,
                                 const struct reference_opts *opts, struct reference **ret_ref);
/* Copy `from`, with its rows and log position, into a new scratch file.
 *   Errors   as reference_new
 */
TC_MUST_USE tc_err reference_copy(struct reference *from, const char *path,
                                  struct reference **ret_ref);
/* Create a reference for another group. The new reference starts at index 0 and stores its rows
 * in the same set as `other`. This works because the groups of a table have disjoint keys. The
 * exceptions are backfill progress rows and the capture row, which are meaningless in a shared set.
 *
 * Reads and totals cover all groups in the set. When a snapshot is loaded, however,
 * its sums are checked against only that snapshot's items.
 */
struct reference *reference_new_shared(struct reference *other, uint64_t group_id);
/* Free `r`. The scratch file is removed once all references that share it have been freed. NULL is
 * a no-op. */
void reference_free(struct reference *r);

/* Choose whether rows that are added from now on are stored as hashes instead of values. Hashes
 * suffice for reference_totals, reference_bucket and reference_hashes, and need about 20 bytes
 * besides the key. The only other call that may then read them is reference_rows_completed. Version
 * rows and the replication row always keep their values. */
void reference_keep_hashes(struct reference *r, bool only_hashes);

/* Load a snapshot, before any entry is applied. Add every item in ascending key order, then call
 * reference_snapshot_end with the snapshot's log position and content sums (NULL if unknown).
 *   Errors   TC_ECORRUPT  the keys are out of order, or the items do not match the sums
 *            TC_ELIMIT    the key or value is too long
 */
TC_MUST_USE tc_err reference_snapshot_item(struct reference *r, struct tc_slice key,
                                           struct tc_slice value);
TC_MUST_USE tc_err reference_snapshot_end(struct reference *r, const struct paxos_mark *at,
                                          const struct btree_sums *sums);

/* Apply the next log entry. The `body` argument is used instead of e->body.
 *   Errors   TC_ECORRUPT  the index, checksum, chain hash or body is wrong (see reference_problem);
 *                         the log position does not advance
 *            TC_EUNSUPPORTED  this version cannot apply entries of this type
 */
TC_MUST_USE tc_err reference_apply(struct reference *r, const struct paxos_entry *e,
                                   struct tc_slice body);
/* Turn `r` into its child group `group_id`, immediately after a SPLIT entry was applied. Rows
 * outside the child's key range are deleted, and the next entry must be the first of the child's
 * log.
 *   Errors   TC_EINVAL  the last entry is not a SPLIT, or did not create this group
 */
TC_MUST_USE tc_err reference_child(struct reference *r, uint64_t group_id);
/* Turn `left` into the merged group `group_id` by copying the rows of `right` into it. The last
 * entry of `left` must be a MERGE, and the last entry of `right` must be the SEAL that the MERGE
 * refers to. The next entry to be applied must be the first of the merged group's log. After the
 * call, the caller may free `right`.
 *   Errors   TC_EINVAL  the logs do not end with a matching MERGE and SEAL
 */
TC_MUST_USE tc_err reference_merge(struct reference *left, struct reference *right,
                                   uint64_t group_id);
/* Like reference_child, but return a new reference that shares `r`'s rows. `r` is unchanged, so
 * it can be used for the other child too.
 *   Errors   as reference_child
 */
TC_MUST_USE tc_err reference_branch(struct reference *r, uint64_t group_id,
                                    struct reference **ret_ref);
/* After a SPLIT, delete the rows of the child group `group_id` because the caller does not need
 * them in this set. [`start`, `end`) is the key range of the group that `r` represents.
 *   Errors   as reference_child
 */
TC_MUST_USE tc_err reference_drop_child(struct reference *r, uint64_t group_id,
                                        struct tc_slice start, struct tc_slice end);
/* Like reference_merge, for two references that share their rows. Returns a new reference and
 * leaves both parents unchanged. Errors   TC_EINVAL
 */
TC_MUST_USE tc_err reference_merge_shared(struct reference *left, struct reference *right,
                                          uint64_t group_id, struct reference **ret_ref);
/* Check the change lists (core/entry/change.h) of the entries that are applied from now on. This
 * costs two more reads of all rows if the log has change lists, and nothing otherwise. The
 * reference must not share its rows. */
void reference_check_changes(struct reference *r);
/* Get a part of the applied log that has a missing change, a wrong kind or a wrong old image.
 * `first` is 0 if there is none. The rows are correct in either case. */
struct reference_span {
    uint64_t group_id;
    uint64_t first;
    uint64_t last;
};
TC_MUST_USE tc_err reference_wrong_changes(struct reference *r, struct reference_span *ret_span);
/* Return a description of the last TC_ECORRUPT or TC_EUNSUPPORTED error, or "" if there was
 * none. */
const char *reference_problem(const struct reference *r);

/* Timestamps taken from the log's hybrid clock, which increases along the log. write_ms is the time
 * of the latest write, and mark_ms that of the latest scrub marker. A value is 0 if there was no
 * such entry since the reference started. For a reference that starts from a snapshot,
 * reference_snapshot_time sets write_ms to the time of the snapshot's latest write. */
struct reference_times {
    uint64_t write_ms;
    uint64_t mark_ms;
    uint64_t seal_ms;   /* when a split or merge ended the log */
    uint64_t newest_ns; /* upper bound on the hybrid time of all applied entries */
};
struct reference_times reference_times(const struct reference *r);
void reference_snapshot_time(struct reference *r, uint64_t write_ms);
/* Return the position of the last applied entry, or of the snapshot if none was applied. */
struct paxos_mark reference_mark(const struct reference *r);

/* Compute the content sums and the number of rows. This reads all rows. */
struct reference_totals {
    struct btree_sums sums;
    uint64_t item_count;
};
TC_MUST_USE tc_err reference_totals(struct reference *r, struct reference_totals *ret_totals);
/* Visit the items of one content sum bucket (struct btree_sums) in key order. */
typedef void reference_visit_hash(void *user, struct tc_slice key,
                                  const struct btree_item_hash *hash);
TC_MUST_USE tc_err reference_bucket(struct reference *r, uint32_t bucket,
                                    reference_visit_hash *visit, void *user);
/* Like reference_rows, but visit the hashes. TC_EEND from the callback ends either call with
 * TC_OK. */
typedef tc_err reference_take_hash(void *user, struct tc_slice key,
                                   const struct btree_item_hash *hash);
TC_MUST_USE tc_err reference_hashes(struct reference *r, struct tc_slice from, struct tc_slice to,
                                    reference_take_hash *visit, void *user);
/* Look up a key. Returns TC_ENOTFOUND if it is absent. The value is valid until the next call. */
TC_MUST_USE tc_err reference_get(struct reference *r, struct tc_slice key,
                                 struct tc_slice *ret_value);
/* Visit the rows in [from, to) in key order; an empty `to` means no upper bound. Keys and values
 * are valid only during the callback. The callback must not use the reference. If it returns an
 * error, iteration stops with that error. */
typedef tc_err reference_visit(void *user, struct tc_slice key, struct tc_slice value);
TC_MUST_USE tc_err reference_rows(struct reference *r, struct tc_slice from, struct tc_slice to,
                                  reference_visit *visit, void *user);
/* Like reference_rows, for all rows. If a row is stored as a hash, `find` is first asked for its
 * value, which the caller must check. */
typedef tc_err reference_find(void *user, struct tc_slice key, struct tc_slice *ret_value);
TC_MUST_USE tc_err reference_rows_completed(struct reference *r, reference_find *find,
                                            reference_visit *visit, void *user);
/* Advance *key to the next row, or to the first row if *key is empty. The value is valid until the
 * next call. Returns TC_EEND if there are no more rows. */
TC_MUST_USE tc_err reference_next(struct reference *r, struct tc_buf *key,
                                  struct tc_slice *ret_value);
/* Return true if a split or merge ended this log, so that successor groups own the items. */
bool reference_is_sealed(const struct reference *r);

#endif
