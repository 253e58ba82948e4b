/* `tercet upgrade run`: one part of the cluster after the other gets the new programs, is waited
 * for and watched; when the cluster serves worse, all get their old ones back. */
#include "cli/local/process.h"
#include "upgrade.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    SLOW_AGAIN = 2, /* times that slow answers are watched anew before they count */
    WHOLE_TIMEOUT_MS = 120000,
};

struct run {
    const struct upgrade_target *target;
    uint64_t watch_ms;
    struct upgrade_figures usual; /* what passes in watch_ms before anything is replaced */
};

bool upgrade_meant(const char *list, const char *name) {
    for (const char *at = list; at && *at; at += strspn(at, ",")) {
        size_t len = strcspn(at, ",");
        if (strlen(name) == len && memcmp(at, name, len) == 0)
            return true;
        at += len;
    }
    return list == NULL;
}

/* ---- looking */

static struct upgrade_figures watch(const struct run *r) {
    const struct upgrade_target *t = r->target;
    struct upgrade_figures *before = calloc(2 * t->figures_count + 1, sizeof *before), sum = {0};
    struct upgrade_figures *now = before + t->figures_count;
    char why[UPGRADE_REASON_BYTES];
    (void)t->look(t->user, SIZE_MAX, before, why);
    process_sleep_ms(r->watch_ms);
    (void)t->look(t->user, SIZE_MAX, now, why);
    for (size_t i = 0; i < t->figures_count; i++) {
        struct upgrade_figures f = upgrade_figures_since(&before[i], &now[i]);
        sum.requests += f.requests;
        sum.failed += f.failed;
        sum.probes += f.probes;
        sum.probes_failed += f.probes_failed;
        sum.contradictions += f.contradictions;
        sum.answer_s += f.answer_s;
        sum.answers += f.answers;
    }
    free(before);
    return sum;
}

/* Every daemon is ready, and every group has its copies: the next may go. */
static bool wait_whole(const struct run *r, size_t latest, char why[UPGRADE_REASON_BYTES]) {
    const struct upgrade_target *t = r->target;
    uint64_t until_ms = process_now_ms() + WHOLE_TIMEOUT_MS;
    for (;;) {
        enum upgrade_state state = t->look(t->user, latest, NULL, why);
        if (state == UPGRADE_WHOLE)
            return true;
        if (state == UPGRADE_LOST || process_now_ms() > until_ms)
            return false;
        process_sleep_ms(t->look_ms);
    }
}

/* ---- replacing */

static void begin_line(const struct run *r, size_t part) {
    printf("  %-14s ", r->target->name(r->target->user, part));
    (void)fflush(stdout);
}

/* The parts up to this one, the last first. */
static int go_back(const struct run *r, size_t last, const char *why) {
    const struct upgrade_target *t = r->target;
    bool done = true;
    printf("\nworse than before: %s\ngoing back:\n", why);
    for (size_t i = last + 1; i-- > 0;) {
        char says[UPGRADE_REASON_BYTES] = "";
        begin_line(r, i);
        bool back = t->replace(t->user, i, /* back= */ true, says) && wait_whole(r, i, says);
        printf("%s%s\n", back ? "has its old version" : "does not serve: ", back ? "" : says);
        done = done && back;
    }
    printf(done ? "\nThe cluster runs as before.\n" : "\nThe cluster needs a person.\n");
    return 1;
}

/* One stall of a disk spoils the mean of few answers; a slow version stays slow. */
static bool is_only_slow(const struct run *r, struct upgrade_figures now) {
    char why[UPGRADE_REASON_BYTES];
    bool worse = upgrade_worse(&r->usual, &now, why);
    now.answer_s = 0;
    return worse && !upgrade_worse(&r->usual, &now, why);
}

static bool next_one(const struct run *r, size_t part, char why[UPGRADE_REASON_BYTES]) {
    const struct upgrade_target *t = r->target;
    uint64_t began_ms = process_now_ms();
    begin_line(r, part);
    if (!t->replace(t->user, part, /* back= */ false, why) || !wait_whole(r, part, why))
        return false;
    uint64_t took_ms = process_now_ms() - began_ms;
    struct upgrade_figures now = watch(r);
    for (int again = 0; again < SLOW_AGAIN && is_only_slow(r, now); again++)
        now = watch(r);
    bool worse = upgrade_worse(&r->usual, &now, why);
    printf("replaced in %llu ms; %.0f requests since, %.0f failed; canaries wait %.1f ms\n",
           (unsigned long long)took_ms, now.requests, now.failed,
           now.answers > 0 ? now.answer_s / now.answers * 1e3 : 0);
    return !worse;
}

int upgrade_run(const struct upgrade_target *t, uint64_t watch_s) {
    struct run r = {.target = t, .watch_ms = watch_s * 1000};
    char why[UPGRADE_REASON_BYTES] = "";
    if (!wait_whole(&r, SIZE_MAX, why)) {
        fprintf(stderr, "tercet upgrade: this cluster is not whole, nothing was replaced: %s\n",
                why);
        return 1;
    }
    printf("%zu to replace, each watched for %llu s\n", t->count, (unsigned long long)watch_s);
    r.usual = watch(&r);
    for (size_t i = 0; i < t->count; i++)
        if (!next_one(&r, i, why))
            return go_back(&r, i, why);
    printf("\nDone. Going back stays possible until `tercet upgrade finalize`.\n");
    return 0;
}
