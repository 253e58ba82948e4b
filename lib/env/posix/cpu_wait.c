#include "env/posix/posix.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    FILES_MAX = 32, /* two threads for each store of a process */
};

/* Opening a file in /proc costs far more than reading it, so the most recent ones stay open. */
static struct {
    pthread_mutex_t lock;
    struct {
        int tid; /* 0: unused */
        int fd;
    } files[FILES_MAX];
    size_t turn;
} schedstats = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* Returns FILES_MAX if the file cannot be opened. The caller holds the lock. */
static size_t find_or_open(int tid) {
    char path[64];
    for (size_t i = 0; i < FILES_MAX; i++)
        if (schedstats.files[i].tid == tid)
            return i;
    (void)snprintf(path, sizeof path, "/proc/self/task/%d/schedstat", tid);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return FILES_MAX;
    size_t at = schedstats.turn++ % FILES_MAX;
    if (schedstats.files[at].tid != 0)
        (void)close(schedstats.files[at].fd);
    schedstats.files[at].tid = tid;
    schedstats.files[at].fd = fd;
    return at;
}

/* The fields of Linux's schedstat are run time (ns), run queue wait time (ns) and time slices. */
uint64_t posix_cpu_wait_ns(int tid) {
    char text[128] = "", *rest;
    pthread_mutex_lock(&schedstats.lock);
    size_t at = tid > 0 ? find_or_open(tid) : FILES_MAX;
    if (at < FILES_MAX && pread(schedstats.files[at].fd, text, sizeof text - 1, 0) < 0) {
        (void)close(schedstats.files[at].fd); /* the thread has ended, and its id may be reused */
        schedstats.files[at].tid = 0;
    }
    pthread_mutex_unlock(&schedstats.lock);
    (void)strtoull(text, &rest, 10);
    return strtoull(rest, NULL, 10);
}
