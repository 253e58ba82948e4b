#include "router/api/api_private.h"

#include <time.h>

/* Get the Unix time. Returns false if the cluster's time is unknown and the local clock was
 * used. */
static bool now_s(const struct api *a, uint64_t *ret_s) {
    struct timespec ts;
    *ret_s = a->config.now_s ? a->config.now_s(a->config.now_user) : 0;
    if (*ret_s != 0)
        return true;
    (void)clock_gettime(CLOCK_REALTIME_COARSE, &ts);
    *ret_s = (uint64_t)ts.tv_sec;
    return a->config.now_s == NULL;
}

struct lookup {
    const struct api_credentials *credentials;
    const struct api_request *req;
    bool is_unknown_key; /* the key id is neither in the list nor issued by IAM or STS */
    struct api_key issued;
};

static bool find_secret(void *user, struct tc_slice key_id, size_t index,
                        struct tc_slice *ret_secret) {
    struct lookup *lookup = user;
    const struct api_credentials *c = lookup->credentials;
    size_t found = 0;
    for (size_t i = 0; i < c->count; i++)
        if (tc_slice_eq(c->list[i].key_id, key_id) && found++ == index) {
            *ret_secret = c->list[i].secret;
            return true;
        }
    if (found > 0)
        return false;
    const struct api_config *config = &lookup->req->api->config;
    if (config->identities != NULL && !lookup->issued.is_issued)
        lookup->issued =
            config->identities->find_key(config->identities->user, lookup->req, key_id);
    if (lookup->issued.is_issued) { /* such a key never falls back to the root user */
        *ret_secret = lookup->issued.secret;
        return index == 0 && lookup->issued.error == API_OK;
    }
    lookup->is_unknown_key = true;
    if (!config->accept_unknown_keys)
        return false;
    if (index == 0 && c->count > 0)
        *ret_secret = c->list[0].secret;
    else
        *ret_secret = key_id;
    return index < (c->count > 0 ? 2u : 1u);
}

static enum api_error error_of(enum sigv4_verdict verdict) {
    switch (verdict) {
    case SIGV4_OK:
        return API_OK;
    case SIGV4_MISSING:
        return API_MISSING_AUTHENTICATION_TOKEN;
    case SIGV4_INCOMPLETE:
        return API_INCOMPLETE_SIGNATURE;
    case SIGV4_UNKNOWN_KEY:
        return API_UNRECOGNIZED_CLIENT;
    case SIGV4_EXPIRED:
    case SIGV4_NOT_YET:
    case SIGV4_UNSIGNED:
    case SIGV4_MISMATCH:
        break;
    }
    return API_INVALID_SIGNATURE;
}

static_assert(sizeof(struct http_header) == sizeof(struct sigv4_header) &&
                  offsetof(struct http_header, value) == offsetof(struct sigv4_header, value) &&
                  (int)SIGV4_HEADER_COUNT_MAX >= (int)HTTP_HEADER_COUNT_MAX,
              "headers are handed over in place");

static enum api_error reject(struct api__thread *thread, enum api_error error,
                             const char *message) {
    tc_buf_clear(&thread->decoder.text);
    tc_buf_append_str(&thread->decoder.text, message);
    return error;
}

struct sigv4_request api__signed_part(const struct http_request *r) {
    return (struct sigv4_request){
        .method = r->head->method,
        .path = r->head->path,
        .query = r->head->query,
        .headers = (const struct sigv4_header *)(const void *)r->head->headers,
        .header_count = r->head->header_count,
        .body = r->body,
    };
}

bool api_suggests_test_mode(const struct api_request *req) {
    return req->api && req->api->config.accept_unknown_keys && !req->api->config.is_test;
}

static enum api_error authenticate(struct api_request *req, struct tc_slice service) {
    struct api *a = req->api;
    struct api__thread *thread = &a->threads[req->thread_index];
    struct lookup lookup = {.credentials = __atomic_load_n(&a->credentials, __ATOMIC_ACQUIRE),
                            .req = req};
    struct sigv4_identity who;
    const struct sigv4_request request = api__signed_part(req->http);
    struct sigv4_verify_params params = {
        .request = &request,
        .service = service,
        .allow_any_time = a->config.is_test,
        .secret = find_secret,
        .user = &lookup,
    };
    bool sure = now_s(a, &params.now_s);
    req->started_s = params.now_s;
    enum sigv4_verdict verdict = sigv4_verify(thread->sigv4, &params, &who);
    if (a->config.is_test && !lookup.issued.is_issued &&
        (verdict == SIGV4_MISMATCH || verdict == SIGV4_UNKNOWN_KEY))
        verdict = SIGV4_OK;
    if (verdict == SIGV4_MISMATCH && lookup.is_unknown_key)
        verdict = SIGV4_UNKNOWN_KEY; /* it matched no secret that unknown keys may use */
    req->key_id = who.key_id;
    req->is_canary =
        who.key_id.len > 0 && tc_slice_eq(who.key_id, lookup.credentials->canary_key_id);
    req->region = req->signed_region = who.region;
    req->caller_hold = lookup.issued.hold;
    req->caller = verdict == SIGV4_OK ? lookup.issued.caller : NULL;
    if (lookup.issued.error != API_OK)
        return reject(thread, lookup.issued.error, lookup.issued.message);
    if (verdict != SIGV4_OK) {
        tc_buf_clear(&thread->decoder.text);
        sigv4_explain(thread->sigv4, &params, verdict, &thread->decoder.text);
    }
    if ((verdict == SIGV4_UNKNOWN_KEY || verdict == SIGV4_EXPIRED || verdict == SIGV4_NOT_YET) &&
        api_suggests_test_mode(req))
        tc_buf_append_str(&thread->decoder.text, API_TEST_MODE_HINT);
    /* Sessions and policies depend on the time too. */
    if (!sure && (verdict == SIGV4_EXPIRED || verdict == SIGV4_NOT_YET || req->caller != NULL))
        return reject(thread, API_SERVICE_UNAVAILABLE,
                      "The router has not learned the cluster's time yet; retry the request");
    return error_of(verdict);
}

enum api_error api__authenticate(struct api_request *req) {
    const enum api_service service = req->is_explain ? API_SERVICE_TABLES : req->op->service;
    return authenticate(req, tc_slice_str(api_service_signing_name(service)));
}

enum api_error api_query_authenticate(struct api_request *req, const char *service,
                                      struct tc_slice *ret_message) {
    const enum api_error error = authenticate(req, tc_slice_str(service));
    *ret_message = tc_buf_slice(&req->api->threads[req->thread_index].decoder.text);
    return error;
}

void api__release_caller(const struct api_request *req) {
    if (req->caller_hold != NULL)
        req->api->config.identities->release(req->caller_hold);
}

struct iam_account *api_account(const struct api_request *req) {
    const struct api_identities *identities = req->api->config.identities;
    return identities ? identities->account(identities->user) : NULL;
}

bool api_account_is_current(const struct api_request *req, uint64_t version) {
    const struct api_identities *identities = req->api->config.identities;
    return !identities || identities->is_current(identities->user, version, req->started_ns);
}
