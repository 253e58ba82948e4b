/* One seed: a table gains replicas, suffers faults under writes, and must then come to rest. */
#include "core/cluster/format_levels.h"
#include "proto/bytes.h"
#include "sim/global/world.h"
#include "sim/kit/stream.h"

enum {
    FIRST_CLOCK_MS = 1000000000,
    REST_WITHIN_MS = 900000, /* longer than a hold, and than the search for unknown tables */
    REPAIR_EVERY_MS = 30000,
    QUIET_MS = 3000,
};

struct world world;

static void run_cluster(void *arg) {
    for (struct region *r = arg; !world.ending; task_sleep(draw(10, 150))) {
        table_administer(r);
        groups_work(r);
        if (!lasts(r->archive_down_until_ms) &&
            (r->records_hurry || (!world.lazy_records && one_in(30))))
            records_archive(r);
        if (one_in(200))
            r->restore_point = r->now;
    }
}

/* Some keys are rarely written, because a later write would hide the loss of an earlier one. */
static void run_clients(void *arg) {
    (void)arg;
    const unsigned hottest = any_key();
    for (; world.faulty; task_sleep(draw(0, world.write_gap_ms))) {
        const unsigned key = (hottest + 3 * (unsigned)draw(0, any_key())) % KEYS;
        group_client_write(any_region(), key);
    }
}

static void run_growth(void *arg) {
    (void)arg;
    for (; world.faulty; task_sleep(draw(0, 4000)))
        operator_create(any_region());
}

/* ---- the beginning */

static void draw_options(void) {
    world.region_count = (unsigned)(one_in(3) ? 3 : draw(2, REGIONS_MAX));
    world.floor_interval_ms = draw(400, 1500);
    world.memory_bytes = one_in(3) ? 6 * draw(500, 8000) : 6 << 20;
    world.lan_ms = one_in(3) ? 30 : 3;
    world.wan_ms = draw(10, 120);
    world.write_gap_ms = UINT64_C(100) << draw(0, 4);
    world.clock_step_ms = one_in(3) ? 1000 : 1;
    world.mishap_permille = one_in(3) ? 0 : (unsigned)draw(1, 10);
    world.duplicate_permille = one_in(3) ? 0 : (unsigned)draw(1, 300);
    world.aim_permille = (unsigned)draw(0, 200);
    world.lazy_records = one_in(3);
    const bool chosen = faults_choose();
    TC_ASSERT(chosen);
}

static void add_record(struct region *r, const char *kind, const char *name, uint64_t version) {
    struct system_record record = records_get(r, kind, name);
    record.version = version;
    const tc_err err = records_put(r, record, 0);
    TC_ASSERT(err == TC_OK);
}

static void create_table(struct region *r) {
    Tercet__Pb__KeyAttribute key = TERCET__PB__KEY_ATTRIBUTE__INIT;
    Tercet__Pb__TableDescriptor d = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    key.name = proto_bytes(TC_SLICE_LIT("k"));
    key.type = (char *)"B";
    d.name = (char *)TABLE_NAME;
    d.keys = (Tercet__Pb__KeyAttribute *[]){&key};
    d.n_keys = d.rcu = d.wcu = 1;
    table_save(r, &d);
    table_administer(r);
    for (unsigned k = 0; k < KEYS; k++)
        group_client_write(r, k);
}

static void create_regions(void) {
    static const char *const names[REGIONS_MAX] = {"A", "B", "C", "D"};
    for (unsigned i = 0; i < REGIONS_MAX; i++)
        world.regions[i] =
            (struct region){.name = names[i], .number = i, .clock_ms = FIRST_CLOCK_MS};
    create_table(&world.regions[0]);
    for (EACH_REGION(r)) {
        add_record(r, SYSTEM_KIND_LEVEL, "formats", FORMAT_LEVEL_GLOBAL_TABLES);
        for (EACH_REGION(other))
            if (other != r)
                add_record(r, SYSTEM_KIND_REGION, other->name, 1);
        records_archive(r);
        r->restore_point = r->now;
        r->replicator_count = one_in(3) ? REPLICATORS_MAX : 1;
        for (unsigned slot = 0; slot < r->replicator_count; slot++)
            replicator_start(r, slot);
        task_start(run_cluster, r);
    }
}

void run_add_replica(struct region *r) {
    operator_add(&world.regions[0], r);
    for (; !region_serves(r); task_sleep(500))
        if (task_now_ms() > REST_WITHIN_MS)
            fail("%s did not become active, although there were no faults", r->name);
}

/* Some regions join before the faults. The long gaps between faults let the floor rise. */
static void run_random_faults(void) {
    for (uint64_t i = 1, count = draw(1, world.region_count); i < count; i++)
        run_add_replica(&world.regions[i]);
    for (EACH_REGION(r))
        r->restore_point = r->now;
    world.faulty = true;
    task_start(run_clients, NULL);
    task_start(run_growth, NULL);
    const uint64_t until_ms = task_now_ms() + draw(5000, 30000), gap_ms = draw(300, 3000);
    for (; task_now_ms() < until_ms; task_sleep(draw(0, one_in(8) ? 10000 : gap_ms)))
        fault_start(any_region());
}

/* ---- the end */

/* Version rows from a fast clock stay until the slowest clock has passed them. */
static void correct_clocks(void) {
    uint64_t clock_ms = world.highest_ns / NS_PER_MS - task_now_ms();
    for (EACH_REGION(r))
        clock_ms = max_u64(clock_ms, r->clock_ms);
    for (EACH_REGION(r)) {
        r->clock_ms = clock_ms + 5000;
        trace(r, "faults have ended");
    }
}

void run_until_rest(void) {
    uint64_t quiet_ms = 0;
    for (uint64_t waited_ms = 500; quiet_ms < QUIET_MS; waited_ms += 500) {
        const uint64_t rows_sent = world.rows_sent;
        task_sleep(500);
        quiet_ms += 500;
        for (EACH_REGION(r)) {
            const char *unrest =
                world.rows_sent != rows_sent ? "rows are still sent" : check_rest(r);
            if (unrest != NULL && waited_ms > REST_WITHIN_MS)
                fail("invariant 3: %s in %s", unrest, r->name);
            if (unrest != NULL)
                quiet_ms = 0;
        }
        for (EACH_REGION(r))
            if (quiet_ms == 0 && waited_ms % REPAIR_EVERY_MS == 0)
                operator_repair(r);
    }
}

static void run_phases(void *arg) {
    (void)arg;
    script_fn *script = script_named(world.scenario);
    if (script != NULL) {
        world.region_count = 3;
        world.mishap_permille = world.duplicate_permille = world.aim_permille = 0;
        world.faulty = true;
    }
    create_regions();
    (script != NULL ? script : run_random_faults)();
    world.faulty = false;
    correct_clocks();
    run_until_rest();
    world.ending = true;
    for (EACH_REGION(r)) {
        check_history(r);
        for (unsigned slot = 0; slot < r->replicator_count; slot++)
            replicator_kill(r, slot);
    }
}

void run_seed(uint64_t seed, const char *scenario, bool traces) {
    world = (struct world){.seed = seed,
                           .scenario = scenario,
                           .traces = traces,
                           .prng = sim_stream(seed, "global", 0),
                           .next_id = SYSTEM_TABLE_ID + 1};
    draw_options();
    items_init();
    task_run_all(run_phases);
    for (EACH_REGION(r)) {
        groups_delete(r);
        tc_buf_deinit(&r->tails);
    }
    tc_arena_deinit(&world.arena);
}
