/* Spreads the history of events through the cluster, so that it outlives any one process and can be
 * read from any daemon without a quorum.
 *
 * A daemon exchanges new events, in both directions, with the daemons that its options name. It
 * calls a peer when it has events for it or has lost the connection, and otherwise polls the peers
 * in turn. The calls use the health method (proto/health.proto).
 *
 * Thousands of daemons may share a peer. After a failed call, each backs off for a random time and
 * sends no events until the peer responds. A peer that has restarted is sent earlier events only if
 * it lacks some, and after a random delay.
 *
 * One thread at a time may use an exchange. */
#ifndef TC_DAEMON_RPC_EVENT_EXCHANGE_H
#define TC_DAEMON_RPC_EVENT_EXCHANGE_H

#include "daemon/events/events.h"
#include "daemon/options.h"
#include "rpc/server.h"

struct event_exchange;

/* The arguments must outlive the exchange. */
struct event_exchange *event_exchange_new(struct events *events, struct rpc *rpc,
                                          const struct daemon_options *options);
void event_exchange_free(struct event_exchange *x);
/* Resolve the peers' names, and choose the next peer to poll. Blocks on the name server. */
void event_exchange_refresh(struct event_exchange *x);
/* Call the peers that are due, concurrently. Blocks for at most `deadline_ms`. */
void event_exchange_run(struct event_exchange *x, uint32_t deadline_ms);
/* Run once more before the daemon stops, without backing off. */
void event_exchange_flush(struct event_exchange *x, uint32_t deadline_ms);

/* Respond to a peer or a reader. Does not block. */
void event_exchange_serve(struct events *events, struct rpc_call *call,
                          const Tercet__Pb__EventBatch *request);

#endif
