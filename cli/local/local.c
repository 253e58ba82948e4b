/* `tercet local`: a three-zone cluster on one machine, every daemon its own process. */
#include "local.h"
#include "cli/commands.h"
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

static const char help[] =
    "usage: tercet local COMMAND [options]\n"
    "\n"
    "  up [--port N] [--data DIR] [--archive URL] [--nodes-per-zone N] [--store-threads N]\n"
    "     [--listen ADDRESS] [--foreground] [--fresh]\n"
    "                    start every daemon that is not running and wait until the cluster "
    "answers\n"
    "  down [--data DIR] stop them (leaders hand over first); the data stays\n"
    "  ps [--json]       each daemon with node, zone, pid and ports\n"
    "  start NODE, stop NODE, kill NODE\n"
    "                    one daemon, e.g. storage-b; stop drains it, kill is SIGKILL\n"
    "\n"
    "  --port N          first HTTP port (default 8000; the second router listens on N + 1)\n"
    "  --listen ADDRESS  where clients reach it (default 127.0.0.1; 0.0.0.0: from everywhere). "
    "The\n"
    "                    daemons speak to each other on 127.0.0.1\n"
    "  --foreground      stay, start again what ends, and stop all when asked to end: for "
    "containers\n"
    "                    and service managers\n"
    "  --data DIR        where the cluster lives (default: $TERCET_LOCAL_DIR, or\n"
    "                    ~/.local/share/tercet)\n"
    "  --archive URL     dir:PATH (default: DIR/archive) or s3://BUCKET/PREFIX?endpoint=URL\n"
    "  --nodes-per-zone N  storage nodes in each of the three zones (default 1, at most 5): "
    "storage-a,\n"
    "                    storage-a2, ... Groups heal by themselves from 2 on. Larger than before: "
    "the\n"
    "                    cluster grows while it runs; who must know the new nodes is restarted\n"
    "  --store-threads N  stores in each storage node (default 1, at most 6), for machines with "
    "more\n"
    "                    than a dozen cores. A running node takes it at its next start\n"
    "  --fresh           delete the cluster's data first\n";

struct local_options {
    const char *data;
    const char *port;
    const char *archive;
    const char *nodes_per_zone;
    const char *store_threads;
    const char *listen;
    const char *node;
    bool foreground;
    bool fresh;
    bool json;
};

static bool parse(int argc, char **argv, struct local_options *o) {
    for (int i = 0; i < argc; i++) {
        if (ctl_option(argc, argv, &i, "--data", &o->data) ||
            ctl_option(argc, argv, &i, "--port", &o->port) ||
            ctl_option(argc, argv, &i, "--archive", &o->archive) ||
            ctl_option(argc, argv, &i, "--listen", &o->listen) ||
            ctl_option(argc, argv, &i, "--nodes-per-zone", &o->nodes_per_zone) ||
            ctl_option(argc, argv, &i, "--store-threads", &o->store_threads))
            continue;
        if (strcmp(argv[i], "--fresh") == 0)
            o->fresh = true;
        else if (strcmp(argv[i], "--foreground") == 0)
            o->foreground = true;
        else if (strcmp(argv[i], "--json") == 0)
            o->json = true;
        else if (argv[i][0] != '-' && o->node == NULL)
            o->node = argv[i];
        else {
            fprintf(stderr, "tercet local: no option '%s'\n\n%s", argv[i], help);
            return false;
        }
    }
    return true;
}

bool local_make_dirs(const char *path) {
    char part[LAYOUT_PATH_BYTES_MAX];
    for (size_t i = 1; path[i - 1] != '\0' && i < sizeof part; i++) {
        if (path[i] != '/' && path[i] != '\0')
            continue;
        memcpy(part, path, i);
        part[i] = '\0';
        if (mkdir(part, 0755) != 0 && errno != EEXIST)
            return false;
    }
    return true;
}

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
    if (!local_make_dirs(data) || !local_resolve(data, l->data)) {
        fprintf(stderr, "tercet local: cannot make the folder %s: choose one with --data\n", data);
        return false;
    }
    ssize_t len = readlink("/proc/self/exe", l->bin, sizeof l->bin - 1);
    if (len <= 0)
        return false;
    l->bin[len] = '\0';
    *strrchr(l->bin, '/') = '\0';
    return true;
}

/* A cluster may grow; making it smaller would take the last copies of what its nodes hold. what:
 * "storage nodes per zone". */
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
                "tercet local: this cluster has %u %s and is not made smaller; "
                "empty a node with `tercet drain NODE`, then stop it, or begin anew with --fresh\n",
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

/* The stored layout, or a new one; options given on the command line win, unless it runs. */
static bool load(struct layout *l, const struct local_options *o) {
    l->port = 8000;
    snprintf(l->archive, sizeof l->archive, "dir:%.*s/archive", LAYOUT_PATH_BYTES_MAX - 16,
             l->data);
    tc_err err = layout_load(l);
    struct layout now = *l;
    if (!set_port(l, o) || !set_listen(l, o))
        return false;
    if (o->archive)
        snprintf(l->archive, sizeof l->archive, "%s", o->archive);
    if (err == TC_OK && !o->fresh && hold_running(&now) > 0 && hold_differs(&now, l))
        return false;
    if (!set_nodes(l, o))
        return false;
    if (err == TC_OK && !o->fresh && l->store_threads != now.store_threads &&
        hold_running(&now) > 0) {
        fprintf(stderr,
                "tercet local: --store-threads takes a cluster that stands still: `tercet "
                "local down%s` first\n",
                hold_data_option(l));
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

static int ps(const struct layout *l, bool json) {
    int running = 0;
    printf(json ? "[" : "%-12s %-10s %-4s %8s %6s %6s %6s  %s\n", "DAEMON", "NODE", "ZONE", "PID",
           "HTTP", "RPC", "ADMIN", "SAYS");
    for (size_t i = 0; i < l->count; i++) {
        const struct layout_daemon *d = &l->daemons[i];
        pid_t pid = process_find(l, d);
        running += pid != 0;
        if (json)
            printf("%s\n {\"daemon\":\"tercet-%s\",\"node\":\"%s\",\"zone\":\"%c\",\"pid\":%d,"
                   "\"running\":%s,\"http_port\":%u,\"rpc_port\":%u,\"admin_port\":%u,"
                   "\"data\":\"%s/%s\",\"log\":\"%s/log/%s.log\"}",
                   i ? "," : "", d->kind, d->node, d->zone, (int)pid, pid ? "true" : "false",
                   d->http_port, d->rpc_port, d->admin_port, l->data, d->node, l->data, d->node);
        else {
            char says[PROCESS_SAYS_BYTES] = "not running";
            if (pid != 0)
                (void)process_ready(d->admin_port, says);
            printf("%-12s %-10s %-4c %8d %6u %6u %6u  %s\n", d->kind, d->node, d->zone, (int)pid,
                   d->http_port, d->rpc_port, d->admin_port, says);
        }
    }
    printf(json ? "\n]\n" : "");
    return running == (int)l->count ? 0 : 1;
}

static int up(const struct layout *l, const struct local_options *o) {
    int code = local_up(l, o->fresh);
    if (!o->foreground)
        return code;
    if (code != 0 && !local_foreground_ends()) {
        (void)local_stop_all(l);
        return code;
    }
    return local_foreground_run(l);
}

static int run_on_node(const struct layout *l, const char *verb, const char *node) {
    const struct layout_daemon *d = node ? layout_find(l, node) : NULL;
    if (d == NULL) {
        fprintf(stderr, "tercet local %s: which node? `tercet local ps` lists them\n", verb);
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

/* Whoever runs the cluster in the foreground has its folder for as long, and would start again what
 * others stop. True: nothing is left to do. */
static bool answer_foreground(const struct layout *l, const char *verb, int *ret_code) {
    long pid = local_foreground_pid(l), holder = 0;
    if (pid < 1 || posix_lock_holder(l->data, &holder) != TC_EBUSY || holder != pid)
        return false;
    if (strcmp(verb, "down") != 0) {
        fprintf(stderr,
                "tercet local: process %ld runs this cluster in the foreground: stop it first, "
                "there or by `tercet local down%s`\n",
                pid, hold_data_option(l));
        *ret_code = 1;
        return true;
    }
    (void)kill((pid_t)pid, SIGTERM);
    while (posix_lock_holder(l->data, &holder) == TC_EBUSY && holder == pid)
        process_sleep_ms(50);
    *ret_code = 0;
    return true;
}

bool local_hold(struct layout *l, const char *data) {
    int code;
    if (!set_paths(l, data) || answer_foreground(l, "change", &code) || !hold_cluster(l))
        return false;
    if (layout_load(l) == TC_OK && layout_init(l) == TC_OK)
        return true;
    fprintf(stderr, "tercet: there is no cluster in %s: name its folder with --data\n", l->data);
    return false;
}

bool local_hold_or_make(struct layout *l, const char *data, const char *port, const char *archive) {
    const struct local_options o = {.port = port, .archive = archive};
    int code;
    return set_paths(l, data) && !answer_foreground(l, "change", &code) && hold_cluster(l) &&
           load(l, &o) && local_prepare(l);
}

int ctl_local(int argc, char **argv) {
    if (argc < 1 || ctl_help_asked(argc, argv)) {
        fputs(help, argc < 1 ? stderr : stdout);
        return argc < 1 ? 2 : 0;
    }
    struct local_options o = {0};
    struct layout l = {0};
    if (!parse(argc - 1, argv + 1, &o))
        return 2;
    bool looks = strcmp(argv[0], "ps") == 0;
    int code = 0;
    if (!set_paths(&l, o.data))
        return 1;
    if (!looks && answer_foreground(&l, argv[0], &code))
        return code;
    if (o.foreground)
        local_foreground_begin();
    if ((!looks && !hold_cluster(&l)) || !load(&l, &o))
        return 1;
    if (strcmp(argv[0], "up") == 0)
        return up(&l, &o);
    if (strcmp(argv[0], "down") == 0)
        return local_stop_all(&l);
    if (strcmp(argv[0], "ps") == 0)
        return ps(&l, o.json);
    if (strcmp(argv[0], "start") == 0 || strcmp(argv[0], "stop") == 0 ||
        strcmp(argv[0], "kill") == 0)
        return run_on_node(&l, argv[0], o.node);
    fprintf(stderr, "tercet local: no command '%s'\n\n%s", argv[0], help);
    return 2;
}
