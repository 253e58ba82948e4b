#include "init_steps.h"

#include "init_config.h"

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
    if (!plan_is_s3(p->archive))
        fprintf(stderr,
                "tercet init: warning: the archive is a directory on %s. Archiving, scrubbing, "
                "backups and streams\nstop while that machine is down. If its disk is lost, so are "
                "all backups, "
                "and large tables must be copied\nto new ones. For production, create the cluster "
                "with --archive s3://BUCKET/PREFIX?endpoint=URL.\n\n",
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
                         const char *option) {
    const char *first = config_text_value(a, "", option),
               *second = config_text_value(b, "", option);
    return first && second ? strcmp(first, second) != 0 : first != second;
}

/* A new machine gets the plan's values, and not those that were edited on the others. */
static void warn_of_disagreement(const struct plan *p, const struct init_machine *machines) {
    static const char *const options[] = {"archive", "buckets", "allowed-buckets", "root-key"};
    for (size_t k = 0; k < sizeof options / sizeof options[0]; k++) {
        size_t i = 1;
        while (i < p->count && !is_different(&machines[0].after, &machines[i].after, options[k]))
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
        printf("  ssh root@%s systemctl disable --now tercet@", host);
        plan_print_word(daemon);
        printf("\n");
    }
}

static void print_units(const struct config_text *config) {
    const char *daemon;
    for (size_t position = 0; (daemon = config_text_next_daemon(config, &position)) != NULL;) {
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
        print_units(&machines[i].after);
        printf("\n");
    }
    fputs(title[0] ? "" : "\n", stdout);
}

static bool has_changed(const struct init_machine *m, const char *option) {
    return !m->is_new && is_different(&m->before, &m->after, option);
}

static bool needs_restart(const struct init_machine *m) {
    static const char *const options[] = {"cluster", "memds",           "archiver", "archive",
                                          "buckets", "allowed-buckets", "root-key"};
    for (size_t i = 0; i < sizeof options / sizeof options[0]; i++)
        if (has_changed(m, options[i]))
            return true;
    return false;
}

static bool gets_canary_key(const struct init_machine *m) {
    return !m->is_new && config_text_value(&m->before, "router", "canary-credentials") == NULL &&
           config_text_value(&m->after, "router", "canary-credentials") != NULL;
}

/* A machine may be restarted only while every group has three replicas. */
static void print_restarts(const struct plan *p, const struct init_machine *machines) {
    const char *title = "Then restart the daemons whose settings have changed, in this order:\n\n";
    /* Every router must know the canaries' key before a canary uses it. */
    for (size_t i = 0; i < p->count; i++) {
        bool gets_service =
            (has_changed(&machines[i], "streams") || has_changed(&machines[i], "region")) &&
            !needs_restart(&machines[i]);
        if (!gets_canary_key(&machines[i]) && !gets_service)
            continue;
        printf("%s  ssh root@%s systemctl try-restart tercet@router\n", title, p->machines[i].host);
        title = "";
    }
    for (size_t i = 0; i < p->count; i++) {
        const char *host = p->machines[i].host;
        if (!needs_restart(&machines[i]) && !has_changed(&machines[i], "routers") &&
            !has_changed(&machines[i], "region") && !gets_canary_key(&machines[i]))
            continue;
        fputs(title, stdout);
        title = "";
        if (needs_restart(&machines[i])) {
            printf("  ssh root@%s tercet heal --watch\n  ssh root@%s systemctl restart", host,
                   host);
            print_units(&machines[i].after);
            printf("\n");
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
    init_config_address(p->machines[0].host, INIT_PORT_HTTP, &address);
    printf("Wait until the cluster is healthy:\n\n  ssh root@%s tercet status --wait 120\n\n"
           "Clients connect like this, to any of the machines:\n\n  export AWS_CA_BUNDLE=%s",
           p->machines[0].host, p->directory[0] == '/' ? "" : "\"$PWD\"/");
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

void init_steps_print(const struct plan *p, const struct init_machine *machines) {
    print_warnings(p);
    warn_of_disagreement(p, machines);
    print_installs(p, machines, /* is_new= */ true,
                   "Install the package on each new machine, and then run:\n\n");
    print_installs(p, machines, /* is_new= */ false, "Update the existing machines:\n\n");
    print_restarts(p, machines);
    print_first_use(p);
    print_region_steps(p, machines);
}
