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

struct world_derived {
    struct tc_prng prng;
    uint64_t version; /* newest schema version requested */
    uint64_t tag;
    bool ttl;
    struct tc_buf schema;
    uint64_t expired_count; /* items that the groups deleted because they expired */
};

void world_derived_init(struct world *w);
void world_derived_deinit(struct world *w);
/* Return true if the groups that descend from this root keep derived rows. */
bool world_has_derived_rows(const struct world *w, uint32_t root);
/* Return the encoded initial schema of the group, or an empty slice if it has none. */
struct tc_slice world_derived_schema(const struct world *w, uint32_t group);
/* The attributes from which rows are derived. world_derived_add() fills them in for op and adds
 * them to b, which borrows them until they are deinitialized. Only `whole` items get l and t. */
struct world_derived_attrs {
    struct tc_buf sk, l, t;
};
void world_derived_add(const struct world *w, const struct world_op *op, bool whole,
                       struct item_builder *b, struct world_derived_attrs *attrs);
void world_derived_attrs_deinit(struct world_derived_attrs *attrs);
/* Append the sort key, which is the same for every item. */
void world_derived_append_range(struct tc_buf *key);
/* Return the item's expiry time in seconds, or 0 if it never expires. */
uint64_t world_derived_expiry_s(struct tc_slice item);
/* Send the current schema, or sometimes a new one, to all existing groups. */
void world_derived_next(struct world *w);
/* Enable expiry, then wait until all groups have backfilled their expiry rows and deleted the
 * expired items. */
void world_derived_settle(struct world *w);
/* Check that the derived rows of every replica match its items. */
void world_derived_check(struct world *w);

#endif
