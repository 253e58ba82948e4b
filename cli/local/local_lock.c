#include "local_lock.h"

#include "env/posix/posix.h"
#include "process.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    WAIT_MS = 120000, /* a start that waits for its daemons takes half a minute at most */
    LOOK_AGAIN_MS = 50,
};

bool hold_cluster(const struct layout *l) {
    uint64_t until_ms = process_now_ms() + WAIT_MS;
    long pid = 0;
    bool told = false;
    tc_err err;
    while ((err = posix_lock(l->data, &pid)) == TC_EBUSY && process_now_ms() < until_ms) {
        if (!told)
            fprintf(stderr, "tercet local: waiting for process %ld, which works on %s\n", pid,
                    l->data);
        told = true;
        process_sleep_ms(LOOK_AGAIN_MS);
    }
    if (err == TC_OK || err == TC_EUNSUPPORTED)
        return true;
    fprintf(stderr, "tercet local: cannot use %s: %s\n", l->data,
            err == TC_EBUSY ? "another process still works on it" : tc_err_text(err));
    return false;
}

size_t hold_running(const struct layout *l) {
    size_t running = 0;
    for (size_t i = 0; i < l->count; i++)
        running += process_find(l, &l->daemons[i]) != 0;
    return running;
}

bool hold_differs(const struct layout *now, const struct layout *wanted) {
    if (now->port == wanted->port && strcmp(now->archive, wanted->archive) == 0 &&
        strcmp(now->listen, wanted->listen) == 0)
        return false;
    fprintf(stderr,
            "tercet local: this cluster runs already, and nothing was changed: %zu of %zu daemons, "
            "http://%s:%u and port %u, archive %s, data in %s\n"
            "To start it otherwise, stop it first: %s/tercet local down%s\n",
            hold_running(now), now->count, layout_router_host(now), now->port, now->port + 1,
            now->archive, now->data, now->bin, hold_data_option(now));
    return true;
}

const char *hold_data_option(const struct layout *l) {
    static char option[LAYOUT_PATH_BYTES_MAX + 16];
    char usual[LAYOUT_PATH_BYTES_MAX], real[PATH_MAX];
    layout_default_directory(usual);
    bool same = realpath(usual, real) != NULL && strcmp(real, l->data) == 0;
    if (same)
        return "";
    snprintf(option, sizeof option, " --data '%s'", l->data);
    return option;
}
