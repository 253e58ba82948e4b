/* Counts the groups without a leader. Every replica takes part, so no leader is needed. */
#include "engine/store/archive/gap.h"
#include "engine/store/group/group.h"
#include "engine/store/rollback/rollback.h"
#include "engine/store/schedule/schedule.h"

#include <inttypes.h>

/* An election takes about one and a half leases, so only longer outages are reported. */
enum {
    LEADERLESS_LEASES = 3,
    WATCH_PAUSE_MS = 5000, /* scan interval while the node is busy */
};

static void record_change(struct store_change *c, const struct replica *r) {
    if (c->count++ < STORE_CHANGE_EXAMPLES)
        tc_buf_printf(&c->examples, "%s%" PRIu64 " %s", c->examples.len ? ", " : "", r->group_id,
                      r->desc->table_name);
}

/* Only voters count, not learners or removed replicas. Sealed groups do not count either,
 * because their children serve the data while their replicas are deleted one by one. */
static bool misses_leader(const struct replica *r, uint64_t now_ns) {
    bool sealed = r->status.seal_index != 0 && r->status.commit >= r->status.seal_index;
    return r->paxos && r->fence != FENCE_ROLLED_BACK && r->status.role != PAXOS_EXCLUDED &&
           !r->group.excluded && !sealed &&
           quorum_may_vote(paxos_config(r->paxos), r->replica_id) &&
           !paxos_knows_leader(r->paxos, now_ns);
}

/* A replica that was loaded at the start and has had no leader since is counted immediately, but
 * reported as an event only after the usual delay. */
static void watch_leader(struct replica *r, uint64_t now_ns, struct store_watch *w) {
    uint64_t after_ns = r->store->options.lease_ms * STORE_MS_NS * LEADERLESS_LEASES;
    if (!misses_leader(r, now_ns)) {
        if (r->report.reported_leaderless)
            record_change(&w->found, r);
        r->report.reported_leaderless = false;
        r->report.leaderless_ns = 0;
        r->report.had_leader = true;
        return;
    }
    if (r->report.leaderless_ns == 0)
        r->report.leaderless_ns = now_ns;
    uint64_t for_ns = now_ns - r->report.leaderless_ns;
    if (for_ns >= after_ns && !r->report.reported_leaderless) {
        record_change(&w->lost, r);
        r->report.reported_leaderless = true;
    }
    if (r->report.had_leader && !r->report.reported_leaderless)
        return;
    w->leaderless++;
    if (for_ns / STORE_MS_NS > w->leaderless_ms)
        w->leaderless_ms = for_ns / STORE_MS_NS;
}

static void watch_term(struct replica *r, struct store_watch *w) {
    bool leads = store__group_leads(r);
    if (leads != r->report.reported_leads)
        record_change(leads ? &w->taken : &w->ended, r);
    r->report.reported_leads = leads;
}

void store_watch(struct store *s, struct store_watch *w) {
    uint64_t now_ns = store__now_ns(s);
    if (!store__schedule_has_spare_time(s) &&
        now_ns < s->report.watched_ns + (uint64_t)WATCH_PAUSE_MS * STORE_MS_NS)
        return;
    s->report.watched_ns = now_ns;
    w->leaderless = w->leaderless_ms = 0;
    w->rolled_back = w->diverged = w->behind_archive = w->archive_gaps = 0;
    for (size_t i = 0; i < s->replica_count; i++) {
        watch_leader(s->replicas[i], now_ns, w);
        watch_term(s->replicas[i], w);
        store__rollback_watch(s->replicas[i], w);
        w->archive_gaps += store__gap_exists(s->replicas[i]);
    }
}

void store_change_clear(struct store_change *c) {
    tc_buf_deinit(&c->examples);
    c->count = 0;
}
