/* The routing map of a memds node. It stores records, resolves conflicts between their versions and
 * serves lookups.
 *
 * All records are in one Perkle tree (proto/memds.proto): "t/" name -> TableRecord, and "p/"
 * table_id(8, BE) start -> Partition. To decide which of two versions of a record is newer, table
 * records are compared by TableRecord.version and partition records by (epoch, leader_round,
 * moves). Within one epoch, a removal is newer than a record with any leader round.
 *
 * A partition is stored in a compact form (map_compact.c) that refers to its members by their
 * numbers in a table of nodes. Lookups and peers see the record as it was pushed.
 *
 * The map does no I/O and reads no clock. Times are arguments: now_ns is monotonic, now_ms is Unix
 * time, and struct map_time holds both. It is single-threaded, and its heap memory is bounded by
 * record_count_max.
 *
 * The map is warm when it can be assumed complete, so that a missing record means "not found". It
 * becomes warm after a complete sync round with a warm peer, or once a storage node has pushed a
 * record and MAP_WARM_NS have passed in which the map grew by less than MAP_FILLING_RECORDS. Until
 * then, a miss returns TC_EUNAVAILABLE. So does a lookup that falls into a gap between a table's
 * known partitions, even in a warm map.
 *
 * Tombstones are kept for MAP_TOMBSTONE_MS. Suppose that a node has had no update from storage for
 * nearly that long, either directly or through peers. It may have missed a removal whose tombstone
 * has expired, and would then resurrect the record. Such a node therefore discards its map
 * (map_reset_if_isolated). A sync with a peer counts as an update made at the time of that peer's
 * own last update from storage, so two nodes that are cut off together cannot keep each other's
 * maps alive.
 */
#ifndef TC_SERVICES_MEMDS_MAP_H
#define TC_SERVICES_MEMDS_MAP_H

#include "core/perkle/perkle.h"
#include "core/perkle/perkle_sync.h"
#include "proto/memds.pb-c.h"

enum {
    MAP_TOMBSTONE_MS = 10 * 60 * 1000,
    MAP_ISOLATION_MS = 9 * 60 * 1000, /* one minute less, to allow for clock skew */
    MAP_PURGED_COUNT_MAX = 1000,      /* per purge */
    MAP_LOOKUPS_MAX = 4096,           /* per request */
    MAP_FILLING_RECORDS = 1024,
};

#define MAP_WARM_NS UINT64_C(2000000000)

static_assert(MAP_ISOLATION_MS < MAP_TOMBSTONE_MS, "alone for longer than removals are remembered");

struct map_time {
    uint64_t ns; /* monotonic; may stop while the machine is suspended */
    uint64_t ms; /* Unix time; may jump */
};

struct map {
    struct perkle tree;
    struct tc_buf scratch;
    struct tc_buf unpacked;      /* the partition that the last lookup found */
    uint64_t grown_ns;           /* when the map last grew by MAP_FILLING_RECORDS, or was started */
    uint64_t grown_count;        /* the number of records at that time */
    struct map_time last_update; /* last known update from storage; initially the start time */
    bool pushed;                 /* a storage node has pushed a record */
    bool peer_synced;            /* a round with a warm peer has completed */
    bool predates_tables;        /* set after map_init: the map is warm after the first push */
};

struct map_found {
    tc_err err;
    struct tc_slice table;     /* packed TableRecord; empty if not requested */
    struct tc_slice partition; /* packed Partition */
};

struct map_counts {
    uint64_t taken; /* records that were new */
    uint64_t stale; /* records that were older or already known */
    uint64_t refused;
};

/* The state that a peer reports with each sync response. */
struct map_peer_state {
    bool warm;
    uint64_t told_ms_ago;
};

void map_init(struct map *m, uint64_t record_count_max, struct map_time now);
void map_deinit(struct map *m);
bool map_warm(const struct map *m, uint64_t now_ns);

/* Record that a storage node has just sent an update. */
void map_reported(struct map *m, struct map_time now);
/* Return the time since the last update from storage. It is measured on both the monotonic clock
 * and the wall clock, and the larger value is returned. */
uint64_t map_reported_ms_ago(const struct map *m, struct map_time now);
/* If there has been no update from storage for MAP_ISOLATION_MS, discard all records and become
 * cold. Call this before serving or syncing. Returns true if records were discarded; the caller
 * must then not treat any sync round in progress as complete. */
bool map_reset_if_isolated(struct map *m, struct map_time now);

/* Merge the records that a storage node pushed. Each is handled independently, and invalid ones are
 * counted as refused.
 * Errors: TC_ENOMEM if record_count_max was reached; the other records are still merged. */
TC_MUST_USE tc_err map_push(struct map *m, const Tercet__Pb__PushRequest *push, uint64_t now_ms,
                            struct map_counts *counts);

/* Serve one lookup. The views in the result are valid until the next call that takes the map.
 * found.err is one of:
 *   TC_EINVAL         the lookup has neither a table name nor an id
 *   TC_ENOTFOUND      the table does not exist (the map is warm, or has a tombstone)
 *   TC_EUNAVAILABLE   this node does not know; try another node, or retry later */
struct map_found map_lookup(struct map *m, const Tercet__Pb__Lookup *lookup, uint64_t now_ns);
/* Append the results of all lookups in a request as a packed LookupReply.
 * Errors: TC_EINVAL for more than MAP_LOOKUPS_MAX lookups; nothing is appended. */
TC_MUST_USE tc_err map_append_reply(struct map *m, const Tercet__Pb__LookupRequest *request,
                                    uint64_t now_ns, struct tc_buf *out);

/* Append the packed SyncReply for a peer's request. Errors: TC_ELIMIT (prefix too long). */
TC_MUST_USE tc_err map_append_sync(struct map *m, const Tercet__Pb__SyncRequest *request,
                                   struct map_time now, struct tc_buf *out);
/* Return the request for a prefix of a sync round. It points into `prefix`. */
Tercet__Pb__SyncRequest map_sync_request(const struct map *m, struct tc_slice prefix,
                                         uint64_t now_ns);
/* Merge a peer's response for a prefix that this round requested.
 * Errors: TC_ECORRUPT if a record contradicts its key or version, or an error of perkle_sync_take.
 * The round continues. */
TC_MUST_USE tc_err map_merge_sync(struct perkle_sync *round, struct tc_slice prefix,
                                  const Tercet__Pb__SyncReply *reply, uint64_t now_ms,
                                  struct map_peer_state *ret_state);
/* Record a complete sync round that started at time `began`. Call this only if the peer was warm
 * throughout and nothing was skipped or rejected. `told_ms_ago` is the maximum age of the peer's
 * last update from storage. */
void map_peer_synced(struct map *m, struct map_time began, uint64_t told_ms_ago);

#endif
