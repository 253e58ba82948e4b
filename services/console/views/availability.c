#include "availability.h"

#include "cluster/status/samples.h"

#include <math.h>

#define DIRECT   "tercet_canary_requests_total"
#define BALANCED "tercet_canary_balancer_requests_total"

static double recent(const Tercet__Pb__HealthReply *r, const char *metric, const char *target,
                     const char *outcome) {
    return samples_sum(r->metrics, metric, target, outcome) -
           samples_sum(r->counters_recent, metric, target, outcome);
}

static double success_share(const Tercet__Pb__HealthReply *r, const char *metric,
                            const char *target) {
    const double all = recent(r, metric, target, "");
    return all > 0 ? recent(r, metric, target, "outcome=\"ok\"") / all : (double)NAN;
}

static double share_of_canary(const Tercet__Pb__HealthReply *r) {
    double best = success_share(r, BALANCED, "");
    if (!isnan(best))
        return best;
    struct tc_buf label = {0};
    struct sample sample;
    for (const char *rest = r->metrics; samples_next(&rest, DIRECT, &sample);) {
        tc_buf_clear(&label);
        samples_describe(sample, "router=\"{router}\"", &label);
        tc_buf_append_u8(&label, 0);
        best = fmax(best, success_share(r, DIRECT, (const char *)label.data));
    }
    tc_buf_deinit(&label);
    return best;
}

double availability_of_clients(const struct status *s) {
    const enum status_effect effect = s->diagnosis.effect;
    if (effect == STATUS_OUTAGE)
        return 0;
    double sum = 0, count = 0;
    for (size_t i = 0; i < s->daemon_count; i++) {
        const struct status_daemon *d = &s->daemons[i];
        const double share =
            d->report && strcmp(d->role, "canary") == 0 ? share_of_canary(d->report) : (double)NAN;
        if (!isnan(share)) {
            sum += share;
            count++;
        }
    }
    const bool is_served = effect == STATUS_SERVED || effect == STATUS_DEGRADED;
    return count > 0 && (is_served || sum < count) ? sum / count : (double)NAN;
}
