#include "daemon/rpc/health.h"

#include "daemon/metrics/process_metrics.h"
#include "proto/bytes.h"
#include "proto/health.pb-c.h"
#include "proto/methods.h"

static char *as_string(struct tc_buf *text) {
    tc_buf_append_u8(text, 0);
    return (char *)text->data;
}

static void pack_report(struct daemon *d, struct tc_buf *ret_packed) {
    Tercet__Pb__HealthReply reply = TERCET__PB__HEALTH_REPLY__INIT;
    struct tc_buf why = {0}, metrics = {0}, recent = {0}, hour_ago = {0};
    struct daemon_reload changes = {0};
    daemon_compare_options(d, &changes);
    reply.ready = daemon_report(d, &why, &metrics);
    tc_buf_append_slice(&recent, daemon_history_recent(&d->history));
    tc_buf_append_slice(&hour_ago, daemon_history_hour_ago(&d->history));
    reply.daemon = (char *)(uintptr_t)d->spec.name;
    reply.node = d->node;
    reply.zone = (char *)(uintptr_t)d->common.zone;
    reply.version = (char *)(uintptr_t)daemon_version();
    reply.why_not_ready = as_string(&why);
    reply.metrics = as_string(&metrics);
    reply.counters_recent = as_string(&recent);
    reply.counters_hour_ago = as_string(&hour_ago);
    reply.archive = (char *)(uintptr_t)daemon_options_string(&d->options, "archive");
    reply.pending_options = as_string(&changes.waiting);
    reply.config_problem = as_string(&changes.problem);
    proto_append(ret_packed, &reply.base);
    daemon_reload_deinit(&changes);
    tc_buf_deinit(&why);
    tc_buf_deinit(&metrics);
    tc_buf_deinit(&recent);
    tc_buf_deinit(&hour_ago);
}

static struct rpc_call *take_call(struct daemon_health *h) {
    pthread_mutex_lock(&h->lock);
    struct rpc_call *call = h->call_count > 0 ? h->calls[--h->call_count] : NULL;
    pthread_mutex_unlock(&h->lock);
    return call;
}

static void respond_to_calls(void *user) {
    struct daemon_health *h = user;
    struct tc_buf packed = {0};
    for (struct rpc_call *call; (call = take_call(h)) != NULL; tc_buf_clear(&packed)) {
        pack_report(h->daemon, &packed);
        rpc_call_reply(call, TC_OK, tc_buf_slice(&packed));
    }
    tc_buf_deinit(&packed);
}

static void queue_call(void *user, struct rpc_call *call, struct tc_slice request) {
    struct daemon_health *h = user;
    (void)request;
    pthread_mutex_lock(&h->lock);
    tc_err err = h->closed                                  ? TC_EUNAVAILABLE
                 : h->call_count == DAEMON_HEALTH_CALLS_MAX ? TC_EBUSY
                                                            : TC_OK;
    if (err == TC_OK) {
        h->calls[h->call_count++] = call;
        daemon_wake(h->daemon);
    }
    pthread_mutex_unlock(&h->lock);
    if (err != TC_OK)
        rpc_call_reply(call, err, TC_SLICE_EMPTY);
}

void daemon_health_init(struct daemon_health *h, struct daemon *d) {
    *h = (struct daemon_health){.daemon = d};
    pthread_mutex_init(&h->lock, NULL);
    d->on_wake = respond_to_calls;
    d->on_wake_user = h;
}

struct rpc_method daemon_health_method(struct daemon_health *h) {
    return (struct rpc_method){RPC_DAEMON_HEALTH, queue_call, h};
}

void daemon_health_listen(struct daemon_health *h, struct rpc *rpc) {
    const struct rpc_method method = daemon_health_method(h);
    daemon_health_listen_with(h, rpc, &method, 1);
}

void daemon_health_listen_with(struct daemon_health *h, struct rpc *rpc,
                               const struct rpc_method *methods, size_t count) {
    const struct rpc_server_config config = {
        .listen = h->daemon->common.rpc_listen.items[0], .methods = methods, .method_count = count};
    struct rpc_server *server = NULL;
    if (strcmp(strrchr(config.listen, ':'), ":0") == 0)
        return;
    tc_err err = rpc_server_start(rpc, &config, &server);
    if (err != TC_OK)
        DAEMON_ERROR(h->daemon->log,
                     "cannot listen, so `tercet status` reports this daemon as down: address=%s "
                     "err=%s help=\"correct --rpc-listen\"",
                     config.listen, tc_err_name(err));
}

void daemon_health_close(struct daemon_health *h) {
    pthread_mutex_lock(&h->lock);
    h->closed = true;
    pthread_mutex_unlock(&h->lock);
    for (struct rpc_call *call; (call = take_call(h)) != NULL;)
        rpc_call_reply(call, TC_EUNAVAILABLE, TC_SLICE_EMPTY);
}
