#include "router/identity/credential.h"

#include "base/alloc.h"
#include "base/minmax.h"

enum {
    ARENA_FIRST_BYTES = 1024,
};

static bool is_session_key(struct tc_slice key_id) {
    return tc_slice_has_prefix(key_id, TC_SLICE_LIT(STS_KEY_PREFIX));
}

bool identity_key_is_issued(struct tc_slice key_id) {
    return key_id.len == IAM_KEY_ID_CHARS &&
           (is_session_key(key_id) || tc_slice_has_prefix(key_id, TC_SLICE_LIT(IAM_KEY_PREFIX)));
}

static enum identity_verdict resolve_key(const struct identity_view *view,
                                         const struct identity_claim *claim,
                                         struct identity_credential *c) {
    const struct iam_key *key = iam_find_key(view->account, claim->key_id);
    if (claim->token.len > 0)
        return IDENTITY_INVALID;
    if (key == NULL)
        return claim->view_age_ms > IDENTITY_FRESH_MS ? IDENTITY_UNDECIDED : IDENTITY_INVALID;
    if (key->secret.len == 0)
        return view->lacks_ring ? IDENTITY_UNDECIDED : IDENTITY_INVALID;
    c->secret = key->secret;
    c->expires_ms = UINT64_MAX;
    c->caller = iam_caller_new(view->account, key->user);
    return IDENTITY_VALID;
}

/* Return true if the token comes from a router that has seen changes which the view lacks. If the
 * view was confirmed long after the token was issued, a restore has discarded those changes. */
static bool is_ahead(const struct sts_token *token, const struct identity_view *view,
                     const struct identity_claim *claim) {
    return token->change_count > registry_change_count(view->version) &&
           token->session.issued_ms > claim->now_ms - claim->view_age_ms - IDENTITY_FRESH_MS;
}

static enum identity_verdict resolve_session(const struct identity_view *view,
                                             const struct identity_claim *claim,
                                             struct identity_credential *c) {
    struct sts_token token;
    const tc_err err = sts_token_read(claim->token, view->ring, &c->arena, &token);
    if (err == TC_EKEY && (view->lacks_ring || is_ahead(&token, view, claim)))
        return IDENTITY_UNDECIDED;
    if (err != TC_OK || !tc_slice_eq(token.key_id, claim->key_id))
        return IDENTITY_INVALID;
    c->expires_ms =
        min_u64(token.expires_ms, identity_view_sessions_end_ms(view, token.generation));
    if (claim->now_ms >= c->expires_ms)
        return IDENTITY_EXPIRED;
    if (token.parent_key_id.len == 0 || iam_find_key(view->account, token.parent_key_id))
        c->caller = iam_caller_new_session(view->account, &token.session);
    if (c->caller == NULL)
        return is_ahead(&token, view, claim) ? IDENTITY_UNDECIDED : IDENTITY_INVALID;
    c->secret = token.secret;
    return IDENTITY_VALID;
}

enum identity_verdict identity_credential_new(const struct identity_view *view,
                                              const struct identity_claim *claim,
                                              struct identity_credential **ret_credential) {
    struct identity_credential *c = tc_malloc(sizeof *c);
    *c = (struct identity_credential){.refs = 1, .arena.first_bytes = ARENA_FIRST_BYTES};
    const enum identity_verdict verdict = is_session_key(claim->key_id)
                                              ? resolve_session(view, claim, c)
                                              : resolve_key(view, claim, c);
    if (verdict != IDENTITY_VALID) {
        identity_credential_unref(c);
        return verdict;
    }
    iam_caller_enable_narrowing(c->caller);
    c->key_id = tc_arena_dup(&c->arena, claim->key_id);
    c->token = tc_arena_dup(&c->arena, claim->token);
    *ret_credential = c;
    return IDENTITY_VALID;
}

void identity_credential_unref(struct identity_credential *c) {
    if (c == NULL || --c->refs > 0)
        return;
    iam_caller_free(c->caller);
    tc_arena_deinit(&c->arena);
    free(c);
}
