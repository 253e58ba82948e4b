/* admit: the table limits as this router enforces them.
 *
 * Each provisioned table has a read and a write share of the table's throughput; an on-demand table
 * has one for each maximum that it was given, or that the account has. A table with traffic asks
 * its gac node once a second for the next rate, and at once when it has run dry (core/quota).
 * Without any gac the shares go on as core/quota/share.h says; without --gac this router divides
 * the table by itself. What has no limit is admitted here and held by the partitions' own buckets
 * at storage.
 *
 * Threads: all functions are thread-safe, short and non-blocking, but for new and free.
 */
#ifndef TC_ROUTER_ADMIT_H
#define TC_ROUTER_ADMIT_H

#include "daemon/log.h"
#include "daemon/options.h"
#include "proto/table.pb-c.h"
#include "rpc/rpc.h"

enum {
    ADMIT_TABLES_MAX = 65536,
    ADMIT_SAVED_MS = 300000,       /* of a provisioned table's limit, saved up by all routers */
    ADMIT_MAXIMUM_SAVED_MS = 1000, /* the same, of an on-demand table's maximum */
};

struct admit;

struct admit_config {
    struct rpc *rpc;
    const struct daemon_addrs *gac; /* may be empty: every table is held to its limit here alone */
    const char *router;             /* this node's name */
    uint64_t on_demand_units_max;   /* the account's limit for each on-demand table; 0: none */
    struct daemon_log *log;         /* may be NULL */
};

TC_MUST_USE tc_err admit_new(const struct admit_config *config, struct admit **ret_admit);
/* Call before rpc_stop. NULL is a no-op. Blocks. */
void admit_free(struct admit *a);

/* May a request be sent now? The exact cost is charged when it is known. A refusal is counted as
 * demand, so that the share follows. */
bool admit_open(struct admit *a, const Tercet__Pb__TableDescriptor *table, bool write);
/* Is it the account's limit that holds the table, rather than its own or none? */
bool admit_is_held_by_account(const struct admit *a, const Tercet__Pb__TableDescriptor *table,
                              bool write);
/* Charge what a request consumed, in milli-units. */
void admit_charge(struct admit *a, const Tercet__Pb__TableDescriptor *table, bool write,
                  uint64_t cost_mu);

#endif
