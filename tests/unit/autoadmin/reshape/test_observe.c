/* Tests how the reported states of a merged group's replicas decide whether its parents are
 * deleted. Replica i + 1 is on node i, and one replica of the left parent remains. */
#include "autoadmin/observe/shell_groups.h"
#include "autoadmin/reshape/shell_orders_private.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum {
    NODES = 3,
    LEFT = 101,
    RIGHT,
    MERGED,
};

/* ---- the view */

struct shell_span shell_groups_replicas(const struct shell_view *v, uint64_t group_id) {
    (void)v;
    if (group_id == MERGED)
        return (struct shell_span){0, NODES};
    return (struct shell_span){NODES, group_id == LEFT ? NODES + 1 : NODES};
}

const Tercet__Pb__ReplicaInfo *shell_groups_leader(const struct shell_view *v, uint64_t group_id) {
    return group_id == MERGED ? v->infos[0] : NULL;
}

uint32_t shell_view_node(const struct shell_view *v, const char *name) {
    (void)v;
    return (uint32_t)(name[0] - 'a');
}

bool shell_view_owner(const struct shell_view *v, uint64_t table_id, size_t *ret_table,
                      const Tercet__Pb__IndexDescriptor **ret_index) {
    (void)v, (void)table_id;
    *ret_table = 0;
    *ret_index = NULL;
    return false;
}

bool shell_view_partition(const struct shell_view *v, uint64_t group_id, size_t *ret_at) {
    (void)v, (void)group_id;
    *ret_at = 0;
    return true;
}

struct model_table *model_table(const struct model *m, uint64_t table_id) {
    static struct model_table table;
    (void)m, (void)table_id;
    return &table;
}

void shell_order_observe_alignment(const struct shell_order *o, const struct shell_view *v,
                                   struct reshape_view *seen) {
    (void)o, (void)v, (void)seen;
}

/* ---- tests */

static bool keeps_parents(const char *state_of_last) {
    char names[NODES][2] = {"a", "b", "c"}, ok[] = "ok";
    Tercet__Pb__Member members[NODES], *list[NODES];
    Tercet__Pb__Partition partition = {.group_id = MERGED, .n_members = NODES, .members = list};
    Tercet__Pb__ReplicaInfo reports[NODES], parent = TERCET__PB__REPLICA_INFO__INIT;
    const Tercet__Pb__ReplicaInfo *infos[NODES + 1] = {[NODES] = &parent};
    struct plan_replica replicas[NODES + 1] = {0};
    for (uint32_t i = 0; i < NODES; i++) {
        members[i] = (Tercet__Pb__Member){.replica_id = i + 1, .node = names[i]};
        list[i] = &members[i];
        reports[i] =
            (Tercet__Pb__ReplicaInfo){.replica_id = i + 1, .partition = &partition, .state = ok};
        infos[i] = &reports[i];
        replicas[i].node_index = i;
    }
    reports[NODES - 1].state = (char *)(uintptr_t)state_of_last;
    uint64_t parents[] = {LEFT, RIGHT};
    const struct shell_order order = {
        .message = {.kind = TERCET__PB__RESHAPE_KIND__RESHAPE_MERGE,
                    .step = TERCET__PB__RESHAPE_STEP__RESHAPE_RETIRING,
                    .n_parents = 2,
                    .parents = parents,
                    .n_children = 1},
        .children = {MERGED}};
    const struct plan_partition record = {0};
    const struct shell_view view = {.snapshot = {.replicas = replicas, .partitions = &record},
                                    .infos = infos};
    const struct reshape_view seen = shell_order_observe(&order, &view);
    return reshape_next(&seen).type == RESHAPE_WAIT;
}

static void parents_stay_until_every_replica_has_its_data(void **state) {
    (void)state;
    assert_false(keeps_parents("ok"));
    assert_false(keeps_parents("log"));
    assert_true(keeps_parents("its parent's B-tree is damaged"));
    assert_true(keeps_parents("building"));
    assert_true(keeps_parents("installing"));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(parents_stay_until_every_replica_has_its_data),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
