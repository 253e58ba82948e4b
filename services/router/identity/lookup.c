/* Finds the secret and the caller of a request's access key, on the thread that decodes it.
 *
 * Each loop caches credentials until the view changes, so a usual request takes no lock, decrypts
 * no token and compiles no policy. Decisions are never cached. */
#include "router/identity/identity_private.h"

#include "base/hash.h"

void identity__cache_clear(struct identity__cache *cache) {
    for (size_t i = 0; i < IDENTITY__CACHE_SLOTS; i++)
        identity_credential_unref(cache->slots[i]);
    identity_view_unref(cache->view);
    memset(cache, 0, sizeof *cache);
}

/* A presigned URL has the token in its query string. */
static struct tc_slice find_token(const struct http_head *head, struct tc_arena *arena) {
    struct tc_slice token;
    struct form query;
    const char *reason;
    if (http_head_get(head, TC_SLICE_LIT("x-amz-security-token"), &token))
        return token;
    if (head->query.len == 0 || form_parse(head->query, arena, &query, &reason) != TC_OK)
        return TC_SLICE_EMPTY;
    const char *value = form_get(&query, "X-Amz-Security-Token");
    return value ? tc_slice_str(value) : TC_SLICE_EMPTY;
}

static enum identity_verdict find_credential(struct identity *id, struct identity__cache *cache,
                                             const struct identity_claim *claim,
                                             struct identity_credential **ret_credential) {
    if (claim->view_age_ms > id->config.age_ms_max)
        return IDENTITY_UNDECIDED;
    if (cache->view != id->view) {
        identity__cache_clear(cache);
        cache->view = identity__usable_view(id);
    }
    if (cache->view == NULL)
        return IDENTITY_UNDECIDED;
    struct identity_credential **slot =
        &cache->slots[tc_hash64(claim->key_id, 0) % IDENTITY__CACHE_SLOTS];
    struct identity_credential *c = *slot;
    if (c == NULL || !tc_slice_eq(c->key_id, claim->key_id) ||
        !tc_slice_eq(c->token, claim->token) || claim->now_ms >= c->expires_ms) {
        const enum identity_verdict verdict = identity_credential_new(cache->view, claim, &c);
        if (verdict != IDENTITY_VALID)
            return verdict;
        identity_credential_unref(*slot);
        *slot = c;
    }
    c->refs++;
    *ret_credential = c;
    return IDENTITY_VALID;
}

static struct api_key rejection(enum api_error error, const char *message) {
    return (struct api_key){.is_issued = true, .error = error, .message = message};
}

struct api_key identity__find_key(void *user, const struct api_request *req,
                                  struct tc_slice key_id) {
    struct identity *id = user;
    struct identity_credential *c;
    struct tc_arena arena = {0};
    if (!identity_key_is_issued(key_id))
        return (struct api_key){0};
    /* The view may have been confirmed after the request began. */
    const int64_t age_ms = (int64_t)(req->started_ns / 1000000) - id->confirmed_ms;
    const struct identity_claim claim = {.key_id = key_id,
                                         .token = find_token(req->http->head, &arena),
                                         .now_ms = req->started_s * 1000,
                                         .view_age_ms = age_ms > 0 ? (uint64_t)age_ms : 0};
    const enum identity_verdict verdict =
        find_credential(id, &id->caches[req->thread_index], &claim, &c);
    tc_arena_deinit(&arena);
    if (verdict == IDENTITY_VALID)
        return (struct api_key){
            .is_issued = true, .secret = c->secret, .caller = c->caller, .hold = c};
    if (verdict == IDENTITY_EXPIRED)
        return rejection(API_EXPIRED_TOKEN,
                         "The security token included in the request is expired");
    if (verdict == IDENTITY_UNDECIDED)
        return rejection(API_SERVICE_UNAVAILABLE, IDENTITY__UNDECIDED_TEXT);
    return rejection(API_UNRECOGNIZED_CLIENT, IDENTITY__INVALID_TEXT);
}
