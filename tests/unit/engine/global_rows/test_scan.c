/* GroupScan and GroupSum: the pages of a range hold each expected key once. */
#include "fixture.h"

#include "core/global/sum.h"
#include "core/key/key.h"

/* Keys below each bound have that kind of row. Their version is the bound itself. */
enum {
    SETTLED = 2500, /* the version row was deleted */
    OLD = 2600,
    RECENT = 4700,
    DELETED = 4800,
};

static const char VALUE[] = "a value that is long enough to spread the items over many pages";

struct result {
    struct tc_map rows;
    struct global_sum sum;
    uint64_t summed;
    size_t pages;
};

/* The requests hide the versions up to OLD. */
static uint64_t version_of(int key) {
    if (key < OLD)
        return 0;
    return key < RECENT ? RECENT : DELETED;
}

static void populate(void) {
    apply_keys(0, DELETED, VALUE, SETTLED);
    cluster_run(&cluster, CHECKPOINT_MS);
    apply_keys(SETTLED, OLD - SETTLED, VALUE, OLD);
    apply_keys(OLD, RECENT - OLD, VALUE, RECENT);
    apply_keys(RECENT, DELETED - RECENT, NULL, DELETED);
    run_command(GLOBAL_MARK, SETTLED);
    for (int i = 0; i < PATIENCE && leading_replica()->data.aux.count > DELETED - SETTLED + 1; i++)
        cluster_run(&cluster, STEP_MS);
    cluster_run(&cluster, CHECKPOINT_MS);
}

static struct result read_pages(Tercet__Pb__GroupRequest req) {
    struct result all = {0};
    do {
        struct global_sum sum = {0};
        assert_int_equal(call_group(&req), TC_OK);
        assert_in_range(++all.pages, 1, DELETED);
        for (size_t i = 0; i < reply->n_rows; i++) {
            const struct tc_slice key = proto_slice(reply->rows[i]->key);
            assert_true(key_in_range(key, proto_slice(req.key), proto_slice(reply->next)));
            assert_null(tc_map_put(&all.rows, key, reply->rows[i]));
            req.key = reply->rows[i]->key;
        }
        if (req.sum)
            assert_int_equal(global_sum_decode(proto_slice(reply->sum), &sum), TC_OK);
        global_sum_add(&all.sum, sum);
        all.summed += reply->summed;
        req.key = reply->next;
    } while (req.key.len > 0);
    return all;
}

static bool is_requested(const Tercet__Pb__GroupRequest *req, ProtobufCBinaryData key) {
    return key_in_range(proto_slice(key), proto_slice(req->key), proto_slice(req->end));
}

/* Assert that the rows are the requested ones among [first, end), and free them. */
static void assert_rows(const Tercet__Pb__GroupRequest *req, struct result *got, int first,
                        int end) {
    for (int key = first; key < end; key++) {
        const Tercet__Pb__GlobalRow *want =
            row_of(key, key < RECENT && req->scan ? VALUE : NULL, version_of(key));
        if (!is_requested(req, want->key))
            continue;
        const Tercet__Pb__GlobalRow *row = tc_map_del(&got->rows, proto_slice(want->key));
        assert_true(row && row->time_ns == want->time_ns &&
                    row->member == (want->time_ns ? PEER : 0) &&
                    tc_slice_eq(proto_slice(row->item), proto_slice(want->item)));
    }
    assert_int_equal(got->rows.count, 0);
    tc_map_deinit(&got->rows);
}

static size_t check_scan(Tercet__Pb__GroupRequest req, bool items, uint32_t max_bytes) {
    Tercet__Pb__GroupScan scan = TERCET__PB__GROUP_SCAN__INIT;
    scan.items = items;
    scan.after_ns = OLD;
    scan.max_bytes = max_bytes;
    req.scan = &scan;
    struct result got = read_pages(req);
    assert_rows(&req, &got, items ? 0 : OLD, items ? RECENT : DELETED);
    return got.pages;
}

static void check_sum(Tercet__Pb__GroupRequest req) {
    Tercet__Pb__GroupSum sum = TERCET__PB__GROUP_SUM__INIT;
    ProtobufCBinaryData skip[] = {proto_bytes(TC_SLICE_LIT("\0absent")), key_of(0)};
    struct result want = {0};
    sum.floor_ns = OLD;
    sum.skip = skip;
    sum.n_skip = 2;
    req.sum = &sum;
    for (int key = 1; key < OLD; key++) {
        const Tercet__Pb__GlobalRow *row = row_of(key, VALUE, 0);
        const struct btree_item_hash h =
            btree_item_hash(proto_slice(row->key), proto_slice(row->item));
        if (!is_requested(&req, row->key))
            continue;
        global_sum_add(&want.sum, (struct global_sum){h.lo, h.hi});
        want.summed++;
    }
    struct result got = read_pages(req);
    assert_true(got.summed == want.summed && global_sum_eq(got.sum, want.sum));
    assert_rows(&req, &got, OLD, DELETED);
    sum.floor_ns = SETTLED - 1;
    assert_int_equal(call_group(&req), TC_ECONDITION);
}

static void pages_cover_their_range(void **state) {
    (void)state;
    Tercet__Pb__GroupRequest req = *new_request();
    populate();
    assert_in_range(check_scan(req, /* items= */ false, 0), 2, 40);
    assert_in_range(check_scan(req, /* items= */ true, 0), 3, 40);
    check_sum(req);
    req.key = proto_bytes(TC_SLICE_LIT("\x40"));
    req.end = proto_bytes(TC_SLICE_LIT("\x48"));
    assert_true(check_scan(req, /* items= */ false, 1) > 40);
    assert_true(check_scan(req, /* items= */ true, 1) > 40);
    check_sum(req);
    req.key = key_of(1);
    req.end =
        proto_bytes(tc_slice(proto_arena_text(&arena, proto_slice(req.key)), req.key.len + 1));
    assert_int_equal(check_scan(req, /* items= */ true, 1), 1);
    check_sum(req);
}

static void a_slow_disk_shortens_the_page(void **state) {
    (void)state;
    Tercet__Pb__GroupRequest *req = new_request();
    req->scan = proto_arena_new(&arena, &tercet__pb__group_scan__descriptor);
    req->scan->items = true;
    apply_keys(0, 200, value_of_length(2000), 10);
    cluster_run(&cluster, CHECKPOINT_MS);
    assert_int_equal(call_group(req), TC_OK);
    const size_t usual_count = reply->n_rows;
    const uint64_t token = send_group(req);
    for (int ms = 1; cluster_peek(&cluster, token) == NULL; ms++) {
        leading_node()->reads_hang = ms % 100 != 0;
        cluster_run(&cluster, 1);
    }
    assert_int_equal(wait_group(token), TC_OK);
    assert_true(reply->n_rows < usual_count && reply->next.len > 0);
}

static void half_an_entry_is_not_summed(void **state) {
    (void)state;
    Tercet__Pb__GroupRequest *req = new_request();
    req->sum = proto_arena_new(&arena, &tercet__pb__group_sum__descriptor);
    leading_replica()->data.torn_index = reply->position->index + 1;
    assert_int_equal(call_group(req), TC_EBUSY);
    apply_keys(0, 1, VALUE, 10);
    assert_int_equal(call_group(req), TC_OK);
}

int scan_tests(void) {
    const struct CMUnitTest tests[] = {
        WARM_TEST(pages_cover_their_range),
        COLD_TEST(pages_cover_their_range),
        COLD_TEST(a_slow_disk_shortens_the_page),
        WARM_TEST(half_an_entry_is_not_summed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
