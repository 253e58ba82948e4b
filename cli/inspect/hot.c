/* `tercet hot`: partitions that are near their throughput limit, and their most accessed keys. */
#include "base/sort.h"
#include "cli/commands.h"
#include "cli/common/view.h"
#include "cluster/admin/groups.h"
#include "cluster/admin/records.h"
#include "cluster/emit/emit.h"
#include "core/heat/heat.h"
#include "hot_keys.h"
#include "proto/bytes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    SHOWN_PERMILLE = 100,
    ACTION_BYTES = 64,
};

/* ---- rows */

static void describe_action(const Tercet__Pb__ReplicaInfo *r, char text[ACTION_BYTES]) {
    const char *refusal = heat_refusal(r->split_kind);
    if (refusal)
        snprintf(text, ACTION_BYTES, "stays: %s", refusal);
    else
        snprintf(text, ACTION_BYTES, "%s", r->split_kind == 1 + HEAT_SPLITS ? "is split" : "");
}

static void print_row(const struct records *records, const Tercet__Pb__ReplicaInfo *r, bool json) {
    const char *name = records_table_name(records, r->partition->table_id);
    char key[GROUPS_KEY_TEXT_BYTES] = "", action[ACTION_BYTES];
    describe_action(r, action);
    if (r->top_key.len)
        groups_key_text(proto_slice(r->top_key), key);
    if (!json) {
        printf("%-24s %10" PRIu64 " %5.0f%% %9" PRIu64 "  %3.0f%% %-32s %s\n", name,
               r->partition->group_id, r->load_permille / 10.0, r->throttled,
               r->top_permille / 10.0, key, action);
        return;
    }
    emit_object(NULL);
    emit_text("table", name);
    emit_uint("gid", r->partition->group_id);
    emit_fixed("load_percent", r->load_permille / 10.0, 1);
    emit_uint("refused", r->throttled);
    emit_fixed("top_percent", r->top_permille / 10.0, 1);
    emit_text("top_key", key);
    emit_text("then", action);
    emit_end();
}

static int by_load(const void *a, const void *b) {
    const Tercet__Pb__ReplicaInfo *x = *(Tercet__Pb__ReplicaInfo *const *)a,
                                  *y = *(Tercet__Pb__ReplicaInfo *const *)b;
    return (x->load_permille < y->load_permille) - (x->load_permille > y->load_permille);
}

static void print_hot_partitions(const struct groups *g, const struct records *records, bool json) {
    const Tercet__Pb__ReplicaInfo **hot = calloc(g->count + 1, sizeof(void *));
    size_t count = 0;
    for (size_t i = 0; hot && i < g->count; i++)
        if (g->at[i].busiest->load_permille >= SHOWN_PERMILLE)
            hot[count++] = g->at[i].busiest;
    tc_sort(hot, count, sizeof(void *), by_load);
    if (json)
        emit_array(NULL);
    else
        printf("%-24s %10s %6s %9s  %-37s %s\n", "TABLE", "GROUP", "LOAD", "THROTTLED", "TOP KEY",
               "ACTION");
    for (size_t i = 0; i < count; i++)
        print_row(records, hot[i], json);
    if (json)
        emit_end();
    else if (count == 0)
        printf("none: every partition is below 10 %% of its throughput limit\n");
    free(hot);
}

static int run_hot(const struct command_call *call) {
    struct view v;
    tc_err err = view_open(&v, call->cluster);
    int code = v.all_responded ? 0 : 1;
    if (call->arg_count == 0)
        print_hot_partitions(&v.groups, &v.records,
                             call->json); /* needs the records only for names */
    else if (err == TC_OK)
        code = hot_keys_print(v.cluster, &v.records, call->args[0], call->json);
    else
        report_group_down(v.cluster, &v.groups, SYSTEM_GID);
    view_close(&v);
    return code;
}

const struct command hot_command = {
    .name = "hot",
    .summary = "Show the busiest partitions and their most accessed keys.",
    .usage = "hot [options]\n"
             "hot TABLE[/INDEX] [options]",
    .description =
        "List the partitions whose load is at least 10 % of their throughput limit.\n"
        "\n"
        "  LOAD\tRequested throughput, as a percentage of a partition's limit (1,000 write or "
        "3,000 read capacity units per second). Throttled requests are included.\n"
        "  THROTTLED\tNumber of requests throttled since the replica was opened.\n"
        "  TOP KEY\tThe most accessed key (partition key/sort key) and its share of the requests.\n"
        "  ACTION\tWhether the partition is being split or stays as it is.\n"
        "\n"
        "A partition whose LOAD stays at 80 % or more for ten seconds is split at the key that "
        "halves its load. It is not split if a single item is hot, or if the load moves through "
        "the key "
        "range, as it does with timestamps as sort keys. To avoid this, spread the writes over "
        "several partition keys.\n"
        "\n"
        "With TABLE or TABLE/INDEX, list the most accessed and most throttled keys of that table "
        "or global index. This requires Contributor Insights to be enabled for it.",
    .exit_status = "  0\tSuccess.\n"
                   "  1\tA storage node is unreachable, the table does not exist, or Contributor "
                   "Insights is disabled for the table.",
    .args_max = 1,
    .access = COMMAND_READS_CLUSTER,
    .run = run_hot,
};
