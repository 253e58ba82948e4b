#include "daemon/allocator/allocator.h"
#include "daemon/archive/archive.h"
#include "daemon/daemon.h"
#include "daemon/root_key/root_key.h"
#include "http/client/exchange.h"
#include "shell.h"

struct streams {
    struct daemon daemon;
    struct daemon_root_key root_key;
    struct daemon_archive archive;
    struct daemon_rpc rpc;
    struct shell shell;
};

static bool check_ready(void *user, struct tc_buf *ret_why) {
    struct streams *s = user;
    return daemon_archive_ready(&s->archive, ret_why) && shell_ready(&s->shell, ret_why);
}

static void write_status(void *user, struct tc_buf *ret_json) {
    shell_status(&((struct streams *)user)->shell, ret_json);
}

static tc_err check_options(void *user, struct tc_buf *ret_problem) {
    const struct streams_options *o = &((struct streams *)user)->shell.options;
    if (o->storage.count == 0)
        tc_buf_append_str(ret_problem, "--storage: at least one storage node is required");
    else if (o->archive[0] == 0)
        tc_buf_append_str(ret_problem,
                          "--archive must be dir:PATH or s3://BUCKET/PREFIX?endpoint=URL");
    return ret_problem->len ? TC_EINVAL : TC_OK;
}

static tc_err start_streams(struct streams *s) {
    struct daemon *d = &s->daemon;
    struct rpc_server *server = NULL;
    struct rpc_method methods[1 + SHELL_METHODS] = {daemon_health_method(&s->rpc.health)};
    const struct rpc_server_config config = {.listen = d->common.rpc_listen.items[0],
                                             .methods = methods,
                                             .method_count = 1 + SHELL_METHODS,
                                             .calls_max = SHELL_CALLS_MAX};
    shell_methods(&s->shell, methods + 1);
    TC_TRY(daemon_rpc_start(&s->rpc, d));
    TC_TRY(shell_start(&s->shell, s->rpc.rpc));
    TC_TRY(daemon_archive_watch(&s->archive, d->log, DAEMON_ARCHIVE_READS_RING));
    tc_err err = rpc_server_start(s->rpc.rpc, &config, &server);
    if (err != TC_OK)
        DAEMON_ERROR(d->log, "cannot listen: address=%s err=%s", config.listen, tc_err_name(err));
    return err;
}

static int run_streams(struct streams *s) {
    struct daemon *d = &s->daemon;
    http_client_init();
    daemon_archive_init(&s->archive, s->shell.options.archive, s->root_key.root);
    shell_init(&s->shell, d, &s->archive);
    tc_err err = start_streams(s);
    if (err == TC_OK && (err = daemon_serve(d)) == TC_OK)
        daemon_wait(d);
    daemon_drain(d);
    shell_stop(&s->shell);
    daemon_rpc_stop(&s->rpc);
    daemon_serve_end(d);
    shell_deinit(&s->shell);
    daemon_archive_deinit(&s->archive);
    http_client_deinit();
    return err == TC_OK ? 0 : 1;
}

int main(int argc, char **argv) {
    static struct streams s;
    const struct daemon_spec spec = {
        .name = "streams",
        .summary = "Serves the DynamoDB Streams API from the replicas' logs and the archive.",
        .example = "--rpc-listen 10.0.0.5:7800 --storage 10.0.0.5:7000,10.0.1.5:7000 "
                   "--archive dir:/archive",
        .options = streams_options_table(),
        .options_values = &s.shell.options,
        .metrics = streams_metrics_table(),
        .metrics_values = &s.shell.metrics,
        .shared_metrics = daemon_rpc_metrics_table(),
        .shared_metrics_values = &s.rpc.metrics,
        .extension = daemon_root_key_extension(&s.root_key),
        .check = check_options,
        .ready = check_ready,
        .status = write_status,
        .user = &s,
    };
    int code = 0;
    daemon_allocator_setup();
    if (!daemon_setup(&s.daemon, &spec, argc, argv, &code))
        return code;
    code = run_streams(&s);
    int left = daemon_teardown(&s.daemon);
    return code != 0 ? code : left;
}
