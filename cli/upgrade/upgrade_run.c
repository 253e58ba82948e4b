/* `tercet upgrade run`: upgrade one part of the cluster at a time, wait until it is healthy, and
 * watch it. If the cluster degrades, roll all parts back. */
#include "env/posix/millis.h"
#include "upgrade.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    SLOW_AGAIN = 2, /* extra watch periods before slow responses count */
    HEALTHY_TIMEOUT_MS = 120000,
};

struct run {
    const struct upgrade_target *target;
    uint64_t watch_ms;
    struct upgrade_figures baseline; /* the baseline, measured before the upgrade */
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

static struct upgrade_figures measure_period(const struct run *r) {
    const struct upgrade_target *t = r->target;
    struct upgrade_figures *before = calloc(2 * t->figures_count + 1, sizeof *before), sum = {0};
    struct upgrade_figures *now = before + t->figures_count;
    char why[UPGRADE_REASON_BYTES];
    (void)t->check(t->user, SIZE_MAX, before, why);
    posix_sleep_ms(r->watch_ms);
    (void)t->check(t->user, SIZE_MAX, now, why);
    for (size_t i = 0; i < t->figures_count; i++) {
        struct upgrade_figures f = upgrade_figures_since(&before[i], &now[i]);
        sum.requests += f.requests;
        sum.failed += f.failed;
        sum.probes += f.probes;
        sum.probes_failed += f.probes_failed;
        sum.contradictions += f.contradictions;
        sum.latency_s += f.latency_s;
        sum.responses += f.responses;
    }
    free(before);
    return sum;
}

/* Wait until every daemon is ready and every group is fully replicated. */
static bool wait_until_healthy(const struct run *r, size_t latest, char why[UPGRADE_REASON_BYTES]) {
    const struct upgrade_target *t = r->target;
    uint64_t until_ms = posix_mono_ms() + HEALTHY_TIMEOUT_MS;
    for (;;) {
        enum upgrade_state state = t->check(t->user, latest, NULL, why);
        if (state == UPGRADE_HEALTHY)
            return true;
        if (state == UPGRADE_LOST || posix_mono_ms() > until_ms)
            return false;
        posix_sleep_ms(t->poll_ms);
    }
}

/* ---- replacing */

static void begin_line(const struct run *r, size_t part) {
    printf("  %-14s ", r->target->name(r->target->user, part));
    (void)fflush(stdout);
}

/* Roll back all parts up to and including last, in reverse order. */
static int roll_back(const struct run *r, size_t last, const char *why) {
    const struct upgrade_target *t = r->target;
    bool done = true;
    printf("\n"
           "The cluster has degraded: %s\n"
           "Rolling back:\n",
           why);
    for (size_t i = last + 1; i-- > 0;) {
        char reason[UPGRADE_REASON_BYTES] = "";
        begin_line(r, i);
        bool back =
            t->replace(t->user, i, /* back= */ true, reason) && wait_until_healthy(r, i, reason);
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

/* One disk stall can spoil the mean of a few responses, whereas a slow version stays slow. */
static bool is_only_slow(const struct run *r, struct upgrade_figures now) {
    char why[UPGRADE_REASON_BYTES];
    bool worse = upgrade_worse(&r->baseline, &now, why);
    now.latency_s = 0;
    return worse && !upgrade_worse(&r->baseline, &now, why);
}

static bool upgrade_part(const struct run *r, size_t part, char why[UPGRADE_REASON_BYTES]) {
    const struct upgrade_target *t = r->target;
    uint64_t began_ms = posix_mono_ms();
    begin_line(r, part);
    if (!t->replace(t->user, part, /* back= */ false, why) || !wait_until_healthy(r, part, why))
        return false;
    uint64_t took_ms = posix_mono_ms() - began_ms;
    struct upgrade_figures now = measure_period(r);
    for (int again = 0; again < SLOW_AGAIN && is_only_slow(r, now); again++)
        now = measure_period(r);
    bool worse = upgrade_worse(&r->baseline, &now, why);
    printf(
        "replaced in %llu ms; %.0f requests since, %.0f failed; latency of the canaries %.1f ms\n",
        (unsigned long long)took_ms, now.requests, now.failed,
        now.responses > 0 ? now.latency_s / now.responses * 1e3 : 0);
    return !worse;
}

int upgrade_run(const struct upgrade_target *t, uint64_t watch_s) {
    struct run r = {.target = t, .watch_ms = watch_s * 1000};
    char why[UPGRADE_REASON_BYTES] = "";
    if (!wait_until_healthy(&r, SIZE_MAX, why)) {
        fprintf(stderr,
                "tercet upgrade: nothing was replaced, because the cluster is not healthy: %s\n",
                why);
        return 1;
    }
    printf("%zu to replace, each watched for %llu s\n", t->count, (unsigned long long)watch_s);
    r.baseline = measure_period(&r);
    for (size_t i = 0; i < t->count; i++)
        if (!upgrade_part(&r, i, why))
            return roll_back(&r, i, why);
    printf("\n"
           "Done. A rollback remains possible until `tercet upgrade finalize`.\n");
    return 0;
}
