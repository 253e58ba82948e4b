/* `tercet health [ADMIN_PORT]`: a health check that needs no curl in the image. */
#include "cli/commands.h"
#include "cli/common/config_text.h"
#include "cli/common/connect.h"
#include "cli/common/files.h"
#include "cli/local/process.h"
#include "cluster/admin/cluster.h"
#include "env/posix/millis.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    CONTAINER_PORT = 7001, /* admin port of a container that runs one daemon */
    GRACE_MS = 5000, /* when a cluster begins to serve, some daemons need a few seconds more */
    RETRY_MS = 200,
};

static struct {
    const char *show;
} options;

struct tally {
    size_t checked, unready;
    uint64_t grace_until_ms;
};

static void check_daemon(const char *node, uint16_t port, struct tally *t) {
    char reason[PROCESS_REASON_BYTES];
    t->checked++;
    while (!process_ready(port, reason)) {
        if (posix_mono_ms() >= t->grace_until_ms || !process_port_taken(port)) {
            t->unready++;
            printf("not ready: %s: %s\n", node, reason);
            return;
        }
        posix_sleep_ms(RETRY_MS);
    }
}

static void check_configured(struct tally *t) {
    struct tc_buf text = {0};
    struct config_text config;
    const char *daemon;
    TC_IGNORE(files_read("", CLUSTER_MACHINE_CONFIG, &text)); /* then no daemon is found */
    config_text_parse(files_text(&text), &config);
    for (size_t position = 0; (daemon = config_text_next_daemon(&config, &position)) != NULL;) {
        const char *listen = config_text_value(&config, daemon, "admin-listen");
        const char *port = listen ? strrchr(listen, ':') : NULL;
        if (port)
            check_daemon(config_text_value(&config, daemon, "node"),
                         (uint16_t)strtoul(port + 1, NULL, 10), t);
    }
    config_text_deinit(&config);
    tc_buf_deinit(&text);
}

static struct tally check_machine(void) {
    struct tally t = {.grace_until_ms = posix_mono_ms() + GRACE_MS};
    struct layout l = {0};
    if (!connect_find_local(&l))
        check_configured(&t);
    for (size_t i = 0; i < l.count; i++)
        check_daemon(l.daemons[i].node, l.daemons[i].admin_port, &t);
    if (t.checked > 0 && t.unready == 0)
        printf("ready\n");
    return t;
}

static int show_page(const struct command_call *call, uint16_t port) {
    const bool is_status = strcmp(options.show, "status") == 0;
    if (!is_status && strcmp(options.show, "metrics") != 0)
        return command_usage_error(call, "--show takes status or metrics");
    struct tc_buf page = {0};
    const bool ok = process_http_get(port, is_status ? "/status" : "/metrics", &page);
    if (ok)
        puts((const char *)page.data);
    else
        fprintf(stderr, "tercet health: no daemon responds at port %u; give its ADMIN_PORT\n",
                port);
    tc_buf_deinit(&page);
    return ok ? 0 : 1;
}

static int run_health(const struct command_call *call) {
    unsigned long port = call->arg_count == 1 ? strtoul(call->args[0], NULL, 10) : CONTAINER_PORT;
    if (port == 0 || port > 65535)
        return command_usage_error(call, "ADMIN_PORT must be a number from 1 to 65535");
    if (options.show)
        return show_page(call, (uint16_t)port);
    if (call->arg_count == 0 && !process_port_taken(CONTAINER_PORT)) {
        struct tally t = check_machine();
        if (t.checked > 0)
            return t.unready == 0 ? 0 : 1;
    }
    char reason[PROCESS_REASON_BYTES];
    bool ready = process_ready((uint16_t)port, reason);
    printf("%s%s\n", ready ? "" : "not ready: ", reason);
    return ready ? 0 : 1;
}

static const struct command_option health_option_table[] = {
    {"--show", .value = "PAGE", .text = &options.show,
     .help = "Print the daemon's page `status` or `metrics` instead, up to 4 MB. The image has no "
             "other HTTP client."},
    {0},
};

const struct command health_command = {
    .name = "health",
    .summary = "Check whether the daemons on this machine are ready.",
    .usage = "health [ADMIN_PORT] [--show PAGE]",
    .description =
        "Check whether the daemon with this admin port is ready, and print the reason if it is "
        "not. This command suits container health checks; `tercet status` checks the whole "
        "cluster.\n"
        "\n"
        "Without a port, check the daemon at port 7001. If nothing listens there, check every "
        "daemon of the local cluster, or every daemon in /etc/tercet/tercet.conf. A router is "
        "ready while storage leaders respond to it. A storage node is ready while its groups have "
        "leaders.",
    .exit_status = "  0\tReady.\n"
                   "  1\tNot ready.",
    .options = health_option_table,
    .args_max = 1,
    .run = run_health,
};
