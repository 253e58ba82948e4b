/* Retries S3 requests with backoff, and follows redirects. */
#include "objstore/s3.h"

#include "base/backoff.h"
#include "base/mutant.h"
#include "env/posix/millis.h"

#include <stdio.h>
#include <stdlib.h>

#define BACKOFF_FIRST_MS 50u
#define BACKOFF_MAX_MS   5000u
#define REDIRECTS_MAX    3
/* The deadline grows by one second for each of this many bytes in the body. */
#define BYTES_PER_SECOND 1000000u

/* Exponential backoff with full jitter, so that many clients do not retry in step. */
static uint64_t backoff_ms(struct objstore_s3 *s, uint32_t attempt) {
    return tc_prng_below(&s->prng, tc_backoff(BACKOFF_FIRST_MS, attempt, BACKOFF_MAX_MS) + 1);
}

static void reject_redirect(struct objstore_s3 *s, const struct s3_response *a) {
    (void)snprintf(s->why, sizeof s->why,
                   "the object store redirects to %.300s, which is not allowed for this endpoint: "
                   "if that location is correct, set it as the endpoint in the archive's URL",
                   a->location);
}

/* Make one attempt and follow its redirects. A redirect applies only to this attempt. */
static tc_err attempt_request(struct objstore_s3 *s, const struct s3_request *req,
                              uint64_t timeout_ms, struct s3_response *response,
                              enum s3_next *ret_next) {
    struct s3_target to;
    s3__target_of(s, req, &to);
    for (int hops = 0;; hops++) {
        *ret_next = S3_RETRY;
        tc_err err = s3__exchange(s, req, &to, timeout_ms, response);
        if (err == TC_ELIMIT && response->status >= 300)
            err = TC_OK; /* a long error page says nothing about the size of the object */
        if (err == TC_EAUTH || err == TC_ELIMIT)
            *ret_next = S3_DONE;
        if (err != TC_OK)
            return err;
        err = s3__classify_response(s, req, response, ret_next);
        if (*ret_next != S3_REDIRECT)
            return err;
        *ret_next = s->has_worked ? S3_RETRY_LATER : S3_DONE;
        if (hops == REDIRECTS_MAX)
            return err;
        if (!s3__target_follow(s, response, &to)) {
            reject_redirect(s, response);
            return err;
        }
    }
}

/* Return true if the credentials have a new key, which is worth another attempt. */
static bool credentials_renewed(struct objstore_s3 *s, tc_err err, uint32_t tried) {
    return err == TC_EAUTH && tried == 0 && objstore_credentials_reload(&s->credentials);
}

/* S3 rejects signatures whose time is 15 minutes off, and its response has the server's time. Sign
 * with that time, so that archiving does not depend on this machine's clock. */
static bool adopt_server_clock(struct objstore_s3 *s, tc_err err, const struct s3_response *a) {
    int64_t ahead_s = a->date_s - s3__wall_s(s);
    if (err != TC_EAUTH || a->date_s < 0 || llabs(ahead_s - s->ahead_s) < SIGV4_RESIGN_SKEW_S)
        return false;
    s->ahead_s = ahead_s;
    return true;
}

/* Callers take TC_EAUTH for a final decision about their request. A refusal of the archive decides
 * nothing, because all its users wait until an operator has restored access. */
static tc_err to_store_error(const struct objstore_s3 *s, tc_err err) {
    if (err == TC_EAUTH && (s->shared ? s->failing : !TC_MUTANT("refusal-means-foreign")))
        return TC_EUNAVAILABLE;
    return err == TC_ECLOSED ? TC_EUNAVAILABLE : err;
}

tc_err s3__request(struct objstore_s3 *s, const struct s3_request *req,
                   struct s3_response *response) {
    TC_TRY(s3__check_terms(s));
    uint64_t start_ns = tc_clock_mono_ns(s->clock);
    uint64_t deadline_ms = s->deadline_ms + req->body.len / BYTES_PER_SECOND * 1000;
    uint32_t attempts_max = s->failing ? 1 : s->attempts_max;
    tc_err err = TC_ETIMEOUT;
    enum s3_next next = S3_RETRY;
    for (uint32_t tried = 0; tried < attempts_max; tried++) {
        uint64_t spent_ms = (tc_clock_mono_ns(s->clock) - start_ns) / 1000000;
        if (spent_ms >= deadline_ms)
            break;
        err = attempt_request(s, req, deadline_ms - spent_ms, response, &next);
        if (adopt_server_clock(s, err, response) || credentials_renewed(s, err, tried))
            err = attempt_request(s, req, deadline_ms - spent_ms, response, &next);
        uint64_t wait_ms = backoff_ms(s, tried);
        if (next != S3_RETRY || tried + 1 == attempts_max || spent_ms + wait_ms >= deadline_ms)
            break;
        posix_sleep_ms(wait_ms);
    }
    bool definitive = err == TC_OK || err == TC_ENOTFOUND || err == TC_EEXISTS || err == TC_EEND;
    if (definitive)
        s->why[0] = 0;
    s->has_worked |= err == TC_OK;
    s->failing = next != S3_DONE && !definitive;
    return to_store_error(s, err);
}
