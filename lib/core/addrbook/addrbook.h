/* addrbook: maps store UUIDs to network addresses and resolves conflicting claims.
 *
 * A store's UUID is permanent, but its address may change when it restarts. A store announces its
 * address together with `since`, the boot number at which it started using that address. Stores
 * gossip what they know, and the highest `since` wins. `since` is 0 for an address that comes from
 * a stored record, or from a peer that does not count boots. Such an address never overrides one
 * with a nonzero `since`.
 *
 * A store's own claim (addrbook_heard) outranks a third party's (addrbook_reported). If a store was
 * recently heard from at its known address, a claim of a new address is ignored, because it could
 * come from a process started on a copy of the store's data directory. The newer address is
 * accepted once the old one has been inactive for hold_ns. If both addresses stay active, the store
 * has been duplicated (ADDRBOOK_TWINS) and the operator must be alerted.
 *
 * The module does no I/O and is single-threaded. The caller passes in all times, which must come
 * from one monotonic clock. At most ADDRBOOK_ENTRIES_MAX entries are kept on the heap. When the
 * book is full, the least recently active store is evicted; cluster members are evicted last.
 */
#ifndef TC_CORE_ADDRBOOK_H
#define TC_CORE_ADDRBOOK_H

#include "base/buf.h"
#include "core/cluster/cluster_limits.h"

enum {
    ADDRBOOK_UUID_BYTES = 16,
    ADDRBOOK_ADDR_BYTES = 128,                     /* including the terminating NUL */
    ADDRBOOK_ENTRIES_MAX = 2 * CLUSTER_STORES_MAX, /* leaves room for stores that have left */
};

struct addrbook_place {
    uint8_t store[ADDRBOOK_UUID_BYTES];
    uint64_t since;
    char addr[ADDRBOOK_ADDR_BYTES];
};

struct addrbook_entry {
    struct addrbook_place place;
    uint64_t heard_ns; /* when the store was last heard at this address; 0 if never */
    uint64_t spoke_ns; /* when any node last heard from it; 0 if unknown */
    uint64_t rival_ns; /* when another address began to claim this store; 0 if none does */
    uint64_t rival_last_ns;
    bool listed; /* set by the caller: the store is a cluster member */
};

struct addrbook {
    struct tc_buf entries; /* struct addrbook_entry[] */
    struct tc_buf order;   /* uint32_t[]: indexes of the entries, sorted by UUID */
    uint64_t hold_ns;
};

enum addrbook_verdict {
    ADDRBOOK_KNOWN, /* nothing new */
    ADDRBOOK_NEWS,  /* the store is new or its address changed */
    ADDRBOOK_STALE, /* ignored: the claim is from an earlier boot */
    ADDRBOOK_DOUBT, /* ignored: the store is still live at its known address */
    /* Like DOUBT, but the conflict persists, so a copy of the store is running. This verdict is
     * returned periodically. */
    ADDRBOOK_TWINS,
};

void addrbook_init(struct addrbook *b, uint64_t hold_ns);
void addrbook_deinit(struct addrbook *b);

/* Fill *p. Return false if the UUID has the wrong length or the address is empty or too long. */
bool addrbook_place_set(struct addrbook_place *p, struct tc_slice store, const char *addr,
                        uint64_t since);

/* Record a store's own claim of its address. On STALE, DOUBT or TWINS the caller must discard the
 * store's message. */
enum addrbook_verdict addrbook_heard(struct addrbook *b, const struct addrbook_place *p,
                                     uint64_t now_ns);
/* Record an address reported by a third party. spoke_ns is when any node last heard from the store,
 * or 0 if that is unknown. */
enum addrbook_verdict addrbook_reported(struct addrbook *b, const struct addrbook_place *p,
                                        uint64_t spoke_ns, uint64_t now_ns);
/* Set whether the store is a cluster member. */
void addrbook_list(struct addrbook *b, struct tc_slice store, bool listed);

/* Return the store's entry, or NULL if it is unknown. Valid until the next change. */
const struct addrbook_entry *addrbook_find(const struct addrbook *b, struct tc_slice store);
size_t addrbook_count(const struct addrbook *b);
const struct addrbook_entry *addrbook_at(const struct addrbook *b, size_t at);
/* Return true if the store was heard at its known address within the last hold_ns. */
bool addrbook_live(const struct addrbook *b, const struct addrbook_entry *e, uint64_t now_ns);

#endif
