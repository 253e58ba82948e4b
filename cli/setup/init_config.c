#include "init_config.h"

#include "cli/common/config_text.h"
#include "init_root_key.h"

enum {
    ADMIN_PORT_OFFSET = 100,
    LIST_ADDRESSES_MAX = 16,
};

/* Storage has the highest port, because each of its --store-threads takes one more. */
static const struct daemon_port {
    const char *daemon;
    unsigned rpc;
} ports[] = {
    {"storage", 7110}, {"router", 7103},    {"canary", 7107},   {"memds", 7101},
    {"gac", 7102},     {"autoadmin", 7106}, {"archiver", 7104}, {"scrubber", 7105},
    {"backup", 7108},  {"streams", 7109},   {"trigger", 7100},  {"replicator", 7099},
    {"console", 7098},
};

static const struct daemon_port *const ports_end = ports + sizeof ports / sizeof ports[0];

static unsigned rpc_port_of(const char *daemon) {
    const struct daemon_port *row = ports;
    while (strcmp(row->daemon, daemon) != 0)
        row++;
    return row->rpc;
}

void init_config_address(const char *host, unsigned long port, struct tc_buf *ret_text) {
    tc_buf_printf(ret_text, strchr(host, ':') ? "[%s]:%lu" : "%s:%lu", host, port);
}

/* "option = HOST:PORT,..." of the machines that run the daemon `of`, from machine `first` on. */
static void append_list_from(const struct plan *p, size_t first, const char *option, const char *of,
                             unsigned port, struct tc_buf *text) {
    tc_buf_printf(text, "%s = ", option);
    for (size_t i = first, count = 0; i < p->count && count < LIST_ADDRESSES_MAX; i++) {
        if (!plan_runs(p, i, of))
            continue;
        tc_buf_append_str(text, count++ ? "," : "");
        init_config_address(p->machines[i].host, port, text);
    }
    tc_buf_append_str(text, "\n");
}

static void append_list(const struct plan *p, const char *option, const char *of, unsigned port,
                        struct tc_buf *text) {
    append_list_from(p, 0, option, of, port, text);
}

static void append_url(const struct plan *p, const char *option, const char *url,
                       struct tc_buf *text) {
    tc_buf_printf(text, "%s = %s", option, url);
    if (plan_is_s3(url) && p->has_s3_credentials && strstr(url, "credentials=") == NULL)
        tc_buf_printf(text, "%ccredentials=/etc/tercet/s3-credentials",
                      strchr(url, '?') ? '&' : '?');
    tc_buf_append_str(text, "\n");
}

static void append_head(const struct plan *p, size_t at, struct tc_buf *text) {
    const struct plan_machine *m = &p->machines[at];
    tc_buf_printf(text,
                  "# %s in zone %s. `tercet init` and `tercet install` keep your edits.\n"
                  "# To start the daemons, as root on that machine:\n" CONFIG_SERVICES_COMMENT,
                  m->host, m->zone);
    for (const struct daemon_port *row = ports; row < ports_end; row++)
        if (plan_runs(p, at, row->daemon))
            tc_buf_printf(text, " tercet@%s", row->daemon);
    tc_buf_printf(text,
                  "\n# Lines above the first section are for all daemons.\n\n"
                  "cluster = %s\nzone = %s\n"
                  "tls-cert = /etc/tercet/node.crt\ntls-key = /etc/tercet/node.key\n"
                  "tls-ca = /etc/tercet/ca.crt\n\n",
                  p->cluster, m->zone);
    if (p->region[0])
        tc_buf_printf(text, "region = %s\n", p->region);
    append_list(p, "memds", "memds", rpc_port_of("memds"), text);
    append_list(p, "peers", "memds", rpc_port_of("memds"), text);
    append_list(p, "gac", "gac", rpc_port_of("gac"), text);
    /* One storage node per zone is enough, because each one knows the others. */
    append_list(p, "storage", "memds", rpc_port_of("storage"), text);
    /* A canary probes the routers of its own block of machines, so every router is probed. */
    append_list_from(p, at - at % LIST_ADDRESSES_MAX, "routers", "router", INIT_PORT_HTTP, text);
    append_list(p, "scrubber", "scrubber", rpc_port_of("scrubber"), text);
    append_list(p, "archiver", "archiver", rpc_port_of("archiver"), text);
    if (p->has_streams)
        append_list(p, "streams", "streams", rpc_port_of("streams"), text);
    init_root_key_append_setting(p, text);
    append_url(p, "archive", p->archive, text);
    if (p->buckets[0]) {
        append_url(p, "buckets", p->buckets, text);
        tc_buf_printf(text, "allowed-buckets = %s\n", p->allowed_buckets);
    }
}

static void append_address(const char *option, const char *host, unsigned port,
                           struct tc_buf *text) {
    tc_buf_printf(text, "%s = ", option);
    init_config_address(host, port, text);
    tc_buf_append_str(text, "\n");
}

static const char *listen_host(const struct plan_machine *m) {
    bool is_address = strspn(m->host, "0123456789.") == strlen(m->host) || strchr(m->host, ':');
    return is_address ? m->host : "0.0.0.0";
}

static void append_section_head(const struct plan_machine *m, const struct daemon_port *row,
                                struct tc_buf *text) {
    tc_buf_printf(text, "\n[%s]\nnode = %s-%s", row->daemon, row->daemon, m->zone);
    if (m->number > 1)
        tc_buf_printf(text, "%u", m->number);
    tc_buf_append_str(text, "\nrpc-listen = ");
    init_config_address(listen_host(m), row->rpc, text);
    tc_buf_printf(text, "\nadmin-listen = 127.0.0.1:%u\n", row->rpc + ADMIN_PORT_OFFSET);
}

static void append_router(const struct plan *p, struct tc_buf *text) {
    const char *holder = plan_has_roles(p) ? "router" : "node";
    tc_buf_printf(text,
                  "http-listen = 0.0.0.0:%d\nhttps-cert = /etc/tercet/%s.crt\n"
                  "https-key = /etc/tercet/%s.key\nauth = strict\n"
                  "credentials-file = /etc/tercet/credentials\n",
                  INIT_PORT_HTTP, holder, holder);
    if (plan_has_roles(p))
        tc_buf_printf(text,
                      "canary-credentials = " PLAN_CANARY_ACCESS_KEY ":%s\n"
                      "tls-cert = /etc/tercet/router.crt\ntls-key = /etc/tercet/router.key\n",
                      p->canary_secret_key);
}

static void append_canary(const struct plan *p, struct tc_buf *text) {
    bool has_roles = plan_has_roles(p);
    tc_buf_printf(text,
                  "https = true\nhttps-ca = /etc/tercet/ca.crt\naccess-key = %s\nsecret-key = %s\n",
                  has_roles ? PLAN_CANARY_ACCESS_KEY : p->access_key,
                  has_roles ? p->canary_secret_key : p->secret_key);
    if (has_roles)
        tc_buf_append_str(
            text, "tls-cert = /etc/tercet/monitor.crt\ntls-key = /etc/tercet/monitor.key\n");
}

static void append_replicator(const struct plan_machine *m, struct tc_buf *text) {
    append_address("rpc-advertise", m->host, rpc_port_of("replicator"), text);
    append_address("region-listen", listen_host(m), INIT_PORT_REGION, text);
    append_address("region-advertise", m->host, INIT_PORT_REGION, text);
    tc_buf_printf(text,
                  "region-cert = /etc/tercet/region.crt\nregion-key = /etc/tercet/region.key\n"
                  "region-ca = /etc/tercet/ca.crt\n"
                  "endpoint = https://127.0.0.1:%d\nhttps-ca = /etc/tercet/ca.crt\n",
                  INIT_PORT_HTTP);
}

static void append_section(const struct plan *p, size_t at, const struct daemon_port *row,
                           struct tc_buf *text) {
    const char *daemon = row->daemon;
    append_section_head(&p->machines[at], row, text);
    if (strcmp(daemon, "storage") == 0 || strcmp(daemon, "scrubber") == 0 ||
        strcmp(daemon, "backup") == 0)
        tc_buf_printf(text, "data = /var/lib/tercet/%s\n", daemon);
    if (strcmp(daemon, "storage") == 0) {
        append_address("rpc-advertise", p->machines[at].host, row->rpc, text);
    } else if (strcmp(daemon, "replicator") == 0) {
        append_replicator(&p->machines[at], text);
    } else if (strcmp(daemon, "router") == 0) {
        append_router(p, text);
    } else if (strcmp(daemon, "canary") == 0) {
        append_canary(p, text);
    } else if (strcmp(daemon, "console") == 0) {
        tc_buf_append_str(text, "https = true\nhttps-ca = /etc/tercet/ca.crt\n"
                                "daemons-file = /etc/tercet/daemons\n");
    } else if (strcmp(daemon, "trigger") == 0) {
        tc_buf_append_str(text, "https = true\nhttps-ca = /etc/tercet/ca.crt\n"
                                "credentials-file = /etc/tercet/credentials\n");
    }
}

void init_config_text(const struct plan *p, size_t at, struct tc_buf *ret_text) {
    append_head(p, at, ret_text);
    for (const struct daemon_port *row = ports; row < ports_end; row++)
        if (plan_runs(p, at, row->daemon))
            append_section(p, at, row, ret_text);
}
