/* Plans the recovery of a group of three members, of which only node a has a replica. */
#include "cluster/admin/records.h"
#include "engine/store/state_text.h"
#include "engine/system/system.h"
#include "proto/bytes.h"
#include "restore/recovery/recover_plan.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

enum {
    GID = 101,
    PARENT_GID = 100,
    NODES = 3,
};

static uint64_t group_id, active_group_id, creating_group_id, last_index;
static bool b_has_parent, b_has_lost_promises, only_logs_survive;
static Tercet__Pb__ArchiveKnown archive;

static int reset(void **state) {
    (void)state;
    group_id = GID;
    active_group_id = creating_group_id = 0;
    last_index = 7;
    b_has_parent = b_has_lost_promises = only_logs_survive = false;
    archive = TERCET__PB__ARCHIVE_KNOWN__ARCHIVE_END;
    return 0;
}

void __wrap_recover_list_groups(struct cluster *c, const struct groups *g,
                                struct recover_listing *out) {
    (void)c, (void)g;
    tc_buf_append(&out->active, &active_group_id, sizeof active_group_id);
    tc_buf_append(&out->changing, &creating_group_id, sizeof creating_group_id);
}

tc_err __wrap_recover_call(struct cluster *c, const struct recover_group *g, size_t node,
                           const struct recover_options *apply,
                           Tercet__Pb__RecoverReply **ret_reply) {
    (void)c, (void)g, (void)node, (void)apply;
    *ret_reply = tercet__pb__recover_reply__unpack(NULL, 0, NULL);
    (*ret_reply)->archive = archive;
    (*ret_reply)->last = last_index;
    return TC_OK;
}

/* Node b responds. `why_not` is the start of the expected reason, or "" if the plan is possible. */
static void expect_plan(bool c_responds, const char *why_not, size_t lost_count) {
    char names[NODES][2] = {"a", "b", "c"}, ok[] = "ok", log_only[] = "log";
    char *state = only_logs_survive ? log_only : ok;
    Tercet__Pb__Member members[NODES], *member_list[NODES];
    Tercet__Pb__NodeInfoReply nodes[NODES], *reports[NODES];
    Tercet__Pb__Partition partition = TERCET__PB__PARTITION__INIT;
    Tercet__Pb__ReplicaInfo replica = TERCET__PB__REPLICA_INFO__INIT, *replicas[] = {&replica};
    for (uint32_t i = 0; i < NODES; i++) {
        tercet__pb__member__init(member_list[i] = &members[i]);
        tercet__pb__node_info_reply__init(reports[i] = &nodes[i]);
        members[i].replica_id = i + 1;
        members[i].node = nodes[i].node = names[i];
        members[i].store_uuid = nodes[i].store_uuid = proto_bytes(tc_slice_str(names[i]));
    }
    partition.group_id = group_id;
    partition.members = member_list;
    partition.n_members = NODES;
    replica.partition = &partition;
    replica.replica_id = 1;
    replica.parent_group_id = group_id == GID ? PARENT_GID : 0;
    replica.state = state;
    nodes[0].replicas = replicas;
    nodes[0].n_replicas = 1;
    if (!c_responds)
        reports[2] = NULL;

    struct cluster cluster = {.storage_count = NODES, .reports = reports};
    struct groups groups;
    struct recover_plan plan;
    groups_of(&cluster, &groups);
    /* The replica of b is added only now, so that a parent is not part of the plan. */
    Tercet__Pb__Partition b_partition = partition;
    Tercet__Pb__ReplicaInfo on_b = replica, *b_replicas[] = {&on_b};
    char lost_state[] = STORE_DAMAGED_TEXT STORE_LOST_TEXT;
    b_partition.group_id = b_has_parent ? PARENT_GID : group_id;
    on_b.state = b_has_lost_promises ? lost_state : state;
    on_b.partition = &b_partition;
    on_b.replica_id = 2;
    nodes[1].replicas = b_replicas;
    nodes[1].n_replicas = b_has_parent || b_has_lost_promises || only_logs_survive;
    assert_true(recover_plan_make(&cluster, &groups, &(struct recover_options){0}, &plan));
    assert_int_equal(plan.count, 1);
    assert_memory_equal(plan.at[0].why_not, why_not, strlen(why_not));
    assert_int_equal(recover_plan_possible(&plan), why_not[0] == 0);
    assert_int_equal(plan.at[0].lost_count, lost_count);
    assert_int_equal(plan.at[0].absent_count, lost_count);
    if (lost_count > 0)
        assert_string_equal(plan.at[0].absent[0], b_has_parent || only_logs_survive ? "c" : "b");
    recover_plan_free(&plan);
    groups_free(&groups);
}

static void an_active_group_continues_without_absent_replicas(void **state) {
    (void)state;
    active_group_id = GID;
    expect_plan(/* c_responds= */ true, "", 2);
}

static void an_unreachable_member_must_still_be_named(void **state) {
    (void)state;
    active_group_id = GID;
    expect_plan(/* c_responds= */ false, "c is unreachable", 1);
}

static void a_group_that_has_ended_is_not_revived(void **state) {
    (void)state;
    active_group_id = GID + 1;
    expect_plan(/* c_responds= */ true, "b has no replica", 0);
}

static void without_an_archive_all_nodes_must_respond(void **state) {
    (void)state;
    active_group_id = GID;
    archive = TERCET__PB__ARCHIVE_KNOWN__ARCHIVE_NONE;
    expect_plan(/* c_responds= */ true, "", 2);
    expect_plan(/* c_responds= */ false, "b has no replica, and the group may have moved", 0);
}

static void the_system_group_needs_no_catalog_after_the_bootstrap(void **state) {
    (void)state;
    group_id = SYSTEM_GID;
    expect_plan(/* c_responds= */ true, "", 2);
    last_index = 0;
    expect_plan(/* c_responds= */ true, "b has no replica", 0);
}

static void a_new_child_waits_only_for_nodes_that_have_its_parent(void **state) {
    (void)state;
    active_group_id = PARENT_GID;
    expect_plan(/* c_responds= */ true, "", 2);
    b_has_parent = true;
    expect_plan(/* c_responds= */ true, "b has no replica", 1);
}

static void a_new_group_is_left_to_autoadmin_until_it_has_started(void **state) {
    (void)state;
    creating_group_id = GID;
    expect_plan(/* c_responds= */ true, "", 2);
    last_index = 0;
    expect_plan(/* c_responds= */ true, "b has no replica", 0);
}

static void a_replica_that_has_lost_its_promises_is_no_voter(void **state) {
    (void)state;
    active_group_id = GID;
    b_has_lost_promises = true;
    expect_plan(/* c_responds= */ true, "", 2);
}

static void a_quorum_of_log_replicas_must_be_restored(void **state) {
    (void)state;
    active_group_id = GID;
    only_logs_survive = true;
    expect_plan(/* c_responds= */ false, "c is unreachable", 0);
    expect_plan(/* c_responds= */ true, "no intact replica is left", 1);
}

static struct system_record *only_table; /* NULL: the catalog does not respond */

tc_err __wrap_records_open(struct records *r, struct cluster *c, const struct groups *g) {
    (void)c, (void)g;
    *r = (struct records){.tables = {.at = only_table, .count = only_table != NULL}};
    return only_table ? TC_OK : TC_ETIMEOUT;
}

static void an_unreadable_catalog_does_not_show_that_no_group_is_missing(void **state) {
    (void)state;
    const struct groups groups = {.at = &(struct group){.group_id = SYSTEM_GID}, .count = 1};
    struct tc_buf damaged = {0};
    uint64_t *ids = NULL;
    size_t count = 0;
    assert_false(recover_find_missing(/* c= */ NULL, &groups, &ids, &count, &damaged));
    free(ids);
    assert_int_equal(damaged.len, 0);
    only_table =
        &(struct system_record){.name = TC_SLICE_LIT("orders"), .data = TC_SLICE_LIT("\xff")};
    assert_false(recover_find_missing(/* c= */ NULL, &groups, &ids, &count, &damaged));
    free(ids);
    assert_true(tc_slice_eq(tc_buf_slice(&damaged), TC_SLICE_LIT("orders")));
    tc_buf_deinit(&damaged);
    only_table = NULL;
}

static void count_error(void *user, bool is_error, const char *text) {
    (void)text;
    *(size_t *)user += is_error;
}

static void a_damaged_table_record_fails_a_refill_but_not_a_plan(void **state) {
    (void)state;
    size_t count = 0;
    const struct recovery_reporter reporter = {.message = count_error, .user = &count};
    only_table = &(struct system_record){
        .name = TC_SLICE_LIT("orders"), .version = 1, .data = TC_SLICE_LIT("\xff")};
    assert_false(recover_refill(NULL, NULL, /* plan= */ NULL, &reporter, NULL));
    assert_true(recover_refill(NULL, NULL, &(struct recover_plan){0}, &reporter, NULL));
    assert_int_equal(count, 2);
    only_table = NULL;
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(an_active_group_continues_without_absent_replicas, reset),
        cmocka_unit_test_setup(an_unreachable_member_must_still_be_named, reset),
        cmocka_unit_test_setup(a_group_that_has_ended_is_not_revived, reset),
        cmocka_unit_test_setup(without_an_archive_all_nodes_must_respond, reset),
        cmocka_unit_test_setup(the_system_group_needs_no_catalog_after_the_bootstrap, reset),
        cmocka_unit_test_setup(a_new_child_waits_only_for_nodes_that_have_its_parent, reset),
        cmocka_unit_test_setup(a_new_group_is_left_to_autoadmin_until_it_has_started, reset),
        cmocka_unit_test_setup(a_replica_that_has_lost_its_promises_is_no_voter, reset),
        cmocka_unit_test_setup(a_quorum_of_log_replicas_must_be_restored, reset),
        cmocka_unit_test(an_unreadable_catalog_does_not_show_that_no_group_is_missing),
        cmocka_unit_test(a_damaged_table_record_fails_a_refill_but_not_a_plan),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
