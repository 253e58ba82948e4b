#include "upgrade.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A few failures are chance, and so is one slow answer. */
enum {
    FAILED_MIN = 5,
    PROBES_FAILED_MIN = 3,
    ANSWERS_MIN = 5,
};

static const double failed_share_more = 0.01;
static const double probes_failed_share_more = 0.1;
static const double answer_times = 3.0, answer_s_more = 0.02;

/* ---- reading /metrics */

/* The value of a line of this metric, else 0; of a series with `label`, if that is not NULL. */
static double value_of(const char *line, size_t len, const char *name, const char *label) {
    size_t n = strlen(name);
    if (len <= n || memcmp(line, name, n) != 0 || (line[n] != ' ' && line[n] != '{'))
        return 0;
    const char *space = memrchr(line, ' ', len), *found = NULL;
    if (label)
        found = memmem(line, len, label, strlen(label));
    return space && (label == NULL || found) ? strtod(space, NULL) : 0;
}

bool upgrade_copies_whole(const char *metrics) {
    static const char line[] = "\ntercet_storage_groups_short ";
    const char *at = strstr(metrics, line);
    return at == NULL || strtod(at + sizeof line - 1, NULL) == 0;
}

void upgrade_figures_add(struct upgrade_figures *f, const char *metrics) {
    while (*metrics) {
        size_t len = strcspn(metrics, "\n");
        double probes = value_of(metrics, len, "tercet_canary_requests_total", NULL);
        f->requests += value_of(metrics, len, "tercet_router_requests_total", NULL);
        f->failed += value_of(metrics, len, "tercet_router_failed_total", NULL);
        f->probes += probes;
        f->probes_failed +=
            probes - value_of(metrics, len, "tercet_canary_requests_total", "outcome=\"ok\"");
        f->contradictions += value_of(metrics, len, "tercet_canary_inconsistent_total", NULL);
        f->answer_s += value_of(metrics, len, "tercet_canary_request_seconds_sum", NULL);
        f->answers += value_of(metrics, len, "tercet_canary_request_seconds_count", NULL);
        metrics += len + (metrics[len] != '\0');
    }
}

static double passed(double before, double now) {
    return now >= before ? now - before : now;
}

struct upgrade_figures upgrade_figures_since(const struct upgrade_figures *before,
                                             const struct upgrade_figures *now) {
    return (struct upgrade_figures){
        .requests = passed(before->requests, now->requests),
        .failed = passed(before->failed, now->failed),
        .probes = passed(before->probes, now->probes),
        .probes_failed = passed(before->probes_failed, now->probes_failed),
        .contradictions = passed(before->contradictions, now->contradictions),
        .answer_s = passed(before->answer_s, now->answer_s),
        .answers = passed(before->answers, now->answers),
    };
}

/* ---- judging */

static double share(double part, double whole) {
    return whole > 0 ? part / whole : 0;
}

bool upgrade_worse(const struct upgrade_figures *before, const struct upgrade_figures *now,
                   char ret_why[UPGRADE_REASON_BYTES]) {
    double failed = share(now->failed, now->requests);
    double probes = share(now->probes_failed, now->probes);
    double answer_s = share(now->answer_s, now->answers);
    double answer_before_s = share(before->answer_s, before->answers);
    ret_why[0] = '\0';
    if (now->contradictions > 0)
        snprintf(ret_why, UPGRADE_REASON_BYTES, "%.0f reads contradict acknowledged writes",
                 now->contradictions);
    else if (now->probes_failed >= PROBES_FAILED_MIN &&
             probes > share(before->probes_failed, before->probes) + probes_failed_share_more)
        snprintf(ret_why, UPGRADE_REASON_BYTES, "%.0f of %.0f requests of the canaries fail",
                 now->probes_failed, now->probes);
    else if (now->failed >= FAILED_MIN &&
             failed > share(before->failed, before->requests) + failed_share_more)
        snprintf(ret_why, UPGRADE_REASON_BYTES, "%.0f of %.0f requests fail with a 5xx status",
                 now->failed, now->requests);
    else if (now->answers * 4 < before->answers && before->answers >= 2 * ANSWERS_MIN)
        snprintf(ret_why, UPGRADE_REASON_BYTES, "the canaries got %.0f answers, before %.0f",
                 now->answers, before->answers);
    else if (now->answers >= ANSWERS_MIN && before->answers >= ANSWERS_MIN &&
             answer_s > answer_before_s * answer_times + answer_s_more)
        snprintf(ret_why, UPGRADE_REASON_BYTES, "an answer takes %.0f ms, it took %.0f ms",
                 answer_s * 1e3, answer_before_s * 1e3);
    return ret_why[0] != '\0';
}
