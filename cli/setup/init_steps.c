#include "init_steps.h"

#include "cli/common/files.h"
#include "daemon/config/extra_nodes.h"
#include "init_config.h"
#include "init_lists.h"

#include <stdio.h>

static void print_warnings(const struct plan *p) {
    const char *first = p->machines[0].host;
    bool needs_credentials = (plan_is_s3(p->archive) && !strstr(p->archive, "credentials=")) ||
                             (plan_is_s3(p->buckets) && !strstr(p->buckets, "credentials="));
    if (needs_credentials && !p->has_s3_credentials)
        fprintf(stderr,
                "tercet init: warning: there are no S3 credentials, so the daemons that use the "
                "archive\ncannot start. Run this command again with --s3-credentials FILE, "
                "unless the environment of those\nservices provides a key or a role "
                "(docs/operating/object-storage.md).\n\n");
    if (p->count == 1)
        fprintf(
            stderr,
            "tercet init: warning: all three replicas are on %s, so nothing is served while it is "
            "down.\nIf it is lost, %s.\nSee docs/operating/one-machine.md.\n\n",
            first,
            plan_is_s3(p->archive)
                ? "you must restore from the archive, without the last seconds of writes"
                : "so are all data and backups, unless you keep an off-site copy of the archive");
    else if (!plan_is_s3(p->archive))
        fprintf(stderr,
                "tercet init: warning: the archive is a directory on %s. Archiving, scrubbing, "
                "backups and streams\nstop while that machine is down. If its disk is lost, so are "
                "all backups, "
                "and large tables must be copied\nto new ones. For production, create the cluster "
                "with --archive s3://BUCKET/PREFIX?endpoint=URL,\nor see "
                "docs/operating/scaling.md#move-the-archive-to-s3.\n\n",
                first);
    else if (p->buckets[0] == '\0')
        fprintf(stderr,
                "tercet init: warning: only %s archives, scrubs and runs backups. After\n`tercet "
                "upgrade finalize`, run this command with --buckets s3:?endpoint=URL to add a "
                "second\nmachine for each of these tasks.\n\n",
                first);
    else if (!plan_is_s3(p->buckets))
        fprintf(stderr,
                "tercet init: warning: only %s runs backups and restores, because --buckets is a "
                "directory.\n\n",
                first);
    if (!p->has_streams)
        fprintf(stderr,
                "tercet init: warning: this cluster has no daemons for streams and triggers. To "
                "add them, run this\ncommand with --streams after `tercet upgrade finalize`.\n\n");
}

static bool is_different(const struct config_text *a, const struct config_text *b,
                         const char *section, const char *option) {
    const char *first = config_text_value(a, section, option),
               *second = config_text_value(b, section, option);
    return first && second ? strcmp(first, second) != 0 : first != second;
}

/* A new machine gets the plan's values, and not those that were edited on the others. */
static void warn_of_disagreement(const struct plan *p, const struct init_machine *machines) {
    static const char *const options[] = {"archive", "buckets", "allowed-buckets", "root-key"};
    for (size_t k = 0; k < sizeof options / sizeof options[0]; k++) {
        size_t i = 1;
        while (i < p->count &&
               !is_different(&machines[0].after, &machines[i].after, "", options[k]))
            i++;
        if (i < p->count)
            fprintf(
                stderr,
                "tercet init: warning: %s and %s have different values of '%s', which must be "
                "the same\neverywhere. Before you continue, run this command again with --%s.\n\n",
                p->machines[0].host, p->machines[i].host, options[k], options[k]);
    }
}

static void print_removed_daemons(const char *host, const struct init_machine *m) {
    const char *daemon;
    for (size_t position = 0; (daemon = config_text_next_daemon(&m->before, &position)) != NULL;) {
        if (config_text_value(&m->after, daemon, "node") != NULL)
            continue;
        /* The service must keep running if its drain fails. */
        if (daemon_is_extra_node(daemon)) {
            printf("  ssh root@%s 'tercet drain %s --watch && tercet heal --watch && systemctl "
                   "disable --now tercet@%s'\n",
                   host, daemon, daemon);
            continue;
        }
        printf("  ssh root@%s systemctl disable --now tercet@", host);
        plan_print_word(daemon);
        printf("\n");
    }
}

static void print_units(const struct config_text *config, bool with_extra_nodes) {
    const char *daemon;
    for (size_t position = 0; (daemon = config_text_next_daemon(config, &position)) != NULL;) {
        if (!with_extra_nodes && daemon_is_extra_node(daemon))
            continue;
        printf(" tercet@");
        plan_print_word(daemon);
    }
}

static void print_installs(const struct plan *p, const struct init_machine *machines, bool is_new,
                           const char *title) {
    for (size_t i = 0; i < p->count; i++) {
        if (machines[i].is_new != is_new)
            continue;
        fputs(title, stdout);
        title = "";
        print_removed_daemons(p->machines[i].host, &machines[i]);
        plan_print_install(p, i);
        printf("  ssh root@%s systemctl enable --now", p->machines[i].host);
        print_units(&machines[i].after, /* with_extra_nodes= */ true);
        printf("\n");
    }
    fputs(title[0] ? "" : "\n", stdout);
}

static bool has_changed_in(const struct init_machine *m, const char *section, const char *option) {
    return !m->is_new && is_different(&m->before, &m->after, section, option);
}

static bool has_changed(const struct init_machine *m, const char *option) {
    return has_changed_in(m, "", option);
}

static bool needs_restart(const struct init_machine *m) {
    static const char *const options[] = {"cluster", "memds",           "archiver", "archive",
                                          "buckets", "allowed-buckets", "root-key"};
    for (size_t i = 0; i < sizeof options / sizeof options[0]; i++)
        if (has_changed(m, options[i]))
            return true;
    const char *daemon;
    for (size_t position = 0; (daemon = config_text_next_daemon(&m->before, &position)) != NULL;)
        if (config_text_value(&m->after, daemon, "node") &&
            has_changed_in(m, daemon, "admin-listen"))
            return true;
    return false;
}

static bool gets_canary_key(const struct init_machine *m) {
    return !m->is_new && config_text_value(&m->before, "router", "canary-credentials") == NULL &&
           config_text_value(&m->after, "router", "canary-credentials") != NULL;
}

/* Return true if the daemons that connect to the routers need a restart. */
static bool has_changed_for_clients(const struct init_machine *m) {
    bool had_console = config_text_value(&m->before, "console", "node") != NULL;
    return has_changed(m, "routers") || has_changed(m, "region") || gets_canary_key(m) ||
           has_changed_in(m, "canary", "load-balancer") ||
           (had_console && has_changed_in(m, "console", "credentials-file"));
}

/* A storage node may be restarted only while every group has three replicas. */
static void print_machine_restart(const struct plan *p, size_t at, const struct init_machine *m) {
    const char *host = p->machines[at].host;
    for (size_t i = 0; i < plan_extra_node_count(p, at); i++)
        printf("  ssh root@%s tercet heal --watch\n  ssh root@%s systemctl restart tercet@%s\n",
               host, host, daemon_extra_node(i));
    printf("  ssh root@%s tercet heal --watch\n  ssh root@%s systemctl restart", host, host);
    print_units(&m->after, /* with_extra_nodes= */ false);
    printf("\n");
}

/* When a single machine grows, the new routers must serve before its own is restarted. This does
 * not use `tercet status`, which fails if the old machine is overloaded. */
static void print_router_waits(const struct plan *p, const struct init_machine *machines) {
    const char *title = "Wait until the new routers are ready:\n\n";
    for (size_t i = 1; p->has_extra_nodes && i < p->count; i++) {
        if (!machines[i].is_new)
            continue;
        printf("%s  ssh root@%s 'until tercet health %d; do sleep 1; done'\n", title,
               p->machines[i].host,
               daemon_kinds[DAEMON_ROUTER].rpc_port + DAEMON_ADMIN_PORT_OFFSET);
        title = "";
    }
    fputs(title[0] ? "" : "\n", stdout);
}

static void print_restarts(const struct plan *p, const struct init_machine *machines) {
    const char *title = "Then restart the daemons whose settings have changed, in this order:\n\n";
    /* Every router needs the canaries' key and the load balancer's name before a canary uses them.
     */
    for (size_t i = 0; i < p->count; i++) {
        bool gets_service =
            (has_changed(&machines[i], "streams") || has_changed(&machines[i], "region")) &&
            !needs_restart(&machines[i]);
        bool restarts = gets_canary_key(&machines[i]) || gets_service;
        if (!restarts && !machines[i].has_new_names)
            continue;
        printf("%s  ssh root@%s systemctl %s tercet@router\n", title, p->machines[i].host,
               restarts ? "try-restart" : "try-reload-or-restart");
        title = "";
    }
    for (size_t i = 0; i < p->count; i++) {
        const char *host = p->machines[i].host;
        if (!needs_restart(&machines[i]) && !has_changed_for_clients(&machines[i]))
            continue;
        fputs(title, stdout);
        title = "";
        if (needs_restart(&machines[i])) {
            print_machine_restart(p, i, &machines[i]);
        } else {
            printf("  ssh root@%s systemctl try-restart tercet@canary%s%s\n", host,
                   plan_runs(p, i, DAEMON_TRIGGER) ? " tercet@trigger" : "",
                   plan_runs(p, i, DAEMON_CONSOLE) ? " tercet@console" : "");
        }
    }
    fputs(title[0] ? "" : "\n", stdout);
}

static void print_first_use(const struct plan *p) {
    struct tc_buf address = {0};
    if (p->balancer.count > 0)
        init_config_address(p->balancer.addresses[0].host, p->balancer.addresses[0].port, &address);
    else
        init_config_address(p->machines[0].host, INIT_PORT_HTTP, &address);
    printf("Wait until the cluster is healthy:\n\n  ssh root@%s tercet status --wait 120\n\n"
           "Clients connect like this%s:\n\n  export AWS_CA_BUNDLE=%s",
           p->machines[0].host,
           p->count > 1 && p->balancer.count == 0 ? ", to any of the machines" : "",
           p->directory[0] == '/' ? "" : "\"$PWD\"/");
    plan_print_word(p->directory);
    printf("/ca.crt AWS_DEFAULT_REGION=%s\n"
           "  export AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s\n"
           "  aws dynamodb list-tables --endpoint-url https://%.*s\n",
           p->region[0] ? p->region : "us-east-1", p->access_key, p->secret_key,
           TC_SLICE_ARGS(tc_buf_slice(&address)));
    tc_buf_deinit(&address);
}

static bool has_replicator(const struct config_text *config) {
    return config_text_value(config, "replicator", "node") != NULL;
}

static void print_region_steps(const struct plan *p, const struct init_machine *machines) {
    bool was_region = false, has_new_replicator = false;
    for (size_t i = 0; i < p->count; i++) {
        const struct init_machine *m = &machines[i];
        was_region |= !m->is_new && !has_changed(m, "region");
        has_new_replicator |=
            has_replicator(&m->after) && (m->is_new || !has_replicator(&m->before));
    }
    if (!has_new_replicator)
        return;
    printf("\nOther regions must reach port %d of the machines that run tercet@replicator.\n%s\n",
           INIT_PORT_REGION,
           was_region ? "A replicator has moved, so run `tercet region export`, and `tercet region "
                        "add` in every other region."
                      : "To connect them, see `tercet region --help`.");
}

static void print_further_steps(const struct plan *p) {
    if (files_exists(p->directory, INIT_TARGETS_FILE))
        printf("\nGive Prometheus the current %s/" INIT_TARGETS_FILE, p->directory);
    else
        printf("\nTo generate the files for Prometheus, add --admin-ports network");
    printf(" (docs/operating/deployment.md#set-up-prometheus).\n");
    if (p->count == 1 || !p->has_extra_nodes)
        return;
    printf("\nThe cluster does not survive the loss of %s yet, because that machine still runs "
           "three storage\nnodes. After the commands above, run `tercet init ",
           p->machines[0].host);
    plan_print_word(p->directory);
    printf(" --remove-extra-nodes`.\n");
}

void init_steps_print(const struct plan *p, const struct init_machine *machines) {
    print_warnings(p);
    warn_of_disagreement(p, machines);
    if (p->balancer.count > 0)
        printf("First make sure that the load balancer has the routers in %s/" INIT_HAPROXY_FILE
               "\n(docs/operating/deployment.md#add-a-load-balancer).\n\n",
               p->directory);
    print_installs(p, machines, /* is_new= */ true,
                   "Install the package on each new machine, and then run:\n\n");
    print_installs(p, machines, /* is_new= */ false, "Update the existing machines:\n\n");
    print_router_waits(p, machines);
    print_restarts(p, machines);
    print_first_use(p);
    print_further_steps(p);
    print_region_steps(p, machines);
}
