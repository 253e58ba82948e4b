/* Starts and stops the clients, servers and threads. */
#include "shell.h"

#include "cluster/admit/admit.h"
#include "cluster/catalog/replicator.h"
#include "cluster/route/route.h"
#include "cluster/streams/streams_client.h"
#include "proto/methods.h"

#include <stdio.h>

void shell_init(struct shell *s) {
    pthread_mutex_init(&s->lock, NULL);
    daemon_cond_init(&s->maintenance_due);
    daemon_queue_init(&s->events);
    for (size_t i = 0; i < SHELL_LANES; i++)
        daemon_pool_init(&s->lanes[i], "worker", shell_serve_queued);
    daemon_pool_init_loop(&s->loop, "loop", shell_run_loop);
    daemon_pool_init_loop(&s->maintainers, "maintainer", shell_run_maintainer);
    daemon_pool_init_loop(&s->poller, "poller", shell_run_poller);
    (void)snprintf(s->not_ready, sizeof s->not_ready, "the system tables have not been read yet");

    tercet__pb__region_record__init(&s->self);
    s->self.name = (char *)(uintptr_t)s->options.region;
    s->self_addrs[0] = s->region_addr;
    s->self.addrs = s->self_addrs;
    s->self.n_addrs = 1;
    tercet__pb__replicator_record__init(&s->lease);
    s->lease.addr = s->addr;
    s->lease.region = &s->self;

    const struct global_env env = shell_env(s);
    rootkey_url_kms_names(s->options.root_key, s->options.kms_key_names, s->kms_key_names);
    const struct global_options options = {.region = s->options.region,
                                           .node = s->daemon->node,
                                           .lease = &s->lease,
                                           .kms_key_names = s->kms_key_names,
                                           .tables_max = s->options.tables_max,
                                           .table_units_max = s->options.table_units_max,
                                           .account_units_max = s->options.account_units_max,
                                           .floor_interval_ms = s->options.floor_interval_ms,
                                           .memory_bytes = s->options.memory_bytes};
    s->service = global_service_new(&options, &env);
}

static tc_err start_region_rpc(struct shell *s) {
    const struct replicator_options *o = &s->options;
    struct daemon *d = s->daemon;
    const struct rpc_config config = {
        .self = {d->common.cluster, d->spec.name, d->node, d->common.zone},
        .tls = {.cert_path = o->region_cert, .key_path = o->region_key, .ca_path = o->region_ca},
        .connect_wait_ms = SHELL_CONNECT_MS,
        .log = daemon_log_rpc,
        .log_user = d->log};
    tc_err err = rpc_region_start(&config, o->region, &s->region_rpc);
    if (err != TC_OK)
        DAEMON_ERROR(d->log, "cannot use the region's certificate: region=%s help=\"%s\"",
                     o->region, "check --region-cert, --region-key and --region-ca");
    return err;
}

static tc_err open_clients(struct shell *s, struct rpc *rpc) {
    const struct replicator_options *o = &s->options;
    struct daemon *d = s->daemon;
    const struct route_config route = {
        .rpc = rpc, .memds = &o->memds, .log = d->log, .zone = d->common.zone};
    const struct admit_config admit = {.rpc = rpc,
                                       .gac = &o->gac,
                                       .router = d->node,
                                       .on_demand_units_max = o->on_demand_units_max,
                                       .log = d->log};
    const struct streams_client_config streams = {
        .rpc = rpc, .daemons = &o->streams, .log = d->log};
    catalog_shared_init(&s->catalog, &s->lock, rpc, o->storage.items, o->storage.count);
    tc_err err = route_new(&route, &s->route);
    if (err == TC_OK)
        err = admit_new(&admit, &s->admit);
    if (err == TC_OK && o->streams.count > 0)
        err = streams_client_new(&streams, &s->streams);
    if (err != TC_OK)
        DAEMON_ERROR(d->log, "cannot use --memds, --gac or --streams: err=%s", tc_err_name(err));
    return err;
}

static tc_err listen_on(struct shell *s, struct rpc *rpc, struct rpc_server_config config,
                        const struct daemon_addrs *advertise, char ret_addr[RPC_NAME_BYTES_MAX]) {
    const char *colon = strrchr(config.listen, ':');
    struct rpc_server *server = NULL;
    tc_err err = rpc_server_start(rpc, &config, &server);
    if (err != TC_OK)
        DAEMON_ERROR(s->daemon->log, "cannot listen: address=%s err=%s", config.listen,
                     tc_err_name(err));
    else if (advertise->count > 0)
        (void)snprintf(ret_addr, RPC_NAME_BYTES_MAX, "%s", advertise->items[0]);
    else
        (void)snprintf(ret_addr, RPC_NAME_BYTES_MAX, "%.*s:%d", (int)(colon - config.listen),
                       config.listen, rpc_server_port(server));
    return err;
}

static tc_err start_servers(struct shell *s, struct daemon_rpc *rpc) {
    const struct rpc_method inside[] = {daemon_health_method(&rpc->health),
                                        {RPC_REPLICATOR_CALL, shell_accept_call, s}};
    const struct rpc_method outside = {RPC_REGION_CALL, shell_accept_call, s};
    const struct rpc_server_config cluster = {.listen = s->daemon->common.rpc_listen.items[0],
                                              .methods = inside,
                                              .method_count = 2,
                                              .calls_max = SHELL_CALLS_MAX};
    const struct rpc_server_config region = {.listen = s->options.region_listen.items[0],
                                             .methods = &outside,
                                             .method_count = 1,
                                             .calls_max = RPC_REGION_CALLS_MAX};
    TC_TRY(listen_on(s, rpc->rpc, cluster, &s->options.rpc_advertise, s->addr));
    return listen_on(s, s->region_rpc, region, &s->options.region_advertise, s->region_addr);
}

static tc_err start_threads(struct shell *s, struct daemon_pool *pool, size_t count) {
    for (size_t i = 0; i < count; i++) {
        TC_ASSERT(s->thread_count < SHELL_THREADS);
        struct shell_thread *thread = &s->threads[s->thread_count++];
        *thread = (struct shell_thread){.shell = s};
        daemon_cond_init(&thread->resumed);
        if (daemon_pool_add_thread(pool, thread) != TC_OK) {
            DAEMON_ERROR(s->daemon->log,
                         "cannot start a thread: help=\"raise the limit of tasks\"");
            return TC_ENOMEM;
        }
    }
    return TC_OK;
}

tc_err shell_start(struct shell *s, struct daemon_rpc *rpc) {
    TC_TRY(daemon_rpc_start(rpc, s->daemon));
    TC_TRY(start_region_rpc(s));
    TC_TRY(open_clients(s, rpc->rpc));
    TC_TRY(start_threads(s, &s->loop, 1));
    for (size_t i = 0; i < SHELL_LANES; i++)
        TC_TRY(start_threads(s, &s->lanes[i], SHELL_LANE_WORKERS));
    TC_TRY(start_threads(s, &s->maintainers, SHELL_MAINTAINERS));
    TC_TRY(start_servers(s, rpc));
    return start_threads(s, &s->poller, 1);
}

void shell_stop(struct shell *s) {
    pthread_mutex_lock(&s->lock);
    s->stopping = true;
    global_service_stop(s->service);
    shell_set_peers(s, &(struct catalog_records){0});
    pthread_cond_broadcast(&s->maintenance_due);
    for (size_t i = 0; i < s->thread_count; i++)
        pthread_cond_signal(&s->threads[i].resumed);
    for (size_t i = 0; i < SHELL_LANES; i++)
        daemon_pool_halt(&s->lanes[i]);
    pthread_mutex_unlock(&s->lock);

    rpc_stop(s->region_rpc); /* cancels the calls that tasks are waiting for */
    for (size_t i = 0; i < SHELL_LANES; i++)
        daemon_pool_stop(&s->lanes[i]);
    daemon_pool_stop(&s->maintainers);
    daemon_pool_stop(&s->poller);
    pthread_mutex_lock(&s->lock);
    s->tasks_ended = true;
    shell_wake_loop(s);
    pthread_mutex_unlock(&s->lock);
    daemon_pool_stop(&s->loop);

    streams_client_free(s->streams);
    admit_free(s->admit);
    route_free(s->route);
    catalog_shared_deinit(&s->catalog);
}

void shell_deinit(struct shell *s) {
    global_service_free(s->service);
    shell_forget_limits(s, /* unused_ms= */ 0);
    tc_map_deinit(&s->limits);
    tc_map_deinit(&s->peers);
    tc_buf_deinit(&s->ca_pem);
}
