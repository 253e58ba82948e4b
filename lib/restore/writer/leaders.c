#include "restore/writer/leaders.h"

#include "core/key/key.h"
#include "proto/bytes.h"
#include "proto/checksum.h"
#include "rpc/peer.h"

enum {
    ATTEMPT_MS = 2000,
};

void bulk_leaders_deinit(struct bulk_leaders *l) {
    struct tc_slice addr;
    void *peer;
    for (size_t at = 0; tc_map_next(&l->peers, &at, &addr, &peer);)
        rpc_peer_close(peer);
    tc_map_deinit(&l->peers);
    scrub_nodes_deinit(&l->nodes);
}

/* A group that was split or merged keeps its leader for a while. Its successors have higher ids. */
static const struct scrub_replica *find_leader(const struct bulk_leaders *l, struct tc_slice key) {
    const struct scrub_replicas replicas = scrub_nodes_table(&l->nodes, l->table_id);
    for (size_t i = replicas.count; i-- > 0;) {
        const Tercet__Pb__ReplicaInfo *r = replicas.at[i].info;
        if (r->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER &&
            key_in_range(key, proto_slice(r->partition->start), proto_slice(r->partition->end)))
            return &replicas.at[i];
    }
    return NULL;
}

tc_err bulk_leaders_send(struct bulk_leaders *l, Tercet__Pb__ItemRequest *request,
                         rpc_reply_fn done, void *user) {
    const struct scrub_replica *leader =
        l->nodes.count ? find_leader(l, proto_slice(request->key)) : NULL;
    if (leader == NULL)
        return TC_EUNAVAILABLE;
    const char *addr = leader->node->addr;
    struct rpc_peer *peer = tc_map_get(&l->peers, tc_slice_str(addr));
    if (peer == NULL) {
        if (rpc_peer_open(l->rpc, &(struct rpc_peer_config){.target = addr}, &peer) != TC_OK)
            return TC_EUNAVAILABLE;
        (void)tc_map_put(&l->peers, tc_slice_str(addr), peer);
    }
    request->group_id = leader->group_id;
    request->epoch = leader->info->partition->epoch;
    proto_checksum_readdress(&request->base);
    struct tc_buf packed = {0};
    proto_checksum_append(&packed, &request->base);
    const tc_err err = rpc_peer_request(peer, TERCET__PB__FRAME_KIND__FRAME_ITEM,
                                        tc_buf_slice(&packed), ATTEMPT_MS, done, user);
    tc_buf_deinit(&packed);
    return err;
}
