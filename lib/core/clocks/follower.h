/* follower: tracks the cluster time in a process that only receives reports of it.
 *
 * A report is behind by the time it spent in transit, so the report that is furthest ahead is the
 * most accurate. The follower adopts a report that is ahead of its time immediately. Its time
 * decreases only if the reports show that the cluster time itself has moved back: one of them is
 * more than CLOCKS_FOLLOWER_JUMP_MS behind, or CLOCKS_FOLLOWER_REPORTS in a row do not agree, and
 * the best of those is adopted. Reports come from several sources in turn, so a single source that
 * lags does not set the follower back.
 *
 * The module does no I/O and is not thread-safe. now_ms and sent_ms are the local monotonic clock.
 * wall_ms is Unix time; a report of 0 or above INT64_MAX / 2 is ignored. A zeroed struct is ready
 * for use.
 */
#ifndef TC_CORE_CLOCKS_FOLLOWER_H
#define TC_CORE_CLOCKS_FOLLOWER_H

#include <stdint.h>

enum {
    /* A report that is at most this far behind agrees with the follower. Two followers in series
     * stay within the 100 ms that backups allow for clock skew. */
    CLOCKS_FOLLOWER_AGREE_MS = 25,
    CLOCKS_FOLLOWER_REPORTS = 3,
    CLOCKS_FOLLOWER_WAIT_MS = 5000, /* longer than the default interval between pushes */
    CLOCKS_FOLLOWER_JUMP_MS = 60000,
};

struct clocks_follower {
    bool known;        /* a report has arrived */
    int64_t offset_ms; /* the cluster time minus the monotonic time */
    struct {
        uint32_t count;
        uint64_t since_ms;
        int64_t offset_ms; /* the highest one */
    } behind;              /* the latest consecutive reports that did not agree */
};

/* Record the response to a request that was sent at sent_ms. It counts as behind only by what its
 * round trip does not explain. Returns true if it was prompt and not behind; otherwise the caller
 * should ask again soon. */
bool clocks_follower_hear_response(struct clocks_follower *f, uint64_t sent_ms, uint64_t now_ms,
                                   uint64_t wall_ms);
/* Record a report whose delay is unknown. A burst of such reports may share one delay, so those
 * that do not agree must also span CLOCKS_FOLLOWER_WAIT_MS. */
void clocks_follower_hear_push(struct clocks_follower *f, uint64_t now_ms, uint64_t wall_ms);
/* Return the cluster time, or 0 if no report has arrived. */
uint64_t clocks_follower_wall_ms(const struct clocks_follower *f, uint64_t now_ms);

#endif
