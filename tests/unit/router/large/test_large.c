/* The queue in which a large request waits, and whether it is served afterwards. */
#include "daemon/compute/compute.h"
#include "http/server/http_gzip.h"
#include "router/api/api_private.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct compute_job *queued;
static uint64_t waited_ms;
static bool hung_up;
static unsigned served, failed;

bool __wrap_compute_pool_submit(struct compute_pool *p, struct compute_job *job) {
    (void)p;
    queued = job;
    return true;
}

bool __wrap_http_request_is_abandoned(const struct http_request *r) {
    (void)r;
    return hung_up;
}

void __wrap_api_fail(struct api_request *req, enum api_error error, const char *fmt, ...) {
    (void)req;
    (void)fmt;
    assert_int_equal(error, API_SERVICE_UNAVAILABLE);
    failed++;
}

uint64_t __wrap_posix_mono_ns(void) {
    return waited_ms * 1000000;
}

static void serve(struct api_request *req) {
    (void)req;
    served++;
}

/* Queue and run a PutItem, and return its queue. */
static uint64_t put(const char *table, size_t bytes, bool compress) {
    struct tc_buf plain = {0}, packed = {0};
    struct tc_arena arena = {0};
    tc_buf_printf(&plain, "{\"TableName\":\"%s\",\"Item\":{\"k\":{\"S\":\"", table);
    while (plain.len < bytes)
        tc_buf_printf(&plain, "%zu", plain.len);
    tc_buf_append_str(&plain, "\"}}}");
    assert_true(http_gzip_compress(tc_buf_slice(&plain), &packed));

    struct http_head head = {.headers = {{TC_SLICE_LIT("Content-Encoding"), TC_SLICE_LIT("gzip")}},
                             .header_count = compress};
    struct http_request http = {.head = &head, .body = tc_buf_slice(compress ? &packed : &plain)};
    struct api api = {.config.loop_count = 1};
    const struct api_op_info op = {.op = API_OP_PUT_ITEM};
    struct api_request req = {.op = &op, .arena = &arena, .api = &api, .http = &http};
    served = failed = 0;
    api__schedule(&req, serve);
    assert_int_equal(served + failed, 0);
    const uint64_t queue = queued->owner;
    queued->run(queued, 0);
    assert_int_equal(served + failed, 1);
    tc_arena_deinit(&arena);
    tc_buf_deinit(&plain);
    tc_buf_deinit(&packed);
    return queue;
}

static void a_compressed_request_waits_with_its_table(void **state) {
    (void)state;
    const uint64_t orders = put("orders", COMPUTE_BYTES_MIN, /* compress= */ false);
    for (size_t bytes = 1000; bytes <= 100000; bytes *= 10) {
        assert_int_equal(put("orders", bytes, /* compress= */ true), orders);
        assert_int_not_equal(put("users", bytes, /* compress= */ true), orders);
    }
}

static void a_backlog_drops_the_requests_of_clients_that_left(void **state) {
    (void)state;
    static const struct {
        uint64_t waited_ms;
        bool hung_up, is_served;
    } cases[] = {{1, true, true}, {500, false, true}, {500, true, false}, {9000, false, false}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        waited_ms = cases[i].waited_ms;
        hung_up = cases[i].hung_up;
        (void)put("orders", COMPUTE_BYTES_MIN, /* compress= */ false);
        assert_int_equal(served, cases[i].is_served);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_compressed_request_waits_with_its_table),
        cmocka_unit_test(a_backlog_drops_the_requests_of_clients_that_left),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
