#include "cluster.h"

#include <stdio.h>

#define CLEAN   TERCET__PB__SCRUB_STATE__SCRUB_CLEAN
#define DAMAGED TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED
#define NOT_RUN TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN

static void clean_up(struct cluster *c, Tercet__Pb__ScrubGroup *g) {
    tercet__pb__scrub_group__free_unpacked(g, NULL);
    cluster_deinit(c);
}

static void healthy_group_is_clean(void **state) {
    (void)state;
    struct cluster c;
    cluster_init(&c);
    cluster_checkpoint(&c);
    c.node[2].busy = 3;
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_int_equal(cluster_check(g, "vectors")->state, CLEAN);
    assert_int_equal(cluster_check(g, "pages")->state, CLEAN);
    assert_int_equal(g->n_findings, 0);
    assert_int_equal(g->index, 500);
    assert_int_equal(g->items, 500);
    assert_int_equal(g->table_id, 3);
    assert_true(g->pages > 3 && c.paused_ms == 300);
    clean_up(&c, g);
}

static void a_wrong_item_is_reported(void **state) {
    (void)state;
    struct cluster c;
    cluster_init(&c);
    uint32_t wrong = 77, lost = 300;
    assert_int_equal(btree_put(c.node[2].tree, tc_slice(&wrong, 4), TC_SLICE_LIT("?")), TC_OK);
    assert_int_equal(btree_delete(c.node[2].tree, tc_slice(&lost, 4)), TC_OK);
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_int_equal(cluster_check(g, "vectors")->state, DAMAGED);
    assert_int_equal(g->n_findings, 3); /* the copy, and the two keys */
    bool found_wrong = false, found_lost = false;
    for (size_t i = 0; i < g->n_findings; i++) {
        assert_string_equal(g->findings[i]->copy, "node-c rid 3");
        struct tc_slice key = tc_slice(g->findings[i]->key.data, g->findings[i]->key.len);
        found_wrong |= tc_slice_eq(key, tc_slice(&wrong, 4));
        found_lost |= tc_slice_eq(key, tc_slice(&lost, 4)) &&
                      strcmp(g->findings[i]->what, "this item is missing") == 0;
    }
    assert_true(found_wrong && found_lost);
    assert_int_equal(scrub_group_state(g), DAMAGED);
    clean_up(&c, g);
}

static const uint32_t damaged_key = 77;

static uint32_t bucket_of(uint32_t key) {
    return btree_item_hash(tc_slice(&key, sizeof key), TC_SLICE_EMPTY).bucket;
}

static void write_to_the_damaged_bucket(struct cluster *c) {
    char value[24];
    uint32_t key = damaged_key + 1;
    while (bucket_of(key) != bucket_of(damaged_key))
        key++;
    snprintf(value, sizeof value, "%llu", (unsigned long long)c->index);
    cluster_put(c, key, value);
}

static void a_wrong_item_is_reported_under_constant_writes(void **state) {
    (void)state;
    struct cluster c;
    cluster_init(&c);
    assert_int_equal(btree_put(c.node[2].tree, tc_slice(&damaged_key, 4), TC_SLICE_LIT("?")),
                     TC_OK);
    c.after_page = write_to_the_damaged_bucket;
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_int_equal(g->n_findings, 2); /* the copy and its key, but not the key that is written */
    assert_string_equal(g->findings[1]->copy, "node-c rid 3");
    assert_memory_equal(g->findings[1]->key.data, &damaged_key, 4);
    clean_up(&c, g);
}

static void a_bad_page_is_reported(void **state) {
    (void)state;
    struct cluster c;
    cluster_init(&c);
    cluster_checkpoint(&c);
    cluster_corrupt_page(&c, 0, 5);
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    /* In-memory checksums are intact. */
    assert_int_equal(cluster_check(g, "vectors")->state, CLEAN);
    assert_int_equal(cluster_check(g, "pages")->state, DAMAGED);
    assert_int_equal(g->n_findings, 1);
    assert_string_equal(g->findings[0]->copy, "node-a rid 1");
    assert_int_equal(g->findings[0]->page, 5);
    clean_up(&c, g);
}

static void an_unreachable_node_is_not_clean(void **state) {
    (void)state;
    struct cluster c;
    cluster_init(&c);
    c.node[0].unreachable = true;
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_int_equal(cluster_check(g, "vectors")->state, NOT_RUN);
    assert_int_equal(cluster_check(g, "pages")->state, NOT_RUN);
    assert_non_null(strstr(cluster_check(g, "vectors")->why, "node-a rid 1"));
    assert_int_equal(scrub_group_state(g), NOT_RUN);
    tercet__pb__scrub_group__free_unpacked(g, NULL);
    /* The other two replicas are still compared, but two copies cannot form a majority. */
    uint32_t key = 5;
    assert_int_equal(btree_delete(c.node[1].tree, tc_slice(&key, 4)), TC_OK);
    g = cluster_scrub(&c);
    assert_int_equal(cluster_check(g, "vectors")->state, DAMAGED);
    assert_string_equal(g->findings[0]->copy, "?");
    assert_int_equal(g->findings[1]->key.len, 4);
    clean_up(&c, g);
}

static void without_a_leader_nothing_is_compared(void **state) {
    (void)state;
    struct cluster c;
    cluster_init(&c);
    c.node[1].leads = false;
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_int_equal(cluster_check(g, "vectors")->state, NOT_RUN);
    assert_int_equal(g->index, 0);
    assert_int_equal(c.paused_ms, c.env.election_wait_ms);
    clean_up(&c, g);
}

static void a_change_of_leader_is_waited_for(void **state) {
    (void)state;
    struct cluster c;
    cluster_init(&c);
    c.elected_ms = 300;
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_int_equal(cluster_check(g, "vectors")->state, CLEAN);
    assert_int_equal(c.paused_ms, 300);
    clean_up(&c, g);
}

/* The check could not complete anyway, and an outage can leave thousands of groups in this state.
 */
static void an_election_without_a_member_is_not_waited_for(void **state) {
    (void)state;
    struct cluster c;
    cluster_init(&c);
    c.node[1].unreachable = true;
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_int_equal(cluster_check(g, "vectors")->state, NOT_RUN);
    assert_int_equal(c.paused_ms, 0);
    clean_up(&c, g);
}

static void a_replica_that_moved_during_the_run_is_not_required(void **state) {
    (void)state;
    struct cluster c;
    struct scrub_nodes nodes;
    cluster_init(&c);
    scrub_nodes_query(&c.env, c.addrs, CLUSTER_NODES, &nodes);
    c.node[2].gone = c.node[2].left = true;
    Tercet__Pb__ScrubGroup *g =
        scrub_check_group_refreshing(&c.env, &nodes, CLUSTER_GID, SCRUB_QUICK);
    assert_int_equal(scrub_group_state(g), CLEAN);
    tercet__pb__scrub_group__free_unpacked(g, NULL);
    cluster_checkpoint(&c);
    c.node[0].leaves = true;
    g = scrub_check_group_refreshing(&c.env, &nodes, CLUSTER_GID, SCRUB_DEEP);
    assert_int_equal(cluster_check(g, "pages")->state, CLEAN);
    scrub_nodes_deinit(&nodes);
    clean_up(&c, g);
}

/* A long run reaches a group that was split, merged or deleted since the nodes were queried. */
static void a_group_that_ended_meanwhile_has_no_result(void **state) {
    (void)state;
    struct cluster c;
    struct scrub_nodes nodes;
    cluster_init(&c);
    cluster_archive(&c, 480, 0, 0);
    scrub_nodes_query(&c.env, c.addrs, CLUSTER_NODES, &nodes);
    for (size_t i = 0; i < CLUSTER_NODES; i++)
        c.node[i].gone = true;
    c.node[2].unreachable = true;
    Tercet__Pb__ScrubGroup *g =
        scrub_check_group_refreshing(&c.env, &nodes, CLUSTER_GID, SCRUB_DEEP);
    assert_non_null(g); /* the unreachable node may still hold it */
    assert_int_equal(scrub_group_state(g), NOT_RUN);
    c.node[2].unreachable = false;
    assert_null(scrub_check_group_refreshing(&c.env, &nodes, CLUSTER_GID, SCRUB_DEEP));
    assert_int_equal(c.paused_ms, 0); /* without a scrub marker there is nothing to wait for */
    scrub_nodes_deinit(&nodes);
    clean_up(&c, g);
}

static void a_group_that_is_deleted_before_its_marker_is_archived_has_no_result(void **state) {
    (void)state;
    struct cluster c;
    struct scrub_nodes nodes;
    cluster_init(&c);
    cluster_archive(&c, 480, 0, 0);
    c.env.archive_wait_ms = 60000;
    scrub_nodes_query(&c.env, c.addrs, CLUSTER_NODES, &nodes);
    Tercet__Pb__ScrubGroup *g =
        scrub_check_group_refreshing(&c.env, &nodes, CLUSTER_GID, SCRUB_DEEP);
    assert_int_equal(c.paused_ms, 60000); /* a group that exists gets the whole wait */
    c.paused_ms = 0;
    c.deleted_ms = 100;
    assert_null(scrub_check_group_refreshing(&c.env, &nodes, CLUSTER_GID, SCRUB_DEEP));
    assert_true(c.paused_ms < 10000);
    assert_false(c.waits);
    scrub_nodes_deinit(&nodes);
    clean_up(&c, g);
}

static void a_replica_that_never_applies_is_reported(void **state) {
    (void)state;
    struct cluster c;
    cluster_init(&c);
    c.node[2].busy = 1000;
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_int_equal(cluster_check(g, "vectors")->state, NOT_RUN);
    assert_non_null(strstr(cluster_check(g, "vectors")->why, "node-c rid 3"));
    assert_string_equal(c.waited_for, "node-c rid 3 to apply index 500, 1000 ms");
    assert_false(c.waits);
    assert_true(c.paused_ms >= 1000 && c.paused_ms <= 1200);
    clean_up(&c, g);
}

static void a_different_log_is_damage(void **state) {
    (void)state;
    struct cluster c;
    cluster_init(&c);
    c.node[0].chain++;
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_int_equal(cluster_check(g, "vectors")->state, DAMAGED);
    assert_string_equal(g->findings[0]->copy, "node-a rid 1");
    assert_non_null(strstr(g->findings[0]->what, "different log"));
    clean_up(&c, g);
}

/* ---- with an archive */

static void archive_and_reference_agree(void **state) {
    (void)state;
    for (uint64_t snapshot = 0; snapshot <= 500; snapshot += 250) {
        struct cluster c;
        cluster_init(&c);
        cluster_checkpoint(&c);
        cluster_archive(&c, c.index, snapshot, 0);
        Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
        assert_int_equal(g->n_findings, 0);
        for (size_t i = 0; i < g->n_checks; i++)
            assert_int_equal(g->checks[i]->state, CLEAN);
        assert_int_equal(g->n_checks, 4);
        assert_int_equal(g->archive_index, 500);
        assert_int_equal(g->archive_entries, 500);
        clean_up(&c, g);
    }
}

/* A flipped bit in any segment is reported with the object's key, and no reference is built. */
static void a_corrupt_segment_is_reported(void **state) {
    (void)state;
    struct cluster c;
    cluster_init(&c);
    cluster_archive(&c, c.index, 0, 0);
    for (size_t n = 0; n < 10; n++) {
        char path[256];
        const char *key = NULL;
        cluster_segment_path(&c, n % 5, path, &key);
        assert_int_equal(sim_fs_flip(c.fs, path, 40 + 97 * n, n % 8), TC_OK);
        Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
        assert_int_equal(cluster_check(g, "archive")->state, DAMAGED);
        assert_int_equal(cluster_check(g, "reference")->state, NOT_RUN);
        assert_int_equal(cluster_check(g, "vectors")->state, CLEAN);
        assert_int_equal(g->n_findings, 1);
        assert_string_equal(g->findings[0]->copy, key);
        tercet__pb__scrub_group__free_unpacked(g, NULL);
        assert_int_equal(sim_fs_flip(c.fs, path, 40 + 97 * n, n % 8), TC_OK);
    }
    cluster_deinit(&c);
}

/* Corruption below an intact snapshot is found too, although the reference does not need it. */
static void corruption_below_a_snapshot_is_found(void **state) {
    (void)state;
    struct cluster c;
    char path[256];
    const char *key = NULL;
    cluster_init(&c);
    cluster_archive(&c, c.index, 300, 0);
    cluster_segment_path(&c, 1, path, &key);
    assert_int_equal(sim_fs_flip(c.fs, path, 500, 1), TC_OK);
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_int_equal(cluster_check(g, "archive")->state, DAMAGED);
    assert_int_equal(cluster_check(g, "reference")->state, CLEAN);
    assert_string_equal(g->findings[0]->copy, key);
    clean_up(&c, g);
}

/* A corrupt snapshot is reported, and the reference is built from the start of the log instead. */
static void a_corrupt_snapshot_is_reported(void **state) {
    (void)state;
    struct cluster c;
    char path[256], name[ARCHIVE_OBJECT_KEY_BYTES];
    cluster_init(&c);
    cluster_archive(&c, c.index, 300, 0);
    archive_part_key(CLUSTER_GID, 300, 0, name);
    snprintf(path, sizeof path, "d/archive/%s", name);
    assert_int_equal(sim_fs_flip(c.fs, path, 300, 1), TC_OK);
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_int_equal(cluster_check(g, "archive")->state, DAMAGED);
    assert_int_equal(cluster_check(g, "reference")->state, CLEAN);
    assert_string_equal(g->findings[0]->copy, name);
    clean_up(&c, g);
}

static void a_missing_object_is_reported(void **state) {
    (void)state;
    struct cluster c;
    char path[256];
    const char *key = NULL;
    cluster_init(&c);
    cluster_archive(&c, c.index, 0, 0);
    cluster_segment_path(&c, 2, path, &key);
    assert_int_equal(objstore_remove(c.store, key), TC_OK);
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_string_equal(g->findings[0]->copy, key);
    assert_string_equal(g->findings[0]->what, "the object is missing");
    clean_up(&c, g);
}

/* The archive differs from the replicas, although all of its own checksums are valid. */
static void a_wrong_archive_is_distinguished_from_wrong_replicas(void **state) {
    (void)state;
    struct cluster c;
    uint32_t wrong = 123;
    cluster_init(&c);
    cluster_archive(&c, c.index, 400, wrong);
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_int_equal(cluster_check(g, "vectors")->state, CLEAN);
    assert_int_equal(cluster_check(g, "archive")->state, CLEAN);
    assert_int_equal(cluster_check(g, "reference")->state, DAMAGED);
    assert_int_equal(g->n_findings, 2);
    assert_string_equal(g->findings[0]->copy, "archive");
    assert_true(tc_slice_eq(tc_slice(g->findings[1]->key.data, g->findings[1]->key.len),
                            tc_slice(&wrong, 4)));
    clean_up(&c, g);
}

/* With one node down, the archive's copy decides between the two that are left. */
static void the_reference_decides_between_two(void **state) {
    (void)state;
    struct cluster c;
    uint32_t key = 9;
    cluster_init(&c);
    cluster_archive(&c, c.index, 0, 0);
    c.node[2].unreachable = true;
    assert_int_equal(btree_delete(c.node[1].tree, tc_slice(&key, 4)), TC_OK);
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_int_equal(cluster_check(g, "vectors")->state, DAMAGED);
    assert_string_equal(g->findings[0]->copy, "node-b rid 2");
    assert_string_equal(g->findings[1]->copy, "node-b rid 2");
    assert_string_equal(g->findings[1]->what, "this item is missing");
    clean_up(&c, g);
}

static void a_lagging_archive_is_not_clean(void **state) {
    (void)state;
    struct cluster c;
    cluster_init(&c);
    cluster_archive(&c, 480, 0, 0);
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_int_equal(cluster_check(g, "archive")->state, CLEAN);
    assert_int_equal(cluster_check(g, "reference")->state, NOT_RUN);
    assert_string_equal(
        cluster_check(g, "reference")->why,
        "the log is archived up to index 480, but the scrub marker is at index 500");
    assert_true(c.paused_ms >= 1000);
    assert_string_equal(c.waited_for, "the archive to reach index 500 (it has 480), 1000 ms");
    assert_false(c.waits);
    tercet__pb__scrub_group__free_unpacked(g, NULL);
    c.env.archive_wait_ms = 0;
    for (int k = 0; k < 5; k++) { /* no manifest at all */
        char key[ARCHIVE_OBJECT_KEY_BYTES];
        archive_manifest_key(CLUSTER_GID, (uint64_t)k, key);
        assert_int_equal(objstore_remove(c.store, key), TC_OK);
    }
    g = cluster_scrub(&c);
    assert_int_equal(cluster_check(g, "archive")->state, NOT_RUN);
    assert_string_equal(cluster_check(g, "archive")->why, "nothing is archived yet");
    clean_up(&c, g);
}

static void a_corrupt_manifest_is_damage(void **state) {
    (void)state;
    struct cluster c;
    char path[256], key[ARCHIVE_OBJECT_KEY_BYTES];
    cluster_init(&c);
    cluster_archive(&c, c.index, 0, 0);
    archive_manifest_key(CLUSTER_GID, 1, key);
    snprintf(path, sizeof path, "d/archive/%s", key);
    assert_int_equal(sim_fs_flip(c.fs, path, 90, 1), TC_OK);
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_int_equal(cluster_check(g, "archive")->state, DAMAGED);
    assert_int_equal(cluster_check(g, "reference")->state, NOT_RUN);
    clean_up(&c, g);
}

int index_tests(void);    /* test_index.c */
int snapshot_tests(void); /* test_snapshot.c */
int trim_tests(void);     /* test_trim.c */
int ended_tests(void);    /* test_ended.c */
int timeline_tests(void); /* test_timeline.c */
int nodes_tests(void);    /* test_nodes.c */

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(healthy_group_is_clean),
        cmocka_unit_test(a_wrong_item_is_reported),
        cmocka_unit_test(a_wrong_item_is_reported_under_constant_writes),
        cmocka_unit_test(a_bad_page_is_reported),
        cmocka_unit_test(an_unreachable_node_is_not_clean),
        cmocka_unit_test(without_a_leader_nothing_is_compared),
        cmocka_unit_test(a_change_of_leader_is_waited_for),
        cmocka_unit_test(an_election_without_a_member_is_not_waited_for),
        cmocka_unit_test(a_replica_that_moved_during_the_run_is_not_required),
        cmocka_unit_test(a_group_that_ended_meanwhile_has_no_result),
        cmocka_unit_test(a_group_that_is_deleted_before_its_marker_is_archived_has_no_result),
        cmocka_unit_test(a_replica_that_never_applies_is_reported),
        cmocka_unit_test(a_different_log_is_damage),
        cmocka_unit_test(archive_and_reference_agree),
        cmocka_unit_test(a_corrupt_segment_is_reported),
        cmocka_unit_test(corruption_below_a_snapshot_is_found),
        cmocka_unit_test(a_corrupt_snapshot_is_reported),
        cmocka_unit_test(a_missing_object_is_reported),
        cmocka_unit_test(a_wrong_archive_is_distinguished_from_wrong_replicas),
        cmocka_unit_test(the_reference_decides_between_two),
        cmocka_unit_test(a_lagging_archive_is_not_clean),
        cmocka_unit_test(a_corrupt_manifest_is_damage),
    };
    return cmocka_run_group_tests_name("run", tests, NULL, NULL) + index_tests() +
           snapshot_tests() + trim_tests() + ended_tests() + nodes_tests() + timeline_tests();
}
