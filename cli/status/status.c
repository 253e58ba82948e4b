/* `tercet status`: whether the cluster is healthy, and what to do next if it is not. */
#include "status.h"
#include "cli/commands.h"
#include "cluster/admin/cluster.h"
#include "env/posix/millis.h"
#include "restore/recovery/recover_pending.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    RETRY_MS = 1000,
    WAIT_MAX_S = 86400,
};

static struct {
    uint64_t wait_s;
} options;

/* No daemon reports this record. While a group has no leader, the catalog may not respond. */
static void warn_of_pending_check(struct cluster *c, struct status *s) {
    static const struct status_advice advice = {.alert = "",
                                                .action = "Run `tercet recover` to list them.",
                                                .runbook = "docs/runbooks/lost-quorum.md"};
    if (status_summarize(s).leaderless_replicas < 1 && recover_pending_exists(c))
        status_add(s, /* is_problem= */ false, &advice,
                   "a recovery may have left transactions applied in part");
}

static int run_status(const struct command_call *call) {
    struct cluster *c = call->cluster;
    static struct status s;
    uint64_t until_ms = posix_mono_ms() + options.wait_s * 1000;
    const char *reported = NULL;
    for (; status_gather(c, &s); status_deinit(&s)) {
        status_check(&s);
        bool healthy = status_problem_count(&s) == 0;
        if (healthy || posix_mono_ms() >= until_ms) {
            warn_of_pending_check(c, &s);
            status_print(&s, call->json);
            status_deinit(&s);
            return healthy ? 0 : 1;
        }
        if (reported != s.diagnosis.causes[0].alert)
            fprintf(stderr, "tercet: waiting: %s\n", s.diagnosis.causes[0].text);
        reported = s.diagnosis.causes[0].alert;
        posix_sleep_ms(RETRY_MS);
        cluster_discover(c); /* a node that was drained is forgotten after a while */
    }
    status_deinit(&s);
    return 1;
}

static const struct command_option status_option_table[] = {
    {"--wait", .value = "SECONDS", .number = &options.wait_s, .max = WAIT_MAX_S, .fallback = "0",
     .help = "Keep checking until the cluster is healthy, for at most this long."},
    {0},
};

const struct command status_command = {
    .name = "status",
    .summary = "Check the health of the cluster, and suggest what to do about problems.",
    .usage = "status [--wait SECONDS] [options]",
    .description =
        "Request a health report from every daemon. If there is a problem, the first three "
        "lines give its effect on clients, its cause and what to do. A summary follows, and "
        "then each independent problem with its symptoms, and the warnings.",
    .exit_status = "  0\tThe cluster is healthy, possibly with warnings.\n"
                   "  1\tThe cluster has problems, or could not be checked.",
    .options = status_option_table,
    .access = COMMAND_READS_CLUSTER,
    .run = run_status,
};
