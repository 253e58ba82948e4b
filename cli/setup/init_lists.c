#include "init_lists.h"

#include "cli/common/files.h"
#include "daemon/config/extra_nodes.h"
#include "init_config.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define GENERATED "# Written by `tercet init`, which replaces this file.\n"

static const char prometheus_config[] =
    GENERATED "global:\n"
              "  scrape_interval: 15s\n"
              "  evaluation_interval: 15s\n"
              "rule_files: [tercet.rules.yml]\n"
              "alerting:\n"
              "  alertmanagers: [{static_configs: [{targets: [\"localhost:9093\"]}]}]\n"
              "scrape_configs:\n"
              "  - job_name: tercet # each target sets its own job label\n"
              "    file_sd_configs: [{files: [" INIT_TARGETS_FILE "]}]\n";

static const char haproxy_head[] = GENERATED
    "# TLS passes through to the routers, so the load balancer needs no certificate or key.\n"
    "global\n"
    "  user haproxy\n"
    "  group haproxy\n"
    "  log stderr format short daemon notice\n"
    "\n"
    "listen tercet\n"
    "  mode tcp\n"
    "  log global\n"
    "  balance leastconn\n"
    "  timeout connect 2s\n"
    "  timeout check 2s\n"
    "  timeout client 10m\n"
    "  timeout server 10m\n"
    "  retries 3\n"
    "  option redispatch 1\n"
    "  option httpchk\n"
    "  http-check send meth GET uri /readyz ver HTTP/1.1 hdr Host localhost\n"
    "  # `verify none` applies only to the health checks. Clients verify the routers themselves.\n"
    "  default-server check check-ssl verify none inter 1s fall 3 rise 1\n"
    "  default-server on-marked-down shutdown-sessions init-addr libc,none\n";

struct lists {
    struct tc_buf daemons, targets, haproxy;
    bool has_unreachable_target;
};

/* One section of a machine's tercet.conf. */
struct listed_daemon {
    const struct plan_machine *machine;
    const struct config_text *config;
    const char *section;
};

static const char *value_of(const struct listed_daemon *d, const char *option) {
    const char *value = config_text_value(d->config, d->section, option);
    value = value ? value : config_text_value(d->config, "", option);
    return value ? value : "";
}

static const char *zone_of(const struct listed_daemon *d) {
    return daemon_is_extra_node(d->section) ? value_of(d, "zone") : d->machine->zone;
}

/* Return the daemon's listen address. If it has none, warn that `reader` is affected. */
static const char *find_listen(const struct listed_daemon *d, const char *option,
                               const char *reader) {
    if (strchr(value_of(d, option), ':'))
        return value_of(d, option);
    fprintf(stderr,
            "tercet init: warning: %s cannot check the %s on %s until its section sets %s\n",
            reader, d->section, d->machine->host, option);
    return NULL;
}

static bool has_prefix(const char *text, const char *prefix) {
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static void append_with_host(const struct listed_daemon *d, const char *listen,
                             struct tc_buf *text) {
    init_config_address(d->machine->host, strtoul(strrchr(listen, ':') + 1, NULL, 10), text);
}

static void append_reachable(const struct listed_daemon *d, const char *listen,
                             struct tc_buf *text) {
    if (has_prefix(listen, "0.0.0.0:") || has_prefix(listen, "[::]:"))
        append_with_host(d, listen, text);
    else
        tc_buf_append_str(text, listen);
}

static void add_to_daemons(const struct listed_daemon *d, struct tc_buf *text) {
    const char *listen = find_listen(d, "rpc-listen", "`tercet status`");
    if (listen == NULL)
        return;
    tc_buf_printf(text, "%s %s %s ", daemon_section_kind(d->section), value_of(d, "node"),
                  zone_of(d));
    append_with_host(d, listen, text);
    tc_buf_append_str(text, "\n");
}

static void add_to_targets(const struct plan *p, const struct listed_daemon *d, struct lists *l) {
    const char *listen = find_listen(d, "admin-listen", "Prometheus");
    if (listen == NULL)
        return;
    bool is_loopback = has_prefix(listen, "127.") || has_prefix(listen, "[::1]:") ||
                       has_prefix(listen, "localhost:");
    if (is_loopback && p->has_open_admin_ports)
        fprintf(stderr,
                "tercet init: warning: Prometheus cannot reach the %s on %s, because its "
                "admin-listen is %s\n",
                d->section, d->machine->host, listen);
    l->has_unreachable_target |= is_loopback && p->count > 1;
    tc_buf_append_str(&l->targets, "- targets: [\"");
    append_reachable(d, listen, &l->targets);
    tc_buf_printf(&l->targets, "\"]\n  labels: {job: \"tercet-%s\", machine: \"%s\"}\n",
                  daemon_section_kind(d->section), d->machine->host);
}

static void add_to_haproxy(const struct listed_daemon *d, struct tc_buf *text) {
    const char *listen = find_listen(d, "http-listen", "HAProxy");
    if (listen == NULL)
        return;
    tc_buf_printf(text, "  server %s ", value_of(d, "node"));
    append_reachable(d, listen, text);
    tc_buf_append_str(text, "\n");
}

static void begin_haproxy(const struct balancer *b, struct tc_buf *text) {
    bool has_ipv6 = false;
    tc_buf_append_str(text, haproxy_head);
    for (size_t i = 0; i < b->count; i++)
        has_ipv6 |= strchr(b->addresses[i].host, ':') != NULL;
    for (size_t i = 0; i < b->count; i++) {
        size_t first = 0;
        while (b->addresses[first].port != b->addresses[i].port)
            first++;
        if (first == i)
            tc_buf_printf(text, has_ipv6 ? "  bind :::%u v4v6\n" : "  bind :%u\n",
                          b->addresses[i].port);
    }
}

static void collect_lists(const struct plan *p, const struct init_machine *machines,
                          struct lists *l) {
    tc_buf_append_str(&l->daemons, "# The daemons that `tercet status` expects: role, node, zone "
                                   "and RPC address.\n# Written by `tercet init`.\n");
    tc_buf_append_str(&l->targets, GENERATED);
    begin_haproxy(&p->balancer, &l->haproxy);
    for (size_t i = 0; i < p->count; i++) {
        struct listed_daemon d = {.machine = &p->machines[i], .config = &machines[i].after};
        for (size_t at = 0; (d.section = config_text_next_daemon(d.config, &at)) != NULL;) {
            add_to_daemons(&d, &l->daemons);
            add_to_targets(p, &d, l);
            if (p->balancer.count > 0 && strcmp(d.section, "router") == 0)
                add_to_haproxy(&d, &l->haproxy);
        }
    }
}

/* Write the file if it applies, and otherwise delete it. The operator's own file is kept. */
static tc_err update_file(const struct plan *p, const char *name, struct tc_slice text,
                          bool applies) {
    char path[PLAN_PATH_BYTES];
    struct tc_buf existing = {0};
    snprintf(path, sizeof path, "%s/%s", p->directory, name);
    bool is_foreign = files_read(p->directory, name, &existing) != TC_ENOTFOUND &&
                      !has_prefix(files_text(&existing), GENERATED);
    tc_buf_deinit(&existing);
    if (is_foreign && applies)
        fprintf(stderr,
                "tercet init: warning: %s was not written by this command, so it is kept. Move it "
                "away to get a generated one.\n\n",
                path);
    if (is_foreign)
        return TC_OK;
    if (applies)
        return files_replace(p->directory, name, text, /* owner= */ NULL);
    if (unlink(path) == 0 || errno == ENOENT)
        return TC_OK;
    fprintf(stderr, "tercet init: cannot delete the outdated file %s\n", path);
    return TC_EIO;
}

static tc_err write_lists(const struct plan *p, const struct lists *l) {
    char directory[PLAN_PATH_BYTES];
    for (size_t i = 0; i < p->count; i++) {
        plan_machine_directory(p, i, directory);
        TC_TRY(files_replace(directory, "daemons", tc_buf_slice(&l->daemons), /* owner= */ NULL));
    }
    const bool can_scrape = !l->has_unreachable_target;
    TC_TRY(update_file(p, "prometheus.yml", tc_slice_str(prometheus_config), can_scrape));
    TC_TRY(update_file(p, INIT_TARGETS_FILE, tc_buf_slice(&l->targets), can_scrape));
    return update_file(p, INIT_HAPROXY_FILE, tc_buf_slice(&l->haproxy), p->balancer.count > 0);
}

tc_err init_lists_write(const struct plan *p, const struct init_machine *machines) {
    struct lists l = {0};
    collect_lists(p, machines, &l);
    tc_err err = write_lists(p, &l);
    tc_buf_deinit(&l.daemons);
    tc_buf_deinit(&l.targets);
    tc_buf_deinit(&l.haproxy);
    return err;
}
