/* A row that the disk does not give may be there: nobody is told that it is not. */
#include "coordinator.h"

#include "engine/store/txn/txn.h"

static int failing; /* the leader; asking who leads would be the first read */

/* Committed, with X still locked, and all of it on the leader's disk alone, which gives nothing. */
static struct attempt commit_and_fail(void) {
    struct attempt a = begin(1, 1);
    cluster_put(&cluster, X, "old");
    prepare(&a, X, "new");
    assert_true(decide(&a));
    refusal = TC_EUNAVAILABLE;
    run(2 * cluster.options.checkpoint_ms);
    refusal = TC_OK;
    failing = leader();
    struct node *n = &cluster.nodes[failing];
    for (int twice = 0; twice < 2; twice++)
        btree_rest(store__find(n->store, GID)->tree);
    const struct sim_fault fault = {.kind = SIM_READ_ERROR};
    assert_int_equal(sim_fs_fault(n->fs, &fault), TC_OK);
    return a;
}

/* The request is to be sent again, and the next leader has the whole transaction. */
static bool is_put_off(Tercet__Pb__TxnRequest *req) {
    uint64_t token = ++cluster.next_token;
    req->group_id = GID;
    store_txn_request(cluster.nodes[failing].store, token, req);
    sim_fs_heal(cluster.nodes[failing].fs);
    if (wait_for(token)->err != TC_EUNAVAILABLE)
        return false;
    run(2 * ASKED_MS);
    return has(X, "new") && has(HOME, "home");
}

/* "Never committed" would make the other groups drop their part. */
bool unreadable_outcome_is_not_denied(void) {
    struct attempt a = commit_and_fail();
    Tercet__Pb__TxnRequest req = step_of(&a, TERCET__PB__TXN_STEP__TXN_FENCE);
    return is_put_off(&req);
}

/* "Finished" would let the home forget the outcome. */
bool unreadable_lock_is_not_denied(void) {
    struct attempt a = commit_and_fail();
    Tercet__Pb__TxnPart *list;
    Tercet__Pb__TxnRequest req = finish_of(&a, &list);
    return is_put_off(&req);
}

/* It would serve the old item, and take writes to it. */
bool unreadable_locks_hold_for_a_new_leader(void) {
    (void)commit_and_fail();
    struct replica *r = store__find(cluster.nodes[failing].store, GID);
    store__txn_free(r); /* as a term begins */
    (void)store__txn_state(r);
    sim_fs_heal(cluster.nodes[failing].fs);
    return has(X, "new");
}
