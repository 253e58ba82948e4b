#include "core/paxos/paxos_private.h"

/* Keep a body alive for the output, because the same step may evict or truncate its entry. */
static void hold_body(struct paxos_room *room, struct tc_blob *body) {
    if (body == NULL)
        return;
    body = tc_blob_ref(body);
    tc_buf_append(&room->bodies, &body, sizeof(struct tc_blob *));
}

void paxos__release_bodies(struct paxos_room *room) {
    struct tc_blob **bodies = (void *)room->bodies.data;
    for (size_t i = 0; i < room->bodies.len / sizeof(struct tc_blob *); i++)
        tc_blob_unref(bodies[i]);
    tc_buf_clear(&room->bodies);
}

void paxos__out_begin(struct paxos *p, struct paxos_out *out) {
    *out = (struct paxos_out){0};
    paxos__release_bodies(p->room);
    tc_arena_reset(&p->room->scratch);
    tc_buf_deinit(&p->peer_mem_before);
    tc_buf_clear(&p->room->sends);
    tc_buf_clear(&p->room->repairs);
    tc_buf_clear(&p->room->snapshots);
    p->out = out;
    p->append_from = 0;
    p->hardstate = false;
}

/* An outgoing message and its durability condition, which is resolved at the end of the step. */
struct queued {
    struct paxos_send send;
    enum after after;
};

void paxos__send(struct paxos *p, const struct paxos_msg *msg, enum after after) {
    struct queued q = {.send.msg = *msg, .after = after};
    TC_ASSERT(msg->to != 0 && msg->to != p->replica_id);
    q.send.msg.from = p->replica_id;
    tc_buf_append(&p->room->sends, &q, sizeof q);
}

void paxos__request_snapshot(struct paxos *p, uint32_t replica_id) {
    tc_buf_append(&p->room->snapshots, &replica_id, sizeof replica_id);
}

void paxos__promise(struct paxos *p, uint64_t ballot) {
    TC_ASSERT(ballot > p->promised);
    p->promised = ballot;
    p->hardstate = !TC_MUTANT("promise-not-durable");
    if (p->hardstate)
        p->hard_seq = p->seq + 1; /* the write unit that this step will issue */
    paxos__see_round(p, ballot);
}

tc_err paxos__write(struct paxos *p, const struct paxos_entry *e) {
    TC_TRY(paxos__log_append(&p->log, e));
    if (p->append_from == 0 || p->append_from > e->index)
        p->append_from = e->index;
    if (e->type == PAXOS_CONF)
        paxos__sync_peers(p);
    return TC_OK;
}

void paxos__cut(struct paxos *p, uint64_t index) {
    TC_ASSERT(index > p->commit && index <= paxos__log_last(&p->log));
    paxos__log_cut(&p->log, index);
    p->durable = min_u64(p->durable, index - 1);
    p->verified = min_u64(p->verified, index - 1);
    for (size_t i = 0; i < p->pending_count; i++) {
        struct pending *w = paxos__pending(p, i);
        w->last = min_u64(w->last, index - 1);
        if (w->repair >= index)
            w->repair = 0;
    }
    paxos__sync_peers(p);
}

bool paxos__repair_write(struct paxos *p, const struct paxos_entry *e) {
    size_t count = p->room->repairs.len / sizeof *e;
    if (count >= PAXOS_FETCHES_MAX || p->pending_count + count + 2 >= PAXOS_PENDING_MAX)
        return false;
    paxos__log_repair(&p->log, e->index, e->body);
    if (e->type == PAXOS_CONF)
        paxos__sync_peers(p);
    p->repaired[count] = e->index;
    hold_body(p->room, e->body);
    tc_buf_append(&p->room->repairs, paxos__log_at(&p->log, e->index), sizeof *e);
    return true;
}

const struct paxos_entry *paxos__copy_entries(struct paxos *p, uint64_t from, size_t count) {
    if (count == 0)
        return NULL;
    struct paxos_entry *copy = tc_arena_alloc(&p->room->scratch, count * sizeof *copy);
    TC_ASSERT(copy != NULL && paxos__log_at(&p->log, from + count - 1) != NULL);
    memcpy(copy, paxos__log_at(&p->log, from), count * sizeof *copy);
    for (size_t i = 0; i < count; i++)
        hold_body(p->room, copy[i].body);
    return copy;
}

size_t paxos__batch_count(const struct paxos *p, uint64_t from, size_t count_max,
                          uint64_t bytes_max) {
    size_t count = 0;
    uint64_t bytes = 0;
    const struct paxos_entry *e;
    while (count < count_max && (e = paxos__log_at(&p->log, from + count)) != NULL) {
        bytes += e->body_len;
        if (count > 0 && bytes > bytes_max)
            break;
        count++;
    }
    return count;
}

/* The ring starts small because a node has thousands of groups and few write concurrently. */
static void pending_grow(struct paxos *p) {
    size_t cap = paxos__pending_cap(p) * 2;
    cap = cap ? cap : PAXOS_PENDING_MIN;
    TC_ASSERT(cap <= PAXOS_PENDING_MAX);
    struct tc_buf ring = {0};
    struct pending *to = (void *)tc_buf_extend(&ring, cap * sizeof *to);
    for (size_t i = 0; i < p->pending_count; i++)
        to[i] = *paxos__pending(p, i);
    tc_buf_deinit(&p->pending);
    p->pending = ring;
    p->pending_head = 0;
}

static void pending_push(struct paxos *p, uint64_t repair) {
    if (p->pending_count == 0)
        p->pending_since_ns = p->now_ns;
    struct pending w = {.seq = p->seq, .last = paxos__log_last(&p->log), .repair = repair};
    bool full = p->pending_count + PAXOS_FETCHES_MAX + 1 >= PAXOS_PENDING_MAX;
    if (full && repair == 0 && paxos__pending(p, p->pending_count - 1)->repair == 0) {
        *paxos__pending(p, p->pending_count - 1) = w; /* the newer unit's sync covers both */
        return;
    }
    if (p->pending_count == paxos__pending_cap(p))
        pending_grow(p);
    *paxos__pending(p, p->pending_count++) = w;
}

/* Return the first write unit that makes the log durable up to index, or 0 if it already is. */
static uint64_t seq_covering(const struct paxos *p, uint64_t index) {
    if (index <= p->durable)
        return 0;
    for (size_t i = 0; i < p->pending_count; i++) {
        const struct pending *w = paxos__pending(p, i);
        if (w->last >= index)
            return w->seq;
    }
    TC_ASSERT(!"an entry is neither durable nor on its way");
    return 0;
}

static uint64_t resolve_after_seq(const struct paxos *p, const struct queued *q) {
    uint64_t seq = 0;
    if (q->after == AFTER_NOTHING)
        return 0;
    if (q->after == AFTER_ALL)
        seq = p->seq;
    if (q->after == AFTER_INDEX) {
        seq = seq_covering(p, q->send.msg.mark.index);
        seq = seq > p->hard_seq ? seq : p->hard_seq;
    }
    return seq > p->durable_seq ? seq : 0;
}

static void finish_unit(struct paxos *p) {
    struct paxos_out *out = p->out;
    size_t repairs = p->room->repairs.len / sizeof(struct paxos_entry);
    uint64_t last = paxos__log_last(&p->log);
    if (p->append_from != 0 && p->append_from <= last) {
        out->append_count = (size_t)(last - p->append_from + 1);
        out->appends = paxos__copy_entries(p, p->append_from, out->append_count);
    }
    if (out->append_count == 0 && repairs == 0 && !p->hardstate)
        return;
    out->seq = ++p->seq;
    TC_ASSERT(!p->hardstate || p->hard_seq == p->seq);
    out->repairs = (const struct paxos_entry *)(const void *)p->room->repairs.data;
    out->repair_count = repairs;
    out->hardstate = p->hardstate;
    for (size_t i = 0; i < repairs; i++)
        pending_push(p, p->repaired[i]);
    if (out->append_count > 0 || p->hardstate)
        pending_push(p, 0);
}

static void finish_sends(struct paxos *p) {
    size_t count = p->room->sends.len / sizeof(struct queued);
    const struct queued *queued = (const struct queued *)(const void *)p->room->sends.data;
    if (count == 0)
        return;
    struct paxos_send *sends = tc_arena_alloc(&p->room->scratch, count * sizeof *sends);
    TC_ASSERT(sends != NULL);
    for (size_t i = 0; i < count; i++) {
        sends[i] = queued[i].send;
        sends[i].after_seq = resolve_after_seq(p, &queued[i]);
    }
    p->out->sends = sends;
    p->out->send_count = count;
}

static uint64_t next_deadline_ns(const struct paxos *p) {
    uint64_t at = UINT64_MAX;
    if (p->role == PAXOS_FOLLOWER && !paxos__follower_is_quiet(p))
        at = p->handed_ballot ? min_u64(p->suspect_at_ns, p->take_back_at_ns) : p->suspect_at_ns;
    if (p->role == PAXOS_CANDIDATE)
        at = min_u64(p->retry_at_ns, p->give_up_at_ns);
    if (p->role == PAXOS_LEADER && !paxos__leader_is_quiet(p))
        at = p->asking || p->resigning ? min_u64(p->beat_at_ns, p->resign_at_ns) : p->beat_at_ns;
    if (p->log.faulty_count > 0 && p->role != PAXOS_EXCLUDED)
        at = min_u64(at, p->fetch_at_ns);
    return p->notice_at_ns ? min_u64(at, p->notice_at_ns) : at;
}

void paxos__out_end(struct paxos *p) {
    struct paxos_out *out = p->out;
    finish_unit(p);
    finish_sends(p);
    out->promised = p->promised;
    out->snapshots = (const uint32_t *)(const void *)p->room->snapshots.data;
    out->snapshot_count = p->room->snapshots.len / sizeof(uint32_t);
    out->apply_index = paxos__readable_prefix(p, min_u64(p->commit, p->durable));
    out->deadline_ns = next_deadline_ns(p);
    if (paxos__serving(p) != p->was_serving) {
        p->was_serving = !p->was_serving;
        out->role_changed = true;
    }
    /* Keep the body of a joint configuration: the final one reuses its driver data. */
    uint64_t old = min_u64(p->durable, p->applied);
    if (quorum_is_joint(paxos__config(p)))
        old = min_u64(old, paxos__config_index(p) - (paxos__config_index(p) > 0));
    paxos__log_evict(&p->log, old, p->opt.tail_bytes_max);
}
