/* Waiting, and skipping idle periods.
 *
 * A skip looks to the daemons as if all machines had been suspended together: both clocks jump,
 * leases and connections expire, and every timer is overdue. */
#include "proto/scrubber.pb-c.h"
#include "sim/suite/admin/query.h"
#include "sim/suite/lifetime/act_triggers.h"
#include "sim/suite/lifetime/world.h"

#include <stdarg.h>

enum {
    POLL_MS = 200,
    ELECTIONS_MS = 2500, /* until every group has a leader after a skip */
};

void life_sleep_ms(uint64_t ms) {
    suite_run_for(life.suite, ms * SUITE_MS);
}

bool life_poll(uint64_t since_ns, const char *fmt, ...) {
    if ((int64_t)(life.suite->now_ns - since_ns) > (int64_t)LIFE_TIMEOUT_NS) {
        char text[SUITE_FAILURE_BYTES];
        va_list args;
        va_start(args, fmt);
        vsnprintf(text, sizeof text, fmt, args);
        va_end(args);
        suite_fail(life.suite, "%s", text);
    }
    life_sleep_ms(POLL_MS);
    return life_ok();
}

/* A message that carries the time must not spend weeks on the network. If no event occurs for
 * longer than the longest delay, no message is in flight. A thread that polls causes events all the
 * time, so after a while it is enough that no message is sent. Sending one draws its delay. */
static void await_silence(void) {
    struct suite *s = life.suite;
    const uint64_t polling_ns = s->now_ns + SUITE_S;
    for (bool silent = false; !silent;) {
        if (s->now_ns > polling_ns + LIFE_TIMEOUT_NS) {
            suite_fail(s, "the network is never silent");
            return;
        }
        const uint64_t events = s->event_count;
        const struct tc_prng network = s->network_prng;
        life_sleep_ms(s->net.delay_max_ns / SUITE_MS + 1);
        silent =
            s->event_count == events ||
            (s->now_ns >= polling_ns && memcmp(&network, &s->network_prng, sizeof network) == 0);
    }
}

void life_skip(uint64_t ms) {
    struct suite *s = life.suite;
    await_silence();
    suite_trace(s, "---- %.2f days pass", (double)ms / (double)LIFE_DAY_MS);
    suite_skip(s, ms * SUITE_MS);
    /* The scrubber's overdue run would find no leaders, and the next one is ten minutes later. */
    for (uint32_t i = 0; i < s->proc_count; i++)
        if (strcmp(s->procs[i].kind, "scrubber") == 0)
            suite_proc_pause(&s->procs[i], ELECTIONS_MS * SUITE_MS);
    life_sleep_ms(ELECTIONS_MS);
}

static bool is_busy(const struct suite_proc *scrubber, uint64_t *ret_done) {
    struct suite_query q = {.caller = "router-a", .deadline_ms = 2000};
    Tercet__Pb__ScrubProgressReply *reply = NULL;
    if (suite_query_run(life.suite, &q, scrubber->name, "/tercet.Scrubber/Progress"))
        reply = tercet__pb__scrub_progress_reply__unpack(NULL, q.reply.len, q.reply.data);
    bool busy = reply == NULL || reply->running;
    *ret_done = reply ? reply->done : 0;
    if (reply)
        tercet__pb__scrub_progress_reply__free_unpacked(reply, NULL);
    suite_query_deinit(&q);
    return busy;
}

/* A run takes about a second for each group, so the timeout counts from its latest progress. */
static void await_scrubbers(void) {
    const struct suite *s = life.suite;
    uint64_t since_ns = s->now_ns, most_done[SUITE_PROCS_MAX] = {0};
    for (bool busy = true; busy && life_poll(since_ns, "the scrubber does not finish its run");) {
        busy = false;
        for (uint32_t i = 0; i < s->proc_count && !busy; i++) {
            uint64_t done = 0;
            busy = suite_proc_is_local(&s->procs[i], "scrubber") && is_busy(&s->procs[i], &done);
            if (done > most_done[i]) {
                most_done[i] = done;
                since_ns = s->now_ns;
            }
        }
    }
}

void life_idle(uint64_t ms) {
    if (!life_ok())
        return;
    life_heal();
    life_triggers_before_idle(ms);
    if (life.disturbed && life_one_in(2)) {
        life_stop_some();
        life_skip(ms);
        life_heal();
        life_sleep_ms(ELECTIONS_MS);
        ms = LIFE_HOUR_MS;
    }
    life.disturbed = false;
    life_skip(ms);
    await_scrubbers();
}
