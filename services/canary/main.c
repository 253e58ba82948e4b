#include "core/json/json.h"
#include "daemon/daemon.h"
#include "daemon/listen.h"
#include "daemon/rpc/daemon_rpc.h"
#include "engine/system/system.h"
#include "http/client/exchange.h"
#include "http/client/url.h"
#include "metrics.h"
#include "options.h"
#include "shell_csm.h"
#include "shell_probe.h"
#include "telemetry/availability/tally/tally.h"

#include <stdio.h>
#include <time.h>

enum {
    BALANCER_BYTES_MAX = 160,
};

struct canary {
    struct daemon daemon;
    struct canary_options options;
    struct canary_metrics metrics;
    struct daemon_rpc rpc; /* only for `tercet status` and the reporter */
    struct availability_reporter *availability;
    char balancers[CANARY_BALANCERS_MAX][BALANCER_BYTES_MAX];
    size_t balancer_count;
    struct probe probes[CANARY_ROUTERS_MAX + CANARY_BALANCERS_MAX]; /* the routers' come first */
    size_t probe_count;                                             /* number of probes started */
    struct daemon_periodic *sampler;
    struct csm_listener csm;
};

static void append_probe(struct probe *p, struct tc_buf *json) {
    struct probe_state s = probe_state(p);
    uint64_t ago_ms = s.last_ok_ns ? (daemon_now_ns() - s.last_ok_ns) / 1000000U : 0;
    json_add_object(json, NULL);
    json_add_text(json, p->config.is_balancer ? "address" : "router", p->config.router);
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
    for (size_t i = 0; i < c->probe_count && i < c->options.routers.count; i++)
        append_probe(&c->probes[i], ret_json);
    json_close(ret_json, "]");
    json_add_array(ret_json, "load_balancers");
    for (size_t i = c->options.routers.count; i < c->probe_count; i++)
        append_probe(&c->probes[i], ret_json);
    json_close(ret_json, "]}");
}

static void watch_probes(void *user) {
    struct canary *c = user;
    for (size_t i = 0; i < c->probe_count; i++)
        probe_watch(&c->probes[i]);
}

/* Add [SCHEME://]HOST[:PORT][/]. Returns false if it is invalid, repeated or one too many. */
static bool add_balancer(struct canary *c, const char *text, size_t len) {
    if (c->balancer_count == CANARY_BALANCERS_MAX || len == 0 || len >= BALANCER_BYTES_MAX)
        return false;
    char *address = c->balancers[c->balancer_count];
    snprintf(address, BALANCER_BYTES_MAX, "%.*s", (int)len - (text[len - 1] == '/'), text);
    for (size_t i = 0; i < c->balancer_count; i++)
        if (strcmp(c->balancers[i], address) == 0)
            return false;
    c->balancer_count++;
    const char *server = address;
    if (strncmp(address, "http://", 7) == 0 || strncmp(address, "https://", 8) == 0)
        server = strchr(address, '/') + 2;
    char url[PROBE_TEXT_BYTES_MAX], host[BALANCER_BYTES_MAX];
    snprintf(url, sizeof url, "http://%.*s", BALANCER_BYTES_MAX, server);
    return strpbrk(server, "/?#@") == NULL && http_url_host(url, host, sizeof host);
}

static tc_err read_balancers(struct canary *c, struct tc_buf *ret_problem) {
    c->balancer_count = 0;
    for (const char *at = c->options.load_balancer; *at; at += strspn(at, ", ")) {
        const size_t len = strcspn(at, ", ");
        if (!add_balancer(c, at, len)) {
            tc_buf_printf(ret_problem,
                          "--load-balancer: cannot use '%.*s'; list up to %d different URLs "
                          "without a path, such as https://db.example.com",
                          (int)len, at, CANARY_BALANCERS_MAX);
            return TC_EINVAL;
        }
        at += len;
    }
    if (c->balancer_count > 0 || c->options.load_balancer_ca[0] == '\0')
        return TC_OK;
    tc_buf_append_str(ret_problem, "--load-balancer-ca requires --load-balancer");
    return TC_EINVAL;
}

static tc_err check_options(void *user, struct tc_buf *ret_problem) {
    struct canary *c = user;
    TC_TRY(read_balancers(c, ret_problem));
    if (c->options.csm_listen[0] &&
        daemon_listen_check(c->options.csm_listen, ret_problem) != TC_OK) {
        tc_buf_append_str(ret_problem, "; correct --csm-listen");
        return TC_EINVAL;
    }
    if (c->options.https || c->options.https_ca[0] == '\0')
        return TC_OK;
    tc_buf_append_str(ret_problem, "--https-ca requires --https");
    return TC_EINVAL;
}

/* Record whether a client can be served now: through a load balancer if there is one, and otherwise
 * through any router. Counts of requests would understate an outage in which each one times out. */
static uint64_t sample_cluster(void *user) {
    struct canary *c = user;
    bool is_served = false, is_failing = true;
    for (size_t i = c->balancer_count > 0 ? c->options.routers.count : 0; i < c->probe_count; i++) {
        const enum probe_health health = c->probes[i].health;
        is_served = is_served || health == PROBE_SERVED;
        is_failing = is_failing && health == PROBE_FAILING;
    }
    if (is_served || is_failing)
        availability_reporter_count(c->availability,
                                    TC_SLICE_LIT(SYSTEM_TABLE_PREFIX AVAILABILITY_CLUSTER),
                                    (uint64_t)time(NULL), is_failing);
    return c->options.interval_ms;
}

static tc_err start_probes(struct canary *c) {
    struct probe_config config = {.options = &c->options,
                                  .metrics = &c->metrics,
                                  .availability = c->availability,
                                  .log = c->daemon.log,
                                  .node = c->daemon.node,
                                  .zone = c->daemon.common.zone};
    const struct daemon_addrs *routers = &c->options.routers;
    for (size_t i = 0; i < routers->count + c->balancer_count; i++) {
        config.is_balancer = i >= routers->count;
        config.router = config.is_balancer ? c->balancers[i - routers->count] : routers->items[i];
        TC_TRY(probe_start(&c->probes[i], &config));
        c->probe_count++;
    }
    const struct daemon_periodic_config sampler = {
        .name = "sampler", .run = sample_cluster, .user = c, .is_aligned = true};
    return daemon_periodic_start(&sampler, &c->sampler);
}

static void stop_probes(struct canary *c) {
    daemon_periodic_stop(c->sampler);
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
    c->csm = (struct csm_listener){
        .metrics = &c->metrics, .availability = c->availability, .log = c->daemon.log};
    if (err == TC_OK && c->options.csm_listen[0])
        err = csm_listener_start(&c->csm, c->options.csm_listen);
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
    csm_listener_stop(&c.csm);
    stop_probes(&c);
    availability_reporter_stop(c.availability);
    daemon_rpc_stop(&c.rpc);
    http_client_deinit();
    code = daemon_teardown(&c.daemon);
    return err == TC_OK ? code : 1;
}
