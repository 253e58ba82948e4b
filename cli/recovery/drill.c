/* A child process does the work, so that this one can clean up however the work ends. */
#include "drill.h"

#include "cli/common/connect.h"
#include "cli/common/progress.h"
#include "cli/common/root_key.h"
#include "cli/local/local.h"
#include "cli/local/process.h"
#include "cli/transfer/interrupt.h"
#include "drill_cluster.h"
#include "env/posix/millis.h"
#include "print_message.h"
#include "restore/copy/copy.h"
#include "restore/recovery/restore_undo.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define SOURCE_OPTIONS(X)                                                                          \
    X(STRING, config, "", 0, 4096, "file", "the configuration file")                               \
    X(STRING, archive, "", 0, 1024, "URL", "the cluster's archive")                                \
    X(STRING, root_key, "", 0, 4096, "URL,...", "the cluster's root keys")
DAEMON_OPTIONS(source_options, "Drill", SOURCE_OPTIONS)

struct drill {
    const struct drill_options *options;
    const char *source_url;
    const char *root_key_urls;
    struct daemon_options parser; /* owns the strings from a configuration file */
    struct layout original;       /* owns those of a local cluster */
    struct layout scratch;
    struct restore_place place;
    struct archive_copy copy;
    struct progress progress;
};

/* ---- the source */

static bool read_config(struct drill *d, const char *config, struct source_options *ret) {
    char program[] = "tercet-storage", flag[] = "--config", path[4097];
    char *argv[] = {program, flag, path, NULL};
    snprintf(path, sizeof path, "%s", config);
    d->parser.daemon = "tercet";
    daemon_options_add(&d->parser, source_options_table(), ret);
    if (daemon_options_parse(&d->parser, 3, argv, NULL, NULL) == TC_OK)
        return true;
    fprintf(stderr, "tercet restore: %.*s\n", TC_SLICE_ARGS(tc_buf_slice(&d->parser.problem)));
    return false;
}

static bool find_source(struct drill *d) {
    const struct restore_place_options *o = d->options->source;
    const char *variable = getenv(CLI_ROOT_KEY_VARIABLE), *config = o->config;
    struct source_options found = {.archive = "", .root_key = CRYPTO_DEVELOPMENT_KEY_NAME};
    snprintf(d->original.data, sizeof d->original.data, "%s", o->data ? o->data : "");
    if (config == NULL &&
        (o->data ? layout_load(&d->original) == TC_OK : connect_find_local(&d->original)))
        found = (struct source_options){.archive = d->original.archive,
                                        .root_key = layout_root_key(&d->original)};
    else if (config == NULL && o->data == NULL && access(CLUSTER_MACHINE_CONFIG, R_OK) == 0)
        config = CLUSTER_MACHINE_CONFIG;
    if (config && !read_config(d, config, &found))
        return false;
    d->source_url = o->archive ? o->archive : found.archive;
    d->root_key_urls = o->root_key               ? o->root_key
                       : variable && variable[0] ? variable
                                                 : found.root_key;
    if (d->source_url[0] == 0) {
        fprintf(stderr, "tercet restore: no cluster with an archive was found; give --archive\n");
        return false;
    }
    return cli_root_key_open(d->root_key_urls, /* config= */ NULL, /* local_directory= */ NULL,
                             &d->place.root_key);
}

static void print_message(void *user, bool is_error, const char *text) {
    (void)user;
    print_recovery_message("restore", is_error, text);
}

static void print_progress(void *user, uint64_t done, uint64_t total) {
    struct drill *d = user;
    d->progress.total = total;
    progress_update(&d->progress, d->copy.objects, done);
}

static bool run_copy(struct drill *d, const struct offline_node *from, struct offline_node *to) {
    d->copy = (struct archive_copy){.source = from->archive,
                                    .target = to->archive,
                                    .run_id = offline_node_random(NULL),
                                    .source_keys = from->access.keys,
                                    .scratch_fs = &to->fs.fs,
                                    .scratch_dir = d->scratch.data,
                                    .progress = print_progress,
                                    .user = d};
    d->progress = (struct progress){.verb = "copying", .unit = "objects"};
    progress_begin(&d->progress, /* count= */ 0, /* done= */ 0);
    const tc_err err = archive_copy_run(&d->copy);
    progress_clear(&d->progress);
    if (err == TC_OK)
        printf("Copied %s objects, %s, in %.1f s\n", progress_count(d->copy.objects).text,
               progress_bytes(d->copy.bytes).text, progress_seconds(&d->progress));
    else if (d->copy.defects.len > 0)
        fprintf(stderr, "%.*stercet restore: the archive has defects; see %s\n",
                TC_SLICE_ARGS(tc_buf_slice(&d->copy.defects)),
                connect_page("docs/runbooks/damaged-page.md").text);
    else
        fprintf(stderr, "tercet restore: %.*s\n", TC_SLICE_ARGS(tc_buf_slice(&d->copy.why)));
    if (err == TC_EFULL)
        fprintf(stderr, "The drill's copy is in %s. Give --scratch a directory with more space.\n",
                d->scratch.data);
    archive_copy_deinit(&d->copy);
    return err == TC_OK;
}

static bool copy_source(struct drill *d) {
    static const struct recovery_reporter reporter = {.message = print_message};
    struct offline_node to = restore_place_node(&d->place, 0, &reporter), from = to;
    from.archive_url = d->source_url;
    const bool is_copied = offline_node_read_archive(&from, /* is_shared= */ false) &&
                           restore_undo_check_finished(&from) &&
                           offline_node_read_archive(&to, /* is_shared= */ false) &&
                           run_copy(d, &from, &to);
    offline_node_close(&from);
    offline_node_close(&to);
    return is_copied;
}

/* ---- the work */

static bool rehearse(struct drill *d, const char *directory) {
    const uint64_t began_ms = posix_mono_ms(), wall_ms = posix_wall_ms();
    struct drill_cluster cluster = {.layout = &d->scratch};
    if (!find_source(d) || !local_set_paths(&d->scratch, directory) ||
        !drill_cluster_prepare(&cluster, d->options->port, &d->place) || !copy_source(d))
        return false;
    const struct cluster_restore *r = d->options->restore(&d->place);
    if (r == NULL || !drill_cluster_start(&cluster, d->root_key_urls) ||
        !drill_cluster_verify(&cluster, r->state.groups.count))
        return false;
    printf("Age of the data %" PRIu64 " s, when the drill began\nTime taken      %.1f s\n",
           wall_ms > r->state.at_ms ? (wall_ms - r->state.at_ms) / 1000 : 0,
           (double)(posix_mono_ms() - began_ms) / 1000);
    return r->state.verdict == RESTORE_COMPLETE && !r->lacks_secrets;
}

/* ---- cleaning up */

static int wait_for_work(pid_t worker, const sigset_t *signals) {
    int status = 0, received = 0;
    while (waitpid(worker, &status, WNOHANG) == 0)
        if (sigwait(signals, &received) != 0 || received != SIGCHLD) {
            (void)kill(worker, SIGKILL);
            return INTERRUPT_EXIT_STATUS;
        }
    return status == 0 ? 0 : 1;
}

/* The daemons die with the worker and become children of this process, which can thus wait until
 * nothing writes to the directory. */
static int supervise(const struct drill_options *o, const char *directory,
                     const sigset_t *signals) {
    static struct drill d;
    (void)signal(SIGCHLD, SIG_DFL);
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    const pid_t worker = process_fork_dependent();
    if (worker == 0) {
        d.options = o;
        const bool has_passed = rehearse(&d, directory);
        (void)fflush(NULL);
        _exit(has_passed ? 0 : 1);
    }
    const int code = worker < 0 ? 1 : wait_for_work(worker, signals);
    while (wait(NULL) > 0) {
    }
    return code;
}

int drill_run(const struct drill_options *o) {
    static const int awaited[] = {SIGCHLD, SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE};
    char directory[LAYOUT_PATH_BYTES_MAX];
    sigset_t signals;
    sigemptyset(&signals);
    for (size_t i = 0; i < sizeof awaited / sizeof *awaited; i++) {
        struct sigaction action = {0};
        (void)sigaction(awaited[i], NULL, &action);
        if (awaited[i] != SIGHUP || action.sa_handler != SIG_IGN) /* respect nohup */
            sigaddset(&signals, awaited[i]);
    }
    (void)sigprocmask(SIG_BLOCK, &signals, NULL);
    snprintf(directory, sizeof directory, "%s/tercet-drill-XXXXXX",
             o->scratch ? o->scratch : "/var/tmp");
    if (mkdtemp(directory) == NULL) {
        fprintf(stderr,
                "tercet restore: cannot create %s: %s; choose another place with --scratch\n",
                directory, strerrordesc_np(errno));
        return 1;
    }
    fprintf(stderr, "Rehearsing a restore in %s\n", directory);
    int code = supervise(o, directory, &signals);
    directory_remove_tree(directory);
    if (access(directory, F_OK) == 0) {
        fprintf(stderr,
                "tercet restore: cannot delete %s, which holds restored data; delete it yourself\n",
                directory);
        code = 1;
    }
    puts(code == 0   ? "The drill passed."
         : code == 1 ? "The drill FAILED, for the reasons above."
                     : "The drill was interrupted.");
    return code;
}
