#include "core/membership/membership.h"

#include "base/assert.h"
#include "base/sort.h"

static size_t peer_count(const struct membership *m) {
    return m->peers.len / sizeof(struct membership_peer);
}

static struct membership_peer peer_at(const struct membership *m, size_t i) {
    return ((const struct membership_peer *)(const void *)m->peers.data)[i];
}

static int compare_peers(const void *a, const void *b) {
    const struct membership_peer *x = a, *y = b;
    if (x->id != y->id)
        return x->id < y->id ? -1 : 1;
    return (x->version > y->version) - (x->version < y->version);
}

void membership_deinit(struct membership *m) {
    tc_buf_deinit(&m->peers);
    m->live_since = 0;
}

struct membership_peer membership_observe(const struct membership *m, uint64_t id, uint64_t version,
                                          uint64_t now) {
    const struct membership_peer peer = {.id = id, .version = version, .since = now};
    const struct membership_peer *known =
        tc_search(&peer, m->peers.data, peer_count(m), sizeof peer, compare_peers);
    return known ? *known : peer;
}

bool membership_replace(struct membership *m, struct tc_slice peers) {
    TC_ASSERT(peers.len % sizeof(struct membership_peer) == 0);
    struct membership old = *m;
    m->peers = (struct tc_buf){0};
    tc_buf_append_slice(&m->peers, peers);
    tc_sort(m->peers.data, peer_count(m), sizeof(struct membership_peer), compare_peers);
    bool changed = peer_count(m) != peer_count(&old);
    for (size_t i = 0; !changed && i < peer_count(m); i++)
        changed = peer_at(m, i).id != peer_at(&old, i).id;
    membership_deinit(&old);
    return changed;
}

void membership_expire(struct membership *m, uint64_t now, uint64_t lifetime) {
    TC_ASSERT(lifetime > 0);
    m->live_since = now < lifetime ? 0 : now - lifetime + 1;
}

size_t membership_count(const struct membership *m) {
    size_t count = 0;
    for (size_t i = 0; i < peer_count(m); i++)
        count += membership_is_live(m, peer_at(m, i));
    return count;
}

uint32_t membership_rank(const struct membership *m, uint64_t self, membership_score_fn score,
                         struct tc_slice work, uint64_t salt) {
    const uint64_t own = score(self, work, salt);
    uint32_t rank = 0;
    for (size_t i = 0; i < peer_count(m); i++)
        rank += membership_is_live(m, peer_at(m, i)) && score(peer_at(m, i).id, work, salt) > own;
    return rank;
}
