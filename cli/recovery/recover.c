/* `tercet recover`: options and output. lib/restore/recovery plans and performs the recovery. */
#include "base/minmax.h"
#include "cli/commands.h"
#include "cli/common/connect.h"
#include "cli/common/root_key.h"
#include "cluster/emit/emit.h"
#include "engine/system/system.h"
#include "env/posix/millis.h"
#include "print_message.h"
#include "recover_into.h"
#include "recover_print.h"
#include "recover_transactions.h"
#include "restore/recovery/recover_apply.h"
#include "restore/recovery/recover_plan.h"
#include "restore/recovery/reporter.h"
#include "restore/recovery/restore_time.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct {
    struct command_list lost, groups;
    const char *apply, *accept_rollback, *transactions;
    uint64_t transactions_ms;
    bool without_archive, skip_ids, refill, accept_transactions;
    struct recover_into_options into;
} options;

static void print_message(void *user, bool is_error, const char *text) {
    (void)user;
    print_recovery_message("recover", is_error, text);
}

static const struct recovery_reporter reporter = {.message = print_message};

/* ---- applying it */

enum {
    CATALOG_PATIENCE_MS = 30000,
    CATALOG_PAUSE_MS = 200,
};

static void print_children(const struct recovery *r) {
    if (connect_options.json)
        return;
    printf("A split or merge in the recovered logs has created these groups:\n");
    recover_print_groups(r);
}

static bool refresh_gone(struct recover_job *j, struct tc_buf *damaged) {
    struct groups now = {0};
    if (cluster_request_reports(j->recovery.cluster) == 0)
        return false;
    groups_of(j->recovery.cluster, &now);
    free(j->gone);
    const bool is_known =
        recover_find_missing(j->recovery.cluster, &now, &j->gone, &j->gone_count, damaged);
    groups_free(&now);
    return is_known;
}

/* Replaces the reports that j->recovery.groups points into. */
static bool wait_for_catalog(struct recover_job *j) {
    const uint64_t until_ms = posix_mono_ms() + CATALOG_PATIENCE_MS;
    struct tc_buf damaged = {0};
    bool is_known;
    while (!(is_known = refresh_gone(j, &damaged)) && damaged.len == 0 &&
           posix_mono_ms() < until_ms)
        posix_sleep_ms(CATALOG_PAUSE_MS);
    if (damaged.len > 0)
        recovery_error(&reporter,
                       "cannot check all groups and transactions: see "
                       "%s#if-a-table-record-is-damaged. The records of "
                       "these tables are damaged: %.*s",
                       connect_page("docs/runbooks/lost-quorum.md").text,
                       TC_SLICE_ARGS(tc_buf_slice(&damaged)));
    else if (!is_known)
        recovery_error(&reporter, "cannot check for groups that have lost all replicas, because "
                                  "the catalog cannot be read; run this command again");
    tc_buf_deinit(&damaged);
    return is_known;
}

/* Returns true if the catalog can be read, and some node has each group that it names. */
static bool check_gone(struct recover_job *j) {
    if (!wait_for_catalog(j))
        return false;
    if (j->gone_count > 0 && j->json)
        fprintf(stderr, "tercet recover: %zu groups have no replica; `tercet recover` lists them\n",
                j->gone_count);
    else
        recover_print_gone(j);
    return j->gone_count == 0;
}

static bool prepare_check(const struct recover_job *j, struct recover_transactions_options *ret) {
    *ret = (struct recover_transactions_options){.apply = options.apply,
                                                 .archive = options.into.archive,
                                                 .root_key = options.into.root_key,
                                                 .directory = options.into.directory,
                                                 .json = j->json};
    return recover_pending_read(j->recovery.cluster, &reporter, &ret->pending);
}

static int check_from_given_time(const struct recover_job *j) {
    struct recover_transactions_options o;
    if (!prepare_check(j, &o))
        return 1;
    o.since_ms = options.transactions_ms;
    return recover_transactions(j->recovery.cluster, &o, &reporter) == RECOVER_CHECK_PASSED ? 0 : 1;
}

static int check_after_recovery(const struct recover_job *j, uint64_t complete_ms) {
    struct recover_transactions_options o;
    if (!prepare_check(j, &o)) {
        recover_transactions_remind(complete_ms);
        return 1;
    }
    o.since_ms = o.pending.version ? min_u64(o.pending.since_ms, complete_ms) : complete_ms;
    o.apply = NULL; /* the plan that was applied did not show an undo */
    o.follows_recovery = true;
    return recover_transactions(j->recovery.cluster, &o, &reporter) == RECOVER_CHECK_PASSED ? 0 : 1;
}

/* Every group has a quorum, so the next plan is the undo that a pending check finds. */
static int check_if_pending(const struct recover_job *j) {
    struct recover_transactions_options o;
    const bool is_read = prepare_check(j, &o), is_done = is_read && o.pending.version == 0;
    enum recover_check result = RECOVER_CHECK_NO_RESULT;
    o.since_ms = o.pending.since_ms;
    if (is_read && !is_done)
        result = recover_transactions(j->recovery.cluster, &o, &reporter);
    if (j->json && result == RECOVER_CHECK_NO_RESULT)
        recover_print_json(j);
    else if (is_done)
        recover_print_text(j);
    return is_done || result == RECOVER_CHECK_PASSED ? 0 : 1;
}

static int accept_transactions(const struct recover_job *j) {
    struct recover_pending pending;
    if (!recover_pending_read(j->recovery.cluster, &reporter, &pending) ||
        !recover_pending_clear(j->recovery.cluster, &reporter, pending))
        return 1;
    if (j->json) {
        emit_object(NULL);
        emit_uint("accepted", pending.version != 0);
        emit_end();
    } else {
        printf("%s\n", pending.version ? "The transaction check has ended, and no item was changed"
                                       : "No transaction check is pending");
    }
    return 0;
}

static int apply_plan(struct recover_job *j) {
    char id[RECOVER_PLAN_ID_BYTES];
    bool is_complete = false;
    if (strcmp(recover_plan_id_text(&j->recovery.plan, id), options.apply) != 0) {
        fprintf(stderr,
                "tercet recover: %s is not the current plan. Review the plan above, and apply it "
                "by its id\n",
                options.apply);
        return 1;
    }
    const uint64_t complete_ms = recover_oldest_ms(&j->recovery.plan);
    const bool can_check = !options.without_archive && recover_has_archive(&j->recovery.plan);
    const bool is_done = recover_apply(&j->recovery, &is_complete) && check_gone(j) && is_complete;
    if (is_done && !j->json)
        printf("All groups were recovered, with one replica each. %s`tercet heal --watch` shows "
               "the replicas being rebuilt\n",
               j->recovery.options.lost_count > 0 ? "Start the lost nodes with empty disks; " : "");
    if (is_done && can_check)
        return check_after_recovery(j, complete_ms);
    recover_transactions_remind(complete_ms);
    return is_done ? 0 : 1;
}

static void print_next_id(uint64_t next_id) {
    printf("Table and group ids continue at %" PRIu64 "\n", next_id);
}

static int skip_ids(struct recover_job *j) {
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

static bool refill_all(struct recover_job *j, size_t *ret_count) {
    return recover_refill(j->recovery.cluster, &j->recovery.groups, /* plan= */ NULL, &reporter,
                          ret_count);
}

static int refill(struct recover_job *j) {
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

static bool has_archive(const struct cluster *c) {
    for (size_t i = 0; i < c->storage_count; i++)
        if (c->reports[i] && c->reports[i]->system_archived != 0)
            return true;
    return false;
}

/* The cluster allocates ids as soon as the system group has a leader, for example in splits. */
static int update_catalog_after_rollback(struct recover_job *j, size_t fenced) {
    bool responds = cluster_request_reports(j->recovery.cluster) > 0;
    groups_of(j->recovery.cluster, &j->recovery.groups);
    const struct group *system = groups_find(&j->recovery.groups, SYSTEM_GID);
    bool skips = fenced > 0 && system &&
                 recover_has_quorum(j->recovery.cluster, SYSTEM_GID, system->members);
    uint64_t next_id =
        skips ? recover_skip_ids(j->recovery.cluster, &j->recovery.groups, &reporter) : 0;
    if (skips)
        recover_report_jobs(j->recovery.cluster, &j->recovery.groups, &reporter);
    /* A rollback starts no new generation, so a global table's groups cannot detect their loss. */
    bool is_marked = !skips || refill_all(j, /* ret_count= */ NULL);
    bool is_recorded = !skips || !has_archive(j->recovery.cluster) ||
                       recover_pending_add(j->recovery.cluster, &reporter, /* since_ms= */ 0);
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
               "%s\n",
               connect_page("docs/runbooks/rolled-back.md").text);
    }
    return responds && is_marked && is_recorded && (!skips || next_id != 0) ? 0 : 1;
}

static int accept_rollback(struct recover_job *j, const char *name) {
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
    if (fenced > 0)
        recover_transactions_remind(/* since_ms= */ 0);
    else
        recovery_note(&reporter,
                      "If an earlier --accept-rollback was interrupted, run `tercet recover` with "
                      "each of --skip-ids, --refill and --transactions TIME");
    return update_catalog_after_rollback(j, fenced);
}

/* An interrupted --apply may have recovered the system group, and not yet skipped its ids. */
static bool finish_earlier_apply(const struct recovery *r) {
    if (options.apply == NULL || groups_find(&r->groups, SYSTEM_GID) == NULL)
        return true;
    const uint64_t next_id = recover_skip_ids(r->cluster, &r->groups, &reporter);
    if (next_id != 0 && !connect_options.json)
        print_next_id(next_id);
    return next_id != 0;
}

static int plan_and_apply(struct recover_job *j) {
    if (cluster_request_reports(j->recovery.cluster) == 0) {
        fprintf(stderr, "tercet recover: no storage node responds; start the nodes whose disks "
                        "have survived\n");
        return 1;
    }
    if (options.transactions)
        return check_from_given_time(j);
    if (options.accept_transactions)
        return accept_transactions(j);
    if (options.accept_rollback)
        return accept_rollback(j, options.accept_rollback);
    groups_of(j->recovery.cluster, &j->recovery.groups);
    if (options.skip_ids)
        return skip_ids(j);
    if (options.refill)
        return refill(j);
    const bool is_listed = recover_find_missing(j->recovery.cluster, &j->recovery.groups, &j->gone,
                                                &j->gone_count, /* damaged= */ NULL);
    if (!recover_plan_make(j->recovery.cluster, &j->recovery.groups, &j->recovery.options,
                           &j->recovery.plan))
        return 2;
    j->may_need_refill =
        options.without_archive &&
        (j->recovery.plan.count == 0 || j->recovery.plan.at[0].group->group_id != SYSTEM_GID);
    if (j->recovery.plan.count == 0) {
        const bool ids_are_safe = finish_earlier_apply(&j->recovery);
        const bool is_known = is_listed || wait_for_catalog(j);
        if (j->gone_count == 0)
            return check_if_pending(j) == 0 && ids_are_safe && is_known ? 0 : 1;
    }
    bool as_planned = options.apply && strtoull(options.apply, NULL, 16) == j->recovery.plan.id;
    if (j->json)
        recover_print_json(j);
    else if (!as_planned || j->recovery.plan.count == 0)
        recover_print_text(j);
    return options.apply && j->recovery.plan.count > 0 ? apply_plan(j) : 1;
}

static int recover_quorums(const struct command_call *call) {
    struct recover_job j = {.recovery = {.cluster = call->cluster,
                                         .options = {.lost = options.lost.items,
                                                     .lost_count = options.lost.count,
                                                     .without_archive = options.without_archive,
                                                     .reporter = &reporter},
                                         .on_children = print_children},
                            .json = call->json};
    int code = plan_and_apply(&j);
    if (j.may_need_refill) {
        fflush(stdout); /* the warning must come last, because a plan can be long */
        recover_refill_remind(&reporter);
    }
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
    if (options.transactions && !restore_time_parse(options.transactions, &options.transactions_ms))
        return command_usage_error(call,
                                   "--transactions takes a time in UTC, like 2026-12-24T14:03:07");
    if (options.transactions && !strchr(options.transactions, '.')) /* include all of that second */
        options.transactions_ms -= options.transactions_ms % 1000;
    if (options.transactions && (options.lost.count > 0 || options.without_archive))
        return command_usage_error(
            call, "--transactions cannot be combined with --lost or --without-archive");
    bool plans =
        options.apply || options.lost.count > 0 || options.transactions || options.into.directory;
    const int actions = (options.accept_rollback != NULL) + options.accept_transactions +
                        options.skip_ids + options.refill;
    if (plans + actions > 1)
        return command_usage_error(
            call,
            "--accept-rollback, --accept-transactions, --skip-ids and --refill cannot be combined "
            "with each other, or with --lost, --transactions, --directory or --apply");
    if (actions > 0 && (options.without_archive || options.into.archive || options.into.root_key))
        recovery_note(&reporter, "--without-archive, --archive and --root-key have no effect, "
                                 "because this action does not read the archive");
    return connect_and_run(call, COMMAND_CHANGES_CLUSTER, recover_quorums);
}

static const struct command_option recover_options[] = {
    {"--lost", .value = "NODE|DISK", .list = &options.lost, .max = COMMAND_LIST_MAX,
     .help = "Declare a disk lost, by the name of its node or by its id. May be repeated."},
    {"--apply", .value = "PLAN", .text = &options.apply,
     .help = "Apply the plan with this id. Writes that only the lost replicas had cannot "
             "be recovered, and the lost disks must never be used again. A plan that lists "
             "transactions undoes them."},
    {"--without-archive", .flag = &options.without_archive,
     .help = "Do not wait for an unreachable archiver, and do not use the archive's log entries."},
    {"--transactions", .value = "TIME", .text = &options.transactions,
     .help = "List the transactions since TIME (UTC, or Unix seconds) that lost writes have left "
             "applied in part. With --apply, undo them and the transactions that build on them."},
    {"--accept-transactions", .flag = &options.accept_transactions,
     .help = "End the transaction check that a recovery has left pending, and keep all items as "
             "they are."},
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
    {"--archive", .value = "URL", .text = &options.into.archive, .form = COMMAND_BOTH_FORMS,
     .help =
         "The archive to restore from, or in which to check transactions. Default: the cluster's."},
    {"--root-key", .value = "URLS", .text = &options.into.root_key, .form = COMMAND_BOTH_FORMS,
     .help = "Root keys, as in the daemons' --root-key. Default: $" CLI_ROOT_KEY_VARIABLE
             ", or the keys of the local cluster or of this machine."},
    {"--directory", .alias = "--folder", .value = "DIR", .text = &options.into.directory,
     .form = COMMAND_BOTH_FORMS,
     .help = "With --into: the node's data directory. For an undo: where to keep scratch "
             "files, instead of /var/tmp."},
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
             "recover --transactions TIME [--apply PLAN] [options]\n"
             "recover --accept-transactions [options]\n"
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
        "If a recovery has left transactions applied in part, the next plan lists them and offers "
        "to undo them.\n\n"
        "With --into, restore groups from the archive into the empty data directory of "
        "one storage node. Each group is restored up to its own last archived write. Stop all "
        "storage nodes first, or they may bootstrap a new cluster. Add --group if only "
        "some groups have no replica left. If all disks are lost, prefer `tercet "
        "restore`, which restores all groups to the same point in time.",
    .exit_status = "  0\tEvery group has a quorum, or the requested recovery succeeded.\n"
                   "  1\tSome groups have no quorum, the recovery failed, or transactions are "
                   "applied in part or could not be checked.",
    .options = recover_options,
    .access = COMMAND_CONNECTS_ITSELF,
    .run = run_recover,
};
