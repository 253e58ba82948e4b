/* How commands find a cluster: from addresses in the options, a configuration file, or the
 * directory of a local cluster. Failures are reported on standard error. */
#ifndef TC_CLI_COMMON_CONNECT_H
#define TC_CLI_COMMON_CONNECT_H

#include "cli/local/layout.h"
#include "cli/options.h"
#include "cluster/admin/cluster.h"
#include "cluster/status/deployment.h"
#include "command.h"

#define CLUSTER_MACHINE_CONFIG "/etc/tercet/tercet.conf"

/* NULL means that the option was not given. */
struct cluster_options {
    const char *data;
    const char *region;
    const char *config;
    const char *storage;
    const char *scrubber;
    const char *name;
    struct rpc_tls tls;
    bool json;
};

/* The options that all commands for a running cluster share, and their parsed values. */
extern const struct command_option connect_option_table[];
extern struct cluster_options connect_options;

/* Find the nodes and start RPC. If this returns true, the caller must call cluster_close. If a node
 * later rejects the cluster name or the client certificate, this process exits with status 2. */
bool connect_cluster(struct cluster *c, struct cluster_options options, enum command_access access);
/* Connect according to connect_options, call `run` and disconnect. Returns the exit status. */
int connect_and_run(const struct command_call *call, enum command_access access,
                    int (*run)(const struct command_call *call));
/* Return the deployment of the cluster that was connected last, or else that of this machine. */
const struct deployment *connect_deployment(void);
/* Return where a page such as "docs/runbooks/drain.md" can be read in that deployment. */
struct deployment_text connect_page(const char *page);
/* Read a machine's configuration file. The strings belong to `parser`, which must be zeroed. */
bool connect_read_config(const char *config, struct daemon_options *parser,
                         struct ctl_options *ret_options);
/* Find the local cluster that commands use by default. This is the user's own cluster or, if this
 * machine has no configuration file, the cluster of the tercet-local service. Returns false if no
 * cluster is found, or if it is stopped and CLUSTER_MACHINE_CONFIG applies instead. A cluster that
 * $TERCET_LOCAL_DIR names is used even then. */
bool connect_find_local(struct layout *ret_layout);
/* Return false if `o` names no cluster, and the user could mean either a stopped local cluster or
 * the machine's. Every command that changes a cluster must check this; COMMAND_CHANGES_CLUSTER
 * does. `machine_options` tells the user how to name the latter, and is NULL for --config. */
bool connect_check_target(const struct cluster_options *o, const char *machine_options);
/* Unless `region` is NULL, replace *data, which is the directory of a local cluster or NULL for the
 * default one, with the directory of that region. It is valid until the next call. */
bool connect_select_region(const char *region, const char **data);

#endif
