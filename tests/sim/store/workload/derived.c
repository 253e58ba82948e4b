/* Rows that a group derives from its own items: local index rows, item collection sizes and expiry
 * times. Schemas change under load, including during splits, merges and membership changes. Some
 * items expire within seconds. */
#include "sim/store/world.h"

#include "base/assert.h"
#include "base/probe.h"
#include "core/index/index.h"
#include "core/number/number.h"
#include "engine/store/store_private.h"
#include "proto/bytes.h"
#include "sim/kit/index_rows.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    LOCAL_ID = 3,
    EVERY_MS_MAX = 3000,
    RETRY_MS = 200,
};

#define HOUR_S 3600u

static uint64_t draw_below(struct world *w, uint64_t bound) {
    return tc_prng_below(&w->derived.prng, bound);
}

bool world_has_derived_rows(const struct world *w, uint32_t root) {
    return w->swarm.derived_rows && root != 0; /* group 0 is the system group */
}

/* ---- schemas */

static void make_schema(struct world *w) {
    struct world_derived *f = &w->derived;
    struct index_schema s = {.version = f->version,
                             .kind = INDEX_TABLE,
                             .hash = {TC_SLICE_LIT("pk"), ITEM_S},
                             .range = {TC_SLICE_LIT("sk"), ITEM_S},
                             .has_range = true,
                             .ttl = f->ttl ? TC_SLICE_LIT("t") : TC_SLICE_EMPTY,
                             .ttl_tag = f->tag,
                             .def_count = 1};
    s.defs[0] = (struct index_def){.id = LOCAL_ID,
                                   .name = TC_SLICE_LIT("by-l"),
                                   .hash = {{TC_SLICE_LIT("pk"), ITEM_S}},
                                   .hash_count = 1,
                                   .range = {{TC_SLICE_LIT("l"), ITEM_N}},
                                   .range_count = 1,
                                   .projection = INDEX_KEYS_ONLY};
    world_capture_draw(w, &s);
    tc_buf_clear(&f->schema);
    tc_err err = index_schema_encode(&s, &f->schema);
    TC_ASSERT(err == TC_OK);
}

void world_derived_init(struct world *w) {
    w->derived.prng = sim_stream(w->seed, "schema changes", 0);
    w->derived.version = w->derived.tag = 1;
    w->derived.ttl = draw_below(w, 2) == 0;
    make_schema(w);
}

void world_derived_deinit(struct world *w) {
    tc_buf_deinit(&w->derived.schema);
}

struct tc_slice world_derived_schema(const struct world *w, uint32_t group) {
    return world_has_derived_rows(w, w->groups[group].root) ? tc_buf_slice(&w->derived.schema)
                                                            : TC_SLICE_EMPTY;
}

static void set_ttl(struct world *w, bool ttl) {
    w->derived.tag += ttl && !w->derived.ttl;
    w->derived.ttl = ttl;
    w->derived.version++;
    make_schema(w);
}

static bool is_leaf(const struct world *w, uint32_t group) {
    return world_has_derived_rows(w, w->groups[group].root) && world_group_is_leaf(w, group);
}

void world_derived_next(struct world *w) {
    if (!w->calm && draw_below(w, 3) == 0)
        set_ttl(w, draw_below(w, 2) == 0);
    for (uint32_t g = 0; g < w->group_count && !w->failed; g++)
        if (is_leaf(w, g))
            world_group_set_schema(w, g, tc_buf_slice(&w->derived.schema), &w->derived.prng);
    uint64_t pause_ms = w->calm ? RETRY_MS : 1 + draw_below(w, EVERY_MS_MAX);
    world_push(w, pause_ms * WORLD_MS_NS, EVENT_DERIVED, 0, 0, NULL);
}

/* ---- items */

void world_derived_append_range(struct tc_buf *key) {
    tc_buf_append_str(key, "s");
}

static void put_number(struct tc_buf *out, uint64_t v) {
    char text[24];
    snprintf(text, sizeof text, "%" PRIu64, v);
    tc_err err = item_put_number(out, tc_slice_str(text));
    TC_ASSERT(err == TC_OK);
}

/* The expiry attribute is a few seconds ahead, absent, a string, or far ahead. With wrong clocks
 * "far" is one hour, so that trusting such a clock expires the item. */
static void put_time(const struct world *w, const struct world_op *op, struct tc_buf *out) {
    switch (op->id % 4) {
    case 0:
        put_number(out, WORLD_WALL_S + op->invoked_ns / 1000000000u + 1 + op->id % 3);
        break;
    case 1:
        break;
    case 2:
        item_put_string(out, TC_SLICE_LIT("1700000001"));
        break;
    default:
        put_number(out, (w->swarm.clocks ? WORLD_WALL_S + HOUR_S : 9000000000u) + op->id % 5);
        break;
    }
}

static void add_if_set(struct item_builder *b, struct tc_slice name, const struct tc_buf *value) {
    if (value->len > 0)
        item_builder_add(b, name, tc_buf_slice(value));
}

void world_derived_add(const struct world *w, const struct world_op *op, bool whole,
                       struct item_builder *b, struct world_derived_attrs *attrs) {
    *attrs = (struct world_derived_attrs){0};
    if (!world_has_derived_rows(w, op->group))
        return;
    item_put_string(&attrs->sk, TC_SLICE_LIT("s"));
    if (whole && op->id % 7 != 0)
        put_number(&attrs->l, op->id % 5);
    if (whole)
        put_time(w, op, &attrs->t);
    add_if_set(b, TC_SLICE_LIT("sk"), &attrs->sk);
    add_if_set(b, TC_SLICE_LIT("l"), &attrs->l);
    add_if_set(b, TC_SLICE_LIT("t"), &attrs->t);
}

void world_derived_attrs_deinit(struct world_derived_attrs *attrs) {
    tc_buf_deinit(&attrs->sk);
    tc_buf_deinit(&attrs->l);
    tc_buf_deinit(&attrs->t);
}

uint64_t world_derived_expiry_s(struct tc_slice item) {
    struct item_value v;
    uint64_t seconds = 0;
    if (item.len == 0 || !item_get(item, TC_SLICE_LIT("t"), &v) || v.type != ITEM_N ||
        number_to_u64(v.body, &seconds) != TC_OK)
        return 0;
    return seconds;
}

/* ---- final checks */

static struct replica *replica_of(struct world *w, uint32_t group, uint32_t member) {
    const struct world_group *g = &w->groups[group];
    struct world_node *n = &w->nodes[g->nodes[member]];
    struct replica *r = n->store ? store__find(n->store, g->group_id) : NULL;
    return r && r->state == REPLICA_OK && r->tree && !world_replica_excused(n, g->group_id) ? r
                                                                                            : NULL;
}

/* Return true if the newest leader has the current schema and has finished its backfill. */
static bool is_filled(struct world *w, uint32_t group) {
    uint64_t round = 0;
    bool filled = false;
    for (uint32_t i = 0; i < w->swarm.nodes; i++) {
        Tercet__Pb__NodeInfoReply *info = world_node_info(&w->nodes[i]);
        for (size_t k = 0; info && k < info->n_replicas; k++) {
            const Tercet__Pb__ReplicaInfo *r = info->replicas[k];
            if (r->partition->group_id != w->groups[group].group_id ||
                r->role != TERCET__PB__REPLICA_ROLE__REPLICA_LEADER ||
                r->partition->leader_round < round)
                continue;
            round = r->partition->leader_round;
            filled = r->schema_version == w->derived.version && r->n_backfills == 1 &&
                     r->backfills[0]->done;
        }
        if (info)
            tercet__pb__node_info_reply__free_unpacked(info, NULL);
    }
    return filled;
}

/* Return true if the leader has no expiry row left that could be due. */
static bool is_expired(struct world *w, uint32_t group) {
    for (uint32_t i = 0; i < w->groups[group].count; i++) {
        const struct replica *r = replica_of(w, group, i);
        if (r && r->status.serving && r->index.expire.next_s > WORLD_WALL_S + HOUR_S / 2)
            return true;
    }
    return false;
}

static bool is_settled(struct world *w, uint32_t *ret_group) {
    for (uint32_t g = 0; g < w->group_count; g++) {
        *ret_group = g;
        if (is_leaf(w, g) && (!is_filled(w, g) || !is_expired(w, g)))
            return false;
    }
    return true;
}

void world_derived_settle(struct world *w) {
    uint32_t group = 0;
    world_clock_correct_if_tied(w);
    set_ttl(w, true);
    if (!world_settles(w, is_settled, &group))
        world_fail(w, "liveness: group %u: expiry has not finished (backfill done: %d)", group,
                   is_filled(w, group));
}

static void check_derived_rows(struct world *w, uint32_t group, const struct world_node *n,
                               struct replica *r) {
    struct lsm_cursor c;
    struct tc_slice value;
    struct index_rows rows = {.local_id = LOCAL_ID,
                              .hash = "pk",
                              .range = "sk",
                              .local = "l",
                              .ttl = "t",
                              .ttl_items = true,
                              .start = proto_slice(r->desc->partition->start),
                              .end = proto_slice(r->desc->partition->end)};
    struct store_aux_local locals =
        r->data.aux.local_count ? r->data.aux.locals[0] : (struct store_aux_local){0};
    uint64_t blocking = store_reads(r->store).blocking;
    lsm_cursor_init(&c, r->tree);
    tc_err err = lsm_cursor_seek(&c, BTREE_GE, TC_SLICE_EMPTY);
    while (err == TC_OK) {
        err = lsm_cursor_value(&c, &value);
        if (err != TC_OK)
            break;
        index_rows_add(&rows, tc_buf_slice(&c.key), value);
        err = lsm_cursor_next(&c);
    }
    lsm_cursor_deinit(&c);
    r->store->reading.excused_reads += store_reads(r->store).blocking - blocking;
    if (err == TC_ECORRUPT && n->rotten)
        TC_PROBE("sim: the final check finds rot");
    else if (err != TC_EEND)
        world_fail(w, "group %u cannot be read: %s", group, tc_err_name(err));
    else if (!index_rows_check(&rows))
        world_fail(w, "group %u: %s", group, rows.problem);
    else if (rows.auxiliary != r->data.aux.count)
        world_fail(w, "group %u has %lu auxiliary rows but counts %lu", group,
                   (unsigned long)rows.auxiliary, (unsigned long)r->data.aux.count);
    else if (rows.locals != locals.count || rows.local_bytes != locals.bytes)
        world_fail(w, "group %u has %lu local index rows but counts %lu", group,
                   (unsigned long)rows.locals, (unsigned long)locals.count);
    index_rows_deinit(&rows);
}

void world_derived_check(struct world *w) {
    for (uint32_t g = 0; g < w->group_count; g++) {
        if (!is_leaf(w, g))
            continue;
        for (uint32_t i = 0; i < w->groups[g].count && !w->failed; i++) {
            struct replica *r = replica_of(w, g, i);
            if (r)
                check_derived_rows(w, g, &w->nodes[w->groups[g].nodes[i]], r);
        }
    }
}
