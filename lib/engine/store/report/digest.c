#include "engine/store/report/digest.h"

#include "base/assert.h"
#include "base/hash.h"
#include "engine/store/group/group.h"
#include "engine/store/group/seal.h"
#include "engine/store/heal/heal.h"
#include "engine/store/index/backfill.h"
#include "engine/store/report/changes.h"
#include "engine/store/request/load.h"

enum {
    LOAD_STEP = 100, /* permille; smaller changes do not alter the digest */
    YOUNG_S = 10,    /* the planner treats a newly started process with caution */
};

static uint64_t mix_words(uint64_t digest, const uint64_t *words, size_t count) {
    return tc_hash64(tc_slice((const uint8_t *)words, count * sizeof *words), digest);
}

static uint64_t mix_peers(uint64_t digest, const struct replica *r, uint64_t now_ns) {
    struct heal_peer peers[HEAL_PEERS_MAX];
    size_t count = store__heal_peers(r, now_ns, peers);
    for (size_t i = 0; i < count; i++) {
        const uint64_t words[] = {peers[i].replica_id, peers[i].learner, peers[i].has_tree,
                                  peers[i].silent_ns / (1000 * (uint64_t)STORE_MS_NS)};
        digest = mix_words(digest, words, sizeof words / sizeof words[0]);
    }
    return digest;
}

static uint64_t mix_leader(uint64_t digest, const struct replica *r, uint64_t now_ns) {
    Tercet__Pb__ChangeReplicaReply change = TERCET__PB__CHANGE_REPLICA_REPLY__INIT;
    store__heal_progress(r, &change);
    const uint64_t words[] = {change.replica_id, (uint64_t)change.state, change.done, change.total,
                              r->index.outbox ? store__backfill_done_bits(r->index.outbox) : 0};
    return mix_peers(mix_words(digest, words, sizeof words / sizeof words[0]), r, now_ns);
}

static uint64_t digest_replica(const struct replica *r, uint64_t now_ns) {
    const uint64_t words[] = {
        r->group_id,
        r->replica_id,
        r->desc->partition->epoch,
        (uint64_t)r->fence << 16 | (uint64_t)r->status.role << 8 | (uint64_t)r->state,
        r->status.leader,
        r->status.ballot,
        r->status.seal_index,
        r->group.seal ? 2u * (uint64_t)r->group.seal->type + r->group.seal->done : 0u,
        r->request.over_rate && !store__load_is_rising(r),
        (uint64_t)store__load_point(r).kind << 1 | store__load_is_hot(r),
        store__load_steady(r) / LOAD_STEP};
    uint64_t digest = mix_words(0, words, sizeof words / sizeof words[0]);
    return r->paxos && store__group_leads(r) ? mix_leader(digest, r, now_ns) : digest;
}

void store__digest_note(struct replica *r, uint64_t now_ns) {
    r->store->report.digest_sum -= r->report.digest;
    r->report.digest = digest_replica(r, now_ns);
    r->store->report.digest_sum += r->report.digest;
    store__changes_note(r);
}

void store__digest_drop(struct replica *r) {
    r->store->report.digest_sum -= r->report.digest;
    r->report.digest = 0;
    store__changes_drop(r);
}

uint64_t store__digest(struct store *s) {
    uint64_t now_ns = store__now_ns(s);
    struct store_disk disk = store_disk(s);
    uint64_t up_s = (now_ns - s->opened_ns) / (1000 * (uint64_t)STORE_MS_NS);
    const struct tc_list *active = &s->schedule.active;
    for (const struct tc_list *at = active->next; at != active; at = at->next)
        store__digest_note(TC_CONTAINER(at, struct replica, schedule.active_link), now_ns);
    const uint64_t words[] = {s->boot,
                              s->replica_count,
                              (uint64_t)disk.fill,
                              disk.slow,
                              disk.drain != NULL,
                              up_s < YOUNG_S ? up_s : YOUNG_S,
                              s->report.digest_sum};
    uint64_t digest = tc_hash64(tc_slice(s->uuid, sizeof s->uuid), 0);
    digest = mix_words(digest, words, sizeof words / sizeof words[0]);
    return digest ? digest : 1;
}
