/* A node with a capacity of 10,000 units per second, which core/fair does not know. It has ten
 * tables of two partitions each, and a greedy tenant whose fifteen partitions receive up to three
 * times the node's capacity. Requests arrive at random in 1 ms ticks and wait in one queue. */
#include "base/mutant.h"
#include "base/prng.h"
#include "capacity.h"
#include "core/fair/fair.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

enum {
    NODE_CAPACITY = 10000,
    TABLES = 10,
    GREEDY_PARTS = 15,
    PARTS = 2 * TABLES + GREEDY_PARTS,
    SECONDS = 240,
    WARM_S = 10,
    UNIT_MU = 1000,
};

struct load {
    const char *name;
    double table; /* units per second that each table requests */
    unsigned provisioned;
    double greedy;     /* units per second that the on-demand tenant requests */
    unsigned jumps_s;  /* if not 0, one partition has 95 % of a table's load; it alternates at this
                          interval */
    unsigned follower; /* capacity of the node that follows the tenant's writes; 0: unlimited */
    double throttled, queue_s, served; /* bounds: the tables' throttled share, the longest wait, and
                                          the minimum utilization */
};

static const struct load loads[] = {
    {"tables within their rate, alone", 450, 500, 0, 0, 0, 0, 0.01, 0},
    {"the same, plus a tenant at 30,000/s", 450, 500, 30000, 0, 0, 0.003, 0.3, 0.85},
    {"the same, one hot partition per table", 450, 500, 30000, 60, 0, 0.01, 0.3, 0.85},
    {"tables at 1.3 times the node's capacity", 1300, 500, 0, 0, 0, 0.35, 0.4, 0.85},
    {"the same, all of it provisioned", 1300, 1300, 0, 0, 0, 0.35, 0.4, 0.85},
    {"tables at twice their rate, plus tenant", 1000, 500, 30000, 0, 0, 0.35, 0.4, 0.85},
    {"a follower with half the needed capacity", 450, 500, 5000, 0, 2500, 0.003, 0.6, 0},
};

struct run {
    const struct load *l;
    struct tc_prng prng;
    struct fair fair, follower;
    struct fair_meter meters[PARTS];
    uint64_t asked_mu[PARTS];
    double queue, follower_queue, longest_s, done;
    double waited_s, follower_waited_s; /* shortest queue wait in this step */
    uint64_t asked, refused;            /* requests of the ten tables */
    uint64_t now_ns;
};

static uint32_t table_of(size_t part) {
    return part < 2 * TABLES ? (uint32_t)part / 2 : TABLES;
}

static double rate_of(const struct run *r, size_t part) {
    if (part >= 2 * TABLES)
        return r->l->greedy / GREEDY_PARTS;
    if (r->l->jumps_s == 0)
        return r->l->table / 2;
    size_t hot = (r->now_ns / 1000000000u / r->l->jumps_s) % 2;
    return r->l->table * (part % 2 == hot ? 0.95 : 0.05);
}

/* Draw from a Poisson distribution. Suitable for small means only. */
static unsigned draw_arrivals(struct run *r, double mean) {
    double left = exp(-mean), product = 1;
    for (unsigned n = 0;; n++) {
        product *= (double)(tc_prng_below(&r->prng, UINT32_MAX) + 1) / UINT32_MAX;
        if (product <= left)
            return n;
    }
}

static void admit_arrivals(struct run *r, size_t part) {
    bool greedy = part >= 2 * TABLES, counts = r->now_ns > WARM_S * UINT64_C(1000000000);
    for (unsigned n = draw_arrivals(r, rate_of(r, part) / 1000); n > 0; n--) {
        bool open = fair_meter_open(&r->meters[part], r->now_ns);
        r->asked_mu[part] += UNIT_MU;
        r->asked += counts && !greedy;
        r->refused += counts && !greedy && !open;
        if (!open)
            continue;
        fair_meter_charge(&r->meters[part], UNIT_MU, r->now_ns);
        r->queue++;
        r->follower_queue += greedy && r->l->follower;
    }
}

static void adjust_limits(struct run *r) {
    struct fair_owner owners[TABLES + 1];
    struct fair_part parts[PARTS];
    fair_adjust(&r->fair, (uint64_t)(r->waited_s * 1000));
    fair_adjust(&r->follower, (uint64_t)(r->follower_waited_s * 1000));
    r->waited_s = r->follower_waited_s = 1e9;
    for (size_t i = 0; i < PARTS; i++) {
        bool greedy = i >= 2 * TABLES;
        parts[i] = (struct fair_part){
            .owner = table_of(i),
            .share = greedy && r->l->follower ? r->follower.share : FAIR_ALL,
            .asked = fair_meter_follow(&r->meters[i], r->asked_mu[i], FAIR_STEP_MS),
            .promised = greedy ? 0 : r->l->provisioned / 2 * (uint64_t)UNIT_MU};
    }
    if (!fair_is_short(&r->fair) && !fair_is_short(&r->follower))
        for (size_t i = 0; i < PARTS; i++)
            r->meters[i].limited = false;
    if (!fair_is_short(&r->fair) && !fair_is_short(&r->follower))
        return;
    fair_divide(&r->fair, owners, TABLES + 1, parts, PARTS);
    for (size_t i = 0; i < PARTS; i++)
        fair_meter_allow(&r->meters[i], parts[i].allowed, r->now_ns);
}

static void drain_queues(struct run *r) {
    double can = NODE_CAPACITY / 1000.0, follower_can = r->l->follower / 1000.0;
    double did = r->queue < can ? r->queue : can;
    r->queue -= did;
    r->done += did;
    r->follower_queue -= r->follower_queue < follower_can ? r->follower_queue : follower_can;
    double waits_s = r->queue / NODE_CAPACITY;
    double follower_s = r->l->follower ? r->follower_queue / r->l->follower : 0;
    r->waited_s = fmin(r->waited_s, waits_s);
    r->follower_waited_s = fmin(r->follower_waited_s, follower_s);
    if (r->now_ns > WARM_S * UINT64_C(1000000000))
        r->longest_s = fmax(r->longest_s, fmax(waits_s, follower_s));
}

static bool run_load(const struct load *l, uint64_t seed) {
    static struct run r;
    r = (struct run){.l = l, .prng = tc_prng(seed)};
    fair_init(&r.fair);
    fair_init(&r.follower);
    for (uint64_t ms = 1; ms <= SECONDS * 1000; ms++) {
        r.now_ns = ms * 1000000u;
        for (size_t i = 0; i < PARTS; i++)
            admit_arrivals(&r, i);
        drain_queues(&r);
        if (ms % FAIR_STEP_MS == 0)
            adjust_limits(&r);
    }
    double throttled = (double)r.refused / (double)(r.asked + 1);
    double used = r.done / ((double)NODE_CAPACITY * SECONDS);
    printf("%-40s %8.2f %% %8.3f s %7.0f %%\n", l->name, 100 * throttled, r.longest_s, 100 * used);
    bool ok = capacity_within("throttled", throttled, l->throttled);
    ok = capacity_within("queue", r.longest_s, l->queue_s) && ok;
    return capacity_within("unused", 1 - used, 1 - l->served) && ok;
}

bool scene_node(uint64_t seed) {
    bool ok = true;
    printf("%-40s %10s %10s %9s\n", "one node", "throttled", "queue", "used");
    for (size_t i = 0; i < sizeof loads / sizeof loads[0]; i++)
        ok = run_load(&loads[i], seed) && ok;
    return ok;
}
