/* Queries on the members of a global table (docs/internals/protocols/global.md). */
#ifndef TC_SCHEMA_MEMBERS_H
#define TC_SCHEMA_MEMBERS_H

#include "base/slice.h"
#include "proto/table.pb-c.h"

enum {
    SCHEMA_MEMBERS_MAX = 16,
    SCHEMA_REGION_BYTES_MAX = 32,
};

bool schema_member_is_removed(const Tercet__Pb__GlobalState *g, uint32_t number);
/* These return NULL if there is no such member, or if it was removed. `g` may be NULL. */
Tercet__Pb__GlobalMember *schema_member(const Tercet__Pb__GlobalState *g, uint32_t number);
Tercet__Pb__GlobalMember *schema_member_in(const Tercet__Pb__GlobalState *g, const char *region);
/* Return what this region last saw of another member, or NULL. */
Tercet__Pb__GlobalPeer *schema_peer(const Tercet__Pb__GlobalState *g, uint32_t number);
/* Return true if the table is a replica that does not serve clients yet. */
bool schema_replica_is_creating(const Tercet__Pb__TableDescriptor *d);
/* Return how this region is leaving the table. */
Tercet__Pb__GlobalDeparture schema_own_departure(const Tercet__Pb__GlobalState *g);
/* Return false while a table, or this region's replica of it, is being created or deleted. */
bool schema_table_serves(const Tercet__Pb__TableDescriptor *d);
/* Return true while the table, one of its indexes or one of its captures is in a transient state.
 */
bool schema_table_is_changing(const Tercet__Pb__TableDescriptor *d);
/* Return true if this other region has a replica of the table, or had one earlier. */
bool schema_has_had_peer(const Tercet__Pb__TableDescriptor *d, struct tc_slice region);

#endif
