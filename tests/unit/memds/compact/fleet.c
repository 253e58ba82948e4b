#include "fleet.h"

#include "base/assert.h"
#include "proto/bytes.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    REPLICAS = 3,
    SCATTER = 7919, /* a prime, so that partitions arrive in no particular order */
};

struct member {
    Tercet__Pb__Member pb;
    char node[40], zone[16], addr[40];
    struct tc_hash128 uuid;
};

struct partition {
    Tercet__Pb__Partition pb;
    struct member members[REPLICAS];
    Tercet__Pb__Member *list[REPLICAS];
    uint8_t start[FLEET_KEY_BYTES_MAX], end[FLEET_KEY_BYTES_MAX];
    uint64_t moves;
    char schema[96];
};

static uint64_t mix(uint64_t value, uint64_t seed) {
    return tc_hash64(tc_slice(&value, sizeof value), seed);
}

static void make_member(const struct fleet *f, uint64_t number, uint32_t zone, struct member *m) {
    const uint64_t store = mix(number, zone) % (f->stores / REPLICAS) * REPLICAS + zone;
    snprintf(m->node, sizeof m->node, "storage-%" PRIu64, store);
    snprintf(m->zone, sizeof m->zone, "zone-%c", (char)('a' + zone));
    snprintf(m->addr, sizeof m->addr, "10.0.%u.%u:7100", (uint8_t)(store >> 8), (uint8_t)store);
    m->uuid = tc_hash128(tc_slice_str(m->node), 0);
    tercet__pb__member__init(&m->pb);
    m->pb.replica_id = zone + 1 + (uint32_t)(f->epoch - 1) * 40;
    m->pb.node = m->node;
    m->pb.zone = m->zone;
    m->pb.addr = m->addr;
    m->pb.store_uuid = proto_bytes(tc_slice(&m->uuid, sizeof m->uuid));
}

/* The boundaries divide the hash space evenly. */
static ProtobufCBinaryData make_boundary(const struct fleet *f, uint64_t at, uint8_t *key) {
    const uint64_t hash = __builtin_bswap64((UINT64_MAX / f->partitions_per_table + 1) * at);
    TC_ASSERT(f->key_bytes >= sizeof hash && f->key_bytes <= FLEET_KEY_BYTES_MAX);
    memset(key, 'k', f->key_bytes);
    memcpy(key, &hash, sizeof hash);
    return proto_bytes(tc_slice(key, at % f->partitions_per_table ? f->key_bytes : 0));
}

static void make_partition(const struct fleet *f, uint64_t number, struct partition *p) {
    number = number * SCATTER % (f->tables * f->partitions_per_table);
    const uint64_t at = number % f->partitions_per_table;
    tercet__pb__partition__init(&p->pb);
    p->pb.group_id = number + 2;
    p->pb.table_id = number / f->partitions_per_table + 2;
    p->pb.start = make_boundary(f, at, p->start);
    p->pb.end = make_boundary(f, at + 1, p->end);
    p->pb.epoch = f->epoch;
    p->pb.leader_round = 1 + mix(number, REPLICAS) % (20 * f->epoch);
    for (uint32_t i = 0; i < REPLICAS; i++) {
        make_member(f, number, i, &p->members[i]);
        p->list[i] = &p->members[i].pb;
    }
    p->pb.members = p->list;
    p->pb.n_members = REPLICAS;
    p->pb.leader_replica_id = p->list[number % REPLICAS]->replica_id;
    p->moves = __builtin_bswap64(1 + number % f->epoch);
    p->pb.moves = proto_bytes(tc_slice(&p->moves, f->epoch > 1 ? sizeof p->moves : 0));
    snprintf(p->schema, sizeof p->schema, "the keys and the two indexes of table %" PRIu64,
             p->pb.table_id);
    p->pb.schema = proto_bytes(f->indexed ? tc_slice_str(p->schema) : TC_SLICE_EMPTY);
}

static void push_to(struct map *m, const Tercet__Pb__PushRequest *push) {
    struct map_counts counts = {0};
    const tc_err err = map_push(m, push, FLEET_NOW_MS, &counts);
    TC_ASSERT(err == TC_OK && counts.refused == 0);
}

void fleet_push(const struct fleet *f, uint64_t first, uint64_t count, struct map *m) {
    struct partition p;
    Tercet__Pb__Partition *list = &p.pb;
    Tercet__Pb__PushRequest push = TERCET__PB__PUSH_REQUEST__INIT;
    push.partitions = &list;
    push.n_partitions = 1;
    for (uint64_t i = first; i < first + count; i++) {
        make_partition(f, i, &p);
        push_to(m, &push);
    }
}

void fleet_remove(const struct fleet *f, uint64_t number, bool with_key, struct map *m) {
    struct partition p;
    Tercet__Pb__Partition *list = &p.pb;
    Tercet__Pb__PushRequest push = TERCET__PB__PUSH_REQUEST__INIT;
    make_partition(f, number, &p);
    push.removed_group_ids = &p.pb.group_id;
    push.n_removed_group_ids = 1;
    push.removed = &list;
    push.n_removed = with_key;
    push_to(m, &push);
}
