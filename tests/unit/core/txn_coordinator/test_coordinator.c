/* Steps the transaction coordinator through each way that a write transaction can end. */
#include "core/txn/coordinator.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define MS          UINT64_C(1000000)
#define ARRIVED_NS  (1000 * MS)
#define DEADLINE_NS (9000 * MS)

/* Deliver TXN_EVENT_<event> with the given fields, and expect TXN_EFFECT_<effect>. */
#define STEP(event, fields, effect)                                                                \
    assert_int_equal(deliver_event(TXN_EVENT_##event, (struct txn_event){UNWRAP fields}),          \
                     TXN_EFFECT_##effect)
#define UNWRAP(...)        __VA_ARGS__
#define OK                 (.err = TC_OK)
#define ACTION_FAILED(err) .errors = {.actions = (tc_err[]){TC_OK, err}, .action_count = 2}
#define CALL_FAILED(err)   .errors = {.parts = (tc_err[]){TC_OK, err}, .part_count = 2}

static const struct txn_grant grant = {{7, 3, 10}, false}, newer_grant = {{7, 3, 11}, false},
                              claim_grant = {{7, 3, 10}, true};
static struct txn_coordinator coordinator;
static struct txn_effect effect;
static uint64_t now_ns;

static enum txn_effect_type deliver_event(enum txn_event_type type, struct txn_event event) {
    event.type = type;
    event.now_ns = now_ns;
    txn_coordinator_step(&coordinator, &event, &effect);
    assert_true(txn_coordinator_check(&coordinator));
    return effect.type;
}

static int setup(void **state) {
    (void)state;
    now_ns = ARRIVED_NS;
    txn_coordinator_init(&coordinator, &(struct txn_request){ARRIVED_NS, DEADLINE_NS, true});
    return 0;
}

static void advance_to_decision(void) {
    setup(NULL);
    STEP(START, (.grant = &grant), PREPARE);
    STEP(PREPARED, OK, DECIDE);
}

static void commits_after_begin_claim_and_prepare(void **state) {
    (void)state;
    STEP(START, OK, BEGIN);
    assert_true(effect.new_attempt);
    STEP(BEGUN, (.grant = &claim_grant), FIND_TOKEN_TABLE);
    STEP(TOKEN_TABLE_FOUND, OK, PREPARE);
    assert_true(effect.claim && !effect.new_attempt);
    STEP(PREPARED, (.claim = TXN_CLAIM_MATCH), DECIDE);
    assert_int_equal(effect.token.number, 10);
    assert_int_equal(effect.deadline_ns, DEADLINE_NS - TXN_OUTCOME_RESERVE_MS * MS);
    STEP(DECIDED, (.reply = TXN_REPLY_COMMITTED), RESPOND);
    assert_int_equal(effect.result, TXN_RESULT_COMMITTED);
}

static void failed_condition_cancels_only_after_a_fence(void **state) {
    (void)state;
    STEP(START, (.grant = &grant), PREPARE);
    STEP(PREPARED, (ACTION_FAILED(TC_ECONDITION)), FENCE);
    STEP(FENCED, (.err = TC_ETIMEOUT), PREPARE_PRIMARY);
    STEP(PREPARED, (ACTION_FAILED(TC_ECONDITION)), RELEASE);
    STEP(RELEASED, OK, FENCE); /* the first fence failed */
    STEP(FENCED, OK, RESPOND);
    assert_int_equal(effect.result, TXN_RESULT_CANCELED);
}

static void rejected_decision_counts_as_a_fence(void **state) {
    (void)state;
    advance_to_decision();
    STEP(DECIDED, (.reply = TXN_REPLY_REJECTED, ACTION_FAILED(TC_ECONDITION)), RELEASE);
    STEP(RELEASED, OK, RESPOND);
    assert_int_equal(effect.result, TXN_RESULT_CANCELED);
}

static void conflicts_are_retried_until_their_deadline(void **state) {
    (void)state;
    STEP(START, (.grant = &grant), PREPARE);
    STEP(PREPARED, (ACTION_FAILED(TC_ECONFLICT)), RELEASE);
    STEP(RELEASED, (.random = 500), BEGIN);
    assert_true(effect.new_attempt);
    assert_int_equal(effect.delay_ns, 1500000);
    STEP(BEGUN, (.grant = &newer_grant), PREPARE);
    assert_int_equal(coordinator.grant.token.number, 10); /* the newer one may follow a fence */
    STEP(PREPARED, (ACTION_FAILED(TC_ECONFLICT)), RELEASE);
    now_ns += TXN_CONFLICT_WAIT_MS * MS;
    STEP(RELEASED, OK, FENCE);
    STEP(FENCED, OK, RESPOND);
    assert_int_equal(effect.result, TXN_RESULT_CANCELED);
}

static void unknown_outcome_is_settled_by_a_fence(void **state) {
    (void)state;
    advance_to_decision();
    STEP(DECIDED, (.err = TC_ETIMEOUT), FENCE);
    assert_int_equal(effect.deadline_ns, DEADLINE_NS);
    const struct txn_coordinator undecided = coordinator;
    STEP(FENCED, (.reply = TXN_REPLY_COMMITTED), RESPOND);
    assert_int_equal(effect.result, TXN_RESULT_COMMITTED);

    coordinator = undecided;
    STEP(FENCED, (.reply = TXN_REPLY_NOT_COMMITTED), RELEASE);
    STEP(RELEASED, OK, RESPOND);
    assert_int_equal(effect.err, TC_EUNAVAILABLE);

    coordinator = undecided;
    STEP(FENCED, (.err = TC_ETIMEOUT), RESPOND); /* the locks must not be released */
    assert_int_equal(effect.err, TC_EUNKNOWN);
}

static void old_request_replaces_its_token_only_if_never_fenced(void **state) {
    (void)state;
    advance_to_decision();
    STEP(DECIDED, (.reply = TXN_REPLY_NOT_COMMITTED), RELEASE);
    STEP(RELEASED, OK, BEGIN);
    now_ns += 500 * MS;
    const struct txn_coordinator expired = coordinator;
    STEP(BEGUN, (.grant = &newer_grant, .unfenced_ms = 400), RESPOND);
    assert_int_equal(effect.result, TXN_RESULT_IN_PROGRESS);

    coordinator = expired;
    STEP(BEGUN, (.grant = &newer_grant, .unfenced_ms = 600), PREPARE);
    STEP(PREPARED, OK, DECIDE);
    assert_int_equal(effect.token.number, 11);
}

static void old_request_ignores_a_cached_token(void **state) {
    (void)state;
    now_ns += TXN_FRESH_REQUEST_MS * MS;
    STEP(START, (.grant = &grant), BEGIN);
}

static void oversized_entry_is_retried_once_with_one_action_per_call(void **state) {
    (void)state;
    STEP(START, (.grant = &grant), PREPARE);
    STEP(PREPARED, (CALL_FAILED(TC_ELIMIT)), RELEASE);
    STEP(RELEASED, OK, BEGIN);
    STEP(BEGUN, (.grant = &grant), PREPARE);
    assert_true(effect.one_per_call);
    STEP(PREPARED, (CALL_FAILED(TC_ELIMIT)), RELEASE);
    STEP(RELEASED, OK, RESPOND);
    assert_int_equal(effect.err, TC_ELIMIT);
}

static void attempts_are_limited(void **state) {
    (void)state;
    STEP(START, (.grant = &grant), PREPARE);
    for (int i = 1; i < TXN_ATTEMPTS_MAX; i++) {
        STEP(PREPARED, (CALL_FAILED(TC_EMOVED)), RELEASE);
        STEP(RELEASED, OK, BEGIN);
        STEP(BEGUN, (.grant = &grant), PREPARE);
    }
    STEP(PREPARED, (CALL_FAILED(TC_EMOVED)), RELEASE);
    STEP(RELEASED, OK, RESPOND);
    assert_int_equal(effect.err, TC_EMOVED);
}

static void replayed_request_releases_its_own_locks(void **state) {
    (void)state;
    advance_to_decision();
    STEP(DECIDED, (.reply = TXN_REPLY_REPLAYED), RELEASE);
    assert_false(effect.commit);
    STEP(RELEASED, OK, RESPOND);
    assert_int_equal(effect.result, TXN_RESULT_REPLAYED);
}

static void claim_mismatch_never_reaches_a_decision(void **state) {
    (void)state;
    STEP(START, (.grant = &claim_grant), FIND_TOKEN_TABLE);
    STEP(TOKEN_TABLE_FOUND, OK, PREPARE);
    STEP(PREPARED, (.claim = TXN_CLAIM_MISMATCH), RELEASE);
    STEP(RELEASED, OK, FENCE);
    STEP(FENCED, OK, RESPOND);
    assert_int_equal(effect.result, TXN_RESULT_TOKEN_MISMATCH);
}

static void throttled_request_fences_and_reads_the_claim(void **state) {
    (void)state;
    STEP(THROTTLED, OK, FENCE);
    STEP(FENCED, (.grant = &claim_grant), FIND_TOKEN_TABLE);
    STEP(TOKEN_TABLE_FOUND, OK, READ_CLAIM);
    STEP(CLAIM_READ, (.claim = TXN_CLAIM_MATCH), RESPOND);
    assert_int_equal(effect.result, TXN_RESULT_CANCELED);
}

static void check_detects_broken_invariants(void **state) {
    (void)state;
    advance_to_decision();
    struct txn_coordinator no_token = coordinator, unclaimed = coordinator, unfenced = coordinator;
    no_token.has_grant = false;
    unclaimed.grant.requires_claim = unclaimed.has_token_table = true;
    unfenced.phase = TXN_PHASE_DONE;
    unfenced.result = TXN_RESULT_CANCELED;
    assert_false(txn_coordinator_check(&no_token));
    assert_false(txn_coordinator_check(&unclaimed));
    assert_false(txn_coordinator_check(&unfenced));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(commits_after_begin_claim_and_prepare, setup),
        cmocka_unit_test_setup(failed_condition_cancels_only_after_a_fence, setup),
        cmocka_unit_test_setup(rejected_decision_counts_as_a_fence, setup),
        cmocka_unit_test_setup(conflicts_are_retried_until_their_deadline, setup),
        cmocka_unit_test_setup(unknown_outcome_is_settled_by_a_fence, setup),
        cmocka_unit_test_setup(old_request_replaces_its_token_only_if_never_fenced, setup),
        cmocka_unit_test_setup(old_request_ignores_a_cached_token, setup),
        cmocka_unit_test_setup(oversized_entry_is_retried_once_with_one_action_per_call, setup),
        cmocka_unit_test_setup(attempts_are_limited, setup),
        cmocka_unit_test_setup(replayed_request_releases_its_own_locks, setup),
        cmocka_unit_test_setup(claim_mismatch_never_reaches_a_decision, setup),
        cmocka_unit_test_setup(throttled_request_fences_and_reads_the_claim, setup),
        cmocka_unit_test_setup(check_detects_broken_invariants, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
