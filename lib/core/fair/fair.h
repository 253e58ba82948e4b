/* fair: decides which requests to serve when a node is overloaded.
 *
 * While queueing delay is low, all requests are served. When the delay stays high, each table keeps
 * its reserved ("promised") rate, which is its provisioned throughput. The remaining capacity is
 * divided by max-min fairness: tables with low demand get all they need, and the others get equal
 * shares. A table with a hundred times the demand of the others therefore does not delay them.
 *
 * A node's capacity is not known in advance and depends on other load on the machine, so it is
 * found by feedback. Demand beyond the reserved rates is called excess demand. The node admits a
 * fraction of the excess demand, lowering the fraction while the queue is long and raising it once
 * the queue is short. If the reserved rates alone overload the node, they all shrink by the same
 * factor.
 *
 * A follower reports its node's admitted fraction to its leaders. The fraction that a leader admits
 * is capped at the lowest fraction that its followers report.
 *
 * Amounts are in milli-units, as in core/bucket; rates are per second. The module does no I/O and
 * allocates nothing.
 */
#ifndef TC_CORE_FAIR_H
#define TC_CORE_FAIR_H

#include "core/bucket/bucket.h"

#include <stddef.h>

enum {
    FAIR_STEP_MS = 100,  /* interval between adjustments */
    FAIR_LONG_MS = 50,   /* the queue is long if a step's minimum wait reaches this */
    FAIR_SHORT_MS = 25,  /* the queue is short if a step's minimum wait is below this */
    FAIR_LONG_STEPS = 3, /* consecutive long steps before throttling; fewer may be one stall */
    FAIR_ALL = 1000,     /* 100 %, in permille */
    FAIR_SHARE_MIN = 20, /* lower bound of fair.share */
    FAIR_KEPT_MIN = 300, /* lower bound of fair.kept */
};

struct fair {
    uint32_t share;      /* admitted fraction of excess demand, in permille */
    uint32_t kept;       /* honored fraction of the reserved rates, in permille */
    uint32_t long_steps; /* consecutive steps with a long queue */
};

/* Start with no throttling. */
void fair_init(struct fair *f);
/* Adjust the fractions `share` and `kept`. Call every FAIR_STEP_MS with the shortest queueing delay
 * seen in that step. */
void fair_adjust(struct fair *f, uint64_t waited_ms);
/* Raise `share` quickly if the node was mostly idle in the last step, as it is after a heavy client
 * has left. */
void fair_relax(struct fair *f, uint64_t busy_permille);
/* Return true if the node is throttling. */
bool fair_is_short(const struct fair *f);

/* Return true if a table must not be throttled, because it cannot be the cause of the overload.
 * Capacity units do not show that, since a filter can make a unit a thousand times more expensive.
 * The table has used `used_ns` of the last `period_ns`, and the busiest one `heaviest_ns`. */
bool fair_is_light(uint64_t used_ns, uint64_t heaviest_ns, uint64_t period_ns, size_t table_count);

/* A table on this node. */
struct fair_owner {
    uint64_t over; /* internal: the excess demand of all its partitions */
};

/* A partition that this node serves. */
struct fair_part {
    uint32_t owner; /* index of its table */
    /* fair.share of its most overloaded follower; FAIR_ALL if no follower is overloaded */
    uint32_t share;
    uint64_t asked; /* demand, including throttled requests */
    uint64_t promised;
    uint64_t allowed; /* output: the rate to admit */
};

/* Set each partition's allowed rate. A partition whose demand is fully met gets some headroom. */
void fair_divide(const struct fair *f, struct fair_owner *owners, size_t owner_count,
                 struct fair_part *parts, size_t part_count);

/* Measures one partition's demand and enforces its allowed rate. A zeroed struct is ready for
 * use. */
struct fair_meter {
    uint64_t seen_mu; /* cumulative demand at the last step */
    uint64_t rate_mu; /* smoothed demand per second */
    bool follows;     /* a first step has been taken */
    bool limited;
    struct bucket bucket;
};

/* Update the meter with the cumulative demand, including throttled requests. Return the demand per
 * second; 0 if there is none or it is not known yet. */
uint64_t fair_meter_follow(struct fair_meter *m, uint64_t asked_mu, uint64_t passed_ms);
void fair_meter_allow(struct fair_meter *m, uint64_t allowed_mu, uint64_t now_ns);
/* Return true if a request may be served. Charge its cost afterward, when it is known. */
bool fair_meter_open(struct fair_meter *m, uint64_t now_ns);
void fair_meter_charge(struct fair_meter *m, uint64_t mu, uint64_t now_ns);

#endif
