/* Dispatches the responses to control calls, and serves ReplicaAlive requests. */
#include "base/mutant.h"
#include "engine/store/cluster/addresses.h"
#include "engine/store/heal/heal.h"
#include "engine/store/lifecycle/lifecycle.h"
#include "engine/store/replica/descriptor.h"
#include "engine/store/reshape/presplit.h"
#include "engine/store/rollback/rollback.h"
#include "engine/store/runtime/call.h"
#include "engine/store/runtime/runtime.h"

#include <stdlib.h>

/* A node that is unreachable or sends an invalid response counts as lost. */
static enum heal_opinion opinion_of(tc_err err, struct tc_slice payload) {
    enum heal_opinion opinion = HEAL_LOST;
    if (err != TC_OK)
        return opinion;
    Tercet__Pb__ReplicaAliveReply *m =
        tercet__pb__replica_alive_reply__unpack(NULL, payload.len, payload.data);
    if (m && m->alive)
        opinion = HEAL_REACHED;
    else if (m && m->absent)
        opinion = HEAL_ABSENT;
    if (m)
        tercet__pb__replica_alive_reply__free_unpacked(m, NULL);
    return opinion;
}

static void respond_alive(struct store *s, uint64_t token, enum heal_opinion opinion) {
    Tercet__Pb__ReplicaAliveReply reply = TERCET__PB__REPLICA_ALIVE_REPLY__INIT;
    reply.alive = opinion == HEAL_REACHED;
    reply.absent = opinion == HEAL_ABSENT;
    reply.rolled_back = store__rollback_pending(s);
    store__reply(s, token, TC_OK, &reply.base);
}

/* Report the state of a replica on this store. */
static enum heal_opinion local_opinion(struct store *s,
                                       const Tercet__Pb__ReplicaAliveRequest *req) {
    const struct replica *r = store__find(s, req->group_id);
    if (!tc_slice_eq(proto_slice(req->store_uuid), tc_slice(s->uuid, STORE_UUID_BYTES)))
        return HEAL_LOST;
    if (r == NULL)
        return !store__desc_find_creating(s, req->group_id) &&
                       !TC_MUTANT("absent-replica-not-reported")
                   ? HEAL_ABSENT
                   : HEAL_LOST;
    if (r->fence == FENCE_ROLLED_BACK)
        return HEAL_ABSENT;
    bool alive =
        r->replica_id == req->replica_id && r->paxos != NULL && r->status.role != PAXOS_EXCLUDED;
    return alive ? HEAL_REACHED : HEAL_LOST;
}

void store_replica_alive(struct store *s, uint64_t token,
                         const Tercet__Pb__ReplicaAliveRequest *req) {
    if (req->addr[0] == 0) {
        respond_alive(s, token, local_opinion(s, req));
        return;
    }
    char none[1] = "";
    Tercet__Pb__ReplicaAliveRequest on = *req;
    on.addr = none;
    struct store_call call = {.kind = STORE_CALL_RELAY, .token = token};
    uint64_t id = 0;
    tc_err err = strlen(req->addr) < STORE_ADDR_BYTES_MAX
                     ? store__call(s, &call, req->addr, &on.base, &id)
                     : TC_EINVAL;
    if (err != TC_OK)
        store__reply(s, token, err, /* msg= */ NULL);
}

void store_call_done(struct store *s, uint64_t id, tc_err err, struct tc_slice payload) {
    struct store_call *c = store__call_take(s, id);
    if (c == NULL)
        return;
    struct replica *r = store__find(s, c->group_id);
    switch (c->kind) {
    case STORE_CALL_CREATE:
        store__heal_created(s, r, c, err);
        break;
    case STORE_CALL_ALIVE:
        if (r)
            store__heal_confirmed(r, c, err, opinion_of(err, payload));
        break;
    case STORE_CALL_RELAY:
        respond_alive(s, c->token, opinion_of(err, payload));
        break;
    case STORE_CALL_HOLDS:
        if (r && err == TC_OK)
            store__rollback_member_responded(r, c->replica_id, payload);
        break;
    case STORE_CALL_LOOKUP:
        if (r && r->replica_id == c->replica_id && err == TC_OK)
            store__orphan_lookup_done(r, payload);
        break;
    case STORE_CALL_ADDRESSES:
    case STORE_CALL_DUPLICATE:
        store__addresses_call_done(s, c, err, payload);
        break;
    case STORE_CALL_PRESPLIT:
        store__presplit_call_done(r, c, err);
        break;
    case STORE_CALL_DELETE:
        break;
    }
    free(c);
}
