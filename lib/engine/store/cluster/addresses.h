/* Tracks the network address of this store and of all others (core/addrbook).
 *
 * Store addresses are copied into member records, the node directory and partition records. The
 * copies in memory always hold the latest known address. When this store learns that another store
 * has moved, it updates all copies. It then pushes each partition that it leads to memds again,
 * with a higher count of address changes (Partition.moves) to mark the record as newer.
 *
 * New addresses spread through heartbeats and through a query (engine/addrbook/exchange.h). The
 * query goes to the seeds and to each known store in rotation, frequently after a start and then
 * every two seconds, or every four in a large cluster. Even if all stores have
 * moved, they find each other as long as they share one seed.
 *
 * The address book is saved in the file `addresses` (docs/internals/formats/addresses.md).
 *
 * A store that starts at a new address probes its old address. It also probes any other address
 * that a peer reports for it. If a store with the same UUID responds, one of the two processes is
 * using a copy of the data directory, and the process that started later exits.
 */
#ifndef TC_ENGINE_STORE_CLUSTER_ADDRESSES_H
#define TC_ENGINE_STORE_CLUSTER_ADDRESSES_H

#include "core/addrbook/addrbook.h"
#include "engine/store/runtime/call.h"
#include "engine/store/store_private.h"

struct store_addresses {
    struct addrbook book; /* includes this store's own address */
    struct addrbook_place self;
    char elsewhere[STORE_ADDR_BYTES_MAX]; /* another address reported for this store, or "" */
    char probed[STORE_ADDR_BYTES_MAX];    /* address and time of the last duplicate probe */
    uint64_t probed_ns;
    uint64_t query_ns; /* time of the next address query */
    size_t turn;
    uint64_t save_ns;   /* earliest time for the next save */
    uint64_t report_ns; /* earliest time to log a duplicate store again */
    bool moved;         /* a store has moved: the addresses in memory must be updated */
    bool saving;        /* the file is being saved */
    bool dirty;         /* the file is out of date */
};

/* Load the address book. Call it after loading the store's identity, and before loading anything
 * that contains an address.
 *   Errors   TC_EIO, TC_EFULL */
TC_MUST_USE tc_err store__addresses_open(struct store *s);
void store__addresses_close(struct store *s);

/* Return the address of a store, or NULL if it is unknown. */
const char *store__addresses_find(const struct store *s, struct tc_slice uuid);
/* Learn an address from a member or directory record. If `newer` is set, `addr` replaces any
 * address learned from earlier records. */
void store__addresses_learn(struct store *s, struct tc_slice uuid, const char *addr, bool newer);
/* Learn the sender's address from a heartbeat. Returns false if the heartbeat must be dropped
 * because it comes from a duplicate or an earlier incarnation of that store. */
bool store__addresses_accept_heartbeat(struct store *s, const Tercet__Pb__NodeBeat *beat);
/* Replace a heap-allocated address string with the latest known address of the store `uuid`. */
void store__addresses_correct(const struct store *s, ProtobufCBinaryData uuid, char **addr);
void store__addresses_correct_partition(const struct store *s, Tercet__Pb__Partition *p);
/* In the address book, mark the stores that the node directory lists as cluster members. Call it
 * when the directory changes. */
void store__addresses_list(struct store *s);
static inline bool store__addresses_own(const struct store *s, const struct addrbook_place *p) {
    return memcmp(p->store, s->uuid, sizeof s->uuid) == 0;
}

/* Process the response to an address query or a duplicate probe. */
void store__addresses_call_done(struct store *s, const struct store_call *c, tc_err err,
                                struct tc_slice payload);
void store__addresses_tick(struct store *s, uint64_t now_ns);
uint64_t store__addresses_deadline_ns(const struct store *s);

#endif
