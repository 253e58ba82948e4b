/* `tercet archive`: the size, lag and earliest restore point of each table's archive, and when
 * each backup was last verified. */
#include "archive_backups.h"
#include "archive_copy.h"
#include "base/map.h"
#include "base/sort.h"
#include "cli/commands.h"
#include "cli/common/connect.h"
#include "cli/common/root_key.h"
#include "cli/common/view.h"
#include "cluster/admin/groups.h"
#include "cluster/admin/records.h"
#include "cluster/emit/emit.h"
#include "proto/methods.h"
#include "proto/scrubber.pb-c.h"
#include "rpc/unary.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static struct {
    const char *delete_backup;
    const char *accept_backup;
    struct archive_copy_options copy;
} options;

/* All groups of one table, or of one global index. */
struct row {
    uint64_t table_id;
    uint64_t groups;
    uint64_t scrubbed; /* groups that have had a full scrub */
    uint64_t objects;
    uint64_t log_bytes;
    uint64_t snapshot_bytes;
    uint64_t garbage;
    uint64_t behind;
    uint64_t since_ms;
};

struct rows {
    struct row *at;
    size_t count;
    struct tc_map by_table_id;
};

static struct row *row_of(struct rows *r, uint64_t table_id) {
    struct row *row = tc_map_get(&r->by_table_id, tc_map_u64_key(&table_id));
    if (row)
        return row;
    (void)tc_map_put(&r->by_table_id, tc_map_u64_key(&table_id), &r->at[r->count]);
    r->at[r->count] = (struct row){.table_id = table_id};
    return &r->at[r->count++];
}

static void add_leader(struct rows *r, const struct group *g) {
    struct row *row = row_of(r, g->table_id);
    row->groups++;
    if (g->leader && g->leader->commit > g->leader->archived)
        row->behind += g->leader->commit - g->leader->archived;
}

/* Add the latest full scrub of a group, unless the group no longer exists. */
static void add_scrub(struct rows *r, const struct groups *groups,
                      const Tercet__Pb__ScrubGroup *s) {
    const Tercet__Pb__ScrubArchive *a = s->archive;
    if (groups_find(groups, s->group_id) == NULL)
        return;
    struct row *row = row_of(r, s->table_id);
    row->scrubbed++;
    row->objects += a->segments + a->snapshots;
    row->log_bytes += a->segment_bytes;
    row->snapshot_bytes += a->snapshot_bytes;
    row->garbage += a->waste;
    row->since_ms = a->restorable_ms > row->since_ms ? a->restorable_ms : row->since_ms;
}

static void print_row(const struct row *r, const char *name) {
    char since[32];
    if (r->scrubbed == 0)
        printf("%-32s %8s %14s %14s %8" PRIu64 "  ?\n", name, "?", "?", "?", r->behind);
    else
        printf("%-32s %8" PRIu64 " %14" PRIu64 " %14" PRIu64 " %8" PRIu64 "  %s\n", name,
               r->objects, r->log_bytes, r->snapshot_bytes, r->behind,
               archive_time_text(r->since_ms, since));
}

static void print_json(const struct row *r, const char *name,
                       const struct restorables *restorables) {
    emit_object(NULL);
    emit_text("table", name);
    emit_uint("table_id", r->table_id);
    emit_uint("groups", r->groups);
    emit_uint("scrubbed_groups", r->scrubbed);
    emit_uint("objects", r->objects);
    emit_uint("log_bytes", r->log_bytes);
    emit_uint("snapshot_bytes", r->snapshot_bytes);
    emit_uint("waste_objects", r->garbage);
    emit_uint("entries_behind", r->behind);
    emit_uint("restorable_since_ms", r->since_ms);
    restorables_print_json(restorables, r->table_id);
    emit_end();
}

static int by_group_then_newest(const void *a, const void *b) {
    const Tercet__Pb__ScrubGroup *x = *(void *const *)a, *y = *(void *const *)b;
    if (x->group_id != y->group_id)
        return x->group_id < y->group_id ? -1 : 1;
    return (x->index < y->index) - (x->index > y->index);
}

/* Two scrubbers may have a result for the same group, so only the newest is added. */
static void add_scrubs(struct rows *r, const struct groups *groups,
                       Tercet__Pb__ScrubRunReply *scrubs) {
    uint64_t added_id = 0;
    tc_sort((void *)scrubs->groups, scrubs->n_groups, sizeof(void *), by_group_then_newest);
    for (size_t i = 0; i < scrubs->n_groups; i++) {
        const Tercet__Pb__ScrubGroup *s = scrubs->groups[i];
        if (s->archive == NULL || s->group_id == added_id)
            continue;
        add_scrub(r, groups, s);
        added_id = s->group_id;
    }
}

static void report_scrubber_failure(const char *addr, tc_err err) {
    fprintf(stderr,
            "tercet: cannot get the archive sizes from the scrubber%s%s: %s. Check that it is "
            "running (`%s`), or give its address with --scrubber HOST:PORT\n",
            addr[0] ? " at " : "", addr, tc_err_text(err),
            deployment_tercet(connect_deployment(), "status").text);
}

/* Each scrubber has the results of its own groups. Protobuf merges concatenated messages. */
static Tercet__Pb__ScrubRunReply *request_last_scrubs(const struct cluster *c) {
    struct tc_buf responses = {0};
    if (c->scrubber_count == 0)
        report_scrubber_failure("", TC_EUNAVAILABLE);
    for (size_t i = 0; i < c->scrubber_count; i++) {
        size_t len = responses.len;
        tc_err err = rpc_unary_wait(c->rpc, c->scrubbers[i], RPC_SCRUBBER_LAST, TC_SLICE_EMPTY,
                                    CLUSTER_DEADLINE_MS, &responses);
        if (err != TC_OK) {
            responses.len = len;
            report_scrubber_failure(c->scrubbers[i], err);
        }
    }
    Tercet__Pb__ScrubRunReply *reply =
        tercet__pb__scrub_run_reply__unpack(NULL, responses.len, responses.data);
    tc_buf_deinit(&responses);
    if (reply == NULL)
        report_scrubber_failure("", TC_ECORRUPT);
    return reply;
}

/* In JSON a backup belongs to its table's object, so a deleted table gets one too. */
static void print_deleted_tables(struct rows *rows, const struct restorables *restorables) {
    for (size_t i = 0; rows->at && i < restorables->count; i++) {
        size_t before = rows->count;
        const struct row *row = row_of(rows, restorables->at[i].table_id);
        if (rows->count > before)
            print_json(row, restorables->at[i].table, restorables);
    }
}

static void print_all(const struct view *v, const struct restorables *restorables, bool json) {
    const struct groups *g = &v->groups;
    Tercet__Pb__ScrubRunReply *scrubs = request_last_scrubs(v->cluster);
    size_t max = g->count + (scrubs ? scrubs->n_groups : 0) + restorables->count + 1;
    struct rows rows = {.at = calloc(max, sizeof *rows.at)};
    for (size_t i = 0; rows.at && i < g->count; i++)
        add_leader(&rows, &g->at[i]);
    if (rows.at && scrubs)
        add_scrubs(&rows, g, scrubs);
    if (json)
        emit_array(NULL);
    else
        printf("%-32s %8s %14s %14s %8s  %s\n", "TABLE", "OBJECTS", "LOG", "SNAPSHOTS", "BEHIND",
               "SINCE");
    for (size_t i = 0; rows.at && i < rows.count; i++) {
        const char *name = records_table_name(&v->records, rows.at[i].table_id);
        if (json)
            print_json(&rows.at[i], name, restorables);
        else
            print_row(&rows.at[i], name);
    }
    if (json) {
        print_deleted_tables(&rows, restorables);
        emit_end();
    } else {
        restorables_print(restorables);
    }
    tc_map_deinit(&rows.by_table_id);
    free(rows.at);
    if (scrubs)
        tercet__pb__scrub_run_reply__free_unpacked(scrubs, NULL);
}

static int report_archive(struct view *v, bool json) {
    struct restorables restorables;
    size_t damaged = 0;
    tc_err err = restorables_read(&v->records, &restorables);
    print_all(v, &restorables, json);
    for (size_t i = 0; i < restorables.count; i++)
        damaged += restorables.at[i].damage[0] != 0;
    fflush(stdout);
    if (err != TC_OK)
        fprintf(stderr, "tercet: failed to read the list of backups: %s\n", tc_err_text(err));
    if (damaged > 0)
        fprintf(stderr, "tercet: %zu backups or recovery windows cannot be restored; see %s\n",
                damaged, connect_page("docs/runbooks/damaged-backup.md").text);
    return err != TC_OK || damaged > 0;
}

static int run_on_cluster(const struct command_call *call) {
    struct view v;
    int code = 1;
    if (options.delete_backup && options.accept_backup) {
        fprintf(stderr, "tercet archive: give either --delete-backup or --accept-backup\n");
        return 2;
    }
    cluster_choose_scrubber(call->cluster);
    tc_err err = view_open(&v, call->cluster);
    if (options.delete_backup == NULL && options.accept_backup == NULL)
        code = report_archive(&v, call->json) | !v.all_responded;
    else if (err == TC_OK && options.accept_backup)
        code = restorables_accept_backup(&v.records, options.accept_backup);
    else if (err == TC_OK)
        code = restorables_delete_backup(&v.records, options.delete_backup);
    else
        report_group_down(v.cluster, &v.groups, SYSTEM_GID);
    view_close(&v);
    return code;
}

static int run_archive(const struct command_call *call) {
    const bool copies = call->arg_count > 0;
    if (copies && strcmp(call->args[0], "copy") != 0)
        return command_usage_error(call, "unexpected argument '%s'", call->args[0]);
    if (!command_check_form(call, copies ? COMMAND_SECOND_FORM : COMMAND_FIRST_FORM))
        return COMMAND_EXIT_USAGE;
    if ((options.delete_backup || options.accept_backup) &&
        !connect_check_target(&connect_options, NULL))
        return 1;
    if (!copies)
        return connect_and_run(call, COMMAND_READS_CLUSTER, run_on_cluster);
    if (call->arg_count != 3)
        return command_usage_error(call, "copy needs the URLs of the archive and of its copy");
    return archive_copy_command(call->args[1], call->args[2], &options.copy);
}

static const struct command_option archive_option_table[] = {
    {"--delete-backup", .value = "ID", .text = &options.delete_backup,
     .help = "Delete the backup with this id or ARN, even if it is a system backup."},
    {"--accept-backup", .value = "ID", .text = &options.accept_backup,
     .help = "Make a backup available although a lost quorum may have cost it its last writes."},
    {"--prune", .flag = &options.copy.prune, .form = COMMAND_SECOND_FORM,
     .help = "With copy: delete the objects that the archive no longer needs from the copy."},
    {"--verify", .flag = &options.copy.verify, .form = COMMAND_SECOND_FORM,
     .help =
         "With copy: also read the objects that the copy already has, and replace damaged ones."},
    {"--allow-partial", .flag = &options.copy.allow_partial, .form = COMMAND_SECOND_FORM,
     .help = "With copy: update the copy even if older history is damaged. The command still "
             "exits with 1."},
    {"--root-key", .value = "URLS", .text = &options.copy.root_key, .form = COMMAND_SECOND_FORM,
     .help = CLI_ROOT_KEY_HELP},
    {0},
};

const struct command archive_command = {
    .name = "archive",
    .summary = "Show each table's archive and backups, or copy the archive.",
    .usage = "archive [options]\n"
             "archive --delete-backup ID [options]\n"
             "archive --accept-backup ID [options]\n"
             "archive copy FROM_URL TO_URL [--prune] [--verify]",
    .description = "Show what the archive holds for each table. Sizes come from each group's last "
                   "full scrub, and are shown as ? until the first full scrub has run. Groups that "
                   "were split, merged or dropped are not counted. Each scrubber knows the sizes "
                   "of its own groups, so the command needs the addresses of all scrubbers.\n"
                   "\n"
                   "  OBJECTS\tNumber of log segments and snapshots.\n"
                   "  LOG\tCompressed size of the log segments, in bytes.\n"
                   "  SNAPSHOTS\tCompressed size of the snapshots, in bytes.\n"
                   "  BEHIND\tNumber of log entries that are committed but not archived yet.\n"
                   "  SINCE\tEarliest restore point. A dash means that the archive reaches back to "
                   "the table's creation.\n"
                   "\n"
                   "A second table lists every backup and point-in-time recovery window, with the "
                   "time of its last successful test restore.\n"
                   "\n"
                   "`copy` brings a second archive up to the latest restore point of the first, "
                   "while the cluster keeps running. It can be interrupted and repeated, and "
                   "transfers only new objects. See docs/operating/off-site-copy.md.",
    .exit_status = "  0\tSuccess.\n"
                   "  1\tA backup or recovery window is damaged, a storage node is unreachable, or "
                   "the command failed.",
    .options = archive_option_table,
    .args_max = 3,
    .access = COMMAND_CONNECTS_ITSELF,
    .run = run_archive,
};
