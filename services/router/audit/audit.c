#include "router/audit/audit_private.h"

#include "base/alloc.h"
#include "daemon/worker.h"
#include "env/posix/posix.h"

#include <inttypes.h>
#include <stdatomic.h>

#define SECOND_NS UINT64_C(1000000000)

/* The limits and counters of one kind of record. */
struct share {
    _Atomic uint64_t window, window_records;
    _Atomic uint64_t queued;
    _Atomic uint64_t unreported; /* losses that the log does not show yet */
    struct daemon_metric *records_total, *lost_total;
};

struct audit {
    struct audit_config config;
    struct share shares[AUDIT_KIND_COUNT];
    struct daemon_worker *worker;
    struct audit__file file;
    uint64_t next_report_ns;
};

/* An entry of the worker's mailbox. */
struct entry {
    struct share *share;
    struct tc_buf line;
};

/* This entry only wakes the worker, so that it reports a loss. */
static struct entry wake_up;

/* Returns true if this is the first unreported loss. */
static bool count_loss(struct share *s) {
    daemon_metric_add(s->lost_total, 1);
    return s->unreported++ == 0;
}

static void report_losses(struct audit *a) {
    struct tc_buf line = {0};
    for (enum audit_kind kind = 0; kind < AUDIT_KIND_COUNT; kind++) {
        uint64_t count = a->shares[kind].unreported;
        if (count == 0)
            continue;
        DAEMON_WARN(a->config.log, "audit records were lost: kind=%s count=%" PRIu64,
                    audit__kind_name(kind), count);
        tc_buf_clear(&line);
        audit__format_loss(&line, a->config.node, posix_wall_ms(), kind, count);
        if (audit__file_write(&a->file, tc_buf_slice(&line)) == TC_OK)
            a->shares[kind].unreported -= count;
    }
    tc_buf_deinit(&line);
}

static bool has_unreported_losses(const struct audit *a) {
    for (enum audit_kind kind = 0; kind < AUDIT_KIND_COUNT; kind++)
        if (a->shares[kind].unreported > 0)
            return true;
    return false;
}

static void finish_entry(struct audit *a, struct entry *e, tc_err err) {
    if (err != TC_OK) {
        daemon_metric_add(a->config.failed_total, 1);
        (void)count_loss(e->share);
    }
    e->share->queued--;
    tc_buf_deinit(&e->line);
    free(e);
}

static uint64_t run_writer(void *user, void **entries, size_t count, uint64_t now_ns) {
    struct audit *a = user;
    tc_err err = audit__file_open(&a->file);
    (void)err; /* the rotated file receives the records until a new one can be created */
    for (size_t i = 0; i < count; i++) {
        struct entry *e = entries[i];
        if (e != &wake_up)
            finish_entry(a, e, audit__file_write(&a->file, tc_buf_slice(&e->line)));
    }
    if (now_ns >= a->next_report_ns && has_unreported_losses(a)) {
        report_losses(a);
        a->next_report_ns = now_ns + SECOND_NS;
    }
    return has_unreported_losses(a) ? a->next_report_ns : UINT64_MAX;
}

/* Threads that race at the start of a window may miscount a few records, which is harmless. */
static bool is_within_rate(const struct audit *a, struct share *s) {
    uint64_t window = daemon_now_ns() / (AUDIT_WINDOW_S * SECOND_NS);
    if (atomic_exchange(&s->window, window) != window)
        s->window_records = 0;
    return s->window_records++ < a->config.records_per_s_max * AUDIT_WINDOW_S;
}

static bool reserve_entry(struct audit *a, struct share *s) {
    if (s->queued++ < AUDIT_QUEUE_RECORDS_MAX)
        return true;
    s->queued--;
    daemon_metric_add(a->config.failed_total, 1);
    return false;
}

void audit_write(struct audit *a, const struct audit_record *record) {
    if (a == NULL)
        return;
    struct share *s = &a->shares[record->kind];
    struct entry *e = &wake_up;
    daemon_metric_add(s->records_total, 1);
    if ((record->kind == AUDIT_CHANGE || is_within_rate(a, s)) && reserve_entry(a, s)) {
        e = tc_calloc(1, sizeof *e);
        e->share = s;
        audit__format(&e->line, a->config.node, posix_wall_ms(), record);
    } else if (!count_loss(s)) {
        return;
    }
    tc_err err = daemon_worker_post(a->worker, e);
    if (err != TC_OK && e != &wake_up)
        finish_entry(a, e, err);
}

tc_err audit_new(const struct audit_config *config, struct audit **ret_audit) {
    struct audit *a = tc_calloc(1, sizeof *a);
    a->config = *config;
    a->file = (struct audit__file){.path = config->path, .log = config->log, .fd = -1};
    for (enum audit_kind kind = 0; kind < AUDIT_KIND_COUNT; kind++) {
        const char *name = audit__kind_name(kind);
        a->shares[kind].records_total = daemon_metric_with(config->records_total, name, NULL);
        a->shares[kind].lost_total = daemon_metric_with(config->lost_total, name, NULL);
    }
    const struct daemon_worker_config worker = {
        .name = "audit",
        .count_max = (size_t)AUDIT_KIND_COUNT * (AUDIT_QUEUE_RECORDS_MAX + 1),
        .run = run_writer,
        .user = a,
    };
    tc_err err = audit__file_open(&a->file);
    if (err == TC_OK)
        err = daemon_worker_start(&worker, &a->worker);
    if (err == TC_OK)
        *ret_audit = a;
    else
        audit_free(a);
    return err;
}

void audit_free(struct audit *a) {
    if (a == NULL)
        return;
    a->file.deadline_ns = daemon_now_ns() + SECOND_NS;
    if (a->worker)
        daemon_worker_stop(a->worker);
    report_losses(a);
    audit__file_close(&a->file);
    free(a);
}
