/* The store simulator. A world is a set of storage nodes with their disks and clocks, clients, an
 * archive and a network. It runs in one thread and in virtual time, and depends only on its seed.
 *
 * Every node runs the production store (engine/store over engine/wal, engine/btree and core/paxos)
 * on a simulated disk. Only the shell is simulated: log batches and worker jobs complete after a
 * delay, messages travel as packed bytes, processes die and disks fail. The checker (check/) is
 * independent of the store: it replays the archived logs and compares every response with them.
 *
 * Two worlds in one process share no state. */
#ifndef TC_SIM_STORE_WORLD_H
#define TC_SIM_STORE_WORLD_H

#include "base/map.h"
#include "base/prng.h"
#include "crypto/random.h"
#include "engine/store/store.h"
#include "env/sim/sim.h"
#include "sim/kit/heap.h"
#include "sim/kit/net.h"
#include "sim/store/check/oracle.h"
#include "sim/store/faults/clock.h"
#include "sim/store/faults/disk.h"
#include "sim/store/faults/missing_replica.h"
#include "sim/store/faults/strand.h"
#include "sim/store/node/addresses.h"
#include "sim/store/node/compaction.h"
#include "sim/store/node/reads.h"
#include "sim/store/run.h"
#include "sim/store/streams.h"
#include "sim/store/swarm.h"
#include "sim/store/workload/capture.h"
#include "sim/store/workload/derived.h"
#include "sim/store/workload/index.h"

enum {
    WORLD_NODES_MAX = 7,
    WORLD_ROOTS_MAX = 4,   /* initial groups */
    WORLD_GROUPS_MAX = 32, /* including the results of splits and merges; a power of 2 */
    WORLD_SPLITS_MAX = 6,
    WORLD_MERGES_MAX = 8,
    WORLD_KEYS_MAX = 12, /* per group; key 0 is a counter that is only incremented */
    WORLD_CLIENTS_MAX = 8,
    WORLD_ATTEMPTS_MAX = 60,
    WORLD_RANGE_ITEMS_MAX = 12,
    WORLD_INDEX_TABLE = 900, /* table ID of the global index */
    WORLD_INDEX_VALUES = 4,  /* values of the index key: three letters, or absent */
};

#define WORLD_MS_NS          1000000u
#define WORLD_RETRY_LIMIT_NS 9000000000u /* routers retry a request ID for at most 10 s */

/* The first swarm.groups groups are roots. A split adds two children, which divide the parent's
 * keys and continue its log indexes. A merge adds one group, which has the keys of two neighbors
 * with the same root and starts above both logs. A group's number is higher than its ancestors'. */
struct world_group {
    uint64_t group_id;
    uint32_t root;        /* the root it descends from, or itself */
    uint32_t parent;      /* itself for a root; the left parent of a merged group */
    uint32_t right;       /* the right parent of a merged group; otherwise 0 */
    uint32_t merged;      /* the group that this one is being merged into; 0: none */
    uint32_t children[2]; /* 0: no split was requested */
    uint32_t split_key;   /* first key of the right child */
    bool superseded;      /* its children or its merged group have been observed */
    uint64_t hold_ns;     /* merged group: the merge is not requested before this time */
    uint32_t from, to;    /* its keys: [from, to) */
    uint32_t count;       /* number of members; initially replica i + 1 is on nodes[i] */
    uint32_t nodes[WORLD_NODES_MAX];
    uint64_t epoch;                     /* epoch of that membership, as clients know it */
    struct tc_buf keys[WORLD_KEYS_MAX]; /* storage keys, ascending */
    char names[WORLD_KEYS_MAX][12];     /* the key attribute of each key */
    uint64_t reported;                  /* highest index reported in any response */
    struct tc_buf history;              /* struct world_reported, ascending */
};

/* The time at which an index was first reported in a response. */
struct world_reported {
    uint64_t at_ns;
    uint64_t index;
};

/* The archive's copy of one group's log. Entry i is entries[i - 1 - base]. */
struct world_archive {
    struct world_entry *entries;
    uint64_t base; /* a child's log starts after its parent's SPLIT */
    uint64_t base_chain;
    uint64_t count; /* last archived index */
    uint64_t cap;
};

struct world_entry {
    uint64_t at_ns; /* when it was archived */
    uint64_t ballot;
    uint64_t chain;
    uint32_t body_crc;
    uint16_t type;
    struct tc_buf body;
};

struct world;

struct world_node {
    struct world *w;
    uint32_t id;
    struct sim_fs *fs;
    struct sim_clock clock;
    struct store_env env;
    struct world_node_streams streams;
    struct store *store; /* NULL: down */
    uint8_t uuid[STORE_UUID_BYTES];
    uint64_t life; /* incremented at every start and stop; events of an earlier life are ignored */
    struct store_batch *batch;
    bool batch_written;
    tc_err batch_err;
    struct store_job *job;
    bool job_ran;
    struct crypto_random_seeded salts;
    struct world_compaction compactions[WORLD_COMPACTIONS_MAX];
    struct world_reads reads;
    uint32_t at;        /* number of its address; see node/addresses.h */
    bool moves;         /* its next start is at another address */
    uint64_t origin_ns; /* origin of its monotonic clock */
    int32_t drift_ppm;
    uint64_t paused_until_ns;
    uint64_t slow_until_ns;
    uint64_t durable_lsn;  /* end of its durable log when its process last ended */
    bool lost_acked_batch; /* rot made an acknowledged batch look torn, and recovery truncated it */
    bool lost;             /* the disk was permanently abandoned because of rot */
    bool rotten;           /* a bit was flipped in some file */
    struct world_disk disk;
    bool failing;         /* a disk fault is armed or has happened in this life */
    bool damage_expected; /* a B-tree was deliberately damaged or discarded in this life */
};

struct world_seen {
    uint32_t key;
    uint64_t stamp; /* ID of the operation that wrote the item; 0: no item */
    uint64_t count;
};

/* One client operation. It is kept until the end of the run, for the checker. */
struct world_op {
    uint64_t id; /* starts at 1 */
    enum world_kind kind;
    uint32_t client;
    uint32_t group; /* a root */
    uint32_t part;  /* the descendant of `group` being tried, or the one that responded */
    uint8_t parts[WORLD_ATTEMPTS_MAX + 1]; /* `part` of each attempt */
    uint32_t key;
    uint64_t expected;  /* OP_PUT_IF: the expected stamp */
    uint64_t item_hash; /* hash of the item that a put writes */
    uint32_t limit;     /* range reads only */
    bool reverse;
    struct tc_buf request; /* packed; freed when done */
    uint64_t invoked_ns;
    uint64_t floor; /* highest index reported before the operation started */
    uint32_t attempts;
    uint64_t open_attempts; /* one bit per attempt that may still be executed */
    bool refusing;          /* its first attempt reached a store that was rejecting writes */
    bool done;
    bool maybe_applied; /* an attempt without a response may have been executed, or may still be */
    tc_err err;         /* TC_EUNKNOWN: the client gave up */
    uint64_t index;
    struct world_seen seen[WORLD_RANGE_ITEMS_MAX];
    uint32_t seen_count;
    bool cut_short;  /* a range read may have ended below its limit */
    uint64_t logged; /* index of its log entry, set by the checker */
};

/* A scrub of one group under load: one marker, and the replicas' content at that marker. */
struct world_scrub {
    uint64_t token; /* token of the marker request; 0: none */
    uint64_t asked_ns;
    uint32_t from;        /* the node that reported the vector first */
    struct tc_buf vector; /* empty: no replica has reported yet */
};

struct world_client {
    struct world_client_streams streams;
    struct world_op *op;
    uint32_t node; /* where the next attempt goes */
    uint64_t wake; /* number of the current timer; older timers are ignored */
    uint32_t hints[WORLD_GROUPS_MAX];
    uint64_t last_stamp[WORLD_ROOTS_MAX][WORLD_KEYS_MAX];
    uint64_t done_count;
    bool idle; /* starts no new operations */
};

struct world {
    uint64_t seed;
    struct world_swarm swarm;
    struct world_streams streams;
    uint64_t now_ns;
    struct sim_heap heap;
    struct sim_net net;
    struct world_node nodes[WORLD_NODES_MAX];
    struct world_group groups[WORLD_GROUPS_MAX];
    uint32_t group_count;
    uint32_t root_count;
    struct world_index index;
    struct world_derived derived;
    struct world_captures captures;
    struct world_clock clock;
    uint64_t split_count;       /* completed splits */
    bool split_watch;           /* the leader of the next child loses power right after it starts */
    struct tc_map first_owners; /* group_id -> life of the node that used its first ballot */
    uint64_t merge_count;       /* completed merges */
    struct world_archive archives[WORLD_GROUPS_MAX];
    struct world_client clients[WORLD_CLIENTS_MAX];
    struct world_op **ops;
    uint64_t op_count;
    uint64_t op_cap;
    struct tc_map marks; /* token of a scrub marker -> its index */
    struct world_scrub scrubs[WORLD_GROUPS_MAX];
    struct world_strand strand;
    struct world_missing_replica missing_replica;
    struct world_disks disks;
    struct world_addresses addresses;
    bool reshape_notices; /* the directory shows which nodes are down or draining */
    uint64_t directory_version;
    struct tc_map calls; /* token of a call in progress -> its response parcel */
    uint64_t call_count;
    uint64_t archive_out_until_ns;
    uint64_t reads_hang_until_ns;
    uint64_t hash; /* hash of all events so far */
    uint64_t event_count;
    uint64_t acked_count;
    uint64_t unknown_count;
    uint64_t refused_count;
    uint64_t fault_count;
    uint64_t restart_count;
    uint64_t snapshot_count;
    uint64_t damage_count;
    uint64_t trimmed_count;
    uint64_t lost_count;
    uint64_t scrub_count;    /* comparisons of two replicas */
    uint64_t wiped_count;    /* disks lost permanently */
    uint64_t move_count;     /* moves started */
    uint64_t join_count;     /* log replicas added */
    uint64_t heal_count;     /* log replicas promoted to storage replicas */
    uint64_t restored_count; /* entries fetched from the archive */
    bool calm;
    bool failed;
    char failure[WORLD_FAILURE_BYTES];
    void (*trace)(void *user, const char *line);
    void *trace_user;
};

/* ---- world.c */
void world_init(struct world *w, uint64_t seed, const struct world_swarm *swarm);
void world_deinit(struct world *w);
/* Handle one event. Returns false if the next event is after until_ns or the run has failed. */
bool world_next(struct world *w, uint64_t until_ns);
/* Handle all events of the next `ms` milliseconds. */
void world_run_ms(struct world *w, uint64_t ms);
/* Run until is_settled() is true, for at most two minutes. On timeout, returns false and *ret_group
 * is the group that has not settled. */
bool world_settles(struct world *w, bool (*is_settled)(struct world *w, uint32_t *ret_group),
                   uint32_t *ret_group);
void world_fail(struct world *w, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void world_trace(struct world *w, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void world_hash_bytes(struct world *w, struct tc_slice bytes);

enum world_event {
    EVENT_TICK,     /* node */
    EVENT_PARCEL,   /* node; data: struct world_parcel */
    EVENT_BATCH,    /* node, arg: life */
    EVENT_JOB,      /* node, arg: life */
    EVENT_READ,     /* node, arg: life */
    EVENT_RESUME,   /* node, arg: life */
    EVENT_START,    /* node, arg: life */
    EVENT_RESPONSE, /* data: parcel for a client */
    EVENT_CLIENT,   /* node: client, arg: wake */
    EVENT_OFFER,    /* node; data: parcel for the archive */
    EVENT_ARCHIVE,  /* node; data: parcel from the archive */
    EVENT_FAULT,    /* node: 0: any fault; else this node + 1 loses power */
    EVENT_ORACLE,
    EVENT_SCRUB,       /* node: group */
    EVENT_LATE_CREATE, /* the withheld create request of a missing replica arrives */
    EVENT_RESHAPE,
    EVENT_STRAND,
    EVENT_SPLIT, /* node: the parent, or UINT32_MAX to draw a new split or merge */
    EVENT_MERGE, /* node: the merged group */
    EVENT_PART,  /* arg: part and attempt; retry sending these index rows */
    EVENT_SCHEMA,
    EVENT_DERIVED,
    EVENT_DISK,
    EVENT_CLOCK,
    EVENT_READ_LOG,
};

enum world_parcel_kind {
    PARCEL_PAXOS,
    PARCEL_CHUNK,
    PARCEL_BEAT,
    PARCEL_BEAT_ACK,
    PARCEL_ITEM,
    PARCEL_RANGE,
    PARCEL_CALL,
    PARCEL_CALLED,
    PARCEL_ROWS,
    PARCEL_ROWS_DONE,
    PARCEL_ARCHIVE_LOST,
    PARCEL_ARCHIVE,
};

struct world_parcel {
    enum world_parcel_kind kind;
    uint32_t from;
    uint64_t token;
    uint64_t life;
    uint64_t group_id;
    const char *method; /* PARCEL_CALL only */
    tc_err err;
    struct tc_buf bytes;
};

struct world_parcel *world_parcel_new(enum world_parcel_kind kind, uint32_t from);
void world_parcel_free(struct world_parcel *p);
void world_push(struct world *w, uint64_t delay_ns, enum world_event kind, uint32_t node,
                uint64_t arg, void *data);

/* ---- node/node.c */
void world_node_init(struct world *w, uint32_t id);
void world_node_start(struct world_node *n);
/* End the process, with a power loss if `power`. It restarts after delay_ns. */
void world_node_stop(struct world_node *n, bool power, uint64_t delay_ns);
void world_node_event(struct world_node *n, const struct sim_event *ev);
/* Perform the store's pending effects and start its batches and jobs. */
void world_node_pump(struct world_node *n);
void world_node_set_clock(struct world_node *n);
/* Return true if the node is running and has a replica of the group. */
bool world_node_has(struct world_node *n, uint64_t group_id);
/* Return NULL if the node is down. Free the result with free_unpacked. */
Tercet__Pb__NodeInfoReply *world_node_info(struct world_node *n);

/* ---- node/effects.c */
void world_effects_take(struct world_node *n);

/* ---- node/work.c */
/* Start the next log batch and the next job, unless one is already in progress. */
void world_work_take(struct world_node *n);
void world_work_batch_done(struct world_node *n);
void world_work_job_done(struct world_node *n);
/* Call when the process ends. Work in progress is partly performed. */
void world_work_end(struct world_node *n);

/* ---- node/deliver.c */
void world_deliver(struct world_node *n, const struct world_parcel *p);
void world_deliver_archive(struct world_node *n, const struct world_parcel *p);

/* ---- control/group.c */
void world_groups_create(struct world *w);
/* Return the zone letter of a node. */
char world_zone(const struct world *w, uint32_t node);
/* Add two groups as the children of parent. Returns false at WORLD_GROUPS_MAX. */
bool world_groups_reserve(struct world *w, uint32_t parent, uint32_t split_key);
/* Add the group that two neighbors merge into. Returns its number, or 0 at WORLD_GROUPS_MAX. */
uint32_t world_groups_reserve_merged(struct world *w, uint32_t left, uint32_t right);
/* Return true if the group lives and no split or merge of it was requested. */
bool world_group_is_leaf(const struct world *w, uint32_t group);
/* Ask a random member to activate the schema. The request sometimes fails. */
void world_group_set_schema(struct world *w, uint32_t group, struct tc_slice schema,
                            struct tc_prng *prng);
/* Return true if the group has been observed and its successors have not. */
bool world_group_lives(const struct world *w, uint32_t group);
/* Return true if a split or merge of the group was requested. */
bool world_group_ends(const struct world_group *g);
/* Return the number (index in w->groups) of the group with this ID. */
uint32_t world_group_of(const struct world *w, uint64_t group_id);

/* ---- control/split.c and faults/first_ballot.c */
/* Request a new split, or repeat the request for one that has not finished. */
void world_split_next(struct world *w, uint32_t parent);
/* Inspect a message that n sends for the first ballot of a child. */
void world_first_ballot(struct world *w, struct world_node *n, const struct store_effect *e);
void world_first_ballot_deinit(struct world *w);
/* Return the newest observed descendant of root that holds the key. */
uint32_t world_split_leaf(const struct world *w, uint32_t root, uint32_t key);
/* Return the highest index reported by any descendant of root that holds the key. */
uint64_t world_split_reported(const struct world *w, uint32_t root, uint32_t key);
/* The same, as of at_ns. */
uint64_t world_split_reported_at(const struct world *w, uint32_t root, uint32_t key,
                                 uint64_t at_ns);
/* Record that a response named this group. Returns its number, or WORLD_GROUPS_MAX if it does not
 * descend from root. */
uint32_t world_split_seen(struct world *w, uint32_t root, uint64_t group_id);
/* Return true if every member that is able to has finished splitting the group. */
bool world_split_settled(struct world *w, uint32_t group);

/* ---- control/merge.c */
/* Start a merge of two neighbors, if there are any. */
void world_merge_draw(struct world *w);
/* Repeat the merge request at a random node, and reschedule until the merge has finished. */
void world_merge_next(struct world *w, uint32_t merged);
/* Return true if every member that is able to has finished this group's part of its merge. */
bool world_merge_settled(struct world *w, uint32_t group);

/* ---- workload/request.c */
void world_request_build(struct world *w, struct world_op *op);
struct world_seen world_item_read(const struct world_group *g, uint32_t key, struct tc_slice item);
uint32_t world_key_find(const struct world *w, const struct world_group *g, struct tc_slice key);
uint32_t world_key_of_item(const struct world *w, const struct world_group *g,
                           struct tc_slice item);

/* ---- workload/client.c */
void world_client_wake(struct world *w, uint32_t client, uint64_t wake);
void world_client_response(struct world *w, const struct world_parcel *p);
bool world_op_is_write(enum world_kind kind);
const char *world_op_name(enum world_kind kind);

/* ---- node/archive.c */
void world_archive_offers(struct world_node *n);
void world_archive_take(struct world *w, uint32_t node, struct world_parcel *offer);
void world_archive_deinit(struct world_archive *a);

/* ---- faults/fault.c */
void world_fault_next(struct world *w);
void world_fault_power(struct world *w, uint32_t node);
/* Restart the nodes that lost power without noticing because they had nothing to write. */
void world_fault_end_dead(struct world *w);
void world_calm(struct world *w);

/* ---- check/scrub.c */
/* Advance the group's scrub: request a marker, or compare the replicas at the last marker. */
void world_scrub_next(struct world *w, uint32_t group);
void world_scrub_deinit(struct world_scrub *s);

/* ---- node/calls.c */
void world_call(struct world_node *n, const struct store_effect *e);
void world_call_deliver(struct world_node *n, const struct world_parcel *p);
bool world_call_owns(uint64_t token);
void world_call_reply(struct world_node *n, const struct store_effect *e);
void world_calls_deinit(struct world *w);

/* ---- control/reshape.c */
void world_reshape_next(struct world *w);
/* Update the group's members from a node's partition record, unless that record is older. */
void world_group_learn(struct world *w, struct world_group *g, const Tercet__Pb__Partition *p);
/* Return the replica that claims to lead with the newest ballot, or NULL. If there is one, the
 * caller frees *ret_info. */
Tercet__Pb__ReplicaInfo *world_group_leader(struct world *w, uint64_t group_id,
                                            Tercet__Pb__NodeInfoReply **ret_info,
                                            struct world_node **ret_node);
/* Ask leader n, which reported r, to move member `at` to node `to`, or to transfer leadership to
 * it. */
tc_err world_request_move(struct world *w, struct world_node *n, const Tercet__Pb__ReplicaInfo *r,
                          uint32_t at, uint32_t to);
void world_request_transfer(struct world *w, struct world_node *n, const Tercet__Pb__ReplicaInfo *r,
                            uint32_t at);
/* Destroy the disk of n if every group can survive that. Returns false otherwise. */
bool world_lose_disk(struct world *w, struct world_node *n);
/* Return true if the leader reports three reachable, up-to-date storage replicas. Also updates g's
 * members. */
bool world_group_fully_replicated(struct world *w, struct world_group *g);

/* ---- control/align.c */
/* Take one step to bring the two groups of a requested merge onto the same nodes. */
void world_align(struct world *w, struct world_group *merged);
/* Return true if the group is about to merge, so its members must not be moved at random. */
bool world_align_pins_members(const struct world_group *g);

/* ---- check/history.c */
/* Replay the archived logs and check every response against them. */
void world_check_history(struct world *w);

/* ---- faults/lost_quorum.c */
/* In some seeds, lose all stores but one permanently and force recovery on the survivor. */
void world_lose_quorum(struct world *w);

/* ---- control/settle.c */
/* Return true if the group's split or merge has finished on all members. */
bool world_end_settled(struct world *w, uint32_t group);
/* Wait for all requested splits and merges to finish. Fails the run on timeout. */
void world_ends_settle(struct world *w);

/* ---- check/converge.c */
/* Return true if the entry that ended this group's log is archived. */
bool world_end_archived(const struct world *w, uint32_t group);
/* Return true if this replica may never converge because its disk rotted. */
bool world_replica_excused(struct world_node *n, uint64_t group_id);
/* Check that all replicas reach the same content, and that the archive reproduces it. */
void world_converge(struct world *w);

#endif
