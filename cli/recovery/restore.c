/* `tercet restore`: options and output. recovery/restore_cluster.h does the work. */
#include "admin/clock.h"
#include "archiver/intake/intake.h"
#include "cli/commands.h"
#include "cli/common/progress.h"
#include "cli/common/root_key.h"
#include "print_message.h"
#include "recovery/restore_cluster.h"
#include "recovery/restore_time.h"
#include "restore_intake.h"
#include "restore_place.h"

#include <inttypes.h>

static struct {
    struct restore_place_options place;
    const char *until;
    bool partly;
} options;

struct job {
    struct cluster_restore restore;
    struct restore_place place;
    struct progress progress;
    struct intake *intake; /* created when the first segment is archived */
};

static void print_message(void *user, bool is_error, const char *text) {
    const struct job *j = user;
    progress_clear(&j->progress);
    print_recovery_message("restore", is_error, text);
}

static void print_progress(void *user, uint64_t done, uint64_t total) {
    struct progress *p = &((struct job *)user)->progress;
    if (total == 0) {
        progress_clear(p);
        *p = (struct progress){0};
    } else if (p->total == 0) {
        *p = (struct progress){.verb = "restoring", .unit = "groups", .total = total};
        progress_begin(p, done, done);
    } else {
        progress_update(p, done, done);
    }
}

static tc_err archive_segment(void *user, struct tc_slice object, struct tc_buf *why) {
    struct job *j = user;
    if (j->intake == NULL)
        j->intake = intake_new(j->restore.node.archive, /* compress= */ true);
    return restore_timeline_archive(object, j->intake, why);
}

static void print_summary(const struct cluster_restore *r, uint64_t began_ms) {
    char until[RESTORE_TIME_BYTES], newest[RESTORE_TIME_BYTES];
    uint64_t at_ms = r->state.at_ms, last_ms = r->state.sum.newest_ms;
    uint64_t took_ms = admin_now_ms() - began_ms;
    printf("Restored %zu tables with %s items, %s, in %" PRIu64 ".%" PRIu64 " s\n",
           cluster_restore_table_count(r), progress_count(r->state.sum.items).text,
           progress_bytes(r->state.sum.bytes).text, took_ms / 1000, took_ms % 1000 / 100);
    if (r->short_groups > 0)
        printf("Not complete    %zu groups, named above, lack writes from before %s.\n"
               "Transactions with them may be applied in part, and indexes may differ from their "
               "tables.\n",
               r->short_groups, restore_time_text(at_ms, until));
    else
        printf("Complete up to  %s%s\n", restore_time_text(at_ms, until),
               r->is_estimate ? ", as far as is known" : "");
    if (last_ms > at_ms)
        printf("Lost            all later writes. The archive had writes up to %s, so at least "
               "%" PRIu64 ".%" PRIu64 " s are lost\n",
               restore_time_text(last_ms, newest), (last_ms - at_ms) / 1000,
               (last_ms - at_ms) % 1000 / 100);
    else
        printf("Lost            all later writes, if there were any; the archive had none\n");
    if (r->node.root_key && !crypto_root_is_development(r->node.root_key) &&
        !objstore_keys_has_ring(r->node.access.keys))
        printf("Not encrypted   the archive is plain, and so is this cluster until you run `tercet "
               "encryption enable`\n");
    if (r->lost_groups > 0)
        printf("Missing         %zu groups, named above\n"
               "Incomplete      %.*s\n"
               "Requests for the missing groups fail, and so do requests for items in other tables "
               "that a\n"
               "transaction with them has locked. Copy what you need from these tables, then "
               "delete them.\n",
               r->lost_groups, TC_SLICE_ARGS(tc_buf_slice(&r->incomplete)));
    (void)fflush(stdout);
}

static bool restore_and_report(struct job *j) {
    uint64_t began_ms = admin_now_ms();
    if (!restore_place_find(&options.place, &j->place))
        return false;
    j->restore.is_archive_private = j->place.is_archive_private;
    j->restore.node.root_key = j->place.root_key;
    if (!cluster_restore_run(&j->restore) || !restore_place_remember_key(&options.place, &j->place))
        return false;
    /* A finished restore cannot be run again, so report what was lost before finishing. */
    print_summary(&j->restore, began_ms);
    if (!cluster_restore_finish(&j->restore))
        return false;
    printf("\nNow start the cluster, this storage node first:\n\n%s\n\n"
           "It serves immediately, with one replica of each group. `tercet heal --watch` shows the "
           "other\n"
           "replicas being rebuilt. The cluster continues to use the archive %s.\n"
           "Never start a node on one of the lost disks again.\n",
           j->place.next, j->place.archive);
    return true;
}

static int run_restore(const struct command_call *call) {
    static struct job j;
    static const struct recovery_reporter reporter = {print_message, print_progress, &j};
    j.restore = (struct cluster_restore){.node = {.archive_url = j.place.archive,
                                                  .directory = j.place.directory,
                                                  .name = j.place.node,
                                                  .zone = j.place.zone,
                                                  .address = j.place.address,
                                                  .reporter = &reporter},
                                         .allows_partial = options.partly,
                                         .archive_segment = archive_segment,
                                         .user = &j};
    if (options.until && !restore_time_parse(options.until, &j.restore.until_ms))
        return command_usage_error(call, "--until takes a time in UTC, like 2026-12-24T14:03:07");
    bool is_done = restore_and_report(&j);
    if (j.intake)
        intake_free(j.intake);
    cluster_restore_deinit(&j.restore);
    crypto_root_free(j.place.root_key);
    return is_done ? 0 : 1;
}

static const struct command_option restore_options[] = {
    {"--archive", .value = "URL", .text = &options.place.archive,
     .help = "Archive to restore from: dir:PATH or s3://BUCKET/PREFIX?endpoint=URL. Default: the "
             "cluster's configured archive."},
    {"--root-key", .value = "URLS", .text = &options.place.root_key, .help = CLI_ROOT_KEY_HELP},
    {"--until", .value = "TIME", .text = &options.until,
     .help = "Restore point in UTC, such as 2026-12-24T14:03:07. Default: the latest time up to "
             "which the archive is known to be complete."},
    {"--allow-partial", .alias = "--partly", .flag = &options.partly,
     .help = "Continue even if some groups cannot be restored, or lack their last writes. The "
             "output lists them."},
    {"--data", .value = "DIR", .text = &options.place.data,
     .help = "Restore the local cluster in this directory, creating it if necessary. Default: "
             "$TERCET_LOCAL_DIR, or ~/.local/share/tercet."},
    {"--port", .value = "N", .text = &options.place.port,
     .help = "First HTTP port of the local cluster. Default for a new cluster: 8000."},
    {"--config", .value = "FILE", .text = &options.place.config,
     .help = "Restore into the storage node that this file configures. Default, if there is no "
             "local cluster: /etc/tercet/tercet.conf."},
    {0},
};

const struct command restore_command = {
    .name = "restore",
    .summary = "Restore the whole cluster from its archive after losing every disk.",
    .usage =
        "restore [--archive URL] [--until TIME] [--allow-partial] [--data DIR | --config FILE]",
    .description =
        "Restore all tables from the archive, as of one point in time, into the empty data "
        "directory of one storage node. Then start that node; the other nodes copy their replicas "
        "from it. If the command is interrupted, run it again to resume. An encrypted archive "
        "needs the root key, and the restored cluster is encrypted too.\n\n"
        "The restored cluster continues to use the same archive, and everything archived after the "
        "restore point is discarded. See docs/runbooks/lost-everything.md.",
    .exit_status = "  0\tEverything was restored, except for what --allow-partial skipped.\n"
                   "  1\tThe restore did not finish.",
    .options = restore_options,
    .run = run_restore,
};
