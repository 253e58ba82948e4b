/* A write whose first attempt may have been applied is not reported as throttled. */
#include "world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/mutant.h"

struct write {
    struct world world;
    tc_err result;
};

static void on_write_done(struct route_call *c, tc_err err, const ProtobufCMessage *reply,
                          const Tercet__Pb__Partition *partition) {
    struct write *w = c->user;
    (void)reply;
    (void)partition;
    pthread_mutex_lock(&w->world.lock);
    w->result = err;
    w->world.done++;
    pthread_mutex_unlock(&w->world.lock);
}

static tc_err send_write(bool is_decision, const char *mutant, const tc_err *failures,
                         size_t count) {
    struct write w;
    tc_mutant = mutant;
    world_begin(&w.world);
    pthread_mutex_lock(&w.world.lock);
    w.world.failures = failures;
    w.world.failure_count = count;
    pthread_mutex_unlock(&w.world.lock);
    struct route_call call = {.kind = is_decision ? ROUTE_TXN : ROUTE_ITEM,
                              .table_id = 7,
                              .key = TC_SLICE_LIT("a1"),
                              .deadline_ns = daemon_now_ns() + PATIENCE_S * UINT64_C(1000000000),
                              .done = on_write_done,
                              .user = &w};
    if (is_decision) {
        tercet__pb__txn_request__init(&call.request.txn);
        call.request.txn.step = TERCET__PB__TXN_STEP__TXN_DECIDE;
    } else {
        tercet__pb__item_request__init(&call.request.item);
        call.request.item.op = TERCET__PB__ITEM_OP__ITEM_PUT;
    }
    route_call(w.world.route, &call);
    (void)world_wait(&w.world, &w.world.done, 1);
    world_end(&w.world);
    return w.result;
}

static void check_retry(bool is_decision, const char *mutant) {
    static const tc_err failures[] = {TC_EUNKNOWN, TC_ETHROTTLED};
    assert_int_equal(send_write(is_decision, NULL, &failures[1], 1), TC_ETHROTTLED);
    assert_int_equal(send_write(is_decision, NULL, failures, 2), TC_OK);
    assert_int_equal(send_write(is_decision, mutant, failures, 2), TC_ETHROTTLED);
}

static void a_throttled_retry_does_not_end_a_write_of_unknown_outcome(void **state) {
    (void)state;
    check_retry(/* is_decision= */ false, "throttled-retry-is-final");
    check_retry(/* is_decision= */ true, "throttled-decision-is-final");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_throttled_retry_does_not_end_a_write_of_unknown_outcome),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
