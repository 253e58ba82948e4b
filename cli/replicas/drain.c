/* `tercet drain`: mark a storage node, so that autoadmin moves all its replicas elsewhere. */
#include "cli/commands.h"
#include "cli/common/view.h"
#include "cluster/admin/groups.h"
#include "cluster/admin/records.h"
#include "cluster/emit/emit.h"
#include "env/posix/millis.h"

#include <stdio.h>

static struct {
    bool watch, cancel;
} options;

struct node_contents {
    size_t replicas;
    size_t leads;
    bool responds;
};

static struct node_contents contents_of(const struct view *v, const char *node) {
    struct node_contents h = {0};
    size_t at = groups_node(v->cluster, node);
    const Tercet__Pb__NodeInfoReply *r = at == SIZE_MAX ? NULL : v->cluster->reports[at];
    h.responds = r != NULL;
    for (size_t k = 0; r && k < r->n_replicas; k++) {
        h.replicas++;
        h.leads += r->replicas[k]->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER;
    }
    return h;
}

static int list_draining(struct view *v, bool json) {
    if (json)
        emit_array(NULL);
    else
        printf("%-14s %-9s %9s %6s\n", "NODE", "RESPONDS", "REPLICAS", "LEADS");
    for (size_t i = 0; i < v->records.marks.count; i++) {
        struct tc_slice name = v->records.marks.at[i].name;
        char node[SYSTEM_NAME_BYTES_MAX + 1];
        snprintf(node, sizeof node, "%.*s", (int)name.len, (const char *)name.data);
        struct node_contents h = contents_of(v, node);
        if (json) {
            emit_object(NULL);
            emit_text("node", node);
            emit_bool("answers", h.responds);
            emit_uint("replicas", h.replicas);
            emit_uint("leads", h.leads);
            emit_end();
        } else
            printf("%-14s %-9s %9zu %6zu\n", node, h.responds ? "yes" : "no", h.replicas, h.leads);
    }
    if (json)
        emit_end();
    return 0;
}

/* Return true if the node's replicas can stay in their zone, or if three other zones remain. */
static bool keeps_zones_apart(const struct view *v, const char *node) {
    const char *first = NULL, *second = NULL;
    size_t at = groups_node(v->cluster, node);
    if (at == SIZE_MAX)
        return true;
    for (size_t i = 0; i < v->cluster->storage_count; i++) {
        const Tercet__Pb__NodeInfoReply *r = v->cluster->reports[i];
        if (i == at || r == NULL || records_draining(&v->records, r->node))
            continue;
        if (strcmp(r->zone, v->cluster->reports[at]->zone) == 0)
            return true;
        if (first == NULL || strcmp(r->zone, first) == 0)
            first = r->zone;
        else if (second == NULL || strcmp(r->zone, second) == 0)
            second = r->zone;
        else
            return true;
    }
    return false;
}

static bool check_node_exists(const struct view *v, const char *node) {
    if (groups_node(v->cluster, node) != SIZE_MAX || records_named(&v->records, node))
        return true;
    fprintf(stderr, "tercet drain: there is no storage node '%s'; `tercet nodes` lists them\n",
            node);
    return false;
}

static int set_drain_mark(struct view *v, const char *node, bool draining) {
    tc_err err = records_set_draining(&v->records, node, draining);
    if (err != TC_OK) {
        fprintf(stderr, "tercet drain: could not update the drain request for %s: %s; try again\n",
                node, tc_err_text(err));
        return 1;
    }
    struct node_contents h = contents_of(v, node);
    if (!draining)
        printf("%s is no longer being drained; it holds %zu replicas\n", node, h.replicas);
    else
        printf("%s is being drained: %zu replicas to move, %zu of them leaders. Do not remove it "
               "before `tercet drain %s --watch` has finished\n",
               node, h.replicas, h.leads, node);
    if (draining && !keeps_zones_apart(v, node))
        fprintf(stderr,
                "tercet drain: no other storage node in this zone is available. Replicas move to "
                "other zones if a node there can take them, and a group with two replicas in one "
                "zone does not survive its loss. Add a node to this zone, or use --cancel\n");
    return 0;
}

static int wait_until_empty(struct view *v, const char *node) {
    size_t before = SIZE_MAX;
    for (;;) {
        cluster_request_reports(v->cluster);
        struct node_contents h = contents_of(v, node);
        if (!h.responds) {
            fprintf(stderr,
                    "tercet drain: %s is unreachable, so its replicas are being replaced on other "
                    "nodes; `tercet heal` shows the progress\n",
                    node);
            return 1;
        }
        if (h.replicas != before) {
            printf("%s holds %zu replicas, %zu of them leaders\n", node, h.replicas, h.leads);
            fflush(stdout);
        }
        if (h.replicas == 0)
            return 0;
        before = h.replicas;
        posix_sleep_ms(500);
    }
}

static int run_drain(const struct command_call *call) {
    const char *node = call->arg_count > 0 ? call->args[0] : NULL;
    struct view v;
    int code;
    if (node == NULL && (options.cancel || options.watch))
        return command_usage_error(call, "--watch and --cancel need a NODE");
    if (!view_open_or_report(&v, call->cluster))
        code = 1;
    else if (node == NULL)
        code = list_draining(&v, call->json);
    else
        code = options.cancel || check_node_exists(&v, node)
                   ? set_drain_mark(&v, node, !options.cancel)
                   : COMMAND_EXIT_USAGE;
    view_close(&v);
    return code == 0 && options.watch && !options.cancel ? wait_until_empty(&v, node) : code;
}

static const struct command_option drain_option_table[] = {
    {"--watch", .flag = &options.watch, .help = "Wait until the node holds no replicas."},
    {"--cancel", .flag = &options.cancel,
     .help = "Stop the drain. Replicas that have already moved stay where they are."},
    {0},
};

const struct command drain_command = {
    .name = "drain",
    .summary = "Move all replicas off a storage node, so that it can be removed.",
    .usage = "drain NODE [--watch] [options]\n"
             "drain NODE --cancel [options]\n"
             "drain [options]",
    .description = "Mark a storage node as draining. Autoadmin first transfers the node's "
                   "leaderships, and then moves its replicas one at a time to other nodes in the "
                   "same zone if possible. Clients are not affected. The drain request is stored "
                   "in the system tables, "
                   "so the drain continues after this command exits or autoadmin restarts.\n"
                   "\n"
                   "Once the node holds no replicas it can be stopped permanently, and the cluster "
                   "then forgets it.\n"
                   "\n"
                   "Without NODE, list the draining nodes and what they still hold.",
    .exit_status =
        "  0\tSuccess.\n"
        "  1\tThe drain request could not be read or written, or the node became unreachable "
        "during --watch.",
    .options = drain_option_table,
    .args_max = 1,
    .access = COMMAND_CHANGES_CLUSTER,
    .run = run_drain,
};
