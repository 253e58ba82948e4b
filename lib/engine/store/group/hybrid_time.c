#include "engine/store/group/hybrid_time.h"

#include "base/mutant.h"
#include "base/probe.h"
#include "base/reader.h"
#include "core/cluster/format_levels.h"
#include "engine/store/cluster/clock.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/group/replication.h"
#include "engine/store/replica/descriptor.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    AHEAD_MS = 1000,       /* a time further ahead comes from a wrong clock and must not spread */
    PERSIST_EVERY_MS = 20, /* each save writes and syncs a file */
};

static bool has_time(uint16_t type) {
    return type == PAXOS_WRITE || type == PAXOS_SCRUB || paxos_entry_seals(type);
}

/* All these bodies begin with a version and the time (core/entry). */
uint64_t store__hybrid_time_of(uint16_t type, struct tc_slice body) {
    struct tc_reader reader = tc_reader(body);
    (void)tc_reader_u8(&reader);
    uint64_t time_ns = tc_reader_u64(&reader);
    return has_time(type) && tc_reader_ok(&reader) ? time_ns : 0;
}

/* ---- new entries */

static bool has_local_quorum(const struct replica *r) {
    const struct quorum_config *c = paxos_config(r->paxos);
    struct quorum_replica_ids voters = quorum_voters(c), local = {0};
    for (uint32_t i = 0; i < voters.count; i++) {
        const struct quorum_member *m = quorum_find(c, voters.replica_ids[i]);
        if (m->replica_id == r->replica_id ||
            store__directory_is_local(r->store, tc_slice(m->store, sizeof m->store)))
            local.replica_ids[local.count++] = m->replica_id;
    }
    return quorum_has(c, local.replica_ids, local.count);
}

/* A leader has a quorum, so another process will normally report the time. A group that needs no
 * vote from another process may have no such peer, and then uses the local clock as a store without
 * peers does. */
static bool knows_time(const struct replica *r) {
    if (store__clock_known(r->store))
        return true;
    return r->group.term_ballot != 0 && store__clock_waited_since(r->store, r->group.term_ns) &&
           has_local_quorum(r);
}

bool store__hybrid_time_allows(const struct replica *r, uint16_t type) {
    if (!store__replication_is_absent(r) && has_time(type) && store__replication_holds_log(r))
        return false;
    if (!has_time(type) || knows_time(r) || TC_MUTANT("propose-without-cluster-time"))
        return true;
    TC_PROBE("store: an entry waits for the cluster's time");
    return false;
}

uint64_t store__hybrid_time_now(const struct replica *r) {
    return knows_time(r) ? store__wall_ns(r->store) : 0;
}

/* ---- applied entries */

static void report_regression(struct replica *r, uint64_t index, uint64_t time_ns) {
    char text[320];
    r->store->counters.time_regressions++;
    if (r->group.time.reported_regression || r->store->env.notice == NULL)
        return;
    r->group.time.reported_regression = true;
    (void)snprintf(text, sizeof text,
                   "what=\"a log entry is not later than the one before it; a restore to a time "
                   "between the two may be inexact, so restore to a later time\" gid=%" PRIu64
                   " index=%" PRIu64 " time_ns=%" PRIu64 " previous_ns=%" PRIu64,
                   r->group_id, index, time_ns, r->group.time.applied_ns);
    r->store->env.notice(r->store->env.user, text);
}

void store__hybrid_time_applied(struct replica *r, const struct paxos_entry *e,
                                struct tc_slice body) {
    if (!has_time(e->type))
        return;
    uint64_t time_ns = store__hybrid_time_of(e->type, body);
    if (time_ns > r->group.time.applied_ns)
        store__hybrid_time_reset(r, time_ns);
    else
        report_regression(r, e->index, time_ns);
}

void store__hybrid_time_reset(struct replica *r, uint64_t applied_time_ns) {
    r->group.time.applied_ns = applied_time_ns;
    store__hybrid_time_advance(r, applied_time_ns);
}

/* ---- stamps and snapshots */

void store__hybrid_time_recover(struct replica *r, const struct paxos_entry *entries,
                                size_t count) {
    if (r->group.ids_loaded < r->data.applied.index)
        return; /* the log ends below the B-tree, so its newest entry is not the B-tree's */
    for (size_t i = count; i > 0 && r->group.time.applied_ns == 0; i--) {
        const struct paxos_entry *e = &entries[i - 1];
        struct tc_blob *body = NULL;
        if (e->index > r->data.applied.index || !has_time(e->type))
            continue;
        if ((e->flags & PAXOS_FAULTY) ||
            wal_read(r->store->wal, r->group_id, e->index, &body) != TC_OK)
            return;
        store__hybrid_time_reset(r, store__hybrid_time_of(e->type, tc_blob_slice(body)));
        tc_blob_unref(body);
    }
}

uint64_t store__hybrid_time_for_stamp(const struct store *s, uint64_t time_ns) {
    return store__directory_level(s) >= FORMAT_LEVEL_STAMP_TIMES &&
                   !TC_MUTANT("checkpoint-without-time")
               ? time_ns
               : 0;
}

static tc_err save_time(struct replica *r, uint64_t hlc_ns) {
    if (hlc_ns <= r->desc->hlc_ns)
        return TC_OK;
    TC_TRY(store__desc_may_change(r));
    Tercet__Pb__CreateReplicaRequest *desc = store__desc_copy(r);
    desc->hlc_ns = hlc_ns;
    store__desc_replace(r, desc);
    return TC_EPENDING;
}

tc_err store__hybrid_time_inherit(struct replica *r, uint64_t hlc_ns) {
    TC_TRY(save_time(r, hlc_ns));
    store__hybrid_time_advance(r, hlc_ns);
    return TC_OK;
}

/* The saved time has a margin of one second, which covers a billion writes of one nanosecond
 * each. */
void store__hybrid_time_persist(struct replica *r, uint64_t now_ns) {
    struct store *s = r->store;
    if (r->state == REPLICA_BUILDING || r->group.time.hlc_ns <= r->desc->hlc_ns ||
        store__desc_may_change(r) != TC_OK || now_ns < s->group.persist_time_ns ||
        !store__clock_known(s) || r->group.time.hlc_ns <= store__wall_ns(s) + STORE_SECOND_NS)
        return;
    TC_PROBE("store: a log that was dragged ahead is remembered as such");
    s->group.persist_time_ns = now_ns + (uint64_t)PERSIST_EVERY_MS * STORE_MS_NS;
    TC_IGNORE(save_time(r, r->group.time.hlc_ns + STORE_SECOND_NS)); /* the upkeep retries */
}

void store__hybrid_time_advance(struct replica *r, uint64_t hlc_ns) {
    if (hlc_ns > r->group.time.hlc_ns)
        r->group.time.hlc_ns = hlc_ns;
}

void store__hybrid_time_observe(struct replica *r, uint64_t hlc_ns) {
    uint64_t wall_ns = store__hybrid_time_now(r);
    if (hlc_ns <= wall_ns + AHEAD_MS * (uint64_t)STORE_MS_NS)
        store__hybrid_time_advance(r, hlc_ns);
}

uint64_t store__hybrid_time_next(struct replica *r) {
    uint64_t wall_ns = store__hybrid_time_now(r);
    r->group.time.hlc_ns = wall_ns > r->group.time.hlc_ns ? wall_ns : r->group.time.hlc_ns + 1;
    return TC_MUTANT("entry-ignores-log-time") ? wall_ns : r->group.time.hlc_ns;
}
