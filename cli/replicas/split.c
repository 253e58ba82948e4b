/* `tercet split`: split a group at a given key, or in the middle of its hash range. */
#include "base/reader.h"
#include "cli/commands.h"
#include "cli/common/connect.h"
#include "cli/common/hex.h"
#include "cli/common/view.h"
#include "cluster/admin/groups.h"
#include "cluster/admin/records.h"
#include "cluster/catalog/reshape.h"
#include "operations.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    HASH_BYTES = 8,
};

static struct {
    const char *key;
    bool no_wait;
} options;

struct job {
    struct view view;
    uint64_t group_id;
    struct tc_buf key;
};

static uint64_t hash_of(ProtobufCBinaryData key, uint64_t none) {
    uint64_t hash = 0;
    for (size_t i = 0; i < HASH_BYTES; i++)
        hash = hash << 8 | (i < key.len ? key.data[i] : 0);
    return key.len ? hash : none;
}

static bool find_middle_key(const Tercet__Pb__Partition *p, struct tc_buf *out) {
    uint64_t from = hash_of(p->start, 0), to = hash_of(p->end, UINT64_MAX);
    uint64_t at = from + (to - from) / 2;
    for (int shift = 56; shift >= 0; shift -= 8)
        tc_buf_append_u8(out, (uint8_t)(at >> shift));
    return at > from && at < to;
}

static int request_split(struct job *j, struct cluster *c, const char *hex) {
    const struct group *g =
        view_open(&j->view, c) == TC_OK ? groups_find(&j->view.groups, j->group_id) : NULL;
    if (g == NULL || g->leader == NULL) {
        fprintf(stderr,
                "tercet split: group %" PRIu64
                " has no leader or does not exist; `tercet partitions` lists the groups\n",
                j->group_id);
        return 1;
    }
    if (j->group_id == SYSTEM_GID) {
        fprintf(stderr, "tercet split: the system group cannot be split\n");
        return 2;
    }
    if (hex ? !hex_parse(hex, &j->key) : !find_middle_key(g->leader->partition, &j->key)) {
        fprintf(stderr, "tercet split: %s\n",
                hex ? "--key takes an even number of hexadecimal digits"
                    : "the group's hash range cannot be halved; give --key");
        return 2;
    }
    Tercet__Pb__ReshapeOrder request = TERCET__PB__RESHAPE_ORDER__INIT;
    request.kind = TERCET__PB__RESHAPE_KIND__RESHAPE_SPLIT;
    request.parents = &j->group_id;
    request.n_parents = 1;
    request.key = (ProtobufCBinaryData){.len = j->key.len, .data = j->key.data};
    request.table_id = g->table_id;
    return operations_submit(&j->view.records.catalog, &request, !options.no_wait);
}

static int run_split(const struct command_call *call) {
    struct job j = {.group_id = command_parse_id(call->args[0])};
    if (j.group_id == 0)
        return command_usage_error(call, "'%s' is not a group id", call->args[0]);
    if (!connect_check_target(&connect_options, NULL))
        return 1;
    int code = request_split(&j, call->cluster, options.key);
    tc_buf_deinit(&j.key);
    view_close(&j.view);
    return code;
}

static const struct command_option split_option_table[] = {
    {"--key", .value = "HEX", .text = &options.key,
     .help = "Split before this storage key. A storage key begins with the 8-byte hash of the "
             "partition key; you may give just that hash. Default: the middle of the group's hash "
             "range, which splits the group evenly if it has many partition keys."},
    {"--no-wait", .flag = &options.no_wait, .help = "Exit as soon as the request is stored."},
    {0},
};

const struct command split_command = {
    .name = "split",
    .summary = "Split a group into two.",
    .usage = "split GROUP [--key HEX] [--no-wait] [options]",
    .description = "Split a group into two. Both halves stay on the same nodes, so no item crosses "
                   "the network, and requests are delayed only briefly.\n"
                   "\n"
                   "The request is stored in the system tables, and autoadmin carries it out. This "
                   "command prints each step until both new groups are serving and are in the "
                   "catalog. `tercet operations` shows the remaining steps.\n"
                   "\n"
                   "Example: tercet split 104",
    .exit_status = "  0\tThe group was split, or with --no-wait the request was stored.\n"
                   "  1\tThe split was rejected, or did not finish within 60 seconds.",
    .options = split_option_table,
    .args_min = 1,
    .args_max = 1,
    .access = COMMAND_READS_CLUSTER,
    .run = run_split,
};
