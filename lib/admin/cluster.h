/* cluster: how the operator's commands reach a cluster: the local one of --data, or addresses
 * given. */
#ifndef TC_ADMIN_CLUSTER_H
#define TC_ADMIN_CLUSTER_H

#include "cli/local/layout.h"
#include "proto/storage.pb-c.h"
#include "rpc/rpc.h"

#define CLUSTER_MACHINE_CONFIG "/etc/tercet/tercet.conf"

enum {
    CLUSTER_SCRUBBERS_MAX = 16,
    CLUSTER_NODES_MAX = 64,
    CLUSTER_ADDR_BYTES_MAX = 128,
    CLUSTER_DEADLINE_MS = 3000,
};

struct cluster {
    struct rpc *rpc;
    const char *name;
    char storage[CLUSTER_NODES_MAX][CLUSTER_ADDR_BYTES_MAX];
    size_t storage_count;
    char scrubbers[CLUSTER_SCRUBBERS_MAX][CLUSTER_ADDR_BYTES_MAX];
    size_t scrubber_count;
    const char *scrubber; /* the one to ask, see cluster_choose_scrubber; "": none is known */
    /* Where the addresses came from. Neither is set if they were given as options. */
    const char *config;
    char local_directory[LAYOUT_PATH_BYTES_MAX];
    Tercet__Pb__NodeInfoReply *reports[CLUSTER_NODES_MAX]; /* after cluster_ask; NULL: silent */
    bool json;
    bool tls;           /* daemons speak it */
    bool public_secret; /* clients on other machines are let in with the secret of `local up` */
};

/* The options every such command understands, for its --help. */
extern const char cluster_help[];

/* Parse --data, --storage, --scrubber, --cluster, --tls-*, --json and start rpc. False: the problem
 * was told. Options that are not known stay in argv (argc is lowered). */
bool cluster_open(struct cluster *c, int *argc, char **argv);
/* The same for a command that changes something: the nodes must belong to the cluster of --cluster
 * even when that is the default. Others compare a name that was given. */
bool cluster_open_to_change(struct cluster *c, int *argc, char **argv);
/* The local cluster that commands use without options: the user's own, or, if this machine has no
 * configuration file, that of the service tercet-local. False: there is none. */
bool cluster_find_local(struct layout *ret_layout);
/* Update c->storage from any node that responds, because each one knows all the others. Opening
 * does this once. The indexes of c->reports are stale until the next cluster_ask. */
void cluster_discover(struct cluster *c);
/* If there are several scrubbers, set c->scrubber to the first one that responds. */
void cluster_choose_scrubber(struct cluster *c);
void cluster_close(struct cluster *c);
/* NodeInfo of every storage node, in the place of earlier ones; how many answered. A node of
 * another cluster ends the process with exit status 2, and that is told. */
size_t cluster_ask(struct cluster *c);
/* The same, with the keys that the table or global index is asked for, if it has Contributor
 * Insights on. */
size_t cluster_ask_keys(struct cluster *c, uint64_t table_id);

#endif
