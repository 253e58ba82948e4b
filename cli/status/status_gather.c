#include "status.h"

#include "cli/common/connect.h"
#include "cli/common/files.h"
#include "cli/local/local.h"
#include "cluster/admin/cluster.h"
#include "daemon/rpc/certificate.h"

#include <math.h>
#include <stdio.h>

static void add_local(struct status *s, const char *directory) {
    struct layout l = {0};
    s->is_local = s->is_complete = local_resolve(directory, l.data) && layout_load(&l) == TC_OK;
    for (size_t i = 0; i < l.count; i++) {
        if (local_is_left_out(&l, &l.daemons[i]))
            continue;
        char address[32], zone[] = {l.daemons[i].zone, '\0'};
        snprintf(address, sizeof address, "127.0.0.1:%u", l.daemons[i].rpc_port);
        status_expect(s, l.daemons[i].kind->name, l.daemons[i].node, zone, address);
    }
}

/* The file `daemons` is in the same directory as the configuration file. */
static bool add_listed(struct status *s, const char *config) {
    char path[FILES_PATH_BYTES] = "./daemons";
    const char *slash = strrchr(config, '/');
    struct tc_buf why = {0};
    if (slash)
        snprintf(path, sizeof path, "%.*s/daemons", (int)(slash - config), config);
    tc_err err = status_expect_listed(s, path, &why);
    bool usable = err == TC_OK || err == TC_ENOTFOUND;
    if (!usable)
        fprintf(stderr, "tercet status: %s\n", files_text(&why));
    tc_buf_deinit(&why);
    return usable;
}

static double certificate_end_s(const struct cluster *c) {
    struct daemon_options parser = {0};
    struct ctl_options found = {0};
    struct rpc_tls tls = connect_options.tls;
    if (c->tls && c->config && !tls.cert_path && connect_read_config(c->config, &parser, &found))
        tls = (struct rpc_tls){.cert_path = found.tls_cert, .ca_path = found.tls_ca};
    const double end_ns = fmin((double)daemon_certificate_expiry_ns(tls.cert_path),
                               (double)daemon_certificate_expiry_ns(tls.ca_path));
    daemon_options_deinit(&parser);
    return end_ns / 1e9;
}

bool status_gather(const struct cluster *c, struct status *ret_status) {
    struct status *s = ret_status;
    s->cluster = c->name;
    s->deployment = *connect_deployment();
    s->certificate_end_s = certificate_end_s(c);
    if (c->local_directory[0])
        add_local(s, c->local_directory);
    if (c->config && !add_listed(s, c->config))
        return false;
    for (size_t i = 0; i < c->storage_count; i++)
        status_expect_store(s, c->storage[i]);
    status_request_reports(s, c->rpc, CLUSTER_DEADLINE_MS);
    return true;
}

const char **status_responding(struct status *s) {
    const char **addresses = tc_arena_calloc(&s->arena, s->daemon_count + 1, sizeof *addresses);
    for (size_t i = 0; i < s->daemon_count; i++)
        addresses[i] = s->daemons[i].report ? s->daemons[i].address : NULL;
    return addresses;
}
