#include "status.h"

#include "admin/cluster.h"
#include "base/assert.h"
#include "catalog/fan.h"
#include "cli/common/files.h"
#include "cli/local/layout.h"
#include "cli/region/region_health.h"
#include "daemon/config/config_line.h"
#include "daemon/discovery.h"
#include "daemon/rpc/health.h"
#include "env/posix/posix.h"

#include <stdio.h>
#include <stdlib.h>

/* ---- which daemons there should be */

static void add_daemon(struct status *s, const char *role, const char *node, const char *zone,
                       const char *address) {
    struct status_daemon *d = status_add_daemon(s);
    snprintf(d->role, sizeof d->role, "%s", role);
    snprintf(d->node, sizeof d->node, "%s", node);
    snprintf(d->zone, sizeof d->zone, "%s", zone);
    snprintf(d->address, sizeof d->address, "%s", address);
}

static void add_local(struct status *s, const char *directory) {
    struct layout l = {0};
    snprintf(l.data, sizeof l.data, "%s", directory);
    s->is_local = s->is_complete = layout_load(&l) == TC_OK;
    for (size_t i = 0; i < l.count; i++) {
        char address[32], zone[] = {l.daemons[i].zone, '\0'};
        snprintf(address, sizeof address, "127.0.0.1:%u", l.daemons[i].rpc_port);
        add_daemon(s, l.daemons[i].kind, l.daemons[i].node, zone, address);
    }
}

/* Add every instance behind a "dns+" name. A service without any is added under its name, so that
 * it is reported as down, unless it is optional. */
static bool add_instances(struct status *s, const struct status_daemon *service, bool is_optional) {
    const char *name = daemon_discovery_name(service->address);
    struct daemon_discovered found = {0};
    tc_err err = daemon_discovery_resolve(name, &found, /* ret_why= */ NULL);
    if (err == TC_ENOTFOUND && !is_optional)
        add_daemon(s, service->role, service->node, service->zone, name);
    if (err == TC_ENOTFOUND)
        return true;
    if (err != TC_OK)
        fprintf(stderr, "tercet status: %s has more than %d addresses\n", name, DAEMON_ADDRS_MAX);
    for (size_t i = 0; i < found.count; i++)
        add_daemon(s, service->role, service->node, service->zone, found.addresses[i]);
    return err == TC_OK;
}

static bool add_line(struct status *s, const char *directory, const char *text, size_t len) {
    char line[1024], flag[16] = "";
    struct status_daemon d = {0};
    snprintf(line, sizeof line, "%.*s", (int)len, text);
    line[strcspn(line, "#")] = '\0';
    int fields =
        sscanf(line, "%128s %128s %128s %299s %15s", d.role, d.node, d.zone, d.address, flag);
    if (fields >= 4 && daemon_discovery_name(d.address))
        return add_instances(s, &d, /* is_optional= */ strcmp(flag, "optional") == 0);
    if (fields >= 4)
        add_daemon(s, d.role, d.node, d.zone, d.address);
    else if (fields > 0)
        fprintf(stderr,
                "tercet status: %s/daemons: expected ROLE NODE ZONE HOST:PORT, not '%.*s'\n",
                directory, (int)strcspn(line, "\r\n"), line);
    return fields <= 0 || fields >= 4;
}

/* The file `daemons` is in the same directory as the configuration file. */
static bool add_listed(struct status *s, const char *config) {
    char directory[FILES_PATH_BYTES / 2] = ".";
    const char *slash = strrchr(config, '/');
    struct tc_buf file = {0};
    if (slash)
        snprintf(directory, sizeof directory, "%.*s", (int)(slash - config), config);
    tc_err err = files_read(directory, "daemons", &file);
    if (err == TC_OK)
        err = files_check_text(directory, "daemons", &file);
    bool usable = err == TC_OK || err == TC_ENOTFOUND;
    const char *text = files_text(&file);
    text += daemon_config_bom_bytes(text);
    for (size_t len; usable && *text; text += len) {
        len = daemon_config_line_bytes(text);
        usable = add_line(s, directory, text, len);
    }
    s->is_complete = err == TC_OK;
    tc_buf_deinit(&file);
    return usable;
}

/* The cluster's directory may know storage nodes that the list lacks. */
static void add_discovered(struct status *s, const struct cluster *c) {
    for (size_t i = 0; i < c->storage_count; i++) {
        bool is_listed = false;
        for (size_t k = 0; k < s->daemon_count && !is_listed; k++)
            is_listed = strcmp(s->daemons[k].address, c->storage[i]) == 0;
        if (!is_listed)
            add_daemon(s, "storage", c->storage[i], "", c->storage[i]);
    }
}

/* ---- their reports */

/* Send the requests concurrently, so that unreachable machines do not each cost a deadline. */
static void request_reports(struct rpc *rpc, struct status *s) {
    const struct catalog_fan fan = {rpc, DAEMON_HEALTH_METHOD, .deadline_ms = CLUSTER_DEADLINE_MS};
    const char **addrs = (const char **)calloc(s->daemon_count + 1, sizeof *addrs);
    struct catalog_response *responses = calloc(s->daemon_count + 1, sizeof *responses);
    TC_ASSERT(addrs != NULL && responses != NULL);
    for (size_t i = 0; i < s->daemon_count; i++)
        addrs[i] = s->daemons[i].address;
    catalog_fan(&fan, addrs, s->daemon_count, responses);
    for (size_t i = 0; i < s->daemon_count; i++) {
        struct status_daemon *d = &s->daemons[i];
        struct catalog_response *r = &responses[i];
        if (r->err == TC_OK)
            d->report = tercet__pb__health_reply__unpack(NULL, r->payload.len, r->payload.data);
        d->err = r->err == TC_OK && d->report == NULL ? TC_ECORRUPT : r->err;
        tc_buf_deinit(&r->payload);
    }
    free(responses);
    free((void *)addrs);
}

static bool has_reported(const struct status *s, size_t count, const Tercet__Pb__HealthReply *r) {
    for (size_t i = 0; i < count; i++)
        if (s->daemons[i].report && strcmp(s->daemons[i].report->node, r->node) == 0 &&
            strcmp(s->daemons[i].report->daemon, r->daemon) == 0)
            return true;
    return false;
}

/* A storage node has an address for each of its stores, and a host may have several names. */
static void name_and_deduplicate(struct status *s) {
    size_t kept = 0;
    for (size_t i = 0; i < s->daemon_count; i++) {
        struct status_daemon *d = &s->daemons[i];
        if (d->report && has_reported(s, kept, d->report)) {
            tercet__pb__health_reply__free_unpacked(d->report, NULL);
            continue;
        }
        if (d->report) {
            snprintf(d->role, sizeof d->role, "%s", d->report->daemon);
            snprintf(d->node, sizeof d->node, "%s", d->report->node);
            snprintf(d->zone, sizeof d->zone, "%s", d->report->zone);
        }
        memmove(&s->daemons[kept++], d, sizeof *d);
    }
    s->daemon_count = kept;
}

static void request_replication(struct rpc *rpc, struct status *s) {
    static const struct status_advice unknown = {"", "Check that daemon's log for the cause.",
                                                 "docs/runbooks/replication-lag.md"};
    for (size_t i = 0; i < s->daemon_count; i++) {
        const struct status_daemon *d = &s->daemons[i];
        if (d->report == NULL || strcmp(d->role, "replicator") != 0)
            continue;
        const char *problem = region_health_request(rpc, d->address, &s->arena, &s->replication);
        if (problem)
            status_add(s, false, &unknown, "%s did not report its tables: %s", d->node, problem);
    }
}

bool status_gather(const struct cluster *c, struct status *ret_status) {
    struct status *s = ret_status;
    s->cluster = c->name;
    if (c->local_directory[0])
        add_local(s, c->local_directory);
    if (c->config && !add_listed(s, c->config))
        return false;
    add_discovered(s, c);
    request_reports(c->rpc, s);
    name_and_deduplicate(s);
    request_replication(c->rpc, s);
    s->now_s = (double)posix_wall_ms() / 1000;
    return true;
}
