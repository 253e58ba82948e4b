/* Waits until the archive has all writes made to a table so far. All groups are awaited together,
 * so the wait is one archiver interval in total, not one per group. */
#include "base/array.h"
#include "engine/archive/tails.h"
#include "scrub/run/run_private.h"

#include <inttypes.h>

enum {
    MARK_TRIES_MAX = 20, /* retries cover splits and leader elections */
};

struct awaited {
    uint64_t group_id;
    uint64_t index; /* log index that the archive must reach; 0: none, or not known yet */
    bool is_held;   /* some node holds the group */
};

struct table_sync {
    const struct scrub_env *env;
    uint64_t table_id;
    struct awaited *all;
    size_t count;
    size_t cap;
};

static struct awaited *find_or_add_group(struct table_sync *r, uint64_t group_id) {
    for (size_t i = 0; i < r->count; i++)
        if (r->all[i].group_id == group_id)
            return &r->all[i];
    TC_RESERVE(r->all, r->cap, r->count + 1, 16);
    r->all[r->count] = (struct awaited){.group_id = group_id};
    return &r->all[r->count++];
}

/* Return the last log index of a group that was split or merged, or 0. Such a group cannot log a
 * scrub marker, so this entry is awaited instead. */
static uint64_t end_of(const Tercet__Pb__ReplicaInfo *r) {
    if (r->split && r->split->n_children > 0)
        return r->split->index;
    if (r->merge && r->merge->state >= TERCET__PB__MERGE_STATE__MERGE_MADE)
        return r->merge->index;
    return r->seal && r->seal->state == TERCET__PB__SEAL_STATE__SEAL_DONE ? r->seal->index : 0;
}

static void add_groups(struct table_sync *r, const struct scrub_nodes *nodes) {
    const struct scrub_replicas replicas = scrub_nodes_table(nodes, r->table_id);
    for (size_t i = 0; i < replicas.count; i++) {
        struct awaited *a = find_or_add_group(r, replicas.at[i].group_id);
        uint64_t end = end_of(replicas.at[i].info);
        a->is_held = true;
        a->index = end > a->index ? end : a->index;
    }
}

/* Log a scrub marker in each group that has none. Return false if a group is still without one. */
static bool try_log_markers(struct table_sync *r, const struct scrub_nodes *nodes,
                            tc_err *ret_err) {
    bool all = true;
    for (size_t i = 0; i < r->count; i++) {
        struct awaited *a = &r->all[i];
        if (!a->is_held || a->index != 0)
            continue;
        struct scrub_run *p = scrub__run_new(r->env, a->group_id);
        *ret_err = scrub__collect_replicas(p, nodes) ? scrub__log_marker(p) : TC_EUNAVAILABLE;
        a->index = p->index;
        all = all && a->index != 0;
        reference_free(scrub__run_end(p));
        if (*ret_err == TC_ECLOSED)
            return false;
    }
    return all;
}

/* Groups may be created or deleted meanwhile, so each attempt queries the nodes again. */
static tc_err log_markers(struct table_sync *r, const struct scrub_nodes *known) {
    for (int tries = 0; tries < MARK_TRIES_MAX; tries++) {
        struct scrub_nodes nodes;
        tc_err err = TC_OK;
        for (size_t i = 0; i < r->count; i++)
            r->all[i].is_held = false;
        scrub__nodes_query_again(r->env, known, &nodes);
        add_groups(r, &nodes);
        bool all = try_log_markers(r, &nodes, &err);
        scrub_nodes_deinit(&nodes);
        if (all)
            return TC_OK;
        if (err == TC_ECLOSED || !r->env->pause(r->env->user, SCRUB_POLL_MS))
            return TC_ECLOSED;
    }
    return TC_EUNAVAILABLE;
}

static bool is_archived(const struct table_sync *r, const struct awaited *a) {
    struct archive_manifest m = {0};
    uint64_t chain = 0, last = 0;
    if (a->index != 0 && archive_log_load(r->env->store, r->env->tails, a->group_id, &m) == TC_OK)
        last = archive_manifest_last(&m, &chain);
    archive_manifest_deinit(&m);
    return last >= a->index;
}

static void forget_deleted_groups(struct table_sync *r, const struct scrub_nodes *known) {
    struct scrub_nodes nodes;
    scrub__nodes_query_again(r->env, known, &nodes);
    const bool all_responded = scrub_nodes_unreachable(&nodes, /* ret_text= */ NULL) == 0;
    for (size_t i = 0; all_responded && i < r->count; i++)
        if (scrub_nodes_group(&nodes, r->all[i].group_id).count == 0)
            r->all[i] = (struct awaited){.group_id = r->all[i].group_id};
    scrub_nodes_deinit(&nodes);
}

static tc_err wait_for_archive(struct table_sync *r, const struct scrub_nodes *known) {
    uint32_t waited_ms = 0;
    for (size_t i = 0; i < r->count;) {
        if (is_archived(r, &r->all[i])) {
            i++;
            continue;
        }
        if (waited_ms >= r->env->archive_wait_ms)
            return TC_ETIMEOUT;
        if (!r->env->pause(r->env->user, SCRUB_POLL_MS))
            return TC_ECLOSED;
        waited_ms += SCRUB_POLL_MS;
        if (scrub__is_deletion_check_due(waited_ms))
            forget_deleted_groups(r, known);
    }
    return TC_OK;
}

static void explain_failure(const struct table_sync *r, tc_err err, struct tc_buf *ret_why) {
    for (size_t i = 0; i < r->count; i++) {
        const struct awaited *a = &r->all[i];
        if (err == TC_EUNAVAILABLE ? a->is_held && a->index == 0 : !is_archived(r, a)) {
            tc_buf_printf(ret_why, "group %" PRIu64 ": %s", a->group_id,
                          err == TC_EUNAVAILABLE ? "the group has no leader"
                                                 : "the archive lags behind");
            return;
        }
    }
}

tc_err scrub__sync_archive(const struct scrub_env *env, const struct scrub_nodes *nodes,
                           uint64_t table_id, struct tc_buf *ret_why) {
    struct table_sync r = {.env = env, .table_id = table_id};
    tc_err err = log_markers(&r, nodes);
    if (err == TC_OK)
        err = wait_for_archive(&r, nodes);
    if (err == TC_EUNAVAILABLE || err == TC_ETIMEOUT)
        explain_failure(&r, err, ret_why);
    free(r.all);
    return err;
}
