/* tercet-sim-quota: the rows of load.h on the pure core of global admission control.
 *
 * Routers (core/quota/share.h) and gacs (quota.h) as they ship; messages take a millisecond each
 * way, or are lost. Prints a table; --mutant NAME enables a mutant of mutants.txt.
 */
#include "base/mutant.h"
#include "base/prng.h"
#include "core/quota/share.h"
#include "sim/quota/load.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    TIMEOUT_TICKS = 300,
};

struct router {
    struct quota_share share;
    char name[32];
    struct quota_report report;
    struct quota_grant grant;
    uint64_t asked_tick; /* 0 if no report is in flight */
    size_t gac;
    bool lost;
};

struct run {
    const struct sim_load_row *row;
    struct quota_limit limit;
    struct tc_prng prng;
    struct router *routers;
    struct quota gacs[SIM_LOAD_GACS];
    uint64_t now_ns; /* on the routers' clock, which may run fast */
    uint64_t tick;
    uint64_t asks;
};

static void start_router(struct run *r, struct router *me) {
    quota_share_init(&me->share, &r->limit, r->now_ns);
    me->asked_tick = 0;
}

static bool admit_request(void *user, size_t router) {
    struct run *r = user;
    struct quota_share *share = &r->routers[router].share;
    bool open = quota_share_open(share, r->now_ns);
    if (open)
        quota_share_charge(share, QUOTA_UNIT_MU, r->now_ns);
    return open;
}

/* ---- messages, which take one tick in each direction */

/* Choose the first live gac of the ring. Routers notice a dead one because its streams close. */
static size_t choose_gac(const struct run *r) {
    static const char *const names[SIM_LOAD_GACS] = {"a", "b", "c"};
    size_t owner = quota_ring_pick(7, names, SIM_LOAD_GACS, 0);
    return quota_ring_pick(7, names, SIM_LOAD_GACS, sim_load_gac_is_dead(r->row, owner, r->tick));
}

static bool is_away(const struct run *r, size_t gac) {
    return sim_load_gac_is_dead(r->row, gac, r->tick) || sim_load_gacs_are_away(r->row, r->tick);
}

static void exchange_messages(struct run *r, struct router *me) {
    uint32_t routers = (uint32_t)r->row->routers;
    uint64_t since = me->asked_tick ? r->tick - me->asked_tick : 0;
    if (since == 1 && !me->lost && !is_away(r, me->gac)) {
        me->grant = quota_take_report(&r->gacs[me->gac], &r->limit, &me->report, routers,
                                      1 + r->tick * SIM_LOAD_TICK_NS);
        me->lost = tc_prng_chance(&r->prng, r->row->loss, 100);
    } else if (since == 1) {
        me->lost = true;
    } else if (since == 2 && !me->lost) {
        quota_share_answered(&me->share, &me->grant, routers, r->now_ns);
        me->asked_tick = 0;
    } else if (since > TIMEOUT_TICKS) {
        quota_share_unanswered(&me->share, routers, r->now_ns);
        me->asked_tick = 0;
    }
    if (me->asked_tick == 0 && quota_share_due(&me->share, r->now_ns) <= r->now_ns) {
        me->report = quota_share_ask(&me->share, r->now_ns);
        me->report.router = tc_slice_str(me->name);
        me->asked_tick = r->tick;
        me->gac = choose_gac(r);
        me->lost = tc_prng_chance(&r->prng, r->row->loss, 100);
        r->asks++;
    }
}

/* ---- a run */

static void inject_faults(struct run *r) {
    if (sim_load_router_restarts(r->row, r->tick))
        start_router(r, &r->routers[tc_prng_below(&r->prng, r->row->routers)]);
    for (size_t g = 0; g < SIM_LOAD_GACS; g++)
        if (sim_load_gac_is_dead(r->row, g, r->tick)) { /* it restarts without state */
            quota_deinit(&r->gacs[g]);
            r->gacs[g] = (struct quota){0};
        }
}

static bool run_row(const struct sim_load_row *row, uint64_t seed) {
    struct run r = {.row = row, .limit = sim_load_limit(row), .prng = tc_prng(seed), .now_ns = 1};
    struct sim_load *load = sim_load_new(row, seed, admit_request, &r);
    r.routers = calloc(row->routers, sizeof *r.routers);
    for (size_t i = 0; i < row->routers; i++) {
        snprintf(r.routers[i].name, sizeof r.routers[i].name, "router-%zu", i);
        start_router(&r, &r.routers[i]);
    }
    for (r.tick = 1; r.tick < sim_load_ticks(row); r.tick++) {
        r.now_ns = 1 + r.tick * SIM_LOAD_TICK_NS / 100 * (100 + row->fast);
        inject_faults(&r);
        sim_load_offer(load, r.tick);
        for (size_t i = 0; i < row->routers; i++)
            exchange_messages(&r, &r.routers[i]);
    }
    bool fine = sim_load_check(load, r.asks);
    for (size_t g = 0; g < SIM_LOAD_GACS; g++)
        quota_deinit(&r.gacs[g]);
    free(r.routers);
    sim_load_free(load);
    return fine;
}

int main(int argc, char **argv) {
    uint64_t seed = 1, seeds = 1, only = 0;
    for (int i = 1; i + 1 < argc; i += 2) {
        uint64_t value = strtoull(argv[i + 1], NULL, 10);
        if (strcmp(argv[i], "--seed") == 0)
            seed = value;
        else if (strcmp(argv[i], "--seeds") == 0)
            seeds = value;
        else if (strcmp(argv[i], "--only") == 0)
            only = value;
#ifdef TC_MUTANTS
        else if (strcmp(argv[i], "--mutant") == 0)
            tc_mutant = argv[i + 1];
#endif
        else {
            fprintf(stderr, "usage: tercet-sim-quota [--seed S] [--seeds N] [--only ROW]\n");
            return 2;
        }
    }
    sim_load_print_head();
    for (uint64_t end = seed + seeds; seed < end; seed++)
        for (size_t i = 0; i < sim_load_row_count(); i++)
            if ((only == 0 || only == i + 1) && !run_row(sim_load_row(i), seed)) {
                printf("FAIL seed %llu: %s\n", (unsigned long long)seed, sim_load_row(i)->name);
                return 1;
            }
    return 0;
}
