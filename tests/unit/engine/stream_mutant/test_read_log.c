/* The errors and limits of ReadLog. The store simulator checks its entries under faults. */
#include "fixture.h"

#include "engine/store/stream/log_page.h"

static void errors_describe_the_replica(void **state) {
    (void)state;
    const int leader = leader_node(), follower = (leader + 1) % NODES;
    Tercet__Pb__ReadLogRequest req = log_request(UINT64_MAX);
    req.leader_only = true;
    assert_int_equal(read_log(SPARE, req), TC_ENOTFOUND);
    assert_null(page->partition);
    assert_int_equal(read_log(follower, req), TC_ENOTLEADER);
    assert_int_equal(page->partition->leader_replica_id, leader + 1);
    assert_true(page->now_ms > 0);
    assert_int_equal(page->partition->schema.len, 0);
    assert_int_equal(read_log(leader, req), TC_OK);
    assert_true(page->current && !page->sealed && page->entries.len == 0);
    assert_int_equal(store_reinstall(cluster.nodes[follower].store, GID), TC_OK);
    assert_int_equal(read_log(follower, log_request(1)), TC_EUNAVAILABLE);
    cluster.nodes[leader].cut = true;
    run_for(3000);
    assert_int_equal(read_log(leader, req), TC_ENOTLEADER);
    assert_int_equal(read_log(leader, log_request(1)), TC_OK);
    assert_false(page->current);
}

static void a_restarted_store_reports_no_time_until_it_hears_a_peer(void **state) {
    (void)state;
    cluster_stop(&cluster, 0, /* power_loss= */ false);
    cluster_start(&cluster, 0);
    assert_int_equal(read_log(0, log_request(0)), TC_OK);
    assert_int_equal(page->now_ms, 0);
    run_for(3000);
    assert_int_equal(read_log(0, log_request(0)), TC_OK);
    assert_true(page->now_ms > 0);
}

static void a_trimmed_entry_is_stale(void **state) {
    (void)state;
    for (int i = 0; i < 300; i++)
        cluster_put(&cluster, X, "a");
    run_for(70000);
    assert_int_equal(read_log(0, log_request(1)), TC_ESTALE);
    assert_true(page->last > 300 && page->archived > 300 && page->capture_row.len > 0);
}

static void a_page_has_one_entry_or_at_most_a_mebibyte(void **state) {
    (void)state;
    for (int i = 0; i < 4; i++)
        cluster_put(&cluster, KEYS + i, long_value(300000));
    assert_int_equal(read_log(leader_node(), log_request(1)), TC_OK);
    assert_in_range(page->entries.len, 900000, STORE_LOG_PAGE_BYTES_MAX);
    Tercet__Pb__ReadLogRequest req = log_request(page->last - 1);
    req.max_bytes = 1;
    assert_int_equal(read_log(leader_node(), req), TC_OK);
    assert_in_range(page->entries.len, 300000, 301000);
}

static void a_hanging_disk_delays_only_a_bounded_number_of_reads(void **state) {
    (void)state;
    uint64_t tokens[STORE_LOG_PAGES_MAX];
    struct store_job *jobs[STORE_STREAM_READERS];
    cluster.options.wal_cache_bytes = 0;
    cluster.options.readers = 4;
    restart_stores();
    cluster_put(&cluster, X, "a");
    const int leader = leader_node();
    struct node *n = &cluster.nodes[leader];
    n->reads_hang = true;
    for (int i = 0; i < STORE_LOG_PAGES_MAX; i++)
        tokens[i] = send_read(leader, log_request(1));
    for (int i = 0; i < STORE_STREAM_READERS; i++)
        assert_non_null(jobs[i] = store_read_take(n->store));
    assert_null(store_read_take(n->store));
    assert_int_equal(read_log(leader, log_request(1)), TC_EBUSY);
    assert_int_equal(read_log(leader, log_request(0)), TC_OK);
    cluster_put(&cluster, X, "b");
    assert_int_equal(store_delete_replica(n->store, GID), TC_OK);
    assert_null(cluster_peek(&cluster, tokens[0]));
    for (int i = 0; i < STORE_STREAM_READERS; i++) {
        store_job_run(jobs[i]);
        store_job_done(n->store, jobs[i]);
    }
    n->reads_hang = false;
    for (int i = 0; i < STORE_LOG_PAGES_MAX; i++)
        assert_true(wait_for_page(tokens[i]) == TC_OK && page->entries.len > 0);
}

int read_log_tests(void) {
    const struct CMUnitTest tests[] = {
        STREAM_TEST(errors_describe_the_replica),
        STREAM_TEST(a_restarted_store_reports_no_time_until_it_hears_a_peer),
        STREAM_TEST(a_trimmed_entry_is_stale),
        STREAM_TEST(a_page_has_one_entry_or_at_most_a_mebibyte),
        STREAM_TEST(a_hanging_disk_delays_only_a_bounded_number_of_reads),
    };
    return cmocka_run_group_tests_name("ReadLog", tests, NULL, NULL);
}
