/* quorum: the membership of a replication group, and quorum arithmetic.
 *
 * A configuration lists the members. While a member is being replaced, the configuration is joint:
 * it has an old and a new set of members, and every decision needs a majority of each set. The
 * functions do no I/O. The structs are fixed-size values and need no allocation.
 *
 * Invariant (quorum_valid): version > 0; replica IDs are nonzero and unique within a set; each set
 * in use has 1 to QUORUM_MEMBERS_MAX members, at least one of them STORAGE.
 */
#ifndef TC_CORE_QUORUM_H
#define TC_CORE_QUORUM_H

#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"

enum {
    QUORUM_MEMBERS_MAX = 7,
    QUORUM_ZONE_BYTES_MAX = 31,
    QUORUM_UUID_BYTES = 16,
    QUORUM_VOTERS_MAX = 2 * QUORUM_MEMBERS_MAX, /* both sets of a joint configuration */
    QUORUM_ENCODED_BYTES_MAX = 1024,
    QUORUM_RID_MAX = 1 << 24, /* exclusive upper bound of replica IDs */
};

enum quorum_role {
    QUORUM_STORAGE = 1, /* log and B-tree: may lead and serve */
    QUORUM_LOG = 2,     /* log only: promises and accepts, never leads or serves */
};

struct quorum_member {
    uint32_t replica_id;
    enum quorum_role role;
    uint8_t store[QUORUM_UUID_BYTES];
    char zone[QUORUM_ZONE_BYTES_MAX + 1]; /* NUL-terminated and zero-padded */
};

struct quorum_set {
    uint32_t count; /* 0: this set is not used */
    struct quorum_member members[QUORUM_MEMBERS_MAX];
};

struct quorum_config {
    uint64_t version;          /* increases by one with each CONF entry */
    struct quorum_set sets[2]; /* sets[1] is used in a joint configuration only */
};

/* The distinct replica IDs of both sets, in ascending order. */
struct quorum_replica_ids {
    uint32_t count;
    uint32_t replica_ids[QUORUM_VOTERS_MAX];
};

bool quorum_valid(const struct quorum_config *c);
static inline bool quorum_is_joint(const struct quorum_config *c) {
    return c->sets[1].count > 0;
}
struct quorum_replica_ids quorum_voters(const struct quorum_config *c);
/* Return the member with this ID, preferring its record in the new set; NULL if there is none. */
const struct quorum_member *quorum_find(const struct quorum_config *c, uint32_t replica_id);
/* Return true if the replica is in either set, so that its promises and acknowledgments count. */
bool quorum_may_vote(const struct quorum_config *c, uint32_t replica_id);
/* Return true if the replica is a member with role STORAGE in every set that includes it. */
bool quorum_may_lead(const struct quorum_config *c, uint32_t replica_id);
bool quorum_may_serve(const struct quorum_config *c, uint32_t replica_id);

/* One replica's value for quorum_reached. Replicas that are not listed count as 0. */
struct quorum_value {
    uint32_t replica_id;
    uint64_t value;
};
/* Return the largest v for which the members whose value is at least v form a quorum, or 0 if there
 * is no such v. If the values are match indexes, the result is the commit index. If they are the
 * send times of acknowledged heartbeats, the result is the start of the lease. */
uint64_t quorum_reached(const struct quorum_config *c, const struct quorum_value *values,
                        size_t count);
/* Return true if replica_ids contains a majority of every set in use. */
bool quorum_has(const struct quorum_config *c, const uint32_t *replica_ids, size_t count);

/* Append the encoding: u8 version = 1 | u64 config version | per set: u8 count, members {u32
 * replica_id, u8 role, 16 bytes store, u8 zone length, zone}. */
void quorum_encode(const struct quorum_config *c, struct tc_buf *out);
/* Errors  TC_ECORRUPT  invalid configuration or trailing bytes; ret_config is unchanged */
TC_MUST_USE tc_err quorum_decode(struct tc_slice bytes, struct quorum_config *ret_config);

#endif
