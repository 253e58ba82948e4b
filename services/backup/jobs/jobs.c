#include "backup/jobs/jobs_private.h"

#include "base/assert.h"
#include "daemon/turns.h"
#include "daemon/worker.h"
#include "engine/archive/tails.h"
#include "engine/archive/url.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

/* Whose turn it is; apart from autoadmin's lease, which is read by kind alone. */
#define KIND_WORKER "worker"
#define NAME_WORKER "archive"

#define ARENA_BYTES ((size_t)256 << 20) /* of records */

enum {
    LOOK_MS = 1000,         /* between two looks at the records ... */
    LOOK_MS_PER_RECORD = 2, /* ... and longer where there are many */
    FIND_MS = 5000,
    LONG_MS = 500, /* of CPU: what takes less is done as quickly as can be */
};

/* ---- the outside */

uint64_t jobs__now_ms(const struct jobs *j) {
    return tc_wall_ms(tc_clock_wall((struct tc_clock *)(uintptr_t)&j->clock.clock));
}

static tc_err ask(void *user, const char *addr, const char *method, struct tc_slice request,
                  uint32_t deadline_ms, struct tc_buf *ret_reply) {
    struct jobs *j = user;
    return bell_call(j->bell, j->config.rpc, addr, method, request, deadline_ms, ret_reply);
}

static bool pause_ms(void *user, uint32_t ms) {
    struct jobs *j = user;
    return bell_pause(j->bell, ms);
}

static uint64_t wall_ms(void *user) {
    return jobs__now_ms(user);
}

/* ---- whose turn it is */

static bool renew_lease(struct jobs *j) {
    struct tc_arena arena = {0};
    struct catalog_records found = {0};
    bool held = false;
    tc_arena_init(&arena, 1 << 20);
    if (catalog_read(&j->catalog, KIND_WORKER, &arena, &found) == TC_OK) {
        const struct system_record *r = found.count ? found.at : NULL;
        struct tc_slice me = tc_slice_str(j->config.node);
        uint64_t version = r ? r->version : 0;
        enum plan_lease_action next =
            plan_lease_step(&j->lease, version, r && tc_slice_eq(r->data, me), daemon_now_ns());
        struct system_record fresh = {TC_SLICE_LIT(KIND_WORKER), TC_SLICE_LIT(NAME_WORKER),
                                      version + 1, me};
        held = next == PLAN_LEASE_ACT;
        if (next == PLAN_LEASE_TAKE || next == PLAN_LEASE_RENEW)
            held = catalog_write(&j->catalog, &fresh, version) == TC_OK;
    }
    tc_arena_deinit(&arena);
    return held;
}

static uint64_t own_cpu_ns(void) {
    struct timespec t = {0};
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

static void let_others_go_first(struct jobs *j, bool last) {
    if (j->last != last)
        daemon_turns_last(last);
    j->last = last;
}

bool jobs__go_on(struct jobs *j) {
    uint64_t now_ns = daemon_now_ns();
    if (!j->last && own_cpu_ns() > j->cpu_ns + LONG_MS * UINT64_C(1000000))
        let_others_go_first(j, true);
    if (!bell_pause(j->bell, 0))
        return false;
    if (j->holds && now_ns < j->leased_ns + PLAN_LEASE_RENEW_NS)
        return true;
    j->holds = renew_lease(j);
    j->leased_ns = now_ns;
    return j->holds;
}

tc_err jobs__write(struct jobs *j, struct job_record *r, const ProtobufCMessage *message) {
    struct tc_buf data = {0};
    size_t len = protobuf_c_message_get_packed_size(message);
    (void)protobuf_c_message_pack(message, tc_buf_extend(&data, len));
    const struct system_record record = {tc_slice_str(r->kind), r->name, r->version + 1,
                                         tc_buf_slice(&data)};
    tc_err err = catalog_write(&j->catalog, &record, r->version);
    r->version += err == TC_OK;
    tc_buf_deinit(&data);
    return err;
}

/* ---- looking for work */

void jobs__find_stores(struct jobs *j) {
    j->moved |= catalog_stores_find(&j->stores);
    if (j->connected && j->moved)
        j->moved = catalog_move(&j->catalog, j->stores.addrs, j->stores.count) != TC_OK;
}

static bool connect(struct jobs *j) {
    jobs__find_stores(j);
    if (!j->connected)
        j->connected =
            catalog_init(&j->catalog, j->config.rpc, j->stores.addrs, j->stores.count) == TC_OK;
    j->catalog.stores = j->stores.at;
    return j->connected;
}

/* Ask all nodes what they hold, until the job ends. False: it is not this one's turn. */
static bool begin(struct jobs *j, const char *kind, const char *table) {
    let_others_go_first(j, false);
    j->cpu_ns = own_cpu_ns();
    if (!jobs__go_on(j))
        return false;
    board_job(j->config.board, kind, table, jobs__now_ms(j));
    pass_nodes_ask(&j->env, j->stores.addrs, j->stores.count, &j->nodes);
    return true;
}

/* Jobs are rare: what one has read of the archive's bundles is not kept for the next one. */
static void finish(struct jobs *j) {
    pass_nodes_deinit(&j->nodes);
    if (j->env.tails)
        archive_tails_clear(j->env.tails);
    board_job(j->config.board, "", "", 0);
}

static void run_table(struct jobs *j, struct job_record *r, struct tc_slice data) {
    Tercet__Pb__TableDescriptor *d =
        tercet__pb__table_descriptor__unpack(NULL, data.len, data.data);
    bool restores = d && d->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING && d->source &&
                    d->source->state == TERCET__PB__SOURCE_STATE__SOURCE_FILLING &&
                    d->source->kind != TERCET__PB__SOURCE_KIND__SOURCE_IMPORT && d->table_id != 0;
    if (restores && begin(j, "restore", d->name)) {
        jobs__restore(j, r, d);
        finish(j);
    }
    if (d)
        tercet__pb__table_descriptor__free_unpacked(d, NULL);
}

static void run_backup(struct jobs *j, struct job_record *r, struct tc_slice data) {
    Tercet__Pb__BackupRecord *b = tercet__pb__backup_record__unpack(NULL, data.len, data.data);
    if (b && b->state == TERCET__PB__BACKUP_STATE__BACKUP_CREATING &&
        begin(j, "backup", b->table ? b->table->name : "")) {
        jobs__backup(j, r, b);
        finish(j);
    }
    if (b)
        tercet__pb__backup_record__free_unpacked(b, NULL);
}

static void run_export(struct jobs *j, struct job_record *r, struct tc_slice data) {
    Tercet__Pb__ExportRecord *e = tercet__pb__export_record__unpack(NULL, data.len, data.data);
    bool waits = e && e->table && e->state < TERCET__PB__JOB_STATE__JOB_DONE;
    if (waits && begin(j, "export", e->table->name)) {
        jobs__export(j, r, e);
        finish(j);
    }
    if (e)
        tercet__pb__export_record__free_unpacked(e, NULL);
}

/* The record of the import's table; ret is to be freed, and NULL where there is none. */
static tc_err find_table(struct jobs *j, const Tercet__Pb__ImportRecord *i, struct tc_slice import,
                         struct tc_arena *arena, struct job_record *ret_record,
                         Tercet__Pb__TableDescriptor **ret) {
    struct catalog_records found = {0};
    TC_TRY(catalog_read(&j->catalog, SYSTEM_KIND_TABLE, arena, &found));
    for (size_t k = 0; k < found.count; k++) {
        const struct system_record *r = &found.at[k];
        if (!tc_slice_eq(r->name, tc_slice_str(i->table->name)))
            continue;
        Tercet__Pb__TableDescriptor *d =
            tercet__pb__table_descriptor__unpack(NULL, r->data.len, r->data.data);
        if (d == NULL)
            return TC_ECORRUPT;
        if (d->source && tc_slice_eq(tc_slice_str(d->source->record), import)) {
            *ret_record = (struct job_record){SYSTEM_KIND_TABLE, r->name, r->version};
            *ret = d;
        } else {
            tercet__pb__table_descriptor__free_unpacked(d, NULL); /* another one of the name */
        }
        return TC_OK;
    }
    return TC_OK;
}

static void go_on_import(struct jobs *j, struct job_record *r, Tercet__Pb__ImportRecord *i) {
    Tercet__Pb__TableDescriptor *d = NULL;
    struct job_record table = {0};
    struct tc_arena arena = {0};
    tc_arena_init(&arena, ARENA_BYTES);
    if (find_table(j, i, r->name, &arena, &table, &d) != TC_OK) {
        /* later */
    } else if (i->ended_ms != 0) {
        if (jobs__go_on(j))
            jobs__import_end(j, r, i, &table, d);
    } else if (d && d->table_id != 0 && begin(j, "import", i->table->name)) {
        jobs__import(j, r, i, &table, d);
        finish(j);
    }
    if (d)
        tercet__pb__table_descriptor__free_unpacked(d, NULL);
    tc_arena_deinit(&arena);
}

static void run_import(struct jobs *j, struct job_record *r, struct tc_slice data) {
    Tercet__Pb__ImportRecord *i = tercet__pb__import_record__unpack(NULL, data.len, data.data);
    if (i && i->table && i->state < TERCET__PB__JOB_STATE__JOB_DONE)
        go_on_import(j, r, i);
    if (i)
        tercet__pb__import_record__free_unpacked(i, NULL);
}

static const struct {
    const char *kind;
    void (*run)(struct jobs *j, struct job_record *r, struct tc_slice data);
} kinds[] = {
    {SYSTEM_KIND_BACKUP, run_backup},
    {SYSTEM_KIND_TABLE, run_table},
    {SYSTEM_KIND_EXPORT, run_export},
    {SYSTEM_KIND_IMPORT, run_import},
};

/* How many records there were. */
static size_t look_at(struct jobs *j, size_t k) {
    struct tc_arena arena = {0};
    struct catalog_records found = {0};
    tc_arena_init(&arena, ARENA_BYTES);
    if (catalog_read(&j->catalog, kinds[k].kind, &arena, &found) != TC_OK)
        found.count = 0;
    for (size_t i = 0; i < found.count && bell_pause(j->bell, 0); i++) {
        struct job_record r = {kinds[k].kind, found.at[i].name, found.at[i].version};
        kinds[k].run(j, &r, found.at[i].data);
    }
    tc_arena_deinit(&arena);
    return found.count;
}

static void *work(void *user) {
    struct jobs *j = user;
    uint64_t found_ns = 0, wait_ms = LOOK_MS;
    while (bell_pause(j->bell, wait_ms)) {
        uint64_t now_ns = daemon_now_ns();
        wait_ms = LOOK_MS;
        if (found_ns == 0 || now_ns >= found_ns + FIND_MS * UINT64_C(1000000)) {
            if (!connect(j))
                continue;
            found_ns = now_ns;
        }
        for (size_t k = 0; k < sizeof kinds / sizeof kinds[0] && bell_pause(j->bell, 0); k++)
            wait_ms += look_at(j, k) * LOOK_MS_PER_RECORD;
    }
    return NULL;
}

/* ---- life */

static tc_err open_archive(struct jobs *j) {
    const struct archive_url_env env = {.fs = &j->fs.fs,
                                        .clock = &j->clock.clock,
                                        .key_id = getenv("TERCET_S3_KEY_ID"),
                                        .secret = getenv("TERCET_S3_SECRET"),
                                        .seed = daemon_now_ns()};
    const char *url = j->config.options->archive;
    return url[0] ? archive_url_open(url, &env, &j->store) : TC_OK;
}

static void jobs_free(struct jobs *j) {
    if (j->connected)
        catalog_deinit(&j->catalog);
    archive_tails_free(j->env.tails);
    objstore_free(j->store);
    bell_unref(j->bell);
    free(j);
}

static tc_err open_folder(struct jobs *j) {
    int len = snprintf(j->dir, sizeof j->dir, "%s/jobs", j->config.dir);
    if (len < 0 || (size_t)len >= sizeof j->dir - 64)
        return TC_EINVAL;
    tc_err err = tc_fs_mkdir(&j->fs.fs, j->dir);
    return err == TC_EEXISTS ? TC_OK : err;
}

tc_err jobs_start(const struct jobs_config *config, struct jobs **ret_jobs) {
    const struct scrubber_options *o = config->options;
    struct jobs *j = calloc(1, sizeof *j);
    TC_ASSERT(j != NULL);
    j->config = *config;
    j->bell = bell_new();
    posix_fs_init(&j->fs);
    posix_clock_init(&j->clock);
    catalog_stores_init(&j->stores, config->rpc, o->storage.items, o->storage.count);
    tc_err err = open_folder(j);
    if (err == TC_OK)
        err = open_archive(j);
    j->env = (struct pass_env){.ask = ask,
                               .pause = pause_ms,
                               .wall_ms = wall_ms,
                               .user = j,
                               .fs = &j->fs.fs,
                               .dir = j->dir,
                               .store = j->store,
                               .tails = j->store ? archive_tails_new(j->store) : NULL,
                               .apply_wait_ms = (uint32_t)o->apply_wait_ms,
                               .archive_wait_ms = (uint32_t)o->archive_wait_ms};
    if (err == TC_OK && pthread_create(&j->thread, NULL, work, j) != 0)
        err = TC_EUNAVAILABLE;
    if (err != TC_OK) {
        jobs_free(j);
        return err;
    }
    *ret_jobs = j;
    return TC_OK;
}

void jobs_halt(struct jobs *j) {
    if (j)
        bell_stop(j->bell);
}

void jobs_stop(struct jobs *j) {
    if (j == NULL)
        return;
    jobs_halt(j);
    pthread_join(j->thread, NULL);
    jobs_free(j);
}
