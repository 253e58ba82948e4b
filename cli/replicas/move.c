/* `tercet move` and `tercet transfer`: one replica elsewhere, one leadership elsewhere. */
#include "cli/commands.h"
#include "admin/groups.h"
#include "cli/common/json.h"
#include "cli/local/process.h"
#include "proto/bytes.h"
#include "admin/records.h"
#include "rpc/unary.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    TRANSFER_WAIT_MS = 5000,
};

static const char move_usage[] =
    "usage: tercet move GROUP FROM TO [options]   put FROM's replica of the group on the node TO\n"
    "       tercet move GROUP --cancel [options]  take the order back, if it has not begun\n"
    "       tercet move [options]                 the orders that wait\n"
    "\n"
    "The order is a record that autoadmin carries out: the new replica joins as a log replica, "
    "takes a\n"
    "copy of the data, and FROM's goes. `tercet heal --watch` shows how far it is.\n"
    "Example: tercet move 104 storage-b storage-b2\n";

static const char transfer_usage[] =
    "usage: tercet transfer GROUP [NODE] [options]   hand the group's leadership over\n"
    "\n"
    "To the replica on NODE, or to the one that is furthest; clients notice at most some ms. "
    "autoadmin\n"
    "spreads leaders evenly again when nothing else is to be done.\n"
    "Example: tercet transfer 104 storage-c\n";

struct view {
    struct cluster cluster;
    struct groups groups;
    struct records records;
};

static const struct group *find_led(const struct view *v, uint64_t group_id) {
    const struct group *g = groups_find(&v->groups, group_id);
    if (g && g->leader)
        return g;
    fprintf(stderr,
            g ? "tercet: group %" PRIu64 " has no leader now\n"
              : "tercet: no group %" PRIu64 "; `tercet partitions` lists them\n",
            group_id);
    if (g)
        group_report_down(&v->cluster, &v->groups, group_id);
    return NULL;
}

static const Tercet__Pb__Member *find_member(const struct group *g, const char *node) {
    const Tercet__Pb__Member *m = group_member_on(g, node);
    if (m == NULL) {
        fprintf(stderr, "tercet: %s has no replica of group %" PRIu64 "; these have:", node,
                g->group_id);
        for (size_t i = 0; i < g->members->n_members; i++)
            fprintf(stderr, " %s", g->members->members[i]->node);
        fprintf(stderr, "\n");
    }
    return m;
}

/* Why the replica cannot stand there; NULL: it can. */
static const char *refusal(const struct view *v, const struct group *g,
                           const Tercet__Pb__Member *from, const char *to) {
    size_t at = groups_node(&v->cluster, to);
    if (at == SIZE_MAX)
        return "no storage node of that name answers; `tercet nodes` lists them";
    if (group_member_on(g, to))
        return "it has a replica of this group already";
    if (records_draining(&v->records, to))
        return "it is being drained; `tercet drain NODE --cancel` takes that back";
    for (size_t i = 0; i < g->members->n_members; i++)
        if (g->members->members[i] != from &&
            strcmp(g->members->members[i]->zone, v->cluster.reports[at]->zone) == 0)
            return "another replica of this group stands in its zone, and no two may share one";
    return NULL;
}

static int order(struct view *v, uint64_t group_id, const char *from, const char *to) {
    const struct group *g = find_led(v, group_id);
    const Tercet__Pb__Member *m = g ? find_member(g, from) : NULL;
    if (m == NULL)
        return 2;
    const char *why = refusal(v, g, m, to);
    if (why) {
        fprintf(stderr, "tercet move: not to %s: %s\n", to, why);
        return 2;
    }
    tc_err err = records_order(&v->records, group_id, from, to);
    if (err != TC_OK) {
        fprintf(stderr, "tercet move: the order could not be written: %s; try again\n",
                tc_err_text(err));
        return 1;
    }
    printf("ordered: group %" PRIu64
           " (%s) from %s to %s; `tercet heal --watch` shows how far it is\n",
           group_id, records_table_name(&v->records, g->table_id), from, to);
    return 0;
}

static int cancel(struct view *v, uint64_t group_id) {
    tc_err err = records_order(&v->records, group_id, NULL, NULL);
    if (err == TC_OK)
        printf("the order for group %" PRIu64 " is taken back\n", group_id);
    else
        fprintf(stderr, "tercet move: group %" PRIu64 ": %s\n", group_id,
                err == TC_ENOTFOUND ? "no order waits; it is done, or was never given"
                                    : tc_err_text(err));
    return err == TC_OK ? 0 : 1;
}

static int list(const struct view *v) {
    printf(v->cluster.json ? "[" : "%6s %-14s %-14s\n", "GROUP", "FROM", "TO");
    bool first = true;
    for (size_t i = 0; i < v->records.orders.count; i++) {
        struct tc_slice data = v->records.orders.at[i].data;
        Tercet__Pb__MoveOrder *o = tercet__pb__move_order__unpack(NULL, data.len, data.data);
        if (o == NULL)
            continue;
        if (v->cluster.json) {
            printf("%s\n {\"gid\":%" PRIu64 ",\"from\":", first ? "" : ",", o->group_id);
            json_text(o->from);
            printf(",\"to\":");
            json_text(o->to);
            printf("}");
        } else
            printf("%6" PRIu64 " %-14s %-14s\n", o->group_id, o->from, o->to);
        first = false;
        tercet__pb__move_order__free_unpacked(o, NULL);
    }
    printf(v->cluster.json ? "\n]\n" : "");
    return 0;
}

/* False: the problem was told. */
static bool view_cluster(struct view *v) {
    cluster_ask(&v->cluster);
    groups_of(&v->cluster, &v->groups);
    tc_err err = records_open(&v->records, &v->cluster, &v->groups);
    if (err != TC_OK) {
        fprintf(stderr, "tercet: the system tables do not answer: %s\n", tc_err_text(err));
        group_report_down(&v->cluster, &v->groups, SYSTEM_GID);
    }
    return err == TC_OK;
}

static void close_view(struct view *v) {
    records_close(&v->records);
    groups_free(&v->groups);
    cluster_close(&v->cluster);
}

int ctl_move(int argc, char **argv) {
    struct view v = {0};
    if (ctl_help_asked(argc, argv)) {
        printf("%s%s", move_usage, cluster_help);
        return 0;
    }
    bool taken_back = ctl_flag(&argc, argv, "--cancel");
    if (!cluster_open_to_change(&v.cluster, &argc, argv))
        return 1;
    uint64_t group_id = argc > 0 ? ctl_group_id(argv[0]) : 0;
    int code = 1;
    if (argc > 0 && (group_id == 0 || argc != (taken_back ? 1 : 3))) {
        fprintf(stderr, "%s%s", move_usage, cluster_help);
        code = 2;
    } else if (view_cluster(&v)) {
        code = argc == 0    ? list(&v)
               : taken_back ? cancel(&v, group_id)
                            : order(&v, group_id, argv[1], argv[2]);
    }
    close_view(&v);
    return code;
}

/* ---- transfer */

static tc_err ask_leader(const struct view *v, const struct group *g, uint32_t replica_id) {
    Tercet__Pb__TransferRequest request = TERCET__PB__TRANSFER_REQUEST__INIT;
    request.group_id = g->group_id;
    request.replica_id = replica_id;
    struct tc_buf payload = {0}, answer = {0};
    proto_append(&payload, &request.base);
    tc_err err = rpc_unary_wait(v->cluster.rpc, v->cluster.storage[g->leader_node],
                                "/tercet.Storage/Transfer", tc_buf_slice(&payload),
                                CLUSTER_DEADLINE_MS, &answer);
    tc_buf_deinit(&payload);
    tc_buf_deinit(&answer);
    return err;
}

/* Until somebody else says that it leads. */
static int wait_for_leader(struct view *v, uint64_t group_id, uint32_t old_replica_id) {
    uint64_t until_ms = process_now_ms() + TRANSFER_WAIT_MS;
    while (process_now_ms() < until_ms) {
        groups_free(&v->groups);
        cluster_ask(&v->cluster);
        groups_of(&v->cluster, &v->groups);
        const struct group *g = groups_find(&v->groups, group_id);
        if (g && g->leader && g->leader->replica_id != old_replica_id) {
            printf("%s leads group %" PRIu64 "\n", v->cluster.reports[g->leader_node]->node,
                   group_id);
            return 0;
        }
        process_sleep_ms(20);
    }
    fprintf(stderr,
            "tercet transfer: nobody else leads group %" PRIu64 " after %d s: the others may lag; "
            "`tercet partitions` shows them\n",
            group_id, TRANSFER_WAIT_MS / 1000);
    return 1;
}

static int transfer(struct view *v, uint64_t group_id, const char *node) {
    const struct group *g = find_led(v, group_id);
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
                "tercet transfer: %s has a log replica of group %" PRIu64 ", which never leads\n",
                node, group_id);
        return 2;
    }
    tc_err err = ask_leader(v, g, to ? to->replica_id : 0);
    if (err != TC_OK) {
        fprintf(stderr, "tercet transfer: its leader says: %s\n", tc_err_text(err));
        return 1;
    }
    return wait_for_leader(v, group_id, old_replica_id);
}

int ctl_transfer(int argc, char **argv) {
    struct view v = {0};
    if (ctl_help_asked(argc, argv)) {
        printf("%s%s", transfer_usage, cluster_help);
        return 0;
    }
    if (!cluster_open_to_change(&v.cluster, &argc, argv))
        return 1;
    uint64_t group_id = argc > 0 ? ctl_group_id(argv[0]) : 0;
    int code = 2;
    if (group_id == 0 || argc > 2)
        fprintf(stderr, "%s%s", transfer_usage, cluster_help);
    else {
        cluster_ask(&v.cluster);
        groups_of(&v.cluster, &v.groups);
        code = transfer(&v, group_id, argc == 2 ? argv[1] : NULL);
    }
    groups_free(&v.groups);
    cluster_close(&v.cluster);
    return code;
}
