#include "base/alloc.h"
#include "rpc/region.h"
#include "rpc/server/server_private.h"

#include <dlfcn.h>
#include <grpc/slice.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

void rpc__log(struct rpc *rpc, tc_err err, const char *fmt, ...) {
    if (rpc->log == NULL)
        return;
    char text[512];
    va_list args;
    va_start(args, fmt);
    vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    rpc->log(rpc->log_user, err, text);
}

grpc_slice rpc__slice_static(const char *text) {
    return grpc_slice_from_static_string(text);
}

void rpc__slice_text(grpc_slice s, char *to, size_t to_bytes) {
    size_t len = GRPC_SLICE_LENGTH(s) < to_bytes - 1 ? GRPC_SLICE_LENGTH(s) : to_bytes - 1;
    memcpy(to, GRPC_SLICE_START_PTR(s), len);
    to[len] = '\0';
}

/* gRPC reads these variables once, so they are set before it starts; values that the operator set
 * take precedence. Backup polling is disabled because a queue thread always polls. gRPC's logging
 * is disabled because it writes to stderr in its own format. */
static void set_environment(void) {
    setenv("GRPC_CLIENT_CHANNEL_BACKUP_POLL_INTERVAL_MS", "0", 0);
    setenv("GRPC_VERBOSITY", "NONE", 0);
}

/* Debian builds gRPC's mutexes with deadlock detection, which costs a few percent of a daemon's
 * CPU. The symbol names are those of Debian 12 and 13; other builds rarely enable the detection. */
static void disable_deadlock_detection(void) {
    static const char *const symbols[] = {
        "_ZN4absl7debian329SetMutexDeadlockDetectionModeENS0_15OnDeadlockCycleE",
        "_ZN4absl7debian729SetMutexDeadlockDetectionModeENS0_15OnDeadlockCycleE",
    };
    for (size_t i = 0; i < sizeof symbols / sizeof *symbols; i++) {
        void (*set_mode)(int) = NULL;
        *(void **)&set_mode = dlsym(RTLD_DEFAULT, symbols[i]);
        if (set_mode != NULL)
            set_mode(0); /* absl::OnDeadlockCycle::kIgnore */
    }
}

static void prepare_grpc(void) {
    set_environment();
    disable_deadlock_detection();
}

static bool set_name(char *to, const char *from, bool needed) {
    size_t len = from ? strlen(from) : 0;
    if (len >= RPC_NAME_BYTES_MAX || (needed && len == 0))
        return false;
    memcpy(to, from ? from : "", len + 1);
    return true;
}

static tc_err set_identity(struct rpc *rpc, const struct rpc_identity *self) {
    if (!set_name(rpc->cluster, self->cluster, true) ||
        !set_name(rpc->daemon, self->daemon, false) || !set_name(rpc->node, self->node, false) ||
        !set_name(rpc->zone, self->zone, false))
        return TC_EINVAL;
    rpc->self = (struct rpc_identity){rpc->cluster, rpc->daemon, rpc->node, rpc->zone};
    rpc__hello_encode(&rpc->self, &rpc->hello);
    return TC_OK;
}

static void free_rpc(struct rpc *rpc) {
    rpc__tls_deinit(&rpc->tls);
    tc_buf_deinit(&rpc->hello);
    pthread_mutex_destroy(&rpc->lock);
    pthread_cond_destroy(&rpc->changed);
    free(rpc);
}

static void start_threads(struct rpc *rpc, uint32_t count) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, prepare_grpc);
    grpc_init();
    rpc->cq = grpc_completion_queue_create_for_next(NULL);
    rpc->thread_count = count;
    rpc__polling_start(rpc);
    for (uint32_t i = 0; i < count; i++) {
        int failed = pthread_create(&rpc->threads[i], NULL, rpc__queue_main, rpc);
        TC_ASSERT(!failed);
    }
    rpc__timers_start(&rpc->timers, "rpc-timer");
}

static tc_err start_instance(const struct rpc_config *config, const char *region,
                             struct rpc **ret_rpc) {
    if (config->thread_count > RPC_THREAD_COUNT_MAX)
        return TC_EINVAL;
    struct rpc *rpc = tc_calloc(1, sizeof *rpc);
    rpc->log = config->log;
    rpc->log_user = config->log_user;
    rpc->any_cluster = config->any_cluster || region != NULL;
    rpc->connect_wait_ms = config->connect_wait_ms ? config->connect_wait_ms : RPC__CONNECT_WAIT_MS;
    pthread_mutex_init(&rpc->lock, NULL);
    pthread_mutex_init(&rpc->tls.lock, NULL);
    pthread_cond_init(&rpc->changed, NULL);
    tc_list_init(&rpc->servers);
    tc_list_init(&rpc->peers);
    tc_list_init(&rpc->unary_calls);
    tc_list_init(&rpc->unary_targets);
    tc_err err = set_name(rpc->region, region, region != NULL) ? set_identity(rpc, &config->self)
                                                               : TC_EINVAL;
    if (err == TC_OK)
        err = rpc__tls_load(rpc, &config->tls);
    if (err != TC_OK) {
        free_rpc(rpc);
        return err;
    }
    start_threads(rpc, config->thread_count ? config->thread_count : 1);
    *ret_rpc = rpc;
    return TC_OK;
}

tc_err rpc_start(const struct rpc_config *config, struct rpc **ret_rpc) {
    return start_instance(config, /* region= */ NULL, ret_rpc);
}

tc_err rpc_region_start(const struct rpc_config *config, const char *region, struct rpc **ret_rpc) {
    TC_ASSERT(region != NULL);
    return start_instance(config, region, ret_rpc);
}

static void stop_servers(struct rpc *rpc) {
    for (;;) {
        pthread_mutex_lock(&rpc->lock);
        bool none = tc_list_empty(&rpc->servers);
        struct rpc_server *s =
            none ? NULL : TC_CONTAINER(rpc->servers.next, struct rpc_server, link);
        pthread_mutex_unlock(&rpc->lock);
        if (none)
            return;
        rpc_server_stop(s);
    }
}

void rpc_stop(struct rpc *rpc) {
    if (rpc == NULL)
        return;
    pthread_mutex_lock(&rpc->lock);
    rpc->stopping = true;
    pthread_mutex_unlock(&rpc->lock);
    stop_servers(rpc);
    rpc__peers_stop(rpc);
    rpc__unary_stop(rpc);
    rpc__timers_stop(&rpc->timers);
    rpc__polling_stop(rpc);
    grpc_completion_queue_shutdown(rpc->cq);
    for (uint32_t i = 0; i < rpc->thread_count; i++)
        pthread_join(rpc->threads[i], NULL);
    grpc_completion_queue_destroy(rpc->cq);
    rpc__polling_deinit(rpc);
    grpc_shutdown_blocking();
    free_rpc(rpc);
}

void rpc_stats(const struct rpc *rpc, struct rpc_stats *ret_stats) {
    const uint64_t *from = (const uint64_t *)&rpc->stats;
    uint64_t *to = (uint64_t *)ret_stats;
    static_assert(sizeof *ret_stats % sizeof *to == 0, "counters only");
    for (size_t i = 0; i < sizeof *ret_stats / sizeof *to; i++)
        to[i] = __atomic_load_n(&from[i], __ATOMIC_RELAXED);
}
