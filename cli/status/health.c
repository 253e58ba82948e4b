/* `tercet health [ADMIN_PORT]`: a health check that needs no curl in the image. */
#include "admin/cluster.h"
#include "cli/common/config_text.h"
#include "cli/commands.h"
#include "cli/common/files.h"
#include "cli/local/process.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    CONTAINER_PORT = 7001, /* of a container that runs one daemon */
    GRACE_MS = 5000, /* when a cluster begins to serve, some daemons need a few seconds more */
    RETRY_MS = 200,
};

static const char usage[] =
    "usage: tercet health [ADMIN_PORT]   whether a daemon on this machine is ready, or why not\n"
    "\n"
    "Without a port it checks the daemon at port 7001. If there is none, it checks every daemon "
    "of\n"
    "the local cluster, or of " CLUSTER_MACHINE_CONFIG
    ". `tercet status` checks the whole cluster.\n"
    "\n"
    "A router is ready while storage leaders respond to it, and a storage node while its groups\n"
    "have leaders. Exit status: 0 ready; 1 not ready.\n";

struct tally {
    size_t checked, unready;
    uint64_t grace_until_ms;
};

static void check_daemon(const char *node, uint16_t port, struct tally *t) {
    char says[PROCESS_SAYS_BYTES];
    t->checked++;
    while (!process_ready(port, says)) {
        if (process_now_ms() >= t->grace_until_ms || !process_port_taken(port)) {
            t->unready++;
            printf("not ready: %s: %s\n", node, says);
            return;
        }
        process_sleep_ms(RETRY_MS);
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
    struct tally t = {.grace_until_ms = process_now_ms() + GRACE_MS};
    struct layout l = {0};
    if (!cluster_find_local(&l))
        check_configured(&t);
    for (size_t i = 0; i < l.count; i++)
        check_daemon(l.daemons[i].node, l.daemons[i].admin_port, &t);
    if (t.checked > 0 && t.unready == 0)
        printf("ready\n");
    return t;
}

int ctl_health(int argc, char **argv) {
    if (ctl_help_asked(argc, argv)) {
        fputs(usage, stdout);
        return 0;
    }
    unsigned long port = argc == 1 ? strtoul(argv[0], NULL, 10) : CONTAINER_PORT;
    if (argc > 1 || port == 0 || port > 65535) {
        fputs(usage, stderr);
        return 2;
    }
    if (argc == 0 && !process_port_taken(CONTAINER_PORT)) {
        struct tally t = check_machine();
        if (t.checked > 0)
            return t.unready == 0 ? 0 : 1;
    }
    char says[PROCESS_SAYS_BYTES];
    bool ready = process_ready((uint16_t)port, says);
    printf("%s%s\n", ready ? "" : "not ready: ", says);
    return ready ? 0 : 1;
}
