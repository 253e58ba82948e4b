/* Small files are saved on other threads, and nothing depends on one before it is durable. */
#include "cluster.h"

#include "engine/store/rollback/history.h"
#include "engine/store/rollback/rollback.h"
#include "engine/store/store_private.h"

enum {
    OTHER = 30,
    LEFT = 20,
    RIGHT = 21,
};

static struct cluster cluster;

static int setup(void **state) {
    struct store_options o = store_options_default();
    o.segment_bytes = 4u << 20;
    o.wal_max_bytes = 64u << 20;
    o.checkpoint_ms = o.lease_ms = 300;
    o.archive_required = false;
    cluster_init(&cluster, 17, &o);
    cluster_create_group(&cluster);
    cluster_put(&cluster, 1, "x");
    cluster_run(&cluster, 100);
    *state = &cluster;
    return 0;
}

static int teardown(void **state) {
    cluster_deinit(*state);
    return 0;
}

static uint64_t blocking_syncs(const struct node *n) {
    return sim_fs_counters(n->fs)->syncs - n->background_syncs;
}

/* Request a replica of the group OTHER, with the members of GID. Returns the token. */
static uint64_t create_other(struct node *n) {
    Tercet__Pb__CreateReplicaRequest req = *store__find(n->store, GID)->desc;
    Tercet__Pb__Partition partition = *req.partition;
    partition.group_id = OTHER;
    req.partition = &partition;
    store_create_replica_async(n->store, ++n->cluster->next_token, &req);
    return n->cluster->next_token;
}

static uint64_t delete_other(struct node *n) {
    Tercet__Pb__DeleteReplicaRequest req = TERCET__PB__DELETE_REPLICA_REQUEST__INIT;
    req.group_id = OTHER;
    store_delete_request_async(n->store, ++n->cluster->next_token, &req);
    return n->cluster->next_token;
}

static uint64_t set_directory(struct node *n, uint64_t version) {
    Tercet__Pb__Directory d = TERCET__PB__DIRECTORY__INIT;
    d.version = version;
    store_set_directory_async(n->store, ++n->cluster->next_token, &d);
    return n->cluster->next_token;
}

static void restart(struct cluster *c, int node) {
    cluster_stop(c, node, /* power_loss= */ true);
    cluster_start(c, node);
}

static void a_store_serves_while_control_requests_wait_for_the_disk(void **state) {
    struct cluster *c = *state;
    int leader = cluster_wait_leader(c);
    struct node *n = &c->nodes[leader];
    uint64_t syncs = blocking_syncs(n), tokens[5];
    n->saves_hang = true;
    tokens[0] = create_other(n);
    tokens[1] = create_other(n); /* a retry */
    tokens[2] = delete_other(n);
    tokens[3] = set_directory(n, 5);
    tokens[4] = set_directory(n, 6);
    cluster_run(c, 2000);
    cluster_put(c, 2, "y");
    assert_int_equal(cluster_leader(c), leader);
    assert_null(store__find(n->store, OTHER));
    for (size_t i = 0; i < 5; i++)
        assert_null(cluster_peek(c, tokens[i]));
    n->saves_hang = false;
    for (size_t i = 0; i < 5; i++)
        assert_int_equal(cluster_wait(c, tokens[i])->err, TC_OK);
    assert_int_equal(blocking_syncs(n), syncs);
    restart(c, leader);
    assert_null(store__find(n->store, OTHER));
    assert_int_equal(cluster_wait(c, create_other(n))->err, TC_EEXISTS);
    assert_int_equal(cluster_wait(c, set_directory(n, 5))->err, TC_ESTALE);
}

static void waiting_control_requests_are_limited(void **state) {
    struct cluster *c = *state;
    struct node *n = &c->nodes[0];
    n->saves_hang = true;
    for (int i = 0; i < STORE_CONTROLS_MAX; i++)
        (void)create_other(n);
    assert_int_equal(cluster_wait(c, create_other(n))->err, TC_EBUSY);
}

static void a_crash_at_any_point_of_a_creation_leaves_all_or_nothing(void **state) {
    struct cluster *c = *state;
    struct node *n = &c->nodes[0];
    uint64_t steps = 0;
    for (; store__find(n->store, OTHER) == NULL; steps++) {
        (void)create_other(n);
        sim_fs_crash_after(n->fs, steps);
        for (struct store_job *j; (j = store_save_take(n->store)) != NULL;
             store_job_done(n->store, j))
            store_job_run(j);
        restart(c, 0);
        assert_true(steps < 100);
    }
    assert_true(steps > 3);
    assert_int_equal(store__find(n->store, OTHER)->state, REPLICA_OK);
}

static void a_replica_that_is_being_created_is_fenced_with_the_others(void **state) {
    struct cluster *c = *state;
    struct node *n = &c->nodes[0];
    uint64_t token = create_other(n);
    struct history newer = *store__rollback_history(n->store);
    newer.boot++;
    store__rollback_check(n->store, &newer);
    assert_int_equal(cluster_wait(c, token)->err, TC_EEXISTS);
    assert_int_equal(store__find(n->store, OTHER)->fence, FENCE_ROLLED_BACK);
    restart(c, 0);
    assert_int_equal(store__find(n->store, OTHER)->fence, FENCE_ROLLED_BACK);
}

static void a_member_change_is_applied_after_its_descriptor_is_saved(void **state) {
    struct cluster *c = *state;
    int leader = cluster_wait_leader(c);
    struct node *slow = &c->nodes[(leader + 1) % NODES];
    const struct replica *r = store__find(slow->store, GID);
    cluster_report_directory(c, 1);
    uint64_t syncs = blocking_syncs(slow);
    slow->saves_hang = true;
    cluster_stop(c, (leader + 2) % NODES, /* power_loss= */ true);
    cluster_run(c, 8000);
    uint64_t epoch = store__find(c->nodes[leader].store, GID)->desc->partition->epoch;
    assert_true(epoch > 1);
    assert_int_equal(r->desc->partition->epoch, 1);
    assert_true(r->data.applied.index < r->group.committed);
    slow->saves_hang = false;
    cluster_run(c, 100);
    assert_int_equal(r->desc->partition->epoch, epoch);
    assert_int_equal(r->data.applied.index, r->group.committed);
    assert_int_equal(blocking_syncs(slow), syncs);
}

static uint32_t reported_leader(struct node *n) {
    struct tc_buf out = {0};
    assert_int_equal(store_get_partition(n->store, GID, &out), TC_OK);
    Tercet__Pb__Partition *p = tercet__pb__partition__unpack(NULL, out.len, out.data);
    uint32_t leader = p->leader_replica_id;
    tercet__pb__partition__free_unpacked(p, NULL);
    tc_buf_deinit(&out);
    return leader;
}

/* A learner deletes itself if a response names a leader and does not list the learner. */
static void a_leader_does_not_confirm_outdated_members(void **state) {
    struct cluster *c = *state;
    int leader = cluster_wait_leader(c);
    struct node *n = &c->nodes[leader];
    const struct replica *r = store__find(n->store, GID);
    cluster_report_directory(c, 1);
    n->saves_hang = true;
    c->nodes[leader].store->replicas[0]->drain.disk_stay_ns = UINT64_MAX; /* keep leading */
    cluster_stop(c, (leader + 1) % NODES, /* power_loss= */ true);
    cluster_run(c, 8000);
    const struct replica *added = store__find(c->nodes[SPARE].store, GID);
    assert_true(quorum_may_vote(paxos_config(r->paxos), added->replica_id));
    assert_int_equal(r->desc->partition->epoch, 1);
    assert_int_equal(reported_leader(n), 0);
    n->saves_hang = false;
    cluster_run(c, 3000);
    assert_int_equal(reported_leader(n), r->replica_id);
}

static void a_schema_is_not_proposed_again_while_it_is_saved(void **state) {
    struct cluster *c = *state;
    int leader = cluster_wait_leader(c);
    c->nodes[leader].saves_hang = true;
    c->nodes[leader].store->replicas[0]->drain.disk_stay_ns = UINT64_MAX; /* keep leading */
    for (int i = 0; i < 10; i++) {
        assert_int_equal(cluster_enable_ttl(c, leader, GID), TC_EBUSY);
        cluster_run(c, 100);
    }
    c->nodes[leader].saves_hang = false;
    cluster_run(c, 100);
    assert_int_equal(cluster_enable_ttl(c, leader, GID), TC_OK);
    assert_int_equal(store__find(c->nodes[leader].store, GID)->desc->partition->epoch, 2);
}

static void a_leader_whose_save_hangs_hands_over(void **state) {
    struct cluster *c = *state;
    int leader = cluster_wait_leader(c);
    cluster_report_directory(c, 1);
    c->nodes[leader].saves_hang = true;
    cluster_stop(c, (leader + 2) % NODES, /* power_loss= */ true);
    cluster_run(c, 8000);
    assert_int_not_equal(c->nodes[leader].store->replicas[0]->status.role, PAXOS_LEADER);
    c->epoch = 0; /* the members have changed */
    cluster_put(c, 2, "y");
}

/* Otherwise a crash in between would leave a replica that never applies the CONF entries. */
static void a_snapshot_is_installed_after_its_members_are_saved(void **state) {
    struct cluster *c = *state;
    int leader = cluster_wait_leader(c);
    struct node *slow = &c->nodes[(leader + 1) % NODES];
    cluster_report_directory(c, 1);
    slow->saves_hang = true;
    slow->store->replicas[0]->data.descriptor.retry_ns = UINT64_MAX; /* as on a full disk */
    cluster_stop(c, (leader + 2) % NODES, /* power_loss= */ true);
    cluster_run(c, 8000);
    assert_int_equal(store_reinstall(slow->store, GID), TC_OK);
    slow->store->replicas[0]->data.descriptor.retry_ns = 0;
    cluster_run(c, 3000);
    assert_int_equal(slow->store->replicas[0]->state, REPLICA_INSTALLING);
    restart(c, (leader + 1) % NODES);
    slow->saves_hang = false;
    cluster_run(c, 8000);
    assert_int_equal(slow->store->replicas[0]->desc->config_version,
                     c->nodes[leader].store->replicas[0]->desc->config_version);
}

static void children_run_after_their_descriptors_are_saved(void **state) {
    struct cluster *c = *state;
    int leader = cluster_wait_leader(c);
    struct node *slow = &c->nodes[(leader + 1) % NODES];
    uint64_t syncs = blocking_syncs(slow);
    uint8_t middle = 0x80;
    struct tc_buf reply = {0};
    Tercet__Pb__SplitRequest split = TERCET__PB__SPLIT_REQUEST__INIT;
    split.group_id = GID;
    split.key = (ProtobufCBinaryData){.len = 1, .data = &middle};
    split.left_group_id = LEFT;
    split.right_group_id = RIGHT;
    slow->saves_hang = true;
    for (int i = 0; i < 40; i++) {
        TC_IGNORE(store_split(c->nodes[leader].store, &split, &reply)); /* repeated until done */
        cluster_run(c, 100);
    }
    assert_non_null(store__find(c->nodes[leader].store, LEFT));
    assert_int_equal(slow->store->replica_count, 1);
    slow->saves_hang = false;
    cluster_run(c, 2000);
    assert_int_equal(store__find(slow->store, LEFT)->state, REPLICA_OK);
    assert_int_equal(store__find(slow->store, RIGHT)->state, REPLICA_OK);
    assert_int_equal(blocking_syncs(slow), syncs);
    tc_buf_deinit(&reply);
}

int save_tests(void);

int save_tests(void) {
#define T(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(a_store_serves_while_control_requests_wait_for_the_disk),
        T(waiting_control_requests_are_limited),
        T(a_crash_at_any_point_of_a_creation_leaves_all_or_nothing),
        T(a_replica_that_is_being_created_is_fenced_with_the_others),
        T(a_member_change_is_applied_after_its_descriptor_is_saved),
        T(a_leader_does_not_confirm_outdated_members),
        T(a_schema_is_not_proposed_again_while_it_is_saved),
        T(a_leader_whose_save_hangs_hands_over),
        T(a_snapshot_is_installed_after_its_members_are_saved),
        T(children_run_after_their_descriptors_are_saved),
    };
    return cmocka_run_group_tests_name("saves", tests, NULL, NULL);
}
