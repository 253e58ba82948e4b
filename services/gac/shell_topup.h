/* Decodes the routers' usage reports, updates each table's quota (core/quota) and responds with
 * each router's share.
 *
 * Threads: this runs on RPC threads under one lock. A report takes microseconds, and nothing
 * blocks.
 *
 * Memory: two quotas for each table that was reported within TOPUP_FORGET_NS, for at most
 * tables_max tables.
 */
#ifndef TC_SERVICES_GAC_SHELL_TOPUP_H
#define TC_SERVICES_GAC_SHELL_TOPUP_H

#include "base/map.h"
#include "core/quota/quota.h"
#include "metrics.h"
#include "rpc/server.h"

#include <pthread.h>

#define TOPUP_FORGET_NS UINT64_C(60000000000)

struct topup {
    pthread_mutex_t lock;
    uint32_t routers;     /* number of connected routers */
    struct tc_map tables; /* table id -> struct topup_table */
    size_t tables_max;
    uint64_t swept_ns;
    struct gac_metrics *metrics;
};

void topup_init(struct topup *t, size_t tables_max, struct gac_metrics *metrics);
void topup_deinit(struct topup *t);
/* Callbacks of rpc_server_config; `user` is the struct topup. */
void topup_open(void *user, struct rpc_conn *conn);
void topup_frames(void *user, struct rpc_conn *conn, struct rpc_frames *frames);
void topup_close(void *user, struct rpc_conn *conn);
/* Append the JSON for /status: every table with its limits and routers. */
void topup_status(struct topup *t, struct tc_buf *ret_json);

#endif
