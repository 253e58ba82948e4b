/* Eventually consistent reads are at most a second old. Each scenario must hold for the real code
 * and fail with its mutant. */
#include "cluster.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "engine/store/group/staleness.h"

enum {
    LEFT = 20,
    RIGHT = 21,
};

static struct cluster *start_cluster(const char *mutant, uint64_t lease_ms) {
    static struct cluster c;
    struct store_options o = store_options_default();
    o.archive_required = false;
    o.segment_bytes = 4 << 20;
    o.wal_max_bytes = 64 << 20;
    o.lease_ms = lease_ms;
    o.readers = 1; /* so that reads can hang */
    tc_mutant = mutant;
    cluster_init(&c, 6, &o);
    cluster_create_group(&c);
    cluster_put(&c, 1, "old");
    return &c;
}

/* The leader of a quiet group is partitioned. The others elect a new leader and overwrite an
 * item. */
static bool cut_off_leader_serves_stale_item(const char *mutant) {
    struct cluster *c = start_cluster(mutant, 1000);
    struct op put = {.op = TERCET__PB__ITEM_OP__ITEM_PUT, .key = 1, .value = "new"};
    struct op read = {.op = TERCET__PB__ITEM_OP__ITEM_GET, .key = 1};
    cluster_run(c, 5000);
    int old = cluster_leader(c);
    assert_int_equal(cluster_do(c, old, &read), TC_OK);
    cluster_run(c, 1000);
    c->nodes[old].cut = true;
    tc_err err = TC_ENOTLEADER;
    for (int tries = 0; tries < 300 && err != TC_OK; tries++) {
        cluster_run(c, 10);
        err = cluster_do(c, (old + 1 + tries % 2) % NODES, &put);
    }
    assert_int_equal(err, TC_OK);
    cluster_run(c, 1050);
    bool stale = cluster_do(c, old, &read) == TC_OK;
    cluster_deinit(c);
    return stale;
}

static void a_leader_without_a_lease_stops_serving_reads(void **state) {
    (void)state;
    assert_false(cut_off_leader_serves_stale_item(NULL));
    assert_true(cut_off_leader_serves_stale_item("expired-leader-serves-reads"));
}

static bool has_child(struct cluster *c, int n) {
    const struct replica *r = store__find(c->nodes[n].store, LEFT);
    return r && r->state == REPLICA_OK;
}

static void split_group(struct cluster *c, int follower) {
    Tercet__Pb__SplitRequest req = TERCET__PB__SPLIT_REQUEST__INIT;
    uint8_t middle[1] = {0x80};
    struct tc_buf out = {0};
    struct store *leader = c->nodes[cluster_leader(c)].store;
    req.group_id = GID;
    req.key = (ProtobufCBinaryData){.len = 1, .data = middle};
    req.left_group_id = LEFT;
    req.right_group_id = RIGHT;
    for (int tries = 0; tries < 1000 && !has_child(c, follower); tries++) {
        TC_IGNORE(store_split(leader, &req, &out));
        cluster_run(c, 5);
    }
    tc_buf_deinit(&out);
    assert_true(has_child(c, follower));
}

/* After a restart, a child's B-tree is at the base of its log. A new leader that knows of no later
 * commit announces that index, and is deposed before its first entry is committed. */
static bool child_without_leader_is_current(const char *mutant) {
    struct cluster *c = start_cluster(mutant, 300);
    int follower = (cluster_leader(c) + 1) % NODES;
    split_group(c, follower);
    for (int n = 0; n < NODES; n++)
        cluster_stop(c, n, /* power_loss= */ true);
    cluster_start(c, follower);
    struct replica *child = store__find(c->nodes[follower].store, LEFT);
    assert_true(child->state == REPLICA_OK && child->status.ballot == 0);
    assert_int_equal(child->data.applied.index, child->desc->base_index);
    store__staleness_heard(child, child->data.applied.index);
    bool current = store__staleness_allows_reads(child);
    cluster_deinit(c);
    return current;
}

static void a_child_without_a_leader_is_not_current(void **state) {
    (void)state;
    assert_false(child_without_leader_is_current(NULL));
    assert_true(child_without_leader_is_current("leaderless-child-serves-reads"));
}

static bool spare_is(struct cluster *c, enum replica_state state) {
    const struct replica *r = store__find(c->nodes[SPARE].store, GID);
    return r && r->state == state;
}

static void run_until_spare_is(struct cluster *c, enum replica_state state) {
    for (int ms = 0; !spare_is(c, state); ms++) {
        assert_true(ms < 60000);
        cluster_run(c, 1);
    }
}

/* A lost member is replaced. The new one follows the log while its snapshot is being written, and
 * then takes a while to apply the entries since that snapshot. */
static bool new_member_serves_stale_item(const char *mutant) {
    struct cluster *c = start_cluster(mutant, 300);
    struct op read = {.op = TERCET__PB__ITEM_OP__ITEM_GET, .key = 1};
    cluster_report_directory(c, 1);
    c->epoch = 0;
    cluster_stop(c, (cluster_leader(c) + 1) % NODES, /* power_loss= */ true);
    run_until_spare_is(c, REPLICA_INSTALLING);
    c->nodes[SPARE].jobs_hang = c->nodes[SPARE].reads_hang = true;
    for (int i = 0; i < 20; i++) {
        cluster_put(c, 1, "new");
        cluster_run(c, 100);
    }
    c->nodes[SPARE].jobs_hang = false;
    run_until_spare_is(c, REPLICA_OK);
    cluster_run(c, 100);
    const struct replica *spare = store__find(c->nodes[SPARE].store, GID);
    assert_true(spare->data.applied.index + 20 <= spare->status.commit);
    const bool stale = store__staleness_allows_reads(spare);
    c->nodes[SPARE].reads_hang = false;
    cluster_run(c, 500);
    assert_int_equal(cluster_do(c, SPARE, &read), TC_OK);
    cluster_deinit(c);
    return stale;
}

static void a_new_member_serves_reads_only_after_catching_up(void **state) {
    (void)state;
    assert_false(new_member_serves_stale_item(NULL));
    assert_true(new_member_serves_stale_item("old-snapshot-serves-reads"));
}

int staleness_tests(void);

int staleness_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_without_a_lease_stops_serving_reads),
        cmocka_unit_test(a_child_without_a_leader_is_not_current),
        cmocka_unit_test(a_new_member_serves_reads_only_after_catching_up),
    };
    return cmocka_run_group_tests_name("staleness", tests, NULL, NULL);
}
