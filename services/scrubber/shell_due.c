#include "scrubber/shell_due.h"

#include "base/minmax.h"
#include "daemon/worker.h"

enum {
    ROUTINE_SLICE_MIN_MS = 600000,
    REGIONS_RETRY_RUNS = 6,
};

/* ---- subjects */

static struct scrub_subject group_subject(const struct work *w, const struct scrub_nodes *nodes,
                                          uint64_t group_id) {
    const struct scrub_replicas replicas = scrub_nodes_group(nodes, group_id);
    /* Deleting ended groups relies on a recent check of the system group. */
    struct scrub_subject s = {
        .id = group_id,
        .written_percent =
            group_id == SYSTEM_GID ? 0 : (uint32_t)w->config.options->deep_written_percent};
    for (size_t i = 0; i < replicas.count; i++) {
        const Tercet__Pb__ReplicaInfo *r = replicas.at[i].info;
        s.position = max_u64(s.position, r->applied);
        s.items = max_u64(s.items, r->item_count);
        s.is_suspect |= tc_slice_has_prefix(tc_slice_str(r->state), TC_SLICE_LIT("damaged")) ||
                        r->archive_needs_snapshot;
        s.ignores_writes = r->is_canary;
    }
    return s;
}

/* An index is compared by reading its table, so the table's writes and size decide. A comparison
 * that failed because of concurrent writes is not retried while they continue. */
static struct scrub_subject index_subject(const struct work *w, const struct scrub_nodes *nodes,
                                          const struct scrub_global_index *which) {
    struct scrub_subject s = {.id = which->index_table_id,
                              .written_percent = (uint32_t)w->config.options->deep_written_percent,
                              .delays_retry = scrub_index_idle(nodes, which) == 0};
    for (uint64_t group_id = scrub_nodes_next_of_table(nodes, which->table_id, 0); group_id != 0;
         group_id = scrub_nodes_next_of_table(nodes, which->table_id, group_id)) {
        const struct scrub_subject group = group_subject(w, nodes, group_id);
        s.position += group.position;
        s.items += group.items;
    }
    return s;
}

static const struct scrub_global_index *find_index(const struct work *w, uint64_t id) {
    return tc_map_get(&w->planned_indexes, tc_map_u64_key(&id));
}

/* Without a manifest to measure bytes by, log entries are compared with items. */
static bool measure_backlog(void *user, const struct scrub_subject *subject,
                            uint64_t since_position, struct scrub_backlog *ret_backlog) {
    struct work *w = user;
    if (w->store == NULL || find_index(w, subject->id)) {
        *ret_backlog = (struct scrub_backlog){.written = subject->position - since_position,
                                              .stored = subject->items};
        return true;
    }
    return w->env.pause(w, w->env.pace_ms) &&
           scrub_measure_backlog(&w->env, subject->id, since_position, subject->position,
                                 ret_backlog) == TC_OK;
}

static void forget_subject(void *user, uint64_t id) {
    scrub_verified_forget(((struct work *)user)->verified, id);
}

struct scrub_schedule *due_schedule_new(struct work *w) {
    return scrub_schedule_new(
        &(struct scrub_schedule_config){.age_max_ms = w->config.options->idle_interval_ms,
                                        .seed = daemon_now_ns(),
                                        .measure = measure_backlog,
                                        .forget = forget_subject,
                                        .user = w});
}

/* ---- results */

/* Without an archive, the two checks that need it never run, and repeating them would not help. */
static enum scrub_outcome outcome_of(const struct work *w, const Tercet__Pb__ScrubGroup *g) {
    enum scrub_outcome outcome = SCRUB_OUTCOME_CLEAN;
    for (size_t i = 0; i < g->n_checks; i++) {
        const Tercet__Pb__ScrubCheck *c = g->checks[i];
        bool needs_archive = strcmp(c->name, "archive") == 0 || strcmp(c->name, "reference") == 0;
        if (c->state == TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED)
            return SCRUB_OUTCOME_DAMAGED;
        if (strcmp(c->name, SCRUB_CHECK_REGIONS) == 0 &&
            !scrub_schedule_is_damaged(w->schedule, g->group_id))
            continue; /* see regions_verified_ms */
        if (c->state != TERCET__PB__SCRUB_STATE__SCRUB_CLEAN && (w->store || !needs_archive))
            outcome = SCRUB_OUTCOME_NOT_RUN;
    }
    return outcome;
}

/* A region may be away for days, and every run would then read all global tables. A result without
 * the comparison is therefore dated back, so that it becomes too old after a few runs. */
static uint64_t regions_verified_ms(const struct work *w, const Tercet__Pb__ScrubGroup *g) {
    const struct scrubber_options *o = w->config.options;
    const uint64_t retry_ms =
        min_u64(REGIONS_RETRY_RUNS * o->deep_interval_ms, o->idle_interval_ms);
    if (scrub_regions_state(g) != TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN)
        return UINT64_MAX;
    return g->ended_ms - min_u64(g->ended_ms, o->idle_interval_ms - retry_ms);
}

void due_record(struct work *w, const struct scrub_nodes *nodes, const Tercet__Pb__ScrubGroup *g,
                const struct scrub_global_index *which) {
    uint64_t position = which ? index_subject(w, nodes, which).position : g->index;
    /* Most deep scrubs skip the older objects of the archive, which must be read in time too. */
    uint64_t verified_ms = scrub_verified_since_ms(w->verified, g->group_id);
    scrub_schedule_record(
        w->schedule, g->group_id, position, outcome_of(w, g),
        min_u64(verified_ms != 0 ? verified_ms : g->ended_ms, regions_verified_ms(w, g)));
}

/* ---- the run */

static void add_subject(struct work *w, const struct scrub_subject *subject, uint64_t now_ms) {
    board_keep_skipped(w->config.board, subject->id);
    scrub_schedule_add(w->schedule, subject, now_ms);
}

/* Group IDs are looked up one at a time, because a quick run may replace the nodes' reports. */
static void make_plan(struct work *w, struct scrub_nodes *nodes, struct tc_buf *ret_indexes) {
    const uint64_t now_ms = w->env.wall_ms(w);
    bool is_complete = scrub_nodes_unreachable(nodes, /* ret_text= */ NULL) == 0;
    scrub_schedule_begin(w->schedule);
    for (uint64_t group_id = scrub_nodes_next_group_id(nodes, 0);
         group_id != 0 && !work_is_stopping(w);
         group_id = scrub_nodes_next_group_id(nodes, group_id)) {
        const struct scrub_subject subject = group_subject(w, nodes, group_id);
        if (work_claims(w, group_id))
            add_subject(w, &subject, now_ms);
        work_compare_replicas_if_due(w, nodes);
    }
    scrub_list_indexes(nodes, ret_indexes);
    struct scrub_global_index *indexes = (void *)ret_indexes->data;
    for (size_t i = 0; i < ret_indexes->len / sizeof *indexes; i++) {
        if (!work_claims(w, indexes[i].index_table_id))
            continue;
        const struct scrub_subject subject = index_subject(w, nodes, &indexes[i]);
        tc_map_put(&w->planned_indexes, tc_map_u64_key(&subject.id), &indexes[i]);
        add_subject(w, &subject, now_ms);
    }
    is_complete = is_complete && scrub_nodes_unreachable(nodes, /* ret_text= */ NULL) == 0;
    scrub_schedule_end(w->schedule, is_complete);
}

/* The subject may have ended, or passed to another scrubber, while it was waiting. */
static void scrub_subject(struct work *w, struct scrub_nodes *nodes, uint64_t id) {
    static const struct work_request scheduled = {.depth = SCRUB_DEEP};
    const struct scrub_global_index *which = find_index(w, id);
    progress_next(&w->progress, id);
    if (!work_claims(w, id))
        return;
    if (which)
        work_scrub_index(w, nodes, which, &scheduled);
    else if (scrub_nodes_next_group_id(nodes, id - 1) == id)
        work_scrub_group(w, nodes, id, &scheduled);
}

static struct scrub_queue publish_queue(struct work *w) {
    const struct scrub_queue q = scrub_schedule_queue(w->schedule);
    board_due(w->config.board, q.count, q.since_ms);
    return q;
}

bool due_scrub_all(struct work *w, struct scrub_nodes *nodes) {
    const uint64_t slice_ms = max_u64(w->config.options->deep_interval_ms, ROUTINE_SLICE_MIN_MS);
    uint64_t until_ns = UINT64_MAX;
    struct tc_buf indexes = {0};
    make_plan(w, nodes, &indexes);
    struct scrub_queue q = publish_queue(w);
    progress_add_total(&w->progress, q.count);
    while (q.count > 0 && daemon_now_ns() < until_ns && !work_is_stopping(w)) {
        if (q.next_is_routine && until_ns == UINT64_MAX)
            until_ns = daemon_now_ns() + slice_ms * 1000000;
        scrub_subject(w, nodes, q.next_id);
        scrub_schedule_pop(w->schedule);
        q = publish_queue(w);
        work_compare_replicas_if_due(w, nodes);
    }
    tc_map_deinit(&w->planned_indexes);
    w->planned_indexes = (struct tc_map){0};
    tc_buf_deinit(&indexes);
    return q.count == 0;
}
