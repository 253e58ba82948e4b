/* The cache of the issuers' keys, and the checks of a parsed token. */
#include "base/alloc.h"
#include "iam/webid/webid_private.h"

#include <pthread.h>

static const uint64_t NS_PER_S = 1000000000;

struct issuer {
    struct issuer *next;
    char *text; /* `source` points into it */
    struct webid_source source;
    pthread_mutex_t lock; /* guards the fields below */
    pthread_cond_t loaded;
    struct webid_keys keys;
    uint64_t refresh_at_ns;
    uint64_t expires_at_ns;
    uint64_t retry_at_ns;
    bool is_loading;
    bool load_failed;
};

struct webid {
    pthread_mutex_t lock;   /* guards the list */
    struct issuer *issuers; /* the configured ones, and the registered ones that were used */
};

static struct issuer *find_issuer(struct issuer *list, struct tc_slice url) {
    while (list && !tc_slice_eq(tc_slice_str(list->source.issuer), url))
        list = list->next;
    return list;
}

static struct issuer *add_issuer(struct webid *webid, struct tc_slice text) {
    struct issuer *issuer = tc_calloc(1, sizeof *issuer);
    issuer->text = tc_strndup((const char *)text.data, text.len);
    issuer->source.issuer = issuer->text;
    pthread_mutex_init(&issuer->lock, NULL);
    pthread_cond_init(&issuer->loaded, NULL);
    issuer->next = webid->issuers;
    webid->issuers = issuer;
    return issuer;
}

static tc_err add_sources(struct webid *webid, struct tc_slice list, struct webid_diag *diag) {
    while (list.len > 0) {
        struct issuer *issuer = add_issuer(webid, webid__trim(tc_slice_cut(&list, ',')));
        TC_TRY(webid__source_parse(issuer->text, &issuer->source, diag));
        if (find_issuer(issuer->next, tc_slice_str(issuer->source.issuer)))
            return webid__problem(diag, "%s is listed twice", issuer->source.issuer);
    }
    return TC_OK;
}

tc_err webid_new(const char *sources, struct webid **ret_webid, struct webid_diag *ret_diag) {
    *ret_diag = (struct webid_diag){0};
    struct webid *webid = tc_calloc(1, sizeof *webid);
    pthread_mutex_init(&webid->lock, NULL);
    const tc_err err = add_sources(webid, tc_slice_str(sources), ret_diag);
    if (err == TC_OK)
        *ret_webid = webid;
    else
        webid_free(webid);
    return err;
}

void webid_free(struct webid *webid) {
    if (webid == NULL)
        return;
    while (webid->issuers) {
        struct issuer *issuer = webid->issuers;
        webid->issuers = issuer->next;
        webid__keys_deinit(&issuer->keys);
        tc_buf_deinit(&issuer->source.thumbprints);
        pthread_cond_destroy(&issuer->loaded);
        pthread_mutex_destroy(&issuer->lock);
        free(issuer->text);
        free(issuer);
    }
    pthread_mutex_destroy(&webid->lock);
    free(webid);
}

/* Return true if the keys were loaded. Anyone can send a token with an unknown key, so attempts
 * are rate-limited whether or not they succeed. The lock is released meanwhile. */
static bool try_load(struct issuer *issuer, uint64_t now_ns, struct webid_diag *diag) {
    struct tc_buf document = {0};
    if (issuer->is_loading || now_ns < issuer->retry_at_ns)
        return false;
    issuer->retry_at_ns = now_ns + WEBID_RETRY_S * NS_PER_S;
    issuer->is_loading = true;
    pthread_mutex_unlock(&issuer->lock);
    tc_err err = webid__source_read(&issuer->source, &document, diag);
    pthread_mutex_lock(&issuer->lock);
    if (err == TC_OK)
        err = webid__source_apply(&issuer->source, tc_buf_slice(&document), &issuer->keys, diag);
    if (err == TC_OK) {
        issuer->refresh_at_ns = now_ns + WEBID_REFRESH_S * NS_PER_S;
        issuer->expires_at_ns = now_ns + WEBID_KEYS_AGE_MAX_S * NS_PER_S;
    }
    issuer->load_failed = err != TC_OK;
    issuer->is_loading = false;
    pthread_cond_broadcast(&issuer->loaded);
    tc_buf_deinit(&document);
    return err == TC_OK;
}

/* Like try_load, but share the result of a load in progress. After a failure nobody waits for one,
 * so an issuer that hangs occupies only one thread. */
static bool get_newer_keys(struct issuer *issuer, uint64_t now_ns, struct webid_diag *diag) {
    if (!issuer->is_loading)
        return try_load(issuer, now_ns, diag);
    while (issuer->is_loading && !issuer->load_failed)
        pthread_cond_wait(&issuer->loaded, &issuer->lock);
    return !issuer->load_failed;
}

/* The cached keys may have come from a server that is no longer trusted. A load in progress reads
 * the thumbprints without the lock, so a change waits for it. */
static void set_thumbprints(struct issuer *issuer, struct tc_slice thumbprints) {
    struct tc_buf *current = &issuer->source.thumbprints;
    while (!tc_slice_eq(tc_buf_slice(current), thumbprints)) {
        if (issuer->is_loading) {
            pthread_cond_wait(&issuer->loaded, &issuer->lock);
            continue;
        }
        tc_buf_clear(current);
        tc_buf_append_slice(current, thumbprints);
        issuer->expires_at_ns = issuer->refresh_at_ns = issuer->retry_at_ns = 0;
    }
}

static enum webid_result check_signature(struct issuer *issuer, const struct webid_token *token,
                                         uint64_t now_ns, struct webid_diag *diag) {
    if (now_ns >= issuer->expires_at_ns)
        webid__keys_deinit(&issuer->keys); /* the issuer may have withdrawn them */
    if (now_ns >= issuer->refresh_at_ns)
        (void)try_load(issuer, now_ns, diag);
    if (webid__keys_verify(&issuer->keys, token) ||
        (get_newer_keys(issuer, now_ns, diag) && webid__keys_verify(&issuer->keys, token)))
        return WEBID_OK;
    if (issuer->load_failed)
        return webid__reject(diag, WEBID_UNREACHABLE,
                             "Couldn't retrieve verification key from your identity provider. "
                             "The router's log has the reason.");
    return webid__reject(diag, WEBID_INVALID,
                         "The token's signature does not match any key of its issuer.");
}

static enum webid_result check_claims(const struct webid_token *token,
                                      const struct webid_expected *expected,
                                      struct tc_slice *ret_audience, struct webid_diag *diag) {
    if (expected->wall_s >= token->expires_s)
        return webid__reject(diag, WEBID_EXPIRED, "Token expired. Get a new one from its issuer.");
    if (token->not_before_s > expected->wall_s + WEBID_CLOCK_SKEW_S)
        return webid__reject(diag, WEBID_INVALID,
                             "The token is not valid yet. Check the clock of its issuer.");
    const bool has_party = token->authorized_party.len > 0;
    const struct tc_slice *audiences = has_party ? &token->authorized_party : token->audiences;
    for (size_t i = 0; i < (has_party ? 1 : token->audience_count); i++) {
        for (size_t j = 0; j < expected->audience_count; j++) {
            if (tc_slice_eq(audiences[i], expected->audiences[j])) {
                *ret_audience = audiences[i];
                return WEBID_OK;
            }
        }
    }
    return webid__reject(diag, WEBID_INVALID, "Incorrect token audience");
}

enum webid_result webid_verify(struct webid *webid, const struct webid_token *token,
                               const struct webid_expected *expected, struct tc_slice *ret_audience,
                               struct webid_diag *ret_diag) {
    *ret_diag = (struct webid_diag){0};
    if (!tc_slice_eq(token->issuer, expected->issuer))
        return webid__reject(ret_diag, WEBID_INVALID, "Incorrect token issuer");
    pthread_mutex_lock(&webid->lock);
    struct issuer *issuer = find_issuer(webid->issuers, expected->issuer);
    if (issuer == NULL)
        issuer = add_issuer(webid, expected->issuer);
    pthread_mutex_unlock(&webid->lock);

    pthread_mutex_lock(&issuer->lock);
    set_thumbprints(issuer, expected->thumbprints);
    const enum webid_result result = check_signature(issuer, token, expected->now_ns, ret_diag);
    pthread_mutex_unlock(&issuer->lock);
    return result == WEBID_OK ? check_claims(token, expected, ret_audience, ret_diag) : result;
}
