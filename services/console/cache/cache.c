#include "cache.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/list.h"

#include <pthread.h>

#define MS_NS UINT64_C(1000000)

struct entry {
    struct tc_list link;
    struct tc_buf key;
    size_t holders;
    bool is_loading;
    uint64_t expires_ns;
    struct cache_value value;
};

struct cache {
    uint64_t (*now_ns)(void);
    pthread_mutex_t lock; /* guards everything but a value that is loading */
    pthread_cond_t loaded;
    struct tc_list entries; /* most recently used first; includes expired ones that are held */
};

struct cache *cache_new(uint64_t (*now_ns)(void)) {
    struct cache *c = tc_calloc(1, sizeof *c);
    c->now_ns = now_ns;
    pthread_mutex_init(&c->lock, NULL);
    pthread_cond_init(&c->loaded, NULL);
    tc_list_init(&c->entries);
    return c;
}

static void release_locked(struct cache_holds *holds) {
    struct entry **entries = (struct entry **)(void *)holds->entries.data;
    for (size_t i = 0; i < holds->entries.len / sizeof(struct entry *); i++) {
        TC_ASSERT(entries[i]->holders > 0);
        entries[i]->holders--;
    }
    tc_buf_deinit(&holds->entries);
    *holds = (struct cache_holds){0};
}

/* Free the unused entries that have expired or exceed the limits. Returns true if there was one. */
static bool sweep(struct cache *c, uint64_t now_ns) {
    size_t count = 0, bytes = 0;
    bool has_freed = false;
    for (struct tc_list *at = c->entries.next, *next; at != &c->entries; at = next) {
        struct entry *e = TC_CONTAINER(at, struct entry, link);
        next = at->next;
        if (e->holders > 0 ||
            (now_ns < e->expires_ns && count < CACHE_ENTRIES_MAX && bytes < CACHE_BYTES_MAX)) {
            count++;
            bytes += e->is_loading ? 0 : e->value.arena.used_bytes;
            continue;
        }
        tc_list_remove(at);
        release_locked(&e->value.holds);
        tc_arena_deinit(&e->value.arena);
        tc_buf_deinit(&e->key);
        free(e);
        has_freed = true;
    }
    return has_freed;
}

void cache_free(struct cache *c) {
    if (c == NULL)
        return;
    while (!tc_list_empty(&c->entries)) {
        bool has_freed = sweep(c, UINT64_MAX);
        TC_ASSERT(has_freed);
    }
    pthread_cond_destroy(&c->loaded);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

static struct entry *find(struct cache *c, struct tc_slice key) {
    uint64_t now_ns = c->now_ns();
    for (struct tc_list *at = c->entries.next; at != &c->entries; at = at->next) {
        struct entry *e = TC_CONTAINER(at, struct entry, link);
        if ((e->is_loading || now_ns < e->expires_ns) && tc_slice_eq(tc_buf_slice(&e->key), key))
            return e;
    }
    return NULL;
}

/* Releases the lock during the load. */
static struct entry *load(struct cache *c, const struct cache_request *request) {
    struct entry *e = tc_malloc(sizeof *e);
    *e = (struct entry){.holders = 1, .is_loading = true};
    tc_buf_append_slice(&e->key, request->key);
    tc_list_push_front(&c->entries, &e->link);
    pthread_mutex_unlock(&c->lock);
    request->load(request->user, &e->value);
    pthread_mutex_lock(&c->lock);
    e->is_loading = false;
    e->expires_ns = e->value.err == TC_OK ? c->now_ns() + request->age_ms_max * MS_NS : 0;
    pthread_cond_broadcast(&c->loaded);
    return e;
}

const struct cache_value *cache_get(struct cache *c, const struct cache_request *request,
                                    struct cache_holds *holds) {
    pthread_mutex_lock(&c->lock);
    struct entry *e = request->age_ms_max > 0 ? find(c, request->key) : NULL;
    if (e) {
        e->holders++;
        tc_list_remove(&e->link);
        tc_list_push_front(&c->entries, &e->link);
        while (e->is_loading)
            pthread_cond_wait(&c->loaded, &c->lock);
    } else {
        e = load(c, request);
    }
    pthread_mutex_unlock(&c->lock);
    tc_buf_append(&holds->entries, (const void *)&e, sizeof(struct entry *));
    return &e->value;
}

void cache_release(struct cache *c, struct cache_holds *holds) {
    pthread_mutex_lock(&c->lock);
    release_locked(holds);
    sweep(c, c->now_ns());
    pthread_mutex_unlock(&c->lock);
}
