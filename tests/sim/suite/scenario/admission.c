#include "sim/suite/scenario/admission.h"

#include "base/assert.h"
#include "cluster/admit/admit.h"
#include "core/quota/share.h"
#include "sim/quota/load.h"
#include "sim/suite/net/wire.h"

#include <stdio.h>
#include <stdlib.h>

#define LATE_NS  (400 * SUITE_MS) /* a router waits 300 ms for a response */
#define START_NS (5 * SUITE_MS)   /* until a new router has the table's metadata */

struct router {
    char name[32];
    struct rpc *rpc;
    struct admit *admit;
    uint64_t serves_ns;
};

static struct {
    const struct sim_load_row *row; /* NULL: another scenario runs */
    bool gacs_hang;
    char addrs[SIM_LOAD_GACS][32];
    struct daemon_addrs gacs;
    Tercet__Pb__TableDescriptor table;
    struct router *routers;
    uint64_t asks; /* messages sent by the routers that have stopped */
} run;

/* A table normally accumulates 300 s of burst capacity, which would hide every error. Use the
 * row's value instead. */
void __real_quota_share_init(struct quota_share *s, const struct quota_limit *limit,
                             uint64_t now_ns);
void __wrap_quota_share_init(struct quota_share *s, const struct quota_limit *limit,
                             uint64_t now_ns);

void __wrap_quota_share_init(struct quota_share *s, const struct quota_limit *limit,
                             uint64_t now_ns) {
    struct quota_limit held = *limit;
    if (run.row)
        held.saved_ms = sim_load_limit(run.row).saved_ms;
    __real_quota_share_init(s, &held, now_ns);
}

static void start_router(struct router *r) {
    tc_err err = rpc_start(&(struct rpc_config){.self = {"sim", "router", r->name, "a"}}, &r->rpc);
    TC_ASSERT(err == TC_OK);
    struct admit_config config = {.rpc = r->rpc, .gac = &run.gacs, .router = r->name};
    err = admit_new(&config, &r->admit);
    TC_ASSERT(err == TC_OK);
    r->serves_ns = suite_current->now_ns + START_NS;
}

static void stop_router(struct router *r) {
    struct rpc_stats stats;
    rpc_stats(r->rpc, &stats);
    run.asks += stats.frames_sent;
    admit_free(r->admit);
    rpc_stop(r->rpc);
}

static bool admit_write(void *user, size_t router) {
    struct admit *a = run.routers[router].admit;
    bool open = suite_current->now_ns >= run.routers[router].serves_ns &&
                admit_open(a, &run.table, /* write= */ true);
    (void)user;
    if (open)
        admit_charge(a, &run.table, /* write= */ true, QUOTA_UNIT_MU);
    return open;
}

static void inject_faults(struct suite *s, uint64_t tick) {
    bool away = sim_load_gacs_are_away(run.row, tick);
    for (size_t g = 0; g < SIM_LOAD_GACS; g++) {
        struct suite_proc *gac = &s->procs[g];
        if (sim_load_gac_is_dead(run.row, g, tick) || (away && !run.gacs_hang))
            suite_proc_kill(gac, /* power= */ false);
        else if (away && gac->paused_until_ns == 0)
            suite_proc_pause(gac, (run.row->away_to_s - run.row->away_from_s) * SUITE_S);
        else
            suite_proc_start(gac);
    }
    if (sim_load_router_restarts(run.row, tick)) {
        struct router *r = &run.routers[tc_prng_below(&s->fault_prng, run.row->routers)];
        stop_router(r);
        start_router(r);
    }
}

static int routers_main(int argc, char **argv) {
    struct suite *s = suite_current;
    struct sim_load *load = sim_load_new(run.row, s->seed, admit_write, NULL);
    (void)argc, (void)argv;
    suite_sleep(SUITE_S); /* wait for the gacs to listen */
    for (size_t i = 0; i < run.row->routers; i++) {
        snprintf(run.routers[i].name, sizeof run.routers[i].name, "router-%zu", i);
        start_router(&run.routers[i]);
    }
    for (uint64_t tick = 1; tick < sim_load_ticks(run.row); tick++) {
        suite_sleep(SIM_LOAD_TICK_NS);
        inject_faults(s, tick);
        sim_load_offer(load, tick);
    }
    for (size_t i = 0; i < run.row->routers; i++)
        stop_router(&run.routers[i]);
    if (!sim_load_check(load, run.asks))
        suite_fail(s, "%s", run.row->name);
    sim_load_free(load);
    return 0;
}

/* The demand moves to a different tenth of the routers every 20 s. The gacs are down from second
 * 10, so three such groups first use the table during the outage. */
static const struct sim_load_row gac_outage = {.name = "idle routers, no gac, 10 L",
                                               .routers = 100,
                                               .limit = 1000,
                                               .wanted = 10,
                                               .shape = SIM_LOAD_JUMPS,
                                               .over_minute = 2.25,
                                               .seconds = 80,
                                               .away_from_s = 10,
                                               .away_to_s = 75};

void suite_admission_run(struct suite *s) {
    bool is_outage = s->scenario == SCENARIO_GAC_OUTAGE;
    run.row = is_outage ? &gac_outage : sim_load_row((s->seed - 1) % sim_load_row_count());
    run.gacs_hang = (s->seed - 1) / (is_outage ? 1 : sim_load_row_count()) % 2;
    run.routers = calloc(run.row->routers, sizeof *run.routers);
    TC_ASSERT(run.routers != NULL);
    tercet__pb__table_descriptor__init(&run.table);
    run.table.table_id = s->seed;
    run.table.billing = TERCET__PB__BILLING_MODE__BILLING_PROVISIONED;
    run.table.wcu = run.row->limit;
    s->net = (struct suite_net){.delay_min_ns = SUITE_MS / 2,
                                .delay_max_ns = 3 * SUITE_MS / 2,
                                .stall_ppm = run.row->loss * 10000,
                                .stall_ns = LATE_NS};
    suite_layout_gacs(s, SIM_LOAD_GACS);
    for (uint32_t g = 0; g < SIM_LOAD_GACS; g++) {
        snprintf(run.addrs[g], sizeof run.addrs[g], "127.0.0.1:%u", wire_port(s, g, 0));
        run.gacs.items[run.gacs.count++] = run.addrs[g];
        s->procs[g].drift_ppm = 0; /* the limit is measured by the gacs' clocks */
    }
    struct suite_image image = {.kind = "routers", .main = routers_main};
    struct suite_proc *routers = suite_proc_add_program(s, image, "routers", 'a');
    routers->drift_ppm = (int32_t)run.row->fast * 10000;
    suite_proc_start(routers);
    while (routers->alive && suite_step(s, UINT64_MAX)) {
    }
}
