/* The output of a step stays valid until the next step. */
#include "core/paxos/paxos_state.h"
#include "replica.h"

enum {
    BEAT_MS = 150,
};

/* Replica 1 leads and has applied a joint configuration that replica 3 never acknowledged. A
 * leadership transfer that gets no response delays the final configuration. Return the joint
 * entry's index. */
static uint64_t open_with_joint_configuration(struct replica *r) {
    open_leader(r);
    r->p->opt.tail_bytes_max = 1;
    commit_all(r);
    assert_int_equal(step(r, (struct paxos_event){.type = PAXOS_EV_LEARN, .target = 4}), TC_OK);
    assert_int_equal(ack(r, 4, 1, 0), TC_OK);
    struct quorum_config next = *paxos_config(r->p);
    next.version++;
    next.sets[1] = next.sets[0];
    next.sets[1].members[2] = (struct quorum_member){.replica_id = 4, .role = QUORUM_LOG};
    assert_int_equal(
        step(r, (struct paxos_event){.type = PAXOS_EV_CONFIGURE, .configure = {.config = &next}}),
        TC_OK);
    uint64_t index = paxos_status(r->p).last.index;
    assert_int_equal(durable(r, r->out.seq), TC_OK);
    r->now += MS;
    assert_int_equal(step(r, (struct paxos_event){.type = PAXOS_EV_RESIGN, .resign = {3, false}}),
                     TC_OK);
    assert_int_equal(ack(r, 2, index, PAXOS_F_BTREE), TC_OK);
    assert_int_equal(ack(r, 4, index, 0), TC_OK);
    assert_int_equal(applied(r, index), TC_OK);
    return index;
}

/* One step sends the joint configuration again and proposes the final one, which evicts the body of
 * the joint one from the log. */
static void a_sent_body_outlives_its_eviction(void **state) {
    (void)state;
    struct replica r;
    uint64_t index = open_with_joint_configuration(&r);
    struct tc_blob *body = tc_blob_ref(paxos_entry_at(r.p, index)->body);
    for (int i = 0; i < 20 && paxos_status(r.p).last.index == index; i++)
        assert_int_equal(tick(&r, BEAT_MS), TC_OK);
    assert_null(paxos_entry_at(r.p, index)->body);
    bool is_sent = false;
    for (const struct paxos_send *s = r.out.sends; s < r.out.sends + r.out.send_count; s++)
        is_sent |= s->msg.entry_count > 0 && s->msg.entries[0].body == body;
    assert_true(is_sent);
    assert_true(body->refs > 1);
    assert_int_equal(tick(&r, 0), TC_OK);
    assert_int_equal(body->refs, 1);
    tc_blob_unref(body);
    paxos_free(r.p);
}

int run_output_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_sent_body_outlives_its_eviction),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
