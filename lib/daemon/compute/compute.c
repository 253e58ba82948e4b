#include "daemon/compute/compute.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/map.h"
#include "daemon/pool.h"
#include "daemon/process/scheduling.h"
#include "daemon/worker.h"

#include <pthread.h>
#include <stdlib.h>

/* It exists while it has jobs. */
struct owner {
    struct turns_account account;
    uint64_t id;
    unsigned running;
};

struct pool_thread {
    struct compute_pool *pool;
    unsigned index;
    pthread_cond_t woken;
    bool is_idle; /* guarded by the pool's lock */
};

struct compute_pool {
    struct compute_pool_config config;
    struct pool_thread *threads;
    struct daemon_pool started;

    pthread_mutex_t lock; /* guards the fields below */
    struct turns turns;
    struct tc_map owners;
    size_t bytes;
    unsigned first_choice; /* of wake_thread */
    bool is_stopped;
};

static struct owner *owner_of(struct compute_pool *p, uint64_t id) {
    struct owner *o = tc_map_get(&p->owners, tc_map_u64_key(&id));
    if (o == NULL) {
        o = tc_calloc(1, sizeof *o);
        o->id = id;
        turns_account_init(&o->account);
        (void)tc_map_put(&p->owners, tc_map_u64_key(&id), o);
    }
    return o;
}

/* Take turns among as many threads as one owner may occupy, and use the others only if those are
 * busy. A rotation through all threads would leave each mostly idle beside an owner's backlog. */
static void wake_thread(struct compute_pool *p) {
    const unsigned preferred = p->config.threads_per_owner;
    p->first_choice = (p->first_choice + 1) % preferred;
    for (unsigned i = 0; i < p->config.thread_count; i++) {
        struct pool_thread *t = &p->threads[i < preferred ? (p->first_choice + i) % preferred : i];
        if (t->is_idle) {
            t->is_idle = false;
            pthread_cond_signal(&t->woken);
            return;
        }
    }
}

bool compute_pool_submit(struct compute_pool *p, struct compute_job *job) {
    if (p == NULL)
        return false;
    const uint64_t now_ns = daemon_now_ns();
    pthread_mutex_lock(&p->lock);
    const bool accepts = !p->is_stopped && p->bytes + job->bytes <= p->config.bytes_max;
    if (accepts) {
        struct owner *o = owner_of(p, job->owner);
        if (!o->account.is_held && tc_list_empty(&o->account.link))
            wake_thread(p);
        p->bytes += job->bytes;
        turns_push(&p->turns, &o->account, TURNS_NEW, &job->entry, now_ns);
    }
    pthread_mutex_unlock(&p->lock);
    return accepts;
}

static bool has_startable_job(const struct compute_pool *p) {
    for (struct tc_list *at = p->turns.waiting.next; at != &p->turns.waiting; at = at->next)
        if (!TC_CONTAINER(at, struct turns_account, link)->is_held)
            return true;
    return false;
}

/* The caller holds the lock, which is released while the job runs. */
static void run_job(struct compute_pool *p, struct compute_job *job, unsigned thread_index) {
    struct owner *o = owner_of(p, job->owner);
    p->bytes -= job->bytes;
    o->account.is_held = ++o->running == p->config.threads_per_owner;
    if (has_startable_job(p))
        wake_thread(p);
    pthread_mutex_unlock(&p->lock);

    const uint64_t began_ns = daemon_now_ns();
    if (p->config.job_begin)
        p->config.job_begin(p->config.user);
    job->run(job, thread_index);
    if (p->config.job_end)
        p->config.job_end(p->config.user);
    const uint64_t now_ns = daemon_now_ns();
    daemon_sched_allow_preemption();

    pthread_mutex_lock(&p->lock);
    turns_charge(&o->account, now_ns - began_ns, now_ns);
    o->account.is_held = false;
    if (--o->running == 0 && tc_list_empty(&o->account.link))
        free(tc_map_del(&p->owners, tc_map_u64_key(&o->id)));
}

static void thread_main(void *arg) {
    struct pool_thread *t = arg;
    struct compute_pool *p = t->pool;
    daemon_sched_mark_bulk();
    pthread_mutex_lock(&p->lock);
    for (;;) {
        while (t->is_idle && !p->is_stopped)
            pthread_cond_wait(&t->woken, &p->lock);
        struct tc_list *queue = turns_next(&p->turns, daemon_now_ns());
        if (queue)
            run_job(p, TC_CONTAINER(turns_take(queue), struct compute_job, entry), t->index);
        else if (p->is_stopped)
            break; /* the jobs of a held owner are left to the threads that it occupies */
        else
            t->is_idle = true;
    }
    pthread_mutex_unlock(&p->lock);
}

tc_err compute_pool_start(const struct compute_pool_config *config,
                          struct compute_pool **ret_pool) {
    TC_ASSERT(config->threads_per_owner > 0 && config->thread_count >= config->threads_per_owner);
    struct compute_pool *p = tc_calloc(1, sizeof *p);
    p->config = *config;
    p->threads = tc_calloc(config->thread_count, sizeof *p->threads);
    pthread_mutex_init(&p->lock, NULL);
    turns_init(&p->turns);
    daemon_pool_init_loop(&p->started, "compute", thread_main);
    for (unsigned i = 0; i < config->thread_count; i++) {
        p->threads[i] = (struct pool_thread){.pool = p, .index = i, .is_idle = true};
        pthread_cond_init(&p->threads[i].woken, NULL);
    }
    for (unsigned i = 0; i < config->thread_count; i++) {
        if (daemon_pool_add_thread(&p->started, &p->threads[i]) != TC_OK) {
            compute_pool_free(p);
            return TC_ENOMEM;
        }
    }
    *ret_pool = p;
    return TC_OK;
}

void compute_pool_stop(struct compute_pool *p) {
    if (p == NULL)
        return;
    pthread_mutex_lock(&p->lock);
    p->is_stopped = true;
    for (unsigned i = 0; i < p->config.thread_count; i++)
        pthread_cond_signal(&p->threads[i].woken);
    pthread_mutex_unlock(&p->lock);
    daemon_pool_stop(&p->started);
}

void compute_pool_free(struct compute_pool *p) {
    if (p == NULL)
        return;
    compute_pool_stop(p);
    TC_ASSERT(p->owners.count == 0);
    tc_map_deinit(&p->owners);
    pthread_mutex_destroy(&p->lock);
    for (unsigned i = 0; i < p->config.thread_count; i++)
        pthread_cond_destroy(&p->threads[i].woken);
    free(p->threads);
    free(p);
}
