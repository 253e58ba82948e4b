/* layout: which daemons a local cluster consists of, and the address, folder and arguments of each.
 *
 * The layout is a function of (port, address, data folder, archive, storage nodes per zone, stores
 * in each):
 * nothing else about it is stored, so `tercet local up` after a reboot starts exactly what ran
 * before.
 * The second and further storage nodes of each zone come last, so that a cluster that grows keeps
 * the ports it has: storage-a, storage-b, storage-c, ..., storage-a2, storage-b2, storage-c2, ...
 * backup-a follows them and always has slot 27.
 *
 *   HTTP   port, port + 1            routers a and b
 *   RPC    port + 100 + slot         every daemon, slot = its row below
 *   admin  port + 200 + slot         /livez /readyz /metrics /status
 *   RPC    from port + 300 on        storage nodes with several stores, a port for each store
 */
#ifndef TC_CLI_LOCAL_LAYOUT_H
#define TC_CLI_LOCAL_LAYOUT_H

#include "base/buf.h"
#include "base/err.h"

enum {
    LAYOUT_DAEMONS_MAX = 32,
    LAYOUT_ARGS_MAX = 64,
    LAYOUT_PATH_BYTES_MAX = 1024,
    LAYOUT_NODES_PER_ZONE_MAX = 5,
    LAYOUT_STORE_THREADS_MAX = 6,
};

struct layout_daemon {
    const char *kind; /* "storage" */
    char zone;        /* 'a' */
    char node[32];    /* "storage-a" */
    uint16_t rpc_port;
    uint16_t admin_port;
    uint16_t http_port; /* routers only, else 0 */
};

struct layout {
    uint16_t port;
    uint16_t nodes_per_zone;             /* storage nodes; 0 counts as 1 */
    uint16_t store_threads;              /* stores in each of them; 0 counts as 1 */
    char data[LAYOUT_PATH_BYTES_MAX];    /* absolute */
    char archive[LAYOUT_PATH_BYTES_MAX]; /* "dir:PATH" or "s3://bucket?endpoint=..." */
    char listen[64];                     /* where clients reach the routers; empty: 127.0.0.1 */
    char bin[LAYOUT_PATH_BYTES_MAX];     /* folder of the tercet binaries */
    struct layout_daemon daemons[LAYOUT_DAEMONS_MAX];
    size_t count;
};

/* argv of one daemon; strings live in text until it is deinitialised. */
struct layout_args {
    struct tc_buf text;
    size_t offsets[LAYOUT_ARGS_MAX];
    size_t count;
};

/* Where a local cluster is unless --data names it: $TERCET_LOCAL_DIR, or ~/.local/share/tercet. */
void layout_default_directory(char ret_path[LAYOUT_PATH_BYTES_MAX]);
/* Fill daemons from port; data, archive and bin must be set. TC_EINVAL: the ports do not fit, or
 * there are too many nodes per zone, or stores in a node. */
TC_MUST_USE tc_err layout_init(struct layout *l);
/* Write DIR/cluster.conf, atomically. */
TC_MUST_USE tc_err layout_save(const struct layout *l);
/* Read an existing DIR/cluster.conf. TC_ENOTFOUND: not a cluster folder. TC_EINVAL: it holds no
 * usable port. */
TC_MUST_USE tc_err layout_load(struct layout *l);

void layout_args(const struct layout *l, const struct layout_daemon *d, struct layout_args *out);
void layout_args_deinit(struct layout_args *args);
const char *layout_arg(const struct layout_args *args, size_t i);

/* The address of the routers for programs on this machine. */
const char *layout_router_host(const struct layout *l);
const struct layout_daemon *layout_find(const struct layout *l, const char *node);

#endif
