/* Adds the nodes and the system group to the snapshot, from the nodes' reports. */
#include "catalog/stores.h"
#include "core/heal/heal.h"
#include "core/heat/heat.h"
#include "proto/bytes.h"
#include "shell_observe_private.h"

#include <stdlib.h>

enum {
    /* Per group, because their keys are unavailable while a merge copies them. */
    MERGE_BYTES_MAX = 32 << 20,
};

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
                              .leads_not = r->disk_fill > 1 || r->disk_slow,
                              .replica_count = (uint32_t)r->n_replicas,
                              .uptime_ms = r->uptime_ms,
                              .busy = r->busy_permille};
}

uint64_t shell_view_hash(ProtobufCBinaryData key) {
    uint64_t hash = 0;
    for (size_t i = 0; i < 8; i++)
        hash = hash << 8 | (i < key.len ? key.data[i] : 0);
    return hash;
}

static int by_group_id(const void *a, const void *b) {
    const struct plan_replica *x = a, *y = b;
    return (x->group_id > y->group_id) - (x->group_id < y->group_id);
}

static struct plan_replica replica_of(size_t node, const Tercet__Pb__ReplicaInfo *r,
                                      const struct shell_limits *limits) {
    const Tercet__Pb__Partition *p = r->partition;
    bool splits = r->split_kind == (uint32_t)HEAT_SPLITS + 1;
    bool unsplit =
        r->split_kind == (uint32_t)HEAT_FRONT + 1 || r->split_kind == (uint32_t)HEAT_ITEM + 1;
    return (struct plan_replica){
        .node_index = (uint32_t)node,
        .group_id = p ? p->group_id : 0,
        .table_id = p ? p->table_id : 0,
        .epoch = p ? p->epoch : 0,
        .first_hash = p ? shell_view_hash(p->start) : 0,
        .leader = r->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER,
        .has_items = r->item_count > 0,
        .over_rate = r->over_rate,
        .large = limits->partition_bytes > 0 && r->item_bytes > limits->partition_bytes,
        .cold = limits->merge_after_ms > 0 && r->cold_ms >= limits->merge_after_ms &&
                r->item_bytes <= MERGE_BYTES_MAX,
        .warm = r->warm_ago_ms > 0 && r->warm_ago_ms < limits->merge_after_ms,
        .room_key = proto_slice(r->room_key),
        .unarchived = r->archive_waits,
        .unsplit = unsplit,
        .here_ms = r->here_ms,
        .split_key = splits ? proto_slice(r->split_key) : TC_SLICE_EMPTY};
}

static void add_replicas(struct shell_view *v, size_t nodes, const struct shell_limits *limits) {
    size_t count = 0;
    for (size_t i = 0; i < nodes; i++)
        count += v->reports[i] ? v->reports[i]->n_replicas : 0;
    struct plan_replica *held = shell_view_alloc(v, count, sizeof *held);
    for (size_t i = 0; i < nodes; i++)
        for (size_t k = 0; v->reports[i] && k < v->reports[i]->n_replicas; k++)
            held[v->snapshot.replica_count++] = replica_of(i, v->reports[i]->replicas[k], limits);
    if (count)
        qsort(held, count, sizeof *held, by_group_id);
    v->snapshot.replicas = v->replicas = held;
}

static bool has_id(const struct tc_buf *ids, uint64_t id) {
    for (size_t at = 0; at < ids->len; at += sizeof id)
        if (memcmp(ids->data + at, &id, sizeof id) == 0)
            return true;
    return false;
}

void shell_view_note_deleting(struct shell_view *v, struct tc_buf *known) {
    struct tc_buf now = {0};
    for (uint32_t i = 0; i < v->snapshot.table_count; i++) {
        const struct plan_table *t = &v->snapshot.tables[i];
        if (t->status != PLAN_DELETING)
            continue;
        tc_buf_append(&now, &t->table_id, sizeof t->table_id);
        if (has_id(known, t->table_id))
            continue;
        for (uint32_t k = 0; k < v->snapshot.replica_count; k++)
            v->replicas[k].unarchived |= v->replicas[k].table_id == t->table_id;
    }
    tc_buf_deinit(known);
    *known = now;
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
    v->snapshot.nodes = nodes;
    v->snapshot.pace = limits->pace;
    add_replicas(v, count, limits);
}

static bool same_store(const struct shell_view *v, const struct catalog *system,
                       const Tercet__Pb__Member *m) {
    for (size_t i = 0; i < system->addr_count; i++) {
        const Tercet__Pb__NodeInfoReply *r = v->reports[i];
        if (r && strcmp(r->node, m->node) == 0)
            return tc_slice_eq(tc_slice(r->store_uuid.data, r->store_uuid.len),
                               tc_slice(m->store_uuid.data, m->store_uuid.len));
    }
    return false;
}

/* Take the system group from its newest report. A member whose store was replaced gets an empty
 * node name. */
void shell_view_add_system(struct shell_view *v, const struct catalog *system) {
    for (size_t i = 0; i < system->addr_count; i++)
        for (size_t k = 0; v->reports[i] && k < v->reports[i]->n_replicas; k++) {
            const Tercet__Pb__Partition *p = v->reports[i]->replicas[k]->partition;
            if (p == NULL || p->group_id != SYSTEM_GID)
                continue;
            struct plan_partition *g = &v->snapshot.system;
            if (g->group_id != 0 && p->epoch <= g->epoch)
                continue;
            *g = (struct plan_partition){
                .group_id = p->group_id, .table_id = p->table_id, .epoch = p->epoch};
            for (size_t m = 0; m < p->n_members && m < PLAN_REPLICAS_PER_GROUP; m++) {
                g->nodes[m] =
                    tc_slice_str(same_store(v, system, p->members[m]) ? p->members[m]->node : "");
                g->replica_ids[m] = p->members[m]->replica_id;
            }
        }
}
