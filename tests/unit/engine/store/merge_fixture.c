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
    store_item_request(c->nodes[n].store, token, &req);
    cluster_drain(c, &c->nodes[n]);
    assert_int_equal(cluster_wait(c, token)->err, TC_OK);
    tc_buf_deinit(&key);
    tc_buf_deinit(&item);
}
