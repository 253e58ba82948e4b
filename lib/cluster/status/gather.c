#include "cluster/status/status_private.h"

#include "base/alloc.h"
#include "cluster/catalog/fan.h"
#include "cluster/status/listing.h"
#include "cluster/status/region_health.h"
#include "daemon/discovery.h"
#include "daemon/rpc/health.h"
#include "env/posix/posix.h"
#include "proto/methods.h"

#include <errno.h>
#include <stdio.h>

/* ---- which daemons there should be */

void status_expect(struct status *s, const char *role, const char *node, const char *zone,
                   const char *address) {
    struct status_daemon *d = status_add_daemon(s);
    snprintf(d->role, sizeof d->role, "%s", role);
    snprintf(d->node, sizeof d->node, "%s", node);
    snprintf(d->zone, sizeof d->zone, "%s", zone);
    snprintf(d->address, sizeof d->address, "%s", address);
}

/* Add every instance behind a "dns+" name. A service without any is added under its name, so that
 * it is reported as down, unless it is optional. */
static tc_err expect_entry(struct status *s, const struct listing_entry *e,
                           struct tc_buf *ret_why) {
    const char *name = daemon_discovery_name(e->address);
    struct daemon_discovered found = {0};
    if (name == NULL) {
        status_expect(s, e->role, e->node, e->zone, e->address);
        return TC_OK;
    }
    tc_err err = daemon_discovery_resolve(name, &found, /* ret_why= */ NULL);
    if (err == TC_ENOTFOUND && !e->is_optional)
        status_expect(s, e->role, e->node, e->zone, name);
    if (err == TC_ENOTFOUND)
        return TC_OK;
    if (err != TC_OK)
        tc_buf_printf(ret_why, "%s has more than %d addresses", name, DAEMON_ADDRS_MAX);
    for (size_t i = 0; i < found.count; i++)
        status_expect(s, e->role, e->node, e->zone, found.addresses[i]);
    return err;
}

/* `ret_text` is zeroed, and has room for LISTING_BYTES_MAX + 1 bytes. */
static tc_err read_listing(const char *path, char *ret_text, struct tc_buf *ret_why) {
    FILE *f = fopen(path, "re");
    size_t len = f ? fread(ret_text, 1, LISTING_BYTES_MAX + 1, f) : 0;
    tc_err err = TC_OK;
    if (f == NULL || ferror(f)) {
        err = errno == ENOENT ? TC_ENOTFOUND : TC_EIO;
        tc_buf_printf(ret_why, "cannot read %s: %s", path, strerrordesc_np(errno));
    } else if (len > LISTING_BYTES_MAX) {
        err = TC_ELIMIT;
        tc_buf_printf(ret_why, "%s is longer than 1 MiB, which is too long for a list of daemons",
                      path);
    } else if (strlen(ret_text) != len) {
        err = TC_EINVAL;
        tc_buf_printf(ret_why, "%s is not UTF-8 text; save it as UTF-8", path);
    }
    if (f)
        (void)fclose(f);
    return err;
}

tc_err status_expect_listed(struct status *s, const char *path, struct tc_buf *ret_why) {
    char *text = tc_calloc(LISTING_BYTES_MAX + 1, 1);
    tc_err err = read_listing(path, text, ret_why);
    const char *rest = text;
    for (struct listing_entry e; err == TC_OK && listing_next(&rest, &e);) {
        err = e.is_valid ? expect_entry(s, &e, ret_why) : TC_EINVAL;
        if (!e.is_valid)
            tc_buf_printf(ret_why, "%s: expected ROLE NODE ZONE HOST:PORT, not '%s'", path, e.line);
    }
    s->is_complete = err == TC_OK;
    free(text);
    return err;
}

void status_expect_store(struct status *s, const char *address) {
    for (size_t i = 0; i < s->daemon_count; i++)
        if (strcmp(s->daemons[i].address, address) == 0)
            return;
    status_expect(s, "storage", address, "", address);
}

/* ---- their reports */

/* Send the requests concurrently, so that unreachable machines do not each cost a deadline. */
static void request_health(struct rpc *rpc, struct status *s, uint32_t deadline_ms) {
    const struct catalog_fan fan = {rpc, RPC_DAEMON_HEALTH, .deadline_ms = deadline_ms};
    const char **addrs = tc_calloc(s->daemon_count + 1, sizeof *addrs);
    struct catalog_response *responses = tc_calloc(s->daemon_count + 1, sizeof *responses);
    for (size_t i = 0; i < s->daemon_count; i++)
        if (s->daemons[i].err == TC_OK && s->daemons[i].report == NULL)
            addrs[i] = s->daemons[i].address;
    catalog_fan(&fan, addrs, s->daemon_count, responses);
    for (size_t i = 0; i < s->daemon_count; i++) {
        struct status_daemon *d = &s->daemons[i];
        struct catalog_response *r = &responses[i];
        if (addrs[i] == NULL)
            continue;
        if (r->err == TC_OK)
            d->report = tercet__pb__health_reply__unpack(NULL, r->payload.len, r->payload.data);
        d->err = r->err == TC_OK && d->report == NULL ? TC_ECORRUPT : r->err;
        tc_buf_deinit(&r->payload);
        if (d->report) {
            snprintf(d->role, sizeof d->role, "%s", d->report->daemon);
            snprintf(d->node, sizeof d->node, "%s", d->report->node);
            snprintf(d->zone, sizeof d->zone, "%s", d->report->zone);
        }
    }
    free(responses);
    free((void *)addrs);
}

/* One late response, as on a busy machine, is no reason to advise a restart. The console waits only
 * briefly, because it must report a hang within five seconds and will soon ask again anyway. */
static void ask_hung_daemons_again(struct rpc *rpc, struct status *s, uint32_t deadline_ms) {
    for (size_t i = 0; i < s->daemon_count; i++)
        if (s->daemons[i].contact == STATUS_HUNG)
            s->daemons[i].err = TC_OK;
    request_health(rpc, s, s->is_console ? deadline_ms / 3 : deadline_ms);
    for (size_t i = 0; i < s->daemon_count; i++)
        if (s->daemons[i].report)
            s->daemons[i].contact = STATUS_RUNNING;
}

static bool has_reported(const struct status *s, size_t count, const Tercet__Pb__HealthReply *r) {
    for (size_t i = 0; i < count; i++)
        if (s->daemons[i].report && strcmp(s->daemons[i].report->node, r->node) == 0 &&
            strcmp(s->daemons[i].report->daemon, r->daemon) == 0)
            return true;
    return false;
}

/* A storage node has an address for each of its stores, and a host may have several names. */
static void deduplicate(struct status *s) {
    size_t kept = 0;
    for (size_t i = 0; i < s->daemon_count; i++) {
        struct status_daemon *d = &s->daemons[i];
        if (d->report && has_reported(s, kept, d->report)) {
            tercet__pb__health_reply__free_unpacked(d->report, NULL);
            continue;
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

void status_request_reports(struct status *s, struct rpc *rpc, uint32_t deadline_ms) {
    request_health(rpc, s, deadline_ms);
    status__try_connections(s);
    ask_hung_daemons_again(rpc, s, deadline_ms);
    status__survey_stores(s, rpc, deadline_ms);
    deduplicate(s);
    request_replication(rpc, s);
    s->now_s = (double)posix_wall_ms() / 1000;
}
