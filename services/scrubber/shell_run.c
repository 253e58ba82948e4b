#include "scrubber/shell_run.h"

#include "base/alloc.h"
#include "daemon/worker.h"
#include "rpc/message.h"
#include "scrubber/shell_verify.h"
#include "scrubber/shell_work.h"

#include <time.h>

struct scrub_request {
    struct rpc_call *call;
    uint64_t group_id; /* 0: every group */
};

struct run {
    struct work work;
    struct verifier *verifier;
    pthread_t thread;
    struct scrub_request requests[RUN_REQUESTS_MAX]; /* protected by the lock of work.stop_token */
    size_t request_count;
};

static bool is_stopping(struct run *r) {
    return !stop_token_sleep(r->work.stop_token, 0);
}

static bool perform_run(struct run *r, uint64_t group_id, enum scrub_depth depth, bool demanded) {
    const struct work_request what = {.group_id = group_id, .depth = depth, .demanded = demanded};
    return work_run_scrub(&r->work, &what);
}

static void send_results(struct run *r, const struct scrub_request *d, tc_err err,
                         struct tc_slice restores) {
    struct tc_buf reply = {0};
    if (err == TC_OK)
        board_pack(r->work.config.board, d->group_id, &reply);
    if (err == TC_OK)
        tc_buf_append_slice(&reply, restores);
    rpc_call_reply(d->call, err, tc_buf_slice(&reply));
    tc_buf_deinit(&reply);
}

static void serve_request(struct run *r, const struct scrub_request *d) {
    struct tc_buf restores = {0};
    if (perform_run(r, d->group_id, SCRUB_DEEP, /* demanded= */ true) && d->group_id == 0)
        verify_now(&r->work, &restores);
    send_results(r, d, is_stopping(r) ? TC_ECLOSED : TC_OK, tc_buf_slice(&restores));
    tc_buf_deinit(&restores);
}

static bool dequeue_request(struct run *r, struct scrub_request *ret_request) {
    pthread_mutex_lock(&r->work.stop_token->lock);
    bool any = r->request_count > 0;
    if (any) {
        *ret_request = r->requests[0];
        r->request_count--;
        memmove(&r->requests[0], &r->requests[1], r->request_count * sizeof r->requests[0]);
    }
    pthread_mutex_unlock(&r->work.stop_token->lock);
    return any;
}

/* Sleep until until_ns, a scrub request or shutdown, whichever comes first. */
static void wait_for_work(struct run *r, uint64_t until_ns) {
    struct timespec end = {.tv_sec = (time_t)(until_ns / 1000000000),
                           .tv_nsec = (long)(until_ns % 1000000000)};
    int rc = 0;
    pthread_mutex_lock(&r->work.stop_token->lock);
    while (!r->work.stop_token->stopping && r->request_count == 0 && rc == 0)
        rc = pthread_cond_timedwait(&r->work.stop_token->cond, &r->work.stop_token->lock, &end);
    pthread_mutex_unlock(&r->work.stop_token->lock);
}

static void *run_scrub_thread(void *user) {
    struct run *r = user;
    const struct work *w = &r->work;
    while (!is_stopping(r)) {
        struct scrub_request d;
        uint64_t now_ns = daemon_now_ns();
        if (dequeue_request(r, &d))
            serve_request(r, &d);
        else if (now_ns >= w->deep_ns)
            (void)perform_run(r, 0, SCRUB_DEEP, /* demanded= */ false);
        else if (now_ns >= w->quick_ns)
            (void)perform_run(r, 0, SCRUB_QUICK, /* demanded= */ false);
        else
            wait_for_work(r, w->quick_ns < w->deep_ns ? w->quick_ns : w->deep_ns);
    }
    return NULL;
}

/* ---- RPC methods */

void run_method_run(void *user, struct rpc_call *call, struct tc_slice payload) {
    struct run *r = user;
    Tercet__Pb__ScrubRunRequest *request =
        tercet__pb__scrub_run_request__unpack(NULL, payload.len, payload.data);
    if (request == NULL) {
        rpc_call_reply(call, TC_EINVAL, TC_SLICE_EMPTY);
        return;
    }
    pthread_mutex_lock(&r->work.stop_token->lock);
    tc_err err = r->work.stop_token->stopping           ? TC_EUNAVAILABLE
                 : r->request_count >= RUN_REQUESTS_MAX ? TC_EBUSY
                                                        : TC_OK;
    if (err == TC_OK)
        r->requests[r->request_count++] =
            (struct scrub_request){.call = call, .group_id = request->group_id};
    pthread_cond_broadcast(&r->work.stop_token->cond);
    pthread_mutex_unlock(&r->work.stop_token->lock);
    if (err != TC_OK)
        rpc_call_reply(call, err, TC_SLICE_EMPTY);
    tercet__pb__scrub_run_request__free_unpacked(request, NULL);
}

void run_method_last(void *user, struct rpc_call *call, struct tc_slice payload) {
    struct run *r = user;
    Tercet__Pb__ScrubRunRequest *request =
        tercet__pb__scrub_run_request__unpack(NULL, payload.len, payload.data);
    struct scrub_request d = {.call = call, .group_id = request ? request->group_id : 0};
    send_results(r, &d, request ? TC_OK : TC_EINVAL, TC_SLICE_EMPTY);
    if (request)
        tercet__pb__scrub_run_request__free_unpacked(request, NULL);
}

void run_method_progress(void *user, struct rpc_call *call, struct tc_slice payload) {
    struct run *r = user;
    struct tc_buf reply = {0};
    (void)payload; /* the request has no fields */
    progress_pack(&r->work.progress, daemon_now_ns(), &reply);
    rpc_call_reply(call, TC_OK, tc_buf_slice(&reply));
    tc_buf_deinit(&reply);
}

/* ---- starting and stopping */

/* Computed when it is read, so that it also grows while the scrub thread is stuck. */
static int64_t read_overdue_ns(void *board) {
    return (int64_t)board_overdue_ms(board, posix_wall_ms()) * 1000000;
}

static int64_t read_not_compared_ns(void *board) {
    return (int64_t)board_not_compared_ns(board, daemon_now_ns());
}

static void run_free(struct run *r) {
    verifier_stop(r->verifier);
    work_deinit(&r->work);
    free(r);
}

tc_err run_start(const struct run_config *config, struct run **ret_run) {
    struct run *r = tc_calloc(1, sizeof *r);
    tc_err err = work_init(&r->work, config);
    if (err != TC_OK) {
        free(r);
        return err;
    }
    daemon_metric_set_read(config->metrics->deep_overdue_seconds, read_overdue_ns, config->board);
    daemon_metric_set_read(config->metrics->regions_not_compared_seconds, read_not_compared_ns,
                           config->board);
    err = verifier_start(config, &r->verifier);
    if (err == TC_OK && pthread_create(&r->thread, NULL, run_scrub_thread, r) != 0)
        err = TC_EUNAVAILABLE;
    if (err != TC_OK) {
        run_free(r);
        return err;
    }
    *ret_run = r;
    return TC_OK;
}

void run_halt(struct run *r) {
    if (r == NULL)
        return;
    stop_token_stop(r->work.stop_token);
    verifier_halt(r->verifier);
}

void run_stop(struct run *r) {
    struct scrub_request d;
    if (!r)
        return;
    run_halt(r);
    pthread_join(r->thread, NULL);
    while (dequeue_request(r, &d))
        send_results(r, &d, TC_ECLOSED, TC_SLICE_EMPTY);
    run_free(r);
}
