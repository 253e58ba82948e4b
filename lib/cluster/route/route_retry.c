/* The retry thread: keeps timers sorted by due time, and runs them. */
#include "cluster/route/route_private.h"
#include "cluster/route/route_trace_private.h"

#include "base/alloc.h"
#include "base/assert.h"

static void post_timer(struct route *r, struct route__due due) {
    struct route__due *d = tc_malloc(sizeof *d);
    *d = due;
    /* Cannot fail: the mailbox has room for the maximum number of requests in flight. */
    tc_err err = daemon_worker_post_reserved(r->retry, d);
    TC_ASSERT(err == TC_OK);
}

void route__retry_call(struct route *r, struct route_call *c, uint64_t delay_ns) {
    route__trace_backoff(c);
    post_timer(r, (struct route__due){.at_ns = daemon_now_ns() + delay_ns, .call = c});
}

void route__retry_find(struct route *r, struct route_find *f, uint64_t delay_ns) {
    post_timer(r, (struct route__due){.at_ns = daemon_now_ns() + delay_ns, .find = f});
}

/* Requires route.lock. */
void route__retry_flush(struct route *r, uint64_t at_ns) {
    post_timer(r, (struct route__due){.at_ns = at_ns});
}

static void run_flush_timer(struct route *r) {
    pthread_mutex_lock(&r->lock);
    r->armed_ns = 0;
    pthread_mutex_unlock(&r->lock);
    route__lookup_flush(r);
}

static void insert_timer(struct route *r, struct route__due *d) {
    struct route__due **at = &r->due;
    while (*at && (*at)->at_ns <= d->at_ns)
        at = &(*at)->next;
    d->next = *at;
    *at = d;
}

uint64_t route__retry_run(void *user, void **entries, size_t count, uint64_t now_ns) {
    struct route *r = user;
    for (size_t i = 0; i < count; i++)
        insert_timer(r, entries[i]);
    while (r->due && r->due->at_ns <= now_ns) {
        struct route__due *d = r->due;
        r->due = d->next;
        if (d->call)
            route__call_retry(r, d->call);
        else if (d->find)
            route__find_retry(r, d->find);
        else
            run_flush_timer(r);
        free(d);
    }
    route__peers_close_retired(r);
    return r->due ? r->due->at_ns : UINT64_MAX;
}
