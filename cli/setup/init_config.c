#include "init_config.h"

#include "cli/common/config_text.h"
#include "daemon/config/extra_nodes.h"
#include "init_root_key.h"

enum {
    LIST_ADDRESSES_MAX = 16,
    EXTRA_PORT_STEP = 20, /* each of up to 16 stores takes a port */
};

/* The order of the sections in the file. */
static const enum daemon_id sections[] = {
    DAEMON_STORAGE,   DAEMON_ROUTER,     DAEMON_CANARY,   DAEMON_MEMDS,  DAEMON_GAC,
    DAEMON_AUTOADMIN, DAEMON_ARCHIVER,   DAEMON_SCRUBBER, DAEMON_BACKUP, DAEMON_STREAMS,
    DAEMON_TRIGGER,   DAEMON_REPLICATOR, DAEMON_CONSOLE};

static_assert(sizeof sections / sizeof sections[0] == DAEMON_KIND_COUNT,
              "every kind of daemon needs a section");

void init_config_address(const char *host, unsigned long port, struct tc_buf *ret_text) {
    tc_buf_printf(ret_text, strchr(host, ':') ? "[%s]:%lu" : "%s:%lu", host, port);
}

/* "option = HOST:PORT,..." of the machines that run the daemon `of`, from machine `first` on. */
static void append_list_from(const struct plan *p, size_t first, const char *option,
                             enum daemon_id of, unsigned port, struct tc_buf *text) {
    tc_buf_printf(text, "%s = ", option);
    for (size_t i = first, count = 0; i < p->count && count < LIST_ADDRESSES_MAX; i++) {
        if (!plan_runs(p, i, of))
            continue;
        tc_buf_append_str(text, count++ ? "," : "");
        init_config_address(p->machines[i].host, port, text);
    }
    tc_buf_append_str(text, "\n");
}

static void append_list(const struct plan *p, const char *option, enum daemon_id of,
                        struct tc_buf *text) {
    append_list_from(p, 0, option, of, daemon_kinds[of].rpc_port, text);
}

static unsigned extra_node_port(size_t index) {
    return daemon_kinds[DAEMON_STORAGE].rpc_port + (unsigned)(index + 1) * EXTRA_PORT_STEP;
}

/* One storage node in each of three zones is enough, because each one knows the others. */
static void append_storage_list(const struct plan *p, struct tc_buf *text) {
    append_list_from(p, 0, "storage", DAEMON_MEMDS, daemon_kinds[DAEMON_STORAGE].rpc_port, text);
    for (size_t i = 0; p->count == 1 && i < DAEMON_EXTRA_NODES; i++) {
        text->data[text->len - 1] = ','; /* continue the line */
        init_config_address(p->machines[0].host, extra_node_port(i), text);
        tc_buf_append_str(text, "\n");
    }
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
    for (size_t i = 0; i < DAEMON_KIND_COUNT; i++)
        if (plan_runs(p, at, sections[i]))
            tc_buf_printf(text, " tercet@%s", daemon_kinds[sections[i]].name);
    for (size_t i = 0; i < plan_extra_node_count(p, at); i++)
        tc_buf_printf(text, " tercet@%s", daemon_extra_node(i));
    tc_buf_printf(text,
                  "\n# Lines above the first section are for all daemons.\n\n"
                  "cluster = %s\nzone = %s\n"
                  "tls-cert = /etc/tercet/node.crt\ntls-key = /etc/tercet/node.key\n"
                  "tls-ca = /etc/tercet/ca.crt\n\n",
                  p->cluster, m->zone);
    if (p->account_id[0])
        tc_buf_printf(text, "account-id = %s\n", p->account_id);
    if (p->region[0])
        tc_buf_printf(text, "region = %s\n", p->region);
    append_list(p, "memds", DAEMON_MEMDS, text);
    append_list(p, "peers", DAEMON_MEMDS, text);
    append_list(p, "gac", DAEMON_GAC, text);
    append_storage_list(p, text);
    /* A canary probes the routers of its own block of machines, so every router is probed. */
    append_list_from(p, at - at % LIST_ADDRESSES_MAX, "routers", DAEMON_ROUTER, INIT_PORT_HTTP,
                     text);
    append_list(p, "scrubber", DAEMON_SCRUBBER, text);
    append_list(p, "archiver", DAEMON_ARCHIVER, text);
    if (p->has_streams)
        append_list(p, "streams", DAEMON_STREAMS, text);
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

static void append_section_head(const struct plan_machine *m, const struct daemon_kind *kind,
                                struct tc_buf *text) {
    tc_buf_printf(text, "\n[%s]\nnode = %s-%s", kind->name, kind->name, m->zone);
    if (m->number > 1)
        tc_buf_printf(text, "%u", m->number);
    tc_buf_append_str(text, "\n");
}

static void append_ports(const struct plan *p, size_t at, unsigned rpc_port, struct tc_buf *text) {
    append_address("rpc-listen", listen_host(&p->machines[at]), rpc_port, text);
    append_address("admin-listen", p->has_open_admin_ports ? "0.0.0.0" : "127.0.0.1",
                   rpc_port + DAEMON_ADMIN_PORT_OFFSET, text);
}

static void append_router(const struct plan *p, struct tc_buf *text) {
    const char *holder = plan_has_roles(p) ? "router" : "node";
    tc_buf_printf(text,
                  "http-listen = 0.0.0.0:%d\nhttps-cert = /etc/tercet/%s.crt\n"
                  "https-key = /etc/tercet/%s.key\nauth = strict\n"
                  "credentials-file = /etc/tercet/credentials\n",
                  INIT_PORT_HTTP, holder, holder);
    if (plan_has_roles(p))
        tc_buf_printf(text, "canary-credentials = " PLAN_CANARY_ACCESS_KEY ":%s\n",
                      p->canary_secret_key);
}

static void append_canary(const struct plan *p, struct tc_buf *text) {
    bool has_roles = plan_has_roles(p);
    tc_buf_printf(text,
                  "https = true\nhttps-ca = /etc/tercet/ca.crt\naccess-key = %s\nsecret-key = %s\n",
                  has_roles ? PLAN_CANARY_ACCESS_KEY : p->access_key,
                  has_roles ? p->canary_secret_key : p->secret_key);
    for (size_t i = 0; i < p->balancer.count; i++) {
        tc_buf_append_str(text, i == 0 ? "load-balancer = " : "");
        init_config_address(p->balancer.addresses[i].host, p->balancer.addresses[i].port, text);
        tc_buf_append_str(text, i + 1 < p->balancer.count ? "," : "\n");
    }
}

static void append_replicator(const struct plan_machine *m, struct tc_buf *text) {
    append_address("rpc-advertise", m->host, daemon_kinds[DAEMON_REPLICATOR].rpc_port, text);
    append_address("region-listen", listen_host(m), INIT_PORT_REGION, text);
    append_address("region-advertise", m->host, INIT_PORT_REGION, text);
    tc_buf_printf(text,
                  "region-cert = /etc/tercet/region.crt\nregion-key = /etc/tercet/region.key\n"
                  "region-ca = /etc/tercet/ca.crt\n"
                  "endpoint = https://127.0.0.1:%d\nhttps-ca = /etc/tercet/ca.crt\n",
                  INIT_PORT_HTTP);
}

static void append_section(const struct plan *p, size_t at, enum daemon_id id,
                           struct tc_buf *text) {
    const struct daemon_kind *kind = &daemon_kinds[id];
    append_section_head(&p->machines[at], kind, text);
    append_ports(p, at, kind->rpc_port, text);
    if (kind->needs & DAEMON_NEEDS_DISK)
        tc_buf_printf(text, "data = /var/lib/tercet/%s\n", kind->name);
    if (id == DAEMON_STORAGE) {
        append_address("rpc-advertise", p->machines[at].host, kind->rpc_port, text);
    } else if (id == DAEMON_REPLICATOR) {
        append_replicator(&p->machines[at], text);
    } else if (id == DAEMON_ROUTER) {
        append_router(p, text);
    } else if (id == DAEMON_CANARY) {
        append_canary(p, text);
    } else if (id == DAEMON_CONSOLE) {
        tc_buf_append_str(text, "https = true\nhttps-ca = /etc/tercet/ca.crt\n"
                                "daemons-file = /etc/tercet/daemons\n"
                                "credentials-file = /etc/tercet/credentials\n");
    } else if (id == DAEMON_TRIGGER) {
        tc_buf_append_str(text, "https = true\nhttps-ca = /etc/tercet/ca.crt\n"
                                "credentials-file = /etc/tercet/credentials\n");
    }
    if (kind->certificate_role && plan_has_roles(p))
        tc_buf_printf(text, "tls-cert = /etc/tercet/%s.crt\ntls-key = /etc/tercet/%s.key\n",
                      kind->certificate_role, kind->certificate_role);
}

static void append_extra_node(const struct plan *p, size_t at, size_t index, struct tc_buf *text) {
    const char *node = daemon_extra_node(index);
    tc_buf_printf(text, "\n[%s]\nnode = %s\nzone = %s\n", node, node, daemon_extra_zone(index));
    append_ports(p, at, extra_node_port(index), text);
    tc_buf_printf(text, "data = /var/lib/tercet/%s\n", node);
    append_address("rpc-advertise", p->machines[at].host, extra_node_port(index), text);
}

void init_config_text(const struct plan *p, size_t at, struct tc_buf *ret_text) {
    append_head(p, at, ret_text);
    for (size_t i = 0; i < DAEMON_KIND_COUNT; i++)
        if (plan_runs(p, at, sections[i]))
            append_section(p, at, sections[i], ret_text);
    for (size_t i = 0; i < plan_extra_node_count(p, at); i++)
        append_extra_node(p, at, i, ret_text);
}
