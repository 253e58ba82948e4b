/* share: one router's admission control for one table and capacity type. quota.h computes the
 * rates.
 *
 * Admission never blocks: a request is admitted while there are tokens, and its exact cost is
 * charged afterward. quota_share_due says when the caller must send a report to a gac. The caller
 * passes the resulting grant to quota_share_answered.
 *
 * If no gac responds, the router uses a fallback rate. That rate is QUOTA_ALONE_TIMES times
 * the router's even share of the limit, or the whole limit if the number of routers is unknown. A
 * router that had a valid grant when responses stopped uses the higher of the fallback rate and the
 * grant's `hold_mu`. Without a valid grant, the fallback rate applies immediately.
 *
 * The module does no I/O and allocates no memory. The caller supplies the time.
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
    struct quota_counters total;    /* since this router first served the table */
    struct quota_counters asked;    /* `total` at the time of the latest report */
    struct quota_counters answered; /* `total` at the time of the latest successful report */
    uint64_t first_ns;              /* arrival of the oldest unreported request; 0 if none */
    uint64_t asked_first_ns;        /* first_ns of the report in flight */
    uint64_t asked_ns, next_ns;
    uint64_t heard_ns;     /* when the credit in `grant` was current */
    uint64_t lease_ns;     /* when the grant expires */
    uint64_t silent_ns;    /* when reports began to fail; 0 if the last one succeeded */
    uint32_t silent_count; /* consecutive failed reports */
    struct quota_grant grant;
    uint32_t routers; /* last known number of routers in the cluster */
    bool asking, leased, alone, knows_credit;
};

/* A limit of 0 means unlimited: all requests are admitted and no reports are sent. */
void quota_share_init(struct quota_share *s, const struct quota_limit *limit, uint64_t now_ns);
void quota_share_set_limit(struct quota_share *s, const struct quota_limit *limit, uint64_t now_ns);

/* Return true if a request may be admitted. A throttled request still counts as demand. */
bool quota_share_open(struct quota_share *s, uint64_t now_ns);
void quota_share_charge(struct quota_share *s, uint64_t cost_mu, uint64_t now_ns);

/* Return when the next report is due; UINT64_MAX if there is no traffic or a report is in
 * flight. */
uint64_t quota_share_due(const struct quota_share *s, uint64_t now_ns);
/* Build a report; the caller fills in the router's name. The caller must then call
 * quota_share_answered or quota_share_unanswered. */
struct quota_report quota_share_ask(struct quota_share *s, uint64_t now_ns);
/* Record the grant that a gac returned. `routers` is the number of routers in the cluster. */
void quota_share_answered(struct quota_share *s, const struct quota_grant *grant, uint32_t routers,
                          uint64_t now_ns);
/* Record that the report got no response. `routers` is the last router count that the caller
 * received for any table; 0 if unknown. */
void quota_share_unanswered(struct quota_share *s, uint32_t routers, uint64_t now_ns);

#endif
