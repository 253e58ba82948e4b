#include "merge_fixture.h"

#include "engine/store/store_private.h"

Tercet__Pb__ReplicaInfo *replica_of(Tercet__Pb__NodeInfoReply *info, uint64_t group_id) {
    for (size_t i = 0; i < info->n_replicas; i++)
        if (info->replicas[i]->partition->group_id == group_id)
            return info->replicas[i];
    return NULL;
}

int leader_of(struct cluster *c, uint64_t group_id) {
    int leader = -1;
    for (int n = 0; n < NODES; n++) {
        if (c->nodes[n].store == NULL)
            continue;
        Tercet__Pb__NodeInfoReply *info = cluster_info(c, n);
        const Tercet__Pb__ReplicaInfo *r = replica_of(info, group_id);
        if (r && r->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER)
            leader = n;
        tercet__pb__node_info_reply__free_unpacked(info, NULL);
    }
    return leader;
}

bool state_is(struct cluster *c, int n, uint64_t group_id, const char *state) {
    Tercet__Pb__NodeInfoReply *info = cluster_info(c, n);
    const Tercet__Pb__ReplicaInfo *r = replica_of(info, group_id);
    bool is = r && strcmp(r->state, state) == 0;
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return is;
}

uint64_t items_of(struct cluster *c, int n, uint64_t group_id) {
    Tercet__Pb__NodeInfoReply *info = cluster_info(c, n);
    const Tercet__Pb__ReplicaInfo *r = replica_of(info, group_id);
    uint64_t items = r ? r->item_count : 0;
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return items;
}

void put_in_group(struct cluster *c, int n, uint64_t group_id, int k) {
    Tercet__Pb__ItemRequest req = TERCET__PB__ITEM_REQUEST__INIT;
    struct tc_buf key = {0}, item = {0};
    const uint64_t id[2] = {++c->next_id, group_id}, token = ++c->next_token;
    cluster_make_key(&key, k);
    cluster_make_item(&item, k, "v");
    req.group_id = group_id;
    req.op = TERCET__PB__ITEM_OP__ITEM_PUT;
    req.request_id = proto_bytes(tc_slice(id, sizeof id));
    req.key = proto_bytes(tc_buf_slice(&key));
    req.item = proto_bytes(tc_buf_slice(&item));
    cluster_send_item(c->nodes[n].store, token, &req);
    cluster_drain(c, &c->nodes[n]);
    assert_int_equal(cluster_wait(c, token)->err, TC_OK);
    tc_buf_deinit(&key);
    tc_buf_deinit(&item);
}

tc_err request_split(struct cluster *c, int n, bool ahead) {
    Tercet__Pb__SplitRequest req = TERCET__PB__SPLIT_REQUEST__INIT;
    uint8_t middle[1] = {0x80};
    struct tc_buf out = {0};
    req.group_id = GID;
    req.key = (ProtobufCBinaryData){.len = 1, .data = middle};
    req.left_group_id = LEFT;
    req.right_group_id = RIGHT;
    req.ahead = ahead;
    tc_err err = store_split(c->nodes[n].store, &req, &out);
    tc_buf_deinit(&out);
    return err;
}

tc_err request_seal(struct cluster *c, int n, uint64_t left, uint64_t merged,
                    Tercet__Pb__SealState *ret_state) {
    Tercet__Pb__SealRequest req = TERCET__PB__SEAL_REQUEST__INIT;
    struct tc_buf out = {0};
    req.group_id = RIGHT;
    req.left_group_id = left;
    req.merged_group_id = merged;
    tc_err err = store_seal(c->nodes[n].store, &req, &out);
    if (err == TC_OK && ret_state) {
        Tercet__Pb__SealReply *reply = tercet__pb__seal_reply__unpack(NULL, out.len, out.data);
        *ret_state = reply->state;
        tercet__pb__seal_reply__free_unpacked(reply, NULL);
    }
    tc_buf_deinit(&out);
    return err;
}

tc_err request_merge(struct cluster *c, int n, uint64_t right, uint64_t merged,
                     Tercet__Pb__MergeState *ret_state) {
    Tercet__Pb__MergeRequest req = TERCET__PB__MERGE_REQUEST__INIT;
    struct tc_buf out = {0};
    req.group_id = LEFT;
    req.right_group_id = right;
    req.merged_group_id = merged;
    tc_err err = store_merge(c->nodes[n].store, &req, &out);
    if (err == TC_OK && ret_state) {
        Tercet__Pb__MergeReply *reply = tercet__pb__merge_reply__unpack(NULL, out.len, out.data);
        *ret_state = reply->state;
        tercet__pb__merge_reply__free_unpacked(reply, NULL);
    }
    tc_buf_deinit(&out);
    return err;
}

void wait_split(struct cluster *c) {
    bool done = false;
    for (int i = 0; i < PATIENCE && !done; i++) {
        int leader = leader_of(c, GID);
        if (leader >= 0)
            (void)request_split(c, leader, /* ahead= */ false);
        cluster_run(c, STEP_MS);
        done = leader_of(c, LEFT) >= 0 && leader_of(c, RIGHT) >= 0;
        for (int n = 0; n < NODES; n++)
            done = done && state_is(c, n, LEFT, "ok") && state_is(c, n, RIGHT, "ok");
    }
    assert_true(done);
}

void wait_sealed(struct cluster *c) {
    Tercet__Pb__SealState state = TERCET__PB__SEAL_STATE__SEAL_NONE;
    for (int i = 0; i < PATIENCE && state != TERCET__PB__SEAL_STATE__SEAL_DONE; i++) {
        int leader = leader_of(c, RIGHT);
        if (leader >= 0)
            (void)request_seal(c, leader, LEFT, MERGED, &state);
        cluster_run(c, STEP_MS);
    }
    assert_int_equal(state, TERCET__PB__SEAL_STATE__SEAL_DONE);
}

void wait_merged(struct cluster *c) {
    Tercet__Pb__MergeState state = TERCET__PB__MERGE_STATE__MERGE_NONE;
    for (int i = 0; i < PATIENCE && state != TERCET__PB__MERGE_STATE__MERGE_DONE; i++) {
        int leader = leader_of(c, LEFT);
        if (leader >= 0)
            (void)request_merge(c, leader, RIGHT, MERGED, &state);
        cluster_run(c, STEP_MS);
    }
    assert_int_equal(state, TERCET__PB__MERGE_STATE__MERGE_DONE);
}

void wait_state(struct cluster *c, int n, uint64_t group_id, const char *state) {
    for (int i = 0; i < PATIENCE && !state_is(c, n, group_id, state); i++)
        cluster_run(c, STEP_MS);
    assert_true(state_is(c, n, group_id, state));
}
