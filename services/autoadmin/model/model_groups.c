/* The table of groups, indexed by group id and by table id. A million groups make pointers and
 * separate allocations expensive, so they are in one array and link to each other by position. */
#include "base/array.h"
#include "base/assert.h"
#include "base/map_free.h"
#include "model_private.h"

static_assert(sizeof(struct model_group) <= 64, "the documented memory per partition");

static uint32_t link_of(const struct model *m, const struct model_group *g) {
    return (uint32_t)(g - m->groups) + 1;
}

/* ---- by table id */

struct model_owner *model__owner(const struct model *m, uint64_t table_id) {
    return tc_map_get(&m->owners, tc_map_u64_key(&table_id));
}

struct model_table *model_table(const struct model *m, uint64_t table_id) {
    const struct model_owner *o = model__owner(m, table_id);
    return o ? o->table : NULL;
}

static struct model_owner *add_owner(struct model *m, uint64_t table_id) {
    struct model_owner *o = model__owner(m, table_id);
    if (o)
        return o;
    o = tc_calloc(1, sizeof *o);
    o->table_id = table_id;
    tc_list_init(&o->link);
    (void)tc_map_put(&m->owners, tc_map_u64_key(&table_id), o);
    return o;
}

static void remove_owner_if_unused(struct model *m, struct model_owner *o) {
    if (o->table || o->first_group)
        return;
    tc_list_remove(&o->link);
    (void)tc_map_del(&m->owners, tc_map_u64_key(&o->table_id));
    free(o);
}

void model__set_owner(struct model *m, uint64_t table_id, struct model_table *t) {
    struct model_owner *o = add_owner(m, table_id);
    o->table = t;
    tc_list_remove(&o->link);
    if (t == NULL)
        tc_list_push_back(&m->strays, &o->link);
    remove_owner_if_unused(m, o);
}

static void join_owner(struct model *m, struct model_group *g, uint64_t table_id) {
    struct model_owner *o = add_owner(m, table_id);
    g->table_id = table_id;
    g->previous_in_owner = 0;
    g->next_in_owner = o->first_group;
    if (o->first_group)
        model__linked(m, o->first_group)->previous_in_owner = link_of(m, g);
    o->first_group = link_of(m, g);
}

static void leave_owner(struct model *m, const struct model_group *g) {
    struct model_owner *o = model__owner(m, g->table_id);
    if (g->next_in_owner)
        model__linked(m, g->next_in_owner)->previous_in_owner = g->previous_in_owner;
    if (g->previous_in_owner)
        model__linked(m, g->previous_in_owner)->next_in_owner = g->next_in_owner;
    else
        o->first_group = g->next_in_owner;
    remove_owner_if_unused(m, o);
}

void model__set_table_id(struct model *m, struct model_group *g, uint64_t table_id) {
    if (g->table_id == table_id)
        return;
    model__account_holdings(m, g, -1);
    leave_owner(m, g);
    join_owner(m, g, table_id);
    model__account_holdings(m, g, 1);
}

/* ---- by group id */

static uint32_t *bucket_of(const struct model *m, uint64_t group_id) {
    return &m->buckets[(group_id * 0x9e3779b97f4a7c15u >> 32) & (m->bucket_count - 1)];
}

struct model_group *model_group(const struct model *m, uint64_t group_id) {
    struct model_group *g = m->bucket_count ? model__linked(m, *bucket_of(m, group_id)) : NULL;
    while (g && g->id != group_id)
        g = model__linked(m, g->next_in_bucket);
    return g;
}

static void join_bucket(struct model *m, struct model_group *g) {
    uint32_t *bucket = bucket_of(m, g->id);
    g->next_in_bucket = *bucket;
    *bucket = link_of(m, g);
}

static void grow_buckets(struct model *m) {
    free(m->buckets);
    m->bucket_count = m->bucket_count ? 2 * m->bucket_count : 64;
    m->buckets = tc_calloc(m->bucket_count, sizeof *m->buckets);
    for (uint32_t i = 0; i < m->group_end; i++)
        if (m->groups[i].marks & MODEL_USED)
            join_bucket(m, &m->groups[i]);
}

/* The unused groups form a list through next_in_bucket. */
static struct model_group *take_unused(struct model *m) {
    struct model_group *g = model__linked(m, m->first_unused);
    if (g) {
        m->first_unused = g->next_in_bucket;
        return g;
    }
    if (m->group_end == m->group_cap) {
        m->group_cap += m->group_cap / 16 + 64;
        TC_RESIZE(m->groups, m->group_cap);
    }
    return &m->groups[m->group_end++];
}

struct model_group *model__add_group(struct model *m, uint64_t group_id, uint64_t table_id) {
    struct model_group *g = model_group(m, group_id);
    if (g)
        return g;
    if (m->group_count++ == m->bucket_count)
        grow_buckets(m);
    g = take_unused(m);
    *g = (struct model_group){.id = group_id, .marks = MODEL_USED};
    join_bucket(m, g);
    join_owner(m, g, table_id);
    return g;
}

void model__remove_group(struct model *m, struct model_group *g) {
    TC_ASSERT(g->record == NULL && g->replica_count == 0);
    uint32_t *link = bucket_of(m, g->id);
    while (*link != link_of(m, g))
        link = &model__linked(m, *link)->next_in_bucket;
    *link = g->next_in_bucket;
    leave_owner(m, g);
    *g = (struct model_group){.next_in_bucket = m->first_unused};
    m->first_unused = link_of(m, g);
    m->group_count--;
}

void model__touch(struct model *m, struct model_group *g) {
    uint32_t link = link_of(m, g);
    if (!(g->marks & MODEL_CHANGED))
        tc_buf_append(&m->changed, &link, sizeof link);
    g->marks |= MODEL_CHANGED;
    m->stirred = true;
}

void model__free_groups(struct model *m) {
    for (uint32_t i = 0; i < m->group_end; i++) {
        free(m->groups[i].record);
        if (m->groups[i].replica_count > PLAN_REPLICAS_PER_GROUP)
            free(m->groups[i].replicas.many);
    }
    tc_map_free_all(&m->owners);
    free(m->groups);
    free(m->buckets);
}
