/* The capture row and ReadLog across splits and merges. */
#include "fixture.h"

#include "engine/archive/segment.h"

enum {
    TRIES = 50,
};

static void split_group(int leader) {
    Tercet__Pb__SplitRequest split = TERCET__PB__SPLIT_REQUEST__INIT;
    struct tc_buf out = {0};
    split.group_id = GID;
    split.left_group_id = LEFT;
    split.right_group_id = RIGHT;
    split.key = proto_bytes(tc_buf_slice(&keys[X]));
    for (int i = 0; i < TRIES; i++) {
        TC_IGNORE(store_split(cluster.nodes[leader].store, &split, &out));
        run_for(STEP_MS);
    }
    tc_buf_deinit(&out);
}

static void merge_children(int leader) {
    Tercet__Pb__SealRequest seal = TERCET__PB__SEAL_REQUEST__INIT;
    Tercet__Pb__MergeRequest merge = TERCET__PB__MERGE_REQUEST__INIT;
    struct tc_buf out = {0};
    seal.left_group_id = merge.group_id = LEFT;
    seal.group_id = merge.right_group_id = RIGHT;
    seal.merged_group_id = merge.merged_group_id = MERGED;
    for (int i = 0; i < TRIES; i++) {
        TC_IGNORE(store_seal(cluster.nodes[leader].store, &seal, &out));
        TC_IGNORE(store_merge(cluster.nodes[leader].store, &merge, &out));
        run_for(STEP_MS);
    }
    tc_buf_deinit(&out);
}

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

int reshape_tests(void) {
    const struct CMUnitTest tests[] = {
        STREAM_TEST(a_split_parent_is_readable_and_its_children_have_the_row),
        cmocka_unit_test(a_merged_group_has_the_captures_of_the_newer_schema),
        STREAM_TEST(a_merged_group_ends_a_capture_that_only_one_parent_has_dropped),
    };
    return cmocka_run_group_tests_name("splits and merges", tests, NULL, NULL);
}
