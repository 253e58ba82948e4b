#include "core/fair/fair.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/mutant.h"

/* Decrease quickly and increase slowly: a long queue delays all tables, while throttling affects
 * only the heaviest. */
enum {
    SHARE_DOWN = 850, /* multiplier per step, in permille */
    SHARE_UP = 1040,
    SHARE_STEP = 4, /* minimum increase per step */
    KEPT_DOWN = 970,
    KEPT_STEP = 10,
    IDLE_PERMILLE = 250, /* a node that is less busy can certainly take twice its load */
    LIGHT_TABLES_MIN = 8,
    ROOM = 4, /* allow 1/4 more than the current demand until the next step */
};

/* Per-partition metering. */
enum {
    SMOOTH = 4,     /* steps over which the rate is smoothed */
    BURST_MS = 200, /* burst size, as time at the allowed rate */
    DEBT_MS = 1000,
    UNIT_MU = 1000,
};

void fair_init(struct fair *f) {
    *f = (struct fair){.share = FAIR_ALL, .kept = FAIR_ALL};
}

bool fair_is_short(const struct fair *f) {
    return f->share < FAIR_ALL || f->kept < FAIR_ALL;
}

static uint32_t scale_down(uint32_t value, uint32_t permille, uint32_t least) {
    uint32_t next = value * permille / FAIR_ALL;
    return next < least ? least : next;
}

static uint32_t step_up(uint32_t value, uint32_t step) {
    return value + step > FAIR_ALL ? FAIR_ALL : value + step;
}

void fair_adjust(struct fair *f, uint64_t waited_ms) {
    f->long_steps = waited_ms >= FAIR_LONG_MS ? f->long_steps + 1 : 0;
    if (!fair_is_short(f) && f->long_steps < FAIR_LONG_STEPS)
        return;
    if (waited_ms >= FAIR_LONG_MS && f->share > FAIR_SHARE_MIN)
        f->share = scale_down(f->share, SHARE_DOWN, FAIR_SHARE_MIN);
    else if (waited_ms >= FAIR_LONG_MS && !TC_MUTANT("serve-beyond-node-capacity"))
        f->kept = scale_down(f->kept, KEPT_DOWN, FAIR_KEPT_MIN);
    if (waited_ms >= FAIR_SHORT_MS)
        return;
    if (f->kept < FAIR_ALL)
        f->kept = step_up(f->kept, KEPT_STEP);
    else
        f->share = step_up(f->share, f->share * (SHARE_UP - FAIR_ALL) / FAIR_ALL + SHARE_STEP);
}

void fair_relax(struct fair *f, uint64_t busy_permille) {
    if (f->long_steps == 0 && f->kept == FAIR_ALL && busy_permille < IDLE_PERMILLE)
        f->share = step_up(f->share, f->share);
}

/* ---- dividing capacity */

/* The second condition protects a table whose overloaded follower is busy with tables that this
 * node does not have. */
bool fair_is_light(uint64_t used_ns, uint64_t heaviest_ns, uint64_t period_ns, size_t table_count) {
    const uint64_t idle_ns = period_ns * IDLE_PERMILLE / FAIR_ALL;
    return used_ns < heaviest_ns / 2 || used_ns < idle_ns / max_u64(table_count, LIGHT_TABLES_MIN);
}

static uint64_t reserved_rate(const struct fair *f, const struct fair_part *p) {
    return TC_MUTANT("overload-no-reserve") ? 0 : p->promised * f->kept / FAIR_ALL;
}

static uint64_t excess_demand(const struct fair *f, const struct fair_part *p) {
    uint64_t kept = reserved_rate(f, p);
    return p->asked > kept ? p->asked - kept : 0;
}

/* Return the highest per-table cap on excess demand at which the total fits into the budget. */
static uint64_t water_level(const struct fair_owner *owners, size_t count, uint64_t budget) {
    uint64_t low = 0, high = budget;
    while (low < high) {
        uint64_t level = low + (high - low + 1) / 2, sum = 0;
        for (size_t i = 0; i < count; i++)
            sum += min_u64(owners[i].over, level);
        if (sum > budget)
            high = level - 1;
        else
            low = level;
    }
    return low;
}

/* Return the partition's part of its table's allowance beyond the reserved rate. */
static uint64_t excess_allowance(const struct fair *f, const struct fair_part *p, uint64_t over,
                                 uint64_t owner_over, uint64_t level) {
    uint64_t extra = over;
    if (TC_MUTANT("overload-favors-largest")) /* proportional to demand */
        extra = over * f->share / FAIR_ALL;
    else if (owner_over > level)
        extra = over * level / owner_over;
    return TC_MUTANT("leader-ignores-follower-load") ? extra
                                                     : min_u64(extra, over * p->share / FAIR_ALL);
}

void fair_divide(const struct fair *f, struct fair_owner *owners, size_t owner_count,
                 struct fair_part *parts, size_t part_count) {
    uint64_t total = 0;
    for (size_t i = 0; i < owner_count; i++)
        owners[i].over = 0;
    for (size_t i = 0; i < part_count; i++) {
        uint64_t over = excess_demand(f, &parts[i]);
        TC_ASSERT(parts[i].owner < owner_count);
        owners[parts[i].owner].over += over;
        total += over;
    }
    uint64_t level = water_level(owners, owner_count, total * f->share / FAIR_ALL);
    for (size_t i = 0; i < part_count; i++) {
        struct fair_part *p = &parts[i];
        uint64_t over = excess_demand(f, p), owner_over = owners[p->owner].over;
        uint64_t extra = excess_allowance(f, p, over, owner_over, level);
        if (extra == over) /* its demand is fully met, so add headroom */
            extra += (level - min_u64(owner_over, level)) / ROOM + p->asked / ROOM;
        p->allowed = reserved_rate(f, p) + extra;
    }
}

/* ---- per-partition metering */

uint64_t fair_meter_follow(struct fair_meter *m, uint64_t asked_mu, uint64_t passed_ms) {
    uint64_t rate_mu = (asked_mu - m->seen_mu) * 1000 / (passed_ms ? passed_ms : 1);
    m->seen_mu = asked_mu;
    if (!m->follows) { /* the first sample covers an unknown period */
        m->follows = true;
        return 0;
    }
    m->rate_mu = m->rate_mu ? (m->rate_mu * (SMOOTH - 1) + rate_mu) / SMOOTH : rate_mu;
    return m->rate_mu;
}

void fair_meter_allow(struct fair_meter *m, uint64_t allowed_mu, uint64_t now_ns) {
    uint64_t rate = min_u64(allowed_mu, BUCKET_RATE_MU_MAX);
    const struct bucket_config config = {.rate_mu_per_s = rate,
                                         .burst_mu = UNIT_MU + rate * BURST_MS / 1000,
                                         .debt_mu_max = UNIT_MU + rate * DEBT_MS / 1000};
    if (m->limited)
        bucket_configure(&m->bucket, &config, now_ns);
    else
        bucket_init(&m->bucket, &config, now_ns);
    m->limited = true;
}

bool fair_meter_open(struct fair_meter *m, uint64_t now_ns) {
    return !m->limited || bucket_open(&m->bucket, now_ns);
}

void fair_meter_charge(struct fair_meter *m, uint64_t mu, uint64_t now_ns) {
    if (m->limited)
        bucket_debit(&m->bucket, mu, now_ns);
}
