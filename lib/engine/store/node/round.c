/* The steps of a round: the tick, the end of the inputs, and taking and completing log batches. */
#include "base/assert.h"
#include "base/mutant.h"
#include "engine/store/cluster/addresses.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/global/tail.h"
#include "engine/store/group/group.h"
#include "engine/store/heal/heal.h"
#include "engine/store/index/outbox.h"
#include "engine/store/node/heartbeat.h"
#include "engine/store/node/node.h"
#include "engine/store/node/readers.h"
#include "engine/store/node/upkeep.h"
#include "engine/store/replica/descriptor.h"
#include "engine/store/request/overload.h"
#include "engine/store/rollback/peer_history.h"
#include "engine/store/rollback/rollback.h"
#include "engine/store/runtime/disk.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/schedule/schedule.h"
#include "engine/store/schedule/turns.h"
#include "engine/store/schedule/window.h"

/* ---- ticks */

static void correct_member(const struct store *s, Tercet__Pb__Member *m) {
    store__addresses_correct(s, m->store_uuid, &m->addr);
}

static void correct_replica(struct replica *r) {
    store__addresses_correct_partition(r->store, r->desc->partition);
    for (size_t i = 0; i < r->group.members.count; i++)
        correct_member(r->store, r->group.members.items[i]);
    if (r->heal.work && r->heal.work->new_member)
        correct_member(r->store, r->heal.work->new_member);
}

/* A store has moved: update every address in memory and push the led partitions to memds again. */
static void correct_addresses(struct store *s) {
    const Tercet__Pb__Directory *d = s->cluster.directory->pb;
    s->cluster.addresses->moved = false;
    struct replica *r = NULL;
    for (size_t i = 0; (r = store__desc_replica_at(s, i)) != NULL; i++)
        correct_replica(r);
    for (size_t i = 0; d && i < d->n_nodes; i++)
        store__addresses_correct(s, d->nodes[i]->store_uuid, &d->nodes[i]->addr);
    store_push_all(s);
}

void store_tick(struct store *s) {
    store__check_clocks(s);
    uint64_t now_ns = store__now_ns(s);
    store__flush(s);
    store__heartbeat_check_peers(s, now_ns);
    store__tick_replicas(s, now_ns);
    store__outbox_tick(s, now_ns);
    if (s->cluster.addresses->moved)
        correct_addresses(s);
    store__addresses_tick(s, now_ns);
    store__rollback_tick(s, now_ns);
    store__peer_history_tick(s, now_ns);
    store__heartbeat_send(s, now_ns);
    store__overload_tick(s, now_ns);
    store__windows_release(s);
    store__tails_run(s);
    store__upkeep(s, now_ns);
}

void store_end_round(struct store *s) {
    store__readers_resume(s);
    store__turns_run(s);
    store__windows_release(s);
    if (s->index.outbox_ns != UINT64_MAX)
        store__outbox_tick(s, store__now_ns(s));
    store__flush(s);
    store__tails_run(s);
}

uint64_t store_deadline_ns(const struct store *s) {
    uint64_t at = store__min_ns(store__upkeep_deadline_ns(s), store__heartbeat_deadline_ns(s));
    at = store__min_ns(at, store__addresses_deadline_ns(s));
    at = store__min_ns(at, s->index.outbox_ns);
    at = store__min_ns(at, store__tails_deadline_ns(s));
    at = store__min_ns(at, store__windows_deadline_ns(s));
    return store__min_ns(at, store__schedule_deadline_ns(s));
}

bool store_has_unapplied_entries(const struct store *s) {
    return s->schedule.behind;
}

const struct store_counters *store_counters(const struct store *s) {
    return &s->counters;
}

/* ---- batches */

static void became_durable(struct store *s, uint64_t lsn) {
    s->runtime.durable_lsn = lsn;
    store__effects_release(s);
    for (struct tc_list *at = s->schedule.active.next; at != &s->schedule.active; at = at->next) {
        struct replica *r = TC_CONTAINER(at, struct replica, schedule.active_link);
        if (r->group.log.unit_count > 0)
            store__group_durable(r);
    }
}

struct store_batch *store_batch_take(struct store *s) {
    if (s->runtime.batch->wal || s->runtime.failed)
        return NULL;
    s->runtime.batch->wal = wal_batch_take(s->wal);
    if (TC_MUTANT("ack-before-sync")) /* mutant: count the batch as durable before it is */
        became_durable(s, wal_last_lsn(s->wal));
    if (s->runtime.batch->wal == NULL)
        return NULL;
    s->runtime.taken_lsn = wal_last_lsn(s->wal);
    store__disk_write_began(s);
    return s->runtime.batch;
}

tc_err store_batch_write(struct store_batch *b) {
    return wal_batch_write(b->wal);
}

tc_err store_batch_done(struct store *s, struct store_batch *b, tc_err err) {
    TC_ASSERT(b == s->runtime.batch && b->wal != NULL);
    struct wal_batch *batch = b->wal;
    b->wal = NULL;
    uint64_t lsn = s->runtime.durable_lsn;
    store__disk_write_ended(s);
    if (wal_batch_done(s->wal, batch, err, &lsn) != TC_OK) {
        if (err == TC_EFULL)
            store__fail(s, "the disk has no space for the log");
        else
            store__fail_write(s, "a write to the log failed");
        return TC_EIO;
    }
    if (TC_MUTANT("ack-before-sync") && lsn < s->runtime.durable_lsn)
        lsn = s->runtime.durable_lsn;
    TC_ASSERT(lsn >= s->runtime.durable_lsn);
    s->counters.batches++;
    became_durable(s, lsn);
    return s->runtime.failed ? TC_EIO : TC_OK;
}
