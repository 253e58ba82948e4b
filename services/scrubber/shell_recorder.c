#include "scrubber/shell_recorder.h"

#include "base/alloc.h"
#include "base/map_free.h"
#include "base/minmax.h"
#include "cluster/catalog/stores.h"
#include "core/cluster/format_levels.h"
#include "daemon/periodic.h"
#include "daemon/rpc/stop_token.h"
#include "daemon/worker.h"
#include "engine/archive/tails.h"
#include "env/posix/posix.h"
#include "proto/bytes.h"
#include "proto/storage.pb-c.h"
#include "restore/restore_points/restore_points.h"
#include "scrub/run/owner.h"
#include "scrubber/shell_nodes.h"

#include <inttypes.h>
#include <stdio.h>

#define MS_NS INT64_C(1000000)

enum {
    REQUEST_TIMEOUT_MS = 1000,     /* timeout for querying one node */
    DISCOVERY_INTERVAL_MS = 10000, /* interval between node discoveries */
    WARNING_INTERVAL_MS = 600000,  /* minimum interval between repeated warnings */
    TAILS_KEPT = 100, /* free the log tails after this many rounds without reading a bundle */
};

struct recorder {
    struct run_config config;
    struct stop_token *stop_token;
    struct objstore *store;
    struct archive_tails *tails; /* read only while the archive does not record the identity */
    uint64_t unchanged;          /* rounds since a bundle was last read */
    struct archive_timeline timeline;
    struct catalog_stores stores;
    struct tc_map known; /* address -> struct restore_points_node; remembers each node's zone */
    struct tc_map unreachable; /* the addresses that did not contribute to `previous` */
    struct restore_points_stored kept;
    struct archive_positions previous; /* of the last round */
    bool is_idle;        /* the newest stored restore point says so, and it still holds */
    uint64_t covered_ms; /* that point lacks only routine writes up to this time */
    bool may_be_idle;    /* according to the last query */
    uint64_t newest_ms;  /* atomic: the time whose age is exported; at first, that of the start */
    uint64_t found_ns;
    uint64_t warned_ns;
    bool owns_archive;   /* atomic */
    bool writes_archive; /* atomic */
    struct daemon_periodic *task;
};

/* ---- querying the nodes */

/* Rediscover the nodes, and forget those that have left. */
static void find_nodes(struct recorder *m) {
    struct tc_map remaining = {0};
    uint64_t now_ns = daemon_now_ns();
    if (m->found_ns != 0 && now_ns - m->found_ns < DISCOVERY_INTERVAL_MS * UINT64_C(1000000))
        return;
    m->found_ns = now_ns;
    if (!catalog_stores_find(&m->stores))
        return;
    for (size_t i = 0; i < m->stores.count; i++) {
        void *node = tc_map_del(&m->known, tc_slice_str(m->stores.addrs[i]));
        if (node)
            tc_map_put(&remaining, tc_slice_str(m->stores.addrs[i]), node);
    }
    tc_map_free_all(&m->known);
    m->known = remaining;
}

/* A node that does not respond keeps the zone that it reported last. */
static struct restore_points_node describe_node(struct recorder *m, const struct scrub_node *node) {
    struct restore_points_node *n = tc_map_get(&m->known, tc_slice_str(node->addr));
    if (n == NULL) {
        n = tc_calloc(1, sizeof *n);
        tc_map_put(&m->known, tc_slice_str(node->addr), n);
    }
    n->archived_ms = node->info ? node->info->archived_ms : 0;
    n->restorable_from_ms = node->info ? node->info->restorable_from_ms : 0;
    const bool may_idle =
        node->info && node->info->format_level_in_force >= FORMAT_LEVEL_ARCHIVE_POSITIONS;
    n->idle_ms = may_idle ? node->info->idle_ms : 0;
    if (node->info)
        (void)snprintf(n->zone, sizeof n->zone, "%s", node->info->zone);
    return *n;
}

/* Query the nodes, and return the restore point that their responses prove, or 0. */
static uint64_t query_nodes(struct recorder *m, struct scrub_nodes *ret_nodes, bool *ret_is_idle) {
    size_t count = m->stores.count;
    struct scrub_node *nodes = tc_calloc(count + 1, sizeof *nodes);
    struct restore_points_node *reports = tc_calloc(count + 1, sizeof *reports);
    for (size_t i = 0; i < count; i++)
        nodes[i].addr = m->stores.addrs[i];
    Tercet__Pb__NodeInfoRequest request = TERCET__PB__NODE_INFO_REQUEST__INIT;
    struct tc_buf packed = {0};
    request.archived = true;
    request.cluster_is_idle = m->is_idle;
    proto_append(&packed, &request.base);
    nodes_ask_all(m->stop_token, m->config.rpc, tc_buf_slice(&packed), REQUEST_TIMEOUT_MS, nodes,
                  count);
    tc_buf_deinit(&packed);
    for (size_t i = 0; i < count; i++)
        reports[i] = describe_node(m, &nodes[i]);
    uint64_t ms = restore_points_compute(reports, count);
    m->may_be_idle = restore_points_may_be_idle(reports, count);
    *ret_is_idle = ms > ARCHIVE_HELD_MS &&
                   restore_points_is_idle(reports, count, m->kept.ms[1], posix_wall_ms());
    free(reports);
    *ret_nodes = (struct scrub_nodes){.count = count, .node = nodes};
    return ms;
}

/* ---- recording the restore point */

static void warn_not_recorded(struct recorder *m, struct tc_slice why) {
    uint64_t now_ns = daemon_now_ns();
    if (m->warned_ns && now_ns - m->warned_ns < WARNING_INTERVAL_MS * UINT64_C(1000000))
        return;
    m->warned_ns = now_ns;
    DAEMON_WARN(m->config.log,
                "failed to record the latest restore point in the archive; keeping the previous "
                "one: why=\"%.*s\"",
                TC_SLICE_ARGS(why));
}

/* Once any node has reached the format level, all nodes report their positions. */
static tc_err merge_positions(const struct scrub_nodes *nodes, struct archive_positions *ret) {
    struct tc_buf reported = {0};
    bool is_in_force = false;
    for (size_t i = 0; i < nodes->count; i++) {
        const Tercet__Pb__NodeInfoReply *info = nodes->node[i].info;
        if (info == NULL)
            continue;
        is_in_force |= info->format_level_in_force >= FORMAT_LEVEL_ARCHIVE_POSITIONS;
        tc_buf_append_slice(&reported, proto_slice(info->archived_positions));
    }
    const tc_err err =
        archive_positions_merge(is_in_force ? tc_buf_slice(&reported) : TC_SLICE_EMPTY, ret);
    tc_buf_deinit(&reported);
    return err;
}

/* A group that no node reports may only be unreachable if a node has just stopped responding. */
static void mark_removed_groups(struct recorder *m, const struct scrub_nodes *nodes, uint64_t ms,
                                struct archive_positions *positions) {
    uint64_t stored_ms = 0, now_ms = posix_wall_ms();
    if (m->previous.count == 0) { /* a failure costs only the marks */
        archive_positions_deinit(&m->previous);
        TC_IGNORE(restore_points_load(m->store, &stored_ms, &m->previous));
    }
    for (size_t i = 0; i < nodes->count; i++) {
        const struct tc_slice addr = tc_slice_str(nodes->node[i].addr);
        if (nodes->node[i].info)
            (void)tc_map_del(&m->unreachable, addr);
        else if (tc_map_put(&m->unreachable, addr, m) == NULL)
            now_ms = 0;
    }
    archive_positions_mark_removed(positions, &m->previous, ms, now_ms);
}

/* A cluster restore replaces the stored restore points, so the cached ones are dropped after it. */
static tc_err store_restore_point(struct recorder *m, const struct scrub_nodes *nodes, uint64_t ms,
                                  bool is_idle) {
    struct archive_positions positions = {0};
    bool restored = false;
    TC_TRY(archive_timeline_check(m->store, &m->timeline, &restored));
    if (restored) {
        m->kept = (struct restore_points_stored){0};
        m->covered_ms = 0;
    }
    TC_TRY(merge_positions(nodes, &positions));
    if (positions.count > 0)
        mark_removed_groups(m, nodes, ms, &positions);
    positions.is_idle = m->may_be_idle;
    const bool is_new = ms > m->kept.ms[1];
    const tc_err err = restore_points_put(m->store, ms, &positions, &m->kept);
    m->is_idle = is_idle && is_new && err == TC_OK;
    archive_positions_deinit(&m->previous);
    m->previous = positions;
    return err;
}

static void record_restore_point(struct recorder *m, const struct scrub_nodes *nodes, uint64_t ms,
                                 bool is_idle) {
    const struct scrub_env env = {.store = m->store, .tails = m->tails};
    struct tc_buf why = {0};
    uint64_t bundle = m->tails->number;
    tc_err err = scrub_owns_archive(&env, nodes, &why);
    __atomic_store_n(&m->owns_archive, err == TC_OK, __ATOMIC_RELAXED);
    if (err == TC_OK && (err = store_restore_point(m, nodes, ms, is_idle)) != TC_OK)
        tc_buf_append_str(&why, objstore_error_text(m->store, err));
    __atomic_store_n(&m->writes_archive, err == TC_OK, __ATOMIC_RELAXED);
    if (err != TC_OK)
        warn_not_recorded(m, tc_buf_slice(&why));
    m->unchanged = m->tails->number == bundle ? m->unchanged + 1 : 0;
    if (m->unchanged == TAILS_KEPT)
        archive_tails_clear(m->tails);
    tc_buf_deinit(&why);
}

static void publish_restore_point(struct recorder *m) {
    if (m->kept.ms[1] != 0)
        __atomic_store_n(&m->newest_ms, max_u64(m->kept.ms[1], m->covered_ms), __ATOMIC_RELAXED);
    recorder_update_age(m);
    daemon_metric_set(m->config.metrics->restore_point_known, m->kept.ms[1] != 0);
}

void recorder_update_age(const struct recorder *m) {
    if (m == NULL)
        return;
    uint64_t last_ms = __atomic_load_n(&m->newest_ms, __ATOMIC_RELAXED), now_ms = posix_wall_ms();
    int64_t ago_ms = last_ms < now_ms ? (int64_t)(now_ms - last_ms) : 0;
    daemon_metric_set(m->config.metrics->moment_seconds, ago_ms * MS_NS); /* exported in seconds */
}

static void run_round(struct recorder *m) {
    const uint64_t began_ms = posix_wall_ms();
    struct scrub_nodes nodes;
    bool is_idle = false;
    const uint64_t ms = query_nodes(m, &nodes, &is_idle);
    m->is_idle = m->is_idle && is_idle;
    if (m->is_idle)
        m->covered_ms = began_ms - REQUEST_TIMEOUT_MS;
    if (ms != 0 && (!m->is_idle || ms > m->kept.ms[1] + ARCHIVE_IDLE_MS / 4))
        record_restore_point(m, &nodes, ms == ARCHIVE_HELD_MS ? m->kept.ms[1] : ms, is_idle);
    scrub_nodes_deinit(&nodes);
}

static uint64_t record_periodically(void *user) {
    struct recorder *m = user;
    const bool was_idle = m->is_idle;
    find_nodes(m);
    run_round(m);
    if (was_idle && !m->is_idle) /* the other nodes must stop deferring their entries */
        run_round(m);
    publish_restore_point(m);
    return m->config.options->restore_point_interval_ms;
}

bool recorder_owns_archive(const struct recorder *m) {
    return __atomic_load_n(&m->owns_archive, __ATOMIC_RELAXED);
}

bool recorder_writes_archive(const struct recorder *m) {
    return __atomic_load_n(&m->writes_archive, __ATOMIC_RELAXED);
}

/* ---- starting and stopping */

static void release_resources(struct recorder *m) {
    archive_positions_deinit(&m->previous);
    archive_tails_free(m->tails);
    objstore_free(m->store);
    stop_token_unref(m->stop_token);
    tc_map_free_all(&m->known);
    tc_map_deinit(&m->unreachable);
    catalog_stores_deinit(&m->stores);
}

void recorder_free(struct recorder *m) {
    free(m);
}

static tc_err open_archive(struct recorder *m) {
    TC_TRY(daemon_archive_open(m->config.archive, &m->store));
    m->tails = archive_tails_new_reader(m->store);
    return TC_OK;
}

tc_err recorder_start(const struct run_config *config, struct recorder **ret_recorder) {
    if (config->options->archive[0] == 0) {
        daemon_metric_set(config->metrics->moment_seconds, -1000 * MS_NS);
        return TC_OK;
    }
    struct recorder *m = tc_calloc(1, sizeof *m);
    m->config = *config;
    m->newest_ms = posix_wall_ms();
    m->stop_token = stop_token_new();
    catalog_stores_init(&m->stores, config->rpc, config->options->storage.items,
                        config->options->storage.count);
    const struct daemon_periodic_config task = {.run = record_periodically,
                                                .user = m,
                                                .first_pause_ms =
                                                    config->options->restore_point_interval_ms,
                                                .is_aligned = true,
                                                .stop_token = m->stop_token};
    tc_err err = open_archive(m);
    if (err == TC_OK)
        err = daemon_periodic_start(&task, &m->task);
    if (err != TC_OK) {
        release_resources(m);
        free(m);
        return err;
    }
    *ret_recorder = m;
    return TC_OK;
}

void recorder_halt(struct recorder *m) {
    if (m)
        stop_token_stop(m->stop_token);
}

void recorder_stop(struct recorder *m) {
    if (m == NULL)
        return;
    daemon_periodic_stop(m->task);
    release_resources(m);
}
