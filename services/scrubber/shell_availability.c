#include "scrubber/shell_availability.h"

#include "base/alloc.h"
#include "telemetry/availability/archive/archive.h"

enum {
    CALLS_MAX = 128,
};

struct queued_call {
    struct rpc_call *call;
    struct tc_slice payload;
    tc_err (*serve)(struct availability *a, struct tc_slice payload, struct tc_buf *ret_reply);
};

/* Write a day's totals only when the reporter's clock agrees that the day is over. */
static void close_days(struct availability *a, uint64_t now_hour, uint64_t reported_hour) {
    uint64_t hour = now_hour < reported_hour ? now_hour : reported_hour;
    if (hour == a->closed_hour)
        return;
    a->closed_hour = hour;
    tc_err err = availability_archive_close_days(a->store, hour);
    if (err != TC_OK)
        DAEMON_WARN(a->log,
                    "failed to write the daily availability totals; trying again in an hour: "
                    "why=\"%s\"",
                    objstore_error_text(a->store, err));
}

static tc_err store_report(struct availability *a, struct tc_slice payload,
                           struct tc_buf *ret_reply) {
    (void)ret_reply;
    if (!recorder_owns_archive(a->recorder))
        return TC_EBUSY;
    Tercet__Pb__AvailabilityReport *report =
        tercet__pb__availability_report__unpack(NULL, payload.len, payload.data);
    if (report == NULL)
        return TC_EINVAL;
    uint64_t now_hour = posix_wall_ms() / 3600000;
    tc_err err = availability_archive_store(a->store, report, now_hour);
    if (err == TC_OK)
        close_days(a, now_hour, report->hour);
    tercet__pb__availability_report__free_unpacked(report, NULL);
    return err;
}

/* On failure, the response is the reason as text. */
static tc_err read_day(struct availability *a, struct tc_slice payload, struct tc_buf *ret_reply) {
    Tercet__Pb__AvailabilityRequest *request =
        tercet__pb__availability_request__unpack(NULL, payload.len, payload.data);
    if (request == NULL)
        return TC_EINVAL;
    tc_err err = availability_archive_read(a->store, request->day, ret_reply);
    if (err != TC_OK) {
        tc_buf_clear(ret_reply);
        tc_buf_append_str(ret_reply, objstore_error_text(a->store, err));
    }
    tercet__pb__availability_request__free_unpacked(request, NULL);
    return err;
}

static uint64_t serve_calls(void *user, void **entries, size_t count, uint64_t now_ns) {
    struct availability *a = user;
    struct tc_buf reply = {0};
    (void)now_ns;
    for (size_t i = 0; i < count; i++, tc_buf_clear(&reply)) {
        struct queued_call *q = entries[i];
        bool stopping = __atomic_load_n(&a->stopping, __ATOMIC_RELAXED);
        tc_err err = stopping ? TC_EUNAVAILABLE : q->serve(a, q->payload, &reply);
        rpc_call_reply(q->call, err, tc_buf_slice(&reply));
        free(q);
    }
    tc_buf_deinit(&reply);
    return UINT64_MAX;
}

static void enqueue_call(struct availability *a, struct queued_call call) {
    struct queued_call *q = tc_malloc(sizeof *q);
    *q = call;
    tc_err err = a->worker ? daemon_worker_post(a->worker, q) : TC_ENOTFOUND;
    if (err != TC_OK) {
        rpc_call_reply(call.call, err, TC_SLICE_EMPTY);
        free(q);
    }
}

void availability_method_report(void *user, struct rpc_call *call, struct tc_slice payload) {
    enqueue_call(user, (struct queued_call){call, payload, store_report});
}

void availability_method_read(void *user, struct rpc_call *call, struct tc_slice payload) {
    enqueue_call(user, (struct queued_call){call, payload, read_day});
}

tc_err availability_start(struct availability *a, const struct run_config *config,
                          const struct recorder *recorder) {
    if (config->options->archive[0] == '\0')
        return TC_OK;
    a->log = config->log;
    a->recorder = recorder;
    TC_TRY(daemon_archive_open(config->archive, &a->store));
    const struct daemon_worker_config worker = {
        .name = "availability", .count_max = CALLS_MAX, .run = serve_calls, .user = a};
    return daemon_worker_start(&worker, &a->worker);
}

void availability_stop(struct availability *a) {
    __atomic_store_n(&a->stopping, true, __ATOMIC_RELAXED);
    if (a->worker)
        daemon_worker_stop(a->worker);
    objstore_free(a->store);
}
