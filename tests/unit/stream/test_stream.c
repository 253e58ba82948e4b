/* Tests of the stream service on the model in world.h. STREAM_SEEDS=N runs more seeds. */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/mutant.h"
#include "fixture.h"

struct consumer consumer;

/* ---- random runs */

void raise_level(unsigned level) {
    for (unsigned i = 0; i < level; i++)
        record_put(SYSTEM_KIND_LEVEL, TC_SLICE_LIT("formats"), TC_SLICE_EMPTY);
}

static void run_with_faults(int rounds, uint64_t read_one_in) {
    world.faults = true;
    for (int i = 0; i < rounds; i++) {
        struct daemon *d = &world.daemons[i % DAEMONS];
        world_step();
        if (chance(read_one_in))
            consumer_step(&consumer, (uint32_t)tc_prng_between(&world.random, 1, 8));
        if (chance(table_state() == STATE(ENABLED) ? 100 : 10))
            world_require(daemon_check(d) != TC_ECORRUPT, "a check reports damage");
        if (chance(200))
            daemon_restart(d);
        if (chance(60))
            world_catch_up();
        if (world.has_outages && chance(world.archive_down ? 150 : 30))
            world.archive_down = !world.archive_down;
    }
    world.faults = world.archive_down = false;
}

void read_everything(void) {
    world_catch_up();
    for (int i = 0; i < 4; i++)
        TC_IGNORE(daemon_check(&world.daemons[i % DAEMONS])); /* the callers check the state */
    for (int i = 0; i < 40; i++, world.now_ms += 200)
        consumer_step(&consumer, 1000);
    for (const struct version *v = world.versions; v <= world.versions + world.version_count; v++)
        world_require(v->seen || v->lost || !v->owed || (v->trimmed && consumer.losses > 0),
                      "a record is missing");
}

static const char *run_seed(uint64_t seed) {
    memset(&consumer, 0, sizeof consumer);
    world_init(seed, seed % 8 == 0 ? 40 : 1 + seed % 3);
    const unsigned level = seed % 5 == 0 ? 3 : 4;
    raise_level(level);
    world.has_outages = seed % 4 >= 2;
    world.has_gaps = seed % 7 < 2 && level >= 4;
    run_with_faults(500, seed % 2 ? 3 : 40);
    read_everything();
    world_require(table_state() == STATE(ENABLED), "the stream is not enabled");
    table_update(STATE(DISABLING), /* rewound= */ false);
    run_with_faults(40, 3);
    read_everything();
    world_require(table_state() == STATE(DISABLED), "the stream is not disabled");
    for (size_t i = 0; i < consumer.count; i++)
        world_require(consumer.leases[i].finished, "a shard of a disabled stream has no end");
    consumer_check_endings(&consumer, first,
                           level < 4                             ? ENDS_AFTER_LAST_RECORD
                           : world.has_outages || world.has_gaps ? ENDS_EITHER_WAY
                                                                 : ENDS_AT_LAST_RECORD);
    world_deinit();
    return world.violation;
}

static void every_change_is_read_once_and_in_order(void **state) {
    const char *seeds = getenv("STREAM_SEEDS");
    (void)state;
    for (uint64_t seed = 1; seed <= (seeds ? strtoull(seeds, NULL, 10) : 40); seed++)
        if (run_seed(seed))
            fail_msg("seed %" PRIu64 ": %s", seed, world.violation);
}

static void every_mutant_is_caught(void **state) {
    static const char *const mutants[] = {
        "stream-merge-drops-right-shard",  "stream-shard-ignores-range",
        "stream-page-skips-rest-of-entry", "stream-ends-before-journal",
        "stream-stale-journal-not-found",  "stream-reads-past-period",
        "stream-archive-skips-entry",      "stream-polls-isolated-follower",
        "stream-crosses-generation",       "stream-trusts-dropped-start"};
    (void)state;
    for (size_t i = 0; i < sizeof mutants / sizeof mutants[0]; i++) {
        uint64_t seed = 1;
        tc_mutant = mutants[i];
        while (seed < 40 && run_seed(seed) == NULL)
            seed++;
        tc_mutant = NULL;
        assert_non_null(world.violation);
        print_message("%s, seed %" PRIu64 ": %s\n", mutants[i], seed, world.violation);
    }
}

/* ---- directed tests, on one group with an enabled stream */

static int enable_stream(void **state) {
    (void)state;
    memset(&consumer, 0, sizeof consumer);
    world_init(1, 1);
    world_catch_up();
    assert_int_equal(daemon_check(first), TC_OK);
    assert_int_equal(table_state(), STATE(ENABLED));
    assert_int_equal(consumer_list(&consumer, first).err, TC_OK);
    return consumer_seek(root, first, FROM(TRIM_HORIZON), 0).err;
}

int end_test(void **state) {
    (void)state;
    world_deinit();
    if (world.violation)
        print_error("%s\n", world.violation);
    return world.violation != NULL;
}

void write_and_trim(int count) {
    for (int i = 0; i < count; i++, world.now_ms += 100)
        group_write(group);
    group->trimmed = group->archived = group->last;
}

void write_periods(int count) {
    for (int i = 0; i < count; i++) {
        group_write(group);
        group_rotate(group);
        group_write(group);
    }
}

static void pass_hours(uint64_t hours) {
    world.now_ms += hours * HOUR_MS;
    TC_IGNORE(daemon_check(first)); /* the callers check the effect */
}

static const struct record *stream_record(void) {
    const struct stream_name name = stream_name(table_name, CAPTURE_ID);
    return record_find(SYSTEM_KIND_STREAM, tc_slice_str(name.text));
}

static uint64_t keep_from_ms(void) {
    const struct tc_buf *data = &stream_record()->data;
    Tercet__Pb__StreamRecord *r = tercet__pb__stream_record__unpack(NULL, data->len, data->data);
    const uint64_t ms = r->keep_from_ms;
    tercet__pb__stream_record__free_unpacked(r, NULL);
    return ms;
}

static void a_shard_expires_a_day_after_its_end(void **state) {
    (void)state;
    write_and_trim(5);
    const uint64_t rotated_ms = world.now_ms;
    group_rotate(group);
    world_catch_up();
    pass_hours(0);
    world.cluster_ahead_ms = 100 * HOUR_MS;
    pass_hours(0);
    world.cluster_ahead_ms = 0;
    pass_hours(23);
    assert_int_equal(consumer_read(&consumer, root, first, 1).fault, FAULT(ITERATOR_EXPIRED));
    assert_int_equal(consumer_seek(root, first, FROM(TRIM_HORIZON), 0).fault, FAULT(NONE));
    assert_int_equal(keep_from_ms(), CAPTURE_ID);
    pass_hours(1);
    assert_int_equal(consumer_seek(root, first, FROM(TRIM_HORIZON), 0).fault, FAULT(TRIMMED));
    assert_int_equal(keep_from_ms(), rotated_ms);
    pass_hours(24);
    assert_int_equal(consumer_seek(root, first, FROM(TRIM_HORIZON), 0).fault, FAULT(NO_SHARD));
    table_update(STATE(DISABLING), /* rewound= */ false);
    world_catch_up();
    pass_hours(0);
    pass_hours(24);
    assert_int_equal(keep_from_ms(), 0);
    pass_hours(24);
    assert_int_equal(consumer_list(&consumer, first).fault, FAULT(NO_STREAM));
    assert_int_equal(world.record_count, 2); /* the table and its partition */
}

static void a_missing_segment_is_never_skipped(void **state) {
    (void)state;
    write_and_trim(100);
    world.missing_index = 50;
    assert_int_equal(consumer_read(&consumer, root, first, 1000).err, TC_OK);
    assert_int_equal(consumer_read(&consumer, root, first, 1000).err, TC_ECORRUPT);
    world.missing_index = 0;
    assert_int_equal(consumer_read(&consumer, root, first, 1000).err, TC_OK);
    assert_int_equal(consumer.records, world.version_count);
}

static void a_closed_shard_beyond_the_archive_is_damage(void **state) {
    (void)state;
    const uint64_t start = group->last;
    write_and_trim(3);
    group_rotate(group);
    world_catch_up();
    assert_int_equal(daemon_check(first), TC_OK);
    group->archived = start;
    group->deleted = true;
    daemon_restart(first);
    assert_int_equal(consumer_read(&consumer, root, first, 1).err, TC_ECORRUPT);
}

static void a_damaged_stream_can_be_disabled(void **state) {
    (void)state;
    table_update(STATE(DISABLING), /* rewound= */ false);
    world_catch_up();
    world.missing_index = group->trimmed = group->last;
    assert_int_equal(daemon_check(first), TC_ECORRUPT);
    assert_int_equal(table_state(), STATE(DISABLED));
    assert_int_equal(consumer_read(&consumer, root, first, 1).err, TC_ECORRUPT);
    pass_hours(24);
    pass_hours(48);
    assert_null(stream_record());
}

static void an_outage_is_not_the_end_of_a_shard(void **state) {
    (void)state;
    write_and_trim(1);
    world.catalog_down = true;
    assert_int_equal(consumer_read(&consumer, root, first, 1000).err, TC_OK);
    assert_int_equal(consumer.records, world.version_count);
    daemon_restart(first);
    assert_int_equal(consumer_read(&consumer, root, first, 1).err, TC_EUNAVAILABLE);
    assert_int_equal(consumer_list(&consumer, first).err, TC_EUNAVAILABLE);
    world.catalog_down = false;
    group->deleted = true;
    assert_int_equal(consumer_read(&consumer, root, first, 1).err, TC_EUNAVAILABLE);
    record_delete(record_find(SYSTEM_KIND_TABLE, tc_slice_str(table_name)));
    world.now_ms += 1000;
    world.bundle_damaged = true;
    assert_int_equal(consumer_read(&consumer, root, first, 1).err, TC_ECORRUPT);
    world.bundle_damaged = false;
    assert_int_equal(consumer_read(&consumer, root, first, 1).err, TC_OK);
    assert_true(root->finished);
    assert_int_equal(world.cut_count, 1);
}

static void a_rewound_stream_ends_at_the_new_generation(void **state) {
    (void)state;
    write_and_trim(3);
    const uint64_t restored = world.version_count;
    table_update(STATE(DISABLING), /* rewound= */ true);
    group_recover(group);
    write_and_trim(3);
    read_everything();
    assert_int_equal(consumer.count, 1);
    assert_int_equal(consumer.records, restored);
    assert_int_equal(table_state(), STATE(DISABLED));
}

/* A recovery of the system group has lost the request to disable the stream. */
static void an_enabled_stream_never_ends_silently(void **state) {
    (void)state;
    table_update(STATE(DISABLING), /* rewound= */ false);
    world_catch_up();
    table_update(STATE(ENABLED), /* rewound= */ false);
    assert_int_equal(daemon_check(first), TC_ECORRUPT);
    assert_int_equal(consumer_read(&consumer, root, first, 1).err, TC_ECORRUPT);
}

static void searches_read_few_segments(void **state) {
    (void)state;
    write_and_trim(3000);
    const uint64_t skipped = world.version_count, time_ms = world.now_ms;
    write_and_trim(200);
    const uint64_t in_shard = world.version_count;
    group_rotate(group);
    write_and_trim(3000);
    assert_int_equal(daemon_check(first), TC_OK);
    assert_int_equal(consumer_seek(root, first, FROM(AT_TIMESTAMP), time_ms + 999).err, TC_OK);
    assert_in_range(world.reads[0], 2, 30); /* of 560 */
    assert_int_equal(consumer_read(&consumer, root, first, 1000).err, TC_OK);
    assert_int_equal(consumer.records, in_shard - skipped);
    assert_true(root->finished);
}

static void polls_share_one_request_to_a_follower(void **state) {
    (void)state;
    write_and_trim(3);
    assert_int_equal(consumer_seek(root, first, FROM(LATEST), 0).err, TC_OK);
    world.now_ms += 100;
    memset(world.reads, 0, sizeof world.reads);
    for (int i = 0; i < 10; i++)
        assert_int_equal(consumer_read(&consumer, root, first, 1).err, TC_OK);
    assert_int_equal(consumer.records, 0);
    assert_memory_equal(world.reads, ((uint64_t[]){0, 1, 0, 0}), sizeof world.reads);
}

static void older_daemons_get_only_archived_positions(void **state) {
    (void)state;
    raise_level(3);
    write_periods(1);
    pass_hours(0);
    consumer_step(&consumer, 1000);
    assert_int_equal(consumer.count, 1);
    read_everything();
    assert_int_equal(consumer.count, 2);
}

int main(void) {
#define DIRECTED(name) cmocka_unit_test_setup_teardown(name, enable_stream, end_test)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_change_is_read_once_and_in_order),
        cmocka_unit_test(every_mutant_is_caught),
        DIRECTED(a_shard_expires_a_day_after_its_end),
        DIRECTED(a_missing_segment_is_never_skipped),
        DIRECTED(a_closed_shard_beyond_the_archive_is_damage),
        DIRECTED(a_damaged_stream_can_be_disabled),
        DIRECTED(an_outage_is_not_the_end_of_a_shard),
        DIRECTED(a_rewound_stream_ends_at_the_new_generation),
        DIRECTED(an_enabled_stream_never_ends_silently),
        DIRECTED(searches_read_few_segments),
        DIRECTED(polls_share_one_request_to_a_follower),
        DIRECTED(older_daemons_get_only_archived_positions),
    };
    return cmocka_run_group_tests_name("stream", tests, NULL, NULL) + run_outage_tests();
}
