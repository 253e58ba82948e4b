/* Unary calls between regions, which have different CAs.
 *
 * A region's certificate has two subject alternative names: the URI urn:tercet:region:NAME and the
 * DNS name NAME.region.tercet. Clients and servers accept it only if it was issued by the CA that
 * they trust for that NAME. A server checks this for every call, before it reads the request, and
 * responds to other callers with TC_EAUTH. Cluster names are not compared.
 *
 * Use rpc_server_start, rpc_stats and rpc_stop as for any other instance.
 */
#ifndef TC_RPC_REGION_H
#define TC_RPC_REGION_H

#include "rpc/server.h"
#include "rpc/unary.h"

#define RPC_REGION_URI_PREFIX "urn:tercet:region:"
#define RPC_REGION_DNS_SUFFIX ".region.tercet"

enum {
    /* Replaces RPC_UNARY_CALLS_MAX, because every busy group has several calls per round trip. */
    RPC_REGION_CALLS_MAX = 16384,
};

struct rpc_channel;

/* Like rpc_start, for an instance that talks only to other regions. Also fails with TC_EINVAL
 * unless config->tls has a certificate for `region` and the CA that issued it. */
TC_MUST_USE tc_err rpc_region_start(const struct rpc_config *config, const char *region,
                                    struct rpc **ret_rpc);
/* Append this region's CA certificates as PEM. Reloads the TLS files if they have changed. */
void rpc_region_own_ca(struct rpc *rpc, struct tc_buf *ret_pem);
/* Replace the CA certificates that are trusted for a region; NULL means none. The caller must close
 * its channels to that region. Errors: TC_EINVAL (no certificate; none is trusted then) */
TC_MUST_USE tc_err rpc_region_trust(struct rpc *rpc, const char *region, const char *ca_pem);
/* Return the authenticated region of the caller, or NULL on an ordinary instance. The name is valid
 * until the reply. */
const char *rpc_call_region(const struct rpc_call *call);

/* Create one connection, which its first call establishes. Replace it when it has failed.
 * Errors: TC_EINVAL (target), TC_EAUTH (the region is not trusted) */
TC_MUST_USE tc_err rpc_channel_open(struct rpc *rpc, const char *region, const char *target,
                                    struct rpc_channel **ret_channel);
/* Like rpc_unary. Also fails with TC_EUNAVAILABLE if the connection is known to be lost. */
TC_MUST_USE tc_err rpc_channel_call(struct rpc_channel *channel, const char *method,
                                    struct tc_slice payload, uint32_t deadline_ms,
                                    rpc_reply_fn done, void *user);
/* Calls in flight continue. Does not block, and must precede rpc_stop. NULL is a no-op. */
void rpc_channel_close(struct rpc_channel *channel);

#endif
