#include "scrub_wait.h"

#include "cli/common/connect.h"
#include "proto/methods.h"
#include "rpc/target.h"

#include <pthread.h>
#include <stdio.h>
#include <time.h>

enum {
    RUN_DEADLINE_MS = 3600000,
    ASK_DEADLINE_MS = 2000,
    POLL_MS = 250,
};

struct running {
    pthread_mutex_t lock;
    pthread_cond_t cond;
    bool done;
    tc_err err;
    struct tc_buf response;
};

static void on_scrub_done(void *user, const struct rpc_reply *reply) {
    struct running *r = user;
    pthread_mutex_lock(&r->lock);
    r->done = true;
    r->err = reply->err;
    tc_buf_append_slice(&r->response, reply->payload);
    pthread_cond_signal(&r->cond);
    pthread_mutex_unlock(&r->lock);
}

static tc_err start_scrub(const struct cluster *c, uint64_t group_id, struct running *r) {
    Tercet__Pb__ScrubRunRequest request = TERCET__PB__SCRUB_RUN_REQUEST__INIT;
    uint8_t packed[16];
    request.group_id = group_id;
    size_t len = tercet__pb__scrub_run_request__pack(&request, packed);
    pthread_mutex_init(&r->lock, NULL);
    pthread_cond_init(&r->cond, NULL);
    return rpc_unary(c->rpc, c->scrubber, RPC_SCRUBBER_RUN, tc_slice(packed, len), RUN_DEADLINE_MS,
                     on_scrub_done, r);
}

/* Wait up to POLL_MS for the scrub to finish. */
static bool is_still_running(struct running *r) {
    struct timespec end;
    clock_gettime(CLOCK_REALTIME, &end);
    end.tv_nsec += POLL_MS * 1000000L;
    end.tv_sec += end.tv_nsec / 1000000000L;
    end.tv_nsec %= 1000000000L;
    int rc = 0;
    pthread_mutex_lock(&r->lock);
    while (!r->done && rc == 0)
        rc = pthread_cond_timedwait(&r->cond, &r->lock, &end);
    bool done = r->done;
    pthread_mutex_unlock(&r->lock);
    return !done;
}

/* Return false if the scrubber is too old to report its progress. */
static bool print_progress(const struct cluster *c, struct scrub_reporter *t, uint64_t now_ms) {
    struct tc_buf line = {0};
    Tercet__Pb__ScrubProgressReply *p;
    tc_err err =
        proto_call_scrub_progress(rpc_target(c->rpc, c->scrubber, ASK_DEADLINE_MS), NULL, &p);
    if (p) {
        scrub_report(t, p, now_ms, &line);
        fprintf(stderr, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&line)));
        tercet__pb__scrub_progress_reply__free_unpacked(p, NULL);
    }
    tc_buf_deinit(&line);
    return err != TC_EUNSUPPORTED;
}

tc_err scrub_wait(const struct cluster *c, uint64_t group_id, struct tc_buf *ret_response) {
    struct running r = {.done = false};
    struct scrub_reporter reporter = {0};
    bool has_progress = true;
    tc_err err = start_scrub(c, group_id, &r);
    for (uint64_t now_ms = POLL_MS; err == TC_OK && is_still_running(&r); now_ms += POLL_MS)
        has_progress = has_progress && print_progress(c, &reporter, now_ms);
    if (err == TC_OK) {
        err = r.err;
        tc_buf_append_slice(ret_response, tc_buf_slice(&r.response));
    }
    tc_buf_deinit(&r.response);
    pthread_cond_destroy(&r.cond);
    pthread_mutex_destroy(&r.lock);
    return err;
}

void scrub_advise(const Tercet__Pb__ScrubRunReply *r) {
    struct tc_buf out = {0};
    scrub_advice(r, connect_deployment(), &out);
    fprintf(stderr, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&out)));
    tc_buf_deinit(&out);
}
