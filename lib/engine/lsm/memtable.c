#include "engine/lsm/memtable.h"

#include "base/arena.h"
#include "base/assert.h"
#include "base/prng.h"

#include <stdlib.h>

enum {
    HEIGHT_MAX = 12, /* a quarter of the nodes reach the next level: enough for 16 million */
    FIRST_CHUNK_BYTES = 1024,
};

/* Nodes and values are in separate arenas, so that a search touches little memory. */
struct memtable_node {
    uint64_t prefix; /* the key's first 8 bytes as a number; it decides most comparisons */
    uint8_t *value;
    uint32_t value_len;
    uint32_t value_cap;
    uint16_t key_len;
    uint8_t height;
    bool deleted;
    bool shadows;
    struct memtable_node *next[]; /* `height` links, followed by the key */
};

struct memtable {
    struct tc_arena nodes;
    struct tc_arena values;
    struct tc_prng prng;
    uint32_t height;
    struct memtable_node *start;            /* has no key, and precedes all nodes on every level */
    struct memtable_node *last[HEIGHT_MAX]; /* on each level; `start` if the level is empty */
};

static void *allocate(struct tc_arena *a, size_t bytes) {
    void *p = tc_arena_alloc(a, bytes);
    TC_ASSERT(p != NULL);
    return p;
}

static uint64_t prefix_of(struct tc_slice key) {
    uint64_t prefix = 0;
    if (key.len >= sizeof prefix)
        memcpy(&prefix, key.data, sizeof prefix);
    else if (key.len > 0)
        memcpy(&prefix, key.data, key.len);
    return __builtin_bswap64(prefix);
}

static struct memtable_node *node_new(struct memtable *m, struct tc_slice key, uint32_t height) {
    size_t links = height * sizeof(struct memtable_node *);
    struct memtable_node *n = allocate(&m->nodes, sizeof *n + links + key.len);
    memset(n, 0, sizeof *n + links);
    n->prefix = prefix_of(key);
    n->key_len = (uint16_t)key.len;
    n->height = (uint8_t)height;
    if (key.len > 0)
        memcpy((void *)&n->next[height], key.data, key.len);
    return n;
}

struct memtable *memtable_new(void) {
    struct memtable *m = calloc(1, sizeof *m);
    TC_ASSERT(m != NULL);
    m->nodes.first_bytes = m->values.first_bytes = FIRST_CHUNK_BYTES;
    m->prng = tc_prng(1);
    m->height = 1;
    m->start = node_new(m, TC_SLICE_EMPTY, HEIGHT_MAX);
    for (uint32_t level = 0; level < HEIGHT_MAX; level++)
        m->last[level] = m->start;
    return m;
}

void memtable_free(struct memtable *m) {
    if (m == NULL)
        return;
    tc_arena_deinit(&m->nodes);
    tc_arena_deinit(&m->values);
    free(m);
}

size_t memtable_bytes(const struct memtable *m) {
    return m ? m->nodes.used_bytes + m->values.used_bytes : 0;
}

struct tc_slice memtable_key(const struct memtable_node *n) {
    return tc_slice((const void *)&n->next[n->height], n->key_len);
}

struct lsm_entry memtable_entry(const struct memtable_node *n) {
    return (struct lsm_entry){
        .value = tc_slice(n->value, n->value_len), .deleted = n->deleted, .shadows = n->shadows};
}

/* ---- searching */

static bool precedes(const struct memtable_node *n, uint64_t prefix, struct tc_slice key) {
    return n->prefix != prefix ? n->prefix < prefix : tc_slice_cmp(memtable_key(n), key) < 0;
}

/* Find the last node before `key` on each level in use. Returns the key's own node, or NULL. */
static struct memtable_node *search(const struct memtable *m, struct tc_slice key,
                                    struct memtable_node *before[HEIGHT_MAX]) {
    const uint64_t prefix = prefix_of(key);
    if (precedes(m->last[0], prefix, key)) { /* as for every key of a restore */
        memcpy((void *)before, (const void *)m->last, sizeof m->last);
        return NULL;
    }
    struct memtable_node *at = m->start;
    before[0] = at;
    for (uint32_t level = m->height; level-- > 0;) {
        while (at->next[level] && precedes(at->next[level], prefix, key))
            at = at->next[level];
        before[level] = at;
    }
    struct memtable_node *n = at->next[0];
    return n && n->prefix == prefix && tc_slice_eq(memtable_key(n), key) ? n : NULL;
}

const struct memtable_node *memtable_get(const struct memtable *m, struct tc_slice key) {
    struct memtable_node *before[HEIGHT_MAX];
    return m ? search(m, key, before) : NULL;
}

const struct memtable_node *memtable_seek(const struct memtable *m, enum btree_seek how,
                                          struct tc_slice key) {
    struct memtable_node *before[HEIGHT_MAX];
    if (m == NULL)
        return NULL;
    const struct memtable_node *exact = search(m, key, before);
    if (exact && how != BTREE_LT)
        return how == BTREE_GT ? exact->next[0] : exact;
    if (how == BTREE_GE || how == BTREE_GT)
        return before[0]->next[0];
    return before[0] == m->start ? NULL : before[0];
}

const struct memtable_node *memtable_first(const struct memtable *m) {
    return m ? m->start->next[0] : NULL;
}

const struct memtable_node *memtable_next(const struct memtable_node *n) {
    return n->next[0];
}

/* ---- changing */

static struct memtable_node *insert_node(struct memtable *m, struct tc_slice key,
                                         struct memtable_node *before[HEIGHT_MAX]) {
    uint32_t height = 1;
    for (uint64_t bits = tc_prng_u64(&m->prng); bits % 4 == 0 && height < HEIGHT_MAX; bits /= 4)
        height++;
    for (; m->height < height; m->height++)
        before[m->height] = m->start;
    struct memtable_node *n = node_new(m, key, height);
    for (uint32_t level = 0; level < height; level++) {
        TC_ASSERT(before[level] != NULL);
        n->next[level] = before[level]->next[level];
        before[level]->next[level] = n;
        if (n->next[level] == NULL)
            m->last[level] = n;
    }
    return n;
}

void memtable_set(struct memtable *m, struct tc_slice key, const struct lsm_entry *e) {
    struct memtable_node *before[HEIGHT_MAX] = {0};
    struct memtable_node *n = search(m, key, before);
    if (n == NULL) {
        n = insert_node(m, key, before);
        n->shadows = e->shadows;
    }
    if (e->deleted && !n->shadows) {
        for (uint32_t level = 0; level < n->height; level++) {
            TC_ASSERT(before[level] != NULL);
            before[level]->next[level] = n->next[level];
            if (n->next[level] == NULL)
                m->last[level] = before[level];
        }
        return;
    }
    if (e->value.len > n->value_cap) {
        n->value = allocate(&m->values, e->value.len);
        n->value_cap = (uint32_t)e->value.len;
    }
    if (e->value.len > 0)
        memcpy(n->value, e->value.data, e->value.len);
    n->value_len = (uint32_t)e->value.len;
    n->deleted = e->deleted;
}
