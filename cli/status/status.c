/* `tercet status`: whether the cluster is healthy, and what to do next if it is not. */
#include "status.h"
#include "admin/cluster.h"
#include "cli/commands.h"
#include "cli/local/process.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    RETRY_MS = 1000,
    WAIT_MAX_S = 86400,
};

static const char usage[] =
    "usage: tercet status [options]   whether the cluster is healthy, and what to do if not\n"
    "  --wait SECONDS    check again until the cluster is healthy, for so long at most\n";

static void print_usage(FILE *out) {
    fprintf(out, "%s%sExit status: 0 healthy, possibly with warnings; 1 there are problems.\n",
            usage, cluster_help);
}

static bool parse_wait(int argc, char **argv, uint64_t *ret_wait_ms) {
    const char *text = "0";
    char *end = NULL;
    int i = 0;
    while (i < argc && ctl_option(argc, argv, &i, "--wait", &text))
        i++;
    unsigned long wait_s = strtoul(text, &end, 10);
    *ret_wait_ms = (uint64_t)wait_s * 1000;
    return i == argc && end != text && *end == '\0' && wait_s <= WAIT_MAX_S;
}

static int run(struct cluster *c, uint64_t wait_ms) {
    static struct status s;
    uint64_t until_ms = process_now_ms() + wait_ms;
    const char *reported = NULL;
    for (; status_gather(c, &s); status_deinit(&s)) {
        status_check(&s);
        bool healthy = status_problem_count(&s) == 0;
        if (healthy || process_now_ms() >= until_ms) {
            status_print(&s, c->json);
            status_deinit(&s);
            return healthy ? 0 : 1;
        }
        if (reported != s.findings[0].advice.action)
            fprintf(stderr, "tercet: waiting, because %s\n", s.findings[0].text);
        reported = s.findings[0].advice.action;
        process_sleep_ms(RETRY_MS);
        cluster_discover(c); /* a node that was drained is forgotten after a while */
    }
    status_deinit(&s);
    return 1;
}

int ctl_status(int argc, char **argv) {
    struct cluster c;
    uint64_t wait_ms = 0;
    if (ctl_help_asked(argc, argv)) {
        print_usage(stdout);
        return 0;
    }
    if (!cluster_open(&c, &argc, argv))
        return 1;
    int code = 2;
    if (parse_wait(argc, argv, &wait_ms))
        code = run(&c, wait_ms);
    else
        print_usage(stderr);
    cluster_close(&c);
    return code;
}
