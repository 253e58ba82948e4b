/* Actions on running groups. Each is sent to the group's leader, which completes it even if
 * autoadmin stops. */
#include "../observe/shell_groups.h"
#include "base/assert.h"
#include "proto/methods.h"
#include "shell_execute_private.h"

tc_err shell_change_replica(struct catalog *system, const struct shell_view *v,
                            const struct plan_action *a) {
    const Tercet__Pb__NodeInfoReply *to = v->reports[a->node_index];
    TC_ASSERT(to != NULL); /* the plan moves replicas only to reachable nodes */
    Tercet__Pb__DirectoryNode add = TERCET__PB__DIRECTORY_NODE__INIT;
    add.node = to->node;
    add.zone = to->zone;
    add.addr = (char *)(uintptr_t)system->addrs[a->node_index];
    add.store_uuid = to->store_uuid;
    Tercet__Pb__ChangeReplicaRequest request = TERCET__PB__CHANGE_REPLICA_REQUEST__INIT;
    request.group_id = a->group_id;
    request.remove_replica_id = a->replica_id;
    request.add = &add;
    return shell_control(system, a->leader_node, RPC_STORAGE_CHANGE_REPLICA, &request.base);
}

tc_err shell_heal_replica(struct catalog *system, const struct plan_action *a) {
    Tercet__Pb__HealReplicaRequest request = TERCET__PB__HEAL_REPLICA_REQUEST__INIT;
    request.group_id = a->group_id;
    request.replica_id = a->replica_id;
    return shell_control(system, a->leader_node, RPC_STORAGE_HEAL_REPLICA, &request.base);
}

tc_err shell_transfer(struct catalog *system, const struct plan_action *a) {
    Tercet__Pb__TransferRequest request = TERCET__PB__TRANSFER_REQUEST__INIT;
    request.group_id = a->group_id;
    request.replica_id = a->replica_id;
    return shell_control(system, a->leader_node, RPC_STORAGE_TRANSFER, &request.base);
}

/* The record omits the leader, which changes without the record being updated. */
tc_err shell_record_members(struct catalog *system, const struct shell_view *v,
                            const struct plan_action *a) {
    const Tercet__Pb__ReplicaInfo *leader = shell_groups_leader(v, a->group_id);
    TC_ASSERT(leader != NULL); /* the plan was based on this report */
    Tercet__Pb__Partition p = *leader->partition;
    p.leader_replica_id = 0;
    p.leader_round = 0;
    size_t at;
    if (!shell_view_partition(v, a->group_id, &at))
        return TC_ESTALE;
    const struct system_record *r = &v->partition_records.at[at];
    return shell_write_record(system, SYSTEM_KIND_PARTITION, r->name, r->version + 1, r->version,
                              &p.base);
}

tc_err shell_request_move(struct catalog *system, const struct shell_view *v, uint64_t group_id,
                          uint32_t from, uint32_t to, uint64_t asked_ms) {
    Tercet__Pb__MoveOrder order = TERCET__PB__MOVE_ORDER__INIT;
    char name[MODEL_NAME_BYTES];
    order.group_id = group_id;
    order.from = v->reports[from]->node;
    order.to = v->reports[to]->node;
    order.asked_ms = asked_ms;
    return shell_write_record(system, SYSTEM_KIND_MOVE, model_id_name(group_id, name), 1, 0,
                              &order.base);
}

tc_err shell_drop_order(struct catalog *system, const struct shell_view *v,
                        const struct plan_action *a) {
    const struct system_record *r = &v->order_records.at[a->order_index];
    return catalog_delete(system, SYSTEM_KIND_MOVE, r->name, r->version);
}
