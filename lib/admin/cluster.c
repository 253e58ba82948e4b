#include "admin/cluster.h"

#include "catalog/stores.h"
#include "cli/commands.h"
#include "daemon/discovery.h"
#include "daemon/listen.h"
#include "cli/options.h"
#include "cli/local/process.h"
#include "proto/bytes.h"
#include "rpc/unary.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define SERVICE_DIRECTORY "/var/lib/tercet/local" /* of tercet-local.service */

const char cluster_help[] =
    "  --data DIR        the local cluster there (default ~/.local/share/tercet)\n"
    "  --config FILE     instead: the cluster of this configuration (default, where there is no "
    "local\n"
    "                    cluster: " CLUSTER_MACHINE_CONFIG ")\n"
    "  --storage LIST    instead: one or more storage nodes' RPC addresses, HOST:PORT,...; they "
    "tell\n"
    "                    of all others\n"
    "  --scrubber LIST   instead: the scrubbers' RPC addresses\n"
    "  --cluster NAME    the cluster's name (default local); nodes of another one are refused\n"
    "  --tls-cert FILE --tls-key FILE --tls-ca FILE   when daemons speak TLS\n"
    "  --tls-server-name NAME   name that their certificates must have (default\n"
    "                    $TERCET_TLS_SERVER_NAME, or the host that is connected to)\n"
    "  --json            for programs\n";

struct cluster_options {
    const char *data;
    const char *config;
    const char *storage;
    const char *scrubber;
    const char *name;
    struct rpc_tls tls;
};

static void add_list(struct cluster *c, const char *list) {
    while (*list && c->storage_count < CLUSTER_NODES_MAX) {
        size_t len = strcspn(list, ",");
        snprintf(c->storage[c->storage_count++], CLUSTER_ADDR_BYTES_MAX, "%.*s", (int)len, list);
        list += len + (list[len] == ',');
    }
}

static void add_scrubbers(struct cluster *c, const char *list) {
    while (*list && c->scrubber_count < CLUSTER_SCRUBBERS_MAX) {
        size_t len = strcspn(list, ",");
        snprintf(c->scrubbers[c->scrubber_count++], CLUSTER_ADDR_BYTES_MAX, "%.*s", (int)len, list);
        list += len + (list[len] == ',');
    }
}

/* Addresses, names and files of the machine's configuration; its strings stay for the process. */
static bool add_configured(struct cluster *c, struct cluster_options *o) {
    static struct daemon_options parser;
    static struct ctl_options found;
    char program[] = "tercet", flag[] = "--config", path[4097];
    char *argv[] = {program, flag, path, NULL};
    snprintf(path, sizeof path, "%s", o->config);
    daemon_options_add(&parser, ctl_options_table(), &found);
    if (daemon_options_parse(&parser, 3, argv, NULL, NULL) != TC_OK) {
        fprintf(stderr, "tercet: %.*s\n", TC_SLICE_ARGS(tc_buf_slice(&parser.problem)));
        return false;
    }
    for (size_t i = 0; i < found.storage.count; i++)
        add_list(c, found.storage.items[i]);
    for (size_t i = 0; i < found.scrubber.count; i++)
        add_scrubbers(c, found.scrubber.items[i]);
    c->config = o->config;
    c->public_secret =
        strcmp(found.auth, "local") == 0 && !daemon_listen_is_local(found.http_listen.items[0]);
    o->name = o->name ? o->name : found.cluster;
    if (o->tls.cert_path == NULL)
        o->tls = (struct rpc_tls){.cert_path = found.tls_cert,
                                  .key_path = found.tls_key,
                                  .ca_path = found.tls_ca,
                                  .server_name = o->tls.server_name};
    if (o->tls.server_name == NULL)
        o->tls.server_name = found.tls_server_name;
    return true;
}

/* A router of the local cluster says so itself. */
static bool lets_all_in(uint16_t admin_port) {
    struct tc_buf text = {0};
    (void)process_http_get(admin_port, "/metrics", &text);
    bool open = text.len && strstr((const char *)text.data, "\ntercet_router_public_secret 1");
    tc_buf_deinit(&text);
    return open;
}

bool cluster_find_local(struct layout *ret_layout) {
    layout_default_directory(ret_layout->data);
    if (layout_load(ret_layout) == TC_OK)
        return true;
    snprintf(ret_layout->data, sizeof ret_layout->data, SERVICE_DIRECTORY);
    if (access(CLUSTER_MACHINE_CONFIG, F_OK) != 0 && layout_load(ret_layout) == TC_OK)
        return true;
    *ret_layout = (struct layout){0};
    layout_default_directory(ret_layout->data);
    return false;
}

static void report_no_cluster(const char *directory, bool was_named) {
    if (!was_named && access(CLUSTER_MACHINE_CONFIG, F_OK) != 0 && errno == EACCES)
        fprintf(stderr, "tercet: this user cannot read " CLUSTER_MACHINE_CONFIG
                        "; run the command as root\n");
    else
        fprintf(stderr,
                "tercet: no local cluster in %s; start one with `tercet local up`, or name the "
                "nodes with --storage.%s\n",
                directory,
                was_named ? ""
                          : " To set up a cluster of several machines, see `tercet init --help`.");
}

/* Addresses of the local cluster, from its stored layout; *ret_more: there are others. */
static bool add_local(struct cluster *c, const char *data, bool *ret_more) {
    struct layout l = {0};
    if (data)
        snprintf(l.data, sizeof l.data, "%s", data);
    if (data ? layout_load(&l) != TC_OK : !cluster_find_local(&l)) {
        report_no_cluster(l.data, data != NULL);
        return false;
    }
    memcpy(c->local_directory, l.data, sizeof c->local_directory);
    for (size_t i = 0; i < l.count; i++) {
        const struct layout_daemon *d = &l.daemons[i];
        char *to = NULL;
        if (strcmp(d->kind, "storage") == 0 && c->storage_count < CLUSTER_NODES_MAX)
            to = c->storage[c->storage_count++];
        else if (strcmp(d->kind, "scrubber") == 0)
            to = c->scrubbers[c->scrubber_count++];
        else if (strcmp(d->kind, "router") == 0 && l.listen[0])
            c->public_secret |= lets_all_in(d->admin_port);
        if (to)
            snprintf(to, CLUSTER_ADDR_BYTES_MAX, "127.0.0.1:%u", d->rpc_port);
    }
    *ret_more = l.store_threads > 1;
    return true;
}

static bool is_among(const struct catalog_stores *stores, const char *addr) {
    for (size_t i = 0; i < stores->count; i++)
        if (strcmp(stores->addrs[i], addr) == 0)
            return true;
    return false;
}

static bool is_named(const struct cluster *c, size_t count, const char *addr) {
    for (size_t i = 0; i < count; i++)
        if (strcmp(c->storage[i], addr) == 0)
            return true;
    return false;
}

void cluster_discover(struct cluster *c) {
    static struct catalog_stores stores;
    const char *seeds[CLUSTER_NODES_MAX];
    for (size_t i = 0; i < c->storage_count; i++)
        seeds[i] = c->storage[i];
    catalog_stores_init(&stores, c->rpc, seeds, c->storage_count);
    if (!catalog_stores_find(&stores))
        return;
    /* Those that were named stay in their order, the others follow. */
    size_t kept = 0, named = c->storage_count;
    for (size_t i = 0; i < named; i++)
        if (is_among(&stores, c->storage[i]))
            memmove(c->storage[kept++], c->storage[i], sizeof c->storage[i]);
    c->storage_count = kept;
    for (size_t i = 0; i < stores.count && c->storage_count < CLUSTER_NODES_MAX; i++)
        if (!is_named(c, kept, stores.addrs[i]))
            snprintf(c->storage[c->storage_count++], sizeof c->storage[0], "%s", stores.addrs[i]);
}

static bool take_option(struct cluster *c, struct cluster_options *o, int argc, char **argv,
                        int *i) {
    if (strcmp(argv[*i], "--json") == 0)
        return c->json = true;
    return ctl_option(argc, argv, i, "--data", &o->data) ||
           ctl_option(argc, argv, i, "--config", &o->config) ||
           ctl_option(argc, argv, i, "--storage", &o->storage) ||
           ctl_option(argc, argv, i, "--scrubber", &o->scrubber) ||
           ctl_option(argc, argv, i, "--cluster", &o->name) ||
           ctl_option(argc, argv, i, "--tls-cert", &o->tls.cert_path) ||
           ctl_option(argc, argv, i, "--tls-key", &o->tls.key_path) ||
           ctl_option(argc, argv, i, "--tls-ca", &o->tls.ca_path) ||
           ctl_option(argc, argv, i, "--tls-server-name", &o->tls.server_name);
}

/* Of whatever was named; else of the user's local cluster, or of this machine's configuration. */
static bool find_nodes(struct cluster *c, struct cluster_options *o, bool *ret_more) {
    struct layout l = {0};
    *ret_more = true;
    if (o->storage)
        add_list(c, o->storage);
    if (o->scrubber)
        add_scrubbers(c, o->scrubber);
    if (o->storage || o->scrubber)
        return true;
    if (!o->data && !o->config && !cluster_find_local(&l) &&
        access(CLUSTER_MACHINE_CONFIG, R_OK) == 0)
        o->config = CLUSTER_MACHINE_CONFIG;
    return o->config ? add_configured(c, o) : add_local(c, o->data, ret_more);
}

static bool open_as(struct cluster *c, int *argc, char **argv, bool changes) {
    *c = (struct cluster){.scrubber = c->scrubbers[0]};
    struct cluster_options o = {.tls.server_name = getenv("TERCET_TLS_SERVER_NAME")};
    int kept = 0;
    for (int i = 0; i < *argc; i++)
        if (!take_option(c, &o, *argc, argv, &i))
            argv[kept++] = argv[i];
    *argc = kept;
    bool more = false;
    if (!find_nodes(c, &o, &more))
        return false;
    c->name = o.name ? o.name : "local";
    c->tls = o.tls.cert_path && o.tls.cert_path[0];
    struct rpc_config config = {.self = {c->name, "tercet", "tercet-tool", ""},
                                .any_cluster = o.name == NULL && !changes,
                                .tls = o.tls};
    tc_err err = rpc_start(&config, &c->rpc);
    if (err != TC_OK)
        fprintf(stderr, "tercet: cannot start RPC: %s; check the --tls files\n", tc_err_text(err));
    if (err == TC_OK && more)
        cluster_discover(c);
    return err == TC_OK;
}

bool cluster_open(struct cluster *c, int *argc, char **argv) {
    return open_as(c, argc, argv, /* changes= */ false);
}

bool cluster_open_to_change(struct cluster *c, int *argc, char **argv) {
    return open_as(c, argc, argv, /* changes= */ true);
}

/* Replace each "dns+" entry by its addresses. A name that does not resolve stays as a plain one, so
 * that the command's error names it. */
static void discover_scrubbers(struct cluster *c) {
    char entries[CLUSTER_SCRUBBERS_MAX][CLUSTER_ADDR_BYTES_MAX];
    size_t count = c->scrubber_count;
    memcpy(entries, c->scrubbers, sizeof entries);
    c->scrubber_count = 0;
    for (size_t i = 0; i < count; i++) {
        const char *name = daemon_discovery_name(entries[i]);
        struct daemon_discovered found = {0};
        if (name == NULL || daemon_discovery_resolve(name, &found, /* ret_why= */ NULL) != TC_OK)
            add_scrubbers(c, name ? name : entries[i]);
        for (size_t k = 0; k < found.count; k++)
            add_scrubbers(c, found.addresses[k]);
    }
}

void cluster_choose_scrubber(struct cluster *c) {
    discover_scrubbers(c);
    for (size_t i = 0; i < c->scrubber_count && c->scrubber_count > 1; i++) {
        struct tc_buf answer = {0};
        tc_err err = rpc_unary_wait(c->rpc, c->scrubbers[i], "/tercet.Scrubber/Progress",
                                    TC_SLICE_EMPTY, CLUSTER_DEADLINE_MS, &answer);
        tc_buf_deinit(&answer);
        if (err == TC_OK) {
            c->scrubber = c->scrubbers[i];
            return;
        }
    }
}

static void end_as_stranger(struct cluster *c, const char *addr) {
    fprintf(stderr,
            "tercet: %s does not belong to the cluster '%s', or the role of --tls-cert does not "
            "allow this command; nothing was done. Its log says which, and its own --cluster is in "
            "the `started` line there\n",
            addr, c->name);
    cluster_close(c);
    exit(2);
}

static size_t ask(struct cluster *c, struct tc_slice request) {
    size_t answered = 0;
    for (size_t i = 0; i < c->storage_count; i++) {
        struct tc_buf answer = {0};
        if (c->reports[i])
            tercet__pb__node_info_reply__free_unpacked(c->reports[i], NULL);
        c->reports[i] = NULL;
        tc_err err = rpc_unary_wait(c->rpc, c->storage[i], "/tercet.Storage/NodeInfo", request,
                                    CLUSTER_DEADLINE_MS, &answer);
        if (err == TC_OK)
            c->reports[i] = tercet__pb__node_info_reply__unpack(NULL, answer.len, answer.data);
        answered += c->reports[i] != NULL;
        tc_buf_deinit(&answer);
        if (err == TC_EAUTH)
            end_as_stranger(c, c->storage[i]);
    }
    return answered;
}

size_t cluster_ask(struct cluster *c) {
    return ask(c, TC_SLICE_EMPTY);
}

size_t cluster_ask_keys(struct cluster *c, uint64_t table_id) {
    Tercet__Pb__NodeInfoRequest request = TERCET__PB__NODE_INFO_REQUEST__INIT;
    struct tc_buf packed = {0};
    request.keys_of = &table_id;
    request.n_keys_of = 1;
    proto_append(&packed, &request.base);
    size_t answered = ask(c, tc_buf_slice(&packed));
    tc_buf_deinit(&packed);
    return answered;
}

void cluster_close(struct cluster *c) {
    for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
        if (c->reports[i])
            tercet__pb__node_info_reply__free_unpacked(c->reports[i], NULL);
    rpc_stop(c->rpc);
}
