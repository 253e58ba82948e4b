/* `tercet support-bundle`: one archive that describes a cluster, without items or secrets. It reads
 * no system table, so it needs no quorum. */
#include "cli/commands.h"
#include "cli/common/printable.h"
#include "cli/status/status.h"
#include "cluster/admin/cluster.h"
#include "cluster/catalog/fan.h"
#include "cluster/emit/emit.h"
#include "cluster/status/timeline.h"
#include "daemon/metrics/process_metrics.h"
#include "env/posix/posix.h"
#include "proto/arena.h"
#include "proto/methods.h"
#include "shareable.h"
#include "tarball.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define DIRECTORY "tercet-support/"

struct bundle {
    struct cluster *cluster;
    struct status status;
    struct tarball tarball;
    struct tc_buf missing; /* one line for each thing that could not be collected */
};

static void note_missing(struct bundle *b, const char *what, const char *source, const char *why) {
    tc_buf_printf(&b->missing, "%s of %s: %s\n", what, source, why);
    printable_fprintf(stderr, "tercet support-bundle: could not collect the %s of %s: %s\n", what,
                      source, why);
}

static void gather(struct bundle *b) {
    const struct cluster *c = b->cluster;
    struct status *s = &b->status;
    if (!status_gather(c, s)) {
        for (size_t i = 0; i < c->storage_count; i++)
            status_expect_store(s, c->storage[i]);
        status_request_reports(s, c->rpc, CLUSTER_DEADLINE_MS);
    }
    if (!s->is_complete)
        note_missing(b, "reports", "daemons other than storage nodes",
                     "there is no usable list of daemons");
    shareable_filter_status(s);
    status_check(s);
}

static void emit_status(struct bundle *b) {
    status_print(&b->status, /* json= */ true);
}

static void emit_versions(struct bundle *b) {
    emit_object(NULL);
    emit_text("collected", timeline_time(b->tarball.time_s * 1000).text);
    emit_text("deployment", deployment_name(&b->status.deployment));
    emit_text("cli", daemon_version());
    emit_object("daemons");
    for (size_t i = 0; i < b->status.daemon_count; i++)
        if (b->status.daemons[i].report)
            emit_text(b->status.daemons[i].node, b->status.daemons[i].report->version);
    emit_end();
    emit_end();
}

static void emit_events(struct bundle *b) {
    struct timeline t = {0};
    timeline_request(&t, b->cluster->rpc, status_responding(&b->status), b->status.daemon_count,
                     CLUSTER_DEADLINE_MS);
    if (t.source_count == 0)
        note_missing(b, "events", "the cluster", "no daemon sent a history");
    emit_object(NULL);
    timeline_emit(&t, &(struct timeline_filter){0});
    emit_end();
    timeline_deinit(&t);
}

static void emit_topology(struct bundle *b) {
    struct cluster *c = b->cluster;
    (void)cluster_request_reports(c);
    emit_array(NULL);
    for (size_t i = 0; i < c->storage_count; i++) {
        if (c->reports[i])
            shareable_emit_store(c->storage[i], c->reports[i]);
        else
            note_missing(b, "replicas", c->storage[i], "the store does not respond");
    }
    emit_end();
}

static void emit_settings_of(struct bundle *b, const struct status_daemon *d,
                             const struct catalog_response *r) {
    struct tc_arena arena = {0};
    const Tercet__Pb__HealthReply *reply =
        r->err == TC_OK ? proto_arena_unpack(&arena, &tercet__pb__health_reply__descriptor,
                                             tc_buf_slice(&r->payload))
                        : NULL;
    if (reply == NULL) {
        note_missing(b, "settings", d->node, "the daemon does not respond");
    } else if (reply->n_settings == 0) {
        note_missing(b, "settings", d->node,
                     "the daemon runs an older release, or --tls-cert has a restricted role");
    } else {
        emit_object(NULL);
        emit_text("role", d->role);
        emit_text("node", d->node);
        emit_object("settings");
        for (size_t i = 0; i < reply->n_settings; i++) {
            const Tercet__Pb__DaemonSetting *s = reply->settings[i];
            emit_text(s->name, s->withheld ? SHAREABLE_WITHHELD : s->value);
        }
        emit_end();
        emit_end();
    }
    tc_arena_deinit(&arena);
}

static void emit_settings(struct bundle *b) {
    struct status *s = &b->status;
    Tercet__Pb__HealthRequest request = TERCET__PB__HEALTH_REQUEST__INIT;
    request.settings = true;
    const struct catalog_fan fan = {b->cluster->rpc, RPC_DAEMON_HEALTH,
                                    proto_arena_pack(&s->arena, &request.base),
                                    .deadline_ms = CLUSTER_DEADLINE_MS};
    struct catalog_response *responses =
        tc_arena_calloc(&s->arena, s->daemon_count + 1, sizeof *responses);
    catalog_fan(&fan, status_responding(s), s->daemon_count, responses);
    emit_array(NULL);
    for (size_t i = 0; i < s->daemon_count; i++) {
        if (s->daemons[i].report)
            emit_settings_of(b, &s->daemons[i], &responses[i]);
        tc_buf_deinit(&responses[i].payload);
    }
    emit_end();
}

static void add_json(struct bundle *b, const char *path, void (*emit)(struct bundle *b)) {
    struct tc_buf json = {0};
    emit_redirect(&json);
    emit(b);
    emit_redirect(NULL);
    tarball_add(&b->tarball, path, tc_buf_slice(&json));
    tc_buf_deinit(&json);
}

/* The number keeps the paths distinct, although names are shortened and made safe. */
static void add_metrics(struct bundle *b, const struct status_daemon *d, unsigned number) {
    char name[61], path[TARBALL_PATH_BYTES];
    if (d->report == NULL) {
        note_missing(b, "version, metrics and settings", d->node, "the daemon does not respond");
        return;
    }
    snprintf(name, sizeof name, "%.60s", d->node);
    for (char *c = name; *c; c++)
        if (!isalnum((unsigned char)*c))
            *c = '-';
    snprintf(path, sizeof path, DIRECTORY "metrics/%s.%u.txt", name, number);
    tarball_add(&b->tarball, path, tc_slice_str(d->report->metrics));
}

static void collect(struct bundle *b) {
    gather(b);
    for (unsigned i = 0; i < b->status.daemon_count; i++)
        add_metrics(b, &b->status.daemons[i], i);
    add_json(b, DIRECTORY "status.json", emit_status);
    add_json(b, DIRECTORY "versions.json", emit_versions);
    add_json(b, DIRECTORY "events.json", emit_events);
    add_json(b, DIRECTORY "topology.json", emit_topology);
    add_json(b, DIRECTORY "settings.json", emit_settings);
    tarball_add(&b->tarball, DIRECTORY "missing.txt", tc_buf_slice(&b->missing));
    tarball_end(&b->tarball);
}

/* A file that already exists may be readable by others. Devices and pipes keep their mode. */
static bool make_private(int fd) {
    struct stat st;
    return fstat(fd, &st) == 0 && (!S_ISREG(st.st_mode) || fchmod(fd, 0600) == 0);
}

/* On failure, errno has the reason. */
static bool write_file(const char *path, struct tc_slice bytes) {
    const int fd =
        path ? open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600) : dup(STDOUT_FILENO);
    FILE *f = fd >= 0 ? fdopen(fd, "w") : NULL;
    if (f == NULL)
        return false;
    const bool is_written =
        (path == NULL || make_private(fd)) && fwrite(bytes.data, 1, bytes.len, f) == bytes.len;
    return fclose(f) == 0 && is_written;
}

static int run_support_bundle(const struct command_call *call) {
    const char *path = strcmp(call->args[0], "-") == 0 ? NULL : call->args[0];
    const char *name = path ? path : "standard output";
    if (call->json)
        return command_usage_error(call, "--json does not apply, because the output is an archive");
    if (path && path[0] == '-')
        return command_usage_error(call, "unknown option '%s'", path);
    if (path == NULL && isatty(STDOUT_FILENO))
        return command_usage_error(call, "standard output is a terminal; redirect it to a file, "
                                         "and run containers without a TTY");
    struct bundle b = {.cluster = call->cluster, .tarball = tarball_begin(posix_wall_ms() / 1000)};
    collect(&b);
    const bool is_written = write_file(path, tc_buf_slice(&b.tarball.bytes));
    if (is_written)
        printable_fprintf(stderr, "Wrote the support bundle to %s.%s\n", name,
                          b.missing.len ? " Its file missing.txt lists what it lacks." : "");
    else
        printable_fprintf(stderr,
                          "tercet support-bundle: cannot write to %s: %s; choose another file\n",
                          name, strerrordesc_np(errno));
    tc_buf_deinit(&b.tarball.bytes);
    tc_buf_deinit(&b.missing);
    status_deinit(&b.status);
    return is_written ? 0 : 1;
}

const struct command support_bundle_command = {
    .name = "support-bundle",
    .summary = "Write an archive that describes the cluster, without items or secrets.",
    .usage = "support-bundle FILE [options]",
    .description =
        "Write the status, versions, metrics, events, topology and settings of the cluster to "
        "FILE as a .tar.gz archive, or to standard output if FILE is \"-\". This also works "
        "during an outage, and reports what it could not collect.\n\n"
        "The archive has no items, item keys, logs or secrets. It does have addresses, paths, "
        "and the names of nodes, tables, indexes, backups and triggers.",
    .exit_status = "  0\tThe archive was written, possibly with parts missing.\n"
                   "  1\tThe archive could not be written.",
    .args_min = 1,
    .args_max = 1,
    .allows_dash_args = true,
    .access = COMMAND_READS_CLUSTER,
    .run = run_support_bundle,
};
