/* catalog: reads and conditionally writes the records of the system tables, through the leader of
 * the system group (group 1).
 *
 * Calls block, and a catalog is used by one thread. The client discovers the leader by trying
 * storage nodes: a node that is not the leader responds with the newest membership it knows. In a
 * large cluster, where few nodes have a replica of the group, it asks many nodes at once. A write
 * keeps the same request ID across retries, so it is never applied twice
 * (docs/internals/decisions/0002).
 */
#ifndef TC_CLUSTER_CATALOG_CATALOG_H
#define TC_CLUSTER_CATALOG_CATALOG_H

#include "base/arena.h"
#include "engine/system/tables.h"
#include "rpc/peer.h"

enum {
    CATALOG_DEADLINE_MS = 3000,
    CATALOG_MEMBERS_MAX = 8,
};

struct catalog_stores;

struct catalog {
    struct rpc *rpc;
    const char *const *addrs; /* HOST:PORT of each storage node; the strings are borrowed */
    size_t addr_count;
    struct catalog_stores *stores;       /* the source of `addrs`, or NULL */
    uint64_t found_ns;                   /* time of the last discovery; 0 makes the next one due */
    struct rpc_peer **peers;             /* one for each address; NULL until it is first used */
    size_t leader_index;                 /* index of the node to try first */
    uint64_t epoch;                      /* last known epoch of group 1 */
    size_t members[CATALOG_MEMBERS_MAX]; /* indexes of the last known members of group 1 */
    size_t member_count;
    size_t members_tried; /* by this request, since its last search */
};

/* Start from the seeds, which are borrowed. Connections are opened when they are needed. Without
 * any address, requests fail with TC_EINVAL. */
void catalog_open(struct catalog *s, struct rpc *rpc, const char *const *seeds, size_t seed_count);
/* Close or disconnect the catalog before the RPC layer stops. A zeroed struct can be closed too. */
void catalog_close(struct catalog *s);
/* Update `addrs` (see catalog_stores_find) and return true, unless that was done less than
 * age_max_ms ago. The array may move, but its strings stay valid until catalog_close. */
bool catalog_discover(struct catalog *s, uint64_t age_max_ms);
/* Close the connections, to save their heartbeats. The next request looks for the leader again. */
void catalog_disconnect(struct catalog *s);

/* A caller that chooses the storage nodes itself uses the next three functions in place of
 * catalog_open, catalog_close and catalog_discover. Errors: TC_EINVAL (no address) */
TC_MUST_USE tc_err catalog_init(struct catalog *s, struct rpc *rpc, const char *const *addrs,
                                size_t addr_count);
void catalog_deinit(struct catalog *s);
/* Replace the list of storage node addresses. On failure, the old list stays in effect. */
TC_MUST_USE tc_err catalog_move(struct catalog *s, const char *const *addrs, size_t addr_count);

/* Read every record of a kind. Errors: TC_EUNAVAILABLE (no leader responded in time), TC_ECORRUPT
 */
TC_MUST_USE tc_err catalog_read(struct catalog *s, const char *kind, struct tc_arena *arena,
                                struct catalog_records *ret_records);
/* Like catalog_read, but skip records whose name sorts before `first`, which may be empty. */
TC_MUST_USE tc_err catalog_read_from(struct catalog *s, const char *kind, struct tc_slice first,
                                     struct tc_arena *arena, struct catalog_records *ret_records);
/* Like catalog_read_from, but also skip records whose name sorts after `last`, unless it is empty.
 */
TC_MUST_USE tc_err catalog_read_between(struct catalog *s, const char *kind, struct tc_slice first,
                                        struct tc_slice last, struct tc_arena *arena,
                                        struct catalog_records *ret_records);
/* Read about a megabyte of the records whose name sorts after `after`, which may be empty. Set
 * *ret_more if further records may follow. Errors: as catalog_read. */
TC_MUST_USE tc_err catalog_read_page(struct catalog *s, const char *kind, struct tc_slice after,
                                     struct tc_arena *arena, struct catalog_records *ret_records,
                                     bool *ret_more);
/* Read one record. If it does not exist, *ret_record is zeroed. Errors: as catalog_read. */
TC_MUST_USE tc_err catalog_get(struct catalog *s, const char *kind, struct tc_slice name,
                               struct tc_arena *arena, struct system_record *ret_record);
/* Errors: TC_ENOTFOUND, and those of catalog_read. All set *ret_table to NULL. */
TC_MUST_USE tc_err catalog_get_table(struct catalog *s, const char *name, struct tc_arena *arena,
                                     Tercet__Pb__TableDescriptor **ret_table);
/* Write the record `r` if its stored version equals `expected`. An expected version of 0 means that
 * the record must not exist.
 *    Errors   TC_ESTALE (the stored version differs), TC_EUNAVAILABLE, TC_EUNKNOWN */
TC_MUST_USE tc_err catalog_write(struct catalog *s, const struct system_record *r,
                                 uint64_t expected);
/* Delete the record if its version is `expected`. */
TC_MUST_USE tc_err catalog_delete(struct catalog *s, const char *kind, struct tc_slice name,
                                  uint64_t expected);

#endif
