/* Membership changes: learners, replacements, moves, and the requests that must be rejected. */
#include "cluster.h"

#include "core/quorum/quorum.h"
#include "env/fs.h"

#include <stdio.h>
#include <stdlib.h>

static struct store_options test_options(void) {
    struct store_options o = store_options_default();
    o.segment_bytes = 4u << 20;
    o.wal_max_bytes = 64u << 20;
    o.checkpoint_ms = 300;
    o.lease_ms = 300;
    o.archive_required = false;
    o.learner_orphan_ms = 4000;
    return o;
}

static struct cluster cluster;

static int setup(void **state) {
    struct store_options o = test_options();
    cluster_init(&cluster, 11, &o);
    *state = &cluster;
    return 0;
}

static int teardown(void **state) {
    cluster_deinit(*state);
    return 0;
}

/* ---- learners */

struct learner {
    Tercet__Pb__CreateReplicaRequest req;
    Tercet__Pb__Partition partition;
    Tercet__Pb__Member member;
    Tercet__Pb__Member *members[1];
    struct tc_buf config;
    uint8_t uuid[STORE_UUID_BYTES];
    char addr[16];
    char table[8];
};

static void learner_init(struct learner *l, const uint8_t *spare_uuid) {
    struct quorum_config c = {.version = 3, .sets[0] = {.count = 1}};
    memset(l, 0, sizeof *l);
    memset(l->uuid, 9, sizeof l->uuid);
    snprintf(l->addr, sizeof l->addr, "node:0");
    snprintf(l->table, sizeof l->table, "things");
    tercet__pb__member__init(&l->member);
    l->member.replica_id = 1;
    l->member.addr = l->member.node = l->addr;
    l->member.store_uuid = (ProtobufCBinaryData){.len = sizeof l->uuid, .data = l->uuid};
    l->members[0] = &l->member;
    tercet__pb__partition__init(&l->partition);
    l->partition.group_id = GID;
    l->partition.epoch = 3;
    l->partition.members = l->members;
    l->partition.n_members = 1;
    c.sets[0].members[0] = (struct quorum_member){.replica_id = 1, .role = QUORUM_STORAGE};
    memcpy(c.sets[0].members[0].store, l->uuid, sizeof l->uuid);
    quorum_encode(&c, &l->config);
    tercet__pb__create_replica_request__init(&l->req);
    l->req.partition = &l->partition;
    l->req.table_name = l->table;
    l->req.replica_id = 40;
    l->req.learner = true;
    l->req.store_uuid =
        (ProtobufCBinaryData){.len = STORE_UUID_BYTES, .data = (uint8_t *)(uintptr_t)spare_uuid};
    l->req.base_index = 500;
    l->req.base_ballot = 77;
    l->req.base_chain = 99;
    l->req.archived = 510;
    l->req.base_config = (ProtobufCBinaryData){.len = l->config.len, .data = l->config.data};
}

static void expect_state(struct cluster *c, int n, const char *state, uint64_t base) {
    Tercet__Pb__NodeInfoReply *info = cluster_info(c, n);
    assert_int_equal(info->n_replicas, 1);
    assert_string_equal(info->replicas[0]->state, state);
    assert_int_equal(info->replicas[0]->base_index, base);
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
}

static void an_invalid_learner_is_rejected(void **state) {
    struct cluster *c = *state;
    struct store *s = c->nodes[SPARE].store;
    struct learner l;
    learner_init(&l, c->nodes[0].uuid); /* addressed to another store */
    assert_int_equal(store_create_replica(s, &l.req), TC_EINVAL);
    tc_buf_deinit(&l.config);
    learner_init(&l, c->nodes[SPARE].uuid);
    l.req.replica_id = 1; /* already used by a member */
    assert_int_equal(store_create_replica(s, &l.req), TC_EINVAL);
    l.req.replica_id = QUORUM_RID_MAX;
    assert_int_equal(store_create_replica(s, &l.req), TC_EINVAL);
    l.req.replica_id = 40;
    l.req.archived = 499; /* its log would start after the archive's end */
    assert_int_equal(store_create_replica(s, &l.req), TC_EINVAL);
    l.req.archived = 510;
    l.req.base_config.len--;
    assert_int_equal(store_create_replica(s, &l.req), TC_EINVAL);
    l.req.base_config.len++;
    l.req.partition = NULL;
    assert_int_equal(store_create_replica(s, &l.req), TC_EINVAL);
    tc_buf_deinit(&l.config);
}

/* A store without groups writes nothing else, so this error is its only sign of a bad disk. */
static void a_write_error_on_a_new_replica_fails_the_store(void **state) {
    struct cluster *c = *state;
    struct node *n = &c->nodes[SPARE];
    struct sim_fault fault = {.kind = SIM_WRITE_ERROR, .path_part = ".desc"};
    struct learner l;
    learner_init(&l, n->uuid);
    assert_int_equal(sim_fs_fault(n->fs, &fault), TC_OK);
    assert_int_equal(store_create_replica(n->store, &l.req), TC_EIO);
    assert_true(store_failed(n->store));
    sim_fs_heal(n->fs);
    cluster_stop(c, SPARE, /* power_loss= */ false);
    cluster_start(c, SPARE);
    assert_int_equal(store_disk(n->store).errors, 1);
    assert_int_equal(store_create_replica(n->store, &l.req), TC_OK);
    tc_buf_deinit(&l.config);
}

static void a_learner_is_durable_and_its_id_is_never_reused(void **state) {
    struct cluster *c = *state;
    struct learner l;
    Tercet__Pb__DeleteReplicaRequest del = TERCET__PB__DELETE_REPLICA_REQUEST__INIT;
    learner_init(&l, c->nodes[SPARE].uuid);
    assert_int_equal(store_create_replica(c->nodes[SPARE].store, &l.req), TC_OK);
    assert_int_equal(store_create_replica(c->nodes[SPARE].store, &l.req), TC_OK); /* a retry */
    l.req.replica_id = 41;
    assert_int_equal(store_create_replica(c->nodes[SPARE].store, &l.req), TC_EEXISTS);
    cluster_stop(c, SPARE, /* power_loss= */ true);
    cluster_start(c, SPARE);
    expect_state(c, SPARE, "log", 500);
    del.group_id = GID;
    del.replica_id = 41;
    assert_int_equal(store_delete_request(c->nodes[SPARE].store, &del), TC_ESTALE);
    del.replica_id = 40;
    del.store_uuid = (ProtobufCBinaryData){.len = STORE_UUID_BYTES, .data = c->nodes[0].uuid};
    assert_int_equal(store_delete_request(c->nodes[SPARE].store, &del), TC_ESTALE);
    del.store_uuid.data = c->nodes[SPARE].uuid;
    assert_int_equal(store_delete_request(c->nodes[SPARE].store, &del), TC_OK);
    l.req.replica_id = 40;
    assert_int_equal(store_create_replica(c->nodes[SPARE].store, &l.req), TC_EEXISTS);
    l.req.replica_id = 41;
    assert_int_equal(store_create_replica(c->nodes[SPARE].store, &l.req), TC_OK);
    tc_buf_deinit(&l.config);
}

/* A learner is not deleted just because it hears nothing: a change in some log may still need it.
 * It is deleted when a leader confirms that it is not a member. */
static void a_learner_unknown_to_the_leader_is_deleted(void **state) {
    struct cluster *c = *state;
    struct learner l;
    size_t led = 0, all = 0;
    learner_init(&l, c->nodes[SPARE].uuid);
    l.partition.epoch = 1;
    assert_int_equal(store_create_replica(c->nodes[SPARE].store, &l.req), TC_OK);
    cluster_report_directory(c, 1);
    cluster_run(c, 9000);
    expect_state(c, SPARE, "log", 500);
    cluster_create_group(c);
    cluster_run(c, 9000);
    store_replica_counts(c->nodes[SPARE].store, &led, &all);
    assert_int_equal(all, 0);
    tc_buf_deinit(&l.config);
}

/* ---- changes */

static Tercet__Pb__ReplicaInfo *info_of(Tercet__Pb__NodeInfoReply *info) {
    assert_int_equal(info->n_replicas, 1);
    return info->replicas[0];
}

static Tercet__Pb__DirectoryNode spare_node(struct cluster *c) {
    static char addr[] = "node:3", zone[] = "d";
    Tercet__Pb__DirectoryNode n = TERCET__PB__DIRECTORY_NODE__INIT;
    n.node = n.addr = addr;
    n.zone = zone;
    n.store_uuid = (ProtobufCBinaryData){.len = STORE_UUID_BYTES, .data = c->nodes[SPARE].uuid};
    return n;
}

static tc_err change_replica(struct cluster *c, int n, uint64_t group_id,
                             uint32_t remove_replica_id, Tercet__Pb__DirectoryNode *add,
                             Tercet__Pb__ChangeReplicaReply **ret) {
    Tercet__Pb__ChangeReplicaRequest req = TERCET__PB__CHANGE_REPLICA_REQUEST__INIT;
    struct tc_buf out = {0};
    req.group_id = group_id;
    req.remove_replica_id = remove_replica_id;
    req.add = add;
    tc_err err = store_change_replica(c->nodes[n].store, &req, &out);
    if (ret)
        *ret = tercet__pb__change_replica_reply__unpack(NULL, out.len, out.data);
    tc_buf_deinit(&out);
    return err;
}

static void invalid_changes_are_rejected(void **state) {
    struct cluster *c = *state;
    Tercet__Pb__ChangeReplicaReply *reply = NULL;
    cluster_create_group(c);
    int leader = cluster_wait_leader(c), other = (leader + 1) % NODES;
    Tercet__Pb__DirectoryNode spare = spare_node(c), bad = spare;
    cluster_report_directory(c, 1);
    assert_int_equal(change_replica(c, leader, GID, 1, NULL, NULL), TC_EINVAL);
    bad.store_uuid.len = 3;
    assert_int_equal(change_replica(c, leader, GID, 1, &bad, NULL), TC_EINVAL);
    assert_int_equal(change_replica(c, leader, 12345, 1, &spare, NULL), TC_ENOTFOUND);
    assert_int_equal(change_replica(c, leader, GID, 9, &spare, NULL), TC_ENOTFOUND);
    assert_int_equal(change_replica(c, other, GID, 1, &spare, &reply), TC_ENOTLEADER);
    assert_non_null(reply->moved);
    assert_int_equal(reply->moved->leader_replica_id, leader + 1);
    tercet__pb__change_replica_reply__free_unpacked(reply, NULL);
    /* Only one change runs at a time. A retry returns its progress, and a different change must
     * wait. */
    assert_int_equal(change_replica(c, leader, GID, (uint32_t)other + 1, &spare, &reply), TC_OK);
    assert_int_equal(reply->state, TERCET__PB__CHANGE_STATE__CHANGE_LEARNING);
    tercet__pb__change_replica_reply__free_unpacked(reply, NULL);
    assert_int_equal(change_replica(c, leader, GID, (uint32_t)other + 1, &spare, NULL), TC_OK);
    uint8_t uuid[STORE_UUID_BYTES] = {1};
    bad = spare;
    bad.store_uuid.data = uuid;
    assert_int_equal(change_replica(c, leader, GID, (uint32_t)leader + 1, &bad, NULL), TC_EBUSY);
}

static void invalid_heals_and_transfers_are_rejected(void **state) {
    struct cluster *c = *state;
    Tercet__Pb__HealReplicaRequest heal = TERCET__PB__HEAL_REPLICA_REQUEST__INIT;
    Tercet__Pb__TransferRequest transfer = TERCET__PB__TRANSFER_REQUEST__INIT;
    struct tc_buf out = {0};
    cluster_create_group(c);
    int leader = cluster_wait_leader(c), other = (leader + 1) % NODES;
    heal.group_id = transfer.group_id = GID;
    heal.replica_id = transfer.replica_id = 9;
    assert_int_equal(store_heal_replica(c->nodes[leader].store, &heal, &out), TC_ENOTFOUND);
    assert_int_equal(store_transfer(c->nodes[leader].store, &transfer, &out), TC_EINVAL);
    assert_int_equal(out.len, 0);
    heal.replica_id = transfer.replica_id = (uint32_t)leader + 1;
    assert_int_equal(store_transfer(c->nodes[leader].store, &transfer, &out), TC_EINVAL);
    assert_int_equal(store_transfer(c->nodes[other].store, &transfer, &out), TC_ENOTLEADER);
    assert_int_equal(store_heal_replica(c->nodes[other].store, &heal, &out), TC_ENOTLEADER);
    tc_buf_clear(&out);
    /* The replica needs no healing. */
    assert_int_equal(store_heal_replica(c->nodes[leader].store, &heal, &out), TC_OK);
    heal.group_id = transfer.group_id = 12345;
    assert_int_equal(store_heal_replica(c->nodes[leader].store, &heal, &out), TC_ENOTFOUND);
    assert_int_equal(store_transfer(c->nodes[leader].store, &transfer, &out), TC_ENOTFOUND);
    tc_buf_deinit(&out);
}

static void leadership_moves_to_the_requested_replica(void **state) {
    struct cluster *c = *state;
    Tercet__Pb__TransferRequest transfer = TERCET__PB__TRANSFER_REQUEST__INIT;
    struct tc_buf out = {0};
    cluster_create_group(c);
    int leader = cluster_wait_leader(c), other = (leader + 2) % NODES;
    cluster_put(c, 1, "x");
    transfer.group_id = GID;
    transfer.replica_id = (uint32_t)other + 1;
    assert_int_equal(store_transfer(c->nodes[leader].store, &transfer, &out), TC_OK);
    cluster_run(c, 50); /* a transfer does not wait for the lease to expire */
    size_t led = 0, all = 0;
    store_replica_counts(c->nodes[other].store, &led, &all);
    assert_int_equal(led, 1);
    tc_buf_deinit(&out);
}

/* Return the role of the spare store in the leader's partition, or -1 if it is not a member. */
static int spare_role(struct cluster *c, int leader) {
    Tercet__Pb__NodeInfoReply *info = cluster_info(c, leader);
    const Tercet__Pb__Partition *p = info_of(info)->partition;
    int role = -1;
    for (size_t i = 0; i < p->n_members; i++)
        if (memcmp(p->members[i]->store_uuid.data, c->nodes[SPARE].uuid, STORE_UUID_BYTES) == 0)
            role = (int)p->members[i]->role;
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return role;
}

static uint64_t run_until_role(struct cluster *c, int leader, int role, uint64_t ms_max) {
    uint64_t ms = 0;
    for (; spare_role(c, leader) != role && ms < ms_max; ms += 10)
        cluster_run(c, 10);
    assert_int_equal(spare_role(c, leader), role);
    return ms;
}

static void a_lost_member_is_replaced_and_healed(void **state) {
    struct cluster *c = *state;
    cluster_create_group(c);
    int leader = cluster_wait_leader(c), lost = (leader + 1) % NODES;
    for (int i = 0; i < 200; i++)
        cluster_put(c, i, "before");
    cluster_report_directory(c, 1);
    c->epoch = 0;
    cluster_stop(c, lost, /* power_loss= */ true);
    uint64_t ms = run_until_role(c, leader, 1, 5000);
    assert_true(ms >= c->options.dead_ms);
    cluster_put(c, 5, "between");
    run_until_role(c, leader, 0, 5000);
    assert_string_equal(cluster_get(c, 5), "between");
    assert_string_equal(cluster_get(c, 6), "before");
    Tercet__Pb__NodeInfoReply *info = cluster_info(c, leader);
    const Tercet__Pb__Partition *p = info_of(info)->partition;
    assert_int_equal(p->n_members, NODES);
    assert_true(p->epoch > 1); /* routers with an older epoch are redirected */
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    cluster_start(c, lost); /* it learns that it was removed */
    cluster_run(c, 8000);
    size_t led = 0, all = 0;
    store_replica_counts(c->nodes[lost].store, &led, &all);
    assert_int_equal(all, 0);
}

static void a_member_that_returns_in_time_is_not_replaced(void **state) {
    struct cluster *c = *state;
    cluster_create_group(c);
    int leader = cluster_wait_leader(c), slow = (leader + 1) % NODES;
    cluster_report_directory(c, 1);
    cluster_stop(c, slow, /* power_loss= */ false);
    cluster_run(c, c->options.dead_ms - 600);
    cluster_start(c, slow);
    cluster_run(c, 3000);
    assert_int_equal(spare_role(c, cluster_wait_leader(c)), -1);
    size_t led = 0, all = 0;
    store_replica_counts(c->nodes[SPARE].store, &led, &all);
    assert_int_equal(all, 0);
}

static void no_member_is_replaced_without_a_directory(void **state) {
    struct cluster *c = *state;
    cluster_create_group(c);
    int leader = cluster_wait_leader(c);
    cluster_stop(c, (leader + 1) % NODES, /* power_loss= */ false);
    cluster_run(c, 6000);
    assert_int_equal(spare_role(c, leader), -1);
    struct store_heal_counts counts;
    store_heal_counts(c->nodes[leader].store, &counts);
    assert_int_equal(counts.short_groups, 1);
    assert_int_equal(counts.running, 0);
}

/* The other replicas trim their logs while a log replica is down. Its log restarts at the leader's
 * base, and it is healed from there. */
static void a_lagging_log_replica_restarts_its_log(void **state) {
    struct cluster *c = *state;
    c->options.dead_ms = 0;
    for (int i = 0; i < ALL_NODES; i++) {
        cluster_stop(c, i, /* power_loss= */ false);
        cluster_start(c, i);
    }
    cluster_create_group(c);
    int leader = cluster_wait_leader(c);
    Tercet__Pb__DirectoryNode spare = spare_node(c);
    cluster_report_directory(c, 1);
    c->epoch = 0;
    cluster_put(c, 1, "x");
    assert_int_equal(
        change_replica(c, leader, GID, (uint32_t)((leader + 1) % NODES) + 1, &spare, NULL), TC_OK);
    run_until_role(c, leader, 1, 3000);
    cluster_stop(c, SPARE, /* power_loss= */ true);
    for (int i = 0; i < 400; i++)
        cluster_put(c, i, "while it is away");
    cluster_run(c, 33000); /* request ids expire, and the log is trimmed */
    for (int i = 0; i < 20; i++)
        cluster_put(c, i, "after");
    cluster_run(c, 1000);
    Tercet__Pb__NodeInfoReply *info = cluster_info(c, leader);
    uint64_t base = info_of(info)->base_index;
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    assert_true(base > 300);
    cluster_start(c, SPARE);
    run_until_role(c, leader, 0, 9000);
    info = cluster_info(c, SPARE);
    assert_true(info_of(info)->base_index >= base);
    assert_int_equal(info_of(info)->item_count, 400);
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    assert_string_equal(cluster_get(c, 5), "after");
}

/* The new replica's log starts after the leader's checkpoint. An idle group must take a new
 * checkpoint for it immediately instead of waiting until one is due by age. */
static void an_idle_group_moves_without_delay(void **state) {
    struct cluster *c = *state;
    cluster_create_group(c);
    (void)cluster_wait_leader(c);
    for (int i = 0; i < 50; i++)
        cluster_put(c, i, "in the checkpoint");
    cluster_run(c, 1000);
    c->options.checkpoint_ms = 3600 * 1000;
    for (int i = 0; i < ALL_NODES; i++) {
        cluster_stop(c, i, /* power_loss= */ false);
        cluster_start(c, i);
    }
    cluster_put(c, 1, "beyond it");
    cluster_run(c, 33000); /* request ids expire */
    int leader = cluster_wait_leader(c);
    Tercet__Pb__DirectoryNode spare = spare_node(c);
    cluster_report_directory(c, 1);
    c->epoch = 0;
    assert_int_equal(
        change_replica(c, leader, GID, (uint32_t)((leader + 1) % NODES) + 1, &spare, NULL), TC_OK);
    run_until_role(c, leader, 1, 3000);
    run_until_role(c, leader, 0, 3000);
    assert_string_equal(cluster_get(c, 1), "beyond it");
}

/* The leader's own replica is moved. Another replica takes over, and the new one becomes a storage
 * replica. */
static void the_leaders_replica_can_be_moved(void **state) {
    struct cluster *c = *state;
    cluster_create_group(c);
    int leader = cluster_wait_leader(c);
    for (int i = 0; i < 50; i++)
        cluster_put(c, i, "v");
    Tercet__Pb__DirectoryNode spare = spare_node(c);
    cluster_report_directory(c, 1);
    assert_int_equal(change_replica(c, leader, GID, (uint32_t)leader + 1, &spare, NULL), TC_OK);
    cluster_run(c, 4000);
    size_t led = 0, all = 0;
    store_replica_counts(c->nodes[leader].store, &led, &all);
    assert_int_equal(all, 0);
    int now = -1;
    for (int i = 0; i < ALL_NODES; i++) {
        store_replica_counts(c->nodes[i].store, &led, &all);
        now = led == 1 ? i : now;
    }
    assert_true(now >= 0);
    run_until_role(c, now, 0, 4000);
    Tercet__Pb__ChangeReplicaReply *reply = NULL;
    assert_int_equal(change_replica(c, now, GID, (uint32_t)leader + 1, &spare, &reply), TC_OK);
    assert_int_equal(reply->state, TERCET__PB__CHANGE_STATE__CHANGE_DONE);
    tercet__pb__change_replica_reply__free_unpacked(reply, NULL);
}

int member_tests(void);

int member_tests(void) {
#define T(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(an_invalid_learner_is_rejected),
        T(a_write_error_on_a_new_replica_fails_the_store),
        T(a_learner_is_durable_and_its_id_is_never_reused),
        T(a_learner_unknown_to_the_leader_is_deleted),
        T(invalid_changes_are_rejected),
        T(invalid_heals_and_transfers_are_rejected),
        T(leadership_moves_to_the_requested_replica),
        T(a_lost_member_is_replaced_and_healed),
        T(a_member_that_returns_in_time_is_not_replaced),
        T(no_member_is_replaced_without_a_directory),
        T(a_lagging_log_replica_restarts_its_log),
        T(an_idle_group_moves_without_delay),
        T(the_leaders_replica_can_be_moved),
    };
    return cmocka_run_group_tests_name("members", tests, NULL, NULL);
}
