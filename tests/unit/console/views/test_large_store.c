/* The views of a table whose replicas on one store do not fit in a message. */
#include "console/views/descriptor.h"
#include "console/views/list.h"
#include "engine/system/census.h"
#include "proto/arena.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

enum {
    TABLE_ID = 7,
    TABLE_GROUPS = 500,
    STORE_GROUPS = 600, /* the rest belong to another table */
    MESSAGE_GROUPS_MAX = 400,
};

static struct tc_arena arena;
static uint64_t failing_group;
static uint64_t now_ms, opened_ms;

uint64_t __wrap_posix_mono_ns(void) {
    return now_ms * 1000000;
}

static uint64_t table_of(uint64_t group_id) {
    return group_id <= TABLE_GROUPS ? TABLE_ID : TABLE_ID + 1;
}

tc_err __wrap_descriptor_read(struct view *v, Tercet__Pb__TableDescriptor **ret_descriptor) {
    static Tercet__Pb__TableDescriptor d = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    static Tercet__Pb__IndexDescriptor index = TERCET__PB__INDEX_DESCRIPTOR__INIT, *list = &index;
    static uint64_t ids[TABLE_GROUPS];
    (void)v;
    for (size_t i = 0; i < TABLE_GROUPS; i++)
        ids[i] = i + 1;
    index.backfilling = true;
    d.table_id = TABLE_ID;
    d.insights = TERCET__PB__INSIGHTS_MODE__INSIGHTS_THROTTLED;
    d.group_ids = ids;
    d.n_group_ids = TABLE_GROUPS;
    d.indexes = &list;
    d.n_indexes = 1;
    *ret_descriptor = &d;
    return TC_OK;
}

struct roster_members __wrap_roster_call_role(struct roster *r, const char *role,
                                              const struct roster_call *call, struct tc_arena *a) {
    static struct roster_member store;
    (void)r, (void)role, (void)call, (void)a;
    store = (struct roster_member){.address = "large", .err = TC_ELIMIT};
    return (struct roster_members){&store, 1};
}

/* Each group has one item and one throttled request per second. */
static void append_group(uint64_t group_id, const Tercet__Pb__NodeInfoRequest *req,
                         struct tc_buf *out) {
    Tercet__Pb__KeyCount key = TERCET__PB__KEY_COUNT__INIT, *key_list = &key;
    Tercet__Pb__KeysInfo keys = TERCET__PB__KEYS_INFO__INIT;
    Tercet__Pb__Partition partition = TERCET__PB__PARTITION__INIT;
    Tercet__Pb__ReplicaInfo replica = TERCET__PB__REPLICA_INFO__INIT, *list = &replica;
    Tercet__Pb__NodeInfoReply info = TERCET__PB__NODE_INFO_REPLY__INIT;
    key.key = proto_bytes(tc_slice_str("key"));
    key.requests = 1;
    keys.partition_keys = &key_list;
    keys.n_partition_keys = 1;
    partition.group_id = group_id;
    partition.table_id = table_of(group_id);
    replica.partition = &partition;
    replica.role = TERCET__PB__REPLICA_ROLE__REPLICA_LEADER;
    replica.item_count = 1;
    replica.time_used_us = (now_ms - opened_ms) * (partition.table_id == TABLE_ID ? 1 : 15);
    if (req->n_keys_of > 0 && req->keys_of[0] == partition.table_id)
        replica.refused_keys = &keys;
    info.replicas = &list;
    info.n_replicas = 1;
    proto_append(out, &info.base);
}

static void append_census(struct tc_buf *out) {
    Tercet__Pb__Census census = TERCET__PB__CENSUS__INIT;
    Tercet__Pb__NodeInfoReply info = TERCET__PB__NODE_INFO_REPLY__INIT;
    struct tc_buf entries = {0};
    for (uint64_t id = 1; id <= STORE_GROUPS; id++)
        census_append(&entries, id, table_of(id), CENSUS_PRESENT);
    census_set_entries(&census, tc_buf_slice(&entries));
    census.whole = true;
    info.census = &census;
    proto_append(out, &info.base);
    tc_buf_deinit(&entries);
}

tc_err __wrap_rpc_unary_wait(struct rpc *rpc, const char *addr, const char *method,
                             struct tc_slice request, uint32_t deadline_ms,
                             struct tc_buf *ret_reply) {
    const Tercet__Pb__NodeInfoRequest *req =
        proto_arena_unpack(&arena, &tercet__pb__node_info_request__descriptor, request);
    (void)rpc, (void)addr, (void)method, (void)deadline_ms;
    if (req->n_group_ids > MESSAGE_GROUPS_MAX)
        return TC_ELIMIT;
    if (req->since)
        append_census(ret_reply);
    for (size_t i = 0; i < req->n_group_ids; i++) {
        if (req->group_ids[i] == failing_group)
            return TC_ETIMEOUT;
        append_group(req->group_ids[i], req, ret_reply);
    }
    return TC_OK;
}

static void expect_output(tc_err (*run)(struct view *), const char *part) {
    struct view v = {.arena = &arena, .shows_keys = true};
    struct tc_buf out = {0};
    emit_redirect(&out);
    assert_int_equal(run(&v), TC_OK);
    emit_redirect(NULL);
    tc_buf_append_u8(&out, 0);
    if (strstr((char *)out.data, part) == NULL)
        fail_msg("%s is not in %s", part, (char *)out.data);
    tc_buf_deinit(&out);
    tc_arena_deinit(&arena);
}

static void hot_keys_count_every_group(void **state) {
    (void)state;
    failing_group = 0;
    expect_output(view_hot_keys, "\"unreachable_stores\":0");
    expect_output(view_hot_keys, "\"per_second\":500.");
}

static void a_backfill_counts_every_group_of_its_table(void **state) {
    (void)state;
    failing_group = 0;
    expect_output(view_backfills, "\"items\":500,");
}

static void a_store_is_left_out_if_a_page_fails(void **state) {
    (void)state;
    failing_group = TABLE_GROUPS;
    expect_output(view_hot_keys, "\"unreachable_stores\":1");
    expect_output(view_backfills, "\"leaderless\":500");
}

static void expect_busiest_after(uint64_t elapsed_ms, const char *part) {
    now_ms += elapsed_ms;
    expect_output(view_busiest_tables, part);
}

static void the_busiest_tables_are_ranked_by_recent_time(void **state) {
    const char *ranked = "[\n {\"table\":\"8\",\"threads\":1.5,\"share\":0.75,",
               *none = "\"tables\":[]";
    (void)state;
    failing_group = 0;
    expect_busiest_after(5000, none);
    expect_busiest_after(2000, ranked);
    opened_ms = now_ms; /* the counters restart */
    expect_busiest_after(2000, ranked);

    failing_group = TABLE_GROUPS;
    expect_busiest_after(1000, ranked); /* the store is not asked yet */
    expect_busiest_after(1000, "\"missingStores\":1");
    failing_group = 0;
    expect_busiest_after(2000, none); /* two periods of work are not counted as one */
    expect_busiest_after(2000, ranked);
    expect_busiest_after(3600000, "\"periodMs\":0");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hot_keys_count_every_group),
        cmocka_unit_test(a_backfill_counts_every_group_of_its_table),
        cmocka_unit_test(a_store_is_left_out_if_a_page_fails),
        cmocka_unit_test(the_busiest_tables_are_ranked_by_recent_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
