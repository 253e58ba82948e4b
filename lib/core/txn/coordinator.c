/* The transaction coordinator. Each on_* function handles the event that ends one phase. */
#include "core/txn/coordinator.h"

#include "base/assert.h"
#include "base/backoff.h"
#include "base/mutant.h"

enum {
    NS_PER_MS = 1000000,
    BACKOFF_MIN_US = 1000,
    BACKOFF_MAX_US = 50000,
    RETRY_DELAY_NS = 1000000, /* after a partition change or an expired fencing token */
};

uint64_t txn_retry_backoff_ns(struct txn_retry *retry, uint64_t now_ns, uint64_t random) {
    if (retry->conflict_deadline_ns == 0)
        retry->conflict_deadline_ns = now_ns + (uint64_t)TXN_CONFLICT_WAIT_MS * NS_PER_MS;
    if (now_ns >= retry->conflict_deadline_ns)
        return 0;
    const uint64_t wait_us = tc_backoff(BACKOFF_MIN_US, retry->attempts, BACKOFF_MAX_US);
    /* The jitter keeps two conflicting transactions from colliding again. */
    return (wait_us / 2 + random % wait_us) * 1000;
}

/* Attempts end early enough to leave time for learning their outcome. */
static uint64_t attempt_deadline_ns(const struct txn_coordinator *c) {
    return c->request.deadline_ns - (uint64_t)TXN_OUTCOME_RESERVE_MS * NS_PER_MS;
}

static uint64_t request_age_ms(const struct txn_coordinator *c, uint64_t now_ns) {
    return now_ns / NS_PER_MS + 1 - c->request.arrived_ns / NS_PER_MS;
}

/* Return true if no other router can have reported this request as canceled, because it has only
 * just arrived or because only this router knows its token. */
static bool is_request_fresh(const struct txn_coordinator *c, uint64_t now_ns) {
    return !c->request.has_client_token || request_age_ms(c, now_ns) < TXN_FRESH_REQUEST_MS ||
           TC_MUTANT("expired-request-gets-new-token");
}

static bool must_claim(const struct txn_coordinator *c) {
    return c->request.has_client_token && c->grant.requires_claim &&
           c->claim == TXN_CLAIM_UNKNOWN && !TC_MUTANT("client-token-not-claimed");
}

static void accept_grant(struct txn_coordinator *c, const struct txn_grant *grant) {
    c->has_grant = grant != NULL;
    if (grant)
        c->grant = *grant;
}

/* ---- effects */

static struct txn_effect enter_phase(struct txn_coordinator *c, enum txn_phase phase,
                                     enum txn_effect_type type) {
    /* These two fences determine the response, so they may use the reserved time. */
    bool is_last_call = phase == TXN_PHASE_LEARN_OUTCOME || phase == TXN_PHASE_CANCEL_FENCE;
    c->phase = phase;
    return (struct txn_effect){
        .type = type,
        .deadline_ns = is_last_call ? c->request.deadline_ns : attempt_deadline_ns(c),
    };
}

static struct txn_effect respond_with(struct txn_coordinator *c, enum txn_result result) {
    c->phase = TXN_PHASE_DONE;
    c->result = result;
    return (struct txn_effect){.type = TXN_EFFECT_RESPOND, .result = result};
}

static struct txn_effect respond_error(struct txn_coordinator *c, tc_err err) {
    struct txn_effect effect = respond_with(c, TXN_RESULT_ERROR);
    effect.err = err;
    return effect;
}

static struct txn_effect abort_attempt(struct txn_coordinator *c, tc_err failure) {
    c->failure = failure;
    c->phase = TXN_PHASE_RELEASE;
    return (struct txn_effect){.type = TXN_EFFECT_RELEASE};
}

static bool is_token_committed(const struct txn_event *ev) {
    return ev->err == TC_OK &&
           (ev->reply == TXN_REPLY_REPLAYED || ev->reply == TXN_REPLY_TOKEN_MISMATCH);
}

/* Another attempt has committed under this client token, so this one must write nothing. */
static struct txn_effect abort_replayed_attempt(struct txn_coordinator *c, enum txn_reply reply) {
    c->result = reply == TXN_REPLY_REPLAYED ? TXN_RESULT_REPLAYED : TXN_RESULT_TOKEN_MISMATCH;
    c->phase = TXN_PHASE_RELEASE_REPLAYED;
    return (struct txn_effect){.type = TXN_EFFECT_RELEASE,
                               .commit = TC_MUTANT("replayed-outcome-writes-again")};
}

/* ---- errors of an attempt */

/* Return TC_ECONDITION if an action would fail again on a retry, TC_ECONFLICT if all failures are
 * conflicts, and TC_OK if no action failed. */
static tc_err classify_actions(const struct txn_errors *errors) {
    tc_err failure = TC_OK;
    for (size_t i = 0; i < errors->action_count; i++) {
        if (errors->actions[i] == TC_ECONFLICT)
            failure = TC_ECONFLICT;
        else if (errors->actions[i] != TC_OK)
            return TC_ECONDITION;
    }
    return failure;
}

/* Return the error of a failed call, preferring one that a retry cannot fix. Throttling is skipped
 * because it is also reported for each action. The first oversized log entry causes a retry with
 * one action per call. */
static tc_err classify_calls(struct txn_coordinator *c, const struct txn_errors *errors) {
    tc_err failure = TC_OK;
    for (size_t i = 0; i < errors->part_count; i++) {
        tc_err err = errors->parts[i];
        if (err == TC_ELIMIT && !c->one_per_call) {
            c->one_per_call = true;
            return TC_EMOVED;
        }
        if (err != TC_OK && err != TC_ETHROTTLED && (failure == TC_OK || failure == TC_EMOVED))
            failure = err;
    }
    return failure;
}

static struct txn_effect abort_for_errors(struct txn_coordinator *c,
                                          const struct txn_errors *errors) {
    tc_err failure = classify_calls(c, errors);
    return abort_attempt(c, failure != TC_OK ? failure : classify_actions(errors));
}

/* ---- cancellation */

/* A claim mismatch always goes to the primary, because this request may have committed before the
 * cluster began to claim tokens. */
static struct txn_effect start_cancellation(struct txn_coordinator *c) {
    if ((c->fenced || TC_MUTANT("cancel-before-fence")) && c->claim != TXN_CLAIM_MISMATCH)
        return respond_with(c, TXN_RESULT_CANCELED);
    return enter_phase(c, TXN_PHASE_CANCEL_FENCE, TXN_EFFECT_FENCE);
}

/* The primary has fenced the client token and has no outcome for it. */
static struct txn_effect finish_cancellation(struct txn_coordinator *c) {
    bool mismatch = c->claim == TXN_CLAIM_MISMATCH && !TC_MUTANT("token-mismatch-as-cancelled");
    return respond_with(c, mismatch ? TXN_RESULT_TOKEN_MISMATCH : TXN_RESULT_CANCELED);
}

static struct txn_effect on_cancel_fenced(struct txn_coordinator *c, const struct txn_event *ev) {
    if (ev->err != TC_OK)
        return respond_error(c, TC_EUNKNOWN);
    if (is_token_committed(ev))
        return abort_replayed_attempt(c, ev->reply);
    c->fenced = true;
    accept_grant(c, ev->grant);
    if (must_claim(c)) /* the router throttled the request before any attempt */
        return enter_phase(c, TXN_PHASE_CANCEL_FIND_TOKEN_TABLE, TXN_EFFECT_FIND_TOKEN_TABLE);
    return finish_cancellation(c);
}

static struct txn_effect on_claim_read(struct txn_coordinator *c, const struct txn_event *ev) {
    if (ev->err != TC_OK)
        return respond_error(c, TC_EUNAVAILABLE);
    c->claim = ev->claim;
    return finish_cancellation(c);
}

/* ---- begin */

static struct txn_effect start_prepare(struct txn_coordinator *c) {
    /* Creating the token table can be slow, so it is done before any item is locked. */
    if (must_claim(c) && !c->has_token_table)
        return enter_phase(c, TXN_PHASE_FIND_TOKEN_TABLE, TXN_EFFECT_FIND_TOKEN_TABLE);
    struct txn_effect effect = enter_phase(c, TXN_PHASE_PREPARE, TXN_EFFECT_PREPARE);
    effect.claim = must_claim(c);
    effect.one_per_call = c->one_per_call;
    return effect;
}

/* Only the first attempt, which has no delay, may skip the begin phase. */
static struct txn_effect start_attempt(struct txn_coordinator *c, uint64_t delay_ns) {
    struct txn_effect effect = delay_ns == 0 && c->has_grant
                                   ? start_prepare(c)
                                   : enter_phase(c, TXN_PHASE_BEGIN, TXN_EFFECT_BEGIN);
    c->retry.attempts++;
    effect.new_attempt = true;
    effect.delay_ns = delay_ns;
    return effect;
}

static struct txn_effect on_request(struct txn_coordinator *c, const struct txn_event *ev) {
    if (ev->type == TXN_EVENT_THROTTLED) /* an earlier attempt may still have committed */
        return start_cancellation(c);
    if (is_request_fresh(c, ev->now_ns))
        accept_grant(c, ev->grant);
    return start_attempt(c, /* delay_ns= */ 0);
}

static struct txn_effect on_begun(struct txn_coordinator *c, const struct txn_event *ev) {
    if (ev->err == TC_EINVAL) /* a node of an older version does not know this request */
        return respond_error(c, TC_EUNSUPPORTED);
    if (ev->err != TC_OK)
        return respond_error(c, ev->err == TC_ETHROTTLED ? TC_EUNAVAILABLE : ev->err);
    if (ev->grant == NULL)
        return respond_error(c, TC_EINTERNAL);
    if (!c->has_grant) {
        if (!is_request_fresh(c, ev->now_ns) && ev->unfenced_ms < request_age_ms(c, ev->now_ns))
            return respond_with(c, TXN_RESULT_IN_PROGRESS);
        accept_grant(c, ev->grant);
    }
    return start_prepare(c);
}

static struct txn_effect on_token_table(struct txn_coordinator *c, const struct txn_event *ev) {
    if (ev->err != TC_OK)
        return respond_error(c, TC_EUNAVAILABLE);
    c->has_token_table = true;
    if (c->phase == TXN_PHASE_CANCEL_FIND_TOKEN_TABLE)
        return enter_phase(c, TXN_PHASE_CANCEL_READ_CLAIM, TXN_EFFECT_READ_CLAIM);
    return start_prepare(c);
}

/* ---- prepare */

static struct txn_effect on_prepared(struct txn_coordinator *c, const struct txn_event *ev) {
    if (must_claim(c)) {
        if (ev->err != TC_OK)
            return abort_attempt(c, TC_EUNAVAILABLE);
        c->claim = ev->claim;
    }
    if (c->claim == TXN_CLAIM_MISMATCH)
        return abort_attempt(c, TC_ECONDITION);
    tc_err failure = classify_calls(c, &ev->errors);
    if (failure != TC_OK)
        return abort_attempt(c, failure);
    failure = classify_actions(&ev->errors);
    /* A condition may have failed only because another attempt of this request has committed. */
    if (failure == TC_ECONDITION)
        return enter_phase(c, TXN_PHASE_FAILED_FENCE, TXN_EFFECT_FENCE);
    if (failure != TC_OK)
        return abort_attempt(c, failure);
    struct txn_effect effect = enter_phase(c, TXN_PHASE_DECIDE, TXN_EFFECT_DECIDE);
    effect.token = c->grant.token;
    return effect;
}

static struct txn_effect on_failure_fenced(struct txn_coordinator *c, const struct txn_event *ev) {
    if (is_token_committed(ev))
        return abort_replayed_attempt(c, ev->reply);
    c->fenced = ev->err == TC_OK;
    /* The response lists a reason for every action, including those of the primary. */
    return enter_phase(c, TXN_PHASE_FAILED_PREPARE, TXN_EFFECT_PREPARE_PRIMARY);
}

/* ---- decide */

static struct txn_effect on_decided(struct txn_coordinator *c, const struct txn_event *ev) {
    if (tc_err_class(ev->err) == TC_CLASS_UNKNOWN)
        return enter_phase(c, TXN_PHASE_LEARN_OUTCOME, TXN_EFFECT_FENCE);
    if (ev->err != TC_OK)
        return abort_for_errors(c, &ev->errors);
    if (ev->reply == TXN_REPLY_COMMITTED)
        return respond_with(c, TXN_RESULT_COMMITTED);
    if (is_token_committed(ev))
        return abort_replayed_attempt(c, ev->reply);
    if (ev->reply == TXN_REPLY_REJECTED) {
        c->fenced = true;
        /* The old token was valid, so no other fence lies between it and the new one. */
        accept_grant(c, ev->grant);
        return abort_attempt(c, classify_actions(&ev->errors));
    }
    c->has_grant = false;
    return abort_attempt(c, TC_ESTALE);
}

static struct txn_effect on_outcome_learned(struct txn_coordinator *c, const struct txn_event *ev) {
    if (ev->err != TC_OK) /* the locks remain, and their groups recover them */
        return respond_error(c, TC_EUNKNOWN);
    if (ev->reply == TXN_REPLY_COMMITTED)
        return respond_with(c, TXN_RESULT_COMMITTED);
    if (is_token_committed(ev))
        return abort_replayed_attempt(c, ev->reply);
    return abort_attempt(c, TC_EUNAVAILABLE);
}

/* ---- retry */

static struct txn_effect on_released(struct txn_coordinator *c, const struct txn_event *ev) {
    bool may_retry = c->retry.attempts < TXN_ATTEMPTS_MAX && ev->now_ns < attempt_deadline_ns(c);
    if (may_retry && c->failure == TC_ECONFLICT) {
        uint64_t delay_ns = txn_retry_backoff_ns(&c->retry, ev->now_ns, ev->random);
        if (delay_ns > 0)
            return start_attempt(c, delay_ns);
    }
    if (may_retry && (c->failure == TC_EMOVED || c->failure == TC_ESTALE))
        return start_attempt(c, RETRY_DELAY_NS);
    if (c->failure == TC_ECONFLICT || c->failure == TC_ECONDITION)
        return start_cancellation(c);
    return respond_error(c, c->failure);
}

/* ---- the machine */

static struct txn_effect dispatch_event(struct txn_coordinator *c, const struct txn_event *ev) {
    switch (ev->type) {
    case TXN_EVENT_START:
    case TXN_EVENT_THROTTLED:
        TC_ASSERT(c->phase == TXN_PHASE_NEW);
        return on_request(c, ev);
    case TXN_EVENT_BEGUN:
        TC_ASSERT(c->phase == TXN_PHASE_BEGIN);
        return on_begun(c, ev);
    case TXN_EVENT_TOKEN_TABLE_FOUND:
        TC_ASSERT(c->phase == TXN_PHASE_FIND_TOKEN_TABLE ||
                  c->phase == TXN_PHASE_CANCEL_FIND_TOKEN_TABLE);
        return on_token_table(c, ev);
    case TXN_EVENT_PREPARED:
        if (c->phase == TXN_PHASE_FAILED_PREPARE)
            return abort_for_errors(c, &ev->errors);
        TC_ASSERT(c->phase == TXN_PHASE_PREPARE);
        return on_prepared(c, ev);
    case TXN_EVENT_DECIDED:
        TC_ASSERT(c->phase == TXN_PHASE_DECIDE);
        return on_decided(c, ev);
    case TXN_EVENT_FENCED:
        if (c->phase == TXN_PHASE_LEARN_OUTCOME)
            return on_outcome_learned(c, ev);
        if (c->phase == TXN_PHASE_FAILED_FENCE)
            return on_failure_fenced(c, ev);
        TC_ASSERT(c->phase == TXN_PHASE_CANCEL_FENCE);
        return on_cancel_fenced(c, ev);
    case TXN_EVENT_CLAIM_READ:
        TC_ASSERT(c->phase == TXN_PHASE_CANCEL_READ_CLAIM);
        return on_claim_read(c, ev);
    case TXN_EVENT_RELEASED:
        break;
    }
    if (c->phase == TXN_PHASE_RELEASE_REPLAYED)
        return respond_with(c, c->result);
    TC_ASSERT(c->phase == TXN_PHASE_RELEASE);
    return on_released(c, ev);
}

void txn_coordinator_init(struct txn_coordinator *c, const struct txn_request *request) {
    *c = (struct txn_coordinator){.request = *request};
}

void txn_coordinator_step(struct txn_coordinator *c, const struct txn_event *event,
                          struct txn_effect *ret_effect) {
    *ret_effect = dispatch_event(c, event);
}

bool txn_coordinator_check(const struct txn_coordinator *c) {
    bool done = c->phase == TXN_PHASE_DONE;
    bool may_commit = c->phase == TXN_PHASE_DECIDE || c->phase == TXN_PHASE_LEARN_OUTCOME ||
                      (done && c->result == TXN_RESULT_COMMITTED);
    bool is_locking = may_commit || c->phase == TXN_PHASE_PREPARE ||
                      c->phase == TXN_PHASE_FAILED_FENCE || c->phase == TXN_PHASE_FAILED_PREPARE;
    bool is_canceled = done && c->result == TXN_RESULT_CANCELED;
    if (c->retry.attempts > TXN_ATTEMPTS_MAX)
        return false;
    /* An attempt has its fencing token, and the token table if needed, before it locks an item. */
    if (is_locking &&
        (c->retry.attempts == 0 || !c->has_grant || (must_claim(c) && !c->has_token_table)))
        return false;
    /* Only a token that the client sent is claimed. */
    if (c->claim != TXN_CLAIM_UNKNOWN && !(c->request.has_client_token && c->has_token_table))
        return false;
    /* A decision is sent only after a required claim has succeeded. */
    if (may_commit && (must_claim(c) || c->claim == TXN_CLAIM_MISMATCH))
        return false;
    /* A cancellation is reported only after a fence. The mutant is exempt, so that it keeps testing
     * the simulator's own checker. */
    return !is_canceled || c->fenced || TC_MUTANT("cancel-before-fence");
}
