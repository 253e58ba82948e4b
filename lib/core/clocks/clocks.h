/* clocks: what time it is, although the clock of a node may be wrong.
 *
 * A node hears its peers' clocks of the wall and keeps each as its distance from the own monotonic
 * clock. The time is the median of all clocks, the own one among them; of an even number the
 * earlier of the two in the middle. So one wrong clock moves the time of nobody, in whatever
 * direction it is wrong, and with two clocks alone, or right after a start, time stands back rather
 * than running ahead: what is due by it is due. A clock of the wall that jumps is without effect at
 * once, for the distances do not jump with it.
 *
 * A peer read its clock somewhere between question and answer: its distance is known but for an
 * error, and its lower end counts. The answer with the smallest error counts for CLOCKS_RENEW_NS,
 * unless another one contradicts it. A peer that fell silent still tells the time for
 * CLOCKS_KEEP_NS: monotonic clocks run on.
 *
 * Pure: times are arguments, nothing blocks. now_ns is the own monotonic clock, wall_ns counts from
 * 1970. Memory: heap, by peers. One thread. Zero-initialised it is ready.
 */
#ifndef TC_CORE_CLOCKS_H
#define TC_CORE_CLOCKS_H

#include "base/buf.h"

#include <stdbool.h>
#include <stdint.h>

#define CLOCKS_OFF_NS   2000000000    /* further away than this, a clock counts as wrong */
#define CLOCKS_RENEW_NS 10000000000   /* 10 s */
#define CLOCKS_KEEP_NS  3600000000000 /* an hour */

struct clocks {
    struct tc_buf others; /* struct clocks_other[], the earliest clock first */
    bool answered;
};

enum clocks_state {
    CLOCKS_ALONE,  /* nobody has said his time: the own clock is believed */
    CLOCKS_AGREED, /* the own clock says what most say */
    CLOCKS_WRONG,  /* most clocks say another time, which is the one that counts */
    CLOCKS_APART,  /* as many say one time as another, such as two clocks: the earlier one counts */
};

struct clocks_verdict {
    enum clocks_state state;
    int64_t off_ns; /* the own clock is ahead of the others by this, at least; negative: behind */
};

void clocks_deinit(struct clocks *c);
/* An answer of peer to what was sent at sent_ns. wall_ns: what its clock said; 0: it does not tell.
 */
void clocks_hear(struct clocks *c, uint32_t peer, uint64_t sent_ns, uint64_t now_ns,
                 uint64_t wall_ns);
/* After clocks_hear: peer answered from this address, given as a hash (0: not known). Another peer
 * that last answered from there is forgotten. It was replaced, for example with a new disk, and the
 * machine's clock must not count twice. */
void clocks_locate(struct clocks *c, uint32_t peer, uint64_t address);
/* Some peer has answered since the start. Where there are peers, the time is not known before. */
static inline bool clocks_answered(const struct clocks *c) {
    return c->answered;
}
/* The time; own_ns: what the own clock of the wall says. Two calls may see it step back a little.
 */
uint64_t clocks_wall_ns(const struct clocks *c, uint64_t now_ns, uint64_t own_ns);
/* In one word. */
const char *clocks_state_name(enum clocks_state state);
struct clocks_verdict clocks_judge(const struct clocks *c, uint64_t now_ns, uint64_t own_ns);

#endif
