/* Times the phases of the routers' requests from outside the store, which knows nothing of traces.
 *
 * A write is taken to be in the first log batch that starts after it ran. The rest of its time is
 * reported as replication. */
#include "base/assert.h"
#include "engine/store/store_parked.h"
#include "shell.h"

enum {
    PARKED_TIMED_MAX = 128, /* bounds the cost of a round; the oldest requests resume first */
    LOGGED_MS = 1000,
};

void shell_timing_begin(struct shell_timing *t, const struct shell *s, const struct shell_work *w) {
    t->is_on = true;
    t->round_ns = s->round_ns;
    t->watch.received_ns = w->received_ns;
    t->watch.ended_ns[TRACING_QUEUE] = daemon_now_ns();
    (void)tracing_find_context(w->message, &t->context);
}

void shell_timing_executed(struct shell_timing *t, struct shell *s, bool is_write) {
    t->watch.ended_ns[TRACING_EXECUTE] = t->watch.ended_ns[TRACING_READ] = daemon_now_ns();
    t->is_write = is_write;
    if (is_write)
        tc_list_push_back(&s->unlogged, &t->link);
}

void shell_timing_begin_round(struct shell *s) {
    struct store_parked_token tokens[PARKED_TIMED_MAX];
    const size_t count = store_parked_tokens(s->store, tokens, PARKED_TIMED_MAX);
    for (size_t i = 0; i < count; i++) {
        struct shell_pending *p = (struct shell_pending *)(uintptr_t)tokens[i].token;
        uint64_t *ended_ns = p->timing.watch.ended_ns;
        if (tokens[i].is_queued) {
            p->timing.round_ns = s->round_ns;
            ended_ns[TRACING_QUEUE] = ended_ns[TRACING_EXECUTE] = s->round_ns;
        }
        if (!p->timing.is_write)
            continue;
        ended_ns[TRACING_READ] = s->round_ns;
        tc_list_remove(&p->timing.link);
        tc_list_push_back(&s->unlogged, &p->timing.link);
    }
}

void shell_timing_logged(struct shell *s) {
    while (!tc_list_empty(&s->unlogged)) {
        struct shell_timing *t = TC_CONTAINER(s->unlogged.next, struct shell_timing, link);
        if (t->watch.ended_ns[TRACING_READ] > s->batch_ns)
            return;
        t->watch.ended_ns[TRACING_LOG] = s->written_ns;
        tc_list_remove(&t->link);
    }
}

/* The router may have stopped waiting by now, and the trace then lacks these phases. */
static void log_slow_request(const struct shell *s, const struct tracing_context *context,
                             const uint32_t us[TRACING_PHASE_COUNT]) {
    char parent[TRACING_PARENT_CHARS + 1];
    tracing_parent_format(context, parent);
    DAEMON_INFO(s->daemon->log,
                "a sampled request was slow: traceparent=%s queue_us=%u execute_us=%u read_us=%u "
                "log_us=%u replication_us=%u",
                parent, us[TRACING_QUEUE], us[TRACING_EXECUTE], us[TRACING_READ], us[TRACING_LOG],
                us[TRACING_REPLICATION]);
}

/* Return the phase that the response ends. */
static enum tracing_phase last_phase(const struct shell *s, const struct shell_timing *t) {
    if (t->round_ns == s->round_ns)
        return TRACING_EXECUTE;
    const bool was_parked = t->watch.ended_ns[TRACING_READ] == s->round_ns;
    return t->is_write && !was_parked ? TRACING_REPLICATION : TRACING_READ;
}

void shell_timing_report(const struct shell *s, uint64_t token, struct tc_buf *response) {
    struct shell_timing *t = &((struct shell_pending *)(uintptr_t)token)->timing;
    if (!t->is_on)
        return;
    const uint64_t now_ns = daemon_now_ns(), took_ns = now_ns - t->watch.received_ns;
    if (!t->context.is_sampled && took_ns < TRACING_SLOW_NS)
        return;
    t->watch.ended_ns[last_phase(s, t)] = now_ns;
    const struct tracing_timing timing = tracing_stopwatch_read(&t->watch);
    tracing_append_timing(response, timing);
    if (t->context.is_sampled && took_ns >= LOGGED_MS * SHELL_MS_NS)
        log_slow_request(s, &t->context, timing.us);
}
