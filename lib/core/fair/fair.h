/* fair: who is served when a node is asked for more than it can do.
 *
 * While requests wait for a moment only, everybody is served. When the node's queue stays long,
 * each table keeps what it was promised, its provisioned throughput, and the rest of the node is
 * divided among the tables by max-min fairness: whoever wants little gets it all, the others get
 * the same. One table that wants a hundred times more than its neighbours does not make them wait.
 *
 * What a node can do is not known beforehand and changes with its neighbours on the machine. So it
 * is found out: of what is asked beyond promises less is taken as long as the queue is long, and
 * more once it is short. If the promises alone are too much, they shrink too, for all alike.
 *
 * A node that follows others' writes tells them its share: leaders take no more beyond promises
 * than the most crowded of their followers' nodes.
 *
 * Amounts are milli-units as in core/bucket, per second where they are rates. Pure; no allocation.
 */
#ifndef TC_CORE_FAIR_H
#define TC_CORE_FAIR_H

#include "core/bucket/bucket.h"

#include <stddef.h>

enum {
    FAIR_STEP_MS = 100,  /* between two adjustments */
    FAIR_LONG_MS = 50,   /* a queue that never was shorter in a step */
    FAIR_SHORT_MS = 25,  /* ... that was */
    FAIR_LONG_STEPS = 3, /* in a row, before the first refusal: fewer may be one stall */
    FAIR_ALL = 1000,     /* permille */
    FAIR_SHARE_MIN = 20, /* of what is asked beyond promises, in permille */
    FAIR_KEPT_MIN = 300, /* of promises */
};

struct fair {
    uint32_t share;      /* of what is asked beyond promises, in permille */
    uint32_t kept;       /* of promises */
    uint32_t long_steps; /* in a row */
};

/* Everybody is served. */
void fair_init(struct fair *f);
/* One step of FAIR_STEP_MS: the shortest time that a request waited in it. */
void fair_adjust(struct fair *f, uint64_t waited_ms);
/* Somebody is refused something. */
bool fair_is_short(const struct fair *f);

/* A table on this node. */
struct fair_owner {
    uint64_t over; /* own: asked beyond promises, all of its parts together */
};

/* A partition that this node serves. */
struct fair_part {
    uint32_t owner; /* index of its table */
    uint32_t share; /* of the most crowded node that follows its writes; FAIR_ALL: none is */
    uint64_t asked; /* refused requests included */
    uint64_t promised;
    uint64_t allowed; /* the answer */
};

/* Say how much of what is asked is allowed. Something more than asked is, where nothing is short.
 */
void fair_divide(const struct fair *f, struct fair_owner *owners, size_t owner_count,
                 struct fair_part *parts, size_t part_count);

/* What one partition is asked for and allowed. A zeroed one has just begun. */
struct fair_meter {
    uint64_t seen_mu; /* asked for at the last step, counted from the start */
    uint64_t rate_mu; /* smoothed */
    bool follows;     /* there was a step */
    bool limited;
    struct bucket bucket;
};

/* A step: so much was asked for since the start, refused requests included. What it is per second;
 * 0: nothing, or not known yet. */
uint64_t fair_meter_follow(struct fair_meter *m, uint64_t asked_mu, uint64_t passed_ms);
void fair_meter_allow(struct fair_meter *m, uint64_t allowed_mu, uint64_t now_ns);
/* May a request be served? Its cost is charged when it is known. */
bool fair_meter_open(struct fair_meter *m, uint64_t now_ns);
void fair_meter_charge(struct fair_meter *m, uint64_t mu, uint64_t now_ns);

#endif
