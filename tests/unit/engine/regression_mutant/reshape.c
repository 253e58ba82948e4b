/* Splits and merges that meet transactions and membership changes. */
#include "rules.h"

#include "core/index/index_aux.h"
#include "core/txn/txn.h"
#include "proto/bytes.h"

enum {
    MERGE_MAX_MS = 2000, /* well below the time after which a stalled move is abandoned anyway */
};

static bool has_replicas(struct cluster *c, uint64_t group_id) {
    for (int n = 0; n < NODES; n++)
        if (store__find(c->nodes[n].store, group_id) == NULL)
            return false;
    return true;
}

static void split_group(struct cluster *c) {
    Tercet__Pb__SplitRequest request = TERCET__PB__SPLIT_REQUEST__INIT;
    uint8_t middle = 0x80;
    struct tc_buf reply = {0};
    struct store *leader = leader_replica(c, GID)->store;
    request.group_id = GID;
    request.key = (ProtobufCBinaryData){.len = 1, .data = &middle};
    request.left_group_id = LEFT;
    request.right_group_id = RIGHT;
    for (int i = 0; i < PATIENCE && !has_replicas(c, RIGHT); i++) {
        TC_IGNORE(store_split(leader, &request, &reply));
        cluster_run(c, STEP_MS);
    }
    assert_true(has_replicas(c, RIGHT));
    cluster_run(c, 1000);
    tc_buf_deinit(&reply);
}

/* ---- locks */

/* Prepare a put whose transaction is never decided. */
static void lock_item(struct cluster *c) {
    Tercet__Pb__TxnRequest request = TERCET__PB__TXN_REQUEST__INIT;
    Tercet__Pb__TxnPass fencing_token = TERCET__PB__TXN_PASS__INIT;
    Tercet__Pb__ItemRequest put = TERCET__PB__ITEM_REQUEST__INIT, *actions = &put;
    uint8_t id[TXN_ID_BYTES] = {1};
    put.op = TERCET__PB__ITEM_OP__ITEM_PUT;
    put.request_id = (ProtobufCBinaryData){sizeof id, id};
    put.item = proto_bytes(index_item_of(ITEM("a", "1", "5", "")));
    put.key = proto_bytes(index_key_of(proto_slice(put.item)));
    fencing_token.group_id = GID;
    fencing_token.term = fencing_token.number = 1;
    request.group_id = GID;
    request.step = TERCET__PB__TXN_STEP__TXN_PREPARE;
    request.txid = request.token = request.hash = put.request_id;
    request.home_key = put.key;
    request.pass = &fencing_token;
    request.actions = &actions;
    request.n_actions = 1;
    uint64_t token = ++c->next_token;
    store_txn_request(leader_replica(c, GID)->store, token, &request);
    assert_int_equal(cluster_wait(c, token)->err, TC_OK);
}

static size_t count_locks(const struct replica *r) {
    struct lsm_cursor cursor;
    size_t count = 0;
    lsm_cursor_init(&cursor, r->tree);
    tc_err err = lsm_cursor_seek(&cursor, BTREE_GE, TC_SLICE_EMPTY);
    for (; err == TC_OK; err = lsm_cursor_next(&cursor))
        count += index_key_kind(tc_buf_slice(&cursor.key)) == INDEX_KIND_LOCK;
    assert_int_equal(err, TC_EEND);
    lsm_cursor_deinit(&cursor);
    return count;
}

bool split_keeps_locks(void) {
    struct cluster *c = open_cluster();
    c->format_level = 2; /* transactions need it */
    cluster_report_directory(c, 1);
    lock_item(c);
    assert_int_equal(count_locks(leader_replica(c, GID)), 1);
    split_group(c);
    size_t locks = count_locks(leader_replica(c, LEFT)) + count_locks(leader_replica(c, RIGHT));
    index_teardown(NULL);
    return locks == 1;
}

/* ---- a merge during a move */

static void seal_right_group(struct cluster *c) {
    Tercet__Pb__SealRequest request = TERCET__PB__SEAL_REQUEST__INIT;
    struct tc_buf reply = {0};
    request.group_id = RIGHT;
    request.left_group_id = LEFT;
    request.merged_group_id = MERGED;
    assert_int_equal(store_seal(leader_replica(c, RIGHT)->store, &request, &reply), TC_OK);
    cluster_run(c, 1000);
    tc_buf_deinit(&reply);
}

/* Start to move a follower of the left group to the spare store, and then cut that store off. */
static void start_stalled_move(struct cluster *c, const struct replica *leader) {
    static char addr[] = "node:3", zone[] = "d";
    Tercet__Pb__DirectoryNode spare = TERCET__PB__DIRECTORY_NODE__INIT;
    Tercet__Pb__ChangeReplicaRequest request = TERCET__PB__CHANGE_REPLICA_REQUEST__INIT;
    struct tc_buf reply = {0};
    spare.node = spare.addr = addr;
    spare.zone = zone;
    spare.store_uuid = (ProtobufCBinaryData){STORE_UUID_BYTES, c->nodes[SPARE].uuid};
    request.group_id = LEFT;
    request.remove_replica_id = leader->replica_id % NODES + 1;
    request.add = &spare;
    assert_int_equal(store_change_replica(leader->store, &request, &reply), TC_OK);
    for (int ms = 0; ms < 1000 && store__find(c->nodes[SPARE].store, LEFT) == NULL; ms++)
        cluster_run(c, 1);
    assert_non_null(store__find(c->nodes[SPARE].store, LEFT));
    c->nodes[SPARE].cut = true;
    cluster_run(c, 200);
    tc_buf_deinit(&reply);
}

/* The sealed group is unavailable until the merge is done, so the merge must not wait. */
bool merge_cancels_a_replica_move(void) {
    Tercet__Pb__MergeRequest request = TERCET__PB__MERGE_REQUEST__INIT;
    struct tc_buf reply = {0};
    struct cluster *c = open_cluster();
    cluster_report_directory(c, 1);
    split_group(c);
    seal_right_group(c);
    struct store *leader = leader_replica(c, LEFT)->store;
    start_stalled_move(c, store__find(leader, LEFT));
    request.group_id = LEFT;
    request.right_group_id = RIGHT;
    request.merged_group_id = MERGED;
    for (int ms = 0; ms < MERGE_MAX_MS && !has_replicas(c, MERGED); ms += STEP_MS) {
        TC_IGNORE(store_merge(leader, &request, &reply));
        cluster_run(c, STEP_MS);
    }
    bool merged = has_replicas(c, MERGED);
    tc_buf_deinit(&reply);
    index_teardown(NULL);
    return merged;
}
