/* Tests which ended groups are deleted from the archive, and when. */
#include "flaky.h"

#include "engine/archive/tails.h"
#include "engine/archive/trim.h"
#include "proto/bytes.h"
#include "scrub/run/unused.h"

#include <inttypes.h>
#include <stdio.h>

#define DAY_MS UINT64_C(86400000)
#define NOW_MS (1000 * DAY_MS)

enum {
    KEEP_DAYS = 35,
    DELAY_MS = 1000,
    TABLE = 7,
    LIVE = 1, /* a group that has just been written to */
};

struct rig {
    struct sim_fs *disk;
    struct objstore *store;
    struct scrub_env env;
    struct scrub_ended_rules rules;
    bool node_is_down;
    Tercet__Pb__NodeInfoReply info;
    Tercet__Pb__ReplicaInfo replica;
    Tercet__Pb__ReplicaInfo *replicas[1];
    Tercet__Pb__Partition partition;
    uint64_t now_ms;
    uint64_t in_catalog; /* a group in the catalog besides LIVE; 0: none */
    struct scrub_retention retention;
    uint64_t backup_ms;
};

static uint64_t wall_ms(void *user) {
    return ((struct rig *)user)->now_ms;
}

static bool pause_for(void *user, uint32_t ms) {
    (void)user, (void)ms;
    return true;
}

static bool in_catalog(void *user, uint64_t group_id) {
    return group_id == LIVE || group_id == ((struct rig *)user)->in_catalog;
}

static void get_retention(void *user, uint64_t group_id, uint64_t table_id,
                          struct scrub_retention *ret_retention) {
    (void)group_id, (void)table_id;
    *ret_retention = ((struct rig *)user)->retention;
}

struct group {
    uint64_t group_id;
    uint64_t parent;
    uint64_t right;
    uint64_t age_days; /* age of its newest write; 0: never written */
    uint64_t snapshot_age_days;
};

static struct archive_manifest manifest_of(const struct group *g) {
    struct archive_manifest m = {.group_id = g->group_id, .table_id = TABLE};
    const struct archive_segment_ref s = {.first = 11,
                                          .last = 20,
                                          .chain_after = 5,
                                          .first_ms = 1,
                                          .last_ms = NOW_MS - g->age_days * DAY_MS};
    const struct archive_snapshot_ref snapshot = {
        .index = 15, .wall_ms = NOW_MS - g->snapshot_age_days * DAY_MS, .part_count = 1};
    m.base_index = 10;
    m.parent_group_id = g->parent;
    m.right_group_id = g->right;
    m.parent_index = g->right ? 10 : 0;
    m.right_index = g->right ? 9 : 0;
    assert_int_equal(archive_manifest_add_segment(&m, &s), TC_OK);
    m.segments[0].last_ms = g->age_days ? m.segments[0].last_ms : 0;
    if (g->snapshot_age_days)
        assert_int_equal(archive_manifest_add_snapshot(&m, &snapshot), TC_OK);
    return m;
}

static void archive_group(struct rig *r, const struct group *g) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct archive_manifest m = manifest_of(g);
    archive_segment_key(g->group_id, 11, 20, 5, key);
    assert_int_equal(objstore_put(r->store, key, TC_SLICE_LIT("log")), TC_OK);
    archive_part_key(g->group_id, 15, 0, key);
    assert_int_equal(objstore_put(r->store, key, TC_SLICE_LIT("part")), TC_OK);
    assert_int_equal(archive_manifest_store(r->store, &m), TC_OK);
    assert_int_equal(archive_manifest_store(r->store, &m), TC_OK);
    archive_manifest_deinit(&m);
}

/* Advance both the wall clock and the newest write, because ages are measured with both. */
static void advance_time(struct rig *r, uint64_t ms) {
    struct archive_manifest m = {0};
    r->now_ms += ms;
    assert_int_equal(archive_manifest_load(r->store, LIVE, &m), TC_OK);
    m.segments[0].last_ms = r->now_ms;
    assert_int_equal(archive_manifest_store(r->store, &m), TC_OK);
    archive_manifest_deinit(&m);
}

static tc_err ask(void *user, const char *addr, const char *method, struct tc_slice request,
                  uint32_t deadline_ms, struct tc_buf *ret_reply) {
    const struct rig *r = user;
    (void)addr, (void)method, (void)request, (void)deadline_ms;
    proto_append(ret_reply, &r->info.base);
    return r->node_is_down ? TC_EUNAVAILABLE : TC_OK;
}

static void setup(struct rig *r) {
    static const struct group live = {.group_id = LIVE, .age_days = 0};
    *r = (struct rig){.disk = sim_fs_new(1), .now_ms = NOW_MS};
    assert_int_equal(tc_fs_mkdir(sim_fs_fs(r->disk), "s"), TC_OK);
    assert_int_equal(objstore_dir_new(sim_fs_fs(r->disk), "s", &r->store), TC_OK);
    r->env = (struct scrub_env){.store = r->store,
                                .ask = ask,
                                .wall_ms = wall_ms,
                                .pause = pause_for,
                                .user = r,
                                .delete_after_ms = DELAY_MS};
    r->rules = (struct scrub_ended_rules){.in_catalog = in_catalog,
                                          .retention = get_retention,
                                          .user = r,
                                          .keep_ms = KEEP_DAYS * DAY_MS};
    tercet__pb__node_info_reply__init(&r->info);
    tercet__pb__replica_info__init(&r->replica);
    tercet__pb__partition__init(&r->partition);
    r->replicas[0] = &r->replica;
    r->replica.partition = &r->partition;
    r->partition.group_id = LIVE;
    r->info.replicas = r->replicas;
    r->info.n_replicas = 1;
    archive_group(r, &live);
    advance_time(r, 0);
}

static void teardown(struct rig *r) {
    objstore_free(r->store);
    sim_fs_free(r->disk);
}

static tc_err collect(struct rig *r, struct scrub_ended_counts *ret_counts) {
    static const char *const addrs[] = {"node"};
    struct scrub_nodes nodes;
    scrub_nodes_query(&r->env, addrs, 1, &nodes);
    tc_err err = scrub_collect_ended(&r->env, &nodes, &r->rules, ret_counts);
    scrub_nodes_deinit(&nodes);
    return err;
}

static struct scrub_ended_counts run_only(struct rig *r) {
    struct scrub_ended_counts c;
    assert_int_equal(collect(r, &c), TC_OK);
    return c;
}

static struct scrub_ended_counts run_and_wait(struct rig *r) {
    struct scrub_ended_counts c = run_only(r);
    advance_time(r, DELAY_MS);
    return c;
}

static void count_object(void *user, const char *key, uint64_t size_bytes) {
    (void)key, (void)size_bytes;
    ++*(size_t *)user;
}

static size_t count_objects(const struct rig *r, uint64_t group_id) {
    char prefix[64];
    size_t found = 0;
    bool more = false;
    snprintf(prefix, sizeof prefix, "groups/%016" PRIx64 "/", group_id);
    assert_int_equal(objstore_list(r->store, prefix, NULL, count_object, &found, &more), TC_OK);
    return found;
}

/* Check each group's archive after three runs: "-" means deleted, "+" means complete. */
static void expect_archives(struct rig *r, const struct group *groups, size_t count_,
                            const char *want) {
    char got[16] = "";
    for (size_t i = 0; i < count_; i++)
        archive_group(r, &groups[i]);
    for (int i = 0; i < 3; i++)
        (void)run_and_wait(r);
    for (size_t i = 0; i < count_; i++) {
        size_t left = count_objects(r, groups[i].group_id);
        assert_true(left == 0 || left == 4);
        got[i] = left ? '+' : '-';
    }
    assert_string_equal(got, want);
    assert_int_equal(count_objects(r, LIVE), 5);
    teardown(r);
}

static void an_old_group_is_deleted_after_the_delay(void **state) {
    (void)state;
    struct rig r;
    setup(&r);
    const struct group dropped = {.group_id = 2, .age_days = 36};
    archive_group(&r, &dropped);
    struct scrub_ended_counts c = run_only(&r);
    assert_true(c.groups == 2 && c.ended == 1 && c.deleted == 0);
    assert_int_equal(run_and_wait(&r).deleted, 0); /* too soon */
    assert_int_equal(count_objects(&r, 2), 4);
    c = run_and_wait(&r);
    assert_true(c.ended == 1 && c.deleted == 1);
    assert_int_equal(count_objects(&r, 2), 0);
    assert_int_equal(run_and_wait(&r).groups, 1);
    teardown(&r);
}

static void a_group_that_is_needed_is_retained(void **state) {
    (void)state;
    struct rig r;
    const struct group old[] = {{.group_id = 2, .age_days = 36}};
    const struct group young[] = {{.group_id = 2, .age_days = 34}, {.group_id = 3, .age_days = 0}};
    setup(&r);
    expect_archives(&r, young, 2, "++"); /* the second was never written, and has just ended */
    setup(&r);
    r.in_catalog = 2;
    expect_archives(&r, old, 1, "+");
    setup(&r);
    r.partition.group_id = 2; /* a node holds it */
    expect_archives(&r, old, 1, "+");
    setup(&r);
    r.node_is_down = true; /* an unreachable node may hold it */
    expect_archives(&r, old, 1, "+");
    setup(&r);
    r.backup_ms = NOW_MS - 40 * DAY_MS;
    r.retention = (struct scrub_retention){.at_ms = &r.backup_ms, .at_count = 1};
    expect_archives(&r, old, 1, "+");
    setup(&r);
    r.backup_ms = NOW_MS - 10 * DAY_MS; /* the table had been idle for 26 days */
    r.retention = (struct scrub_retention){.at_ms = &r.backup_ms, .at_count = 1};
    expect_archives(&r, old, 1, "+");
    setup(&r);
    r.retention = (struct scrub_retention){.frozen = true};
    expect_archives(&r, old, 1, "+");
    setup(&r);
    r.retention = (struct scrub_retention){.window_ms = 50 * DAY_MS}; /* an export is in progress */
    expect_archives(&r, old, 1, "+");
    setup(&r);
    r.rules.keep_ms = 37 * DAY_MS;
    expect_archives(&r, old, 1, "+");
}

static size_t count_markers(const struct rig *r) {
    size_t found = 0;
    bool more = false;
    assert_int_equal(objstore_list(r->store, UNUSED_PREFIX, NULL, count_object, &found, &more),
                     TC_OK);
    return found;
}

/* The window counts from the time when the group ended, however old its newest write is. */
static void an_idle_parent_stays_for_the_whole_window(void **state) {
    (void)state;
    struct rig r;
    setup(&r);
    archive_group(&r, &(struct group){.group_id = 2, .age_days = 300});
    archive_group(&r, &(struct group){.group_id = 3}); /* never written */
    r.retention = (struct scrub_retention){.window_ms = 35 * DAY_MS};
    (void)run_and_wait(&r);
    advance_time(&r, 34 * DAY_MS);
    assert_int_equal(run_and_wait(&r).ended, 0);
    advance_time(&r, DAY_MS);
    assert_int_equal(run_and_wait(&r).deleted, 2);
    assert_int_equal(count_markers(&r), 0);
    teardown(&r);
}

static void a_group_that_comes_back_starts_its_wait_again(void **state) {
    (void)state;
    struct rig r;
    setup(&r);
    archive_group(&r, &(struct group){.group_id = 2, .age_days = 300});
    (void)run_and_wait(&r);
    r.in_catalog = 2;
    (void)run_and_wait(&r);
    assert_int_equal(count_markers(&r), 0);
    r.in_catalog = 0;
    assert_int_equal(run_and_wait(&r).deleted, 0);
    assert_int_equal(run_and_wait(&r).deleted, 1);
    teardown(&r);
}

static void only_pinned_objects_are_retained(void **state) {
    (void)state;
    struct rig r;
    const struct archive_extent snapshot_only = {.snapshot = 15, .last = 15};
    setup(&r);
    archive_group(&r, &(struct group){.group_id = 2, .age_days = 300});
    r.retention = (struct scrub_retention){.pins = &snapshot_only, .pin_count = 1};
    (void)run_and_wait(&r);
    (void)run_and_wait(&r);
    assert_int_equal(count_objects(&r, 2), 4); /* the previous release needs the manifest */
    r.rules.prunes = true;
    (void)run_and_wait(&r);
    (void)run_and_wait(&r);
    assert_int_equal(count_objects(&r, 2), 1);
    r.retention = (struct scrub_retention){0};
    (void)run_and_wait(&r);
    assert_int_equal(count_objects(&r, 2) + count_markers(&r), 0);
    teardown(&r);
}

/* 2 was split into 3 and 4, which were merged into 5. */
static void parents_stay_as_long_as_children_need_them(void **state) {
    (void)state;
    struct rig r;
    struct group g[] = {{.group_id = 2, .age_days = 300},
                        {.group_id = 3, .parent = 2, .age_days = 200},
                        {.group_id = 4, .parent = 2, .age_days = 200},
                        {.group_id = 5, .parent = 3, .right = 4, .age_days = 100}};
    setup(&r);
    r.in_catalog = 5;
    expect_archives(&r, g, 4, "++++");
    setup(&r);
    r.in_catalog = 5;
    g[1].snapshot_age_days = g[2].snapshot_age_days = 250; /* they no longer need their parent */
    expect_archives(&r, g, 4, "-+++");
    setup(&r);
    r.in_catalog = 5;
    g[3].snapshot_age_days = 10; /* an earlier restore point may still be retained */
    expect_archives(&r, g, 4, "-+++");
    setup(&r);
    r.in_catalog = 5;
    g[3].snapshot_age_days = 100;
    expect_archives(&r, g, 4, "---+");
    setup(&r);
    expect_archives(&r, g, 4, "----"); /* the table is deleted */
}

static void an_unreadable_manifest_prevents_all_deletion(void **state) {
    (void)state;
    struct rig r;
    struct scrub_ended_counts c;
    const struct group old = {.group_id = 2, .age_days = 36},
                       other = {.group_id = 3, .age_days = 36};
    setup(&r);
    archive_group(&r, &old);
    archive_group(&r, &other);
    (void)run_and_wait(&r);
    assert_int_equal(
        sim_fs_flip(r.disk, "s/groups/0000000000000003/manifest/00000000000000000002", 20, 1),
        TC_OK);
    assert_int_equal(collect(&r, &c), TC_ECORRUPT);
    assert_int_equal(count_objects(&r, 2), 4);
    teardown(&r);
}

static bool give_up(void *user) {
    (void)user;
    return false;
}

static void an_abandoned_collection_deletes_nothing(void **state) {
    (void)state;
    struct rig r;
    struct scrub_ended_counts c;
    setup(&r);
    archive_group(&r, &(struct group){.group_id = 2, .age_days = 36});
    (void)run_and_wait(&r);
    r.rules.on_manifest = give_up;
    assert_int_equal(collect(&r, &c), TC_ECLOSED);
    assert_true(count_objects(&r, 2) > 0);
    r.rules.on_manifest = NULL;
    assert_int_equal(run_only(&r).deleted, 1);
    teardown(&r);
}

/* The process crashes before each deletion in turn. A later run deletes what is left. */
static void deletion_resumes_after_a_crash(void **state) {
    (void)state;
    const struct group old = {.group_id = 2, .age_days = 36};
    for (uint64_t at = 1; at <= 6; at++) {
        struct rig r;
        struct flaky f;
        struct scrub_ended_counts c;
        setup(&r);
        archive_group(&r, &old);
        flaky_init(&f, r.store);
        f.fails_from = at;
        (void)run_and_wait(&r);
        r.env.store = &f.store;
        tc_err err = collect(&r, &c);
        assert_int_equal(err, at <= 5 ? TC_EUNAVAILABLE : TC_OK);
        r.env.store = r.store;
        (void)run_and_wait(&r);
        (void)run_and_wait(&r);
        assert_int_equal(count_objects(&r, 2), 0);
        assert_int_equal(count_objects(&r, LIVE), 5);
        teardown(&r);
    }
}

int ended_tests(void);

static void a_stream_retains_groups_with_and_without_writes(void **state) {
    (void)state;
    struct rig r;
    const struct group line[] = {{.group_id = 2, .age_days = 1},
                                 {.group_id = 3, .parent = 2, .snapshot_age_days = 2}};
    setup(&r);
    r.rules.keep_ms = 0;
    r.retention.log_from_ms = NOW_MS - DAY_MS;
    expect_archives(&r, line, 2, "++");
    setup(&r);
    r.rules.keep_ms = 0;
    r.retention.log_from_ms = NOW_MS + 1;
    expect_archives(&r, line, 2, "--");
}

static void append_tail(struct rig *r, uint64_t group_id) {
    struct tc_buf entries = {0}, pieces = {0};
    archive_entry_encode(&(struct archive_entry){.index = 21, .chain = 6}, &entries);
    const struct archive_segment piece = {.group_id = group_id,
                                          .first = 21,
                                          .last = 21,
                                          .chain_before = 5,
                                          .chain_after = 6,
                                          .entries = tc_buf_slice(&entries)};
    archive_piece_encode(&piece, &pieces);
    const struct archive_bundle bundle = {
        .number = 1, .floor = 1, .piece_count = 1, .pieces = tc_buf_slice(&pieces)};
    archive_tails_apply(r->env.tails, &bundle);
    tc_buf_deinit(&entries);
    tc_buf_deinit(&pieces);
}

static void a_manifest_from_a_concurrent_compaction_is_deleted(void **state) {
    (void)state;
    struct rig r;
    struct archive_manifest compacted = {0};
    setup(&r);
    r.env.tails = archive_tails_new(r.store);
    archive_group(&r, &(struct group){.group_id = 2, .age_days = 36});
    append_tail(&r, 2);
    (void)run_and_wait(&r);
    assert_int_equal(archive_log_load(r.store, r.env.tails, 2, &compacted), TC_OK);
    assert_int_equal(run_only(&r).deleted, 1);
    tc_buf_clear(&compacted.tail);
    assert_int_equal(archive_manifest_store_appended(r.store, &compacted), TC_OK);
    assert_int_equal(run_only(&r).deleted, 1);
    assert_int_equal(count_objects(&r, 2), 0);
    archive_manifest_deinit(&compacted);
    archive_tails_free(r.env.tails);
    teardown(&r);
}

int ended_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stream_retains_groups_with_and_without_writes),
        cmocka_unit_test(an_old_group_is_deleted_after_the_delay),
        cmocka_unit_test(a_group_that_is_needed_is_retained),
        cmocka_unit_test(an_idle_parent_stays_for_the_whole_window),
        cmocka_unit_test(a_group_that_comes_back_starts_its_wait_again),
        cmocka_unit_test(only_pinned_objects_are_retained),
        cmocka_unit_test(parents_stay_as_long_as_children_need_them),
        cmocka_unit_test(an_unreadable_manifest_prevents_all_deletion),
        cmocka_unit_test(an_abandoned_collection_deletes_nothing),
        cmocka_unit_test(a_manifest_from_a_concurrent_compaction_is_deleted),
        cmocka_unit_test(deletion_resumes_after_a_crash),
    };
    return cmocka_run_group_tests_name("ended", tests, NULL, NULL);
}
