/* When the capture row is written, archived and announced. */
#include "fixture.h"

#include "engine/archive/segment.h"

static struct capture_row row_at(int node) {
    struct capture_row row;
    assert_int_equal(read_log(node, log_request(0)), TC_OK);
    assert_int_equal(capture_row_decode(proto_slice(page->capture_row), &row), TC_OK);
    return row;
}

static bool reports_capturing(int node) {
    Tercet__Pb__NodeInfoReply *info = cluster_info(&cluster, node);
    const bool capturing = info->replicas[0]->capturing;
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return capturing;
}

static void drop_captures(void) {
    struct index_schema s = next_schema();
    s.capture_count = 0;
    install_schema(&s);
}

static uint8_t version_of_last_entry(int node) {
    (void)row_at(node);
    assert_int_equal(read_log(node, log_request(page->last)), TC_OK);
    return page->entries.data[ARCHIVE_ENTRY_HEADER_BYTES];
}

static void the_row_follows_the_schema(void **state) {
    (void)state;
    const int leader = leader_node();
    const struct capture_row row = row_at(leader);
    assert_true(row.group_id == GID && row.index == page->last && capture_row_has(&row, 100));
    assert_int_equal(version_of_last_entry(leader), ENTRY_VERSION);
    assert_true(reports_capturing(leader));
    drop_captures();
    assert_int_equal(row_at(leader).count, 0);
    assert_int_equal(version_of_last_entry(leader), ENTRY_VERSION_CHANGES);
    assert_false(reports_capturing(leader));
    cluster_put(&cluster, X, "a");
    assert_int_equal(version_of_last_entry(leader), ENTRY_VERSION);
}

static void a_quiet_group_rewrites_the_row_by_age(void **state) {
    (void)state;
    const struct capture_row first = row_at(0);
    cluster.options.shard_age_ms = 64000;
    restart_stores();
    run_for(45000);
    assert_int_equal(row_at(0).index, first.index);
    run_for(20);
    assert_true(store__find(cluster.nodes[0].store, GID)->status.quiet);
    run_for(20000);
    assert_in_range((row_at(0).hlc_ns - first.hlc_ns) / STORE_MS_NS, 56000, 64000);
}

/* Return how many of five lone writes a follower has applied 10 ms after their responses. */
static int count_prompt_commits(void) {
    const int leader = leader_node();
    int count = 0;
    for (int i = 0; i < 5; i++) {
        run_for(3000);
        cluster_put(&cluster, i, "a");
        (void)row_at(leader);
        const uint64_t index = page->last;
        cluster_run(&cluster, 10);
        (void)row_at((leader + 1) % NODES);
        count += page->last == index;
    }
    return count;
}

static void only_capturing_groups_send_commit_notices(void **state) {
    (void)state;
    assert_int_equal(count_prompt_commits(), 5);
    drop_captures();
    assert_int_equal(count_prompt_commits(), 0);
}

/* Run for some time, and accept the node's offers. `end` is the archive's end. */
static void archive_for(uint64_t ms, int node, Tercet__Pb__SegmentReply *end) {
    struct tc_buf bytes = {0};
    uint64_t group_id = 0;
    for (; ms > 0; ms--) {
        cluster_run(&cluster, 1);
        if (cluster_next_offer(cluster.nodes[node].store, &bytes, &group_id) != TC_OK)
            continue;
        Tercet__Pb__SegmentOffer *o =
            tercet__pb__segment_offer__unpack(NULL, bytes.len, bytes.data);
        if (o->n_entries > 0) {
            end->archived = o->last;
            end->archived_chain = o->chain_after;
        }
        store_archived(cluster.nodes[node].store, group_id, end);
        tercet__pb__segment_offer__free_unpacked(o, NULL);
    }
    tc_buf_deinit(&bytes);
}

/* Afterwards only urgent entries are archived. */
static int start_archiving(Tercet__Pb__SegmentReply *end) {
    cluster.options.archive_required = true;
    cluster.options.segment_age_ms = 600000;
    restart_stores();
    const int leader = leader_node();
    archive_for(1000, leader, end);
    cluster_put(&cluster, X, "a");
    archive_for(1000, leader, end);
    (void)row_at(leader);
    assert_true(page->archived < page->last);
    return leader;
}

static void the_end_of_a_period_is_archived_immediately(void **state) {
    (void)state;
    Tercet__Pb__SegmentReply end = TERCET__PB__SEGMENT_REPLY__INIT;
    const int leader = start_archiving(&end);
    drop_captures();
    archive_for(15, leader, &end);
    assert_int_equal(row_at((leader + 1) % NODES).count, 0);
    assert_int_equal(page->archived, page->last);
}

static void a_new_generation_is_archived_immediately(void **state) {
    (void)state;
    Tercet__Pb__SegmentReply end = TERCET__PB__SEGMENT_REPLY__INIT;
    Tercet__Pb__RecoverRequest req = TERCET__PB__RECOVER_REQUEST__INIT;
    const int survivor = start_archiving(&end);
    const uint64_t last_of_old = page->last;
    uint32_t lost[2];
    struct tc_buf out = {0};
    for (int i = 0; i < 2; i++) {
        cluster_stop(&cluster, (survivor + 1 + i) % NODES, /* power_loss= */ true);
        lost[i] = (uint32_t)((survivor + 1 + i) % NODES) + 1;
    }
    req.group_id = GID;
    req.store_uuid = (ProtobufCBinaryData){STORE_UUID_BYTES, cluster.nodes[survivor].uuid};
    req.lost = lost;
    req.n_lost = 2;
    for (int i = 0; i < 100 && end.archived <= last_of_old; i++) {
        TC_IGNORE(store_recover(cluster.nodes[survivor].store, &req, &out));
        archive_for(300, survivor, &end);
    }
    assert_true(end.archived > last_of_old);
    tc_buf_deinit(&out);
}

int period_tests(void) {
    const struct CMUnitTest tests[] = {
        STREAM_TEST(the_row_follows_the_schema),
        STREAM_TEST(a_quiet_group_rewrites_the_row_by_age),
        STREAM_TEST(only_capturing_groups_send_commit_notices),
        STREAM_TEST(the_end_of_a_period_is_archived_immediately),
        STREAM_TEST(a_new_generation_is_archived_immediately),
    };
    return cmocka_run_group_tests_name("periods", tests, NULL, NULL);
}
