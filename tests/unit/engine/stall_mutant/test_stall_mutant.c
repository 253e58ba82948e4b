/* A replica that could not apply an entry because its disk was full must retry once there is space.
 * The mutant stays stalled. */
#include "index_fixture.h"

#include "base/mutant.h"

static bool replica_is_ok(struct cluster *c, int node) {
    Tercet__Pb__NodeInfoReply *info = cluster_info(c, node);
    bool ok = strcmp(info->replicas[0]->state, "ok") == 0;
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return ok;
}

static void fill_disk(struct node *n) {
    struct tc_fs_space space;
    sim_fs_set_capacity(n->fs, UINT64_C(1) << 50);
    assert_int_equal(tc_fs_space(n->env.fs, "d", &space), TC_OK);
    sim_fs_set_capacity(n->fs, space.total_bytes - space.free_bytes + 1);
}

/* Applying a schema change needs disk space, so it stalls a follower whose disk is full. */
static bool recovers_from_full_disk(struct cluster *c) {
    index_put(c, GID, ITEM("a", "1", "5", ""));
    cluster_run(c, 3000);
    int follower = (index_leader(c, GID) + 1) % NODES;
    fill_disk(&c->nodes[follower]);
    index_install_schema(c, 1);
    cluster_run(c, 5000);
    assert_false(replica_is_ok(c, follower));
    sim_fs_set_capacity(c->nodes[follower].fs, 0);
    cluster_run(c, 5000);
    return replica_is_ok(c, follower);
}

static void replica_resumes_when_there_is_space(void **state) {
    tc_mutant = NULL;
    assert_true(recovers_from_full_disk(*state));
}

static void mutant_stays_stalled(void **state) {
    tc_mutant = "no-apply-retry-after-full-disk";
    assert_false(recovers_from_full_disk(*state));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(replica_resumes_when_there_is_space, index_setup,
                                        index_teardown),
        cmocka_unit_test_setup_teardown(mutant_stays_stalled, index_setup, index_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
