#include "stream/trigger/plan.h"

#include "base/hash.h"
#include "base/mutant.h"
#include "base/sort.h"

#include <stdlib.h>

static void sort_by_key(struct tc_buf *array, size_t size) {
    tc_sort(array->data, array->len / size, size, trigger_key_compare);
}

/* A collision is harmless, because the rows' random tokens still tell them apart. */
static uint64_t id_of(const struct trigger_row *row) {
    const struct trigger_key *k = &row->key;
    if (k->trigger_id == 0)
        return row->lease.owner;
    return tc_hash64(tc_slice_str(k->shard_id),
                     tc_hash64(tc_slice_str(k->table), k->trigger_id) ^ k->capture_id);
}

static void watch_range(struct trigger_watch *w, struct membership *m, size_t first, size_t end,
                        uint64_t now_ms) {
    struct tc_buf peers = {0};
    membership_expire(m, now_ms, w->lease_ms + 1); /* a lease includes its last millisecond */
    for (size_t i = first; i < end; i++) {
        struct trigger_row *row = &w->rows[i];
        const struct membership_peer peer =
            membership_observe(m, id_of(row), row->lease.token, now_ms);
        row->lapsed = !membership_is_live(m, peer);
        tc_buf_append(&peers, &peer, sizeof peer);
    }
    (void)membership_replace(m, tc_buf_slice(&peers));
    tc_buf_deinit(&peers);
}

void trigger_watch_rows(struct trigger_watch *w, struct tc_buf *rows_take, uint64_t now_ms) {
    sort_by_key(rows_take, sizeof *w->rows);
    tc_buf_deinit(&w->memory);
    w->memory = *rows_take;
    *rows_take = (struct tc_buf){0};
    w->rows = (struct trigger_row *)(void *)w->memory.data;
    w->row_count = w->memory.len / sizeof *w->rows;
    size_t heartbeats = 0;
    while (heartbeats < w->row_count && w->rows[heartbeats].key.trigger_id == 0)
        heartbeats++;
    watch_range(w, &w->daemons, 0, heartbeats, now_ms);
    watch_range(w, &w->leases, heartbeats, w->row_count, now_ms);
}

void trigger_watch_deinit(struct trigger_watch *w) {
    tc_buf_deinit(&w->memory);
    membership_deinit(&w->leases);
    membership_deinit(&w->daemons);
    w->rows = NULL;
    w->row_count = 0;
}

static uint64_t score(uint64_t owner, struct tc_slice shard_id, uint64_t trigger_id) {
    return tc_hash64(shard_id, owner ^ trigger_id);
}

/* Daemons may briefly disagree, which is safe because only the lease permits delivery. */
static bool is_assigned_here(const struct trigger_watch *w, const struct trigger_key *key) {
    const struct tc_slice id = tc_slice_str(key->shard_id);
    return membership_rank(&w->daemons, w->owner, score, id, key->trigger_id) == 0;
}

static void join_rows(const struct trigger_watch *w, uint64_t trigger_id, struct tc_buf *shards) {
    const size_t listed = trigger_shard_count(shards);
    sort_by_key(shards, sizeof(struct trigger_shard));
    for (size_t i = 0; i < w->row_count; i++) {
        const struct trigger_row *row = &w->rows[i];
        if (row->key.trigger_id != trigger_id)
            continue;
        struct trigger_shard *s =
            tc_search(&row->key, shards->data, listed, sizeof *s, trigger_key_compare);
        if (s == NULL) {
            s = (struct trigger_shard *)(void *)tc_buf_extend(shards, sizeof *s);
            *s = (struct trigger_shard){.key = row->key, .expired = true};
        }
        s->lease = row->lease;
        s->lapsed = row->lapsed;
    }
    sort_by_key(shards, sizeof(struct trigger_shard));
}

static uint64_t published_ms(const char *shard_id) {
    const char *dash = strchr(shard_id, '-');
    return dash ? strtoull(dash + 1, NULL, 10) : 0;
}

/* Plan the shards of one table. */
static void plan_table(const struct trigger_watch *w, const Tercet__Pb__TriggerRecord *d,
                       struct trigger_shard *shards, size_t count) {
    uint64_t current_stream = UINT64_MAX; /* the first with an unfinished shard */
    bool expired_unfinished = false;
    for (struct trigger_shard *s = shards; s < shards + count; s++) {
        s->verdict = s->lease.finished && s->expired ? TRIGGER_FORGET : TRIGGER_SKIP;
        if (s->lease.finished)
            continue;
        if (current_stream == UINT64_MAX)
            current_stream = s->key.capture_id;
        expired_unfinished |= s->expired;

        struct trigger_key parent_key = s->key;
        memcpy(parent_key.shard_id, s->parent, sizeof s->parent);
        struct trigger_shard *parent =
            tc_search(&parent_key, shards, count, sizeof *s, trigger_key_compare);
        bool is_new = s->lease.token == 0;
        if (is_new && parent && parent->verdict == TRIGGER_FORGET)
            parent->verdict = TRIGGER_SKIP; /* its row is the proof that it was not lost */
        /* With the parent gone, any expired shard may be an ancestor. */
        bool is_orphan = is_new && parent == NULL && s->parent[0];
        bool waits = parent ? !parent->lease.finished : is_orphan && expired_unfinished;
        s->parent_lost = is_orphan && published_ms(s->key.shard_id) > d->created_ms;
        if (TC_MUTANT("trigger-starts-child-early"))
            waits = false;
        if (s->key.capture_id != current_stream && !TC_MUTANT("trigger-starts-stream-early"))
            waits = true;
        if (waits || !is_assigned_here(w, &s->key))
            continue;
        bool is_free = s->lease.owner == 0 || s->lease.owner == w->owner || s->lapsed;
        s->verdict = is_free || TC_MUTANT("trigger-steals-lease") ? TRIGGER_RUN : TRIGGER_AWAIT;
    }
}

void trigger_plan(const struct trigger_watch *w, const Tercet__Pb__TriggerRecord *d,
                  struct tc_buf *shards) {
    join_rows(w, d->id, shards);
    struct trigger_shard *all = trigger_shards(shards);
    const size_t count = trigger_shard_count(shards);
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && strcmp(all[end].key.table, all[first].key.table) == 0)
            end++;
        plan_table(w, d, all + first, end - first);
    }
}
