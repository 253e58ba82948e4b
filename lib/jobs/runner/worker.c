/* One thread's connections and scratch directory, and how a worker runs one attempt of a job. */
#include "daemon/worker.h"
#include "base/alloc.h"
#include "daemon/process/heap.h"
#include "daemon/process/scheduling.h"
#include "engine/archive/tails.h"
#include "jobs/runner/runner_private.h"

#include <stdio.h>
#include <time.h>

enum {
    FIND_MS = 5000,            /* interval between refreshes of the list of storage nodes */
    LOW_PRIORITY_CPU_MS = 500, /* a long job drops to the lowest priority after this much CPU */
    QUICK_WAIT_MS = 3000,      /* a quick step that has to wait longer is retried instead */
    UNCONFIRMED_POLL_MS = 50,
};

uint64_t jobs__mono_ms(void) {
    return daemon_now_ns() / 1000000;
}

uint64_t jobs__now_ms(const struct jobs *j) {
    return tc_wall_ms(tc_clock_wall((struct tc_clock *)(uintptr_t)&j->clock.clock));
}

/* ---- services for the individual jobs */

static uint64_t own_cpu_ns(void) {
    struct timespec t = {0};
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

static void set_low_priority(struct jobs *j, bool low) {
    if (j->low_priority != low)
        daemon_sched_set_idle(low);
    j->low_priority = low;
}

bool jobs__may_continue(struct jobs *j) {
    struct job_runner *r = j->runner;
    /* A bulk operation is paced instead. If it starved, it would not notice a cancellation. The
     * off-site copy has to keep up with a busy cluster. */
    if (j->serves == JOB_NEED_LONG && j->job->kind != JOB_KIND_BULK && j != r->copier &&
        !j->low_priority && own_cpu_ns() > j->cpu_ns + LOW_PRIORITY_CPU_MS * UINT64_C(1000000))
        set_low_priority(j, true);
    for (;;) {
        pthread_mutex_lock(&r->lock);
        uint64_t now_ms = jobs__mono_ms();
        bool ended = r->stopping || j->lease.lost;
        bool confirmed = !j->lease.held || now_ms < j->lease.valid_until_ms;
        if (confirmed)
            j->job->active_ms = now_ms;
        pthread_mutex_unlock(&r->lock);
        if (ended || confirmed)
            return !ended;
        /* The system group is unreachable or this process was paused. Waiting for the keeper's
         * result preserves the work done so far if no other worker has taken the job. */
        if (!stop_token_sleep(j->stop_token, UNCONFIRMED_POLL_MS))
            return false;
    }
}

void jobs__find_stores(struct jobs *j) {
    catalog_discover(&j->catalog, 0);
}

static tc_err call_node(void *user, const char *addr, const char *method, struct tc_slice request,
                        uint32_t deadline_ms, struct tc_buf *ret_reply) {
    struct jobs *j = user;
    return stop_token_call(j->stop_token, j->config.rpc, addr, method, request, deadline_ms,
                           ret_reply);
}

static bool pause_ms(void *user, uint32_t ms) {
    struct jobs *j = user;
    return stop_token_sleep(j->stop_token, ms) && jobs__may_continue(j);
}

static bool continue_after_read(void *user, uint64_t bytes) {
    (void)bytes;
    return jobs__may_continue(user);
}

static uint64_t wall_ms(void *user) {
    return jobs__now_ms(user);
}

/* ---- one attempt */

tc_err jobs__connect(struct jobs *j) {
    catalog_discover(&j->catalog, FIND_MS);
    return j->catalog.addr_count > 0 ? TC_OK : TC_EINVAL;
}

/* Read the job's record into j->record. *ret, which the caller frees, is NULL if the record is gone
 * or damaged. After an error *ret_step is unchanged. */
static tc_err read_job(struct jobs *j, ProtobufCMessage **ret, struct job_step *ret_step) {
    enum job_kind kind = j->job->kind;
    struct tc_arena arena = {0};
    struct system_record found = {0};
    j->record = (struct job_record){jobs__kinds[kind].record_kind, tc_slice_str(j->job->name), 0};
    tc_arena_init(&arena, JOBS_ARENA_BYTES);
    tc_err err = catalog_get(&j->catalog, j->record.kind, j->record.name, &arena, &found);
    *ret = err == TC_OK && found.version != 0 ? jobs__unpack(kind, found.data) : NULL;
    j->record.version = found.version;
    if (err == TC_OK)
        *ret_step = jobs__step(kind, *ret, jobs__now_ms(j));
    tc_arena_deinit(&arena);
    return err;
}

/* Return true if the record needs a step of the kind that this worker serves. */
static bool check_job(struct jobs *j, struct job_step *ret_step) {
    ProtobufCMessage *message = NULL;
    tc_err err = read_job(j, &message, ret_step);
    protobuf_c_message_free_unpacked(message, NULL);
    return err == TC_OK && ret_step->need == j->serves;
}

static void run_step(struct jobs *j, bool takeover, struct job_step *ret_next) {
    ProtobufCMessage *message = NULL;
    if (read_job(j, &message, ret_next) == TC_OK && ret_next->need == j->serves) {
        jobs__report_start(j, takeover);
        j->cpu_ns = own_cpu_ns();
        jobs__run(j, j->job->kind, &j->record, message);
        const bool was_large = j->low_priority;
        set_low_priority(j, false);
        scrub_nodes_deinit(&j->nodes);
        if (j->env.tails) /* jobs are too rare for the cached bundles to be worth their memory */
            archive_tails_clear(j->env.tails);
        if (was_large)
            daemon_heap_release();
        (void)check_job(j, ret_next);
    }
    protobuf_c_message_free_unpacked(message, NULL);
}

enum job_outcome jobs__attempt(struct jobs *j, struct job_step *ret_next) {
    bool takeover = false;
    *ret_next = j->job->step;
    if (jobs__connect(j) != TC_OK)
        return JOB_ATTEMPTED;
    if (j->serves == JOB_NEED_QUICK) {
        run_step(j, takeover, ret_next);
        return JOB_ATTEMPTED;
    }
    if (!check_job(j, ret_next))
        return JOB_ATTEMPTED;
    tc_err err = jobs__lease_take(j, &takeover);
    if (err != TC_OK)
        return err == TC_EBUSY ? JOB_LEASED : JOB_ATTEMPTED;
    run_step(j, takeover, ret_next);
    jobs__lease_release(j);
    return JOB_ATTEMPTED;
}

/* ---- creation */

static tc_err make_dir(struct jobs *j) {
    tc_err err = tc_fs_mkdir(&j->fs.fs, j->dir);
    return err == TC_EEXISTS ? TC_OK : err;
}

static void collect_name(void *names, const char *name) {
    tc_buf_append(names, name, strlen(name) + 1);
}

/* Remove the scratch files of a process that was killed. Directories that hold files remain. */
static tc_err clear_dir(struct jobs *j) {
    struct tc_buf names = {0};
    tc_err err = tc_fs_list(&j->fs.fs, j->dir, collect_name, &names);
    for (size_t at = 0; at < names.len; at += strlen((const char *)names.data + at) + 1) {
        char path[2 * TC_FS_PATH_MAX];
        (void)snprintf(path, sizeof path, "%s/%s", j->dir, (const char *)names.data + at);
        TC_IGNORE(tc_fs_unlink(&j->fs.fs, path)); /* a leftover file only wastes space */
    }
    tc_buf_deinit(&names);
    return err;
}

static tc_err open_scratch(struct jobs *j, size_t number) {
    int len = snprintf(j->dir, sizeof j->dir, "%s/jobs", j->config.dir);
    if (len < 0 || (size_t)len >= sizeof j->dir - 96)
        return TC_EINVAL;
    TC_TRY(make_dir(j));
    (void)snprintf(j->dir + len, sizeof j->dir - (size_t)len, "/%zu", number);
    TC_TRY(make_dir(j));
    return clear_dir(j);
}

static uint32_t wait_limit_ms(const struct jobs *j, uint64_t configured_ms) {
    bool capped = j->serves == JOB_NEED_QUICK && configured_ms > QUICK_WAIT_MS;
    return capped ? QUICK_WAIT_MS : (uint32_t)configured_ms;
}

static tc_err open_worker(struct jobs *j, size_t number) {
    const struct jobs_options *o = j->config.options;
    TC_TRY(open_scratch(j, number));
    if (o->archive->url[0])
        TC_TRY(daemon_archive_open(o->archive, &j->store));
    j->env = (struct scrub_env){.ask = call_node,
                                .pause = pause_ms,
                                .on_read = continue_after_read,
                                .wall_ms = wall_ms,
                                .user = j,
                                .fs = &j->fs.fs,
                                .dir = j->dir,
                                .store = j->store,
                                .tails = j->store ? archive_tails_new_reader(j->store) : NULL,
                                .apply_wait_ms = wait_limit_ms(j, o->apply_wait_ms),
                                .archive_wait_ms = wait_limit_ms(j, o->archive_wait_ms),
                                /* The pause after each object lets a long read notice a shutdown or
                                 * a lost lease, and counts as progress. */
                                .pace_ms = j->serves == JOB_NEED_LONG};
    return TC_OK;
}

tc_err jobs__new(struct job_runner *r, enum job_need serves, size_t number, struct jobs **ret) {
    const struct daemon_addrs *storage = r->config.options->storage;
    struct jobs *j = tc_calloc(1, sizeof *j);
    j->config = r->config;
    j->runner = r;
    j->serves = serves;
    j->stop_token = stop_token_new();
    j->env = (struct scrub_env){.ask = call_node, .user = j}; /* open_worker adds the rest */
    posix_fs_init(&j->fs);
    posix_clock_init(&j->clock);
    catalog_open(&j->catalog, j->config.rpc, storage->items, storage->count);
    tc_err err = number > 0 ? open_worker(j, number) : TC_OK;
    if (err == TC_OK)
        *ret = j;
    else
        jobs__free(j);
    return err;
}

void jobs__disconnect(struct jobs *j) {
    catalog_disconnect(&j->catalog);
    j->catalog.found_ns = 0;
}

void jobs__free(struct jobs *j) {
    if (j == NULL)
        return;
    archive_tails_free(j->env.tails);
    objstore_free(j->store);
    stop_token_unref(j->stop_token);
    catalog_close(&j->catalog);
    free(j);
}
