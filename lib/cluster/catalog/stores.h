/* catalog_stores: discovers the storage nodes of a cluster, starting from a few seed addresses.
 *
 * The first node that responds supplies its address book (engine/addrbook/exchange.h). The result
 * holds the nodes listed in the node directory and the nodes that were heard from within the last
 * STORES_HEARD_WITHIN_S seconds. New, moved and removed nodes are therefore picked up
 * automatically.
 *
 * A seed that is not in the address book is included if it responds as a storage node, or if the
 * node directory does not exist yet. A metadata server (memds) can be a seed too, which allows
 * discovery after every storage node has changed its address.
 *
 * Calls block, and the struct is used by one thread. The arrays move when the list changes, but the
 * address strings stay valid until catalog_stores_deinit. The list is not capped: placement applies
 * CLUSTER_STORES_MAX.
 */
#ifndef TC_CLUSTER_CATALOG_STORES_H
#define TC_CLUSTER_CATALOG_STORES_H

#include "base/map.h"
#include "cluster/catalog/catalog.h"
#include "core/addrbook/addrbook.h"

enum {
    STORES_HEARD_WITHIN_S = 30,
    STORES_DEADLINE_MS = 800, /* timeout for one node */
    STORES_TOTAL_DEADLINE_MS =
        2500, /* timeout for all nodes; the next call starts at another node */
};

struct catalog_store {
    uint8_t id[ADDRBOOK_UUID_BYTES]; /* all zeros: the store at this address is unknown */
    const char *addr;
    bool seed; /* this store is one of the seeds */
};

struct catalog_stores {
    struct rpc *rpc;
    const char *const *seeds; /* borrowed */
    size_t seed_count;
    uint8_t (*seed_ids)[ADDRBOOK_UUID_BYTES]; /* store last seen at each seed */
    struct tc_map strings;                    /* every address that was ever in the list */
    struct catalog_store *at;
    const char **addrs; /* the addresses in `at` */
    size_t count;
    /* Stores of the node directory whose address another store has taken. They follow the first
     * `count` elements of both arrays, and cannot be called. */
    size_t displaced_count;
    bool has_directory; /* the list includes the nodes of the node directory */
    size_t turn;        /* index of the node to query first */
};

/* Initialize the node list to the seeds. Sends no requests. */
void catalog_stores_init(struct catalog_stores *s, struct rpc *rpc, const char *const *seeds,
                         size_t seed_count);
/* A zeroed struct can be freed too. */
void catalog_stores_deinit(struct catalog_stores *s);
/* Refresh the node list, and return true if s->addrs changed. Known nodes keep their order. If no
 * node responds, the list is unchanged. Takes at most STORES_TOTAL_DEADLINE_MS, plus the time
 * needed to identify unknown seeds. */
bool catalog_stores_find(struct catalog_stores *s);

/* Return true if s->at[i] is displaced. `s` may be NULL. */
static inline bool catalog_stores_is_displaced(const struct catalog_stores *s, size_t i) {
    return s && i >= s->count && i < s->count + s->displaced_count;
}

#endif
