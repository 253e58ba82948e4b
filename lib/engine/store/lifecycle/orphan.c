/* Finds replicas that no longer belong to their group, and deletes them. */
#include "base/mutant.h"
#include "base/probe.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/group/group.h"
#include "engine/store/group/members.h"
#include "engine/store/lifecycle/lifecycle.h"
#include "engine/store/runtime/call.h"
#include "engine/store/schedule/election.h"

enum {
    LOOKUP_EVERY_MS = 1000, /* per replica */
    LOOKUPS_EVERY_MS = 20,  /* per store */
};

static bool has_no_leader(const struct replica *r, uint64_t now_ns) {
    return now_ns > r->group.leader_heard_ns + r->store->options.learner_orphan_ms * STORE_MS_NS;
}

/* leader_replica_id is set only by a leader that holds its lease and has no configuration change
 * in progress. A replica missing from such a response will never become a member. */
tc_err store_get_partition(struct store *s, uint64_t group_id, struct tc_buf *out) {
    struct replica *r = store__find(s, group_id);
    if (r == NULL)
        return TC_ENOTFOUND;
    bool certain = store__group_may_read(r) == TC_OK && store__members_settled(r);
    Tercet__Pb__Partition p = *store__group_partition(r);
    p.leader_replica_id = certain ? r->replica_id : 0;
    proto_append(out, &p.base);
    return TC_OK;
}

/* The replica id is not enough, because an id that was never logged may be reissued to another
 * store. */
static bool is_this_replica(const struct replica *r, const Tercet__Pb__Member *m) {
    return m->replica_id == r->replica_id &&
           tc_slice_eq(proto_slice(m->store_uuid), tc_slice(r->store->uuid, STORE_UUID_BYTES));
}

/* A configuration that another node has applied is committed, and replica ids are never reused,
 * so a newer configuration without this replica is final. Only a leader knows whether a change
 * that may still commit lists a learner. A learner therefore never leaves merely because it
 * hears nothing. */
void store__orphan_lookup_done(struct replica *r, struct tc_slice partition) {
    Tercet__Pb__Partition *p = tercet__pb__partition__unpack(NULL, partition.len, partition.data);
    if (p == NULL)
        return;
    uint64_t epoch = r->desc->partition->epoch;
    bool learner = r->state == REPLICA_LOG && has_no_leader(r, store__now_ns(r->store));
    bool named = !store__members_all_valid(p, r->group_id) || p->epoch < epoch ||
                 (p->epoch == epoch && !(learner && p->leader_replica_id != 0));
    for (size_t i = 0; i < p->n_members; i++)
        named = named || is_this_replica(r, p->members[i]);
    if (!named && learner)
        TC_PROBE("store: a forgotten learner deletes itself");
    r->group.excluded = r->group.excluded || !named;
    tercet__pb__partition__free_unpacked(p, NULL);
}

static void look_up_members(struct replica *r, uint64_t now_ns) {
    struct store *s = r->store;
    const Tercet__Pb__Directory *d = s->cluster.directory->pb;
    Tercet__Pb__GetPartitionRequest req = TERCET__PB__GET_PARTITION_REQUEST__INIT;
    struct store_call call = {
        .kind = STORE_CALL_LOOKUP, .group_id = r->group_id, .replica_id = r->replica_id};
    uint64_t id = 0;
    if (now_ns < r->lifecycle.lookup_ns || now_ns < s->lifecycle.lookup_ns || d == NULL ||
        d->n_nodes == 0)
        return;
    r->lifecycle.lookup_ns = now_ns + (uint64_t)LOOKUP_EVERY_MS * STORE_MS_NS;
    s->lifecycle.lookup_ns = now_ns + (uint64_t)LOOKUPS_EVERY_MS * STORE_MS_NS;
    /* Each replica has its own position in the node list. The mutant acts as if they shared one. */
    uint64_t stride = TC_MUTANT("orphans-query-in-step") ? s->replica_count : 1;
    const Tercet__Pb__DirectoryNode *n =
        d->nodes[(r->group_id + stride * r->lifecycle.lookups++) % d->n_nodes];
    req.group_id = r->group_id;
    if (strcmp(n->addr, s->addr) != 0)
        TC_IGNORE(
            store__call(s, &call, n->addr, &req.base, &id)); /* the next node is queried later */
}

static bool is_removed(struct replica *r, uint64_t now_ns) {
    uint64_t quiet_ns = r->paxos ? paxos_fresh_ns(r->paxos) : 0;
    if (r->paxos && r->status.role == PAXOS_LEADER)
        r->group.leader_heard_ns = now_ns;
    if (quiet_ns > r->group.leader_heard_ns)
        r->group.leader_heard_ns = quiet_ns; /* a node heartbeat stood in for the leader */
    if (store__election_is_pending(r))
        r->group.leader_heard_ns = now_ns; /* it has not searched for a leader yet */
    if (has_no_leader(r, now_ns))
        look_up_members(r, now_ns);
    if (r->jobs_out > 0)
        return false;
    if (r->group.excluded || (r->paxos && r->status.role == PAXOS_EXCLUDED)) {
        TC_PROBE("store: a removed replica deletes itself");
        return true;
    }
    return false;
}

void store__orphan_sweep(struct replica *r, uint64_t now_ns) {
    if (r->data.descriptor.state != DESC_DELETED) {
        if (!is_removed(r, now_ns))
            return;
        r->lifecycle.orphaned = true;
        TC_TRACE(&r->store->env.trace, "replica %u of group %llu is no longer a member -> deleting",
                 r->replica_id, (unsigned long long)r->group_id);
    }
    TC_IGNORE(store__replica_delete(r)); /* the next sweep retries */
}
