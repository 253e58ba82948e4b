#include "upgrade.h"

#include "base/bytes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Minimum counts, because a few failures or one slow response can happen by chance. */
enum {
    FAILED_MIN = 5,
    PROBES_FAILED_MIN = 3,
    RESPONSES_MIN = 5,
    TWO_PROBES_RESPONSES = 4,
};

static const double failed_share_more = 0.01;
static const double probes_failed_share_more = 0.1;
static const double latency_times = 3.0, latency_s_more = 0.02;
static const double baseline_number_max = 1e15;

/* ---- reading /metrics */

/* Return the line's value if it belongs to this metric and has the label (NULL: any), and
 * otherwise 0. */
static double value_of(const char *line, size_t len, const char *name, const char *label) {
    size_t n = strlen(name);
    if (len <= n || memcmp(line, name, n) != 0 || (line[n] != ' ' && line[n] != '{'))
        return 0;
    const char *space = memrchr(line, ' ', len);
    const bool matches = !label || tc_slice_contains(tc_slice(line, len), tc_slice_str(label));
    return space && matches ? strtod(space, NULL) : 0;
}

bool upgrade_is_fully_replicated(const char *metrics) {
    static const char line[] = "\ntercet_storage_groups_short ";
    const char *at = strstr(metrics, line);
    return at == NULL || strtod(at + sizeof line - 1, NULL) == 0;
}

static void read_version(const char *line, char ret_version[UPGRADE_VERSION_BYTES]) {
    char version[32], commit[24];
    if (sscanf(line, "tercet_build_info{version=\"%31[^\"]\",commit=\"%23[^\"]", version, commit) ==
        2)
        snprintf(ret_version, UPGRADE_VERSION_BYTES, "%s (%s)", version, commit);
}

void upgrade_figures_add(struct upgrade_figures *f, const char *metrics) {
    while (*metrics) {
        size_t len = strcspn(metrics, "\n");
        if (value_of(metrics, len, "tercet_build_info", NULL) > 0)
            read_version(metrics, f->version);
        double probes = value_of(metrics, len, "tercet_canary_requests_total", NULL);
        f->requests += value_of(metrics, len, "tercet_router_requests_total", NULL);
        f->failed += value_of(metrics, len, "tercet_router_failed_total", NULL);
        f->probes += probes;
        f->probes_failed +=
            probes - value_of(metrics, len, "tercet_canary_requests_total", "outcome=\"ok\"");
        f->probes_lost +=
            value_of(metrics, len, "tercet_canary_requests_total", "outcome=\"timeout\"") +
            value_of(metrics, len, "tercet_canary_requests_total", "outcome=\"unreachable\"");
        f->contradictions += value_of(metrics, len, "tercet_canary_inconsistent_total", NULL);
        f->latency_s += value_of(metrics, len, "tercet_canary_request_seconds_sum", NULL);
        f->responses += value_of(metrics, len, "tercet_canary_request_seconds_count", NULL);
        metrics += len + (metrics[len] != '\0');
    }
}

static double counter_delta(double before, double now) {
    return now >= before ? now - before : now;
}

struct upgrade_figures upgrade_figures_since(const struct upgrade_figures *before,
                                             const struct upgrade_figures *now) {
    return (struct upgrade_figures){
        .requests = counter_delta(before->requests, now->requests),
        .failed = counter_delta(before->failed, now->failed),
        .probes = counter_delta(before->probes, now->probes),
        .probes_failed = counter_delta(before->probes_failed, now->probes_failed),
        .probes_lost = counter_delta(before->probes_lost, now->probes_lost),
        .contradictions = counter_delta(before->contradictions, now->contradictions),
        .latency_s = counter_delta(before->latency_s, now->latency_s),
        .responses = counter_delta(before->responses, now->responses),
    };
}

/* ---- comparing */

static double ratio_of(double part, double whole) {
    return whole > 0 ? part / whole : 0;
}

/* A restarted canary counts no failures until its first success, so only this reveals them. */
static bool lacks_responses(double before, double now) {
    return now == 0 ? before >= TWO_PROBES_RESPONSES
                    : now * 4 < before && before >= 2 * RESPONSES_MIN;
}

bool upgrade_worse(const struct upgrade_figures *before, const struct upgrade_figures *now,
                   char ret_why[UPGRADE_REASON_BYTES]) {
    double failed = ratio_of(now->failed, now->requests);
    double probes = ratio_of(now->probes_failed, now->probes);
    double latency_s = ratio_of(now->latency_s, now->responses);
    double latency_before_s = ratio_of(before->latency_s, before->responses);
    ret_why[0] = '\0';
    if (now->contradictions > 0)
        snprintf(ret_why, UPGRADE_REASON_BYTES, "%.0f reads contradict acknowledged writes",
                 now->contradictions);
    else if (now->probes_failed >= PROBES_FAILED_MIN &&
             probes > ratio_of(before->probes_failed, before->probes) + probes_failed_share_more)
        snprintf(ret_why, UPGRADE_REASON_BYTES, "%.0f of %.0f requests of the canaries fail",
                 now->probes_failed, now->probes);
    else if (now->failed >= FAILED_MIN &&
             failed > ratio_of(before->failed, before->requests) + failed_share_more)
        snprintf(ret_why, UPGRADE_REASON_BYTES, "%.0f of %.0f requests fail with a 5xx status",
                 now->failed, now->requests);
    else if (lacks_responses(before->responses, now->responses))
        snprintf(ret_why, UPGRADE_REASON_BYTES,
                 "the canaries got %.0f responses, compared with %.0f before", now->responses,
                 before->responses);
    else if (now->responses >= RESPONSES_MIN && before->responses >= RESPONSES_MIN &&
             latency_s > latency_before_s * latency_times + latency_s_more)
        snprintf(ret_why, UPGRADE_REASON_BYTES,
                 "a response takes %.0f ms, compared with %.0f ms before", latency_s * 1e3,
                 latency_before_s * 1e3);
    return ret_why[0] != '\0';
}

bool upgrade_has_only_lost_probes(const struct upgrade_figures *before,
                                  struct upgrade_figures now) {
    char why[UPGRADE_REASON_BYTES];
    now.latency_s = 0;
    if (now.probes_lost == 0 || !upgrade_worse(before, &now, why))
        return false;
    now.probes_failed -= now.probes_lost;
    now.responses = before->responses;
    return !upgrade_worse(before, &now, why);
}

/* ---- the baseline as text */

void upgrade_baseline_format(const struct upgrade_baseline *b,
                             char ret_text[UPGRADE_BASELINE_BYTES]) {
    const struct upgrade_figures *f = &b->figures;
    snprintf(ret_text, UPGRADE_BASELINE_BYTES, "%u,%zu,%.9g,%.9g,%.9g,%.9g,%.9g,%.9g",
             (unsigned)b->watch_s, b->daemons, f->requests, f->failed, f->probes, f->probes_failed,
             f->responses, f->latency_s);
}

bool upgrade_baseline_parse(const char *text, struct upgrade_baseline *ret_baseline) {
    struct upgrade_figures f = {0};
    double watch_s = 0, daemons = 0;
    double *const fields[] = {&watch_s,  &daemons,         &f.requests,  &f.failed,
                              &f.probes, &f.probes_failed, &f.responses, &f.latency_s};
    const size_t count = sizeof fields / sizeof fields[0];
    for (size_t i = 0; i < count; i++) {
        char *end;
        *fields[i] = strtod(text, &end);
        bool is_in_range = *fields[i] >= 0 && *fields[i] <= baseline_number_max;
        if (end == text || *end != (i + 1 < count ? ',' : '\0') || !is_in_range)
            return false;
        text = end + 1;
    }
    if (watch_s < 1 || watch_s > UPGRADE_WATCH_S_MAX)
        return false;
    *ret_baseline = (struct upgrade_baseline){(uint64_t)watch_s, (size_t)daemons, f};
    return true;
}
