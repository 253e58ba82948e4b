/* Performs the actions that core/heal chooses for a leader: adding learners, getting second
 * opinions on unreachable members, and changing the configuration. */
#include "engine/store/heal/heal.h"

#include "base/assert.h"
#include "base/probe.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/cluster/keys.h"
#include "engine/store/group/group.h"
#include "engine/store/group/members.h"
#include "engine/store/group/seal.h"
#include "engine/store/runtime/call.h"
#include "engine/store/snapshot/learner.h"
#include "engine/store/snapshot/snapshot.h"

#include <stdlib.h>

/* Return the replica's heal state, allocating it on first use. */
static struct store_heal *heal_of(struct replica *r);
static uint64_t heal_after_ms(const struct replica *r, uint64_t ms);

/* Clear the state of the current change. */
static void heal_forget(struct store_heal *h);
/* Delete the learner, if there is one. If `avoid` is set, also avoid its store for a while. */
static void abandon_learner(struct replica *r, bool avoid);

static void request_second_opinion(struct replica *r, uint32_t replica_id, uint32_t via);

static void heal_join(struct replica *r);
static void heal_promote(struct replica *r, uint32_t replica_id);
/* End the change if its new member is part of a committed, non-joint configuration. */
static void heal_note_joined(struct replica *r);
static void send_heal_snapshot(struct replica *r, uint32_t replica_id, uint64_t now_ns);

enum {
    LEARNER_TIMEOUT_MS = 10000, /* an unreachable learner is abandoned after this */
    SUSPECT_MS = 5000,          /* after dead_ms plus this, the periodic sweep is enough */
};

static uint64_t heal_after_ms(const struct replica *r, uint64_t ms) {
    return store__now_ns(r->store) + ms * STORE_MS_NS;
}

/* ---- lifecycle */

static struct store_heal *heal_of(struct replica *r) {
    if (r->heal.work == NULL)
        r->heal.work = calloc(1, sizeof *r->heal.work);
    TC_ASSERT(r->heal.work != NULL);
    return r->heal.work;
}

static void set_degraded(struct replica *r, bool is_short) {
    if (is_short && !r->group.degraded)
        r->store->schedule.degraded_count++;
    if (!is_short && r->group.degraded)
        r->store->schedule.degraded_count--;
    r->group.degraded = is_short;
}

bool store__heal_is_idle(const struct replica *r) {
    return !r->heal.suspecting && (r->heal.work == NULL || r->heal.work->new_member == NULL);
}

void store__heal_reset(struct replica *r) {
    set_degraded(r, false);
    r->heal.suspecting = false;
    if (r->heal.work == NULL)
        return;
    heal_forget(r->heal.work);
    *r->heal.work = (struct store_heal){0};
}

void store__heal_free(struct replica *r) {
    store__heal_reset(r);
    free(r->heal.work);
    r->heal.work = NULL;
}

/* ---- the leader's view */

/* Count the snapshots that all groups of this node are sending to one store. */
static uint32_t copies_into(const struct store *s, struct tc_slice uuid) {
    uint32_t count = 0;
    for (size_t i = 0; i < s->replica_count; i++)
        count += store__snapshot_sends_into(s->replicas[i], uuid);
    return count;
}

/* Counting visits all replicas, so it is done only for members that need a snapshot. */
static void count_copies(const struct replica *r, struct heal_peer *peers, size_t count) {
    const struct quorum_config *c = paxos_config(r->paxos);
    for (size_t i = 0; i < count; i++) {
        const struct quorum_member *m = quorum_find(c, peers[i].replica_id);
        if (m && m->role == QUORUM_LOG && !peers[i].has_tree)
            peers[i].copies = copies_into(r->store, tc_slice(m->store, sizeof m->store));
    }
}

/* ---- the tick */

static void perform_heal_action(struct replica *r, const struct heal_action *a, uint64_t now_ns) {
    const struct heal_change *c = &heal_of(r)->change;
    switch (a->type) {
    case HEAL_NOTHING:
        break;
    case HEAL_CONFIRM:
        request_second_opinion(r, a->replica_id, a->via);
        break;
    case HEAL_LEARN:
        TC_IGNORE(store__heal_begin(r, r->store->cluster.directory->pb->nodes[a->store],
                                    a->replica_id,
                                    /* requested= */ false)); /* the next tick retries */
        break;
    case HEAL_JOINT:
        heal_join(r);
        break;
    case HEAL_UNLEARN:
        TC_PROBE("store: a learner is not wanted any more");
        abandon_learner(r, /* avoid= */ c->created);
        break;
    case HEAL_SHIP:
        send_heal_snapshot(r, a->replica_id, now_ns);
        break;
    case HEAL_PROMOTE:
        heal_promote(r, a->replica_id);
        break;
    }
}

static struct heal_input heal_view(struct replica *r, struct heal_peer peers[HEAL_PEERS_MAX],
                                   uint64_t now_ns) {
    size_t peer_count = store__heal_peers(r, now_ns, peers), store_count = 0;
    const struct heal_store *stores = store__directory_stores(r->store, now_ns, &store_count);
    count_copies(r, peers, peer_count);
    uint64_t dead_ms = r->store->options.dead_ms; /* 0: never replace unreachable members */
    return (struct heal_input){
        .config = paxos_config(r->paxos),
        .settled = r->status.config_settled,
        .self = r->replica_id,
        .commit = r->status.commit,
        .peers = peers,
        .peer_count = (uint32_t)peer_count,
        .stores = stores,
        .store_count = (uint32_t)store_count,
        .change = r->heal.work ? r->heal.work->change : (struct heal_change){0},
        .copies_max = store__directory_snapshots_max(r->store),
        .dead_ns = dead_ms > 0 ? dead_ms * STORE_MS_NS : UINT64_MAX,
        .patience_ns = (uint64_t)LEARNER_TIMEOUT_MS * STORE_MS_NS,
    };
}

/* Keep the replica active while a member is suspected, so that its replacement is not delayed
 * until the next sweep. */
static void note_members(struct replica *r, const struct heal_input *in) {
    uint64_t silent_ns = 0;
    bool whole = r->heal.live_logs >= STORE_DURABLE_LOGS && in->settled;
    for (uint32_t i = 0; i < in->peer_count; i++)
        if (in->peers[i].silent_ns > silent_ns)
            silent_ns = in->peers[i].silent_ns;
    for (uint32_t i = 0; i < in->config->sets[0].count; i++)
        whole = whole && in->config->sets[0].members[i].role != QUORUM_LOG;
    r->heal.suspecting = silent_ns > r->store->options.lease_ms * STORE_MS_NS / 2 &&
                         silent_ns < in->dead_ns + (uint64_t)SUSPECT_MS * STORE_MS_NS;
    set_degraded(r, !whole);
}

void store__heal_tick(struct replica *r, uint64_t now_ns) {
    struct heal_peer peers[HEAL_PEERS_MAX];
    if (r->paxos == NULL || !store__group_leads(r))
        return;
    heal_note_joined(r);
    struct heal_input in = heal_view(r, peers, now_ns);
    r->heal.live_logs = heal_live_logs(&in);
    note_members(r, &in);
    if (store__seal_keeps_members(r))
        return;
    struct heal_action a = heal_next(&in);
    if (a.type == HEAL_SHIP && store__seal_delays_snapshots(r))
        return;
    if (a.type != HEAL_NOTHING)
        TC_TRACE(&r->store->env.trace, "g%llu heal: %s (%u)", (unsigned long long)r->group_id,
                 a.why, a.replica_id);
    perform_heal_action(r, &a, now_ns);
}

/* ---- creating and deleting learners */

enum {
    AVOID_MS = 5000, /* a store that failed gets no learner for this long */
};

static void heal_forget(struct store_heal *h) {
    if (h->new_member)
        tercet__pb__member__free_unpacked(h->new_member, NULL);
    h->new_member = NULL;
    h->change = (struct heal_change){0};
    h->create_call = 0;
}

static tc_err request_learner(struct replica *r, const Tercet__Pb__DirectoryNode *node,
                              uint32_t replica_id) {
    struct paxos_mark base = store__snapshot_base(r, r->status.commit);
    const struct quorum_config *config = paxos_config_at(r->paxos, base.index);
    struct tc_buf encoded = {0};
    if (config == NULL)
        return TC_EBUSY;
    quorum_encode(config, &encoded);
    Tercet__Pb__CreateReplicaRequest req = TERCET__PB__CREATE_REPLICA_REQUEST__INIT;
    req.partition = r->desc->partition;
    req.table_name = r->desc->table_name;
    req.replica_id = replica_id;
    req.learner = true;
    req.store_uuid = node->store_uuid;
    req.base_index = base.index;
    req.base_ballot = base.ballot;
    req.base_chain = base.chain;
    req.base_config = proto_bytes(tc_buf_slice(&encoded));
    req.archived = r->status.archived;
    req.config_version = store__members_version(r);
    req.encryption = store__keys_target(r->store);
    struct store_call call = {
        .kind = STORE_CALL_CREATE, .group_id = r->group_id, .replica_id = replica_id};
    tc_err err = store__call(r->store, &call, node->addr, &req.base, &r->heal.work->create_call);
    r->heal.work->base_index = base.index;
    tc_buf_deinit(&encoded);
    return err;
}

static uint32_t replica_id_highest(const struct replica *r) {
    uint32_t highest = r->heal.work->replica_id_highest;
    for (size_t i = 0; i < r->group.members.count; i++)
        if (r->group.members.items[i]->replica_id > highest)
            highest = r->group.members.items[i]->replica_id;
    return highest;
}

tc_err store__heal_begin(struct replica *r, const Tercet__Pb__DirectoryNode *node,
                         uint32_t remove_replica_id, bool requested) {
    struct store *s = r->store;
    struct store_heal *h = heal_of(r);
    uint32_t replica_id = 0;
    if (h->new_member || !r->status.config_settled)
        return TC_EBUSY;
    TC_TRY(heal_replica_id(paxos_config(r->paxos), replica_id_highest(r),
                           s->env.random(s->env.user), &replica_id));
    TC_TRY(request_learner(r, node, replica_id));
    Tercet__Pb__Member m = TERCET__PB__MEMBER__INIT;
    m.replica_id = h->replica_id_highest = replica_id;
    m.node = node->node;
    m.zone = node->zone;
    m.addr = node->addr;
    m.role = TERCET__PB__MEMBER_ROLE__MEMBER_LOG;
    m.store_uuid = node->store_uuid;
    h->new_member = (Tercet__Pb__Member *)proto_dup(&m.base);
    h->change = (struct heal_change){
        .replica_id = replica_id, .remove_replica_id = remove_replica_id, .wished = requested};
    store__directory_placed(s, proto_slice(node->store_uuid));
    TC_TRACE(&s->env.trace, "replica %u on %s replacing %u -> requested", replica_id, node->node,
             remove_replica_id);
    return TC_OK;
}

static void delete_learner(struct store *s, uint64_t group_id, const Tercet__Pb__Member *m) {
    Tercet__Pb__DeleteReplicaRequest req = TERCET__PB__DELETE_REPLICA_REQUEST__INIT;
    struct store_call call = {
        .kind = STORE_CALL_DELETE, .group_id = group_id, .replica_id = m->replica_id};
    uint64_t id = 0;
    req.group_id = group_id;
    req.replica_id = m->replica_id;
    req.store_uuid = m->store_uuid;
    /* If the call cannot be sent, the learner later deletes itself as an orphan. */
    TC_IGNORE(store__call(s, &call, m->addr, &req.base, &id));
}

static void abandon_learner(struct replica *r, bool avoid) {
    struct store_heal *h = r->heal.work;
    struct paxos_event ev = {.type = PAXOS_EV_UNLEARN, .target = h->change.replica_id};
    TC_IGNORE(store__group_step(r, &ev)); /* a former leader has no learners anyway */
    if (h->new_member == NULL)
        return; /* the step ended the term */
    delete_learner(r->store, r->group_id, h->new_member);
    if (avoid)
        store__directory_avoid(r->store, proto_slice(h->new_member->store_uuid),
                               heal_after_ms(r, AVOID_MS));
    heal_forget(h);
}

void store__heal_abandon(struct replica *r) {
    if (r->heal.work && r->heal.work->new_member && r->status.config_settled)
        abandon_learner(r, /* avoid= */ false);
}

static tc_err add_learner(struct replica *r) {
    struct store_heal *h = r->heal.work;
    struct paxos_event ev = {.type = PAXOS_EV_LEARN, .target = h->change.replica_id};
    store__members_learn(r, h->new_member, /* logged= */ true);
    h->change.created = true;
    return store__group_step(r, &ev);
}

void store__heal_created(struct store *s, struct replica *r, const struct store_call *c,
                         tc_err err) {
    struct store_heal *h = r ? r->heal.work : NULL;
    (void)s;
    if (h == NULL || h->create_call != c->id || h->change.replica_id != c->replica_id)
        return; /* from an earlier term; the learner deletes itself */
    h->create_call = 0;
    if (err == TC_OK)
        err = add_learner(r);
    if (err == TC_OK || h->new_member == NULL)
        return;
    TC_PROBE("store: a learner could not be made");
    TC_TRACE(&r->store->env.trace, "replica %u cannot be created on %s: %s -> another store",
             c->replica_id, h->new_member->node, tc_err_name(err));
    abandon_learner(r, /* avoid= */ true);
}

/* ---- adding members and promoting log replicas */

enum {
    SNAPSHOT_RETRY_MS = 1000,
};

static void propose_configuration(struct replica *r, const struct quorum_config *next) {
    struct tc_buf driver = {0};
    struct paxos_event ev = {.type = PAXOS_EV_CONFIGURE};
    store__members_encode(r, next, proto_slice(r->desc->partition->schema), &driver);
    ev.configure.config = next;
    ev.configure.driver = tc_buf_slice(&driver);
    tc_err err = store__group_step(r, &ev);
    if (err != TC_OK)
        TC_TRACE(&r->store->env.trace, "configuration %llu is rejected: %s -> will retry",
                 (unsigned long long)next->version, tc_err_name(err));
    tc_buf_deinit(&driver);
}

static void heal_join(struct replica *r) {
    const struct store_heal *h = r->heal.work;
    struct quorum_config next;
    struct quorum_member m = {.replica_id = h->change.replica_id, .role = QUORUM_LOG};
    TC_ASSERT(h->new_member && h->new_member->store_uuid.len == sizeof m.store);
    memcpy(m.store, h->new_member->store_uuid.data, sizeof m.store);
    size_t zone = strlen(h->new_member->zone);
    memcpy(m.zone, h->new_member->zone, zone < sizeof m.zone ? zone : sizeof m.zone - 1);
    if (heal_joint(paxos_config(r->paxos), h->change.remove_replica_id, &m, &next) == TC_OK)
        propose_configuration(r, &next);
    else
        abandon_learner(r, /* avoid= */ false);
}

static void heal_promote(struct replica *r, uint32_t replica_id) {
    struct quorum_config next;
    if (heal_promoted(paxos_config(r->paxos), replica_id, &next) != TC_OK)
        return;
    uint64_t before = r->status.last.index;
    propose_configuration(r, &next);
    if (r->status.last.index > before)
        r->store->counters.heals_done++;
}

static void heal_note_joined(struct replica *r) {
    struct store_heal *h = r->heal.work;
    if (h == NULL || h->new_member == NULL || !r->status.config_settled ||
        !quorum_find(paxos_config(r->paxos), h->change.replica_id))
        return;
    TC_PROBE("store: a log replica joined");
    r->store->counters.log_replicas_added++;
    heal_forget(h);
}

/* ---- snapshots */

void store__heal_below_base(struct replica *r, uint32_t replica_id) {
    struct paxos_peer_status status[HEAL_PEERS_MAX];
    size_t count = paxos_peers(r->paxos, status, HEAL_PEERS_MAX);
    for (size_t i = 0; i < count; i++) {
        if (status[i].replica_id != replica_id)
            continue;
        if (status[i].has_tree)
            store__snapshot_send(r, replica_id);
        else
            store__learner_send_base(r, replica_id);
    }
}

static void send_heal_snapshot(struct replica *r, uint32_t replica_id, uint64_t now_ns) {
    struct store_heal *h = heal_of(r);
    if (now_ns < h->snapshot_ns)
        return;
    h->snapshot_ns = now_ns + (uint64_t)SNAPSHOT_RETRY_MS * STORE_MS_NS / 4;
    store__snapshot_send(r, replica_id);
}

void store__heal_snapshot_rejected(struct replica *r) {
    TC_PROBE("store: a store took enough copies already");
    heal_of(r)->snapshot_ns = heal_after_ms(r, SNAPSHOT_RETRY_MS);
}

/* ---- second opinions on unreachable members */

enum {
    OPINION_RETRY_MS = 500,
    CONFIRMED_MS = 5000, /* how long a confirmed loss remains valid */
};

static void request_second_opinion(struct replica *r, uint32_t replica_id, uint32_t via) {
    struct store_heal *h = heal_of(r);
    const Tercet__Pb__Member *about = store__members_find(r, replica_id);
    const Tercet__Pb__Member *other = store__members_find(r, via);
    h->asked_replica_id = replica_id;
    h->opinion = HEAL_ASKED;
    h->opinion_until_ns = heal_after_ms(r, OPINION_RETRY_MS);
    if (about == NULL || other == NULL)
        return;
    Tercet__Pb__ReplicaAliveRequest req = TERCET__PB__REPLICA_ALIVE_REQUEST__INIT;
    struct store_call call = {
        .kind = STORE_CALL_ALIVE, .group_id = r->group_id, .replica_id = replica_id};
    uint64_t id = 0;
    req.group_id = r->group_id;
    req.replica_id = replica_id;
    req.store_uuid = about->store_uuid;
    req.addr = about->addr;
    TC_IGNORE(store__call(r->store, &call, other->addr, &req.base, &id)); /* retried later */
}

void store__heal_confirmed(struct replica *r, const struct store_call *c, tc_err err,
                           enum heal_opinion opinion) {
    struct store_heal *h = r->heal.work;
    if (h == NULL || h->asked_replica_id != c->replica_id || err != TC_OK)
        return;
    if (opinion == HEAL_REACHED)
        TC_PROBE("store: another member still reaches who is silent here");
    if (opinion == HEAL_ABSENT)
        TC_PROBE("store: the store of a silent member holds none of the group");
    h->opinion = opinion;
    if (opinion != HEAL_REACHED)
        h->opinion_until_ns = heal_after_ms(r, CONFIRMED_MS);
}
