/* Adds the nodes and the system group to the snapshot, from the nodes' reports. */
#include "base/sort.h"
#include "cluster/catalog/stores.h"
#include "core/heal/heal.h"
#include "proto/bytes.h"
#include "shell_observe_private.h"

static bool marked_draining(const struct shell_view *v, const char *node) {
    for (size_t i = 0; i < v->mark_records.count; i++) {
        const struct system_record *r = &v->mark_records.at[i];
        if (!tc_slice_eq(r->name, tc_slice_str(node)))
            continue;
        Tercet__Pb__NodeMark *mark = tercet__pb__node_mark__unpack(NULL, r->data.len, r->data.data);
        bool draining = mark && mark->draining;
        if (mark)
            tercet__pb__node_mark__free_unpacked(mark, NULL);
        return draining;
    }
    return false;
}

static bool is_reachable(const struct shell_view *v, const char *node) {
    for (size_t i = 0; i < v->snapshot.node_count; i++)
        if (v->reports[i] && strcmp(v->reports[i]->node, node) == 0)
            return true;
    return false;
}

static bool is_recorded(const Tercet__Pb__DirectoryNode *d, const struct catalog *system,
                        size_t i) {
    static const uint8_t nobody[ADDRBOOK_UUID_BYTES];
    const uint8_t *id = system->stores ? system->stores->at[i].id : nobody;
    if (memcmp(id, nobody, sizeof nobody) == 0)
        return strcmp(d->addr, system->addrs[i]) == 0;
    return tc_slice_eq(tc_slice(id, sizeof nobody),
                       tc_slice(d->store_uuid.data, d->store_uuid.len));
}

const Tercet__Pb__DirectoryNode *shell_view_recorded(const struct shell_view *v,
                                                     const struct catalog *system, size_t i) {
    for (size_t k = 0; v->directory && k < v->directory->n_nodes; k++)
        if (is_recorded(v->directory->nodes[k], system, i))
            return is_reachable(v, v->directory->nodes[k]->node) ? NULL : v->directory->nodes[k];
    return NULL;
}

static void fill_unreachable_node(const struct shell_view *v, const struct catalog *system,
                                  size_t i, struct plan_node *n) {
    const Tercet__Pb__DirectoryNode *d = shell_view_recorded(v, system, i);
    if (d == NULL)
        return;
    n->name = tc_slice_str(d->node);
    n->zone = tc_slice_str(d->zone);
    n->store = tc_slice(d->store_uuid.data, d->store_uuid.len);
    n->replica_count = d->replicas;
    n->draining = marked_draining(v, d->node);
}

static struct plan_node node_of(const struct shell_view *v, const Tercet__Pb__NodeInfoReply *r,
                                const struct shell_limits *limits) {
    return (struct plan_node){.name = tc_slice_str(r->node),
                              .zone = tc_slice_str(r->zone),
                              .store = tc_slice(r->store_uuid.data, r->store_uuid.len),
                              .alive = true,
                              .draining = marked_draining(v, r->node) || r->disk_drain[0],
                              .full = r->disk_free_bytes < limits->full_bytes || r->disk_fill > 0 ||
                                      r->disk_slow,
                              .bad_disk = r->disk_slow || r->disk_drain[0],
                              .leads_not = r->disk_fill > 1 || r->disk_slow,
                              .creates_replicas = r->creates_replicas,
                              .disk_bytes = r->disk_size_bytes,
                              .free_bytes = r->disk_free_bytes,
                              .disk_id = r->disk_id,
                              .uptime_ms = r->uptime_ms,
                              .busy = r->busy_permille};
}

uint64_t shell_view_hash(ProtobufCBinaryData key) {
    uint64_t hash = 0;
    for (size_t i = 0; i < 8; i++)
        hash = hash << 8 | (i < key.len ? key.data[i] : 0);
    return hash;
}

static int by_name(const void *a, const void *b) {
    const struct plan_node *const *x = a, *const *y = b;
    int order = tc_slice_cmp((*x)->name, (*y)->name);
    return order ? order : (*x > *y) - (*x < *y);
}

uint32_t shell_view_node(const struct shell_view *v, const char *name) {
    struct tc_slice wanted = tc_slice_str(name);
    uint32_t low = 0, high = v->snapshot.node_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (tc_slice_cmp(v->by_name[middle]->name, wanted) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    bool found =
        *name && low < v->snapshot.node_count && tc_slice_eq(v->by_name[low]->name, wanted);
    return found ? (uint32_t)(v->by_name[low] - v->nodes) : PLAN_NODE_NONE;
}

void shell_view_add_nodes(struct shell_view *v, const struct catalog *system,
                          const struct shell_limits *limits) {
    size_t count = system->addr_count;
    v->snapshot.node_count = (uint32_t)count;
    struct plan_node *nodes = shell_view_alloc(v, count, sizeof *nodes);
    for (size_t i = 0; i < count; i++) {
        if (v->reports[i])
            nodes[i] = node_of(v, v->reports[i], limits);
        else
            fill_unreachable_node(v, system, i, &nodes[i]);
        nodes[i].process = heal_process(nodes[i].name, tc_slice_str(system->addrs[i]));
    }
    for (size_t i = 0; system->stores && i < count; i++)
        nodes[i].seed = system->stores->at[i].seed;
    v->by_name = shell_view_alloc(v, count, sizeof(void *));
    for (size_t i = 0; i < count; i++)
        v->by_name[i] = &nodes[i];
    tc_sort((void *)v->by_name, count, sizeof(void *), by_name);
    v->snapshot.nodes = v->nodes = nodes;
    v->snapshot.pace = limits->pace;
}

static bool has_same_store(const struct shell_view *v, const Tercet__Pb__Member *m) {
    uint32_t node = shell_view_node(v, m->node);
    return node != PLAN_NODE_NONE && v->nodes[node].alive &&
           tc_slice_eq(v->nodes[node].store, proto_slice(m->store_uuid));
}

/* Take the system group from its newest report. A member whose store was replaced gets an empty
 * node name. */
void shell_view_add_system(struct shell_view *v) {
    struct plan_partition *g = &v->snapshot.system;
    for (uint32_t i = 0; i < v->snapshot.replica_count; i++) {
        const Tercet__Pb__Partition *p = v->infos[i]->partition;
        if (p->group_id != SYSTEM_GID || (g->group_id != 0 && p->epoch <= g->epoch))
            continue;
        *g = (struct plan_partition){
            .group_id = p->group_id, .table_id = p->table_id, .epoch = p->epoch};
        for (size_t m = 0; m < p->n_members && m < PLAN_REPLICAS_PER_GROUP; m++) {
            g->nodes[m] = tc_slice_str(has_same_store(v, p->members[m]) ? p->members[m]->node : "");
            g->replica_ids[m] = p->members[m]->replica_id;
        }
    }
}
