/* A task's calls to other regions. */
#include "proto/checksum.h"
#include "replicator/global/task.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void respond(void *user, const char *region, const Tercet__Pb__RegionRequest *request,
                    uint32_t deadline_ms, global_region_done *done, void *arg) {
    Tercet__Pb__RegionReply reply = TERCET__PB__REGION_REPLY__INIT;
    (void)user, (void)region, (void)request, (void)deadline_ms;
    proto_checksum_set(&reply.base);
    done(arg, TC_OK, &reply);
}

static void resume(void *user) {
    (void)user;
}

/* The sequencer does this when one member responds and the next one is unreachable. */
static void a_response_can_be_forwarded_as_a_rejection(void **state) {
    (void)state;
    struct global_service service = {.env.call_region = respond};
    struct global_task t = {.service = &service,
                            .env = &(struct global_task_env){.resume = resume}};
    const Tercet__Pb__RegionRequest request = TERCET__PB__REGION_REQUEST__INIT;
    Tercet__Pb__RegionReply reply;
    assert_int_equal(global__call_region(&t, "eu-west-1", &request, 1000, &reply), TC_OK);
    assert_int_equal(
        global__reject(&t, &reply, TERCET__PB__REGION_FAULT__REGION_UNREACHABLE, "down"), TC_OK);
    proto_checksum_set(&reply.base);
    assert_true(proto_checksum_verify(&reply.base));
    tc_arena_deinit(&t.arena);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_response_can_be_forwarded_as_a_rejection),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
