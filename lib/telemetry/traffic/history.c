#include "telemetry/traffic/history.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/histogram.h"
#include "base/list.h"
#include "base/map.h"
#include "base/minmax.h"
#include "proto/arena.h"

#include <pthread.h>

enum {
    NAME_BYTES_MAX = 255,
    KEY_BYTES_MAX = 2 * NAME_BYTES_MAX + 1,
};

struct series {
    struct tc_list link; /* must be first */
    uint64_t used_s;
    uint64_t since_s;            /* earlier traffic may be missing */
    struct traffic_step current; /* not in the rings yet; its start_s is 0 if it is empty */
    size_t key_len;
    char key[KEY_BYTES_MAX];
    struct traffic_ring rings[TRAFFIC_PERIODS];
};

struct traffic {
    uint64_t started_mono_ms;
    pthread_mutex_t lock; /* guards everything below */
    struct series *total;
    struct tc_map by_key;
    struct tc_list by_use; /* least recently used first */
    uint64_t lost_s; /* the latest time at which a table without a series may have been used */
};

static struct series *series_new(uint64_t since_s) {
    struct series *s = tc_calloc(1, sizeof *s);
    tc_list_init(&s->link);
    s->since_s = since_s;
    for (size_t i = 0; i < TRAFFIC_PERIODS; i++)
        s->rings[i].step_s = traffic_periods[i].step_s;
    return s;
}

static void series_free(struct series *s) {
    for (size_t i = 0; i < TRAFFIC_PERIODS; i++)
        traffic_ring_deinit(&s->rings[i]);
    free(s);
}

static void series_flush(struct series *s) {
    for (size_t i = 0; s->current.start_s != 0 && i < TRAFFIC_PERIODS; i++)
        traffic_ring_add(&s->rings[i], &s->current);
    s->current = (struct traffic_step){0};
}

static void series_add(struct series *s, const struct traffic_event *event, uint64_t start_s) {
    if (s->current.start_s != start_s) {
        series_flush(s);
        s->current.start_s = start_s;
    }
    for (size_t i = 0; i < TRAFFIC_COUNTERS; i++)
        s->current.counts[i] += event->counts[i];
    const size_t bucket = tc_histogram_bucket(event->took_us, TRAFFIC_LATENCY_BUCKETS);
    s->current.latencies[bucket] += (uint32_t)event->counts[TRAFFIC_REQUESTS];
}

struct traffic *traffic_new(uint64_t mono_ms) {
    struct traffic *t = tc_calloc(1, sizeof *t);
    t->started_mono_ms = mono_ms;
    pthread_mutex_init(&t->lock, NULL);
    t->total = series_new(0);
    tc_list_init(&t->by_use);
    return t;
}

void traffic_free(struct traffic *t) {
    if (t == NULL)
        return;
    struct tc_slice key;
    void *series;
    for (size_t at = 0; tc_map_next(&t->by_key, &at, &key, &series);)
        series_free(series);
    tc_map_deinit(&t->by_key);
    series_free(t->total);
    pthread_mutex_destroy(&t->lock);
    free(t);
}

/* Return "table" or "table/index". */
static struct tc_slice key_of(struct tc_slice table, struct tc_slice index,
                              char text[KEY_BYTES_MAX]) {
    table.len = min_u64(table.len, NAME_BYTES_MAX);
    index.len = min_u64(index.len, NAME_BYTES_MAX);
    if (index.len == 0)
        return table;
    memcpy(text, table.data, table.len);
    text[table.len] = '/';
    memcpy(text + table.len + 1, index.data, index.len);
    return tc_slice(text, table.len + 1 + index.len);
}

/* Return false if there is no room and no series has been unused for `idle_s`. */
static bool make_room(struct traffic *t, uint64_t now_s, uint64_t idle_s) {
    if (t->by_key.count < TRAFFIC_SERIES_MAX)
        return true;
    struct series *oldest = (struct series *)t->by_use.next;
    const uint64_t used_s = min_u64(oldest->used_s, now_s);
    if (now_s - used_s < idle_s)
        return false;
    t->lost_s = max_u64(t->lost_s, used_s);
    tc_list_remove(&oldest->link);
    series_free(tc_map_del(&t->by_key, tc_slice(oldest->key, oldest->key_len)));
    return true;
}

/* Find or create a series. Returns NULL if there is no room. */
static struct series *use_series(struct traffic *t, struct tc_slice key, uint64_t now_s,
                                 uint64_t idle_s) {
    struct series *s = tc_map_get(&t->by_key, key);
    if (s == NULL) {
        if (!make_room(t, now_s, idle_s))
            return NULL;
        s = series_new(t->lost_s);
        s->key_len = key.len;
        memcpy(s->key, key.data, key.len);
        tc_map_put(&t->by_key, key, s);
    } else if (s->used_s == now_s) {
        return s;
    }
    s->used_s = now_s;
    tc_list_remove(&s->link);
    tc_list_push_back(&t->by_use, &s->link);
    return s;
}

void traffic_record(struct traffic *t, const struct traffic_event *event, uint64_t now_s) {
    TC_ASSERT(event->table.len > 0);
    char text[KEY_BYTES_MAX];
    const struct tc_slice key = key_of(event->table, event->index, text);
    const uint64_t start_s = now_s - now_s % traffic_periods[0].step_s;
    pthread_mutex_lock(&t->lock);
    if (!event->is_repeat)
        series_add(t->total, event, start_s);
    struct series *s = use_series(t, key, now_s, TRAFFIC_IDLE_S);
    if (s)
        series_add(s, event, start_s);
    else
        t->lost_s = now_s;
    pthread_mutex_unlock(&t->lock);
}

static void export_series(const struct series *s, const struct traffic_period *period,
                          struct tc_arena *arena, Tercet__Pb__TrafficReply *reply) {
    const uint64_t now_s = reply->now_ms / 1000;
    const struct traffic_ring *steps = &s->rings[period - traffic_periods];
    const struct traffic_ring *windows = &s->rings[TRAFFIC_WINDOW_PERIOD];
    reply->n_steps = traffic_ring_export(steps, traffic_ring_span(steps, now_s, period->minutes),
                                         arena, &reply->steps);
    reply->n_windows = traffic_ring_export(
        windows, traffic_ring_span(windows, now_s, period->minutes), arena, &reply->windows);
    for (size_t i = 0; i < reply->n_windows; i++)
        reply->windows[i]->n_latencies = 0;
}

Tercet__Pb__TrafficReply *traffic_read(struct traffic *t, const Tercet__Pb__TrafficRequest *request,
                                       uint64_t now_ms, uint64_t mono_ms, struct tc_arena *arena) {
    const struct traffic_period *period = traffic_period_find(request->minutes);
    if (period == NULL)
        return NULL;
    char text[KEY_BYTES_MAX];
    const struct tc_slice key =
        key_of(tc_slice_str(request->table), tc_slice_str(request->index), text);
    Tercet__Pb__TrafficReply *reply =
        proto_arena_new(arena, &tercet__pb__traffic_reply__descriptor);
    reply->now_ms = now_ms;

    pthread_mutex_lock(&t->lock);
    struct series *s = key.len ? use_series(t, key, now_ms / 1000, /* idle_s= */ 0) : t->total;
    TC_ASSERT(s != NULL);
    series_flush(s);
    export_series(s, period, arena, reply);
    const uint64_t since_ms = min_u64(s->since_s * 1000, now_ms);
    pthread_mutex_unlock(&t->lock);

    reply->known_for_ms = min_u64(mono_ms - t->started_mono_ms, now_ms - since_ms);
    return reply;
}
