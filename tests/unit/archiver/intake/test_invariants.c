/* intake_violation names the invariant that a corrupted state violates. */
#include "test_intake.h"

#include "engine/intake/intake_private.h"
#include "env/sim/sim.h"

/* Set a field, expect the violation, and restore the field. */
#define EXPECT_VIOLATION(in, field, value, text)                                                   \
    do {                                                                                           \
        typeof(field) saved = (field);                                                             \
        (field) = (value);                                                                         \
        assert_non_null(intake_violation(in));                                                     \
        assert_non_null(strstr(intake_violation(in), text));                                       \
        (field) = saved;                                                                           \
        assert_null(intake_violation(in));                                                         \
    } while (0)

static struct intake_group *load_group_with_two_segments(struct intake *in) {
    struct archive_manifest m = {.group_id = 3};
    struct intake_group *g = NULL;
    OK(archive_manifest_add_segment(&m, &(struct archive_segment_ref){.first = 1, .last = 10}));
    OK(archive_manifest_add_segment(&m, &(struct archive_segment_ref){.first = 11, .last = 20}));
    OK(archive_manifest_store(in->store, &m));
    archive_manifest_deinit(&m);
    OK(intake__ensure_bundles(in));
    OK(intake__load_group(in, 3, &g));
    return g;
}

void test_intake_reports_violations(void **state) {
    (void)state;
    struct sim_fs *disk = sim_fs_new(1);
    struct objstore *store = NULL;
    OK(tc_fs_mkdir(sim_fs_fs(disk), "s"));
    OK(objstore_dir_new(sim_fs_fs(disk), "s", &store));
    struct intake *in = intake_new(store, /* compress= */ false);
    struct intake_group *g = load_group_with_two_segments(in);
    EXPECT_VIOLATION(in, g->manifest.segments[1].first, 12, "segment missing");
    EXPECT_VIOLATION(in, g->manifest.segments[1].first, 10, "segments overlap");
    EXPECT_VIOLATION(in, g->manifest.segments[1].chain_before, 1, "chain does not continue");
    EXPECT_VIOLATION(in, g->manifest.group_id, 4, "another group's manifest");
    EXPECT_VIOLATION(in, g->loaded, false, "not loaded");
    EXPECT_VIOLATION(in, in->pending_count, 1, "pending totals");
    EXPECT_VIOLATION(in, in->owner.cluster_id, 7, "not proven");
    EXPECT_VIOLATION(in, in->timeline.seen, false, "timeline was never read");
    EXPECT_VIOLATION(in, in->tails->bytes, 1, "byte count");
    EXPECT_VIOLATION(in, in->tails->floor, 1, "floor");
    intake_free(in);
    objstore_free(store);
    sim_fs_free(disk);
}
