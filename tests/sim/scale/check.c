/* The checks that concern the whole cluster. calls.c and groups.c check each action as it happens.
 */
#include "autoadmin/model/model_private.h"
#include "base/minmax.h"
#include "proto/bytes.h"
#include "world.h"

#include <stdlib.h>

/* ---- the incremental model against a new one */

static bool has_replica(const struct model_group *g, const struct model_replica *r) {
    for (uint32_t i = 0; i < g->replica_count; i++)
        if (memcmp(&model_replicas(g)[i], r, sizeof *r) == 0)
            return true;
    return false;
}

/* Return true if the model has the placement record that the system tables have. */
static bool has_record(const struct model *m, const struct model_group *g) {
    char name[MODEL_NAME_BYTES];
    const struct system_record *r = system_find(SYSTEM_KIND_PARTITION, model_id_name(g->id, name));
    if (r == NULL || g->record == NULL)
        return r == NULL && g->record == NULL;
    struct tc_arena arena = {0};
    struct tc_buf packed = {0};
    uint64_t version;
    proto_append(&packed, &model_placement(m, g, &arena, &version)->base);
    bool same = version == r->version && tc_slice_eq(tc_buf_slice(&packed), r->data);
    tc_buf_deinit(&packed);
    tc_arena_deinit(&arena);
    return same;
}

/* A new model knows nothing about the stores that are already lost. */
static void compare_group(const struct model *kept, const struct model *fresh,
                          const struct model_group *g) {
    const struct model_group *f = model_group(fresh, g->id);
    uint32_t reachable = 0;
    bool same = f && f->table_id == g->table_id && has_record(kept, g);
    for (uint32_t i = 0; same && i < g->replica_count; i++)
        if (kept->nodes[model_replicas(g)[i].node].alive) {
            same = has_replica(f, &model_replicas(g)[i]);
            reachable++;
        }
    if (!same || reachable != f->replica_count)
        world_fail("the model is wrong about group %llu", (unsigned long long)g->id);
    if ((f->marks & MODEL_TROUBLED) && !(g->marks & MODEL_TROUBLED))
        world_fail("the model has not queued group %llu", (unsigned long long)g->id);
}

static void compare_records(const struct model *kept, const struct model *fresh,
                            enum model_kind kind) {
    struct tc_arena arena = {0};
    size_t count;
    const struct system_record *all = model_list(fresh, kind, &arena, &count);
    bool same = count == kept->records[kind].count;
    for (size_t i = 0; same && i < count; i++) {
        const struct system_record *r = model_get(kept, kind, all[i].name);
        same = r && r->version == all[i].version && tc_slice_eq(r->data, all[i].data);
    }
    if (!same)
        world_fail("the model is wrong about a record of kind %s", model_kind_name(kind));
    tc_arena_deinit(&arena);
}

static void compare_models(const struct model *kept, const struct model *fresh) {
    const struct plan_rest *a = &kept->totals, *b = &fresh->totals;
    if (kept->group_count != fresh->group_count || a->groups != b->groups ||
        a->changing != b->changing || a->unhealthy != b->unhealthy ||
        a->unhealthy != world.unhealthy_count)
        world_fail("the model's totals are wrong");
    for (uint32_t i = 0; i < kept->node_count; i++) {
        const struct plan_node_rest *x = &kept->nodes[i].totals, *y = &fresh->nodes[i].totals;
        if (kept->nodes[i].alive &&
            (x->leader_weight != y->leader_weight || x->replica_weight != y->replica_weight ||
             x->incoming != y->incoming ||
             memcmp(&kept->nodes[i].holdings, &fresh->nodes[i].holdings,
                    sizeof(struct plan_holdings)) != 0))
            world_fail("the model's totals for %s are wrong", kept->nodes[i].addr);
    }
    for (uint32_t i = 0; i < kept->group_end; i++)
        if (kept->groups[i].marks & MODEL_USED)
            compare_group(kept, fresh, &kept->groups[i]);
    for (enum model_kind kind = 0; kind < MODEL_KINDS; kind++)
        compare_records(kept, fresh, kind);
}

static void observe(struct shell_observer *o) {
    const struct shell_limits limits = {.partition_bytes = world.autoadmin.options.partition_bytes};
    struct shell_view v;
    shell_view_init(&v, o, &limits, world.now_ns);
    shell_view_deinit(&v);
}

/* The check takes no virtual time, and its calls are neither counted nor lost. */
void check_model(void) {
    struct shell_observer *kept = &world.autoadmin.observer;
    struct shell_observer fresh = {
        .system = kept->system, .metrics = kept->metrics, .log = kept->log};
    const struct counts counts = world.counts;
    uint64_t now_ns = world.now_ns;
    uint32_t lose_one_in = world.lose_one_in;
    world.lose_one_in = 0;
    model_init(&fresh.model);
    observe(kept);
    observe(&fresh);
    compare_models(&kept->model, &fresh.model);
    model_deinit(&fresh.model);
    world.counts = counts;
    world.now_ns = now_ns;
    world.lose_one_in = lose_one_in;
}

/* ---- a cluster at rest */

static void check_group(uint32_t group_id) {
    const struct group *g = &world.groups[group_id];
    struct tc_buf expected = {0};
    struct report report;
    char name[MODEL_NAME_BYTES];
    groups_report(group_id, 0, &report);
    for (uint32_t i = 0; i < MEMBERS; i++)
        if (g->unhealthy ||
            strcmp(report.members[i].zone, report.members[(i + 1) % MEMBERS].zone) == 0)
            world_fail("group %u does not have replicas in three zones", group_id);
    for (uint32_t i = 0; i < MEMBERS; i++)
        if (i != g->leader &&
            strcmp(report.members[i].zone, world.autoadmin.options.leader_zone) == 0)
            world_fail("group %u is not led from the preferred zone", group_id);
    report.partition.leader_replica_id = 0;
    report.partition.leader_round = 0;
    proto_append(&expected, &report.partition.base);
    const struct system_record *r =
        system_find(SYSTEM_KIND_PARTITION, model_id_name(group_id, name));
    if (group_id != SYSTEM_GID && (r == NULL || !tc_slice_eq(r->data, tc_buf_slice(&expected))))
        world_fail("the placement record of group %u is out of date", group_id);
    tc_buf_deinit(&expected);
}

void check_spread(bool leaders, uint32_t *ret_fewest, uint32_t *ret_most) {
    uint32_t led[PLAN_NODES_MAX] = {0};
    for (uint32_t id = 0; leaders && id < world.group_end; id++)
        if (world.groups[id].table_id != 0 && world.groups[id].leader != NOBODY)
            led[world.groups[id].replicas[world.groups[id].leader].store]++;
    *ret_fewest = UINT32_MAX;
    *ret_most = 0;
    for (uint32_t i = 0; i < world.store_count; i++) {
        uint64_t count = leaders ? led[i] : world.stores[i].census.replica_count;
        *ret_fewest = world.stores[i].up ? (uint32_t)min_u64(*ret_fewest, count) : *ret_fewest;
        *ret_most = world.stores[i].up ? (uint32_t)max_u64(*ret_most, count) : *ret_most;
    }
}

void check_at_rest(void) {
    const struct autoadmin *a = &world.autoadmin;
    for (uint32_t id = 0; id < world.group_end; id++)
        if (world.groups[id].table_id != 0)
            check_group(id);
    if (a->plan.halted || a->plan.heal_halted || a->plan.blocked || a->healing || a->busy)
        world_fail("autoadmin is not at rest");
    if (daemon_log_error_count(a->daemon.log) > 0)
        world_fail("autoadmin has logged an error");
}
