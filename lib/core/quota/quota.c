#include "core/quota/quota.h"

#include "base/assert.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "core/rendezvous/rendezvous.h"

enum {
    OWED_S = 10,         /* maximum debt of the account, in seconds of the limit */
    CREDIT_SPREAD_S = 4, /* credit is spent, or debt repaid, over this many seconds */
    ASKS_PER_S = 500,    /* combined report rate allowed for routers that are out of tokens */
    NEXT_MS_MIN = 100,
    NEXT_MS_MAX = 1000,
    BURST_US = 10000, /* minimum period over which a request rate is measured */
    PERMILLE = 1000,
};

#define NS_PER_S    UINT64_C(1000000000)
#define US_PER_S    UINT64_C(1000000)
#define MS_NS       UINT64_C(1000000)
#define RATE_MU_MAX (UINT64_C(1) << 40) /* caps demand to avoid overflow */

#define DEMAND_NS    UINT64_C(1200000000) /* how long reported demand stays valid */
#define ALL_ASKED_NS UINT64_C(100000000)  /* routers out of tokens report within this */
#define OUTAGE_NS    UINT64_C(5000000000) /* a longer gap between reports means a gac outage */

static_assert((int)QUOTA_GACS_MAX <= (int)RENDEZVOUS_SERVERS_MAX, "too many gacs to rank");

struct router {
    uint64_t hash; /* of the name */
    char name[QUOTA_NAME_BYTES_MAX];
    uint64_t used_mu, refused_mu; /* totals from its last report */
    uint64_t seen_ns, until_ns;   /* its demand is valid until until_ns */
    uint64_t demand_mu;           /* per second */
    uint64_t cap_mu;              /* upper bound of its rate until cap_ns */
    uint64_t cap_ns;
};

void quota_deinit(struct quota *q) {
    tc_buf_deinit(&q->routers);
}

static struct router *routers_of(const struct quota *q) {
    return (struct router *)(void *)q->routers.data;
}

static size_t count_of(const struct quota *q) {
    return q->routers.len / sizeof(struct router);
}

uint32_t quota_asking(const struct quota *q, uint64_t now_ns) {
    uint32_t count = 0;
    for (size_t i = 0; i < count_of(q); i++)
        count += now_ns < routers_of(q)[i].until_ns;
    return count;
}

static int64_t clamp_i64(int64_t value, int64_t low, int64_t high) {
    return value < low ? low : value > high ? high : value;
}

/* ---- the account */

/* Return the rate to distribute: the limit, adjusted by part of the credit or debt. */
static uint64_t budget_of(const struct quota *q) {
    int64_t limit = (int64_t)q->limit.rate_mu;
    return (uint64_t)clamp_i64(limit + q->credit_mu / CREDIT_SPREAD_S, limit / 4, INT64_MAX);
}

/* Return the budget in permille of the limit, at least 1. The limit must not be 0. */
static uint64_t budget_permille(const struct quota *q) {
    return max_u64(budget_of(q) * PERMILLE / q->limit.rate_mu, 1);
}

/* Accrue credit, and reconcile it with the router's copy. That copy omits what other routers have
 * used since, and the local value omits usage reported to another gac. Both can only be too high,
 * so the lower one is kept.
 */
static void update_credit(struct quota *q, const struct quota_report *report, uint64_t now_ns) {
    int64_t limit = (int64_t)q->limit.rate_mu, saved = limit * q->limit.saved_ms / 1000;
    uint64_t passed_us = now_ns > q->at_ns ? (now_ns - q->at_ns) / 1000 : 0;
    if (q->at_ns == 0 || now_ns > q->at_ns + 2 * DEMAND_NS)
        q->born_ns = now_ns;
    if (q->at_ns == 0) {
        q->credit_mu = saved;
        q->at_ns = now_ns;
    } else { /* ten minutes fill any account */
        q->credit_mu += limit * (int64_t)min_u64(passed_us, 600 * US_PER_S) / (int64_t)US_PER_S;
        q->at_ns += passed_us * 1000;
    }
    if (report->knows_credit && !TC_MUTANT("quota-account-not-transferred"))
        q->credit_mu = clamp_i64(q->credit_mu, INT64_MIN, report->credit_mu);
    q->credit_mu = clamp_i64(q->credit_mu, -limit * OWED_S, saved);
}

/* ---- routers */

static void forget_old(struct quota *q, uint64_t now_ns) {
    struct router *all = routers_of(q);
    size_t kept = 0, count = count_of(q);
    for (size_t i = 0; i < count; i++)
        if (now_ns < all[i].seen_ns + QUOTA_FORGET_NS)
            all[kept++] = all[i];
    q->routers.len = kept * sizeof *all;
}

static struct router *find_router(const struct quota *q, struct tc_slice name) {
    uint64_t hash = tc_hash64(name, 0);
    for (size_t i = 0; i < count_of(q); i++) {
        struct router *r = &routers_of(q)[i];
        if (r->hash == hash && tc_slice_eq(tc_slice_str(r->name), name))
            return r;
    }
    return NULL;
}

uint64_t quota_last_used(const struct quota *q, struct tc_slice router) {
    const struct router *r = find_router(q, router);
    return r ? r->used_mu : 0;
}

static struct router *add_router(struct quota *q, struct tc_slice name, uint64_t now_ns) {
    forget_old(q, now_ns);
    if (count_of(q) == QUOTA_ROUTERS_MAX || name.len >= QUOTA_NAME_BYTES_MAX)
        return NULL;
    struct router *r = (struct router *)(void *)tc_buf_extend(&q->routers, sizeof *r);
    *r = (struct router){.hash = tc_hash64(name, 0)};
    memcpy(r->name, name.data, name.len);
    return r;
}

/* Return the usage since the router's last report to any gac. After an outage only one second's
 * worth is charged, because charging all of it would stall the table. */
static uint64_t usage_since_last_report(struct router *r, const struct quota_report *report,
                                        uint64_t *ret_refused_mu) {
    bool first = r->seen_ns == 0 || report->used_mu < r->used_mu ||
                 report->refused_mu < r->refused_mu; /* a new or restarted router */
    uint64_t used_mu = first ? UINT64_MAX : report->used_mu - r->used_mu;
    used_mu = used_mu < report->recent_mu ? used_mu : report->recent_mu;
    *ret_refused_mu = first ? 0 : report->refused_mu - r->refused_mu;
    r->used_mu = report->used_mu;
    r->refused_mu = report->refused_mu;
    if (report->since_first_ns > OUTAGE_NS && !TC_MUTANT("quota-outage-charged-at-once"))
        used_mu /= report->since_first_ns / NS_PER_S;
    return used_mu;
}

/* Update the router's demand per second. The first request in a report starts the measured period,
 * so it is not counted. */
static void update_demand(struct router *r, const struct quota_report *report, uint64_t asked_mu,
                          uint64_t now_ns) {
    uint64_t k = min_u64(asked_mu, RATE_MU_MAX), demand_mu = 0;
    if (k > QUOTA_UNIT_MU)
        demand_mu =
            (k - QUOTA_UNIT_MU) * US_PER_S / max_u64(report->since_first_ns / 1000, BURST_US);
    if (r->seen_ns != 0 && now_ns > r->seen_ns)
        demand_mu = max_u64(demand_mu, k * US_PER_S / max_u64((now_ns - r->seen_ns) / 1000, 1));
    r->demand_mu = min_u64(demand_mu, RATE_MU_MAX);
}

/* ---- dividing the budget */

/* A gac that has just taken over a table knows only a few routers' demand. Until the others have
 * reported, cap each router at its grant from the previous gac, or at a small initial rate. */
static void update_takeover_cap(const struct quota *q, struct router *r,
                                const struct quota_report *report, uint32_t routers,
                                uint64_t now_ns) {
    if (r->seen_ns >= q->born_ns || now_ns > q->born_ns + DEMAND_NS)
        return;
    if (report->hold_mu > 0) {
        r->cap_mu = min_u64(report->hold_mu, RATE_MU_MAX) * budget_permille(q) / PERMILLE;
        r->cap_ns = q->born_ns + DEMAND_NS;
    } else {
        r->cap_mu = budget_of(q) * 2 / (routers ? routers : 1);
        r->cap_ns = q->born_ns + ALL_ASKED_NS;
    }
}

/* Return the highest per-router cap at which the total demand fits into the budget. */
static uint64_t water_level(const struct quota *q, uint64_t budget_mu, uint64_t now_ns) {
    uint64_t low = 0, high = budget_mu;
    while (low < high) {
        uint64_t level = low + (high - low + 1) / 2, sum = 0;
        for (size_t i = 0; i < count_of(q); i++) {
            const struct router *r = &routers_of(q)[i];
            if (now_ns < r->until_ns)
                sum += min_u64(r->demand_mu, level);
        }
        if (sum > budget_mu)
            high = level - 1;
        else
            low = level;
    }
    return low;
}

/* Return the router's rate when total demand exceeds the budget. */
static uint64_t rate_when_scarce(const struct quota *q, struct router *me, uint64_t total_mu,
                                 uint64_t count, uint64_t interval_ns, struct quota_grant *g,
                                 uint64_t now_ns) {
    uint64_t wanted_mu = me->demand_mu + me->demand_mu / 4, budget_mu = budget_of(q);
    uint64_t level_mu = water_level(q, budget_mu, now_ns);
    g->next_ms = (uint32_t)max_u64(NEXT_MS_MIN, min_u64(count * 1000 / ASKS_PER_S, NEXT_MS_MAX));
    /* A router reports as soon as it runs out of tokens, so a long gap means that its demand is
     * gone. */
    uint64_t silent_ns = 2 * interval_ns + NS_PER_S * QUOTA_UNIT_MU / max_u64(me->demand_mu, 1);
    uint64_t counts_ns = max_u64(g->next_ms * MS_NS * 3 / 2, silent_ns);
    if (TC_MUTANT("quota-demand-expires-early")) /* expires before the router may report again */
        counts_ns = NEXT_MS_MIN * MS_NS;
    if (wanted_mu > level_mu)
        me->until_ns = now_ns + min_u64(counts_ns, DEMAND_NS);
    if (TC_MUTANT("quota-shares-by-demand"))
        return budget_mu * (me->demand_mu * PERMILLE / total_mu) / PERMILLE;
    return min_u64(wanted_mu, level_mu);
}

static struct quota_grant compute_grant(struct quota *q, struct router *me, uint64_t interval_ns,
                                        uint64_t now_ns) {
    struct quota_grant g = {.credit_mu = q->credit_mu};
    uint64_t total_mu = 0, count = 0, budget_mu = budget_of(q);
    me->until_ns = now_ns + DEMAND_NS;
    for (size_t i = 0; i < count_of(q); i++) {
        const struct router *r = &routers_of(q)[i];
        bool counts = now_ns < r->until_ns;
        total_mu += counts ? r->demand_mu : 0;
        count += counts;
    }
    if (total_mu > budget_mu)
        g.rate_mu = rate_when_scarce(q, me, total_mu, count, interval_ns, &g, now_ns);
    else
        g.rate_mu = me->demand_mu + me->demand_mu / 4 + (budget_mu - total_mu) / max_u64(count, 1);
    if (now_ns < me->cap_ns && !TC_MUTANT("quota-takeover-overshares"))
        g.rate_mu = min_u64(g.rate_mu, me->cap_mu);
    q->budget_mu = budget_mu;
    g.hold_mu = min_u64(q->limit.rate_mu, g.rate_mu * PERMILLE / budget_permille(q));
    return g;
}

struct quota_grant quota_take_report(struct quota *q, const struct quota_limit *limit,
                                     const struct quota_report *report, uint32_t routers,
                                     uint64_t now_ns) {
    q->limit = *limit;
    update_credit(q, report, now_ns);
    struct router *me = find_router(q, report->router);
    if (me == NULL)
        me = add_router(q, report->router, now_ns);
    if (me == NULL || limit->rate_mu == 0)
        return (struct quota_grant){.next_ms = NEXT_MS_MAX, .credit_mu = q->credit_mu};
    uint64_t refused_mu, used_mu = usage_since_last_report(me, report, &refused_mu);
    uint64_t interval_ns = me->seen_ns && now_ns > me->seen_ns ? now_ns - me->seen_ns : 0;
    if (!TC_MUTANT("quota-usage-not-charged"))
        q->credit_mu = clamp_i64(q->credit_mu - (int64_t)used_mu, -(int64_t)limit->rate_mu * OWED_S,
                                 INT64_MAX);
    update_demand(me, report, used_mu + refused_mu, now_ns);
    update_takeover_cap(q, me, report, routers, now_ns);
    me->seen_ns = now_ns;
    return compute_grant(q, me, interval_ns, now_ns);
}

size_t quota_ring_pick(uint64_t table_id, const char *const *nodes, size_t count, size_t rank) {
    TC_ASSERT(count > 0 && count <= QUOTA_GACS_MAX);
    struct rendezvous_pair pairs[QUOTA_GACS_MAX];
    for (size_t i = 0; i < count; i++)
        pairs[i] = (struct rendezvous_pair){.bytes = tc_slice_str(nodes[i]), .seed = table_id};
    return rendezvous_pick(pairs, count, rank % count);
}
