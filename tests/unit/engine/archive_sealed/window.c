/* What one segment costs when a busy partition has a full recovery window. */
#include "meter.h"

#include "core/cluster/format_levels.h"
#include "core/paxos/paxos.h"
#include "engine/intake/intake.h"

#include <stdio.h>

enum {
    WINDOW_SEGMENTS = 1250000, /* 36 days with a segment every 2.5 s */
    PASS_SEGMENTS = 240,       /* per scrub run, each of which adds a snapshot */
    RUN_SEGMENTS = 512,        /* segments that the archiver seals into one run */
    BACKUPS = 5000,            /* older than the window, each with a segment between two cuts */
    BYTES_MAX = 128000,
};

static void fill_window(struct meter *s, struct archive_manifest *m) {
    for (int i = 0; i < BACKUPS; i++) {
        add_segments(m, 3);
        add_snapshot(m);
        cut_segments(m, m->segment_count - 3, 2);
    }
    OK(archive_manifest_store(&s->store, m));
    for (size_t count = 0; count < WINDOW_SEGMENTS; count += RUN_SEGMENTS) {
        for (int half = 0; half < 2; half++) {
            add_segments(m, RUN_SEGMENTS / 2);
            add_snapshot(m);
        }
        OK(archive_manifest_store_appended(&s->store, m));
    }
}

/* The archiver stores one more segment. Returns the manifest bytes that it wrote. */
static uint64_t archive_segment(struct meter *s, struct intake *in, uint32_t format_level) {
    struct intake_offer o = {
        .segment.group_id = GROUP, .replica_id = 1, .format_level = format_level};
    struct intake_reply reply;
    struct tc_buf entries = {0};
    uint64_t before = s->manifest_bytes;
    OK(intake_handle_offer(in, &o, &reply));
    const struct paxos_entry e = {.index = reply.archived + 1, .ballot = 1, .type = PAXOS_LEAD};
    const struct archive_entry a = {.index = e.index,
                                    .ballot = 1,
                                    .type = PAXOS_LEAD,
                                    .body = TC_SLICE_EMPTY,
                                    .chain = paxos_chain(GROUP, reply.archived_chain, &e)};
    archive_entry_encode(&a, &entries);
    o.format_level = 1; /* so that the entry becomes a segment instead of joining a bundle */
    o.segment.first = o.segment.last = e.index;
    o.segment.chain_before = reply.archived_chain;
    o.segment.chain_after = a.chain;
    o.segment.entries = tc_buf_slice(&entries);
    OK(intake_handle_offer(in, &o, &reply));
    assert_int_equal(reply.archived, e.index);
    tc_buf_deinit(&entries);
    return s->manifest_bytes - before;
}

static uint64_t most_of(struct meter *s, struct intake *in, int segments) {
    uint64_t most = 0;
    for (int i = 0; i < segments; i++) {
        uint64_t bytes = archive_segment(s, in, FORMAT_LEVEL_SEALED_MANIFESTS);
        most = bytes > most ? bytes : most;
    }
    return most;
}

static void scrubber_pass(struct meter *s, struct archive_manifest *m) {
    OK(archive_manifest_reload(&s->store, GROUP, m));
    add_snapshot(m);
    forget_wastes(m, PASS_SEGMENTS);
    cut_segments(m, BACKUPS, PASS_SEGMENTS);
    OK(archive_manifest_store(&s->store, m));
}

static void test_bytes_with_a_full_window(void **state) {
    (void)state;
    struct meter s;
    struct archive_manifest m = {.group_id = GROUP, .sealed = true};
    meter_init(&s);
    fill_window(&s, &m);
    struct intake *in = intake_new(&s.store, /* compress= */ false);
    uint64_t unmerged = most_of(&s, in, RUN_SEGMENTS + 1); /* no scrubber has merged the runs */
    assert_in_range(unmerged, 1, BYTES_MAX);

    scrubber_pass(&s, &m);
    (void)most_of(&s, in, 1);
    uint64_t before = s.manifest_bytes;
    s.run_reads = 0;
    uint64_t merged = most_of(&s, in, PASS_SEGMENTS);
    scrubber_pass(&s, &m);
    uint64_t mean = (s.manifest_bytes - before) / PASS_SEGMENTS;
    (void)most_of(&s, in, 1); /* it loses the race for a version, and reloads */
    assert_in_range(merged, 1, BYTES_MAX);
    assert_in_range(mean, 1, BYTES_MAX);
    assert_in_range(s.run_reads, 0, 8); /* only the runs that the other writer has changed */
    intake_free(in);

    archive_manifest_deinit(&m);
    s.run_reads = 0;
    OK(archive_manifest_load(&s.store, GROUP, &m));
    assert_true(m.segment_count > WINDOW_SEGMENTS && m.cut_count > BACKUPS &&
                m.snapshot_count > BACKUPS + 4096 && m.waste_count == 2 * BACKUPS);
    assert_in_range(s.run_reads, 1, 100);
    printf("%zu segments: at most %llu manifest bytes a segment without a scrubber and %llu with "
           "one, %llu on average with its writes; a load reads %llu runs\n",
           m.segment_count, (unsigned long long)unmerged, (unsigned long long)merged,
           (unsigned long long)mean, (unsigned long long)s.run_reads);
    archive_manifest_deinit(&m);
    meter_deinit(&s);
}

static uint8_t newest_format(struct meter *s, uint64_t version) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf object = {0};
    archive_manifest_key(GROUP, version, key);
    OK(objstore_get(&s->store, key, &object));
    uint8_t format = object.data[8];
    tc_buf_deinit(&object);
    return format;
}

static void test_sealing_waits_for_the_format_level(void **state) {
    (void)state;
    struct meter s;
    struct archive_manifest m = {.group_id = GROUP};
    meter_init(&s);
    add_segments(&m, 4 * RUN_SEGMENTS);
    OK(archive_manifest_store(&s.store, &m));
    struct intake *in = intake_new(&s.store, /* compress= */ false);
    (void)archive_segment(&s, in, FORMAT_LEVEL_SEALED_MANIFESTS - 1);
    assert_int_equal(newest_format(&s, 2), 1);
    (void)archive_segment(&s, in, FORMAT_LEVEL_SEALED_MANIFESTS);
    assert_int_equal(newest_format(&s, 3), 4);
    assert_in_range(archive_segment(&s, in, FORMAT_LEVEL_SEALED_MANIFESTS), 1, 1000);
    intake_free(in);

    for (int i = 0; i <= 4096; i++) { /* more snapshots than older releases read */
        add_segments(&m, 1);
        add_snapshot(&m);
    }
    assert_int_equal(archive_manifest_store(&s.store, &m), TC_ELIMIT);
    archive_manifest_deinit(&m);
    meter_deinit(&s);
}

int window_tests(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_sealing_waits_for_the_format_level),
                                       cmocka_unit_test(test_bytes_with_a_full_window)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
