/* A running store, round by round: its clocks are watched, what waits for time is looked at, and
 * the log gets its batches and says what has become durable. */
#include "engine/store/store.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "engine/store/cluster/addresses.h"
#include "engine/store/group/group.h"
#include "engine/store/index/outbox.h"
#include "engine/store/node/heartbeat.h"
#include "engine/store/node/upkeep.h"
#include "engine/store/request/overload.h"
#include "engine/store/rollback/peer_history.h"
#include "engine/store/rollback/rollback.h"
#include "engine/store/runtime/disk.h"
#include "engine/store/schedule/schedule.h"
#include "engine/store/store_private.h"

/* ---- time */

void store__check_clocks(struct store *s) {
    uint64_t mono_ns = store__now_ns(s), wall_ns = store__own_wall_ns(s);
    uint64_t mono_moved_ns = mono_ns - s->clock_mono_ns, wall_moved_ns = wall_ns - s->clock_wall_ns;
    uint64_t apart_ns = wall_moved_ns > mono_moved_ns ? wall_moved_ns - mono_moved_ns
                                                      : mono_moved_ns - wall_moved_ns;
    bool first = s->clock_mono_ns == 0;
    s->clock_mono_ns = mono_ns;
    s->clock_wall_ns = wall_ns;
    if (first || apart_ns < s->options.lease_ms * STORE_MS_NS / 4)
        return;
    TC_PROBE("store: the clocks moved apart");
    support_void(s->support, mono_ns);
    for (size_t i = 0; i < s->replica_count; i++) {
        struct paxos_event ev = {.type = PAXOS_EV_CLOCK_JUMP};
        if (s->replicas[i]->paxos)
            (void)store__group_step(s->replicas[i], &ev);
    }
}

void store_tick(struct store *s) {
    store__check_clocks(s);
    uint64_t now_ns = store__now_ns(s);
    store__flush(s);
    store__beat_listen(s, now_ns);
    store__due_tick(s, now_ns);
    store__outbox_tick(s, now_ns);
    store__addresses_tick(s, now_ns);
    store__rollback_tick(s, now_ns);
    store__witness_tick(s, now_ns);
    store__beat_speak(s, now_ns);
    store__crowd_tick(s, now_ns);
    store__upkeep(s, now_ns);
}

void store_end_round(struct store *s) {
    if (s->outbox_ns != UINT64_MAX)
        store__outbox_tick(s, store__now_ns(s));
    store__flush(s);
}

uint64_t store_deadline_ns(const struct store *s) {
    uint64_t at = store__earlier(s->upkeep_ns, store__beat_deadline_ns(s));
    at = store__earlier(at, store__addresses_deadline_ns(s));
    at = store__earlier(at, s->outbox_ns);
    return store__earlier(at, store__due_deadline_ns(s));
}

bool store_behind(const struct store *s) {
    return s->due.behind;
}

const struct store_counters *store_counters(const struct store *s) {
    return &s->counters;
}

/* ---- room */

uint64_t store__log_bytes_coming(const struct store *s) {
    return wal_space(s->wal).queued_bytes + s->proposed_bytes;
}

bool store__log_has_room(const struct store *s) {
    struct wal_space space = wal_space(s->wal);
    return store__log_bytes_coming(s) < 2 * s->queue_max_bytes && !space.no_room &&
           space.used_bytes + s->options.segment_bytes <= space.max_bytes;
}

/* ---- batches */

void store__flush(struct store *s) {
    while (!tc_list_empty(&s->flush_waiting))
        store__group_flush(TC_CONTAINER(s->flush_waiting.next, struct replica, flush_link));
}

static void became_durable(struct store *s, uint64_t lsn) {
    s->durable_lsn = lsn;
    store__effects_release(s);
    for (struct tc_list *at = s->due.active.next; at != &s->due.active; at = at->next) {
        struct replica *r = TC_CONTAINER(at, struct replica, active_link);
        if (r->unit_count > 0)
            store__group_durable(r);
    }
}

struct store_batch *store_batch_take(struct store *s) {
    if (s->batch->wal || s->failed)
        return NULL;
    s->batch->wal = wal_batch_take(s->wal);
    if (TC_MUTANT("ack-before-sync")) /* the batch counts as synced before it is */
        became_durable(s, wal_last_lsn(s->wal));
    if (s->batch->wal == NULL)
        return NULL;
    s->taken_lsn = wal_last_lsn(s->wal);
    store__disk_write_began(s);
    return s->batch;
}

tc_err store_batch_write(struct store_batch *b) {
    return wal_batch_write(b->wal);
}

tc_err store_batch_done(struct store *s, struct store_batch *b, tc_err err) {
    TC_ASSERT(b == s->batch && b->wal != NULL);
    struct wal_batch *batch = b->wal;
    b->wal = NULL;
    uint64_t lsn = s->durable_lsn;
    store__disk_write_ended(s);
    if (wal_batch_done(s->wal, batch, err, &lsn) != TC_OK) {
        if (err == TC_EFULL)
            store__fail(s, "the disk has no space for the log");
        else
            store__fail_write(s, "a write of the log failed");
        return TC_EIO;
    }
    if (TC_MUTANT("ack-before-sync") && lsn < s->durable_lsn)
        lsn = s->durable_lsn;
    TC_ASSERT(lsn >= s->durable_lsn);
    s->counters.batches++;
    became_durable(s, lsn);
    return s->failed ? TC_EIO : TC_OK;
}

/* ---- its end */

void store__fail(struct store *s, const char *why) {
    TC_TRACE(&s->env.trace, "%s -> this store stops", why);
    if (!s->failed && s->env.notice)
        s->env.notice(s->env.user, why);
    s->failed = true;
}

void store__fail_write(struct store *s, const char *why) {
    store__disk_failed(s, why);
    store__fail(s, why);
}

bool store_failed(const struct store *s) {
    return s->failed;
}
