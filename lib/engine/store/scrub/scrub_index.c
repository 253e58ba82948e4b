/* Computes checksums of the rows that a global index should have and of those that it has. The
 * checksums add up across groups, and cover a row's key and attributes but not its version. */
#include "base/assert.h"
#include "core/index/index.h"
#include "core/index/index_aux.h"
#include "engine/store/group/group.h"
#include "engine/store/replica/reading.h"
#include "engine/store/replica/schema.h"
#include "engine/store/replica/span.h"
#include "engine/store/request/park.h"
#include "engine/store/request/respond.h"
#include "proto/bytes.h"

#include <stdlib.h>

enum {
    LOOKS_MAX = 2000, /* items or rows per page */
    BYTES_MAX = 4 << 20,
    VECTOR_BYTES_MAX = 512 << 10, /* converting numbers is far slower than hashing them */
    KEYS_MAX = 2000,              /* listed keys of the requested bucket */
};

struct sums {
    uint64_t sums[BTREE_BUCKET_COUNT];
    uint64_t rows;
    uint32_t bucket; /* 1 + the bucket whose keys are listed; 0: none */
    struct tc_buf keys;
    ProtobufCBinaryData at[KEYS_MAX]; /* only the lengths are set until packing */
    uint64_t hashes[KEYS_MAX];
    size_t count;
};

static void add_row(struct sums *s, struct tc_slice key, struct tc_slice row) {
    struct btree_item_hash h = btree_item_hash(key, row);
    s->sums[h.bucket] += h.lo;
    s->rows++;
    if (s->bucket != h.bucket + 1 || s->count == KEYS_MAX)
        return;
    s->at[s->count].len = key.len;
    s->hashes[s->count++] = h.lo;
    tc_buf_append_slice(&s->keys, key);
}

/* Add the index row that should be derived from a table item. */
static void add_item(struct sums *s, const struct index_schema *schema, const struct index_def *def,
                     struct tc_slice key, struct tc_slice item) {
    struct tc_buf row_key = {0}, row = {0};
    if (index_row_key(schema, def, item, key, &row_key)) {
        index_row_item(schema, def, item, &row);
        add_row(s, tc_buf_slice(&row_key), tc_buf_slice(&row));
    }
    tc_buf_deinit(&row_key);
    tc_buf_deinit(&row);
}

static void add_stored(struct sums *s, struct tc_slice key, struct tc_slice stored) {
    struct tc_buf row = {0};
    if (!index_version_is_tombstone(stored)) {
        index_version_strip(stored, &row);
        add_row(s, key, tc_buf_slice(&row));
    }
    tc_buf_deinit(&row);
}

/* Scan one page. ret_next gets the last key if more rows may follow. */
static tc_err scan_page(struct replica *r, const struct index_def *def, struct tc_slice after,
                        struct sums *s, struct tc_buf *ret_next) {
    struct lsm_cursor c;
    struct store_span span = {.after = after};
    struct tc_slice value;
    const uint64_t bytes_max = def && index_is_vector(def) ? VECTOR_BYTES_MAX : BYTES_MAX;
    uint64_t bytes = 0;
    lsm_cursor_init(&c, r->tree);
    tc_err err = store__span_first(&span, &c);
    for (int looks = 0; err == TC_OK; looks++) {
        err = lsm_cursor_value(&c, &value);
        if (err != TC_OK)
            break;
        if (def)
            add_item(s, r->data.schema, def, tc_buf_slice(&c.key), value);
        else
            add_stored(s, tc_buf_slice(&c.key), value);
        bytes += value.len;
        tc_buf_clear(ret_next);
        tc_buf_append_slice(ret_next, tc_buf_slice(&c.key));
        if (looks + 1 >= LOOKS_MAX || bytes >= bytes_max)
            break;
        err = store__span_next(&span, &c);
    }
    lsm_cursor_deinit(&c);
    store__span_deinit(&span);
    return store__span_end_page(err, ret_next);
}

static Tercet__Pb__ScrubIndexReply reply_of(const struct replica *r, struct sums *s,
                                            const struct tc_buf *next) {
    Tercet__Pb__ScrubIndexReply reply = TERCET__PB__SCRUB_INDEX_REPLY__INIT;
    uint8_t *key = s->keys.data;
    for (size_t i = 0; i < s->count; key += s->at[i++].len)
        s->at[i].data = key;
    reply.sums = s->sums;
    reply.n_sums = BTREE_BUCKET_COUNT;
    reply.rows = s->rows;
    reply.outbox_count = r->data.aux.outbox_count;
    reply.next = proto_bytes(tc_buf_slice(next));
    reply.index = r->data.applied.index;
    reply.keys = s->at;
    reply.n_keys = s->count;
    reply.hashes = s->hashes;
    reply.n_hashes = s->count;
    reply.table = r->data.schema->kind == INDEX_TABLE;
    return reply;
}

static tc_err admit_index_scrub(struct replica *r, const Tercet__Pb__ScrubIndexRequest *req,
                                const struct index_def **ret_def) {
    if (r == NULL)
        return TC_ENOTFOUND;
    if (store__group_may_read(r) != TC_OK || r->group.seal || r->status.seal_index)
        return TC_EBUSY;
    if (r->data.schema == NULL || req->bucket > BTREE_BUCKET_COUNT || req->id > UINT8_MAX)
        return TC_EINVAL;
    *ret_def = NULL;
    if (r->data.schema->kind == INDEX_GLOBAL)
        return TC_OK;
    *ret_def = index_schema_find(r->data.schema, (uint8_t)req->id);
    return *ret_def && (*ret_def)->global ? TC_OK : TC_EINVAL;
}

static void serve_index_scrub(struct store *s, uint64_t token, void *request) {
    const Tercet__Pb__ScrubIndexRequest *req = request;
    struct replica *r = store__find(s, req->group_id);
    const struct index_def *def;
    tc_err err = admit_index_scrub(r, req, &def);
    if (err != TC_OK) {
        store__respond_scan(s, token, r, err, NULL);
        return;
    }
    struct sums *sums = calloc(1, sizeof *sums);
    TC_ASSERT(sums != NULL);
    struct tc_buf next = {0};
    sums->bucket = req->bucket;
    store__request_read_ahead(s, STORE_AHEAD_PAGES);
    err = scan_page(r, def, proto_slice(req->after), sums, &next);
    Tercet__Pb__ScrubIndexReply reply = reply_of(r, sums, &next);
    store__respond_scan(s, token, r, err, &reply.base);
    tc_buf_deinit(&next);
    tc_buf_deinit(&sums->keys);
    free(sums);
}

void store_scrub_index(struct store *s, uint64_t token, const Tercet__Pb__ScrubIndexRequest *req) {
    store__request_run(s, req->group_id, token, serve_index_scrub, &req->base);
}
