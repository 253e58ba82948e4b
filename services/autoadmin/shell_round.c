/* One round: renew the lease, observe the cluster, plan, execute the plan and publish the results.
 */
#include "shell_round.h"

#include "execute/shell_create.h"
#include "execute/shell_execute.h"
#include "publish/shell_gauges.h"

enum {
    FIND_MS = 1000,
    NEXT_STEP_MS = 10, /* pause between rounds shortly after an action, while work is pending */
    STEPS_MS = 500,    /* how long after an action NEXT_STEP_MS applies */
    /* Pause between rounds for RECENT_MS after an action, if none is pending. */
    RECENT_PAUSE_MS = 30,
    RECENT_MS = 10000,
};

static bool holds_lease(struct autoadmin *a) {
    struct tc_arena arena = {0};
    struct catalog_records leases = {0};
    bool held = false;
    if (catalog_read(&a->system, SYSTEM_KIND_LEASE, &arena, &leases) == TC_OK) {
        const struct system_record *r = leases.count ? leases.at : NULL;
        struct tc_slice me = tc_slice_str(a->daemon.node);
        uint64_t version = r ? r->version : 0;
        enum plan_lease_action next =
            plan_lease_step(&a->lease, version, r && tc_slice_eq(r->data, me), daemon_now_ns());
        struct system_record fresh = {TC_SLICE_LIT(SYSTEM_KIND_LEASE), TC_SLICE_LIT("autoadmin"),
                                      version + 1, me};
        held = next == PLAN_LEASE_ACT;
        if (next == PLAN_LEASE_TAKE || next == PLAN_LEASE_RENEW)
            held = catalog_write(&a->system, &fresh, version) == TC_OK;
    }
    tc_arena_deinit(&arena);
    return held;
}

static void report_result(struct autoadmin *a, const struct plan_action *action, tc_err err) {
    const char *name = shell_action_name(action->type);
    daemon_metric_add(
        daemon_metric_with(err == TC_OK ? a->metrics.actions_total : a->metrics.failures_total,
                           name, NULL),
        1);
    a->done_count += err == TC_OK;
    if (err == TC_OK)
        DAEMON_INFO(a->daemon.log, "action done: action=%s gid=%llu table_id=%llu", name,
                    (unsigned long long)action->group_id, (unsigned long long)action->table_id);
    else if (err == TC_EBUSY) /* the group is busy with this or another change */
        DAEMON_DEBUG(a->daemon.log, "action will be retried: action=%s gid=%llu", name,
                     (unsigned long long)action->group_id);
    else
        DAEMON_WARN(a->daemon.log, "action failed and will be retried: action=%s err=%s", name,
                    tc_err_name(err));
}

/* Actions run in order, except that consecutive replica creations run concurrently. */
static void execute_plan(struct autoadmin *a, const struct shell_view *v) {
    const struct plan_action *actions = a->plan.actions;
    for (uint32_t i = 0, end = 0; i < a->plan.count; i = end) {
        tc_err errs[PLAN_ACTIONS_MAX];
        end = i + 1;
        while (actions[i].type == PLAN_CREATE_REPLICA && end < a->plan.count &&
               actions[end].type == PLAN_CREATE_REPLICA)
            end++;
        if (actions[i].type == PLAN_CREATE_REPLICA)
            shell_create_replicas(&a->system, v, &actions[i], end - i, errs);
        else
            errs[0] = shell_execute(&a->system, v, &actions[i]);
        for (uint32_t k = i; k < end; k++)
            report_result(a, &actions[k], errs[k - i]);
    }
}

static void set_heal_metrics(struct autoadmin *a) {
    const struct plan_out *p = &a->plan;
    daemon_metric_set(a->metrics.groups_unhealthy, p->unhealthy_count);
    daemon_metric_set(a->metrics.groups_changing, p->changing_count);
    daemon_metric_set(a->metrics.groups_waiting, p->waiting_count);
    daemon_metric_set(a->metrics.groups_blocked, p->blocked != NULL);
    daemon_metric_set(a->metrics.heal_halted, p->heal_halted != NULL);
    daemon_metric_set(a->metrics.directory_refused, a->directory.refused_count);
}

static void publish_status(struct autoadmin *a, const struct shell_view *v, bool asked) {
    int64_t silent = 0;
    for (uint32_t i = 0; asked && i < v->snapshot.node_count; i++)
        silent += !v->snapshot.nodes[i].alive;
    if (asked) {
        daemon_metric_set(a->metrics.nodes_silent, silent);
        set_heal_metrics(a);
    }
    daemon_metric_set(a->metrics.halted, a->plan.halted != NULL);
    daemon_metric_set(a->metrics.holder, a->holder);
    daemon_metric_set(a->metrics.tables, v->snapshot.table_count);
    daemon_metric_set(a->metrics.orders_open, (int64_t)a->orders.open_count);
    pthread_mutex_lock(&a->lock);
    if (asked)
        a->seen.plan = a->plan;
    a->seen.directory_version = a->directory.pushed_version;
    a->seen.tables = v->snapshot.table_count;
    a->seen.orders = (uint32_t)a->orders.open_count;
    a->seen.holder = a->holder;
    pthread_mutex_unlock(&a->lock);
}

/* The nodes are polled in every round only if the records show pending work. An idle round costs
 * just two small reads of the system group. */
static bool needs_nodes(const struct autoadmin *a, const struct shell_view *v) {
    if (shell_seen_hash_tables(v) != a->tables_seen)
        /* A table changed (its TTL setting, for example), and its groups must learn of it. */
        return true;
    for (uint32_t i = 0; i < v->snapshot.table_count; i++) {
        const struct plan_table *t = &v->snapshot.tables[i];
        bool filling = t->source == PLAN_SOURCE_FILLING && t->table_id != 0;
        if (t->status != PLAN_ACTIVE && !(t->status == PLAN_CREATING && filling))
            return true;
    }
    return !v->snapshot.tables_read;
}

static void plan_and_act(struct autoadmin *a, struct shell_view *v,
                         const struct shell_limits *limits, uint64_t now_ns) {
    if (a->catalog_available) {
        tc_err err = shell_directory_publish(&a->directory, &a->system, v, limits, now_ns);
        if (err != TC_OK)
            DAEMON_WARN(a->daemon.log, "cannot publish the node directory, will retry: err=%s",
                        tc_err_name(err));
    }
    plan_step(&v->snapshot, &a->plan);
    execute_plan(a, v);
}

/* Write the tables' item counts and sizes to the catalog. */
static void count_tables(struct autoadmin *a, const struct shell_view *v, uint64_t now_ns) {
    if (!a->holder || !v->snapshot.tables_read)
        return;
    tc_err err =
        shell_counts_publish(&a->counts, &a->system, v, a->options.count_interval_ms, now_ns);
    if (err != TC_OK)
        DAEMON_WARN(a->daemon.log, "cannot record the tables' item counts, will retry: err=%s",
                    tc_err_name(err));
}

/* Advance the splits and merges. Requires a full view. */
static void step_orders(struct autoadmin *a, const struct shell_view *v) {
    uint32_t done = 0, failed = 0;
    if (!a->holder || !v->snapshot.tables_read)
        return;
    shell_orders_step(&a->orders, &a->system, v, a->daemon.log, &done, &failed);
    daemon_metric_add(daemon_metric_with(a->metrics.actions_total, "reshape", NULL), done);
    daemon_metric_add(daemon_metric_with(a->metrics.failures_total, "reshape", NULL), failed);
}

/* Return true if nothing is planned, pending or unhealthy. */
static bool is_idle(const struct autoadmin *a) {
    return a->catalog_available && !a->busy && !a->healing && a->orders.open_count == 0 &&
           a->plan.count == 0 && !a->plan.halted && !a->plan.heal_halted && !a->plan.blocked;
}

/* A round takes a full view when there is work to do, and otherwise at intervals. */
static bool needs_full_view(struct autoadmin *a, const struct shell_limits *limits,
                            uint64_t now_ns) {
    if (!a->catalog_available || a->busy || a->healing || a->orders.urgent)
        return true;
    if (now_ns - a->nodes_polled_ns <= a->options.node_interval_ms * 1000000u)
        return false;
    a->nodes_polled_ns = now_ns;
    return a->orders.open_count > 0 || !shell_seen_unchanged(&a->idle, &a->system, limits, now_ns);
}

/* Discover storage nodes that were added, removed or moved since the last check. */
static void find_nodes(struct autoadmin *a, uint64_t now_ns) {
    if (a->stores_ns != 0 && now_ns < a->stores_ns + FIND_MS * UINT64_C(1000000))
        return;
    a->stores_ns = now_ns;
    if (!catalog_stores_find(&a->stores))
        return;
    tc_err err = catalog_move(&a->system, a->stores.addrs, a->stores.count);
    if (err != TC_OK) { /* start again from the seeds */
        catalog_stores_deinit(&a->stores);
        catalog_stores_init(&a->stores, a->rpc.rpc, a->options.storage.items,
                            a->options.storage.count);
        err = catalog_move(&a->system, a->stores.addrs, a->stores.count);
    }
    a->idle.valid = false;
    a->nodes_polled_ns = 0;
    DAEMON_INFO(a->daemon.log, "the list of storage nodes changed: count=%zu err=%s",
                a->stores.count, tc_err_name(err));
}

static void run_round(struct autoadmin *a, uint64_t now_ns) {
    find_nodes(a, now_ns);
    const struct shell_limits limits = {
        .pace = {.changes_max = (uint32_t)a->options.membership_changes_max,
                 .changes_per_node_max = (uint32_t)a->options.heals_per_node,
                 .dead_ms = a->options.replace_after_ms},
        .full_bytes = a->options.node_min_free_bytes,
        .partition_bytes = a->options.partition_bytes,
        .merge_after_ms = a->options.merge_after_ms};
    if (a->holder)
        shell_orders_read(&a->orders, &a->system);
    bool whole = needs_full_view(a, &limits, now_ns), held = a->holder;
    struct shell_view v;
    shell_view_init(&v, &a->system, &limits, whole);
    shell_orders_note(&a->orders, &v);
    shell_view_note_deleting(&v, &a->deleting);
    if (whole) {
        a->nodes_polled_ns = now_ns;
        a->plan = (struct plan_out){0};
    }
    a->catalog_available = v.snapshot.tables_read;
    a->holder = a->catalog_available && holds_lease(a);
    if (whole && (!a->catalog_available || a->holder)) {
        plan_and_act(a, &v, &limits, now_ns);
        step_orders(a, &v);
        count_tables(a, &v, now_ns);
        shell_gauges_set(&a->metrics, a->holder ? &v : NULL);
        a->healing = a->plan.changing_count + a->plan.waiting_count + a->plan.unhealthy_count > 0;
    }
    if (held && !a->holder)
        shell_gauges_set(&a->metrics, NULL);
    if (whole && a->plan.count == 0)
        a->tables_seen = shell_seen_hash_tables(&v);
    a->busy = needs_nodes(a, &v) || a->orders.urgent;
    if (whole && is_idle(a))
        shell_seen_remember(&a->idle, &v, &a->system, &limits, now_ns);
    else if (whole || a->holder != held)
        a->idle.valid = false;
    publish_status(a, &v, whole);
    daemon_metric_add(a->metrics.rounds_total, 1);
    shell_view_deinit(&v);
    shell_orders_free(&a->orders);
}

/* Rounds are more frequent shortly after an action. The next step can run as soon as the groups
 * have leaders, and changes tend to come in bursts: a client that has created a table often waits
 * for it or creates another. */
static uint64_t pause_ms(const struct autoadmin *a, uint64_t now_ns) {
    uint64_t busy_ms = a->options.busy_interval_ms;
    uint64_t since_ms = a->acted_ns ? (now_ns - a->acted_ns) / 1000000u : UINT64_MAX;
    if (since_ms < (a->busy ? STEPS_MS : RECENT_MS))
        return a->busy && busy_ms > NEXT_STEP_MS       ? NEXT_STEP_MS
               : !a->busy && busy_ms > RECENT_PAUSE_MS ? RECENT_PAUSE_MS
                                                       : busy_ms;
    return a->busy ? busy_ms : a->options.idle_interval_ms;
}

uint64_t shell_round_run(void *user, void **entries, size_t count, uint64_t now_ns) {
    struct autoadmin *a = user;
    (void)entries;
    (void)count;
    a->done_count = 0;
    run_round(a, now_ns);
    if (a->done_count > 0)
        a->acted_ns = now_ns;
    return daemon_now_ns() + pause_ms(a, now_ns) * 1000000u;
}

void shell_round_status(void *user, struct tc_buf *ret_json) {
    struct autoadmin *a = user;
    pthread_mutex_lock(&a->lock);
    const struct autoadmin_seen *seen = &a->seen;
    const struct plan_out *p = &seen->plan;
    tc_buf_printf(ret_json,
                  "{\"node\":\"%s\",\"holder\":%s,\"tables\":%u,\"halted\":\"%s\","
                  "\"directory_version\":%llu,\"groups_unhealthy\":%u,\"groups_changing\":%u,"
                  "\"groups_waiting\":%u,\"heal_halted\":\"%s\",\"blocked\":\"%s\","
                  "\"blocked_gid\":%llu,\"orders_open\":%u}",
                  a->daemon.node, seen->holder ? "true" : "false", seen->tables,
                  p->halted ? p->halted : "", (unsigned long long)seen->directory_version,
                  p->unhealthy_count, p->changing_count, p->waiting_count,
                  p->heal_halted ? p->heal_halted : "", p->blocked ? p->blocked : "",
                  (unsigned long long)p->blocked_group_id, seen->orders);
    pthread_mutex_unlock(&a->lock);
}
