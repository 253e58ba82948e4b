/* Tests of vector searches in a store: reads, pauses, and what may happen during a pause. */
#include "merge_fixture.h"
#include "search_fixture.h"

#include "core/index/index_vector.h"
#include "engine/store/request/admit.h"
#include "engine/store/request/park.h"
#include "engine/vector/cache.h"
#include "proto/checksum.h"

#include <math.h>

enum {
    ALL = SEARCH_ROWS,
    HALF = SEARCH_ROWS / 2,
    BLOCKS = 3,
    BEST = 10000, /* greater than all initial values */
};

static void first_search_reads_rows_and_the_next_uses_codes(void **state) {
    struct search_fixture *f = *state;
    const struct store *s = f->node->store;
    const uint64_t blocking = store_reads(s).blocking, reads = s->counters.page_reads;
    f->node->reads_hang = true;
    const uint64_t token = search_send(f);
    cluster_run(f->cluster, 100);
    assert_null(cluster_peek(f->cluster, token));
    assert_true(s->serve.search_bytes > f->search.vector.len); /* although it has no hit yet */
    f->node->reads_hang = false;
    assert_int_equal(search_wait(f, token), TC_OK);
    search_assert_best(f, 0, ALL);
    assert_int_equal(f->reply->bytes, ALL * f->search.vector.len);
    assert_true(s->counters.page_reads > reads && store_memory(s).vector_bytes > 0);
    search_check(f, 0, ALL);
    assert_int_equal(f->reply->bytes, ALL * f->search.vector.len);
    assert_int_equal(s->counters.searches, 2);
    assert_int_equal(s->counters.search_rows_scanned, ALL);
    assert_int_equal(s->counters.search_codes, ALL);
    assert_in_range(s->counters.search_rows_rescored, SEARCH_LIMIT, ALL / 10);
    assert_int_equal(store_reads(s).blocking, blocking);
}

static void concurrent_searches_share_a_cache_that_is_too_small(void **state) {
    struct search_fixture *f = *state;
    const struct store *s = f->node->store;
    const uint64_t first = f->cluster->next_token + 1;
    s->serve.codes->budget_bytes = 20000;
    for (int i = 0; i < 8; i++) {
        (void)search_send(f);
        cluster_run(f->cluster, 1);
    }
    for (uint64_t token = first; token <= f->cluster->next_token; token++) {
        assert_int_equal(search_wait(f, token), TC_OK);
        search_assert_best(f, 0, ALL);
    }
    assert_true(s->counters.search_codes > 0 && s->counters.search_rows_scanned > ALL);
}

static void another_table_is_served_during_a_search(void **state) {
    struct search_fixture *f = *state;
    search_check(f, 0, ALL);
    f->req.limit = INDEX_SEARCH_HITS_MAX;
    const uint64_t token = search_send(f);
    f->req.group_id = SEARCH_TABLE_GID;
    f->req.search = NULL;
    assert_int_equal(search_wait(f, search_send(f)), TC_OK);
    assert_null(cluster_peek(f->cluster, token));
    assert_int_equal(search_wait(f, token), TC_OK);
    search_assert_best(f, 0, ALL);
}

/* ---- limits */

static void expired_search_continues_from_its_position(void **state) {
    struct search_fixture *f = *state;
    search_write(f, 0, 1, BEST);
    const uint64_t token = search_send(f);
    (void)search_suspend(f, 4);
    assert_int_equal(search_wait(f, token), TC_OK);
    const int reached = search_rank(f->reply->position);
    assert_true(f->reply->more && reached > 0 && reached < ALL);
    search_assert_best(f, 0, reached);
    search_write(f, reached - 1, 2, BEST + 1);
    f->req.start = f->reply->position;
    search_check(f, reached, ALL);
    assert_int_equal(f->node->store->counters.search_rows_scanned, ALL);
    assert_int_equal(f->node->store->counters.pages_cut_short, 1);
}

static void continued_search_is_not_throttled(void **state) {
    struct search_fixture *f = *state;
    struct replica *r = store__find(f->node->store, GID);
    f->node->store->options.read_units = 1;
    store__admit_init(r);
    store__admit_charge_read(r, 1 << 30, /* consistent= */ true);
    assert_int_equal(search_wait(f, search_send(f)), TC_ETHROTTLED);
    const uint64_t used_mu = r->request.use.read_mu;
    f->req.continues = true;
    search_check(f, 0, ALL);
    assert_true(r->request.use.read_mu > used_mu);
}

/* The second search has passed all codes, but has read none of its candidates. */
static void expired_search_without_progress_is_rejected(void **state) {
    struct search_fixture *f = *state;
    for (int i = 0; i < 2; i++) {
        cluster_run(f->cluster, 1000);
        f->node->reads_hang = true;
        assert_int_equal(search_wait(f, search_send(f)), TC_EBUSY);
        f->node->reads_hang = false;
        search_check(f, 0, ALL);
    }
}

static void search_without_room_to_pause_is_rejected(void **state) {
    struct search_fixture *f = *state;
    const struct replica *r = store__find(f->node->store, GID);
    search_check(f, 0, ALL); /* builds the codes */
    const uint64_t used_mu = r->request.use.read_mu;
    const struct store_counters before = r->store->counters, *now = &r->store->counters;
    f->node->store->serve.search_bytes += SIZE_MAX / 2;
    assert_int_equal(search_wait(f, search_send(f)), TC_EBUSY);
    assert_true(r->request.use.read_mu > used_mu);
    assert_true(now->search_codes > before.search_codes);
    assert_int_equal(now->searches, before.searches);
    f->node->store->serve.search_bytes -= SIZE_MAX / 2;
    search_check(f, 0, ALL);
}

/* ---- writes */

static void writes_update_the_codes(void **state) {
    struct search_fixture *f = *state;
    search_write(f, 7, 1, SEARCH_DELETED);
    search_check(f, 0, ALL);
    search_write(f, 7, 2, BEST);
    search_write(f, ALL - 1, 1, SEARCH_DELETED);
    search_check(f, 0, ALL);
    cluster_run(f->cluster, 3 * f->cluster->options.tombstone_ms);
    search_check(f, 0, ALL);
    assert_int_equal(f->reply->bytes, (ALL - 1) * f->search.vector.len);
    assert_in_range(f->node->store->counters.search_rows_scanned, ALL - 1, ALL);
}

static void write_behind_a_paused_search_reaches_its_codes(void **state) {
    struct search_fixture *f = *state;
    const uint64_t token = search_send(f);
    struct store_turn *turn = search_suspend(f, 4);
    search_write(f, 0, 1, BEST);
    search_write(f, ALL - 20, 1, BEST + 1);
    store__turn_queue(turn, TURNS_CONTINUED);
    assert_int_equal(search_wait(f, token), TC_OK);
    search_assert_best(f, 1, ALL);
    search_check(f, 0, ALL);
}

/* The first rows rule out all others. Then one is deleted, and the rest become the worst. */
static void changed_candidates_are_replaced(void **state) {
    struct search_fixture *f = *state;
    search_write(f, 0, SEARCH_LIMIT, BEST);
    search_check(f, 0, ALL);
    const uint64_t token = search_send(f);
    struct store_turn *turn = search_suspend(f, BLOCKS);
    search_write(f, 0, SEARCH_LIMIT, SEARCH_DELETED);
    store__turn_queue(turn, TURNS_CONTINUED);
    assert_int_equal(search_wait(f, token), TC_OK);
    search_assert_best(f, 0, ALL);
    assert_int_equal(f->node->store->counters.search_codes, ALL + (ALL - 1));
}

/* ---- changes of the replica */

static void snapshot_drops_the_codes(void **state) {
    struct search_fixture *f = *state;
    search_check(f, 0, ALL);
    f->node->cut = true;
    for (int i = 0; i < 300; i++)
        search_write(f, HALF, 1, BEST + i);
    cluster_run(f->cluster, 33000); /* request ids expire, and the log is trimmed */
    f->node->cut = false;
    cluster_run(f->cluster, 3000);
    assert_int_equal(f->node->store->counters.snapshots_installed, 1);
    search_check(f, 0, ALL);
}

static void paused_search_ends_if_the_tree_is_invalid(void **state) {
    struct search_fixture *f = *state;
    const uint64_t token = search_send(f);
    store__turn_queue(search_suspend(f, 4), TURNS_CONTINUED);
    assert_int_equal(store_reinstall(f->node->store, GID), TC_OK);
    assert_int_equal(search_wait(f, token), TC_EUNAVAILABLE);
    assert_int_equal(store_memory(f->node->store).vector_bytes, 0);
}

static void paused_search_continues_in_a_new_tree(void **state) {
    struct search_fixture *f = *state;
    search_check(f, 0, ALL);
    const uint64_t token = search_send(f);
    struct store_turn *turn = search_suspend(f, 1);
    assert_int_equal(store_reinstall(f->node->store, GID), TC_OK);
    cluster_run(f->cluster, STORE_PARKED_MS_MAX - 200);
    assert_int_equal(f->node->store->counters.snapshots_installed, 1);
    store__turn_queue(turn, TURNS_CONTINUED);
    assert_int_equal(search_wait(f, token), TC_OK);
    search_assert_best(f, 0, ALL);
}

static void deleting_a_replica_ends_its_searches(void **state) {
    struct search_fixture *f = *state;
    const uint64_t paused = search_send(f);
    (void)search_suspend(f, 4);
    f->node->reads_hang = true;
    const uint64_t reading = search_send(f);
    cluster_run(f->cluster, 20);
    assert_int_equal(store_delete_replica(f->node->store, GID), TC_OK);
    assert_int_equal(search_wait(f, paused), TC_EMOVED);
    assert_int_equal(search_wait(f, reading), TC_EMOVED);
    assert_int_equal(store_memory(f->node->store).vector_bytes, 0);
}

static void paused_search_covers_both_halves_of_a_split(void **state) {
    struct search_fixture *f = *state;
    search_write(f, HALF - 1, 2, BEST);
    const uint64_t token = search_send(f);
    struct store_turn *turn = search_suspend(f, 4);
    wait_split(f->cluster);
    assert_null(cluster_peek(f->cluster, token));
    store__turn_queue(turn, TURNS_CONTINUED);
    assert_int_equal(search_wait(f, token), TC_OK);
    search_assert_best(f, 0, ALL);
    assert_int_equal(search_wait(f, search_send(f)), TC_EMOVED);
    cluster_run(f->cluster, 1000);
    f->req.group_id = LEFT;
    search_check(f, 0, HALF);
    f->req.group_id = RIGHT;
    search_check(f, HALF, ALL);
    wait_sealed(f->cluster);
    wait_merged(f->cluster);
    cluster_run(f->cluster, 3000);
    f->req.group_id = MERGED;
    search_check(f, 0, ALL);
}

/* ---- requests */

static void assert_rejected(struct search_fixture *f, tc_err err) {
    assert_int_equal(search_wait(f, search_send(f)), err);
    search_reset_request(f);
}

static void malformed_searches_are_rejected(void **state) {
    struct search_fixture *f = *state;
    Tercet__Pb__SearchStep step = TERCET__PB__SEARCH_STEP__INIT, *steps[] = {&step};
    const float infinite[] = {1, INFINITY};
    f->req.limit = 0;
    assert_rejected(f, TC_EINVAL);
    f->req.limit = INDEX_SEARCH_HITS_MAX + 1;
    assert_rejected(f, TC_EINVAL);
    f->search.vector.len--;
    assert_rejected(f, TC_EINVAL);
    f->search.vector = proto_bytes(tc_slice(infinite, sizeof infinite));
    assert_rejected(f, TC_EINVAL);
    f->req.projection = proto_bytes(TC_SLICE_LIT("\xff"));
    assert_rejected(f, TC_EINVAL);
    step.attribute = 1;
    f->search.filter = steps;
    f->search.n_filter = 1;
    assert_rejected(f, TC_EINVAL);
    f->req.group_id = SEARCH_TABLE_GID;
    assert_rejected(f, TC_EINVAL);
    f->req.consistent = true;
    assert_rejected(f, TC_ENOTLEADER);
    search_check(f, 0, ALL);
}

/* The long key is among the auxiliary rows of its hash, and longer than any key of a tree. */
static void range_may_have_any_bounds(void **state) {
    static const uint8_t long_key[4 * INDEX_KEY_BYTES_MAX] = {0x80, [8] = 0x11};
    struct search_fixture *f = *state;
    const ProtobufCBinaryData middle = proto_bytes(tc_slice(long_key, sizeof long_key));
    search_write(f, HALF - 1, 2, BEST);
    for (int i = 0; i < 2; i++) {
        f->req.start = middle;
        search_check(f, HALF, ALL);
        f->req.end = proto_bytes(TC_SLICE_LIT("\x40"));
        search_check(f, 0, 0);
        f->req.end = middle;
        search_check(f, 0, 0);
        f->req.start.len = 0;
        search_check(f, 0, HALF);
        f->req.end.len = 0;
        search_check(f, 0, ALL);
    }
}

static void checksum_covers_the_search(void **state) {
    struct search_fixture *f = *state;
    uint8_t query[2 * INDEX_VECTOR_ELEMENT_BYTES] = {0};
    Tercet__Pb__SearchStep step = TERCET__PB__SEARCH_STEP__INIT, *steps[] = {&step};
    struct tc_buf number = {0};
    assert_int_equal(item_put_number(&number, TC_SLICE_LIT("100")), TC_OK);
    ProtobufCBinaryData value = proto_bytes(tc_buf_slice(&number));
    step.op = TERCET__PB__SEARCH_OP__SEARCH_LE;
    step.values = &value;
    step.n_values = 1;
    memcpy(query, f->search.vector.data, sizeof query);
    f->search.vector.data = query;
    f->search.filter = steps;
    f->search.n_filter = 1;
    proto_checksum_set(&f->req.base);
    void *const fields[] = {query, &step.op, &step.attribute, value.data, &f->search.wants_vectors};
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        *(uint8_t *)fields[i] ^= 1;
        assert_int_equal(search_wait(f, search_send(f)), TC_ECORRUPT);
        *(uint8_t *)fields[i] ^= 1;
    }
    search_check(f, 0, 100);
    tc_buf_deinit(&number);
}

/* A zero query gives distances of -0, which protobuf transmits as +0. */
static void checksum_covers_the_hits(void **state) {
    struct search_fixture *f = *state;
    const float zero[2] = {0};
    f->search.vector = proto_bytes(tc_slice(zero, sizeof zero));
    f->search.wants_vectors = true;
    assert_int_equal(search_wait(f, search_send(f)), TC_OK);
    Tercet__Pb__SearchHit *hit = f->reply->hits[SEARCH_LIMIT - 1];
    void *const fields[] = {hit->key.data, hit->item.data, hit->vector.data, &hit->distance};
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        *(uint8_t *)fields[i] ^= 1;
        assert_false(proto_checksum_verify(&f->reply->base));
        *(uint8_t *)fields[i] ^= 1;
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, search_setup, search_teardown)

int search_tests(void);
int search_tests(void) {
    const struct CMUnitTest tests[] = {
        TEST(first_search_reads_rows_and_the_next_uses_codes),
        TEST(concurrent_searches_share_a_cache_that_is_too_small),
        TEST(another_table_is_served_during_a_search),
        TEST(expired_search_continues_from_its_position),
        TEST(continued_search_is_not_throttled),
        TEST(expired_search_without_progress_is_rejected),
        TEST(search_without_room_to_pause_is_rejected),
        TEST(writes_update_the_codes),
        TEST(write_behind_a_paused_search_reaches_its_codes),
        TEST(changed_candidates_are_replaced),
        TEST(snapshot_drops_the_codes),
        TEST(paused_search_ends_if_the_tree_is_invalid),
        TEST(paused_search_continues_in_a_new_tree),
        TEST(deleting_a_replica_ends_its_searches),
        TEST(paused_search_covers_both_halves_of_a_split),
        TEST(malformed_searches_are_rejected),
        TEST(range_may_have_any_bounds),
        TEST(checksum_covers_the_search),
        TEST(checksum_covers_the_hits),
    };
    return cmocka_run_group_tests_name("searches", tests, NULL, NULL);
}
