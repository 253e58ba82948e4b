#include "event_file.h"
#include "gauges.h"
#include "pings.h"
#include "shell.h"

#include "daemon/allocator/allocator.h"
#include "daemon/process/heap.h"
#include "daemon/root_key/root_key.h"
#include "daemon/rpc/daemon_rpc.h"

#include <inttypes.h>

struct storage {
    struct daemon daemon;
    struct storage_options options;
    struct storage_metrics metrics;
    struct gauges gauges;                 /* used only with more than one store */
    struct shell shells[PLACE_COUNT_MAX]; /* one per store */
    uint32_t count;
    uint32_t begun; /* number of shells for which shell_begin was called */
    struct daemon_rpc rpc;
    struct event_file event_file;
    struct daemon_root_key root_key;
    uint64_t ready_at_ns; /* set before the admin endpoint starts, and constant afterwards */
};

/* Heartbeats and group memberships carry this node's address. A wildcard address would make every
 * other node connect to itself. */
static bool has_routable_address(const struct storage *st) {
    const struct daemon_addrs *named = &st->options.rpc_advertise;
    const char *addr = named->count ? named->items[0] : st->daemon.common.rpc_listen.items[0];
    return strncmp(addr, "0.0.0.0:", 8) != 0 && strncmp(addr, "[::]:", 5) != 0;
}

static tc_err check_options(void *user, struct tc_buf *ret_problem) {
    const struct storage *st = user;
    if (st->daemon.common.data[0] == 0) {
        tc_buf_append_str(ret_problem,
                          "--data is required: set it to the directory for this node's data");
        return TC_EINVAL;
    }
    if (!has_routable_address(st)) {
        tc_buf_append_str(ret_problem,
                          "--rpc-advertise must be set to the HOST:PORT at which other nodes reach "
                          "this node, because they cannot connect to a wildcard address");
        return TC_EINVAL;
    }
    if (st->options.wal_max_bytes / st->options.wal_segment_bytes < 8) {
        tc_buf_append_str(ret_problem,
                          "--wal-max-bytes must be at least 8 times --wal-segment-bytes");
        return TC_EINVAL;
    }
    if (st->options.disk_no_replicas_permille > st->options.disk_no_leaders_permille ||
        st->options.disk_no_leaders_permille > st->options.disk_no_writes_permille) {
        tc_buf_append_str(ret_problem, "--disk-no-replicas-permille, --disk-no-leaders-permille "
                                       "and --disk-no-writes-permille must be in ascending order");
        return TC_EINVAL;
    }
    if (st->options.disk_slow_window_ms <= st->options.disk_slow_write_ms) {
        tc_buf_append_str(ret_problem, "--disk-slow-window-ms must be above --disk-slow-write-ms");
        return TC_EINVAL;
    }
    return TC_OK;
}

/* Returns true, and appends the reason, if a rollback keeps replicas of this node from serving. */
static bool is_rolled_back(const struct storage *st, struct tc_buf *ret_why) {
    uint64_t rolled_back = 0, diverged = 0, behind = 0;
    for (uint32_t i = 0; i < st->count; i++) {
        rolled_back += daemon_metric_value(st->shells[i].metrics->replicas_rolled_back);
        diverged += daemon_metric_value(st->shells[i].metrics->replicas_diverged);
        behind += daemon_metric_value(st->shells[i].metrics->replicas_behind_archive);
    }
    if (rolled_back + diverged + behind == 0)
        return false;
    tc_buf_printf(ret_why,
                  "a data directory was rolled back: %" PRIu64
                  " replicas wait to be replaced, %" PRIu64 " have diverged, %" PRIu64
                  " are behind the archive; see docs/runbooks/rolled-back.md",
                  rolled_back, diverged, behind);
    return true;
}

/* The node is ready when its groups have leaders, so that a rolling restart may continue with the
 * next node. For one lease period after a start, replicas make no Paxos promises, because they do
 * not know which leases they had granted. If another node stopped then, their groups could not
 * elect a leader. A node that has heard from no other node since its start counts as ready;
 * otherwise a cluster whose nodes are started one by one would never come up
 * (docs/internals/decisions/0010). */
static bool is_ready(void *user, struct tc_buf *ret_why) {
    const struct storage *st = user;
    uint64_t leaderless = 0, replicas = 0;
    if (is_rolled_back(st, ret_why))
        return false;
    if (daemon_now_ns() < st->ready_at_ns) {
        tc_buf_append_str(ret_why,
                          "just started: waiting one lease period before voting in elections");
        return false;
    }
    for (uint32_t i = 0; i < st->count; i++) {
        leaderless += daemon_metric_value(st->shells[i].metrics->replicas_leaderless);
        replicas += daemon_metric_value(st->shells[i].metrics->replicas);
    }
    bool alone = daemon_metric_value(st->metrics.beats_in_total) == 0;
    if (leaderless > 0)
        tc_buf_printf(ret_why, "%" PRIu64 " of %" PRIu64 " groups on this node have no leader%s",
                      leaderless, replicas,
                      alone ? ": no other storage node has been in contact since the start" : "");
    return leaderless == 0 || alone;
}

static uint64_t ready_at_ns(const struct storage *st) {
    size_t led = 0, all = 0, here = 0;
    for (uint32_t i = 0; i < st->count; i++) {
        store_replica_counts(st->shells[i].store, &led, &here);
        all += here;
    }
    return all == 0 ? 0 : daemon_now_ns() + st->options.lease_ms * 1000000;
}

static void append_status(void *user, struct tc_buf *ret_json) {
    struct storage *st = user;
    if (st->count > 1)
        tc_buf_append_str(ret_json, "{\"stores\":[");
    for (uint32_t i = 0; i < st->count; i++) {
        if (i > 0)
            tc_buf_append_str(ret_json, ",");
        shell_status(&st->shells[i], ret_json);
    }
    if (st->count > 1)
        tc_buf_append_str(ret_json, "]}");
}

static tc_err listen_on(struct storage *st, struct shell *s) {
    struct rpc_method methods[RPC_METHODS_MAX] = {daemon_health_method(&st->rpc.health)};
    struct rpc_server_config config = {
        .listen = s->place.listen,
        .on_frames = shell_on_frames,
        .idle_ms = PINGS_SERVER_TIMEOUT * pings_interval_ms(s->options),
        .user = s,
        .methods = methods,
        .method_count = 1 + shell_methods(s, methods + 1, RPC_METHODS_MAX - 1),
    };
    tc_err err = rpc_server_start(s->rpc, &config, &s->server);
    if (err != TC_OK)
        DAEMON_ERROR(s->daemon->log, "cannot listen: address=%s err=%s", config.listen,
                     tc_err_name(err));
    return err;
}

static tc_err place_shells(struct storage *st) {
    uint32_t count = place_count(&st->options, st->daemon.common.data);
    if (count > 1)
        gauges_init(&st->gauges, &st->metrics, count);
    for (uint32_t i = 0; i < count; i++) {
        struct shell *s = &st->shells[i];
        s->daemon = &st->daemon;
        s->options = &st->options;
        s->root_key = &st->root_key;
        s->metrics = count > 1 ? &st->gauges.of[i] : &st->metrics;
        s->event_file = &st->event_file;
        s->share_count = count;
        if (place_of(&st->options, &st->daemon, i, &s->place) != TC_OK) {
            DAEMON_ERROR(st->daemon.log,
                         "cannot configure a store: store=%u why=\"its name or directory is too "
                         "long, or its port would exceed 65535\"",
                         i + 1);
            return TC_EINVAL;
        }
    }
    st->count = count;
    return TC_OK;
}

static tc_err start_shell(struct storage *st, struct shell *s) {
    s->rpc = st->rpc.all[s - st->shells];
    TC_TRY(shell_start_threads(s));
    TC_TRY(shell_peers_open(s));
    shell_begin(s);
    st->begun = (uint32_t)(s - st->shells) + 1;
    return listen_on(st, s);
}

static tc_err start_storage(struct storage *st) {
    TC_TRY(place_shells(st));
    for (uint32_t i = 0; i < st->count; i++) {
        st->shells[i].clock_id = i > 0 ? store_clock_id(st->shells[0].store) : 0;
        TC_TRY(shell_open_store(&st->shells[i]));
    }
    st->ready_at_ns = ready_at_ns(st);
    st->rpc.count = st->count;
    TC_TRY(daemon_rpc_start(&st->rpc, &st->daemon));
    st->event_file.events = st->rpc.health.events;
    st->event_file.log = st->daemon.log;
    st->event_file.directory = st->shells[0].place.dir;
    TC_TRY(event_file_start(&st->event_file));
    for (uint32_t i = 0; i < st->count; i++)
        TC_TRY(start_shell(st, &st->shells[i]));
    return daemon_serve(&st->daemon);
}

/* Stop in the reverse order of the start: leaderships and disk work, then the network, then the
 * threads. */
static void stop_storage(struct storage *st) {
    daemon_drain(&st->daemon);
    for (uint32_t i = 0; i < st->count; i++)
        if (i < st->begun)
            shell_quiesce(&st->shells[i]);
    for (uint32_t i = 0; i < st->count; i++)
        shell_wait_until_quiesced(&st->shells[i]);
    for (uint32_t i = 0; i < st->count; i++) {
        struct shell *s = &st->shells[i];
        if (s->rpc)
            shell_peers_close(s);
        rpc_server_stop(s->server);
        if (s->store)
            shell_stop_threads(s);
    }
    if (st->rpc.rpc)
        daemon_health_close(&st->rpc.health); /* records the stop, which is then saved */
    event_file_stop(&st->event_file);
    daemon_rpc_stop(&st->rpc);
}

int main(int argc, char **argv) {
    static struct storage st;
    struct daemon_spec spec = {
        .name = "storage",
        .summary = "Keeps replicas of partitions: replicated log, B-tree, item and range requests.",
        .example =
            "--data /var/lib/tercet/storage-a --rpc-listen 10.0.0.5:7100 --memds 10.0.0.6:7300",
        .options = storage_options_table(),
        .options_values = &st.options,
        .metrics = storage_metrics_table(),
        .metrics_values = &st.metrics,
        .shared_metrics = daemon_rpc_metrics_table(),
        .shared_metrics_values = &st.rpc.metrics,
        .extension = daemon_root_key_extension(&st.root_key),
        .check = check_options,
        .keeps_files = true,
        .ready = is_ready,
        .status = append_status,
        .serves_requests = true,
        .user = &st,
    };
    int code = 0;
    daemon_allocator_setup();
    daemon_heap_reuse_large_buffers(); /* for builds without jemalloc */
    if (!daemon_setup(&st.daemon, &spec, argc, argv, &code))
        return code;
    tc_err err = start_storage(&st);
    if (err == TC_OK)
        daemon_wait(&st.daemon);
    stop_storage(&st);
    code = daemon_teardown(&st.daemon);
    gauges_deinit(&st.gauges);
    return err != TC_OK ? 1 : code;
}
