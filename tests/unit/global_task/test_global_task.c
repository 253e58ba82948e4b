/* A task's calls to other regions, and what it records when a group fails. */
#include "proto/checksum.h"
#include "replicator/global/round/floor.h"
#include "replicator/global/table.h"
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

static void fail_call(void *user, uint64_t table_id, const Tercet__Pb__GroupRequest *request,
                      global_group_done *done, void *arg) {
    (void)user, (void)table_id, (void)request;
    done(arg, TC_EUNAVAILABLE, NULL);
}

static tc_err write_record(void *user, const struct system_record *record, uint64_t expected) {
    (void)user, (void)record, (void)expected;
    return TC_OK;
}

static uint64_t read_clock(void *user) {
    return *(uint64_t *)user;
}

static void the_floor_ages_while_marks_fail(void **state) {
    (void)state;
    uint64_t now_ms = 1000;
    struct global_service service = {.env = {.call_group = fail_call,
                                             .wall_ms = read_clock,
                                             .mono_ms = read_clock,
                                             .wake_maintain = resume,
                                             .user = &now_ms}};
    struct global_task t = {.service = &service,
                            .env = &(struct global_task_env){.resume = resume},
                            .catalog.write = write_record};
    Tercet__Pb__GlobalMember *members[] = {
        &(Tercet__Pb__GlobalMember){.number = 1, .incarnation = 1},
        &(Tercet__Pb__GlobalMember){.number = 2, .incarnation = 1}};
    Tercet__Pb__GlobalConfig config = {.epoch = 1, .n_members = 2, .members = members};
    Tercet__Pb__GlobalState own = {
        .self = 1, .incarnation = 1, .fenced_epoch = 1, .config = &config};
    Tercet__Pb__GlobalState peer = own;
    peer.self = 2;
    Tercet__Pb__GlobalProgress p = TERCET__PB__GLOBAL_PROGRESS__INIT;
    p.epoch = 1;
    p.report_ns = 50;
    p.needs_floor = true;
    p.waiting_since_ms = 500;
    const Tercet__Pb__MemberStatus status = {.state = &peer, .progress = &p, .watermark_ns = 60};
    struct global_replica r = {
        .task = &t,
        .name = "orders",
        .descriptor = &(Tercet__Pb__TableDescriptor){.table_id = 100},
        .state = &own,
        .progress = &p,
        .view = {.state = &own,
                 .count = 1,
                 .seen = {{.member = 2, .answer = GLOBAL_ANSWERED, .status = &status}}}};
    struct global_table *table = global__table(&service, r.name);
    for (; now_ms <= 3000; now_ms += 1000) {
        assert_int_equal(global__advance_floor(&r, table), TC_EUNAVAILABLE);
        assert_int_equal(p.floor_ns, 50);
        assert_int_equal(p.waiting_since_ms, 1000);
    }
    /* No sweep has shown yet that a floor is needed. */
    p.needs_floor = false;
    p.waiting_since_ms = 0;
    for (; now_ms <= 6000; now_ms += 1000) {
        assert_int_equal(global__advance_floor(&r, table), TC_EUNAVAILABLE);
        assert_int_equal(p.waiting_since_ms, 4000);
    }
    global__table_free(table);
    tc_map_deinit(&service.tables);
    tc_arena_deinit(&t.arena);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_response_can_be_forwarded_as_a_rejection),
        cmocka_unit_test(the_floor_ages_while_marks_fail),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
