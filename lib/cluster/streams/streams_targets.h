/* The addresses of the tercet-streams daemons, and the choice among them (core/failover).
 *
 * A thread resolves the "dns+" entries at the start, and then at most once a second while calls are
 * being made. A name that does not resolve keeps its last addresses. Those may be out of date after
 * an idle period, so a call that reaches none of them tries the name itself.
 *
 * All functions are thread-safe. Only streams_targets_free blocks. */
#ifndef TC_CLUSTER_STREAMS_STREAMS_TARGETS_H
#define TC_CLUSTER_STREAMS_STREAMS_TARGETS_H

#include "cluster/streams/streams_client.h"
#include "core/failover/failover.h"

struct streams_targets;

/* The attempts of one call. It starts zeroed. */
struct streams_attempts {
    struct failover_servers tried;
    char address[RPC_NAME_BYTES_MAX]; /* of the current attempt */
    bool has_alternative;             /* another daemon remains to be tried */
    bool reached_daemon;
};

TC_MUST_USE tc_err streams_targets_new(const struct daemon_addrs *entries, struct daemon_log *log,
                                       struct streams_targets **ret_targets);
void streams_targets_free(struct streams_targets *t);
/* Begin the next attempt. Returns false if no address is left. */
bool streams_targets_next(struct streams_targets *t, uint64_t key, struct streams_attempts *a);
/* End the current attempt. Later calls avoid a daemon that did not respond. */
void streams_targets_report(struct streams_targets *t, struct streams_attempts *a, bool responded);

#endif
