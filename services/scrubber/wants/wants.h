/* wants: which restore points of a table the archive must retain, according to the system tables.
 *
 * Every table retains its most recent restore points. Point-in-time recovery adds its window, and
 * an unfinished export or restore adds everything since the point that it reads.
 *
 * A backup is retained by its restore plan (restore/plan/pins.h), not here. While a plan is being
 * made, nothing of its table is removed, and every other table retains the backup's point, because
 * it may have decided a transaction that was in flight. A damaged backup retains what is left of
 * its point between two attempts to plan it.
 *
 * Pure but for heap buffers. A zeroed struct is valid. Limits: those of the records.
 */
#ifndef TC_SERVICES_SCRUBBER_WANTS_H
#define TC_SERVICES_SCRUBBER_WANTS_H

#include "base/buf.h"
#include "base/err.h"
#include "base/map.h"

struct wants {
    struct tc_buf tables;  /* struct wants__table: every table and global index */
    struct tc_buf moments; /* struct wants__moment */
    struct tc_map plans;   /* key of each plan that a backup names -> struct wants__plan */
    struct tc_buf answer;  /* uint64_t: the moments of the last answer */
};

struct wants_answer {
    uint64_t window_ms;    /* every restore point of the last so many ms */
    const uint64_t *at_ms; /* and these; borrowed until the next call */
    size_t at_count;
    bool frozen; /* nothing may be removed */
};

/* The kinds of records (engine/system) that say something about it; NULL ends them. */
extern const char *const wants_kinds[];

void wants_deinit(struct wants *w);
/* Take one record of one of these kinds.
 *   Errors   TC_ECORRUPT  it cannot be understood, so nothing may be removed */
TC_MUST_USE tc_err wants_take(struct wants *w, const char *kind, struct tc_slice data);
/* After the last record: freeze the table of each backup whose plan cannot be read. */
void wants_check_plans(struct wants *w, bool (*is_readable)(void *user, const char *key),
                       void *user);
bool wants_names_plan(const struct wants *w, const char *key);
bool wants_has_table(const struct wants *w, uint64_t table_id);
/* The table need not exist any more; table_id 0 stands for any table. last_ms is the window that
 * every table retains, and is added to the others. */
struct wants_answer wants_of(struct wants *w, uint64_t table_id, uint64_t now_ms, uint64_t last_ms);

#endif
