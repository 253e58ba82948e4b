/* `tercet merge`: merge two adjacent groups of a table. */
#include "base/slice.h"
#include "cli/commands.h"
#include "cli/common/connect.h"
#include "cli/common/view.h"
#include "cluster/admin/groups.h"
#include "cluster/admin/records.h"
#include "operations.h"
#include "proto/bytes.h"

#include <inttypes.h>
#include <stdio.h>

static struct {
    bool no_wait;
} options;

struct job {
    struct view view;
    uint64_t group_ids[2];
};

static const Tercet__Pb__Partition *range_of(const struct job *j, uint64_t group_id) {
    const struct group *g = groups_find(&j->view.groups, group_id);
    return g && g->leader ? g->leader->partition : NULL;
}

static bool are_adjacent(const Tercet__Pb__Partition *a, const Tercet__Pb__Partition *b) {
    return a->table_id == b->table_id && a->end.len > 0 &&
           tc_slice_eq(proto_slice(a->end), proto_slice(b->start));
}

/* Return the group that begins where left ends, or 0. */
static uint64_t find_right_neighbor(const struct job *j, const Tercet__Pb__Partition *left) {
    for (size_t i = 0; i < j->view.groups.count; i++) {
        const struct group *g = &j->view.groups.at[i];
        const Tercet__Pb__ReplicaInfo *r = g->leader;
        bool is_active = r && r->split == NULL && r->merge == NULL && r->seal == NULL;
        if (is_active && are_adjacent(left, g->leader->partition))
            return g->group_id;
    }
    return 0;
}

static int request_merge(struct job *j, struct cluster *c) {
    tc_err err = view_open(&j->view, c);
    const Tercet__Pb__Partition *left = range_of(j, j->group_ids[0]),
                                *right = range_of(j, j->group_ids[1]);
    if (err != TC_OK || left == NULL || right == NULL) {
        fprintf(stderr, "tercet merge: one of the groups has no leader or does not exist; `tercet "
                        "partitions` lists the groups\n");
        return 1;
    }
    if (!are_adjacent(left, right)) {
        fprintf(stderr, "tercet merge: group %" PRIu64 " does not begin where %" PRIu64 " ends",
                j->group_ids[1], j->group_ids[0]);
        uint64_t other = find_right_neighbor(j, left);
        fprintf(stderr, other ? "; group %" PRIu64 " does\n" : "; no group does\n", other);
        return 2;
    }
    Tercet__Pb__ReshapeOrder request = TERCET__PB__RESHAPE_ORDER__INIT;
    request.kind = TERCET__PB__RESHAPE_KIND__RESHAPE_MERGE;
    request.parents = j->group_ids;
    request.n_parents = 2;
    request.table_id = left->table_id;
    return operations_submit(&j->view.records.catalog, &request, !options.no_wait);
}

static int run_merge(const struct command_call *call) {
    struct job j = {
        .group_ids = {command_parse_id(call->args[0]), command_parse_id(call->args[1])}};
    if (j.group_ids[0] == 0 || j.group_ids[1] == 0)
        return command_usage_error(call, "LEFT and RIGHT must be group ids");
    if (!connect_check_target(&connect_options, NULL))
        return 1;
    int code = request_merge(&j, call->cluster);
    view_close(&j.view);
    return code;
}

static const struct command_option merge_option_table[] = {
    {"--no-wait", .flag = &options.no_wait, .help = "Exit as soon as the request is stored."},
    {0},
};

const struct command merge_command = {
    .name = "merge",
    .summary = "Merge two adjacent groups into one.",
    .usage = "merge LEFT RIGHT [--no-wait] [options]",
    .description =
        "Merge two groups of a table. The key range of RIGHT must begin where the key range of "
        "LEFT ends. Otherwise, the error message names the group that follows LEFT.\n"
        "\n"
        "The request is stored in the system tables, and autoadmin carries it out. "
        "First the replicas of RIGHT move to the nodes of LEFT, while both groups keep "
        "serving. Then requests to RIGHT wait until the merged group is serving; larger groups "
        "cause a longer wait. This command prints each step until the merged group is serving, and "
        "`tercet operations` shows the remaining steps.\n"
        "\n"
        "Example: tercet merge 130 131",
    .exit_status = "  0\tThe groups were merged, or with --no-wait the request was stored.\n"
                   "  1\tThe merge was rejected, or did not finish within 60 seconds.",
    .options = merge_option_table,
    .args_min = 2,
    .args_max = 2,
    .access = COMMAND_READS_CLUSTER,
    .run = run_merge,
};
