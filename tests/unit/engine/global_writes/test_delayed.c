/* A write that is logged later than it was decided has the earlier time, and the group's position
 * stays below that time until then. */
#include "fixture.h"

#include "core/cluster/format_levels.h"
#include "engine/store/group/replication.h"

#include <inttypes.h>
#include <stdio.h>

static uint64_t applied_ns(void) {
    return leader_of(GID)->group.time.applied_ns;
}

static uint64_t position_ns(void) {
    QUERY(GID);
    return response->position->time_ns;
}

/* Commit a transaction, and leave its lock on X. */
static struct attempt leave_lock(uint64_t *ret_locked_ns) {
    raise_level(FORMAT_LEVEL_DELAYED_VERSIONS);
    FENCE(GID, 1);
    injected_error = TC_EUNAVAILABLE; /* the leader cannot resolve locks by itself */
    struct attempt a = begin_attempt(1, 1);
    prepare_write(&a, X, "old");
    *ret_locked_ns = applied_ns();
    assert_true(decide_attempt(&a));
    return a;
}

static void a_lock_keeps_its_time_across_a_restart(void **state) {
    (void)state;
    uint64_t locked_ns = 0;
    struct attempt a = leave_lock(&locked_ns);
    assert_int_equal(position_ns(), locked_ns - 1);
    restart_stores();
    cluster_put(&cluster, Y, "later");
    assert_true(position_ns() < locked_ns);
    finish_attempt(&a);
    assert_int_equal(version_ns(GID, X), locked_ns);
    assert_int_equal(position_ns(), applied_ns());
}

/* Otherwise the replica could be disassociated without delivering an acknowledged write. */
static void an_epoch_has_no_watermark_while_an_older_lock_remains(void **state) {
    (void)state;
    uint64_t locked_ns = 0;
    struct attempt a = leave_lock(&locked_ns);
    FENCE(GID, 2);
    assert_true(row.epoch == 2 && position_ns() == 0);
    finish_attempt(&a);
    assert_int_equal(position_ns(), applied_ns());
}

static void mark(uint64_t floor_ns, uint64_t received_ns) {
    COMMAND(GID, GLOBAL_MARK, 1, .floor_ns = floor_ns, .received_ns = received_ns, .expires = true);
    run_for(2000);
}

static void an_item_expires_just_after_the_horizon(void **state) {
    (void)state;
    struct global_version version;
    char json[200];
    raise_level(FORMAT_LEVEL_DELAYED_VERSIONS);
    index_install_schema(&cluster, 1);
    FENCE(GID, 1);
    (void)snprintf(json, sizeof json, ITEM("p", "a", "1", T("%" PRIu64)),
                   wall_ns() / STORE_SECOND_NS);
    index_put(&cluster, GID, json);
    const uint64_t floor_ns = applied_ns();
    mark(floor_ns, floor_ns);
    assert_true(row.horizon_ns > floor_ns && item_count(GID) == 1);
    const uint64_t received_ns = wall_ns();
    restart_stores();
    mark(floor_ns, received_ns);
    assert_true(item_count(GID) == 0 && position_ns() == received_ns);
    COMMAND(GID, GLOBAL_MARK, 1, .expires = false);
    assert_int_equal(position_ns(), applied_ns());
    struct replica *r = leader_of(GID);
    assert_int_equal(
        store__replication_read_version(r, index_key_of(index_item_of(json)), &version, NULL),
        TC_OK);
    assert_int_equal(version.time_ns, received_ns + 1);
}

static void a_horizon_needs_the_format_level(void **state) {
    (void)state;
    index_install_schema(&cluster, 1);
    FENCE(GID, 1);
    mark(0, wall_ns());
    assert_true(row.expires && row.horizon_ns == 0);
}

static void a_table_without_ttl_has_no_horizon(void **state) {
    (void)state;
    raise_level(FORMAT_LEVEL_DELAYED_VERSIONS);
    FENCE(GID, 1);
    mark(0, wall_ns());
    assert_true(!row.expires && row.horizon_ns == 0);
}

int delayed_tests(void) {
    const struct CMUnitTest tests[] = {
        GLOBAL_TEST(a_lock_keeps_its_time_across_a_restart),
        GLOBAL_TEST(an_epoch_has_no_watermark_while_an_older_lock_remains),
        GLOBAL_TEST(an_item_expires_just_after_the_horizon),
        GLOBAL_TEST(a_horizon_needs_the_format_level),
        GLOBAL_TEST(a_table_without_ttl_has_no_horizon),
    };
    return cmocka_run_group_tests_name("delayed writes", tests, NULL, NULL);
}
