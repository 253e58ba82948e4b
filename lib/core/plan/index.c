#include "core/plan/index.h"

#include "core/plan/heal.h"
#include "core/plan/plan_private.h"

/* ---- the schemas of the table's groups */

bool plan__has_current_schema(const struct plan_table *t, const struct plan_group *g) {
    return g->schema_version == t->schema_version && tc_slice_eq(g->schema, t->schema);
}

static bool has_backfilled(const struct plan_group *g, uint32_t id) {
    for (uint32_t i = 0; i < g->backfilled_count; i++)
        if (g->backfilled[i] == id)
            return true;
    return false;
}

/* Return true if every group of the table has a leader and the current schema, and, unless id is 0,
 * has backfilled that index. A group that was split but is still listed fails the check until its
 * children replace it. */
static bool all_have_schema(const struct plan_snapshot *s, const struct plan_table *t,
                            uint32_t id) {
    for (uint32_t i = 0; i < t->group_id_count; i++) {
        const struct plan_group *g = plan__find_group(s, t->group_ids[i]);
        if (g == NULL || g->retired || !plan__has_current_schema(t, g) ||
            (id != 0 && !has_backfilled(g, id)))
            return false;
    }
    return true;
}

static void add_set_schema(const struct plan_group *g, uint32_t table, struct plan_out *out) {
    struct plan_action *a = plan__add(out, PLAN_SET_SCHEMA);
    if (a == NULL)
        return;
    a->table_index = table;
    a->group_id = g->group_id;
    a->leader_node = g->leader_node;
}

/* Send the schema to every group that has an older one, including split children that are not in
 * the catalog yet. Return true if a group has different contents under the catalog's version, so
 * that the catalog needs a new version. That includes a group that still has the final schema after
 * a recovery has undone its table's deletion. */
static bool distribute_schema(const struct plan_snapshot *s, uint32_t table, struct plan_out *out) {
    const struct plan_table *t = &s->tables[table];
    bool outdated = false;
    for (uint32_t i = 0; i < s->group_count; i++) {
        const struct plan_group *g = &s->groups[i];
        if (g->table_id != t->table_id || g->retired || plan__has_current_schema(t, g))
            continue;
        if (g->schema_version >= t->schema_version)
            outdated = true;
        else if (!g->changing)
            add_set_schema(g, table, out);
    }
    return outdated;
}

bool plan__sync_schema(const struct plan_snapshot *s, uint32_t table, struct plan_out *out) {
    if (!distribute_schema(s, table, out))
        return true;
    struct plan_action *a = plan__add(out, PLAN_RAISE_SCHEMA);
    if (a)
        a->table_index = table;
    return false;
}

/* ---- one index */

static struct plan_action *add_index_action(struct plan_out *out, enum plan_action_type type,
                                            uint32_t table, uint32_t index) {
    struct plan_action *a = plan__add(out, type);
    if (a) {
        a->table_index = table;
        a->index_index = index;
    }
    return a;
}

static void place_index(const struct plan_snapshot *s, uint32_t table, uint32_t index,
                        uint64_t *next_id, struct plan_out *out) {
    const struct plan_table *t = &s->tables[table];
    struct plan_action *a = plan__place(s, out, PLAN_PLACE_INDEX);
    if (a == NULL)
        return;
    a->table_index = table;
    a->index_index = index;
    a->table_id = *next_id;
    a->partition_count = plan_partitions_allowed(s, plan_index_partition_count(&t->indexes[index]));
    *next_id += a->partition_count + 1;
}

static void create_index(const struct plan_snapshot *s, uint32_t table, uint32_t index,
                         uint64_t *next_id, struct plan_out *out) {
    const struct plan_table *t = &s->tables[table];
    const struct plan_index *x = &t->indexes[index];
    if (x->table_id == 0)
        place_index(s, table, index, next_id, out);
    else if (plan__new_index_lost(s, x))
        add_index_action(out, PLAN_UNPLACE_INDEX, table, index);
    else if (!plan__create_index_replicas(s, table, x, out))
        return;
    else if (!x->backfilling)
        add_index_action(out, PLAN_BACKFILL, table, index);
    else if (all_have_schema(s, t, x->id))
        add_index_action(out, PLAN_INDEX_ACTIVE, table, index);
}

/* After a throughput change, the index becomes ACTIVE again once it has enough partitions. */
static void resize_index(const struct plan_snapshot *s, uint32_t table, uint32_t index,
                         struct plan_out *out) {
    const struct plan_table *t = &s->tables[table];
    const struct plan_index *x = &t->indexes[index];
    struct plan_growth growth = {table, x->table_id, x->group_ids, x->group_id_count,
                                 x->group_id_count};
    if (x->global)
        growth.wanted = plan_partitions_allowed(s, plan_index_partition_count(x));
    if (growth.wanted > growth.group_id_count)
        plan__grow(s, &growth, out);
    else
        add_index_action(out, PLAN_INDEX_ACTIVE, table, index);
}

static void drop_index(const struct plan_snapshot *s, uint32_t table, uint32_t index,
                       struct plan_out *out) {
    const struct plan_table *t = &s->tables[table];
    const struct plan_index *x = &t->indexes[index];
    if (!all_have_schema(s, t, 0) || !plan__delete_replicas(s, x->table_id, out))
        return;
    struct plan_action *a = add_index_action(out, PLAN_DROP_INDEX, table, index);
    if (a)
        a->node_silent = x->table_id != 0 && !plan__sees_all_replicas(s);
}

/* Return the first index that is not ACTIVE. Indexes change one at a time because each change
 * writes the table's record. */
static const struct plan_index *find_open(const struct plan_table *t) {
    for (uint32_t i = 0; i < t->index_count; i++)
        if (t->indexes[i].status != PLAN_ACTIVE)
            return &t->indexes[i];
    return NULL;
}

static void plan_change(const struct plan_snapshot *s, uint32_t table, const struct plan_index *x,
                        uint64_t *next_id, struct plan_out *out) {
    uint32_t index = (uint32_t)(x - s->tables[table].indexes);
    if (x->status == PLAN_CREATING && x->global)
        create_index(s, table, index, next_id, out);
    else if (x->status == PLAN_DELETING)
        drop_index(s, table, index, out);
    else
        resize_index(s, table, index, out);
}

void plan_indexes(const struct plan_snapshot *s, uint32_t table, uint64_t *next_id,
                  struct plan_out *out) {
    const struct plan_table *t = &s->tables[table];
    if (!plan__sync_schema(s, table, out))
        return;
    const struct plan_index *open = find_open(t);
    if (open)
        plan_change(s, table, open, next_id, out);
    else if (t->status == PLAN_UPDATING)
        add_index_action(out, PLAN_SET_ACTIVE, table, 0);
}

static bool is_unsettled(enum plan_status status) {
    return status == PLAN_CREATING || status == PLAN_DELETING;
}

enum plan_use plan__use_of(const struct plan_snapshot *s, uint64_t table_id) {
    for (uint32_t i = 0; i < s->table_count; i++) {
        const struct plan_table *t = &s->tables[i];
        const enum plan_use use = is_unsettled(t->status) ? PLAN_UNSETTLED : PLAN_SETTLED;
        if (t->table_id == table_id)
            return use;
        for (uint32_t k = 0; k < t->index_count; k++)
            if (t->indexes[k].table_id == table_id)
                return is_unsettled(t->indexes[k].status) ? PLAN_UNSETTLED : use;
    }
    return PLAN_UNUSED;
}

bool plan_has_unsettled(const struct plan_table *t) {
    bool any = is_unsettled(t->status);
    for (uint32_t k = 0; k < t->index_count; k++)
        any = any || t->indexes[k].status == PLAN_DELETING;
    return any;
}

bool plan_is_unsettled(const struct plan_snapshot *s, const struct plan_group *g) {
    for (uint32_t i = 0; i < s->table_count; i++) {
        const struct plan_table *t = &s->tables[i];
        bool waits =
            t->source == PLAN_SOURCE_FILLING || (t->status == PLAN_CREATING && t->enabling);
        bool whole = is_unsettled(t->status) && !(waits && g->term_ms >= PLAN_DEAD_MS);
        if (t->table_id == g->table_id)
            return whole;
        for (uint32_t k = 0; k < t->index_count; k++)
            if (t->indexes[k].table_id == g->table_id)
                return whole || t->indexes[k].status == PLAN_DELETING;
    }
    return false;
}
