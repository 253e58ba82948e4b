#include "engine/lsm/memtable.h"

#include "base/arena.h"
#include "base/assert.h"
#include "base/bytes.h"

#include <stdlib.h>

enum {
    SLOTS_MAX = 32,
    SHARED_BYTES_MAX = 56,
    HEIGHT_MAX = 12, /* each level takes 16 times as many insertions as the one before */
    FIRST_CHUNK_BYTES = 1024,
    CACHE_LINE_BYTES = 64,
};

struct memtable_node {
    struct memtable_node *next;
    uint8_t *value;
    uint32_t value_len;
    uint32_t value_cap;
    uint16_t key_len;
    bool deleted;
    bool shadows;
    uint8_t key[];
};

/* A slot of an inner block refers to the first node below its child. No block is empty, and blocks
 * are never merged.
 *
 * Adjacent keys often begin alike, so a block stores their shared start once. The next 8 bytes of
 * each key, its head, then decide most comparisons without a visit to the node. */
struct block {
    uint32_t count;
    uint32_t shared_len;
    uint8_t shared[SHARED_BYTES_MAX];
    uint64_t heads[SLOTS_MAX];
    struct memtable_node *nodes[SLOTS_MAX];
    struct block *children[]; /* SLOTS_MAX in an inner block, and none in a leaf */
};

/* One level of the path to a node. Level 0 is the leaf. */
struct step {
    struct block *block;
    uint32_t at;
};

/* Values have their own arena, so that a search touches little memory. */
struct memtable {
    struct tc_arena nodes; /* and blocks */
    struct tc_arena values;
    struct block *root;
    uint32_t height;
    struct memtable_node *start; /* has no key, and precedes all other nodes */

    /* The last search of memtable_locate. Its key is empty if the table has changed since. */
    struct tc_buf located_key;
    struct step path[HEIGHT_MAX];
    struct memtable_node *located;
};

static void *allocate(struct tc_arena *a, size_t bytes) {
    void *p = tc_arena_alloc(a, bytes);
    TC_ASSERT(p != NULL);
    return p;
}

static bool shares_start(const struct block *b, struct tc_slice key) {
    return tc_slice_has_prefix(key, tc_slice(b->shared, b->shared_len));
}

static uint64_t head_of(const struct block *b, struct tc_slice key) {
    uint64_t head = 0;
    if (key.len >= b->shared_len + sizeof head)
        memcpy(&head, key.data + b->shared_len, sizeof head);
    else if (key.len > b->shared_len)
        memcpy(&head, key.data + b->shared_len, key.len - b->shared_len);
    return __builtin_bswap64(head);
}

static struct tc_slice key_at(const struct block *b, uint32_t at) {
    return tc_slice(b->nodes[at]->key, b->nodes[at]->key_len);
}

static struct memtable_node *node_new(struct memtable *m, struct tc_slice key) {
    struct memtable_node *n = allocate(&m->nodes, sizeof *n + key.len);
    *n = (struct memtable_node){.key_len = (uint16_t)key.len};
    if (key.len > 0)
        memcpy(n->key, key.data, key.len);
    return n;
}

static struct block *block_new(struct memtable *m, uint32_t level) {
    const size_t children_bytes = level > 0 ? SLOTS_MAX * sizeof(struct block *) : 0;
    struct block *b = allocate(&m->nodes, sizeof *b + children_bytes);
    *b = (struct block){0};
    return b;
}

struct memtable *memtable_new(void) {
    struct memtable *m = calloc(1, sizeof *m);
    TC_ASSERT(m != NULL);
    m->nodes.first_bytes = m->values.first_bytes = FIRST_CHUNK_BYTES;
    m->start = node_new(m, TC_SLICE_EMPTY);
    m->root = block_new(m, 0);
    m->root->nodes[m->root->count++] = m->start;
    m->height = 1;
    return m;
}

void memtable_free(struct memtable *m) {
    if (m == NULL)
        return;
    tc_arena_deinit(&m->nodes);
    tc_arena_deinit(&m->values);
    tc_buf_deinit(&m->located_key);
    free(m);
}

size_t memtable_bytes(const struct memtable *m) {
    return m ? m->nodes.used_bytes + m->values.used_bytes : 0;
}

struct tc_slice memtable_key(const struct memtable_node *n) {
    return tc_slice(n->key, n->key_len);
}

struct lsm_entry memtable_entry(const struct memtable_node *n) {
    return (struct lsm_entry){
        .value = tc_slice(n->value, n->value_len), .deleted = n->deleted, .shadows = n->shadows};
}

/* ---- searching */

/* Return the last slot whose key is at most `key`, which the first slot's key must be. Sets *exact
 * if it finds the key in a later slot. */
static uint32_t search_block(const struct block *b, struct tc_slice key, bool *exact) {
    if (!shares_start(b, key))
        return b->count - 1;
    const uint64_t head = head_of(b, key);
    uint32_t high = 0;
    for (uint32_t left = b->count; left > 1; left -= left / 2) /* has no unpredictable branch */
        high = b->heads[high + left / 2] <= head ? high + left / 2 : high;
    uint32_t low = high;
    for (; low > 0 && b->heads[low] == head; low--)
        __builtin_prefetch(b->nodes[low]->key); /* so that the cache misses below overlap */
    while (low < high) {
        const uint32_t middle = (low + high + 1) / 2;
        const int order = tc_slice_cmp(key_at(b, middle), key);
        if (order == 0) {
            *exact = true;
            return middle;
        }
        if (order < 0)
            low = middle;
        else
            high = middle - 1;
    }
    return low;
}

/* Find the path to the last node whose key is at most `key`. Returns true if it has that key. */
static bool search(const struct memtable *m, struct tc_slice key, struct step path[HEIGHT_MAX]) {
    struct block *b = m->root;
    bool exact = false;
    for (uint32_t level = m->height - 1;; level--) {
        path[level] = (struct step){b, exact ? 0 : search_block(b, key, &exact)};
        if (level == 0)
            return exact;
        b = b->children[path[level].at];
        for (size_t at = 0; at < sizeof *b; at += CACHE_LINE_BYTES)
            __builtin_prefetch((const uint8_t *)b + at);
    }
}

static struct memtable_node *node_at(const struct step *path) {
    return path->block->nodes[path->at];
}

/* The path must not lead to `start`. */
static struct memtable_node *node_before(const struct step *path) {
    uint32_t level = 0;
    while (path[level].at == 0)
        level++;
    struct step s = {path[level].block, path[level].at - 1};
    for (; level > 0; level--) {
        s.block = s.block->children[s.at];
        s.at = s.block->count - 1;
    }
    return node_at(&s);
}

const struct memtable_node *memtable_get(const struct memtable *m, struct tc_slice key) {
    struct step path[HEIGHT_MAX];
    return m && search(m, key, path) ? node_at(path) : NULL;
}

const struct memtable_node *memtable_locate(struct memtable *m, struct tc_slice key) {
    if (m == NULL)
        return NULL;
    if (key.len == 0 || !tc_slice_eq(key, tc_buf_slice(&m->located_key))) {
        m->located = search(m, key, m->path) ? node_at(m->path) : NULL;
        tc_buf_set(&m->located_key, key);
    }
    return m->located;
}

const struct memtable_node *memtable_seek(const struct memtable *m, enum btree_seek how,
                                          struct tc_slice key) {
    struct step path[HEIGHT_MAX];
    if (m == NULL)
        return NULL;
    const bool exact = search(m, key, path);
    if (how == BTREE_GT || (how == BTREE_GE && !exact))
        return node_at(path)->next;
    const struct memtable_node *n = how == BTREE_LT && exact ? node_before(path) : node_at(path);
    return n == m->start ? NULL : n;
}

const struct memtable_node *memtable_first(const struct memtable *m) {
    return m ? m->start->next : NULL;
}

const struct memtable_node *memtable_next(const struct memtable_node *n) {
    return n->next;
}

/* ---- changing */

/* Recompute the shared start, and the heads if its length changes. */
static void update_shared(struct block *b) {
    const struct tc_slice first = key_at(b, 0), last = key_at(b, b->count - 1);
    uint32_t len = 0;
    for (; len < SHARED_BYTES_MAX && len < first.len && first.data[len] == last.data[len]; len++)
        b->shared[len] = first.data[len];
    if (len == b->shared_len)
        return;
    b->shared_len = len;
    for (uint32_t i = 0; i < b->count; i++)
        b->heads[i] = head_of(b, key_at(b, i));
}

static void set_slot(struct step s, struct memtable_node *n) {
    s.block->nodes[s.at] = n;
    if (!shares_start(s.block, key_at(s.block, s.at)))
        update_shared(s.block);
    s.block->heads[s.at] = head_of(s.block, key_at(s.block, s.at));
}

/* Move the slots from `from` to the end of their block. They become the last ones of `to`. */
static void move_tail(struct step to, struct step from, uint32_t level) {
    const uint32_t count = from.block->count - from.at;
    memmove(to.block->heads + to.at, from.block->heads + from.at, count * sizeof(uint64_t));
    memmove((void *)(to.block->nodes + to.at), (void *)(from.block->nodes + from.at),
            count * sizeof(struct memtable_node *));
    if (level > 0)
        memmove((void *)(to.block->children + to.at), (void *)(from.block->children + from.at),
                count * sizeof(struct block *));
    from.block->count = from.at;
    to.block->count = to.at + count;
}

static struct step add_root(struct memtable *m) {
    TC_ASSERT(m->height < HEIGHT_MAX);
    struct block *root = block_new(m, m->height++);
    root->nodes[0] = m->start;
    root->children[root->count++] = m->root;
    m->root = root;
    return (struct step){root, 0};
}

/* Insert `n` after the path's node, and split the blocks that become full. */
static void insert_node(struct memtable *m, const struct step *path, struct memtable_node *n) {
    struct block *child = NULL;
    n->next = node_at(path)->next;
    node_at(path)->next = n;
    for (uint32_t level = 0;; level++) {
        struct step s = level < m->height ? path[level] : add_root(m);
        s.at++;
        move_tail((struct step){s.block, s.at + 1}, s, level);
        set_slot(s, n);
        if (level > 0)
            s.block->children[s.at] = child;
        if (s.block->count < SLOTS_MAX)
            return;
        child = block_new(m, level);
        move_tail((struct step){child, 0}, (struct step){s.block, SLOTS_MAX / 2}, level);
        child->shared_len = s.block->shared_len;
        update_shared(child);
        update_shared(s.block);
        n = child->nodes[0];
    }
}

/* Both loops end at the root at the latest, because `start` is never removed. */
static void remove_node(const struct step *path) {
    uint32_t level = 0;
    node_before(path)->next = node_at(path)->next;
    while (path[level].block->count == 1)
        level++;
    move_tail(path[level], (struct step){path[level].block, path[level].at + 1}, level);
    for (; path[level].at == 0; level++)
        set_slot(path[level + 1], path[level].block->nodes[0]);
}

void memtable_set(struct memtable *m, struct tc_slice key, const struct lsm_entry *e) {
    TC_ASSERT(m != NULL);
    (void)memtable_locate(m, key);
    struct memtable_node *n = m->located;
    tc_buf_clear(&m->located_key);
    if (e->deleted && !(n ? n->shadows : e->shadows)) {
        if (n)
            remove_node(m->path);
        return;
    }
    if (n == NULL) {
        n = node_new(m, key);
        n->shadows = e->shadows;
        insert_node(m, m->path, n);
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
