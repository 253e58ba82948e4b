/* `tercet upgrade run`: upgrade one part of the cluster at a time, wait until it is healthy, and
 * watch it. If the cluster degrades, roll all parts back. */
#include "base/alloc.h"
#include "env/posix/millis.h"
#include "upgrade.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    SLOW_AGAIN = 2, /* extra watch periods before slow responses count */
    HEALTHY_TIMEOUT_MS = 120000,
};

bool upgrade_is_selected(const char *list, const char *name) {
    for (const char *at = list; at && *at; at += strspn(at, ",")) {
        size_t len = strcspn(at, ",");
        if (strlen(name) == len && memcmp(at, name, len) == 0)
            return true;
        at += len;
    }
    return list == NULL;
}

/* ---- watching */

/* Return the current figures of each daemon. The caller frees them. */
static struct upgrade_figures *sample(const struct upgrade_target *t) {
    struct upgrade_figures *figures = tc_calloc(t->figures_count + 1, sizeof *figures);
    char why[UPGRADE_REASON_BYTES];
    (void)t->check(t->user, SIZE_MAX, figures, why);
    return figures;
}

static struct upgrade_figures measure_period(const struct upgrade_target *t, uint64_t watch_s) {
    struct upgrade_figures *before = sample(t), sum = {0};
    posix_sleep_ms(watch_s * 1000);
    struct upgrade_figures *now = sample(t);
    for (size_t i = 0; i < t->figures_count; i++) {
        struct upgrade_figures f = upgrade_figures_since(&before[i], &now[i]);
        sum.requests += f.requests;
        sum.failed += f.failed;
        sum.probes += f.probes;
        sum.probes_failed += f.probes_failed;
        sum.probes_lost += f.probes_lost;
        sum.contradictions += f.contradictions;
        sum.latency_s += f.latency_s;
        sum.responses += f.responses;
    }
    free(before);
    free(now);
    return sum;
}

struct upgrade_baseline upgrade_measure_baseline(const struct upgrade_target *t, uint64_t watch_s) {
    return (struct upgrade_baseline){watch_s, t->figures_count, measure_period(t, watch_s)};
}

bool upgrade_wait_until_healthy(const struct upgrade_target *t, size_t latest,
                                char ret_why[UPGRADE_REASON_BYTES]) {
    uint64_t until_ms = posix_mono_ms() + HEALTHY_TIMEOUT_MS;
    for (;;) {
        enum upgrade_state state = t->check(t->user, latest, NULL, ret_why);
        if (state == UPGRADE_HEALTHY)
            return true;
        if (state == UPGRADE_LOST || posix_mono_ms() > until_ms)
            return false;
        posix_sleep_ms(t->poll_ms);
    }
}

/* One disk stall can spoil the mean of a few responses, whereas a slow version stays slow. */
static bool is_only_slow(const struct upgrade_figures *before, struct upgrade_figures now) {
    char why[UPGRADE_REASON_BYTES];
    bool worse = upgrade_worse(before, &now, why);
    now.latency_s = 0;
    return worse && !upgrade_worse(before, &now, why);
}

bool upgrade_watch(const struct upgrade_target *t, size_t latest,
                   const struct upgrade_baseline *baseline, char ret_why[UPGRADE_REASON_BYTES]) {
    const uint64_t resolved_ms = posix_mono_ms() + t->dns_ms;
    struct upgrade_figures now;
    int slow_periods = 0;
    for (bool again = true; again;) {
        bool may_be_stale = posix_mono_ms() < resolved_ms;
        now = measure_period(t, baseline->watch_s);
        again = (may_be_stale && upgrade_has_only_lost_probes(&baseline->figures, now)) ||
                (is_only_slow(&baseline->figures, now) && slow_periods++ < SLOW_AGAIN);
    }
    printf("%.0f requests since, %.0f failed; latency of the canaries %.1f ms\n", now.requests,
           now.failed, now.responses > 0 ? now.latency_s / now.responses * 1e3 : 0);
    (void)fflush(stdout);
    /* A daemon that is off the request path can exit without changing the figures. */
    return !upgrade_worse(&baseline->figures, &now, ret_why) &&
           upgrade_wait_until_healthy(t, latest, ret_why);
}

/* ---- replacing */

static void begin_line(const struct upgrade_target *t, size_t part) {
    printf("  %-14s ", t->name(t->user, part));
    (void)fflush(stdout);
}

/* Roll back all parts up to and including last, in reverse order. */
static int roll_back(const struct upgrade_target *t, size_t last, const char *why) {
    bool done = true;
    printf("\n"
           "The cluster has degraded: %s\n"
           "Rolling back:\n",
           why);
    for (size_t i = last + 1; i-- > 0;) {
        char reason[UPGRADE_REASON_BYTES] = "";
        begin_line(t, i);
        bool back = t->replace(t->user, i, /* back= */ true, reason) &&
                    upgrade_wait_until_healthy(t, i, reason);
        printf("%s%s\n", back ? "rolled back" : "rollback failed: ", back ? "" : reason);
        done = done && back;
    }
    printf(done ? "\n"
                  "The cluster runs its old version again.\n"
                : "\n"
                  "The rollback is incomplete. Run `tercet status`, and repair the cluster "
                  "manually.\n");
    return 1;
}

static bool upgrade_part(const struct upgrade_target *t, size_t part,
                         const struct upgrade_baseline *baseline, char why[UPGRADE_REASON_BYTES]) {
    uint64_t began_ms = posix_mono_ms();
    begin_line(t, part);
    if (!t->replace(t->user, part, /* back= */ false, why) ||
        !upgrade_wait_until_healthy(t, part, why))
        return false;
    printf("replaced in %llu ms; ", (unsigned long long)(posix_mono_ms() - began_ms));
    return upgrade_watch(t, part, baseline, why);
}

/* Installing the running version again is allowed, but it must not look like an upgrade. */
static void report_done(const struct upgrade_target *t, const struct upgrade_figures *before) {
    struct upgrade_figures *now = sample(t);
    const char *version = NULL;
    for (size_t i = 0; i < t->figures_count; i++)
        if (now[i].version[0] && strcmp(before[i].version, now[i].version) != 0)
            version = now[i].version;
    if (version)
        printf("\nThe replaced daemons now run version %s.\n", version);
    else
        printf("\nWarning: the daemons were restarted, but none has changed its version. Check "
               "that you passed the new release.\n");
    printf("Done. A rollback remains possible until `tercet upgrade finalize`.\n");
    free(now);
}

int upgrade_run(const struct upgrade_target *t, uint64_t watch_s) {
    char why[UPGRADE_REASON_BYTES] = "";
    if (!upgrade_wait_until_healthy(t, SIZE_MAX, why)) {
        fprintf(stderr,
                "tercet upgrade: nothing was replaced, because the cluster is not healthy: %s\n",
                why);
        return 1;
    }
    printf("%zu to replace, each watched for %llu s\n", t->count, (unsigned long long)watch_s);
    const struct upgrade_baseline baseline = upgrade_measure_baseline(t, watch_s);
    struct upgrade_figures *before = sample(t);
    size_t done = 0;
    while (done < t->count && upgrade_part(t, done, &baseline, why))
        done++;
    if (done == t->count)
        report_done(t, before);
    free(before);
    return done == t->count ? 0 : roll_back(t, done, why);
}
