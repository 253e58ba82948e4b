/* share: what one router admits of one kind of a table's capacity (quota.h divides it).
 *
 * Admission never waits: a request is admitted while there are tokens, and its exact cost is taken
 * afterwards. The owner asks a gac when quota_share_due says so, and hands the answer in. Without
 * answers the share goes on:
 *   a rate was in force when they ended   at most that part of the limit, or what follows
 *   none was                              QUOTA_ALONE_TIMES of an even part of the limit, at once
 *   nor is the number of routers known    the limit
 *
 * Pure: time is an argument; nothing is allocated.
 */
#ifndef TC_CORE_QUOTA_SHARE_H
#define TC_CORE_QUOTA_SHARE_H

#include "core/bucket/bucket.h"
#include "core/quota/quota.h"

enum {
    QUOTA_ALONE_TIMES = 2,
};

struct quota_counters {
    uint64_t used_mu, refused_mu;
};

struct quota_share {
    struct quota_limit limit;
    struct bucket bucket;
    struct quota_counters total;    /* since this router began with the table */
    struct quota_counters asked;    /* of it, in the report on its way, or in the last one */
    struct quota_counters answered; /* in the last report that was answered */
    uint64_t first_ns;       /* when the oldest request not in a report came; 0: there is none */
    uint64_t asked_first_ns; /* the same, of the report on its way */
    uint64_t asked_ns, next_ns;
    uint64_t heard_ns;     /* of the table's account */
    uint64_t lease_ns;     /* the rate holds until then */
    uint64_t silent_ns;    /* since when no gac answers; 0: one does */
    uint32_t silent_count; /* reports since then */
    struct quota_grant grant;
    uint32_t routers; /* of the cluster, as last heard */
    bool asking, leased, alone, knows_credit;
};

/* A limit of zero is none: everything is admitted, and nobody is asked. */
void quota_share_init(struct quota_share *s, const struct quota_limit *limit, uint64_t now_ns);
void quota_share_set_limit(struct quota_share *s, const struct quota_limit *limit, uint64_t now_ns);

/* May a request be admitted now? A refusal counts as demand. */
bool quota_share_open(struct quota_share *s, uint64_t now_ns);
void quota_share_charge(struct quota_share *s, uint64_t cost_mu, uint64_t now_ns);

/* When a gac should be asked next; UINT64_MAX: when there is traffic again, or after the answer. */
uint64_t quota_share_due(const struct quota_share *s, uint64_t now_ns);
/* What to report, but for the router's name. One of the two below must follow. */
struct quota_report quota_share_ask(struct quota_share *s, uint64_t now_ns);
/* routers: how many the cluster has. */
void quota_share_answered(struct quota_share *s, const struct quota_grant *grant, uint32_t routers,
                          uint64_t now_ns);
/* routers: as the owner heard it last, for whatever table; 0: it never has. */
void quota_share_unanswered(struct quota_share *s, uint32_t routers, uint64_t now_ns);

#endif
