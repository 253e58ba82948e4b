/* clocks: estimates the cluster's wall time, tolerating a node whose clock is wrong.
 *
 * A node stores each peer's wall clock as an offset from its own monotonic clock. The cluster time
 * is the median of all wall clocks, including the local one; with an even number of clocks, the
 * median is the earlier of the middle two. A single wrong clock therefore changes no node's time,
 * in either direction. With only two clocks, or just after startup, the estimate errs toward the
 * past, so nothing expires early. A jump of the local wall clock has no effect, because the offsets
 * do not depend on it.
 *
 * A peer reads its clock at some point between request and response, so each offset is a range, and
 * its lower end is used. The most precise measurement is kept for CLOCKS_RENEW_NS unless a new one
 * contradicts it. An unreachable peer's offset stays in use for CLOCKS_KEEP_NS.
 *
 * The module does no I/O, never blocks and is single-threaded. The caller passes in all times.
 * now_ns is the local monotonic clock; wall_ns is Unix time. Heap use grows with the number of
 * peers. A zeroed struct is ready for use.
 */
#ifndef TC_CORE_CLOCKS_H
#define TC_CORE_CLOCKS_H

#include "base/buf.h"

#include <stdint.h>

#define CLOCKS_OFF_NS   2000000000    /* a clock that is further off counts as wrong */
#define CLOCKS_RENEW_NS 10000000000   /* 10 s */
#define CLOCKS_KEEP_NS  3600000000000 /* an hour */

struct clocks {
    struct tc_buf others; /* struct clocks_other[], the earliest clock first */
    bool answered;
};

enum clocks_state {
    CLOCKS_ALONE,  /* no peer has reported its time; the local clock is used */
    CLOCKS_AGREED, /* the local clock agrees with the majority */
    CLOCKS_WRONG,  /* the majority disagrees with the local clock and overrides it */
    CLOCKS_APART,  /* the clocks are split evenly; the earlier time is used */
};

struct clocks_verdict {
    enum clocks_state state;
    int64_t off_ns; /* minimum lead of the local clock over the others; negative if behind */
};

void clocks_deinit(struct clocks *c);
/* Record a peer's response to a request sent at sent_ns. wall_ns is the peer's wall clock, or 0 if
 * it did not report one.
 */
void clocks_hear(struct clocks *c, uint32_t peer, uint64_t sent_ns, uint64_t now_ns,
                 uint64_t wall_ns);
/* Call after clocks_hear with a hash of the address that the peer responded from (0 if unknown).
 * Any other peer last seen at that address is forgotten, so that one machine's clock does not count
 * twice. Two peers have the same address when one has replaced the other, for example because the
 * machine got a new disk. */
void clocks_locate(struct clocks *c, uint32_t peer, uint64_t address);
/* Return true if any peer has responded since startup. Until then, a node that has peers does not
 * know the cluster time. */
static inline bool clocks_answered(const struct clocks *c) {
    return c->answered;
}
/* Return the cluster time. own_ns is the local wall clock. The result may step back slightly
 * between calls.
 */
uint64_t clocks_wall_ns(const struct clocks *c, uint64_t now_ns, uint64_t own_ns);
/* Return the state's one-word name. */
const char *clocks_state_name(enum clocks_state state);
struct clocks_verdict clocks_judge(const struct clocks *c, uint64_t now_ns, uint64_t own_ns);

#endif
