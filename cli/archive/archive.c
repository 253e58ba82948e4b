/* `tercet archive`: what the archive holds of each table, how far it is behind, and since when the
 * table can be restored; and when each backup was last verified. */
#include "archive_backups.h"
#include "cli/commands.h"
#include "admin/groups.h"
#include "cli/common/json.h"
#include "proto/scrubber.pb-c.h"
#include "admin/records.h"
#include "rpc/unary.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static const char usage[] =
    "usage: tercet archive [options]   what the archive holds of each table\n"
    "       tercet archive --delete-backup ID   delete a backup, even a system backup\n"
    "\n"
    "  OBJECTS   segments of log, and snapshots\n"
    "  LOG, SNAPSHOTS   their bytes, compressed\n"
    "  BEHIND    log entries that are committed and not archived yet\n"
    "  SINCE     every second from then on can be restored; -: since the table was made\n"
    "\n"
    "  Sizes are those of each group's last full scrub; ?: there was none yet. Groups that were\n"
    "  split, merged or dropped are not counted.\n"
    "\n"
    "  A second table lists every backup and point-in-time recovery window with the time of its\n"
    "  last successful test restore. The exit status is 1 if one of them is damaged.\n\n";

/* All groups of one table, or of one global index. */
struct row {
    uint64_t table_id;
    uint64_t groups;
    uint64_t scrubbed; /* of them */
    uint64_t objects;
    uint64_t log_bytes;
    uint64_t snapshot_bytes;
    uint64_t waste;
    uint64_t behind;
    uint64_t since_ms;
};

struct rows {
    struct row *at;
    size_t count;
};

static struct row *row_of(struct rows *r, uint64_t table_id) {
    for (size_t i = r->count; i-- > 0;)
        if (r->at[i].table_id == table_id)
            return &r->at[i];
    r->at[r->count] = (struct row){.table_id = table_id};
    return &r->at[r->count++];
}

static void add_leader(struct rows *r, const struct group *g) {
    struct row *row = row_of(r, g->table_id);
    row->groups++;
    if (g->leader && g->leader->commit > g->leader->archived)
        row->behind += g->leader->commit - g->leader->archived;
}

/* The newest full scrub of a group that still has a leader. */
static void add_scrub(struct rows *r, const struct groups *groups,
                      const Tercet__Pb__ScrubGroup *s) {
    const Tercet__Pb__ScrubArchive *a = s->archive;
    if (a == NULL || groups_find(groups, s->group_id) == NULL)
        return;
    struct row *row = row_of(r, s->table_id);
    row->scrubbed++;
    row->objects += a->segments + a->snapshots;
    row->log_bytes += a->segment_bytes;
    row->snapshot_bytes += a->snapshot_bytes;
    row->waste += a->waste;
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

static void print_json(const struct row *r, const char *name, const struct restorables *restorables,
                       bool first) {
    printf("%s\n {\"table\":", first ? "" : ",");
    json_text(name);
    printf(",\"table_id\":%" PRIu64 ",\"groups\":%" PRIu64 ",\"scrubbed_groups\":%" PRIu64
           ",\"objects\":%" PRIu64 ",\"log_bytes\":%" PRIu64 ",\"snapshot_bytes\":%" PRIu64
           ",\"waste_objects\":%" PRIu64 ",\"entries_behind\":%" PRIu64
           ",\"restorable_since_ms\":%" PRIu64,
           r->table_id, r->groups, r->scrubbed, r->objects, r->log_bytes, r->snapshot_bytes,
           r->waste, r->behind, r->since_ms);
    restorables_print_json(restorables, r->table_id);
    printf("}");
}

static Tercet__Pb__ScrubRunReply *last_scrubs(const struct cluster *c) {
    struct tc_buf answer = {0};
    tc_err err = c->scrubber[0] ? rpc_unary_wait(c->rpc, c->scrubber, "/tercet.Scrubber/Last",
                                                 TC_SLICE_EMPTY, CLUSTER_DEADLINE_MS, &answer)
                                : TC_EUNAVAILABLE;
    Tercet__Pb__ScrubRunReply *reply =
        err == TC_OK ? tercet__pb__scrub_run_reply__unpack(NULL, answer.len, answer.data) : NULL;
    tc_buf_deinit(&answer);
    if (reply == NULL)
        fprintf(stderr,
                "tercet: the scrubber, which knows the sizes, does not answer: %s; is it there "
                "(`tercet local ps`, or --scrubber HOST:PORT)?\n",
                tc_err_text(err == TC_OK ? TC_ECORRUPT : err));
    return reply;
}

/* In JSON a backup belongs to its table's object, so a deleted table gets one too. */
static void print_deleted_tables(struct rows *rows, const struct restorables *restorables) {
    for (size_t i = 0; rows->at && i < restorables->count; i++) {
        size_t before = rows->count;
        const struct row *row = row_of(rows, restorables->at[i].table_id);
        if (rows->count > before)
            print_json(row, restorables->at[i].table, restorables, before == 0);
    }
}

static void print_all(const struct cluster *c, const struct groups *g,
                      const struct records *records, const struct restorables *restorables) {
    Tercet__Pb__ScrubRunReply *scrubs = last_scrubs(c);
    size_t max = g->count + (scrubs ? scrubs->n_groups : 0) + restorables->count + 1;
    struct rows rows = {.at = calloc(max, sizeof *rows.at)};
    for (size_t i = 0; rows.at && i < g->count; i++)
        add_leader(&rows, &g->at[i]);
    for (size_t i = 0; rows.at && scrubs && i < scrubs->n_groups; i++)
        add_scrub(&rows, g, scrubs->groups[i]);
    printf(c->json ? "[" : "%-32s %8s %14s %14s %8s  %s\n", "TABLE", "OBJECTS", "LOG", "SNAPSHOTS",
           "BEHIND", "SINCE");
    for (size_t i = 0; rows.at && i < rows.count; i++) {
        const char *name = records_table_name(records, rows.at[i].table_id);
        if (c->json)
            print_json(&rows.at[i], name, restorables, i == 0);
        else
            print_row(&rows.at[i], name);
    }
    if (c->json)
        print_deleted_tables(&rows, restorables);
    else
        restorables_print(restorables);
    printf(c->json ? "\n]\n" : "");
    free(rows.at);
    if (scrubs)
        tercet__pb__scrub_run_reply__free_unpacked(scrubs, NULL);
}

static int report(const struct cluster *c, const struct groups *g, struct records *records) {
    struct restorables restorables;
    size_t damaged = 0;
    tc_err err = restorables_read(records, &restorables);
    print_all(c, g, records, &restorables);
    for (size_t i = 0; i < restorables.count; i++)
        damaged += restorables.at[i].damage[0] != 0;
    fflush(stdout);
    if (err != TC_OK)
        fprintf(stderr, "tercet: failed to read the list of backups: %s\n", tc_err_text(err));
    if (damaged > 0)
        fprintf(stderr,
                "tercet: %zu backups or recovery windows cannot be restored; see "
                "docs/runbooks/damaged-backup.md\n",
                damaged);
    return err != TC_OK || damaged > 0;
}

static int run(struct cluster *c, const char *delete_backup) {
    struct groups g;
    struct records records;
    int code = cluster_ask(c) == c->storage_count ? 0 : 1;
    groups_of(c, &g);
    tc_err err = records_open(&records, c, &g);
    if (delete_backup == NULL) {
        code |= report(c, &g, &records);
    } else if (err == TC_OK) {
        code = restorables_delete_backup(&records, delete_backup);
    } else {
        group_report_down(c, &g, SYSTEM_GID);
        code = 1;
    }
    records_close(&records);
    groups_free(&g);
    return code;
}

int ctl_archive(int argc, char **argv) {
    struct cluster c;
    const char *delete_backup = NULL;
    int i = 0, code = 2;
    if (ctl_help_asked(argc, argv)) {
        printf("%s%s", usage, cluster_help);
        return 0;
    }
    if (!cluster_open(&c, &argc, argv))
        return 1;
    if (argc > 0 && ctl_option(argc, argv, &i, "--delete-backup", &delete_backup))
        i++;
    if (i < argc) {
        fprintf(stderr, "%s%s", usage, cluster_help);
    } else {
        cluster_choose_scrubber(&c);
        code = run(&c, delete_backup);
    }
    cluster_close(&c);
    return code;
}
