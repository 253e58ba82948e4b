/* The thread that runs callbacks and timers. */
#include "shell.h"

#include "base/minmax.h"
#include "env/posix/millis.h"

void shell_post(struct shell *s, struct shell_event *event) {
    const bool open = daemon_queue_push(&s->events, &event->link);
    TC_ASSERT(open);
}

static void on_wake(struct shell *s, struct shell_event *event) {
    (void)event;
    s->wake_posted = false;
}

void shell_wake_loop(struct shell *s) {
    s->wake.run = on_wake;
    if (!s->wake_posted)
        s->wake_posted = daemon_queue_push(&s->events, &s->wake.link);
}

/* Return when the next timer is due. */
static uint64_t run_timers(struct shell *s) {
    const uint64_t now_ms = posix_mono_ms();
    if (now_ms >= s->tick_ms) {
        s->tick_ms = UINT64_MAX; /* global_tick may call wake_tick */
        const uint64_t next_ms = global_tick(s->service);
        s->tick_ms = min_u64(s->tick_ms, next_ms);
    }
    if (now_ms >= s->ping_ms)
        shell_ping_peers(s);
    return min_u64(s->tick_ms, s->ping_ms);
}

void shell_run_loop(void *thread) {
    struct shell *s = ((struct shell_thread *)thread)->shell;
    uint64_t until_ms = 0;
    for (bool closed = false;;) {
        struct tc_list *link = daemon_queue_pop(&s->events, until_ms);
        if (link == NULL && closed)
            return;
        pthread_mutex_lock(&s->lock);
        if (link) {
            struct shell_event *event = TC_CONTAINER(link, struct shell_event, link);
            event->run(s, event);
        }
        if (!closed)
            until_ms = run_timers(s);
        closed = s->tasks_ended && s->in_flight == 0;
        if (closed)
            daemon_queue_close(&s->events);
        pthread_mutex_unlock(&s->lock);
    }
}
