#include "restore/writer/writer.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/minmax.h"
#include "core/bucket/bucket.h"
#include "core/item/capacity.h"
#include "core/item/item.h"
#include "daemon/worker.h"
#include "proto/bytes.h"
#include "proto/checksum.h"

#include <pthread.h>
#include <time.h>

#define MS         UINT64_C(1000000)
#define POLL_NS    (10 * MS)
#define RETRY_NS   (50 * MS)
#define REFRESH_NS (500 * MS) /* minimum interval between queries of the nodes */
#define STUCK_NS   (20000 * MS)

enum {
    WINDOW_BYTES = 4 << 20,
    BURSTS_PER_S = 10,
};

struct slot {
    struct bulk_writer *writer;
    struct slot *next;   /* in writer.responses */
    struct bulk_put put; /* owns its request; NULL: the slot is free */
    uint64_t due_ns;     /* time of the next attempt; 0: a request is in flight */
    tc_err err;
    Tercet__Pb__ItemReply *reply;
};

struct bulk_writer {
    struct bulk_writer_config config;
    struct bulk_leaders leaders;
    struct bucket pace;
    struct slot slots[BULK_WINDOW_MAX];
    struct tc_map by_key; /* the slots in use */
    size_t bytes;
    bool misrouted;
    uint64_t refresh_due_ns;
    tc_err last_err;
    uint64_t failing_ns; /* time of the first retry since a put finished; 0: none */

    pthread_mutex_t lock; /* guards `responses` */
    pthread_cond_t responded;
    struct slot *responses;
};

struct bulk_writer *bulk_writer_new(const struct bulk_writer_config *config) {
    TC_ASSERT(config->window > 0 && config->window <= BULK_WINDOW_MAX);
    struct bulk_writer *w = tc_calloc(1, sizeof *w);
    w->config = *config;
    w->leaders = (struct bulk_leaders){.rpc = config->rpc, .table_id = config->table_id};
    uint64_t units = config->units_per_s ? config->units_per_s : UINT64_MAX;
    uint64_t rate_mu = min_u64(units, BUCKET_RATE_MU_MAX / CAPACITY_UNIT_MU) * CAPACITY_UNIT_MU;
    bucket_init(&w->pace,
                &(struct bucket_config){rate_mu, rate_mu / BURSTS_PER_S, BUCKET_RATE_MU_MAX},
                daemon_now_ns());
    pthread_condattr_t attr;
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&w->responded, &attr);
    pthread_condattr_destroy(&attr);
    pthread_mutex_init(&w->lock, NULL);
    return w;
}

void bulk_writer_free(struct bulk_writer *w) {
    bulk_leaders_deinit(&w->leaders);
    for (size_t i = 0; i < w->config.window; i++) {
        tercet__pb__item_request__free_unpacked(w->slots[i].put.request, NULL);
        tercet__pb__item_reply__free_unpacked(w->slots[i].reply, NULL);
    }
    tc_map_deinit(&w->by_key);
    pthread_cond_destroy(&w->responded);
    pthread_mutex_destroy(&w->lock);
    free(w);
}

/* ---- costs */

static size_t put_bytes(const struct bulk_put *put) {
    return put->request->item.len + put->request->condition.len;
}

static uint64_t item_units(const struct bulk_put *put) {
    const struct tc_slice item = proto_slice(put->request->item);
    return capacity_units(item.len ? item_size_bytes(item) : 0, CAPACITY_WRITE_BYTES);
}

uint64_t bulk_table_units(const struct bulk_put *put, const Tercet__Pb__ItemReply *reply) {
    return max_u64(item_units(put), capacity_units(reply->old_bytes, CAPACITY_WRITE_BYTES));
}

/* The units that are known only from the response. */
static uint64_t extra_units(const struct bulk_writer *w, const struct slot *s) {
    uint64_t units = bulk_table_units(&s->put, s->reply) - item_units(&s->put);
    if (w->config.index_units)
        units += w->config.index_units(w->config.user, s->reply);
    return units;
}

/* ---- one put */

/* Runs on an RPC thread. */
static void on_response(void *user, const struct rpc_reply *reply) {
    struct slot *s = user;
    struct bulk_writer *w = s->writer;
    Tercet__Pb__ItemReply *message =
        reply->from_peer
            ? proto_checksum_unpack(&tercet__pb__item_reply__descriptor, reply->payload)
            : NULL;
    pthread_mutex_lock(&w->lock);
    s->reply = message;
    s->err = reply->from_peer && message == NULL ? TC_EUNKNOWN : reply->err;
    s->next = w->responses;
    w->responses = s;
    pthread_cond_signal(&w->responded);
    pthread_mutex_unlock(&w->lock);
}

static void schedule_retry(struct bulk_writer *w, struct slot *s, tc_err err) {
    uint64_t now_ns = daemon_now_ns();
    TC_ASSERT(s->due_ns == 0);
    s->due_ns = now_ns + RETRY_NS;
    w->misrouted |=
        err != TC_ETHROTTLED && err != TC_EBUSY && err != TC_ECONFLICT && err != TC_EFULL;
    w->last_err = err;
    if (w->failing_ns == 0)
        w->failing_ns = now_ns;
}

static tc_err send_put(struct bulk_writer *w, struct slot *s) {
    if (!w->config.may_send(w->config.user))
        return TC_ECLOSED;
    s->due_ns = 0;
    tc_err err = bulk_leaders_send(&w->leaders, s->put.request, on_response, s);
    if (err != TC_OK)
        schedule_retry(w, s, err);
    return TC_OK;
}

static tc_err finish_put(struct bulk_writer *w, struct slot *s, tc_err result) {
    TC_TRY(w->config.done(w->config.user, &s->put, result, s->reply));
    bucket_debit(&w->pace, extra_units(w, s) * CAPACITY_UNIT_MU, daemon_now_ns());
    (void)tc_map_del(&w->by_key, proto_slice(s->put.request->key));
    TC_ASSERT(w->by_key.count < w->config.window && s->due_ns == 0);
    w->bytes -= put_bytes(&s->put);
    w->failing_ns = 0;
    tercet__pb__item_request__free_unpacked(s->put.request, NULL);
    s->put.request = NULL;
    return TC_OK;
}

static tc_err handle_response(struct bulk_writer *w, struct slot *s) {
    tc_err result = s->err == TC_ETYPE || s->err == TC_ELIMIT ? TC_EINVAL : s->err;
    if (result == TC_ECORRUPT && !proto_checksum_verify(&s->put.request->base))
        return TC_EUNAVAILABLE; /* the job's next attempt reads the item again */
    if (s->reply && (result == TC_OK || result == TC_ECONDITION || result == TC_EINVAL))
        TC_TRY(finish_put(w, s, result));
    else
        schedule_retry(w, s, s->err);
    tercet__pb__item_reply__free_unpacked(s->reply, NULL);
    s->reply = NULL;
    return TC_OK;
}

/* ---- the window */

static struct slot *await_responses(struct bulk_writer *w) {
    uint64_t until_ns = daemon_now_ns() + POLL_NS;
    const struct timespec until = {(time_t)(until_ns / (1000 * MS)),
                                   (long)(until_ns % (1000 * MS))};
    pthread_mutex_lock(&w->lock);
    for (int timed_out = 0; w->responses == NULL && !timed_out;)
        timed_out = pthread_cond_timedwait(&w->responded, &w->lock, &until);
    struct slot *first = w->responses;
    w->responses = NULL;
    pthread_mutex_unlock(&w->lock);
    return first;
}

static tc_err refresh_routes(struct bulk_writer *w) {
    struct scrub_nodes nodes;
    TC_TRY(w->config.query_nodes(w->config.user, &nodes));
    scrub_nodes_deinit(&w->leaders.nodes);
    w->leaders.nodes = nodes;
    w->misrouted = false;
    w->refresh_due_ns = daemon_now_ns() + REFRESH_NS;
    return TC_OK;
}

/* Wait briefly, handle the responses, and send the retries that are due. */
static tc_err advance_window(struct bulk_writer *w) {
    for (struct slot *s = await_responses(w); s; s = s->next)
        TC_TRY(handle_response(w, s));
    uint64_t now_ns = daemon_now_ns();
    if (!w->config.may_send(w->config.user))
        return TC_ECLOSED;
    if (w->failing_ns != 0 && now_ns > w->failing_ns + STUCK_NS)
        return w->last_err;
    if (w->misrouted && now_ns >= w->refresh_due_ns)
        TC_TRY(refresh_routes(w));
    for (size_t i = 0; i < w->config.window; i++)
        if (w->slots[i].due_ns != 0 && w->slots[i].due_ns <= now_ns)
            TC_TRY(send_put(w, &w->slots[i]));
    return TC_OK;
}

tc_err bulk_writer_add(struct bulk_writer *w, const struct bulk_put *put) {
    const struct tc_slice key = proto_slice(put->request->key);
    Tercet__Pb__ItemRequest request = *put->request;
    proto_checksum_set(&request.base);
    while (w->by_key.count == w->config.window || w->bytes >= WINDOW_BYTES ||
           tc_map_get(&w->by_key, key) || !bucket_open(&w->pace, daemon_now_ns()))
        TC_TRY(advance_window(w));
    struct slot *s = w->slots;
    while (s->put.request)
        s++;
    TC_ASSERT(s < w->slots + w->config.window && s->due_ns == 0);
    *s = (struct slot){.writer = w, .put = *put};
    s->put.request = (Tercet__Pb__ItemRequest *)proto_dup(&request.base);
    (void)tc_map_put(&w->by_key, key, s);
    w->bytes += put_bytes(put);
    bucket_debit(&w->pace, item_units(put) * CAPACITY_UNIT_MU, daemon_now_ns());
    return send_put(w, s);
}

tc_err bulk_writer_drain(struct bulk_writer *w) {
    while (w->by_key.count > 0)
        TC_TRY(advance_window(w));
    return TC_OK;
}
