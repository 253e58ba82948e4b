#include "telemetry/tracing/slowest.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/minmax.h"
#include "base/sort.h"
#include "engine/system/system.h"
#include "proto/arena.h"

#include <pthread.h>

#define S_NS      UINT64_C(1000000000)
#define MINUTE_NS (60 * S_NS)

struct minute {
    uint64_t number;   /* atomic */
    uint64_t floor_ns; /* the shortest duration here once the minute is full, or else 0; atomic */
    size_t count;
    struct tracing *traces[TRACING_SLOWEST_PER_MINUTE]; /* the slowest first */
};

struct tracing_slowest {
    pthread_mutex_t lock;
    struct minute minutes[TRACING_SLOWEST_MINUTES];
};

bool tracing_is_probe(struct tc_slice table, const char *operation) {
    return tc_slice_has_prefix(table, TC_SLICE_LIT(SYSTEM_TABLE_PREFIX)) ||
           strcmp(operation, "SignIn") == 0 || strcmp(operation, "ViewCluster") == 0 ||
           strcmp(operation, "ViewTable") == 0;
}

struct tracing_slowest *tracing_slowest_new(void) {
    struct tracing_slowest *s = tc_calloc(1, sizeof *s);
    pthread_mutex_init(&s->lock, NULL);
    return s;
}

static void reset_minute(struct minute *m, uint64_t number) {
    while (m->count > 0)
        free(m->traces[--m->count]);
    __atomic_store_n(&m->floor_ns, 0, __ATOMIC_RELAXED);
    __atomic_store_n(&m->number, number, __ATOMIC_RELEASE);
}

void tracing_slowest_free(struct tracing_slowest *s) {
    if (s == NULL)
        return;
    for (size_t i = 0; i < TRACING_SLOWEST_MINUTES; i++)
        reset_minute(&s->minutes[i], 0);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

bool tracing_slowest_admits(const struct tracing_slowest *s, const struct tracing *t) {
    const uint64_t number = t->end_ns / MINUTE_NS;
    const struct minute *m = &s->minutes[number % TRACING_SLOWEST_MINUTES];
    return __atomic_load_n(&m->number, __ATOMIC_ACQUIRE) != number ||
           tracing_duration_ns(t) > __atomic_load_n(&m->floor_ns, __ATOMIC_RELAXED);
}

static int slowest_first(const void *left, const void *right) {
    const struct tracing *const *a = left, *const *b = right;
    const uint64_t a_ns = tracing_duration_ns(*a), b_ns = tracing_duration_ns(*b);
    return (a_ns < b_ns) - (a_ns > b_ns);
}

static void insert(struct minute *m, const struct tracing *t) {
    if (m->count == TRACING_SLOWEST_PER_MINUTE)
        free(m->traces[--m->count]);
    m->traces[m->count++] = tracing_copy(t);
    tc_sort(m->traces, m->count, sizeof(void *), slowest_first);
    if (m->count == TRACING_SLOWEST_PER_MINUTE)
        __atomic_store_n(&m->floor_ns, tracing_duration_ns(m->traces[m->count - 1]),
                         __ATOMIC_RELAXED);
}

void tracing_slowest_add(struct tracing_slowest *s, const struct tracing *t) {
    const uint64_t number = t->end_ns / MINUTE_NS;
    struct minute *m = &s->minutes[number % TRACING_SLOWEST_MINUTES];
    pthread_mutex_lock(&s->lock);
    if (m->number != number)
        reset_minute(m, number);
    if (tracing_slowest_admits(s, t))
        insert(m, t);
    pthread_mutex_unlock(&s->lock);
}

static bool matches(const struct tracing *t, const Tercet__Pb__SlowestRequest *r, uint64_t now_ns) {
    if (r->span_id != 0)
        return r->span_id == t->context.span_id;
    return t->end_ns + r->window_s * S_NS >= now_ns &&
           (r->table[0] == '\0' || strcmp(r->table, t->table) == 0) &&
           (r->operation[0] == '\0' || strcmp(r->operation, t->operation) == 0);
}

Tercet__Pb__SlowestReply *tracing_slowest_list(struct tracing_slowest *s,
                                               const Tercet__Pb__SlowestRequest *request,
                                               uint64_t now_ns, struct tc_arena *arena) {
    const struct tracing *found[TRACING_SLOWEST_MINUTES * TRACING_SLOWEST_PER_MINUTE];
    size_t count = 0;
    Tercet__Pb__SlowestReply *reply =
        proto_arena_new(arena, &tercet__pb__slowest_reply__descriptor);
    reply->traces = tc_arena_calloc(arena, TRACING_SLOWEST_LISTED, sizeof(void *));
    TC_ASSERT(reply->traces != NULL);

    pthread_mutex_lock(&s->lock);
    for (const struct minute *m = s->minutes; m < s->minutes + TRACING_SLOWEST_MINUTES; m++)
        for (size_t i = 0; i < m->count; i++)
            if (matches(m->traces[i], request, now_ns))
                found[count++] = m->traces[i];
    tc_sort(found, count, sizeof(void *), slowest_first);
    reply->n_traces = min_u64(count, TRACING_SLOWEST_LISTED);
    for (size_t i = 0; i < reply->n_traces; i++)
        reply->traces[i] =
            request->span_id ? tracing_spans(found[i], arena) : tracing_summary(found[i], arena);
    pthread_mutex_unlock(&s->lock);
    return reply;
}
