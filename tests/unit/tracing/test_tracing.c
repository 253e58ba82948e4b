#include "proto/arena.h"
#include "proto/storage.pb-c.h"
#include "telemetry/tracing/slowest.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define TRACE  "4bf92f3577b34da6a3ce929d0e0e4736"
#define SPAN   "00f067aa0ba902b7"
#define MS     UINT64_C(1000000)
#define MINUTE (60000 * MS)

static struct tracing finished(uint64_t start_ns, uint64_t duration_ns) {
    return (struct tracing){.context = {{1, 2}, duration_ns, true},
                            .state = "",
                            .request_id = "R",
                            .table = "orders",
                            .operation = "PutItem",
                            .error = "",
                            .start_ns = start_ns,
                            .decoded_ns = start_ns,
                            .end_ns = start_ns + duration_ns};
}

static void traceparent_is_validated(void **state) {
    static const char *const invalid[] = {
        "",
        "00-" TRACE "-" SPAN,
        "00-" TRACE "-" SPAN "-01-more",
        "01-" TRACE "-" SPAN "-01more",
        "ff-" TRACE "-" SPAN "-01",
        "00-" TRACE "-00F067AA0BA902B7-01",
        "00-" TRACE "-0000000000000000-01",
        "00-00000000000000000000000000000000-" SPAN "-01",
    };
    struct tracing_context c;
    char text[TRACING_PARENT_CHARS + 1];
    (void)state;
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        assert_false(tracing_parent_parse(tc_slice_str(invalid[i]), &c));
    assert_true(tracing_parent_parse(TC_SLICE_LIT("cc-" TRACE "-" SPAN "-09-more"), &c));
    tracing_parent_format(&c, text);
    assert_string_equal(text, "00-" TRACE "-" SPAN "-01");
}

static void tracestate_keeps_whole_valid_members(void **state) {
    struct tracing_state s = {0};
    char large[256] = "k=";
    (void)state;
    tracing_state_add(&s, TC_SLICE_LIT("a=1 ,,\tt@v=x y"));
    tracing_state_add(&s, TC_SLICE_LIT("b=2"));
    assert_string_equal(s.text, "a=1,t@v=x y,b=2");
    const size_t before = strlen(s.text);
    memset(large + 2, 'v', sizeof large - 2);
    tracing_state_add(&s, tc_slice(large, sizeof large));
    tracing_state_add(&s, tc_slice(large, sizeof large));
    assert_int_equal(strlen(s.text), before + 1 + sizeof large);
    tracing_state_add(&s, TC_SLICE_LIT("Upper=1,c=3"));
    assert_string_equal(s.text, "");
}

static void extensions_leave_the_message_intact(void **state) {
    Tercet__Pb__ItemRequest request = TERCET__PB__ITEM_REQUEST__INIT;
    const struct tracing_stopwatch watch = {MS, {[TRACING_QUEUE] = 2 * MS, [TRACING_LOG] = 5 * MS}};
    struct tracing_context context = {0};
    struct tc_arena arena = {0};
    struct tc_buf packed = {0};
    (void)state;
    request.group_id = 7;
    assert_false(tracing_find_context(&request.base, &context));
    proto_append(&packed, &request.base);
    tracing_append_context(&packed, &(struct tracing_context){{1, 2}, 3, true});
    tracing_append_timing(&packed, tracing_stopwatch_read(&watch));

    const Tercet__Pb__ItemRequest *received =
        proto_arena_unpack(&arena, request.base.descriptor, tc_buf_slice(&packed));
    assert_int_equal(received->group_id, 7);
    assert_true(tracing_find_context(&received->base, &context));
    assert_int_equal(context.span_id, 3);
    const struct tracing_timing timing = tracing_find_timing(&received->base);
    const struct tracing_timing expected = {{[TRACING_QUEUE] = 1000, [TRACING_LOG] = 3000}};
    assert_memory_equal(&timing, &expected, sizeof timing);
    tc_buf_deinit(&packed);
    tc_arena_deinit(&arena);
}

static void a_server_is_centered_in_its_call_and_clipped_to_it(void **state) {
    struct tracing t = finished(0, 20 * MS);
    struct tc_arena arena = {0};
    struct tracing_step step = {.name = "call",
                                .service = "storage",
                                .end_ns = 10 * MS,
                                .server = {{[TRACING_LOG] = 8000}}};
    (void)state;
    tracing_add(&t, &step, "a:1");
    step.start_ns = 10 * MS;
    step.end_ns = 15 * MS;
    tracing_add(&t, &step, "b:1");
    const Tercet__Pb__Trace *trace = tracing_spans(&t, &arena);
    assert_int_equal(trace->n_spans, tracing_span_count(&t));
    assert_string_equal(trace->longest_step, "write log to disk");
    assert_int_equal(trace->spans[4]->offset_ns, MS);
    assert_int_equal(trace->spans[7]->duration_ns, 5 * MS);
    tc_arena_deinit(&arena);
}

static void *add_short_steps(void *trace) {
    for (size_t i = 0; i < TRACING_STEPS_MAX; i++)
        tracing_add(trace, &(struct tracing_step){.name = "short"}, NULL);
    return NULL;
}

static void concurrent_short_steps_leave_room_for_a_long_one(void **state) {
    struct tracing t = finished(0, MINUTE);
    pthread_t other;
    (void)state;
    assert_int_equal(pthread_create(&other, NULL, add_short_steps, &t), 0);
    add_short_steps(&t);
    pthread_join(other, NULL);
    tracing_add(&t, &(struct tracing_step){.name = "long", .end_ns = MINUTE}, NULL);
    struct tracing *copy = tracing_copy(&t);
    tracing_deinit(&t);
    assert_string_equal(tracing_at(copy, TRACING_SHORT_STEPS_MAX)->step.name, "long");
    assert_int_equal(tracing_count(copy) + copy->omitted_count, 2 * TRACING_STEPS_MAX + 1);
    free(copy);
}

static void the_slowest_of_a_minute_are_kept_for_an_hour(void **state) {
    struct tracing_slowest *s = tracing_slowest_new();
    struct tc_arena arena = {0};
    Tercet__Pb__SlowestRequest request = TERCET__PB__SLOWEST_REQUEST__INIT;
    (void)state;
    for (uint64_t i = 0; i < 100; i++) {
        const struct tracing t = finished(MINUTE, (i * 37 % 100 + 1) * MS); /* 1 to 100 ms */
        tracing_slowest_add(s, &t);
    }
    request.window_s = 300;
    const Tercet__Pb__SlowestReply *reply = tracing_slowest_list(s, &request, 2 * MINUTE, &arena);
    assert_int_equal(reply->n_traces, TRACING_SLOWEST_PER_MINUTE);
    for (size_t i = 0; i < reply->n_traces; i++)
        assert_int_equal(reply->traces[i]->spans[0]->duration_ns, (100 - i) * MS);
    assert_int_equal(tracing_slowest_list(s, &request, 7 * MINUTE, &arena)->n_traces, 0);

    const struct tracing fast = finished(MINUTE, MS), later = finished(61 * MINUTE, MS);
    assert_false(tracing_slowest_admits(s, &fast));
    request.span_id = 100 * MS;
    assert_int_equal(tracing_slowest_list(s, &request, 7 * MINUTE, &arena)->n_traces, 1);
    tracing_slowest_add(s, &later);
    assert_int_equal(tracing_slowest_list(s, &request, 62 * MINUTE, &arena)->n_traces, 0);
    tracing_slowest_free(s);
    tc_arena_deinit(&arena);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(traceparent_is_validated),
        cmocka_unit_test(tracestate_keeps_whole_valid_members),
        cmocka_unit_test(extensions_leave_the_message_intact),
        cmocka_unit_test(a_server_is_centered_in_its_call_and_clipped_to_it),
        cmocka_unit_test(concurrent_short_steps_leave_room_for_a_long_one),
        cmocka_unit_test(the_slowest_of_a_minute_are_kept_for_an_hour),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
