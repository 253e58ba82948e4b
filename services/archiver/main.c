#include "archiver/options.h"
#include "archiver/shell_offers.h"
#include "daemon/archive/archive.h"
#include "daemon/daemon.h"
#include "daemon/process/directory_lock.h"
#include "daemon/process/heap.h"
#include "daemon/root_key/root_key.h"
#include "daemon/rpc/daemon_rpc.h"

struct archiver {
    struct daemon daemon;
    struct daemon_root_key root_key;
    struct daemon_archive archive;
    struct archiver_options options;
    struct archiver_metrics metrics;
    struct objstore *store;
    tc_err startup_err; /* result of the access check at startup */
    struct offers offers;
    struct daemon_rpc rpc;
    struct rpc_server *server;
};

static void write_status(void *user, struct tc_buf *ret_json) {
    struct archiver *a = user;
    offers_status(&a->offers, ret_json);
}

static bool is_ready(void *user, struct tc_buf *ret_why) {
    struct archiver *a = user;
    return daemon_archive_ready(&a->archive, ret_why) && offers_ready(&a->offers, ret_why);
}

static void update_metrics(void *user) {
    struct archiver *a = user;
    daemon_metric_set(a->metrics.encryption_incomplete,
                      objstore_keys_is_migrating(a->archive.keys));
}

static tc_err check_options(void *user, struct tc_buf *ret_problem) {
    struct archiver *a = user;
    if (a->options.archive[0])
        return TC_OK;
    tc_buf_append_str(ret_problem, "--archive must be dir:PATH or s3://BUCKET/PREFIX?endpoint=URL");
    return TC_EINVAL;
}

static void ignore_key(void *user, const char *key, uint64_t size_bytes) {
    (void)user, (void)key, (void)size_bytes;
}

static tc_err report_bad_url(struct archiver *a, tc_err err) {
    const char *help =
        err == TC_EINVAL
            ? "set --archive to dir:PATH, or to s3://BUCKET?endpoint=URL with credentials in "
              "TERCET_S3_KEY_ID and TERCET_S3_SECRET, AWS_ACCESS_KEY_ID "
              "and AWS_SECRET_ACCESS_KEY, a credentials file, a web identity or a container agent"
            : "check that the archive directory can be created, or that the credentials file is "
              "readable and has the profile";
    DAEMON_ERROR(a->daemon.log, "cannot use the archive: url=%s err=%s help=\"%s\"",
                 a->options.archive, tc_err_name(err), help);
    return err;
}

/* Access the store once, so that wrong credentials are reported at startup and not at the first
 * upload. A failure is not fatal: an operator can renew credentials or create the bucket while the
 * archiver runs, and storage nodes retry their uploads. */
static tc_err open_store(struct archiver *a) {
    if (a->options.lock_archive && strncmp(a->options.archive, "dir:", 4) == 0)
        TC_TRY(daemon_directory_lock(a->daemon.log, a->options.archive + 4));
    daemon_archive_init(&a->archive, a->options.archive, a->root_key.root);
    bool more = false;
    tc_err err = daemon_archive_open(&a->archive, &a->store);
    if (err != TC_OK)
        return report_bad_url(a, err);
    a->startup_err = err = objstore_list(a->store, "groups/", NULL, ignore_key, NULL, &more);
    if (err != TC_OK)
        DAEMON_ERROR(a->daemon.log, "the archive cannot be used yet: url=%s why=\"%s\"",
                     a->options.archive, objstore_error_text(a->store, err));
    return daemon_archive_watch(&a->archive, a->daemon.log, DAEMON_ARCHIVE_REPAIRS_RING);
}

static tc_err start_serving(struct archiver *a) {
    struct daemon *d = &a->daemon;
    struct offers_config offers = {.store = a->store,
                                   .compress = a->options.compress,
                                   .begin_anew = a->options.reset_lost_archive,
                                   .startup_err = a->startup_err,
                                   .queue_max_bytes = a->options.queue_bytes,
                                   .bundle_wait_ms = a->options.bundle_wait_ms,
                                   .bundle_hold_bytes = a->options.bundle_hold_bytes,
                                   .trim_delay_ms = a->options.trim_delay_ms,
                                   .log = d->log,
                                   .metrics = &a->metrics};
    const struct rpc_method health = daemon_health_method(&a->rpc.health);
    struct rpc_server_config listen = {.listen = d->common.rpc_listen.items[0],
                                       .on_frames = offers_frames,
                                       .user = &a->offers,
                                       .methods = &health,
                                       .method_count = 1};
    tc_err err = offers_start(&a->offers, &offers);
    if (err == TC_OK)
        err = daemon_rpc_start(&a->rpc, d);
    if (err == TC_OK)
        err = rpc_server_start(a->rpc.rpc, &listen, &a->server);
    if (err != TC_OK)
        DAEMON_ERROR(d->log, "cannot listen: address=%s err=%s", listen.listen, tc_err_name(err));
    return err;
}

static tc_err run_archiver(struct archiver *a) {
    TC_TRY(open_store(a));
    TC_TRY(start_serving(a));
    DAEMON_INFO(a->daemon.log, "serving: port=%u archive=%s", rpc_server_port(a->server),
                a->options.archive);
    TC_TRY(daemon_serve(&a->daemon));
    daemon_wait(&a->daemon);
    daemon_drain(&a->daemon);
    return TC_OK;
}

/* Stop the admin endpoint before the state that its callbacks read, and the RPC server before the
 * worker to which its last callbacks post. */
static int teardown(struct archiver *a) {
    daemon_admin_stop(a->daemon.admin);
    a->daemon.admin = NULL;
    rpc_server_stop(a->server);
    offers_stop(&a->offers);
    daemon_rpc_stop(&a->rpc);
    objstore_free(a->store);
    daemon_archive_deinit(&a->archive);
    return daemon_teardown(&a->daemon);
}

int main(int argc, char **argv) {
    static struct archiver a;
    struct daemon_spec spec = {
        .name = "archiver",
        .summary = "Archives every table's log to an object store and verifies the replicas' logs "
                   "against it.",
        .example = "--rpc-listen 10.0.0.6:7300 --archive dir:/srv/tercet-archive",
        .options = archiver_options_table(),
        .options_values = &a.options,
        .metrics = archiver_metrics_table(),
        .metrics_values = &a.metrics,
        .shared_metrics = daemon_rpc_metrics_table(),
        .shared_metrics_values = &a.rpc.metrics,
        .extension = daemon_root_key_extension(&a.root_key),
        .check = check_options,
        .ready = is_ready,
        .status = write_status,
        .on_metrics_read = update_metrics,
        .user = &a,
    };
    int code = 0;
    daemon_heap_reuse_large_buffers();
    if (!daemon_setup(&a.daemon, &spec, argc, argv, &code))
        return code;
    tc_err err = run_archiver(&a);
    code = teardown(&a);
    return err == TC_OK ? code : 1;
}
