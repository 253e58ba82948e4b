/* A replica's applied schema, which defines the indexes and TTL rows that its group maintains.
 *
 * The encoded schema is stored in the descriptor's Partition. Every CONF entry carries it in the
 * bytes that Paxos does not interpret (the driver bytes): a membership change repeats the schema,
 * and a schema change (SetSchema) is a CONF entry with unchanged members. The higher version always
 * wins, and an entry that carries no schema leaves the current schema unchanged.
 */
#ifndef TC_ENGINE_STORE_REPLICA_SCHEMA_H
#define TC_ENGINE_STORE_REPLICA_SCHEMA_H

#include "core/index/index.h"
#include "engine/store/store_private.h"

/* Decode the descriptor's schema into r->data.schema. Call it whenever the descriptor is
 * replaced. */
void store__schema_load(struct replica *r);
void store__schema_free(struct replica *r);
/* Return true if the schema is empty or this release can decode it. */
bool store__schema_valid(struct tc_slice schema);
/* Replace the partition's schema if `schema` has a higher version. */
void store__schema_keep_newer(Tercet__Pb__Partition *to, struct tc_slice schema);
/* Return true if a split must keep all items with the same partition key hash together. That is the
 * case if the table has a local index. */
bool store__schema_splits_at_hashes(const struct replica *r);

#endif
