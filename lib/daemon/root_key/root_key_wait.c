/* Waiting for the key service while a daemon starts. The daemon's own callbacks cannot run yet, so
 * a temporary admin endpoint answers in their place. */
#include "base/backoff.h"
#include "daemon/root_key/root_key.h"

#include <signal.h>
#include <stdio.h>

enum {
    PAUSE_MS_MIN = 250,
    PAUSE_MS_MAX = 4000,
};

struct waiting {
    struct daemon_admin *admin;
    struct daemon_metrics *metrics;
    pthread_mutex_t lock; /* guards `reason` */
    char reason[DAEMON_LOG_LINE_BYTES_MAX];
};

static bool report_not_ready(void *user, struct tc_buf *ret_why) {
    struct waiting *w = user;
    pthread_mutex_lock(&w->lock);
    tc_buf_printf(ret_why, "waiting for the root key: %s", w->reason);
    pthread_mutex_unlock(&w->lock);
    return false;
}

static void start_endpoint(struct waiting *w, const struct daemon_root_key *k) {
    const struct daemon *d = k->daemon;
    struct daemon_root_key_metrics values;
    w->metrics = daemon_metrics_new();
    daemon_metrics_add(w->metrics, daemon_root_key_metrics_table(), &values);
    if (k->root)
        daemon_metric_set_in(values.failing, k->root->keys[0]->name, "primary", 1);
    struct daemon_admin_config config = {.listen = d->common.admin_listen.items[0],
                                         .node = d->node,
                                         .zone = d->common.zone,
                                         .metrics = w->metrics,
                                         .log = d->log,
                                         .ready = report_not_ready,
                                         .user = w};
    TC_IGNORE(daemon_admin_start(&config, &w->admin)); /* daemon_serve reports a bad address */
}

static void report_waiting(struct waiting *w, const struct daemon_root_key *k,
                           struct tc_slice why) {
    pthread_mutex_lock(&w->lock);
    snprintf(w->reason, sizeof w->reason, "%.*s", TC_SLICE_ARGS(why));
    pthread_mutex_unlock(&w->lock);
    if (w->metrics == NULL)
        start_endpoint(w, k);
    DAEMON_WARN(k->daemon->log, "waiting for the root key: why=\"%.*s\"", TC_SLICE_ARGS(why));
    daemon_notify("STATUS=waiting for the root key\nEXTEND_TIMEOUT_USEC=120000000");
}

/* Returns false if a signal asks the daemon to stop. daemon_setup has blocked these signals. */
static bool pause_for(struct daemon *d, uint64_t ms) {
    struct timespec timeout = {.tv_sec = (time_t)(ms / 1000),
                               .tv_nsec = (long)(ms % 1000) * 1000000};
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGINT);
    d->stop_signaled = sigtimedwait(&set, NULL, &timeout) > 0;
    return !d->stop_signaled;
}

tc_err daemon_root_key_wait(struct daemon_root_key *k,
                            tc_err (*attempt)(void *user, struct tc_buf *ret_why), void *user) {
    struct waiting w = {.lock = PTHREAD_MUTEX_INITIALIZER};
    struct tc_buf why = {0};
    uint64_t pauses = 0;
    tc_err err;
    while ((err = attempt(user, &why)) == TC_EUNAVAILABLE) {
        report_waiting(&w, k, tc_buf_slice(&why));
        tc_buf_clear(&why);
        if (!pause_for(k->daemon, tc_backoff(PAUSE_MS_MIN, pauses++, PAUSE_MS_MAX)))
            break;
    }
    if (err != TC_OK && err != TC_EUNAVAILABLE)
        DAEMON_ERROR(k->daemon->log, "cannot load the encryption keys: err=%s why=\"%.*s\"",
                     tc_err_name(err), TC_SLICE_ARGS(tc_buf_slice(&why)));
    if (w.metrics) {
        daemon_admin_stop(w.admin);
        daemon_metrics_free(w.metrics);
        daemon_notify("STATUS=");
    }
    tc_buf_deinit(&why);
    return err;
}
