#include "daemon/events/events.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/minmax.h"
#include "base/sort.h"
#include "env/posix/posix.h"
#include "proto/arena.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/random.h>

struct entry {
    Tercet__Pb__ClusterEvent *event;
    uint64_t sequence;
};

/* The events of one kind, oldest first. */
struct list {
    struct entry at[EVENTS_PER_KIND_MAX + 1];
    size_t count;
};

struct events {
    uint64_t id;
    pthread_mutex_t lock; /* guards the fields below */
    uint64_t sequence;
    struct list lists[EVENT_KIND_COUNT];
};

static const char *const kind_names[EVENT_KIND_COUNT] = {
    [EVENT_ELECTION] = "election", [EVENT_QUORUM] = "quorum",   [EVENT_NODE] = "node",
    [EVENT_HEALING] = "healing",   [EVENT_SPLIT] = "split",     [EVENT_MERGE] = "merge",
    [EVENT_RESTART] = "restart",   [EVENT_VERSION] = "version", [EVENT_UPGRADE] = "upgrade",
};

enum event_kind event_kind_find(const char *name) {
    size_t i = 0;
    while (i < EVENT_KIND_COUNT && strcmp(kind_names[i], name) != 0)
        i++;
    return (enum event_kind)i;
}

struct events *events_new(void) {
    struct events *h = tc_calloc(1, sizeof *h);
    const ssize_t got = getrandom(&h->id, sizeof h->id, 0);
    TC_ASSERT(got == (ssize_t)sizeof h->id);
    pthread_mutex_init(&h->lock, NULL);
    return h;
}

static void remove_entry(struct list *l, size_t at) {
    tercet__pb__cluster_event__free_unpacked(l->at[at].event, NULL);
    memmove(&l->at[at], &l->at[at + 1], (--l->count - at) * sizeof l->at[0]);
}

void events_free(struct events *h) {
    if (h == NULL)
        return;
    for (struct list *l = h->lists; l < h->lists + EVENT_KIND_COUNT; l++)
        while (l->count > 0)
            remove_entry(l, l->count - 1);
    pthread_mutex_destroy(&h->lock);
    free(h);
}

static int compare(const Tercet__Pb__ClusterEvent *a, const Tercet__Pb__ClusterEvent *b) {
    if (a->time_ms != b->time_ms)
        return a->time_ms < b->time_ms ? -1 : 1;
    int order = strcmp(a->node, b->node);
    order = order ? order : strcmp(a->kind, b->kind);
    return order ? order : strcmp(a->text, b->text);
}

/* Returns false if the event is known or too old. */
static bool insert(struct events *h, struct list *l, Tercet__Pb__ClusterEvent e) {
    size_t at = l->count;
    while (at > 0 && compare(l->at[at - 1].event, &e) > 0)
        at--;
    if (at > 0 ? compare(l->at[at - 1].event, &e) == 0 : l->count == EVENTS_PER_KIND_MAX)
        return false;
    e.base.n_unknown_fields = 0; /* their size has no limit */
    memmove(&l->at[at + 1], &l->at[at], (l->count++ - at) * sizeof l->at[0]);
    l->at[at] = (struct entry){(Tercet__Pb__ClusterEvent *)proto_dup(&e.base), ++h->sequence};
    if (l->count > EVENTS_PER_KIND_MAX)
        remove_entry(l, 0);
    return true;
}

static bool repeats_previous(const struct list *l, size_t at) {
    const Tercet__Pb__ClusterEvent *e = l->at[at].event;
    while (at-- > 0)
        if (strcmp(l->at[at].event->node, e->node) == 0)
            return strcmp(l->at[at].event->text, e->text) == 0;
    return false;
}

/* A daemon reports its version at every start, because it does not know which one ran before. */
static void remove_repeats(struct list *l) {
    for (size_t at = l->count; at-- > 0;)
        if (repeats_previous(l, at))
            remove_entry(l, at);
}

static bool is_acceptable(const Tercet__Pb__ClusterEvent *e, uint64_t now_ms) {
    return e->time_ms <= now_ms + EVENTS_AHEAD_MS_MAX && strlen(e->node) <= EVENTS_TEXT_BYTES_MAX &&
           strlen(e->text) <= EVENTS_TEXT_BYTES_MAX;
}

void events_merge(struct events *h, unsigned kinds, const Tercet__Pb__EventBatch *batch,
                  uint64_t now_ms) {
    bool has_new_version = false;
    pthread_mutex_lock(&h->lock);
    for (size_t i = 0; i < batch->n_events; i++) {
        const Tercet__Pb__ClusterEvent *e = batch->events[i];
        const enum event_kind kind = event_kind_find(e->kind);
        if (kind < EVENT_KIND_COUNT && (kinds & 1U << kind) && is_acceptable(e, now_ms) &&
            insert(h, &h->lists[kind], *e))
            has_new_version |= kind == EVENT_VERSION;
    }
    if (has_new_version)
        remove_repeats(&h->lists[EVENT_VERSION]);
    pthread_mutex_unlock(&h->lock);
}

void events_record(struct events *h, enum event_kind kind, const char *node, const char *format,
                   ...) {
    char text[EVENTS_TEXT_BYTES_MAX + 1];
    va_list args;
    if (h == NULL)
        return;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    Tercet__Pb__ClusterEvent e = TERCET__PB__CLUSTER_EVENT__INIT, *list = &e;
    e.time_ms = posix_wall_ms();
    e.kind = (char *)(uintptr_t)kind_names[kind];
    e.node = (char *)(uintptr_t)node;
    e.text = text;
    events_merge(h, EVENTS_ALL_KINDS, &(Tercet__Pb__EventBatch){.n_events = 1, .events = &list},
                 e.time_ms);
}

uint64_t events_sequence(struct events *h) {
    pthread_mutex_lock(&h->lock);
    const uint64_t sequence = h->sequence;
    pthread_mutex_unlock(&h->lock);
    return sequence;
}

uint64_t events_id(const struct events *h) {
    return h->id;
}

static int by_time(const void *a, const void *b) {
    return compare(*(Tercet__Pb__ClusterEvent *const *)a, *(Tercet__Pb__ClusterEvent *const *)b);
}

Tercet__Pb__EventBatch *events_after(struct events *h, uint64_t sequence, struct tc_arena *arena) {
    Tercet__Pb__EventBatch *batch = proto_arena_new(arena, &tercet__pb__event_batch__descriptor);
    pthread_mutex_lock(&h->lock);
    const size_t count_max = min_u64(h->sequence - min_u64(sequence, h->sequence),
                                     (uint64_t)EVENT_KIND_COUNT * EVENTS_PER_KIND_MAX);
    batch->events = tc_arena_calloc(arena, count_max + 1, sizeof(void *));
    batch->history_id = h->id;
    batch->sequence = h->sequence;
    for (const struct list *l = h->lists; l < h->lists + EVENT_KIND_COUNT; l++)
        for (size_t i = 0; i < l->count; i++)
            if (l->at[i].sequence > sequence)
                batch->events[batch->n_events++] = proto_arena_copy(arena, &l->at[i].event->base);
    pthread_mutex_unlock(&h->lock);
    tc_sort((void *)batch->events, batch->n_events, sizeof(void *), by_time);
    return batch;
}

uint64_t events_covered_by(struct events *h, const Tercet__Pb__EventBatch *batch) {
    pthread_mutex_lock(&h->lock);
    uint64_t covered = h->sequence;
    for (const struct list *l = h->lists; l < h->lists + EVENT_KIND_COUNT; l++)
        for (const struct entry *e = l->at; e < l->at + l->count; e++)
            if (!tc_search((const void *)&e->event, (const void *)batch->events, batch->n_events,
                           sizeof(void *), by_time))
                covered = min_u64(covered, e->sequence - 1);
    pthread_mutex_unlock(&h->lock);
    return covered;
}
