#include "shell_execute.h"

#include "../reshape/shell_shards.h"
#include "base/assert.h"
#include "cluster/catalog/fan.h"
#include "cluster/catalog/reshape.h"
#include "proto/bytes.h"
#include "proto/methods.h"
#include "rpc/target.h"
#include "shell_create.h"
#include "shell_execute_private.h"

#include <protobuf-c/protobuf-c.h>
#include <stdio.h>
#include <stdlib.h>

const char *shell_action_name(enum plan_action_type type) {
    static const char *const names[] = {
        [PLAN_BOOTSTRAP] = "bootstrap",
        [PLAN_PLACE] = "place",
        [PLAN_CREATE_REPLICA] = "create_replica",
        [PLAN_SET_ACTIVE] = "set_active",
        [PLAN_DELETE_REPLICA] = "delete_replica",
        [PLAN_DROP_TABLE] = "drop_table",
        [PLAN_HIDE_TABLE] = "hide_table",
        [PLAN_MARK_ARCHIVED] = "mark_archived",
        [PLAN_CHANGE_REPLICA] = "change_replica",
        [PLAN_HEAL_REPLICA] = "heal_replica",
        [PLAN_TRANSFER] = "transfer",
        [PLAN_RECORD_MEMBERS] = "record_members",
        [PLAN_ORDER_MOVE] = "order_move",
        [PLAN_DROP_ORDER] = "drop_order",
        [PLAN_FORGET_DROPPED] = "forget_dropped",
        [PLAN_FORGET_GROUPS] = "forget_groups",
        [PLAN_PLACE_INDEX] = "place_index",
        [PLAN_BACKFILL] = "backfill",
        [PLAN_INDEX_ACTIVE] = "index_active",
        [PLAN_DROP_INDEX] = "drop_index",
        [PLAN_SET_SCHEMA] = "set_schema",
        [PLAN_SPLIT] = "split",
        [PLAN_MERGE] = "merge",
        [PLAN_GIVE_UP] = "give_up",
        [PLAN_RAISE_SCHEMA] = "raise_schema",
        [PLAN_UNPLACE] = "unplace",
        [PLAN_UNPLACE_INDEX] = "unplace_index",
        [PLAN_PLACE_MORE] = "place_more",
    };
    return names[type];
}

tc_err shell_control(struct catalog *system, uint32_t node, const char *method,
                     const ProtobufCMessage *message) {
    return proto_call(rpc_target(system->rpc, system->addrs[node], SHELL_CONTROL_DEADLINE_MS),
                      method, message, NULL);
}

tc_err shell_write_record(struct catalog *system, const char *kind, struct tc_slice name,
                          uint64_t version, uint64_t expected, const ProtobufCMessage *message) {
    struct tc_buf data = {0};
    if (message)
        proto_append(&data, message);
    struct system_record r = {tc_slice_str(kind), name, version, tc_buf_slice(&data)};
    tc_err err = catalog_write(system, &r, expected);
    tc_buf_deinit(&data);
    return err;
}

static tc_err create_recorded(struct catalog *system, const struct shell_view *v,
                              const struct plan_action *a) {
    tc_err err = TC_ESTALE;
    shell_create_replicas(system, v, a, 1, &err);
    return err;
}

void shell_delete_replicas(const struct catalog *system, const struct plan_action *actions,
                           size_t count, tc_err *ret_errs) {
    Tercet__Pb__DeleteReplicaRequest request = TERCET__PB__DELETE_REPLICA_REQUEST__INIT;
    const char *addrs[PLAN_REPLICAS_PER_GROUP];
    struct catalog_response responses[PLAN_REPLICAS_PER_GROUP] = {0};
    struct tc_buf packed = {0};
    TC_ASSERT(count > 0 && count <= PLAN_REPLICAS_PER_GROUP);
    request.group_id = actions[0].group_id;
    proto_append(&packed, &request.base);
    for (size_t i = 0; i < count; i++)
        addrs[i] = system->addrs[actions[i].node_index];
    const struct catalog_fan fan = {.rpc = system->rpc,
                                    .method = RPC_STORAGE_DELETE_REPLICA,
                                    .request = tc_buf_slice(&packed),
                                    .deadline_ms = SHELL_CONTROL_DEADLINE_MS};
    catalog_fan(&fan, addrs, count, responses);
    for (size_t i = 0; i < count; i++) {
        ret_errs[i] = responses[i].err == TC_ENOTFOUND ? TC_OK : responses[i].err;
        tc_buf_deinit(&responses[i].payload);
    }
    tc_buf_deinit(&packed);
}

static tc_err delete_replica(const struct catalog *system, const struct plan_action *a) {
    tc_err err = TC_ESTALE;
    shell_delete_replicas(system, a, 1, &err);
    return err;
}

/* The group may have received another operation meanwhile. That is not an error: the table is
 * planned again afterwards. */
static tc_err request_split(struct catalog *system, const struct shell_view *v,
                            const struct plan_action *a) {
    Tercet__Pb__ReshapeOrder order = TERCET__PB__RESHAPE_ORDER__INIT;
    uint64_t parent = a->group_id;
    uint8_t key[8];
    for (int i = 0; i < 8; i++)
        key[i] = (uint8_t)(a->hash >> (56 - 8 * i));
    order.kind = TERCET__PB__RESHAPE_KIND__RESHAPE_SPLIT;
    order.parents = &parent;
    order.n_parents = 1;
    struct tc_slice at = a->key.len ? a->key : tc_slice(key, sizeof key);
    TC_TRY(shell_shards_align_split(system, v, parent, &at));
    order.key = proto_bytes(at);
    order.table_id = a->table_id;
    tc_err err = catalog_reshape_submit(system, &order);
    return err == TC_EBUSY ? TC_OK : err;
}

static tc_err request_merge(struct catalog *system, const struct shell_view *v,
                            const struct plan_action *a) {
    Tercet__Pb__ReshapeOrder order = TERCET__PB__RESHAPE_ORDER__INIT;
    uint64_t parents[2] = {a->group_id, a->right_group_id};
    TC_TRY(shell_shards_check_merge(system, v, parents[0], parents[1]));
    order.kind = TERCET__PB__RESHAPE_KIND__RESHAPE_MERGE;
    order.parents = parents;
    order.n_parents = 2;
    order.table_id = a->table_id;
    tc_err err = catalog_reshape_submit(system, &order);
    return err == TC_EBUSY ? TC_OK : err;
}

tc_err shell_execute(struct catalog *system, const struct shell_view *v, struct plan_placer *placer,
                     const struct plan_action *a) {
    switch (a->type) {
    case PLAN_BOOTSTRAP:
        return shell_bootstrap(system, v, a);
    case PLAN_PLACE:
    case PLAN_PLACE_INDEX:
    case PLAN_PLACE_MORE:
        return shell_place(system, v, placer, a);
    case PLAN_CREATE_REPLICA:
        return create_recorded(system, v, a);
    case PLAN_SET_ACTIVE:
        return shell_set_active(system, v, a);
    case PLAN_DELETE_REPLICA:
        return delete_replica(system, a);
    case PLAN_DROP_TABLE:
        return shell_drop_table(system, v, a);
    case PLAN_HIDE_TABLE:
        return shell_hide_table(system, v, a);
    case PLAN_MARK_ARCHIVED:
        return shell_mark_archived(system, v, a);
    case PLAN_FORGET_GROUPS:
        return shell_forget_groups(system, v, a);
    case PLAN_FORGET_DROPPED:
        return shell_forget_dropped(system, v, a);
    case PLAN_CHANGE_REPLICA:
        return shell_change_replica(system, v, a);
    case PLAN_HEAL_REPLICA:
        return shell_heal_replica(system, a);
    case PLAN_TRANSFER:
        return shell_transfer(system, a);
    case PLAN_RECORD_MEMBERS:
        return shell_record_members(system, v, a);
    case PLAN_ORDER_MOVE:
        return shell_request_move(system, v, a->group_id, a->leader_node, a->node_index,
                                  /* asked_ms= */ 0);
    case PLAN_DROP_ORDER:
        return shell_drop_order(system, v, a);
    case PLAN_BACKFILL:
        return shell_backfill(system, v, a);
    case PLAN_INDEX_ACTIVE:
        return shell_index_active(system, v, a);
    case PLAN_DROP_INDEX:
        return shell_drop_index(system, v, a);
    case PLAN_SET_SCHEMA:
        return shell_set_schema(system, v, a);
    case PLAN_SPLIT:
        return request_split(system, v, a);
    case PLAN_MERGE:
        return request_merge(system, v, a);
    case PLAN_GIVE_UP:
        return shell_abandon_table(system, v, a);
    case PLAN_UNPLACE:
        return shell_unplace(system, v, a);
    case PLAN_UNPLACE_INDEX:
        return shell_unplace_index(system, v, a);
    case PLAN_RAISE_SCHEMA:
        return shell_raise_schema(system, v, a);
    }
    return TC_EINTERNAL;
}
