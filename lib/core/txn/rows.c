/* Encoding of the lock and outcome rows of transactions. */
#include "base/bytes.h"
#include "base/minmax.h"
#include "base/reader.h"
#include "core/txn/txn.h"

#include <string.h>

enum {
    LAYOUT = 1,
    LAYOUT_TIMED = 2,
    OUTCOME_UNITS_LAYOUT = 2,
    READ_UNIT_BYTES = 4096,
};

static void read_bytes(struct tc_reader *r, uint8_t *to, size_t len) {
    struct tc_slice s = tc_reader_bytes(r, len);
    if (s.len == len)
        memcpy(to, s.data, len);
}

void txn_lock_encode(const struct txn_lock *l, struct tc_buf *out) {
    tc_buf_append_u8(out, l->time_ns ? LAYOUT_TIMED : LAYOUT);
    tc_buf_append(out, l->txid, sizeof l->txid);
    tc_buf_append(out, l->token, sizeof l->token);
    tc_buf_append_u64(out, l->lock);
    tc_buf_append_u64(out, l->home_table_id);
    tc_buf_append_lenbytes(out, l->home_key);
    tc_buf_append_u8(out, l->writes);
    tc_buf_append_lenbytes(out, l->item);
    if (l->time_ns != 0)
        tc_buf_append_u64(out, l->time_ns);
}

tc_err txn_lock_decode(struct tc_slice value, struct txn_lock *ret_lock) {
    struct tc_reader r = tc_reader(value);
    struct txn_lock l;
    uint8_t layout = tc_reader_u8(&r);
    read_bytes(&r, l.txid, sizeof l.txid);
    read_bytes(&r, l.token, sizeof l.token);
    l.lock = tc_reader_u64(&r);
    l.home_table_id = tc_reader_u64(&r);
    l.home_key = tc_reader_lenbytes(&r);
    uint8_t writes = tc_reader_u8(&r);
    l.writes = writes;
    l.item = tc_reader_lenbytes(&r);
    l.time_ns = layout == LAYOUT_TIMED ? tc_reader_u64(&r) : 0;
    if (!tc_reader_at_end(&r) || layout != (l.time_ns ? LAYOUT_TIMED : LAYOUT) || writes > 1)
        return TC_ECORRUPT;
    *ret_lock = l;
    return TC_OK;
}

uint8_t txn_item_units(uint64_t old_bytes, uint64_t new_bytes) {
    const uint64_t bytes = max_u64(max_u64(old_bytes, new_bytes), 1);
    return (uint8_t)min_u64((bytes - 1) / READ_UNIT_BYTES + 1, UINT8_MAX);
}

void txn_outcome_encode(const struct txn_outcome *o, struct tc_buf *out) {
    tc_buf_append_u8(out, o->item_units.len > 0 ? OUTCOME_UNITS_LAYOUT : LAYOUT);
    tc_buf_append(out, o->txid, sizeof o->txid);
    tc_buf_append(out, o->hash, sizeof o->hash);
    tc_buf_append_u64(out, o->hlc_ns);
    tc_buf_append_u8(out, (uint8_t)o->part_count);
    for (size_t i = 0; i < o->part_count; i++) {
        tc_buf_append_u64(out, o->parts[i].table_id);
        tc_buf_append_lenbytes(out, o->parts[i].key);
        tc_buf_append_u64(out, o->parts[i].lock);
    }
    if (o->item_units.len > 0)
        tc_buf_append_lenbytes(out, o->item_units);
}

tc_err txn_outcome_decode(struct tc_slice value, struct txn_outcome *ret_outcome) {
    struct tc_reader r = tc_reader(value);
    struct txn_outcome *o = ret_outcome;
    uint8_t layout = tc_reader_u8(&r);
    read_bytes(&r, o->txid, sizeof o->txid);
    read_bytes(&r, o->hash, sizeof o->hash);
    o->hlc_ns = tc_reader_u64(&r);
    o->part_count = tc_reader_u8(&r);
    if ((layout != LAYOUT && layout != OUTCOME_UNITS_LAYOUT) || o->part_count > TXN_PARTS_MAX)
        return TC_ECORRUPT;
    for (size_t i = 0; i < o->part_count; i++) {
        o->parts[i].table_id = tc_reader_u64(&r);
        o->parts[i].key = tc_reader_lenbytes(&r);
        o->parts[i].lock = tc_reader_u64(&r);
    }
    o->item_units = layout == OUTCOME_UNITS_LAYOUT ? tc_reader_lenbytes(&r) : TC_SLICE_EMPTY;
    return tc_reader_at_end(&r) ? TC_OK : TC_ECORRUPT;
}

bool txn_outcome_covers_lock(const struct txn_outcome *o, uint64_t table_id, struct tc_slice key,
                             uint64_t lock) {
    for (size_t i = 0; i < o->part_count; i++)
        if (o->parts[i].table_id == table_id && o->parts[i].lock == lock &&
            tc_slice_eq(o->parts[i].key, key))
            return true;
    return false;
}

void txn_claim_init(struct txn_outcome *ret_claim, const uint8_t hash[TXN_HASH_BYTES],
                    uint64_t hlc_ns) {
    memset(ret_claim->txid, 0, sizeof ret_claim->txid);
    memcpy(ret_claim->hash, hash, sizeof ret_claim->hash);
    ret_claim->hlc_ns = hlc_ns;
    ret_claim->part_count = 0;
    ret_claim->item_units = TC_SLICE_EMPTY;
}

bool txn_outcome_is_claim(const struct txn_outcome *o) {
    static const uint8_t zero[TXN_ID_BYTES];
    return o->part_count == 0 && memcmp(o->txid, zero, sizeof zero) == 0;
}
