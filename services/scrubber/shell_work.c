#include "scrubber/shell_work.h"

#include "base/assert.h"
#include "base/encode.h"
#include "daemon/worker.h"
#include "engine/archive/tails.h"
#include "scrubber/shell_archive.h"
#include "scrubber/shell_due.h"
#include "scrubber/shell_nodes.h"
#include "scrubber/shell_share.h"

#include <inttypes.h>
#include <stdlib.h>

#define MS_NS UINT64_C(1000000)

enum {
    INDEX_TRIES_MAX = 3,
    INDEX_RETRY_MS = 500,
    ELECTION_WAIT_MS = 5000,
    ARCHIVE_SHORT_WAIT_MS = 2000,
    REST_MAX_MS = 1000,
};

/* ---- the environment of a scrub run */

static tc_err call_node(void *user, const char *addr, const char *method, struct tc_slice request,
                        uint32_t deadline_ms, struct tc_buf *ret_reply) {
    struct work *w = user;
    return stop_token_call(w->stop_token, w->config.rpc, addr, method, request, deadline_ms,
                           ret_reply);
}

static void ask_nodes(void *user, struct scrub_node *nodes, size_t count, uint32_t deadline_ms) {
    struct work *w = user;
    nodes_ask_all(w->stop_token, w->config.rpc, TC_SLICE_EMPTY, deadline_ms, nodes, count);
}

/* Sleep for at least ms. A background run sleeps three times as long as it has worked since the
 * last pause, up to REST_MAX_MS, to leave the archive, disks and CPU to clients. */
static bool pause_ms(void *user, uint32_t ms) {
    struct work *w = user;
    peers_renew(&w->peers);
    uint64_t worked_ms = (daemon_now_ns() - w->paused_ns) / 1000000;
    uint64_t rest_ms = worked_ms * 3 < REST_MAX_MS ? worked_ms * 3 : REST_MAX_MS;
    if (w->is_urgent)
        rest_ms = 0;
    bool keep_running = stop_token_sleep(w->stop_token, rest_ms > ms ? (uint32_t)rest_ms : ms);
    w->paused_ns = daemon_now_ns();
    return keep_running;
}

static uint64_t wall_ms(void *user) {
    struct work *w = user;
    return tc_wall_ms(tc_clock_wall(&w->clock.clock));
}

static void on_wait(void *user, const char *what, uint32_t max_ms) {
    struct work *w = user;
    progress_waits(&w->progress, what, max_ms, daemon_now_ns());
}

static bool on_read(void *user, uint64_t bytes) {
    struct work *w = user;
    peers_renew(&w->peers);
    daemon_metric_add(w->config.metrics->archive_read_bytes_total, bytes);
    return true;
}

static void on_scratch_error(void *user, tc_err err) {
    struct work *w = user;
    if (!w->scratch_failed)
        DAEMON_WARN(
            w->config.log,
            "cannot use a scratch file; free some space or repair the disk: data=\"%s\" err=%s",
            w->env.dir, tc_err_name(err));
    w->scratch_failed = true;
    daemon_metric_set(w->config.metrics->scratch_failing, 1);
}

/* ---- one group or index */

bool work_is_stopping(struct work *w) {
    return !stop_token_sleep(w->stop_token, 0);
}

static void log_finding(const struct work *w, uint64_t group_id,
                        const Tercet__Pb__ScrubFinding *f) {
    struct tc_buf item = {0};
    if (f->table[0]) {
        tc_buf_printf(&item, " table=%s %s=", f->table, f->is_range ? "start" : "key");
        tc_hex_append(&item, tc_slice(f->key.data, f->key.len));
    }
    tc_buf_append_u8(&item, 0);
    DAEMON_ERROR(w->config.log, "damage found: gid=%" PRIu64 " check=%s copy=\"%s\" what=\"%s\"%s",
                 group_id, f->check, f->copy, f->what, (const char *)item.data);
    tc_buf_deinit(&item);
}

static void log_group(const struct work *w, const Tercet__Pb__ScrubGroup *g) {
    for (size_t i = 0; i < g->n_findings; i++)
        log_finding(w, g->group_id, g->findings[i]);
    for (size_t i = 0; i < g->n_checks; i++)
        if (g->checks[i]->state == TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN)
            DAEMON_WARN(w->config.log, "check not run: gid=%" PRIu64 " check=%s why=\"%s\"",
                        g->group_id, g->checks[i]->name, g->checks[i]->why);
}

/* A scrubber keeps a group in which it found damage, because the group's new owner may not look at
 * it for a long time. */
bool work_claims(struct work *w, uint64_t id) {
    bool claims = share_takes(w->config.share, id) || scrub_schedule_is_damaged(w->schedule, id);
    if (!claims)
        board_release(w->config.board, id);
    return claims;
}

static bool is_undecided(const Tercet__Pb__ScrubGroup *g) {
    for (size_t i = 0; i < g->n_checks; i++)
        if (g->checks[i]->state == TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN)
            return true;
    return false;
}

/* Leaders may have changed while earlier groups were scrubbed, so query the nodes for each index
 * and again after an inconclusive result. A scheduled run asks only those that held its groups. */
static Tercet__Pb__ScrubGroup *check_index(struct work *w, const struct scrub_nodes *known,
                                           const struct scrub_global_index *which, bool demanded) {
    for (int tries = 1;; tries++) {
        struct scrub_nodes nodes;
        if (demanded)
            scrub_nodes_query(&w->env, w->catalog.addrs, w->catalog.addr_count, &nodes);
        else
            scrub_nodes_query_tables(&w->env, known, which->table_id, which->index_table_id,
                                     &nodes);
        Tercet__Pb__ScrubGroup *g = scrub_check_index(&w->env, &nodes, which);
        bool all_respond = scrub_nodes_unreachable(&nodes, /* ret_text= */ NULL) == 0;
        scrub_nodes_deinit(&nodes);
        if (!is_undecided(g) || tries == INDEX_TRIES_MAX ||
            !stop_token_sleep(w->stop_token, all_respond ? INDEX_RETRY_MS : 0))
            return g;
        tercet__pb__scrub_group__free_unpacked(g, NULL);
    }
}

void work_scrub_index(struct work *w, const struct scrub_nodes *nodes,
                      const struct scrub_global_index *which, const struct work_request *what) {
    Tercet__Pb__ScrubGroup *g = check_index(w, nodes, which, what->demanded);
    log_group(w, g);
    due_record(w, nodes, g, which);
    board_post_take(w->config.board, g, SCRUB_DEEP);
}

/* All groups share one archive. If it lagged for this group, shorten the wait for the following
 * groups until one of them is up to date. */
static void adjust_archive_wait(struct work *w, const Tercet__Pb__ScrubGroup *g) {
    uint32_t full_wait_ms = (uint32_t)w->config.options->archive_wait_ms;
    bool lags = w->store && g->index > g->archive_index;
    w->env.archive_wait_ms =
        lags && full_wait_ms > ARCHIVE_SHORT_WAIT_MS ? ARCHIVE_SHORT_WAIT_MS : full_wait_ms;
}

/* A group that was requested by ID gets a result even if it does not exist. A run over all groups
 * skips a group that has ended since the run began. */
void work_scrub_group(struct work *w, struct scrub_nodes *nodes, uint64_t group_id,
                      const struct work_request *what) {
    if (what->depth == SCRUB_DEEP)
        owner_follow_restore(w);
    Tercet__Pb__ScrubGroup *g = scrub_check_group_refreshing(&w->env, nodes, group_id, what->depth);
    if (g == NULL && what->group_id != 0)
        g = scrub_check_group(&w->env, nodes, group_id, what->depth);
    if (g == NULL)
        return;
    log_group(w, g);
    /* If one group stays without a leader, many may, so do not wait for the next group's leader. */
    w->env.election_wait_ms = g->index != 0 ? ELECTION_WAIT_MS : 0;
    if (what->depth == SCRUB_DEEP) {
        adjust_archive_wait(w, g);
        archive_report_changes(w, g);
        due_record(w, nodes, g, /* which= */ NULL);
    } else if (g->n_findings > 0) {
        scrub_schedule_record_damage(w->schedule, group_id);
    }
    board_post_take(w->config.board, g, what->depth);
}

/* ---- runs */

struct pass {
    uint64_t mark;
    uint64_t began_ns;
    bool all_responded;
};

/* Query all nodes, replacing the earlier responses in `nodes`. */
static struct pass begin_pass(struct work *w, struct scrub_nodes *nodes) {
    struct pass pass = {.mark = board_run_begin(w->config.board), .began_ns = daemon_now_ns()};
    struct tc_buf problem = {0};
    scrub_nodes_deinit(nodes);
    catalog_discover(&w->catalog, 0);
    scrub_nodes_query(&w->env, w->catalog.addrs, w->catalog.addr_count, nodes);
    size_t unreachable = scrub_nodes_unreachable(nodes, &problem);
    daemon_metric_set(w->config.metrics->nodes_silent, (int64_t)unreachable);
    if (unreachable > 0)
        DAEMON_WARN(w->config.log, "scrub run is incomplete: why=\"%.*s\"",
                    TC_SLICE_ARGS(tc_buf_slice(&problem)));
    board_problem(w->config.board, tc_buf_slice(&problem));
    tc_buf_deinit(&problem);
    w->env.election_wait_ms = ELECTION_WAIT_MS;
    pass.all_responded = unreachable == 0;
    return pass;
}

/* `covers_all` is false for a run that checked only one group, or none. */
static void end_pass(struct work *w, const struct pass *pass, enum scrub_depth depth,
                     bool covers_all) {
    if (work_is_stopping(w))
        return;
    if (covers_all)
        board_run_end(w->config.board, depth, pass->all_responded ? pass->mark : 0);
    daemon_metric_observe(daemon_metric_with(w->config.metrics->pass_seconds,
                                             depth == SCRUB_DEEP ? "deep" : "quick", ""),
                          daemon_now_ns() - pass->began_ns);
}

static uint64_t count_groups(const struct scrub_nodes *nodes) {
    uint64_t count = 0;
    for (uint64_t group_id = scrub_nodes_next_group_id(nodes, 0); group_id != 0;
         group_id = scrub_nodes_next_group_id(nodes, group_id))
        count++;
    return count;
}

/* Return true if the group's last result is still valid because nothing was written since.
 * Scrubbing would wake a quiet group needlessly. */
static bool keep_idle_result(struct work *w, const struct scrub_nodes *nodes, uint64_t group_id) {
    return board_keep(w->config.board, group_id, scrub_nodes_idle_index(nodes, group_id),
                      wall_ms(w), w->config.options->idle_interval_ms);
}

/* Comparing an index reads all items, so a quick run only keeps its last result. */
static void keep_index_results(struct work *w, const struct scrub_nodes *nodes) {
    struct tc_buf listed = {0};
    scrub_list_indexes(nodes, &listed);
    const struct scrub_global_index *indexes = (const void *)listed.data;
    for (size_t i = 0; i < listed.len / sizeof *indexes; i++)
        if (work_claims(w, indexes[i].index_table_id))
            board_keep_skipped(w->config.board, indexes[i].index_table_id);
    tc_buf_deinit(&listed);
}

static bool needs_snapshot(const struct scrub_nodes *nodes, uint64_t group_id) {
    const struct scrub_replicas replicas = scrub_nodes_group(nodes, group_id);
    for (size_t i = 0; i < replicas.count; i++)
        if (replicas.at[i].info->archive_needs_snapshot)
            return true;
    return false;
}

static void run_quick(struct work *w, struct scrub_nodes *nodes, bool shows_progress) {
    static const struct work_request quick = {.depth = SCRUB_QUICK};
    const struct pass pass = begin_pass(w, nodes);
    if (shows_progress)
        progress_add_total(&w->progress, count_groups(nodes));
    owner_follow_restore(w);
    (void)owner_check(w, nodes);
    for (uint64_t group_id = scrub_nodes_next_group_id(nodes, 0);
         group_id != 0 && !work_is_stopping(w);
         group_id = scrub_nodes_next_group_id(nodes, group_id)) {
        if (shows_progress)
            progress_next(&w->progress, group_id);
        if (work_claims(w, group_id) && !keep_idle_result(w, nodes, group_id))
            work_scrub_group(w, nodes, group_id, &quick);
        if (needs_snapshot(nodes, group_id)) /* the restore point waits for a deep run */
            w->deep_ns = 0;
    }
    keep_index_results(w, nodes);
    end_pass(w, &pass, SCRUB_QUICK, /* covers_all= */ true);
    w->quick_ns = daemon_now_ns() + w->config.options->quick_interval_ms * MS_NS;
}

void work_compare_replicas_if_due(struct work *w, struct scrub_nodes *nodes) {
    if (daemon_now_ns() >= w->quick_ns && !w->is_urgent)
        run_quick(w, nodes, /* shows_progress= */ false);
}

/* A client's request covers every group and index, whichever scrubber it belongs to. */
static void scrub_requested(struct work *w, struct scrub_nodes *nodes,
                            const struct work_request *what) {
    struct tc_buf listed = {0};
    uint64_t group_id = what->group_id ? what->group_id : scrub_nodes_next_group_id(nodes, 0);
    progress_add_total(&w->progress, what->group_id ? 1 : count_groups(nodes));
    while (group_id != 0 && !work_is_stopping(w)) {
        progress_next(&w->progress, group_id);
        work_scrub_group(w, nodes, group_id, what);
        group_id = what->group_id ? 0 : scrub_nodes_next_group_id(nodes, group_id);
    }
    if (what->group_id == 0)
        scrub_list_indexes(nodes, &listed);
    const struct scrub_global_index *indexes = (const void *)listed.data;
    progress_add_total(&w->progress, listed.len / sizeof *indexes);
    for (size_t i = 0; i < listed.len / sizeof *indexes && !work_is_stopping(w); i++) {
        progress_next(&w->progress, indexes[i].index_table_id);
        work_scrub_index(w, nodes, &indexes[i], what);
    }
    tc_buf_deinit(&listed);
}

static void run_deep(struct work *w, struct scrub_nodes *nodes, const struct work_request *what) {
    const struct pass pass = begin_pass(w, nodes);
    bool is_finished = true;
    w->scratch_failed = false;
    w->peers.waited_in_vain = false;
    w->env.archive_wait_ms = (uint32_t)w->config.options->archive_wait_ms;
    owner_follow_restore(w);
    bool runs = owner_check(w, nodes), covers_all = runs && what->group_id == 0;
    archive_prepare(w, what);
    if (runs && what->demanded)
        scrub_requested(w, nodes, what);
    else if (runs)
        is_finished = due_scrub_all(w, nodes);
    if (covers_all) /* the run has retried every group that failed before */
        daemon_metric_set(w->config.metrics->scratch_failing, w->scratch_failed);
    if (covers_all && !work_is_stopping(w))
        archive_sweep(w, nodes, what);
    end_pass(w, &pass, SCRUB_DEEP, covers_all);
    if (covers_all && is_finished && !work_is_stopping(w))
        daemon_metric_set(w->config.metrics->deep_pass_end_seconds, (int64_t)wall_ms(w) * 1000000);
    if (!what->demanded)
        w->deep_ns =
            daemon_now_ns() + (is_finished ? w->config.options->deep_interval_ms * MS_NS : 0);
}

bool work_run_scrub(struct work *w, const struct work_request *what) {
    struct scrub_nodes nodes = {0};
    w->is_urgent = what->demanded;
    progress_begin(&w->progress, what->demanded, 0);
    if (what->depth == SCRUB_QUICK)
        run_quick(w, &nodes, /* shows_progress= */ true);
    else
        run_deep(w, &nodes, what);
    scrub_nodes_deinit(&nodes);
    progress_end(&w->progress);
    return !work_is_stopping(w);
}

/* ---- initialization */

tc_err work_init(struct work *w, const struct run_config *config) {
    const struct scrubber_options *o = config->options;
    *w = (struct work){.config = *config};
    posix_fs_init(&w->fs);
    posix_clock_init(&w->clock);
    if (o->archive[0]) /* otherwise the archive checks report that none is configured */
        TC_TRY(daemon_archive_open(config->archive, &w->store));
    w->stop_token = stop_token_new();
    w->verified = scrub_verified_new(o->idle_interval_ms);
    w->schedule = due_schedule_new(w);
    w->quick_ns = daemon_now_ns();
    w->deep_ns = w->quick_ns + o->quick_interval_ms * MS_NS;
    w->records.store = w->store;
    progress_init(&w->progress);
    catalog_open(&w->catalog, config->rpc, o->storage.items, o->storage.count);
    w->env = (struct scrub_env){.ask = call_node,
                                .ask_nodes = ask_nodes,
                                .pause = pause_ms,
                                .wall_ms = wall_ms,
                                .on_wait = on_wait,
                                .on_read = on_read,
                                .on_scratch_error = on_scratch_error,
                                .hold_floors = peers_hold_floors,
                                .user = w,
                                .fs = &w->fs.fs,
                                .dir = config->dir,
                                .store = w->store,
                                .tails = w->store ? archive_tails_new_reader(w->store) : NULL,
                                .verified = w->verified,
                                .apply_wait_ms = (uint32_t)o->apply_wait_ms,
                                .archive_wait_ms = (uint32_t)o->archive_wait_ms,
                                .pages_deadline_ms = (uint32_t)o->page_scrub_timeout_ms,
                                .pace_ms = (uint32_t)o->archive_pause_ms};
    return TC_OK;
}

void work_deinit(struct work *w) {
    archive_tails_free(w->env.tails);
    objstore_free(w->store);
    scrub_verified_free(w->verified);
    scrub_schedule_free(w->schedule);
    peers_deinit(&w->peers);
    records_deinit(&w->records);
    stop_token_unref(w->stop_token);
    progress_deinit(&w->progress);
    catalog_close(&w->catalog);
}
