/* `tercet local up --foreground`: the process stays, as the first one of a container must, and the
 * daemons are its children. */
#include "local.h"
#include "process.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    LOOK_S = 10,        /* signals tell sooner */
    RESTART_MS = 10000, /* who ended sooner than that after its start waits */
};

static void signals(sigset_t *set) {
    sigemptyset(set);
    sigaddset(set, SIGTERM);
    sigaddset(set, SIGINT);
    sigaddset(set, SIGCHLD);
}

void local_foreground_begin(void) {
    sigset_t set;
    signals(&set);
    (void)sigprocmask(SIG_BLOCK, &set, NULL);
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1); /* daemons come to us when their starter has ended */
}

bool local_foreground_ends(void) {
    sigset_t set;
    return sigpending(&set) == 0 &&
           (sigismember(&set, SIGTERM) == 1 || sigismember(&set, SIGINT) == 1);
}

static void pid_path(const struct layout *l, char path[LAYOUT_PATH_BYTES_MAX + 32]) {
    snprintf(path, LAYOUT_PATH_BYTES_MAX + 32, "%s/run/foreground.pid", l->data);
}

/* A number that was left by a container may be anybody's: ours has the lock, too. */
long local_foreground_pid(const struct layout *l) {
    char path[LAYOUT_PATH_BYTES_MAX + 32], text[32] = "";
    pid_path(l, path);
    FILE *f = fopen(path, "r");
    if (f == NULL)
        return 0;
    char *line = fgets(text, sizeof text, f);
    fclose(f);
    return line ? strtol(text, NULL, 10) : 0;
}

static void note_pid(const struct layout *l) {
    char path[LAYOUT_PATH_BYTES_MAX + 32];
    pid_path(l, path);
    FILE *f = fopen(path, "w");
    if (f) {
        fprintf(f, "%ld\n", (long)getpid());
        fclose(f);
    }
}

/* Every child that has ended; a container has nobody else to do it. */
static void reap(void) {
    while (waitpid(-1, NULL, WNOHANG) > 0)
        continue;
}

/* False: one of them waits for its turn. */
static bool restart(const struct layout *l, uint64_t started_ms[LAYOUT_DAEMONS_MAX]) {
    uint64_t now_ms = process_now_ms();
    bool all = true;
    for (size_t i = 0; i < l->count; i++) {
        const struct layout_daemon *d = &l->daemons[i];
        if (process_find(l, d) != 0)
            continue;
        all = all && now_ms >= started_ms[i] + RESTART_MS;
        if (now_ms < started_ms[i] + RESTART_MS)
            continue;
        started_ms[i] = now_ms;
        fprintf(stderr, "tercet local: %s has ended and is started again; its log: %s/log/%s.log\n",
                d->node, l->data, d->node);
        if (local_start(l, d, 1) != 0)
            fprintf(stderr, "tercet local: %s cannot be started\n", d->node);
    }
    return all;
}

int local_foreground_run(const struct layout *l) {
    uint64_t started_ms[LAYOUT_DAEMONS_MAX] = {0};
    sigset_t set;
    signals(&set);
    note_pid(l);
    (void)fflush(stdout); /* whoever reads a container's log waits for it */
    for (int sig = 0; sig != SIGTERM && sig != SIGINT;) {
        reap();
        const struct timespec wait = {.tv_sec = restart(l, started_ms) ? LOOK_S : 1};
        sig = sigtimedwait(&set, NULL, &wait);
    }
    printf("Stopping: leaders hand over first; the data stays in %s\n", l->data);
    (void)fflush(stdout);
    int code = local_stop_all(l);
    reap();
    char path[LAYOUT_PATH_BYTES_MAX + 32];
    pid_path(l, path);
    (void)unlink(path);
    return code;
}
