/* The members of a group, and the effect of CONF entries on them.
 *
 * A configuration (core/quorum) has replica ids, stores, zones and roles, but no addresses. The
 * addresses are in the CONF entry's driver bytes (data that Paxos does not interpret). Those
 * bytes hold a packed Partition that lists both the old and the new members. The replica
 * remembers each member by its replica id, because messages from a new member can arrive before
 * the change is committed. A replica id is never reassigned to another store.
 *
 * A committed configuration is written to the descriptor before a checkpoint can include it.
 * Each configuration raises the partition's epoch, so a router with an older epoch is corrected
 * in one round trip.
 */
#ifndef TC_ENGINE_STORE_GROUP_MEMBERS_H
#define TC_ENGINE_STORE_GROUP_MEMBERS_H

#include "engine/store/store_private.h"

enum {
    MEMBERS_MAX = 64, /* remembered per group; former members are evicted first */
};

/* Load the members listed in the descriptor. */
void store__members_init(struct replica *r);
void store__members_deinit(struct replica *r);
/* Return the member, or NULL if it is unknown. The result is valid until the store processes its
 * next input. */
const Tercet__Pb__Member *store__members_find(const struct replica *r, uint32_t replica_id);
/* Return true if the member has a valid replica id and store UUID, and names of bounded length. */
bool store__members_valid(const Tercet__Pb__Member *m);
/* Return true if the partition belongs to the group and all its members are valid. */
bool store__members_all_valid(const Tercet__Pb__Partition *p, uint64_t group_id);
/* Remember a member. Set `logged` if `m` comes from the log; `m` then replaces the existing
 * record. */
void store__members_learn(struct replica *r, const Tercet__Pb__Member *m, bool logged);
/* Call this with the entries that a Paxos step has appended or repaired. It remembers the members
 * that any CONF entry among them lists. */
void store__members_logged(struct replica *r, const struct paxos_entry *entries, size_t count);
/* Append the driver bytes for a CONF entry: the configuration's members and the schema. */
void store__members_encode(const struct replica *r, const struct quorum_config *c,
                           struct tc_slice schema, struct tc_buf *out);
/* Fill in this replica's member record. The strings are borrowed from the store. */
void store__members_self(const struct replica *r, Tercet__Pb__Member *m);

/* Apply a committed CONF entry.
 *   Errors   TC_ECORRUPT  the body is invalid
 *            TC_EPENDING, TC_EFULL: call again (replica/descriptor.h) */
TC_MUST_USE tc_err store__members_apply(struct replica *r, struct tc_slice body);
/* Adopt the members and schema that came with a snapshot, if they are newer.
 *   Errors   TC_EPENDING, TC_EFULL: as for store__members_apply */
TC_MUST_USE tc_err store__members_installed(struct replica *r, const Tercet__Pb__Partition *p,
                                            uint64_t config_version);
/* Return the version of the configuration in the descriptor. */
uint64_t store__members_version(const struct replica *r);
/* Return true if the latest configuration is committed, is not joint, and has reached the
 * descriptor. Until then, the members, epoch and schema in r->desc may be out of date. */
bool store__members_settled(const struct replica *r);

#endif
