#include "daemon/daemon.h"
#include "http/client/exchange.h"
#include "schema/members.h"
#include "shell.h"

static bool is_region_name(const char *name) {
    const size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-");
    return len > 0 && len <= SCHEMA_REGION_BYTES_MAX && name[len] == '\0';
}

static bool is_routable(const struct daemon_addrs *advertise, const struct daemon_addrs *listen) {
    const char *addr = (advertise->count ? advertise : listen)->items[0];
    return strncmp(addr, "0.0.0.0:", 8) != 0 && strncmp(addr, "[::]:", 5) != 0;
}

static const char *find_option_problem(const struct shell *s) {
    const struct replicator_options *o = &s->options;
    if (!is_region_name(o->region))
        return "--region must name this cluster's region in up to 32 lowercase letters, digits and "
               "hyphens, such as eu-west-1";
    if (o->storage.count == 0)
        return "--storage: at least one storage node is required";
    if (o->region_listen.count == 0)
        return "--region-listen is required: set it to the HOST:PORT for other regions";
    if (!o->region_cert[0] || !o->region_key[0] || !o->region_ca[0])
        return "--region-cert, --region-key and --region-ca are required, because regions always "
               "use mutual TLS; `tercet init --region` creates them";
    if (!is_routable(&o->region_advertise, &o->region_listen))
        return "--region-advertise must be set, because other regions cannot connect to a wildcard "
               "address";
    if (!is_routable(&o->rpc_advertise, &s->daemon->common.rpc_listen))
        return "--rpc-advertise must be set, because routers cannot connect to a wildcard address";
    if (strncmp(o->endpoint, "http://", 7) != 0 && strncmp(o->endpoint, "https://", 8) != 0)
        return "--endpoint must be the URL of this region's routers, such as http://10.0.0.5:8000";
    return "";
}

static tc_err check_options(void *shell, struct tc_buf *ret_problem) {
    tc_buf_append_str(ret_problem, find_option_problem(shell));
    return ret_problem->len ? TC_EINVAL : TC_OK;
}

static int run_replicator(struct shell *s, struct daemon_rpc *rpc) {
    struct daemon *d = s->daemon;
    http_client_init();
    shell_init(s);
    tc_err err = shell_start(s, rpc);
    if (err == TC_OK && (err = daemon_serve(d)) == TC_OK)
        daemon_wait(d);
    daemon_drain(d);
    shell_stop(s);
    daemon_rpc_stop(rpc);
    daemon_serve_end(d);
    shell_deinit(s);
    http_client_deinit();
    return err == TC_OK ? 0 : 1;
}

int main(int argc, char **argv) {
    static struct daemon d;
    static struct daemon_rpc rpc;
    static struct shell s;
    const struct daemon_spec spec = {
        .name = "replicator",
        .summary = "Replicates global tables between this region and others.",
        .example = "--region eu-west-1 --rpc-listen 10.0.0.5:7099 --region-listen 10.0.0.5:7400 "
                   "--region-cert region.crt --region-key region.key --region-ca ca.crt "
                   "--storage 10.0.0.5:7110 --memds 10.0.0.5:7101 --endpoint http://10.0.0.5:8000",
        .options = replicator_options_table(),
        .options_values = &s.options,
        .metrics = replicator_metrics_table(),
        .metrics_values = &s.metrics,
        .shared_metrics = daemon_rpc_metrics_table(),
        .shared_metrics_values = &rpc.metrics,
        .check = check_options,
        .ready = shell_ready,
        .status = shell_status,
        .on_metrics_read = shell_update_metrics,
        .serves_requests = true, /* at a lower priority, it would fall behind the routers */
        .user = &s,
    };
    int code = 0;
    s.daemon = &d;
    if (!daemon_setup(&d, &spec, argc, argv, &code))
        return code;
    code = run_replicator(&s, &rpc);
    int left = daemon_teardown(&d);
    return code != 0 ? code : left;
}
