/* Searches the partitions of a key range concurrently, and merges their hits.
 *
 * Invariant: each key of the range has been searched, or is in exactly one span that waits or is in
 * flight. Only a reply removes keys from a span, and only those that its partition has searched.
 * Cached routes merely suggest where to divide spans, so splits and merges cannot hide a key. */
#include "router/exec/search/exec_search.h"

#include "base/alloc.h"
#include "base/bytes.h"
#include "base/minmax.h"
#include "core/key/key.h"
#include "proto/checksum.h"

#include <math.h>

enum {
    CALLS_MAX = 64,
    CALLS_BYTES_MAX = 64 << 20, /* the expected size of the requests and replies in flight */
};

struct search_span {
    struct search_span *next;
    struct tc_buf start;
    struct tc_buf end;   /* exclusive; empty: unbounded */
    bool is_at_boundary; /* another partition of the range ends at `start` */
    bool continues;      /* a partition has searched up to `start`, and ran out of time */
    bool is_probing;     /* the call searches no keys, and only makes the route known */
    struct route_call call;
};

/* ---- spans */

static void push_span(struct exec_search *s, struct search_span *span) {
    span->next = s->waiting;
    s->waiting = span;
}

static struct search_span *pop_span(struct exec_search *s) {
    struct search_span *span = s->waiting;
    s->waiting = span->next;
    return span;
}

static void free_span(struct search_span *span) {
    tc_buf_deinit(&span->start);
    tc_buf_deinit(&span->end);
    free(span);
}

/* Return true if the span has keys on both sides of the bound. */
static bool is_inside(const struct search_span *span, struct tc_slice bound) {
    return tc_slice_cmp(bound, tc_buf_slice(&span->start)) > 0 &&
           (span->end.len == 0 || tc_slice_cmp(bound, tc_buf_slice(&span->end)) < 0);
}

static uint64_t hash_of(const struct tc_buf *key) {
    uint64_t hash = 0;
    for (size_t i = 0; i < sizeof hash; i++)
        hash = hash << 8 | (i < key->len ? key->data[i] : 0);
    return hash;
}

static uint64_t middle_hash(const struct search_span *span) {
    return hash_of(&span->start) / 2 + (span->end.len > 0 ? hash_of(&span->end) : UINT64_MAX) / 2;
}

/* Leave the keys after the span's first partition to another call.
 *
 * Without cached routes, that would have to wait for the reply. A span of hashes is halved instead,
 * which doubles the calls with each round trip. The keys of one HASH value have no known middle, so
 * a probe finds their next partition. */
static void divide_span(struct exec_search *s, struct search_span *span) {
    struct tc_buf bound = {0};
    const bool is_cached = route_partition_end(s->op->exec->route, s->index.def->table_id,
                                               tc_buf_slice(&span->start), &bound);
    const bool explores =
        !is_cached && span->is_at_boundary && s->waiting == NULL && s->running < s->running_max;
    span->is_probing = explores && s->prefix.len > 0 && !span->is_probing;
    if (explores && s->prefix.len == 0)
        tc_buf_append_u64be(&bound, middle_hash(span));
    if (!is_inside(span, tc_buf_slice(&bound))) {
        tc_buf_deinit(&bound);
        return;
    }
    struct search_span *rest = tc_calloc(1, sizeof *rest);
    tc_buf_set(&rest->start, tc_buf_slice(&bound));
    rest->end = span->end;
    rest->is_at_boundary = is_cached;
    span->end = bound;
    push_span(s, rest);
}

/* Return how many calls may be in flight if hits have this size. A test cluster decides its faults
 * in the order of the calls, and waits for the index before the first one. */
static size_t calls_allowed(const struct exec_search *s, size_t hit_bytes) {
    const size_t reply_bytes = min_u64(s->hits.limit * hit_bytes, INDEX_SEARCH_BYTES_MAX);
    return s->op->exec->is_test
               ? 1
               : min_u64(CALLS_BYTES_MAX / (s->request_bytes + reply_bytes), CALLS_MAX);
}

/* ---- replies */

/* Items and vector elements are checked when they are rendered, since most hits never are. */
static bool is_valid_reply(const struct exec_search *s, const struct search_span *span,
                           const Tercet__Pb__RangeReply *reply, struct tc_slice partition_end) {
    const struct tc_slice start = tc_buf_slice(&span->start),
                          position = proto_slice(reply->position);
    const size_t vector_bytes = s->request.wants_vectors ? s->in->vector.len : 0;
    if (reply->n_hits > s->hits.limit || reply->scanned > 0)
        return false;
    for (size_t i = 0; i < reply->n_hits; i++) {
        const Tercet__Pb__SearchHit *hit = reply->hits[i];
        if (!isfinite(hit->distance) || (i > 0 && hit->distance < reply->hits[i - 1]->distance) ||
            !key_in_range(proto_slice(hit->key), start, tc_buf_slice(&span->end)) ||
            hit->vector.len != (hit->item.len > 0 ? vector_bytes : 0))
            return false;
    }
    return !reply->more || (tc_slice_cmp(position, start) > 0 &&
                            (partition_end.len == 0 || tc_slice_cmp(position, partition_end) <= 0));
}

/* The reply is verified again after the copy, so that its checksum overlaps with the new one. */
static tc_err merge_hits(struct exec_search *s, const Tercet__Pb__RangeReply *reply) {
    if (reply->n_hits == 0 || reply->hits[0]->distance > vector_hits_cutoff(&s->hits))
        return TC_OK;
    if (!proto_checksum_verify(&s->merged.base))
        return TC_ECORRUPT;
    for (size_t i = 0; i < reply->n_hits; i++)
        vector_hits_add(&s->hits, reply->hits[i]);
    s->merged.hits = s->hits.at;
    s->merged.n_hits = s->hits.count;
    proto_checksum_clear(&s->merged.base);
    proto_checksum_set(&s->merged.base);
    return proto_checksum_verify(&reply->base) ? TC_OK : TC_ECORRUPT;
}

static tc_err reserve_hits(struct exec_search *s) {
    if (s->hits.bytes <= s->reserved_bytes)
        return TC_OK;
    if (!http_response_reserve(s->op->req->http, s->hits.bytes - s->reserved_bytes))
        return TC_ENOMEM;
    s->reserved_bytes = s->hits.bytes;
    return TC_OK;
}

/* The first calls expect the largest items. Each reply allows one more call if hits are smaller. */
static tc_err add_reply(struct exec_search *s, const Tercet__Pb__RangeReply *reply) {
    s->replies++;
    s->examined_bytes += reply->bytes;
    for (size_t i = 0; i < reply->n_hits; i++)
        s->hit_bytes_max =
            max_u64(s->hit_bytes_max, reply->hits[i]->item.len + reply->hits[i]->vector.len);
    s->running_max = min_u64(s->running_max + 1, calls_allowed(s, s->hit_bytes_max));
    TC_TRY(merge_hits(s, reply));
    return reserve_hits(s);
}

static void send_and_release(struct exec_search *s);

static void span_done(struct route_call *c, tc_err err, const ProtobufCMessage *message,
                      const Tercet__Pb__Partition *partition) {
    struct exec_search *s = c->user;
    struct search_span *span = TC_CONTAINER(c, struct search_span, call);
    const Tercet__Pb__RangeReply *reply = (const Tercet__Pb__RangeReply *)message;
    if (err == TC_OK && !is_valid_reply(s, span, reply, proto_slice(partition->end)))
        err = TC_ECORRUPT;
    const struct tc_slice reached =
        err == TC_OK ? proto_slice(reply->more ? reply->position : partition->end) : TC_SLICE_EMPTY;
    pthread_mutex_lock(&s->lock);
    s->running--;
    if (s->err == TC_OK)
        s->err = err == TC_OK ? add_reply(s, reply) : err;
    if (span->is_probing) {
        push_span(s, span);
    } else if (is_inside(span, reached)) {
        tc_buf_set(&span->start, reached);
        span->is_at_boundary = !reply->more;
        span->continues = reply->more;
        push_span(s, span);
    } else {
        free_span(span);
    }
    pthread_mutex_unlock(&s->lock);
    send_and_release(s);
}

/* ---- requests */

static void send_span(struct exec_search *s, struct search_span *span) {
    const struct exec_op *op = s->op;
    Tercet__Pb__RangeRequest *r = &span->call.request.range;
    span->call = (struct route_call){
        .kind = ROUTE_RANGE,
        .table_id = s->index.def->table_id,
        .key = tc_buf_slice(&span->start),
        .any_replica = !route_wrote_recently(op->exec->route, op->table->descriptor->table_id),
        .deadline_ns = op->deadline_ns,
        .done = span_done,
        .user = s,
    };
    tercet__pb__range_request__init(r);
    r->start = exec__pb(&span->start);
    r->end = exec__pb(span->is_probing ? &span->start : &span->end);
    r->limit = (uint32_t)s->hits.limit;
    r->projection = exec__pb(&op->programs.projection);
    r->accepts_position = true;
    r->search = &s->request;
    r->continues = span->continues;
    exec__route_call(op, &span->call);
}

/* The caller is a holder, and must not use `s` afterwards. The last holder responds. */
static void send_and_release(struct exec_search *s) {
    pthread_mutex_lock(&s->lock);
    while (s->err == TC_OK && s->waiting != NULL && s->running < s->running_max) {
        struct search_span *span = pop_span(s);
        s->running++;
        s->holders++;
        divide_span(s, span);
        pthread_mutex_unlock(&s->lock);
        send_span(s, span);
        pthread_mutex_lock(&s->lock);
    }
    const bool is_last = --s->holders == 0;
    pthread_mutex_unlock(&s->lock);
    if (!is_last)
        return;
    TC_ASSERT(s->waiting == NULL || s->err != TC_OK);
    while (s->waiting != NULL)
        free_span(pop_span(s));
    exec__search_respond(s);
}

void exec__search_run(struct exec_search *s) {
    struct search_span *whole = tc_calloc(1, sizeof *whole);
    tc_buf_set(&whole->start, tc_buf_slice(&s->prefix));
    key_append_prefix_end(&whole->end, tc_buf_slice(&s->prefix));
    push_span(s, whole);
    s->request_bytes =
        tercet__pb__vector_search__get_packed_size(&s->request) + s->op->programs.projection.len;
    s->running_max = calls_allowed(s, ITEM_BYTES_MAX);
    s->holders = 1;
    send_and_release(s);
}
