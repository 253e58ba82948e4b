/* Tracks this router's recent writes. A follower learns that a write is committed only from the
 * next write or heartbeat, so eventually consistent reads of recently written data go to the
 * leader. A client that keeps using one router therefore normally reads its own writes.
 *
 * The table stores hashes, and a collision overwrites the slot. Forgetting a write is harmless: the
 * read may then be stale, which eventual consistency allows.
 */
#include "cluster/route/route_private.h"

#include "base/hash.h"

#include <string.h>

enum {
    HASH_BYTES = 8,  /* length of the partition key hash that starts a storage key */
    STAMP_BITS = 24, /* low bits of a slot: time in ms (wraps after 4.6 hours); the rest is hash */
};

#define STAMP_MASK ((1u << STAMP_BITS) - 1)

static uint64_t hash_of_item(uint64_t table_id, struct tc_slice key) {
    return tc_hash64(key, table_id);
}

static uint64_t hash_of_collection(uint64_t table_id, struct tc_slice key) {
    return tc_hash64(tc_slice(key.data, HASH_BYTES), ~table_id);
}

static uint64_t hash_of_group(uint64_t group_id) {
    return tc_hash64(tc_slice(&group_id, sizeof group_id), 0);
}

static uint64_t hash_of_table(uint64_t table_id) {
    return tc_hash64(tc_slice(&table_id, sizeof table_id), 1);
}

static uint64_t stamp_of(uint64_t now_ns) {
    return now_ns / 1000000u & STAMP_MASK;
}

static void record_hash(struct route__recent *recent, uint64_t hash, uint64_t now_ns) {
    uint64_t *slot = &recent->slots[hash % ROUTE__RECENT_SLOTS];
    __atomic_store_n(slot, (hash & ~(uint64_t)STAMP_MASK) | stamp_of(now_ns), __ATOMIC_RELAXED);
}

static bool is_hash_recent(const struct route__recent *recent, uint64_t hash, uint64_t now_ns) {
    const uint64_t *at = &recent->slots[hash % ROUTE__RECENT_SLOTS];
    uint64_t slot = __atomic_load_n(at, __ATOMIC_RELAXED);
    uint64_t age_ms = (stamp_of(now_ns) - slot) & STAMP_MASK;
    return slot >> STAMP_BITS == hash >> STAMP_BITS && age_ms <= ROUTE__RECENT_MS;
}

void route__recent_wrote(struct route__recent *recent, uint64_t table_id, uint64_t group_id,
                         struct tc_slice key, uint64_t now_ns) {
    record_hash(recent, hash_of_item(table_id, key), now_ns);
    if (key.len >= HASH_BYTES)
        record_hash(recent, hash_of_collection(table_id, key), now_ns);
    record_hash(recent, hash_of_group(group_id), now_ns);
    record_hash(recent, hash_of_table(table_id), now_ns);
}

bool route__recent_table(const struct route__recent *recent, uint64_t table_id, uint64_t now_ns) {
    return is_hash_recent(recent, hash_of_table(table_id), now_ns);
}

bool route_wrote_recently(const struct route *r, uint64_t table_id) {
    return route__recent_table(&r->recent, table_id, daemon_now_ns());
}

bool route__recent_item(const struct route__recent *recent, uint64_t table_id, struct tc_slice key,
                        uint64_t now_ns) {
    return is_hash_recent(recent, hash_of_item(table_id, key), now_ns);
}

static bool is_one_collection(struct tc_slice start, struct tc_slice end) {
    return start.len >= HASH_BYTES && end.len >= HASH_BYTES &&
           memcmp(start.data, end.data, HASH_BYTES) == 0;
}

bool route__recent_range(const struct route__recent *recent, uint64_t table_id, uint64_t group_id,
                         struct tc_slice start, struct tc_slice end, uint64_t now_ns) {
    if (is_one_collection(start, end))
        return is_hash_recent(recent, hash_of_collection(table_id, start), now_ns);
    return is_hash_recent(recent, hash_of_group(group_id), now_ns);
}
