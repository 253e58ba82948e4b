/* The response to a write waits, for a limited time, until its rows have reached the global
 * index. */
#include "index_fixture.h"

#include "engine/store/store_private.h"

#include <stdio.h>

enum {
    WAIT_MS = 40,
};

/* A fake index, which holds the last batch of rows until the test responds to it. */
static struct {
    struct node *from;
    uint64_t token;
    size_t rows; /* 0 if no batch is held */
} held;

static void hold_rows(struct cluster *c, struct node *n, const struct store_effect *e) {
    (void)c;
    Tercet__Pb__IndexRequest *m =
        tercet__pb__index_request__unpack(NULL, e->payload.len, e->payload.data);
    held.from = n;
    held.token = e->token;
    held.rows = m->n_rows;
    tercet__pb__index_request__free_unpacked(m, NULL);
}

static void respond_to_held_rows(struct cluster *c, tc_err err) {
    tc_err errs[STORE_INDEX_ROWS_MAX];
    for (size_t i = 0; i < STORE_INDEX_ROWS_MAX; i++)
        errs[i] = err;
    assert_true(held.rows > 0);
    size_t rows = held.rows;
    held.rows = 0;
    store_index_done(held.from->store, held.token, errs, rows);
    cluster_drain(c, held.from);
}

static void set_wait(struct cluster *c, uint64_t ms) {
    for (int n = 0; n < NODES; n++)
        c->nodes[n].store->options.index_wait_ms = ms;
}

static void start_fake_index(struct cluster *c) {
    held.rows = 0;
    index_install_schema(c, 1);
    cluster_run(c, 500); /* lets the backfill of the empty table finish */
    c->on_rows = hold_rows;
    set_wait(c, WAIT_MS);
}

static uint64_t send_put(struct cluster *c, const char *json) {
    return index_send(c, index_leader(c, GID), GID, TERCET__PB__ITEM_OP__ITEM_PUT, json,
                      ++c->next_id);
}

static bool has_response(struct cluster *c, uint64_t token) {
    const struct reply *r = cluster_peek(c, token);
    if (r)
        assert_int_equal(r->err, TC_OK);
    return r != NULL;
}

static void wait_for_rows(struct cluster *c) {
    for (int i = 0; i < 20 && held.rows == 0; i++)
        cluster_run(c, 1);
    assert_true(held.rows > 0);
}

#define ROW(pk, g) ITEM(pk, "1", "5", ",\"g\":{\"S\":\"" g "\"}")

static void a_response_waits_for_its_index_rows(void **state) {
    struct cluster *c = *state;
    start_fake_index(c);
    uint64_t first = send_put(c, ROW("a", "q"));
    wait_for_rows(c);
    uint64_t second = send_put(c, ROW("b", "q"));
    uint64_t apart = send_put(c, ITEM("c", "1", "5", "")); /* has no global index row */
    cluster_run(c, 8);
    assert_true(has_response(c, apart));
    assert_false(has_response(c, first));
    respond_to_held_rows(c, TC_OK);
    assert_true(has_response(c, first));
    assert_false(has_response(c, second)); /* its row is in the next batch */
    wait_for_rows(c);
    assert_false(has_response(c, second));
    respond_to_held_rows(c, TC_OK);
    assert_true(has_response(c, second));
}

static uint32_t count_pending(struct cluster *c) {
    struct node *leader = &c->nodes[index_leader(c, GID)];
    Tercet__Pb__RangeRequest req = TERCET__PB__RANGE_REQUEST__INIT;
    req.group_id = GID;
    req.consistent = req.auxiliary = true;
    req.index_id = INDEX_ID_PENDING;
    store_range_request(leader->store, ++c->next_token, &req);
    cluster_drain(c, leader);
    const struct reply *r = cluster_wait(c, c->next_token);
    assert_int_equal(r->err, TC_OK);
    Tercet__Pb__RangeReply *reply =
        tercet__pb__range_reply__unpack(NULL, r->payload.len, r->payload.data);
    const uint32_t count = reply->count;
    tercet__pb__range_reply__free_unpacked(reply, NULL);
    return count;
}

static void an_index_lag_delays_the_rows_but_not_the_response(void **state) {
    struct cluster *c = *state;
    start_fake_index(c);
    index_install_timing(c, 2, (struct index_test_timing){.index_lag_ms = 2000});
    cluster_run(c, 500);
    assert_int_equal(count_pending(c), 0);
    uint64_t token = send_put(c, ROW("a", "q"));
    cluster_run(c, WAIT_MS / 2);
    assert_true(has_response(c, token));
    cluster_run(c, 1800);
    assert_int_equal(held.rows, 0);
    cluster_run(c, 400);
    assert_int_equal(count_pending(c), 1);
    respond_to_held_rows(c, TC_OK);
    assert_int_equal(count_pending(c), 0);
}

/* A backfill stays open for a while after its last item, and then looks for further ones. */
static void a_backfill_does_not_overtake_an_index_lag(void **state) {
    struct cluster *c = *state;
    held.rows = 0;
    c->on_rows = hold_rows;
    index_put(c, GID, ROW("a", "q"));
    index_install_timing(c, 1, (struct index_test_timing){.index_lag_ms = 4000});
    cluster_run(c, 500);
    respond_to_held_rows(c, TC_OK);
    index_put(c, GID, ITEM("a", "2", "5", ",\"g\":{\"S\":\"q\"}"));
    cluster_run(c, 3000);
    assert_int_equal(held.rows, 0);
    cluster_run(c, 1500);
    assert_int_equal(held.rows, 1);
    respond_to_held_rows(c, TC_OK);
}

/* The row in flight reflects the item before the second write, so that write keeps waiting. */
static void an_older_row_does_not_release_a_newer_write(void **state) {
    struct cluster *c = *state;
    start_fake_index(c);
    uint64_t first = send_put(c, ROW("a", "q"));
    wait_for_rows(c);
    uint64_t second = send_put(c, ROW("a", "r"));
    cluster_run(c, 8);
    respond_to_held_rows(c, TC_OK);
    assert_true(has_response(c, first));
    assert_false(has_response(c, second));
    wait_for_rows(c);
    respond_to_held_rows(c, TC_OK);
    assert_true(has_response(c, second));
}

/* Only one write waits for an unresponsive index. Later writes do not wait until the index has
 * caught up. */
static void an_unresponsive_index_delays_one_write(void **state) {
    struct cluster *c = *state;
    start_fake_index(c);
    uint64_t first = send_put(c, ROW("a", "q"));
    cluster_run(c, WAIT_MS / 2);
    assert_false(has_response(c, first));
    cluster_run(c, WAIT_MS);
    assert_true(has_response(c, first));
    uint64_t second = send_put(c, ROW("b", "q"));
    cluster_run(c, 8);
    assert_true(has_response(c, second));
    respond_to_held_rows(c, TC_OK);
    wait_for_rows(c);
    respond_to_held_rows(c, TC_OK);
    uint64_t third = send_put(c, ROW("c", "q"));
    wait_for_rows(c);
    assert_false(has_response(c, third));
    respond_to_held_rows(c, TC_OK);
    assert_true(has_response(c, third));
}

static void a_rejection_ends_the_wait(void **state) {
    struct cluster *c = *state;
    start_fake_index(c);
    uint64_t first = send_put(c, ROW("a", "q"));
    wait_for_rows(c);
    respond_to_held_rows(c, TC_ETHROTTLED);
    assert_true(has_response(c, first));
    uint64_t second = send_put(c, ROW("b", "q"));
    cluster_run(c, 8);
    assert_true(has_response(c, second));
}

/* The waiting writes are committed, so they succeed when the wait ends early. Their outcome never
 * becomes unknown. */
static void dropping_the_index_ends_the_wait(void **state) {
    struct cluster *c = *state;
    start_fake_index(c);
    set_wait(c, 60000);
    uint64_t first = send_put(c, ROW("a", "q"));
    wait_for_rows(c);
    struct index_schema next = index_schema_at(2);
    uint64_t version = 0;
    next.def_count = 1; /* the global index is dropped */
    for (int i = 0; i < PATIENCE && version < 2; i++, cluster_run(c, 1))
        (void)index_set_schema(c, index_leader(c, GID), GID, &next, &version);
    cluster_run(c, 500);
    assert_true(has_response(c, first));
}

static void a_zero_timeout_disables_the_wait(void **state) {
    struct cluster *c = *state;
    start_fake_index(c);
    set_wait(c, 0);
    uint64_t first = send_put(c, ROW("a", "q"));
    wait_for_rows(c);
    cluster_run(c, 4);
    assert_true(has_response(c, first));
}

/* Sending a delivered row or a vacated key again would be harmless, but wasteful. */
static void deletions_wait_for_the_next_write_or_a_timeout(void **state) {
    struct cluster *c = *state;
    const char *const items[] = {ROW("a", "q"), ROW("a", "r"), ROW("a", "s")};
    start_fake_index(c);
    const struct replica *r = store__find(c->nodes[index_leader(c, GID)].store, GID);
    for (size_t i = 0; i < sizeof items / sizeof *items; i++) {
        const uint64_t token = send_put(c, items[i]);
        assert_int_equal(r->store->counters.outbox_paid, i);
        wait_for_rows(c);
        assert_int_equal(held.rows, i == 0 ? 1 : 2);
        respond_to_held_rows(c, TC_OK);
        assert_true(has_response(c, token));
        assert_int_equal(r->store->counters.outbox_paid, i);
        assert_int_equal(held.rows, 0);
    }
    cluster_run(c, WAIT_MS);
    assert_int_equal(r->data.aux.outbox_count, 0);
    assert_int_equal(held.rows, 0);
}

static void a_batch_waits_for_a_proposed_write(void **state) {
    struct cluster *c = *state;
    start_fake_index(c);
    (void)send_put(c, ROW("a", "q"));
    wait_for_rows(c);
    const uint64_t applied = send_put(c, ROW("b", "q"));
    cluster_run(c, 8);
    const uint64_t proposed = send_put(c, ROW("c", "q"));
    respond_to_held_rows(c, TC_OK);
    wait_for_rows(c);
    assert_int_equal(held.rows, 2);
    respond_to_held_rows(c, TC_OK);
    assert_true(has_response(c, applied));
    assert_true(has_response(c, proposed));
}

/* Accept all batches for WAIT_MS, and return their number. */
static int count_batches(struct cluster *c) {
    int count = 0;
    for (int ms = 0; ms < WAIT_MS; ms++, cluster_run(c, 1)) {
        count += held.rows > 0;
        if (held.rows > 0)
            respond_to_held_rows(c, TC_OK);
    }
    return count;
}

static void set_disk_latency(struct cluster *c, uint32_t ms) {
    for (int n = 0; n < NODES; n++)
        c->nodes[n].disk_ms = ms;
}

static void a_row_with_a_pending_overwrite_is_sent_once(void **state) {
    struct cluster *c = *state;
    start_fake_index(c);
    (void)send_put(c, ROW("a", "q"));
    wait_for_rows(c);
    (void)send_put(c, ROW("b", "q"));
    cluster_run(c, 8);
    set_disk_latency(c, WAIT_MS + 10);
    (void)send_put(c, ROW("a", "r"));
    (void)send_put(c, ROW("b", "r"));
    assert_int_equal(count_batches(c), 2); /* the first writes of a and b */
    set_disk_latency(c, 0);
    assert_in_range(count_batches(c), 1, 2);
    assert_int_equal(store__find(held.from->store, GID)->data.aux.outbox_count, 0);
}

static void a_row_is_not_resent_between_its_deletion_and_the_next_write(void **state) {
    struct cluster *c = *state;
    start_fake_index(c);
    (void)send_put(c, ROW("a", "q"));
    wait_for_rows(c);
    set_disk_latency(c, WAIT_MS + 10);
    respond_to_held_rows(c, TC_OK);
    (void)send_put(c, ROW("a", "r"));
    assert_int_equal(count_batches(c), 0);
    set_disk_latency(c, 0);
    assert_int_equal(count_batches(c), 1);
}

static void a_log_without_room_for_the_deletion_causes_a_backoff(void **state) {
    struct cluster *c = *state;
    start_fake_index(c);
    (void)send_put(c, ROW("a", "q"));
    wait_for_rows(c);
    struct store *s = held.from->store;
    s->runtime.queue_max_bytes = 0;
    assert_in_range(count_batches(c), 1, 3);
    s->runtime.queue_max_bytes = 1 << 20;
    cluster_run(c, WAIT_MS);
    assert_int_equal(count_batches(c), 1);
    assert_int_equal(store__find(s, GID)->data.aux.outbox_count, 0);
}

int index_wait_tests(void);

int index_wait_tests(void) {
#define INDEX_WAIT_TEST(name) cmocka_unit_test_setup_teardown(name, index_setup, index_teardown)
    const struct CMUnitTest tests[] = {
        INDEX_WAIT_TEST(a_response_waits_for_its_index_rows),
        INDEX_WAIT_TEST(an_index_lag_delays_the_rows_but_not_the_response),
        INDEX_WAIT_TEST(a_backfill_does_not_overtake_an_index_lag),
        INDEX_WAIT_TEST(an_older_row_does_not_release_a_newer_write),
        INDEX_WAIT_TEST(an_unresponsive_index_delays_one_write),
        INDEX_WAIT_TEST(a_rejection_ends_the_wait),
        INDEX_WAIT_TEST(dropping_the_index_ends_the_wait),
        INDEX_WAIT_TEST(deletions_wait_for_the_next_write_or_a_timeout),
        INDEX_WAIT_TEST(a_batch_waits_for_a_proposed_write),
        INDEX_WAIT_TEST(a_row_with_a_pending_overwrite_is_sent_once),
        INDEX_WAIT_TEST(a_row_is_not_resent_between_its_deletion_and_the_next_write),
        INDEX_WAIT_TEST(a_log_without_room_for_the_deletion_causes_a_backoff),
        INDEX_WAIT_TEST(a_zero_timeout_disables_the_wait),
    };
    return cmocka_run_group_tests_name("index wait", tests, NULL, NULL);
}
