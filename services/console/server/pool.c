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

static void *work(void *user) {
    struct worker *w = user;
    struct tc_list *link;
    while ((link = daemon_queue_pop(&w->pool->queue, UINT64_MAX)) != NULL) {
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
    catalog_deinit(&w->catalog);
    tc_arena_deinit(&w->catalog_addresses);
    client_connection_close(&w->connection);
    sigv4_free(w->signer);
    return NULL;
}

void pool_start(struct pool *p, const char *name, size_t thread_count) {
    TC_ASSERT(thread_count <= POOL_THREAD_COUNT);
    p->thread_count = thread_count;
    daemon_queue_init(&p->queue);
    for (struct worker *w = p->workers; w < p->workers + thread_count; w++) {
        w->pool = p;
        w->signer = sigv4_new();
        int error = pthread_create(&w->thread, NULL, work, w);
        TC_ASSERT(error == 0);
        pthread_setname_np(w->thread, name);
    }
}

void pool_stop(struct pool *p) {
    daemon_queue_close(&p->queue);
    for (size_t i = 0; i < p->thread_count; i++)
        pthread_join(p->workers[i].thread, NULL);
}

void pool_submit(struct pool *p, struct job *j) {
    j->queued_ns = daemon_now_ns();
    if (++p->queued_count <= QUEUED_COUNT_MAX && daemon_queue_push(&p->queue, &j->link))
        return;
    p->queued_count--;
    reject(j);
    job_respond(j);
}
