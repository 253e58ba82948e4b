#include "proto/call.h"

#include "proto/methods.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* Respond with the address as the payload, and with the error that `user` points to. */
static tc_err respond(void *user, const char *addr, const char *method, struct tc_slice request,
                      uint32_t deadline_ms, struct tc_buf *ret_reply) {
    (void)method, (void)request;
    assert_int_equal(deadline_ms, 7);
    tc_buf_append_str(ret_reply, addr);
    return *(tc_err *)user;
}

static void replies_follow_the_outcome(void **state) {
    (void)state;
    tc_err err = TC_OK;
    struct proto_target to = {respond, &err, "\x08\x05", 7};
    Tercet__Pb__ScrubMarkReply *mark;
    Tercet__Pb__ScrubPagesReply *pages;
    assert_int_equal(proto_call(to, RPC_STORAGE_NODE_INFO, NULL, NULL), TC_OK);
    assert_int_equal(proto_call_scrub_mark(to, NULL, &mark), TC_OK);
    assert_true(mark && mark->index == 5);
    tercet__pb__scrub_mark_reply__free_unpacked(mark, NULL);

    err = TC_EBUSY;
    assert_int_equal(proto_call_scrub_mark(to, NULL, &mark), TC_EBUSY);
    assert_null(mark);
    assert_int_equal(proto_call_scrub_pages(to, NULL, &pages), TC_EBUSY);
    assert_non_null(pages);
    tercet__pb__scrub_pages_reply__free_unpacked(pages, NULL);

    err = TC_OK;
    to.addr = "\x08";
    assert_int_equal(proto_call_scrub_mark(to, NULL, &mark), TC_ECORRUPT);
    to.addr = NULL;
    assert_int_equal(proto_call_scrub_mark(to, NULL, &mark), TC_EUNAVAILABLE);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(replies_follow_the_outcome)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
