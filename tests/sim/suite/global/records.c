/* The parts of regions.h that the DynamoDB API does not offer. */
#include "cluster/catalog/replicator.h"
#include "core/global/version.h"
#include "proto/arena.h"
#include "replicator/global/service.h"
#include "sim/suite/global/regions.h"

enum {
    CALL_MS = 5000,
    POLL_MS = 300,
    HELD_POLLS = 15,
    SKIP_EVERY_POLLS = 40,
    POLLS_MAX = 300,
};

/* The input and output of one step, which runs as a task and is retried until it succeeds. */
struct step {
    tc_err (*run)(struct step *s, struct catalog *c);
    struct tc_arena arena;
    const char *table;
    uint32_t region;
    Tercet__Pb__RegionRecord *record;
    bool is_global, has_versions, is_held;
    const char *problem;
};

static void run_task(struct suite_task *e, struct catalog *c) {
    struct step *s = e->user;
    e->err = s->run(s, c);
}

static tc_err try_step(struct step *s) {
    struct suite_proc *host = suite_proc_find(life.suite, "gac-a");
    const uint64_t incarnation = host->incarnation;
    s->problem = "";
    if (!host->alive)
        return TC_EUNAVAILABLE;
    struct suite_task *e = suite_task_new(life.suite, host, run_task);
    e->user = s;
    while (!e->done && host->incarnation == incarnation && suite_step(life.suite, UINT64_MAX)) {
    }
    const tc_err err = e->done ? e->err : TC_EUNKNOWN;
    suite_task_free(e);
    return err;
}

static void run_step(struct step *s, const char *what) {
    const uint64_t since_ns = life.suite->now_ns;
    for (tc_err err; (err = try_step(s)) != TC_OK;)
        if (!life_poll(since_ns, "cannot %s in %s: %s %s", what, suite_here()->name,
                       tc_err_name(err), s->problem))
            return;
}

/* Return NULL if the record is missing or cannot be read. */
static void *read_record(struct catalog *c, const char *kind, const char *name,
                         const ProtobufCMessageDescriptor *type, struct tc_arena *arena) {
    struct system_record r;
    if (catalog_get(c, kind, tc_slice_str(name), arena, &r) != TC_OK || r.version == 0)
        return NULL;
    return proto_arena_unpack(arena, type, r.data);
}

static tc_err call_replicator(struct step *s, struct catalog *c, Tercet__Pb__RegionRequest *request,
                              Tercet__Pb__RegionReply **ret_reply) {
    struct catalog_replicators all;
    request->table = proto_arena_text(&s->arena, tc_slice_str(s->table));
    TC_TRY(catalog_replicators_find(c, &s->arena, &all));
    const tc_err err = catalog_replicators_call(&all, request, CALL_MS, &s->arena, ret_reply);
    s->problem = (*ret_reply)->problem;
    return err;
}

/* ---- adding and removing regions */

static tc_err export_region(struct step *s, struct catalog *c) {
    struct catalog_replicators all;
    TC_TRY(catalog_replicators_find(c, &s->arena, &all));
    if (all.count < life.suite->swarm.replicators || all.at[0].record->region->cluster_id == 0)
        return TC_EPENDING;
    Tercet__Pb__RegionRecord *r = s->record = all.at[0].record->region;
    for (size_t i = 1; i < all.count; i++) {
        r->addrs = proto_arena_grow(&s->arena, r->addrs, r->n_addrs, sizeof(char *));
        r->addrs[r->n_addrs++] = all.at[i].record->region->addrs[0];
    }
    return TC_OK;
}

static tc_err add_region(struct step *s, struct catalog *c) {
    const struct system_record r = {TC_SLICE_LIT(SYSTEM_KIND_REGION), tc_slice_str(s->record->name),
                                    1, proto_arena_pack(&s->arena, &s->record->base)};
    const tc_err err = catalog_write(c, &r, 0);
    return err == TC_ESTALE ? TC_OK : err;
}

void regions_introduce(void) {
    for (uint32_t i = 0; i < life.suite->region_count; i++) {
        struct step s = {.run = export_region};
        REGIONS_IN(i) {
            run_step(&s, "export the region");
        }
        s.run = add_region;
        REGIONS_EACH(regions_all() & ~(1U << i)) {
            run_step(&s, "add a region");
        }
        tc_arena_deinit(&s.arena);
    }
}

static tc_err force_out(struct step *s, struct catalog *c) {
    Tercet__Pb__RegionRequest request = TERCET__PB__REGION_REQUEST__INIT;
    Tercet__Pb__RegionChange change = TERCET__PB__REGION_CHANGE__INIT;
    Tercet__Pb__RegionReply *reply = NULL;
    change.kind = TERCET__PB__REGION_CHANGE_KIND__REGION_FORCE;
    change.region = proto_arena_text(&s->arena, tc_slice_str(life.suite->regions[s->region].name));
    request.change = &change;
    TC_TRY(call_replicator(s, c, &request, &reply));
    const bool is_removed = reply->fault == TERCET__PB__REGION_FAULT__REGION_OK ||
                            reply->fault == TERCET__PB__REGION_FAULT__REGION_NOT_MEMBER;
    return is_removed ? TC_OK : TC_EPENDING;
}

void regions_force_out(const char *table, uint32_t region) {
    struct step s = {.run = force_out, .table = table, .region = region};
    run_step(&s, "remove a member");
    tc_arena_deinit(&s.arena);
}

/* ---- the floor */

uint64_t regions_read_floor_ns(struct catalog *c, const char *table) {
    struct tc_arena arena = {0};
    const Tercet__Pb__GlobalProgress *p =
        read_record(c, SYSTEM_KIND_GLOBAL, table, &tercet__pb__global_progress__descriptor, &arena);
    const uint64_t floor_ns = p ? p->floor_ns : 0;
    tc_arena_deinit(&arena);
    return floor_ns;
}

static tc_err find_versions(struct step *s, struct catalog *c) {
    const Tercet__Pb__TableDescriptor *d = read_record(
        c, SYSTEM_KIND_TABLE, s->table, &tercet__pb__table_descriptor__descriptor, &s->arena);
    const Tercet__Pb__GlobalProgress *p = read_record(
        c, SYSTEM_KIND_GLOBAL, s->table, &tercet__pb__global_progress__descriptor, &s->arena);
    if (d == NULL || d->global == NULL)
        return d ? TC_OK : TC_EUNAVAILABLE;
    Tercet__Pb__RegionRequest request = TERCET__PB__REGION_REQUEST__INIT;
    Tercet__Pb__GroupRequest group = TERCET__PB__GROUP_REQUEST__INIT;
    Tercet__Pb__GroupScan scan = TERCET__PB__GROUP_SCAN__INIT;
    request.group = &group;
    group.scan = &scan;
    group.epoch = d->global->config->epoch;
    do {
        Tercet__Pb__RegionReply *reply = NULL;
        TC_TRY(call_replicator(s, c, &request, &reply));
        s->has_versions |= reply->group->n_rows > 0;
        group.key = reply->group->next.len ? reply->group->next : reply->group->group_end;
    } while (group.key.len > 0 && !s->has_versions);
    s->is_global = true;
    s->is_held |= p && p->hold != 0;
    return TC_OK;
}

int64_t regions_highest_skew_ns(void) {
    int64_t highest = INT64_MIN;
    for (uint32_t i = 0; i < life.suite->region_count; i++)
        if (life.suite->regions[i].skew_ns > highest)
            highest = life.suite->regions[i].skew_ns;
    return highest;
}

static uint64_t clock_spread_ms(void) {
    int64_t spread_ns = 0;
    for (uint32_t i = 0; i < life.suite->region_count; i++)
        if (regions_highest_skew_ns() - life.suite->regions[i].skew_ns > spread_ns)
            spread_ns = regions_highest_skew_ns() - life.suite->regions[i].skew_ns;
    return (uint64_t)spread_ns / SUITE_MS;
}

void regions_await_rest(const char *table, uint32_t members) {
    const bool is_alone = __builtin_popcount(members) == 1;
    uint32_t held_polls = 0;
    for (uint32_t polls = 1; life_ok(); polls++) {
        struct step s = {.run = find_versions, .table = table};
        REGIONS_EACH(members) {
            run_step(&s, "read the version rows");
        }
        tc_arena_deinit(&s.arena);
        if (is_alone ? !s.is_global : !s.has_versions)
            return;
        if (polls == POLLS_MAX)
            suite_fail(life.suite, "invariant 3: %s %s", table,
                       is_alone ? "does not become regional" : "keeps version rows");
        held_polls = s.is_held ? held_polls + 1 : 0;
        if (!is_alone && polls % SKIP_EVERY_POLLS == 1 && clock_spread_ms() > GLOBAL_HOLD_MS)
            life_skip(clock_spread_ms());
        else if (!is_alone &&
                 held_polls % SKIP_EVERY_POLLS == HELD_POLLS) /* its scrubber has died */
            life_skip(GLOBAL_HOLD_MS);
        life_sleep_ms(POLL_MS);
    }
}
