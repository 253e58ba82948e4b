/* Log writes, and the disk thread, which runs all other disk jobs. */
#include "base/assert.h"
#include "daemon/process/scheduling.h"
#include "rpc/poll.h"
#include "shell.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    QUICK_NS = 200000, /* below this average, writing inline costs less than a handoff */
    QUICK_AGAIN_NS = 150000,
    IN_PLACE_NS_MAX =
        2000000,        /* up to this average, a store with nothing else to do writes inline */
    READ_PAUSE_MS = 50, /* reads count as absent after this long */
    LONG_NS = 4000000,  /* cap per sample, as one write in a hundred may wait for the device */
    WEIGHT = 8,         /* the last write has a weight of 1/WEIGHT in the average */
};

void shell_post_back(struct shell *s, struct shell_post *post) {
    if (daemon_worker_post_reserved(s->worker, post) == TC_OK)
        return;
    /* This cannot happen: the reserve covers all work that can be in flight on these threads. */
    DAEMON_ERROR(s->daemon->log,
                 "the store thread's mailbox has no room for the result of background work, "
                 "aborting: posts_max=%d",
                 SHELL_RESERVE);
    abort();
}

uint64_t shell_starved_ns(void *user) {
    const struct shell *s = user;
    return posix_cpu_wait_ns(s->tids[0]) + posix_cpu_wait_ns(s->tids[1]);
}

uint64_t shell_since_batch_written_ns(void *user) {
    const struct shell *s = user;
    uint64_t written_ns = s->written_ns;
    return written_ns ? daemon_now_ns() - written_ns : 0;
}

void shell_thread_started(void *user) {
    struct shell *s = user;
    int none = 0;
    if (!atomic_compare_exchange_strong(&s->tids[0], &none, gettid()))
        s->tids[1] = gettid();
    daemon_sched_mark_urgent();
}

void shell_write_batch(void *user, void *batch) {
    struct shell *s = user;
    struct shell_post *post = shell_post_new(SHELL_BATCH);
    uint64_t from_ns = daemon_now_ns();
    post->batch = batch;
    post->err = store_batch_write(post->batch);
    post->took_ns = daemon_now_ns() - from_ns;
    s->written_ns = from_ns + post->took_ns;
    daemon_metric_observe(s->metrics->log_write_seconds, post->took_ns);
    shell_post_back(s, post);
}

void shell_note_write(struct shell *s, uint64_t took_ns) {
    took_ns = took_ns < LONG_NS ? took_ns : LONG_NS;
    s->write_ns = s->write_ns - s->write_ns / WEIGHT + took_ns / WEIGHT;
    s->is_disk_fast = s->write_ns < (s->is_disk_fast ? QUICK_NS : QUICK_AGAIN_NS);
}

/* A write in place delays whatever arrives meanwhile. That matters for reads, which need no disk,
 * and for a busy store, which could prepare its next batch in that time. */
bool shell_should_write_in_place(const struct shell *s) {
    bool serves_reads = s->round_ns < s->read_ns + READ_PAUSE_MS * SHELL_MS_NS;
    return s->is_disk_fast ||
           (s->write_ns < IN_PLACE_NS_MAX && !serves_reads && !rpc_poll_is_busy(s->rpc));
}

uint64_t shell_disk_run(void *user, void **entries, size_t count, uint64_t now_ns) {
    struct shell *s = user;
    (void)now_ns;
    for (size_t i = 0; i < count; i++) {
        struct shell_post *post = shell_post_new(SHELL_JOB);
        post->job = entries[i];
        store_job_run(post->job);
        shell_post_back(s, post);
    }
    return UINT64_MAX;
}
