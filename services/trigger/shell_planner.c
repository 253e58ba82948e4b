#include "shell_planner.h"

#include "base/alloc.h"
#include "base/minmax.h"
#include "base/period.h"
#include "core/json/json.h"
#include "env/posix/millis.h"
#include "shell_checkpoints.h"
#include "shell_runner.h"
#include "shell_sources.h"

#include <inttypes.h>

enum {
    ROUND_MS = 4000,
    ROUND_GAP_MS = 100,      /* the least pause before a round that was requested early */
    DELETES_PER_ROUND = 100, /* so that cleaning up does not delay the heartbeat */
};

/* One version of a trigger. */
struct entry {
    char name[SYSTEM_NAME_BYTES_MAX + 1];
    uint64_t id, version;
    struct runner *runner;     /* NULL if the definition is unusable */
    bool is_decrypted;         /* the runner is started once this becomes true */
    bool retired;              /* the runner is stopping */
    uint64_t failing_since_ms; /* 0: the last round made a plan */
    struct entry *next;
};

struct planner {
    struct context *context;
    struct api_session api;
    struct sources sources;
    struct trigger_watch watch;
    struct entry *entries;
    size_t deletes_left;
    bool has_heartbeat; /* the last round wrote one */
    pthread_t thread;
    atomic_bool round_requested;
    pthread_mutex_t status_lock;
    struct tc_buf status;
};

static void request_round(void *user) {
    struct planner *p = user;
    p->round_requested = true;
    http_wake(&p->api.http);
}

/* ---- runners */

static uint64_t id_of(const struct source_trigger *t) {
    return t->definition ? t->definition->id : 0;
}

static const struct source_trigger *source_of(const struct planner *p, const struct entry *e) {
    for (size_t i = 0; i < p->sources.trigger_count; i++) {
        const struct source_trigger *t = &p->sources.triggers[i];
        if (id_of(t) == e->id && t->version == e->version && strcmp(t->name, e->name) == 0)
            return t;
    }
    return NULL;
}

static struct runner *start_runner(struct planner *p, const struct source_trigger *t) {
    const struct runner_config config = {p->context, t->name, t->definition, request_round, p};
    struct runner *runner = NULL;
    struct tc_buf problem = {0};
    if (t->definition == NULL)
        tc_buf_append_str(&problem, "its record is damaged");
    else if (trigger_definition_check(t->name, t->definition, &problem) &&
             (runner = runner_start(&config)) == NULL)
        tc_buf_append_str(&problem, "cannot create a thread");
    if (runner)
        DAEMON_INFO(p->context->log, "trigger started: trigger=%s", t->name);
    else
        DAEMON_ERROR(p->context->log,
                     "cannot run a trigger; replace or delete it: trigger=%s err=\"%.*s\"", t->name,
                     TC_SLICE_ARGS(tc_buf_slice(&problem)));
    tc_buf_deinit(&problem);
    return runner;
}

static struct entry *entry_new(const struct source_trigger *t) {
    struct entry *e = tc_malloc(sizeof *e);
    *e = (struct entry){.id = id_of(t), .version = t->version};
    memcpy(e->name, t->name, sizeof t->name);
    return e;
}

static void remove_entry(struct entry **at) {
    struct entry *e = *at;
    *at = e->next;
    if (e->runner)
        runner_free(e->runner);
    free(e);
}

/* The runners of two versions of a trigger would share their leases, so they must not overlap. */
static void update_entries(struct planner *p) {
    for (struct entry **at = &p->entries; *at;) {
        struct entry *e = *at;
        e->retired |= source_of(p, e) == NULL;
        if (e->retired && (e->runner == NULL || runner_state(e->runner).stopped)) {
            DAEMON_INFO(p->context->log, "trigger stopped: trigger=%s", e->name);
            remove_entry(at);
            continue;
        }
        if (e->retired)
            runner_stop(e->runner);
        at = &e->next;
    }
    for (size_t i = 0; i < p->sources.trigger_count; i++) {
        const struct source_trigger *t = &p->sources.triggers[i];
        struct entry **at = &p->entries;
        while (*at && strcmp((*at)->name, t->name) != 0)
            at = &(*at)->next;
        if (*at == NULL)
            *at = entry_new(t);
        struct entry *e = *at;
        if (!e->is_decrypted && sources_decrypt(&p->sources, t)) {
            e->is_decrypted = true;
            e->runner = start_runner(p, t);
        }
    }
}

/* ---- one round */

static void delete_row(struct planner *p, const struct trigger_key *key) {
    if (p->deletes_left > 0)
        p->deletes_left = checkpoints_delete(&p->api, key) == TC_OK ? p->deletes_left - 1 : 0;
}

static bool is_garbage(const struct planner *p, const struct trigger_row *row) {
    if (row->key.trigger_id == 0)
        return row->lapsed || p->entries == NULL;
    for (const struct entry *e = p->entries; e; e = e->next)
        if (e->id == row->key.trigger_id)
            return false;
    for (size_t i = 0; i < p->sources.trigger_count; i++) {
        uint64_t id = id_of(&p->sources.triggers[i]);
        if (id == row->key.trigger_id || id == 0)
            return false;
    }
    return true;
}

static void plan_trigger(struct planner *p, struct entry *e) {
    const struct source_trigger *t = source_of(p, e);
    struct tc_buf shards = {0};
    if (t && e->runner && sources_list_shards(&p->sources, t, &shards) == TC_OK) {
        trigger_plan(&p->watch, t->definition, &shards);
        for (size_t i = 0; i < trigger_shard_count(&shards); i++)
            if (trigger_shards(&shards)[i].verdict == TRIGGER_FORGET)
                delete_row(p, &trigger_shards(&shards)[i].key);
        runner_assign(e->runner, &shards);
        e->failing_since_ms = 0;
    }
    tc_buf_deinit(&shards);
}

static bool is_idle(const struct planner *p) {
    return p->entries == NULL && p->watch.row_count == 0;
}

/* The rows are read first, so a row whose trigger or shard is then missing is really obsolete. */
static void run_round(struct planner *p) {
    const bool was_idle = is_idle(p);
    tc_err err = TC_OK;
    p->has_heartbeat = false;
    for (struct entry *e = p->entries; e; e = e->next)
        if (e->failing_since_ms == 0)
            e->failing_since_ms = posix_mono_ms();
    if (!was_idle) {
        TC_IGNORE(api_load_key(p->context)); /* it is logged, and the old key may still work */
        err = checkpoints_scan(&p->api, &p->watch);
    }
    if (p->api.stopping || sources_read(&p->sources) != TC_OK)
        return;
    update_entries(p);
    if (p->entries &&
        (was_idle || (err == TC_ENOTFOUND && checkpoints_create_table(&p->api) == TC_OK)))
        p->round_requested = true;
    if (was_idle || err != TC_OK)
        return;
    p->has_heartbeat = p->entries && checkpoints_write_heartbeat(&p->api) == TC_OK;
    p->deletes_left = DELETES_PER_ROUND;
    for (struct entry *e = p->entries; e; e = e->next)
        plan_trigger(p, e);
    for (size_t i = 0; i < p->watch.row_count; i++)
        if (is_garbage(p, &p->watch.rows[i]))
            delete_row(p, &p->watch.rows[i].key);
}

static void publish_state(struct planner *p) {
    const struct trigger_metrics *m = &p->context->metrics;
    pthread_mutex_lock(&p->status_lock);
    tc_buf_clear(&p->status);
    for (const struct entry *e = p->entries; e; e = e->next) {
        struct runner_state s = e->runner ? runner_state(e->runner) : (struct runner_state){0};
        if (e->failing_since_ms)
            s.age_ms = max_u64(s.age_ms, posix_mono_ms() - e->failing_since_ms);
        daemon_metric_set_in(m->iterator_age_seconds, e->name, NULL, (int64_t)s.age_ms * 1000000);
        daemon_metric_set_in(m->shards, e->name, NULL, (int64_t)s.leases);
        /* An alert sees the first increase of a counter only if the series existed before. */
        daemon_metric_add_in(m->delivery_failures_total, e->name, NULL, 0);
        daemon_metric_add_in(m->batches_dropped_total, e->name, NULL, 0);
        daemon_metric_add_in(m->shards_lost_total, e->name, NULL, 0);
        json_add_object(&p->status, NULL);
        json_add_text(&p->status, "name", e->name);
        json_add_u64(&p->status, "shards", s.leases);
        json_add_u64(&p->status, "iterator_age_ms", s.age_ms);
        json_close(&p->status, "}");
    }
    pthread_mutex_unlock(&p->status_lock);
    daemon_metric_sweep(m->iterator_age_seconds);
    daemon_metric_sweep(m->shards);
}

/* ---- the thread */

/* Requested rounds take at most half of the time. */
static void wait_for_round(struct planner *p, uint64_t last_round_ms) {
    const uint64_t period_ms =
        is_idle(p) ? ROUND_MS : min_u64(ROUND_MS, p->context->options.shard_lease_ms / 3);
    const uint64_t early_ms = posix_mono_ms() + max_u64(ROUND_GAP_MS, last_round_ms);
    uint64_t due_ms = period_next_ns(posix_mono_ns(), period_ms) / 1000000;
    while (!p->api.stopping) {
        const uint64_t now_ms = posix_mono_ms();
        if (atomic_exchange(&p->round_requested, false))
            due_ms = min_u64(due_ms, early_ms);
        if (now_ms >= due_ms)
            break;
        http_poll(&p->api.http, due_ms - now_ms);
    }
}

static void *run(void *user) {
    struct planner *p = user;
    pthread_setname_np(pthread_self(), "planner");
    while (!p->api.stopping) {
        const uint64_t began_ms = posix_mono_ms();
        run_round(p);
        publish_state(p);
        wait_for_round(p, posix_mono_ms() - began_ms);
    }
    return NULL;
}

static void release(struct planner *p) {
    http_reset(&p->api.http, &p->api.call.http);
    http_deinit(&p->api.http);
    tc_buf_deinit(&p->api.request);
    sources_deinit(&p->sources);
    trigger_watch_deinit(&p->watch);
    pthread_mutex_destroy(&p->status_lock);
    tc_buf_deinit(&p->status);
    free(p);
}

tc_err planner_start(struct context *c, struct rpc *rpc, struct planner **ret_planner) {
    struct planner *p = tc_calloc(1, sizeof *p);
    p->context = p->api.context = c;
    p->watch = (struct trigger_watch){.owner = c->owner, .lease_ms = c->options.shard_lease_ms};
    sources_init(&p->sources, &p->api, rpc);
    http_init(&p->api.http);
    pthread_mutex_init(&p->status_lock, NULL);
    if (pthread_create(&p->thread, NULL, run, p) != 0) {
        release(p);
        return TC_ENOMEM;
    }
    *ret_planner = p;
    return TC_OK;
}

void planner_status(struct planner *p, struct tc_buf *ret_json) {
    pthread_mutex_lock(&p->status_lock);
    tc_buf_printf(ret_json, "{\"owner\":\"%016" PRIx64 "\",\"triggers\":[%.*s]}", p->context->owner,
                  TC_SLICE_ARGS(tc_buf_slice(&p->status)));
    pthread_mutex_unlock(&p->status_lock);
}

void planner_stop(struct planner *p) {
    if (p == NULL)
        return;
    p->api.stopping = true;
    http_wake(&p->api.http);
    pthread_join(p->thread, NULL);
    for (struct entry *e = p->entries; e; e = e->next)
        if (e->runner)
            runner_stop(e->runner);
    if (p->has_heartbeat) {
        const struct trigger_key key = trigger_heartbeat_key(p->context->owner);
        p->api.stopping = false;
        TC_IGNORE(checkpoints_delete(&p->api, &key)); /* otherwise it lapses */
    }
    while (p->entries)
        remove_entry(&p->entries);
    release(p);
}
