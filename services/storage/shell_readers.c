/* The reader threads, which read pages and log entries that are not in memory. They also save
 * small files.
 *
 * The store limits and orders the reads, so each one that it hands out gets a thread at once. A
 * thread is started only if all others are busy. */
#include "base/alloc.h"
#include "base/assert.h"
#include "daemon/process/scheduling.h"
#include "shell.h"

struct shell_readers {
    struct shell *shell;
    pthread_t *threads; /* only the store thread uses these two fields */
    size_t thread_count;

    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct store_job **queue; /* a ring with one slot for each possible thread */
    size_t capacity;
    size_t first;
    size_t count;
    size_t busy_count; /* reads that are queued or running */
    bool stopping;
};

static void run_read(struct shell *s, struct store_job *job) {
    uint64_t from_ns = daemon_now_ns();
    store_job_run(job);
    if (!store_job_is_save(job))
        daemon_metric_observe(s->metrics->cold_read_seconds, daemon_now_ns() - from_ns);
}

static void report_read(struct shell *s, struct store_job *job) {
    struct shell_post *post = shell_post_new(SHELL_JOB);
    post->job = job;
    shell_post_back(s, post);
}

/* Block until there is a read. Returns NULL at shutdown. */
static struct store_job *next_read(struct shell_readers *r) {
    struct store_job *job = NULL;
    pthread_mutex_lock(&r->lock);
    while (r->count == 0 && !r->stopping)
        pthread_cond_wait(&r->changed, &r->lock);
    if (r->count > 0) {
        job = r->queue[r->first];
        r->first = (r->first + 1) % r->capacity;
        r->count--;
    }
    pthread_mutex_unlock(&r->lock);
    return job;
}

static void *reader_main(void *user) {
    struct shell_readers *r = user;
    (void)pthread_setname_np(pthread_self(), "reader");
    daemon_sched_mark_urgent();
    for (struct store_job *job; (job = next_read(r)) != NULL;) {
        run_read(r->shell, job);
        pthread_mutex_lock(&r->lock);
        r->busy_count--;
        pthread_mutex_unlock(&r->lock);
        report_read(r->shell, job);
    }
    return NULL;
}

static struct shell_readers *readers_new(struct shell *s) {
    struct shell_readers *r = tc_calloc(1, sizeof *r);
    r->shell = s;
    r->capacity = s->options->disk_readers + STORE_LOG_READERS + STORE_SAVERS;
    r->threads = tc_calloc(r->capacity, sizeof *r->threads);
    r->queue = tc_calloc(r->capacity, sizeof(struct store_job *));
    pthread_mutex_init(&r->lock, NULL);
    pthread_cond_init(&r->changed, NULL);
    return r;
}

static void start_thread(struct shell_readers *r) {
    TC_ASSERT(r->thread_count < r->capacity);
    if (pthread_create(&r->threads[r->thread_count], NULL, reader_main, r) == 0) {
        r->thread_count++;
        return;
    }
    DAEMON_WARN(r->shell->daemon->log,
                "cannot start a reader thread, raise the limit on processes or lower "
                "--disk-readers: threads=%zu",
                r->thread_count);
}

void shell_read(struct shell *s, struct store_job *job) {
    struct shell_readers *r = s->readers ? s->readers : (s->readers = readers_new(s));
    if (r->thread_count == 0)
        start_thread(r);
    if (r->thread_count == 0) {
        run_read(s, job);
        report_read(s, job);
        return;
    }
    pthread_mutex_lock(&r->lock);
    TC_ASSERT(r->busy_count < r->capacity);
    r->queue[(r->first + r->count++) % r->capacity] = job;
    bool all_busy = ++r->busy_count > r->thread_count;
    pthread_mutex_unlock(&r->lock);
    pthread_cond_signal(&r->changed);
    if (all_busy)
        start_thread(r);
}

void shell_readers_stop(struct shell *s) {
    struct shell_readers *r = s->readers;
    if (r == NULL)
        return;
    pthread_mutex_lock(&r->lock);
    r->stopping = true;
    pthread_cond_broadcast(&r->changed);
    pthread_mutex_unlock(&r->lock);
    for (size_t i = 0; i < r->thread_count; i++)
        pthread_join(r->threads[i], NULL);
    pthread_cond_destroy(&r->changed);
    pthread_mutex_destroy(&r->lock);
    free(r->threads);
    free((void *)r->queue);
    free(r);
    s->readers = NULL;
}
