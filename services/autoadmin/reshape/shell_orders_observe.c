/* Derives the state of an operation's groups, table and nodes from the round's reports and records.
 */
#include "../observe/shell_groups.h"
#include "env/posix/posix.h"
#include "shell_orders_private.h"

static const Tercet__Pb__ReplicaInfo *replica_on(const struct shell_view *v, uint32_t node,
                                                 uint64_t group_id, uint32_t replica_id) {
    struct shell_span span = shell_groups_replicas(v, group_id);
    for (uint32_t i = span.first; i < span.end; i++)
        if (v->snapshot.replicas[i].node_index == node && v->infos[i]->replica_id == replica_id)
            return v->infos[i];
    return NULL;
}

static bool starts_with(const char *text, const char *with) {
    return strncmp(text, with, strlen(with)) == 0;
}

static void count_members(const struct shell_view *v, const Tercet__Pb__ReplicaInfo *leader,
                          struct reshape_group *g) {
    const Tercet__Pb__Partition *p = leader->partition;
    g->led = true;
    g->members = (uint32_t)p->n_members;
    for (size_t i = 0; i < p->n_members; i++) {
        const Tercet__Pb__Member *m = p->members[i];
        const Tercet__Pb__ReplicaInfo *r =
            replica_on(v, shell_view_node(v, m->node), p->group_id, m->replica_id);
        const bool has_tree =
            r && (starts_with(r->state, "ok") || starts_with(r->state, "stalled"));
        g->durable += has_tree;
        /* Any other replica waits for a snapshot, and needs the parents if none arrives. */
        g->present += has_tree || (r && strcmp(r->state, "log") == 0);
    }
}

/* The table that owns the groups, and its index if they belong to one. */
struct owner {
    const Tercet__Pb__TableDescriptor *table; /* NULL if the table no longer exists */
    const Tercet__Pb__IndexDescriptor *index;
};

static struct owner find_owner(const struct shell_view *v, uint64_t table_id) {
    struct owner owner = {0};
    size_t table;
    if (shell_view_owner(v, table_id, &table, &owner.index))
        owner.table = v->descriptors[table];
    return owner;
}

static bool owner_has(const struct owner *owner, Tercet__Pb__TableStatus status) {
    return owner->table &&
           (owner->table->status == status || (owner->index && owner->index->status == status));
}

static bool is_listed(const struct owner *owner, uint64_t group_id) {
    if (owner->table == NULL)
        return false;
    const uint64_t *group_ids = owner->index ? owner->index->group_ids : owner->table->group_ids;
    size_t count = owner->index ? owner->index->n_group_ids : owner->table->n_group_ids;
    for (size_t i = 0; i < count; i++)
        if (group_ids[i] == group_id)
            return true;
    return false;
}

static bool is_hidden(const struct shell_view *v, const struct plan_partition *p) {
    uint32_t responding = 0;
    for (uint32_t i = 0; i < v->snapshot.node_count; i++)
        for (uint32_t k = 0; v->snapshot.nodes[i].alive && k < PLAN_REPLICAS_PER_GROUP; k++)
            responding += tc_slice_eq(v->snapshot.nodes[i].name, p->nodes[k]);
    return 2 * responding < PLAN_REPLICAS_PER_GROUP;
}

static struct reshape_group observe_group(const struct shell_view *v, uint64_t group_id,
                                          const struct owner *owner) {
    struct reshape_group g = {0};
    const Tercet__Pb__ReplicaInfo *leader = shell_groups_leader(v, group_id);
    if (leader)
        count_members(v, leader, &g);
    struct shell_span span = shell_groups_replicas(v, group_id);
    size_t at;
    g.holders = span.end - span.first;
    for (uint32_t i = span.first; i < span.end; i++) /* an applied seal is committed */
        g.sealed = g.sealed || census_is_retired(v->infos[i]);
    g.recorded = shell_view_partition(v, group_id, &at);
    g.hidden = g.recorded && is_hidden(v, &v->snapshot.partitions[at]);
    g.listed = is_listed(owner, group_id);
    return g;
}

struct reshape_view shell_order_observe(const struct shell_order *o, const struct shell_view *v) {
    const Tercet__Pb__ReshapeOrder *m = &o->message;
    const struct owner owner = find_owner(v, m->table_id);
    bool deleting = owner_has(&owner, TERCET__PB__TABLE_STATUS__TABLE_DELETING);
    bool goes = deleting || model_table(v->model, m->table_id) == NULL;
    struct reshape_view seen = {
        .kind = (enum reshape_kind)m->kind,
        .step = (enum reshape_step)m->step,
        .step_age_ms = reshape_age_ms(m->step_ms, posix_wall_ms()),
        .reserved = m->n_children > 0,
        .table_goes = goes,
        .table_deleting = deleting,
        .table_serves =
            owner.table && !goes && !owner_has(&owner, TERCET__PB__TABLE_STATUS__TABLE_CREATING),
        .nodes_answer = true,
        .parent_count = (uint32_t)m->n_parents,
        .child_count = m->kind == TERCET__PB__RESHAPE_KIND__RESHAPE_SPLIT ? 2 : 1,
    };
    if (reshape_is_closed(seen.step) && !goes)
        return seen; /* only its age matters */
    for (uint32_t i = 0; i < v->snapshot.node_count; i++)
        seen.nodes_answer = seen.nodes_answer && v->snapshot.nodes[i].alive;
    for (size_t i = 0; i < m->n_parents; i++)
        seen.parents[i] = observe_group(v, m->parents[i], &owner);
    for (uint32_t i = 0; i < m->n_children; i++)
        seen.children[i] = observe_group(v, o->children[i], &owner);
    if (seen.kind == RESHAPE_MERGE)
        shell_order_observe_alignment(o, v, &seen);
    return seen;
}
