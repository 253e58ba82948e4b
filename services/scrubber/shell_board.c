#include "scrubber/shell_board_private.h"

#include "base/array.h"
#include "base/map.h"
#include "daemon/daemon.h"
#include "daemon/worker.h"
#include "proto/bytes.h"

#include <stdio.h>

enum {
    GAUGE_UPDATES_PER_RUN = 100,
};

const char *const board_depth_names[BOARD_DEPTHS] = {"quick", "deep"};

struct board *board_new(struct scrubber_metrics *metrics) {
    struct board *b = tc_calloc(1, sizeof *b);
    pthread_mutex_init(&b->lock, NULL);
    b->metrics = metrics;
    b->job.kind = "";
    board_scrubbers(b, 1);
    return b;
}

static void free_result(Tercet__Pb__ScrubGroup *g) {
    if (g)
        tercet__pb__scrub_group__free_unpacked(g, NULL);
}

void board_free(struct board *b) {
    if (!b)
        return;
    for (size_t i = 0; i < b->count; i++)
        for (int d = 0; d < BOARD_DEPTHS; d++)
            free_result(b->rows[i].last[d]);
    for (size_t i = 0; i < BOARD_RECENT_COUNT_MAX; i++)
        if (b->recent[i].finding)
            tercet__pb__scrub_finding__free_unpacked(b->recent[i].finding, NULL);
    free(b->rows);
    tc_buf_deinit(&b->problem);
    pthread_mutex_destroy(&b->lock);
    free(b);
}

static size_t lower_bound(const struct board *b, uint64_t group_id) {
    size_t low = 0, high = b->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (b->rows[middle].group_id < group_id)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static struct board_row *find_or_add(struct board *b, uint64_t group_id) {
    size_t i = lower_bound(b, group_id);
    if (i < b->count && b->rows[i].group_id == group_id)
        return &b->rows[i];
    TC_RESERVE(b->rows, b->max, b->count + 1, 64);
    memmove(&b->rows[i + 1], &b->rows[i], (b->count - i) * sizeof *b->rows);
    b->rows[i] = (struct board_row){.group_id = group_id};
    b->count++;
    return &b->rows[i];
}

/* A group's state is the worse of its quick and deep results. */
static Tercet__Pb__ScrubState row_state(const struct board_row *r) {
    Tercet__Pb__ScrubState worst = TERCET__PB__SCRUB_STATE__SCRUB_CLEAN;
    for (int d = 0; d < BOARD_DEPTHS; d++) {
        Tercet__Pb__ScrubState one = r->last[d] ? scrub_group_state(r->last[d]) : worst;
        if (one == TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED)
            return one;
        if (one != TERCET__PB__SCRUB_STATE__SCRUB_CLEAN)
            worst = one;
    }
    return worst;
}

/* A group's first check can come while its replicas are being created, or while the cluster is
 * starting. If only that check did not run, the next one decides the group's state. */
static bool awaits_second_check(const struct board_row *r) {
    for (int d = 0; d < BOARD_DEPTHS; d++)
        if (r->last[d] && !r->is_first[d] &&
            scrub_group_state(r->last[d]) != TERCET__PB__SCRUB_STATE__SCRUB_CLEAN)
            return false;
    return row_state(r) == TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN;
}

static void update_archive_gauges(struct board *b) {
    uint64_t log_bytes = 0, snapshot_bytes = 0, waste = 0, failing = 0;
    for (size_t i = 0; i < b->count; i++) {
        const Tercet__Pb__ScrubGroup *g = b->rows[i].last[SCRUB_DEEP];
        failing += b->rows[i].archive_failures > 1;
        if (g == NULL || g->archive == NULL)
            continue;
        log_bytes += g->archive->segment_bytes;
        snapshot_bytes += g->archive->snapshot_bytes;
        waste += g->archive->waste;
    }
    daemon_metric_set(b->metrics->archive_log_bytes, (int64_t)log_bytes);
    daemon_metric_set(b->metrics->archive_snapshot_bytes, (int64_t)snapshot_bytes);
    daemon_metric_set(b->metrics->archive_waste_objects, (int64_t)waste);
    daemon_metric_set(b->metrics->archive_failing_groups, (int64_t)failing);
}

static void update_region_gauges(struct board *b) {
    int64_t differing = 0, not_compared = 0;
    for (size_t i = 0; i < b->count; i++) {
        const Tercet__Pb__ScrubGroup *g = b->rows[i].last[SCRUB_DEEP];
        differing += b->rows[i].regions_differ;
        not_compared += g && scrub_regions_state(g) == TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN;
    }
    daemon_metric_set(b->metrics->regions_differing_groups, differing);
    daemon_metric_set(b->metrics->regions_not_compared_groups, not_compared);
    if (not_compared == 0)
        b->not_compared_since_ns = 0;
    else if (b->not_compared_since_ns == 0)
        b->not_compared_since_ns = daemon_now_ns();
}

uint64_t board_not_compared_ns(struct board *b, uint64_t now_ns) {
    const uint64_t since_ns = b->not_compared_since_ns;
    return since_ns != 0 && since_ns < now_ns ? now_ns - since_ns : 0;
}

static void update_gauges(struct board *b) {
    update_region_gauges(b);
    update_archive_gauges(b);
    int64_t count[3] = {0}, findings = 0;
    for (size_t i = 0; i < b->count; i++) {
        count[row_state(&b->rows[i])] += !awaits_second_check(&b->rows[i]);
        for (int d = 0; d < BOARD_DEPTHS; d++)
            findings += b->rows[i].last[d] ? (int64_t)b->rows[i].last[d]->n_findings : 0;
    }
    daemon_metric_set(b->metrics->groups_clean, count[TERCET__PB__SCRUB_STATE__SCRUB_CLEAN]);
    daemon_metric_set(b->metrics->groups_damaged, count[TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED]);
    daemon_metric_set(b->metrics->groups_not_run, count[TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN]);
    daemon_metric_set(b->metrics->findings, findings);
}

/* Computing the gauges walks all rows, so do it at most about GAUGE_UPDATES_PER_RUN times per run.
 */
static void update_gauges_if_due(struct board *b) {
    if (++b->posts * GAUGE_UPDATES_PER_RUN < b->count)
        return;
    b->posts = 0;
    update_gauges(b);
}

static void count_checks(struct board *b, const Tercet__Pb__ScrubGroup *g) {
    for (size_t i = 0; i < g->n_checks; i++) {
        const Tercet__Pb__ScrubCheck *c = g->checks[i];
        struct daemon_metric *family = c->state == TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED
                                           ? b->metrics->damaged_total
                                           : b->metrics->not_run_total;
        if (c->state != TERCET__PB__SCRUB_STATE__SCRUB_CLEAN)
            daemon_metric_add(daemon_metric_with(family, c->name, ""), 1);
    }
    daemon_metric_add(b->metrics->pages_total, g->pages);
    daemon_metric_add(b->metrics->archive_entries_total, g->archive_entries);
}

static void record_regions(struct board *b, struct board_row *r, const Tercet__Pb__ScrubGroup *g) {
    const Tercet__Pb__ScrubState state = scrub_regions_state(g);
    struct daemon_metric *keys = b->metrics->region_keys_total;
    /* A scrub that fails early has no check "regions", and must not clear a difference. */
    if (state == TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED)
        r->regions_differ = true;
    else if (state == TERCET__PB__SCRUB_STATE__SCRUB_CLEAN && scrub_group_state(g) == state)
        r->regions_differ = false;
    daemon_metric_add(daemon_metric_with(keys, "compared", ""), g->region_items_compared);
    daemon_metric_add(daemon_metric_with(keys, "skipped", ""), g->region_keys_skipped);
}

static void add_recent_findings(struct board *b, const Tercet__Pb__ScrubGroup *g) {
    for (size_t i = 0; i < g->n_findings; i++) {
        struct board_recent *r = &b->recent[b->recent_count++ % BOARD_RECENT_COUNT_MAX];
        if (r->finding)
            tercet__pb__scrub_finding__free_unpacked(r->finding, NULL);
        *r = (struct board_recent){
            .group_id = g->group_id,
            .ms = g->ended_ms,
            .finding = (Tercet__Pb__ScrubFinding *)proto_dup(&g->findings[i]->base)};
    }
}

void board_post_take(struct board *b, Tercet__Pb__ScrubGroup *g, enum scrub_depth depth) {
    pthread_mutex_lock(&b->lock);
    struct board_row *r = find_or_add(b, g->group_id);
    r->posted = ++b->posted;
    r->is_first[depth] = !r->last[SCRUB_QUICK] && !r->last[SCRUB_DEEP];
    free_result(r->last[depth]);
    r->last[depth] = g;
    if (depth == SCRUB_DEEP) { /* a deep result includes the quick check */
        free_result(r->last[SCRUB_QUICK]);
        r->last[SCRUB_QUICK] = NULL;
        record_regions(b, r, g);
        if (g->archive)
            r->archive_failures = g->archive->problem[0] ? r->archive_failures + 1 : 0;
    }
    daemon_metric_add(daemon_metric_with(b->metrics->groups_total, board_depth_names[depth], ""),
                      1);
    count_checks(b, g);
    add_recent_findings(b, g);
    update_gauges_if_due(b);
    pthread_mutex_unlock(&b->lock);
}

void board_job(struct board *b, const char *kind, const char *table, uint64_t now_ms) {
    pthread_mutex_lock(&b->lock);
    b->job.kind = kind;
    b->job.began_ms = now_ms;
    (void)snprintf(b->job.table, sizeof b->job.table, "%s", table);
    pthread_mutex_unlock(&b->lock);
    daemon_metric_set(b->metrics->job_running, kind[0] != 0);
}

void board_scrubbers(struct board *b, size_t count) {
    pthread_mutex_lock(&b->lock);
    b->scrubbers = count;
    pthread_mutex_unlock(&b->lock);
    daemon_metric_set(b->metrics->scrubbers, (int64_t)count);
}

void board_due(struct board *b, size_t count, uint64_t since_ms) {
    pthread_mutex_lock(&b->lock);
    b->due_count = count;
    b->due_since_ms = since_ms;
    pthread_mutex_unlock(&b->lock);
    daemon_metric_set(b->metrics->groups_due, (int64_t)count);
}

uint64_t board_overdue_ms(struct board *b, uint64_t now_ms) {
    pthread_mutex_lock(&b->lock);
    uint64_t since_ms = b->due_since_ms;
    pthread_mutex_unlock(&b->lock);
    return since_ms != 0 && since_ms < now_ms ? now_ms - since_ms : 0;
}

void board_problem(struct board *b, struct tc_slice text) {
    pthread_mutex_lock(&b->lock);
    tc_buf_clear(&b->problem);
    tc_buf_append_slice(&b->problem, text);
    pthread_mutex_unlock(&b->lock);
}

uint64_t board_run_begin(struct board *b) {
    pthread_mutex_lock(&b->lock);
    uint64_t mark = b->posted + 1;
    pthread_mutex_unlock(&b->lock);
    return mark;
}

static struct board_row *find_row(const struct board *b, uint64_t group_id) {
    size_t at = lower_bound(b, group_id);
    return at < b->count && b->rows[at].group_id == group_id ? &b->rows[at] : NULL;
}

/* A deep result includes the quick check, and replaces the quick result. */
static const Tercet__Pb__ScrubGroup *newest_result(const struct board_row *r) {
    return r->last[SCRUB_QUICK] ? r->last[SCRUB_QUICK] : r->last[SCRUB_DEEP];
}

bool board_keep(struct board *b, uint64_t group_id, uint64_t index, uint64_t now_ms,
                uint64_t age_max_ms) {
    pthread_mutex_lock(&b->lock);
    struct board_row *r = find_row(b, group_id);
    const Tercet__Pb__ScrubGroup *g = r ? newest_result(r) : NULL;
    bool keep = g && index != 0 && g->index == index && now_ms >= g->ended_ms &&
                now_ms - g->ended_ms < age_max_ms &&
                scrub_group_state(g) == TERCET__PB__SCRUB_STATE__SCRUB_CLEAN;
    if (keep)
        r->posted = ++b->posted;
    pthread_mutex_unlock(&b->lock);
    return keep;
}

static void mark_row(struct board *b, uint64_t group_id, bool keeps) {
    pthread_mutex_lock(&b->lock);
    struct board_row *r = find_row(b, group_id);
    if (r)
        r->posted = keeps ? ++b->posted : 0;
    pthread_mutex_unlock(&b->lock);
}

void board_keep_skipped(struct board *b, uint64_t group_id) {
    mark_row(b, group_id, /* keeps= */ true);
}

void board_release(struct board *b, uint64_t group_id) {
    mark_row(b, group_id, /* keeps= */ false);
}

void board_run_end(struct board *b, enum scrub_depth depth, uint64_t mark) {
    pthread_mutex_lock(&b->lock);
    b->passes[depth]++;
    size_t kept = 0;
    for (size_t i = 0; i < b->count; i++) {
        if (b->rows[i].posted < mark || b->rows[i].posted == 0) {
            free_result(b->rows[i].last[SCRUB_QUICK]);
            free_result(b->rows[i].last[SCRUB_DEEP]);
        } else {
            b->rows[kept++] = b->rows[i];
        }
    }
    b->count = kept;
    update_gauges(b);
    pthread_mutex_unlock(&b->lock);
}

void board_pack(struct board *b, uint64_t group_id, struct tc_buf *ret_reply) {
    Tercet__Pb__ScrubRunReply reply = TERCET__PB__SCRUB_RUN_REPLY__INIT;
    pthread_mutex_lock(&b->lock);
    reply.groups = tc_calloc(BOARD_DEPTHS * b->count + 1, sizeof(Tercet__Pb__ScrubGroup *));
    for (size_t i = 0; i < b->count; i++)
        for (int d = 0; d < BOARD_DEPTHS; d++)
            if (b->rows[i].last[d] && (group_id == 0 || b->rows[i].group_id == group_id))
                reply.groups[reply.n_groups++] = b->rows[i].last[d];
    tc_buf_append_u8(&b->problem, 0);
    b->problem.len--;
    reply.problem = (char *)b->problem.data;
    proto_append(ret_reply, &reply.base);
    pthread_mutex_unlock(&b->lock);
    free((void *)reply.groups);
}
