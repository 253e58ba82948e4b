/* Tables with derived rows: a local index and expiry times. Their schemas change under load. */
#ifndef TC_SIM_STORE_DERIVED_H
#define TC_SIM_STORE_DERIVED_H

#include "base/buf.h"
#include "base/prng.h"
#include "core/entry/entry.h"
#include "core/item/item.h"

struct world;
struct world_group;
struct world_op;

struct world_follow {
    struct tc_prng prng;
    uint64_t version; /* newest schema version requested */
    uint64_t tag;
    bool ttl;
    struct tc_buf schema;
    uint64_t expired_count; /* items that the groups deleted because they expired */
};

void world_follow_init(struct world *w);
void world_follow_deinit(struct world *w);
/* Return true if the groups that descend from this root keep derived rows. */
bool world_follow_is(const struct world *w, uint32_t root);
/* Return the encoded initial schema of the group, or an empty slice if it has none. */
struct tc_slice world_follow_schema(const struct world *w, uint32_t group);
/* The attributes from which rows are derived. world_follow_add() fills them in for op and adds them
 * to b, which borrows them until they are deinitialized. Only `whole` items get l and t. */
struct world_follow_attrs {
    struct tc_buf sk, l, t;
};
void world_follow_add(const struct world *w, const struct world_op *op, bool whole,
                      struct item_builder *b, struct world_follow_attrs *attrs);
void world_follow_attrs_deinit(struct world_follow_attrs *attrs);
/* Append the sort key, which is the same for every item. */
void world_follow_append_range(struct tc_buf *key);
/* Return the item's expiry time in seconds, or 0 if it never expires. */
uint64_t world_follow_time(struct tc_slice item);
/* Send the current schema, or sometimes a new one, to all existing groups. */
void world_follow_next(struct world *w);
/* Enable expiry, then wait until all groups have backfilled their expiry rows and deleted the
 * expired items. */
void world_follow_settle(struct world *w);
/* Check that the derived rows of every replica match its items. */
void world_follow_check(struct world *w);

#endif
