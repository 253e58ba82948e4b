/* Receives replication messages and snapshot chunks. A message is accepted only if a member sent
 * it from its own store and addressed it to this replica on this store. */
#include "base/assert.h"
#include "base/probe.h"
#include "base/reader.h"
#include "engine/store/group/group.h"
#include "engine/store/group/members.h"
#include "engine/store/group/staleness.h"
#include "engine/store/heal/heal.h"
#include "engine/store/node/node.h"
#include "engine/store/replica/descriptor.h"
#include "engine/store/rollback/peer_history.h"
#include "engine/store/runtime/pack.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/runtime/wire.h"
#include "engine/store/snapshot/learner.h"
#include "engine/store/snapshot/snapshot.h"
#include "engine/system/system.h"

enum {
    EARLY_BYTES_MAX = 16 << 10,  /* per replica */
    RECORD_OVERHEAD_BYTES = 256, /* at most, for the header, the frames and encryption */
};

/* The sender and receiver that a message claims. */
struct ends {
    uint32_t from;
    uint32_t to;
    struct tc_slice from_store;
    struct tc_slice to_store;
};

static bool is_addressed_to(const struct replica *r, const struct ends *e) {
    const Tercet__Pb__Member *from = store__members_find(r, e->from);
    return from && e->to == r->replica_id &&
           tc_slice_eq(e->to_store, tc_slice(r->store->uuid, STORE_UUID_BYTES)) &&
           tc_slice_eq(e->from_store, proto_slice(from->store_uuid));
}

/* Return the group's replica if it accepts messages, otherwise NULL. */
static struct replica *find_member(const struct store *s, uint64_t group_id) {
    struct replica *r = store__find(s, group_id);
    return r && r->paxos && r->fence == FENCE_NONE ? r : NULL;
}

/* ---- messages for a replica that is being created */

/* The leader of a split's child may be faster than its followers. If its first message were lost,
 * the key range would stay unavailable until the next heartbeat. */
static bool keep_early(const struct store *s, uint64_t group_id,
                       const Tercet__Pb__PaxosMessage *msg) {
    struct replica *r = store__desc_find_creating(s, group_id);
    if (r == NULL)
        return false;
    struct tc_buf *kept = &r->lifecycle.early_messages;
    size_t size = tercet__pb__paxos_message__get_packed_size(msg);
    if (kept->len + size > EARLY_BYTES_MAX)
        return false;
    tc_buf_append_varint(kept, size);
    proto_append(kept, &msg->base);
    return true;
}

static bool keep_early_packed(const struct store *s, uint64_t group_id, struct tc_slice bytes,
                              const struct ends *stores) {
    Tercet__Pb__PaxosMessage msg = TERCET__PB__PAXOS_MESSAGE__INIT;
    ProtobufCBinaryData packed = proto_bytes(bytes);
    msg.from_store = proto_bytes(stores->from_store);
    msg.to_store = proto_bytes(stores->to_store);
    msg.packed = &packed;
    msg.n_packed = 1;
    return keep_early(s, group_id, &msg);
}

void store__receive_early_messages(struct replica *r) {
    struct tc_reader kept = tc_reader(tc_buf_slice(&r->lifecycle.early_messages));
    while (kept.rest.len > 0) {
        struct tc_slice bytes = tc_reader_lenbytes(&kept);
        Tercet__Pb__PaxosMessage *msg =
            tercet__pb__paxos_message__unpack(NULL, bytes.len, bytes.data);
        TC_ASSERT(msg != NULL);
        store_receive(r->store, msg);
        tercet__pb__paxos_message__free_unpacked(msg, NULL);
    }
    tc_buf_deinit(&r->lifecycle.early_messages);
}

/* ---- Paxos messages */

/* Learn the address of a sender that this replica's configuration does not list yet. */
static void learn_sender(const struct store *s, struct replica *r,
                         const Tercet__Pb__PaxosMessage *m) {
    if (m->sender == NULL || m->sender->replica_id != m->from || store__members_find(r, m->from) ||
        !tc_slice_eq(proto_slice(m->to_store), tc_slice(s->uuid, STORE_UUID_BYTES)) ||
        !tc_slice_eq(proto_slice(m->from_store), proto_slice(m->sender->store_uuid)) ||
        store__wire_crc(m) != m->crc)
        return;
    TC_PROBE("store: a member introduced itself");
    store__members_learn(r, m->sender, /* logged= */ false);
}

/* A leader serves reads only after it has committed its LEAD entry, and with it the undecided
 * writes of earlier terms. Entries other than writes are rare and small. Tables are deleted by
 * writes of the system group. */
static bool may_use_reserve(const struct replica *r, const struct paxos_msg *msg,
                            const struct paxos_entry *e) {
    return e->type != PAXOS_WRITE || r->group_id == SYSTEM_GID ||
           (e->ballot < msg->ballot && e->index > msg->commit);
}

/* The entries must fit in the next batch, and leave half a segment for state records. */
static bool fits_reserve(const struct replica *r, const struct paxos_msg *msg) {
    const struct store *s = r->store;
    uint64_t bytes = store__log_bytes_coming(s);
    for (size_t i = 0; i < msg->entry_count; i++) {
        if (!may_use_reserve(r, msg, &msg->entries[i]))
            return false;
        bytes += RECORD_OVERHEAD_BYTES + msg->entries[i].body_len;
    }
    return bytes <= 2 * s->runtime.queue_max_bytes &&
           bytes + s->options.segment_bytes / 2 <= wal_space(s->wal).free_bytes;
}

/* A message without room is dropped and will be resent. The repair of a damaged entry may use
 * all of the log's reserve, one at a time, because that entry pins its segment until it is
 * repaired. It leaves room for a state record. */
static bool has_room(const struct replica *r, const struct paxos_msg *msg) {
    const struct store *s = r->store;
    if (msg->entry_count == 0 || store__log_has_room(s) || fits_reserve(r, msg))
        return true;
    uint64_t bytes = WAL_STATE_BYTES_MAX;
    for (size_t i = 0; i < msg->entry_count; i++)
        bytes += msg->entries[i].body_len;
    return msg->type == PAXOS_FETCHED && store__log_bytes_coming(s) == 0 &&
           wal_fits_urgent(s->wal, bytes);
}

static void deliver_message(struct replica *r, const struct paxos_msg *msg) {
    struct paxos_event ev = {.type = PAXOS_EV_RECEIVE, .msg = msg};
    tc_err err = store__group_step(r, &ev);
    if (err != TC_OK || msg->type != PAXOS_ACCEPT || msg->ballot != r->status.ballot)
        return;
    r->group.leader_heard_ns = store__now_ns(r->store);
    store__staleness_heard(r, msg->commit);
}

/* Deliver and release the message that has just been decoded. Return false if it was dropped. */
static bool deliver_decoded(struct replica *r) {
    const struct store *s = r->store;
    const bool fits = has_room(r, &s->group.wire_in->msg);
    if (fits)
        deliver_message(r, &s->group.wire_in->msg);
    store__wire_in_deinit(s->group.wire_in);
    return fits;
}

static tc_err receive_packed(struct store *s, struct tc_slice bytes, uint32_t ends,
                             struct ends *stores) {
    struct store_packed p;
    TC_TRY(store__pack_open(bytes, ends, &p));
    struct replica *r = find_member(s, p.head.group_id);
    if (r == NULL && keep_early_packed(s, p.head.group_id, bytes, stores))
        return TC_EPENDING;
    stores->from = p.head.from;
    stores->to = p.head.to;
    if (r == NULL || !is_addressed_to(r, stores))
        return TC_ENOTFOUND;
    TC_TRY(store__pack_take(&p, s->group.wire_in));
    return deliver_decoded(r) ? TC_OK : TC_EFULL;
}

/* A damaged or misdirected message does not affect the others in the same batch. */
static void receive_all(struct store *s, const Tercet__Pb__PaxosMessage *msg) {
    struct ends stores = {0, 0, proto_slice(msg->from_store), proto_slice(msg->to_store)};
    if (stores.from_store.len != WIRE_UUID_BYTES || stores.to_store.len != WIRE_UUID_BYTES) {
        s->counters.messages_dropped += msg->n_packed;
        return;
    }
    uint32_t ends = store__pack_ends(stores.from_store.data, stores.to_store.data);
    for (size_t i = 0; i < msg->n_packed; i++) {
        tc_err err = receive_packed(s, proto_slice(msg->packed[i]), ends, &stores);
        if (err == TC_OK)
            s->counters.messages_in++;
        else if (err != TC_EPENDING)
            s->counters.messages_dropped++;
    }
}

void store_receive(struct store *s, const Tercet__Pb__PaxosMessage *msg) {
    if (!store__peer_history_admits(s, proto_slice(msg->from_store))) {
        s->counters.messages_dropped += msg->n_packed > 0 ? msg->n_packed : 1;
        return;
    }
    if (msg->n_packed > 0) {
        receive_all(s, msg);
        return;
    }
    struct replica *r = find_member(s, msg->group_id);
    struct ends ends = {msg->from, msg->to, proto_slice(msg->from_store),
                        proto_slice(msg->to_store)};
    if (r)
        learn_sender(s, r, msg);
    else if (keep_early(s, msg->group_id, msg))
        return;
    if (r && is_addressed_to(r, &ends) && store__wire_in_init(s->group.wire_in, msg) == TC_OK &&
        deliver_decoded(r))
        s->counters.messages_in++;
    else
        s->counters.messages_dropped++;
}

/* ---- snapshot chunks and their acknowledgments */

static void receive_ack(struct replica *r, const Tercet__Pb__SnapshotChunk *c) {
    if (c->snapshot_id == 0)
        store__snapshot_send_from(r, c->from, c->index);
    else if (store__snapshot_acked(r, c))
        store__heal_snapshot_rejected(r);
}

void store_receive_chunk(struct store *s, const Tercet__Pb__SnapshotChunk *c) {
    struct replica *r = find_member(s, c->group_id);
    struct ends ends = {c->from, c->to, proto_slice(c->from_store), proto_slice(c->to_store)};
    if (r == NULL || !is_addressed_to(r, &ends) || !store__peer_history_admits(s, ends.from_store))
        s->counters.messages_dropped++;
    else if (c->ack)
        receive_ack(r, c);
    else if (c->log_only)
        store__learner_receive_base(r, c);
    else
        store__snapshot_receive(r, c);
}
