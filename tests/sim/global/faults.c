/* The faults, and the scenarios that select them. Each fault runs in its own task. */
#include "sim/global/world.h"

static uint64_t a_while(void) {
    return task_now_ms() + draw(1, 8000 >> draw(0, 3));
}

/* ---- networks, clocks and daemons */

static void cut_link(struct region *r) {
    struct region *other = any_region();
    r->cut_until_ms[other->number] = a_while();
    if (one_in(2))
        other->cut_until_ms[r->number] = r->cut_until_ms[other->number];
}

/* Rounds continue, so only the watermarks keep the floor from passing the missing rows. */
static void cut_rows(struct region *r) {
    r->rows_cut_until_ms[any_region()->number] = task_now_ms() + draw(1000, 10000);
}

static void trim_logs(struct region *r) {
    for (struct group *g = r->now.groups; g < r->now.groups + KEYS; g++)
        g->trimmed = g->archived = g->now.index;
}

static void stay_away(struct region *r) {
    const uint64_t ms = draw(2000, 16000);
    for (EACH_REGION(other))
        other->cut_until_ms[r->number] = r->cut_until_ms[other->number] = task_now_ms() + ms;
    task_sleep(ms / 2);
    for (EACH_REGION(other)) {
        other->clock_ms += 30 * HOUR_MS;
        trim_logs(other);
    }
}

static void set_clock(struct region *r) {
    const uint64_t error_ms = one_in(3) ? 2 * HOUR_MS : 5000;
    r->clock_ms = any_region()->clock_ms - error_ms;
    r->clock_ms += draw(0, 2 * error_ms);
}

static void crash(struct region *r) {
    const unsigned slot = (unsigned)draw(0, r->replicator_count - 1);
    replicator_kill(r, slot);
    task_sleep(draw(0, one_in(5) ? 2 * GLOBAL_LEASE_MS : 500));
    replicator_start(r, slot);
}

static void pause_replicator(struct region *r) {
    struct replicator *p = r->replicators[draw(0, r->replicator_count - 1)];
    if (p != NULL)
        p->paused_until_ms = a_while();
    if (p != NULL && one_in(4))
        p->paused_until_ms += GLOBAL_LEASE_MS;
}

static void throttle(struct region *r) {
    r->throttled_until_ms = a_while();
}

static void stop_archive(struct region *r) {
    r->archive_down_until_ms = a_while();
}

static void stop_records(struct region *r) {
    r->records_down_until_ms = a_while();
}

/* ---- groups */

static void stop_group(struct region *r) {
    struct group *g = group_of(r, any_key());
    g->down_until_ms = a_while();
}

static void split(struct region *r) {
    group_split(r, any_key());
}

static void merge(struct region *r) {
    struct group *g = group_of(r, any_key());
    if (g->first > 0)
        g->sealed_until_ms = task_now_ms() + draw(0, 1500);
}

static void write_burst(struct region *r) {
    const unsigned key = any_key();
    for (int i = 0; i < 6 && world.faulty; i++) {
        group_client_write(r, any_key());
        group_client_write(any_region(), key);
        task_sleep(draw(0, world.wan_ms));
    }
}

/* ---- disasters */

static void lose_tail(struct region *r) {
    const struct group *only = one_in(3) ? NULL : group_of(r, any_key());
    TC_PROBE("sim: lost tails");
    for (struct group *g = r->now.groups; g < r->now.groups + KEYS; g++)
        if (g->id != 0 && (only == NULL || g == only))
            group_recover(
                r, g, *group_entry(g, draw(g->archived, one_in(3) ? g->now.index : g->archived)));
    check_floors(r);
}

static void lose_records(struct region *r) {
    TC_PROBE("sim: lost system records");
    records_rewind(r, &r->archived_records);
    stop_records(r);
    if (r->now.table_id != 0 && one_in(2))
        lose_tail(r);
}

/* As lib/restore/recovery does. */
static void reset_records(struct region *r) {
    struct records *all = &r->now.records;
    size_t kept = 0;
    for (size_t i = 0; i < all->count; i++)
        if (!tc_slice_eq(all->at[i].kind, TC_SLICE_LIT(SYSTEM_KIND_LINK)) &&
            !tc_slice_eq(all->at[i].kind, TC_SLICE_LIT(SYSTEM_KIND_REPLICATOR)))
            all->at[kept++] = all->at[i];
    all->count = kept;
    if (state_of(r) == NULL || state_of(r)->stage == GLOBAL_STAGE(DISSOLVING))
        return;
    Tercet__Pb__TableDescriptor *d = table_copy(r);
    d->n_captures = 0;
    d->global->incarnation = tc_prng_u64(&world.prng) | 1;
    d->global->stage = GLOBAL_STAGE(FILLING);
    d->global->accepts_epoch = d->global->cut_ns = d->global->donor = 0;
    table_save(r, d);
}

void fault_restore(struct region *r, const struct cluster *point) {
    TC_PROBE("sim: restores");
    r->restores++;
    groups_delete(r);
    r->now = *point;
    for (struct group *g = r->now.groups; g < r->now.groups + KEYS; g++) {
        g->log = (struct tc_buf){0};
        if (g->id != 0)
            group_recover(r, g, g->now);
    }
    records_rewind(r, &point->records);
    reset_records(r);
    r->archived_records = r->now.records;
    for (unsigned slot = 0; slot < r->replicator_count; slot++) {
        replicator_kill(r, slot);
        replicator_start(r, slot);
    }
}

static void restore(struct region *r) {
    fault_restore(r, &r->restore_point);
}

/* ---- choosing */

static const struct fault {
    const char *name;
    void (*inject)(struct region *r);
    unsigned weight; /* 1 to WEIGHT_MAX */
    bool needs_groups;
} faults[] = {
    {"cut-link", cut_link, 4, false},
    {"cut-rows", cut_rows, 6, false},
    {"absence", stay_away, 1, false},
    {"trim", trim_logs, 4, false},
    {"clock", set_clock, 3, false},
    {"crash", crash, 4, false},
    {"pause", pause_replicator, 4, false},
    {"throttle", throttle, 2, false},
    {"stop-archive", stop_archive, 3, false},
    {"stop-records", stop_records, 1, false},
    {"stop-group", stop_group, 3, true},
    {"split", split, 6, true},
    {"merge", merge, 8, true},
    {"burst", write_burst, 6, false},
    {"lose-tail", lose_tail, 4, true},
    {"lose-records", lose_records, 2, false},
    {"restore", restore, 1, false},
    {"create", operator_create, 4, false},
    {"delete", operator_delete, 2, false},
    {"disassociate", operator_disassociate, 1, false},
    {"force", operator_force, 1, false},
    {"update", operator_update, 3, false},
    {"hold", operator_hold, 2, false},
};

enum {
    FAULT_COUNT = sizeof faults / sizeof faults[0],
    WEIGHT_MAX = 8,
};

static const struct scenario {
    const char *name, *faults;
} scenarios[] = {
    {"links", "cut-rows trim crash split merge burst"},
    {"recoveries", "cut-rows stop-archive lose-tail burst"},
    {"fills", "stop-group split merge burst lose-tail restore"},
    {"agreement", "cut-link pause lose-records create delete disassociate force update"},
};

bool faults_choose(void) {
    for (size_t i = 0; world.scenario != NULL && i < sizeof scenarios / sizeof scenarios[0]; i++)
        for (unsigned f = 0; strcmp(scenarios[i].name, world.scenario) == 0 && f < FAULT_COUNT; f++)
            world.faults |= (uint32_t)(strstr(scenarios[i].faults, faults[f].name) != NULL) << f;
    if (world.scenario == NULL)
        world.faults = (uint32_t)draw(1, (1u << FAULT_COUNT) - 1);
    return world.faults != 0 || script_named(world.scenario) != NULL;
}

static void inject(void *arg) {
    struct region *r = arg;
    uint64_t f;
    do
        f = draw(0, FAULT_COUNT - 1);
    while (!(world.faults >> f & 1) || draw(1, WEIGHT_MAX) > faults[f].weight);
    task_sleep(one_in(2) ? 0 : draw(0, 4 * world.wan_ms));
    if (!world.faulty || (faults[f].needs_groups && r->now.table_id == 0))
        return;
    trace(r, "fault %s", faults[f].name);
    faults[f].inject(r);
}

void fault_start(struct region *r) {
    task_start(inject, r);
}

void fault_aim(struct region *r) {
    if (world.faulty && draw(1, 1000) <= world.aim_permille)
        fault_start(one_in(3) ? any_region() : r);
}
