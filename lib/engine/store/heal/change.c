/* Control plane requests to a group's leader: move, heal and transfer. Each is idempotent: it
 * starts the operation or reports its progress. */
#include "engine/store/cluster/directory.h"
#include "engine/store/group/group.h"
#include "engine/store/group/members.h"
#include "engine/store/heal/heal.h"

static void append_response(struct tc_buf *out, const Tercet__Pb__ChangeReplicaReply *reply) {
    proto_append(out, &reply->base);
}

/* Find the replica if it leads. Otherwise append a response with a leader hint. */
static tc_err find_leader(struct store *s, uint64_t group_id, struct tc_buf *out,
                          struct replica **ret) {
    Tercet__Pb__ChangeReplicaReply reply = TERCET__PB__CHANGE_REPLICA_REPLY__INIT;
    struct replica *r = store__find(s, group_id);
    if (r == NULL)
        return TC_ENOTFOUND;
    if (store__group_leads(r)) {
        *ret = r;
        return TC_OK;
    }
    reply.moved = store__group_partition(r);
    append_response(out, &reply);
    return TC_ENOTLEADER;
}

/* Return the member on the given store, or NULL. */
static const struct quorum_member *member_on(const struct quorum_config *c, struct tc_slice uuid) {
    struct quorum_replica_ids replica_ids = quorum_voters(c);
    for (uint32_t i = 0; i < replica_ids.count; i++) {
        const struct quorum_member *m = quorum_find(c, replica_ids.replica_ids[i]);
        if (tc_slice_eq(tc_slice(m->store, sizeof m->store), uuid))
            return m;
    }
    return NULL;
}

static tc_err check_change(const Tercet__Pb__ChangeReplicaRequest *req) {
    Tercet__Pb__Member m = TERCET__PB__MEMBER__INIT;
    if (req->add == NULL || req->add->addr[0] == 0)
        return TC_EINVAL;
    m.replica_id = 1;
    m.node = req->add->node;
    m.zone = req->add->zone;
    m.addr = req->add->addr;
    m.store_uuid = req->add->store_uuid;
    return store__members_valid(&m) ? TC_OK : TC_EINVAL;
}

/* Return true if the move puts two members in one process, or in one zone although another zone
 * is available. */
static bool violates_placement(struct replica *r, const Tercet__Pb__ChangeReplicaRequest *req) {
    size_t count = 0, at = 0;
    const struct heal_store *stores =
        store__directory_stores(r->store, store__now_ns(r->store), &count);
    struct tc_slice uuid = proto_slice(req->add->store_uuid);
    while (at < count && !tc_slice_eq(tc_slice(stores[at].uuid, STORE_UUID_BYTES), uuid))
        at++;
    return heal_violates_spread(paxos_config(r->paxos), req->remove_replica_id, stores,
                                (uint32_t)count, (uint32_t)at);
}

/* Return true if another voter is unreachable. Replacing it takes priority over a move. */
static bool another_is_unreachable(const struct replica *r, uint32_t remove_replica_id) {
    struct heal_peer peers[QUORUM_VOTERS_MAX + PAXOS_LEARNERS_MAX];
    size_t count = store__heal_peers(r, store__now_ns(r->store), peers);
    uint64_t dead_ns = r->store->options.dead_ms * STORE_MS_NS;
    for (size_t i = 0; i < count && dead_ns > 0; i++)
        if (!peers[i].learner && peers[i].replica_id != remove_replica_id &&
            peers[i].silent_ns > dead_ns)
            return true;
    return false;
}

/* Check the preconditions of a move and start it. */
static tc_err begin_change(struct replica *r, const Tercet__Pb__ChangeReplicaRequest *req) {
    const struct quorum_config *c = paxos_config(r->paxos);
    if (!r->status.config_settled || (r->heal.work && r->heal.work->new_member) ||
        another_is_unreachable(r, req->remove_replica_id))
        return TC_EBUSY;
    if (req->remove_replica_id != 0 && !quorum_find(c, req->remove_replica_id))
        return TC_ENOTFOUND;
    if (req->remove_replica_id == 0 && c->sets[0].count == QUORUM_MEMBERS_MAX)
        return TC_ELIMIT;
    for (uint32_t i = 0; i < c->sets[0].count; i++)
        if (c->sets[0].members[i].role == QUORUM_LOG &&
            c->sets[0].members[i].replica_id != req->remove_replica_id)
            return TC_EBUSY; /* a move must never leave two members without a B-tree */
    if (violates_placement(r, req))
        return TC_EINVAL;
    return store__heal_begin(r, req->add, req->remove_replica_id, /* requested= */ true);
}

tc_err store_change_replica(struct store *s, const Tercet__Pb__ChangeReplicaRequest *req,
                            struct tc_buf *out) {
    Tercet__Pb__ChangeReplicaReply reply = TERCET__PB__CHANGE_REPLICA_REPLY__INIT;
    struct replica *r = NULL;
    TC_TRY(check_change(req));
    TC_TRY(find_leader(s, req->group_id, out, &r));
    struct tc_slice uuid = proto_slice(req->add->store_uuid);
    const struct store_heal *h = r->heal.work;
    bool same = h && h->new_member && tc_slice_eq(proto_slice(h->new_member->store_uuid), uuid);
    const struct quorum_member *m = same ? NULL : member_on(paxos_config(r->paxos), uuid);
    if (m && m->role == QUORUM_STORAGE && r->status.config_settled) {
        reply.replica_id = m->replica_id;
        reply.state = TERCET__PB__CHANGE_STATE__CHANGE_DONE;
    } else if (same || m) {
        store__heal_progress(r, &reply);
    } else {
        TC_TRY(begin_change(r, req));
        store__heal_progress(r, &reply);
    }
    append_response(out, &reply);
    return TC_OK;
}

tc_err store_heal_replica(struct store *s, const Tercet__Pb__HealReplicaRequest *req,
                          struct tc_buf *out) {
    Tercet__Pb__ChangeReplicaReply reply = TERCET__PB__CHANGE_REPLICA_REPLY__INIT;
    struct replica *r = NULL;
    TC_TRY(find_leader(s, req->group_id, out, &r));
    const struct quorum_member *m = quorum_find(paxos_config(r->paxos), req->replica_id);
    if (m == NULL)
        return TC_ENOTFOUND;
    if (m->role == QUORUM_LOG)
        store__heal_tick(r, store__now_ns(s));
    m = quorum_find(paxos_config(r->paxos), req->replica_id);
    if (m && m->role == QUORUM_LOG)
        store__heal_progress(r, &reply);
    else
        reply.state = TERCET__PB__CHANGE_STATE__CHANGE_DONE;
    reply.replica_id = req->replica_id;
    append_response(out, &reply);
    return TC_OK;
}

tc_err store_transfer(struct store *s, const Tercet__Pb__TransferRequest *req, struct tc_buf *out) {
    Tercet__Pb__ChangeReplicaReply reply = TERCET__PB__CHANGE_REPLICA_REPLY__INIT;
    struct replica *r = NULL;
    TC_TRY(find_leader(s, req->group_id, out, &r));
    if (req->replica_id == r->replica_id)
        return TC_EINVAL;
    struct paxos_event ev = {.type = PAXOS_EV_RESIGN, .resign.target = req->replica_id};
    TC_TRY(store__group_step(r, &ev));
    reply.replica_id = req->replica_id;
    append_response(out, &reply);
    return TC_OK;
}
