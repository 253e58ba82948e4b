/* `tercet recover --into NODE`: every copy is lost, and the groups come back from the archive into
 * the empty folder of one storage node, which heals them to three copies once it runs. */
#include "recover_into.h"

#include "cli/commands.h"
#include "daemon/folder.h"
#include "engine/archive/tails.h"
#include "engine/store/store.h"
#include "env/fs.h"
#include "env/posix/posix.h"
#include "cli/local/layout.h"
#include "cli/local/process.h"
#include "recovery/restore_groups.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <time.h>

enum {
    TIME_BYTES = 40,
};

struct restore {
    struct restore_target to;
    struct layout layout;
    char folder[LAYOUT_PATH_BYTES_MAX + 64];
    char address[64];
    char zone[2];
    struct posix_fs fs;
    struct posix_clock clock;
    struct objstore *archive;
    struct archive_tails *tails; /* of it */
    struct store *store;
    struct restore_groups groups;
    size_t done;
    size_t failed;
};

static int usage_error(const char *why) {
    fprintf(stderr, "tercet recover: %s\n", why);
    return 2;
}

/* ---- what comes back */

/* Up to when every write is there. */
static const char *complete_text(struct restore *r, uint64_t group_id, char text[TIME_BYTES]) {
    struct archive_manifest m = {0};
    uint64_t ms = 0;
    if (archive_log_load(r->archive, r->tails, group_id, &m) == TC_OK)
        for (size_t i = m.segment_count; i > 0 && ms == 0; i--)
            ms = m.segments[i - 1].last_ms;
    if (ms == 0 && m.snapshot_count > 0)
        ms = m.snapshots[m.snapshot_count - 1].wall_ms;
    archive_manifest_deinit(&m);
    time_t seconds = (time_t)(ms / 1000);
    struct tm tm;
    if (ms == 0 || gmtime_r(&seconds, &tm) == NULL)
        return "no write of its own";
    strftime(text, TIME_BYTES, "%Y-%m-%d %H:%M:%S UTC", &tm);
    return text;
}

static void print_group(void *user, const struct restore_told *t) {
    struct restore *r = user;
    char text[TIME_BYTES];
    r->failed += t->why != NULL;
    r->done += t->why == NULL;
    printf("%6" PRIu64 " %-20s %s\n", t->group_id, t->table,
           t->why ? t->why : complete_text(r, t->group_id, text));
    fflush(stdout);
}

/* Named with --group, or all are wanted. */
static bool is_wanted(void *user, uint64_t group_id) {
    const struct restore *r = user;
    bool named = r->to.group_id_count == 0;
    for (size_t i = 0; i < r->to.group_id_count; i++)
        named = named || r->to.group_ids[i] == group_id;
    return named;
}

static int bring_all(struct restore *r) {
    r->groups = (struct restore_groups){.archive = r->archive,
                                        .tails = r->tails,
                                        .fs = &r->fs.fs,
                                        .dir = r->folder,
                                        .store = r->store,
                                        .at_ms = UINT64_MAX,
                                        .is_wanted = is_wanted,
                                        .told = print_group,
                                        .user = r};
    printf("%6s %-20s %s\n", "GROUP", "TABLE", "COMPLETE UNTIL");
    if (!restore_groups_system(&r->groups))
        return 1;
    for (size_t i = 0; i < restore_groups_table_count(&r->groups); i++)
        (void)restore_groups_bring(&r->groups, restore_groups_table(&r->groups, i));
    if (r->done + r->failed < r->to.group_id_count)
        return usage_error("--group: the archived system tables do not know all of them");
    printf("%zu groups are back in %s, %zu are not. Writes later than COMPLETE UNTIL are lost.\n"
           "Start this storage node, then the others with empty folders; `tercet heal --watch` "
           "shows how the copies come back\n",
           r->done, r->folder, r->failed);
    return r->failed ? 1 : 0;
}

/* ---- where to, and from where */

static int find_local(struct restore *r) {
    if (r->to.data)
        snprintf(r->layout.data, sizeof r->layout.data, "%s", r->to.data);
    else
        layout_default_directory(r->layout.data);
    if (layout_load(&r->layout) != TC_OK)
        return usage_error(
            "no local cluster there; name --archive, --folder, --zone and --address");
    const struct layout_daemon *d = layout_find(&r->layout, r->to.node);
    if (d == NULL || strcmp(d->kind, "storage") != 0)
        return usage_error("--into: the cluster has no storage node of that name");
    if (process_find(&r->layout, d) != 0)
        return usage_error(
            "--into: that storage node runs; stop the cluster first: tercet local down");
    snprintf(r->folder, sizeof r->folder, "%s/%s", r->layout.data, d->node);
    snprintf(r->address, sizeof r->address, "127.0.0.1:%u", d->rpc_port);
    r->zone[0] = d->zone;
    r->to.archive = r->layout.archive;
    r->to.folder = r->folder;
    r->to.address = r->address;
    r->to.zone = r->zone;
    return 0;
}

static uint64_t random_bits(void *user) {
    uint64_t bits = 0;
    (void)user;
    return getrandom(&bits, sizeof bits, 0) == (ssize_t)sizeof bits ? bits : posix_mono_ns();
}

static void count_name(void *user, const char *name) {
    (void)name;
    ++*(size_t *)user;
}

/* Until this process ends. What is wrong is told like a daemon's. */
static bool own_folder(const struct restore *r) {
    struct daemon_log *log = daemon_log_new(2, /* json= */ false, DAEMON_LOG_ERROR);
    tc_err err = daemon_folder_own(log, r->to.folder);
    daemon_log_free(log);
    return err == TC_OK;
}

static int open_store(struct restore *r) {
    size_t names = 0;
    struct tc_buf diag = {0};
    struct store_env env = {
        .fs = &r->fs.fs, .clock = &r->clock.clock, .random = random_bits, .user = r};
    struct store_options options = store_options_default();
    tc_err err = tc_fs_mkdir(&r->fs.fs, r->to.folder);
    if (err == TC_EEXISTS)
        err = tc_fs_list(&r->fs.fs, r->to.folder, count_name, &names);
    if (names > 0 && r->to.group_id_count == 0)
        return usage_error("the node's folder is not empty: what is on a disk comes back with "
                           "`tercet recover --lost`; single groups come beside it with --group");
    if (err == TC_OK && !own_folder(r))
        return 1;
    options.node = r->to.node;
    options.zone = r->to.zone;
    options.addr = r->to.address;
    if (err == TC_OK)
        err = store_open(&env, r->to.folder, &options, &diag, &r->store);
    if (err != TC_OK)
        fprintf(stderr, "tercet recover: %s cannot be written: %s\n", r->to.folder,
                tc_err_text(err));
    tc_buf_deinit(&diag);
    return err == TC_OK ? 0 : 1;
}

static int open_archive(struct restore *r) {
    struct archive_url_env env = {.fs = &r->fs.fs,
                                  .clock = &r->clock.clock,
                                  .key_id = getenv("TERCET_S3_KEY_ID"),
                                  .secret = getenv("TERCET_S3_SECRET"),
                                  .seed = random_bits(NULL)};
    tc_err err = archive_url_open(r->to.archive, &env, &r->archive);
    if (err != TC_OK)
        fprintf(stderr, "tercet recover: the archive %s cannot be opened: %s\n", r->to.archive,
                tc_err_text(err));
    else
        r->tails = archive_tails_new(r->archive);
    return err == TC_OK ? 0 : 1;
}

static void free_all(struct restore *r) {
    restore_groups_deinit(&r->groups);
    store_close(r->store);
    archive_tails_free(r->tails);
    objstore_free(r->archive);
}

int restore_run(const struct restore_target *to) {
    struct restore *r = calloc(1, sizeof *r);
    if (r == NULL)
        return 1;
    r->to = *to;
    posix_fs_init(&r->fs);
    posix_clock_init(&r->clock);
    bool named = to->archive && to->folder && to->zone && to->address;
    int code = named ? 0 : find_local(r);
    if (code == 0 && named)
        snprintf(r->folder, sizeof r->folder, "%s", to->folder);
    if (code == 0)
        code = open_archive(r);
    if (code == 0)
        code = open_store(r);
    if (code == 0)
        code = bring_all(r);
    free_all(r);
    free(r);
    return code;
}

static bool take_group(struct restore_target *to, int argc, char **argv, int *i) {
    const char *text = NULL;
    if (!ctl_option(argc, argv, i, "--group", &text) || to->group_id_count == RESTORE_GROUPS_MAX)
        return false;
    to->group_ids[to->group_id_count] = ctl_group_id(text);
    return to->group_ids[to->group_id_count++] != 0;
}

bool restore_option(struct restore_target *to, int argc, char **argv, int *i) {
    return take_group(to, argc, argv, i) || ctl_option(argc, argv, i, "--into", &to->node) ||
           ctl_option(argc, argv, i, "--data", &to->data) ||
           ctl_option(argc, argv, i, "--archive", &to->archive) ||
           ctl_option(argc, argv, i, "--folder", &to->folder) ||
           ctl_option(argc, argv, i, "--zone", &to->zone) ||
           ctl_option(argc, argv, i, "--address", &to->address);
}
