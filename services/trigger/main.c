#include "daemon/daemon.h"
#include "daemon/rpc/daemon_rpc.h"
#include "http/client/exchange.h"
#include "shell_api.h"
#include "shell_planner.h"

struct trigger_daemon {
    struct daemon daemon;
    struct daemon_rpc rpc;
    struct context context;
    struct planner *planner;
};

static void write_status(void *user, struct tc_buf *ret_json) {
    struct trigger_daemon *t = user;
    planner_status(t->planner, ret_json);
}

static tc_err check_options(void *user, struct tc_buf *ret_problem) {
    const struct trigger_daemon *t = user;
    const struct trigger_options *o = &t->context.options;
    if (o->storage.count == 0)
        tc_buf_append_str(ret_problem, "--storage: at least one storage node is required");
    else if (o->https_ca[0] && !o->https)
        tc_buf_append_str(ret_problem, "--https-ca requires --https");
    return ret_problem->len ? TC_EINVAL : TC_OK;
}

static tc_err start_trigger_daemon(struct trigger_daemon *t) {
    struct context *c = &t->context;
    c->log = t->daemon.log;
    c->owner = context_random();
    c->router = c->owner % c->options.routers.count;
    pthread_mutex_init(&c->key_lock, NULL);
    TC_TRY(api_load_key(c));
    TC_TRY(daemon_rpc_start(&t->rpc, &t->daemon));
    daemon_health_listen(&t->rpc.health, t->rpc.rpc);
    tc_err err = planner_start(c, t->rpc.rpc, &t->planner);
    if (err != TC_OK)
        DAEMON_ERROR(c->log, "cannot start the planner: err=%s", tc_err_name(err));
    return err;
}

int main(int argc, char **argv) {
    static struct trigger_daemon t;
    const struct daemon_spec spec = {
        .name = "trigger",
        .summary = "Delivers the changes of tables to webhooks, Kafka and Kinesis.",
        .example = "--storage 10.0.0.5:7000,10.0.1.5:7000 --routers 10.0.0.1:8000,10.0.1.1:8000",
        .options = trigger_options_table(),
        .options_values = &t.context.options,
        .metrics = trigger_metrics_table(),
        .metrics_values = &t.context.metrics,
        .shared_metrics = daemon_rpc_metrics_table(),
        .shared_metrics_values = &t.rpc.metrics,
        .extension = daemon_root_key_extension(&t.context.root_key),
        .check = check_options,
        .status = write_status,
        .user = &t,
    };
    int code = 0;
    if (!daemon_setup(&t.daemon, &spec, argc, argv, &code))
        return code;
    http_client_init();
    tc_err err = start_trigger_daemon(&t);
    if (err == TC_OK && (err = daemon_serve(&t.daemon)) == TC_OK)
        daemon_wait(&t.daemon);
    daemon_drain(&t.daemon);
    daemon_serve_end(&t.daemon);
    planner_stop(t.planner);
    daemon_rpc_stop(&t.rpc);
    http_client_deinit();
    code = daemon_teardown(&t.daemon);
    return err == TC_OK ? code : 1;
}
