#include "daemon/periodic.h"

#include "base/alloc.h"

struct daemon_periodic {
    struct daemon_periodic_config config;
    pthread_t thread;
};

static void *run_task(void *config) {
    const struct daemon_periodic_config *c = config;
    if (c->name)
        pthread_setname_np(pthread_self(), c->name);
    uint64_t pause_ms = c->first_pause_ms ? c->first_pause_ms : c->run(c->user);
    while (c->is_aligned ? stop_token_sleep_period(c->stop_token, pause_ms)
                         : stop_token_sleep(c->stop_token, pause_ms))
        pause_ms = c->run(c->user);
    return NULL;
}

tc_err daemon_periodic_start(const struct daemon_periodic_config *config,
                             struct daemon_periodic **ret_task) {
    struct daemon_periodic *t = tc_malloc(sizeof *t);
    t->config = *config;
    t->config.stop_token =
        config->stop_token ? stop_token_ref(config->stop_token) : stop_token_new();
    if (pthread_create(&t->thread, NULL, run_task, &t->config) != 0) {
        stop_token_unref(t->config.stop_token);
        free(t);
        return TC_EUNAVAILABLE;
    }
    *ret_task = t;
    return TC_OK;
}

void daemon_periodic_stop(struct daemon_periodic *t) {
    if (t == NULL)
        return;
    stop_token_stop(t->config.stop_token);
    pthread_join(t->thread, NULL);
    stop_token_unref(t->config.stop_token);
    free(t);
}
