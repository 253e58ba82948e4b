#include "daemon/rpc/cpu_usage.h"

#include "base/array.h"
#include "daemon/process/cgroup.h"
#include "env/posix/posix.h"
#include "proto/arena.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#define RUNNING_MIN 0.001 /* of a thread that is reported */

enum {
    TEXT_BYTES = 256,
};

struct thread_times {
    long id;
    double running_s, waiting_s;
};

struct cpu_sample {
    double time_s, used_s, machine_idle_s;
    struct thread_times *threads;
    size_t thread_count;
};

/* Read the beginning of a file, or "" on failure. */
static char *read_text(const char *path, char ret_text[TEXT_BYTES]) {
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    const ssize_t len = fd >= 0 ? read(fd, ret_text, TEXT_BYTES - 1) : 0;
    if (fd >= 0)
        (void)close(fd);
    ret_text[len > 0 ? len : 0] = '\0';
    return ret_text;
}

static char *read_thread_file(long id, const char *name, char ret_text[TEXT_BYTES]) {
    char path[64];
    snprintf(path, sizeof path, "/proc/self/task/%ld/%s", id, name);
    return read_text(path, ret_text);
}

/* The file begins with "cpu USER NICE SYSTEM IDLE IOWAIT", in clock ticks. */
static double machine_idle_s(void) {
    char text[TEXT_BYTES], *at = strchr(read_text("/proc/stat", text), ' ');
    double ticks[5] = {0};
    for (size_t i = 0; at && i < sizeof ticks / sizeof ticks[0]; i++)
        ticks[i] = strtod(at, &at);
    return (ticks[3] + ticks[4]) / (double)sysconf(_SC_CLK_TCK);
}

static struct thread_times times_of(long id) {
    char text[TEXT_BYTES], *rest;
    const double running_ns = strtod(read_thread_file(id, "schedstat", text), &rest);
    return (struct thread_times){id, running_ns / 1e9, strtod(rest, NULL) / 1e9};
}

struct cpu_sample *cpu_sample_new(void) {
    struct cpu_sample *s = tc_calloc(1, sizeof *s);
    struct timespec used = {0};
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
    s->time_s = (double)posix_mono_ns() / 1e9;
    s->used_s = (double)used.tv_sec + (double)used.tv_nsec / 1e9;
    s->machine_idle_s = machine_idle_s();
    DIR *d = opendir("/proc/self/task");
    for (const struct dirent *e; d && (e = readdir(d)) != NULL;) {
        if (e->d_name[0] == '.')
            continue;
        TC_GROW(s->threads, s->thread_count);
        s->threads[s->thread_count++] = times_of(strtol(e->d_name, NULL, 10));
    }
    if (d)
        (void)closedir(d);
    return s;
}

void cpu_sample_free(struct cpu_sample *s) {
    if (s)
        free(s->threads);
    free(s);
}

/* A thread that did not exist yet had used no time. */
static struct thread_times find_thread(const struct cpu_sample *s, long id) {
    for (size_t i = 0; i < s->thread_count; i++)
        if (s->threads[i].id == id)
            return s->threads[i];
    return (struct thread_times){0};
}

Tercet__Pb__CpuUsage *cpu_usage_between(const struct cpu_sample *before,
                                        const struct cpu_sample *after, struct tc_arena *arena) {
    if (before == NULL || before->thread_count == 0 ||
        after->time_s - before->time_s < CPU_USAGE_WINDOW_MS_MIN / 1000.0)
        return NULL;
    const double window_s = after->time_s - before->time_s;
    Tercet__Pb__CpuUsage *u = proto_arena_new(arena, &tercet__pb__cpu_usage__descriptor);
    u->used = (after->used_s - before->used_s) / window_s;
    u->limit = (double)daemon_millicpus() / 1000;
    u->machine_idle = (after->machine_idle_s - before->machine_idle_s) / window_s;
    u->threads = tc_arena_calloc(arena, after->thread_count + 1, sizeof(void *));
    for (size_t i = 0; i < after->thread_count; i++) {
        const struct thread_times now = after->threads[i], then = find_thread(before, now.id);
        if (now.running_s - then.running_s < RUNNING_MIN * window_s)
            continue;
        char text[TEXT_BYTES], *name = read_thread_file(now.id, "comm", text);
        Tercet__Pb__ThreadUsage *t = proto_arena_new(arena, &tercet__pb__thread_usage__descriptor);
        t->name = proto_arena_text(arena, tc_slice(name, strcspn(name, "\n")));
        t->running = (now.running_s - then.running_s) / window_s;
        t->waiting = (now.waiting_s - then.waiting_s) / window_s;
        u->threads[u->n_threads++] = t;
    }
    return u;
}
