/* The upgrade target for the daemons of a local cluster. */
#include "cli/local/local.h"
#include "cli/local/process.h"
#include "upgrade.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct target {
    const struct layout *layout;
    size_t parts[LAYOUT_DAEMONS_MAX]; /* index of each part's daemon in the layout */
    char old_bin[LAYOUT_DAEMONS_MAX][LAYOUT_PATH_BYTES_MAX];
    bool absent[LAYOUT_DAEMONS_MAX]; /* by daemon: it is left out, or its release lacks it */
    uint32_t missing; /* consecutive checks that did not find the last upgraded daemon */
};

enum {
    POLL_MS = 100,
    MISSING_MAX = 10, /* a daemon started by a script has another name at first */
};

static const struct layout_daemon *daemon_of(const struct target *t, size_t part) {
    return &t->layout->daemons[t->parts[part]];
}

static const char *part_name(void *user, size_t part) {
    return daemon_of(user, part)->node;
}

static bool has_program(const char *bin, const struct layout_daemon *d) {
    char path[LAYOUT_PATH_BYTES_MAX + 32];
    snprintf(path, sizeof path, "%s/tercet-%s", bin, d->kind->name);
    return bin[0] != '\0' && access(path, X_OK) == 0;
}

/* Return true if the daemon is not running because an older release started the cluster. */
static bool predates(const struct layout *l, const struct layout_daemon *d) {
    char path[LAYOUT_PATH_BYTES_MAX + 64], bin[LAYOUT_PATH_BYTES_MAX];
    if (!d->is_addition || process_find(l, d) != 0)
        return false;
    /* Created at its first start. */
    snprintf(path, sizeof path, "%s/run/%s.pid", l->data, d->node);
    return access(path, F_OK) != 0 ||
           (process_bin(l, layout_find(l, "scrubber-a"), bin) == TC_OK && !has_program(bin, d));
}

static bool is_absent(const struct target *t, const struct layout_daemon *d) {
    return t->absent[d - t->layout->daemons];
}

static bool replace_part(void *user, size_t part, bool back, char ret_why[UPGRADE_REASON_BYTES]) {
    struct target *t = user;
    const struct layout_daemon *d = daemon_of(t, part);
    struct layout with = *t->layout;
    if (back)
        memcpy(with.bin, t->old_bin[part], sizeof with.bin);
    TC_IGNORE(process_signal(&with, d, SIGTERM)); /* it may have exited already */
    if (process_wait_gone(&with, d, DRAIN_TIMEOUT_MS) != TC_OK) {
        TC_IGNORE(process_signal(&with, d, SIGKILL)); /* the wait below detects a failure */
        TC_IGNORE(process_wait_gone(&with, d, DRAIN_TIMEOUT_MS));
    }
    t->absent[t->parts[part]] =
        (d->is_addition && !has_program(with.bin, d)) || local_is_left_out(&with, d);
    if (is_absent(t, d))
        return true;
    snprintf(ret_why, UPGRADE_REASON_BYTES, "%s failed to start; see %.200s/log/%s.log", d->node,
             with.data, d->node);
    return local_start(&with, d, 1) == 0;
}

static bool is_healthy(const struct layout_daemon *d, const char *metrics,
                       char ret_why[UPGRADE_REASON_BYTES]) {
    char reason[PROCESS_REASON_BYTES];
    bool ready = process_ready(d->admin_port, reason);
    bool healthy = ready && upgrade_is_fully_replicated(metrics);
    if (!healthy)
        snprintf(ret_why, UPGRADE_REASON_BYTES, "%s: %.200s", d->node,
                 ready ? "groups that it leads lack replicas" : reason);
    return healthy;
}

static enum upgrade_state check_health(void *user, size_t latest, struct upgrade_figures *figures,
                                       char ret_why[UPGRADE_REASON_BYTES]) {
    struct target *t = user;
    struct tc_buf text = {0};
    bool healthy = true;
    for (size_t i = 0; i < t->layout->count && (healthy || figures); i++) {
        const struct layout_daemon *d = &t->layout->daemons[i];
        bool responded = process_http_get(d->admin_port, "/metrics", &text);
        const char *metrics = responded ? (const char *)text.data : "";
        if (figures)
            upgrade_figures_add(&figures[i], metrics);
        healthy = healthy && (is_absent(t, d) || is_healthy(d, metrics, ret_why));
    }
    tc_buf_deinit(&text);
    bool is_running = latest == SIZE_MAX || is_absent(t, daemon_of(t, latest)) ||
                      process_find(t->layout, daemon_of(t, latest)) != 0;
    t->missing = is_running ? 0 : t->missing + 1;
    if (t->missing > MISSING_MAX) {
        snprintf(ret_why, UPGRADE_REASON_BYTES, "%s has exited", part_name(user, latest));
        return UPGRADE_LOST;
    }
    return healthy && is_running ? UPGRADE_HEALTHY : UPGRADE_NOT_YET;
}

static bool find_old_program(struct target *t, size_t part, const char *back) {
    const struct layout_daemon *d = daemon_of(t, part);
    if (is_absent(t, d))
        return true; /* a rollback only stops it */
    if (back)
        snprintf(t->old_bin[part], sizeof t->old_bin[part], "%s", back);
    else if (process_bin(t->layout, d, t->old_bin[part]) != TC_OK) {
        fprintf(
            stderr,
            "tercet upgrade: %s is not running or its program was deleted, so a rollback would be "
            "impossible. Start the daemon with `tercet local up`, or give the directory of the old "
            "programs with --back DIR\n",
            d->node);
        return false;
    }
    return true;
}

int upgrade_local(const struct layout *l, const struct upgrade_local_options *o) {
    struct target *t = calloc(1, sizeof *t);
    struct upgrade_target target = {.user = t,
                                    .figures_count = l->count,
                                    .poll_ms = POLL_MS,
                                    .name = part_name,
                                    .replace = replace_part,
                                    .check = check_health};
    int code = 1;
    bool fine = true;
    t->layout = l;
    for (size_t i = 0; i < l->count; i++)
        t->absent[i] = predates(l, &l->daemons[i]) || local_is_left_out(l, &l->daemons[i]);
    for (unsigned rank = 0; rank < DAEMON_KIND_COUNT; rank++)
        for (size_t i = 0; i < l->count && fine; i++) {
            const struct layout_daemon *d = &l->daemons[i];
            if (d->kind->upgrade_rank != rank || !(upgrade_is_selected(o->only, d->node) ||
                                                   upgrade_is_selected(o->only, d->kind->name)))
                continue;
            t->parts[target.count] = i;
            fine = find_old_program(t, target.count++, o->back);
        }
    if (fine && target.count == 0)
        fprintf(stderr, "tercet upgrade: no daemon is called '%s': `tercet local ps` lists them\n",
                o->only);
    else if (fine)
        code = upgrade_run(&target, o->watch_s);
    free(t);
    return code;
}
