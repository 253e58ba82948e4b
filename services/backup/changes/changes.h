/* changes: what differs in a table between two moments, from the archive alone.
 *
 * The log between the moments says which items were written, and when; what they were is read from
 * the table as it stood at each moment (restore/past). So full exports and changes from there on
 * agree to the last transaction, whatever was split or merged in between. An item that was written
 * and is again as it was has not changed; one that came and went neither.
 *
 * Threads: one; blocks. Memory: that of past, one segment of the log, and 64 MiB of a B-tree in a
 * scratch file, which holds what was written: the keys, and the items as they were before.
 */
#ifndef TC_SERVICES_BACKUP_CHANGES_H
#define TC_SERVICES_BACKUP_CHANGES_H

#include "restore/past/past.h"

struct change {
    struct tc_slice item;  /* empty: it was deleted */
    struct tc_slice old;   /* empty: it was not there */
    struct tc_slice keyed; /* some version of the item, for its key attributes; never empty */
    uint64_t written_us;   /* the last time, Unix microseconds */
};

/* What changes are told to; an error ends the walk and is what changes_between returns. */
typedef tc_err changes_visit(void *user, const struct change *c);

struct changes_config {
    const struct pass_env *env;
    const struct pass_nodes *nodes;
    uint64_t table_id;
    uint64_t from_ms; /* both to the end of that millisecond, as in past_open */
    uint64_t to_ms;
    changes_visit *visit;
    bool (*go_on)(void *user); /* asked often; false: TC_ECLOSED */
    void *user;
};

/* Every item that differs, each once, those that were deleted last. ret_why: as of past_open.
 *   Errors   TC_ENOTFOUND  the table was not there at one of the moments
 *            TC_ELIMIT     it had too many partitions
 *            TC_EFULL      the scratch file has no room; those of past_open and of visit */
TC_MUST_USE tc_err changes_between(const struct changes_config *config, struct tc_buf *ret_why);

#endif
