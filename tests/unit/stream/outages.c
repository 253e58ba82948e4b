/* Directed tests of outages of the archive, recoveries and gaps. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "fixture.h"

/* ---- without the archive */

/* The archive is down from before the stream is enabled. */
static int enable_in_outage(void **state) {
    (void)state;
    memset(&consumer, 0, sizeof consumer);
    world_init(1, 1);
    raise_level(4);
    group->archived = group->last;
    world.archive_down = true;
    read_everything();
    return table_state() != STATE(ENABLED);
}

static void restart_daemons(void) {
    for (size_t i = 0; i < DAEMONS; i++)
        daemon_restart(&world.daemons[i]);
}

static void a_stream_lives_and_ends_in_an_outage(void **state) {
    (void)state;
    for (int i = 0; i < 1000; i++)
        world_step();
    restart_daemons();
    read_everything();
    assert_true(world.group_count > 10);
    table_update(STATE(DISABLING), /* rewound= */ false);
    read_everything();
    assert_int_equal(table_state(), STATE(DISABLED));
    consumer_check_endings(&consumer, first, ENDS_AT_LAST_RECORD);
}

static void a_shard_ends_although_its_start_is_only_in_the_archive(void **state) {
    (void)state;
    for (int i = 0; i < 100; i++)
        group_write(group);
    read_everything();
    group->trimmed = group->archived = group->last;
    write_periods(1);
    restart_daemons();
    assert_int_equal(daemon_check(first), TC_OK);
    assert_int_equal(consumer_read(&consumer, root, first, 1000).err, TC_OK);
    assert_true(root->finished);
    read_everything();
}

static void a_recovery_drops_published_shards(void **state) {
    (void)state;
    group_write(group);
    group->archived = group->last;
    write_periods(3);
    read_everything();
    group_recover(group);
    group_write(group);
    read_everything();
    assert_int_equal(consumer.count, 5);
    memset(&consumer, 0, sizeof consumer);
    restart_daemons();
    read_everything();
    uint64_t surviving = 0;
    for (uint64_t i = 1; i <= world.version_count; i++)
        surviving += !world.versions[i].lost;
    assert_int_equal(consumer.records, surviving);
}

static void a_dropped_split_is_repeated_with_the_same_ids(void **state) {
    (void)state;
    group->archived = group->last;
    group_split(group);
    read_everything();
    assert_int_equal(consumer.count, 1);
    while (world.group_count > 1)
        free(world.groups[--world.group_count].log);
    group_recover(group);
    group_write(group);
    group_split(group);
    table_update(STATE(ENABLED), /* rewound= */ false);
    group_write(&world.groups[1]);
    read_everything();
    assert_int_equal(consumer.records, world.version_count);
}

static void writes_after_a_dropped_capture_row_are_reported(void **state) {
    (void)state;
    world.has_gaps = true;
    group_recover(group);
    group_write(group);
    for (uint64_t i = 1; i <= world.version_count; i++)
        world.versions[i].trimmed = true;
    world_catch_up();
    group_write(group);
    read_everything();
    assert_true(consumer.losses > 0);
}

static void a_dropped_journal_record_gives_up_its_numbers(void **state) {
    const struct stream_name name = stream_name(table_name, CAPTURE_ID);
    const struct stream_name second = stream_journal_name(&name, 2);
    (void)state;
    group->archived = group->last;
    write_periods(1);
    read_everything();
    const struct lease dropped = consumer.leases[1];
    consumer.leases[1].finished = true;
    record_delete(record_find(SYSTEM_KIND_SHARD, tc_slice_str(second.text)));
    world.system_generation++;
    group_recover(group);
    group_write(group);
    read_everything();
    assert_true(strcmp(consumer.leases[2].first, dropped.checkpoint) > 0);
}

/* ---- recoveries that drop the disabling of the stream */

static void disable_and_drop_end(void) {
    group_write(group);
    group->archived = group->last;
    write_periods(1);
    table_update(STATE(DISABLING), /* rewound= */ false);
    world_catch_up();
    assert_int_equal(daemon_check(first), TC_OK);
    group_recover(group);
    restart_daemons();
}

static void a_write_after_a_dropped_end_is_reported(void **state) {
    (void)state;
    disable_and_drop_end();
    for (int i = 0; i < 3; i++, world.now_ms += 1000)
        consumer_step(&consumer, 1000);
    group_write(group); /* it finishes an acknowledged transaction again */
    world.has_gaps = true;
    read_everything();
    assert_true(consumer.losses > 0);
    assert_true(consumer.leases[1].finished);
}

static void a_dropped_end_alone_loses_nothing(void **state) {
    (void)state;
    disable_and_drop_end();
    world_catch_up();
    group_write(group);
    read_everything();
    assert_int_equal(consumer.losses, 0);
    assert_true(consumer.leases[1].finished);
}

static void a_stream_continues_if_the_catalog_forgets_its_end(void **state) {
    (void)state;
    table_update(STATE(DISABLING), /* rewound= */ false);
    world_catch_up();
    group_write(group);
    table_update(STATE(ENABLED), /* rewound= */ false);
    assert_int_equal(daemon_check(first), TC_OK);
    world_catch_up();
    group_write(group);
    world.has_gaps = true;
    read_everything();
    assert_true(consumer.losses > 0);
}

static void writes_without_old_images_are_reported(void **state) {
    (void)state;
    group->archived = group->last;
    group_recover(group);
    group_write(group);
    world.omits_old_images = world.has_gaps = true;
    group_write(group);
    group_write(group);
    world.omits_old_images = false;
    group_write(group);
    read_everything();
    assert_int_equal(consumer.losses, 1);
}

/* ---- gaps */

static void read_across_gap(void) {
    write_periods(2);
    group_make_gap(group);
    group_write(group);
    restart_daemons();
    assert_int_equal(consumer_read(&consumer, root, first, 1000).err, TC_EUNAVAILABLE);
    world.archive_down = false;
    group->down = true;
    for (int i = 0; i < 5; i++, world.now_ms += 1000)
        consumer_step(&consumer, 1000); /* a reported gap fails the test */
    group->down = false;
    world.has_gaps = true;
    read_everything();
    assert_true(consumer.losses > 0);
    assert_true(world.versions[world.version_count].seen);
}

static void a_stream_continues_after_a_cut(void **state) {
    (void)state;
    write_and_trim(3);
    read_across_gap();
}

static void a_stream_continues_in_a_replaced_archive(void **state) {
    (void)state;
    group->starts_late = true;
    read_across_gap();
}

static void a_stream_can_end_in_a_gap(void **state) {
    (void)state;
    group_write(group);
    table_update(STATE(DISABLING), /* rewound= */ false);
    world_catch_up();
    group_make_gap(group);
    group_write(group);
    world.archive_down = false;
    world.has_gaps = true;
    read_everything();
    assert_int_equal(table_state(), STATE(DISABLED));
    assert_int_equal(consumer.records, 0);
}

static void the_horizon_is_before_a_later_gap(void **state) {
    (void)state;
    write_and_trim(3);
    const uint64_t intact = world.version_count;
    group_write(group);
    group_make_gap(group);
    group_write(group);
    world.archive_down = false;
    world.has_gaps = true;
    assert_int_equal(consumer_seek(root, first, FROM(TRIM_HORIZON), 0).err, TC_OK);
    assert_int_equal(consumer_read(&consumer, root, first, 1000).err, TC_OK);
    assert_int_equal(root->version, intact);
    assert_int_equal(consumer_read(&consumer, root, first, 1000).fault, FAULT(TRIMMED));
    read_everything();
}

int run_outage_tests(void) {
#define IN_OUTAGE(name) cmocka_unit_test_setup_teardown(name, enable_in_outage, end_test)
    const struct CMUnitTest tests[] = {
        IN_OUTAGE(a_stream_lives_and_ends_in_an_outage),
        IN_OUTAGE(a_shard_ends_although_its_start_is_only_in_the_archive),
        IN_OUTAGE(a_recovery_drops_published_shards),
        IN_OUTAGE(a_dropped_split_is_repeated_with_the_same_ids),
        IN_OUTAGE(writes_after_a_dropped_capture_row_are_reported),
        IN_OUTAGE(a_dropped_journal_record_gives_up_its_numbers),
        IN_OUTAGE(a_stream_continues_after_a_cut),
        IN_OUTAGE(a_stream_continues_in_a_replaced_archive),
        IN_OUTAGE(a_stream_can_end_in_a_gap),
        IN_OUTAGE(the_horizon_is_before_a_later_gap),
        IN_OUTAGE(a_write_after_a_dropped_end_is_reported),
        IN_OUTAGE(a_dropped_end_alone_loses_nothing),
        IN_OUTAGE(writes_without_old_images_are_reported),
        IN_OUTAGE(a_stream_continues_if_the_catalog_forgets_its_end),
    };
    return cmocka_run_group_tests_name("stream outages", tests, NULL, NULL);
}
