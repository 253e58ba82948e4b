/* A connection to the storage nodes and scrubbers of a cluster, with each node's latest report.
 * Calls block, and only one thread may use a connection. */
#ifndef TC_CLUSTER_ADMIN_CLUSTER_H
#define TC_CLUSTER_ADMIN_CLUSTER_H

#include "base/arena.h"
#include "base/buf.h"
#include "cluster/admin/directory.h"
#include "proto/storage.pb-c.h"
#include "rpc/rpc.h"

enum {
    CLUSTER_SCRUBBERS_MAX = 64, /* as many as one dns+ name can stand for */
    CLUSTER_ADDR_BYTES_MAX = 128,
    CLUSTER_DEADLINE_MS = 3000,
};

struct cluster {
    struct rpc *rpc;
    const char *name;
    const char **storage; /* the address of each store; see cluster_add_storage */
    size_t storage_count;
    char scrubbers[CLUSTER_SCRUBBERS_MAX][CLUSTER_ADDR_BYTES_MAX];
    size_t scrubber_count;
    const char *scrubber; /* set by cluster_choose_scrubber; "" if none is known */
    /* Where the addresses came from. Neither field is set if the addresses were given as
     * options. */
    const char *config;
    char local_directory[DIRECTORY_PATH_BYTES_MAX];
    /* One for each store, set by cluster_request_reports; NULL if the store is unreachable. */
    Tercet__Pb__NodeInfoReply **reports;
    struct tc_arena addresses; /* holds the strings of `storage` */
    bool tls;                  /* the daemons use TLS */
    bool public_secret;        /* routers accept the well-known local secret from other machines */
    /* Called if a node rejects the cluster's name or the certificate. May be NULL. */
    void (*on_rejected)(struct cluster *c, const char *addr);
};

/* Add storage node addresses from a comma-separated list. */
void cluster_add_storage(struct cluster *c, const char *list);
void cluster_add_scrubbers(struct cluster *c, const char *list);

/* Update c->storage from any node that responds, because every node knows all the others. If the
 * list changes, the reports are discarded. */
void cluster_discover(struct cluster *c);
/* If there are several scrubbers, set c->scrubber to the first one that responds. */
void cluster_choose_scrubber(struct cluster *c);
void cluster_close(struct cluster *c);
/* Request a report from every storage node, replacing the earlier ones. Returns the number of
 * nodes that responded. */
size_t cluster_request_reports(struct cluster *c);
/* Like cluster_request_reports, but the reports include the most accessed keys of the table or
 * global index `table_id`, provided that it has Contributor Insights enabled. */
size_t cluster_request_key_reports(struct cluster *c, uint64_t table_id);

#endif
