/* The parts of `tercet restore` that need no cluster. */
#include "cli/recovery/restore_intake.h"
#include "engine/system/bulk.h"
#include "proto/bytes.h"
#include "proto/table.pb-c.h"
#include "restore/recovery/lost_ids.h"
#include "restore/recovery/restore_time.h"
#include "restore/recovery/restore_timeline.h"
#include "restore/recovery/restore_undo.h"
#include "restore/restore_points/restore_points.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/crc32c.h"
#include "core/paxos/paxos.h"
#include "engine/archive/tails.h"
#include "engine/intake/intake.h"
#include "engine/reference/reference.h"
#include "engine/system/system.h"
#include "env/sim/sim.h"
#include "scrub/run/run.h"
#include "store_fault.h"

#define OK(call) assert_int_equal(call, TC_OK)

enum {
    GROUP = 7,
    WRITES = 10, /* one per second */
};

/* ---- times */

static uint64_t parse(const char *text) {
    uint64_t ms = 1;
    return restore_time_parse(text, &ms) ? ms : 0;
}

static void test_times(void **state) {
    char text[RESTORE_TIME_BYTES];
    (void)state;
    assert_int_equal(parse("2026-12-24T14:03:07"), 1798120987999);
    assert_int_equal(parse("2026-12-24 14:03:07Z"), 1798120987999); /* the end of that second */
    assert_int_equal(parse("2026-12-24 14:03:07.25 UTC"), 1798120987250);
    assert_int_equal(parse("1798120987"), 1798120987999);
    assert_string_equal(restore_time_text(1798120987250, text), "2026-12-24 14:03:07.250 UTC");
    assert_int_equal(parse(restore_time_text(1798120987250, text)), 1798120987250);
    static const char *const WRONG[] = {"",
                                        "now",
                                        "0",
                                        "2026-12-24",
                                        "2026-02-30T10:00:00",
                                        "2026-13-01T10:00:00",
                                        "2026-12-24T25:00:00",
                                        "2026-12-24T14:03:07+01:00",
                                        "2026-12-24T14:03:07.",
                                        "1798120987x"};
    for (size_t i = 0; i < sizeof WRONG / sizeof WRONG[0]; i++)
        assert_int_equal(parse(WRONG[i]), 0);
}

/* ---- restoring a group to a point in time */

struct world {
    struct sim_fs *sim;
    struct objstore *store;
    struct intake *intake;
    struct scrub_env env;
    struct paxos_mark last;
    uint64_t group_id;
    uint64_t generation;
    uint32_t format_level; /* from 2 on, short runs are in bundles */
};

static bool always_continue(void *user, uint32_t ms) {
    (void)user;
    (void)ms;
    return true;
}

static uint64_t wall_ms(void *user) {
    (void)user;
    return 1000000;
}

static void world_init(struct world *w) {
    *w = (struct world){.sim = sim_fs_new(1), .group_id = GROUP};
    OK(tc_fs_mkdir(sim_fs_fs(w->sim), "store"));
    OK(tc_fs_mkdir(sim_fs_fs(w->sim), "scratch"));
    OK(objstore_dir_new(sim_fs_fs(w->sim), "store", &w->store));
    w->intake = intake_new(w->store, /* compress= */ false);
    w->env = (struct scrub_env){.pause = always_continue,
                                .wall_ms = wall_ms,
                                .fs = sim_fs_fs(w->sim),
                                .dir = "scratch",
                                .store = w->store,
                                .tails = archive_tails_new(w->store)};
}

static void world_deinit(struct world *w) {
    archive_tails_free(w->env.tails);
    intake_free(w->intake);
    objstore_free(w->store);
    sim_fs_free(w->sim);
}

/* Archive a leader's log, starting at `from`: one write per second, with its number as the key. */
static void archive(struct world *w, uint64_t from, uint64_t count) {
    struct tc_buf entries = {0};
    struct paxos_mark before = w->last;
    for (uint64_t i = from; i < from + count; i++) {
        struct tc_buf body = {0};
        char key[24];
        (void)snprintf(key, sizeof key, "key-%08d", (int)i);
        const struct entry_mutation m = {
            .op = ENTRY_PUT, .key = tc_slice_str(key), .item = TC_SLICE_LIT("x")};
        const struct entry_write write = {.hlc_ns = i * 1000000000};
        entry_write_encode(&write, &m, 1, &body);
        struct paxos_entry e = {.index = w->last.index + 1,
                                .ballot = paxos_ballot((w->generation << 28) + 1, 3),
                                .type = PAXOS_WRITE,
                                .body_len = (uint32_t)body.len,
                                .body_crc = tc_crc32c(0, body.data, body.len)};
        e.chain = paxos_chain(w->group_id, w->last.chain, &e);
        const struct archive_entry a = {.index = e.index,
                                        .ballot = e.ballot,
                                        .chain = e.chain,
                                        .type = e.type,
                                        .body_crc = e.body_crc,
                                        .body = tc_buf_slice(&body)};
        archive_entry_encode(&a, &entries);
        w->last = (struct paxos_mark){e.index, e.ballot, e.chain};
        tc_buf_deinit(&body);
    }
    const struct intake_offer o = {.segment = {.group_id = w->group_id,
                                               .first = before.index + 1,
                                               .last = w->last.index,
                                               .chain_before = before.chain,
                                               .chain_after = w->last.chain,
                                               .first_ms = from * 1000,
                                               .last_ms = (from + count - 1) * 1000,
                                               .entries = tc_buf_slice(&entries)},
                                   .node = TC_SLICE_LIT("storage-a"),
                                   .replica_id = 3,
                                   .format_level = w->format_level};
    struct intake_reply reply = {0};
    OK(intake_handle_offer(w->intake, &o, &reply));
    if (reply.waits) {
        OK(intake_flush(w->intake, 1000000));
        OK(intake_finish_reply(w->intake, w->group_id, o.replica_id, o.segment.last, &reply));
    }
    assert_int_equal(reply.archived, w->last.index);
    tc_buf_deinit(&entries);
}

static struct reference *rebuild(struct world *w, uint64_t at_ms) {
    struct tc_buf why = {0};
    struct reference *r = scrub_rebuild_group_at(&w->env, w->group_id, at_ms, &why);
    assert_int_equal(why.len, 0);
    assert_non_null(r);
    return r;
}

static uint64_t count_items(struct reference *r) {
    struct reference_totals totals;
    OK(reference_totals(r, &totals));
    return totals.item_count;
}

static uint64_t count_items_at(struct world *w, uint64_t at_ms) {
    struct reference *r = rebuild(w, at_ms);
    const uint64_t count = count_items(r);
    reference_free(r);
    return count;
}

static void check_rewind(uint32_t format_level) {
    struct world w;
    struct tc_buf object = {0}, why = {0};
    Tercet__Pb__Partition p = TERCET__PB__PARTITION__INIT;
    p.group_id = GROUP;
    world_init(&w);
    w.format_level = format_level;
    archive(&w, 1, WRITES / 2);
    archive(&w, WRITES / 2 + 1, WRITES / 2);
    assert_int_equal(intake_counters(w.intake)->bundles, format_level == 2);
    for (uint64_t n = 2; n <= WRITES; n++) { /* write n is dated n seconds */
        assert_int_equal(count_items_at(&w, n * 1000 - 1), n - 1);
        assert_int_equal(count_items_at(&w, n * 1000), n);
    }
    struct reference *r = rebuild(&w, 7500);
    assert_int_equal(count_items(r), 7);
    const struct restore_timeline line = {.partition = &p, .table = "t", .at_ms = 7500};
    OK(restore_timeline_create(&line, r, &object));
    struct paxos_mark made = reference_mark(r);
    assert_int_equal(made.index, 8);
    reference_free(r);

    /* Applying an earlier run's entries gives the same result. */
    r = rebuild(&w, 7500);
    OK(restore_timeline_apply(tc_buf_slice(&object), r));
    assert_int_equal(reference_mark(r).chain, made.chain);
    assert_int_equal(restore_timeline_apply(tc_buf_slice(&object), r), TC_ECORRUPT);
    reference_free(r);

    /* The archiver has restarted, and receives the same segment twice. */
    intake_free(w.intake);
    w.intake = intake_new(w.store, /* compress= */ false);
    OK(restore_timeline_archive(tc_buf_slice(&object), w.intake, &why));
    OK(restore_timeline_archive(tc_buf_slice(&object), w.intake, &why));
    r = rebuild(&w, UINT64_MAX);
    assert_int_equal(count_items(r), 7);
    assert_int_equal(reference_mark(r).chain, made.chain);
    reference_free(r);
    r = rebuild(&w, 7500);
    assert_int_equal(reference_mark(r).chain, made.chain);
    reference_free(r);
    assert_int_equal(count_items_at(&w, 6500), 6); /* in the segment that was cut off */

    /* The restored cluster continues to write. */
    w.last = made;
    w.generation = 2;
    archive(&w, 20, 3);
    assert_int_equal(count_items_at(&w, UINT64_MAX), 10);
    tc_buf_deinit(&object);
    tc_buf_deinit(&why);
    world_deinit(&w);
}

/* The restore point is either in a segment or in entries that only a bundle has. */
static void test_archive_is_rewound(void **state) {
    (void)state;
    check_rewind(/* format_level= */ 1);
    check_rewind(/* format_level= */ 2);
}

static void ignore_message(void *user, bool is_error, const char *text) {
    (void)user, (void)is_error, (void)text;
}

static void test_undo_without_a_restore_point(void **state) {
    (void)state;
    struct world w;
    uint64_t id = 0, again = 0, point_ms = 0;
    world_init(&w);
    w.group_id = SYSTEM_GID;
    const struct recovery_reporter reporter = {.message = ignore_message};
    const struct offline_node n = {.archive = w.store, .tails = w.env.tails, .reporter = &reporter};
    archive(&w, 1, WRITES);
    assert_true(restore_undo_keep(&n, &id) && restore_undo_keep(&n, &again));
    assert_int_equal(id, again);
    archive(&w, 20, 3);
    assert_true(restore_undo_apply(&n, id));
    assert_int_equal(restore_points_newest(w.store, &point_ms), TC_ENOTFOUND);
    struct reference *r = rebuild(&w, UINT64_MAX);
    assert_int_equal(count_items(r), WRITES);
    reference_free(r);
    world_deinit(&w);
}

/* ---- faults of the object store */

/* Discard the caches, as a new process would. */
static void restart(struct world *w) {
    intake_free(w->intake);
    archive_tails_free(w->env.tails);
    w->intake = intake_new(w->store, /* compress= */ false);
    w->env.tails = archive_tails_new(w->store);
}

static uint64_t archived_items(struct world *w) {
    restart(w);
    struct reference *r = rebuild(w, UINT64_MAX);
    const uint64_t count = count_items(r);
    reference_free(r);
    return count;
}

static void rewind_with_fault(struct store_fault *f, uint32_t format_level) {
    struct world w;
    struct tc_buf object = {0}, why = {0};
    Tercet__Pb__Partition p = TERCET__PB__PARTITION__INIT;
    const struct restore_timeline line = {.partition = &p, .table = "t", .at_ms = 7500};
    p.group_id = GROUP;
    world_init(&w);
    w.format_level = format_level;
    archive(&w, 1, WRITES / 2);
    archive(&w, WRITES / 2 + 1, WRITES / 2);
    struct reference *r = rebuild(&w, line.at_ms);
    OK(restore_timeline_create(&line, r, &object));
    reference_free(r);
    restart(&w);
    store_fault_begin(f, w.store);
    tc_err err = restore_timeline_archive(tc_buf_slice(&object), w.intake, &why);
    store_fault_end(f);
    if (err != TC_OK) {
        STORE_FAULT_CHECK(f, f->is_hit && why.len > 0);
        restart(&w);
        err = restore_timeline_archive(tc_buf_slice(&object), w.intake, &why);
    }
    STORE_FAULT_CHECK(f, err == TC_OK && archived_items(&w) == 7);
    tc_buf_deinit(&object);
    tc_buf_deinit(&why);
    world_deinit(&w);
}

static void test_a_failed_rewind_can_be_repeated(void **state) {
    (void)state;
    for (uint32_t format_level = 1; format_level <= 2; format_level++)
        for (struct store_fault f = {.last_kind = STORE_FAULT_FLIPPED}; store_fault_next(&f);)
            rewind_with_fault(&f, format_level);
}

static struct offline_node new_node(struct world *w) {
    static const struct recovery_reporter reporter = {.message = ignore_message};
    restart(w);
    return (struct offline_node){.archive = w->store, .tails = w->env.tails, .reporter = &reporter};
}

static bool undo(struct world *w, uint64_t id) {
    const struct offline_node n = new_node(w);
    return restore_undo_apply(&n, id);
}

static void test_a_failed_undo_loses_neither_history(void **state) {
    (void)state;
    for (struct store_fault f = {.last_kind = STORE_FAULT_UNANSWERED}; store_fault_next(&f);) {
        struct world w;
        uint64_t id = 0;
        world_init(&w);
        w.group_id = SYSTEM_GID;
        w.format_level = 2;
        archive(&w, 1, WRITES);
        const struct offline_node n = new_node(&w);
        char leftover[64]; /* of an earlier history with the same id */
        snprintf(leftover, sizeof leftover, "backups/undo-%d-ffffffff", WRITES * 1000);
        OK(objstore_put(w.store, leftover, TC_SLICE_LIT("another plan")));
        assert_true(restore_undo_keep(&n, &id));
        archive(&w, 20, 3);
        store_fault_begin(&f, w.store);
        const bool is_done = undo(&w, id);
        store_fault_end(&f);
        STORE_FAULT_CHECK(&f, is_done || undo(&w, id));
        STORE_FAULT_CHECK(&f, archived_items(&w) == WRITES);
        /* The replaced history is named by its newest write. */
        STORE_FAULT_CHECK(&f, undo(&w, 22000) && archived_items(&w) == WRITES + 3);
        world_deinit(&w);
    }
}

/* ---- the system's records */

static void put_data(struct reference *r, struct restore_timeline *line, const char *kind,
                     const char *name, uint64_t version, struct tc_slice data) {
    struct tc_buf key = {0}, item = {0}, object = {0};
    const struct system_record s = {tc_slice_str(kind), tc_slice_str(name), version, data};
    system_key(&key, kind, s.name);
    system_item(&item, &s);
    const struct entry_mutation m = {
        .op = ENTRY_PUT, .key = tc_buf_slice(&key), .item = tc_buf_slice(&item)};
    line->mutations = &m;
    line->mutation_count = 1;
    uint64_t before_ns = reference_times(r).newest_ns;
    OK(restore_timeline_create(line, r, &object));
    assert_true(reference_times(r).newest_ns > before_ns);
    line->mutations = NULL;
    tc_buf_deinit(&key);
    tc_buf_deinit(&item);
    tc_buf_deinit(&object);
}

static void put(struct reference *r, struct restore_timeline *line, const char *kind,
                const char *name, uint64_t version) {
    put_data(r, line, kind, name, version, TC_SLICE_EMPTY);
}

static void put_bulk(struct reference *r, struct restore_timeline *line, const char *name,
                     Tercet__Pb__BulkState state) {
    Tercet__Pb__BulkRecord b = TERCET__PB__BULK_RECORD__INIT;
    Tercet__Pb__BulkRequest request = TERCET__PB__BULK_REQUEST__INIT;
    Tercet__Pb__BulkLocation location = TERCET__PB__BULK_LOCATION__INIT;
    struct tc_buf data = {0};
    request.input = request.output = &location;
    b.request = &request;
    b.state = state;
    proto_append(&data, &b.base);
    put_data(r, line, SYSTEM_KIND_BULK, name, 1, tc_buf_slice(&data));
    tc_buf_deinit(&data);
}

static void check_bulk_operations(struct reference *r, struct restore_timeline *line) {
    struct restore_records records;
    struct system_record s;
    put_bulk(r, line, "1", TERCET__PB__BULK_STATE__BULK_COMPLETED);
    put_bulk(r, line, "2", TERCET__PB__BULK_STATE__BULK_IN_PROGRESS);
    OK(restore_records_make(r, 0, (struct restore_reset){0}, &records));
    assert_int_equal(records.count, 2); /* the second is the counter */
    OK(system_decode(records.mutations[0].item, &s));
    assert_true(tc_slice_eq(s.name, TC_SLICE_LIT("2")));
    Tercet__Pb__BulkRecord *b = bulk_unpack(s.data);
    assert_true(b && b->state == TERCET__PB__BULK_STATE__BULK_FAILED);
    bulk_free(b);
    restore_records_free(&records);
}

/* The lost cluster went on to place and activate the table, and routers may have cached that. */
static void check_unplaced_table(struct reference *r, struct restore_timeline *line) {
    Tercet__Pb__TableDescriptor d = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    struct restore_records records;
    struct system_record s = {0};
    struct tc_buf data = {0};
    char name[] = "new";
    d.name = name;
    d.status = TERCET__PB__TABLE_STATUS__TABLE_CREATING;
    proto_append(&data, &d.base);
    put_data(r, line, SYSTEM_KIND_TABLE, name, 50, tc_buf_slice(&data));
    OK(restore_records_make(r, 0, (struct restore_reset){.version = 50}, &records));
    for (size_t i = 0; i < records.count && !tc_slice_eq(s.name, tc_slice_str(name)); i++)
        OK(system_decode(records.mutations[i].item, &s));
    assert_true(tc_slice_eq(s.name, tc_slice_str(name)) && s.version > 52);
    restore_records_free(&records);
    tc_buf_deinit(&data);
}

static uint64_t next_id(struct reference *r) {
    struct tc_buf key = {0};
    struct tc_slice item;
    struct system_record s;
    system_key(&key, SYSTEM_KIND_COUNTER, TC_SLICE_LIT("id"));
    OK(reference_get(r, tc_buf_slice(&key), &item));
    OK(system_decode(item, &s));
    tc_buf_deinit(&key);
    return s.version;
}

static void test_records(void **state) {
    (void)state;
    struct world w;
    struct reference *r = NULL;
    struct restore_records records;
    struct tc_buf object = {0};
    Tercet__Pb__Partition p = TERCET__PB__PARTITION__INIT;
    struct restore_timeline line = {.partition = &p, .table = "system", .at_ms = 1};
    const struct reference_opts opts = {.group_id = SYSTEM_GID};
    p.group_id = SYSTEM_GID;
    world_init(&w);
    OK(reference_new(w.env.fs, "scratch/r", &opts, &r));
    put(r, &line, SYSTEM_KIND_COUNTER, "id", 120);
    put(r, &line, SYSTEM_KIND_TABLE, "t", 5);
    put(r, &line, SYSTEM_KIND_RESHAPE, "00000000000000000101", 1);
    put(r, &line, SYSTEM_KIND_MOVE, "00000000000000000102", 1);
    assert_int_equal(count_items(r), 4);

    OK(restore_records_make(r, 300, (struct restore_reset){0},
                            &records)); /* ids from the discarded period stay unused */
    line.mutations = records.mutations;
    line.mutation_count = records.count;
    OK(restore_timeline_create(&line, r, &object));
    restore_records_free(&records);
    assert_int_equal(count_items(r), 2);
    assert_int_equal(next_id(r), 300 + LOST_IDS_SKIPPED);

    OK(restore_records_make(r, 200, (struct restore_reset){0}, &records));
    assert_int_equal(records.count, 1);
    line.mutations = records.mutations;
    line.mutation_count = records.count;
    OK(restore_timeline_create(&line, r, &object));
    restore_records_free(&records);
    assert_int_equal(next_id(r), 300 + 2 * LOST_IDS_SKIPPED); /* the counter never decreases */
    check_bulk_operations(r, &line);
    check_unplaced_table(r, &line);
    reference_free(r);
    tc_buf_deinit(&object);
    world_deinit(&w);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_times),
                                       cmocka_unit_test(test_archive_is_rewound),
                                       cmocka_unit_test(test_undo_without_a_restore_point),
                                       cmocka_unit_test(test_a_failed_rewind_can_be_repeated),
                                       cmocka_unit_test(test_a_failed_undo_loses_neither_history),
                                       cmocka_unit_test(test_records)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
