/* Lists the items of a table that differ between two points in time, using only the archive.
 *
 * The log between the two points shows which items were written, and when. The items' values are
 * read from the table's state at each point (lib/restore/history). A full export and the
 * incremental exports that follow it therefore agree on every transaction, despite splits and
 * merges. An item that ends up with its original value is not listed, nor is one that was created
 * and deleted again.
 *
 * This module is single-threaded, and its calls block. It needs the memory for reading a restore
 * point, plus one log segment, plus 64 MiB for a scratch B-tree. The B-tree holds the written keys
 * and their old items.
 */
#ifndef TC_JOBS_CHANGES_CHANGES_H
#define TC_JOBS_CHANGES_CHANGES_H

#include "restore/history/history.h"

struct change {
    struct tc_slice item;  /* the new item; empty: it was deleted */
    struct tc_slice old;   /* the old item; empty: it did not exist */
    struct tc_slice keyed; /* the newest version of the item that existed; never empty */
    uint64_t written_us;   /* time of the last write, in Unix microseconds */
};

/* Receives one change. An error stops the walk, and changes_between returns it. */
typedef tc_err changes_visit(void *user, const struct change *c);

struct changes_config {
    const struct scrub_env *env;
    const struct scrub_nodes *nodes;
    uint64_t table_id;
    uint64_t from_ms; /* both times mean the end of that millisecond, as in restore_history_open */
    uint64_t to_ms;
    uint64_t requested_ms; /* as in restore_history_require_complete */
    changes_visit *visit;
    bool (*may_continue)(void *user); /* called often; false aborts the walk with TC_ECLOSED */
    void *user;
};

/* Visit every changed item once, with the deleted items last. ret_why is as in
 * restore_history_open.
 *
 * Errors  TC_ENOTFOUND  the table did not exist at one of the two times
 *         TC_ELIMIT     the table had too many partitions
 *         TC_EFULL      there is no space for the scratch file
 *         those of restore_history_open and of `visit`
 */
TC_MUST_USE tc_err changes_between(const struct changes_config *config, struct tc_buf *ret_why);

#endif
