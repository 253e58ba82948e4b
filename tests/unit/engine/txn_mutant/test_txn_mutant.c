/* The rules of the transaction protocol (docs/internals/protocols/transactions.md), tested at a
 * group's leader with rare message orders. Each rule must hold for the real code and fail with its
 * mutant. */
#include "coordinator.h"

#include "engine/store/request/load.h"

enum {
    OUTCOME_RETENTION_MS = 13 * 60000, /* an outcome is deleted within this time */
    TABLE_DELETED_MS = 31 * 60000,     /* after this time a missing table counts as deleted */
    MANY = 2000,
};

/* ---- rules; each returns true if the rule holds */

/* A delayed PREPARE creates a lock that the decision does not cover. */
static bool late_lock_is_dropped(void) {
    struct attempt a = begin_attempt(1, 1);
    prepare_write(&a, X, "once");
    assert_true(decide_attempt(&a));
    finish_attempt(&a);
    cluster_put(&cluster, X, "later");
    struct attempt late = a;
    prepare_write(&late, X, "once");
    run_for(LOCK_QUERY_MS);
    return item_has_value(X, "later");
}

/* An old lock is resolved by querying the primary partition for the outcome. */
static bool old_lock_is_resolved(void) {
    struct attempt a = begin_attempt(1, 1);
    prepare_write(&a, X, "new");
    assert_true(decide_attempt(&a));
    run_for(LOCK_QUERY_MS);
    return item_has_value(X, "new");
}

/* Once a status query has caused a lock to be dropped, the transaction can never commit. */
static bool queried_attempt_never_commits(void) {
    struct attempt a = begin_attempt(1, 1);
    prepare_write(&a, X, "new");
    run_for(LOCK_QUERY_MS);
    cluster_put(&cluster, X, "free again");
    return !decide_attempt(&a);
}

/* A duplicate of a rejected DECIDE arrives after its condition has become true. */
static bool rejected_attempt_never_commits(void) {
    struct attempt a = begin_attempt(1, 1);
    a.if_absent = true;
    cluster_put(&cluster, HOME, "there");
    assert_false(decide_attempt(&a));
    remove_item(HOME);
    return !decide_attempt(&a);
}

static bool fenced_attempt_never_commits(void) {
    struct attempt a = begin_attempt(1, 1), b = begin_attempt(2, 1);
    Tercet__Pb__TxnRequest req = step_of(&b, TERCET__PB__TXN_STEP__TXN_FENCE);
    assert_int_equal(call_leader(&req), TERCET__PB__TXN_OUTCOME__TXN_FENCED);
    return !decide_attempt(&a);
}

/* An outcome is kept as long as any of its locks exists. */
static bool outcome_waits_for_locks(void) {
    struct attempt a = begin_attempt(1, 1);
    prepare_write(&a, X, "new");
    assert_true(decide_attempt(&a));
    injected_error = TC_EUNAVAILABLE;
    run_for(OUTCOME_RETENTION_MS);
    injected_error = TC_OK;
    run_for(LOCK_QUERY_MS);
    return item_has_value(X, "new");
}

/* A duplicate DECIDE arrives after its outcome has been deleted. */
static bool late_decision_is_rejected(void) {
    struct attempt a = begin_attempt(1, 1);
    assert_true(decide_attempt(&a));
    run_for(OUTCOME_RETENTION_MS);
    return !decide_attempt(&a);
}

/* A retry gets the outcome of an earlier attempt just before that outcome is deleted. A duplicate
 * of the retry must not commit afterwards. */
static bool replayed_retry_never_commits(void) {
    struct attempt a = begin_attempt(1, 1), b = a;
    assert_true(decide_attempt(&a));
    for (uint8_t i = 2; i < 250; i++) {
        struct attempt again = begin_attempt(i, 1);
        Tercet__Pb__TxnRequest req = step_of(&a, TERCET__PB__TXN_STEP__TXN_STATUS);
        if (call_leader(&req) != TERCET__PB__TXN_OUTCOME__TXN_COMMITTED)
            break;
        b = again;
        assert_int_equal(write_item(&b, TERCET__PB__TXN_STEP__TXN_DECIDE, HOME, "twice"),
                         TERCET__PB__TXN_OUTCOME__TXN_BEFORE);
        run_for(4000);
    }
    assert_true(b.txid[0] > 100);
    return !decide_attempt(&b);
}

/* A condition fails on a write that is not committed yet, and that a failover could still lose. */
static bool rejection_waits_for_its_cause(void) {
    struct attempt a = begin_attempt(1, 1);
    const struct op put = {.op = TERCET__PB__ITEM_OP__ITEM_PUT, .key = HOME, .value = "there"};
    a.if_absent = true;
    for (int i = 0; i < NODES; i++)
        cluster.nodes[i].disk_ms = 10 * TICK_MS;
    const uint64_t token = cluster_send(&cluster, leader_node(), &put);
    assert_int_equal(write_item(&a, TERCET__PB__TXN_STEP__TXN_PREPARE, HOME, "new"),
                     TERCET__PB__TXN_OUTCOME__TXN_REFUSED);
    return cluster_peek(&cluster, token) != NULL;
}

/* ---- reads of several items */

static Tercet__Pb__TxnOutcome read_x(struct attempt *a, Tercet__Pb__TxnStep step, uint64_t since) {
    Tercet__Pb__TxnRequest req = step_of(a, step);
    Tercet__Pb__ItemRequest get = TERCET__PB__ITEM_REQUEST__INIT, *list = &get;
    get.request_id = req.txid;
    get.key = proto_bytes(tc_buf_slice(&keys[X]));
    req.actions = &list;
    req.n_actions = 1;
    req.since = since;
    return call_leader(&req);
}

/* Read X, run happens(), and return true if validation of the read fails. */
static bool read_detects_change(void (*happens)(void)) {
    cluster_put(&cluster, X, "old");
    struct attempt reader = begin_attempt(1, 1);
    assert_int_equal(read_x(&reader, TERCET__PB__TXN_STEP__TXN_READ, 0),
                     TERCET__PB__TXN_OUTCOME__TXN_DONE);
    uint64_t index = last->index;
    happens();
    return read_x(&reader, TERCET__PB__TXN_STEP__TXN_SAME, index) ==
           TERCET__PB__TXN_OUTCOME__TXN_REFUSED;
}

static void delete_x(void) {
    remove_item(X);
}

static void lock_x(void) {
    struct attempt a = begin_attempt(2, 2);
    prepare_write(&a, X, "new");
}

static void change_leader(void) {
    int n = leader_node();
    cluster_put(&cluster, X, "new");
    cluster_stop(&cluster, n, /* power_loss= */ false);
    (void)cluster_wait_leader(&cluster);
    cluster_start(&cluster, n);
}

/* ---- strongly consistent range reads */

static struct attempt two[2]; /* the transactions that lock X and Y */

/* While the leader queries the status of one transaction, finish the other one, which committed
 * before the range read began. */
static void finish_other(const Tercet__Pb__TxnRequest *about) {
    Tercet__Pb__TxnPart *list;
    size_t other = memcmp(about->txid.data, two[0].txid, TXN_ID_BYTES) == 0;
    Tercet__Pb__TxnRequest req = finish_of(&two[other], &list);
    on_status = NULL;
    (void)send_request(&req);
}

static bool page_sees_what_was_committed(void) {
    Tercet__Pb__RangeRequest req = TERCET__PB__RANGE_REQUEST__INIT;
    cluster_put(&cluster, X, "old");
    cluster_put(&cluster, Y, "old");
    for (int i = 0; i < 2; i++) {
        two[i] = begin_attempt((uint8_t)(i + 1), (uint8_t)(i + 1));
        prepare_write(&two[i], X + i, "new");
    }
    on_status = finish_other;
    req.group_id = GID;
    req.consistent = true;
    uint64_t token = ++cluster.next_token;
    int n = leader_node();
    run_for(TICK_MS);
    store_range_request(cluster.nodes[n].store, token, &req);
    run_for(1000);
    assert_null(on_status);
    const struct reply *r = cluster_peek(&cluster, token);
    assert_non_null(r);
    assert_int_equal(r->err, TC_OK);
    Tercet__Pb__RangeReply *page =
        tercet__pb__range_reply__unpack(NULL, r->payload.len, r->payload.data);
    bool sees = memmem(page->items.data, page->items.len, "new", 3) != NULL;
    tercet__pb__range_reply__free_unpacked(page, NULL);
    return sees;
}

/* ---- the table of rules */

static const struct rule {
    const char *mutant;
    bool (*holds)(void);
    void (*change)(void); /* alternative to `holds`: a change that a read must detect */
} rules[] = {
    {"lock-without-identity", late_lock_is_dropped, NULL},
    {"old-lock-dropped", old_lock_is_resolved, NULL},
    {"decide-with-fenced-token", fenced_attempt_never_commits, NULL},
    {"reject-without-fence", rejected_attempt_never_commits, NULL},
    {"lock-query-without-fence", queried_attempt_never_commits, NULL},
    {"outcome-forgotten-early", outcome_waits_for_locks, NULL},
    {"delete-forgets-outcomes", commit_outlives_its_primary, NULL},
    {"closed-group-decides", closed_group_decides_only_after_reopening, NULL},
    {"token-never-expires", late_decision_is_rejected, NULL},
    {"replayed-outcome-not-fenced", replayed_retry_never_commits, NULL},
    {"txn-reports-uncommitted", rejection_waits_for_its_cause, NULL},
    {"validation-ignores-locks", NULL, lock_x},
    {"validation-ignores-deletes", NULL, delete_x},
    {"validation-trusts-old-leader", NULL, change_leader},
    {"page-waits-for-one-lock", page_sees_what_was_committed, NULL},
    {"unreadable-outcome-is-absent", unreadable_outcome_is_not_denied, NULL},
    {"unreadable-lock-is-resolved", unreadable_lock_is_not_denied, NULL},
    {"serve-with-unreadable-locks", unreadable_locks_hold_for_a_new_leader, NULL},
    {"prepared-growth-not-reserved", growth_is_reserved, NULL},
    {"local-index-ignores-locks", local_index_reads_see_commits, NULL},
    {"violating-item-skips-indexes", violating_item_keeps_other_indexes, NULL},
    {"retry-keeps-old-claim", claim_is_renewed_by_a_retry, NULL},
    {"claim-expires-early", claim_outlasts_the_idempotency_window, NULL},
};

static bool try_rule(const struct rule *rule, const char *mutant) {
    start_cluster(mutant);
    bool holds = rule->holds ? rule->holds() : read_detects_change(rule->change);
    cluster_deinit(&cluster);
    return holds;
}

static void each_rule_holds(void **state) {
    (void)state;
    int broken = 0;
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        if (try_rule(&rules[i], NULL))
            continue;
        print_error("the rule that mutant %s breaks does not hold\n", rules[i].mutant);
        broken++;
    }
    assert_int_equal(broken, 0);
}

static void each_mutant_breaks_its_rule(void **state) {
    (void)state;
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++)
        if (try_rule(&rules[i], rules[i].mutant))
            fail_msg("mutant %s was not caught", rules[i].mutant);
}

/* ---- deletion of outcomes */

static uint64_t count_outcomes(void) {
    return store__find(cluster.nodes[leader_node()].store, GID)->data.aux.count;
}

static void outcomes_of_a_deleted_table_are_removed(void **state) {
    (void)state;
    start_cluster(NULL);
    struct attempt a = begin_attempt(1, 1);
    prepare_write(&a, X, "new");
    assert_true(decide_attempt(&a));
    finish_attempt(&a);
    injected_error = TC_ENOTFOUND;
    run_for(OUTCOME_RETENTION_MS);
    assert_int_equal(count_outcomes(), 1); /* the table may be missing only temporarily */
    run_for(TABLE_DELETED_MS);
    assert_int_equal(count_outcomes(), 0);
    cluster_deinit(&cluster);
}

static void outcome_removal_keeps_up_with_creation(void **state) {
    (void)state;
    start_cluster(NULL);
    for (int i = 0; i < MANY; i++) {
        struct attempt a = begin_attempt((uint8_t)i, (uint8_t)i);
        a.txid[1] = a.token[1] = (uint8_t)(i >> 8);
        assert_true(decide_attempt(&a));
    }
    assert_int_equal(count_outcomes(), MANY);
    for (int i = 0; i < OUTCOME_RETENTION_MS && count_outcomes() == MANY; i += 1000)
        run_for(1000);
    run_for(1000);
    assert_in_range(count_outcomes(), 0, MANY - 500); /* at most 500 are created per second */
    cluster_deinit(&cluster);
}

/* ---- load */

static void transactions_count_as_load(void **state) {
    (void)state;
    start_cluster(NULL);
    /* Looked up once, because the lookup counts as a read. */
    struct store *s = cluster.nodes[leader_node()].store;
    struct attempt a = begin_attempt(1, 1);
    Tercet__Pb__TxnRequest req = step_of(&a, TERCET__PB__TXN_STEP__TXN_READ);
    Tercet__Pb__ItemRequest get = TERCET__PB__ITEM_REQUEST__INIT, *list = &get;
    get.request_id = req.txid;
    get.key = proto_bytes(tc_buf_slice(&keys[X]));
    req.group_id = GID;
    req.actions = &list;
    req.n_actions = 1;
    cluster_put(&cluster, X, "there");
    for (int i = 0; i < 1000; i++) {
        store_txn_request(s, ++cluster.next_token, &req);
        run_for(TICK_MS);
    }
    assert_true(store__load_now(store__find(s, GID)) > 20);
    cluster_deinit(&cluster);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_rule_holds),
        cmocka_unit_test(each_mutant_breaks_its_rule),
        cmocka_unit_test(outcomes_of_a_deleted_table_are_removed),
        cmocka_unit_test(outcome_removal_keeps_up_with_creation),
        cmocka_unit_test(transactions_count_as_load),
        cmocka_unit_test(a_claim_binds_one_request),
        cmocka_unit_test(claims_begin_with_format_level_3),
    };
    for (int i = X; i < KEYS; i++)
        cluster_make_key(&keys[i], i);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
