#include "scrubber/shell_recorder.h"

#include "base/assert.h"
#include "catalog/stores.h"
#include "daemon/rpc/stop_token.h"
#include "daemon/worker.h"
#include "engine/archive/tails.h"
#include "env/posix/posix.h"
#include "objstore/url.h"
#include "proto/bytes.h"
#include "proto/storage.pb-c.h"
#include "restore/restore_points/restore_points.h"
#include "scrub/run/owner.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define MS_NS INT64_C(1000000)

enum {
    REQUEST_TIMEOUT_MS = 1000,     /* timeout for querying one node */
    DISCOVERY_INTERVAL_MS = 10000, /* interval between node discoveries */
    WARNING_INTERVAL_MS = 600000,  /* minimum interval between repeated warnings */
    TAILS_KEPT = 100, /* free the log tails after this many rounds without reading a bundle */
};

_Static_assert((int)CATALOG_ADDRS_MAX <= (int)SCRUB_NODES_MAX, "scrub_nodes holds every store");

struct recorder {
    struct run_config config;
    struct stop_token *stop_token;
    struct posix_fs fs;
    struct posix_clock clock;
    struct objstore *store;
    struct archive_tails *tails; /* read only while the archive does not record the identity */
    uint64_t unchanged;          /* rounds since a bundle was last read */
    struct archive_timeline timeline;
    struct catalog_stores stores;
    /* Parallel to stores.at; remembers each node's zone. */
    struct restore_points_node nodes[CATALOG_ADDRS_MAX];
    struct tc_buf request;
    struct restore_points_stored kept;
    uint64_t began_ms;
    uint64_t found_ns;
    uint64_t warned_ns;
    bool owns_archive; /* atomic */
    pthread_t thread;
};

/* ---- querying the nodes */

/* Rediscover the nodes. Their order may change, so carry the known state over by address. */
static void find_nodes(struct recorder *m) {
    static _Thread_local struct catalog_stores before;
    static _Thread_local struct restore_points_node known[CATALOG_ADDRS_MAX];
    uint64_t now_ns = daemon_now_ns();
    if (m->found_ns != 0 && now_ns - m->found_ns < DISCOVERY_INTERVAL_MS * UINT64_C(1000000))
        return;
    m->found_ns = now_ns;
    before = m->stores;
    memcpy(known, m->nodes, sizeof known);
    if (!catalog_stores_find(&m->stores))
        return;
    memset(m->nodes, 0, sizeof m->nodes);
    for (size_t i = 0; i < m->stores.count; i++)
        for (size_t k = 0; k < before.count; k++)
            if (strcmp(m->stores.at[i].addr, before.at[k].addr) == 0)
                m->nodes[i] = known[k];
}

/* Request NodeInfo from node i. Return NULL if it does not respond. */
static Tercet__Pb__NodeInfoReply *query_node(struct recorder *m, size_t i) {
    struct tc_buf reply = {0};
    struct restore_points_node *n = &m->nodes[i];
    n->archived_ms = 0;
    tc_err err = stop_token_call(m->stop_token, m->config.rpc, m->stores.addrs[i],
                                 "/tercet.Storage/NodeInfo", tc_buf_slice(&m->request),
                                 REQUEST_TIMEOUT_MS, &reply);
    Tercet__Pb__NodeInfoReply *info =
        err == TC_OK ? tercet__pb__node_info_reply__unpack(NULL, reply.len, reply.data) : NULL;
    if (info) {
        n->archived_ms = info->archived_ms;
        (void)snprintf(n->zone, sizeof n->zone, "%s", info->zone);
    }
    tc_buf_deinit(&reply);
    return info;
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

/* A cluster restore replaces the stored restore points, so the cached ones are dropped after it. */
static tc_err store_restore_point(struct recorder *m, uint64_t ms) {
    bool restored = false;
    TC_TRY(archive_timeline_check(m->store, &m->timeline, &restored));
    if (restored)
        m->kept = (struct restore_points_stored){0};
    return restore_points_put(m->store, ms, &m->kept);
}

static void record_restore_point(struct recorder *m, const struct scrub_nodes *nodes, uint64_t ms) {
    const struct scrub_env env = {.store = m->store, .tails = m->tails};
    struct tc_buf why = {0};
    uint64_t bundle = m->tails->number;
    tc_err err = scrub_owns_archive(&env, nodes, &why);
    __atomic_store_n(&m->owns_archive, err == TC_OK, __ATOMIC_RELAXED);
    if (err == TC_OK && (err = store_restore_point(m, ms)) != TC_OK)
        tc_buf_append_str(&why, objstore_error_text(m->store, err));
    if (err != TC_OK)
        warn_not_recorded(m, tc_buf_slice(&why));
    m->unchanged = m->tails->number == bundle ? m->unchanged + 1 : 0;
    if (m->unchanged == TAILS_KEPT)
        archive_tails_clear(m->tails);
    tc_buf_deinit(&why);
}

static void update_age_gauge(const struct recorder *m) {
    uint64_t now_ms = posix_wall_ms();
    uint64_t last_ms = m->kept.ms[1] ? m->kept.ms[1] : m->began_ms;
    int64_t ago_ms = last_ms < now_ms ? (int64_t)(now_ms - last_ms) : 0;
    daemon_metric_set(m->config.metrics->moment_seconds, ago_ms * MS_NS); /* exported in seconds */
}

static void *run_recorder_thread(void *user) {
    struct recorder *m = user;
    while (stop_token_sleep(m->stop_token, m->config.options->restore_point_interval_ms)) {
        find_nodes(m);
        struct scrub_nodes nodes = {.count = m->stores.count};
        for (size_t i = 0; i < m->stores.count; i++)
            nodes.node[i].info = query_node(m, i);
        uint64_t ms = restore_points_compute(m->nodes, m->stores.count);
        if (ms != 0)
            record_restore_point(m, &nodes, ms);
        scrub_nodes_deinit(&nodes);
        update_age_gauge(m);
    }
    return NULL;
}

bool recorder_owns_archive(const struct recorder *m) {
    return __atomic_load_n(&m->owns_archive, __ATOMIC_RELAXED);
}

/* ---- starting and stopping */

static void recorder_free(struct recorder *m) {
    archive_tails_free(m->tails);
    objstore_free(m->store);
    stop_token_unref(m->stop_token);
    tc_buf_deinit(&m->request);
    free(m);
}

static tc_err open_archive(struct recorder *m) {
    const struct objstore_url_env env = {.fs = &m->fs.fs,
                                         .clock = &m->clock.clock,
                                         .key_id = getenv("TERCET_S3_KEY_ID"),
                                         .secret = getenv("TERCET_S3_SECRET"),
                                         .seed = daemon_now_ns()};
    TC_TRY(objstore_url_open(m->config.options->archive, &env, &m->store));
    m->tails = archive_tails_new(m->store);
    return TC_OK;
}

tc_err recorder_start(const struct run_config *config, struct recorder **ret_recorder) {
    if (config->options->archive[0] == 0) {
        daemon_metric_set(config->metrics->moment_seconds, -1000 * MS_NS);
        return TC_OK;
    }
    struct recorder *m = calloc(1, sizeof *m);
    TC_ASSERT(m != NULL);
    m->config = *config;
    m->began_ms = posix_wall_ms();
    m->stop_token = stop_token_new();
    posix_fs_init(&m->fs);
    posix_clock_init(&m->clock);
    catalog_stores_init(&m->stores, config->rpc, config->options->storage.items,
                        config->options->storage.count);
    Tercet__Pb__NodeInfoRequest request = TERCET__PB__NODE_INFO_REQUEST__INIT;
    request.archived = true;
    proto_append(&m->request, &request.base);
    tc_err err = open_archive(m);
    if (err == TC_OK && pthread_create(&m->thread, NULL, run_recorder_thread, m) != 0)
        err = TC_EUNAVAILABLE;
    if (err != TC_OK) {
        recorder_free(m);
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
    recorder_halt(m);
    pthread_join(m->thread, NULL);
    recorder_free(m);
}
