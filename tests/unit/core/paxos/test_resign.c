/* Leadership transfer: the leader stops serving only after a successor has responded. */
#include "replica.h"

enum {
    BEAT_MS = 150,
};

/* Replica 1 leads, all entries are committed, and replicas 2 and 3 have just responded. */
static void open_heard_leader(struct replica *r) {
    open_leader(r);
    commit_all(r);
    assert_true(paxos_status(r->p).serving);
}

static tc_err resign(struct replica *r, uint32_t target, bool leaves) {
    r->now += MS; /* earlier responses must predate the transfer */
    return step(r, (struct paxos_event){.type = PAXOS_EV_RESIGN, .resign = {target, leaves}});
}

static void answer(struct replica *r, uint32_t from, uint32_t flags) {
    assert_int_equal(ack(r, from, paxos_status(r->p).last.index, PAXOS_F_BTREE | flags), TC_OK);
}

static void a_leader_serves_until_a_successor_responds(void **state) {
    (void)state;
    struct replica r;
    open_heard_leader(&r);
    assert_int_equal(resign(&r, 0, false), TC_OK);
    assert_non_null(sent(&r, PAXOS_ACCEPT)); /* the probe heartbeat */
    assert_null(sent(&r, PAXOS_RESIGN));
    assert_true(paxos_status(r.p).serving);
    answer(&r, 3, 0);
    assert_non_null(sent(&r, PAXOS_RESIGN));
    assert_int_equal(sent(&r, PAXOS_RESIGN)->msg.to, 3);
    assert_int_equal(paxos_status(r.p).role, PAXOS_FOLLOWER);
    assert_int_equal(paxos_status(r.p).successor, 3);
    paxos_free(r.p);
}

/* A response to a heartbeat sent before the transfer began does not count. */
static void an_older_response_does_not_count(void **state) {
    (void)state;
    struct replica r;
    open_heard_leader(&r);
    assert_int_equal(resign(&r, 2, false), TC_OK);
    r.now -= MS; /* the ack echoes an earlier send time */
    answer(&r, 2, 0);
    assert_true(paxos_status(r.p).serving);
    r.now += MS;
    answer(&r, 3, 0); /* not the target */
    answer(&r, 2, PAXOS_F_QUARANTINE);
    assert_true(paxos_status(r.p).serving);
    answer(&r, 2, 0);
    assert_int_equal(paxos_status(r.p).successor, 2);
    paxos_free(r.p);
}

static void without_a_response_the_leader_stays(void **state) {
    (void)state;
    struct replica r;
    open_heard_leader(&r);
    assert_int_equal(resign(&r, 2, false), TC_OK);
    assert_int_equal(resign(&r, 2, false), TC_OK);
    assert_int_equal(resign(&r, 3, false), TC_EBUSY);
    assert_int_equal(tick(&r, 2 * BEAT_MS), TC_OK);
    assert_true(paxos_status(r.p).serving);
    assert_int_equal(resign(&r, 3, false), TC_OK); /* the first transfer has timed out */
    paxos_free(r.p);
}

static void a_leaving_leader_steps_down_without_a_successor(void **state) {
    (void)state;
    struct replica r;
    open_heard_leader(&r);
    assert_int_equal(resign(&r, 0, false), TC_OK);
    assert_int_equal(resign(&r, 0, true), TC_OK);
    assert_int_equal(tick(&r, 2 * BEAT_MS), TC_OK);
    assert_int_equal(paxos_status(r.p).role, PAXOS_FOLLOWER);
    assert_int_equal(paxos_status(r.p).successor, 0);
    paxos_free(r.p);
}

/* With no eligible successor, the leader keeps leading unless it has also lost its quorum. */
static void no_eligible_successor(void **state) {
    (void)state;
    struct replica r;
    open_heard_leader(&r);
    answer(&r, 2, PAXOS_F_QUARANTINE);
    answer(&r, 3, PAXOS_F_QUARANTINE);
    assert_int_equal(resign(&r, 2, false), TC_EBUSY);
    assert_int_equal(resign(&r, 0, false), TC_EBUSY);
    assert_true(paxos_status(r.p).serving);
    assert_int_equal(tick(&r, 600), TC_OK);
    assert_int_equal(resign(&r, 0, false), TC_OK);
    assert_int_equal(paxos_status(r.p).role, PAXOS_FOLLOWER);
    assert_int_equal(resign(&r, 0, false), TC_ENOTLEADER);
    paxos_free(r.p);
}

/* The successor responds but never gets the latest entry, so the leader resumes serving. */
static void a_successor_that_does_not_catch_up(void **state) {
    (void)state;
    struct replica r;
    open_heard_leader(&r);
    uint64_t before = paxos_status(r.p).last.index;
    assert_int_equal(propose(&r, "a"), TC_OK);
    assert_int_equal(durable(&r, r.out.seq), TC_OK);
    assert_int_equal(resign(&r, 2, false), TC_OK);
    assert_int_equal(ack(&r, 2, before, PAXOS_F_BTREE), TC_OK);
    assert_false(paxos_status(r.p).serving);
    assert_int_equal(paxos_status(r.p).role, PAXOS_LEADER);
    assert_int_equal(propose(&r, "b"), TC_ENOTLEADER);
    assert_int_equal(tick(&r, 2 * BEAT_MS), TC_OK);
    assert_true(paxos_status(r.p).serving);
    assert_int_equal(propose(&r, "b"), TC_OK);
    paxos_free(r.p);
}

int run_resign_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_serves_until_a_successor_responds),
        cmocka_unit_test(an_older_response_does_not_count),
        cmocka_unit_test(without_a_response_the_leader_stays),
        cmocka_unit_test(a_leaving_leader_steps_down_without_a_successor),
        cmocka_unit_test(no_eligible_successor),
        cmocka_unit_test(a_successor_that_does_not_catch_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
