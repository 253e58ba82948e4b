/* Directed tests for bugs in lib/scrub that random simulation reaches only rarely. */
#include "mutant_rule.h"
#include "scrubber/lineage/family.h"
#include "scrubber/run/cluster.h"

/* A group is merged after the run has listed it, and before any of its log is archived. The run
 * must neither wait for the archive nor report the group as unchecked. */
static bool merged_group_is_skipped_without_waiting(void) {
    static struct cluster c;
    struct scrub_nodes nodes;
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    cluster_init(&c);
    cluster_archive(&c, /* index= */ 0, 0, 0);
    archive_manifest_key(CLUSTER_GID, 1, key);
    assert_int_equal(objstore_remove(c.store, key), TC_OK); /* leaves the archive empty */
    scrub_nodes_query(&c.env, c.addrs, CLUSTER_NODES, &nodes);
    for (size_t i = 0; i < CLUSTER_NODES; i++)
        c.node[i].gone = true;
    Tercet__Pb__ScrubGroup *result =
        scrub_check_group_refreshing(&c.env, &nodes, CLUSTER_GID, SCRUB_DEEP);
    bool skipped = result == NULL && c.paused_ms == 0;
    if (result)
        tercet__pb__scrub_group__free_unpacked(result, NULL);
    scrub_nodes_deinit(&nodes);
    cluster_deinit(&c);
    return skipped;
}

static tc_err collect_value(void *user, struct tc_slice key, struct tc_slice value) {
    uint32_t *values = user;
    assert_int_equal(value.len, sizeof *values);
    memcpy(&values[key.data[FAMILY_KEY_BYTES - 1]], value.data, value.len);
    return TC_OK;
}

/* The restore starts from the table's first group, which was split long before the restore point.
 */
static bool restore_follows_splits_and_merges(void) {
    static struct family f;
    uint64_t group_ids[FAMILY_GROUPS_MAX];
    uint32_t values[FAMILY_KEYS] = {0};
    struct tc_buf why = {0};
    struct lineage *lineage = NULL;
    struct reference *rows = NULL;
    family_simulate(&f, /* seed= */ 1, /* snapshots= */ 0);
    assert_true(f.count > 2);
    const struct lineage_config config = {.env = &f.env,
                                          .group_ids = group_ids,
                                          .group_count = family_groups_at(&f, 0, group_ids),
                                          .at_ms = FAMILY_STEPS};
    tc_err err = lineage_open(&config, &lineage, &why);
    while (err == TC_OK && (err = lineage_next(lineage, &rows, &why)) == TC_OK)
        err = reference_rows(rows, TC_SLICE_EMPTY, TC_SLICE_EMPTY, collect_value, values);
    bool equal = err == TC_EEND && memcmp(values, f.values[FAMILY_STEPS], sizeof values) == 0;
    lineage_free(lineage);
    tc_buf_deinit(&why);
    family_deinit(&f);
    return equal;
}

int main(void) {
    const struct CMUnitTest tests[] = {
        MUTANT_RULE("scrub-waits-for-ended-group", merged_group_is_skipped_without_waiting),
        MUTANT_RULE("scrub-keeps-stale-group-list", merged_group_is_skipped_without_waiting),
        MUTANT_RULE("restore-ignores-successors", restore_follows_splits_and_merges),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
