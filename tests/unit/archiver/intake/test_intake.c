/* Tests of archiving, verifying and reading one group's log through the intake. */
#include "test_intake.h"

#include "base/crc32c.h"
#include "core/paxos/paxos.h"
#include "engine/intake/intake.h"
#include "env/sim/sim.h"

#include <stdio.h>

enum {
    GID = 3,
    LOG = 60,
};

/* A log and its chain hashes. The body of entry i is "entry i", except for the changed entry. */
struct log {
    uint64_t chain[LOG + 1];
    int changed; /* 0: none */
};

static struct log log_make(int changed) {
    struct log l = {.chain = {99}, .changed = changed};
    for (uint64_t i = 1; i <= LOG; i++) {
        char body[32];
        int len = snprintf(body, sizeof body, "entry %d%s", (int)i, (int)i == changed ? "!" : "");
        struct paxos_entry e = {.index = i,
                                .ballot = 4,
                                .type = 2,
                                .body_crc = tc_crc32c(0, body, (size_t)len),
                                .body_len = (uint32_t)len};
        l.chain[i] = paxos_chain(GID, l.chain[i - 1], &e);
    }
    return l;
}

static void log_entries(const struct log *l, uint64_t first, uint64_t last, struct tc_buf *out) {
    for (uint64_t i = first; i <= last; i++) {
        char body[32];
        int len =
            snprintf(body, sizeof body, "entry %d%s", (int)i, (int)i == l->changed ? "!" : "");
        struct archive_entry e = {.index = i,
                                  .ballot = 4,
                                  .chain = l->chain[i],
                                  .type = 2,
                                  .body_crc = tc_crc32c(0, body, (size_t)len),
                                  .body = tc_slice(body, (size_t)len)};
        archive_entry_encode(&e, out);
    }
}

struct rig {
    struct sim_fs *disk;
    struct objstore *store;
    struct intake *in;
    uint64_t known;  /* the index that replicas report as archived */
    uint64_t forced; /* the index of a forced recovery that replicas report */
    uint32_t level;  /* format level; bundles need 2 */
    bool allows_gap;
};

static struct rig rig_make(void) {
    struct rig r = {.disk = sim_fs_new(1)};
    OK(tc_fs_mkdir(sim_fs_fs(r.disk), "s"));
    OK(objstore_dir_new(sim_fs_fs(r.disk), "s", &r.store));
    r.in = intake_new(r.store, true);
    return r;
}

static void rig_free(struct rig *r) {
    intake_free(r->in);
    objstore_free(r->store);
    sim_fs_free(r->disk);
}

static tc_err send_offer(struct rig *r, const struct log *l, uint32_t replica_id, uint64_t first,
                         uint64_t last, bool entries, struct intake_reply *ret) {
    struct tc_buf encoded = {0};
    char node[16];
    snprintf(node, sizeof node, "storage-%u", replica_id);
    if (entries)
        log_entries(l, first, last, &encoded);
    struct intake_offer o = {
        .segment = {.group_id = GID,
                    .table_id = 8,
                    .table = TC_SLICE_LIT("orders"),
                    .first = first,
                    .last = last,
                    .chain_before = first ? l->chain[first - 1] : 0,
                    .chain_after = first ? l->chain[last] : 0,
                    .last_ms = last,
                    .entries = tc_buf_slice(&encoded)},
        .node = tc_slice_str(node),
        .replica_id = replica_id,
        .known_archived = r->known,
        .allows_gap = r->allows_gap,
        .forced_index = r->forced,
        .forced_chain = l->chain[r->forced],
        .format_level = r->level,
    };
    memset(ret, 0, sizeof *ret);
    tc_err err = intake_handle_offer(r->in, &o, ret);
    ARCHIVE_ASSERT_VALID(intake_violation(r->in));
    if (err == TC_OK && ret->waits) {
        OK(intake_flush(r->in, 1));
        err = intake_finish_reply(r->in, GID, replica_id, last, ret);
        ARCHIVE_ASSERT_VALID(intake_violation(r->in));
    }
    tc_buf_deinit(&encoded);
    return err;
}

static void expect_status(void *user, const struct intake_group_status *g) {
    assert_int_equal(g->group_id, GID);
    assert_string_equal(g->problem, user);
}

void test_intake_archives_in_order(void **state) {
    (void)state;
    struct rig r = rig_make();
    struct log l = log_make(0);
    struct intake_reply reply;
    OK(send_offer(&r, &l, 1, 0, 0, false, &reply));
    assert_true(reply.archived == 0 && reply.verify_first == 0 && reply.problem[0] == 0);
    OK(send_offer(&r, &l, 1, 1, 10, true, &reply));
    assert_true(reply.archived == 10 && reply.archived_chain == l.chain[10]);
    assert_int_equal(reply.verify_first, 0);
    /* After a gap, a retry or an overlap, the reply says where to continue. */
    OK(send_offer(&r, &l, 1, 12, 20, true, &reply));
    assert_int_equal(reply.archived, 10);
    OK(send_offer(&r, &l, 1, 1, 10, true, &reply));
    OK(send_offer(&r, &l, 1, 5, 15, true, &reply));
    assert_true(reply.archived == 10 && reply.problem[0] == 0);
    OK(send_offer(&r, &l, 1, 11, 30, true, &reply));
    assert_int_equal(reply.archived, 30);
    /* A new archiver continues from the stored state. */
    intake_free(r.in);
    r.in = intake_new(r.store, false);
    OK(send_offer(&r, &l, 1, 0, 0, false, &reply));
    assert_true(reply.archived == 30 && reply.archived_chain == l.chain[30]);
    OK(send_offer(&r, &l, 1, 31, 40, true, &reply));
    assert_int_equal(reply.archived, 40);
    struct archive_manifest m = {0};
    OK(archive_manifest_load(r.store, GID, &m));
    OK(archive_manifest_check(&m, NULL));
    assert_int_equal(m.segment_count, 3);
    archive_manifest_deinit(&m);
    rig_free(&r);
}

void test_intake_compares_replicas(void **state) {
    (void)state;
    struct rig r = rig_make();
    struct log l = log_make(0);
    struct log other = log_make(25);
    struct intake_reply reply;
    OK(send_offer(&r, &l, 1, 1, 10, true, &reply));
    OK(send_offer(&r, &l, 2, 0, 0, false, &reply));
    assert_true(reply.verify_first == 1 && reply.verify_last == 10);
    OK(send_offer(&r, &l, 2, 1, 10, false, &reply));
    assert_true(reply.verify_first == 0 && reply.problem[0] == 0);
    assert_int_equal(intake_counters(r.in)->ranges_verified, 1);
    OK(send_offer(&r, &l, 1, 11, 20, true, &reply));
    OK(send_offer(&r, &l, 1, 21, 30, true, &reply));
    OK(send_offer(&r, &other, 2, 0, 0, false, &reply));
    assert_true(reply.verify_first == 11 && reply.verify_last == 20);
    OK(send_offer(&r, &other, 2, 11, 20, false, &reply));
    assert_true(reply.verify_first == 21 && reply.problem[0] == 0);
    OK(send_offer(&r, &other, 2, 21, 30, false, &reply));
    assert_string_equal(reply.problem, "storage-2 rid 2: chain differs at [21, 30]");
    assert_int_equal(intake_counters(r.in)->replicas_differ, 1);
    /* Ranges that begin or end inside a segment are compared too. */
    OK(send_offer(&r, &l, 3, 15, 24, false, &reply));
    assert_int_equal(intake_counters(r.in)->ranges_verified, 3);
    OK(send_offer(&r, &other, 3, 25, 28, false, &reply));
    assert_string_equal(reply.problem, "storage-3 rid 3: chain differs at [25, 28]");
    /* A leader with a different log cannot add to the archive. */
    OK(send_offer(&r, &other, 2, 31, 40, true, &reply));
    assert_int_equal(reply.archived, 30);
    assert_string_equal(reply.problem, "storage-2 rid 2: chain differs at [30, 30]");
    intake_each_group(r.in, expect_status, reply.problem);
    rig_free(&r);
}

void test_intake_detects_a_damaged_archive(void **state) {
    (void)state;
    struct rig r = rig_make();
    struct log l = log_make(0);
    struct intake_reply reply;
    OK(send_offer(&r, &l, 1, 1, 10, true, &reply));
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    char path[ARCHIVE_OBJECT_KEY_BYTES + 2];
    archive_segment_key(GID, 1, 10, l.chain[10], key);
    snprintf(path, sizeof path, "s/%s", key);
    OK(sim_fs_flip(r.disk, path, 150, 1));
    OK(send_offer(&r, &l, 2, 3, 8, false, &reply));
    assert_string_equal(reply.problem, "archive: segment [1, 10] is damaged");
    assert_int_equal(intake_counters(r.in)->archive_damaged, 1);
    assert_int_equal(intake_counters(r.in)->replicas_differ, 0);
    rig_free(&r);
}

void test_intake_rejects_invalid_offers(void **state) {
    (void)state;
    struct rig r = rig_make();
    struct log l = log_make(0);
    struct intake_reply reply;
    struct log wrong = l;
    wrong.chain[7]++;
    OK(send_offer(&r, &wrong, 1, 1, 10, true, &reply));
    assert_int_equal(reply.archived, 0);
    assert_string_equal(reply.problem, "storage-1 rid 1: entry 7: chain does not continue");
    assert_int_equal(send_offer(&r, &l, 0, 1, 10, true, &reply), TC_EINVAL);
    assert_int_equal(send_offer(&r, &l, 1, 10, 9, false, &reply), TC_EINVAL);
    OK(send_offer(&r, &l, 1, 1, 10, true, &reply));
    assert_int_equal(reply.archived, 10);
    rig_free(&r);
}

static void expect_page(struct rig *r, const struct log *l, uint64_t first, uint64_t last,
                        uint64_t count) {
    struct tc_buf page = {0};
    struct archive_entry e;
    OK(intake_read(r->in, GID, first, last, &page));
    struct tc_slice rest = tc_buf_slice(&page);
    for (uint64_t i = first; i < first + count; i++) {
        assert_true(archive_entry_next(&rest, &e));
        assert_true(e.index == i && e.chain == l->chain[i]);
    }
    assert_int_equal(rest.len, 0);
    tc_buf_deinit(&page);
}

/* Entries are read in pages, each from one segment. Missing and damaged entries are reported. */
void test_intake_reads_entries_back(void **state) {
    (void)state;
    struct rig r = rig_make();
    struct log l = log_make(0);
    struct intake_reply reply;
    struct tc_buf page = {0};
    assert_int_equal(intake_read(r.in, GID, 1, 9, &page), TC_ENOTFOUND);
    OK(send_offer(&r, &l, 1, 1, 10, true, &reply));
    OK(send_offer(&r, &l, 1, 11, 30, true, &reply));
    expect_page(&r, &l, 3, 25, 8);
    expect_page(&r, &l, 11, 25, 15);
    expect_page(&r, &l, 30, 99, 1);
    assert_int_equal(intake_counters(r.in)->entries_read, 24);
    assert_int_equal(intake_read(r.in, GID, 31, 40, &page), TC_ENOTFOUND);
    assert_int_equal(intake_read(r.in, GID + 1, 1, 9, &page), TC_ENOTFOUND);
    assert_int_equal(intake_read(r.in, GID, 0, 9, &page), TC_EINVAL);
    assert_int_equal(intake_read(r.in, GID, 9, 8, &page), TC_EINVAL);
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    char path[ARCHIVE_OBJECT_KEY_BYTES + 2];
    archive_segment_key(GID, 1, 10, l.chain[10], key);
    snprintf(path, sizeof path, "s/%s", key);
    OK(sim_fs_flip(r.disk, path, 150, 1));
    assert_int_equal(intake_read(r.in, GID, 5, 9, &page), TC_ECORRUPT);
    assert_int_equal(intake_counters(r.in)->archive_damaged, 1);
    assert_int_equal(page.len, 0);
    rig_free(&r);
}

/* Restart the archiver on a store with another prefix, which may be empty. */
static void other_store(struct rig *r, const char *dir) {
    intake_free(r->in);
    objstore_free(r->store);
    TC_IGNORE(tc_fs_mkdir(sim_fs_fs(r->disk), dir)); /* it may exist already */
    OK(objstore_dir_new(sim_fs_fs(r->disk), dir, &r->store));
    r->in = intake_new(r->store, true);
}

void test_intake_rejects_an_empty_store(void **state) {
    (void)state;
    struct rig r = rig_make();
    struct log l = log_make(0);
    struct intake_reply reply;
    OK(send_offer(&r, &l, 1, 1, 10, true, &reply));
    OK(send_offer(&r, &l, 1, 11, 20, true, &reply));
    r.known = 20;
    other_store(&r, "empty");
    assert_int_equal(send_offer(&r, &l, 1, 0, 0, false, &reply), TC_EUNAVAILABLE);
    assert_string_equal(intake_error_text(r.in, TC_EUNAVAILABLE),
                        "the object store lists no archive of group 3, but storage nodes know that "
                        "it was archived up to index 20: check the bucket and prefix in --archive, "
                        "and that no objects are missing");
    r.known = 0; /* a new replica knows nothing, but the earlier report still applies */
    assert_int_equal(send_offer(&r, &l, 2, 1, 10, true, &reply), TC_EUNAVAILABLE);
    assert_int_equal(intake_counters(r.in)->listings_refused, 2);
    /* A group that has no known archive does not start one in this store either. */
    struct intake_offer fresh = {
        .segment = {.group_id = 9}, .node = TC_SLICE_LIT("storage-1"), .replica_id = 1};
    assert_int_equal(intake_handle_offer(r.in, &fresh, &reply), TC_EUNAVAILABLE);
    struct archive_manifest m = {0};
    assert_int_equal(archive_manifest_load(r.store, GID, &m), TC_ENOTFOUND);
    other_store(&r, "s");
    r.known = 20;
    OK(send_offer(&r, &l, 1, 21, 30, true, &reply));
    assert_int_equal(reply.archived, 30);
    r.known = 31; /* more than is archived */
    assert_int_equal(send_offer(&r, &l, 1, 31, 40, true, &reply), TC_EUNAVAILABLE);
    OK(intake_handle_offer(r.in, &fresh, &reply)); /* only one group is rejected, not the store */
    r.allows_gap = true; /* only a follower has the option, and has dropped an entry */
    OK(send_offer(&r, &l, 2, 0, 0, false, &reply));
    r.allows_gap = false;
    r.known = 30;
    OK(send_offer(&r, &l, 1, 31, 40, true, &reply));
    assert_int_equal(reply.archived, 40);
    rig_free(&r);
}

void test_intake_replaces_a_lost_archive(void **state) {
    (void)state;
    struct rig r = rig_make();
    struct log l = log_make(0);
    struct intake_reply reply;
    r.known = 20;
    assert_int_equal(send_offer(&r, &l, 1, 1, 10, true, &reply), TC_EUNAVAILABLE);
    intake_reset_lost_archive(r.in);
    OK(send_offer(&r, &l, 1, 1, 10, true, &reply));
    OK(send_offer(&r, &l, 1, 11, 15, true, &reply));
    assert_int_equal(reply.archived, 15);
    rig_free(&r);
}

/* The disk fails at each step in turn. Acknowledged entries are archived, and a retry succeeds. */
void test_intake_fault_sweep(void **state) {
    (void)state;
    bool hit = true;
    for (uint64_t n = 0; hit; n++) {
        struct rig r = rig_make();
        struct log l = log_make(0);
        struct intake_reply reply;
        OK(send_offer(&r, &l, 1, 1, 10, true, &reply));
        sim_fs_crash_after(r.disk, n);
        tc_err err = send_offer(&r, &l, 1, 11, 20, true, &reply);
        hit = sim_fs_is_down(r.disk);
        assert_int_equal(err == TC_OK, !hit || reply.archived == 20);
        sim_fs_crash(r.disk);
        intake_free(r.in);
        r.in = intake_new(r.store, true);
        struct intake_reply again;
        OK(send_offer(&r, &l, 1, 0, 0, false, &again));
        assert_int_equal(again.archived, err == TC_OK || again.archived == 20 ? 20 : 10);
        if (again.archived == 10)
            OK(send_offer(&r, &l, 1, 11, 20, true, &again));
        assert_int_equal(again.archived, 20);
        rig_free(&r);
    }
}

/* The manifest of a merged group records both parents and their last indexes. */
void test_intake_notes_both_parents(void **state) {
    (void)state;
    struct rig r = rig_make();
    struct log l = log_make(0);
    struct intake_reply reply = {0};
    struct archive_manifest m = {0};
    struct tc_buf encoded = {0};
    log_entries(&l, 11, 20, &encoded);
    struct intake_offer o = {.segment = {.group_id = GID,
                                         .table_id = 8,
                                         .table = TC_SLICE_LIT("orders"),
                                         .first = 11,
                                         .last = 20,
                                         .chain_before = l.chain[10],
                                         .chain_after = l.chain[20],
                                         .entries = tc_buf_slice(&encoded)},
                             .node = TC_SLICE_LIT("storage-1"),
                             .replica_id = 1,
                             .parent_group_id = 1,
                             .base_index = 9,
                             .base_chain = l.chain[10],
                             .parent_index = 7,
                             .right_group_id = 2,
                             .right_index = 10};
    assert_int_equal(intake_handle_offer(r.in, &o, &reply), TC_EINVAL); /* not the higher of both */
    o.base_index = 10;
    OK(intake_handle_offer(r.in, &o, &reply));
    assert_int_equal(reply.archived, 20);
    OK(archive_manifest_load(r.store, GID, &m));
    assert_true(m.parent_group_id == 1 && m.parent_index == 7);
    assert_true(m.right_group_id == 2 && m.right_index == 10 && m.base_index == 10);
    archive_manifest_deinit(&m);
    tc_buf_deinit(&encoded);
    rig_free(&r);
}

/* After a forced recovery at index 24, the log differs from the archive from index 22 on. */
static void follow_fork(uint32_t level) {
    struct rig r = rig_make();
    r.level = level;
    struct log lost = log_make(0), l = log_make(22);
    struct intake_reply reply;
    OK(send_offer(&r, &lost, 1, 1, 10, true, &reply));
    OK(send_offer(&r, &lost, 1, 11, 30, true, &reply));
    OK(send_offer(&r, &lost, 1, 31, 40, true, &reply));
    OK(send_offer(&r, &l, 2, 16, 35, true, &reply)); /* no forced recovery, so no rewind */
    assert_true(reply.archived == 40 && reply.archived_chain == lost.chain[40]);
    r.forced = 24;
    r.known = 15;
    OK(send_offer(&r, &l, 2, 23, 35, true, &reply)); /* does not start in the common prefix */
    assert_int_equal(reply.archived, 40);
    OK(send_offer(&r, &l, 2, 16, 20, true, &reply)); /* ends in the common prefix */
    assert_int_equal(reply.archived, 20);
    OK(send_offer(&r, &l, 2, 21, 35, true, &reply));
    assert_true(reply.archived == 35 && reply.archived_chain == l.chain[35]);
    assert_int_equal(intake_counters(r.in)->lines_given_up, 1);
    r.forced = 0;
    OK(send_offer(&r, &l, 2, 36, 50, true, &reply));
    assert_int_equal(reply.archived, 50);
    /* A delayed copy of the same offer arrives when the archive is already on the new timeline. */
    r.forced = 24;
    OK(send_offer(&r, &l, 2, 16, 35, true, &reply));
    assert_int_equal(reply.archived, 50);
    struct archive_manifest m = {0};
    OK(archive_manifest_load(r.store, GID, &m));
    OK(archive_manifest_check(&m, NULL));
    assert_true(m.segments[1].first == 11 && m.segments[1].last == 15);
    archive_manifest_deinit(&m);
    struct tc_buf entries = {0};
    OK(intake_read(r.in, GID, 14, 20, &entries));
    tc_buf_deinit(&entries);
    /* A new archiver finds the new timeline too, even if bundles still hold entries of the old
     * one. */
    intake_free(r.in);
    r.in = intake_new(r.store, true);
    OK(send_offer(&r, &l, 2, 0, 0, false, &reply));
    assert_true(reply.archived == 50 && reply.archived_chain == l.chain[50]);
    rig_free(&r);
}

void test_intake_follows_a_fork(void **state) {
    (void)state;
    follow_fork(1);
    follow_fork(2);
}

/* Bundled entries are verified against the other replicas like segments, and only once. */
void test_intake_compares_bundled_runs(void **state) {
    (void)state;
    struct rig r = rig_make();
    struct log l = log_make(0), other = log_make(25);
    struct intake_reply reply;
    r.level = 2;
    OK(send_offer(&r, &l, 1, 1, 10, true, &reply));
    OK(send_offer(&r, &l, 1, 11, 20, true, &reply));
    assert_int_equal(reply.archived, 20);
    OK(send_offer(&r, &l, 2, 0, 0, false, &reply));
    assert_true(reply.verify_first == 1 && reply.verify_last == 10);
    OK(send_offer(&r, &l, 2, 1, 10, false, &reply));
    assert_true(reply.verify_first == 11 && reply.verify_last == 20);
    OK(send_offer(&r, &l, 2, 11, 20, false, &reply));
    assert_int_equal(reply.verify_first, 0);
    OK(send_offer(&r, &l, 1, 21, 30, true, &reply));
    r.level = 1; /* as with a large upload, the tail becomes a segment */
    OK(send_offer(&r, &l, 1, 31, 40, true, &reply));
    OK(send_offer(&r, &other, 2, 0, 0, false, &reply));
    assert_true(reply.verify_first == 21 && reply.verify_last == 30);
    OK(send_offer(&r, &other, 2, 21, 30, false, &reply));
    assert_string_equal(reply.problem, "storage-2 rid 2: chain differs at [21, 30]");
    assert_int_equal(intake_counters(r.in)->ranges_verified, 2);
    rig_free(&r);
}

/* The scrubber stores any number of manifests between two offers. Neither writer's changes are
 * lost, and only archived entries are acknowledged. */
void test_intake_shares_the_manifest(void **state) {
    (void)state;
    for (int others = 0; others < 7; others++) {
        struct rig r = rig_make();
        struct log l = log_make(0);
        struct intake_reply reply;
        struct archive_manifest m = {0};
        OK(send_offer(&r, &l, 1, 1, 30, true, &reply));
        OK(archive_manifest_load(r.store, GID, &m));
        for (int i = 0; i < others; i++) {
            struct archive_snapshot_ref s = {
                .index = 10 + (uint64_t)i, .chain = l.chain[10 + i], .part_count = 1};
            OK(archive_manifest_add_snapshot(&m, &s));
            OK(archive_manifest_store(r.store, &m));
        }
        archive_manifest_deinit(&m);
        OK(send_offer(&r, &l, 1, 31, 40, true, &reply));
        assert_int_equal(reply.archived, 40);
        assert_int_equal(intake_counters(r.in)->races_lost, others > 0);
        OK(archive_manifest_load(r.store, GID, &m));
        uint64_t chain = 0;
        assert_int_equal(archive_manifest_last(&m, &chain), 40);
        assert_int_equal(m.snapshot_count, others);
        archive_manifest_deinit(&m);
        rig_free(&r);
    }
}
