/* `tercet move` moves a replica to another node, and `tercet transfer` moves a group's
 * leadership. */
#include "cli/commands.h"
#include "cli/common/view.h"
#include "cluster/admin/groups.h"
#include "cluster/admin/records.h"
#include "cluster/emit/emit.h"
#include "env/posix/millis.h"
#include "proto/methods.h"
#include "rpc/target.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    TRANSFER_WAIT_MS = 5000,
};

static struct {
    bool cancel;
} options;

static const struct group *find_group_with_leader(const struct view *v, uint64_t group_id) {
    const struct group *g = groups_find(&v->groups, group_id);
    if (g && g->leader)
        return g;
    fprintf(stderr,
            g ? "tercet: group %" PRIu64 " has no leader now\n"
              : "tercet: no group %" PRIu64 "; `tercet partitions` lists them\n",
            group_id);
    if (g)
        report_group_down(v->cluster, &v->groups, group_id);
    return NULL;
}

static const Tercet__Pb__Member *find_member(const struct group *g, const char *node) {
    const Tercet__Pb__Member *m = group_member_on(g, node);
    if (m == NULL) {
        fprintf(stderr,
                "tercet: %s has no replica of group %" PRIu64 "; its replicas are on:", node,
                g->group_id);
        for (size_t i = 0; i < g->members->n_members; i++)
            fprintf(stderr, " %s", g->members->members[i]->node);
        fprintf(stderr, "\n");
    }
    return m;
}

/* Return why the replica cannot move to that node, or NULL if it can. */
static const char *why_not_eligible(const struct view *v, const struct group *g,
                                    const Tercet__Pb__Member *from, const char *to) {
    size_t at = groups_node(v->cluster, to);
    if (at == SIZE_MAX)
        return "no storage node of that name responds; `tercet nodes` lists them";
    if (group_member_on(g, to))
        return "it has a replica of this group already";
    if (records_draining(&v->records, to))
        return "it is being drained; `tercet drain NODE --cancel` stops the drain";
    for (size_t i = 0; i < g->members->n_members; i++)
        if (g->members->members[i] != from &&
            strcmp(g->members->members[i]->zone, v->cluster->reports[at]->zone) == 0)
            return "its zone already has another replica of this group, and replicas must be in "
                   "different zones";
    return NULL;
}

static int request_move(struct view *v, uint64_t group_id, const char *from, const char *to) {
    const struct group *g = find_group_with_leader(v, group_id);
    const Tercet__Pb__Member *m = g ? find_member(g, from) : NULL;
    if (m == NULL)
        return 2;
    const char *why = why_not_eligible(v, g, m, to);
    if (why) {
        fprintf(stderr, "tercet move: cannot move the replica to %s: %s\n", to, why);
        return 2;
    }
    tc_err err = records_request_move(&v->records, group_id, from, to);
    if (err != TC_OK) {
        fprintf(stderr, "tercet move: could not store the request: %s; try again\n",
                tc_err_text(err));
        return 1;
    }
    printf("requested: move group %" PRIu64
           " (%s) from %s to %s; `tercet heal --watch` shows the progress\n",
           group_id, records_table_name(&v->records, g->table_id), from, to);
    return 0;
}

static int cancel_move(struct view *v, uint64_t group_id) {
    tc_err err = records_request_move(&v->records, group_id, NULL, NULL);
    if (err == TC_OK)
        printf("canceled the move of group %" PRIu64 "\n", group_id);
    else
        fprintf(stderr, "tercet move: group %" PRIu64 ": %s\n", group_id,
                err == TC_ENOTFOUND ? "no move is pending; it has finished or was never requested"
                                    : tc_err_text(err));
    return err == TC_OK ? 0 : 1;
}

static int list_moves(const struct view *v, bool json) {
    if (json)
        emit_array(NULL);
    else
        printf("%6s %-14s %-14s\n", "GROUP", "FROM", "TO");
    for (size_t i = 0; i < v->records.moves.count; i++) {
        struct tc_slice data = v->records.moves.at[i].data;
        Tercet__Pb__MoveOrder *o = tercet__pb__move_order__unpack(NULL, data.len, data.data);
        if (o == NULL)
            continue;
        if (json) {
            emit_object(NULL);
            emit_uint("gid", o->group_id);
            emit_text("from", o->from);
            emit_text("to", o->to);
            emit_end();
        } else {
            printf("%6" PRIu64 " %-14s %-14s\n", o->group_id, o->from, o->to);
        }
        tercet__pb__move_order__free_unpacked(o, NULL);
    }
    if (json)
        emit_end();
    return 0;
}

static int run_move(const struct command_call *call) {
    uint64_t group_id = call->arg_count > 0 ? command_parse_id(call->args[0]) : 0;
    if (call->arg_count > 0 && (group_id == 0 || call->arg_count != (options.cancel ? 1 : 3)))
        return command_usage_error(call, "give a group id, followed by FROM and TO or by --cancel");
    struct view v;
    int code = !view_open_or_report(&v, call->cluster) ? 1
               : call->arg_count == 0                  ? list_moves(&v, call->json)
               : options.cancel ? cancel_move(&v, group_id)
                                : request_move(&v, group_id, call->args[1], call->args[2]);
    view_close(&v);
    return code;
}

/* ---- transfer */

static tc_err request_transfer(const struct view *v, const struct group *g, uint32_t replica_id) {
    Tercet__Pb__TransferRequest request = TERCET__PB__TRANSFER_REQUEST__INIT;
    request.group_id = g->group_id;
    request.replica_id = replica_id;
    const struct cluster *c = v->cluster;
    return proto_call(rpc_target(c->rpc, c->storage[g->leader_node], CLUSTER_DEADLINE_MS),
                      RPC_STORAGE_TRANSFER, &request.base, NULL);
}

/* Wait until another replica reports that it is the leader. */
static int wait_for_leader(struct view *v, uint64_t group_id, uint32_t old_replica_id) {
    uint64_t until_ms = posix_mono_ms() + TRANSFER_WAIT_MS;
    while (posix_mono_ms() < until_ms) {
        groups_free(&v->groups);
        cluster_request_reports(v->cluster);
        groups_of(v->cluster, &v->groups);
        const struct group *g = groups_find(&v->groups, group_id);
        if (g && g->leader && g->leader->replica_id != old_replica_id) {
            printf("%s leads group %" PRIu64 "\n", v->cluster->reports[g->leader_node]->node,
                   group_id);
            return 0;
        }
        posix_sleep_ms(20);
    }
    fprintf(stderr,
            "tercet transfer: group %" PRIu64 " has no new leader after %d s. The other replicas "
            "may be lagging; check `tercet partitions`\n",
            group_id, TRANSFER_WAIT_MS / 1000);
    return 1;
}

static int transfer_leadership(struct view *v, uint64_t group_id, const char *node) {
    const struct group *g = find_group_with_leader(v, group_id);
    const Tercet__Pb__Member *to = g && node ? find_member(g, node) : NULL;
    if (g == NULL || (node && to == NULL))
        return 2;
    uint32_t old_replica_id = g->leader->replica_id;
    if (to && to->replica_id == old_replica_id) {
        printf("%s leads group %" PRIu64 " already\n", node, group_id);
        return 0;
    }
    if (to && to->role == TERCET__PB__MEMBER_ROLE__MEMBER_LOG) {
        fprintf(stderr,
                "tercet transfer: %s has a log replica of group %" PRIu64
                ", and a log replica never leads\n",
                node, group_id);
        return 2;
    }
    tc_err err = request_transfer(v, g, to ? to->replica_id : 0);
    if (err != TC_OK) {
        fprintf(stderr, "tercet transfer: the request to the leader failed: %s\n",
                tc_err_text(err));
        return 1;
    }
    return wait_for_leader(v, group_id, old_replica_id);
}

static int run_transfer(const struct command_call *call) {
    uint64_t group_id = command_parse_id(call->args[0]);
    if (group_id == 0)
        return command_usage_error(call, "'%s' is not a group id", call->args[0]);
    struct view v = {.cluster = call->cluster};
    cluster_request_reports(v.cluster);
    groups_of(v.cluster, &v.groups);
    int code = transfer_leadership(&v, group_id, call->arg_count == 2 ? call->args[1] : NULL);
    groups_free(&v.groups);
    return code;
}

static const struct command_option move_option_table[] = {
    {"--cancel", .flag = &options.cancel, .help = "Cancel the group's move, if it has not begun."},
    {0},
};

const struct command move_command = {
    .name = "move",
    .summary = "Move a group's replica from one storage node to another.",
    .usage = "move GROUP FROM TO [options]\n"
             "move GROUP --cancel [options]\n"
             "move [options]",
    .description = "Request that the group's replica on node FROM be moved to node TO. The request "
                   "is stored in the system tables, and autoadmin carries it out: the new replica "
                   "joins as a log replica and copies the data, and the old replica is removed. "
                   "`tercet heal --watch` shows the progress.\n"
                   "\n"
                   "Without arguments, list the pending moves.\n"
                   "\n"
                   "Example: tercet move 104 storage-b storage-b2",
    .exit_status = "  0\tSuccess.\n"
                   "  1\tThe request could not be stored, or there is no move to cancel.",
    .options = move_option_table,
    .args_max = 3,
    .access = COMMAND_CHANGES_CLUSTER,
    .run = run_move,
};

const struct command transfer_command = {
    .name = "transfer",
    .summary = "Transfer a group's leadership to another of its replicas.",
    .usage = "transfer GROUP [NODE] [options]",
    .description = "Transfer the group's leadership to the replica on NODE, or to the most "
                   "up-to-date replica. Requests are delayed by a few milliseconds at most. "
                   "Autoadmin rebalances the leaders again when it has no other work.\n"
                   "\n"
                   "Example: tercet transfer 104 storage-c",
    .exit_status = "  0\tThe leadership was transferred, or NODE was already the leader.\n"
                   "  1\tThe transfer failed.",
    .args_min = 1,
    .args_max = 2,
    .access = COMMAND_CHANGES_CLUSTER,
    .run = run_transfer,
};
