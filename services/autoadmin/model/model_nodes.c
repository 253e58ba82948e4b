/* The nodes, and the replicas that their censuses list. */
#include "base/alloc.h"
#include "base/assert.h"
#include "model_private.h"

enum {
    NODE_GONE = UINT16_MAX,
};

static_assert((int)PLAN_NODES_MAX < (int)NODE_GONE, "a replica names its node in 16 bits");

/* ---- replicas */

static struct model_replica *replicas_of(struct model_group *g) {
    return g->replica_count > PLAN_REPLICAS_PER_GROUP ? g->replicas.many : g->replicas.few;
}

/* Change the number of replicas, keeping the first ones. */
static void resize_replicas(struct model_group *g, uint16_t count) {
    struct model_replica *old = replicas_of(g), *many = NULL;
    bool allocated = g->replica_count > PLAN_REPLICAS_PER_GROUP;
    size_t kept = (count < g->replica_count ? count : g->replica_count) * sizeof *old;
    if (count > PLAN_REPLICAS_PER_GROUP)
        many = tc_malloc(count * sizeof *many);
    memmove(many ? many : g->replicas.few, old, kept);
    if (many)
        g->replicas.many = many;
    if (allocated)
        free(old);
    g->replica_count = count;
}

/* Add, change or, for an empty state, remove the group's replica on the node. */
static void set_replica(struct model *m, struct model_group *g, uint16_t node,
                        struct census_state state) {
    struct model_node *n = &m->nodes[node];
    uint16_t at = 0;
    while (at < g->replica_count && replicas_of(g)[at].node != node)
        at++;
    model__account(m, g, -1);
    if (at == g->replica_count) {
        resize_replicas(g, (uint16_t)(at + 1));
        replicas_of(g)[at] = (struct model_replica){.node = node};
        n->replica_count++;
    }
    const struct model_replica *leader = model__leader(m, g);
    if (state.flags == 0 && !n->forgotten && leader)
        n->disk.deleted_bytes += model__bytes(leader);
    n->sum += census_hash(g->id, state) - census_hash(g->id, replicas_of(g)[at].state);
    replicas_of(g)[at].state = state;
    if (state.flags == 0) {
        replicas_of(g)[at] = replicas_of(g)[g->replica_count - 1];
        resize_replicas(g, (uint16_t)(g->replica_count - 1));
        n->replica_count--;
    }
    model__account(m, g, 1);
    model__touch(m, g);
}

/* Remove the replicas of all forgotten nodes, in one visit to all groups. */
static void remove_forgotten(struct model *m) {
    bool any = false;
    for (uint32_t i = 0; i < m->node_count; i++)
        any = any || (m->nodes[i].forgotten && m->nodes[i].replica_count > 0);
    for (uint32_t i = 0; any && i < m->group_end; i++) {
        struct model_group *g = &m->groups[i];
        for (uint16_t k = g->replica_count; k-- > 0;)
            if (m->nodes[replicas_of(g)[k].node].forgotten)
                set_replica(m, g, replicas_of(g)[k].node, (struct census_state){0});
    }
    for (uint32_t i = 0; i < m->node_count; i++)
        m->nodes[i].forgotten = false;
}

static void apply_entry(struct model *m, uint16_t node, uint64_t group_id, uint64_t table_id,
                        struct census_state state) {
    struct model_group *g = model__add_group(m, group_id, table_id);
    if (g->record == NULL && g->replica_count == 0)
        model__set_table_id(m, g, table_id);
    set_replica(m, g, node, state);
}

/* ---- responses */

/* A node of an older release sends its full report whenever its digest has changed. */
static void apply_old_report(struct model *m, uint16_t node, const Tercet__Pb__NodeInfoReply *r) {
    for (size_t i = 0; i < r->n_replicas; i++) {
        const Tercet__Pb__Partition *p = r->replicas[i]->partition;
        if (p)
            apply_entry(m, node, p->group_id, p->table_id, census_state_of(r->replicas[i]));
    }
    m->nodes[node].digest = r->digest;
    tercet__pb__census_position__init(&m->nodes[node].position);
}

/* Return false if the model's copy of the census turns out to be wrong. */
static bool apply_census(struct model *m, uint16_t node, const Tercet__Pb__Census *c) {
    struct model_node *n = &m->nodes[node];
    for (size_t i = 0; i + CENSUS_ENTRY_WORDS <= c->n_entries; i += CENSUS_ENTRY_WORDS)
        apply_entry(m, node, c->entries[i], c->entries[i + 1], census_unpack(c->entries[i + 2]));
    bool right = c->position && c->sum == n->sum;
    n->digest = 0;
    n->position.id = right ? c->position->id : 0;
    n->position.changes = right ? c->position->changes : 0;
    return right;
}

uint32_t model_apply_reports(struct model *m, Tercet__Pb__NodeInfoReply **reports) {
    uint32_t wrong = 0;
    for (uint32_t i = 0; i < m->node_count; i++)
        m->nodes[i].forgotten =
            reports[i] && (reports[i]->census ? reports[i]->census->whole : !reports[i]->unchanged);
    remove_forgotten(m);
    for (uint32_t i = 0; i < m->node_count; i++) {
        if (reports[i] == NULL)
            continue;
        if (reports[i]->census == NULL) {
            apply_old_report(m, (uint16_t)i, reports[i]);
        } else if (!apply_census(m, (uint16_t)i, reports[i]->census)) {
            reports[i] = NULL;
            wrong++;
        }
    }
    return wrong;
}

/* ---- the list of nodes */

static bool has_addrs(const struct model *m, const char *const *addrs, size_t count) {
    bool same = m->node_count == count;
    for (size_t i = 0; same && i < count; i++)
        same = strcmp(m->nodes[i].addr, addrs[i]) == 0;
    return same;
}

/* Set ret_to[i] to the position that node i has in the new list, or to NODE_GONE. */
static void match_nodes(const struct model *m, const char *const *addrs, size_t count,
                        uint16_t *ret_to) {
    struct tc_map by_addr = {0};
    for (uint32_t i = 0; i < m->node_count; i++) {
        ret_to[i] = NODE_GONE;
        const struct tc_slice addr = tc_slice_str(m->nodes[i].addr);
        if (tc_map_get(&by_addr, addr) ==
            NULL) /* a displaced node follows the one at its address */
            (void)tc_map_put(&by_addr, addr, &ret_to[i]);
    }
    for (size_t i = 0; i < count; i++) {
        uint16_t *to = tc_map_del(&by_addr, tc_slice_str(addrs[i]));
        if (to)
            *to = (uint16_t)i;
    }
    tc_map_deinit(&by_addr);
}

void model_set_nodes(struct model *m, const char *const *addrs, size_t count) {
    if (has_addrs(m, addrs, count))
        return;
    struct model_node *nodes = tc_calloc(count + 1, sizeof *nodes);
    uint16_t *to = tc_calloc(m->node_count + 1, sizeof *to);
    TC_ASSERT(count <= PLAN_NODES_MAX);
    match_nodes(m, addrs, count, to);
    for (uint32_t i = 0; i < m->node_count; i++)
        m->nodes[i].forgotten = to[i] == NODE_GONE;
    remove_forgotten(m);
    for (uint32_t i = 0; i < m->group_end; i++)
        for (uint16_t k = 0; k < m->groups[i].replica_count; k++)
            replicas_of(&m->groups[i])[k].node = to[replicas_of(&m->groups[i])[k].node];
    for (uint32_t i = 0; i < m->node_count; i++)
        if (to[i] == NODE_GONE)
            free(m->nodes[i].addr);
        else
            nodes[to[i]] = m->nodes[i];
    for (size_t i = 0; i < count; i++) {
        if (nodes[i].addr == NULL)
            nodes[i] = (struct model_node){.addr = tc_strdup(addrs[i]),
                                           .position = TERCET__PB__CENSUS_POSITION__INIT};
    }
    free(to);
    free(m->nodes);
    m->nodes = nodes;
    m->node_count = (uint32_t)count;
}
