/* `tercet recover`: groups that lost a quorum of their disks for good go on with what is left. */
#include "cli/commands.h"
#include "cli/common/json.h"
#include "cli/local/process.h"
#include "recovery/recover_plan.h"
#include "recover_into.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
    ROUND_MS = 100,
    PATIENCE_MS = 60000, /* without any progress */
    TIME_BYTES = 40,
};

static const char usage[] =
    "usage: tercet recover [--lost NODE|DISK]... [--without-archive] [--apply PLAN] [options]\n"
    "\n"
    "For groups of which two of three disks are gone for good: shows what is left of each and up "
    "to "
    "when\n"
    "nothing is missing, and changes nothing. Where disks may come back, start their nodes "
    "instead.\n"
    "\n"
    "  --lost NODE        the disk that NODE had is lost; DISK: its id, as the plan shows it\n"
    "  --apply PLAN       go on without the lost disks, as the plan with this number says. Writes\n"
    "                     that only they had are lost, and they must never be started again\n"
    "  --without-archive  do not wait for an archiver that does not answer\n"
    "                     and do not use the archive's entries\n"
    "\n"
    "tercet recover --accept-rollback NODE\n"
    "  Let the fenced replicas of NODE vote again with the data that they have. Acknowledged "
    "writes\n"
    "  that they lack may be lost: read docs/runbooks/rolled-back.md first.\n"
    "\n"
    "tercet recover --skip-ids\n"
    "  Skip the table and group ids that lost writes may have used. --apply does this itself,\n"
    "  and so does --accept-rollback when it gives the system group a quorum.\n"
    "\n"
    "tercet recover --into NODE [--data DIR | --archive URL --folder DIR --zone ZONE --address "
    "HOST:PORT]\n"
    "  Bring every group back from the archive into the empty folder of one storage node, each to "
    "the\n"
    "  end of its own archive. No storage node may run, lest the cluster begin anew. When all "
    "disks "
    "are\n"
    "  lost, `tercet restore` does more: all groups come back as they were at one moment.\n"
    "  --group GID        this group alone (may be repeated), beside what the folder holds: for "
    "groups\n"
    "                     without a copy in a cluster that has others; only NODE must not run\n";

struct job {
    struct cluster cluster;
    struct groups groups;
    struct recover_options options;
    struct recover_plan plan;
    const char *apply;
    const char *accept; /* the node of --accept-rollback */
    uint64_t *gone;     /* groups that no node has */
    size_t gone_count;
    bool skip_ids;
};

/* ---- what is told */

static const char *time_text(uint64_t wall_ms, char text[TIME_BYTES]) {
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm tm;
    if (wall_ms == 0 || gmtime_r(&seconds, &tm) == NULL)
        return "not known";
    strftime(text, TIME_BYTES, "%Y-%m-%d %H:%M:%S UTC", &tm);
    return text;
}

static const char *table_of(const struct recover_group *g) {
    return g->group->group_id == 1          ? "system"
           : g->reply && g->reply->table[0] ? g->reply->table
                                            : "?";
}

static uint64_t from_archive(const struct recover_group *g) {
    const Tercet__Pb__RecoverReply *r = g->reply;
    return r->archive_ahead && r->archived > r->commit ? r->archived - r->commit : 0;
}

static void print_groups(const struct job *j) {
    char text[TIME_BYTES];
    printf("%6s %-20s %-14s %10s %12s  %s\n", "GROUP", "TABLE", "GOES ON FROM", "ENTRY",
           "FROM ARCHIVE", "COMPLETE UNTIL");
    for (size_t i = 0; i < j->plan.count; i++) {
        const struct recover_group *g = &j->plan.at[i];
        printf("%6" PRIu64 " %-20s ", g->group->group_id, table_of(g));
        if (g->reply == NULL) {
            printf("%s\n", g->why_not);
            continue;
        }
        printf("%-14s %10" PRIu64 " %12" PRIu64 "  %s%s%s\n", j->cluster.reports[g->node]->node,
               g->reply->last, from_archive(g), time_text(g->reply->complete_ms, text),
               g->why_not[0] ? "; " : "", g->why_not);
    }
}

static uint64_t oldest_ms(const struct recover_plan *p) {
    uint64_t oldest = UINT64_MAX;
    for (size_t i = 0; i < p->count; i++)
        if (p->at[i].reply && p->at[i].reply->complete_ms < oldest)
            oldest = p->at[i].reply->complete_ms;
    return oldest == UINT64_MAX ? 0 : oldest;
}

static void print_gone(const struct job *j) {
    if (j->gone_count == 0)
        return;
    printf("%zu groups are on record, and no storage node that answers has a copy. Their nodes may "
           "only be "
           "silent; if all copies are lost, stop one node and bring them back from the "
           "archive:\n\n    "
           "tercet recover --into NODE",
           j->gone_count);
    for (size_t i = 0; i < j->gone_count; i++)
        printf(" --group %" PRIu64, j->gone[i]);
    printf("\n\n");
}

static void print_text(const struct job *j) {
    char text[TIME_BYTES];
    print_gone(j);
    if (j->plan.count == 0 && j->gone_count > 0)
        return;
    if (j->plan.count == 0) {
        printf("All %zu groups have a quorum: there is nothing to recover\n", j->groups.count);
        return;
    }
    printf("%zu of %zu groups have lost their quorum\n", j->plan.count, j->groups.count);
    print_groups(j);
    uint64_t oldest = oldest_ms(&j->plan);
    printf(
        "\nWrites that were acknowledged up to COMPLETE UNTIL are there. Later ones may be lost");
    if (oldest)
        printf(": the earliest after %s.\n", time_text(oldest, text));
    else
        printf(", and any where it is not known.\n");
    printf("Nothing was changed. ");
    if (!recover_plan_possible(&j->plan)) {
        printf("No group can go on like this: see above.\n");
        return;
    }
    printf("To go on without the lost disks, for good:\n\n    tercet recover");
    for (size_t i = 0; i < j->options.lost_count; i++)
        printf(" --lost %s", j->options.lost[i]);
    printf("%s --apply %08" PRIx64 "\n\n", j->options.without_archive ? " --without-archive" : "",
           j->plan.id);
    printf("Never start a lost disk again with what is on it.\n");
}

static void print_json(const struct job *j) {
    printf("{\"plan\":\"%08" PRIx64 "\",\"possible\":%s,\"groups\":[", j->plan.id,
           recover_plan_possible(&j->plan) ? "true" : "false");
    for (size_t i = 0; i < j->plan.count; i++) {
        const struct recover_group *g = &j->plan.at[i];
        printf("%s\n {\"gid\":%" PRIu64 ",\"table\":", i ? "," : "", g->group->group_id);
        json_text(table_of(g));
        printf(",\"why_not\":");
        json_text(g->why_not);
        if (g->reply) {
            printf(",\"node\":");
            json_text(j->cluster.reports[g->node]->node);
            printf(",\"last\":%" PRIu64 ",\"commit\":%" PRIu64 ",\"archived\":%" PRIu64
                   ",\"from_archive\":%" PRIu64 ",\"complete_ms\":%" PRIu64,
                   g->reply->last, g->reply->commit, g->reply->archived, from_archive(g),
                   g->reply->complete_ms);
        }
        printf("}");
    }
    printf("\n],\"gone\":[");
    for (size_t i = 0; i < j->gone_count; i++)
        printf("%s%" PRIu64, i ? "," : "", j->gone[i]);
    printf("]}\n");
}

/* ---- the order */

enum progress {
    WAITS,
    GOES_ON,
    FAILED,
};

/* Once the system group serves again, autoadmin deletes the replicas of tables that are DELETING.
 */
static bool was_deleted(struct job *j, const struct recover_group *g) {
    Tercet__Pb__RecoverReply *reply = NULL;
    tc_err err = recover_call(&j->cluster, g, g->node, /* order= */ NULL, &reply);
    if (reply)
        tercet__pb__recover_reply__free_unpacked(reply, NULL);
    return err == TC_ENOTFOUND;
}

/* One call; it may be repeated until it says that the group goes on. */
static enum progress advance(struct job *j, struct recover_group *g) {
    Tercet__Pb__RecoverReply *reply = NULL;
    tc_err err = recover_call(&j->cluster, g, g->node, &j->options, &reply);
    bool done = reply ? reply->state == TERCET__PB__RECOVER_STATE__RECOVER_DONE
                      : err == TC_ENOTFOUND && was_deleted(j, g);
    snprintf(g->why_not, sizeof g->why_not, "%s",
             done                       ? ""
             : reply && reply->waits[0] ? reply->waits
             : reply                    ? "it does not lead yet"
                                        : tc_err_text(err));
    if (reply)
        tercet__pb__recover_reply__free_unpacked(reply, NULL);
    bool later = err == TC_OK || err == TC_ETIMEOUT || err == TC_EUNAVAILABLE || err == TC_EBUSY;
    return done ? GOES_ON : later ? WAITS : FAILED;
}

/* Groups [from, to) of the plan, until all go on, have failed, or nothing moves any more. */
static size_t carry_out(struct job *j, size_t from, size_t to) {
    uint64_t since_ms = process_now_ms();
    size_t done = 0, open = to - from;
    enum progress *all = calloc(open + 1, sizeof *all);
    while (all && open > 0 && process_now_ms() < since_ms + PATIENCE_MS) {
        size_t before = done;
        for (size_t i = 0; i < to - from; i++) {
            if (all[i] != WAITS)
                continue;
            all[i] = advance(j, &j->plan.at[from + i]);
            open -= all[i] != WAITS;
            done += all[i] == GOES_ON;
        }
        if (done > before) {
            since_ms = process_now_ms();
            fprintf(stderr, "%zu of %zu groups go on\n", from + done, j->plan.count);
        }
        if (open > 0)
            process_sleep_ms(ROUND_MS);
    }
    free(all);
    return done;
}

/* Move the groups that can go on to the front of the plan, and return their number. */
static size_t sort_possible(struct recover_plan *p) {
    size_t possible = 0;
    for (size_t i = 0; i < p->count; i++)
        if (p->at[i].why_not[0] == 0) {
            struct recover_group g = p->at[possible];
            p->at[possible++] = p->at[i];
            p->at[i] = g;
        }
    return possible;
}

static void print_failures(const struct recover_plan *p) {
    for (size_t i = 0; i < p->count; i++)
        if (p->at[i].why_not[0])
            fprintf(stderr, "group %" PRIu64 " does not go on: %s\n", p->at[i].group->group_id,
                    p->at[i].why_not);
}

static void add_recovered(const struct recover_plan *p, struct tc_buf *recovered) {
    for (size_t i = 0; i < p->count; i++)
        if (p->at[i].why_not[0] == 0)
            tc_buf_append(recovered, &p->at[i].group->group_id, sizeof(uint64_t));
}

/* Recover the groups that splits and merges in the recovered logs have created, and theirs in turn.
 * A new group can go on only when its B-tree has been built. Returns false if one is left. */
static bool recover_children(struct job *j) {
    struct tc_buf recovered = {0};
    uint64_t since_ms = process_now_ms();
    bool responds = true;
    j->options.checked = true;
    while (responds && j->plan.count > 0 && process_now_ms() < since_ms + PATIENCE_MS) {
        add_recovered(&j->plan, &recovered);
        recover_plan_free(&j->plan);
        groups_free(&j->groups);
        process_sleep_ms(ROUND_MS);
        responds = cluster_ask(&j->cluster) > 0;
        groups_of(&j->cluster, &j->groups);
        recover_keep_children(&j->cluster, &recovered, &j->groups);
        (void)recover_plan_make(&j->cluster, &j->groups, &j->options, &j->plan);
        size_t possible = sort_possible(&j->plan);
        if (possible > 0 && !j->cluster.json) {
            printf("A split or merge in the recovered logs has created these groups:\n");
            print_groups(j);
        }
        if (carry_out(j, 0, possible) > 0)
            since_ms = process_now_ms();
    }
    tc_buf_deinit(&recovered);
    print_failures(&j->plan);
    if (!responds)
        fprintf(stderr, "tercet recover: no storage node responds any more; run it again\n");
    return responds && j->plan.count == 0;
}

/* The system tables can be read only now. Returns false if they name a group that no node has. */
static bool check_gone(struct job *j) {
    struct groups now = {0};
    if (cluster_ask(&j->cluster) == 0) {
        fprintf(stderr, "tercet recover: no storage node responds any more; run it again\n");
        return false;
    }
    groups_of(&j->cluster, &now);
    free(j->gone);
    j->gone_count = recover_gone(&j->cluster, &now, &j->gone);
    groups_free(&now);
    if (j->gone_count > 0 && j->cluster.json)
        fprintf(stderr, "tercet recover: %zu groups have no copy; `tercet recover` lists them\n",
                j->gone_count);
    else
        print_gone(j);
    return j->gone_count == 0;
}

static int apply(struct job *j) {
    char id[20];
    snprintf(id, sizeof id, "%08" PRIx64, j->plan.id);
    if (strcmp(id, j->apply) != 0) {
        fprintf(stderr,
                "tercet recover: plan %s is not that of now, which stands above: read it, and give "
                "its number\n",
                j->apply);
        return 1;
    }
    struct recover_group *all = j->plan.at;
    size_t possible = sort_possible(&j->plan);
    /* The system's own group first: without it nothing else heals. */
    size_t first = possible > 0 && all[0].group->group_id == 1;
    size_t done = carry_out(j, 0, first);
    bool ids_are_safe = done == 0 || recover_skip_ids(&j->cluster, &j->groups) != 0;
    if (done == first)
        done += carry_out(j, first, possible);
    print_failures(&j->plan);
    bool complete = done == j->plan.count && ids_are_safe;
    if (!recover_children(j) || !check_gone(j) || !complete)
        return 1;
    if (!j->cluster.json)
        printf("All of them go on, with one copy each. Give the lost nodes empty disks and start "
               "them; `tercet heal --watch` shows how the copies come back\n");
    return 0;
}

/* ---- the command */

static int skip_ids(struct job *j) {
    uint64_t next_id = recover_skip_ids(&j->cluster, &j->groups);
    if (next_id == 0)
        return 1;
    if (j->cluster.json)
        printf("{\"next_id\":%" PRIu64 "}\n", next_id);
    else
        recover_print_next_id(next_id);
    return 0;
}

static int run_recover(struct job *j) {
    if (cluster_ask(&j->cluster) == 0) {
        fprintf(stderr, "tercet recover: no storage node answers; start those that have a disk\n");
        return 1;
    }
    if (j->accept)
        return recover_accept_rollback(&j->cluster, j->accept);
    groups_of(&j->cluster, &j->groups);
    if (j->skip_ids)
        return skip_ids(j);
    j->gone_count = recover_gone(&j->cluster, &j->groups, &j->gone);
    if (!recover_plan_make(&j->cluster, &j->groups, &j->options, &j->plan))
        return 2;
    bool as_planned = j->apply && strtoull(j->apply, NULL, 16) == j->plan.id;
    if (j->cluster.json)
        print_json(j);
    else if (!as_planned || j->plan.count == 0)
        print_text(j);
    if (j->plan.count == 0)
        return j->gone_count ? 1 : 0;
    return j->apply ? apply(j) : 1;
}

static bool parse(struct job *j, int argc, char **argv) {
    struct recover_options *o = &j->options;
    for (int i = 0; i < argc; i++) {
        const char *lost = NULL;
        if (ctl_option(argc, argv, &i, "--lost", &lost)) {
            if (o->lost_count == RECOVER_LOST_MAX)
                return false;
            o->lost[o->lost_count++] = lost;
        } else if (!ctl_option(argc, argv, &i, "--apply", &j->apply) &&
                   !ctl_option(argc, argv, &i, "--accept-rollback", &j->accept)) {
            return false;
        }
    }
    bool plans = j->apply != NULL || o->lost_count > 0;
    return plans + (j->accept != NULL) + j->skip_ids <= 1;
}

static int restore(int argc, char **argv) {
    struct restore_target to = {0};
    for (int i = 0; i < argc; i++)
        if (!restore_option(&to, argc, argv, &i)) {
            fprintf(stderr, "%s", usage);
            return 2;
        }
    return restore_run(&to);
}

int ctl_recover(int argc, char **argv) {
    struct job j = {0};
    if (ctl_help_asked(argc, argv)) {
        printf("%s%sExit status: 0 every group has a quorum; 1 some have none.\n", usage,
               cluster_help);
        return 0;
    }
    for (int i = 0; i < argc; i++)
        if (strncmp(argv[i], "--into", strlen("--into")) == 0)
            return restore(argc, argv);
    j.options.without_archive = ctl_flag(&argc, argv, "--without-archive");
    j.skip_ids = ctl_flag(&argc, argv, "--skip-ids");
    if (!cluster_open_to_change(&j.cluster, &argc, argv))
        return 1;
    int code = 2;
    if (parse(&j, argc, argv))
        code = run_recover(&j);
    else
        fprintf(stderr, "%s%s", usage, cluster_help);
    free(j.gone);
    recover_plan_free(&j.plan);
    groups_free(&j.groups);
    cluster_close(&j.cluster);
    return code;
}
