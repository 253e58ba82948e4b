/* `tercet local`: a three-zone cluster on one machine, with each daemon in its own process. */
#include "local.h"
#include "admin/clock.h"
#include "admin/directory.h"
#include "cli/commands.h"
#include "cli/common/json.h"
#include "env/posix/posix.h"
#include "local_lock.h"
#include "process.h"

#include <arpa/inet.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

struct local_options {
    const char *data;
    const char *port;
    const char *archive;
    const char *nodes_per_zone;
    const char *store_threads;
    const char *listen;
    bool foreground;
    bool fresh;
    bool json;
};

static struct local_options options;

bool local_resolve(const char *path, char ret[LAYOUT_PATH_BYTES_MAX]) {
    char *found = realpath(path, NULL); /* up to PATH_MAX */
    bool fits = found && strlen(found) < LAYOUT_PATH_BYTES_MAX;
    if (fits)
        memcpy(ret, found, strlen(found) + 1);
    free(found);
    return fits;
}

static bool set_paths(struct layout *l, const char *wanted) {
    char data[LAYOUT_PATH_BYTES_MAX];
    if (wanted)
        snprintf(data, sizeof data, "%s", wanted);
    else
        layout_default_directory(data);
    if (!directory_create_all(data) || !local_resolve(data, l->data)) {
        fprintf(stderr,
                "tercet local: cannot create the directory %s; choose another with --data\n", data);
        return false;
    }
    ssize_t len = readlink("/proc/self/exe", l->bin, sizeof l->bin - 1);
    if (len <= 0)
        return false;
    l->bin[len] = '\0';
    *strrchr(l->bin, '/') = '\0';
    return true;
}

/* A cluster may grow but not shrink, because the removed nodes could hold the last replicas of
 * some data. what names the setting in the error. */
static bool set_number(uint16_t *number, const char *text, uint16_t max, const char *option,
                       const char *what, bool fresh) {
    if (text == NULL)
        return true;
    char *end;
    unsigned long count = strtoul(text, &end, 10);
    if (*end || count < 1 || count > max) {
        fprintf(stderr, "tercet local: %s takes a number from 1 to %u\n", option, max);
        return false;
    }
    if (count < *number && !fresh) {
        fprintf(stderr,
                "tercet local: this cluster has %u %s and cannot shrink, because data could be "
                "lost. Keep that number, or "
                "delete the data with --fresh. To retire a node, run `tercet drain NODE` and then "
                "stop the node\n",
                *number, what);
        return false;
    }
    *number = (uint16_t)count;
    return true;
}

static bool set_nodes(struct layout *l, const struct local_options *o) {
    return set_number(&l->nodes_per_zone, o->nodes_per_zone, LAYOUT_NODES_PER_ZONE_MAX,
                      "--nodes-per-zone", "storage nodes per zone", o->fresh) &&
           set_number(&l->store_threads, o->store_threads, LAYOUT_STORE_THREADS_MAX,
                      "--store-threads", "stores in each storage node", o->fresh);
}

static bool set_port(struct layout *l, const struct local_options *o) {
    char *end = NULL;
    unsigned long port = o->port ? strtoul(o->port, &end, 10) : l->port;
    if (end && (*end || end == o->port || port < 1024 || port > 65000)) {
        fprintf(stderr, "tercet local: --port takes a number from 1024 to 65000\n");
        return false;
    }
    l->port = (uint16_t)port;
    return true;
}

/* "::1" is written as "[::1]" wherever a port follows. */
static bool set_listen(struct layout *l, const struct local_options *o) {
    struct in6_addr address;
    const char *text = o->listen;
    if (text == NULL)
        return true;
    if (inet_pton(AF_INET, text, &address) == 1)
        snprintf(l->listen, sizeof l->listen, "%s", text);
    else if (inet_pton(AF_INET6, text, &address) == 1)
        snprintf(l->listen, sizeof l->listen, "[%s]", text);
    else {
        fprintf(stderr,
                "tercet local: --listen takes an address of this machine, like 0.0.0.0 or ::\n");
        return false;
    }
    return true;
}

/* Load the stored layout or create a new one. Options override it, unless the cluster is
 * running. */
static bool load_layout(struct layout *l, const struct local_options *o) {
    l->port = 8000;
    snprintf(l->archive, sizeof l->archive, "dir:%.*s/archive", LAYOUT_PATH_BYTES_MAX - 16,
             l->data);
    tc_err err = layout_load(l);
    struct layout now = *l;
    if (!set_port(l, o) || !set_listen(l, o))
        return false;
    if (o->archive)
        snprintf(l->archive, sizeof l->archive, "%s", o->archive);
    if (err == TC_OK && !o->fresh && local_count_running(&now) > 0 && local_reject_changes(&now, l))
        return false;
    if (!set_nodes(l, o))
        return false;
    if (err == TC_OK && !o->fresh && l->store_threads != now.store_threads &&
        local_count_running(&now) > 0) {
        fprintf(stderr,
                "tercet local: --store-threads cannot change while the cluster is running; run "
                "`tercet local down%s` first\n",
                local_data_option(l));
        return false;
    }
    if (err == TC_OK || err == TC_ENOTFOUND || o->port)
        err = layout_init(l);
    if (err != TC_OK)
        fprintf(stderr,
                "tercet local: %s/cluster.conf names no usable port: choose one from 1024 to "
                "65000 with --port\n",
                l->data);
    return err == TC_OK;
}

static void print_daemon_json(const struct layout *l, const struct layout_daemon *d, pid_t pid) {
    char program[64], zone[] = {d->zone, '\0'}, data[LAYOUT_PATH_BYTES_MAX + 64],
                      log[LAYOUT_PATH_BYTES_MAX + 64];
    snprintf(program, sizeof program, "tercet-%s", d->kind);
    snprintf(data, sizeof data, "%s/%s", l->data, d->node);
    snprintf(log, sizeof log, "%s/log/%s.log", l->data, d->node);
    emit_object(NULL);
    emit_text("daemon", program);
    emit_text("node", d->node);
    emit_text("zone", zone);
    emit_int("pid", pid);
    emit_bool("running", pid != 0);
    emit_uint("http_port", d->http_port);
    emit_uint("rpc_port", d->rpc_port);
    emit_uint("admin_port", d->admin_port);
    emit_text("data", data);
    emit_text("log", log);
    emit_end();
}

static void print_daemon(const struct layout_daemon *d, pid_t pid) {
    char state[PROCESS_REASON_BYTES] = "not running";
    if (pid != 0)
        (void)process_ready(d->admin_port, state);
    printf("%-12s %-12s %-4c %8d %6u %6u %6u  %s\n", d->kind, d->node, d->zone, (int)pid,
           d->http_port, d->rpc_port, d->admin_port, state);
}

static int list_daemons(const struct layout *l, bool json) {
    size_t running = 0;
    if (json)
        emit_array(NULL);
    else
        printf("%-12s %-12s %-4s %8s %6s %6s %6s  %s\n", "DAEMON", "NODE", "ZONE", "PID", "HTTP",
               "RPC", "ADMIN", "STATE");
    for (size_t i = 0; i < l->count; i++) {
        pid_t pid = process_find(l, &l->daemons[i]);
        running += pid != 0;
        if (json)
            print_daemon_json(l, &l->daemons[i], pid);
        else
            print_daemon(&l->daemons[i], pid);
    }
    if (json)
        emit_end();
    return running == l->count ? 0 : 1;
}

static int start_cluster(const struct layout *l, const struct local_options *o) {
    int code = local_up(l, o->fresh);
    if (!o->foreground)
        return code;
    if (code != 0 && !local_foreground_is_stopping()) {
        (void)local_stop_all(l);
        return code;
    }
    return local_foreground_run(l);
}

static int run_on_node(const struct layout *l, const char *verb, const char *node) {
    const struct layout_daemon *d = node ? layout_find(l, node) : NULL;
    if (d == NULL) {
        fprintf(stderr, "tercet local %s: give the name of a node; `tercet local ps` lists them\n",
                verb);
        return 2;
    }
    if (strcmp(verb, "start") == 0)
        return local_prepare(l) ? local_start(l, d, 1) : 1;
    tc_err err = process_signal(l, d, strcmp(verb, "kill") == 0 ? SIGKILL : SIGTERM);
    if (err == TC_OK)
        err = process_wait_gone(l, d, DRAIN_TIMEOUT_MS);
    if (err != TC_OK)
        fprintf(stderr, "tercet local %s: %s: %s\n", verb, node, tc_err_text(err));
    return err == TC_OK ? 0 : 1;
}

/* A foreground process holds the directory's lock, and would restart any daemon that is stopped.
 * If there is one, stop it for "down" and reject other verbs. Returns true if the command is
 * finished. */
static bool defer_to_foreground(const struct layout *l, const char *verb, int *ret_code) {
    long pid = local_foreground_pid(l), holder = 0;
    if (pid < 1 || posix_lock_holder(l->data, &holder) != TC_EBUSY || holder != pid)
        return false;
    if (strcmp(verb, "down") != 0) {
        fprintf(stderr,
                "tercet local: process %ld runs this cluster in the foreground; stop it first, in "
                "its terminal or with `tercet local down%s`\n",
                pid, local_data_option(l));
        *ret_code = 1;
        return true;
    }
    (void)kill((pid_t)pid, SIGTERM);
    while (posix_lock_holder(l->data, &holder) == TC_EBUSY && holder == pid)
        admin_sleep_ms(50);
    *ret_code = 0;
    return true;
}

bool local_open_locked(struct layout *l, const char *data) {
    int code;
    if (!set_paths(l, data) || defer_to_foreground(l, "change", &code) || !local_lock_cluster(l))
        return false;
    if (layout_load(l) == TC_OK && layout_init(l) == TC_OK)
        return true;
    fprintf(stderr, "tercet: there is no cluster in %s; give its directory with --data\n", l->data);
    return false;
}

bool local_open_or_create(struct layout *l, const char *data, const char *port,
                          const char *archive) {
    const struct local_options o = {.port = port, .archive = archive};
    int code;
    return set_paths(l, data) && !defer_to_foreground(l, "change", &code) &&
           local_lock_cluster(l) && load_layout(l, &o) && local_prepare(l);
}

static bool is_node_verb(const char *verb) {
    return strcmp(verb, "start") == 0 || strcmp(verb, "stop") == 0 || strcmp(verb, "kill") == 0;
}

static int run_local(const struct command_call *call) {
    const char *verb = call->args[0];
    bool is_ps = strcmp(verb, "ps") == 0, is_up = strcmp(verb, "up") == 0;
    struct layout l = {0};
    int code = 0;
    if (!is_ps && !is_up && !is_node_verb(verb) && strcmp(verb, "down") != 0)
        return command_usage_error(call, "unknown subcommand '%s'", verb);
    if (!set_paths(&l, options.data))
        return 1;
    if (!is_ps && defer_to_foreground(&l, verb, &code))
        return code;
    if (options.foreground)
        local_foreground_begin();
    if ((!is_ps && !local_lock_cluster(&l)) || !load_layout(&l, &options))
        return 1;
    if (is_up)
        return start_cluster(&l, &options);
    if (is_ps)
        return list_daemons(&l, options.json);
    if (is_node_verb(verb))
        return run_on_node(&l, verb, call->arg_count > 1 ? call->args[1] : NULL);
    return local_stop_all(&l);
}

static const struct command_option local_option_table[] = {
    {"--data", .value = "DIR", .text = &options.data,
     .help = "Directory of the cluster. Default: $TERCET_LOCAL_DIR, or ~/.local/share/tercet."},
    {"--port", .value = "N", .text = &options.port,
     .help = "HTTP port of the first router; the second router uses N + 1. Default: 8000."},
    {"--listen", .value = "ADDRESS", .text = &options.listen,
     .help = "Address on which the routers accept clients; 0.0.0.0 means all interfaces. The "
             "daemons always use 127.0.0.1 among themselves. Default: 127.0.0.1."},
    {"--archive", .value = "URL", .text = &options.archive,
     .help = "Location of the archive: dir:PATH or s3://BUCKET/PREFIX?endpoint=URL. Default: "
             "DIR/archive."},
    {"--nodes-per-zone", .value = "N", .text = &options.nodes_per_zone,
     .help = "Number of storage nodes in each zone, at most 5, named storage-a, storage-a2 and so "
             "on. With 2 or more, lost replicas are replaced automatically. If you raise N on a "
             "running cluster, the daemons that need the new nodes' addresses are restarted. "
             "Default: 1."},
    {"--store-threads", .value = "N", .text = &options.store_threads,
     .help = "Number of stores in each storage node, at most 6. A store is a thread with its own "
             "log and replicas. Raise N on machines with more than a dozen cores, and stop the "
             "cluster before changing it. Default: 1."},
    {"--foreground", .flag = &options.foreground,
     .help = "Stay in the foreground, restart daemons that exit, and stop all of them on SIGTERM "
             "or SIGINT. Use this in containers and service managers."},
    {"--fresh", .flag = &options.fresh, .help = "Delete the cluster's data before starting."},
    {"--json", .flag = &options.json, .help = "Print the output of ps as JSON."},
    {0},
};

const struct command local_command = {
    .name = "local",
    .summary = "Start, stop and inspect a complete cluster on this machine.",
    .usage = "local up [options]\n"
             "local down [--data DIR]\n"
             "local ps [--json] [--data DIR]\n"
             "local start|stop|kill NODE [--data DIR]",
    .description =
        "Run a three-zone cluster on this machine, with each daemon in its own process.\n"
        "\n"
        "  up\tStart every daemon that is not running, and wait until the cluster is ready.\n"
        "  down\tStop all daemons gracefully. The data is kept.\n"
        "  ps\tList each daemon with its node name, zone, process id, ports and state.\n"
        "  start NODE\tStart one daemon, such as storage-b.\n"
        "  stop NODE\tStop one daemon gracefully. A storage node first transfers its leaderships.\n"
        "  kill NODE\tKill one daemon with SIGKILL.",
    .exit_status = "  0\tSuccess. For ps, every daemon is running.\n"
                   "  1\tThe command failed. For ps, a daemon is not running.",
    .options = local_option_table,
    .args_min = 1,
    .args_max = 2,
    .run = run_local,
};
