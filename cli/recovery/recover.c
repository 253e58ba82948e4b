/* `tercet recover`: options and output. lib/recovery plans and performs the recovery. */
#include "cli/commands.h"
#include "cli/common/connect.h"
#include "cli/common/root_key.h"
#include "emit/emit.h"
#include "engine/system/system.h"
#include "print_message.h"
#include "recover_into.h"
#include "recovery/recover_apply.h"
#include "recovery/recover_plan.h"
#include "recovery/reporter.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
    TIME_BYTES = 40,
    PLAN_ID_BYTES = 20,
};

static struct {
    struct command_list lost, groups;
    const char *apply, *accept_rollback;
    bool without_archive, skip_ids, refill;
    struct recover_into_options into;
} options;

struct job {
    struct recovery recovery;
    uint64_t *gone; /* groups that no node has */
    size_t gone_count;
    bool json;
};

static void print_message(void *user, bool is_error, const char *text) {
    (void)user;
    print_recovery_message("recover", is_error, text);
}

static const struct recovery_reporter reporter = {.message = print_message};

/* ---- printing the plan */

static const char *time_text(uint64_t wall_ms, char text[TIME_BYTES]) {
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm tm;
    if (wall_ms == 0 || gmtime_r(&seconds, &tm) == NULL)
        return "unknown";
    strftime(text, TIME_BYTES, "%Y-%m-%d %H:%M:%S UTC", &tm);
    return text;
}

static const char *plan_id_text(const struct recover_plan *p, char text[PLAN_ID_BYTES]) {
    snprintf(text, PLAN_ID_BYTES, "%08" PRIx64, p->id);
    return text;
}

static const char *table_of(const struct recover_group *g) {
    return g->group->group_id == SYSTEM_GID ? "system"
           : g->reply && g->reply->table[0] ? g->reply->table
                                            : "?";
}

static uint64_t from_archive(const struct recover_group *g) {
    const Tercet__Pb__RecoverReply *r = g->reply;
    return r->archive_ahead && r->archived > r->commit ? r->archived - r->commit : 0;
}

static void print_groups(const struct recovery *r) {
    char text[TIME_BYTES];
    printf("%6s %-20s %-14s %10s %12s  %s\n", "GROUP", "TABLE", "RECOVER FROM", "ENTRY",
           "FROM ARCHIVE", "COMPLETE UNTIL");
    for (size_t i = 0; i < r->plan.count; i++) {
        const struct recover_group *g = &r->plan.at[i];
        printf("%6" PRIu64 " %-20s ", g->group->group_id, table_of(g));
        if (g->reply == NULL) {
            printf("%s\n", g->why_not);
            continue;
        }
        printf("%-14s %10" PRIu64 " %12" PRIu64 "  %s", r->cluster->reports[g->node]->node,
               g->reply->last, from_archive(g), time_text(g->reply->complete_ms, text));
        for (size_t k = 0; k < g->absent_count; k++)
            printf("; without %s, which has no replica", g->absent[k]);
        printf("%s%s\n", g->why_not[0] ? "; " : "", g->why_not);
    }
}

static uint64_t oldest_ms(const struct recover_plan *p) {
    uint64_t oldest = UINT64_MAX;
    for (size_t i = 0; i < p->count; i++)
        if (p->at[i].reply && p->at[i].reply->complete_ms < oldest)
            oldest = p->at[i].reply->complete_ms;
    return oldest == UINT64_MAX ? 0 : oldest;
}

static bool has_recoverable_group(const struct recover_plan *p) {
    for (size_t i = 0; i < p->count; i++)
        if (p->at[i].why_not[0] == 0)
            return true;
    return false;
}

static void print_gone(const struct job *j) {
    if (j->gone_count == 0)
        return;
    printf("%zu groups are in the catalog, but no responding storage node has a replica of them. "
           "Their nodes may only be unreachable. If all replicas are lost, stop one node and "
           "restore the groups from the archive:\n\n"
           "    tercet recover --into NODE",
           j->gone_count);
    for (size_t i = 0; i < j->gone_count; i++)
        printf(" --group %" PRIu64, j->gone[i]);
    printf("\n\n");
}

static void print_text(const struct job *j) {
    char text[TIME_BYTES];
    print_gone(j);
    if (j->recovery.plan.count == 0 && j->gone_count > 0)
        return;
    if (j->recovery.plan.count == 0) {
        printf("All %zu groups have a quorum: there is nothing to recover\n",
               j->recovery.groups.count);
        return;
    }
    printf("%zu of %zu groups have lost their quorum\n", j->recovery.plan.count,
           j->recovery.groups.count);
    print_groups(&j->recovery);
    uint64_t oldest = oldest_ms(&j->recovery.plan);
    printf("\n"
           "Writes that were acknowledged up to COMPLETE UNTIL are preserved. Later writes may be "
           "lost");
    if (oldest)
        printf(": in the worst case, all writes after %s.\n", time_text(oldest, text));
    else
        printf(". Where that time is unknown, any write may be lost.\n");
    if (j->recovery.options.without_archive)
        printf("Any global table that is affected will be unavailable here until another region "
               "has filled it again.\n");
    printf("Nothing was changed. ");
    if (!recover_plan_possible(&j->recovery.plan)) {
        printf("The plan cannot be applied in full, for the reasons given above.\n");
        if (!has_recoverable_group(&j->recovery.plan))
            return;
        printf("To recover the other groups, run:");
    } else {
        printf("To continue permanently without the lost replicas, run:");
    }
    printf("\n\n    tercet recover");
    for (size_t i = 0; i < j->recovery.options.lost_count; i++)
        printf(" --lost %s", j->recovery.options.lost[i]);
    printf("%s --apply %08" PRIx64 "\n\n",
           j->recovery.options.without_archive ? " --without-archive" : "", j->recovery.plan.id);
    if (j->recovery.options.lost_count > 0)
        printf("Never start a node on one of the lost disks again.\n");
}

static void print_json(const struct job *j) {
    char id[PLAN_ID_BYTES];
    emit_object(NULL);
    emit_text("plan", plan_id_text(&j->recovery.plan, id));
    emit_bool("possible", recover_plan_possible(&j->recovery.plan));
    emit_array("groups");
    for (size_t i = 0; i < j->recovery.plan.count; i++) {
        const struct recover_group *g = &j->recovery.plan.at[i];
        emit_object(NULL);
        emit_uint("gid", g->group->group_id);
        emit_text("table", table_of(g));
        emit_text("why_not", g->why_not);
        emit_array("absent");
        for (size_t k = 0; k < g->absent_count; k++)
            emit_text(NULL, g->absent[k]);
        emit_end();
        if (g->reply) {
            emit_text("node", j->recovery.cluster->reports[g->node]->node);
            emit_uint("last", g->reply->last);
            emit_uint("commit", g->reply->commit);
            emit_uint("archived", g->reply->archived);
            emit_uint("from_archive", from_archive(g));
            emit_uint("complete_ms", g->reply->complete_ms);
        }
        emit_end();
    }
    emit_end();
    emit_uint_array("gone", j->gone, j->gone_count);
    emit_end();
}

/* ---- applying it */

static void print_children(const struct recovery *r) {
    if (connect_options.json)
        return;
    printf("A split or merge in the recovered logs has created these groups:\n");
    print_groups(r);
}

/* The system tables can be read only now. Returns false if they name a group that no node has. */
static bool check_gone(struct job *j) {
    struct groups now = {0};
    if (cluster_request_reports(j->recovery.cluster) == 0) {
        fprintf(stderr,
                "tercet recover: no storage node responds any more; run this command again\n");
        return false;
    }
    groups_of(j->recovery.cluster, &now);
    free(j->gone);
    j->gone_count = recover_find_missing(j->recovery.cluster, &now, &j->gone);
    groups_free(&now);
    if (j->gone_count > 0 && j->json)
        fprintf(stderr, "tercet recover: %zu groups have no replica; `tercet recover` lists them\n",
                j->gone_count);
    else
        print_gone(j);
    return j->gone_count == 0;
}

static int apply_plan(struct job *j) {
    char id[PLAN_ID_BYTES];
    bool is_complete = false;
    if (strcmp(plan_id_text(&j->recovery.plan, id), options.apply) != 0) {
        fprintf(stderr,
                "tercet recover: %s is not the current plan. Review the plan above, and apply it "
                "by its id\n",
                options.apply);
        return 1;
    }
    if (!recover_apply(&j->recovery, &is_complete) || !check_gone(j) || !is_complete)
        return 1;
    if (!j->json)
        printf("All groups were recovered, with one replica each. %s`tercet heal --watch` shows "
               "the replicas being rebuilt\n",
               j->recovery.options.lost_count > 0 ? "Start the lost nodes with empty disks; " : "");
    return 0;
}

static void print_next_id(uint64_t next_id) {
    printf("Table and group ids continue at %" PRIu64 "\n", next_id);
}

static int skip_ids(struct job *j) {
    uint64_t next_id = recover_skip_ids(j->recovery.cluster, &j->recovery.groups, &reporter);
    if (next_id == 0)
        return 1;
    if (j->json) {
        emit_object(NULL);
        emit_uint("next_id", next_id);
        emit_end();
    } else {
        print_next_id(next_id);
    }
    return 0;
}

static bool refill_all(struct job *j, size_t *ret_count) {
    return recover_refill(j->recovery.cluster, &j->recovery.groups, /* plan= */ NULL, &reporter,
                          ret_count);
}

static int refill(struct job *j) {
    size_t count = 0;
    if (!refill_all(j, &count))
        return 1;
    if (j->json) {
        emit_object(NULL);
        emit_uint("global_tables", count);
        emit_end();
    } else {
        printf("Global tables that will be filled again: %zu\n", count);
    }
    return 0;
}

/* The cluster allocates ids as soon as the system group has a leader, for example in splits. */
static int update_catalog_after_rollback(struct job *j, size_t fenced) {
    bool responds = cluster_request_reports(j->recovery.cluster) > 0;
    groups_of(j->recovery.cluster, &j->recovery.groups);
    const struct group *system = groups_find(&j->recovery.groups, SYSTEM_GID);
    bool skips = fenced > 0 && system &&
                 recover_has_quorum(j->recovery.cluster, SYSTEM_GID, system->members);
    uint64_t next_id =
        skips ? recover_skip_ids(j->recovery.cluster, &j->recovery.groups, &reporter) : 0;
    /* A rollback starts no new generation, so a global table's groups cannot detect their loss. */
    bool is_marked = !skips || refill_all(j, /* ret_count= */ NULL);
    if (!responds)
        recovery_error(&reporter,
                       "no storage node responds any more; run `tercet recover "
                       "--skip-ids` and `tercet recover --refill` when the nodes are back");
    if (j->json) {
        emit_object(NULL);
        emit_uint("accepted", fenced);
        if (next_id != 0)
            emit_uint("next_id", next_id);
        emit_end();
    } else if (next_id != 0) {
        print_next_id(next_id);
    } else if (fenced > 0 && !skips) {
        printf("No ids were skipped, because the system group has no quorum yet: continue with "
               "docs/runbooks/rolled-back.md\n");
    }
    return responds && is_marked && (!skips || next_id != 0) ? 0 : 1;
}

static int accept_rollback(struct job *j, const char *name) {
    size_t node = groups_node(j->recovery.cluster, name), fenced = 0;
    if (node == SIZE_MAX) {
        recovery_error(&reporter, "no storage node named %s responds; `tercet nodes` lists them",
                       name);
        return 1;
    }
    tc_err err = recover_accept_rollback(j->recovery.cluster, node, &fenced);
    if (err != TC_OK) {
        recovery_error(&reporter, "failed to unfence the replicas on %s: %s", name,
                       tc_err_text(err));
        return 1;
    }
    if (!j->json)
        printf("%s had %zu fenced replicas; all of its replicas vote now\n", name, fenced);
    return update_catalog_after_rollback(j, fenced);
}

static int plan_and_apply(struct job *j) {
    if (cluster_request_reports(j->recovery.cluster) == 0) {
        fprintf(stderr, "tercet recover: no storage node responds; start the nodes whose disks "
                        "have survived\n");
        return 1;
    }
    if (options.accept_rollback)
        return accept_rollback(j, options.accept_rollback);
    groups_of(j->recovery.cluster, &j->recovery.groups);
    if (options.skip_ids)
        return skip_ids(j);
    if (options.refill)
        return refill(j);
    j->gone_count = recover_find_missing(j->recovery.cluster, &j->recovery.groups, &j->gone);
    if (!recover_plan_make(j->recovery.cluster, &j->recovery.groups, &j->recovery.options,
                           &j->recovery.plan))
        return 2;
    bool as_planned = options.apply && strtoull(options.apply, NULL, 16) == j->recovery.plan.id;
    if (j->json)
        print_json(j);
    else if (!as_planned || j->recovery.plan.count == 0)
        print_text(j);
    if (j->recovery.plan.count == 0)
        return j->gone_count ? 1 : 0;
    return options.apply ? apply_plan(j) : 1;
}

static int recover_quorums(const struct command_call *call) {
    struct job j = {.recovery = {.cluster = call->cluster,
                                 .options = {.lost = options.lost.items,
                                             .lost_count = options.lost.count,
                                             .without_archive = options.without_archive,
                                             .reporter = &reporter},
                                 .on_children = print_children},
                    .json = call->json};
    int code = plan_and_apply(&j);
    free(j.gone);
    recover_plan_free(&j.recovery.plan);
    groups_free(&j.recovery.groups);
    return code;
}

static int recover_from_archive(const struct command_call *call) {
    struct recover_into_options *o = &options.into;
    o->data = connect_options.data;
    for (; o->group_id_count < options.groups.count; o->group_id_count++) {
        const char *text = options.groups.items[o->group_id_count];
        o->group_ids[o->group_id_count] = command_parse_id(text);
        if (o->group_ids[o->group_id_count] == 0)
            return command_usage_error(call, "--group takes a group id, not '%s'", text);
    }
    return recover_into(o, &reporter);
}

static int run_recover(const struct command_call *call) {
    if (!command_check_form(call, options.into.node ? COMMAND_SECOND_FORM : COMMAND_FIRST_FORM))
        return COMMAND_EXIT_USAGE;
    if (options.into.node)
        return recover_from_archive(call);
    bool plans = options.apply != NULL || options.lost.count > 0;
    if (plans + (options.accept_rollback != NULL) + options.skip_ids + options.refill > 1)
        return command_usage_error(call, "--accept-rollback, --skip-ids and --refill cannot be "
                                         "combined with each other, or with --lost or --apply");
    return connect_and_run(call, COMMAND_CHANGES_CLUSTER, recover_quorums);
}

static const struct command_option recover_options[] = {
    {"--lost", .value = "NODE|DISK", .list = &options.lost, .max = COMMAND_LIST_MAX,
     .help = "Declare a disk lost, by the name of its node or by its id. May be repeated."},
    {"--apply", .value = "PLAN", .text = &options.apply,
     .help = "Apply the plan with this id. Writes that only the lost replicas had cannot "
             "be recovered, and the lost disks must never be used again."},
    {"--without-archive", .flag = &options.without_archive,
     .help = "Do not wait for an unreachable archiver, and do not use the archive's log entries."},
    {"--accept-rollback", .value = "NODE", .text = &options.accept_rollback,
     .help = "Let the replicas on NODE that were fenced because their data was rolled back vote "
             "again with that data. Acknowledged writes that these replicas lack may be lost: read "
             "docs/runbooks/rolled-back.md first."},
    {"--skip-ids", .flag = &options.skip_ids,
     .help =
         "Skip ahead when assigning table and group ids, so that an id is not reused if the write "
         "that allocated it was lost. --apply does this "
         "automatically, and so does --accept-rollback when it gives the system group a quorum."},
    {"--refill", .flag = &options.refill,
     .help = "Make the other regions fill this region's replicas of all global tables again. The "
             "replicas are unavailable meanwhile. --without-archive and --accept-rollback do this "
             "automatically."},
    {"--into", .value = "NODE", .text = &options.into.node, .form = COMMAND_SECOND_FORM,
     .help = "Restore groups from the archive into this stopped storage node."},
    {"--group", .value = "GROUP", .list = &options.groups, .max = COMMAND_LIST_MAX,
     .form = COMMAND_SECOND_FORM,
     .help = "With --into: restore only this group, and keep the node's existing data. NODE must "
             "be stopped, but the other nodes may keep running. May be repeated."},
    {"--archive", .value = "URL", .text = &options.into.archive, .form = COMMAND_SECOND_FORM,
     .help = "With --into: the archive to restore from."},
    {"--root-key", .value = "URLS", .text = &options.into.root_key, .form = COMMAND_SECOND_FORM,
     .help =
         "With --into: root keys, as in the daemons' --root-key. Default: $" CLI_ROOT_KEY_VARIABLE
         ", or the keys of the local cluster or of this machine."},
    {"--directory", .alias = "--folder", .value = "DIR", .text = &options.into.directory,
     .form = COMMAND_SECOND_FORM, .help = "With --into: the node's data directory."},
    {"--zone", .value = "ZONE", .text = &options.into.zone, .form = COMMAND_SECOND_FORM,
     .help = "With --into: the node's zone."},
    {"--address", .value = "HOST:PORT", .text = &options.into.address, .form = COMMAND_SECOND_FORM,
     .help = "With --into: the node's RPC address."},
    {0},
};

const struct command recover_command = {
    .name = "recover",
    .summary = "Recover groups that have permanently lost a majority of their disks.",
    .usage = "recover [--lost NODE|DISK]... [--without-archive] [--apply PLAN] [options]\n"
             "recover --accept-rollback NODE [options]\n"
             "recover --skip-ids [options]\n"
             "recover --refill [options]\n"
             "recover --into NODE [--group GROUP]... [--data DIR]\n"
             "recover --into NODE --archive URL --directory DIR --zone ZONE --address HOST:PORT",
    .description =
        "Recover groups that have permanently lost two of their three disks. Without "
        "--apply, the command changes nothing: it prints a plan that shows what is left "
        "of each group, and the time up to which its data is complete. If the disks may come "
        "back, start their nodes instead. See docs/runbooks/lost-quorum.md.\n\n"
        "With --into, restore groups from the archive into the empty data directory of "
        "one storage node. Each group is restored up to its own last archived write. Stop all "
        "storage nodes first, or they may bootstrap a new cluster. Add --group if only "
        "some groups have no replica left. If all disks are lost, prefer `tercet "
        "restore`, which restores all groups to the same point in time.",
    .exit_status = "  0\tEvery group has a quorum, or the requested recovery succeeded.\n"
                   "  1\tSome groups have no quorum, or the recovery failed.",
    .options = recover_options,
    .access = COMMAND_CONNECTS_ITSELF,
    .run = run_recover,
};
