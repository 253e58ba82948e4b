/* `tercet nodes`: the state and contents of each storage node. */
#include "cli/commands.h"
#include "cli/common/view.h"
#include "cluster/admin/groups.h"
#include "cluster/admin/records.h"
#include "cluster/emit/emit.h"
#include "core/clocks/clocks.h"
#include "daemon/listen.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* The number of replicas on a node by kind, and the number of leaders among them. */
struct tally {
    size_t kinds[GROUP_LEARNER + 1];
    size_t leads;
};

static struct tally tally_of(const Tercet__Pb__NodeInfoReply *r) {
    struct tally t = {0};
    for (size_t k = 0; r && k < r->n_replicas; k++) {
        t.leads += r->replicas[k]->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER;
        if (r->replicas[k]->partition)
            t.kinds[group_kind_of(r->replicas[k])]++;
    }
    return t;
}

/* One row of the output. For an unreachable node, the name and zone come from the node
 * directory. */
struct node_row {
    const char *addr;
    const char *node;
    const char *zone;
    const char *state;
    const Tercet__Pb__NodeInfoReply *report;
    struct tally tally;
};

static struct node_row row_of(const struct cluster *c, const struct records *r, size_t i) {
    const Tercet__Pb__NodeInfoReply *report = c->reports[i];
    const Tercet__Pb__DirectoryNode *known = records_at_addr(r, c->storage[i]);
    struct node_row row = {.addr = c->storage[i], .report = report, .tally = tally_of(report)};
    row.node = report ? report->node : known ? known->node : "";
    row.zone = report ? report->zone : known ? known->zone : "";
    bool full = known && known->state == TERCET__PB__DIRECTORY_STATE__DIRECTORY_FULL;
    row.state = group_node_state(report, records_draining(r, row.node), full);
    return row;
}

static bool clock_is_wrong(const Tercet__Pb__NodeInfoReply *r) {
    return r && r->clock_state >= CLOCKS_WRONG;
}

static void print_node_json(const struct node_row *n) {
    const Tercet__Pb__NodeInfoReply *r = n->report;
    emit_object(NULL);
    emit_text("address", n->addr);
    emit_bool("answers", r != NULL);
    emit_text("node", n->node);
    emit_text("zone", n->zone);
    emit_text("state", n->state);
    emit_text("disk_drain", r ? r->disk_drain : "");
    emit_bool("clock_wrong", clock_is_wrong(r));
    emit_int("clock_ahead_ms", r ? r->clock_off_ms : 0);
    emit_uint("replicas", r ? r->n_replicas : 0);
    emit_uint("storage", n->tally.kinds[GROUP_STORAGE]);
    emit_uint("log", n->tally.kinds[GROUP_LOG]);
    emit_uint("learners", n->tally.kinds[GROUP_LEARNER]);
    emit_uint("leads", n->tally.leads);
    emit_uint("wal_bytes", r ? r->wal_bytes : 0);
    emit_uint("disk_free_bytes", r ? r->disk_free_bytes : 0);
    emit_uint("disk_size_bytes", r ? r->disk_size_bytes : 0);
    emit_end();
}

static void print_node(const struct node_row *n) {
    const Tercet__Pb__NodeInfoReply *r = n->report;
    char used[16] = "?"; /* older releases do not report the size */
    if (r && r->disk_size_bytes > 0)
        snprintf(used, sizeof used, "%.0f%%",
                 100 - 100 * (double)r->disk_free_bytes / (double)r->disk_size_bytes);
    if (r)
        printf("%-14s %-5s %-22s %-9s %8zu %5zu %8zu %6zu %9.1f %9.1f %5s\n", n->node, n->zone,
               n->addr, n->state, n->tally.kinds[GROUP_STORAGE], n->tally.kinds[GROUP_LOG],
               n->tally.kinds[GROUP_LEARNER], n->tally.leads, (double)r->wal_bytes / 1e6,
               (double)r->disk_free_bytes / 1e9, used);
    else
        printf("%-14s %-5s %-22s silent     does not respond\n", n->node[0] ? n->node : "?",
               n->zone[0] ? n->zone : "?", n->addr);
}

/* These nodes drain without an operator's request, so explain why. */
static void warn_of_failing_disks(const struct cluster *c) {
    for (size_t i = 0; i < c->storage_count; i++) {
        const Tercet__Pb__NodeInfoReply *r = c->reports[i];
        if (r && r->disk_drain[0])
            printf("%s is draining automatically: %s; replace the disk once the node is empty\n",
                   r->node, r->disk_drain);
    }
}

static void format_duration(uint64_t ms, char to[32]) {
    static const struct {
        uint64_t ms;
        const char *name;
    } units[] = {{86400000, "days"}, {3600000, "hours"}, {60000, "minutes"}, {1000, "seconds"}};
    size_t i = 0;
    while (i < 3 && ms < 2 * units[i].ms)
        i++;
    snprintf(to, 32, "%.1f %s", (double)ms / (double)units[i].ms, units[i].name);
}

static void warn_of_wrong_clocks(const struct cluster *c) {
    for (size_t i = 0; i < c->storage_count; i++) {
        const Tercet__Pb__NodeInfoReply *r = c->reports[i];
        char span[32];
        if (!clock_is_wrong(r))
            continue;
        format_duration((uint64_t)llabs(r->clock_off_ms), span);
        printf("the clock of %s is %s %s the other nodes' clocks, so their time is used instead; "
               "check its NTP service (`chronyc tracking`)\n",
               r->node, span, r->clock_off_ms > 0 ? "ahead of" : "behind");
    }
}

static void warn_of_open_access(const struct cluster *c) {
    const char *open = NULL;
    for (size_t i = 0; i < c->storage_count && !c->tls; i++)
        if (c->reports[i] && !daemon_listen_is_local(c->storage[i]))
            open = c->storage[i];
    if (open)
        printf("the daemons do not use TLS, so anyone who can reach %s can read, change and delete "
               "all data; `tercet init` creates certificates\n",
               open);
    if (c->public_secret)
        printf("the routers accept clients from other machines with a publicly known secret; set "
               "--auth strict and --credentials-file for the routers\n");
}

/* The state "up" means that a node responds, not that its groups are available. */
static void warn_of_leaderless_groups(const struct groups *g) {
    size_t count = 0;
    for (size_t i = 0; i < g->count; i++)
        count += g->at[i].leader == NULL;
    if (count > 0)
        printf("%zu of %zu groups have no leader and are unavailable; `tercet heal` lists them\n",
               count, g->count);
}

/* Return true for a node that has left the node directory, because it was drained or its
 * replicas were replaced. Other nodes still remember it for a while. */
static bool was_removed(const struct cluster *c, const struct records *r, size_t i) {
    return c->reports[i] == NULL && r->directory && records_at_addr(r, c->storage[i]) == NULL;
}

/* Print the stopped nodes whose addresses other nodes have taken, and return their number. */
static size_t print_displaced(const struct command_call *call, const struct records *r) {
    size_t count = 0;
    for (size_t i = 0; r->directory && i < r->directory->n_nodes; i++) {
        const Tercet__Pb__DirectoryNode *n = r->directory->nodes[i];
        if (!records_is_displaced(r, call->cluster, n))
            continue;
        const struct node_row row = {
            .addr = n->addr,
            .node = n->node,
            .zone = n->zone,
            .state = group_node_state(NULL, records_draining(r, n->node), /* full= */ false)};
        if (call->json)
            print_node_json(&row);
        else
            print_node(&row);
        count++;
    }
    return count;
}

static int run_nodes(const struct command_call *call) {
    const struct cluster *c = call->cluster;
    struct view v;
    size_t unreachable = 0;
    /* The records only supply drain marks and the names of unreachable nodes. */
    TC_IGNORE(view_open(&v, call->cluster));
    if (call->json)
        emit_array(NULL);
    else
        printf("%-14s %-5s %-22s %-9s %8s %5s %8s %6s %9s %9s %5s\n", "NODE", "ZONE", "ADDRESS",
               "STATE", "STORAGE", "LOG", "LEARNERS", "LEADS", "WAL MB", "FREE GB", "USED");
    for (size_t i = 0; i < c->storage_count; i++) {
        struct node_row row = row_of(c, &v.records, i);
        if (was_removed(c, &v.records, i))
            continue;
        unreachable += row.report == NULL;
        if (call->json)
            print_node_json(&row);
        else
            print_node(&row);
    }
    unreachable += print_displaced(call, &v.records);
    if (call->json) {
        emit_end();
    } else {
        warn_of_failing_disks(c);
        warn_of_wrong_clocks(c);
        warn_of_open_access(c);
        warn_of_leaderless_groups(&v.groups);
    }
    view_close(&v);
    return unreachable == 0 ? 0 : 1;
}

const struct command nodes_command = {
    .name = "nodes",
    .summary = "List the storage nodes with their state, replicas and free space.",
    .usage = "nodes [options]",
    .description = "List the storage nodes. Warnings about failing disks, wrong clocks and "
                   "insecure access follow the table.\n"
                   "\n"
                   "  STORAGE\tNumber of replicas that have both the log and the data.\n"
                   "  LOG\tNumber of replicas that have only the log.\n"
                   "  LEARNERS\tNumber of replicas that are being added to a group.\n"
                   "  LEADS\tNumber of groups that the node leads.\n"
                   "  USED\tPercentage of the file system that is in use, including other data.\n"
                   "\n"
                   "STATE is one of:\n"
                   "  up\tThe node responds normally.\n"
                   "  draining\tIts replicas are moving to other nodes, because of `tercet drain` "
                   "or a failing disk.\n"
                   "  slow\tIts disk is slow, so it leads no groups and accepts no new replicas.\n"
                   "  full\tIts disk is too full to accept new replicas.\n"
                   "  silent\tThe node is unreachable. Its replicas are replaced within seconds if "
                   "another node in its zone has room; see `tercet heal`.",
    .exit_status = "  0\tEvery node responds.\n"
                   "  1\tA node is unreachable.",
    .access = COMMAND_READS_CLUSTER,
    .run = run_nodes,
};
