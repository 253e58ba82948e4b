/* Garbage collection of ended groups: those of deleted tables, and partitions that were split or
 * merged. They are not trimmed, because no replica is left to compare them with. A group's archive
 * is kept complete while a stream or any restore point in a retention window needs it. After that,
 * only the objects that backups pin are kept. */
#include "base/alloc.h"
#include "base/assert.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "base/sort.h"
#include "engine/archive/tails.h"
#include "engine/archive/trim.h"
#include "scrub/run/run_private.h"
#include "scrub/run/unused.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define DAY_MS UINT64_C(86400000)
/* Without a manifest the group's table is unknown, so the longest recovery window is assumed. */
#define UNKNOWN_WINDOW_MS (36 * DAY_MS)
#define MARKER_PREFIX     "group-"

enum {
    NAME_BYTES = 64,
    PAUSE_AFTER_DELETES = 100, /* pause after deleting this many objects */
};

struct archived_group {
    uint64_t group_id;
    uint64_t table_id;   /* 0: it has no manifest */
    uint64_t parents[2]; /* 0: none */
    uint64_t newest_ms;  /* time of the newest write; 0: not known */
    uint64_t last_chain;
    bool has_tail; /* the end of its log is still in bundles */
    bool needs_parents;
    bool ended;
    bool stays;
    bool due; /* the deletion delay has passed; ignored if it stays */
};

struct collection {
    const struct scrub_env *env;
    const struct scrub_nodes *nodes;
    const struct scrub_ended_rules *rules;
    struct archived_group *at; /* ascending by group_id */
    size_t count;
    /* The earlier and the later of the wall clock and the newest write of any group. Ages are
     * measured with low_ms and events are dated with high_ms, so one wrong clock cannot cause an
     * early deletion. */
    uint64_t low_ms;
    uint64_t high_ms;
};

static struct scrub_retention group_retention(const struct collection *r, uint64_t group_id,
                                              uint64_t table_id) {
    struct scrub_retention retention = {0};
    r->rules->retention(r->rules->user, group_id, table_id, &retention);
    return retention;
}

static void marker_name(uint64_t group_id, char ret_name[NAME_BYTES]) {
    (void)snprintf(ret_name, NAME_BYTES, MARKER_PREFIX "%016" PRIx64, group_id);
}

/* ---- listing the groups */

static void add_listed_group(void *user, const char *key, uint64_t size_bytes) {
    struct tc_buf *ids = user;
    uint64_t group_id = 0, last = 0;
    (void)size_bytes;
    if (ids->len > 0)
        memcpy(&last, ids->data + ids->len - sizeof last, sizeof last);
    if (sscanf(key, "groups/%16" SCNx64 "/", &group_id) == 1 && group_id > last)
        tc_buf_append(ids, &group_id, sizeof group_id);
}

/* A group may have any number of objects, so each page starts after the last group seen. */
tc_err scrub_archived_groups(struct objstore *store, struct tc_buf *ret_ids) {
    char after[64] = "";
    uint64_t last = 0;
    for (bool more = true; more;) {
        TC_TRY(objstore_list(store, "groups/", after[0] ? after : NULL, add_listed_group, ret_ids,
                             &more));
        if (ret_ids->len == 0)
            break;
        memcpy(&last, ret_ids->data + ret_ids->len - sizeof last, sizeof last);
        (void)snprintf(after, sizeof after, "groups/%016" PRIx64 "/z", last);
    }
    return TC_OK;
}

static tc_err list_groups(struct collection *r) {
    struct tc_buf ids = {0};
    tc_err err = scrub_archived_groups(r->env->store, &ids);
    r->count = err == TC_OK ? ids.len / sizeof(uint64_t) : 0;
    r->at = tc_calloc(r->count + 1, sizeof *r->at);
    for (size_t i = 0; i < r->count; i++)
        memcpy(&r->at[i].group_id, ids.data + i * sizeof(uint64_t), sizeof(uint64_t));
    tc_buf_deinit(&ids);
    return err;
}

static uint64_t newest_ms(const struct archive_manifest *m) {
    uint64_t ms = m->snapshot_count ? m->snapshots[m->snapshot_count - 1].wall_ms : 0;
    for (size_t i = 0; i < m->segment_count; i++)
        ms = m->segments[i].last_ms > ms ? m->segments[i].last_ms : ms;
    return ms;
}

/* Once the start of a group's log has been trimmed, no restore point needs its parents. */
static bool needs_parents(const struct collection *r, const struct archive_manifest *m) {
    uint64_t now_ms = r->env->wall_ms(r->env->user), back_ms = r->rules->keep_ms + DAY_MS;
    uint64_t window_ms = group_retention(r, m->group_id, m->table_id).window_ms;
    back_ms = window_ms > back_ms ? window_ms : back_ms;
    const struct archive_restore_points moments = {.since_ms =
                                                       now_ms > back_ms ? now_ms - back_ms : 0};
    bool begins = m->cut_count == 0 || m->cuts[0].first > m->base_index + 1;
    return m->parent_group_id != 0 && begins && archive_trim_needs_parents(m, &moments);
}

static tc_err read_groups(struct collection *r) {
    uint64_t log_ms = 0;
    for (size_t i = 0; i < r->count; i++) {
        struct archived_group *e = &r->at[i];
        struct archive_manifest m = {0};
        tc_err err = archive_log_load(r->env->store, r->env->tails, e->group_id, &m);
        if (err != TC_OK && err != TC_ENOTFOUND)
            return err;
        e->table_id = m.table_id;
        e->parents[0] = m.parent_group_id;
        e->parents[1] = m.right_group_id;
        e->newest_ms = newest_ms(&m);
        (void)archive_manifest_last(&m, &e->last_chain);
        e->has_tail = m.tail.len > 0;
        e->needs_parents = needs_parents(r, &m);
        log_ms = e->newest_ms > log_ms ? e->newest_ms : log_ms;
        archive_manifest_deinit(&m);
        if (!r->env->pause(r->env->user, r->env->pace_ms) ||
            (r->rules->on_manifest && !r->rules->on_manifest(r->rules->user)))
            return TC_ECLOSED;
    }
    uint64_t wall_ms = r->env->wall_ms(r->env->user);
    r->low_ms = wall_ms < log_ms ? wall_ms : log_ms;
    r->high_ms = wall_ms < log_ms ? log_ms : wall_ms;
    return TC_OK;
}

/* ---- choosing what to retain */

static int by_group_id(const void *a, const void *b) {
    const struct archived_group *x = a, *y = b;
    return (x->group_id > y->group_id) - (x->group_id < y->group_id);
}

/* Retain, transitively, the parents of every retained group that is rebuilt from its parents. */
static void keep_parents(struct collection *r) {
    for (bool changed = true; changed;) {
        changed = false;
        for (size_t i = 0; i < r->count; i++)
            for (int side = 0; side < 2 && r->at[i].stays && r->at[i].needs_parents; side++) {
                const struct archived_group key = {.group_id = r->at[i].parents[side]};
                struct archived_group *parent =
                    tc_search(&key, r->at, r->count, sizeof key, by_group_id);
                changed |= parent && !parent->stays;
                if (parent)
                    parent->stays = true;
            }
    }
}

static uint64_t age_ms(const struct collection *r, uint64_t at_ms) {
    return r->low_ms > at_ms ? r->low_ms - at_ms : 0;
}

/* Decide whether to retain an ended group. It ended when the catalog stopped referring to it, which
 * may be long after its newest write. */
static tc_err decide_ended_group(struct collection *r, struct archived_group *e) {
    char name[NAME_BYTES];
    uint64_t ended_ms = 0;
    bool is_new = false;
    marker_name(e->group_id, name);
    TC_TRY(unused_since(r->env->store, name, e->last_chain, r->high_ms, &ended_ms, &is_new));
    const struct scrub_retention retention = group_retention(r, e->group_id, e->table_id);
    uint64_t window_ms = e->table_id != 0 ? retention.window_ms : UNKNOWN_WINDOW_MS;
    uint64_t ended_for_ms = age_ms(r, ended_ms);
    /* Shards also pass through groups without writes, so the newest write alone cannot decide. */
    bool has_shards =
        retention.log_from_ms != 0 && max_u64(ended_ms, e->newest_ms) >= retention.log_from_ms;
    e->stays = retention.frozen || has_shards || retention.at_count > 0 ||
               ended_for_ms < window_ms ||
               age_ms(r, e->newest_ms != 0 ? e->newest_ms : ended_ms) < r->rules->keep_ms ||
               (retention.pin_count > 0 && !r->rules->prunes);
    e->due = !is_new && !e->stays && ended_for_ms - window_ms >= r->env->delete_after_ms;
    return TC_OK;
}

/* The catalog alone is no proof, because a recovered system group may have lost a table's record.
 */
static tc_err choose_retained(struct collection *r) {
    const bool shows_all = scrub_nodes_show_all_groups(r->nodes, r->rules->directory);
    for (size_t i = 0; i < r->count; i++) {
        struct archived_group *e = &r->at[i];
        e->ended = !r->rules->in_catalog(r->rules->user, e->group_id) && shows_all &&
                   scrub_nodes_group(r->nodes, e->group_id).count == 0;
        e->stays = !e->ended;
        if (e->ended)
            TC_TRY(decide_ended_group(r, e));
    }
    keep_parents(r);
    return TC_OK;
}

/* `tercet restore` can bring an ended group back. Its marker must then be removed. */
static bool is_ended(void *user, const char *name) {
    const struct collection *r = user;
    const struct archived_group key = {.group_id =
                                           strtoull(name + strlen(MARKER_PREFIX), NULL, 16)};
    const struct archived_group *e = tc_search(&key, r->at, r->count, sizeof key, by_group_id);
    return e != NULL && e->ended;
}

/* ---- deleting */

static bool is_pinned(const struct scrub_retention *retention, const char *key) {
    struct archive_garbage w = {0};
    if (TC_MUTANT("trim-deletes-needed-group"))
        return false;
    if (sscanf(key, "groups/%*16[0-9a-f]/snapshot/%20" SCNu64, &w.first) == 1)
        w.parts = 1;
    else if (sscanf(key, "groups/%*16[0-9a-f]/log/%20" SCNu64 "-%20" SCNu64, &w.first, &w.last) !=
             2)
        return false;
    return archive_extents_read(retention->pins, retention->pin_count, &w);
}

static tc_err delete_below(const struct collection *r, const struct archived_group *e,
                           const char *what) {
    char prefix[NAME_BYTES];
    struct tc_buf keys = {0};
    const struct scrub_retention retention = group_retention(r, e->group_id, e->table_id);
    (void)snprintf(prefix, sizeof prefix, "groups/%016" PRIx64 "/%s", e->group_id, what);
    tc_err err = unused_list_keys(r->env->store, prefix, &keys);
    for (size_t at = 0, deleted = 0; at < keys.len && err == TC_OK;) {
        const char *key = (const char *)keys.data + at;
        at += strlen(key) + 1;
        if (is_pinned(&retention, key))
            continue;
        err = objstore_remove(r->env->store, key);
        if (err == TC_OK && ++deleted % PAUSE_AFTER_DELETES == 0 &&
            !r->env->pause(r->env->user, r->env->pace_ms))
            err = TC_ECLOSED;
    }
    tc_buf_deinit(&keys);
    return err;
}

/* Delete the manifests after the data, because they record which table the data belongs to. */
static tc_err delete_group(const struct collection *r, const struct archived_group *e) {
    TC_ASSERT(e->ended && e->due && !e->stays);
    TC_TRY(delete_below(r, e, "log/"));
    TC_TRY(delete_below(r, e, "snapshot/"));
    TC_TRY(delete_below(r, e, "manifest/"));
    return delete_below(r, e, "");
}

/* A pruned group has no manifest. Its marker is backdated, so that the rest is deleted with the
 * last plan instead of waiting for UNKNOWN_WINDOW_MS. */
static tc_err backdate_marker(const struct collection *r, const struct archived_group *e) {
    char name[NAME_BYTES];
    marker_name(e->group_id, name);
    return unused_store(r->env->store, name, e->last_chain, /* since_ms= */ 1);
}

static tc_err delete_due(struct collection *r, struct scrub_ended_counts *counts) {
    for (size_t i = 0; i < r->count; i++) {
        struct archived_group *e = &r->at[i];
        if (e->stays)
            continue;
        bool pinned = group_retention(r, e->group_id, e->table_id).pin_count > 0;
        counts->ended += !pinned;
        if (!e->due)
            continue;
        TC_TRY(delete_group(r, e));
        if (pinned && e->table_id != 0)
            TC_TRY(backdate_marker(r, e));
        counts->deleted += !pinned;
        /* An archiver that is compacting the tail stores a manifest again. The marker stays until
         * the next run, which can then delete that manifest without another wait. */
        e->ended = pinned || e->has_tail;
    }
    return TC_OK;
}

tc_err scrub_collect_ended(const struct scrub_env *env, const struct scrub_nodes *nodes,
                           const struct scrub_ended_rules *rules,
                           struct scrub_ended_counts *ret_counts) {
    struct collection r = {.env = env, .nodes = nodes, .rules = rules};
    *ret_counts = (struct scrub_ended_counts){0};
    tc_err err = list_groups(&r);
    if (err == TC_OK)
        err = read_groups(&r);
    ret_counts->groups = r.count;
    if (err == TC_OK)
        err = choose_retained(&r);
    if (err == TC_OK)
        err = delete_due(&r, ret_counts);
    if (err == TC_OK)
        err = unused_retain(env->store, MARKER_PREFIX, is_ended, &r);
    free(r.at);
    return err;
}
