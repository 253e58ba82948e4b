/* The capture row and ReadLog across splits and merges, and with locks that predate the row. */
#include "fixture.h"

#include "core/entry/change.h"
#include "engine/archive/segment.h"

enum {
    TRIES = 50,
};

/* Give one group a new schema with this capture, or with none if `id` is 0. */
static void set_capture(int leader, uint64_t group_id, uint64_t id) {
    struct index_schema s = next_schema();
    uint64_t version = 0;
    s.captures[0].id = id;
    s.capture_count = id != 0;
    for (int i = 0; i < TRIES; i++) {
        (void)index_set_schema(&cluster, leader, group_id, &s, &version);
        run_for(STEP_MS);
    }
    assert_int_equal(version, s.version);
}

static struct capture_row read_row(int node, uint64_t group_id, uint64_t first) {
    Tercet__Pb__ReadLogRequest req = log_request(first);
    struct capture_row row;
    req.group_id = group_id;
    assert_int_equal(read_log(node, req), TC_OK);
    assert_int_equal(capture_row_decode(proto_slice(page->capture_row), &row), TC_OK);
    return row;
}

static void a_split_parent_is_readable_and_its_children_have_the_row(void **state) {
    (void)state;
    const int leader = leader_node();
    cluster.nodes[(leader + 1) % NODES].saves_hang = true; /* it cannot finish applying the SPLIT */
    split_group(leader);
    for (int n = 0; n < NODES; n++)
        assert_true(read_row(n, GID, 1).count == 1 && page->sealed && page->current);
    assert_int_equal(read_row(leader, LEFT, 0).group_id, GID);
    assert_int_equal(read_row(leader, RIGHT, 0).group_id, GID);
}

static void a_merged_group_has_the_captures_of_the_newer_schema(void **state) {
    for (uint64_t newer = LEFT; newer <= RIGHT; newer++) {
        stream_setup(state);
        const int leader = leader_node();
        set_capture(leader, GID, 0);
        split_group(leader);
        set_capture(leader, newer, 200);
        merge_children(leader);
        const struct capture_row row = read_row(leader, MERGED, 0);
        assert_true(page->captures_settled && capture_row_has(&row, 200));
        assert_int_not_equal(row.group_id, MERGED); /* it was inherited, so there is no gap */
        stream_teardown(state);
    }
}

/* The shards of the right parent need an entry that ends them. */
static void a_merged_group_ends_a_capture_that_only_one_parent_has_dropped(void **state) {
    (void)state;
    const int leader = leader_node();
    struct entry_write w;
    split_group(leader);
    set_capture(leader, LEFT, 0);
    merge_children(leader);
    const uint64_t period = read_row(leader, RIGHT, 0).index;
    assert_int_equal(read_row(leader, MERGED, 0).count, 0);
    (void)read_row(leader, MERGED, page->last);
    const struct tc_slice body =
        tc_slice_from(proto_slice(page->entries), ARCHIVE_ENTRY_HEADER_BYTES);
    assert_int_equal(entry_write_decode(body, &w), TC_OK);
    assert_true(period > 0 && w.period == period);
}

/* ---- a lock whose FINISH has no room for an old image */

static void set_wide_schema(int leader, uint64_t group_id, bool captures) {
    struct index_schema s = index_schema_at(next_schema().version);
    uint64_t version = 0;
    s.captures[0] = (struct index_capture){.id = 200, .old_images = true};
    s.capture_count = captures;
    s.defs[0].projection = INDEX_ALL;
    for (s.def_count = 1; s.def_count < INDEX_LOCAL_MAX; s.def_count++) {
        s.defs[s.def_count] = s.defs[0];
        s.defs[s.def_count].id = (uint8_t)(s.def_count + 1);
        s.defs[s.def_count].name = tc_slice("locals", s.def_count + 2);
    }
    for (int i = 0; i < TRIES; i++) {
        (void)index_set_schema(&cluster, leader, group_id, &s, &version);
        run_for(STEP_MS);
    }
    assert_int_equal(version, s.version);
}

static const char *large_json(int version) {
    static struct tc_buf json;
    tc_buf_clear(&json);
    tc_buf_printf(&json, ITEM("p", "s", "%d", ",\"a\":{\"L\":[{\"N\":\"1\""), version);
    for (int k = 0; k < 60000; k++) /* each counts as 3 bytes but needs 5 */
        tc_buf_append_str(&json, ",{\"N\":\"1\"}");
    tc_buf_append_str(&json, "]}}");
    tc_buf_append_u8(&json, 0);
    return (const char *)json.data;
}

static Tercet__Pb__TxnOutcome prepare_large(struct attempt *a, int version) {
    Tercet__Pb__TxnRequest req = step_of(a, TERCET__PB__TXN_STEP__TXN_PREPARE);
    Tercet__Pb__ItemRequest action = TERCET__PB__ITEM_REQUEST__INIT, *list = &action;
    action.op = TERCET__PB__ITEM_OP__ITEM_PUT;
    action.request_id = req.txid;
    action.item = proto_bytes(index_item_of(large_json(version)));
    action.key = proto_bytes(index_key_of(proto_slice(action.item)));
    req.actions = &list;
    req.n_actions = 1;
    return call_leader(&req);
}

static struct attempt lock_large_item(void) {
    static struct tc_buf key;
    injected_error = TC_EUNAVAILABLE; /* recovery cannot resolve the lock */
    set_wide_schema(leader_node(), GID, /* captures= */ false);
    index_put(&cluster, GID, large_json(0));
    struct attempt a = begin_attempt(1, 1);
    assert_int_equal(prepare_large(&a, 1), TERCET__PB__TXN_OUTCOME__TXN_DONE);
    a.lock = *last->parts[0];
    tc_buf_clear(&key);
    tc_buf_append_slice(&key, proto_slice(a.lock.key));
    a.lock.key = proto_bytes(tc_buf_slice(&key));
    return a;
}

static void a_large_lock_delays_old_images_and_is_rejected_with_them(void **state) {
    (void)state;
    struct attempt a = lock_large_item();
    set_wide_schema(leader_node(), GID, /* captures= */ true);
    assert_true(read_row(leader_node(), GID, 0).count == 0 && !page->captures_settled);
    restart_stores();
    run_for(1000);
    assert_int_equal(read_row(leader_node(), GID, 0).count, 0);
    finish_attempt(&a);
    run_for(1000);
    assert_true(read_row(leader_node(), GID, 0).count == 1 && page->captures_settled);
    a = begin_attempt(2, 2);
    assert_int_equal(prepare_large(&a, 2), TERCET__PB__TXN_OUTCOME__TXN_REFUSED);
    assert_int_equal(last->reasons[0]->err, TC_ELIMIT);
}

static void a_large_lock_commits_under_the_row_of_the_other_parent(void **state) {
    (void)state;
    struct attempt a = lock_large_item();
    const int leader = leader_node();
    Tercet__Pb__TxnPart *list;
    struct entry_write w;
    struct entry_change c;
    split_group(leader);
    set_wide_schema(leader, LEFT, /* captures= */ true);
    set_wide_schema(leader, RIGHT, /* captures= */ true);
    assert_int_equal(read_row(leader, LEFT, 0).count + read_row(leader, RIGHT, 0).count, 1);
    merge_children(leader);
    assert_int_equal(read_row(leader, MERGED, 0).count, 1);
    Tercet__Pb__TxnRequest req = finish_of(&a, &list);
    req.group_id = MERGED;
    store_txn_request(cluster.nodes[leader].store, ++cluster.next_token, &req);
    assert_int_equal(wait_for(cluster.next_token)->err, TC_OK);
    (void)read_row(leader, MERGED, page->last + 1);
    const struct tc_slice body =
        tc_slice_from(proto_slice(page->entries), ARCHIVE_ENTRY_HEADER_BYTES);
    assert_int_equal(entry_write_decode(body, &w), TC_OK);
    struct entry_change_iter it = entry_change_iter(&w);
    assert_true(entry_change_next(&it, &c) && c.kind == ENTRY_MODIFY && c.old_image.len == 0);
}

int reshape_tests(void) {
    const struct CMUnitTest tests[] = {
        STREAM_TEST(a_split_parent_is_readable_and_its_children_have_the_row),
        cmocka_unit_test(a_merged_group_has_the_captures_of_the_newer_schema),
        STREAM_TEST(a_merged_group_ends_a_capture_that_only_one_parent_has_dropped),
        STREAM_TEST(a_large_lock_delays_old_images_and_is_rejected_with_them),
        STREAM_TEST(a_large_lock_commits_under_the_row_of_the_other_parent),
    };
    return cmocka_run_group_tests_name("splits and merges", tests, NULL, NULL);
}
