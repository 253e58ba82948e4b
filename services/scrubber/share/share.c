#include "scrubber/share/share.h"

#include "base/hash.h"

/* A peer is known by the hash of its name. Two scrubbers with the same hash do the same work. */
struct peer {
    uint64_t id;
    uint64_t version;
    uint64_t silent_polls;
};

static uint64_t id_of(struct tc_slice name) {
    return tc_hash64(name, 0);
}

static size_t peer_count(const struct scrub_share *s) {
    return s->peers.len / sizeof(struct peer);
}

static struct peer *peer_at(const struct scrub_share *s, size_t i) {
    return (struct peer *)(void *)s->peers.data + i;
}

static bool is_alive(const struct peer *p) {
    return p->silent_polls < SCRUB_SHARE_POLLS;
}

/* Return the peer if it was last seen with exactly this record. */
static const struct peer *find_unchanged(const struct scrub_share *s,
                                         const struct system_record *record) {
    const uint64_t id = id_of(record->name);
    for (size_t i = 0; i < peer_count(s); i++)
        if (peer_at(s, i)->id == id && peer_at(s, i)->version == record->version)
            return peer_at(s, i);
    return NULL;
}

void scrub_share_deinit(struct scrub_share *s) {
    tc_buf_deinit(&s->peers);
}

void scrub_share_observe(struct scrub_share *s, const struct system_record *records, size_t count) {
    struct tc_buf peers = {0};
    for (size_t i = 0; i < count; i++) {
        const struct peer *known = find_unchanged(s, &records[i]);
        const struct peer p = {.id = id_of(records[i].name),
                               .version = records[i].version,
                               .silent_polls = known ? known->silent_polls + 1 : 0};
        if (!tc_slice_eq(records[i].name, s->name))
            tc_buf_append(&peers, &p, sizeof p);
    }
    tc_buf_deinit(&s->peers);
    s->peers = peers;
}

void scrub_share_miss(struct scrub_share *s) {
    for (size_t i = 0; i < peer_count(s); i++)
        peer_at(s, i)->silent_polls++;
}

static uint64_t score_of(uint64_t id, uint64_t key) {
    return tc_hash64(tc_slice(&key, sizeof key), id);
}

bool scrub_share_takes(const struct scrub_share *s, uint64_t key) {
    const uint64_t own_score = score_of(id_of(s->name), key);
    for (size_t i = 0; i < peer_count(s); i++)
        if (is_alive(peer_at(s, i)) && score_of(peer_at(s, i)->id, key) > own_score)
            return false;
    return true;
}

size_t scrub_share_count(const struct scrub_share *s) {
    size_t count = 1;
    for (size_t i = 0; i < peer_count(s); i++)
        count += is_alive(peer_at(s, i));
    return count;
}

bool scrub_share_has_expired(const struct scrub_share *s, const struct system_record *record) {
    const struct peer *p = find_unchanged(s, record);
    return p != NULL && !is_alive(p);
}
