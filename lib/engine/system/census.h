/* census: a summary of a store's replicas, from which autoadmin decides what to examine
 * (docs/internals/protocols/control-plane.md).
 *
 * Each replica has a state of six bytes that changes only when something of interest happens. A
 * store numbers these changes and keeps the latest ones, so that a poll costs what has changed. The
 * caller holds its own position, which makes a lost response harmless. Every response has a
 * checksum of all states, with which the caller verifies its copy.
 *
 * The module does no I/O. A feed allocates on the heap and is used by one thread.
 */
#ifndef TC_ENGINE_SYSTEM_CENSUS_H
#define TC_ENGINE_SYSTEM_CENSUS_H

#include "base/buf.h"
#include "proto/storage.pb-c.h"

/* The values are part of the protocol. */
enum census_flag {
    CENSUS_PRESENT = 1 << 0,  /* always set, so that no state is 0 */
    CENSUS_HOT = 1 << 1,      /* its load may call for a split */
    CENSUS_NO_TREE = 1 << 2,  /* it is a log replica, or is receiving a copy */
    CENSUS_LEADER = 1 << 3,   /* only a leader sets the flags below */
    CENSUS_RETIRED = 1 << 4,  /* the group was split or merged */
    CENSUS_CHANGING = 1 << 5, /* a membership change or a copy is in progress */
    CENSUS_DEGRADED = 1 << 6, /* fewer than three storage replicas are reachable */
    CENSUS_STRAINED = 1 << 7, /* a member has been silent for PLAN_APART_MS */
    CENSUS_CROWDED = 1 << 8,  /* two members share a zone */
};

enum {
    CENSUS_LOAD_STEP = 20,  /* permille */
    CENSUS_ENTRY_WORDS = 3, /* group id, table id, packed state */
};

/* The fields after `flags` are 0 unless the replica leads. */
struct census_state {
    uint16_t flags;
    uint8_t load;   /* in CENSUS_LOAD_STEP */
    uint8_t size;   /* census_size of its items */
    uint8_t schema; /* the low bits of the schema version */
    uint8_t epoch;  /* the low bits of the epoch */
};

struct census_state census_state_of(const Tercet__Pb__ReplicaInfo *r);
uint64_t census_pack(struct census_state state);
struct census_state census_unpack(uint64_t word);
/* Return a size class that grows by one for about every eighth more bytes. */
uint8_t census_size(uint64_t bytes);
/* Return a replica's contribution to Census.sum, which is 0 for state 0. */
uint64_t census_hash(uint64_t group_id, struct census_state state);

/* These interpret a report in the same way for the census and for the planner. */
bool census_is_retired(const Tercet__Pb__ReplicaInfo *r);
bool census_is_changing(const Tercet__Pb__ReplicaInfo *leader);
/* Return how long the leader has not heard from a member, or UINT64_MAX if it never has. */
uint64_t census_silent_ms(const Tercet__Pb__ReplicaInfo *leader, uint32_t replica_id);

/* A store's recent changes. A zeroed struct is valid once `id` is set. */
struct census_feed {
    uint64_t id; /* not 0, and different after every restart */
    uint64_t changes;
    uint64_t sum;
    size_t replica_count;
    struct tc_buf recent; /* the entries of the last changes */
};

void census_feed_deinit(struct census_feed *f);
/* Record that a replica's packed state has changed. State 0 means that there is no replica. */
void census_feed_change(struct census_feed *f, uint64_t group_id, uint64_t table_id,
                        uint64_t before, uint64_t after);
/* Append an entry to a list of all replicas. */
void census_append(struct tc_buf *entries, uint64_t group_id, uint64_t table_id, uint64_t state);
/* Point c->entries at a list that census_append has built. */
void census_set_entries(Tercet__Pb__Census *c, struct tc_slice entries);
/* Fill in the response for a caller at `since`. It points to `position`, and into the feed until
 * the next change. If ret->whole is set, the caller must supply the entries of all replicas. */
void census_feed_read(const struct census_feed *f, const Tercet__Pb__CensusPosition *since,
                      Tercet__Pb__CensusPosition *position, Tercet__Pb__Census *ret);

#endif
