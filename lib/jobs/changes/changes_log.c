/* Reads the archived log between two points in time to find which items were written, and when. */
#include "base/crc32c.h"
#include "base/map.h"
#include "core/entry/entry.h"
#include "core/index/index_aux.h"
#include "core/paxos/paxos.h"
#include "core/txn/txn.h"
#include "engine/archive/tails.h"
#include "jobs/changes/changes_private.h"

#include <inttypes.h>

enum {
    NS_PER_US = 1000,
    NS_PER_MS = 1000000,
};

struct log {
    struct changes *c;
    struct tc_buf queue;  /* uint64_t ids of the groups and their successors, read or not */
    struct tc_map queued; /* the same ids */
    bool ends;            /* according to the manifest, the period ends in this segment */
    bool over;            /* the rest of this group's log is after the period */
    struct tc_buf object, scratch;
};

static void add_groups(struct log *l, const uint64_t *group_ids, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (tc_map_put(&l->queued, tc_map_u64_key(&group_ids[i]), l) == NULL)
            tc_buf_append(&l->queue, &group_ids[i], sizeof group_ids[i]);
}

/* ---- entries */

static tc_err mark_lock(struct log *l, struct tc_slice key, struct tc_slice value, uint64_t us) {
    struct txn_lock lock;
    if (value.len == 0) /* a lock release: a commit writes the item in the same entry */
        return TC_OK;
    if (txn_lock_decode(value, &lock) != TC_OK)
        return TC_ECORRUPT;
    return lock.writes
               ? changes__mark(l->c, index_key_owner(key), &(struct changes_mark){.locked_us = us})
               : TC_OK;
}

static tc_err mark_write(struct log *l, struct tc_slice body) {
    struct entry_write w;
    struct entry_mutation m;
    TC_TRY(entry_write_decode(body, &w));
    l->over = l->ends && w.hlc_ns / NS_PER_MS > l->c->config.to_ms;
    if (l->over || w.hlc_ns / NS_PER_MS <= l->c->config.from_ms)
        return TC_OK;
    for (struct entry_iter it = entry_iter(&w); entry_next(&it, &m);) {
        const enum index_kind kind = index_key_kind(m.key);
        const struct changes_mark mark = {.written_us = w.hlc_ns / NS_PER_US,
                                          .hash = changes__hash(m.key, m.item)};
        if (kind == INDEX_KIND_ITEM)
            TC_TRY(changes__mark(l->c, m.key, &mark));
        else if (kind == INDEX_KIND_LOCK)
            TC_TRY(mark_lock(l, m.key, m.item, mark.written_us));
    }
    return TC_OK;
}

static tc_err process_entry(struct log *l, const struct archive_entry *e) {
    struct entry_split split;
    struct entry_merge merge;
    struct entry_seal seal;
    switch (e->type) {
    case PAXOS_WRITE:
        return mark_write(l, e->body);
    case PAXOS_SPLIT:
        TC_TRY(entry_split_decode(e->body, &split));
        add_groups(l, split.group_ids, 2);
        return TC_OK;
    case PAXOS_SEAL:
        TC_TRY(entry_seal_decode(e->body, &seal));
        add_groups(l, &seal.merged_group_id, 1);
        return TC_OK;
    case PAXOS_MERGE:
        TC_TRY(entry_merge_decode(e->body, &merge));
        add_groups(l, &merge.merged_group_id, 1);
        return TC_OK;
    default:
        return TC_OK;
    }
}

/* ---- objects */

static tc_err load_segment(struct log *l, const struct archive_manifest *m,
                           const struct archive_segment_ref *ref, struct archive_segment *ret) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    if (archive_tail_segment(m, ref, ret))
        return TC_OK;
    archive_segment_key(m->group_id, ref->first, ref->last, ref->chain_after, key);
    tc_buf_clear(&l->object);
    TC_TRY(objstore_get(l->c->config.env->store, key, &l->object));
    if (tc_crc32c(0, l->object.data, l->object.len) != ref->crc)
        return TC_ECORRUPT;
    return archive_segment_decode(tc_buf_slice(&l->object), &l->scratch, ret);
}

static tc_err read_segment(struct log *l, const struct archive_manifest *m,
                           const struct archive_segment_ref *ref) {
    struct archive_segment s;
    struct archive_entry e;
    TC_TRY(load_segment(l, m, ref, &s));
    l->ends = ref->last_ms > l->c->config.to_ms;
    while (!l->over && archive_entry_next(&s.entries, &e))
        TC_TRY(process_entry(l, &e));
    return TC_OK;
}

/* Start at the newest segment whose writes all precede the period, because the entry that ends the
 * log may follow those writes. Segments without a write have no time. */
static size_t first_segment(const struct archive_manifest *m, uint64_t from_ms) {
    size_t at = m->segment_count;
    while (at > 0 && (m->segments[at - 1].last_ms == 0 || m->segments[at - 1].last_ms > from_ms))
        at--;
    return at > 0 ? at - 1 : 0;
}

/* Return true if no write of the period is missing before segment `at`. A trimmed gap is harmless
 * if a snapshot from before the period covers it. */
static bool follows_without_gap(const struct archive_manifest *m, size_t at, uint64_t from_ms) {
    const struct archive_segment_ref *s = &m->segments[at];
    bool covered = at == 0 || s->first == m->segments[at - 1].last + 1;
    for (size_t i = 0; i < m->snapshot_count && !covered; i++)
        covered = m->snapshots[i].index + 1 >= s->first && m->snapshots[i].wall_ms <= from_ms;
    return covered;
}

static tc_err read_segments(struct log *l, const struct archive_manifest *m) {
    const struct changes_config *config = &l->c->config;
    size_t first = first_segment(m, config->from_ms);
    l->over = false;
    for (size_t i = first; i < m->segment_count && !l->over; i++) {
        if (i > first && !follows_without_gap(m, i, config->from_ms))
            return TC_ECORRUPT;
        if (!config->may_continue(config->user))
            return TC_ECLOSED;
        TC_TRY(read_segment(l, m, &m->segments[i]));
    }
    return TC_OK;
}

static tc_err read_group(struct log *l, uint64_t group_id) {
    const struct changes_config *config = &l->c->config;
    struct archive_manifest m = {0};
    tc_err err = archive_log_load(config->env->store, config->env->tails, group_id, &m);
    if (err == TC_OK)
        err = read_segments(l, &m);
    archive_manifest_deinit(&m);
    if (err != TC_OK && err != TC_ECLOSED)
        tc_buf_printf(l->c->why, "failed to read the log of group %" PRIu64 ": %s", group_id,
                      tc_err_text(err));
    return err;
}

tc_err changes__read_log(struct changes *c, const Tercet__Pb__TableDescriptor *d) {
    TC_TRY(restore_history_wait(c->config.env, c->config.nodes, c->config.to_ms, d, c->why));
    struct log l = {.c = c};
    tc_err err = TC_OK;
    add_groups(&l, d->group_ids, d->n_group_ids);
    for (size_t i = 0; i < l.queued.count && err == TC_OK; i++)
        err = read_group(&l, ((const uint64_t *)(const void *)l.queue.data)[i]);
    tc_map_deinit(&l.queued);
    tc_buf_deinit(&l.queue);
    tc_buf_deinit(&l.object);
    tc_buf_deinit(&l.scratch);
    return err;
}
