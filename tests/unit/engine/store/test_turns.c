/* Two tables on one store. Slices are so short that a round has one turn, and a turn one
 * comparison. */
#include "index_fixture.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "core/expr/expr.h"
#include "engine/store/request/park.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/schedule/turns.h"
#include "engine/store/schedule/window.h"

#include <stdio.h>

#define GET TERCET__PB__ITEM_OP__ITEM_GET
#define PUT TERCET__PB__ITEM_OP__ITEM_PUT

enum {
    OTHER_GID = 40,
    FLOOD = 100,
    TERMS = 100,
    PER_WINDOW = 8,
};

static int leader;
static struct store *store;          /* the leader's */
static struct tc_buf long_condition; /* true if the item has attribute a, which it tests first */

static int setup_with_cache(void **state, size_t cache_bytes) {
    struct store_options options = index_options();
    options.cache_bytes = cache_bytes;
    options.segment_bytes = 64 << 20; /* an eighth of it may be queued, which holds two floods */
    options.wal_max_bytes = 8 * options.segment_bytes;
    options.readers = 4;
    options.slice_bytes = 1;
    index_setup_with(state, &options);
    struct cluster *c = *state;
    c->table_id++;
    cluster_create_group_as(c, OTHER_GID);
    (void)index_leader(c, OTHER_GID);
    cluster_put(c, 1, "one");
    cluster_run(c, 1000);
    leader = cluster_wait_leader(c);
    store = c->nodes[leader].store;
    c->one_round = true;
    return 0;
}

static int setup(void **state) {
    return setup_with_cache(state, index_options().cache_bytes);
}

static int setup_cold(void **state) {
    return setup_with_cache(state, 1);
}

static int compile_condition(void **state) {
    (void)state;
    struct tc_buf text = {0}, diag = {0};
    struct tc_arena scratch = {0};
    struct expr_ctx ctx = {.scratch = &scratch};
    tc_buf_append_str(&text, "attribute_exists(a)");
    for (int i = 1; i < TERMS; i++)
        tc_buf_printf(&text, " AND pk <> b%d", i);
    const tc_err err =
        expr_compile(EXPR_CONDITION, tc_buf_slice(&text), &ctx, &long_condition, &diag);
    tc_buf_deinit(&text);
    tc_buf_deinit(&diag);
    tc_arena_deinit(&scratch);
    return err != TC_OK;
}

static uint64_t read_group(struct cluster *c, uint64_t group_id) {
    return index_send(c, leader, group_id, GET, ITEM("a", "1", "1", ""), 0);
}

/* Queue FLOOD writes, and return the first one's token. */
static uint64_t queue_flood(struct cluster *c) {
    (void)read_group(c, GID); /* uses up the round */
    const uint64_t first = c->next_token + 1;
    for (int i = 0; i < FLOOD; i++)
        (void)cluster_send(c, leader, &(struct op){.op = PUT, .key = 1, .value = "flood"});
    assert_int_equal(store__find(store, GID)->request.queued_count, FLOOD);
    return first;
}

static void assert_flood_ends(struct cluster *c, uint64_t first, tc_err err) {
    for (uint64_t i = 0; i < FLOOD; i++)
        assert_int_equal(cluster_wait(c, first + i)->err, err);
    assert_int_equal(store->request.queued_bytes, 0);
}

static void reads_of_another_table_pass_a_flood(void **state) {
    struct cluster *c = *state;
    const uint64_t first = queue_flood(c);
    const uint64_t direct = read_group(c, OTHER_GID), queued = read_group(c, OTHER_GID);
    assert_int_equal(store__find(store, OTHER_GID)->request.queued_count, 1);
    for (int i = 0; i < FLOOD && cluster_peek(c, queued) == NULL; i++)
        cluster_drain(c, &c->nodes[leader]);
    assert_int_equal(cluster_wait(c, direct)->err, TC_OK);
    assert_int_equal(cluster_wait(c, queued)->err, TC_OK);
    assert_true(store__find(store, GID)->request.queued_count > FLOOD / 2);
    assert_flood_ends(c, first, TC_OK);
}

static void queued_requests_expire_without_running(void **state) {
    struct cluster *c = *state;
    const uint64_t first = queue_flood(c);
    c->clock.now_ns += (uint64_t)STORE_PARKED_MS_MAX * STORE_MS_NS;
    assert_flood_ends(c, first, TC_EBUSY);
    assert_string_equal(cluster_get(c, 1), "one");
}

static void deleting_a_replica_answers_its_queued_requests(void **state) {
    struct cluster *c = *state;
    const uint64_t first = queue_flood(c);
    assert_int_equal(store_delete_replica(store, GID), TC_OK);
    assert_flood_ends(c, first, TC_EMOVED);
    assert_int_equal(cluster_wait(c, read_group(c, OTHER_GID))->err, TC_OK);
}

static size_t queued_after_rounds(struct cluster *c) {
    for (int i = 0; i < FLOOD; i++)
        cluster_drain(c, &c->nodes[leader]);
    return store__find(store, GID)->request.queued_count;
}

/* PER_WINDOW of these fill a window. */
static void send_large_write(struct cluster *c, bool if_absent) {
    static char value[STORE_WINDOW_BYTES / PER_WINDOW];
    const struct op put = {.op = PUT, .key = 1, .value = value, .if_absent = if_absent};
    memset(value, 'x', sizeof value - 1);
    (void)cluster_send(c, leader, &put);
}

/* Send FLOOD writes, and return the first one's token. */
static uint64_t send_large_writes(struct cluster *c, bool if_absent) {
    const uint64_t first = c->next_token + 1;
    for (int i = 0; i < FLOOD; i++)
        send_large_write(c, if_absent);
    return first;
}

static void large_writes_wait_for_a_commit_and_small_ones_pass(void **state) {
    struct cluster *c = *state;
    const uint64_t first = send_large_writes(c, /* if_absent= */ false), began_ns = c->clock.now_ns;
    const uint64_t small = cluster_send(c, leader, &(struct op){.op = PUT, .key = 2, .value = "s"});
    assert_int_equal(queued_after_rounds(c), FLOOD - PER_WINDOW);
    assert_int_equal(cluster_wait(c, small)->err, TC_OK);
    assert_true((c->clock.now_ns - began_ns) / STORE_MS_NS < STORE_WINDOW_CLOSED_MS_MAX);
    assert_true(queued_after_rounds(c) <= FLOOD - 2 * PER_WINDOW);
    assert_flood_ends(c, first, TC_OK);
}

static void slow_commits_delay_large_writes_only_briefly(void **state) {
    struct cluster *c = *state;
    const uint64_t first = send_large_writes(c, /* if_absent= */ false);
    assert_int_equal(queued_after_rounds(c), FLOOD - PER_WINDOW);
    c->clock.now_ns += (uint64_t)STORE_WINDOW_CLOSED_MS_MAX * STORE_MS_NS;
    assert_int_equal(store__windows_deadline_ns(store), c->clock.now_ns);
    assert_int_equal(queued_after_rounds(c), FLOOD - 2 * PER_WINDOW);
    c->clock.now_ns += (uint64_t)STORE_WINDOW_WAIT_MS_MAX * STORE_MS_NS;
    assert_int_equal(queued_after_rounds(c), 0);
    assert_flood_ends(c, first, TC_OK);
}

/* Send half of what the window allows without any commit. Returns the most writes that waited. */
static size_t send_steadily(struct cluster *c, int count) {
    size_t most = 0;
    for (int i = 0; i < count; i++) {
        c->clock.now_ns += (uint64_t)STORE_WINDOW_CLOSED_MS_MAX * STORE_MS_NS * 2 / PER_WINDOW;
        send_large_write(c, /* if_absent= */ false);
        most = max_u64(most, queued_after_rounds(c));
    }
    return most;
}

static void steady_writes_do_not_wait_for_slow_commits(void **state) {
    const uint64_t first = ((struct cluster *)*state)->next_token + 1;
    assert_int_equal(send_steadily(*state, FLOOD), 0);
    assert_flood_ends(*state, first, TC_OK);
}

static void steady_writes_stop_waiting_after_a_burst(void **state) {
    const uint64_t first = send_large_writes(*state, /* if_absent= */ false);
    assert_true(send_steadily(*state, FLOOD) > 0);
    assert_int_equal(send_steadily(*state, PER_WINDOW), 0);
    assert_flood_ends(*state, first + FLOOD, TC_OK);
}

static void rejected_writes_leave_the_window_open(void **state) {
    const uint64_t first = send_large_writes(*state, /* if_absent= */ true);
    assert_int_equal(queued_after_rounds(*state), 0);
    assert_flood_ends(*state, first, TC_ECONDITION);
}

static void reject_large_writes_for_a_full_queue(struct cluster *c) {
    (void)read_group(c, GID); /* uses up the round */
    store->request.queued_bytes += STORE_QUEUED_BYTES_MAX;
    const uint64_t first = send_large_writes(c, /* if_absent= */ false);
    store->request.queued_bytes -= STORE_QUEUED_BYTES_MAX;
    cluster_drain(c, &c->nodes[leader]);
    assert_int_equal(cluster_wait(c, first)->err, TC_EBUSY);
}

static void writes_that_never_run_free_exactly_their_room(void **state) {
    reject_large_writes_for_a_full_queue(*state);
    const uint64_t first = send_large_writes(*state, /* if_absent= */ false);
    reject_large_writes_for_a_full_queue(*state); /* these never enter the window */
    assert_int_equal(queued_after_rounds(*state), FLOOD - PER_WINDOW);
    assert_flood_ends(*state, first, TC_OK);
}

static void expired_writes_leave_the_window(void **state) {
    struct cluster *c = *state;
    (void)read_group(c, GID); /* uses up the round */
    const uint64_t first = send_large_writes(c, /* if_absent= */ false);
    c->clock.now_ns += (uint64_t)STORE_PARKED_MS_MAX * STORE_MS_NS;
    assert_flood_ends(c, first, TC_EBUSY);
    assert_int_equal(store__tenant(store__find(store, GID))->window.starting_bytes, 0);
}

static void deleting_a_replica_answers_the_writes_outside_its_window(void **state) {
    (void)read_group(*state, GID); /* uses up the round */
    const uint64_t first = send_large_writes(*state, /* if_absent= */ false);
    assert_int_equal(store_delete_replica(store, GID), TC_OK);
    assert_flood_ends(*state, first, TC_EMOVED);
    assert_int_equal(store__windows_deadline_ns(store), UINT64_MAX);
}

/* Check that the request pauses, and replace the item meanwhile. */
static void change_item_during(struct cluster *c, uint64_t token, const char *value) {
    for (int i = 0; i < 3; i++)
        cluster_drain(c, &c->nodes[leader]);
    assert_int_equal(store->request.parked_count, 1);
    assert_null(cluster_peek(c, token));
    assert_int_equal(cluster_do(c, leader, &(struct op){.op = PUT, .key = 1, .value = value}),
                     TC_OK);
}

static uint64_t scan_with_filter(struct cluster *c) {
    Tercet__Pb__RangeRequest req = TERCET__PB__RANGE_REQUEST__INIT;
    req.group_id = GID;
    req.filter = proto_bytes(tc_buf_slice(&long_condition));
    store_range_request(store, ++c->next_token, &req);
    return c->next_token;
}

static void a_filter_pauses_within_an_item_and_keeps_its_version(void **state) {
    struct cluster *c = *state;
    const uint64_t token = scan_with_filter(c);
    change_item_during(c, token, NULL);
    assert_null(cluster_peek(c, token));
    const struct reply *r = cluster_wait(c, token);
    assert_int_equal(r->err, TC_OK);
    Tercet__Pb__RangeReply *m =
        tercet__pb__range_reply__unpack(NULL, r->payload.len, r->payload.data);
    assert_true(m->scanned == 1 && m->count == 1);
    assert_non_null(memmem(m->items.data, m->items.len, "one", 3));
    tercet__pb__range_reply__free_unpacked(m, NULL);
}

static uint64_t delete_conditionally(struct cluster *c) {
    Tercet__Pb__ItemRequest req = TERCET__PB__ITEM_REQUEST__INIT;
    struct tc_buf key = {0};
    const uint64_t id[2] = {++c->next_id, 53};
    cluster_make_key(&key, 1);
    req.group_id = GID;
    req.op = TERCET__PB__ITEM_OP__ITEM_DELETE;
    req.request_id = proto_bytes(tc_slice(id, sizeof id));
    req.key = proto_bytes(tc_buf_slice(&key));
    req.condition = proto_bytes(tc_buf_slice(&long_condition));
    cluster_send_item(store, ++c->next_token, &req);
    tc_buf_deinit(&key);
    return c->next_token;
}

static void a_paused_condition_sees_a_change_of_the_item(void **state) {
    struct cluster *c = *state;
    const uint64_t token = delete_conditionally(c);
    change_item_during(c, token, NULL);
    assert_int_equal(cluster_wait(c, token)->err, TC_ECONDITION);
}

static void a_condition_ends_although_the_item_keeps_changing(void **state) {
    struct cluster *c = *state;
    const uint64_t token = delete_conditionally(c);
    change_item_during(c, token, "two");
    for (int i = 0; cluster_peek(c, token) == NULL; i++) {
        char value[16];
        snprintf(value, sizeof value, "%d", i);
        cluster_put(c, 1, value);
    }
    assert_int_equal(cluster_peek(c, token)->err, TC_OK);
}

static void a_filter_that_runs_out_of_time_returns_its_rows(void **state) {
    struct cluster *c = *state;
    for (int key = 2; key < FLOOD; key++)
        cluster_put(c, key, "more");
    const uint64_t token = scan_with_filter(c);
    for (int i = 0; i < TERMS + 10; i++)
        cluster_drain(c, &c->nodes[leader]);
    assert_null(cluster_peek(c, token));
    c->clock.now_ns += (uint64_t)STORE_PARKED_MS_MAX * STORE_MS_NS;
    const struct reply *r = cluster_wait(c, token);
    assert_int_equal(r->err, TC_OK);
    Tercet__Pb__RangeReply *m =
        tercet__pb__range_reply__unpack(NULL, r->payload.len, r->payload.data);
    assert_in_range(m->count, 1, FLOOD - 2);
    tercet__pb__range_reply__free_unpacked(m, NULL);
}

static int comparisons_left;

/* A handler whose comparisons take 10 ms each. It pauses as a condition does. */
static void compare_slowly(struct store *s, uint64_t token, void *state) {
    struct cluster *c = state;
    (void)store__request_should_yield(s); /* nothing is repeated */
    do
        c->clock.now_ns += UINT64_C(10) * STORE_MS_NS;
    while (--comparisons_left > 0 && !store__request_should_yield(s));
    if (comparisons_left > 0)
        store__request_yield(s);
    else
        store__reply(s, token, TC_OK, NULL);
}

static void keep_state(void *state) {
    (void)state;
}

/* Run `ms` of comparisons, and check that no round holds more than a few of them. */
static tc_err compare_for(struct cluster *c, store_handler *run, int ms) {
    const struct store_continuation work = {.run = run, .drop = keep_state, .state = c};
    const uint64_t token = ++c->next_token;
    comparisons_left = ms / 10;
    store__request_run_take(store, GID, token, work);
    while (cluster_peek(c, token) == NULL) {
        const int before = comparisons_left;
        cluster_drain(c, &c->nodes[leader]);
        assert_in_range(before - comparisons_left, 0, 3);
    }
    return cluster_peek(c, token)->err;
}

static void compare_after_a_result(struct store *s, uint64_t token, void *state) {
    store__request_note_partial_result(s, /* has_result= */ true);
    compare_slowly(s, token, state);
}

static void long_work_gets_more_time_but_keeps_pausing(void **state) {
    const int late_ms = STORE_PARKED_MS_MAX + 100;
    assert_int_equal(compare_for(*state, compare_slowly, late_ms), TC_OK);
    assert_int_equal(compare_for(*state, compare_slowly, late_ms + STORE_GRACE_MS), TC_EBUSY);
    assert_int_equal(compare_for(*state, compare_after_a_result, late_ms), TC_EBUSY);
}

static uint64_t slow_in_requests_ns(struct tc_clock *clock) {
    struct sim_clock *sim = TC_CONTAINER(clock, struct sim_clock, clock);
    if (store->schedule.time.depth > 0)
        sim->now_ns += UINT64_C(10) * STORE_MS_NS;
    return sim->now_ns;
}

static void a_slow_scan_with_too_few_rows_for_a_page_gets_more_time(void **state) {
    struct cluster *c = *state;
    Tercet__Pb__RangeRequest req = TERCET__PB__RANGE_REQUEST__INIT;
    req.group_id = GID;
    for (int key = 2; key < FLOOD; key++)
        cluster_put(c, key, "more");
    store_range_request(store, ++c->next_token, &req);
    const struct sim_clock start = c->clock;
    c->clock.clock.mono_ns = slow_in_requests_ns;
    while (c->clock.now_ns < start.now_ns + UINT64_C(1400) * STORE_MS_NS) {
        cluster_drain(c, &c->nodes[leader]);
        assert_null(cluster_peek(c, c->next_token));
    }
    c->clock = start;
    c->clock.now_ns += (uint64_t)STORE_PARKED_MS_MAX * STORE_MS_NS;
    assert_int_equal(cluster_wait(c, c->next_token)->err, TC_OK);
}

/* Needs a turn in every round, until it expires. */
static void yield_forever(struct store *s, uint64_t token, void *state) {
    (void)token;
    (void)state;
    store__request_yield(s);
}

static void a_cold_read_does_not_wait_behind_paused_requests(void **state) {
    struct cluster *c = *state;
    const struct store_continuation work = {.run = yield_forever, .drop = keep_state};
    c->nodes[leader].reads_hang = true;
    const uint64_t token = read_group(c, GID);
    for (int i = 0; i < FLOOD; i++)
        store__request_run_take(store, GID, ++c->next_token, work);
    for (int i = 0; i < 4 * FLOOD; i++)
        cluster_drain(c, &c->nodes[leader]);
    assert_null(cluster_peek(c, token));
    for (int i = 0; i < FLOOD / 10; i++) {
        for (struct store_job *j; (j = store_read_take(store)) != NULL; store_job_done(store, j))
            store_job_run(j);
        store__request_run_take(store, GID, ++c->next_token, work); /* uses up the round */
        cluster_drain(c, &c->nodes[leader]);
    }
    assert_non_null(cluster_peek(c, token));
    assert_int_equal(cluster_peek(c, token)->err, TC_OK);
}

/* Both tables consume the same capacity units. */
static void overload_throttles_only_the_table_that_uses_the_time(void **state) {
    struct cluster *c = *state;
    const uint64_t ms_ns = STORE_MS_NS;
    int throttled = 0;
    for (int i = 0; i < 300; i++) {
        store_report_round_time(store, 200 * ms_ns);
        store__work_charge(store__find(store, GID), 8 * ms_ns, store__now_ns(store));
        store__work_charge(store__find(store, OTHER_GID), 2 * ms_ns, store__now_ns(store));
        throttled += cluster_wait(c, read_group(c, GID))->err == TC_ETHROTTLED;
        assert_int_equal(cluster_wait(c, read_group(c, OTHER_GID))->err, TC_OK);
        cluster_run(c, 10);
    }
    assert_true(throttled > 50);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, index_teardown)

int turn_tests(void);
int turn_tests(void) {
    const struct CMUnitTest tests[] = {
        TEST(reads_of_another_table_pass_a_flood),
        TEST(queued_requests_expire_without_running),
        TEST(deleting_a_replica_answers_its_queued_requests),
        TEST(large_writes_wait_for_a_commit_and_small_ones_pass),
        TEST(slow_commits_delay_large_writes_only_briefly),
        TEST(steady_writes_do_not_wait_for_slow_commits),
        TEST(steady_writes_stop_waiting_after_a_burst),
        TEST(rejected_writes_leave_the_window_open),
        TEST(writes_that_never_run_free_exactly_their_room),
        TEST(expired_writes_leave_the_window),
        TEST(deleting_a_replica_answers_the_writes_outside_its_window),
        TEST(a_filter_pauses_within_an_item_and_keeps_its_version),
        TEST(a_paused_condition_sees_a_change_of_the_item),
        TEST(a_condition_ends_although_the_item_keeps_changing),
        TEST(a_filter_that_runs_out_of_time_returns_its_rows),
        TEST(a_slow_scan_with_too_few_rows_for_a_page_gets_more_time),
        TEST(long_work_gets_more_time_but_keeps_pausing),
        cmocka_unit_test_setup_teardown(a_cold_read_does_not_wait_behind_paused_requests,
                                        setup_cold, index_teardown),
        TEST(overload_throttles_only_the_table_that_uses_the_time),
    };
    const int failed = cmocka_run_group_tests_name("turns", tests, compile_condition, NULL);
    tc_buf_deinit(&long_condition);
    return failed;
}
