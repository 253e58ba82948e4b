/* The archive of groups that have ended: tables that were deleted, partitions that were split or
 * merged. No replica is left to compare it with, so it is deleted whole or stays as it is. */
#include "base/assert.h"
#include "base/map.h"
#include "engine/archive/tails.h"
#include "engine/archive/trim.h"
#include "scrub/pass/pass_private.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define DAY_MS (UINT64_C(24) * 60 * 60 * 1000)

struct pass_ended {
    struct tc_map since; /* group_id -> uint64_t: since when its archive may go, ms */
};

struct entry {
    uint64_t group_id;
    uint64_t table_id;
    uint64_t parents[2]; /* 0: none */
    uint64_t newest_ms;  /* write; 0: none is known */
    bool needs_parents;
    bool stays;
};

struct run {
    const struct pass_env *env;
    const struct pass_nodes *nodes;
    const struct pass_ended_rules *rules;
    struct entry *at; /* ascending by group_id */
    size_t count;
    uint64_t now_ms; /* by the clock, or by the newest write of all if that is behind */
};

static void forget(struct pass_ended *e) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&e->since, &at, &key, &value))
        free(value);
    tc_map_deinit(&e->since);
    e->since = (struct tc_map){0};
}

struct pass_ended *pass_ended_new(void) {
    struct pass_ended *e = calloc(1, sizeof *e);
    TC_ASSERT(e != NULL);
    return e;
}

void pass_ended_free(struct pass_ended *e) {
    if (e == NULL)
        return;
    forget(e);
    free(e);
}

/* ---- what there is */

static void note_group(void *user, const char *key, uint64_t size_bytes) {
    struct tc_buf *ids = user;
    uint64_t group_id = 0, last = 0;
    (void)size_bytes;
    if (ids->len > 0)
        memcpy(&last, ids->data + ids->len - sizeof last, sizeof last);
    if (sscanf(key, "groups/%16" SCNx64 "/", &group_id) == 1 && group_id > last)
        tc_buf_append(ids, &group_id, sizeof group_id);
}

/* One group may have any number of objects: the next page begins behind the last one seen. */
tc_err pass_archived_groups(struct objstore *store, struct tc_buf *ret_ids) {
    char after[64] = "";
    uint64_t last = 0;
    for (bool more = true; more;) {
        TC_TRY(
            objstore_list(store, "groups/", after[0] ? after : NULL, note_group, ret_ids, &more));
        if (ret_ids->len == 0)
            break;
        memcpy(&last, ret_ids->data + ret_ids->len - sizeof last, sizeof last);
        (void)snprintf(after, sizeof after, "groups/%016" PRIx64 "/z", last);
    }
    return TC_OK;
}

static tc_err list_groups(struct run *r) {
    struct tc_buf ids = {0};
    tc_err err = pass_archived_groups(r->env->store, &ids);
    r->count = err == TC_OK ? ids.len / sizeof(uint64_t) : 0;
    r->at = calloc(r->count + 1, sizeof *r->at);
    TC_ASSERT(r->at != NULL);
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

/* Once a group's log has lost its beginning, nobody needs what was before that. */
static bool needs_parents(const struct run *r, const struct archive_manifest *m) {
    struct pass_wants wants = {0};
    uint64_t now_ms = r->env->wall_ms(r->env->user), back_ms = r->rules->keep_ms + DAY_MS;
    r->rules->moments(r->rules->user, m->table_id, &wants);
    back_ms = wants.window_ms > back_ms ? wants.window_ms : back_ms;
    const struct archive_moments moments = {.since_ms = now_ms > back_ms ? now_ms - back_ms : 0,
                                            .at_ms = wants.at_ms,
                                            .at_count = wants.at_count};
    bool begins = m->cut_count == 0 || m->cuts[0].first > m->base_index + 1;
    return m->parent_group_id != 0 && begins && archive_trim_needs_parents(m, &moments);
}

static tc_err read_groups(struct run *r) {
    for (size_t i = 0; i < r->count; i++) {
        struct entry *e = &r->at[i];
        struct archive_manifest m = {0};
        tc_err err = archive_log_load(r->env->store, r->env->tails, e->group_id, &m);
        e->stays = err == TC_ENOTFOUND; /* its first segment, perhaps */
        if (err != TC_OK && err != TC_ENOTFOUND)
            return err;
        e->table_id = m.table_id;
        e->parents[0] = m.parent_group_id;
        e->parents[1] = m.right_group_id;
        e->newest_ms = newest_ms(&m);
        e->needs_parents = needs_parents(r, &m);
        r->now_ms = e->newest_ms > r->now_ms ? e->newest_ms : r->now_ms;
        archive_manifest_deinit(&m);
        if (!r->env->pause(r->env->user, r->env->pace_ms))
            return TC_ECLOSED;
    }
    uint64_t wall_ms = r->env->wall_ms(r->env->user);
    r->now_ms = wall_ms < r->now_ms ? wall_ms : r->now_ms;
    return TC_OK;
}

/* ---- what stays */

static bool on_a_node(const struct run *r, uint64_t group_id) {
    for (size_t i = 0; i < r->nodes->count; i++)
        if (r->nodes->node[i].info == NULL || pass__find(r->nodes->node[i].info, group_id))
            return true;
    return false;
}

/* A wanted moment lies in its life, or before it. */
static bool is_wanted(const struct run *r, const struct entry *e) {
    struct pass_wants wants = {0};
    r->rules->moments(r->rules->user, e->table_id, &wants);
    bool wanted = wants.window_ms > 0 && e->newest_ms + wants.window_ms + DAY_MS >= r->now_ms;
    for (size_t i = 0; i < wants.at_count; i++)
        wanted |= wants.at_ms[i] <= e->newest_ms + DAY_MS;
    return wanted;
}

static bool is_old(const struct run *r, const struct entry *e) {
    return e->newest_ms != 0 && e->newest_ms < r->now_ms &&
           r->now_ms - e->newest_ms >= r->rules->keep_ms;
}

static int by_group_id(const void *a, const void *b) {
    const struct entry *x = a, *y = b;
    return (x->group_id > y->group_id) - (x->group_id < y->group_id);
}

/* Whoever stays and is rebuilt from its parents keeps them, and these theirs. */
static void keep_parents(struct run *r) {
    for (bool changed = true; changed;) {
        changed = false;
        for (size_t i = 0; i < r->count; i++)
            for (int side = 0; side < 2 && r->at[i].stays && r->at[i].needs_parents; side++) {
                const struct entry key = {.group_id = r->at[i].parents[side]};
                struct entry *parent = bsearch(&key, r->at, r->count, sizeof key, by_group_id);
                changed |= parent && !parent->stays;
                if (parent)
                    parent->stays = true;
            }
    }
}

static void choose(struct run *r) {
    for (size_t i = 0; i < r->count; i++) {
        struct entry *e = &r->at[i];
        e->stays |= r->rules->on_record(r->rules->user, e->group_id) || on_a_node(r, e->group_id) ||
                    !is_old(r, e) || is_wanted(r, e);
    }
    keep_parents(r);
}

/* ---- what goes */

struct page {
    struct tc_buf keys; /* zero-ended */
};

static void note_key(void *user, const char *key, uint64_t size_bytes) {
    struct page *p = user;
    (void)size_bytes;
    tc_buf_append(&p->keys, key, strlen(key) + 1);
}

static tc_err delete_below(const struct run *r, uint64_t group_id, const char *what) {
    char prefix[64];
    struct page p = {0};
    bool more = true;
    tc_err err = TC_OK;
    (void)snprintf(prefix, sizeof prefix, "groups/%016" PRIx64 "/%s", group_id, what);
    while (more && err == TC_OK) {
        tc_buf_clear(&p.keys);
        err = objstore_list(r->env->store, prefix, NULL, note_key, &p, &more);
        for (size_t at = 0; at < p.keys.len && err == TC_OK;) {
            const char *key = (const char *)p.keys.data + at;
            err = objstore_remove(r->env->store, key);
            at += strlen(key) + 1;
        }
        if (err == TC_OK && !r->env->pause(r->env->user, r->env->pace_ms))
            err = TC_ECLOSED;
    }
    tc_buf_deinit(&p.keys);
    return err;
}

/* The newest manifest last: without one, nobody would know any more what the rest is. */
static tc_err delete_group(const struct run *r, uint64_t group_id) {
    TC_TRY(delete_below(r, group_id, "log/"));
    TC_TRY(delete_below(r, group_id, "snapshot/"));
    return delete_below(r, group_id, "manifest/");
}

/* Since when it may go; from now on, if it did not stand so at the last run. */
static uint64_t since_of(struct run *r, const struct pass_ended *e, struct tc_map *next,
                         uint64_t group_id) {
    const uint64_t *known = tc_map_get(&e->since, tc_map_u64_key(&group_id));
    uint64_t *since = malloc(sizeof *since);
    TC_ASSERT(since != NULL);
    *since = known ? *known : r->env->wall_ms(r->env->user);
    tc_map_put(next, tc_map_u64_key(&group_id), since);
    return *since;
}

static tc_err delete_old(struct run *r, struct pass_ended *e, struct pass_ended_counts *counts) {
    struct tc_map next = {0};
    tc_err err = TC_OK;
    for (size_t i = 0; i < r->count; i++) {
        if (r->at[i].stays)
            continue;
        uint64_t now_ms = r->env->wall_ms(r->env->user), group_id = r->at[i].group_id;
        bool known = tc_map_get(&e->since, tc_map_u64_key(&group_id)) != NULL;
        uint64_t since_ms = since_of(r, e, &next, group_id);
        counts->ended++;
        if (err != TC_OK || !known || now_ms < since_ms ||
            now_ms - since_ms < r->env->delete_after_ms)
            continue;
        err = delete_group(r, group_id);
        counts->deleted += err == TC_OK;
    }
    forget(e);
    e->since = next;
    return err;
}

tc_err pass_ended_run(struct pass_ended *e, const struct pass_env *env,
                      const struct pass_nodes *nodes, const struct pass_ended_rules *rules,
                      struct pass_ended_counts *ret_counts) {
    struct run r = {.env = env, .nodes = nodes, .rules = rules};
    *ret_counts = (struct pass_ended_counts){0};
    tc_err err = list_groups(&r);
    if (err == TC_OK)
        err = read_groups(&r);
    ret_counts->groups = r.count;
    if (err == TC_OK) {
        choose(&r);
        err = delete_old(&r, e, ret_counts);
    }
    free(r.at);
    return err;
}
