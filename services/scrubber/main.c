#include "daemon/allocator/allocator.h"
#include "daemon/archive/archive.h"
#include "daemon/daemon.h"
#include "daemon/process/directory_lock.h"
#include "daemon/root_key/root_key.h"
#include "daemon/rpc/daemon_rpc.h"
#include "proto/methods.h"
#include "scrubber/shell_archive.h"
#include "scrubber/shell_availability.h"
#include "scrubber/shell_jobs.h"
#include "scrubber/shell_recorder.h"
#include "scrubber/shell_run.h"
#include "scrubber/shell_share.h"
#include "telemetry/availability/tally/tally.h"

struct scrubber {
    struct daemon daemon;
    struct daemon_root_key root_key;
    struct daemon_archive archive;
    struct scrubber_options options;
    struct scrubber_metrics metrics;
    struct daemon_rpc rpc;
    struct rpc_server *server;
    struct board *board;
    struct run *run;
    struct fallback fallback;
    struct recorder *recorder;
    struct share *share;
    struct availability availability;
};

static void write_status(void *user, struct tc_buf *ret_json) {
    struct scrubber *s = user;
    board_json(s->board, ret_json);
}

static bool check_ready(void *user, struct tc_buf *ret_why) {
    struct scrubber *s = user;
    if (!daemon_archive_ready(&s->archive, ret_why) || !owner_ready(&s->metrics, ret_why))
        return false;
    bool failing = daemon_metric_value(s->metrics.scratch_failing) != 0;
    if (failing)
        tc_buf_printf(ret_why,
                      "cannot use a scratch file in %s: free some space or repair the disk",
                      s->daemon.common.data);
    return !failing;
}

static void update_metrics(void *user) {
    const struct scrubber *s = user;
    recorder_update_age(s->recorder);
}

static tc_err check_options(void *user, struct tc_buf *ret_problem) {
    struct scrubber *s = user;
    if (s->daemon.common.data[0] == 0)
        tc_buf_append_str(ret_problem, "--data: a directory for scratch files is required");
    else if (s->options.storage.count == 0)
        tc_buf_append_str(ret_problem, "--storage: at least one storage node is required");
    else
        (void)fallback_check(&s->options, ret_problem);
    return ret_problem->len ? TC_EINVAL : TC_OK;
}

static tc_err start_scrubber(struct scrubber *s) {
    struct daemon *d = &s->daemon;
    TC_TRY(daemon_directory_lock(d->log, d->common.data));
    TC_TRY(daemon_rpc_start(&s->rpc, d));
    daemon_archive_init(&s->archive, s->options.archive, s->root_key.root);
    TC_TRY(daemon_archive_watch(&s->archive, d->log, DAEMON_ARCHIVE_REPAIRS_RING));
    struct run_config run = {.rpc = s->rpc.rpc,
                             .archive = &s->archive,
                             .log = d->log,
                             .board = s->board,
                             .options = &s->options,
                             .metrics = &s->metrics,
                             .dir = d->common.data,
                             .node = d->node};
    TC_TRY(recorder_start(&run, &s->recorder));
    TC_TRY(share_start(&run, s->recorder, &s->share));
    run.share = s->share;
    TC_TRY(run_start(&run, &s->run));
    TC_TRY(fallback_start(&s->fallback, &run));
    TC_TRY(availability_start(&s->availability, &run, s->recorder));
    const struct rpc_method methods[] = {
        {RPC_SCRUBBER_RUN, run_method_run, s->run},
        {RPC_SCRUBBER_LAST, run_method_last, s->run},
        {RPC_SCRUBBER_PROGRESS, run_method_progress, s->run},
        {RPC_SCRUBBER_REPORT_AVAILABILITY, availability_method_report, &s->availability},
        {RPC_SCRUBBER_AVAILABILITY, availability_method_read, &s->availability},
        daemon_health_method(&s->rpc.health),
    };
    const struct rpc_server_config listen = {
        .listen = d->common.rpc_listen.items[0],
        .methods = methods,
        .method_count = sizeof methods / sizeof methods[0],
    };
    return rpc_server_start(s->rpc.rpc, &listen, &s->server);
}

static int run_scrubber(struct scrubber *s) {
    struct daemon *d = &s->daemon;
    s->board = board_new(&s->metrics);
    tc_err err = start_scrubber(s);
    if (err != TC_OK)
        DAEMON_ERROR(d->log, "cannot start: address=%s data=\"%s\" archive=\"%s\" err=%s",
                     d->common.rpc_listen.items[0], d->common.data, s->options.archive,
                     tc_err_name(err));
    if (err == TC_OK && (err = daemon_serve(d)) == TC_OK)
        daemon_wait(d);
    daemon_drain(d);
    rpc_server_stop(s->server); /* no RPC method runs after this */
    run_halt(s->run); /* signal all threads first: each may be waiting for an unreachable node */
    jobs_halt(s->fallback.runner);
    share_halt(s->share);
    recorder_halt(s->recorder);
    run_stop(s->run);
    jobs_stop(s->fallback.runner);
    availability_stop(&s->availability);
    share_stop(s->share);
    recorder_stop(s->recorder);
    daemon_rpc_stop(&s->rpc);
    daemon_serve_end(d);
    daemon_archive_deinit(&s->archive);
    return err == TC_OK ? 0 : 1;
}

int main(int argc, char **argv) {
    static struct scrubber s;
    const struct daemon_spec spec = {
        .name = "scrubber",
        .summary = "Compares the copies of every group with each other and with the archive.",
        .example = "--storage 10.0.0.5:7000,10.0.1.5:7000 --archive dir:/archive "
                   "--data /var/lib/tercet",
        .options = scrubber_options_table(),
        .options_values = &s.options,
        .metrics = scrubber_metrics_table(),
        .metrics_values = &s.metrics,
        .shared_metrics = daemon_rpc_metrics_table(),
        .shared_metrics_values = &s.rpc.metrics,
        .extension = daemon_root_key_extension(&s.root_key),
        .check = check_options,
        .keeps_files = true,
        .ready = check_ready,
        .status = write_status,
        .on_metrics_read = update_metrics,
        .user = &s,
    };
    int code = 0;
    daemon_allocator_setup();
    if (!daemon_setup(&s.daemon, &spec, argc, argv, &code))
        return code;
    code = run_scrubber(&s);
    int left = daemon_teardown(&s.daemon);
    jobs_free(s.fallback.runner);
    recorder_free(s.recorder);
    board_free(s.board);
    return code != 0 ? code : left;
}
