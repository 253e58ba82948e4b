/* GroupApply: which rows win, what they derive, and when they are acknowledged. */
#include "fixture.h"

#include "core/entry/change.h"
#include "engine/store/request/park.h"

#include <stdlib.h>

static uint64_t item_count(void) {
    const struct replica *r = leading_replica();
    return lsm_stats(r->tree).item_count - r->data.aux.count;
}

static void the_higher_version_wins(void **state) {
    (void)state;
    apply_keys(1, 1, "first", 20);
    assert_int_equal(reply->write_units, 1);
    const uint64_t index = reply->position->index;
    apply_keys(1, 1, "first", 20);
    apply_keys(1, 1, "older", 10);
    assert_true(reply->write_units == 0 && reply->position->index == index);
    assert_string_equal(cluster_get(&cluster, 1), "first");
    apply_keys(1, 1, NULL, 30);
    apply_keys(1, 1, "older", 25);
    assert_null(cluster_get(&cluster, 1));
    apply_keys(1, 1, "future", GLOBAL_TIME_NS_MAX - 1);
    assert_true(reply->position->time_ns < GLOBAL_TIME_NS_MAX / 2);
}

static void invalid_requests_write_nothing(void **state) {
    (void)state;
    Tercet__Pb__GlobalRow *twice[] = {row_of(1, "a", 1), row_of(1, "b", 2)};
    Tercet__Pb__GlobalRow *torn[] = {row_of(1, "a", 1), row_of(2, "b", 2)};
    Tercet__Pb__GlobalRow *auxiliary = row_of_item(global_group_key(), TC_SLICE_EMPTY, 1);
    const Tercet__Pb__GroupRequest *invalid[] = {
        new_request(),
        apply_of(twice, 2),
        apply_of(torn, 2),
        apply_of(&auxiliary, 1),
        apply_of_one(1, NULL, 0),
        apply_of_one(1, "a", GLOBAL_TIME_NS_MAX + 1),
        apply_of_one(1, value_of_length(ITEM_BYTES_MAX), 1)};
    torn[1]->item.len--;
    for (size_t i = 0; i < sizeof invalid / sizeof(void *); i++)
        assert_int_equal(call_group(invalid[i]), TC_EINVAL);
    assert_int_equal(item_count(), 0);
}

static void a_pending_fence_rejects_the_old_epoch(void **state) {
    (void)state;
    const Tercet__Pb__GroupRequest *late = apply_of_one(1, "late", 10);
    epoch++;
    (void)send_group(command_of(GLOBAL_FENCE, 0));
    assert_int_equal(call_group(late), TC_ECONDITION);
}

static void assert_not_acknowledged_behind(const Tercet__Pb__GroupRequest *lost) {
    leading_node()->cut = true;
    (void)send_group(lost);
    assert_int_equal(call_group(apply_of_one(1, "loser", 10)), TC_EUNKNOWN);
}

static void a_loser_waits_for_the_pending_write(void **state) {
    (void)state;
    assert_not_acknowledged_behind(apply_of_one(1, "winner", 20));
}

static void a_loser_waits_for_the_pending_floor(void **state) {
    (void)state;
    assert_not_acknowledged_behind(command_of(GLOBAL_MARK, 20));
}

static void rows_beyond_one_entry_are_deferred(void **state) {
    (void)state;
    assert_int_equal(apply_keys(0, ENTRY_MUTATIONS_MAX / 2 + 1, "small", 10), 2);
    assert_int_equal(apply_keys(0, 5, value_of_length(ITEM_BYTES_MAX - 10), 20), 3);
    assert_int_equal(item_count(), ENTRY_MUTATIONS_MAX / 2 + 1);
    cluster_assert_equal(&cluster);
}

static void rows_of_another_group_are_deferred(void **state) {
    (void)state;
    Tercet__Pb__GlobalRow *rows[20];
    size_t left_count = 0;
    split_in_half();
    for (int i = 0; i < 20; i++) {
        rows[i] = row_of(i, "a", 10);
        left_count += rows[i]->key.data[0] < 0x80;
    }
    assert_int_equal(call_group(apply_of(rows, 20)), TC_OK);
    assert_true(tc_slice_eq(proto_slice(reply->group_end), TC_SLICE_LIT("\x80")));
    assert_true(reply->n_deferred == 20 - left_count && reply->deferred[0] == left_count);
    assert_int_equal(item_count(), left_count);
    target = RIGHT;
    assert_int_equal(call_group(command_of(GLOBAL_QUERY, 0)), TC_EMOVED); /* the lowest key */
}

/* ---- transactions */

static void a_locked_row_is_deferred(void **state) {
    (void)state;
    struct attempt a = begin_attempt(1, 1);
    Tercet__Pb__GlobalRow *locked = row_of(X, "peer", GLOBAL_TIME_NS_MAX - 1);
    Tercet__Pb__GlobalRow *rows[] = {locked, row_of(Y, "peer", 10)};
    prepare_write(&a, X, "local");
    assert_int_equal(call_group(apply_of(rows, 2)), TC_OK);
    assert_true(reply->n_deferred == 1 && rows[reply->deferred[0]] == locked);
    assert_true(decide_attempt(&a));
    finish_attempt(&a);
    apply_fully(apply_of(&locked, 1));
    assert_true(item_has_value(X, "peer") && item_has_value(Y, "peer"));
}

/* Holds item X until it expires, as a write with an expensive condition does. */
static void hold_item(struct store *s, uint64_t token, void *state) {
    (void)token, (void)state;
    (void)store__request_memo(s, proto_slice(key_of(X)));
    assert_true(store__request_hold_items(s));
    store__request_yield(s);
}

static void a_held_row_is_deferred(void **state) {
    (void)state;
    struct store *s = leading_node()->store;
    Tercet__Pb__GlobalRow *held = row_of(X, "peer", GLOBAL_TIME_NS_MAX - 1);
    Tercet__Pb__GlobalRow *rows[] = {held, row_of(Y, "peer", 10)};
    const struct store_continuation holder = {.run = hold_item, .drop = free};
    store__request_run_take(s, GID, ++cluster.next_token, holder);
    assert_int_equal(call_group(apply_of(rows, 2)), TC_OK);
    assert_true(reply->n_deferred == 1 && rows[reply->deferred[0]] == held);
    store__parked_expire(s, UINT64_MAX);
    apply_fully(apply_of(&held, 1));
    assert_true(item_has_value(X, "peer") && item_has_value(Y, "peer"));
}

static void a_transactional_read_notices_only_its_own_items(void **state) {
    (void)state;
    Tercet__Pb__TxnRequest req = TERCET__PB__TXN_REQUEST__INIT;
    Tercet__Pb__ItemRequest get = TERCET__PB__ITEM_REQUEST__INIT, *list = &get;
    int key = 0;
    while (key_of(key).data[7] != 0) /* the bucket of the version rows */
        key++;
    get.key = key_of(key);
    req.actions = &list;
    req.n_actions = 1;
    req.step = TERCET__PB__TXN_STEP__TXN_READ;
    assert_int_equal(call_leader(&req), TERCET__PB__TXN_OUTCOME__TXN_DONE);
    req.step = TERCET__PB__TXN_STEP__TXN_SAME;
    req.since = last->index;
    req.pass = proto_arena_copy(&arena, &last->pass->base);
    apply_keys(0, key, "others", 10);
    assert_int_equal(call_leader(&req), TERCET__PB__TXN_OUTCOME__TXN_DONE);
    apply_keys(0, key + 1, "all", 20);
    assert_int_equal(call_leader(&req), TERCET__PB__TXN_OUTCOME__TXN_REFUSED);
}

/* ---- derived rows */

static void rows_derive_index_rows_without_limits(void **state) {
    (void)state;
    Tercet__Pb__GlobalRow *rows[] = {
        row_of_json(ITEM("p", "a", "1", T(FUTURE)), 10),
        row_of_json(ITEM("p", "b", "2", ",\"g\":{\"S\":\"indexed\"}"), 10),
        row_of_json(ITEM("p", "c", "3", ",\"g\":{\"N\":\"1\"}"), 10), /* not a valid index key */
        row_of_json(ITEM("q", "a", "4", ""), 10)};
    index_install_schema(&cluster, 1);
    leading_node()->store->options.collection_bytes_max = 1;
    assert_int_equal(apply_fully(apply_of(rows, 4)), 1);
    assert_int_equal(reply->write_units, 8);
    assert_int_equal(reply->n_index_units, 1);
    assert_true(reply->index_units[0]->table_id == 55 && reply->index_units[0]->write_units == 1);
    cluster_run(&cluster, CHECKPOINT_MS);
    index_check_rows(&cluster, GID, 4);
    assert_int_equal(leading_replica()->data.aux.outbox_count, 1);
    for (size_t i = 0; i < 4; i++)
        rows[i] = row_of_item(proto_slice(rows[i]->key), TC_SLICE_EMPTY, 20);
    apply_fully(apply_of(rows, 3));
    cluster_run(&cluster, CHECKPOINT_MS);
    index_check_rows(&cluster, GID, 1);
    leading_node()->store->options.outbox_rows_max = 1;
    assert_int_equal(call_group(apply_of(rows, 4)), TC_ETHROTTLED);
}

static void capture_old_images(void) {
    const struct index_schema schema = {.version = 1,
                                        .kind = INDEX_TABLE,
                                        .hash = {TC_SLICE_LIT("pk"), ITEM_S},
                                        .captures = {{.id = 1, .old_images = true}},
                                        .capture_count = 1};
    uint64_t version = 0;
    (void)index_set_schema(&cluster, leader_node(), GID, &schema, &version);
    cluster_run(&cluster, CHECKPOINT_MS);
}

static void assert_changes(size_t inserts, size_t modifications, size_t removals) {
    struct tc_blob *body = NULL;
    struct entry_write w;
    struct entry_change c;
    size_t counts[ENTRY_REMOVE + 1] = {0};
    assert_int_equal(wal_read(leading_node()->store->wal, GID, reply->position->index, &body),
                     TC_OK);
    assert_int_equal(entry_write_decode(tc_blob_slice(body), &w), TC_OK);
    for (struct entry_change_iter it = entry_change_iter(&w); entry_change_next(&it, &c);) {
        assert_int_equal(c.cause, ENTRY_BY_REPLICATION);
        assert_int_equal(c.old_image.len == 0, c.kind == ENTRY_INSERT);
        counts[c.kind]++;
    }
    tc_blob_unref(body);
    assert_int_equal(counts[ENTRY_INSERT], inserts);
    assert_int_equal(counts[ENTRY_MODIFY], modifications);
    assert_int_equal(counts[ENTRY_REMOVE], removals);
}

static void only_changed_items_make_stream_records(void **state) {
    (void)state;
    Tercet__Pb__GlobalRow *rows[] = {row_of(0, "old", 20), row_of(1, "new", 20),
                                     row_of(2, NULL, 20), row_of(3, NULL, 20),
                                     row_of(4, "new", 20)};
    capture_old_images();
    apply_keys(0, 3, "old", 10);
    apply_fully(apply_of(rows, 5));
    assert_changes(1, 1, 1);
    apply_keys(0, 2, value_of_length(ITEM_BYTES_MAX - 10), 30);
    assert_int_equal(apply_keys(0, 2, value_of_length(ITEM_BYTES_MAX - 11), 40), 2);
    assert_changes(0, 1, 0);
}

/* ---- capacity */

static void only_a_serving_group_limits_its_rate(void **state) {
    (void)state;
    leading_replica()->request.limits_writes = true; /* with an empty bucket */
    assert_int_equal(call_group(apply_of_one(1, "a", 10)), TC_ETHROTTLED);
    epoch++;
    Tercet__Pb__GroupRequest *fence = command_of(GLOBAL_FENCE, 0);
    fence->control->filling = true;
    assert_int_equal(call_group(fence), TC_OK);
    assert_int_equal(call_group(apply_of_one(1, "a", 10)), TC_ECONDITION);
    run_command(GLOBAL_FILL, 5);
    cluster_run(&cluster, CHECKPOINT_MS);
    apply_keys(1, 1, NULL, 10);
    assert_int_equal(apply_keys(0, 1000, "filled", 0), 1);
    assert_int_equal(item_count(), 999);
    assert_int_equal(leading_replica()->data.aux.count, 2); /* the tombstone and the group's row */
}

int apply_tests(void) {
    const struct CMUnitTest tests[] = {
        COLD_TEST(the_higher_version_wins),
        WARM_TEST(invalid_requests_write_nothing),
        WARM_TEST(a_pending_fence_rejects_the_old_epoch),
        WARM_TEST(a_loser_waits_for_the_pending_write),
        WARM_TEST(a_loser_waits_for_the_pending_floor),
        WARM_TEST(rows_beyond_one_entry_are_deferred),
        WARM_TEST(rows_of_another_group_are_deferred),
        COLD_TEST(a_locked_row_is_deferred),
        WARM_TEST(a_held_row_is_deferred),
        WARM_TEST(a_transactional_read_notices_only_its_own_items),
        WARM_TEST(rows_derive_index_rows_without_limits),
        COLD_TEST(rows_derive_index_rows_without_limits),
        WARM_TEST(only_changed_items_make_stream_records),
        WARM_TEST(only_a_serving_group_limits_its_rate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
