/* Stopping a local cluster, and deleting one. */
#include "local.h"
#include "process.h"

#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    STAGES = 3, /* of stopping */
};

/* Who asks stops before who answers: a router finishes its requests at once while there is storage,
 * and only after ten seconds of retries when there is none. */
int local_stop_stage(const struct layout_daemon *d) {
    static const char *const early[] = {"canary", "autoadmin", "scrubber", "backup"};
    for (size_t i = 0; i < sizeof early / sizeof early[0]; i++)
        if (strcmp(d->kind, early[i]) == 0)
            return 0;
    return strcmp(d->kind, "router") == 0 ? 1 : STAGES - 1;
}

/* How many are still there at the end. */
static int stop_stage(const struct layout *l, int stage) {
    int left = 0;
    for (size_t i = l->count; i-- > 0;)
        if (local_stop_stage(&l->daemons[i]) == stage)
            TC_IGNORE(process_signal(l, &l->daemons[i], SIGTERM)); /* not running is fine */
    for (size_t i = 0; i < l->count; i++)
        if (local_stop_stage(&l->daemons[i]) == stage &&
            process_wait_gone(l, &l->daemons[i], DRAIN_TIMEOUT_MS) != TC_OK) {
            fprintf(stderr, "tercet local: %s does not stop in time and is killed\n",
                    l->daemons[i].node);
            TC_IGNORE(process_signal(l, &l->daemons[i], SIGKILL)); /* the wait below tells */
            left += process_wait_gone(l, &l->daemons[i], DRAIN_TIMEOUT_MS) != TC_OK;
        }
    return left;
}

int local_stop_all(const struct layout *l) {
    int left = 0;
    for (int stage = 0; stage < STAGES; stage++)
        left += stop_stage(l, stage);
    return left == 0 ? 0 : 1;
}

void local_remove_tree(const char *path) {
    char command[] = "/bin/rm";
    char flag[] = "-rf";
    char *argv[] = {command, flag, (char *)(uintptr_t)path, NULL};
    extern char **environ;
    pid_t pid = fork();
    if (pid == 0) {
        execve(command, argv, environ);
        _exit(127);
    }
    if (pid > 0)
        (void)waitpid(pid, NULL, 0);
}

/* Only what a cluster made is deleted: its daemons' folders, logs and archive. */
static void wipe(const struct layout *l) {
    char path[LAYOUT_PATH_BYTES_MAX + 64];
    static const char *const own[] = {"run", "log", "archive", "cluster.conf"};
    for (size_t i = 0; i < l->count; i++) {
        snprintf(path, sizeof path, "%s/%s", l->data, l->daemons[i].node);
        local_remove_tree(path);
    }
    for (size_t i = 0; i < sizeof own / sizeof own[0]; i++) {
        snprintf(path, sizeof path, "%s/%s", l->data, own[i]);
        local_remove_tree(path);
    }
}

/* The cluster before may have had more nodes than this one. */
bool local_begin_anew(const struct layout *l) {
    struct layout largest = *l;
    largest.nodes_per_zone = LAYOUT_NODES_PER_ZONE_MAX;
    if (layout_init(&largest) != TC_OK || local_stop_all(&largest) != 0)
        return false;
    wipe(&largest);
    return true;
}
