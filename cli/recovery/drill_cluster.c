#include "drill_cluster.h"

#include "cli/archive/scrub_wait.h"
#include "cli/common/connect.h"
#include "cli/common/files.h"
#include "cli/common/root_key.h"
#include "cli/local/process.h"
#include "cluster/admin/groups.h"
#include "env/posix/millis.h"
#include "schema/backup.h"
#include "scrub/run/run.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define LOG_FILE "daemons.log"
#define CLEAN    TERCET__PB__SCRUB_STATE__SCRUB_CLEAN

enum {
    STORAGE = 0,
    SCRUBBER = 3,
    READY_TIMEOUT_MS = 300000,
    POLL_MS = 200,
    LOG_TAIL_BYTES = 4096,
};

static const enum daemon_id kinds[DRILL_DAEMONS] = {
    [STORAGE] = DAEMON_STORAGE, DAEMON_MEMDS, DAEMON_ARCHIVER, [SCRUBBER] = DAEMON_SCRUBBER};

/* ---- starting */

static bool reserve_port(struct drill_cluster *c, uint16_t first, size_t slot, uint16_t *ret_port) {
    struct sockaddr_in at = {.sin_family = AF_INET,
                             .sin_port = htons((uint16_t)(first ? first + slot : 0)),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    const int fd = c->reserved[slot] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1;
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
        bind(fd, (struct sockaddr *)&at, len) != 0 || listen(fd, 1) != 0 ||
        getsockname(fd, (struct sockaddr *)&at, &len) != 0) {
        fprintf(stderr, "tercet restore: cannot use port %u: %s; choose others with --port\n",
                ntohs(at.sin_port), strerrordesc_np(errno));
        return false;
    }
    *ret_port = ntohs(at.sin_port);
    return true;
}

bool drill_cluster_prepare(struct drill_cluster *c, uint16_t port, struct restore_place *place) {
    struct layout *l = c->layout;
    layout_set_default_archive(l);
    if (mkdir(l->archive + strlen("dir:"), 0700) != 0) {
        fprintf(stderr, "tercet restore: cannot create %s: %s\n", l->archive,
                strerrordesc_np(errno));
        return false;
    }
    for (l->count = 0; l->count < DRILL_DAEMONS; l->count++) {
        struct layout_daemon *d = &l->daemons[l->count];
        *d = (struct layout_daemon){.kind = &daemon_kinds[kinds[l->count]], .zone = 'a'};
        snprintf(d->node, sizeof d->node, "%s-drill", d->kind->name);
        if (!reserve_port(c, port, 2 * l->count, &d->rpc_port) ||
            !reserve_port(c, port, 2 * l->count + 1, &d->admin_port))
            return false;
    }
    memcpy(place->archive, l->archive, sizeof place->archive);
    place->is_archive_private = true;
    restore_place_add_local(place, l, &l->daemons[STORAGE]);
    return true;
}

/* Every other cluster rejects requests with this name. */
static const char *cluster_name(const struct layout *l) {
    return strrchr(l->data, '/') + 1;
}

/* The caller's settings may name the original cluster. A key service needs the other variables. */
static void drop_settings(void) {
    size_t kept = 0;
    for (size_t i = 0; environ[i]; i++)
        if (strncmp(environ[i], "TERCET_", strlen("TERCET_")) != 0)
            environ[kept++] = environ[i];
    environ[kept] = NULL;
    (void)unsetenv("NOTIFY_SOCKET");
    (void)unsetenv("RUNTIME_DIRECTORY");
}

/* Returns only after a failure. */
static void become_daemon(const struct layout *l, const struct layout_daemon *d,
                          const char *root_key_urls) {
    const char *const settings[][2] = {{CLI_ROOT_KEY_VARIABLE, root_key_urls},
                                       {"TERCET_JOBS", "never"},
                                       {"TERCET_TRIM", "false"},
                                       {"TERCET_SNAPSHOT_BYTES", "0"},
                                       {"TERCET_ARCHIVE_PAUSE_MS", "0"},
                                       {"TERCET_VERIFY_BYTES_PER_S", "1024G"},
                                       {"TERCET_SEGMENT_AGE_MS", "200ms"},
                                       {"TERCET_LOG_LEVEL", "warn"}};
    char path[FILES_PATH_BYTES], *argv[LAYOUT_ARGS_MAX + 1] = {0};
    struct layout_args args = {0};
    drop_settings();
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
        if (setenv(settings[i][0], settings[i][1], /* replace= */ 1) != 0)
            return;
    layout_args(l, d, &args);
    for (size_t i = 0; i < args.count; i++) {
        const bool is_name = i > 0 && strcmp(argv[i - 1], "--cluster") == 0;
        argv[i] = (char *)(uintptr_t)(is_name ? cluster_name(l) : layout_arg(&args, i));
    }
    snprintf(path, sizeof path, "%s/%s", l->data, d->node);
    if (!directory_create_all(path))
        return;
    snprintf(path, sizeof path, "%s/" LOG_FILE, l->data);
    const int log = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (log >= 0 && dup2(log, STDOUT_FILENO) >= 0 && dup2(log, STDERR_FILENO) >= 0)
        (void)execv(layout_arg(&args, 0), argv);
}

bool drill_cluster_start(const struct drill_cluster *c, const char *root_key_urls) {
    const struct layout *l = c->layout;
    for (size_t i = 0; i < DRILL_PORTS; i++)
        (void)close(c->reserved[i]);
    for (size_t i = 0; i < l->count; i++) {
        const pid_t pid = process_fork_dependent();
        if (pid < 0)
            return false;
        if (pid > 0)
            continue;
        become_daemon(l, &l->daemons[i], root_key_urls);
        fprintf(stderr, "cannot start %s/tercet-%s: %s\n", l->bin, l->daemons[i].kind->name,
                strerrordesc_np(errno));
        _exit(1);
    }
    return true;
}

/* ---- verifying */

/* The log is about to be deleted. */
static bool fail_with_log(const struct layout *l, const char *why) {
    char path[FILES_PATH_BYTES], tail[LOG_TAIL_BYTES];
    snprintf(path, sizeof path, "%s/" LOG_FILE, l->data);
    FILE *f = fopen(path, "re");
    if (f) {
        (void)fseek(f, -LOG_TAIL_BYTES, SEEK_END); /* a shorter file is read from its start */
        (void)fwrite(tail, 1, fread(tail, 1, sizeof tail, f), stderr);
        (void)fclose(f);
    }
    fprintf(stderr, "tercet restore: the scratch cluster %s; its log is above\n", why);
    return false;
}

static bool is_serving(const struct layout *l, struct cluster *c, size_t group_count) {
    struct groups groups;
    size_t led = 0;
    for (size_t i = 0; i < l->count; i++)
        if (!process_http_ok(l->daemons[i].admin_port, "/readyz"))
            return false;
    if (cluster_request_reports(c) == 0 || c->reports[0]->system_archived == 0)
        return false;
    groups_of(c, &groups);
    for (size_t i = 0; i < groups.count; i++)
        led += groups.at[i].leader != NULL;
    groups_free(&groups);
    return led >= group_count;
}

static bool wait_until_serving(const struct layout *l, struct cluster *c, size_t group_count) {
    const uint64_t until_ms = posix_mono_ms() + READY_TIMEOUT_MS;
    while (!is_serving(l, c, group_count)) {
        if (waitpid(-1, NULL, WNOHANG) != 0)
            return fail_with_log(l, "has lost a daemon");
        if (posix_mono_ms() > until_ms)
            return fail_with_log(l, "does not serve all groups");
        posix_sleep_ms(POLL_MS);
    }
    return true;
}

/* The comparison with other regions does not count, because they are not contacted. */
static bool check_group(const Tercet__Pb__ScrubGroup *g) {
    if (scrub_group_state(g) == CLEAN)
        return true;
    for (size_t i = 0; i < g->n_checks; i++)
        if (g->checks[i]->state != CLEAN)
            fprintf(stderr, "group %" PRIu64 " fails the check \"%s\": %s\n", g->group_id,
                    g->checks[i]->name, g->checks[i]->why);
    for (size_t i = 0; i < g->n_findings; i++)
        fprintf(stderr, "    %s: %s\n", g->findings[i]->copy, g->findings[i]->what);
    return false;
}

/* The reply also has an entry for each comparison of an index with its table. */
static size_t count_scrubbed(const Tercet__Pb__ScrubRunReply *r) {
    size_t count = 0;
    for (size_t i = 0; i < r->n_groups; i++)
        for (size_t k = 0; k < r->groups[i]->n_checks; k++)
            count += strcmp(r->groups[i]->checks[k]->name, "reference") == 0;
    return count;
}

/* A gap cannot be repaired, and does not keep the cluster from being restored. */
static bool check_restore(const Tercet__Pb__ScrubRestore *t) {
    if (strcmp(t->why, SCHEMA_WINDOW_GAP_TEXT) == 0) {
        printf("Gap             in the recovery window of %s; its latest time was tested instead\n",
               t->table);
        return true;
    }
    if (t->state != CLEAN)
        fprintf(stderr, "%s%s of %s cannot be restored: %s\n",
                t->backup_id[0] ? "backup " : "the recovery window", t->backup_id, t->table,
                t->why);
    return t->state == CLEAN;
}

static bool check_reply(const Tercet__Pb__ScrubRunReply *r, size_t group_count) {
    bool is_clean = r->problem[0] == 0 && count_scrubbed(r) == group_count;
    if (!is_clean)
        fprintf(stderr, "The scrub covered %zu of %zu groups. %s\n", count_scrubbed(r), group_count,
                r->problem);
    for (size_t i = 0; i < r->n_groups; i++)
        is_clean &= check_group(r->groups[i]);
    for (size_t i = 0; i < r->n_restores; i++)
        is_clean &= check_restore(r->restores[i]);
    if (is_clean)
        printf("Verified        %zu groups, and %zu backups and recovery windows\n", group_count,
               r->n_restores);
    return is_clean;
}

static bool scrub_all(const struct layout *l, const struct cluster *c, size_t group_count) {
    struct tc_buf response = {0};
    const tc_err err = scrub_wait(c, /* group_id= */ 0, &response);
    Tercet__Pb__ScrubRunReply *reply =
        err == TC_OK ? tercet__pb__scrub_run_reply__unpack(NULL, response.len, response.data)
                     : NULL;
    const bool is_clean =
        reply ? check_reply(reply, group_count) : fail_with_log(l, "did not finish its scrub");
    tercet__pb__scrub_run_reply__free_unpacked(reply, NULL);
    tc_buf_deinit(&response);
    return is_clean;
}

bool drill_cluster_verify(const struct drill_cluster *c, size_t group_count) {
    const struct layout *l = c->layout;
    char storage[CLUSTER_ADDR_BYTES_MAX], scrubber[CLUSTER_ADDR_BYTES_MAX];
    struct cluster cluster;
    snprintf(storage, sizeof storage, "127.0.0.1:%u", l->daemons[STORAGE].rpc_port);
    snprintf(scrubber, sizeof scrubber, "127.0.0.1:%u", l->daemons[SCRUBBER].rpc_port);
    const struct cluster_options to = {
        .storage = storage, .scrubber = scrubber, .name = cluster_name(l)};
    drop_settings();
    if (!connect_cluster(&cluster, to, COMMAND_CHANGES_CLUSTER))
        return false;
    const bool is_clean =
        wait_until_serving(l, &cluster, group_count) && scrub_all(l, &cluster, group_count);
    cluster_close(&cluster);
    return is_clean;
}
