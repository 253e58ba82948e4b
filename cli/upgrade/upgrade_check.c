/* `tercet upgrade baseline` and `tercet upgrade check`: the decisions of `tercet upgrade run`, for
 * a script that replaces the daemons itself. They use the same reports as `tercet status`. */
#include "cli/status/status.h"
#include "upgrade.h"

#include <stdio.h>
#include <string.h>

enum {
    POLL_MS = 500,
    DNS_MS = 90000, /* release 1cac357 caches an address for 60 s, and Kubernetes for 30 s */
};

struct target {
    struct upgrade_target base;
    const struct cluster *cluster;
    /* An instance of a "dns+" name that exits is no longer listed, so only the count reveals it. */
    size_t daemons_min;
    /* The daemons of the latest health check. They fix the order of the figures, because DNS may
     * return the instances in a different order each time. */
    struct status members;
};

static const char *problem_of(const struct status_daemon *d) {
    if (d->report == NULL)
        return "does not respond";
    if (!d->report->ready)
        return d->report->why_not_ready;
    return upgrade_is_fully_replicated(d->report->metrics) ? NULL
                                                           : "groups that it leads lack replicas";
}

static enum upgrade_state state_of(const struct status *s, size_t daemons_min,
                                   char ret_why[UPGRADE_REASON_BYTES]) {
    for (size_t i = 0; i < s->daemon_count; i++) {
        const char *problem = problem_of(&s->daemons[i]);
        if (problem) {
            snprintf(ret_why, UPGRADE_REASON_BYTES, "%.100s: %.200s", s->daemons[i].node, problem);
            return UPGRADE_NOT_YET;
        }
    }
    if (s->daemon_count >= daemons_min)
        return UPGRADE_HEALTHY;
    snprintf(ret_why, UPGRADE_REASON_BYTES, "%zu daemons are running, compared with %zu before",
             s->daemon_count, daemons_min);
    return UPGRADE_NOT_YET;
}

static const char *metrics_of(const struct status *s, const struct status_daemon *member) {
    for (size_t i = 0; i < s->daemon_count; i++) {
        const struct status_daemon *d = &s->daemons[i];
        if (d->report && strcmp(d->node, member->node) == 0 && strcmp(d->role, member->role) == 0)
            return d->report->metrics;
    }
    return "";
}

static enum upgrade_state check_health(void *user, size_t latest, struct upgrade_figures *figures,
                                       char ret_why[UPGRADE_REASON_BYTES]) {
    struct target *t = user;
    struct status s = {0};
    enum upgrade_state state = UPGRADE_LOST;
    (void)latest;
    if (status_gather(t->cluster, &s) && s.is_complete)
        state = state_of(&s, t->daemons_min, ret_why);
    else
        snprintf(ret_why, UPGRADE_REASON_BYTES,
                 "its routers and canaries are unknown; use --config with a file that has the "
                 "list `daemons` in its directory");
    if (figures) {
        for (size_t i = 0; i < t->members.daemon_count; i++)
            upgrade_figures_add(&figures[i], metrics_of(&s, &t->members.daemons[i]));
        status_deinit(&s);
    } else {
        status_deinit(&t->members);
        t->members = s;
        t->base.figures_count = s.daemon_count;
    }
    return state;
}

/* Initialize `t` and wait. Returns false after printing why the cluster is not healthy. */
static bool open_healthy(struct target *t, const struct cluster *c, size_t daemons_min) {
    char why[UPGRADE_REASON_BYTES] = "";
    *t = (struct target){
        .base = {.user = t, .poll_ms = POLL_MS, .dns_ms = DNS_MS, .check = check_health},
        .cluster = c,
        .daemons_min = daemons_min};
    if (upgrade_wait_until_healthy(&t->base, SIZE_MAX, why))
        return true;
    fprintf(stderr, "tercet upgrade: the cluster fails the health check: %s\n", why);
    status_deinit(&t->members);
    return false;
}

int upgrade_print_baseline(const struct cluster *c, uint64_t watch_s) {
    struct target t;
    char text[UPGRADE_BASELINE_BYTES];
    if (!open_healthy(&t, c, 0))
        return 1;
    const struct upgrade_baseline baseline = upgrade_measure_baseline(&t.base, watch_s);
    upgrade_baseline_format(&baseline, text);
    puts(text);
    status_deinit(&t.members);
    return 0;
}

int upgrade_check(const struct cluster *c, const struct upgrade_baseline *baseline) {
    struct target t;
    char why[UPGRADE_REASON_BYTES] = "";
    if (!open_healthy(&t, c, baseline ? baseline->daemons : 0))
        return 1;
    bool passed = baseline == NULL || upgrade_watch(&t.base, SIZE_MAX, baseline, why);
    if (!passed)
        fprintf(stderr, "tercet upgrade: the cluster has degraded: %s\n", why);
    status_deinit(&t.members);
    return passed ? 0 : 1;
}
