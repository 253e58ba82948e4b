#include "engine/store/rollback/rollback.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "base/reader.h"
#include "core/paxos/archive_end.h"
#include "engine/archive/identity.h"
#include "engine/store/foreign_archive.h"
#include "engine/store/group/group.h"
#include "engine/store/group/log.h"
#include "engine/store/replica/descriptor.h"
#include "engine/store/rollback/history.h"
#include "engine/store/rollback/hold.h"
#include "engine/store/rollback/peer_history.h"
#include "engine/store/runtime/call.h"
#include "engine/store/runtime/file.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/schedule/schedule.h"

#include <stdlib.h>

enum {
    HISTORY_VERSION = 1,
    SAVE_RETRY_MS = 1000,
    ASK_EVERY_MS = 20,        /* per store */
    ASK_ROUND_PAUSE_MS = 500, /* after each pass over all replicas */
};

#define HISTORY_FILE "history"
#define RUNBOOK      " hint=\"see docs/runbooks/rolled-back.md\""

struct store_rollback {
    struct history history;
    bool running;       /* the newest run is this process's, and grows with the log */
    uint64_t start_lsn; /* where this process's run starts */
    bool dirty;         /* the file lacks the end of the newest run, or an archive_follows */
    uint64_t save_ns;   /* no save is retried before */
    bool asking;        /* some replica may be rolled back */
    size_t ask_at;      /* index of the replica whose members are asked next */
    uint32_t ask_round;
    uint64_t ask_ns;
};

static bool saw_divergence(const struct store *s) {
    return s->rollback.own->history.diverged != 0 || store__peer_history_saw_divergence(s);
}

/* ---- the file */

static tc_err save_history(struct store *s, const struct history *h, bool running) {
    struct tc_buf b = {0};
    tc_buf_append_u8(&b, HISTORY_VERSION);
    tc_buf_append_u8(&b, running);
    store__history_encode(h, &b);
    const bool diverged = saw_divergence(s);
    const struct replica *r = NULL;
    for (size_t i = 0; (r = store__desc_replica_at(s, i)) != NULL; i++) {
        if (r->fence == FENCE_NONE && !(diverged && r->rollback.archive_follows))
            continue;
        tc_buf_append_varint(&b, r->group_id);
        tc_buf_append_varint(&b, r->replica_id);
        tc_buf_append_u8(&b, (uint8_t)r->fence);
    }
    tc_err err = store__file_save(s->env.fs, s->dir, HISTORY_FILE, tc_buf_slice(&b));
    tc_buf_deinit(&b);
    return err;
}

static void load_fences(struct store *s, struct tc_reader *reader) {
    while (tc_reader_ok(reader) && !tc_reader_at_end(reader) &&
           !TC_MUTANT("restart-clears-fences")) {
        struct replica *r = store__find(s, tc_reader_varint(reader));
        uint64_t replica_id = tc_reader_varint(reader);
        uint8_t fence = tc_reader_u8(reader);
        if (r == NULL || r->replica_id != replica_id)
            continue; /* it was replaced or deleted since */
        r->rollback.archive_follows = fence == FENCE_NONE && tc_reader_ok(reader);
        if (r->rollback.archive_follows)
            continue;
        r->fence = fence == FENCE_ROLLED_BACK ? FENCE_ROLLED_BACK : FENCE_DIVERGED;
        s->rollback.own->asking = true;
    }
}

/* The previous process's run ends where the log ends. No run ends beyond that, even if the log
 * alone was replaced by an old copy. */
static void load_history(struct store *s, struct tc_slice content) {
    struct store_rollback *b = s->rollback.own;
    struct tc_reader reader = tc_reader(content);
    struct history h;
    uint8_t version = tc_reader_u8(&reader);
    bool was_running = tc_reader_u8(&reader) != 0;
    if (version != HISTORY_VERSION || !store__history_decode(&reader, &h) ||
        memcmp(h.store, s->uuid, sizeof h.store) != 0)
        return;
    while (h.run_count > 0 && h.runs[h.run_count - 1].start_lsn > s->runtime.durable_lsn)
        h.run_count--;
    if (h.run_count > 0 && (was_running || store__history_end_lsn(&h) > s->runtime.durable_lsn)) {
        h.runs[h.run_count - 1].end_lsn = s->runtime.durable_lsn;
        b->dirty = true;
    }
    b->history = h;
    load_fences(s, &reader);
}

tc_err store__rollback_open(struct store *s) {
    struct tc_buf content = {0};
    s->rollback.own = calloc(1, sizeof *s->rollback.own);
    TC_ASSERT(s->rollback.own != NULL);
    memcpy(s->rollback.own->history.store, s->uuid, sizeof s->uuid);
    s->rollback.own->start_lsn = s->runtime.durable_lsn;
    tc_err err = store__file_load(s->env.fs, s->dir, HISTORY_FILE, &content);
    if (err == TC_OK)
        load_history(s, tc_buf_slice(&content));
    tc_buf_deinit(&content);
    if (s->rollback.own->asking)
        store__notify(s, "what=\"replicas are still fenced after a rollback\"" RUNBOOK);
    return err == TC_ENOTFOUND || err == TC_ECORRUPT ? TC_OK : err;
}

void store__rollback_close(struct store *s) {
    free(s->rollback.own);
    s->rollback.own = NULL;
}

/* ---- the history */

const struct history *store__rollback_history(struct store *s) {
    struct history *h = &s->rollback.own->history;
    h->boot = s->boot;
    if (s->rollback.own->running)
        h->runs[h->run_count - 1].end_lsn = s->runtime.durable_lsn;
    return h;
}

/* A run starts with the first appended entry, so that an old copy which only started and stopped
 * has not diverged. Peers learn of a run only after the file has it. */
static void save_runs(struct store *s, uint64_t now_ns) {
    struct store_rollback *b = s->rollback.own;
    bool begins = s->group.appended && !b->running;
    if ((!begins && !b->dirty) || now_ns < b->save_ns)
        return;
    struct history next = *store__rollback_history(s);
    if (begins)
        store__history_begin_run(&next, s->env.random(s->env.user), b->start_lsn);
    if (save_history(s, &next, b->running || begins) != TC_OK) {
        b->save_ns = now_ns + (uint64_t)SAVE_RETRY_MS * STORE_MS_NS;
        return;
    }
    b->history = next;
    b->running = b->running || begins;
    b->dirty = false;
}

/* ---- fences */

static void set_fence(struct replica *r, enum replica_fence fence) {
    r->fence = fence;
    r->rollback.absent_members = 0;
    r->rollback.archive_follows = false;
    r->rollback.unproven_index = 0;
    if (r->paxos == NULL)
        return;
    store__schedule_touch(r, store__now_ns(r->store));
    if (fence != FENCE_NONE)
        (void)store__group_resign(r, /* leaves= */ true);
}

/* The new boot number ends the leases of quiet groups in both directions, and makes peers accept
 * the heartbeats of a store whose boot number went back. */
static tc_err commit_fences(struct store *s, uint64_t boot_seen) {
    tc_err err = save_history(s, store__rollback_history(s), s->rollback.own->running);
    if (err == TC_OK)
        err = store__raise_boot(s, boot_seen);
    if (err != TC_OK)
        store__fail(s, "the list of fenced replicas could not be saved");
    return err == TC_OK ? TC_OK : TC_EIO;
}

static const char diverged_text[] =
    "what=\"groups have diverged: a store voted after it was started from an old copy of its data "
    "directory. Their replicas are fenced, and kept until an operator chooses a side\"" RUNBOOK;

static const char rolled_back_text[] =
    "what=\"this store was started from an old copy of its data directory. Its replicas are fenced "
    "until their leaders have replaced them\"" RUNBOOK;

/* How this store's history relates to a reported one. Without runs, the log's end decides: the
 * data may be older than the file, or the file may have been damaged. */
static enum history_order own_order(struct store *s, const struct history *reported) {
    const struct history *own = store__rollback_history(s);
    enum history_order order = store__history_compare(own, reported);
    if (own->era < reported->era)
        return s->group.appended ? HISTORY_DIVERGED : HISTORY_BEHIND;
    if (own->run_count == 0 && store__history_end_lsn(reported) <= s->rollback.own->start_lsn)
        return HISTORY_EQUAL;
    if (order == HISTORY_BEHIND && s->group.appended && !s->rollback.own->running)
        return HISTORY_DIVERGED; /* the run of this process is not in the history yet */
    return order;
}

void store__rollback_check(struct store *s, const struct history *reported) {
    struct store_rollback *b = s->rollback.own;
    struct history *own = &b->history;
    enum history_order order = own_order(s, reported);
    bool accused = reported->diverged > own->diverged;
    own->diverged = accused ? reported->diverged : own->diverged;
    own->resolved = reported->resolved > own->resolved ? reported->resolved : own->resolved;
    if ((!(order & HISTORY_BEHIND) && !accused && reported->boot <= s->boot) ||
        TC_MUTANT("rollback-evidence-ignored"))
        return;
    own->era = (reported->era > own->era ? reported->era : own->era) + 1;
    if (order == HISTORY_DIVERGED && !accused)
        own->diverged = own->era;
    bool diverged = own->diverged > own->resolved && (accused || order == HISTORY_DIVERGED);
    own->run_count = 0;
    b->running = s->group.appended = false;
    b->start_lsn = s->runtime.durable_lsn;
    b->asking = true;
    TC_PROBE("store: a store found that it was rolled back");
    struct replica *r = NULL;
    for (size_t i = 0; (r = store__desc_replica_at(s, i)) != NULL; i++)
        if (r->fence != FENCE_DIVERGED)
            set_fence(r, diverged ? FENCE_DIVERGED : FENCE_ROLLED_BACK);
    store__notify(s, diverged ? diverged_text : rolled_back_text);
    TC_IGNORE(commit_fences(s, reported->boot)); /* a failure stops the store */
}

static bool has_member(const struct replica *r, const uint8_t *store) {
    for (size_t i = 0; i < r->group.members.count; i++)
        if (tc_slice_eq(proto_slice(r->group.members.items[i]->store_uuid),
                        tc_slice(store, STORE_UUID_BYTES)))
            return true;
    return false;
}

void store__rollback_diverged(struct store *s, const uint8_t *store) {
    bool any = false;
    struct replica *r = NULL;
    for (size_t i = 0; (r = store__desc_replica_at(s, i)) != NULL; i++)
        if (has_member(r, store) && !TC_MUTANT("follow-rolled-back-leader")) {
            set_fence(r, FENCE_DIVERGED);
            any = true;
        }
    if (!any)
        return;
    TC_PROBE("store: groups with a diverged member are fenced");
    store__notify(s, diverged_text);
    TC_IGNORE(commit_fences(s, 0)); /* a failure stops the store */
}

tc_err store__rollback_accept(struct store *s) {
    bool any = false;
    struct replica *r = NULL;
    for (size_t i = 0; (r = store__desc_replica_at(s, i)) != NULL; i++)
        if (r->fence != FENCE_NONE) {
            set_fence(r, FENCE_NONE);
            any = true;
        }
    if (!any)
        return TC_OK;
    s->rollback.own->history.resolved = s->rollback.own->history.diverged;
    store__peer_history_resolve(s);
    store__notify(s,
                  "what=\"an operator has accepted this store's data: its replicas vote again\"");
    return commit_fences(s, 0);
}

bool store__rollback_doubts_archive(const struct replica *r) {
    return !r->rollback.archive_follows && saw_divergence(r->store);
}

bool store__rollback_pending(const struct store *s) {
    for (size_t i = 0; i < s->replica_count && s->rollback.own->asking; i++)
        if (s->replicas[i]->fence == FENCE_ROLLED_BACK)
            return true;
    return false;
}

/* ---- groups that were deleted, split or merged after the copy was made */

static void query_member(struct replica *r, uint32_t round) {
    const Tercet__Pb__Partition *p = r->desc->partition;
    const Tercet__Pb__Member *m = p->n_members > 0 ? p->members[round % p->n_members] : NULL;
    if (m == NULL || m->replica_id == r->replica_id)
        return;
    Tercet__Pb__ReplicaAliveRequest req = TERCET__PB__REPLICA_ALIVE_REQUEST__INIT;
    struct store_call call = {
        .kind = STORE_CALL_HOLDS, .group_id = r->group_id, .replica_id = m->replica_id};
    uint64_t id = 0;
    req.group_id = r->group_id;
    req.replica_id = m->replica_id;
    req.store_uuid = m->store_uuid;
    TC_IGNORE(store__call(r->store, &call, m->addr, &req.base, &id)); /* asked again later */
}

static void query_members(struct store *s, uint64_t now_ns) {
    struct store_rollback *b = s->rollback.own;
    if (!b->asking || now_ns < b->ask_ns)
        return;
    while (b->ask_at < s->replica_count && s->replicas[b->ask_at]->fence != FENCE_ROLLED_BACK)
        b->ask_at++;
    if (b->ask_at < s->replica_count) {
        query_member(s->replicas[b->ask_at++], b->ask_round);
        b->ask_ns = now_ns + (uint64_t)ASK_EVERY_MS * STORE_MS_NS;
        return;
    }
    b->asking = store__rollback_pending(s);
    b->ask_at = 0;
    b->ask_round++;
    b->ask_ns = now_ns + (uint64_t)ASK_ROUND_PAUSE_MS * STORE_MS_NS;
}

void store__rollback_member_responded(struct replica *r, uint32_t replica_id,
                                      struct tc_slice reply) {
    Tercet__Pb__ReplicaAliveReply *m =
        tercet__pb__replica_alive_reply__unpack(NULL, reply.len, reply.data);
    bool absent = m && m->absent && !m->rolled_back, all = true;
    if (m)
        tercet__pb__replica_alive_reply__free_unpacked(m, NULL);
    const Tercet__Pb__Partition *p = r->desc->partition;
    if (!absent || r->fence != FENCE_ROLLED_BACK || p->n_members > QUORUM_VOTERS_MAX)
        return;
    for (size_t i = 0; i < p->n_members; i++) {
        if (p->members[i]->replica_id == replica_id || p->members[i]->replica_id == r->replica_id)
            r->rollback.absent_members |= 1u << i;
        all = all && (r->rollback.absent_members & 1u << i);
    }
    r->group.excluded = r->group.excluded || all;
}

/* ---- the archive as evidence of a rollback */

/* A learner is left out: the archived index that it catches up with may predate the divergence. */
static void note_archive_progress(struct replica *r) {
    if (r->rollback.archive_follows || r->fence != FENCE_NONE)
        return;
    if (r->rollback.unproven_index == 0 && quorum_may_vote(paxos_config(r->paxos), r->replica_id))
        r->rollback.unproven_index = r->status.last.index;
    r->rollback.archive_follows =
        r->rollback.unproven_index != 0 && r->status.archived > r->rollback.unproven_index;
    if (r->rollback.archive_follows && saw_divergence(r->store))
        r->store->rollback.own->dirty = true;
}

void store__rollback_before_step(struct replica *r) {
    if (r->store->rollback.own == NULL)
        return; /* the store is being opened */
    note_archive_progress(r);
    store__hold_before_step(r);
}

void store__rollback_tick(struct store *s, uint64_t now_ns) {
    save_runs(s, now_ns);
    query_members(s, now_ns);
    store__hold_tick(s, now_ns);
}

bool store_archive_is_foreign(tc_err err, struct tc_slice payload) {
    return err == TC_EAUTH && (tc_slice_eq(payload, TC_SLICE_LIT(ARCHIVE_FOREIGN_TEXT)) ||
                               TC_MUTANT("refusal-means-foreign"));
}

void store_archive_foreign(struct store *s, uint64_t group_id) {
    struct replica *r = store__find(s, group_id);
    if (r == NULL || r->paxos == NULL)
        return;
    paxos_set_archive_end(r->paxos, 0, 0);
    r->rollback.lacks_archived = false;
}

bool store__rollback_doubts_end(struct replica *r, const Tercet__Pb__SegmentReply *reply) {
    const bool is_confirmed = r->rollback.doubts_end;
    r->rollback.doubts_end = !is_confirmed && reply->problem[0] == 0 &&
                             reply->archived < r->rollback.archive_end &&
                             paxos_behind_archive(r->paxos);
    return r->rollback.doubts_end;
}

/* A leader under its lease holds every committed entry, and only those are archived. The exception
 * is an archive that `tercet recover --without-archive` left out; the leader's offers replace its
 * end. */
void store__rollback_archive_end(struct replica *r, const Tercet__Pb__SegmentReply *reply) {
    uint64_t chain = 0;
    if (strcmp(reply->problem, ARCHIVE_FOREIGN_TEXT) == 0)
        store_archive_foreign(r->store, r->group_id);
    if (reply->problem[0] != 0)
        return;
    r->rollback.archive_end = reply->archived;
    paxos_set_archive_end(r->paxos, TC_MUTANT("elect-below-archive") ? 0 : reply->archived,
                          reply->archived_ballot);
    bool held = reply->archived <= r->status.base.index ||
                (store__log_chain_at(r, reply->archived, &chain) && chain == reply->archived_chain);
    r->rollback.lacks_archived =
        !held && !paxos_may_have_left_archive(r->paxos) && store__group_may_read(r) == TC_OK;
}

void store__rollback_watch(struct replica *r, struct store_watch *w) {
    w->rolled_back += r->fence == FENCE_ROLLED_BACK;
    w->diverged += r->fence == FENCE_DIVERGED;
    w->behind_archive += r->paxos && (paxos_behind_archive(r->paxos) ||
                                      (r->rollback.lacks_archived && store__group_leads(r)));
}
