#include "server_private.h"

#include "base/assert.h"
#include "daemon/worker.h"
#include "http/sigv4/sigv4.h"

enum {
    QUEUED_COUNT_MAX = 256,
    QUEUED_MS_MAX = 5000, /* a change must not start after the browser has given up on it */
};

static void reject(struct job *j) {
    job_fail(
        j,
        failure_unavailable(
            "The console is busy or shutting down, so the request was not executed. Try again."));
}

static void serve_job(void *worker, struct tc_list *link) {
    struct worker *w = worker;
    struct job *j = TC_CONTAINER(link, struct job, link);
    w->pool->queued_count--;
    j->worker = w;
    if (j->server->is_stopping || daemon_now_ns() - j->queued_ns > QUEUED_MS_MAX * MS_NS)
        reject(j);
    else
        j->run(j);
    cache_release(j->server->cache, &j->holds);
    job_respond(j);
}

void pool_start(struct pool *p, const char *name, size_t thread_count) {
    TC_ASSERT(thread_count <= POOL_THREAD_COUNT);
    p->thread_count = thread_count;
    daemon_pool_init(&p->threads, name, serve_job);
    for (struct worker *w = p->workers; w < p->workers + thread_count; w++) {
        w->pool = p;
        w->signer = sigv4_new();
        tc_err err = daemon_pool_add_thread(&p->threads, w);
        TC_ASSERT(err == TC_OK);
    }
}

void pool_stop(struct pool *p) {
    daemon_pool_stop(&p->threads);
    for (struct worker *w = p->workers; w < p->workers + p->thread_count; w++) {
        catalog_deinit(&w->catalog);
        tc_arena_deinit(&w->catalog_addresses);
        client_connection_close(&w->connection);
        sigv4_free(w->signer);
    }
}

void pool_submit(struct pool *p, struct job *j) {
    j->queued_ns = daemon_now_ns();
    if (++p->queued_count <= QUEUED_COUNT_MAX && daemon_pool_submit(&p->threads, &j->link))
        return;
    p->queued_count--;
    reject(j);
    job_respond(j);
}
