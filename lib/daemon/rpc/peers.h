/* daemon_peers: keeps a stream open to each instance in an address list.
 *
 * "dns+" entries (daemon/discovery.h) are resolved by a thread, immediately and then at intervals.
 * A new address gets a stream, and the stream to an address that is gone is closed. A name that
 * does not resolve keeps its last addresses, so a failing name server disconnects nothing.
 *
 * Any thread may call these functions. A list without "dns+" entries never changes, so it needs no
 * resolver thread and no lock.
 * Limits: the first DAEMON_ADDRS_MAX instances are used.
 */
#ifndef TC_DAEMON_RPC_PEERS_H
#define TC_DAEMON_RPC_PEERS_H

#include "daemon/log.h"
#include "daemon/options.h"
#include "rpc/peer.h"

struct daemon_peers;

struct daemon_peers_config {
    struct rpc *rpc;
    const struct daemon_addrs *entries; /* its strings must outlive the peers */
    struct rpc_peer_config peer;        /* for every stream; `target` is ignored */
    struct daemon_log *log;             /* may be NULL */
    uint32_t interval_ms;               /* interval between DNS lookups; 0 means 1000 */
};

/* The current streams, in the order of the entries. A "dns+" entry adds no streams until it has
 * been resolved. */
struct daemon_peer_list {
    size_t count;
    struct rpc_peer *at[DAEMON_ADDRS_MAX];
    const char *targets[DAEMON_ADDRS_MAX];
};

/* Errors: those of rpc_peer_open for a plain entry, and of daemon_worker_start. */
TC_MUST_USE tc_err daemon_peers_open(const struct daemon_peers_config *config,
                                     struct daemon_peers **ret_peers);
/* Close every stream and free `p`. Blocks. NULL is a no-op. */
void daemon_peers_close(struct daemon_peers *p);
/* Return the current list. The list and its streams stay valid until daemon_peers_release. Until
 * then, do not block or call this function again. */
const struct daemon_peer_list *daemon_peers_acquire(struct daemon_peers *p);
void daemon_peers_release(struct daemon_peers *p);
size_t daemon_peers_count(struct daemon_peers *p);
/* Return true if the list has a "dns+" entry. */
bool daemon_peers_may_change(const struct daemon_peers *p);
/* Return the stream to the target, or NULL if the list has none. */
struct rpc_peer *daemon_peer_list_find(const struct daemon_peer_list *list, const char *target);

#endif
