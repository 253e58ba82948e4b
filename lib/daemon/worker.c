#include "daemon/worker.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "daemon/process/scheduling.h"
#include "env/posix/posix.h"

#include <pthread.h>
#include <stdio.h>

#define TAKEOVER_NS UINT64_C(10000000)
/* The value of running_job for as long as the helper has to take over. */
#define TAKEN_OVER UINT64_MAX

enum {
    FREQUENT_JOBS = 3, /* within TAKEOVER_NS */
};

struct daemon_worker {
    struct daemon_worker_config config;
    char name[16], aside_name[16];
    struct daemon_mailbox *box;
    uint64_t due_ns;          /* this and the next field belong to the thread that calls `run` */
    void *job;                /* job to run after run returns */
    uint64_t last_job_number; /* atomic; last job number assigned */
    uint64_t running_job; /* atomic; number of the job that the worker thread is running, or 0 */
    bool helper_asleep;   /* atomic; the helper thread is not watching running_job */

    pthread_mutex_t lock; /* guards the fields below */
    pthread_cond_t changed;
    void *helper_job; /* job for the helper thread */
    bool handed_back; /* a takeover has ended */
    bool stopped;
    pthread_t threads[2];
};

uint64_t daemon_now_ns(void) {
    return posix_mono_ns();
}

static void signal_helper(struct daemon_worker *w, void *helper_job, bool stopped) {
    pthread_mutex_lock(&w->lock);
    TC_ASSERT(helper_job == NULL || w->helper_job == NULL);
    w->helper_job = helper_job ? helper_job : w->helper_job;
    w->stopped = w->stopped || stopped;
    pthread_cond_broadcast(&w->changed);
    pthread_mutex_unlock(&w->lock);
}

static void begin_polling(const struct daemon_worker *w) {
    if (w->config.poller.begin)
        w->config.poller.begin(w->config.poller.user);
}

static size_t wait_for_entries(struct daemon_worker *w, bool closed, void ***ret_entries) {
    const struct daemon_poller *p = &w->config.poller;
    if (p->poll == NULL)
        return daemon_mailbox_wait(w->box, w->due_ns, ret_entries);
    if (!closed)
        p->poll(p->user, w->due_ns);
    return daemon_mailbox_drain(w->box, ret_entries);
}

/* Returns false once the mailbox is closed and empty. */
static bool run_round(struct daemon_worker *w, bool must_run) {
    void **entries = NULL;
    /* Check before draining, so that every entry posted before the close is drained. */
    bool closed = daemon_mailbox_closed(w->box);
    size_t count = wait_for_entries(w, closed, &entries);
    uint64_t now_ns = daemon_now_ns();
    if (must_run || count > 0 || now_ns >= w->due_ns)
        w->due_ns = w->config.run(w->config.user, entries, count, now_ns);
    daemon_sched_allow_preemption();
    return !closed || count > 0;
}

static void begin_thread(const struct daemon_worker *w, const char *name) {
    if (w->config.started)
        w->config.started(w->config.user);
    pthread_setname_np(pthread_self(), name);
}

/* ---- the worker thread */

static void resume_after_takeover(struct daemon_worker *w) {
    pthread_mutex_lock(&w->lock);
    while (!w->handed_back)
        pthread_cond_wait(&w->changed, &w->lock);
    w->handed_back = false;
    pthread_mutex_unlock(&w->lock);
    begin_polling(w);
}

static void do_job(struct daemon_worker *w) {
    void *job = w->job;
    uint64_t number = __atomic_add_fetch(&w->last_job_number, 1, __ATOMIC_RELAXED);
    w->job = NULL;
    __atomic_store_n(&w->running_job, number, __ATOMIC_SEQ_CST);
    if (__atomic_load_n(&w->helper_asleep, __ATOMIC_SEQ_CST))
        signal_helper(w, NULL, false);
    w->config.aside(w->config.user, job);
    if (__atomic_exchange_n(&w->running_job, 0, __ATOMIC_SEQ_CST) != number)
        resume_after_takeover(w);
}

static void *worker_main(void *arg) {
    struct daemon_worker *w = arg;
    begin_thread(w, w->name);
    begin_polling(w);
    w->due_ns = w->config.run(w->config.user, NULL, 0, daemon_now_ns());
    do {
        while (w->job)
            do_job(w);
    } while (run_round(w, /* must_run= */ false));
    if (w->config.poller.end)
        w->config.poller.end(w->config.poller.user);
    signal_helper(w, NULL, /* stopped= */ true);
    return NULL;
}

/* ---- the helper thread */

/* Return true if the worker thread's current job has taken too long, in which case this thread
 * must do the worker's rounds. The caller holds the lock. */
static bool take_over(struct daemon_worker *w) {
    uint64_t number = __atomic_load_n(&w->running_job, __ATOMIC_SEQ_CST);
    uint64_t late_ns = daemon_now_ns() + TAKEOVER_NS;
    struct timespec at = {.tv_sec = (time_t)(late_ns / 1000000000U),
                          .tv_nsec = (long)(late_ns % 1000000000U)};
    int late = 0;
    while (!late && !w->stopped && w->helper_job == NULL)
        late = pthread_cond_timedwait(&w->changed, &w->lock, &at);
    return late && number != 0 &&
           __atomic_compare_exchange_n(&w->running_job, &number, TAKEN_OVER, false,
                                       __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST);
}

/* The caller holds the lock. */
static void sleep_until_needed(struct daemon_worker *w) {
    __atomic_store_n(&w->helper_asleep, true, __ATOMIC_SEQ_CST);
    while (!w->stopped && w->helper_job == NULL &&
           __atomic_load_n(&w->running_job, __ATOMIC_SEQ_CST) == 0)
        pthread_cond_wait(&w->changed, &w->lock);
    __atomic_store_n(&w->helper_asleep, false, __ATOMIC_SEQ_CST);
}

/* Returns true if this thread must take over as the worker, or false if the worker has stopped. */
static bool run_helper_loop(struct daemon_worker *w) {
    bool takes_over = false;
    uint64_t seen_number = 0;
    pthread_mutex_lock(&w->lock);
    while (!takes_over && (!w->stopped || w->helper_job)) {
        void *job = w->helper_job;
        w->helper_job = NULL;
        if (job) {
            pthread_mutex_unlock(&w->lock);
            w->config.aside(w->config.user, job);
            pthread_mutex_lock(&w->lock);
            continue;
        }
        /* While jobs are frequent, watching them costs less than being woken for them. */
        if (__atomic_load_n(&w->last_job_number, __ATOMIC_RELAXED) < seen_number + FREQUENT_JOBS)
            sleep_until_needed(w);
        seen_number = __atomic_load_n(&w->last_job_number, __ATOMIC_RELAXED);
        if (!w->stopped && w->helper_job == NULL)
            takes_over = take_over(w);
    }
    pthread_mutex_unlock(&w->lock);
    return takes_over;
}

/* The takeover ends with the job, because each thread allocates from its own heap. If the threads
 * swapped roles, both heaps would grow to the size of the worker's caches. Every round
 * calls `run`, because a poll may hold this thread's messages back until then. */
static void run_rounds_until_unblocked(struct daemon_worker *w) {
    begin_polling(w);
    while (__atomic_load_n(&w->running_job, __ATOMIC_SEQ_CST) == TAKEN_OVER &&
           run_round(w, /* must_run= */ true))
        ;
    __atomic_store_n(&w->running_job, 0, __ATOMIC_SEQ_CST);
    pthread_mutex_lock(&w->lock);
    w->handed_back = true;
    pthread_cond_broadcast(&w->changed);
    pthread_mutex_unlock(&w->lock);
}

static void *helper_main(void *arg) {
    struct daemon_worker *w = arg;
    begin_thread(w, w->aside_name);
    while (run_helper_loop(w))
        run_rounds_until_unblocked(w);
    return NULL;
}

/* ---- life cycle */

static void destroy_worker(struct daemon_worker *w) {
    daemon_mailbox_free(w->box);
    pthread_mutex_destroy(&w->lock);
    pthread_cond_destroy(&w->changed);
    free(w);
}

static struct daemon_worker *create_worker(const struct daemon_worker_config *config) {
    struct daemon_worker *w = tc_calloc(1, sizeof *w);
    w->config = *config;
    snprintf(w->name, sizeof w->name, "%s", config->name);
    snprintf(w->aside_name, sizeof w->aside_name, "%s",
             config->aside_name ? config->aside_name : "");
    w->config.name = w->name;
    w->config.aside_name = w->aside_name;
    pthread_condattr_t attr;
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&w->changed, &attr);
    pthread_condattr_destroy(&attr);
    pthread_mutex_init(&w->lock, NULL);
    return w;
}

tc_err daemon_worker_start(const struct daemon_worker_config *config,
                           struct daemon_worker **ret_worker) {
    struct daemon_worker *w = create_worker(config);
    struct daemon_mailbox_config box = {.count_max = config->count_max,
                                        .reserve_count = config->reserve_count,
                                        .wake = config->poller.wake,
                                        .wake_user = config->poller.user};
    tc_err err = daemon_mailbox_new(&box, &w->box);
    if (err == TC_OK && config->aside && pthread_create(&w->threads[1], NULL, helper_main, w) != 0)
        err = TC_ENOMEM;
    if (err != TC_OK) {
        destroy_worker(w);
        return err;
    }
    *ret_worker = w; /* run may post to itself */
    if (pthread_create(&w->threads[0], NULL, worker_main, w) == 0)
        return TC_OK;
    signal_helper(w, NULL, /* stopped= */ true);
    if (config->aside)
        pthread_join(w->threads[1], NULL);
    *ret_worker = NULL;
    destroy_worker(w);
    return TC_ENOMEM;
}

struct daemon_mailbox *daemon_worker_mailbox(struct daemon_worker *w) {
    return w->box;
}

tc_err daemon_worker_post(struct daemon_worker *w, void *entry) {
    return daemon_mailbox_post(w->box, entry);
}

tc_err daemon_worker_post_reserved(struct daemon_worker *w, void *entry) {
    return daemon_mailbox_post_reserved(w->box, entry);
}

void daemon_worker_offload(struct daemon_worker *w, void *job, bool quick) {
    TC_ASSERT(w->config.aside != NULL && w->job == NULL);
    /* The previous job has posted its result, even if its thread has not returned from it yet. */
    __atomic_store_n(&w->running_job, 0, __ATOMIC_SEQ_CST);
    if (quick)
        w->job = job;
    else
        signal_helper(w, job, false);
}

void daemon_worker_stop(struct daemon_worker *w) {
    if (w == NULL)
        return;
    daemon_mailbox_close(w->box);
    pthread_join(w->threads[0], NULL);
    if (w->config.aside)
        pthread_join(w->threads[1], NULL);
    destroy_worker(w);
}
