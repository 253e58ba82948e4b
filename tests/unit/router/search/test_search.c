/* Tests the calls of a search against partitions that are played by the test, and the decimal form
 * of a vector's elements. Each row is a key of two bytes after the prefix. */
#include "router/exec/search/exec_search.h"

#include "base/minmax.h"
#include "base/prng.h"
#include "core/number/number_float.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

enum {
    ROWS = 1 << 16,
    CALLS_MAX = 64,
    TOP_K = 100,
};

enum flaw {
    FLAW_NONE,
    FLAW_THROTTLED,
    FLAW_NAN,
    FLAW_FOREIGN_KEY,
    FLAW_VECTOR,
    FLAW_NO_PROGRESS,
    FLAW_COUNT,
};

struct scenario {
    const char *prefix;
    unsigned rows; /* of each partition; 0: it changes all the time, and replies are partial */
    unsigned cached_rows; /* the same according to the route cache; 0: the cache starts empty */
    size_t item_bytes;
    enum flaw flaw; /* of the tenth reply */
    bool lacks_memory;
};

static struct {
    struct scenario is;
    struct tc_prng prng;
    struct route_call *calls[CALLS_MAX];
    size_t running, running_max, served, responses;
    uint8_t searched[ROWS];       /* how often */
    bool is_stopped_at[ROWS + 1]; /* a partial reply has ended before the row */
    bool is_cached[ROWS + 1];     /* by the end of the partition */
} world;

/* Return the first row that is not before the key. */
static unsigned row_at(struct tc_slice key) {
    if (!tc_slice_has_prefix(key, tc_slice_str(world.is.prefix)))
        return ROWS;
    key = tc_slice_from(key, strlen(world.is.prefix));
    return key.len < 2 || key.data == NULL ? 0 : key.data[0] * 256u + key.data[1] + (key.len > 2);
}

/* The key after the last row is empty. */
static void append_key(struct tc_buf *out, unsigned row) {
    if (row >= ROWS)
        return;
    tc_buf_append_str(out, world.is.prefix);
    tc_buf_append_u8(out, (uint8_t)(row >> 8));
    tc_buf_append_u8(out, (uint8_t)row);
}

static unsigned partition_end(struct tc_slice key, unsigned rows) {
    const bool is_between_rows = key.len > strlen(world.is.prefix) + 2;
    return ((row_at(key) - is_between_rows) / rows + 1) * rows;
}

typeof(exec__route_call) __wrap_exec__route_call;
typeof(exec__search_respond) __wrap_exec__search_respond;
typeof(http_response_reserve) __wrap_http_response_reserve;
typeof(route_partition_end) __wrap_route_partition_end;
typeof(route_wrote_recently) __wrap_route_wrote_recently;

void __wrap_exec__route_call(const struct exec_op *op, struct route_call *call) {
    (void)op;
    assert_true(world.running < CALLS_MAX);
    world.calls[world.running++] = call;
    world.running_max = max_u64(world.running_max, world.running);
}

void __wrap_exec__search_respond(struct exec_search *s) {
    (void)s;
    assert_int_equal(world.running, 0);
    world.responses++;
}

bool __wrap_http_response_reserve(struct http_request *r, size_t len) {
    (void)r, (void)len;
    return !world.is.lacks_memory;
}

bool __wrap_route_partition_end(struct route *r, uint64_t table_id, struct tc_slice key,
                                struct tc_buf *ret_end) {
    (void)r, (void)table_id;
    unsigned rows = world.is.cached_rows;
    if (rows == 0 && world.is.rows > 0 && world.is_cached[partition_end(key, world.is.rows)])
        rows = world.is.rows;
    if (rows > 0)
        append_key(ret_end, partition_end(key, rows));
    return rows > 0;
}

bool __wrap_route_wrote_recently(const struct route *r, uint64_t table_id) {
    (void)r, (void)table_id;
    return false;
}

static tc_err spoil(Tercet__Pb__RangeReply *reply, const Tercet__Pb__RangeRequest *request) {
    if (world.is.flaw == FLAW_NAN)
        reply->hits[0]->distance = (double)NAN;
    if (world.is.flaw == FLAW_FOREIGN_KEY)
        reply->hits[0]->key = request->end;
    if (world.is.flaw == FLAW_VECTOR)
        reply->hits[0]->vector = request->end;
    if (world.is.flaw == FLAW_NO_PROGRESS) {
        reply->more = true;
        reply->position = request->start;
    }
    return world.is.flaw == FLAW_THROTTLED ? TC_ETHROTTLED : TC_OK;
}

/* The only hit of a reply is its first row, whose number is its distance. */
static void serve(struct route_call *c) {
    static const uint8_t item[ITEM_BYTES_MAX];
    const Tercet__Pb__RangeRequest *r = &c->request.range;
    Tercet__Pb__Partition partition = TERCET__PB__PARTITION__INIT;
    Tercet__Pb__RangeReply reply = TERCET__PB__RANGE_REPLY__INIT;
    Tercet__Pb__SearchHit hit = TERCET__PB__SEARCH_HIT__INIT, *hits = &hit;
    struct tc_buf keys[3] = {0};
    const unsigned rows = world.is.rows ? world.is.rows : 16u << tc_prng_u64(&world.prng) % 8;
    const unsigned from = row_at(proto_slice(r->start)), end = partition_end(c->key, rows);
    unsigned to = (unsigned)min_u64(end, r->end.len ? row_at(proto_slice(r->end)) : ROWS);
    reply.more = world.is.rows == 0 && to > from + 1 && tc_prng_u64(&world.prng) % 4 == 0;
    to = reply.more ? (from + to) / 2 : to;
    assert_int_equal(r->continues, world.is_stopped_at[from]);
    world.is_stopped_at[to] |= reply.more;
    for (unsigned row = from; row < to; row++)
        world.searched[row]++;
    world.is_cached[end] = true;
    append_key(&keys[0], from);
    append_key(&keys[1], to);
    append_key(&keys[2], end);
    hit.key = exec__pb(&keys[0]);
    hit.distance = from;
    hit.item = proto_bytes(tc_slice(item, max_u64(world.is.item_bytes, 1)));
    reply.hits = &hits;
    reply.n_hits = from < to;
    reply.position = exec__pb(&keys[1]);
    partition.end = exec__pb(&keys[2]);
    c->done(c, ++world.served == 10 ? spoil(&reply, r) : TC_OK, &reply.base, &partition);
    for (size_t i = 0; i < 3; i++)
        tc_buf_deinit(&keys[i]);
}

/* A call that searches no keys is quick. The others end in random order. */
static struct route_call **next_call(void) {
    for (size_t i = 0; i < world.running; i++)
        if (tc_slice_eq(world.calls[i]->key, proto_slice(world.calls[i]->request.range.end)))
            return &world.calls[i];
    return &world.calls[tc_prng_u64(&world.prng) % world.running];
}

/* A search that succeeds must have covered each row once. */
static tc_err run_search(struct scenario scenario) {
    static struct exec exec;
    Tercet__Pb__TableDescriptor descriptor = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    struct exec_op op = {.exec = &exec,
                         .req = &(struct api_request){0},
                         .table = &(struct route_table){.descriptor = &descriptor}};
    struct exec_search s = {.op = &op,
                            .index.def = &(struct index_def){0},
                            .request = TERCET__PB__VECTOR_SEARCH__INIT,
                            .lock = PTHREAD_MUTEX_INITIALIZER,
                            .hits.limit = TOP_K,
                            .merged = TERCET__PB__RANGE_REPLY__INIT};
    memset(&world, 0, sizeof world);
    world.is = scenario;
    world.prng = tc_prng(scenario.cached_rows);
    s.request.vector = proto_bytes(TC_SLICE_LIT("1234"));
    tc_buf_append_str(&s.prefix, scenario.prefix);
    exec__search_run(&s);
    while (world.running > 0) {
        struct route_call **slot = next_call(), *c = *slot;
        *slot = world.calls[--world.running];
        serve(c);
    }
    assert_int_equal(world.responses, 1);
    for (size_t row = 0; s.err == TC_OK && row < ROWS; row++)
        assert_int_equal(world.searched[row], 1);
    assert_true(s.err != TC_OK || s.hits.at[0]->distance == 0);
    vector_hits_deinit(&s.hits);
    tc_buf_deinit(&s.prefix);
    return s.err;
}

static void cached_partitions_get_one_call_each(void **state) {
    (void)state;
    assert_int_equal(run_search((struct scenario){"", .rows = 16, .cached_rows = 16}), TC_OK);
    assert_int_equal(world.served, 4096);
    assert_int_equal(world.running_max, CALLS_MAX);
}

static void calls_are_concurrent_without_cached_routes(void **state) {
    (void)state;
    for (int has_hash = 0; has_hash <= 1; has_hash++) {
        assert_int_equal(run_search((struct scenario){has_hash ? "hash" : "", .rows = 16}), TC_OK);
        assert_in_range(world.served, 4096, 2 * 4096);
        assert_int_equal(world.running_max, CALLS_MAX);
    }
    assert_int_equal(run_search((struct scenario){"hash", .rows = ROWS}), TC_OK);
    assert_int_equal(world.served, 1);
}

static void splits_merges_and_partial_replies_lose_no_row(void **state) {
    (void)state;
    for (unsigned cached = 0; cached < ROWS; cached = 3 * cached + 50) {
        assert_int_equal(run_search((struct scenario){"", .cached_rows = cached}), TC_OK);
        assert_int_equal(run_search((struct scenario){"hash\xff", .cached_rows = cached}), TC_OK);
    }
}

static void large_hits_limit_the_calls(void **state) {
    struct scenario large = {"", .rows = 2048, .cached_rows = 2048, .item_bytes = ITEM_BYTES_MAX};
    (void)state;
    assert_int_equal(run_search(large), TC_OK);
    assert_in_range(world.running_max, 2, 4);
    large.lacks_memory = true;
    assert_int_equal(run_search(large), TC_ENOMEM);
}

static void one_bad_reply_fails_the_search(void **state) {
    (void)state;
    for (enum flaw flaw = FLAW_THROTTLED; flaw < FLAW_COUNT; flaw++) {
        const tc_err err =
            run_search((struct scenario){"", .rows = 16, .cached_rows = 16, .flaw = flaw});
        assert_int_equal(err, flaw == FLAW_THROTTLED ? TC_ETHROTTLED : TC_ECORRUPT);
        assert_true(world.served < 10 + CALLS_MAX);
    }
}

/* ---- vectors in responses */

static void expect_shortest(uint32_t bits) {
    struct tc_buf list = {0}, text = {0};
    struct item_value number;
    float element;
    char shorter[32];
    memcpy(&element, &bits, sizeof bits);
    assert_int_equal(api_vector_unpack(tc_slice(&bits, sizeof bits), &list),
                     isfinite(element) ? TC_OK : TC_ECORRUPT);
    if (!isfinite(element))
        return;
    assert_true(item_list_get(item_value_at(tc_buf_slice(&list)), 0, &number));
    number_append_scientific(&text, number.body);
    tc_buf_append_u8(&text, 0);
    const char *written = (const char *)text.data, *point = strchr(written, '.');
    assert_true(strtof(written, NULL) == element);
    if (point != NULL) {
        (void)snprintf(shorter, sizeof shorter, "%.*e", (int)strcspn(point, "E") - 2,
                       (double)element);
        assert_true(strtof(shorter, NULL) != element);
    }
    tc_buf_deinit(&list);
    tc_buf_deinit(&text);
}

static void elements_are_the_shortest_decimals(void **state) {
    struct tc_prng prng = tc_prng(1);
    (void)state;
    for (uint32_t exponent = 0; exponent < 512; exponent++)
        for (uint32_t offset = 0; offset < 20; offset++)
            expect_shortest((exponent << 23) + offset - 10);
    for (int i = 0; i < 100000; i++)
        expect_shortest((uint32_t)tc_prng_u64(&prng));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(cached_partitions_get_one_call_each),
        cmocka_unit_test(calls_are_concurrent_without_cached_routes),
        cmocka_unit_test(splits_merges_and_partial_replies_lose_no_row),
        cmocka_unit_test(large_hits_limit_the_calls),
        cmocka_unit_test(one_bad_reply_fails_the_search),
        cmocka_unit_test(elements_are_the_shortest_decimals),
    };
    return cmocka_run_group_tests_name("search", tests, NULL, NULL);
}
