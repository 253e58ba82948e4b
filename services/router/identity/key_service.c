#include "router/identity/key_service.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "daemon/queue.h"
#include "daemon/worker.h"

enum {
    WAIT_MS = 1000,
    RETRY_MS = 2000,
};

/* The worker owns a job until it returns it through `finished`. */
struct job {
    struct tc_list link;
    struct tc_buf input; /* a wrapped ring; empty to create one */
    tc_err err;
    struct crypto_ring *ring;
    struct tc_buf created;
};

struct identity_key_service {
    const struct crypto_root *root;
    struct daemon_log *log;
    struct daemon_worker *worker;
    struct daemon_queue finished;
    struct job job;
    enum {
        JOB_NONE,
        JOB_RUNNING,
        JOB_FINISHED
    } state;
    uint64_t retry_ms;
};

static uint64_t run_job(void *user, void **entries, size_t count, uint64_t now_ns) {
    struct identity_key_service *s = user;
    struct tc_buf why = {0};
    (void)now_ns;
    if (count == 0)
        return UINT64_MAX;
    struct job *j = entries[0];
    if (j->input.len > 0) {
        j->err = crypto_ring_unwrap(tc_buf_slice(&j->input), CRYPTO_RING_IDENTITY, s->root,
                                    &j->ring, &why);
    } else {
        j->ring = crypto_ring_new(CRYPTO_RING_IDENTITY, crypto_random_system());
        j->err = crypto_ring_wrap(j->ring, s->root, crypto_random_system(), &j->created, &why);
    }
    if (j->err != TC_OK)
        daemon_log_write(s->log, j->err == TC_EUNAVAILABLE ? DAEMON_LOG_WARN : DAEMON_LOG_ERROR,
                         "cannot use the root key for the identity ring: why=\"%.*s\" do=\"check "
                         "--root-key and the key service\"",
                         TC_SLICE_ARGS(tc_buf_slice(&why)));
    tc_buf_deinit(&why);
    (void)daemon_queue_push(&s->finished, &j->link); /* the queue is never closed */
    return UINT64_MAX;
}

static void clear_job(struct identity_key_service *s) {
    tc_buf_deinit(&s->job.input);
    tc_buf_deinit(&s->job.created);
    crypto_ring_free(s->job.ring);
    s->job = (struct job){0};
    s->state = JOB_NONE;
}

static void await_job(struct identity_key_service *s, uint64_t until_ms) {
    if (s->state == JOB_RUNNING && daemon_queue_pop(&s->finished, until_ms))
        s->state = JOB_FINISHED;
}

/* Return true if s->job is the successful job for this input. */
static bool get_result(struct identity_key_service *s, struct tc_slice input) {
    const uint64_t now_ms = daemon_now_ns() / 1000000;
    await_job(s, now_ms);
    if (s->state == JOB_RUNNING)
        return false;
    const bool is_repeat =
        s->state == JOB_FINISHED && tc_slice_eq(input, tc_buf_slice(&s->job.input));
    if (is_repeat && (s->job.err == TC_OK || now_ms < s->retry_ms))
        return s->job.err == TC_OK;
    clear_job(s);
    tc_buf_append_slice(&s->job.input, input);
    s->state = JOB_RUNNING;
    s->retry_ms = now_ms + RETRY_MS;
    const tc_err err = daemon_worker_post(s->worker, &s->job);
    TC_ASSERT(err == TC_OK); /* there is only one job */
    await_job(s, is_repeat ? now_ms : now_ms + WAIT_MS);
    return s->state == JOB_FINISHED && s->job.err == TC_OK;
}

bool identity_key_service_unwrap(struct identity_key_service *s, struct tc_slice wrapped,
                                 struct crypto_ring **ret_ring) {
    TC_ASSERT(wrapped.len > 0);
    if (!get_result(s, wrapped))
        return false;
    *ret_ring = crypto_ring_copy(s->job.ring);
    clear_job(s);
    return true;
}

bool identity_key_service_create(struct identity_key_service *s, struct tc_buf *ret_wrapped) {
    if (!get_result(s, TC_SLICE_EMPTY))
        return false;
    tc_buf_append_slice(ret_wrapped, tc_buf_slice(&s->job.created));
    clear_job(s);
    return true;
}

tc_err identity_key_service_new(const struct crypto_root *root, struct daemon_log *log,
                                struct identity_key_service **ret_service) {
    struct identity_key_service *s = tc_malloc(sizeof *s);
    *s = (struct identity_key_service){.root = root, .log = log};
    daemon_queue_init(&s->finished);
    const struct daemon_worker_config config = {
        .name = "identity-ring", .count_max = 1, .run = run_job, .user = s};
    const tc_err err = daemon_worker_start(&config, &s->worker);
    if (err == TC_OK)
        *ret_service = s;
    else
        free(s);
    return err;
}

void identity_key_service_free(struct identity_key_service *s) {
    if (s == NULL)
        return;
    daemon_worker_stop(s->worker);
    clear_job(s);
    free(s);
}
