/* The compact form in which the tree stores partition records.
 *
 * It is the record's protobuf encoding, with most fields replaced by shorter ones of two wire types
 * that protobuf does not use:
 *
 *   WIRE_DERIVED   table_id and start, which repeat the key, or epoch and leader_round, which
 *                  repeat the version
 *   WIRE_SHARED    a varint that numbers a string in the shared table. That string is the schema,
 *                  the count of moves, or a member without its replica id, which precedes the
 *                  number as another varint.
 *
 * Peers hash and compare the original bytes, so unpacking must reproduce them exactly. A field is
 * therefore replaced only if the replacement unpacks to the same bytes. Unknown fields and unusual
 * encodings stay as they are.
 */
#include "base/alloc.h"
#include "base/reader.h"
#include "memds/map/map_private.h"
#include "memds/map/map_shared.h"

enum {
    WIRE_DERIVED = 6,
    WIRE_SHARED = 7,
    TAG_REST = WIRE_DERIVED, /* field 0: everything that follows could not be parsed */
    TAG_REPLICA_ID = 1 << 3 | MAP__WIRE_VARINT, /* in a Member */
};

struct compactor {
    struct map_shared shared;
    struct tc_buf scratch;
};

/* ---- fields */

struct field {
    struct tc_slice raw; /* the whole field, with its tag */
    uint64_t number;
    unsigned wire;
    uint64_t varint;       /* the value of a varint field; for a shared member, its replica id */
    struct tc_slice bytes; /* the value of a bytes field, or what follows TAG_REST */
    uint32_t shared;       /* WIRE_SHARED: the number of the string */
};

/* Read a field of a packed message, or of a compact one if `is_compact` is set. Return false at the
 * end, and also before a field that is malformed. */
static bool next_field(struct tc_slice *rest, bool is_compact, struct field *ret_field) {
    struct tc_reader r = tc_reader(*rest);
    const uint64_t tag = tc_reader_varint(&r);
    struct field f = {.number = tag >> 3, .wire = tag & 7};
    if (f.wire == MAP__WIRE_VARINT)
        f.varint = tc_reader_varint(&r);
    else if (f.wire == MAP__WIRE_FIXED64 || f.wire == MAP__WIRE_FIXED32)
        (void)tc_reader_bytes(&r, f.wire == MAP__WIRE_FIXED64 ? 8 : 4);
    else if (f.wire == MAP__WIRE_BYTES)
        f.bytes = tc_reader_lenbytes(&r);
    else if (!is_compact || f.wire < WIRE_DERIVED)
        return false;
    else if (tag == TAG_REST)
        f.bytes = tc_reader_bytes(&r, r.rest.len);
    else if (f.wire == WIRE_SHARED) {
        f.varint = f.number == MAP__PARTITION_MEMBERS ? tc_reader_varint(&r) : 0;
        f.shared = (uint32_t)tc_reader_varint(&r);
    }
    if (!tc_reader_ok(&r))
        return false;
    f.raw = tc_slice(rest->data, rest->len - r.rest.len);
    *rest = r.rest;
    *ret_field = f;
    return true;
}

static struct field last_field(struct tc_slice value, uint32_t number, unsigned wire) {
    struct field f, found = {0};
    while (next_field(&value, /* is_compact= */ true, &f))
        if (f.number == number && f.wire == wire)
            found = f;
    return found;
}

uint64_t map__varint_field(struct tc_slice stored, uint32_t number) {
    return last_field(stored, number, MAP__WIRE_VARINT).varint;
}

struct tc_slice map__bytes_field(struct tc_slice stored, uint32_t number) {
    return last_field(stored, number, MAP__WIRE_BYTES).bytes;
}

/* ---- unpacking */

static bool is_partition(const struct perkle_record *r) {
    return r->key.len >= MAP__PARTITION_START_AT &&
           tc_slice_has_prefix(r->key, TC_SLICE_LIT(MAP__PARTITION_PREFIX));
}

/* Append the pair of fields that begins with this number, if the key or the version gives it. */
static void append_derived(struct tc_buf *out, const struct perkle_record *r, uint64_t number) {
    if (number == MAP__PARTITION_TABLE_ID) {
        struct tc_reader key = tc_reader(tc_slice_from(r->key, strlen(MAP__PARTITION_PREFIX)));
        map__append_varint(out, MAP__PARTITION_TABLE_ID, tc_reader_u64be(&key));
        map__append_bytes(out, MAP__PARTITION_START, key.rest);
    } else if (number == MAP__PARTITION_EPOCH) {
        map__append_varint(out, MAP__PARTITION_EPOCH, r->version.major);
        map__append_varint(out, MAP__PARTITION_LEADER_ROUND, r->version.minor);
    }
}

static size_t varint_len(uint64_t value) {
    size_t len = 1;
    while ((value >>= 7) != 0)
        len++;
    return len;
}

/* Append the field that `f` stands for, given its shared string. */
static void append_shared(struct tc_buf *out, const struct field *f, struct tc_slice string) {
    const bool is_member = f->number == MAP__PARTITION_MEMBERS;
    tc_buf_append_varint(out, f->number << 3 | MAP__WIRE_BYTES);
    tc_buf_append_varint(out, string.len + (is_member ? 1 + varint_len(f->varint) : 0));
    if (is_member) {
        tc_buf_append_u8(out, TAG_REPLICA_ID);
        tc_buf_append_varint(out, f->varint);
    }
    tc_buf_append_slice(out, string);
}

static void unpack_value(void *user, const struct perkle_record *stored, struct tc_buf *out) {
    const struct compactor *c = user;
    struct tc_slice rest = stored->value;
    struct field f;
    while (is_partition(stored) && next_field(&rest, /* is_compact= */ true, &f)) {
        if (f.wire == WIRE_SHARED)
            append_shared(out, &f, map__shared_get(&c->shared, f.shared));
        else if (f.wire == WIRE_DERIVED && f.number != 0)
            append_derived(out, stored, f.number);
        else
            tc_buf_append_slice(out, f.wire == WIRE_DERIVED ? f.bytes : f.raw);
    }
    tc_buf_append_slice(out, rest);
}

static void release_value(void *user, const struct perkle_record *stored) {
    struct compactor *c = user;
    struct tc_slice rest = stored->value;
    struct field f;
    while (is_partition(stored) && next_field(&rest, /* is_compact= */ true, &f))
        if (f.wire == WIRE_SHARED)
            map__shared_drop(&c->shared, f.shared);
}

/* ---- packing */

/* *rest is what follows the field. It is advanced if the pair's second field is there. */
static bool pack_derived(struct compactor *c, const struct perkle_record *r, const struct field *f,
                         struct tc_slice *rest, struct tc_buf *out) {
    const struct tc_slice ahead = tc_slice(f->raw.data, f->raw.len + rest->len);
    tc_buf_clear(&c->scratch);
    append_derived(&c->scratch, r, f->number);
    if (c->scratch.len == 0 || !tc_slice_has_prefix(ahead, tc_buf_slice(&c->scratch)))
        return false;
    *rest = tc_slice_from(ahead, c->scratch.len);
    tc_buf_append_varint(out, f->number << 3 | WIRE_DERIVED);
    return true;
}

static bool pack_shared(struct compactor *c, struct field f, struct tc_buf *out) {
    const bool is_member = f.number == MAP__PARTITION_MEMBERS;
    if (!is_member && f.number != MAP__PARTITION_SCHEMA && f.number != MAP__PARTITION_MOVES)
        return false;
    struct tc_reader body = tc_reader(f.bytes);
    if (is_member && tc_reader_u8(&body) == TAG_REPLICA_ID)
        f.varint = tc_reader_varint(&body);
    tc_buf_clear(&c->scratch);
    append_shared(&c->scratch, &f, body.rest);
    if (body.rest.len == 0 || !tc_slice_eq(tc_buf_slice(&c->scratch), f.raw))
        return false;
    tc_buf_append_varint(out, f.number << 3 | WIRE_SHARED);
    if (is_member)
        tc_buf_append_varint(out, f.varint);
    tc_buf_append_varint(out, map__shared_hold(&c->shared, body.rest));
    return true;
}

static void pack_value(void *user, const struct perkle_record *record, struct tc_buf *out) {
    struct compactor *c = user;
    struct tc_slice rest = record->value;
    struct field f;
    while (is_partition(record) && next_field(&rest, /* is_compact= */ false, &f))
        if (!pack_derived(c, record, &f, &rest, out) && !pack_shared(c, f, out))
            tc_buf_append_slice(out, f.raw);
    if (is_partition(record) && rest.len > 0)
        tc_buf_append_u8(out, TAG_REST);
    tc_buf_append_slice(out, rest);
}

/* ---- life cycle */

struct perkle_codec map__codec_new(void) {
    struct compactor *c = tc_calloc(1, sizeof *c);
    return (struct perkle_codec){pack_value, unpack_value, release_value, c};
}

void map__codec_free(const struct perkle_codec *codec) {
    struct compactor *c = codec->user;
    if (c == NULL)
        return;
    map__shared_deinit(&c->shared);
    tc_buf_deinit(&c->scratch);
    free(c);
}
