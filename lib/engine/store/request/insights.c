#include "engine/store/request/insights.h"

#include "base/assert.h"
#include "core/heat/heat_watch.h"
#include "engine/store/replica/aux.h"
#include "proto/bytes.h"
#include "proto/table.pb-c.h"

#include <stdlib.h>

enum {
    SERVED = 0,
    REFUSED = 1,
};

struct store_insight {
    struct heat_watch *watch[2]; /* served, throttled; NULL if there were none */
};

static uint32_t now_s(const struct store *s) {
    return (uint32_t)(store__now_ns(s) / STORE_SECOND_NS);
}

/* ---- allocating rings */

static void free_ring(struct store *s, struct heat_watch **watch) {
    s->request.insight_rings -= *watch != NULL;
    free(*watch);
    *watch = NULL;
}

void store__insights_free(struct replica *r) {
    for (int i = 0; r->request.insights && i < 2; i++)
        free_ring(r->store, &r->request.insights->watch[i]);
    free(r->request.insights);
    r->request.insights = NULL;
}

void store__insights_expire(struct replica *r) {
    uint32_t now = now_s(r->store);
    for (int i = 0; r->request.insights && i < 2; i++)
        if (r->request.insights->watch[i] &&
            now - r->request.insights->watch[i]->now_s > HEAT_WATCH_AGE_S)
            free_ring(r->store, &r->request.insights->watch[i]);
    if (r->request.insights && r->request.insights->watch[SERVED] == NULL &&
        r->request.insights->watch[REFUSED] == NULL)
        store__insights_free(r);
}

/* Return true if another ring may be allocated. Scans for old rings at most once per minute. */
static bool has_room(struct store *s) {
    uint64_t now_ns = store__now_ns(s);
    if (s->request.insight_rings < STORE_INSIGHT_RINGS_MAX)
        return true;
    if (now_ns < s->request.insight_sweep_ns)
        return false;
    s->request.insight_sweep_ns = now_ns + 60 * (uint64_t)STORE_SECOND_NS;
    for (size_t i = 0; i < s->replica_count; i++)
        store__insights_expire(s->replicas[i]);
    return s->request.insight_rings < STORE_INSIGHT_RINGS_MAX;
}

static struct heat_watch *watch_of(struct replica *r, int kind) {
    struct store *s = r->store;
    if (r->request.insights && r->request.insights->watch[kind])
        return r->request.insights->watch[kind];
    if (!has_room(s))
        return NULL;
    if (r->request.insights == NULL)
        r->request.insights = calloc(1, sizeof *r->request.insights);
    struct heat_watch *w = malloc(sizeof *w);
    TC_ASSERT(r->request.insights != NULL && w != NULL);
    heat_watch_init(w, r->group_id ^ store__now_ns(s), now_s(s));
    r->request.insights->watch[kind] = w;
    s->request.insight_rings++;
    return w;
}

static void sample_key(struct replica *r, int kind, struct tc_slice key, uint32_t requests) {
    struct heat_watch *w = key.len ? watch_of(r, kind) : NULL;
    if (w)
        heat_watch_note(w, key, requests, now_s(r->store));
}

void store__insights_sample(struct replica *r, uint32_t mode, struct tc_slice key,
                            tc_err admitted) {
    if (admitted == TC_ETHROTTLED)
        sample_key(r, REFUSED, key, 1);
    else if (admitted == TC_OK && mode != TERCET__PB__INSIGHTS_MODE__INSIGHTS_THROTTLED)
        sample_key(r, SERVED, key, 1);
}

void store__insights_add_throttled(struct replica *r, const Tercet__Pb__RefusedKey *refused) {
    if (refused == NULL)
        return;
    r->request.use.throttled_by_table += refused->requests;
    sample_key(r, REFUSED, proto_slice(refused->key), refused->requests);
}

/* ---- reporting */

struct store_insight_lists {
    Tercet__Pb__KeyCount keys[2][2][HEAT_WATCH_TOP_MAX]; /* by kind; partition keys, items */
    Tercet__Pb__KeyCount *pointers[2][2][HEAT_WATCH_TOP_MAX];
};

/* Return the offset of an item's sort key, or the key's length if it was truncated before that. */
static size_t partition_part(struct tc_slice key) {
    for (size_t at = 9; at + 1 < key.len; at++)
        if (key.data[at] == 0 && key.data[at + 1] == 0)
            return at + 2;
        else
            at += key.data[at] == 0; /* 00 ff encodes 00 */
    return key.len;
}

static size_t item_part(struct tc_slice key) {
    return partition_part(key) < key.len ? key.len : 0;
}

/* A request to a global index has only a partition key, which may consist of several values. */
static size_t whole_key(struct tc_slice key) {
    return key.len;
}

static size_t fill_list(const struct heat_watch_top *top, Tercet__Pb__KeyCount *keys,
                        Tercet__Pb__KeyCount **pointers) {
    for (size_t i = 0; i < top->count; i++) {
        tercet__pb__key_count__init(&keys[i]);
        keys[i].key = proto_bytes(top->keys[i].key);
        keys[i].requests = top->keys[i].requests;
        pointers[i] = &keys[i];
    }
    return top->count;
}

static Tercet__Pb__KeysInfo *fill_kind(const struct replica *r, int kind,
                                       struct store_insight_info *parts) {
    const struct heat_watch *w = r->request.insights->watch[kind];
    struct store_insight_lists *l = parts->lists;
    Tercet__Pb__KeysInfo *info = &parts->keys[kind];
    bool index = store__aux_is_global(r);
    struct heat_watch_top top;
    if (w == NULL)
        return NULL;
    tercet__pb__keys_info__init(info);
    heat_watch_top(w, now_s(r->store), index ? whole_key : partition_part, &top);
    info->seconds = top.seconds;
    info->requests = top.requests;
    info->partition_keys = l->pointers[kind][0];
    info->n_partition_keys = fill_list(&top, l->keys[kind][0], l->pointers[kind][0]);
    if (index)
        return info;
    heat_watch_top(w, now_s(r->store), item_part, &top);
    info->items = l->pointers[kind][1];
    info->n_items = fill_list(&top, l->keys[kind][1], l->pointers[kind][1]);
    return info;
}

void store__insights_fill(const struct replica *r, Tercet__Pb__ReplicaInfo *info,
                          struct store_insight_info *parts) {
    if (r->request.insights == NULL)
        return;
    parts->lists = calloc(1, sizeof *parts->lists);
    TC_ASSERT(parts->lists != NULL);
    info->served_keys = fill_kind(r, SERVED, parts);
    info->refused_keys = fill_kind(r, REFUSED, parts);
}

void store__insights_info_free(struct store_insight_info *parts) {
    free(parts->lists);
    parts->lists = NULL;
}
