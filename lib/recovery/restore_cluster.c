/* `tercet restore`: every disk is lost, and the whole cluster comes back from its archive, at one
 * moment, into the empty folder of one storage node, which heals the others once it runs
 * (docs/runbooks/lost-everything.md).
 *
 * Nothing but that folder is written until all groups are there. Only then the archive follows, and
 * last the folder may be opened. A run that was stopped is continued by the next one. */
#include "cli/commands.h"
#include "daemon/folder.h"
#include "engine/archive/tails.h"
#include "engine/archive/timeline.h"
#include "engine/reference/reference.h"
#include "engine/store/store.h"
#include "engine/system/system.h"
#include "env/posix/posix.h"
#include "cli/local/process.h"
#include "cli/common/progress.h"
#include "recovery/restore_groups.h"
#include "recovery/restore_timeline.h"
#include "recovery/restore_point.h"
#include "cli/recovery/restore_place.h"
#include "recovery/restore_state.h"
#include "recovery/restore_time.h"
#include "restore/moments/moments.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

enum {
    TRIES_MAX = 20,
    TOKEN_LIFETIME_MS = 600000, /* of a ClientRequestToken */
};

static const char usage[] =
    "usage: tercet restore [--archive URL] [--until TIME] [--partly] [--data DIR | --config FILE]\n"
    "\n"
    "All disks of a cluster are lost: brings everything back from the archive, at one moment, into "
    "the\n"
    "empty folder of one storage node. Start that node then; the others get their copies from it.\n"
    "Stopped in the middle, it goes on where it was when it is run again.\n"
    "\n"
    "  --archive URL   dir:PATH or s3://BUCKET/PREFIX?endpoint=URL (default: as configured). The\n"
    "                  cluster goes on in it: what it has beyond the moment is given up\n"
    "  --until TIME    2026-12-24T14:03:07, in UTC (default: the last moment up to which the "
    "archive\n"
    "                  has everything)\n"
    "  --partly        go on although some groups cannot be restored; they are named\n"
    "  --data DIR      the local cluster there (default ~/.local/share/tercet); a new one if "
    "there\n"
    "                  is none, at --port N (default 8000)\n"
    "  --config FILE   instead: this machine of a cluster that `tercet init` made (default, where\n"
    "                  there is no local cluster: /etc/tercet/tercet.conf)\n"
    "\n"
    "See docs/runbooks/lost-everything.md. Exit status: 0 everything was restored, except for "
    "what\n"
    "--partly left out; 1 the restore is not finished; 2 wrong usage.\n";

struct job {
    struct restore_place place;
    struct restore_place_options where;
    uint64_t until_ms; /* --until; 0: not given */
    bool partly;
    struct posix_fs fs;
    struct posix_clock clock;
    struct objstore *archive;
    struct archive_tails *tails; /* of its bundles */
    struct restore_state state;
    struct store *store;
    struct restore_groups groups;
    struct progress progress;
    uint64_t newest_ms; /* write of the group in the archive that is being restored */
    uint64_t
        sealed_ms; /* the moment lies within a split or merge that began then; 0: it does not */
    size_t lost;   /* groups */
    struct tc_buf incomplete; /* the names of the tables of those groups, separated by commas */
    struct tc_buf reset_ids;  /* ids (uint64_t) of the internal tables that cannot be restored */
    bool system_is_due;       /* the system group is restored last, when reset_ids is known */
    bool guessed;             /* the archive has no recorded restore point */
};

static int fail(const char *why) {
    fprintf(stderr, "tercet restore: %s\n", why);
    return 1;
}

/* ---- one group */

/* Does the archive have more of the group than is restored, or nothing yet? */
static tc_err ends_elsewhere(struct job *j, uint64_t group_id, struct reference *from, bool *ret) {
    struct archive_manifest m = {0};
    uint64_t chain = 0;
    tc_err err = archive_log_load(j->archive, j->tails, group_id, &m);
    j->newest_ms = err == TC_OK ? restore_moment_newest(&m) : 0;
    *ret = err == TC_ENOTFOUND || archive_manifest_last(&m, &chain) != reference_mark(from).index;
    archive_manifest_deinit(&m);
    return err == TC_ENOTFOUND ? TC_OK : err;
}

static tc_err system_records(struct job *j, struct reference *from, struct restore_records *ret) {
    struct tc_buf ids = {0};
    uint64_t highest = 0;
    /* A table's versions count up from its creation time in milliseconds. */
    const struct restore_reset reset = {tc_buf_slice(&j->reset_ids), j->groups.end_ms};
    tc_err err = pass_archived_groups(j->archive, &ids);
    if (err == TC_OK && ids.len > 0)
        memcpy(&highest, ids.data + ids.len - sizeof highest, sizeof highest);
    tc_buf_deinit(&ids);
    return err == TC_OK ? restore_records_make(from, highest + 1, reset, ret) : err;
}

static tc_err make_line(struct job *j, const Tercet__Pb__Partition *p, const char *table,
                        struct reference *from, struct tc_buf *object) {
    struct restore_records records = {0};
    struct restore_line line = {.partition = p, .table = table, .at_ms = j->state.at_ms};
    tc_err err = p->group_id == SYSTEM_GID ? system_records(j, from, &records) : TC_OK;
    line.mutations = records.mutations;
    line.mutation_count = records.count;
    if (err == TC_OK)
        err = restore_line_make(&line, from, object);
    if (err == TC_OK && !restore_state_save_line(&j->state, p->group_id, tc_buf_slice(object)))
        err = TC_EIO;
    restore_records_free(&records);
    return err;
}

/* The entries of an earlier run stay: the group may have been written with them. */
static tc_err goes_on(void *user, const Tercet__Pb__Partition *p, const char *table,
                      struct reference *from) {
    struct job *j = user;
    struct tc_buf object = {0};
    bool always = p->group_id == SYSTEM_GID, beyond = false;
    tc_err err = TC_OK;
    j->newest_ms = 0;
    if (restore_state_load_line(&j->state, p->group_id, &object)) {
        err = restore_line_apply(tc_buf_slice(&object), from);
    } else {
        err = ends_elsewhere(j, p->group_id, from, &beyond);
        if (err == TC_OK && (always || beyond))
            err = make_line(j, p, table, from, &object);
    }
    tc_buf_deinit(&object);
    return err;
}

static bool is_wanted(void *user, uint64_t group_id) {
    const struct job *j = user;
    return (group_id != SYSTEM_GID || j->system_is_due) &&
           tc_map_get(&j->state.groups, tc_map_u64_key(&group_id)) == NULL;
}

/* The canaries' tables and the token table. The cluster works if they start empty. */
static bool is_own(const char *table) {
    return strncmp(table, SYSTEM_TABLE_PREFIX, strlen(SYSTEM_TABLE_PREFIX)) == 0;
}

/* An empty token table could let a recent transaction run twice, so the operator must agree. */
static bool may_start_empty(const struct job *j, const char *table) {
    bool has_tokens = strcmp(table, SYSTEM_TOKEN_TABLE) == 0 &&
                      j->state.at_ms + TOKEN_LIFETIME_MS > posix_wall_ms();
    return is_own(table) && (j->partly || !has_tokens);
}

static const char tokens_advice[] =
    "It holds client request tokens that are still valid. With --partly, a transaction that a "
    "client retries may run twice.\nTo avoid that, run the restore again when the restore point "
    "is ten minutes old.\n";

static void told(void *user, const struct restore_told *t) {
    struct job *j = user;
    if (t->sealed_ms != 0) {
        j->sealed_ms = t->sealed_ms;
    } else if (t->why && may_start_empty(j, t->table)) {
        progress_clear(&j->progress);
        fprintf(stderr,
                "The internal table %s will be created again, empty (group %" PRIu64 ": %s)\n",
                t->table, t->group_id, t->why);
    } else if (t->why) {
        progress_clear(&j->progress);
        fprintf(stderr, "group %" PRIu64 " of %s is not restored: %s\n", t->group_id, t->table,
                t->why);
        if (strcmp(t->table, SYSTEM_TOKEN_TABLE) == 0)
            fputs(tokens_advice, stderr);
        j->lost++;
    } else {
        if (t->is_new && !is_own(t->table)) {
            progress_clear(&j->progress);
            fprintf(stderr,
                    "group %" PRIu64
                    " of %s starts empty: it had just been created, and has no archive yet\n",
                    t->group_id, t->table);
        }
        const struct restore_done d = {.items = is_own(t->table) ? 0 : t->items,
                                       .bytes = is_own(t->table) ? 0 : t->bytes,
                                       .newest_ms = j->newest_ms};
        if (!restore_state_add(&j->state, t->group_id, &d))
            fprintf(stderr, "tercet restore: progress is not noted: a next run repeats it\n");
    }
    if (j->progress.whole > 0) /* it is known how many there are */
        progress_tell(&j->progress, j->state.groups.count, j->state.groups.count);
}

/* ---- all groups */

static uint64_t random_bits(void *user) {
    uint64_t bits = 0;
    (void)user;
    return getrandom(&bits, sizeof bits, 0) == (ssize_t)sizeof bits ? bits : posix_mono_ns();
}

static bool open_store(struct job *j) {
    struct tc_buf diag = {0};
    struct store_env env = {
        .fs = &j->fs.fs, .clock = &j->clock.clock, .random = random_bits, .user = j};
    struct store_options options = store_options_default();
    options.node = j->place.node;
    options.zone = j->place.zone;
    options.addr = j->place.address;
    tc_err err = store_open(&env, j->place.folder, &options, &diag, &j->store);
    if (err != TC_OK)
        fprintf(stderr, "tercet restore: %s cannot be written: %s\n", j->place.folder,
                tc_err_text(err));
    tc_buf_deinit(&diag);
    return err == TC_OK;
}

static uint64_t group_count(const struct restore_groups *g) {
    uint64_t count = 1;
    for (size_t i = 0; i < restore_groups_table_count(g); i++) {
        const Tercet__Pb__TableDescriptor *d = restore_groups_table(g, i);
        if (d->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING)
            continue;
        count += d->n_group_ids;
        for (size_t k = 0; k < d->n_indexes; k++)
            count += d->indexes[k]->n_group_ids;
    }
    return count;
}

static void bring_table(struct job *j, const Tercet__Pb__TableDescriptor *d) {
    if (restore_groups_bring(&j->groups, d))
        return;
    if (is_own(d->name))
        tc_buf_append(&j->reset_ids, &d->table_id, sizeof d->table_id);
    else
        tc_buf_printf(&j->incomplete, "%s%s", j->incomplete.len > 0 ? ", " : "", d->name);
}

static bool bring_all(struct job *j) {
    tc_buf_clear(&j->reset_ids);
    tc_buf_clear(&j->incomplete);
    j->system_is_due = false;
    restore_groups_deinit(&j->groups);
    j->groups = (struct restore_groups){.archive = j->archive,
                                        .tails = j->tails,
                                        .fs = &j->fs.fs,
                                        .dir = j->state.dir,
                                        .store = j->store,
                                        .at_ms = j->state.at_ms,
                                        .may_be_new = true,
                                        .is_wanted = is_wanted,
                                        .goes_on = goes_on,
                                        .told = told,
                                        .user = j};
    tc_err err = moments_newest(j->archive, &j->groups.complete_ms);
    if (err != TC_OK && err != TC_ENOTFOUND) {
        fprintf(stderr, "tercet restore: the archive cannot be read: %s\n",
                objstore_why(j->archive, err));
        return false;
    }
    j->progress = (struct progress){.verb = "restoring", .unit = "groups"};
    if (!restore_groups_system(&j->groups))
        return false;
    j->progress.whole = group_count(&j->groups);
    progress_begin(&j->progress, j->state.groups.count, j->state.groups.count);
    for (size_t i = 0; i < restore_groups_table_count(&j->groups) && j->sealed_ms == 0; i++)
        bring_table(j, restore_groups_table(&j->groups, i));
    j->system_is_due = j->sealed_ms == 0 && (j->lost == 0 || j->partly);
    bool done = j->system_is_due ? restore_groups_bring_system(&j->groups) : j->sealed_ms == 0;
    progress_clear(&j->progress);
    return done;
}

/* ---- the steps */

static bool open_archive(struct job *j) {
    struct archive_url_env env = {.fs = &j->fs.fs,
                                  .clock = &j->clock.clock,
                                  .key_id = getenv("TERCET_S3_KEY_ID"),
                                  .secret = getenv("TERCET_S3_SECRET"),
                                  .seed = random_bits(NULL),
                                  .shared = true};
    tc_err err = archive_url_open(j->place.archive, &env, &j->archive);
    if (err != TC_OK)
        fprintf(stderr, "tercet restore: the archive %s cannot be opened: %s\n", j->place.archive,
                tc_err_text(err));
    else
        j->tails = archive_tails_new(j->archive);
    return err == TC_OK;
}

/* Two clusters in one archive would spoil it for both. */
static bool is_past(struct job *j) {
    return j->place.is_alone || restore_moment_is_past(j->archive, j->tails, j->place.archive);
}

/* Go on with an earlier run, or begin. */
static bool prepare(struct job *j) {
    char text[RESTORE_TIME_BYTES];
    struct restore_state *s = &j->state;
    struct daemon_log *log = daemon_log_new(2, /* json= */ false, DAEMON_LOG_ERROR);
    tc_err err = daemon_folder_own(log, j->place.folder);
    daemon_log_free(log);
    if (err != TC_OK || !restore_state_open(j->place.folder, s))
        return false;
    bool other =
        strcmp(s->archive, j->place.archive) != 0 || (j->until_ms != 0 && j->until_ms != s->at_ms);
    if (s->at_ms != 0 && s->ends && other) {
        fprintf(
            stderr,
            "tercet restore: an earlier run has begun to end the archive %s at %s: run it again "
            "without --until\n",
            s->archive, restore_time_text(s->at_ms, text));
        return false;
    }
    if (s->at_ms != 0 && !other) {
        fprintf(stderr, "An earlier run restored %zu groups as of %s: going on\n", s->groups.count,
                restore_time_text(s->at_ms, text));
        return true;
    }
    struct restore_moment moment;
    if (!restore_moment_choose(j->archive, j->tails, j->place.archive, j->until_ms, &moment))
        return false;
    j->guessed = !moment.is_known;
    return restore_state_begin(s, j->place.folder, j->place.archive, moment.at_ms);
}

/* Within a split or merge the records do not name what holds the items: just before it they do. */
static bool restore(struct job *j) {
    for (int tries = 0; tries < TRIES_MAX; tries++) {
        if (!open_store(j))
            return false;
        j->sealed_ms = 0;
        j->lost = 0;
        if (bring_all(j))
            return true;
        store_close(j->store);
        j->store = NULL;
        if (j->sealed_ms == 0 || j->state.ends)
            return false;
        fprintf(stderr, "A partition was being split or merged at that moment: going back to just "
                        "before it\n");
        if (!restore_state_begin(&j->state, j->place.folder, j->place.archive, j->sealed_ms - 1))
            return false;
    }
    return false;
}

static bool follow(struct job *j, struct intake *in, uint64_t group_id) {
    struct tc_buf object = {0}, why = {0};
    tc_err err = TC_OK;
    if (restore_state_load_line(&j->state, group_id, &object))
        err = restore_line_offer(tc_buf_slice(&object), in, &why);
    if (err != TC_OK)
        fprintf(stderr, "tercet restore: the archive of group %" PRIu64 " does not follow: %.*s\n",
                group_id, TC_SLICE_ARGS(tc_buf_slice(&why)));
    tc_buf_deinit(&object);
    tc_buf_deinit(&why);
    return err == TC_OK;
}

/* The archive gives up what it has beyond the moment. The new timeline comes last, so that daemons
 * which were left running drop whatever they cached until then. */
static bool end_archive(struct job *j) {
    struct intake *in = intake_new(j->archive, /* compress= */ true);
    size_t at = 0;
    struct tc_slice key;
    void *value;
    bool done =
        restore_state_end(&j->state) && moments_go_back(j->archive, j->state.at_ms) == TC_OK;
    while (done && tc_map_next(&j->state.groups, &at, &key, &value)) {
        uint64_t group_id = 0;
        memcpy(&group_id, key.data, sizeof group_id);
        done = follow(j, in, group_id);
    }
    intake_free(in);
    return done && archive_timeline_begin(j->archive, random_bits(NULL)) == TC_OK;
}

/* ---- what is told */

static size_t table_count(const struct job *j) {
    size_t count = 0;
    for (size_t i = 0; i < restore_groups_table_count(&j->groups); i++) {
        const Tercet__Pb__TableDescriptor *d = restore_groups_table(&j->groups, i);
        count += d->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING && !is_own(d->name);
    }
    return count;
}

static void report(const struct job *j, uint64_t began_ms) {
    char until[RESTORE_TIME_BYTES], newest[RESTORE_TIME_BYTES];
    uint64_t at_ms = j->state.at_ms, last_ms = j->state.sum.newest_ms;
    uint64_t took_ms = process_now_ms() - began_ms;
    printf("Restored %zu tables with %s items, %s, in %" PRIu64 ".%" PRIu64 " s\n", table_count(j),
           progress_count(j->state.sum.items).text, progress_bytes(j->state.sum.bytes).text,
           took_ms / 1000, took_ms % 1000 / 100);
    printf("Complete up to  %s%s\n", restore_time_text(at_ms, until),
           j->guessed ? ", as far as is known" : "");
    if (last_ms > at_ms)
        printf("Lost            what was written after that. The archive shows writes up to %s: "
               "%" PRIu64 ".%" PRIu64 " s of them at least\n",
               restore_time_text(last_ms, newest), (last_ms - at_ms) / 1000,
               (last_ms - at_ms) % 1000 / 100);
    else
        printf("Lost            what was written after that; the archive shows nothing later\n");
    if (j->lost > 0)
        printf("Missing         %zu groups, named above\n"
               "Incomplete      %.*s\n"
               "Requests for the missing groups fail, and so do requests for items in other tables "
               "that a\n"
               "transaction with them has locked. Copy what you need from these tables, then "
               "delete them.\n",
               j->lost, TC_SLICE_ARGS(tc_buf_slice(&j->incomplete)));
    (void)fflush(stdout);
}

static void print_next_steps(const struct job *j) {
    printf("\nNow start the cluster, this storage node first:\n\n%s\n\n"
           "It serves at once, with one copy of everything; `tercet heal --watch` shows how the "
           "others come back.\nIt goes on in the archive %s.\n"
           "Never start a lost disk again with what is on it.\n",
           j->place.next, j->place.archive);
}

static int run(struct job *j) {
    uint64_t began_ms = process_now_ms();
    if (!restore_place_find(&j->where, &j->place) || !open_archive(j) || !is_past(j) || !prepare(j))
        return 1;
    if (!restore(j))
        return fail("nothing was changed but this node's folder; run it again to go on");
    if (j->lost > 0 && !j->partly)
        return fail("not everything can be restored, see above. Run it again to try again, or with "
                    "--partly to go on without");
    if (!end_archive(j))
        return fail("the archive could not be written: run it again to go on");
    store_close(j->store);
    j->store = NULL;
    /* A finished restore cannot be run again, so the operator learns what was lost before that. */
    report(j, began_ms);
    if (!restore_state_finish(&j->state, j->place.folder))
        return fail("the folder could not be written: run it again to go on");
    print_next_steps(j);
    return 0;
}

static bool parse(struct job *j, int argc, char **argv) {
    const char *until = NULL;
    struct restore_place_options *o = &j->where;
    for (int i = 0; i < argc; i++) {
        if (strcmp(argv[i], "--partly") == 0)
            j->partly = true;
        else if (!ctl_option(argc, argv, &i, "--archive", &o->archive) &&
                 !ctl_option(argc, argv, &i, "--until", &until) &&
                 !ctl_option(argc, argv, &i, "--data", &o->data) &&
                 !ctl_option(argc, argv, &i, "--port", &o->port) &&
                 !ctl_option(argc, argv, &i, "--config", &o->config))
            return false;
    }
    if (until == NULL || restore_time_parse(until, &j->until_ms))
        return true;
    fprintf(stderr, "tercet restore: --until takes a time in UTC, like 2026-12-24T14:03:07\n");
    return false;
}

int ctl_restore(int argc, char **argv) {
    struct job *j = calloc(1, sizeof *j);
    int code = 2;
    if (ctl_help_asked(argc, argv)) {
        fputs(usage, stdout);
        code = 0;
    } else if (j && parse(j, argc, argv)) {
        posix_fs_init(&j->fs);
        posix_clock_init(&j->clock);
        code = run(j);
        restore_groups_deinit(&j->groups);
        store_close(j->store);
        restore_state_close(&j->state);
        tc_buf_deinit(&j->reset_ids);
        tc_buf_deinit(&j->incomplete);
        archive_tails_free(j->tails);
        objstore_free(j->archive);
    } else {
        fputs(usage, stderr);
    }
    free(j);
    return code;
}
