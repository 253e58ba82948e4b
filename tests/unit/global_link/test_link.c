/* How a link uses memory, time and the network. tests/sim/global checks that it loses no write. */
#include "fixture.h"

static uint64_t watermark(const struct global_link *link) {
    return global_checkpoint_watermark_ns(global_link_checkpoint(link, &fx.arena), EPOCH);
}

static struct global_link *open_tailing(void) {
    struct global_link *link = open_link(false, NULL);
    assert_non_null(respond(TC_OK, page_at(10))->scan);
    assert_int_equal(watermark(link), 10);
    assert_int_equal(fx.notifications, fx.open_count);
    return link;
}

static void a_deferred_row_holds_only_the_watermark(void **state) {
    (void)state;
    struct global_link *link = open_tailing();
    respond(TC_OK, with_row(with_row(page_at(11), 1, 11, 8), 2, 11, 8));
    assert_null(fx.group_calls);
    acknowledge(take(&fx.peer_calls), 1);
    pass_time(20);
    struct call *retry = take(&fx.peer_calls);
    assert_int_equal(retry->batch->n_rows, 1);
    for (uint64_t index = 12; index <= 1000; index++) {
        respond(TC_OK, with_row(page_at(index), 3, index, 8));
        acknowledge(take(&fx.peer_calls), 0);
        pass_time(20);
    }
    assert_int_equal(watermark(link), 10);
    acknowledge(retry, 0);
    assert_int_equal(watermark(link), 1000);
    assert_int_equal(fx.event_rows[GLOBAL_EVENT_ACKNOWLEDGED], 991);
}

/* Stay 50 entries behind a growing log. Queries are answered from the given generation. */
static uint64_t lag_behind(struct global_link *link, uint64_t generation) {
    for (uint64_t index = 11; index <= 1000; index++) {
        if (fx.group_calls->group->control != NULL) {
            Tercet__Pb__GroupReply *end = page_at(index + 50);
            end->position->generation = generation;
            respond(TC_OK, end);
        }
        Tercet__Pb__GroupReply *page = with_row(page_at(index), 1, index, 8);
        page->position->time_ns = fx.group_calls->group->tail->after->time_ns;
        page->entries_behind = 50;
        respond(TC_OK, page);
        assert_true(watermark(link) < index);
        acknowledge(take(&fx.peer_calls), 0);
    }
    return watermark(link);
}

static void a_link_that_never_catches_up_raises_its_watermark(void **state) {
    (void)state;
    assert_in_range(lag_behind(open_tailing(), 0), 900, 1000);
}

static void the_end_of_a_recovered_log_gives_no_watermark(void **state) {
    (void)state;
    assert_int_equal(lag_behind(open_tailing(), 1), 10);
}

static void a_large_entry_becomes_sorted_batches(void **state) {
    (void)state;
    struct global_link *link = open_tailing();
    Tercet__Pb__GroupReply *page = page_at(20);
    const uint64_t hashes[] = {3, 1, 2, 1};
    for (size_t i = 0; i < 4; i++)
        with_row(page, hashes[i], 11 + i, 400000);
    respond(TC_OK, page);
    struct call *first = take(&fx.peer_calls), *second = take(&fx.peer_calls);
    assert_int_equal(first->batch->n_rows, 2);
    assert_int_equal(first->batch->rows[0]->time_ns, 14);
    assert_int_equal(first->batch->rows[1]->time_ns, 13);
    assert_int_equal(second->batch->n_rows, 1);
    acknowledge(first, 0);
    assert_int_equal(watermark(link), 10);
    acknowledge(second, 0);
    assert_int_equal(watermark(link), 20);
}

static void an_absent_peer_gets_only_probes(void **state) {
    (void)state;
    struct global_link *link = open_tailing();
    respond(TC_OK, with_row(page_at(11), 1, 11, 8));
    size_t calls = 0, rows = 0;
    for (uint64_t second = 1; second <= 600; second++) {
        for (; fx.peer_calls != NULL; calls++) {
            struct call *call = take(&fx.peer_calls);
            rows += call->batch->n_rows;
            call->region_done(call->arg, TC_EUNAVAILABLE, NULL);
        }
        pass_time(1000);
        while (fx.group_calls != NULL) { /* one entry in ten has a write of this region */
            Tercet__Pb__GroupReply *sample =
                page_at(fx.group_calls->group->tail->after->index + 10);
            sample->entries_behind = 20;
            respond(TC_OK, with_row(sample, 1, 12, 8));
        }
    }
    assert_int_equal(rows, 1);
    assert_in_range(calls, 590, 610);
    const Tercet__Pb__LinkHealth *health = global_link_health(link, &fx.arena);
    assert_in_range(health->backlog, 597, 601);
    assert_int_equal(health->backlog_age_ms, 600000);
    assert_non_null(strstr(health->problem, "cannot send to eu-west-1"));

    pass_time(1100);
    while (fx.peer_calls != NULL)
        acknowledge(take(&fx.peer_calls), 0);
    assert_int_equal(watermark(link), 11);
    assert_string_equal(global_link_health(link, &fx.arena)->problem, "");
}

static void the_backlog_is_not_zero_before_the_end_of_the_log(void **state) {
    (void)state;
    struct global_link *link = open_link(false, NULL);
    Tercet__Pb__GroupReply *pages[] = {page_at(10), page_at(20), page_at(15), page_at(20)};
    pages[0]->next = hash_key(5);
    pages[2]->entries_behind = 5;
    for (size_t i = 0; i < 4; i++) {
        pass_time(100);
        assert_int_equal(global_link_health(link, &fx.arena)->backlog, 1);
        assert_int_equal(global_link_health(link, &fx.arena)->backlog_age_ms, 0);
        assert_int_equal(respond(TC_OK, pages[i])->scan != NULL, i < 2);
    }
    assert_int_equal(global_link_health(link, &fx.arena)->backlog, 0);
}

static void find_groups(uint64_t count) {
    for (uint64_t found = 0; found < count || fx.group_calls != NULL;) {
        const Tercet__Pb__GroupRequest *request = fx.group_calls->group;
        Tercet__Pb__GroupReply *page = page_at(10);
        page->group_end = request->scan ? hash_key(++found % count) : request->end;
        respond(TC_OK, page);
    }
}

static void thousands_of_groups_stay_within_the_memory(void **state) {
    (void)state;
    enum {
        GROUPS = 2000,
        ITEM_BYTES = 20000
    };
    struct global_link *link = open_link(false, NULL);
    find_groups(GROUPS);
    assert_int_equal(watermark(link), 10);
    pass_time(20);
    size_t polls = 0, batches = 0;
    for (; fx.group_calls != NULL; polls++) {
        Tercet__Pb__GroupReply *page = with_row(page_at(11), 1, 11, ITEM_BYTES);
        page->group_end = fx.group_calls->group->end;
        respond(TC_OK, page);
    }
    for (const struct call *call = fx.peer_calls; call != NULL; call = call->next)
        batches++;
    assert_int_equal(polls, GROUPS);
    assert_in_range(batches * ITEM_BYTES, MEMORY_BYTES / 16, MEMORY_BYTES / 4);

    struct global_link *other = open_link(false, NULL);
    respond(TC_OK, page_at(11));
    assert_int_equal(watermark(other), 11);
}

static void an_absent_peer_gives_up_memory_beyond_its_share(void **state) {
    (void)state;
    struct global_link *link = open_tailing();
    respond(TC_OK, with_row(page_at(11), 1, 11, MEMORY_BYTES / 4));
    struct call *call = take(&fx.peer_calls);
    call->region_done(call->arg, TC_EUNAVAILABLE, NULL);
    for (int second = 0; second < 20; second++) {
        pass_time(1000);
        while (fx.group_calls != NULL)
            respond(TC_OK, page_at(11));
    }
    assert_int_equal(global_link_health(link, &fx.arena)->backlog, 1);
    while (fx.peer_calls != NULL)
        acknowledge(take(&fx.peer_calls), 0);
    assert_int_equal(watermark(link), 10);
    assert_int_equal(respond(TC_OK, page_at(11))->scan->after_ns, 10);
}

static void a_failed_group_does_not_hide_the_later_ones(void **state) {
    (void)state;
    struct global_link *link = open_link(false, NULL);
    Tercet__Pb__GroupReply failure = TERCET__PB__GROUP_REPLY__INIT;
    failure.group_end = hash_key(0x30);
    respond(TC_EUNAVAILABLE, &failure);
    respond(TC_OK, page_at(10));
    const Tercet__Pb__LinkCheckpoint *c = global_link_checkpoint(link, &fx.arena);
    assert_int_equal(c->n_ranges, 2);
    assert_int_equal(c->ranges[0]->time_ns, 0);
    assert_memory_equal(c->ranges[1]->start.data, failure.group_end.data, 8);
    assert_int_equal(c->ranges[1]->time_ns, 10);
}

/* Respond with a backlog that never ends, and return the bytes that were read until reads stop. */
static size_t read_backlog(struct call *read) {
    enum {
        ITEM_BYTES = 10000
    };
    size_t bytes = 0;
    assert_null(fx.group_calls);
    read->next = NULL;
    for (fx.group_calls = read; fx.group_calls != NULL; bytes += ITEM_BYTES) {
        Tercet__Pb__GroupReply *page = with_row(page_at(11 + bytes), 1, 11, ITEM_BYTES);
        page->group_end = read->group->end;
        page->entries_behind = 1;
        respond(TC_OK, page);
    }
    return bytes;
}

static void idle_links_lend_their_memory(void **state) {
    (void)state;
    struct call *polls[LINKS_MAX];
    for (size_t i = 0; i < LINKS_MAX; i++) {
        open_tailing();
        respond(TC_OK, page_at(10));
    }
    pass_time(20);
    for (size_t i = 0; i < LINKS_MAX; i++)
        polls[i] = take(&fx.group_calls);
    size_t bytes = read_backlog(polls[0]);
    assert_true(bytes > MEMORY_BYTES / 100);
    for (size_t i = 1; i < LINKS_MAX; i++)
        bytes += read_backlog(polls[i]);
    assert_true(bytes < MEMORY_BYTES / 4);
}

static void blocked_ranges_leave_memory_for_the_others(void **state) {
    (void)state;
    enum {
        GROUPS = 8
    };
    struct call *polls[GROUPS];
    open_link(false, NULL);
    find_groups(GROUPS);
    pass_time(20);
    for (size_t i = 0; i < GROUPS; i++)
        polls[i] = take(&fx.group_calls);
    for (size_t i = 0; i < GROUPS; i++)
        assert_true(read_backlog(polls[i]) > 100000);
}

/* Answer the oldest read with one row, which must be sent immediately. */
static void deliver_row(void) {
    const Tercet__Pb__GroupRequest *read = fx.group_calls->group;
    const uint64_t index = read->tail->after->index + 1;
    Tercet__Pb__GroupReply *page = with_row(page_at(index), 1, index, 8);
    page->group_end = read->end;
    respond(TC_OK, page);
    acknowledge(take(&fx.peer_calls), 0);
}

/* Answer the reads at different times, and return the time until all are repeated together. */
static uint64_t busy_cycle_ms(size_t groups) {
    const uint64_t began_ms = fx.now_ms;
    for (size_t i = 0; i < groups; i++) {
        deliver_row();
        pass_time(i < 8);
    }
    assert_null(fx.group_calls);
    while (fx.group_calls == NULL)
        pass_time(1);
    size_t reads = 0;
    for (const struct call *call = fx.group_calls; call != NULL; call = call->next)
        reads++;
    assert_int_equal(reads, groups);
    return fx.now_ms - began_ms;
}

static void check_cycles(size_t groups, uint64_t expected_ms) {
    open_link(false, NULL);
    find_groups(groups);
    for (int burst = 0; burst < 2; burst++) {
        pass_time(500);
        assert_int_equal(busy_cycle_ms(groups), 15);
        for (int i = 0; i < 5; i++)
            assert_int_equal(busy_cycle_ms(groups), expected_ms);
    }
}

static void one_busy_group_pauses_briefly(void **state) {
    (void)state;
    check_cycles(1, 15);
}

static void busy_groups_share_a_longer_pause(void **state) {
    (void)state;
    check_cycles(8, 40);
}

static void the_shared_pause_is_limited(void **state) {
    (void)state;
    check_cycles(64, 100);
}

static void a_row_that_is_always_deferred_is_read_again(void **state) {
    (void)state;
    struct global_link *link = open_tailing();
    respond(TC_OK, with_row(page_at(11), 1, 11, 8));
    for (pass_time(20); fx.group_calls->group->tail; pass_time(1100)) {
        assert_true(fx.now_ms < 120000);
        acknowledge(take(&fx.peer_calls), 1);
        respond(TC_OK, page_at(12));
    }
    assert_int_equal(respond(TC_OK, with_row(page_at(13), 1, 13, 4))->scan->after_ns, 10);
    assert_int_equal(watermark(link), 10);
    acknowledge(take(&fx.peer_calls), 0);
    assert_int_equal(watermark(link), 13);
}

static void a_fill_is_stalled_until_it_advances(void **state) {
    (void)state;
    pass_time(100000);
    struct global_link *link = open_link(true, NULL);
    Tercet__Pb__GroupReply *page = with_row(page_at(10), 1, 0, 8);
    page->next = hash_key(2);
    assert_false(respond(TC_OK, page_at(10))->scan->items);
    assert_true(respond(TC_OK, page)->scan->items);
    assert_false(global_link_fill_is_stalled(link));
    acknowledge(take(&fx.peer_calls), 1);
    pass_time(60000);
    assert_non_null(respond(TC_OK, page_at(11))->tail);
    assert_true(global_link_fill_is_stalled(link));
    acknowledge(take(&fx.peer_calls), 0);
    assert_false(global_link_fill_is_stalled(link));
    assert_true(respond(TC_OK, page_at(11))->scan->items);
    pass_time(60000);
    assert_false(global_link_fill_is_stalled(link));
}

static void a_fill_resumes_after_its_checkpoint(void **state) {
    (void)state;
    struct global_link *link = open_link(true, NULL);
    respond(TC_OK, page_at(10));
    Tercet__Pb__GroupReply *page = with_row(page_at(10), 1, 0, 8);
    page->next = hash_key(UINT64_C(1) << 62);
    assert_true(respond(TC_OK, page)->scan->items);
    acknowledge(take(&fx.peer_calls), 0);
    assert_int_equal(global_link_health(link, &fx.arena)->fill_permille, 249);
    while (fx.group_calls != NULL)
        respond(TC_ECLOSED, NULL);

    link = open_link(true, global_link_checkpoint(link, &fx.arena));
    assert_int_equal(respond(TC_OK, page_at(11))->scan->after_ns, 10);
    assert_int_equal(fx.notifications, 0);
    assert_memory_equal(respond(TC_OK, page_at(11))->key.data, page->next.data, 8);
    assert_true(global_checkpoint_is_filled(global_link_checkpoint(link, &fx.arena), EPOCH));
    assert_false(global_link_health(link, &fx.arena)->filling);
    assert_int_equal(fx.notifications, 1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        FIXTURE_TEST(a_deferred_row_holds_only_the_watermark),
        FIXTURE_TEST(a_link_that_never_catches_up_raises_its_watermark),
        FIXTURE_TEST(the_end_of_a_recovered_log_gives_no_watermark),
        FIXTURE_TEST(a_large_entry_becomes_sorted_batches),
        FIXTURE_TEST(an_absent_peer_gets_only_probes),
        FIXTURE_TEST(the_backlog_is_not_zero_before_the_end_of_the_log),
        FIXTURE_TEST(thousands_of_groups_stay_within_the_memory),
        FIXTURE_TEST(an_absent_peer_gives_up_memory_beyond_its_share),
        FIXTURE_TEST(a_failed_group_does_not_hide_the_later_ones),
        FIXTURE_TEST(idle_links_lend_their_memory),
        FIXTURE_TEST(blocked_ranges_leave_memory_for_the_others),
        FIXTURE_TEST(one_busy_group_pauses_briefly),
        FIXTURE_TEST(busy_groups_share_a_longer_pause),
        FIXTURE_TEST(the_shared_pause_is_limited),
        FIXTURE_TEST(a_row_that_is_always_deferred_is_read_again),
        FIXTURE_TEST(a_fill_is_stalled_until_it_advances),
        FIXTURE_TEST(a_fill_resumes_after_its_checkpoint),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) + run_checkpoint_tests() + run_intake_tests();
}
