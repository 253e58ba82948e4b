/* Directed tests for bugs in lib/core that random simulation reaches only rarely. */
#include "mutant_rule.h"
#include "replica.h"

#include "core/heal/heal.h"
#include "core/support/support.h"
#include "core/txn/coordinator.h"

enum {
    LEADER = 2,
    LEADER_BOOT = 5,
    OWN_BOOT = 1,
    LEASE_MS = 1000,
    HEARTBEAT_MS = 100,
    SUSPECT_MS = 400,
};

/* ---- Paxos */

/* The target responded shortly before the transfer was requested, but may have failed since. */
static bool leader_serves_until_its_successor_responds(void) {
    struct replica r;
    open_leader(&r);
    commit_all(&r);
    r.now += 10 * MS;
    assert_int_equal(step(&r, (struct paxos_event){.type = PAXOS_EV_RESIGN, .resign.target = 2}),
                     TC_OK);
    assert_int_equal(tick(&r, 1), TC_OK);
    assert_int_equal(ack(&r, 3, paxos_status(r.p).last.index, PAXOS_F_BTREE), TC_OK);
    bool serves = propose(&r, "write") == TC_OK;
    paxos_free(r.p);
    return serves;
}

static void receive_node_heartbeat(struct replica *r, struct support *support) {
    struct support_beat beat = {
        .from = {LEADER}, .to = {1}, .boot = LEADER_BOOT, .sent_ns = r->now};
    struct support_ack reply;
    assert_int_equal(support_recv_beat(support, r->now, &beat, &reply), TC_OK);
}

/* Make replica 1 a quiet follower of LEADER. The caller frees the returned tracker. */
static struct support *open_quiet_follower(struct replica *r) {
    const struct support_params timers = {.store = {1},
                                          .boot = OWN_BOOT,
                                          .lease_ns = LEASE_MS * MS,
                                          .beat_ns = HEARTBEAT_MS * MS,
                                          .suspect_ns = SUSPECT_MS * MS};
    const struct paxos_recovery recovery = {.config = &r->config};
    struct paxos_params params = {
        .group_id = GID, .replica_id = 1, .now_ns = ORIGIN, .recovery = &recovery};
    params.options = (struct paxos_options){
        .lease_ns = timers.lease_ns, .beat_ns = timers.beat_ns, .suspect_ns = timers.suspect_ns};
    r->config = group_of(3);
    for (uint8_t i = 0; i < 3; i++)
        r->config.sets[0].members[i].store[0] = (uint8_t)(i + 1);
    assert_int_equal(support_new(&timers, &params.support), TC_OK);
    assert_int_equal(paxos_new(&params, &r->p), TC_OK);
    r->now = ORIGIN + 2 * LEASE_MS * MS; /* after the startup quarantine */
    receive_node_heartbeat(r, params.support);
    struct paxos_msg quiet = accept_from(LEADER, 1, (struct paxos_mark){0}, NULL, 0);
    quiet.flags = PAXOS_F_QUIET;
    quiet.last = (struct paxos_mark){.index = 1, .ballot = LEADER_BOOT, .chain = OWN_BOOT};
    assert_int_equal(receive(r, quiet), TC_OK);
    assert_int_equal(durable(r, r->out.seq), TC_OK);
    assert_int_not_equal(paxos_fresh_ns(r->p), 0);
    return params.support;
}

/* The wake-up notice overtakes the leader's first group heartbeat. In between, replica 3, which
 * cannot reach the leader, asks whether the leader is alive. */
static bool woken_follower_still_reports_its_leader(void) {
    struct replica r;
    struct support *support = open_quiet_follower(&r);
    for (int ms = 0; ms < 2 * SUSPECT_MS; ms += HEARTBEAT_MS) {
        r.now += HEARTBEAT_MS * MS;
        receive_node_heartbeat(&r, support);
    }
    uint32_t slot = support_find(support, r.config.sets[0].members[LEADER - 1].store);
    assert_int_equal(step(&r, (struct paxos_event){.type = PAXOS_EV_WOKEN, .woken = {slot, 2}}),
                     TC_OK);
    r.now += MS;
    assert_int_equal(
        receive(&r, (struct paxos_msg){.type = PAXOS_PREVOTE, .from = 3, .echo_ns = r.now}), TC_OK);
    const struct paxos_send *reply = sent(&r, PAXOS_PREVOTE_REPLY);
    assert_non_null(reply);
    bool reports_leader = reply->msg.flags & PAXOS_F_HEARS;
    paxos_free(r.p);
    support_free(support);
    return reports_leader;
}

/* ---- healing */

/* The store of replica 3 was down when the group was created, and the cluster has no fourth one. */
static bool replica_that_was_never_created_is_replaced(void) {
    static const char zones[] = "abc";
    struct quorum_config config = group_of(3);
    struct heal_store stores[3];
    for (uint8_t i = 0; i < 3; i++) {
        stores[i] = (struct heal_store){.uuid = {(uint8_t)(i + 1)}, .zone = tc_slice(&zones[i], 1)};
        config.sets[0].members[i].store[0] = stores[i].uuid[0];
        config.sets[0].members[i].zone[0] = zones[i];
    }
    const struct heal_peer peers[] = {
        {.replica_id = 2, .has_tree = true},
        {.replica_id = 3, .silent_ns = 3000 * MS, .opinion = HEAL_ABSENT},
    };
    const struct heal_input in = {.config = &config,
                                  .settled = true,
                                  .self = 1,
                                  .peers = peers,
                                  .peer_count = 2,
                                  .stores = stores,
                                  .store_count = 3,
                                  .copies_max = 2,
                                  .dead_ns = 2500 * MS};
    const struct heal_action action = heal_next(&in);
    return action.type == HEAL_LEARN && action.replica_id == 3 && action.store == 2;
}

/* ---- transactions */

static enum txn_effect_type deliver_event(struct txn_coordinator *c, uint64_t now_ms,
                                          struct txn_event event) {
    struct txn_effect effect;
    event.now_ns = now_ms * MS;
    txn_coordinator_step(c, &event, &effect);
    return effect.type;
}

/* Another router fenced this request's token and may have reported it as canceled. The request
 * must not commit under a new token. */
static bool old_fenced_request_is_not_retried(void) {
    static const struct txn_grant fenced = {.token = {7, 3, 10}}, newer = {.token = {7, 3, 11}};
    const struct txn_request request = {
        .arrived_ns = 1000 * MS, .deadline_ns = 9000 * MS, .has_client_token = true};
    const struct txn_event until_new_token[] = {
        {.type = TXN_EVENT_START, .grant = &fenced},
        {.type = TXN_EVENT_PREPARED},
        {.type = TXN_EVENT_DECIDED, .reply = TXN_REPLY_NOT_COMMITTED},
        {.type = TXN_EVENT_RELEASED},
    };
    struct txn_coordinator c;
    txn_coordinator_init(&c, &request);
    for (size_t i = 0; i < sizeof until_new_token / sizeof until_new_token[0]; i++)
        assert_int_not_equal(deliver_event(&c, 1000, until_new_token[i]), TXN_EFFECT_RESPOND);
    const struct txn_event begun = {.type = TXN_EVENT_BEGUN, .grant = &newer, .unfenced_ms = 400};
    return deliver_event(&c, 1500, begun) == TXN_EFFECT_RESPOND;
}

int main(void) {
    const struct CMUnitTest tests[] = {
        MUTANT_RULE("transfer-without-probe", leader_serves_until_its_successor_responds),
        MUTANT_RULE("woken-follower-denies-leader", woken_follower_still_reports_its_leader),
        MUTANT_RULE("missing-replica-not-replaced", replica_that_was_never_created_is_replaced),
        MUTANT_RULE("expired-request-gets-new-token", old_fenced_request_is_not_retried),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
