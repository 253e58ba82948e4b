#include "shell_heat.h"

#include "base/assert.h"
#include "cluster/catalog/fan.h"
#include "core/reshape/reshape.h"
#include "env/posix/posix.h"
#include "proto/arena.h"
#include "proto/methods.h"
#include "proto/system.pb-c.h"
#include "proto/table.pb-c.h"

enum {
    HISTORY_BYTES_MAX = 64 << 20,
    ACTIVITY_DEADLINE_MS = 500,
    MS_NS = 1000000,
};

/* ---- layouts */

/* Returns false unless the groups' placement records are present and in key order. */
static bool read_partitions(const struct model *m, const uint64_t *group_ids, size_t count,
                            struct tc_arena *arena, struct history_layout *layout) {
    struct history_partition *partitions = tc_arena_calloc(arena, count + 1, sizeof *partitions);
    TC_ASSERT(partitions != NULL);
    for (size_t i = 0; i < count; i++) {
        const struct model_group *g = model_group(m, group_ids[i]);
        uint64_t version;
        if (g == NULL || g->record == NULL)
            return false;
        struct tc_slice start = proto_slice(model_placement(m, g, arena, &version)->start);
        if (i == 0 ? start.len > 0 : tc_slice_cmp(partitions[i - 1].start, start) >= 0)
            return false;
        partitions[i] = (struct history_partition){g->id, start};
    }
    layout->partitions = partitions;
    layout->count = count;
    return count > 0;
}

static bool read_layout(const struct model *m, const struct model_table *t, uint64_t table_id,
                        struct tc_arena *arena, struct history_layout *layout) {
    const Tercet__Pb__TableDescriptor *d =
        proto_arena_unpack(arena, &tercet__pb__table_descriptor__descriptor, t->record->data);
    if (d == NULL)
        return false;
    layout->version = t->record->version;
    for (size_t i = 0; i < d->n_indexes; i++)
        if (d->indexes[i]->global && d->indexes[i]->table_id == table_id)
            return read_partitions(m, d->indexes[i]->group_ids, d->indexes[i]->n_group_ids, arena,
                                   layout);
    return read_partitions(m, d->group_ids, d->n_group_ids, arena, layout);
}

static void update_layout(struct history *h, const struct model *m, uint64_t table_id) {
    const struct model_table *t = model_table(m, table_id);
    struct history_layout layout;
    struct tc_arena arena = {0};
    if (t == NULL)
        history_forget(h, table_id);
    else if (t->record->version != history_version(h, table_id) &&
             read_layout(m, t, table_id, &arena, &layout))
        history_set_layout(h, table_id, &layout);
    tc_arena_deinit(&arena);
}

/* ---- recording */

/* A store of an older release rejects the call, and its traffic is missing from the history. */
static struct catalog_response *poll_stores(struct rpc *rpc, const struct model *m,
                                            struct tc_arena *arena) {
    const struct catalog_fan fan = {
        .rpc = rpc, .method = RPC_STORAGE_ACTIVITY, .deadline_ms = ACTIVITY_DEADLINE_MS};
    const char **addrs = tc_arena_calloc(arena, m->node_count + 1, sizeof *addrs);
    struct catalog_response *responses =
        tc_arena_calloc(arena, m->node_count + 1, sizeof *responses);
    TC_ASSERT(addrs != NULL && responses != NULL);
    for (uint32_t i = 0; i < m->node_count; i++)
        addrs[i] = m->nodes[i].alive ? m->nodes[i].addr : NULL;
    catalog_fan(&fan, addrs, m->node_count, responses);
    return responses;
}

static void add_activity(struct history *h, const struct model *m, struct tc_slice payload,
                         struct tc_arena *arena) {
    const Tercet__Pb__ActivityReply *reply =
        proto_arena_unpack(arena, &tercet__pb__activity_reply__descriptor, payload);
    for (size_t i = 0; reply && i < reply->n_replicas; i++) {
        if (history_version(h, reply->replicas[i]->table_id) == 0)
            update_layout(h, m, reply->replicas[i]->table_id);
        history_add(h, reply->replicas[i], reply->interval_ms);
    }
}

static void add_refused_splits(struct history *h, const struct model *m, struct tc_arena *arena) {
    size_t count = 0;
    const struct system_record *records = model_list(m, MODEL_RESHAPE, arena, &count);
    for (size_t i = 0; i < count; i++) {
        const Tercet__Pb__ReshapeOrder *o =
            proto_arena_unpack(arena, &tercet__pb__reshape_order__descriptor, records[i].data);
        if (o && o->n_parents == 1 && (enum reshape_step)o->step == RESHAPE_REFUSED)
            history_add_refusal(h, o->table_id, o->parents[0], o->waits);
    }
}

void shell_heat_record(struct shell_heat *s, struct rpc *rpc, const struct model *m,
                       const struct plan_limited *limited, uint64_t now_ns) {
    struct history *h = &s->history;
    const uint32_t tick = (uint32_t)(now_ns / MS_NS / HISTORY_TICK_MS);
    if (tick <= h->now)
        return;
    const uint64_t tick_ms = posix_wall_ms() - now_ns / MS_NS % HISTORY_TICK_MS;
    struct tc_arena arena = {0};
    struct catalog_response *responses = poll_stores(rpc, m, &arena);

    pthread_mutex_lock(&s->lock);
    h->now = tick;
    s->recorded_ms = tick_ms;
    for (uint32_t i = 0; i < m->node_count; i++) {
        if (responses[i].err == TC_OK)
            add_activity(h, m, tc_buf_slice(&responses[i].payload), &arena);
        tc_buf_deinit(&responses[i].payload);
    }
    uint64_t table_id;
    for (size_t at = 0; history_next(h, &at, &table_id);)
        update_layout(h, m, table_id);
    add_refused_splits(h, m, &arena);
    const struct model_group *g = limited->why ? model_group(m, limited->group_id) : NULL;
    if (g)
        history_add_refusal(h, g->table_id, g->id, limited->why);
    (void)history_trim(h, HISTORY_BYTES_MAX);
    pthread_mutex_unlock(&s->lock);
    tc_arena_deinit(&arena);
}

void shell_heat_clear(struct shell_heat *s) {
    pthread_mutex_lock(&s->lock);
    history_deinit(&s->history);
    s->recorded_ms = 0;
    pthread_mutex_unlock(&s->lock);
}

/* ---- serving */

static void serve_heatmap(void *user, struct rpc_call *call, struct tc_slice payload) {
    struct shell_heat *s = user;
    struct tc_arena arena = {0};
    const Tercet__Pb__HeatmapRequest *request =
        proto_arena_unpack(&arena, &tercet__pb__heatmap_request__descriptor, payload);
    const Tercet__Pb__Heatmap *map = NULL;
    pthread_mutex_lock(&s->lock);
    if (request && s->recorded_ms != 0)
        map = history_heatmap(&s->history, request, s->recorded_ms, &arena);
    pthread_mutex_unlock(&s->lock);
    if (map)
        rpc_call_reply(call, TC_OK, proto_arena_pack(&arena, &map->base));
    else
        rpc_call_reply(call, request ? TC_EUNAVAILABLE : TC_EINVAL, TC_SLICE_EMPTY);
    tc_arena_deinit(&arena);
}

struct rpc_method shell_heat_method(struct shell_heat *s) {
    return (struct rpc_method){RPC_AUTOADMIN_HEATMAP, serve_heatmap, s};
}
