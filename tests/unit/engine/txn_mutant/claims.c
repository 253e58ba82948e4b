/* Claims of ClientRequestTokens. The test's group acts as a partition of the token table. */
#include "coordinator.h"

enum {
    MINUTE_MS = 60000,
};

/* Return true unless the token is bound to a different request. */
static bool claim_token(uint8_t token, uint8_t request, bool write) {
    struct attempt a = {.txid = {1}, .token = {token}};
    uint8_t hash[TXN_HASH_BYTES] = {request};
    Tercet__Pb__TxnRequest req = step_of(&a, TERCET__PB__TXN_STEP__TXN_CLAIM);
    req.pass = NULL;
    req.hash = (ProtobufCBinaryData){sizeof hash, hash};
    req.commit = write;
    return call_leader(&req) == TERCET__PB__TXN_OUTCOME__TXN_DONE;
}

/* A canceled request is retried nine minutes later, and may commit then. */
bool claim_is_renewed_by_a_retry(void) {
    assert_true(claim_token(1, 1, /* write= */ true));
    run_for(9 * MINUTE_MS);
    assert_true(claim_token(1, 1, /* write= */ true));
    run_for(10 * MINUTE_MS);
    return !claim_token(1, 2, /* write= */ true);
}

/* The commit follows the claim by a few seconds, and the ten minutes count from the commit. */
bool claim_outlasts_the_idempotency_window(void) {
    assert_true(claim_token(1, 1, /* write= */ true));
    run_for(MINUTE_MS - 5000); /* just before the leader next records its hybrid time */
    assert_true(claim_token(2, 1, /* write= */ true));
    run_for(10 * MINUTE_MS + 40000);
    bool holds = !claim_token(2, 2, /* write= */ false);
    run_for(3 * MINUTE_MS);
    assert_int_equal(store__find(cluster.nodes[leader_node()].store, GID)->data.aux.count, 0);
    assert_true(claim_token(2, 2, /* write= */ true));
    return holds;
}

void a_claim_binds_one_request(void **state) {
    (void)state;
    start_cluster(NULL);
    assert_true(claim_token(1, 2, /* write= */ false)); /* a lookup binds nothing */
    assert_true(claim_token(1, 1, /* write= */ true));
    assert_false(claim_token(1, 2, /* write= */ true));
    assert_true(claim_token(2, 2, /* write= */ true));
    int n = leader_node();
    cluster_stop(&cluster, n, /* power_loss= */ true);
    assert_false(claim_token(1, 2, /* write= */ false));
    cluster_start(&cluster, n);
    assert_true(claim_token(1, 1, /* write= */ true));
    cluster_deinit(&cluster);
}

void claims_begin_with_format_level_3(void **state) {
    (void)state;
    start_cluster(NULL);
    (void)begin_attempt(1, 1);
    assert_false(last->pass->claims_tokens);
    cluster.format_level = 3;
    cluster_report_directory(&cluster, 2);
    run_for(TICK_MS);
    (void)begin_attempt(1, 1);
    assert_true(last->pass->claims_tokens);
    cluster_deinit(&cluster);
}
