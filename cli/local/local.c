/* `tercet local`: a three-zone cluster on one machine, with each daemon in its own process. */
#include "local.h"
#include "cli/commands.h"
#include "cli/common/connect.h"
#include "cluster/emit/emit.h"
#include "local_link.h"
#include "local_lock.h"
#include "local_regions.h"
#include "process.h"
#include "relay.h"

#include <signal.h>
#include <stdio.h>

static struct local_options options;

static void print_daemon_json(const struct layout *l, const struct layout_daemon *d, pid_t pid) {
    char program[64], zone[] = {d->zone, '\0'}, data[LAYOUT_PATH_BYTES_MAX + 64],
                      log[LAYOUT_PATH_BYTES_MAX + 64];
    snprintf(program, sizeof program, "tercet-%s", d->kind->name);
    snprintf(data, sizeof data, "%s/%s", l->data, d->node);
    snprintf(log, sizeof log, "%s/log/%s.log", l->data, d->node);
    emit_object(NULL);
    emit_text("daemon", program);
    emit_text("node", d->node);
    emit_text("zone", zone);
    if (l->regions.count > 0)
        emit_text("region", l->regions.names[l->region]);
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
    printf("%-12s %-12s %-4c %8d %6u %6u %6u  %s\n", d->kind->name, d->node, d->zone, (int)pid,
           d->http_port, d->rpc_port, d->admin_port, state);
}

/* Return true if every daemon is running or left out. */
static bool list_cluster(const struct layout *l, bool json) {
    size_t running = 0;
    if (!json && l->regions.count > 0)
        printf("Region %s:\n", l->regions.names[l->region]);
    if (!json)
        printf("%-12s %-12s %-4s %8s %6s %6s %6s  %s\n", "DAEMON", "NODE", "ZONE", "PID", "HTTP",
               "RPC", "ADMIN", "STATE");
    for (size_t i = 0; i < l->count; i++) {
        pid_t pid = process_find(l, &l->daemons[i]);
        running += pid != 0 || local_is_left_out(l, &l->daemons[i]);
        if (json)
            print_daemon_json(l, &l->daemons[i], pid);
        else
            print_daemon(&l->daemons[i], pid);
    }
    return running == l->count;
}

static int list_daemons(const struct local_clusters *all, bool json) {
    bool running = true;
    if (json)
        emit_array(NULL);
    for (size_t i = 0; i < all->count; i++)
        running &= list_cluster(&all->at[i], json);
    if (json)
        emit_end();
    return running ? 0 : 1;
}

static int start_clusters(const struct local_clusters *all, const struct local_options *o) {
    int code = local_up(all, o);
    if (!o->foreground)
        return code;
    if (code != 0 && !local_foreground_is_stopping()) {
        (void)local_stop_clusters(all);
        return code;
    }
    return local_foreground_run(all);
}

static int run_on_node(const struct layout *l, const char *verb, const char *node) {
    const struct layout_daemon *d = node ? layout_find(l, node) : NULL;
    if (d == NULL) {
        fprintf(stderr, "tercet local %s: give the name of a node; `tercet local ps` lists them\n",
                verb);
        return 2;
    }
    if (strcmp(verb, "start") == 0)
        return local_prepare(l) && local_start(l, d, 1) == 0 && !local_is_left_out(l, d) ? 0 : 1;
    tc_err err = process_signal(l, d, strcmp(verb, "kill") == 0 ? SIGKILL : SIGTERM);
    if (err == TC_OK)
        err = process_wait_gone(l, d, DRAIN_TIMEOUT_MS);
    if (err != TC_OK)
        fprintf(stderr, "tercet local %s: %s: %s\n", verb, node, tc_err_text(err));
    return err == TC_OK ? 0 : 1;
}

static bool is_node_verb(const char *verb) {
    return strcmp(verb, "start") == 0 || strcmp(verb, "stop") == 0 || strcmp(verb, "kill") == 0;
}

static bool is_cluster_verb(const char *verb) {
    return strcmp(verb, "up") == 0 || strcmp(verb, "down") == 0 || strcmp(verb, "ps") == 0;
}

static bool check_usage(const struct command_call *call) {
    const char *verb = call->args[0];
    bool is_link = strcmp(verb, "link") == 0, is_up = strcmp(verb, "up") == 0;
    if (!is_link && !is_cluster_verb(verb) && !is_node_verb(verb) &&
        !(strcmp(verb, "relay") == 0 && call->arg_count == 2))
        command_usage_error(call, "unknown subcommand '%s'", verb);
    else if (!is_link && call->arg_count > 2)
        command_usage_error(call, "unexpected argument '%s'", call->args[2]);
    else if (call->arg_count == 2 && is_cluster_verb(verb))
        command_usage_error(call,
                            "unexpected argument '%s'; select a region with --region, or a "
                            "daemon with start or stop",
                            call->args[1]);
    else if (options.regions && (!is_up || options.region))
        command_usage_error(call, "--regions applies only to up, and not together with --region");
    else if (options.no_encryption && (!is_up || options.root_key))
        command_usage_error(call,
                            "--no-encryption applies only to up, and not together with --root-key");
    else if (options.root_key && !is_up && strcmp(verb, "start") != 0)
        command_usage_error(call, "--root-key applies only to up and start");
    else
        return command_check_form(call, is_link ? COMMAND_SECOND_FORM : COMMAND_FIRST_FORM);
    return false;
}

static int run_local(const struct command_call *call) {
    const char *verb = call->args[0], *data = options.data;
    bool is_ps = strcmp(verb, "ps") == 0, is_link = strcmp(verb, "link") == 0,
         is_relay = strcmp(verb, "relay") == 0, locks = !is_ps && !is_link && !is_relay;
    struct local_clusters all = {.count = 1};
    struct layout *l = &all.at[0];
    if (!check_usage(call))
        return COMMAND_EXIT_USAGE;
    if (!connect_select_region(options.region, &data) || !local_set_paths(l, data))
        return 1;
    const bool stops_all = strcmp(verb, "down") == 0 && options.region == NULL;
    if (locks && !(stops_all ? local_lock_to_stop(l) : local_lock_cluster(l)))
        return 1;
    if (options.foreground)
        local_foreground_begin();
    if (!local_load_layout(l, &options))
        return 1;
    if (is_relay)
        return relay_run(l, call->args[1]);
    if (is_node_verb(verb))
        return run_on_node(l, verb, call->arg_count > 1 ? call->args[1] : NULL);
    if (options.region == NULL && !local_regions_open(&all, &options, locks))
        return 1;
    if (is_link)
        return local_link(call, &all, options.json);
    if (is_ps)
        return list_daemons(&all, options.json);
    return strcmp(verb, "up") == 0 ? start_clusters(&all, &options) : local_stop_clusters(&all);
}

static const struct command_option local_option_table[] = {
    {"--data", .value = "DIR", .text = &options.data, .form = COMMAND_BOTH_FORMS,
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
    {"--regions", .value = "LIST", .text = &options.regions,
     .help = "Run one cluster for each of up to 5 names, such as us-east-1,eu-west-1, and add them "
             "to each other for global tables. An existing cluster becomes the first region. Each "
             "further region is in DIR/regions/NAME, has ports 400 above the previous one, and "
             "appends -NAME to the path of --archive."},
    {"--region", .value = "NAME", .text = &options.region,
     .help = "Apply the command to this region only. Default: all regions for up, down and ps, and "
             "the first region for a NODE."},
    {"--root-key", .value = "URLS", .text = &options.root_key,
     .help = "Root keys for encryption at rest, as in the daemons' --root-key. The value is "
             "remembered, and applies to each daemon when it next starts. Default: development, a "
             "published key that protects nothing."},
    {"--no-encryption", .flag = &options.no_encryption,
     .help = "Create the cluster without a root key. It stores plain data, and cannot have IAM "
             "users or roles."},
    {"--foreground", .flag = &options.foreground,
     .help = "Stay in the foreground, restart daemons that exit, and stop all of them on SIGTERM "
             "or SIGINT. Use this in containers and service managers."},
    {"--fresh", .flag = &options.fresh, .help = "Delete the cluster's data before starting."},
    {"--json", .flag = &options.json, .form = COMMAND_BOTH_FORMS,
     .help = "Print the output of ps or link as JSON."},
    {0},
};

const struct command local_command = {
    .name = "local",
    .summary = "Start, stop and inspect a complete cluster on this machine.",
    .usage = "local up [options]\n"
             "local down [--data DIR]\n"
             "local ps [--json] [--data DIR]\n"
             "local start|stop|kill NODE [--data DIR]\n"
             "local link [show] [--json] [--data DIR]\n"
             "local link cut|drop|delay|restore [REGION [REGION]] [options]",
    .description =
        "Run a three-zone cluster on this machine, with each daemon in its own process.\n"
        "\n"
        "  up\tStart every daemon that is not running, and wait until all are ready, so that every "
        "operation works. If a service has no ready instance after 20 seconds without progress, "
        "exit with 1 and leave the cluster running.\n"
        "  down\tStop all daemons gracefully. The data is kept.\n"
        "  ps\tList each daemon with its node name, zone, process id, ports and state.\n"
        "  start NODE\tStart one daemon, such as storage-b.\n"
        "  stop NODE\tStop one daemon gracefully. A storage node first transfers its leaderships.\n"
        "  kill NODE\tKill one daemon with SIGKILL.\n"
        "\n"
        "With --regions, link changes the network between two regions, between one region and all "
        "others, or between all regions. A change lasts until it is restored.\n"
        "\n"
        "  link cut\tClose all connections, and each new one.\n"
        "  link drop\tDiscard all traffic, so that requests time out.\n"
        "  link delay\tDeliver traffic with the delay of --round-trip-ms.\n"
        "  link restore\tDeliver traffic without delay.",
    .exit_status = "  0\tSuccess. For ps, every daemon is running.\n"
                   "  1\tThe command failed. For ps, a daemon is not running.",
    .options = local_option_table,
    .shared_options = local_link_option_table,
    .args_min = 1,
    .args_max = 4,
    .run = run_local,
};
