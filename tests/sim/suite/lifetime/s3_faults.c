/* The errors of the simulated S3 server. */
#include "base/probe.h"
#include "env/posix/posix.h"
#include "sim/suite/lifetime/object_store.h"
#include "sim/suite/lifetime/world.h"

#include <stdio.h>

#define REQUEST_NS   (20 * SUITE_MS)
#define COUNT(array) (sizeof(array) / sizeof *(array))

struct fault {
    tc_err err; /* of the connection; TC_EIO: the archive fails as a directory does */
    long status;
    const char *code; /* empty: the response comes from a proxy */
};

static struct fault faults[SUITE_REGIONS_MAX];
static bool has_refused; /* the bucket has returned a permanent error to the current job */

/* ---- choosing an error */

static size_t draw_below(size_t bound) {
    return (size_t)tc_prng_below(&life.suite->fault_prng, bound);
}

static const char *draw_known_code(void) {
    size_t count = 1;
    while (s3__known_code(count))
        count++;
    return s3__known_code(draw_below(count));
}

static struct fault draw_fault(void) {
    static const tc_err errors[] = {TC_EIO,      TC_EIO,     TC_EUNAVAILABLE,
                                    TC_ETIMEOUT, TC_ECLOSED, TC_EAUTH};
    static const long statuses[] = {200, 301, 307, 400, 401, 403, 404, 408, 429, 500, 501, 503};
    const long status = statuses[draw_below(COUNT(statuses))];
    switch (draw_below(6)) {
    case 0:
        return (struct fault){errors[draw_below(COUNT(errors))], 0, ""};
    case 1:
        return (struct fault){TC_OK, status, draw_below(4) ? "" : "KMS.DisabledException"};
    case 2:
        return (struct fault){TC_OK, 400, "ExpiredToken"};
    case 3:
        return (struct fault){TC_OK, 403, "AccessDenied"};
    default:
        return (struct fault){TC_OK, status, draw_known_code()};
    }
}

static struct fault *current_fault(void) {
    return &faults[suite_here() - suite_current->regions];
}

void life_s3_fail_for(uint32_t ms) {
    struct suite *s = life.suite;
    struct fault *f = current_fault();
    *f = draw_fault();
    life.disturbed = true;
    s->fault_count++;
    suite_here()->archive_down_until_ns = s->now_ns + ms * SUITE_MS;
    suite_trace(s, "the object store fails for %u ms: %ld %s", ms, f->status,
                f->err == TC_OK ? f->code : tc_err_name(f->err));
}

static bool is_down(void) {
    return suite_current->now_ns < suite_here()->archive_down_until_ns;
}

bool life_s3_is_failing(void) {
    return is_down() && current_fault()->code != NULL && current_fault()->err != TC_EIO;
}

/* ---- the server */

static tc_err respond_with_fault(const struct fault *f, const struct s3_request *req,
                                 struct s3_response *response) {
    response->status = f->status;
    if (f->err != TC_OK || strcmp(req->method, "HEAD") == 0)
        return f->err;
    if (f->code[0])
        tc_buf_printf(&response->body, "<Error><Code>%s</Code></Error>", f->code);
    else
        tc_buf_append_str(&response->body, "<html>This is a proxy.</html>");
    return TC_OK;
}

/* A job must outlast throttling, server errors and an expired session (docs/using/backups.md),
 * however the client classifies them. */
static bool must_be_retried(const struct fault *f) {
    static const char *const codes[] = {
        "ExpiredToken",  "TokenRefreshRequired", "SlowDown",      "RequestLimitExceeded",
        "InternalError", "ServiceUnavailable",   "RequestTimeout"};
    if (f->status == 501) /* the server lacks a feature */
        return false;
    for (size_t i = 0; i < COUNT(codes); i++)
        if (strcmp(f->code, codes[i]) == 0)
            return true;
    if (f->code[0] == 0)
        return f->status == 429 || f->status == 500 || f->status == 503;
    return strstr(f->code, "Throttling") != NULL;
}

static bool is_permanent(struct objstore_s3 *s, const struct fault *f, const struct s3_request *req,
                         const struct s3_response *response) {
    enum s3_next next = S3_RETRY;
    if (f->err != TC_OK)
        return f->err == TC_EAUTH;
    return strcmp(req->method, "HEAD") != 0 && !must_be_retried(f) &&
           s3__classify_response(s, req, response, &next) != TC_OK && next == S3_DONE;
}

tc_err __wrap_s3__exchange(struct objstore_s3 *s, const struct s3_request *req,
                           const struct s3_target *to, uint64_t timeout_ms,
                           struct s3_response *response);

tc_err __wrap_s3__exchange(struct objstore_s3 *s, const struct s3_request *req,
                           const struct s3_target *to, uint64_t timeout_ms,
                           struct s3_response *response) {
    const struct fault f =
        life_s3_is_failing() ? *current_fault() : (struct fault){TC_EUNAVAILABLE, 0, ""};
    (void)to, (void)timeout_ms;
    tc_buf_deinit(&response->body);
    *response = (struct s3_response){.date_s = -1};
    suite_sleep(REQUEST_NS);
    if (s->shared && !is_down()) {
        life_bucket_serve(req, response);
        return TC_OK;
    }
    if (s->shared && (f.err == TC_ETIMEOUT || f.err == TC_ECLOSED)) {
        struct s3_response lost = {0}; /* the request takes effect nevertheless */
        life_bucket_serve(req, &lost);
        tc_buf_deinit(&lost.body);
    }
    const tc_err err = respond_with_fault(&f, req, response);
    has_refused |= s->shared && is_permanent(s, &f, req, response);
    return err;
}

struct objstore *life_s3_open(bool shared) {
    static const struct objstore_credentials credentials = {.key.id = "simulated"};
    static struct posix_clock clock;
    struct objstore *store = NULL;
    posix_clock_init(&clock);
    const struct objstore_s3_config config = {.endpoint = "http://127.0.0.1",
                                              .bucket = "simulated",
                                              .region = "us-east-1",
                                              .credentials = &credentials,
                                              .shared = shared,
                                              .attempts_max = 1,
                                              .clock = &clock.clock};
    const tc_err err = objstore_s3_new(&config, &store);
    TC_ASSERT(err == TC_OK);
    return store;
}

/* ---- jobs */

void life_job_begin(void) {
    has_refused = false;
    if (life_action_is_enabled(life_act_outage) && draw_below(2) == 0)
        life_act_outage();
}

bool life_job_was_refused(const struct life_call *c) {
    if (!has_refused || !life_call_contains(c, "\"FAILED\"") ||
        life_call_contains(c, "S3NoSuchKey|InvalidInputFile|InputChanged|ItemValidationError"))
        return false;
    TC_PROBE("lifetime: a job fails because its bucket refuses it");
    return true;
}
