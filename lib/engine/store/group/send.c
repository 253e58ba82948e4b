#include "engine/store/group/send.h"

#include "base/assert.h"
#include "base/probe.h"
#include "engine/store/group/log.h"
#include "engine/store/group/log_fetch.h"
#include "engine/store/group/members.h"
#include "engine/store/runtime/link.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/runtime/wire.h"

#include <stdlib.h>

/* A copy of a message. Its entries have no bodies. */
struct store_postponed {
    struct store_postponed *next;
    struct paxos_msg msg;
    uint64_t after_lsn;
    struct quorum_config config;
    struct paxos_entry entries[];
};

/* Return the LSN that covers all units up to `seq`, or 0 if they are already durable. */
static uint64_t lsn_of(const struct replica *r, uint64_t seq) {
    for (size_t i = r->group.log.unit_count; i > 0; i--)
        if (r->group.log.units[i - 1].seq <= seq)
            return r->group.log.units[i - 1].lsn;
    return 0;
}

/* Copy a message's entries and load their bodies. Returns false if a body is unreadable. */
static bool load_entries(struct replica *r, const struct paxos_msg *msg, struct paxos_entry *to) {
    for (size_t i = 0; i < msg->entry_count; i++) {
        to[i] = msg->entries[i];
        if (to[i].flags & PAXOS_FAULTY) {
            to[i].body = NULL;
            continue;
        }
        if (store__log_body(r, &msg->entries[i], &to[i].body) == TC_OK)
            continue;
        while (i-- > 0)
            tc_blob_unref(to[i].body);
        return false;
    }
    return true;
}

/* After a membership change, the receiver may not know the sender yet and needs its address to
 * respond. Acknowledgments never need this, and entries only while a member is missing: a member
 * that was down while all others were replaced knows none of them. */
static bool must_introduce_sender(const struct replica *r, const struct paxos_msg *msg) {
    bool busy = msg->type == PAXOS_ACCEPTED || (msg->entry_count > 0 && !r->group.degraded);
    return !busy && paxos_config(r->paxos)->version > 1;
}

/* Send the message in its own PaxosMessage, which can carry all optional fields. */
static void send_unpacked(const struct replica *r, const struct paxos_msg *msg,
                          const Tercet__Pb__Member *to, uint64_t after_lsn, bool introduced) {
    struct store *s = r->store;
    Tercet__Pb__Member self;
    struct store_wire_ends ends = {
        .group_id = r->group_id, .from_store = s->uuid, .to_store = to->store_uuid.data};
    if (introduced) {
        store__members_self(r, &self);
        ends.sender = &self;
    }
    store__wire_out_init(s->group.wire_out, &ends, msg);
    store__send(s, STORE_SEND, to->addr, after_lsn, &s->group.wire_out->pb.base);
    store__wire_out_deinit(s->group.wire_out);
}

static void send_message(struct replica *r, const struct paxos_msg *bare, uint64_t after_lsn) {
    struct store *s = r->store;
    const Tercet__Pb__Member *to = store__members_find(r, bare->to);
    struct paxos_msg msg = *bare;
    TC_ASSERT(msg.entry_count <= PAXOS_MSG_ENTRIES_MAX);
    if (r->fence != FENCE_NONE || to == NULL || to->store_uuid.len != STORE_UUID_BYTES)
        return;
    if (!load_entries(r, bare, s->group.wire_entries))
        return; /* Paxos retries, and the entry is repaired meanwhile */
    msg.entries = s->group.wire_entries;
    bool introduced = must_introduce_sender(r, &msg);
    struct store_link *link = store__link_find(s, to->store_uuid.data);
    if (link && !introduced && msg.config == NULL)
        store__link_send(s, link, to->addr, after_lsn, r->group_id, &msg);
    else
        send_unpacked(r, &msg, to, after_lsn, introduced);
    for (size_t i = 0; i < msg.entry_count; i++)
        tc_blob_unref(s->group.wire_entries[i].body);
}

/* ---- postponing */

static bool has_bodies(const struct replica *r, const struct paxos_msg *msg) {
    for (size_t i = 0; i < msg->entry_count; i++)
        if (!(msg->entries[i].flags & PAXOS_FAULTY) && !store__log_has_body(r, &msg->entries[i]))
            return false;
    return true;
}

static void drop_postponed(struct store_postponed **at) {
    struct store_postponed *p = *at;
    *at = p->next;
    free(p);
}

/* Drop the postponed messages that `msg` supersedes, which keeps their number within the window of
 * Paxos. Returns true if others for the same member remain. */
static bool must_queue_behind(struct replica *r, const struct paxos_msg *msg) {
    bool others = false;
    for (struct store_postponed **at = &r->group.log.postponed; *at;) {
        const struct paxos_msg *old = &(*at)->msg;
        bool superseded = old->type != msg->type || old->ballot != msg->ballot ||
                          old->entries[old->entry_count - 1].index >= msg->entries[0].index;
        if (old->to == msg->to && superseded) {
            drop_postponed(at);
            continue;
        }
        others = others || old->to == msg->to;
        at = &(*at)->next;
    }
    return others;
}

static void postpone(struct replica *r, const struct paxos_msg *msg, uint64_t after_lsn) {
    struct store_postponed *p = malloc(sizeof *p + msg->entry_count * sizeof p->entries[0]);
    TC_ASSERT(p != NULL);
    TC_PROBE("store: a message waits for its entries to be read");
    *p = (struct store_postponed){.msg = *msg, .after_lsn = after_lsn};
    p->msg.entries = p->entries;
    if (msg->config) {
        p->config = *msg->config;
        p->msg.config = &p->config;
    }
    for (size_t i = 0; i < msg->entry_count; i++) {
        p->entries[i] = msg->entries[i];
        p->entries[i].body = NULL;
    }
    struct store_postponed **at = &r->group.log.postponed;
    while (*at)
        at = &(*at)->next;
    *at = p;
}

/* Return false if the entries have been trimmed or replaced since the message was postponed. */
static bool is_still_logged(const struct replica *r, const struct paxos_msg *msg) {
    for (size_t i = 0; i < msg->entry_count; i++) {
        const struct paxos_entry *e = paxos_entry_at(r->paxos, msg->entries[i].index);
        struct wal_entry logged;
        if (e == NULL || e->chain != msg->entries[i].chain ||
            !wal_entry(r->store->wal, r->group_id, e->index, &logged) || logged.chain != e->chain)
            return false;
    }
    return true;
}

static bool is_first_for_member(const struct replica *r, const struct store_postponed *p) {
    const struct store_postponed *first = r->group.log.postponed;
    while (first->msg.to != p->msg.to)
        first = first->next;
    return first == p;
}

void store__send_postponed(struct replica *r) {
    for (struct store_postponed **at = &r->group.log.postponed; *at;) {
        const struct store_postponed *p = *at;
        bool first = is_first_for_member(r, p);
        bool current = first && is_still_logged(r, &p->msg);
        if (!first || (current && !has_bodies(r, &p->msg))) {
            at = &(*at)->next;
            continue;
        }
        if (current)
            send_message(r, &p->msg, p->after_lsn);
        drop_postponed(at);
    }
    if (r->group.log.postponed)
        store__log_fetch(r, STORE_FETCH_SEND, r->group.log.postponed->entries[0].index);
}

void store__postponed_free(struct replica *r) {
    while (r->group.log.postponed)
        drop_postponed(&r->group.log.postponed);
}

/* An ACCEPT is also the leader's heartbeat, which must not wait for the disk. */
static void send_heartbeat_instead(struct replica *r, struct paxos_msg msg, uint64_t after_lsn) {
    msg.entry_count = 0;
    if (msg.type == PAXOS_ACCEPT)
        send_message(r, &msg, after_lsn);
}

void store__send_messages(struct replica *r, const struct paxos_out *out) {
    bool postponed = false;
    for (size_t i = 0; i < out->send_count; i++) {
        const struct paxos_msg *msg = &out->sends[i].msg;
        uint64_t after_lsn = lsn_of(r, out->sends[i].after_seq);
        bool behind = msg->entry_count > 0 && must_queue_behind(r, msg);
        if (!behind && has_bodies(r, msg)) {
            send_message(r, msg, after_lsn);
            continue;
        }
        if (!behind)
            send_heartbeat_instead(r, *msg, after_lsn);
        postpone(r, msg, after_lsn);
        postponed = true;
    }
    if (postponed)
        store__send_postponed(r);
}
