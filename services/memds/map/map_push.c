/* Merges updates from storage nodes. They are authoritative, and this node keeps the newest version
 * of each record. */
#include "base/assert.h"
#include "memds/map/map_private.h"
#include "proto/bytes.h"

static tc_err put_record(struct map *m, const struct perkle_record *record, uint64_t now_ms,
                         struct map_counts *counts) {
    bool changed = false;
    const tc_err err = perkle_put(&m->tree, record, now_ms, &changed);
    if (err != TC_OK)
        counts->refused++;
    else if (changed)
        counts->taken++;
    else
        counts->stale++;
    return err == TC_ENOMEM ? err : TC_OK;
}

static struct tc_slice pack_message(struct tc_buf *out, const ProtobufCMessage *message) {
    tc_buf_clear(out);
    proto_append(out, message);
    return tc_buf_slice(out);
}

static tc_err put_table(struct map *m, const Tercet__Pb__TableRecord *t, uint64_t now_ms,
                        struct map_counts *counts) {
    struct tc_buf key = {0};
    map__table_key(&key, t->name);
    struct perkle_record r = {.key = tc_buf_slice(&key), .version = {t->version, 0}};
    if (t->deleted)
        r.dead_until_ms = now_ms + MAP_TOMBSTONE_MS;
    else
        r.value = pack_message(&m->scratch, &t->base);
    const tc_err err = put_record(m, &r, now_ms, counts);
    tc_buf_deinit(&key);
    return err;
}

/* Between records with equal versions, every memds node picks the one with the greater bytes. The
 * `moves` field is therefore packed first, which protobuf allows. */
static struct tc_slice pack_partition(struct tc_buf *out, const Tercet__Pb__Partition *p) {
    Tercet__Pb__Partition first = TERCET__PB__PARTITION__INIT, rest = *p;
    first.moves = p->moves;
    rest.moves = (ProtobufCBinaryData){0};
    tc_buf_clear(out);
    proto_append(out, &first.base);
    proto_append(out, &rest.base);
    return tc_buf_slice(out);
}

/* m->scratch holds the record's key. The tombstone sorts after every leader round of the epoch that
 * this node knows. */
static tc_err remove_record(struct map *m, const struct perkle_record *r, uint64_t now_ms,
                            struct map_counts *counts) {
    const struct perkle_record tombstone = {
        .key = tc_buf_slice(&m->scratch),
        .version = {r->version.major, UINT64_MAX},
        .dead_until_ms = now_ms + MAP_TOMBSTONE_MS,
    };
    return put_record(m, &tombstone, now_ms, counts);
}

/* An older group that starts inside the range of a partition with a leader was merged into it, and
 * this node has missed its removal. `key` is the partition's key in the tree. */
static tc_err remove_ancestors(struct map *m, const Tercet__Pb__Partition *p, struct tc_slice key,
                               uint64_t now_ms, struct map_counts *counts) {
    const struct tc_slice table = tc_slice(key.data, MAP__PARTITION_START_AT);
    struct perkle_record r;
    while (perkle_ceiling(&m->tree, key, /* strict= */ true, PERKLE_LIVE, &r) &&
           tc_slice_has_prefix(r.key, table) &&
           (p->end.len == 0 ||
            tc_slice_cmp(tc_slice_from(r.key, table.len), proto_slice(p->end)) < 0)) {
        tc_buf_clear(&m->scratch);
        tc_buf_append_slice(&m->scratch, r.key);
        key = tc_buf_slice(&m->scratch);
        if (r.version.major < p->epoch &&
            map__varint_field(r.value, MAP__PARTITION_GID) < p->group_id)
            TC_TRY(remove_record(m, &r, now_ms, counts));
    }
    return TC_OK;
}

static tc_err put_partition(struct map *m, const Tercet__Pb__Partition *p, uint64_t now_ms,
                            struct map_counts *counts) {
    struct tc_buf key = {0};
    map__partition_key(&key, p->table_id, tc_slice(p->start.data, p->start.len));
    const struct perkle_record r = {
        .key = tc_buf_slice(&key),
        .value = pack_partition(&m->scratch, p),
        .version = {p->epoch, p->leader_round},
    };
    const uint64_t refused = counts->refused;
    tc_err err = put_record(m, &r, now_ms, counts);
    if (counts->refused == refused && p->leader_round > 0)
        err = remove_ancestors(m, p, r.key, now_ms, counts);
    tc_buf_deinit(&key);
    return err;
}

static bool is_removed(const Tercet__Pb__PushRequest *push, uint64_t group_id) {
    for (size_t i = 0; i < push->n_removed_group_ids; i++) {
        if (push->removed_group_ids[i] == group_id)
            return true;
    }
    return false;
}

/* Replace the record by a tombstone if its group was removed. m->scratch holds its key. */
static tc_err remove_if_named(struct map *m, const Tercet__Pb__PushRequest *push,
                              const struct perkle_record *r, uint64_t now_ms,
                              struct map_counts *counts) {
    if (r->dead_until_ms != 0 || !is_removed(push, map__varint_field(r->value, MAP__PARTITION_GID)))
        return TC_OK;
    return remove_record(m, r, now_ms, counts);
}

/* Earlier releases name only the group ids, so all partitions are scanned for them. */
static tc_err scan_for_removed(struct map *m, const Tercet__Pb__PushRequest *push, uint64_t now_ms,
                               struct map_counts *counts) {
    const struct tc_slice prefix = TC_SLICE_LIT(MAP__PARTITION_PREFIX);
    struct tc_buf *key = &m->scratch;
    struct perkle_record r;
    tc_buf_clear(key);
    tc_buf_append_slice(key, prefix);
    while (perkle_ceiling(&m->tree, tc_buf_slice(key), /* strict= */ true, PERKLE_LIVE, &r) &&
           tc_slice_has_prefix(r.key, prefix)) {
        tc_buf_clear(key);
        tc_buf_append_slice(key, r.key);
        TC_TRY(remove_if_named(m, push, &r, now_ms, counts));
    }
    return TC_OK;
}

static tc_err remove_groups(struct map *m, const Tercet__Pb__PushRequest *push, uint64_t now_ms,
                            struct map_counts *counts) {
    if (push->n_removed != push->n_removed_group_ids)
        return scan_for_removed(m, push, now_ms, counts);
    for (size_t i = 0; i < push->n_removed; i++) {
        const Tercet__Pb__Partition *p = push->removed[i];
        struct perkle_record r;
        map__partition_key(&m->scratch, p->table_id, proto_slice(p->start));
        if (perkle_get(&m->tree, tc_buf_slice(&m->scratch), &r))
            TC_TRY(remove_if_named(m, push, &r, now_ms, counts));
    }
    return TC_OK;
}

tc_err map_push(struct map *m, const Tercet__Pb__PushRequest *push, uint64_t now_ms,
                struct map_counts *counts) {
    tc_err err = TC_OK;
    for (size_t i = 0; i < push->n_tables; i++) {
        const tc_err one = put_table(m, push->tables[i], now_ms, counts);
        err = err == TC_OK ? one : err;
    }
    for (size_t i = 0; i < push->n_partitions; i++) {
        const tc_err one = put_partition(m, push->partitions[i], now_ms, counts);
        err = err == TC_OK ? one : err;
    }
    if (push->n_removed_group_ids > 0) {
        const tc_err one = remove_groups(m, push, now_ms, counts);
        err = err == TC_OK ? one : err;
    }
    m->pushed = m->pushed || push->n_tables + push->n_partitions > 0;
    return err;
}
