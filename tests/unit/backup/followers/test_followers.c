/* The wait for a loaded table's global indexes. */
#include "jobs/runner/jobs_private.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* One group, whose leader sends the rows of one item per second. */
static struct world {
    uint64_t now_ms;
    uint64_t items;
    uint64_t stalls_at_ms, silent_until_ms, stops_at_ms;
    int warnings;
} world;

void __wrap_daemon_log_write(struct daemon_log *log, enum daemon_log_level level, const char *fmt,
                             ...) {
    (void)log, (void)fmt;
    world.warnings += level == DAEMON_LOG_WARN;
}

void __wrap_scrub_nodes_query(const struct scrub_env *env, const char *const *addrs, size_t count,
                              struct scrub_nodes *ret_nodes) {
    (void)env, (void)addrs, (void)count;
    *ret_nodes = (struct scrub_nodes){.count = world.now_ms >= world.silent_until_ms};
}

void __wrap_scrub_nodes_query_tables(const struct scrub_env *env, const struct scrub_nodes *known,
                                     uint64_t table_id, uint64_t other_table_id,
                                     struct scrub_nodes *ret_nodes) {
    (void)env, (void)table_id, (void)other_table_id;
    *ret_nodes = *known;
}

void __wrap_scrub_nodes_deinit(struct scrub_nodes *n) {
    (void)n;
}

/* A log replica comes first, and has applied as much as the leader. */
struct scrub_replicas __wrap_scrub_nodes_group(const struct scrub_nodes *n, uint64_t group_id) {
    static char log[] = "log", ok[] = "ok";
    static Tercet__Pb__ReplicaInfo infos[] = {
        {.state = log}, {.state = ok, .role = TERCET__PB__REPLICA_ROLE__REPLICA_LEADER}};
    static const struct scrub_replica replicas[] = {{.info = &infos[0]}, {.info = &infos[1]}};
    const uint64_t sent =
        (world.now_ms < world.stalls_at_ms ? world.now_ms : world.stalls_at_ms) / 1000;
    (void)group_id;
    infos[1].outbox_count = world.items > sent ? world.items - sent : 0;
    return (struct scrub_replicas){replicas, n->count > 0 ? 2 : 0};
}

uint64_t __wrap_jobs__mono_ms(void) {
    return world.now_ms;
}

static bool pass_time(void *user, uint32_t ms) {
    (void)user;
    world.now_ms += ms;
    return world.now_ms < world.stops_at_ms;
}

static tc_err await_indexes(void) {
    static struct jobs jobs = {.env.pause = pass_time};
    Tercet__Pb__IndexDescriptor index = {.global = true}, *indexes = &index;
    uint64_t group_id = 7;
    const Tercet__Pb__TableDescriptor table = {
        .n_group_ids = 1, .group_ids = &group_id, .n_indexes = 1, .indexes = &indexes};
    return jobs__await_indexes(&jobs, &table);
}

static int setup(void **state) {
    (void)state;
    world = (struct world){.items = 100, .stalls_at_ms = UINT64_MAX, .stops_at_ms = UINT64_MAX};
    return 0;
}

static void the_wait_lasts_until_the_leader_has_sent_every_row(void **state) {
    (void)state;
    assert_int_equal(await_indexes(), TC_OK);
    assert_int_equal(world.now_ms, 100000);
    assert_int_equal(world.warnings, 0);
}

static void a_group_that_does_not_respond_has_not_finished(void **state) {
    (void)state;
    world.silent_until_ms = 20000;
    assert_int_equal(await_indexes(), TC_OK);
    assert_int_equal(world.now_ms, 100000);
}

static void a_stalled_index_ends_the_wait_after_30_seconds(void **state) {
    (void)state;
    world.stalls_at_ms = 50000;
    assert_int_equal(await_indexes(), TC_OK);
    assert_int_equal(world.now_ms, 80000);
    assert_int_equal(world.warnings, 1);
}

static void a_job_that_is_stopped_has_not_succeeded(void **state) {
    (void)state;
    world.stops_at_ms = 5000;
    assert_int_equal(await_indexes(), TC_ECLOSED);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(the_wait_lasts_until_the_leader_has_sent_every_row, setup),
        cmocka_unit_test_setup(a_group_that_does_not_respond_has_not_finished, setup),
        cmocka_unit_test_setup(a_stalled_index_ends_the_wait_after_30_seconds, setup),
        cmocka_unit_test_setup(a_job_that_is_stopped_has_not_succeeded, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
