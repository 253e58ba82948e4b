#include "engine/store/scrub/scrub.h"

#include "base/assert.h"
#include "base/crc32c.h"
#include "base/mutant.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/replica/reading.h"
#include "engine/store/replica/replica.h"
#include "engine/store/request/park.h"
#include "engine/store/request/respond.h"
#include "engine/store/runtime/runtime.h"

#include <stdlib.h>

enum {
    VERIFY_PAGES_PER_STEP = 64,
    BAD_PAGES_MAX = 64,          /* listed individually; further ones are only counted */
    BUCKET_ROW_BYTES = 128,      /* what visiting a row costs, besides hashing it */
    BUCKET_KEYS_MAX = 100000,    /* per response */
    BUCKET_KEY_BYTES = 24 << 20, /* of those keys, so that the response fits in one message */
    PAGE_ROWS_MAX = 1024,
    PAGE_BYTES = 256 << 10, /* the row that exceeds this is the last of its page */
};

/* ---- scrub markers */

enum {
    SUM_COUNT = 2 * BTREE_BUCKET_COUNT,
    KEPT_SUM_BYTES = 10,
};

/* Store only the nonzero checksums, because most groups have items in few buckets. */
static void keep_sums(struct scrub_mark *mark, const struct btree_sums *sums) {
    size_t count = 0;
    for (size_t i = 0; i < SUM_COUNT; i++)
        count += sums->sum[i] != 0;
    free(mark->sums);
    mark->sums = malloc(count * KEPT_SUM_BYTES + 1);
    TC_ASSERT(mark->sums != NULL);
    mark->sum_count = count;
    uint8_t *to = mark->sums;
    for (size_t i = 0; i < SUM_COUNT; i++) {
        uint16_t at = (uint16_t)i;
        if (sums->sum[i] == 0)
            continue;
        memcpy(to, &at, sizeof at);
        memcpy(to + sizeof at, &sums->sum[i], sizeof sums->sum[i]);
        to += KEPT_SUM_BYTES;
    }
}

static void kept_sums(const struct scrub_mark *mark, struct btree_sums *ret_sums) {
    memset(ret_sums, 0, sizeof *ret_sums);
    const uint8_t *from = mark->sums;
    for (size_t n = 0; n < mark->sum_count; n++, from += KEPT_SUM_BYTES) {
        uint16_t i = 0;
        memcpy(&i, from, sizeof i);
        memcpy(&ret_sums->sum[i], from + sizeof i, sizeof ret_sums->sum[i]);
    }
}

void store__scrub_free(struct replica *r) {
    for (size_t i = 0; r->scrub.marks && i < STORE_SCRUB_MARKS_MAX; i++)
        free(r->scrub.marks[i].sums);
    free(r->scrub.marks);
    r->scrub.marks = NULL;
}

tc_err store__scrub_remember(struct replica *r, const struct paxos_entry *e) {
    TC_TRY(lsm_reload(r->tree));
    if (r->scrub.marks == NULL)
        r->scrub.marks = calloc(STORE_SCRUB_MARKS_MAX, sizeof *r->scrub.marks);
    TC_ASSERT(r->scrub.marks != NULL);
    struct scrub_mark *mark = &r->scrub.marks[r->scrub.mark_next++ % STORE_SCRUB_MARKS_MAX];
    mark->index = e->index;
    mark->chain = e->chain;
    mark->item_count = lsm_stats(r->tree).item_count;
    struct btree_sums sums;
    lsm_sums(r->tree, &sums);
    keep_sums(mark, &sums);
    return TC_OK;
}

static tc_err propose_marker(struct replica *r, uint64_t *ret_index) {
    struct tc_buf body = {0};
    entry_scrub_encode(store__hybrid_time_next(r), &body);
    struct tc_blob *blob = tc_blob_dup(tc_buf_slice(&body));
    tc_err err =
        store__group_propose(r, PAXOS_SCRUB, blob, tc_crc32c(0, blob->data, blob->len), ret_index);
    tc_blob_unref(blob);
    tc_buf_deinit(&body);
    return err;
}

void store_scrub_mark(struct store *s, uint64_t token, uint64_t group_id, bool unhurried) {
    struct replica *r = store__find(s, group_id);
    if (r == NULL || r->data.waits.count >= STORE_WAITING_COUNT_MAX) {
        store__reply(s, token, r ? TC_EBUSY : TC_ENOTFOUND, NULL);
        return;
    }
    uint64_t index = 0;
    tc_err err = propose_marker(r, &index);
    r->archive.unhurried_index = unhurried ? index : 0;
    if (err == TC_OK)
        store__defer_scrub_response(r, token, index);
    else
        store__reply(s, token, err, NULL);
}

/* Return true if the leader's generation has only elections and configurations in the log. */
static bool is_generation_undated(const struct replica *r) {
    const uint64_t generation = paxos_ballot_generation(r->status.ballot);
    for (uint64_t at = r->status.last.index; generation > 0 && at > r->status.base.index; at--) {
        const struct paxos_entry *e = paxos_entry_at(r->paxos, at);
        if (e->type != PAXOS_LEAD && e->type != PAXOS_CONF)
            return paxos_ballot_generation(e->ballot) < generation;
    }
    return paxos_ballot_generation(r->status.base.ballot) < generation;
}

void store__scrub_mark_recovery(struct replica *r) {
    uint64_t index = 0;
    if (!r->store->options.archive_required || !store__group_leads(r) || r->status.seal_index ||
        !is_generation_undated(r))
        return;
    const bool has_proposals = store__group_next_index(r) > r->status.last.index + 1;
    if (!has_proposals && store__hybrid_time_allows(r, PAXOS_SCRUB))
        TC_IGNORE(propose_marker(r, &index)); /* the next tick retries */
}

static const struct scrub_mark *find_mark(const struct replica *r, uint64_t index) {
    for (size_t i = 0; r->scrub.marks && i < STORE_SCRUB_MARKS_MAX; i++)
        if (r->scrub.marks[i].index == index)
            return &r->scrub.marks[i];
    return NULL;
}

tc_err store_scrub_vector(struct store *s, uint64_t group_id, uint64_t index, struct tc_buf *out) {
    struct replica *r = store__find(s, group_id);
    if (r == NULL || index == 0)
        return TC_ENOTFOUND;
    const struct scrub_mark *mark = find_mark(r, index);
    if (mark == NULL)
        return r->data.applied.index < index ? TC_EBUSY : TC_ENOTFOUND;
    Tercet__Pb__ScrubVectorReply reply = TERCET__PB__SCRUB_VECTOR_REPLY__INIT;
    struct btree_sums sums;
    kept_sums(mark, &sums);
    if (TC_MUTANT("scrub-at-different-indexes") &&
        lsm_reload(r->tree) == TC_OK) /* mutant: use the current state */
        lsm_sums(r->tree, &sums);
    reply.sums = (uint64_t *)(uintptr_t)sums.sum;
    reply.n_sums = (size_t)2 * BTREE_BUCKET_COUNT;
    reply.item_count = mark->item_count;
    reply.chain = mark->chain;
    proto_append(out, &reply.base);
    return TC_OK;
}

/* ---- pages */

struct pages_job {
    struct store_job job;
    uint64_t token;
    struct lsm_verify *verify;
    Tercet__Pb__ScrubPagesReply reply;
    tc_err err;
};

static ProtobufCBinaryData dup_bytes(struct tc_slice s) {
    ProtobufCBinaryData copy = {.len = s.len, .data = malloc(s.len ? s.len : 1)};
    TC_ASSERT(copy.data != NULL);
    if (s.len)
        memcpy(copy.data, s.data, s.len);
    return copy;
}

static void note_bad(void *user, const struct btree_damage *bad) {
    Tercet__Pb__ScrubPagesReply *reply = user;
    if (reply->n_bad >= BAD_PAGES_MAX)
        return;
    if (reply->bad == NULL)
        reply->bad = calloc(BAD_PAGES_MAX, sizeof(Tercet__Pb__BadPage *));
    Tercet__Pb__BadPage *page = calloc(1, sizeof *page);
    TC_ASSERT(page != NULL && reply->bad != NULL);
    tercet__pb__bad_page__init(page);
    page->page = bad->page;
    page->start = dup_bytes(tc_buf_slice(&bad->start));
    page->end = dup_bytes(tc_buf_slice(&bad->end));
    page->what = strdup(bad->what);
    reply->bad[reply->n_bad++] = page;
}

static void pages_run(struct store_job *j) {
    struct pages_job *p = TC_CONTAINER(j, struct pages_job, job);
    p->err = lsm_verify_step(p->verify, VERIFY_PAGES_PER_STEP, note_bad, &p->reply);
}

static void free_bad(Tercet__Pb__ScrubPagesReply *reply) {
    for (size_t i = 0; i < reply->n_bad; i++) {
        free(reply->bad[i]->start.data);
        free(reply->bad[i]->end.data);
        free(reply->bad[i]->what);
        free(reply->bad[i]);
    }
    free(reply->bad);
}

static void notice_bad(const struct replica *r, const Tercet__Pb__ScrubPagesReply *reply) {
    for (size_t i = 0; i < reply->n_bad; i++) {
        const Tercet__Pb__BadPage *page = reply->bad[i];
        const struct btree_damage bad = {
            .page = page->page,
            .what = page->what,
            .start = {.data = page->start.data, .len = page->start.len},
            .end = {.data = page->end.data, .len = page->end.len},
        };
        store__replica_notice(r, "the page scrub found a damaged page", &bad);
    }
}

/* Verify in small steps with pauses, to leave the disk and the worker to client traffic. */
static void pages_done(struct store *s, struct store_job *j) {
    struct pages_job *p = TC_CONTAINER(j, struct pages_job, job);
    if (p->err == TC_OK && !j->cancelled && j->r->state == REPLICA_OK &&
        !j->r->data.delete_pending) {
        store__job_add_slow(s, j->r, j);
        return;
    }
    struct btree_verify_result result = lsm_verify_result(p->verify);
    lsm_verify_end(j->r->tree, p->verify);
    p->reply.pages = result.page_count;
    tc_err err = p->err == TC_EEND ? TC_OK : p->err == TC_OK ? TC_EBUSY : p->err;
    if (j->cancelled)
        err = TC_ECLOSED;
    if (err == TC_OK && result.bad_count == 0 && !result.sums_equal)
        err = TC_ECORRUPT;
    store__reply(s, p->token, err, &p->reply.base);
    notice_bad(j->r, &p->reply);
    if (result.bad_count > 0 || err == TC_ECORRUPT || err == TC_EKEY)
        store__replica_read_failed(j->r, err, "the page scrub found damage");
    free_bad(&p->reply);
    free(p);
}

static void serve_pages(struct store *s, uint64_t token, void *request) {
    const Tercet__Pb__ScrubPagesRequest *req = request;
    struct replica *r = store__find(s, req->group_id);
    struct lsm_verify *verify = NULL;
    tc_err err = r == NULL ? TC_ENOTFOUND : r->state != REPLICA_OK ? TC_EBUSY : TC_OK;
    if (err == TC_OK)
        err = lsm_verify_begin(r->tree, &verify);
    if (err != TC_OK) {
        if (!store__request_parks(s))
            store__reply(s, token, err, NULL);
        return;
    }
    struct pages_job *p = calloc(1, sizeof *p);
    TC_ASSERT(p != NULL);
    p->job.run = pages_run;
    p->job.done = pages_done;
    p->token = token;
    p->verify = verify;
    tercet__pb__scrub_pages_reply__init(&p->reply);
    store__job_add(s, r, &p->job);
}

void store_scrub_pages(struct store *s, uint64_t token, uint64_t group_id) {
    Tercet__Pb__ScrubPagesRequest req = TERCET__PB__SCRUB_PAGES_REQUEST__INIT;
    req.group_id = group_id;
    store__request_run(s, group_id, token, serve_pages, &req.base);
}

/* ---- bucket */

/* The keys of one bucket are spread over the whole replica, which is scanned in slices. */
struct bucket_scan {
    uint64_t group_id;
    uint32_t bucket;
    struct tc_buf after;
    struct tc_buf keys;   /* length-prefixed keys */
    struct tc_buf hashes; /* u64 each */
    size_t count;
};

static void drop_bucket_scan(void *state) {
    struct bucket_scan *b = state;
    tc_buf_deinit(&b->after);
    tc_buf_deinit(&b->keys);
    tc_buf_deinit(&b->hashes);
    free(b);
}

/* The bucket depends on the key alone, so most values need not be read. */
static tc_err visit_row(struct bucket_scan *b, struct lsm_cursor *c, uint64_t *bytes) {
    struct tc_slice key = tc_buf_slice(&c->key), value = TC_SLICE_EMPTY;
    if (btree_item_hash(key, value).bucket == b->bucket && b->count < BUCKET_KEYS_MAX &&
        b->keys.len < BUCKET_KEY_BYTES) {
        TC_TRY(lsm_cursor_value(c, &value));
        const struct btree_item_hash hash = btree_item_hash(key, value);
        b->count++;
        tc_buf_append_u32(&b->keys, (uint32_t)key.len);
        tc_buf_append_slice(&b->keys, key);
        tc_buf_append(&b->hashes, &hash.lo, sizeof hash.lo);
    }
    tc_buf_clear(&b->after);
    tc_buf_append_slice(&b->after, key);
    *bytes += BUCKET_ROW_BYTES + value.len;
    return TC_OK;
}

/* Returns TC_EPENDING at the end of a slice, and TC_OK at the end of the rows. */
static tc_err scan_bucket(struct replica *r, struct bucket_scan *b) {
    struct store *s = r->store;
    struct lsm_cursor c;
    uint64_t bytes = 0;
    lsm_cursor_init(&c, r->tree);
    tc_err err = lsm_cursor_seek(&c, b->after.len ? BTREE_GT : BTREE_GE, tc_buf_slice(&b->after));
    while (err == TC_OK && (err = visit_row(b, &c, &bytes)) == TC_OK) {
        bool pauses = bytes >= s->options.slice_bytes && s->options.readers > 0;
        err = pauses ? TC_EPENDING : lsm_cursor_next(&c);
    }
    lsm_cursor_deinit(&c);
    if (bytes > 0) {
        store__request_progress(s);
        store__request_extend(s);
    }
    return err == TC_EEND ? TC_OK : err;
}

static void respond_bucket(struct replica *r, uint64_t token, const struct bucket_scan *b) {
    Tercet__Pb__ScrubBucketReply reply = TERCET__PB__SCRUB_BUCKET_REPLY__INIT;
    reply.index = r->data.applied.index;
    reply.n_keys = reply.n_hashes = b->count;
    reply.hashes = (uint64_t *)(void *)b->hashes.data;
    reply.keys = calloc(b->count + 1, sizeof *reply.keys);
    TC_ASSERT(reply.keys != NULL);
    size_t at = 0;
    for (size_t i = 0; i < b->count; i++) {
        uint32_t len = 0;
        memcpy(&len, b->keys.data + at, sizeof len);
        reply.keys[i] = (ProtobufCBinaryData){.len = len, .data = b->keys.data + at + sizeof len};
        at += sizeof len + len;
    }
    store__reply(r->store, token, TC_OK, &reply.base);
    free(reply.keys);
}

static void serve_bucket(struct store *s, uint64_t token, void *state) {
    struct bucket_scan *b = state;
    struct replica *r = store__find(s, b->group_id);
    tc_err err = r == NULL || r->state != REPLICA_OK ? TC_ENOTFOUND : TC_OK;
    store__request_read_ahead(s, STORE_AHEAD_PAGES);
    if (err == TC_OK)
        err = b->bucket < BTREE_BUCKET_COUNT ? scan_bucket(r, b) : TC_EINVAL;
    if (err == TC_OK)
        respond_bucket(r, token, b);
    else if (err == TC_EPENDING && store__request_may_park(s))
        store__request_continue_take(
            s,
            (struct store_continuation){.run = serve_bucket, .drop = drop_bucket_scan, .state = b});
    else
        store__reply(s, token, err == TC_EPENDING ? TC_EBUSY : err, NULL);
}

void store_scrub_bucket(struct store *s, uint64_t token,
                        const Tercet__Pb__ScrubBucketRequest *req) {
    struct bucket_scan *b = malloc(sizeof *b);
    TC_ASSERT(b != NULL);
    *b = (struct bucket_scan){.group_id = req->group_id, .bucket = req->bucket};
    struct store_continuation first = {.run = serve_bucket, .drop = drop_bucket_scan, .state = b};
    store__request_run_take(s, req->group_id, token, first);
}

/* ---- rows */

struct row_page {
    ProtobufCBinaryData keys[PAGE_ROWS_MAX];
    ProtobufCBinaryData values[PAGE_ROWS_MAX];
    size_t count;
};

static tc_err read_rows(struct replica *r, struct tc_slice after, struct row_page *page) {
    struct lsm_cursor c;
    struct tc_slice value;
    size_t bytes = 0;
    lsm_cursor_init(&c, r->tree);
    tc_err err = lsm_cursor_seek(&c, after.len > 0 ? BTREE_GT : BTREE_GE, after);
    while (err == TC_OK && page->count < PAGE_ROWS_MAX && bytes < PAGE_BYTES &&
           (err = lsm_cursor_value(&c, &value)) == TC_OK) {
        page->keys[page->count] = dup_bytes(tc_buf_slice(&c.key));
        page->values[page->count++] = dup_bytes(value);
        bytes += c.key.len + value.len;
        err = lsm_cursor_next(&c);
    }
    lsm_cursor_deinit(&c);
    return err == TC_EEND || (err == TC_EPENDING && page->count > 0) ? TC_OK : err;
}

static void serve_rows(struct store *s, uint64_t token, void *request) {
    const Tercet__Pb__ScrubRowsRequest *req = request;
    struct replica *r = store__find(s, req->group_id);
    struct row_page *page = calloc(1, sizeof *page);
    TC_ASSERT(page != NULL);
    store__request_read_ahead(s, STORE_AHEAD_PAGES);
    tc_err err =
        r && r->state == REPLICA_OK ? read_rows(r, proto_slice(req->after), page) : TC_ENOTFOUND;
    Tercet__Pb__ScrubRowsReply reply = TERCET__PB__SCRUB_ROWS_REPLY__INIT;
    reply.n_keys = reply.n_values = page->count;
    reply.keys = page->keys;
    reply.values = page->values;
    store__respond_scan(s, token, r, err, &reply.base);
    for (size_t i = 0; i < page->count; i++) {
        free(page->keys[i].data);
        free(page->values[i].data);
    }
    free(page);
}

void store_scrub_rows(struct store *s, uint64_t token, const Tercet__Pb__ScrubRowsRequest *req) {
    store__request_run(s, req->group_id, token, serve_rows, &req->base);
}
