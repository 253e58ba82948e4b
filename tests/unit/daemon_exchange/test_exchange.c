/* How much a daemon sends to a peer that fails or restarts. */
#include "daemon/rpc/event_exchange.h"
#include "proto/arena.h"
#include "rpc/unary.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum {
    ROUNDS = 200,
};

static struct events *peer; /* NULL while it does not respond */
static struct tc_arena arena;
static size_t call_count, sent_count;

bool fake_rpc_unary_connected(struct rpc *rpc,
                              const char *target) __asm__("__wrap_rpc_unary_connected");
bool fake_rpc_unary_connected(struct rpc *rpc, const char *target) {
    (void)rpc, (void)target;
    return peer != NULL;
}

tc_err fake_rpc_unary(struct rpc *rpc, const char *target, const char *method,
                      struct tc_slice payload, uint32_t deadline_ms, rpc_reply_fn done,
                      void *user) __asm__("__wrap_rpc_unary");
tc_err fake_rpc_unary(struct rpc *rpc, const char *target, const char *method,
                      struct tc_slice payload, uint32_t deadline_ms, rpc_reply_fn done,
                      void *user) {
    (void)rpc, (void)target, (void)method, (void)deadline_ms;
    const Tercet__Pb__HealthRequest *request =
        proto_arena_unpack(&arena, &tercet__pb__health_request__descriptor, payload);
    Tercet__Pb__HealthReply reply = TERCET__PB__HEALTH_REPLY__INIT;
    call_count++;
    sent_count += request->events->n_events;
    if (peer) {
        events_merge(peer, EVENTS_ALL_KINDS, request->events, INT64_MAX);
        reply.events = events_after(peer, 0, &arena);
    }
    done(user, &(struct rpc_reply){.err = peer ? TC_OK : TC_ETIMEOUT,
                                   .payload = proto_arena_pack(&arena, &reply.base)});
    return TC_OK;
}

/* Replace the peer's history, and return the number of events that it is then sent. */
static size_t run_with(struct event_exchange *x, struct events *history) {
    events_free(peer);
    peer = history;
    call_count = sent_count = 0;
    for (int i = 0; i < ROUNDS; i++) {
        event_exchange_refresh(x);
        event_exchange_run(x, 1);
    }
    return sent_count;
}

static void test_events_are_sent_only_when_needed(void **state) {
    (void)state;
    const struct daemon_option row = {.name = "memds", .type = DAEMON_OPTION_ADDRS};
    struct daemon_addrs addrs = {1, {"127.0.0.1:1"}};
    const struct daemon_options options = {.groups = {{{"", &row, 1}, &addrs}}, .group_count = 1};
    struct events *own = events_new(), *copy = events_new();
    struct event_exchange *x = event_exchange_new(own, NULL, &options);
    events_record(own, EVENT_SPLIT, "a", "First.");
    events_record(own, EVENT_MERGE, "a", "Second.");
    events_merge(copy, EVENTS_ALL_KINDS, events_after(own, 0, &arena), INT64_MAX);

    assert_int_equal(run_with(x, NULL), 2); /* only in the first call */
    assert_in_range(call_count, 2, ROUNDS / 2);
    assert_int_equal(run_with(x, events_new()), 2);
    assert_int_equal(run_with(x, copy), 0);
    assert_int_equal(run_with(x, events_new()), 2);
    assert_int_equal(run_with(x, NULL), 0);
    events_record(own, EVENT_RESTART, "a", "Last.");
    event_exchange_flush(x, 1);
    assert_int_equal(sent_count, 1);
    event_exchange_free(x);
    events_free(own);
    tc_arena_deinit(&arena);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_events_are_sent_only_when_needed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
