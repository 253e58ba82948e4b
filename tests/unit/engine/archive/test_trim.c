/* Tests of trimming: examples, and random archives checked against a simpler rule. */
#include "test_archive.h"

#include "base/prng.h"
#include "engine/archive/trim.h"

/* Segment i holds the entries and times [10 i + 1, 10 i + 10]. */
static struct archive_manifest archive_of(uint64_t segments) {
    struct archive_manifest m = {.version = 1, .group_id = 5, .table_id = 6};
    for (uint64_t i = 0; i < segments; i++) {
        struct archive_segment_ref s = {.first = 10 * i + 1,
                                        .last = 10 * i + 10,
                                        .chain_before = 100 * i,
                                        .chain_after = 100 * (i + 1),
                                        .first_ms = 10 * i + 1,
                                        .last_ms = 10 * i + 10,
                                        .bytes = 7};
        OK(archive_manifest_add_segment(&m, &s));
    }
    return m;
}

static void add_snapshot(struct archive_manifest *m, uint64_t index) {
    const struct archive_snapshot_ref s = {.index = index,
                                           .wall_ms = index,
                                           .chain = index % 10 == 0 ? 10 * index : 1,
                                           .part_count = 2};
    OK(archive_manifest_add_snapshot(m, &s));
}

/* `want` lists the log ranges and then the snapshots, as in "1-20 31-40 | 15 33". */
static void expect_contents(const struct archive_manifest *m, const char *want) {
    struct tc_buf got = {0};
    for (size_t i = 0; i < m->segment_count; i++) {
        bool joins = i > 0 && m->segments[i - 1].last + 1 == m->segments[i].first;
        if (!joins)
            tc_buf_printf(&got, "%llu-", (unsigned long long)m->segments[i].first);
        if (i + 1 == m->segment_count || m->segments[i].last + 1 != m->segments[i + 1].first)
            tc_buf_printf(&got, "%llu ", (unsigned long long)m->segments[i].last);
    }
    tc_buf_append_str(&got, "|");
    for (size_t i = 0; i < m->snapshot_count; i++)
        tc_buf_printf(&got, " %llu", (unsigned long long)m->snapshots[i].index);
    tc_buf_append_u8(&got, 0);
    assert_string_equal((const char *)got.data, want);
    tc_buf_deinit(&got);
    OK(archive_manifest_check(m, NULL));
}

static void expect_round_trip(const struct archive_manifest *m) {
    struct tc_buf object = {0}, again = {0};
    struct archive_manifest d = {0};
    archive_manifest_encode(m, &object);
    OK(archive_manifest_decode(tc_buf_slice(&object), &d));
    archive_manifest_encode(&d, &again);
    assert_true(tc_slice_eq(tc_buf_slice(&object), tc_buf_slice(&again)));
    assert_true(d.cut_count == m->cut_count && d.waste_count == m->waste_count);
    archive_manifest_deinit(&d);
    tc_buf_deinit(&object);
    tc_buf_deinit(&again);
}

void test_trim_examples(void **state) {
    (void)state;
    struct archive_manifest m = archive_of(8);
    struct archive_restore_points now = {.since_ms = 75};
    /* Without a snapshot the entire log is needed. */
    assert_false(archive_trim(&m, &now, UINT64_MAX, 1000));
    assert_true(archive_trim_needs_parents(&m, &now));
    assert_int_equal(archive_trim_restorable_ms(&m), 0);
    add_snapshot(&m, 25);
    add_snapshot(&m, 50);
    add_snapshot(&m, 74);
    assert_false(archive_trim_needs_parents(&m, &now));
    /* One restore point, at 31. The last snapshot has not been verified. */
    const uint64_t backup = 31;
    struct archive_restore_points both = {.since_ms = 75, .at_ms = &backup, .at_count = 1};
    assert_true(archive_trim(&m, &both, 50, 1000));
    expect_contents(&m, "21-40 51-80 | 25 50 74");
    assert_true(m.cut_count == 2 && m.waste_count == 3);
    assert_int_equal(archive_trim_restorable_ms(&m), 50);
    expect_round_trip(&m);
    assert_false(archive_trim(&m, &both, 50, 1001));
    assert_true(archive_trim(&m, &both, UINT64_MAX, 2000));
    expect_contents(&m, "21-40 71-80 | 25 74");
    assert_int_equal(archive_trim_restorable_ms(&m), 74);
    assert_int_equal(m.waste_count, 6);
    assert_true(m.wastes[5].parts == 2 && m.wastes[5].first == 50 && m.wastes[5].since_ms == 2000);
    expect_round_trip(&m);
    /* The backup is deleted. */
    assert_true(archive_trim(&m, &now, UINT64_MAX, 3000));
    expect_contents(&m, "71-80 | 74");
    assert_true(m.cut_count == 1 && m.cuts[0].first == 1 && m.cuts[0].last == 70);
    assert_true(m.cuts[0].chain_before == 0 && m.cuts[0].chain_after == 700);
    expect_round_trip(&m);
    for (size_t i = 0; i < m.waste_count; i++)
        assert_true(archive_trim_may_delete(&m, &m.wastes[i]));
    const struct archive_garbage named[] = {{0, 71, 80, 800, 0}, {0, 74, 74, 1, 2}};
    assert_false(archive_trim_may_delete(&m, &named[0]));
    assert_false(archive_trim_may_delete(&m, &named[1]));
    assert_true(archive_manifest_covers(&m, 70, 80) && !archive_manifest_covers(&m, 69, 80));
    /* The log can still be extended. */
    struct archive_segment_ref next = {.first = 81, .last = 90, .chain_before = 800};
    OK(archive_manifest_add_segment(&m, &next));
    expect_contents(&m, "71-90 | 74");
    archive_manifest_deinit(&m);
}

/* A gap that trimming did not create is still detected. */
void test_trim_holes(void **state) {
    (void)state;
    struct archive_manifest m = archive_of(8), d = {0};
    add_snapshot(&m, 50);
    assert_true(archive_trim(&m, &(struct archive_restore_points){.since_ms = 75}, UINT64_MAX, 1));
    struct tc_buf object = {0}, diag = {0};
    m.cuts[0].last--;
    assert_int_equal(archive_manifest_check(&m, &diag), TC_ECORRUPT);
    archive_manifest_encode(&m, &object);
    assert_int_equal(archive_manifest_decode(tc_buf_slice(&object), &d), TC_ECORRUPT);
    m.cuts[0].last++;
    m.cuts[0].chain_after++;
    assert_int_equal(archive_manifest_check(&m, NULL), TC_ECORRUPT);
    m.cuts[0].chain_after--;
    OK(archive_manifest_check(&m, NULL));
    m.segments[1] = m.segments[2];
    m.segment_count--;
    assert_int_equal(archive_manifest_check(&m, NULL), TC_ECORRUPT);
    archive_manifest_deinit(&m);
    tc_buf_deinit(&object);
    tc_buf_deinit(&diag);
}

/* Return true if the state at time `at` can be restored. Entry i was written at time i. */
static bool can_restore(const struct archive_manifest *m, uint64_t at, uint64_t sound_index) {
    if (archive_manifest_covers(m, 0, at))
        return true;
    for (size_t i = 0; i < m->snapshot_count; i++)
        if (m->snapshots[i].index <= at && m->snapshots[i].index <= sound_index &&
            archive_manifest_covers(m, m->snapshots[i].index, at))
            return true;
    return false;
}

void test_trim_random(void **state) {
    (void)state;
    struct tc_prng prng = tc_prng(7);
    uint64_t away = 0;
    for (int run = 0; run < 3000; run++) {
        uint64_t segments = 1 + tc_prng_below(&prng, 12), last = segments * 10, at_ms[3];
        struct archive_manifest m = archive_of(segments);
        for (uint64_t at = 1 + tc_prng_below(&prng, 40); at <= last;
             at += 1 + tc_prng_below(&prng, 40))
            add_snapshot(&m, at);
        struct archive_restore_points w = {.since_ms = last, .at_ms = at_ms};
        for (; w.at_count < tc_prng_below(&prng, 4); w.at_count++)
            at_ms[w.at_count] = 1 + tc_prng_below(&prng, last);
        uint64_t sound = 0;
        /* Time passes, backups are deleted and snapshots are verified. */
        for (int round = 0; round < 4; round++) {
            w.since_ms = 1 + tc_prng_below(&prng, last);
            if (round > 0 && w.since_ms < last / 2)
                w.since_ms = last;
            sound += tc_prng_below(&prng, last);
            bool could[121] = {false};
            for (uint64_t at = 1; at <= last; at++)
                could[at] = can_restore(&m, at, sound);
            away += archive_trim(&m, &w, sound, 1);
            OK(archive_manifest_check(&m, NULL));
            expect_round_trip(&m);
            for (uint64_t at = w.since_ms; at <= last; at++)
                assert_true(!could[at] || can_restore(&m, at, sound));
            for (size_t i = 0; i < w.at_count; i++)
                assert_true(!could[at_ms[i]] || can_restore(&m, at_ms[i], sound));
            w.at_count -= w.at_count > 0;
        }
        archive_manifest_deinit(&m);
    }
    assert_true(away > 1000);
}
