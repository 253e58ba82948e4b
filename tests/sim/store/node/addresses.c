#include "sim/store/world.h"

#include "base/assert.h"
#include "base/probe.h"

#include <stdio.h>
#include <stdlib.h>

#define MEMDS_ADDR "node:0"

const char *const world_seeds[1] = {MEMDS_ADDR};

void world_address_init(struct world *w) {
    addrbook_init(&w->addresses.memds, 0);
    for (uint32_t i = 0; i < w->swarm.nodes; i++) {
        w->nodes[i].at = i + 1;
        w->addresses.holders[i + 1] = i + 1;
    }
}

void world_address_deinit(struct world *w) {
    addrbook_deinit(&w->addresses.memds);
}

void world_address_format(const struct world_node *n, char ret_addr[WORLD_ADDR_BYTES]) {
    snprintf(ret_addr, WORLD_ADDR_BYTES, "node:%u", n->at);
}

static void assign_new_address(struct world_node *n) {
    struct world_addresses *addresses = &n->w->addresses;
    uint32_t to;
    do
        to = (uint32_t)tc_prng_between(&n->w->streams.addresses, 1, 2 * n->w->swarm.nodes);
    while (addresses->holders[to] != 0 && n->w->nodes[addresses->holders[to] - 1].store != NULL);
    if (addresses->holders[to] != 0 && addresses->holders[to] != n->id + 1) {
        TC_PROBE("sim: a store starts at another store's former address");
        n->w->nodes[addresses->holders[to] - 1].moves = true; /* that node needs a new address */
    }
    if (addresses->holders[n->at] == n->id + 1)
        addresses->holders[n->at] = 0;
    addresses->holders[to] = n->id + 1;
    n->at = to;
    n->moves = false;
    addresses->move_count++;
}

void world_address_start(struct world_node *n) {
    struct world *w = n->w;
    if (w->swarm.moves && !w->calm && n->life > 0)
        n->moves = n->moves || tc_prng_chance(&w->streams.addresses, 1, 2);
    if (n->moves)
        assign_new_address(n);
}

static uint32_t number_of(const char *addr) {
    TC_ASSERT(strncmp(addr, "node:", 5) == 0);
    uint32_t number = (uint32_t)strtoul(addr + 5, NULL, 10);
    TC_ASSERT(number < WORLD_ADDRS_MAX);
    return number;
}

uint32_t world_address_find(const struct world *w, const char *addr) {
    uint32_t holder = w->addresses.holders[number_of(addr)];
    return holder ? holder - 1 : UINT32_MAX;
}

bool world_address_is_memds(const char *addr) {
    return strcmp(addr, MEMDS_ADDR) == 0;
}

uint32_t world_member_node(const Tercet__Pb__Member *m) {
    const char *dash = strrchr(m->node, '-');
    TC_ASSERT(dash != NULL);
    return (uint32_t)strtoul(dash + 1, NULL, 10);
}

void world_address_restart_nodes(struct world *w) {
    uint32_t count = (uint32_t)tc_prng_between(&w->streams.addresses, 1, 3);
    uint32_t first = (uint32_t)tc_prng_below(&w->streams.addresses, w->swarm.nodes);
    if (count == 3)
        count = w->swarm.nodes;
    world_trace(w, "---- %u nodes restart at new addresses", count);
    for (uint32_t i = 0; i < count; i++) {
        struct world_node *n = &w->nodes[(first + i) % w->swarm.nodes];
        n->moves = true;
        world_node_stop(n, /* power= */ false, 20 * (uint64_t)WORLD_MS_NS);
    }
}
