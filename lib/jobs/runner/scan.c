/* The scanner thread: finds records that need a job, and decides whether this process runs jobs.
 *
 * The names of backup, export and import records begin with their creation time, so a new one is
 * found by reading only the last few seconds of names. Bulk operations are numbered, so new ones
 * follow the last known name. A full scan finds the rest: records from before the start, records
 * from a router with a slow clock, and steps that become due with time. The interval between full
 * scans grows with the number of records, which bounds their cost. */
#include "jobs/runner/runner_private.h"

#include <inttypes.h>
#include <stdio.h>

#define REGISTRATION TC_SLICE_LIT("backup")

enum {
    TICK_MS = 200,
    IDLE_TICK_MS = 2000,
    IDLE_AFTER_MS = 10000,  /* without a job */
    RECENT_MS = 5000,       /* age of the records that count as new */
    REGISTRATION_MS = 5000, /* interval between checks of the registration */
    FALLBACK_MS = 1000,     /* that interval while a scrubber runs the jobs */
};

static const struct {
    uint32_t recent_ms; /* interval between scans for new records; 0: names have no time */
    uint32_t full_ms;   /* base interval between full scans */
    uint32_t per_record_ms;
} intervals[JOB_KINDS] = {
    [JOB_KIND_BACKUP] = {TICK_MS, 5000, 10}, [JOB_KIND_RESTORE] = {0, TICK_MS, 2},
    [JOB_KIND_EXPORT] = {1000, 5000, 10},    [JOB_KIND_IMPORT] = {1000, 5000, 10},
    [JOB_KIND_BULK] = {1000, 5000, 10},
};

struct scan {
    struct jobs *jobs;
    bool enabled;
    bool decided;     /* enabled reflects a registration that was read */
    bool missed;      /* an earlier check found no registration */
    uint64_t idle_ms; /* from this time on, the thread wakes only every IDLE_TICK_MS */
    uint64_t registration_due_ms;
    uint64_t recent_due_ms[JOB_KINDS], full_due_ms[JOB_KINDS];
    uint64_t covered_ms[JOB_KINDS]; /* wall clock at the start of the latest scan */
    char last_bulk[32];             /* name of the newest bulk operation */
};

/* Intervals count from the start of a tick, so that jitter never postpones work by a whole tick. */
static uint64_t tick_start_ms(void) {
    return jobs__mono_ms() / TICK_MS * TICK_MS;
}

/* ---- whether this process runs jobs */

static void log_fallback(const struct scan *s, bool enabled) {
    if (enabled)
        DAEMON_INFO(s->jobs->config.log,
                    "running backup, restore, export and import jobs because no tercet-backup has "
                    "registered: help=\"%s\"",
                    "start tercet-backup to move them out of the scrubber");
    else
        DAEMON_INFO(
            s->jobs->config.log, "leaving jobs to tercet-backup, which has registered: help=\"%s\"",
            "if tercet-backup was removed permanently, restart the scrubber with --jobs always");
}

/* The registration has no expiry. A scrubber that took over from a daemon that is merely down might
 * have other buckets, so it would export to the wrong place and fail imports permanently. */
static tc_err check_registration(struct scan *s, struct tc_arena *arena) {
    struct jobs *j = s->jobs;
    enum jobs_role role = j->config.role;
    struct system_record found = {0};
    if (role != JOBS_ALWAYS)
        TC_TRY(catalog_get(&j->catalog, SYSTEM_KIND_SERVICE, REGISTRATION, arena, &found));
    if (role == JOBS_REGISTERED && found.version == 0) {
        const struct system_record record = {tc_slice_str(SYSTEM_KIND_SERVICE), REGISTRATION, 1,
                                             tc_slice_str(j->config.node)};
        tc_err err = catalog_write(&j->catalog, &record, 0);
        if (err != TC_OK && err != TC_ESTALE)
            return err;
    }
    if (role == JOBS_FALLBACK && found.version == 0 && !s->missed) {
        /* In a new cluster, a tercet-backup may be about to register. */
        s->missed = true;
        s->registration_due_ms = jobs__mono_ms() + FALLBACK_MS;
        return TC_OK;
    }
    bool enabled = role != JOBS_FALLBACK || found.version == 0;
    if (role == JOBS_FALLBACK && (!s->decided || enabled != s->enabled))
        log_fallback(s, enabled);
    s->decided = true;
    s->enabled = enabled;
    s->registration_due_ms =
        tick_start_ms() + (role == JOBS_FALLBACK && enabled ? FALLBACK_MS : REGISTRATION_MS);
    pthread_mutex_lock(&j->runner->lock);
    j->runner->enabled = enabled;
    if (!enabled)
        job_queue_drop_waiting(&j->runner->queue);
    pthread_mutex_unlock(&j->runner->lock);
    return TC_OK;
}

/* ---- finding jobs */

static bool is_being_loaded(const Tercet__Pb__TableDescriptor *d) {
    return d && d->source && d->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING;
}

static void enqueue_if_needed(struct scan *s, enum job_kind kind,
                              const struct system_record *record, bool is_last) {
    struct jobs *j = s->jobs;
    struct job_runner *r = j->runner;
    ProtobufCMessage *message = jobs__unpack(kind, record->data);
    struct job_step step = jobs__step(kind, message, jobs__now_ms(j));
    if (kind == JOB_KIND_RESTORE && is_being_loaded((const Tercet__Pb__TableDescriptor *)message))
        s->idle_ms = jobs__mono_ms() + IDLE_AFTER_MS;
    if (kind == JOB_KIND_BULK && is_last) {
        (void)snprintf(s->last_bulk, sizeof s->last_bulk, "%.*s", TC_SLICE_ARGS(record->name));
        if (step.need == JOB_NEED_QUICK) /* it has expired, but determines the next number */
            step.need = JOB_NEED_NONE;
    }
    protobuf_c_message_free_unpacked(message, NULL);
    if (step.need == JOB_NEED_NONE || record->name.len == 0)
        return;
    pthread_mutex_lock(&r->lock);
    job_queue_add(&r->queue, (uint8_t)kind, record->name, &step, jobs__mono_ms());
    pthread_mutex_unlock(&r->lock);
}

static tc_err scan_kind(struct scan *s, enum job_kind kind, struct tc_arena *arena) {
    struct jobs *j = s->jobs;
    struct catalog_records found = {0};
    uint64_t now_ms = tick_start_ms(), wall_ms = jobs__now_ms(j);
    bool full = now_ms >= s->full_due_ms[kind];
    char first[32] = "";
    if (!full && (intervals[kind].recent_ms == 0 || now_ms < s->recent_due_ms[kind]))
        return TC_OK;
    uint64_t from_ms = s->covered_ms[kind] < wall_ms ? s->covered_ms[kind] : wall_ms;
    if (!full && kind == JOB_KIND_BULK)
        memcpy(first, s->last_bulk, sizeof first);
    else if (!full && from_ms > RECENT_MS)
        (void)snprintf(first, sizeof first, "%014" PRIu64, from_ms - RECENT_MS);
    TC_TRY(catalog_read_from(&j->catalog, jobs__kinds[kind].record_kind, tc_slice_str(first), arena,
                             &found));
    for (size_t i = 0; i < found.count; i++)
        enqueue_if_needed(s, kind, &found.at[i], i + 1 == found.count);
    s->covered_ms[kind] = wall_ms;
    s->recent_due_ms[kind] = now_ms + intervals[kind].recent_ms;
    if (full)
        s->full_due_ms[kind] = now_ms + intervals[kind].full_ms +
                               found.count * intervals[kind].per_record_ms / TICK_MS * TICK_MS;
    return TC_OK;
}

static tc_err scan_once(struct scan *s, struct tc_arena *arena) {
    TC_TRY(jobs__connect(s->jobs));
    if (jobs__mono_ms() >= s->registration_due_ms)
        TC_TRY(check_registration(s, arena));
    /* While idle, imports and bulk operations share one request per tick. A new import is noticed
     * anyway, because its table ends the idle period. */
    enum job_kind skipped_if_idle =
        tick_start_ms() >= s->full_due_ms[JOB_KIND_IMPORT] ? JOB_KIND_BULK : JOB_KIND_IMPORT;
    tc_err first = TC_OK;
    for (size_t kind = 0;
         s->enabled && kind < JOB_KINDS && stop_token_sleep(s->jobs->stop_token, 0); kind++) {
        if (kind == skipped_if_idle && jobs__mono_ms() >= s->idle_ms)
            continue;
        tc_err err = scan_kind(s, (enum job_kind)kind, arena);
        first = first != TC_OK ? first : err;
    }
    return first;
}

static uint64_t tick_ms(const struct scan *s) {
    if (s->decided && !s->enabled)
        return REGISTRATION_MS;
    return jobs__mono_ms() < s->idle_ms ? TICK_MS : IDLE_TICK_MS;
}

void *jobs__scan_thread(void *scanner) {
    struct scan s = {.jobs = scanner, .idle_ms = jobs__mono_ms() + IDLE_AFTER_MS};
    struct job_runner *r = s.jobs->runner;
    do {
        struct tc_arena arena = {0};
        tc_arena_init(&arena, JOBS_ARENA_BYTES);
        tc_err err = scan_once(&s, &arena);
        tc_arena_deinit(&arena);
        pthread_mutex_lock(&r->lock);
        r->scan_err = err;
        if (err == TC_OK)
            r->scanned_ms = jobs__mono_ms();
        if (err != TC_OK || r->queue.jobs.count > 0)
            s.idle_ms = jobs__mono_ms() + IDLE_AFTER_MS;
        jobs__wake(r);
        pthread_mutex_unlock(&r->lock);
    } while (stop_token_sleep_period(s.jobs->stop_token, tick_ms(&s)));
    return NULL;
}
