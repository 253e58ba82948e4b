/* sim_net: decides whether a message between two nodes is lost, delayed, duplicated, or blocked
 * by a (possibly one-way) partition. The caller delivers the messages.
 *
 * Nodes are numbered from 0. All randomness comes from the given generator.
 */
#ifndef TC_SIM_NET_H
#define TC_SIM_NET_H

#include "base/prng.h"

enum {
    SIM_NET_NODES_MAX = 16,
    SIM_NET_COPIES_MAX = 2,
};

struct sim_net_options {
    uint64_t delay_min_ns;
    uint64_t delay_max_ns;
    uint32_t drop_ppm;
    uint32_t duplicate_ppm;
    uint32_t late_ppm; /* share of messages delayed by late_min_ns to late_max_ns instead */
    uint64_t late_min_ns;
    uint64_t late_max_ns;
};

struct sim_net {
    struct sim_net_options opt;
    struct tc_prng *prng;
    bool cut[SIM_NET_NODES_MAX][SIM_NET_NODES_MAX]; /* [from][to] */
};

/* Return how many copies of a message arrive (0: it is lost), and the delay of each. */
uint32_t sim_net_route(struct sim_net *n, uint32_t from, uint32_t to,
                       uint64_t ret_delays_ns[SIM_NET_COPIES_MAX]);
/* Return true if the link is up. Check again on arrival: a cut also loses messages in flight. */
bool sim_net_open(const struct sim_net *n, uint32_t from, uint32_t to);
void sim_net_cut(struct sim_net *n, uint32_t from, uint32_t to);
void sim_net_heal(struct sim_net *n);
/* Cut all links to (inward) or from (outward) one node. */
void sim_net_isolate(struct sim_net *n, uint32_t node, uint32_t node_count, bool inward,
                     bool outward);

#endif
