#include "engine/wal/index.h"

#include "base/assert.h"
#include "base/sort.h"

#include <stdlib.h>

enum {
    ITEMS_KEPT = 64,  /* arrays up to this capacity are never shrunk */
    SHRINK_SHARE = 8, /* shrink an array that is less than 1/SHRINK_SHARE full */
};

struct wal_group_index *wal__index_group(const struct wal_index *x, uint64_t group_id) {
    return tc_map_get(&x->groups, tc_map_u64_key(&group_id));
}

static struct wal_group_index *group_make(struct wal_index *x, uint64_t group_id) {
    struct wal_group_index *g = wal__index_group(x, group_id);
    if (g)
        return g;
    g = calloc(1, sizeof *g);
    TC_ASSERT(g != NULL);
    g->group_id = group_id;
    tc_map_put(&x->groups, tc_map_u64_key(&group_id), g);
    return g;
}

static void release_place(struct wal_index *x, struct wal_place place,
                          const struct wal_state_item *state) {
    if (place.slot != WAL_NOWHERE)
        x->released(x->user, place, state);
}

static void occupy_place(struct wal_index *x, struct wal_place place,
                         const struct wal_state_item *state) {
    if (place.slot != WAL_NOWHERE)
        x->occupied(x->user, place, state);
}

void wal__index_uncache(struct wal_index *x, struct wal_item *item) {
    if (item->body == NULL)
        return;
    TC_ASSERT(x->cached_bytes >= wal__body_cost(item->entry.body_len));
    x->cached_bytes -= wal__body_cost(item->entry.body_len);
    tc_blob_unref(item->body);
    item->body = NULL;
}

static void drop_item(struct wal_index *x, struct wal_item *item) {
    wal__index_uncache(x, item);
    release_place(x, item->place, /* state= */ NULL);
}

/* Position of the first item with index >= idx. */
static size_t lower_bound(const struct wal_group_index *g, uint64_t idx) {
    if (g->count == 0)
        return 0;
    const struct wal_item *items = g->items + g->head;
    if (idx <= items[0].entry.idx)
        return 0;
    uint64_t ahead = idx - items[0].entry.idx;
    if (ahead < g->count && items[ahead].entry.idx == idx)
        return (size_t)ahead;
    size_t lo = 0;
    size_t hi = g->count;
    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;
        if (items[mid].entry.idx < idx)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

struct wal_item *wal__index_find(struct wal_group_index *g, uint64_t idx) {
    size_t at = lower_bound(g, idx);
    if (at == g->count || g->items[g->head + at].entry.idx != idx)
        return NULL;
    return &g->items[g->head + at];
}

static void drop_range(struct wal_index *x, struct wal_group_index *g, size_t from, size_t to) {
    for (size_t i = from; i < to; i++)
        drop_item(x, &g->items[g->head + i]);
}

static void cut_from(struct wal_index *x, struct wal_group_index *g, size_t at) {
    drop_range(x, g, at, g->count);
    g->count = at;
}

/* Release unused capacity. A store has thousands of groups, and few are busy at any time. */
static void shrink_items(struct wal_group_index *g) {
    if (g->cap <= ITEMS_KEPT || g->count >= g->cap / SHRINK_SHARE)
        return;
    memmove(g->items, g->items + g->head, g->count * sizeof *g->items);
    g->head = 0;
    g->cap = g->cap / SHRINK_SHARE * 2;
    g->items = realloc(g->items, g->cap * sizeof *g->items);
    TC_ASSERT(g->items != NULL);
}

static void cut_before(struct wal_index *x, struct wal_group_index *g, size_t at) {
    drop_range(x, g, 0, at);
    g->head += at;
    g->count -= at;
    if (g->count == 0)
        g->head = 0;
    shrink_items(g);
}

static void make_room(struct wal_group_index *g) {
    if (g->head + g->count < g->cap)
        return;
    if (g->head > g->cap / 2) {
        memmove(g->items, g->items + g->head, g->count * sizeof *g->items);
        g->head = 0;
        return;
    }
    g->cap = g->cap ? g->cap * 2 : 8;
    g->items = realloc(g->items, g->cap * sizeof *g->items);
    TC_ASSERT(g->items != NULL);
}

static void insert_at(struct wal_group_index *g, size_t at, const struct wal_item *item) {
    make_room(g);
    struct wal_item *to = g->items + g->head + at;
    TC_ASSERT(at <= g->count);
    TC_ASSERT(TC_IMPLIES(at > 0, to[-1].entry.idx < item->entry.idx));
    TC_ASSERT(TC_IMPLIES(at < g->count, item->entry.idx < to->entry.idx));
    memmove(to + 1, to, (g->count - at) * sizeof *to);
    *to = *item;
    g->count++;
}

static struct wal_item item_of(const struct wal_new *n, struct tc_blob *body) {
    uint16_t flags = (uint16_t)(n->rec.flags & WAL_CALLER_FLAGS);
    return (struct wal_item){
        .entry = {.idx = n->rec.idx,
                  .ballot = n->rec.ballot,
                  .chain = n->rec.chain,
                  .lsn = n->lsn,
                  .body_crc = n->rec.body_crc,
                  .body_len = n->body_len,
                  .type = n->rec.type,
                  .flags = flags,
                  .faulty = n->faulty,
                  .encrypted = n->encrypted},
        .place = n->place,
        .body = body ? tc_blob_ref(body) : NULL,
    };
}

static void account_item(struct wal_index *x, const struct wal_item *item) {
    occupy_place(x, item->place, /* state= */ NULL);
    if (item->body)
        x->cached_bytes += wal__body_cost(item->entry.body_len);
}

static tc_err add_in_place(struct wal_index *x, struct wal_group_index *g, const struct wal_new *n,
                           struct tc_blob *body) {
    struct wal_item *old = wal__index_find(g, n->rec.idx);
    bool same = old && old->entry.ballot == n->rec.ballot && old->entry.chain == n->rec.chain;
    if (!same && !n->recovering)
        return TC_ENOTFOUND;
    if (old && !same)
        return TC_OK; /* already replaced; possible only if the log has lost records */
    if (old && n->faulty && !old->entry.faulty)
        return TC_OK; /* the copy is damaged, but the original is intact */
    struct wal_item item = item_of(n, body);
    account_item(x, &item);
    if (old) {
        drop_item(x, old);
        *old = item;
    } else {
        insert_at(g, lower_bound(g, n->rec.idx), &item);
    }
    return TC_OK;
}

static void add_entry(struct wal_index *x, struct wal_group_index *g, const struct wal_new *n,
                      struct tc_blob *body) {
    uint64_t last = g->count ? g->items[g->head + g->count - 1].entry.idx : 0;
    /* During recovery, keep the entries below a gap, because in-place copies later in the log may
     * fill it. wal__index_settle drops whatever remains below the last gap. */
    if (!n->recovering && g->count && n->rec.idx > last && n->rec.idx - last > 1)
        cut_from(x, g, 0);
    else
        cut_from(x, g, lower_bound(g, n->rec.idx));
    struct wal_item item = item_of(n, body);
    account_item(x, &item);
    insert_at(g, g->count, &item);
}

static void add_state(struct wal_index *x, struct wal_group_index *g, const struct wal_new *n,
                      struct tc_blob *body) {
    struct wal_state_item *s = &g->states[n->rec.type - WAL_HARDSTATE];
    if (s->lsn)
        release_place(x, s->place, s);
    tc_blob_unref(s->body);
    *s = (struct wal_state_item){
        .lsn = n->lsn,
        .place = n->place,
        .rec = n->rec,
        .body = body ? tc_blob_ref(body) : NULL,
        .lost = n->faulty,
    };
    occupy_place(x, s->place, s);
}

tc_err wal__index_add(struct wal_index *x, const struct wal_new *n, struct tc_blob *body) {
    if (n->rec.type == WAL_FORGET) {
        wal__index_forget(x, n->rec.group_id);
        return TC_OK;
    }
    bool in_place = (n->rec.flags & WAL_IN_PLACE) != 0;
    struct wal_group_index *g = wal__index_group(x, n->rec.group_id);
    if (in_place && g == NULL && !n->recovering)
        return TC_ENOTFOUND;
    if (g == NULL)
        g = group_make(x, n->rec.group_id);
    if (wal__is_state(n->rec.type))
        add_state(x, g, n, body);
    else if (in_place)
        return add_in_place(x, g, n, body);
    else
        add_entry(x, g, n, body);
    return TC_OK;
}

void wal__index_place(struct wal_index *x, const struct wal_record *rec, uint64_t lsn,
                      struct wal_place place, bool encrypted) {
    struct wal_group_index *g = wal__index_group(x, rec->group_id);
    if (g == NULL || rec->type == WAL_FORGET)
        return;
    struct wal_place *to = NULL;
    struct wal_state_item *state = NULL;
    if (wal__is_state(rec->type)) {
        state = &g->states[rec->type - WAL_HARDSTATE];
        to = state->lsn == lsn ? &state->place : NULL;
    } else {
        struct wal_item *item = wal__index_find(g, rec->idx);
        to = item && item->entry.lsn == lsn ? &item->place : NULL;
        if (to)
            item->entry.encrypted = encrypted;
    }
    if (to == NULL)
        return; /* superseded while it waited in the queue */
    TC_ASSERT(to->slot == WAL_NOWHERE);
    *to = place;
    occupy_place(x, place, state);
}

static void group_free(struct wal_index *x, struct wal_group_index *g) {
    cut_from(x, g, 0);
    for (size_t i = 0; i < WAL_STATE_TYPES; i++) {
        if (g->states[i].lsn)
            release_place(x, g->states[i].place, &g->states[i]);
        tc_blob_unref(g->states[i].body);
    }
    free(g->items);
    free(g);
}

void wal__index_forget(struct wal_index *x, uint64_t group_id) {
    struct wal_group_index *g = tc_map_del(&x->groups, tc_map_u64_key(&group_id));
    if (g)
        group_free(x, g);
}

void wal__index_trim(struct wal_index *x, uint64_t group_id, uint64_t idx) {
    struct wal_group_index *g = wal__index_group(x, group_id);
    if (g && idx < UINT64_MAX)
        cut_before(x, g, lower_bound(g, idx + 1));
}

void wal__index_settle(struct wal_index *x) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&x->groups, &at, &key, &value)) {
        struct wal_group_index *g = value;
        size_t keep = g->count;
        while (keep > 1 &&
               g->items[g->head + keep - 1].entry.idx == g->items[g->head + keep - 2].entry.idx + 1)
            keep--;
        if (keep > 1)
            cut_before(x, g, keep - 1);
    }
}

void wal__index_deinit(struct wal_index *x) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&x->groups, &at, &key, &value))
        group_free(x, value);
    tc_map_deinit(&x->groups);
}

static int compare_group_ids(const void *a, const void *b) {
    uint64_t left = *(const uint64_t *)a;
    uint64_t right = *(const uint64_t *)b;
    return (left > right) - (left < right);
}

uint64_t *wal__index_group_ids(const struct wal_index *x, size_t *ret_count) {
    uint64_t *group_ids = calloc(x->groups.count + 1, sizeof *group_ids);
    TC_ASSERT(group_ids != NULL);
    size_t count = 0;
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&x->groups, &at, &key, &value))
        group_ids[count++] = ((struct wal_group_index *)value)->group_id;
    tc_sort(group_ids, count, sizeof *group_ids, compare_group_ids);
    *ret_count = count;
    return group_ids;
}
