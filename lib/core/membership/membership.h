/* One process's view of its peers, and the division of work among them.
 *
 * Each process keeps changing the version of its own record, and polls the records of the others.
 * A record's age is the time since the observer first saw its version, so no clocks are compared.
 * `now` may count anything that never decreases, such as milliseconds or polls.
 *
 * Work is assigned by rendezvous hashing: each process has a score for each piece of work, and
 * takes it unless a live peer has a higher score. The views need not agree. The running process
 * with the highest score always takes the work, once it has seen the dead ones above it expire.
 * The caller must tolerate that two processes take the same work for a while, or permanently if
 * they have the same ID. A zeroed struct has no peers. */
#ifndef TC_CORE_MEMBERSHIP_MEMBERSHIP_H
#define TC_CORE_MEMBERSHIP_MEMBERSHIP_H

#include "base/buf.h"

struct membership_peer {
    uint64_t id;
    uint64_t version;
    uint64_t since; /* when this version was first seen */
};

struct membership {
    struct tc_buf peers; /* private; sorted */
    uint64_t live_since; /* private; a peer with an earlier `since` has expired */
};

/* Processes of different releases run together, so a score function must never change. */
typedef uint64_t (*membership_score_fn)(uint64_t id, struct tc_slice work, uint64_t salt);

void membership_deinit(struct membership *m);
/* Return the peer for a record that was read at `now`. The view does not change. */
struct membership_peer membership_observe(const struct membership *m, uint64_t id, uint64_t version,
                                          uint64_t now);
/* Replace the peers with a copy of an array of struct membership_peer, in any order. Return true if
 * an ID was added or removed. */
bool membership_replace(struct membership *m, struct tc_slice peers);
/* Stop counting the peers whose age has reached `lifetime`, until their versions change. A caller
 * with another rule can instead leave the dead peers out when it calls membership_replace. */
void membership_expire(struct membership *m, uint64_t now, uint64_t lifetime);

static inline bool membership_is_live(const struct membership *m, struct membership_peer peer) {
    return peer.since >= m->live_since;
}

/* Return the number of live peers. */
size_t membership_count(const struct membership *m);
/* Return the number of live peers that have a higher score than the ID `self`. */
uint32_t membership_rank(const struct membership *m, uint64_t self, membership_score_fn score,
                         struct tc_slice work, uint64_t salt);

/* Return the version that follows `version` in the process's own record; 0 means that there is no
 * record. A new record starts at the wall time. If it repeated the version of an expired one, a
 * peer would take it for that one and delete it again. */
static inline uint64_t membership_next_version(uint64_t version, uint64_t wall_ms) {
    return (version != 0 ? version : wall_ms) + 1;
}

#endif
