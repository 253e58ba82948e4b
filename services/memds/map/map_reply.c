/* Builds the response to a lookup request. It is packed by hand, because records are stored packed
 * and unpacking them would cost more than the lookup. */
#include "base/assert.h"
#include "memds/map/map_private.h"

enum {
    REPLY_RESULTS = 1, /* field numbers of LookupReply and LookupResult */
    RESULT_ERR = 1,
    RESULT_TABLE = 2,
    RESULT_PARTITION = 3,
    RESULT_SAME = 4,
    WRITTEN_BITS = 10,
};

/* A cache of the records that the reply already contains. If two records share a slot, one is
 * evicted and written again. */
struct written {
    const uint8_t *record;
    size_t at; /* 1-based index of the result that contains it */
};

static uint64_t zigzag(tc_err err) {
    const int64_t v = err;
    return v < 0 ? ((uint64_t)-v << 1) - 1 : (uint64_t)v << 1;
}

/* body is a scratch buffer. */
static void append_result(struct map *m, const struct map__match *match, size_t same,
                          struct tc_buf *body, struct tc_buf *out) {
    tc_buf_clear(body);
    if (same) {
        map__append_varint(body, RESULT_SAME, same);
    } else {
        const struct map_found f = map__unpack(m, match);
        map__append_varint(body, RESULT_ERR, zigzag(f.err));
        map__append_bytes(body, RESULT_TABLE, f.table);
        map__append_bytes(body, RESULT_PARTITION, f.partition);
    }
    map__append_bytes(out, REPLY_RESULTS, tc_buf_slice(body));
}

/* Return the index of an earlier result with the same single record. If there is none, remember
 * `at` for it and return 0. */
static size_t written_at(struct written *written, const struct map__match *f, size_t at) {
    if (f->err != TC_OK || (f->table.len > 0) == (f->partition.key.len > 0))
        return 0;
    const uint8_t *record = f->table.len > 0 ? f->table.data : f->partition.key.data;
    struct written *w = &written[map__slot_of(record, WRITTEN_BITS)];
    if (w->record == record)
        return w->at;
    *w = (struct written){record, at};
    return 0;
}

tc_err map_append_reply(struct map *m, const Tercet__Pb__LookupRequest *request, uint64_t now_ns,
                        struct tc_buf *out) {
    struct written written[1 << WRITTEN_BITS];
    struct map__ends ends = {0};
    struct tc_buf body = {0};
    if (request->n_lookups > MAP_LOOKUPS_MAX)
        return TC_EINVAL;
    if (request->once)
        memset(written, 0, sizeof written);
    for (size_t i = 0; i < request->n_lookups; i++) {
        const struct map__match f = map__find(m, &ends, request->lookups[i], now_ns);
        append_result(m, &f, request->once ? written_at(written, &f, i + 1) : 0, &body, out);
    }
    tc_buf_deinit(&body);
    return TC_OK;
}
