/* Encryption at rest. The cluster's key generation rises at regular intervals during the faults,
 * and each running store learns it in its next tick. */
#ifndef TC_SIM_STORE_NODE_KEYS_H
#define TC_SIM_STORE_NODE_KEYS_H

struct world;
struct world_node;

/* Add the root key and a source of salts to the node's environment. */
void world_keys_init(struct world_node *n);
void world_keys_follow(struct world_node *n);
/* Check that every store drops its earlier generations, and that no disk has plain data. */
void world_keys_check(struct world *w);

#endif
