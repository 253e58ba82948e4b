/* The primary partition's table is deleted while a transaction has a lock in another table. */
#include "coordinator.h"

#include "core/index/final.h"
#include "core/txn/recovery.h"

enum {
    OTHER_TABLE = 999,
    LOCK_ABANDONED_MS =
        (TXN_RECOVERY_MISSING_MAX + 5) * (TXN_RECOVERY_RETRY_MS + TXN_RECOVERY_TICK_MS),
};

static void set_schema(uint64_t version) {
    const struct index_schema schema = {.version = version,
                                        .kind = INDEX_TABLE,
                                        .hash = {.name = TC_SLICE_LIT("pk"), .type = ITEM_S}};
    uint64_t got = 0;
    cluster.epoch = 0; /* match any epoch, because schema changes raise it */
    for (int i = 0; i < PATIENCE && got != version; i++) {
        (void)index_set_schema(&cluster, leader_node(), GID, &schema, &got);
        run_for(TICK_MS);
    }
    assert_int_equal(got, version);
}

static struct attempt lock_in_other_table(uint8_t id, int key) {
    struct attempt a = begin_attempt(id, id);
    prepare_write(&a, key, "new");
    a.lock.table_id = OTHER_TABLE;
    return a;
}

static void restart_leader(void) {
    int n = leader_node();
    cluster_stop(&cluster, n, /* power_loss= */ false);
    (void)cluster_wait_leader(&cluster);
    cluster_start(&cluster, n);
}

static bool leader_allows_deletion(void) {
    struct tc_buf out = {0};
    store_node_info(cluster.nodes[leader_node()].store, /* known_digest= */ 0, &out);
    Tercet__Pb__NodeInfoReply *m = tercet__pb__node_info_reply__unpack(NULL, out.len, out.data);
    assert_int_equal(m->n_replicas, 1);
    const Tercet__Pb__ReplicaInfo *r = m->replicas[0];
    for (size_t i = 0; i < r->n_txn_unfinished_tables; i++)
        assert_int_equal(r->txn_unfinished_tables[i], OTHER_TABLE);
    bool allows = !r->txn_scanning && r->n_txn_unfinished_tables == 0;
    tercet__pb__node_info_reply__free_unpacked(m, NULL);
    tc_buf_deinit(&out);
    return allows;
}

/* The coordinator dies before FINISH, and the participant is unavailable at first. */
bool commit_outlives_its_primary(void) {
    struct attempt a = lock_in_other_table(1, X);
    assert_true(decide_attempt(&a));
    injected_error = TC_EUNAVAILABLE;
    set_schema(index_final_version(0));
    restart_leader();
    for (int i = 0; !leader_allows_deletion(); i++) {
        assert_true(i < PATIENCE);
        injected_error = i < 50 ? TC_EUNAVAILABLE : TC_OK;
        run_for(TICK_MS);
    }
    injected_error = TC_ENOTFOUND;
    run_for(LOCK_ABANDONED_MS);
    return item_has_value(X, "new");
}

bool closed_group_decides_only_after_reopening(void) {
    const struct attempt prepared = lock_in_other_table(1, X);
    set_schema(index_final_version(0));
    restart_leader();
    struct attempt a = begin_attempt(1, 1); /* with a token of the new leader */
    a.lock = prepared.lock;
    Tercet__Pb__TxnRequest decide = step_of(&a, TERCET__PB__TXN_STEP__TXN_DECIDE);
    Tercet__Pb__TxnPart *part = &a.lock;
    decide.parts = &part;
    decide.n_parts = 1;
    if (wait_for(send_request(&decide))->err != TC_EEND)
        return false;
    set_schema(index_final_version(0) + 1);
    struct attempt b = lock_in_other_table(2, Y);
    assert_true(decide_attempt(&b));
    injected_error = TC_EUNAVAILABLE;
    set_schema(index_final_version(index_final_version(0) + 1));
    return !leader_allows_deletion();
}
