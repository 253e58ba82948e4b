/* Reads random restore points from the archive while faults are injected. */
#include "base/assert.h"
#include "core/json/json_item.h"
#include "daemon/archive/archive.h"
#include "engine/archive/tails.h"
#include "env/posix/posix.h"
#include "restore/history/history.h"
#include "rpc/unary.h"
#include "sim/suite/admin/query.h"
#include "sim/suite/admin/task.h"
#include "sim/suite/client/client.h"
#include "sim/suite/client/table.h"
#include "sim/suite/scenario/restore_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    POINTS = 50,
    POINTS_MAX = 100,
    AGE_MIN_MS = 0, /* minimum age of a restore point */
    ARCHIVE_WAIT_MS = 5000,
    SINCE_MS = 2000, /* a router's clock may date the start of recovery this much later */
    FAILED_MAX = 20, /* failed reads that are tolerated after the faults have ended */
};

#define EVERY_NS       (3 * SUITE_S) /* longer in a long run, which reads POINTS / 2 */
#define GIVE_UP_NS     (120 * SUITE_S)
#define CLOCK_ERROR_NS (100 * SUITE_MS) /* between synchronized clocks */

struct restore_point {
    uint64_t at_ms;
    const char *how;
    struct ledger_state state;
};

static struct restore {
    bool open;
    uint32_t step;     /* progress of turning recovery off and on */
    uint64_t since_ms; /* since when recovery is on for both tables; 0: it is off */
    struct restore_point read[POINTS_MAX];
    uint32_t count;
    struct tc_prng prng;
} restore;

static uint64_t now_ms(const struct suite *s) {
    return suite_true_ns(s) / SUITE_MS;
}

uint64_t suite_restore_draw(struct suite *s, uint64_t age_ms) {
    if (restore.since_ms == 0 || now_ms(s) < restore.since_ms + age_ms)
        return 0;
    uint64_t at_ms = now_ms(s) - age_ms;
    if (tc_prng_chance(&restore.prng, 3, 4))
        at_ms = tc_prng_between(&restore.prng, restore.since_ms, at_ms);
    if (tc_prng_chance(&restore.prng, 1, 2) && at_ms / 1000 * 1000 >= restore.since_ms)
        at_ms = at_ms / 1000 * 1000;
    return at_ms;
}

void suite_restore_record(struct suite *s, uint64_t at_ms, const char *how,
                          const struct ledger_state *state) {
    if (restore.count == POINTS_MAX)
        return;
    suite_trace(s, "restore: read %s: %lu", how, (unsigned long)at_ms);
    restore.read[restore.count++] = (struct restore_point){at_ms, how, *state};
}

/* ---- from the archive */

/* The environment and the result of reading one restore point. */
struct reading {
    struct suite *suite;
    struct rpc *rpc;
    struct posix_fs fs;
    struct daemon_archive archive;
    struct objstore *store;
    struct ledger_state state;
    uint32_t table;
    struct tc_buf text;
    struct tc_buf why;
};

static tc_err call_node(void *user, const char *addr, const char *method, struct tc_slice request,
                        uint32_t deadline_ms, struct tc_buf *ret_reply) {
    struct reading *r = user;
    return rpc_unary_wait(r->rpc, addr, method, request, deadline_ms, ret_reply);
}

static bool pause_ms(void *user, uint32_t ms) {
    struct reading *r = user;
    suite_sleep(ms * SUITE_MS);
    return !r->suite->failed;
}

static uint64_t wall_ms(void *user) {
    (void)user;
    return posix_wall_ms();
}

static tc_err visit_item(void *user, struct tc_slice key, struct tc_slice item) {
    struct reading *r = user;
    (void)key;
    tc_buf_clear(&r->text);
    json_item_write(&r->text, item);
    suite_ledger_read(&r->state, r->table, tc_buf_slice(&r->text));
    return TC_OK;
}

/* Look up a table's ID by name. */
static tc_err find_table(struct catalog *c, const char *name, uint64_t *ret_id) {
    struct tc_arena arena = {0};
    struct catalog_records found = {0};
    tc_err err = catalog_read(c, SYSTEM_KIND_TABLE, &arena, &found);
    *ret_id = 0;
    for (size_t i = 0; err == TC_OK && i < found.count; i++) {
        Tercet__Pb__TableDescriptor *d =
            tercet__pb__table_descriptor__unpack(NULL, found.at[i].data.len, found.at[i].data.data);
        if (d && strcmp(d->name, name) == 0)
            *ret_id = d->table_id;
        if (d)
            tercet__pb__table_descriptor__free_unpacked(d, NULL);
    }
    tc_arena_deinit(&arena);
    return err;
}

static tc_err read_tables(struct reading *r, struct catalog *c, struct restore_history *history) {
    for (r->table = 0; r->table < LEDGER_TABLES; r->table++) {
        uint64_t id;
        TC_TRY(find_table(c, suite_ledger_table(r->table), &id));
        TC_TRY(restore_history_items(history, id, visit_item, r, &r->why));
    }
    return TC_OK;
}

static tc_err open_archive(struct reading *r) {
    posix_fs_init(&r->fs);
    daemon_archive_init(&r->archive, "dir:archive", /* root= */ NULL);
    tc_err err = tc_fs_mkdir(&r->fs.fs, "past");
    if (err != TC_OK && err != TC_EEXISTS)
        return err;
    return daemon_archive_open(&r->archive, &r->store);
}

static void read_point(struct suite_task *e, struct catalog *c) {
    struct reading r = {.suite = e->suite, .rpc = c->rpc};
    struct restore_history *history = NULL;
    struct scrub_nodes nodes;
    const char *addrs[SUITE_PROCS_MAX];
    for (uint32_t i = 0; i < e->storage_count; i++)
        addrs[i] = e->addrs[i];
    if (open_archive(&r) != TC_OK) { /* the host's disk is new, or fails */
        e->err = TC_EUNAVAILABLE;
        return;
    }
    const struct scrub_env env = {.ask = call_node,
                                  .pause = pause_ms,
                                  .wall_ms = wall_ms,
                                  .user = &r,
                                  .fs = &r.fs.fs,
                                  .dir = "past",
                                  .store = r.store,
                                  .tails = archive_tails_new(r.store),
                                  .archive_wait_ms = ARCHIVE_WAIT_MS};
    scrub_nodes_query(&env, addrs, e->storage_count, &nodes);
    e->err = restore_history_open(&env, &nodes, e->at_ms, &history, &r.why);
    if (e->err == TC_OK)
        e->err = read_tables(&r, c, history);
    if (e->err == TC_OK)
        suite_restore_record(e->suite, e->at_ms, "from the archive", &r.state);
    else
        suite_trace(e->suite, "restore: %lu cannot be read: %s: %.*s", (unsigned long)e->at_ms,
                    tc_err_name(e->err), TC_SLICE_ARGS(tc_buf_slice(&r.why)));
    snprintf(e->text, sizeof e->text, "%s: %.*s", tc_err_name(e->err),
             TC_SLICE_ARGS(tc_buf_slice(&r.why)));
    restore_history_close(history);
    scrub_nodes_deinit(&nodes);
    archive_tails_free(env.tails);
    objstore_free(r.store);
    daemon_archive_deinit(&r.archive);
    tc_buf_deinit(&r.text);
    tc_buf_deinit(&r.why);
}

/* Start reading a restore point. If the host exits normally, the task may keep running for a
 * while, concurrently with the next one. */
static struct suite_task *begin_reading(struct suite *s, struct suite_proc *host, uint64_t at_ms) {
    struct suite_task *e = suite_task_new(s, host, read_point);
    e->at_ms = at_ms;
    return e;
}

/* Fail the run on an error that no retry can fix, unless recovery was turned off in the
 * meantime. That includes corruption, because this scenario never damages the archive. */
static void check_error(struct suite *s, const struct suite_task *e) {
    if (restore.since_ms == 0 || e->at_ms < restore.since_ms)
        return;
    if (e->err == TC_ENOTFOUND || e->err == TC_EUNSUPPORTED || e->err == TC_EINVAL ||
        e->err == TC_ELIMIT || e->err == TC_ECORRUPT)
        suite_fail(s, "restore point %lu is unavailable: %s", (unsigned long)e->at_ms, e->text);
}

/* Start the next read once the previous one has finished or its host has died. */
static void next_point(struct suite *s, void *arg) {
    static uint64_t began_ns;
    static const struct suite_proc *host;
    static uint64_t incarnation;
    struct suite_task *before = arg;
    bool running =
        before && !before->done && host && host->alive && host->incarnation == incarnation;
    if (before && before->done) {
        check_error(s, before);
        suite_task_free(before);
        before = NULL;
    }
    if (s->faults_ended && !running)
        return;
    if (!running) {
        struct suite_proc *p = suite_proc_pick_alive(s, &restore.prng);
        uint64_t at_ms = suite_restore_draw(s, AGE_MIN_MS);
        before = NULL;
        if (p && at_ms) {
            began_ns = s->now_ns;
            host = p;
            incarnation = p->incarnation;
            before = begin_reading(s, p, at_ms);
        }
    } else if (s->now_ns > began_ns + GIVE_UP_NS) {
        suite_trace(s, "restore: reading %lu is slow", (unsigned long)before->at_ms);
        began_ns = s->now_ns;
    }
    uint64_t share_ns = 2 * s->swarm.faults_ns / POINTS;
    suite_after(s, share_ns > EVERY_NS ? share_ns : EVERY_NS, next_point, before);
}

/* ---- recovery */

/* The steps turn recovery off for both tables, then on for both. */
enum {
    STEP_ON = LEDGER_TABLES,
    STEPS = 2 * LEDGER_TABLES,
};

static void set_recovery(struct suite *s, void *arg);

static void start_workload(struct suite *s) {
    restore.open = true;
    suite_ledger_write(s);
    suite_after(s, EVERY_NS, next_point, NULL);
    suite_restore_api_begin(s);
}

static void on_recovery_set(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct suite *s = user;
    (void)body;
    restore.step += outcome == OUTCOME_OK;
    if (restore.step < STEPS) {
        suite_after(s, outcome == OUTCOME_OK ? 1 : 200 * SUITE_MS, set_recovery, NULL);
        return;
    }
    restore.since_ms = now_ms(s) + SINCE_MS;
    if (!restore.open)
        start_workload(s);
}

static void set_recovery(struct suite *s, void *arg) {
    struct tc_buf b = {0};
    (void)arg;
    suite_client_json(&b,
                      "{\"TableName\":\"%s\",\"PointInTimeRecoverySpecification\":{"
                      "\"PointInTimeRecoveryEnabled\":%s}}",
                      suite_ledger_table(restore.step % LEDGER_TABLES),
                      restore.step >= STEP_ON ? "true" : "false");
    suite_call(s, "UpdateContinuousBackups", tc_buf_slice(&b), on_recovery_set, s);
    tc_buf_deinit(&b);
}

void suite_restore_reset_pitr(struct suite *s) {
    suite_trace(s, "restore: recovery is switched off and on");
    restore.since_ms = 0;
    restore.step = 0;
    set_recovery(s, NULL);
}

/* ---- setup */

static void on_table_active(struct suite *s) {
    restore.step = STEP_ON;
    set_recovery(s, NULL);
}

void suite_restore_begin(struct suite *s) {
    restore = (struct restore){.prng = sim_stream(s->seed, "restore", 0)};
    suite_ledger_begin(s, on_table_active);
}

bool suite_restore_is_open(void) {
    return restore.open;
}

/* ---- the final check */

static struct suite_task *last;

static bool is_done(struct suite *s) {
    (void)s;
    return last->done;
}

static void check_point(struct suite *s, const struct restore_point *m) {
    char text[300];
    uint64_t at_ns = (m->at_ms + 1) * SUITE_MS - (suite_true_ns(s) - s->now_ns);
    if (!suite_ledger_matches(&m->state, at_ns, CLOCK_ERROR_NS, text, sizeof text))
        suite_fail(s, "restored %s to %lu (%lu.%03lu s): %s", m->how, (unsigned long)m->at_ms,
                   (unsigned long)(at_ns / SUITE_S), (unsigned long)(at_ns / SUITE_MS % 1000),
                   text);
}

void suite_restore_check(struct suite *s) {
    uint32_t failed = 0;
    suite_restore_api_end(s);
    while (restore.count < POINTS && !s->failed) {
        last =
            begin_reading(s, suite_proc_find(s, "autoadmin-b"), suite_restore_draw(s, AGE_MIN_MS));
        if (!suite_run_until(s, GIVE_UP_NS, is_done))
            suite_fail(s, "restore point %lu was not read within %lu s", (unsigned long)last->at_ms,
                       (unsigned long)(GIVE_UP_NS / SUITE_S));
        else if (last->err != TC_OK && ++failed > FAILED_MAX)
            suite_fail(s, "restore point %lu cannot be read after the faults ended: %s",
                       (unsigned long)last->at_ms, last->text);
        else
            check_error(s, last);
    }
    for (uint32_t i = 0; i < restore.count && !s->failed; i++)
        check_point(s, &restore.read[i]);
}
