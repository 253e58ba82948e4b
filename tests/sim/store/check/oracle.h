/* The oracle, which knows what clients may have seen; oracle.c describes it. */
#ifndef TC_SIM_STORE_CHECK_ORACLE_H
#define TC_SIM_STORE_CHECK_ORACLE_H

#include "engine/store/store.h"
#include "sim/store/workload/kind.h"

struct world;
struct world_group;
struct world_node;

/* Record a response as it leaves its node. From then on a client may know its index. */
void world_oracle_record(struct world *w, uint32_t group, enum world_kind kind, tc_err err,
                         uint64_t index);
/* Return the highest index that had been reported at at_ns. */
uint64_t world_oracle_reported(const struct world_group *g, uint64_t at_ns);
/* Send a strong read to a random node and schedule the next one. */
void world_oracle_next(struct world *w);
void world_oracle_send(struct world_node *n, uint32_t group, uint32_t key);
bool world_oracle_owns(uint64_t token);
void world_oracle_reply(struct world *w, const struct store_effect *e);

#endif
