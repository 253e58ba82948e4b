/* Nodes restart at other addresses, one at a time or all together, and may take an address that
 * belonged to another node. A message reaches the node that currently has the address, if any. Only
 * the address of the memds, where stores look each other up, never changes. */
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

struct world_addresses {
    uint32_t holders[WORLD_ADDRS_MAX]; /* by address: node + 1, or 0 if the address is unused */
    struct addrbook memds;
    uint64_t move_count;
};

extern const char *const world_seeds[1]; /* the seed addresses of every store */

void world_address_init(struct world *w);
void world_address_deinit(struct world *w);
/* Format the node's current address. */
void world_address_format(const struct world_node *n, char ret_addr[WORLD_ADDR_BYTES]);
/* Call when the node's process starts. It may be given a new address. */
void world_address_start(struct world_node *n);
/* Return the node at this address, or UINT32_MAX if there is none. */
uint32_t world_address_find(const struct world *w, const char *addr);
bool world_address_is_memds(const char *addr);
/* Return the node of this member, whatever its current address. */
uint32_t world_member_node(const Tercet__Pb__Member *m);
/* Restart one, two or all nodes at new addresses. Clients must still be served afterwards. */
void world_address_restart_nodes(struct world *w);

#endif
