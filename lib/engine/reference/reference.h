/* reference: a replica rebuilt only from the archive, against which live replicas are checked.
 *
 * A reference starts empty or from an archived snapshot, and applies archived log entries in
 * order. Before applying an entry, the reference checks that the index is the next one, that the
 * body matches its checksum, and that the chain hash follows from the previous entry. A
 * reference shares no data with the live replicas, and no code except the B-tree, the entry
 * codec and the chain hash.
 *
 * Use a reference from one thread only. Its memory consists of the B-tree's cache and dirty
 * pages, which the options limit. The tree is stored in a scratch file, which is removed when
 * the reference is freed.
 * Invariant: the tree contains exactly the result of the log up to the index of reference_mark.
 */
#ifndef TC_ENGINE_REFERENCE_H
#define TC_ENGINE_REFERENCE_H

#include "core/paxos/paxos.h"
#include "engine/btree/btree.h"

struct tc_fs;
struct reference;

struct reference_opts {
    uint64_t group_id;
    size_t cache_bytes;     /* 0: 64 MiB */
    size_t dirty_bytes_max; /* above this, pages are written to the scratch file; 0: 64 MiB */
};

/* Create an empty reference at log index 0. `path` names a scratch file in an existing
 * directory; any file with that name is replaced.
 *   Errors   TC_EINVAL, TC_EFULL, TC_EIO (scratch file)
 */
TC_MUST_USE tc_err reference_new(struct tc_fs *fs, const char *path,
                                 const struct reference_opts *opts, struct reference **ret_ref);
/* Copy `from`, with its rows and log position, into a new scratch file.
 *   Errors   as reference_new; TC_ECORRUPT
 */
TC_MUST_USE tc_err reference_copy(struct reference *from, const char *path,
                                  struct reference **ret_ref);
/* Create a reference for another group. The new reference starts at index 0 and stores its rows
 * in the same tree as `other`. This works because the groups of a table have disjoint keys. The
 * exception is backfill progress rows, which are meaningless in a shared tree.
 *
 * Content sums and item counts cover all groups in the tree. When a snapshot is loaded, however,
 * its sums are checked against only that snapshot's items.
 */
struct reference *reference_new_shared(struct reference *other, uint64_t group_id);
/* Free `r`. The scratch file is removed once all references that share it have been freed. NULL is
 * a no-op. */
void reference_free(struct reference *r);

/* Load a snapshot, before any entry is applied. Add every item in ascending key order, then call
 * reference_snapshot_end with the snapshot's log position and content sums (NULL if unknown).
 *   Errors   TC_ECORRUPT  the keys are out of order, or the items do not match the sums
 *            TC_EFULL, TC_EIO (scratch file)
 */
TC_MUST_USE tc_err reference_snapshot_item(struct reference *r, struct tc_slice key,
                                           struct tc_slice value);
TC_MUST_USE tc_err reference_snapshot_end(struct reference *r, const struct paxos_mark *at,
                                          const struct btree_sums *sums);

/* Apply the next log entry. The `body` argument is used instead of e->body.
 *   Errors   TC_ECORRUPT  the index, checksum, chain hash or body is wrong (see reference_problem);
 *                         the log position does not advance
 *            TC_EUNSUPPORTED  this version cannot apply entries of this type
 *            TC_EFULL, TC_EIO (scratch file; discard the reference)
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
 *            TC_EFULL, TC_EIO, TC_ECORRUPT (scratch files)
 */
TC_MUST_USE tc_err reference_merge(struct reference *left, struct reference *right,
                                   uint64_t group_id);
/* Like reference_child, but return a new reference that shares `r`'s tree. `r` is unchanged, so
 * it can be used for the other child too.
 *   Errors   as reference_child
 */
TC_MUST_USE tc_err reference_branch(struct reference *r, uint64_t group_id,
                                    struct reference **ret_ref);
/* After a SPLIT, delete the rows of the child group `group_id` because the caller does not need
 * them in this tree. [`start`, `end`) is the key range of the group that `r` represents.
 *   Errors   as reference_child; TC_EIO, TC_ECORRUPT (scratch file)
 */
TC_MUST_USE tc_err reference_drop_child(struct reference *r, uint64_t group_id,
                                        struct tc_slice start, struct tc_slice end);
/* Like reference_merge, for two references that share a tree. Returns a new reference and leaves
 * both parents unchanged.
 *   Errors   TC_EINVAL
 */
TC_MUST_USE tc_err reference_merge_shared(struct reference *left, struct reference *right,
                                          uint64_t group_id, struct reference **ret_ref);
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
void reference_sums(const struct reference *r, struct btree_sums *ret_sums);
uint64_t reference_item_count(const struct reference *r);
/* Visit the items of one content sum bucket (struct btree_sums) in key order. */
TC_MUST_USE tc_err reference_bucket(struct reference *r, uint32_t bucket,
                                    void (*visit)(void *user, struct tc_slice key,
                                                  const struct btree_item_hash *hash),
                                    void *user);
/* Look up a key. Returns TC_ENOTFOUND if it is absent. The value is valid until the next call. */
TC_MUST_USE tc_err reference_get(struct reference *r, struct tc_slice key,
                                 struct tc_slice *ret_value);
/* Visit the rows in [from, to) in key order; an empty `to` means no upper bound. Keys and values
 * are valid only during the callback. If the callback returns an error, iteration stops with
 * that error. */
typedef tc_err reference_visit(void *user, struct tc_slice key, struct tc_slice value);
TC_MUST_USE tc_err reference_rows(struct reference *r, struct tc_slice from, struct tc_slice to,
                                  reference_visit *visit, void *user);
/* Advance *key to the next row, or to the first row if *key is empty. The value is valid until the
 * next call. Returns TC_EEND if there are no more rows. */
TC_MUST_USE tc_err reference_next(struct reference *r, struct tc_buf *key,
                                  struct tc_slice *ret_value);
/* Return true if a split or merge ended this log, so that successor groups own the items. */
bool reference_is_sealed(const struct reference *r);
/* Return the successor groups: two after a split, one after a merge. Unused elements are 0. */
void reference_successors(const struct reference *r, uint64_t ret_group_ids[2]);

#endif
