/* The router's calls to tercet-streams, against two fake daemons on loopback. */
#include "base/assert.h"
#include "cluster/streams/streams_client.h"
#include "daemon/worker.h"
#include "proto/stream.pb-c.h"
#include "rpc/server.h"

#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>

#include <cmocka.h>

#define METHOD "/tercet.Streams/Settle"

enum {
    PATIENT_MS = 120000,
    KEYS = 48,
};

static struct fake {
    struct rpc_server *server;
    char address[64];
    uint8_t number; /* its response */
    atomic_bool fails, hangs;
    _Atomic(struct rpc_call *) held;
} fakes[2];
static struct daemon_addrs addresses;
static struct streams_client_config config = {.daemons = &addresses};
static struct streams_client *client;

static void serve(void *user, struct rpc_call *call, struct tc_slice payload) {
    struct fake *f = user;
    (void)payload;
    if (atomic_exchange(&f->hangs, false))
        f->held = call;
    else
        rpc_call_reply(call, f->fails ? TC_EBUSY : TC_OK, tc_slice(&f->number, 1));
}

static int start(void **state) {
    (void)state;
    const struct rpc_config rpc = {.self = {"test", "router", "router-a", "a"},
                                   .connect_wait_ms = PATIENT_MS};
    assert_int_equal(rpc_start(&rpc, &config.rpc), TC_OK);
    config.log = daemon_log_new(2, false, DAEMON_LOG_ERROR);
    addresses.count = 2;
    for (uint8_t i = 0; i < 2; i++) {
        struct fake *f = &fakes[i];
        const struct rpc_method method = {METHOD, serve, f};
        const struct rpc_server_config server = {
            .listen = "127.0.0.1:0", .methods = &method, .method_count = 1, .grace_ms = 1};
        *f = (struct fake){.number = i};
        assert_int_equal(rpc_server_start(config.rpc, &server, &f->server), TC_OK);
        (void)snprintf(f->address, sizeof f->address, "127.0.0.1:%u", rpc_server_port(f->server));
        addresses.items[i] = f->address;
    }
    assert_int_equal(streams_client_new(&config, &client), TC_OK);
    return 0;
}

static int stop(void **state) {
    (void)state;
    streams_client_free(client);
    for (size_t i = 0; i < 2; i++) {
        rpc_server_stop(fakes[i].server);
        if (fakes[i].held)
            rpc_call_reply(fakes[i].held, TC_OK, TC_SLICE_EMPTY);
    }
    rpc_stop(config.rpc);
    daemon_log_free(config.log);
    return 0;
}

struct result {
    sem_t done;
    tc_err err;
    int daemon;
};

static void on_done(void *user, tc_err err, struct tc_slice payload) {
    struct result *r = user;
    r->err = err;
    r->daemon = payload.len ? payload.data[0] : -1;
    sem_post(&r->done);
}

/* Returns the number of the daemon whose response is reported, or -1. */
static int call(uint64_t key, uint32_t attempt_ms, tc_err expected) {
    Tercet__Pb__SettleRequest request = TERCET__PB__SETTLE_REQUEST__INIT;
    struct result r = {0};
    uint64_t deadline_ns = daemon_now_ns() + PATIENT_MS * UINT64_C(1000000);
    sem_init(&r.done, 0, 0);
    streams_client_call(client, &(struct streams_call){METHOD, &request.base, key, attempt_ms,
                                                       deadline_ns, on_done, &r, NULL});
    sem_wait(&r.done);
    sem_destroy(&r.done);
    assert_int_equal(r.err, expected);
    return r.daemon;
}

static void keys_are_spread_and_keep_their_daemon(void **state) {
    (void)state;
    int on_second = 0;
    for (uint64_t key = 1; key <= KEYS; key++) {
        int daemon = call(key, PATIENT_MS, TC_OK);
        assert_int_equal(call(key, PATIENT_MS, TC_OK), daemon);
        on_second += daemon;
    }
    assert_in_range(on_second, 1, KEYS - 1);
}

static void hung_daemon_is_avoided(void **state) {
    (void)state;
    int first = call(1, PATIENT_MS, TC_OK) == 1;
    fakes[first].hangs = true;
    assert_int_equal(call(1, 100, TC_OK), !first);
    for (uint64_t key = 1; key <= KEYS; key++)
        assert_int_equal(call(key, PATIENT_MS, TC_OK), !first);
}

static void errors_move_the_call_and_keep_their_cause(void **state) {
    (void)state;
    int first = call(1, PATIENT_MS, TC_OK) == 1;
    fakes[first].fails = true;
    assert_int_equal(call(1, PATIENT_MS, TC_OK), !first);
    rpc_server_stop(fakes[!first].server);
    fakes[!first].server = NULL;
    assert_int_equal(call(1, PATIENT_MS, TC_EBUSY), first);
    fakes[first].fails = false;
    assert_int_equal(call(1, PATIENT_MS, TC_OK), first);
    streams_client_stop(client);
    assert_int_equal(call(1, PATIENT_MS, TC_EUNAVAILABLE), -1);
}

/* gRPC resolves names with c-ares, and version 1.18.1 leaks a copy of the name "localhost"
 * (https://github.com/c-ares/c-ares/issues/439). */
const char *__lsan_default_suppressions(void) {
    return "leak:libcares.so";
}

static void names_work_from_the_first_call(void **state) {
    (void)state;
    streams_client_free(client);
    (void)snprintf(fakes[0].address, sizeof fakes[0].address, "dns+localhost:%u",
                   rpc_server_port(fakes[0].server));
    addresses.count = 1;
    assert_int_equal(streams_client_new(&config, &client), TC_OK);
    for (uint64_t key = 1; key <= KEYS; key++)
        assert_int_equal(call(key, PATIENT_MS, TC_OK), 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(keys_are_spread_and_keep_their_daemon, start, stop),
        cmocka_unit_test_setup_teardown(hung_daemon_is_avoided, start, stop),
        cmocka_unit_test_setup_teardown(errors_move_the_call_and_keep_their_cause, start, stop),
        cmocka_unit_test_setup_teardown(names_work_from_the_first_call, start, stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
