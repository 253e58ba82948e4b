#include "tests.h"

#include "daemon/worker.h"

#include <poll.h>
#include <pthread.h>

static int entries[8];

void test_mailbox_bound(void **state) {
    (void)state;
    struct daemon_mailbox *b = NULL;
    struct daemon_mailbox_config none = {0};
    assert_int_equal(daemon_mailbox_new(&none, &b), TC_EINVAL);
    struct daemon_mailbox_config c = {.count_max = 2, .reserve_count = 1};
    assert_int_equal(daemon_mailbox_new(&c, &b), TC_OK);
    assert_int_equal(daemon_mailbox_post(b, &entries[0]), TC_OK);
    assert_int_equal(daemon_mailbox_post(b, &entries[1]), TC_OK);
    assert_int_equal(daemon_mailbox_post(b, &entries[2]), TC_EBUSY);
    assert_int_equal(daemon_mailbox_post_reserved(b, &entries[2]), TC_OK);
    assert_int_equal(daemon_mailbox_post_reserved(b, &entries[3]), TC_EBUSY);
    void **got = NULL;
    assert_int_equal(daemon_mailbox_wait(b, UINT64_MAX, &got), 3);
    for (int i = 0; i < 3; i++)
        assert_ptr_equal(got[i], &entries[i]);
    assert_int_equal(daemon_mailbox_wait(b, daemon_now_ns(), &got), 0);
    assert_int_equal(daemon_mailbox_post(b, &entries[4]), TC_OK);
    daemon_mailbox_close(b);
    assert_int_equal(daemon_mailbox_post(b, &entries[5]), TC_ECLOSED);
    assert_int_equal(daemon_mailbox_wait(b, UINT64_MAX, &got), 1);
    assert_int_equal(daemon_mailbox_wait(b, UINT64_MAX, &got), 0);
    daemon_mailbox_free(b);
}

static bool readable(int fd) {
    struct pollfd p = {.fd = fd, .events = POLLIN};
    return poll(&p, 1, 0) == 1;
}

void test_mailbox_eventfd(void **state) {
    (void)state;
    struct daemon_mailbox *b = NULL;
    struct daemon_mailbox_config c = {.count_max = 4, .eventfd = true};
    void **got = NULL;
    assert_int_equal(daemon_mailbox_new(&c, &b), TC_OK);
    int fd = daemon_mailbox_fd(b);
    assert_false(readable(fd));
    assert_int_equal(daemon_mailbox_post(b, &entries[0]), TC_OK);
    assert_int_equal(daemon_mailbox_post(b, &entries[1]), TC_OK);
    assert_true(readable(fd));
    assert_int_equal(daemon_mailbox_drain(b, &got), 2);
    assert_false(readable(fd));
    daemon_mailbox_close(b);
    assert_true(readable(fd));
    assert_int_equal(daemon_mailbox_drain(b, &got), 0);
    daemon_mailbox_free(b);
}

enum {
    POSTERS = 4,
    POSTS = 5000,
};

struct counter {
    struct daemon_worker *worker;
    uintptr_t last[POSTERS];
    size_t seen, out_of_order, batches;
};

/* Each entry is a number: the producer in the high bits, and a sequence number from 1 in the low
 * bits. */
static uint64_t count(void *user, void **got, size_t n, uint64_t now_ns) {
    struct counter *c = user;
    (void)now_ns;
    c->batches += n > 0;
    for (size_t i = 0; i < n; i++) {
        uintptr_t v = (uintptr_t)got[i];
        c->out_of_order += (v & 0xffff) != c->last[v >> 16] + 1;
        c->last[v >> 16] = v & 0xffff;
        c->seen++;
    }
    return UINT64_MAX;
}

struct poster {
    struct counter *counter;
    uintptr_t number;
};

static void *post_all(void *arg) {
    struct poster *p = arg;
    for (uintptr_t i = 1; i <= POSTS; i++)
        while (daemon_worker_post(p->counter->worker, (void *)(p->number << 16 | i)) == TC_EBUSY)
            sched_yield();
    return NULL;
}

void test_worker_order(void **state) {
    (void)state;
    struct counter c = {0};
    struct daemon_worker_config wc = {.name = "count", .count_max = 100, .run = count, .user = &c};
    assert_int_equal(daemon_worker_start(&wc, &c.worker), TC_OK);
    pthread_t threads[POSTERS];
    struct poster posters[POSTERS];
    for (uintptr_t i = 0; i < POSTERS; i++) {
        posters[i] = (struct poster){&c, i};
        assert_int_equal(pthread_create(&threads[i], NULL, post_all, &posters[i]), 0);
    }
    for (size_t i = 0; i < POSTERS; i++)
        pthread_join(threads[i], NULL);
    daemon_worker_stop(c.worker);
    assert_int_equal(c.seen, POSTERS * POSTS);
    assert_int_equal(c.out_of_order, 0);
    assert_true(c.batches <= c.seen);
}

/* Quick jobs run on the worker's own thread. If one blocks, the helper thread takes over as the
 * worker until it ends. */
struct asides {
    struct daemon_worker *worker;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    pthread_t first; /* the worker's own thread */
    bool has_run;
    int done, here, runs_meanwhile;
    bool hangs;
};

enum job {
    JOB_QUICK = 1,
    JOB_HANGS,
    JOB_SLOW,
    JOB_DONE,
    JOB_NONE,
};

static int jobs[JOB_NONE + 1];

static uint64_t run_aside(void *user, void **got, size_t n, uint64_t now_ns) {
    struct asides *a = user;
    (void)now_ns;
    pthread_mutex_lock(&a->lock);
    if (!a->has_run)
        a->first = pthread_self();
    a->has_run = true;
    a->runs_meanwhile += a->hangs && n > 0;
    for (size_t i = 0; i < n; i++) {
        enum job job = (enum job)((int *)got[i] - jobs);
        a->done += job == JOB_DONE;
        if (job < JOB_DONE)
            daemon_worker_offload(a->worker, got[i], job != JOB_SLOW);
    }
    pthread_cond_broadcast(&a->changed);
    pthread_mutex_unlock(&a->lock);
    return UINT64_MAX;
}

/* A blocking job waits until the worker has run again, which is possible only on the helper thread.
 */
static void do_aside(void *user, void *job) {
    struct asides *a = user;
    pthread_mutex_lock(&a->lock);
    a->here += pthread_equal(a->first, pthread_self()) != 0;
    a->hangs = job == &jobs[JOB_HANGS];
    pthread_cond_broadcast(&a->changed);
    while (a->hangs && a->runs_meanwhile < 3)
        pthread_cond_wait(&a->changed, &a->lock);
    a->hangs = false;
    a->runs_meanwhile = 0;
    pthread_mutex_unlock(&a->lock);
    assert_int_equal(daemon_worker_post(a->worker, &jobs[JOB_DONE]), TC_OK);
}

static void wait_done(struct asides *a, int done) {
    pthread_mutex_lock(&a->lock);
    while (a->done < done)
        pthread_cond_wait(&a->changed, &a->lock);
    pthread_mutex_unlock(&a->lock);
}

static void hang_once(struct asides *a) {
    assert_int_equal(daemon_worker_post(a->worker, &jobs[JOB_HANGS]), TC_OK);
    pthread_mutex_lock(&a->lock);
    while (!a->hangs)
        pthread_cond_wait(&a->changed, &a->lock);
    while (a->hangs) {
        int seen = a->runs_meanwhile;
        pthread_mutex_unlock(&a->lock);
        assert_int_equal(daemon_worker_post(a->worker, &jobs[JOB_NONE]), TC_OK);
        pthread_mutex_lock(&a->lock);
        while (a->hangs && a->runs_meanwhile == seen)
            pthread_cond_wait(&a->changed, &a->lock);
    }
    pthread_mutex_unlock(&a->lock);
}

void test_worker_helper_takes_over(void **state) {
    (void)state;
    struct asides a = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};
    struct daemon_worker_config wc = {.name = "aside",
                                      .count_max = 100,
                                      .run = run_aside,
                                      .user = &a,
                                      .aside = do_aside,
                                      .aside_name = "other"};
    assert_int_equal(daemon_worker_start(&wc, &a.worker), TC_OK);
    int done = 0;
    for (int round = 0; round < 10; round++) {
        hang_once(&a);
        wait_done(&a, ++done);
        int here = a.here;
        assert_int_equal(daemon_worker_post(a.worker, &jobs[JOB_SLOW]), TC_OK);
        wait_done(&a, ++done);
        assert_int_equal(a.here, here);
        assert_int_equal(daemon_worker_post(a.worker, &jobs[JOB_QUICK]), TC_OK);
        wait_done(&a, ++done);
        assert_int_equal(a.here, here + 1);
    }
    daemon_worker_stop(a.worker);
}

struct ticker {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    int ticks;
};

static uint64_t tick(void *user, void **got, size_t n, uint64_t now_ns) {
    struct ticker *t = user;
    (void)got;
    pthread_mutex_lock(&t->lock);
    t->ticks += n == 0;
    pthread_cond_signal(&t->changed);
    pthread_mutex_unlock(&t->lock);
    return now_ns + 1000000;
}

void test_worker_timer(void **state) {
    (void)state;
    struct ticker t = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};
    struct daemon_worker *w = NULL;
    struct daemon_worker_config wc = {.name = "tick", .count_max = 1, .run = tick, .user = &t};
    assert_int_equal(daemon_worker_start(&wc, &w), TC_OK);
    pthread_mutex_lock(&t.lock);
    while (t.ticks < 5)
        pthread_cond_wait(&t.changed, &t.lock);
    pthread_mutex_unlock(&t.lock);
    daemon_worker_stop(w);
}
