/* Starting a local cluster. */
#include "cli/common/files.h"
#include "cluster/admin/directory.h"
#include "env/posix/millis.h"
#include "local.h"
#include "local_keys.h"
#include "local_link.h"
#include "local_lock.h"
#include "local_regions.h"
#include "local_root_key.h"
#include "local_wait.h"
#include "process.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

static bool ports_free(const struct layout *l) {
    for (size_t i = 0; i < l->count; i++) {
        const struct layout_daemon *d = &l->daemons[i];
        bool replicator = layout_is(d, DAEMON_REPLICATOR);
        const uint16_t ports[] = {d->rpc_port, d->admin_port,
                                  replicator ? layout_region_port(l, l->region) : d->http_port};
        for (int k = 0; k < 3; k++)
            if (ports[k] != 0 && process_find(l, d) == 0 && process_port_taken(ports[k])) {
                fprintf(stderr,
                        "tercet local: port %u (for %s) is taken by another program; choose "
                        "another range with --port\n",
                        ports[k], d->node);
                return false;
            }
    }
    return true;
}

bool local_is_left_out(const struct layout *l, const struct layout_daemon *d) {
    return layout_is(d, DAEMON_CONSOLE) && process_find(l, d) == 0 &&
           process_port_taken(layout_console_port(l));
}

/* This is not part of local_prepare, because an upgrade also adds the console. */
static bool write_daemons_file(const struct layout *l, const struct layout_daemon *console) {
    char path[LAYOUT_PATH_BYTES_MAX + 64];
    snprintf(path, sizeof path, "%s/%s", l->data, console->node);
    if (!directory_create_all(path)) {
        fprintf(stderr, "tercet local: cannot create %s\n", path);
        return false;
    }
    struct tc_buf text = {0};
    for (const struct layout_daemon *d = l->daemons; d < l->daemons + l->count; d++)
        tc_buf_printf(&text, "%s %s %c 127.0.0.1:%u\n", d->kind->name, d->node, d->zone,
                      d->rpc_port);
    tc_err err = files_replace(l->data, LAYOUT_DAEMONS_FILE, tc_buf_slice(&text), NULL);
    tc_buf_deinit(&text);
    return err == TC_OK;
}

static int start_one(const struct layout *l, const struct layout_daemon *d) {
    if (process_find(l, d) != 0)
        return 0;
    if (local_is_left_out(l, d)) {
        fprintf(stderr,
                "tercet local: warning: the console was not started, because port %u is taken by "
                "another program; free the port and run `tercet local up`\n",
                layout_console_port(l));
        return 0;
    }
    if (layout_is(d, DAEMON_CONSOLE) && !write_daemons_file(l, d))
        return 1;
    tc_err err = process_start(l, d);
    if (err != TC_OK)
        fprintf(stderr, "tercet local: cannot start %s/tercet-%s: %s\n", l->bin, d->kind->name,
                tc_err_text(err));
    return err == TC_OK ? 0 : 1;
}

bool local_prepare(const struct layout *l) {
    char path[LAYOUT_PATH_BYTES_MAX + 64];
    static const char *const own[] = {"run", "log", "archive"};
    for (size_t i = 0; i < sizeof own / sizeof own[0]; i++) {
        snprintf(path, sizeof path, "%s/%s", l->data, own[i]);
        if (!directory_create_all(path))
            return false;
    }
    for (size_t i = 0; i < l->count; i++) {
        snprintf(path, sizeof path, "%s/%s", l->data, l->daemons[i].node);
        if (!directory_create_all(path))
            return false;
    }
    return (l->regions.count == 0 || local_regions_prepare(l)) && layout_save(l) == TC_OK;
}

struct start {
    const struct layout *layout;
    const struct layout_daemon *daemons;
    size_t count;
};

static int start_several(void *user) {
    const struct start *s = user;
    for (size_t i = 0; i < s->count; i++)
        if (start_one(s->layout, &s->daemons[i]) != 0)
            return 1;
    return 0;
}

/* The daemons share one session, because the scheduler makes sessions wait for each other. */
int local_start(const struct layout *l, const struct layout_daemon *daemons, size_t count) {
    struct start s = {.layout = l, .daemons = daemons, .count = count};
    return process_run_in_session(start_several, &s);
}

static void print_greeting(const struct local_clusters *all, uint64_t took_ms) {
    const struct layout *l = &all->at[0];
    const char *region = l->regions.count > 0 ? l->regions.names[l->region] : "us-east-1";
    printf("Tercet is up after %llu ms: %zu daemons in three zones, data in %s\n\n",
           (unsigned long long)took_ms, l->count, l->data);
    const char *host = layout_router_host(l);
    printf("  endpoint     http://%s:%u   (second router: http://%s:%u)\n", host, l->port, host,
           l->port + 1);
    if (process_find(l, layout_find(l, "console-a")) != 0)
        printf("  console      http://%s:%u   (sign in with the keys below)\n", host,
               layout_console_port(l));
    const char *own_keys = local_keys_variable();
    if (own_keys)
        printf("  access keys  those in $%s\n", own_keys);
    else
        printf("  access key   tercet\n  secret key   tercet-local-secret\n");
    printf("  region       %s\n", region);
    local_print_root_key(l);
    for (size_t i = 1; i < all->count; i++)
        printf("The region %s is at http://%s:%u, with the same keys.\n%s", l->regions.names[i],
               layout_router_host(&all->at[i]), all->at[i].port, i + 1 == all->count ? "\n" : "");
    printf("A first command:\n\n"
           "  export AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s AWS_DEFAULT_REGION=%s\n"
           "  aws dynamodb list-tables --endpoint-url http://%s:%u\n\n"
           "Daemons: %s/tercet local ps%s\nStop:    %s/tercet local down%s\n",
           own_keys ? "ID" : "tercet", own_keys ? "SECRET" : "tercet-local-secret", region, host,
           l->port, l->bin, local_data_option(l), l->bin, local_data_option(l));
    const char *auth = getenv("TERCET_AUTH");
    bool is_private = own_keys && auth && strcmp(auth, "strict") == 0;
    if (l->listen[0] && strncmp(l->listen, "127.", 4) != 0 && !is_private)
        printf("\n"
               "Anyone who can reach %s:%u can read and write, because %s. "
               "To accept only\n"
               "your own keys, set TERCET_AUTH=strict and TERCET_CREDENTIALS_FILE=FILE (one "
               "KEY:SECRET per line).\n",
               l->listen, l->port,
               own_keys ? "any key id is accepted" : "the secret above is public");
}

/* Stop daemons whose arguments are outdated because the cluster has grown. Autoadmin, the
 * scrubber and the backup and trigger daemons get the storage nodes as arguments, and none of them
 * serves requests. */
static void stop_outdated(const struct layout *l) {
    for (size_t i = 0; i < l->count; i++) {
        const struct layout_daemon *d = &l->daemons[i];
        if (d->kind->stop_stage != DAEMON_STOP_FIRST || process_find(l, d) == 0 ||
            process_is_current(l, d))
            continue;
        TC_IGNORE(process_signal(l, d, SIGTERM));
        if (process_wait_gone(l, d, DRAIN_TIMEOUT_MS) != TC_OK)
            fprintf(stderr, "tercet local: %s keeps its old arguments until it is restarted\n",
                    d->node);
    }
}

/* Wait for daemons that are still exiting, so that a cluster can be started right after it was
 * killed. */
static void wait_for_exiting(const struct layout *l) {
    for (size_t i = 0; i < l->count; i++)
        if (process_is_ending(l, &l->daemons[i]))
            /* The port check reports a failure. */
            TC_IGNORE(process_wait_gone(l, &l->daemons[i], DRAIN_TIMEOUT_MS));
}

static bool prepare_start(const struct layout *l) {
    wait_for_exiting(l);
    if (!ports_free(l))
        return false;
    if (!local_prepare(l)) {
        fprintf(stderr, "tercet local: cannot write in %s\n", l->data);
        return false;
    }
    stop_outdated(l);
    return true;
}

static bool start_daemons(const struct layout *l) {
    return (l->regions.count == 0 || local_link_start(l)) &&
           local_start(l, l->daemons, l->count) == 0;
}

static bool for_each(const struct local_clusters *all, bool (*step)(const struct layout *l)) {
    for (size_t i = 0; i < all->count; i++)
        if (!step(&all->at[i]))
            return false;
    return true;
}

int local_up(const struct local_clusters *all, const struct local_options *o) {
    uint64_t started_ms = posix_mono_ms();
    if ((o->fresh && !for_each(all, local_delete_cluster)) || !for_each(all, prepare_start) ||
        (o->foreground && !for_each(all, local_mark_foreground)) || !for_each(all, start_daemons))
        return 1;
    bool is_complete = true;
    for (size_t i = 0; i < all->count; i++) {
        const enum local_readiness readiness = local_wait_ready(&all->at[i]);
        if (readiness == LOCAL_NOT_SERVING)
            return 1;
        is_complete &= readiness == LOCAL_READY;
    }
    /* A plain restart must not undo `tercet region remove`. */
    if (all->count > 1 && (o->regions || o->fresh) && !local_foreground_is_stopping() &&
        !local_regions_introduce(all))
        return 1;
    if (local_foreground_is_stopping())
        return 0;
    if (!is_complete) {
        fprintf(stderr, "tercet local: some operations do not work. The cluster keeps running, so "
                        "that you can repair it; start with `tercet status`.\n");
        return o->foreground ? 0 : 1; /* a failure would stop a cluster in the foreground */
    }
    print_greeting(all, posix_mono_ms() - started_ms);
    return 0;
}
