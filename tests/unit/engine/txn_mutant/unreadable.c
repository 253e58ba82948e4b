/* A row that cannot be read may exist, so the store must never report it as absent. */
#include "coordinator.h"

#include "engine/store/txn/txn.h"

static int failing; /* the leader, saved because looking it up would be the first failing read */

/* Commit a transaction and leave X locked. Then drop the leader's cached pages and make all of its
 * disk reads fail. */
static struct attempt commit_and_fail(void) {
    struct attempt a = begin_attempt(1, 1);
    cluster_put(&cluster, X, "old");
    prepare_write(&a, X, "new");
    assert_true(decide_attempt(&a));
    injected_error = TC_EUNAVAILABLE;
    run_for(2 * cluster.options.checkpoint_ms);
    injected_error = TC_OK;
    failing = leader_node();
    struct node *n = &cluster.nodes[failing];
    for (int twice = 0; twice < 2; twice++)
        lsm_unload_if_idle(store__find(n->store, GID)->tree);
    const struct sim_fault fault = {.kind = SIM_READ_ERROR};
    assert_int_equal(sim_fs_fault(n->fs, &fault), TC_OK);
    return a;
}

/* Return true if the request fails with a retryable error and the next leader has the whole
 * transaction. */
static bool is_deferred(Tercet__Pb__TxnRequest *req) {
    uint64_t token = ++cluster.next_token;
    req->group_id = GID;
    store_txn_request(cluster.nodes[failing].store, token, req);
    sim_fs_heal(cluster.nodes[failing].fs);
    if (wait_for(token)->err != TC_EUNAVAILABLE)
        return false;
    run_for(2 * LOCK_QUERY_MS);
    return item_has_value(X, "new") && item_has_value(HOME, "home");
}

/* A response of "never committed" would make the other groups drop their writes. */
bool unreadable_outcome_is_not_denied(void) {
    struct attempt a = commit_and_fail();
    Tercet__Pb__TxnRequest req = step_of(&a, TERCET__PB__TXN_STEP__TXN_FENCE);
    return is_deferred(&req);
}

/* A response of "finished" would let the primary partition delete the outcome. */
bool unreadable_lock_is_not_denied(void) {
    struct attempt a = commit_and_fail();
    Tercet__Pb__TxnPart *list;
    Tercet__Pb__TxnRequest req = finish_of(&a, &list);
    return is_deferred(&req);
}

/* A leader that ignored unreadable locks would serve the old item and accept writes to it. */
bool unreadable_locks_hold_for_a_new_leader(void) {
    (void)commit_and_fail();
    struct replica *r = store__find(cluster.nodes[failing].store, GID);
    store__txn_free(r); /* as at the start of a term */
    (void)store__txn_state(r);
    sim_fs_heal(cluster.nodes[failing].fs);
    return item_has_value(X, "new");
}
