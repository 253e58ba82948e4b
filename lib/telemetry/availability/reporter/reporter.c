#include "telemetry/availability/reporter/reporter.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/minmax.h"
#include "daemon/discovery.h"
#include "daemon/periodic.h"
#include "daemon/rpc/stop_token.h"
#include "daemon/worker.h"
#include "engine/system/system.h"
#include "proto/bytes.h"
#include "proto/methods.h"
#include "rpc/unary.h"
#include "telemetry/availability/tally/tally.h"

#include <sys/random.h>

#define MS_NS UINT64_C(1000000)

enum {
    HOURS = 24 + AVAILABILITY_LATE_HOURS, /* hours of counts that are buffered */
    TICK_MS = 10000,
    SEND_MS = 10000,
    LAST_SEND_MS = 1000,
    WARN_AFTER_MS = 600000,
    ROUTINE_INTERVALS = 30, /* between reports that add only successful probes of canaries */
};

struct hour {
    uint32_t number; /* since 1970 */
    uint64_t id;     /* new whenever the slot is reused, because a clock can return to an hour */
    uint64_t counted, acknowledged;
    uint64_t notable; /* `counted` as of the last request that was no such probe */
    struct availability_tally tally;
};

struct availability_reporter {
    struct availability_reporter_config config;
    struct stop_token *stop_token;
    struct daemon_periodic *task;
    pthread_mutex_t lock; /* protects hours, next_id and newest */
    struct hour hours[HOURS];
    uint64_t next_id;
    uint32_t newest; /* the hour of the latest request */
    uint32_t sequence;
    uint32_t intervals;                  /* in which all due reports were sent */
    size_t scrubber;                     /* index of the scrubber to try first */
    uint64_t send_ns, sweep_ns, warn_ns; /* when each is due next */
};

void availability_reporter_count(struct availability_reporter *r, struct tc_slice table,
                                 uint64_t now_s, bool failed) {
    if (r == NULL)
        return;
    uint32_t number = (uint32_t)(now_s / 3600);
    uint32_t window = (uint32_t)(now_s / AVAILABILITY_WINDOW_S % AVAILABILITY_DAY_WINDOWS);
    pthread_mutex_lock(&r->lock);
    struct hour *h = &r->hours[number % HOURS];
    if (h->number != number || h->counted == 0) {
        availability_tally_deinit(&h->tally);
        *h = (struct hour){.number = number, .id = r->next_id++, .tally.day = number / 24};
    }
    h->counted++;
    if (failed || !tc_slice_has_prefix(table, TC_SLICE_LIT(SYSTEM_TABLE_PREFIX)))
        h->notable = h->counted;
    r->newest = number;
    struct availability_count sum = availability_tally_add(
        &h->tally, r->config.source, table, window, (struct availability_count){1, failed});
    pthread_mutex_unlock(&r->lock);
    if (failed && r->config.failing_ppm) {
        char name[DAEMON_LABEL_BYTES_MAX] = "";
        memcpy(name, table.data, table.len < sizeof name ? table.len : sizeof name - 1);
        daemon_metric_set_in(r->config.failing_ppm, name, NULL, availability_failed_ppm(sum));
    }
}

/* Append the hour's report if it has unacknowledged counts, and return a copy of the hour without
 * its tally. */
static struct hour take_report(struct availability_reporter *r, struct hour *h,
                               struct tc_buf *out) {
    Tercet__Pb__AvailabilityReport report = TERCET__PB__AVAILABILITY_REPORT__INIT;
    struct tc_buf counts = {0};
    pthread_mutex_lock(&r->lock);
    struct hour taken = {.number = h->number, .id = h->id, .counted = h->counted};
    const bool sends_probes = r->intervals % ROUTINE_INTERVALS == 0 || h->number != r->newest;
    if ((sends_probes ? h->counted : h->notable) > h->acknowledged) {
        availability_tally_pack(&h->tally, /* as_totals= */ false, &counts);
    } else if (h->number != r->newest) {
        availability_tally_deinit(&h->tally);
        *h = (struct hour){0};
    }
    pthread_mutex_unlock(&r->lock);
    if (counts.len > 0) {
        report.reporter = taken.id;
        report.hour = taken.number;
        report.sequence = ++r->sequence;
        report.counts = proto_bytes(tc_buf_slice(&counts));
        proto_append(out, &report.base);
    }
    tc_buf_deinit(&counts);
    return taken;
}

static tc_err send_hour(struct availability_reporter *r, struct hour *h, bool is_last) {
    struct tc_buf request = {0}, reply = {0};
    struct hour sent = take_report(r, h, &request);
    if (request.len == 0)
        return TC_OK;
    const char *target = r->config.scrubbers->items[r->scrubber];
    if (daemon_discovery_name(target)) /* any one of the instances will do */
        target = daemon_discovery_name(target);
    tc_err err = is_last ? rpc_unary_wait(r->config.rpc, target, RPC_SCRUBBER_REPORT_AVAILABILITY,
                                          tc_buf_slice(&request), LAST_SEND_MS, &reply)
                         : stop_token_call(r->stop_token, r->config.rpc, target,
                                           RPC_SCRUBBER_REPORT_AVAILABILITY, tc_buf_slice(&request),
                                           SEND_MS, &reply);
    tc_buf_deinit(&request);
    tc_buf_deinit(&reply);
    if (err == TC_ESTALE || err == TC_EINVAL)
        DAEMON_WARN(r->config.log,
                    "dropped an hour of availability statistics that the scrubber rejected as too "
                    "old or invalid: scrubber=%s err=%s help=\"check the clocks of both machines\"",
                    target, tc_err_name(err));
    else
        TC_TRY(err);
    pthread_mutex_lock(&r->lock);
    if (h->id == sent.id)
        h->acknowledged = sent.counted;
    pthread_mutex_unlock(&r->lock);
    return TC_OK;
}

/* After a failure, the next call tries the next scrubber. */
static tc_err send_all(struct availability_reporter *r, bool is_last) {
    tc_err err = TC_OK;
    for (size_t i = 0; i < HOURS && err == TC_OK; i++)
        err = send_hour(r, &r->hours[i], is_last);
    uint64_t now_ns = daemon_now_ns();
    if (err != TC_OK && (now_ns >= r->warn_ns || is_last))
        DAEMON_WARN(r->config.log, "availability cannot be recorded: scrubber=%s err=%s",
                    r->config.scrubbers->items[r->scrubber], tc_err_name(err));
    if (err == TC_OK || now_ns >= r->warn_ns)
        r->warn_ns = now_ns + WARN_AFTER_MS * MS_NS;
    if (err != TC_OK && err != TC_ECLOSED)
        r->scrubber = (r->scrubber + 1) % r->config.scrubbers->count;
    return err;
}

static uint64_t run_reporter(void *user) {
    struct availability_reporter *r = user;
    uint64_t now_ns = daemon_now_ns();
    if (r->config.failing_ppm && now_ns >= r->sweep_ns) {
        daemon_metric_sweep(r->config.failing_ppm);
        r->sweep_ns = now_ns + TICK_MS * MS_NS;
    }
    if (now_ns >= r->send_ns && send_all(r, /* is_last= */ false) == TC_OK) {
        r->send_ns = now_ns + r->config.interval_ms * MS_NS;
        r->intervals++;
    }
    return min_u64(r->config.interval_ms, TICK_MS);
}

static void reporter_free(struct availability_reporter *r) {
    for (size_t i = 0; i < HOURS; i++)
        availability_tally_deinit(&r->hours[i].tally);
    stop_token_unref(r->stop_token);
    pthread_mutex_destroy(&r->lock);
    free(r);
}

tc_err availability_reporter_start(const struct availability_reporter_config *config,
                                   struct availability_reporter **ret_reporter) {
    *ret_reporter = NULL;
    if (config->scrubbers->count == 0)
        return TC_OK;
    struct availability_reporter *r = tc_calloc(1, sizeof *r);
    ssize_t got = getrandom(&r->next_id, sizeof r->next_id, 0);
    TC_ASSERT(got == (ssize_t)sizeof r->next_id);
    r->config = *config;
    r->stop_token = stop_token_new();
    pthread_mutex_init(&r->lock, NULL);
    r->send_ns = daemon_now_ns() + config->interval_ms * MS_NS;
    r->warn_ns = r->send_ns + WARN_AFTER_MS * MS_NS;
    const struct daemon_periodic_config task = {.run = run_reporter,
                                                .user = r,
                                                .first_pause_ms =
                                                    min_u64(config->interval_ms, TICK_MS),
                                                .stop_token = r->stop_token};
    tc_err err = daemon_periodic_start(&task, &r->task);
    if (err != TC_OK) {
        reporter_free(r);
        return err;
    }
    *ret_reporter = r;
    return TC_OK;
}

void availability_reporter_stop(struct availability_reporter *r) {
    if (r == NULL)
        return;
    daemon_periodic_stop(r->task);
    r->intervals = 0;
    TC_IGNORE(send_all(r, /* is_last= */ true)); /* it has logged a failure */
    reporter_free(r);
}
