/* where: nodes come back at other addresses, one or all at once, also at one that was another
 * node's. A message to an address reaches who answers there now, or nobody. One address never
 * changes: that of a memds, where stores ask for each other. */
#ifndef TC_SIM_STORE_ADDRESSES_H
#define TC_SIM_STORE_ADDRESSES_H

#include "core/addrbook/addrbook.h"
#include "engine/store/store.h"

struct world;
struct world_node;

enum {
    WORLD_ADDRS_MAX = 32,
    WORLD_ADDR_BYTES = 16,
};

struct world_where {
    uint32_t holders[WORLD_ADDRS_MAX]; /* node + 1; 0: nobody answers there */
    struct addrbook memds;
    uint64_t move_count;
};

extern const char *const world_seeds[1]; /* of every store */

void world_where_init(struct world *w);
void world_where_deinit(struct world *w);
/* Of this node now, as text. */
void world_where_addr(const struct world_node *n, char ret_addr[WORLD_ADDR_BYTES]);
/* Its process begins: at another address than before, perhaps. */
void world_where_start(struct world_node *n);
/* Who answers there; UINT32_MAX: nobody. */
uint32_t world_where_find(const struct world *w, const char *addr);
bool world_where_is_memds(const char *addr);
/* The node of that member, wherever it is. */
uint32_t world_where_member(const Tercet__Pb__Member *m);
/* One, two or all nodes begin again elsewhere: clients must be served all the same. */
void world_where_end(struct world *w);

#endif
