/* The actions of a split or merge. Each is idempotent, and each write is conditional on the version
 * that was read. */
#include "../execute/shell_execute_private.h"
#include "../observe/shell_groups.h"
#include "base/assert.h"
#include "cluster/catalog/reshape.h"
#include "env/posix/posix.h"
#include "proto/methods.h"
#include "shell_orders_private.h"
#include "shell_shards.h"

tc_err shell_order_write(struct shell_order *o, struct catalog *c) {
    tc_err err = shell_write_record(c, SYSTEM_KIND_RESHAPE, o->name, o->version + 1, o->version,
                                    &o->message.base);
    o->version += err == TC_OK;
    return err;
}

static tc_err enter_step(struct shell_order *o, struct catalog *c, const struct reshape_action *a) {
    Tercet__Pb__ReshapeOrder before = o->message;
    o->message.step = (Tercet__Pb__ReshapeStep)a->step;
    o->message.step_ms = posix_wall_ms();
    o->message.waits = (char *)(uintptr_t)a->waits;
    tc_err err = shell_order_write(o, c);
    if (err != TC_OK)
        o->message = before;
    return err;
}

/* The counter is advanced before the ids are used. A crash in between only wastes the ids. */
static tc_err reserve_child_ids(struct shell_order *o, struct catalog *c,
                                const struct shell_view *v) {
    size_t count = o->message.kind == TERCET__PB__RESHAPE_KIND__RESHAPE_SPLIT ? 2 : 1;
    uint64_t next = v->snapshot.next_id, version = 0;
    if (v->counters.count)
        version = v->counters.at[0].version;
    TC_TRY(shell_write_record(c, SYSTEM_KIND_COUNTER, TC_SLICE_LIT("id"), next + count, version,
                              NULL));
    for (size_t i = 0; i < count; i++)
        o->children[i] = next + i;
    o->message.children = o->children;
    o->message.n_children = count;
    tc_err err = shell_order_write(o, c);
    if (err != TC_OK)
        o->message.n_children = 0;
    return err;
}

static tc_err request_split(const struct shell_order *o, struct catalog *c,
                            const struct plan_group *g) {
    Tercet__Pb__SplitRequest request = TERCET__PB__SPLIT_REQUEST__INIT;
    request.group_id = g->group_id;
    request.key = o->message.key;
    request.left_group_id = o->children[0];
    request.right_group_id = o->children[1];
    return shell_control(c, g->leader_node, RPC_STORAGE_SPLIT, &request.base);
}

static tc_err request_merge(const struct shell_order *o, struct catalog *c,
                            const struct plan_group *g) {
    Tercet__Pb__MergeRequest request = TERCET__PB__MERGE_REQUEST__INIT;
    request.group_id = g->group_id;
    request.right_group_id = o->message.parents[1];
    request.merged_group_id = o->children[0];
    return shell_control(c, g->leader_node, RPC_STORAGE_MERGE, &request.base);
}

static tc_err request_reshape(const struct shell_order *o, struct catalog *c,
                              const struct shell_view *v) {
    const struct plan_group *g = shell_groups_find(v, o->message.parents[0]);
    /* The group has a leader, and the ids are reserved. */
    TC_ASSERT(g != NULL && o->message.n_children > 0);
    return o->message.n_children == 2 ? request_split(o, c, g) : request_merge(o, c, g);
}

static tc_err request_seal(const struct shell_order *o, struct catalog *c,
                           const struct shell_view *v) {
    const struct plan_group *g = shell_groups_find(v, o->message.parents[1]);
    TC_ASSERT(g != NULL && o->message.n_children == 1);
    Tercet__Pb__SealRequest request = TERCET__PB__SEAL_REQUEST__INIT;
    request.group_id = g->group_id;
    request.left_group_id = o->message.parents[0];
    request.merged_group_id = o->children[0];
    return shell_control(c, g->leader_node, RPC_STORAGE_SEAL, &request.base);
}

/* The record may already exist, because an earlier round wrote it. Healing may have updated it
 * since. */
static tc_err record_child(const struct shell_order *o, struct catalog *c,
                           const struct shell_view *v, uint32_t index) {
    const Tercet__Pb__ReplicaInfo *leader = shell_groups_leader(v, o->children[index]);
    TC_ASSERT(leader != NULL);
    Tercet__Pb__Partition p = *leader->partition;
    char name[24];
    p.leader_replica_id = 0;
    p.leader_round = 0;
    catalog_reshape_record_name(p.group_id, name);
    tc_err err = shell_write_record(c, SYSTEM_KIND_PARTITION, tc_slice_str(name), 1, 0, &p.base);
    return err == TC_ESTALE ? TC_OK : err;
}

static bool is_parent(const struct shell_order *o, uint64_t group_id) {
    for (size_t i = 0; i < o->message.n_parents; i++)
        if (o->message.parents[i] == group_id)
            return true;
    return false;
}

/* Copy group_ids, replacing the parents with the children. Returns false if it contains no parent.
 */
static bool replace_parents(const struct shell_order *o, const uint64_t *group_ids, size_t count,
                            uint64_t *ret_group_ids, size_t *ret_count) {
    bool placed = false;
    *ret_count = 0;
    for (size_t i = 0; i < count; i++) {
        bool parent = is_parent(o, group_ids[i]);
        for (size_t k = 0; parent && !placed && k < o->message.n_children; k++)
            ret_group_ids[(*ret_count)++] = o->children[k];
        placed = placed || parent;
        if (!parent)
            ret_group_ids[(*ret_count)++] = group_ids[i];
    }
    return placed;
}

/* Replace the parents with the children in the table or index, in one conditional write. */
static tc_err record_table(const struct shell_order *o, struct catalog *c,
                           const struct shell_view *v) {
    size_t table;
    const Tercet__Pb__IndexDescriptor *index;
    struct shell_table t;
    if (!shell_view_owner(v, o->message.table_id, &table, &index))
        return TC_ESTALE;
    TC_TRY(shell_table_copy(v, table, &t));
    uint64_t **group_ids = &t.d.group_ids;
    size_t *count = &t.d.n_group_ids;
    for (size_t i = 0; index && i < t.d.n_indexes; i++)
        if (t.d.indexes[i]->table_id == o->message.table_id) {
            group_ids = &t.d.indexes[i]->group_ids;
            count = &t.d.indexes[i]->n_group_ids;
        }
    struct tc_arena arena = {0};
    uint64_t *fresh = tc_arena_calloc(&arena, *count + RESHAPE_CHILDREN_MAX, sizeof *fresh);
    TC_ASSERT(fresh != NULL);
    bool placed = replace_parents(o, *group_ids, *count, fresh, count);
    *group_ids = fresh;
    /* A merge asks for fewer partitions, so lower partitions_wanted, or the planner would split the
     * table again. */
    if (o->message.kind == TERCET__PB__RESHAPE_KIND__RESHAPE_MERGE && !index &&
        t.d.partitions_wanted > t.d.n_group_ids)
        t.d.partitions_wanted = (uint32_t)t.d.n_group_ids;
    /* If nothing was replaced, the table lists neither the parents nor the children. */
    tc_err err = placed ? shell_table_write(c, &t) : TC_EINTERNAL;
    tc_arena_deinit(&arena);
    return err;
}

static tc_err delete_copies(const struct shell_order *o, struct catalog *c,
                            const struct shell_view *v, const struct reshape_action *a) {
    Tercet__Pb__DeleteReplicaRequest request = TERCET__PB__DELETE_REPLICA_REQUEST__INIT;
    tc_err first = TC_OK;
    request.group_id = o->message.parents[a->index];
    request.retired = !a->sole;
    struct shell_span span = shell_groups_replicas(v, request.group_id);
    for (uint32_t i = span.first; i < span.end; i++) {
        const struct plan_replica *r = &v->snapshot.replicas[i];
        tc_err err = shell_control(c, r->node_index, RPC_STORAGE_DELETE_REPLICA, &request.base);
        if (first == TC_OK && err != TC_ENOTFOUND)
            first = err;
    }
    return first;
}

static tc_err forget_partition(struct catalog *c, const struct shell_view *v, uint64_t group_id) {
    size_t at;
    if (!shell_view_partition(v, group_id, &at))
        return TC_OK;
    const struct system_record *r = &v->partition_records.at[at];
    return catalog_delete(c, SYSTEM_KIND_PARTITION, r->name, r->version);
}

tc_err shell_order_act(struct shell_order *o, struct catalog *c, const struct shell_view *v,
                       const struct reshape_action *a) {
    switch (a->type) {
    case RESHAPE_WAIT:
        return TC_OK;
    case RESHAPE_RESERVE:
        if (o->message.kind == TERCET__PB__RESHAPE_KIND__RESHAPE_MERGE)
            TC_TRY(shell_shards_check_merge(c, v, o->message.parents[0], o->message.parents[1]));
        return reserve_child_ids(o, c, v);
    case RESHAPE_ENTER:
        return enter_step(o, c, a);
    case RESHAPE_ASK:
        return request_reshape(o, c, v);
    case RESHAPE_SEAL:
        return request_seal(o, c, v);
    case RESHAPE_MOVE:
        return shell_order_move(o, c, v, a->index);
    case RESHAPE_TRANSFER:
        return shell_order_transfer(o, c, v);
    case RESHAPE_RECORD_CHILD:
        return record_child(o, c, v, a->index);
    case RESHAPE_RECORD_TABLE:
        return record_table(o, c, v);
    case RESHAPE_DELETE_COPIES:
        return delete_copies(o, c, v, a);
    case RESHAPE_FORGET_PARENT:
        return forget_partition(c, v, o->message.parents[a->index]);
    case RESHAPE_FORGET_CHILD:
        return forget_partition(c, v, o->children[a->index]);
    case RESHAPE_FORGET:
        return catalog_delete(c, SYSTEM_KIND_RESHAPE, o->name, o->version);
    }
    return TC_EINTERNAL;
}
