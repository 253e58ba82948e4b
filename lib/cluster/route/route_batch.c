/* Builds a LookupRequest one lookup at a time. It is encoded by hand rather than by protobuf-c
 * because every client request adds a lookup. */
#include "cluster/route/route_private.h"

#include "base/alloc.h"
#include "base/assert.h"

enum {
    REQUEST_LOOKUPS = 1 << 3 | 2, /* tags of LookupRequest and Lookup: field number and wire type */
    LOOKUP_TABLE = 1 << 3 | 2,
    LOOKUP_TABLE_ID = 2 << 3,
    LOOKUP_KEY = 3 << 3 | 2,
    LOOKUP_HAS_KEY = 4 << 3,
    LOOKUP_BEFORE = 5 << 3,
};

struct route_batch *route__batch_new(struct route *r) {
    struct route_batch *b = tc_calloc(1, sizeof *b);
    b->route = r;
    return b;
}

void route__batch_free(struct route_batch *b) {
    tc_buf_deinit(&b->request);
    free(b);
}

static size_t varint_len(uint64_t v) {
    size_t len = 1;
    for (; v >= 0x80; v >>= 7)
        len++;
    return len;
}

static void append_flag(struct tc_buf *out, uint8_t tag) {
    tc_buf_append_u8(out, tag);
    tc_buf_append_u8(out, 1);
}

void route__batch_add(struct route_batch *b, const struct route_lookup *l) {
    struct tc_buf *out = &b->request;
    size_t len = 1 + varint_len(l->bytes.len) + l->bytes.len;
    if (l->table_id != 0)
        len += 1 + varint_len(l->table_id) + 2 + (l->before ? 2 : 0);
    tc_buf_append_u8(out, REQUEST_LOOKUPS);
    tc_buf_append_varint(out, len);
    if (l->table_id != 0) {
        tc_buf_append_u8(out, LOOKUP_TABLE_ID);
        tc_buf_append_varint(out, l->table_id);
        append_flag(out, LOOKUP_HAS_KEY);
        if (l->before)
            append_flag(out, LOOKUP_BEFORE);
    }
    tc_buf_append_u8(out, l->table_id != 0 ? LOOKUP_KEY : LOOKUP_TABLE);
    tc_buf_append_varint(out, l->bytes.len);
    tc_buf_append_slice(out, l->bytes);
    b->count++;
}

struct route_lookup route__batch_next(struct tc_reader *at) {
    struct route_lookup l = {0};
    (void)tc_reader_u8(at);
    struct tc_reader in = tc_reader(tc_reader_lenbytes(at));
    for (;;) {
        switch (tc_reader_u8(&in)) {
        case LOOKUP_TABLE_ID:
            l.table_id = tc_reader_varint(&in);
            break;
        case LOOKUP_HAS_KEY:
            (void)tc_reader_u8(&in);
            break;
        case LOOKUP_BEFORE:
            l.before = tc_reader_u8(&in) != 0;
            break;
        default: /* the name or key, which is always the last field */
            l.bytes = tc_reader_lenbytes(&in);
            TC_ASSERT(tc_reader_at_end(&in));
            return l;
        }
    }
}
