/* A global index on the table of the second group: schemas, delivery of rows, and the checker. */
#ifndef TC_SIM_STORE_INDEX_H
#define TC_SIM_STORE_INDEX_H

#include "base/map.h"
#include "base/prng.h"
#include "engine/store/store.h"

struct world;
struct world_node;
struct world_parcel;
struct world_shipment;

/* The rows of one store effect that go to one index group. A part is kept until it has a
 * response. */
struct world_part {
    uint64_t id;
    uint32_t node; /* the sender */
    uint64_t life; /* the sender's life; a restarted sender knows nothing of the part */
    struct world_shipment *shipment;
    size_t first;
    size_t count;
    uint32_t to;
    uint32_t attempts;
    uint64_t begun_ns;
    uint64_t request_id[2];
};

struct world_index {
    uint32_t base; /* root groups of the table and of the index */
    uint32_t root;
    struct tc_buf schema;     /* schema of the table's groups */
    struct tc_buf own_schema; /* schema of the index's groups */
    struct tc_prng prng;
    struct tc_map parts; /* id -> struct world_part */
    uint64_t part_count;
    uint64_t
        busy_until_ns;  /* until then clients barely pause, because the schema is being changed */
    uint64_t row_count; /* rows written to the index's logs */
};

/* ---- index.c */
/* Create the schemas and keys of the table and its index. Call before the groups are created. */
void world_index_init(struct world *w);
void world_index_deinit(struct world *w);
/* Return the encoded initial schema of the group, or an empty slice if it has none. */
struct tc_slice world_index_schema(const struct world *w, uint32_t group);
/* Send the schema with the index to every group of the table that does not have it yet. */
void world_index_schema_next(struct world *w);
/* Wait until all outboxes are empty and the backfill is complete. Fails the run on timeout. */
void world_index_settle(struct world *w);

/* ---- index_send.c */
/* Send the index rows of a store effect. */
void world_index_send(struct world_node *n, const struct store_effect *e);
void world_index_deliver(struct world_node *n, const struct world_parcel *p);
bool world_index_owns(uint64_t token);
void world_index_reply(struct world_node *n, const struct store_effect *e);
void world_index_retry(struct world *w, uint64_t arg);
/* Free the parts that are still in flight at the end of the run. */
void world_index_parts_deinit(struct world *w);

/* ---- check/index_check.c */
/* Check, using only the archived logs, that the index has exactly one row for each indexed item. */
void world_index_check(struct world *w);

#endif
