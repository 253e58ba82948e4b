#include "core/quota/share.h"

#include "base/minmax.h"
#include "base/mutant.h"

enum {
    MS_NS = 1000000,
    ASK_MS = 1000,    /* report interval for a table in use */
    DRY_ASK_MS = 50,  /* report interval when out of tokens */
    GRANT_MS = 100,   /* tokens added with each grant, as time at the granted rate */
    KEEP_MS = 500,    /* bucket size, as time at the granted rate */
    FLOOR_UNITS = 2,  /* minimum initial tokens and bucket size */
    DEBT_S = 5,       /* maximum overdraft, in seconds of the limit */
    DEBT_MU = 500000, /* lower bound of that maximum: the cost of the largest item */
};

/* Return the burst that any router may start with: 0.1 s of an even share of the limit. */
static uint64_t initial_burst(const struct quota_share *s) {
    return max_u64(FLOOR_UNITS * QUOTA_UNIT_MU, s->limit.rate_mu / 10 / max_u64(s->routers, 1));
}

static void set_rate(struct quota_share *s, uint64_t rate_mu, uint64_t burst_mu, uint64_t now_ns) {
    struct bucket_config config = {.rate_mu_per_s =
                                       rate_mu < BUCKET_RATE_MU_MAX ? rate_mu : BUCKET_RATE_MU_MAX,
                                   .burst_mu = burst_mu,
                                   .debt_mu_max = max_u64(s->limit.rate_mu * DEBT_S, DEBT_MU)};
    bucket_configure(&s->bucket, &config, now_ns);
}

/* Start with one second of the whole limit. The first report accounts for what was used. */
void quota_share_init(struct quota_share *s, const struct quota_limit *limit, uint64_t now_ns) {
    *s = (struct quota_share){.limit = *limit};
    struct bucket_config config = {.burst_mu = max_u64(initial_burst(s), limit->rate_mu)};
    bucket_init(&s->bucket, &config, now_ns);
    set_rate(s, limit->rate_mu, max_u64(initial_burst(s), limit->rate_mu), now_ns);
}

void quota_share_set_limit(struct quota_share *s, const struct quota_limit *limit,
                           uint64_t now_ns) {
    bool same = s->limit.rate_mu == limit->rate_mu;
    s->limit = *limit;
    if (same)
        return;
    /* The new limit applies immediately; the next grant divides it among the routers. */
    set_rate(s, limit->rate_mu, max_u64(initial_burst(s), limit->rate_mu / 2), now_ns);
    s->lease_ns = 0;
}

/* Handle an expired grant, and switch to the fallback rate if no gac responds. If a grant was valid
 * when responses stopped, wait QUOTA_LEASE_MS before switching. */
static void update_fallback(struct quota_share *s, uint64_t now_ns) {
    if (s->leased && now_ns >= s->lease_ns) {
        s->leased = false;
        set_rate(s, s->bucket.rate_mu_per_s, initial_burst(s), now_ns);
    }
    bool held = s->silent_ns < s->lease_ns;
    if (s->alone || s->silent_ns == 0 ||
        (held && now_ns < s->silent_ns + (uint64_t)QUOTA_LEASE_MS * MS_NS))
        return;
    uint64_t rate_mu =
        s->routers ? s->limit.rate_mu * QUOTA_ALONE_TIMES / s->routers : s->limit.rate_mu;
    if (held)
        rate_mu = max_u64(rate_mu, s->grant.hold_mu);
    s->alone = true;
    set_rate(s, rate_mu, max_u64(initial_burst(s), rate_mu / 1000 * KEEP_MS), now_ns);
}

static void note_request(struct quota_share *s, uint64_t now_ns) {
    if (s->first_ns == 0)
        s->first_ns = now_ns;
}

bool quota_share_open(struct quota_share *s, uint64_t now_ns) {
    if (s->limit.rate_mu == 0)
        return true;
    update_fallback(s, now_ns);
    note_request(s, now_ns);
    if (bucket_open(&s->bucket, now_ns))
        return true;
    s->total.refused_mu += QUOTA_UNIT_MU;
    return false;
}

void quota_share_charge(struct quota_share *s, uint64_t cost_mu, uint64_t now_ns) {
    if (s->limit.rate_mu == 0)
        return;
    note_request(s, now_ns);
    s->total.used_mu += cost_mu;
    bucket_debit(&s->bucket, cost_mu, now_ns);
}

/* ---- reporting */

uint64_t quota_share_due(const struct quota_share *s, uint64_t now_ns) {
    if (s->asking || s->limit.rate_mu == 0 || s->first_ns == 0)
        return UINT64_MAX;
    uint64_t every_ns = s->asked_ns + (uint64_t)ASK_MS * MS_NS;
    if (s->silent_ns != 0) /* retry once immediately, then at the normal interval */
        return s->silent_count == 1 ? now_ns : every_ns;
    if (now_ns >= s->lease_ns)
        return now_ns;
    if (s->bucket.tokens_mu > 0 || s->total.refused_mu == s->asked.refused_mu ||
        TC_MUTANT("quota-no-urgent-report"))
        return every_ns;
    uint64_t dry_ns = max_u64(s->next_ns, s->asked_ns + (uint64_t)DRY_ASK_MS * MS_NS);
    return dry_ns < every_ns ? dry_ns : every_ns;
}

/* Return the table's last known credit plus what has accrued since. */
static int64_t credit_now(const struct quota_share *s, uint64_t now_ns) {
    const uint64_t full_ns = 1000000000u * UINT64_C(600); /* long enough to fill any account */
    uint64_t passed_ns = now_ns - s->heard_ns;
    uint64_t passed_us = (passed_ns < full_ns ? passed_ns : full_ns) / 1000;
    return s->grant.credit_mu + (int64_t)(s->limit.rate_mu * passed_us / 1000000);
}

struct quota_report quota_share_ask(struct quota_share *s, uint64_t now_ns) {
    struct quota_report r = {
        .used_mu = s->total.used_mu,
        .refused_mu = s->total.refused_mu,
        .recent_mu =
            s->total.used_mu - (TC_MUTANT("quota-reports-deltas") ? s->asked : s->answered).used_mu,
        .since_first_ns = s->first_ns ? now_ns - s->first_ns : 0,
        .hold_mu = now_ns < s->lease_ns ? s->grant.hold_mu : 0,
        .knows_credit = s->knows_credit,
        .credit_mu = credit_now(s, now_ns),
    };
    s->asking = true;
    s->asked = s->total;
    s->asked_ns = now_ns;
    s->asked_first_ns = s->first_ns;
    s->first_ns = 0;
    return r;
}

/* Return the tokens that come with a grant, so that a router can follow a jump in demand before the
 * other routers' demands have expired at the gac.
 *
 * A throttled router requests a grant about every GRANT_MS, so a full advance doubles its rate. The
 * account would absorb that as a permanent debt of two seconds of the limit, which the routers
 * would overshoot by again whenever the balance is lost. Therefore only an increase of the rate is
 * advanced once the debt exceeds what one report interval explains. */
static uint64_t advance_for_grant(const struct quota_share *s, const struct quota_grant *grant) {
    bool in_debt = grant->credit_mu < -(int64_t)(s->limit.rate_mu * ASK_MS / 1000) &&
                   !TC_MUTANT("quota-advance-while-in-debt");
    uint64_t covered_mu = in_debt && s->leased ? s->grant.rate_mu : 0;
    return (max_u64(grant->rate_mu, covered_mu) - covered_mu) / 1000 * GRANT_MS;
}

void quota_share_answered(struct quota_share *s, const struct quota_grant *grant, uint32_t routers,
                          uint64_t now_ns) {
    uint64_t advance_mu = advance_for_grant(s, grant);
    s->asking = s->alone = false;
    s->answered = s->asked;
    s->heard_ns = s->asked_ns; /* the gac read the balance no earlier than this */
    s->silent_ns = s->silent_count = 0;
    s->leased = s->knows_credit = true;
    s->lease_ns = s->asked_ns + (uint64_t)QUOTA_LEASE_MS * MS_NS;
    s->next_ns = now_ns + (uint64_t)grant->next_ms * MS_NS;
    s->grant = *grant;
    s->routers = routers;
    set_rate(s, grant->rate_mu, max_u64(initial_burst(s), grant->rate_mu / 1000 * KEEP_MS), now_ns);
    bucket_add(&s->bucket, advance_mu);
}

void quota_share_unanswered(struct quota_share *s, uint32_t routers, uint64_t now_ns) {
    if (routers > 0 && !TC_MUTANT("quota-router-assumes-alone"))
        s->routers = routers;
    s->asking = false;
    if (s->asked_first_ns != 0)
        s->first_ns = s->asked_first_ns;
    if (s->silent_count++ == 0)
        s->silent_ns = s->asked_ns;
    update_fallback(s, now_ns);
}
