/* Corrupts one field of a healthy replica at a time, and expects the invariant check to name it. */
#include "replica.h"

#include "core/paxos/paxos_state.h"

#include <string.h>

/* Expect a violation whose text contains `text`, then restore the state from `healthy`. */
static void expect_violation(struct paxos *p, const struct paxos *healthy, const char *text) {
    const char *violated = paxos_violated_invariant(p);
    if (violated == NULL || strstr(violated, text) == NULL)
        fail_msg("expected a violation of '%s', got '%s'", text, violated ? violated : "none");
    assert_false(paxos_check(p));
    *p = *healthy;
}

static void corrupt_replica_state_is_detected(void **state) {
    (void)state;
    struct replica r;
    open_leader(&r);
    commit_all(&r);
    assert_int_equal(propose(&r, "not durable yet"), TC_OK);
    const struct paxos healthy = *r.p;
    r.p->commit += 2;
    expect_violation(r.p, &healthy, "commit <= last");
    r.p->pending_count = 0;
    expect_violation(r.p, &healthy, "covered ==");
    r.p->promised--;
    expect_violation(r.p, &healthy, "ballot <= p->promised");
    r.p->log.faulty_count++;
    expect_violation(r.p, &healthy, "faulty_count");
    r.p->log.configs.len = 0;
    expect_violation(r.p, &healthy, "config_check");
    r.p->peer_count--;
    expect_violation(r.p, &healthy, "voter");
    r.p->grant_until_ns = r.now + MS;
    expect_violation(r.p, &healthy, "grant_until_ns");
    r.p->lead_index++;
    expect_violation(r.p, &healthy, "PAXOS_LEAD");
    r.p->role = PAXOS_FOLLOWER;
    expect_violation(r.p, &healthy, "leader != p->replica_id");
    assert_true(paxos_check(r.p));
    paxos_free(r.p);
}

static void corrupt_peer_state_is_detected(void **state) {
    (void)state;
    struct replica r;
    open_leader(&r);
    commit_all(&r);
    const struct paxos healthy = *r.p;
    const struct peer peer = r.p->peers[0];
    r.p->peers[0].match = peer.next;
    expect_violation(r.p, &healthy, "match < f->next");
    r.p->peers[0] = peer;
    r.p->peers[0].learner = true;
    expect_violation(r.p, &healthy, "learner");
    r.p->peers[0] = peer;
    r.p->peers[0].echo_ns = r.now + 1;
    expect_violation(r.p, &healthy, "echo_ns <= p->now_ns");
    paxos_free(r.p);
}

int run_invariant_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(corrupt_replica_state_is_detected),
        cmocka_unit_test(corrupt_peer_state_is_detected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
