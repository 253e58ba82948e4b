#include "core/json/json.h"
#include "daemon/daemon.h"
#include "daemon/rpc/daemon_rpc.h"
#include "http/client/exchange.h"
#include "metrics.h"
#include "options.h"
#include "shell_probe.h"

struct canary {
    struct daemon daemon;
    struct canary_options options;
    struct canary_metrics metrics;
    struct daemon_rpc rpc; /* only for `tercet status` and the reporter */
    struct availability_reporter *availability;
    struct probe probes[CANARY_ROUTERS_MAX];
    size_t probe_count; /* number of probes started */
};

static void append_probe(struct probe *p, struct tc_buf *json) {
    struct probe_state s = probe_state(p);
    uint64_t ago_ms = s.last_ok_ns ? (daemon_now_ns() - s.last_ok_ns) / 1000000U : 0;
    json_add_object(json, NULL);
    json_add_text(json, "router", p->config.router);
    json_add_u64(json, "ok", s.ok_count);
    json_add_u64(json, "failed", s.failed_count);
    json_add_u64(json, "inconsistent", s.inconsistent_count);
    json_add_u64(json, "last_ok_ms_ago", ago_ms);
    json_add_text(json, "last_error", s.last_error);
    json_close(json, "}");
}

static void append_status(void *user, struct tc_buf *ret_json) {
    struct canary *c = user;
    json_begin(ret_json);
    json_add_text(ret_json, "node", c->daemon.node);
    json_add_text(ret_json, "zone", c->daemon.common.zone);
    json_add_array(ret_json, "routers");
    for (size_t i = 0; i < c->probe_count; i++)
        append_probe(&c->probes[i], ret_json);
    json_close(ret_json, "]}");
}

static void watch_probes(void *user) {
    struct canary *c = user;
    for (size_t i = 0; i < c->probe_count; i++)
        probe_watch(&c->probes[i]);
}

static tc_err check_options(void *user, struct tc_buf *ret_problem) {
    struct canary *c = user;
    if (c->options.https || c->options.https_ca[0] == '\0')
        return TC_OK;
    tc_buf_append_str(ret_problem, "--https-ca requires --https");
    return TC_EINVAL;
}

static tc_err start_probes(struct canary *c) {
    struct probe_config config = {.options = &c->options,
                                  .metrics = &c->metrics,
                                  .availability = c->availability,
                                  .log = c->daemon.log,
                                  .node = c->daemon.node,
                                  .zone = c->daemon.common.zone};
    for (size_t i = 0; i < c->options.routers.count; i++) {
        config.router = c->options.routers.items[i];
        TC_TRY(probe_start(&c->probes[i], &config));
        c->probe_count++;
    }
    return TC_OK;
}

static void stop_probes(struct canary *c) {
    for (size_t i = c->probe_count; i-- > 0;)
        probe_stop(&c->probes[i]);
    c->probe_count = 0;
}

/* The probes need no RPC, so unusable TLS files between daemons must not stop them. */
static tc_err start_rpc(struct canary *c) {
    if (daemon_rpc_start(&c->rpc, &c->daemon) != TC_OK)
        return TC_OK;
    daemon_health_listen(&c->rpc.health, c->rpc.rpc);
    const struct availability_reporter_config reporter = {.source = "canary",
                                                          .rpc = c->rpc.rpc,
                                                          .log = c->daemon.log,
                                                          .scrubbers = &c->options.scrubber,
                                                          .interval_ms =
                                                              c->options.availability_interval_ms};
    return availability_reporter_start(&reporter, &c->availability);
}

static tc_err run_canary(struct canary *c) {
    http_client_init();
    tc_err err = start_rpc(c);
    if (err == TC_OK)
        err = start_probes(c);
    if (err != TC_OK)
        DAEMON_ERROR(c->daemon.log, "cannot start the probes: err=%s", tc_err_name(err));
    if (err == TC_OK)
        err = daemon_serve(&c->daemon);
    if (err == TC_OK)
        daemon_wait(&c->daemon);
    daemon_drain(&c->daemon);
    return err;
}

int main(int argc, char **argv) {
    static struct canary c;
    struct daemon_spec spec = {
        .name = "canary",
        .summary =
            "Probes every router as a client would, and reports availability and consistency.",
        .example = "--zone a --routers 10.0.0.1:8000,10.0.0.2:8000",
        .options = canary_options_table(),
        .options_values = &c.options,
        .metrics = canary_metrics_table(),
        .metrics_values = &c.metrics,
        .shared_metrics = daemon_rpc_metrics_table(),
        .shared_metrics_values = &c.rpc.metrics,
        .check = check_options,
        .status = append_status,
        .on_metrics_read = watch_probes,
        .user = &c,
    };
    int code = 0;
    if (!daemon_setup(&c.daemon, &spec, argc, argv, &code))
        return code;
    tc_err err = run_canary(&c);
    /* The admin thread reads the probes, so it must stop first. */
    daemon_admin_stop(c.daemon.admin);
    c.daemon.admin = NULL;
    stop_probes(&c);
    availability_reporter_stop(c.availability);
    daemon_rpc_stop(&c.rpc);
    http_client_deinit();
    code = daemon_teardown(&c.daemon);
    return err == TC_OK ? code : 1;
}
