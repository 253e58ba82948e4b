/* Internals of route. Locking: route.lock is never held during a callback, a send, or a call to
 * another module that may call back. peers_lock is never taken while route.lock is held. */
#ifndef TC_CLUSTER_ROUTE_ROUTE_PRIVATE_H
#define TC_CLUSTER_ROUTE_ROUTE_PRIVATE_H

#include "base/arena.h"
#include "base/map.h"
#include "base/reader.h"
#include "cluster/route/route.h"
#include "core/clocks/follower.h"
#include "core/cluster/cluster_limits.h"
#include "core/turns/turns.h"
#include "daemon/rpc/peers.h"
#include "daemon/worker.h"
#include "engine/system/system.h"
#include "telemetry/tracing/tracing.h"

#include <pthread.h>

enum {
    ROUTE__PEERS_KEPT = 256, /* beyond this, a new peer replaces one that is idle and broken */
    ROUTE__TRAFFIC_SLOTS = 1021,
    ROUTE__PEERS_MAX = 2 * CLUSTER_STORES_MAX, /* half are for addresses that stores have left */
    /* Idle time before a stream may be closed. A sender holds a peer for only microseconds. */
    ROUTE__PEER_IDLE_S = 600,
    ROUTE__DELETED_MAX = 32,
    ROUTE__BATCHES_IN_FLIGHT_MAX = 64, /* so that a hung memds cannot block the others */
    ROUTE__LOOKUPS_PER_BATCH_MAX = 1024,
    ROUTE__BYTES_PER_BATCH_MAX = 256 * 1024, /* may be exceeded by one lookup */
    ROUTE__LOOKUP_MS = 500,
    ROUTE__PACE_NS = 10 * 1000 * 1000,     /* interval between batches */
    ROUTE__AHEAD_NS = 10 * ROUTE__PACE_NS, /* how far urgent batches may run ahead of the pace */
    ROUTE__BACKSTOP_NS = 40 * 1000 * 1000, /* extra delay before the timer sends a batch */
    ROUTE__RETRY_MIN_NS = 5 * 1000 * 1000,
    ROUTE__RETRY_MAX_NS = 100 * 1000 * 1000,
    ROUTE__REFRESH_INTERVAL_NS = 500 * 1000 * 1000,
    ROUTE__RECENT_SLOTS = 4096,
    ROUTE__RECENT_MS = 300, /* longer than the heartbeat interval of a leader */
};

struct route_partition {
    int refs;
    Tercet__Pb__Partition *pb;
    struct tc_buf packed;            /* the bytes from memds; guarded by route.lock */
    uint64_t asked_ns;               /* when a retry last refreshed this entry from memds */
    struct route_fencing_token pass; /* the leader's latest fencing token */
    uint64_t pass_ns;                /* when the token arrived; 0: never */
};

/* One lookup in memds. */
struct route_lookup {
    uint64_t table_id;     /* 0: look up a table by name */
    struct tc_slice bytes; /* name or key */
    bool before;           /* see route_call.before */
};

/* Lookups that are sent in one message. Each is encoded as it is added. The batch is kept until its
 * response arrives. */
struct route_batch {
    struct route_batch *next;
    struct route *route;
    struct tc_buf request; /* a packed LookupRequest */
    size_t count;
    size_t waiter_count; /* finds and calls that are waiting for this batch */
    uint32_t tries;
    bool sent;
    uint64_t sent_ns;                    /* of the latest try */
    struct tracing_context context;      /* of one sampled waiter; zeroed if there is none */
    char address[TRACING_ADDRESS_BYTES]; /* of the memds node that was tried last */
};

struct route__partitions {
    struct route_partition **at; /* sorted by start key */
    size_t count;
    size_t cap;
    bool used; /* accessed since the last eviction sweep */
};

/* The streams to one storage node. */
struct route__peer {
    struct rpc_peer *light;
    struct rpc_peer *heavy; /* NULL until a table with heavy traffic calls the node */
    uint64_t used_ns;
};

struct route__recent {
    uint64_t slots[ROUTE__RECENT_SLOTS]; /* atomic */
};

/* The tables whose deletion was confirmed most recently. */
struct route__deleted {
    uint64_t table_ids[ROUTE__DELETED_MAX];
    size_t count;       /* of all confirmations; the array wraps around */
    uint64_t search_ns; /* earliest start of the next search; UINT64_MAX while one runs */
};

struct route {
    struct route_config config;
    pthread_mutex_t lock;
    pthread_mutex_t peers_lock; /* guards peers and traffic; taken without route.lock */
    struct turns_use traffic[ROUTE__TRAFFIC_SLOTS]; /* bytes by table id; tables may share a slot */
    bool closing;         /* set by route_stop: reject finds and calls, and send no more lookups */
    struct tc_map tables; /* name -> struct route_table */
    struct tc_map partitions; /* table id -> struct route__partitions */
    size_t partition_count;   /* total over all tables */
    struct daemon_peers *memds;
    size_t memds_turn;
    struct route_batch *queue_head, **queue_tail; /* unsent batches; only the last has room */
    struct route_batch *queue_last;               /* NULL if the queue is empty */
    size_t queue_count;                           /* lookups in the queue */
    size_t queue_waiters;                         /* finds and calls waiting for a queued lookup */
    struct route_find *finds;                     /* finds and calls waiting for memds, unordered */
    struct route_call *calls;
    uint64_t refresh_ns; /* earliest time to send a batch that has no waiters */
    uint64_t sent_ns;    /* when the last batch was sent */
    uint64_t armed_ns;   /* when the retry thread will flush the queue; 0: not scheduled */
    uint64_t failed_ns;  /* when a batch last failed on all memds nodes */
    uint32_t batches_in_flight;
    struct tc_map peers;         /* address -> struct route__peer */
    struct route__peer *retired; /* evicted peer that the retry thread will close */
    struct daemon_worker *retry; /* entries: struct route__due */
    struct route__due *due;      /* accessed only by the retry thread */
    uint64_t in_flight;          /* finds and calls that have not completed */
    pthread_cond_t idle;
    uint64_t confirm_window_ns;
    uint64_t confirms_in_window;
    bool ready;
    uint64_t served_ns; /* atomic */
    struct clocks_follower clock;
    int64_t clock_base_ms; /* atomic: a copy of clock.offset_ms; 0: unknown */
    uint64_t clock_ask_ns; /* atomic: earliest time to query memds for the cluster time */
    uint64_t id_seed[2];   /* random; request IDs count up from this value */
    uint64_t id_count;     /* atomic */
    struct route__recent recent;
    struct route__deleted deleted;
    struct route_stats stats;
};

/* A timer of the retry thread. It retries `call` or `find`, or flushes the lookup queue if both are
 * NULL. */
struct route__due {
    struct route__due *next;
    uint64_t at_ns;
    struct route_call *call;
    struct route_find *find;
};

/* route_cache.c. Functions that take a struct route require route.lock. */
struct route_table *route__table_get(struct route *r, struct tc_slice name); /* adds a reference */
/* Cache the descriptor `d` if it is newer than the cached one. Takes ownership of `d`. Returns a
 * reference to the newer of the two. */
struct route_table *route__table_put(struct route *r, Tercet__Pb__TableDescriptor *d);
/* Evict a deleted table, along with its partitions and those of its indexes. */
void route__table_forget(struct route *r, struct tc_slice name);
struct route_partition *route__partition_get(struct route *r, uint64_t table_id,
                                             struct tc_slice key, bool before);
/* Cache the partition `p` if it is newer than every cached partition that it overlaps. Takes
 * ownership of `p`. */
void route__partition_put(struct route *r, Tercet__Pb__Partition *p);
/* Cache a record from a memds response, unless the bytes equal those of the cached entry. Returns a
 * reference to the table, or NULL if it does not exist or the record is corrupt. */
struct route_table *route__table_learn(struct route *r, struct tc_slice name,
                                       struct tc_slice packed);
void route__partition_learn(struct route *r, const struct route_lookup *l, struct tc_slice packed);
void route__cache_clear(struct route *r);
void route__partition_unref(struct route_partition *p);
bool route__partition_holds(const Tercet__Pb__Partition *p, struct tc_slice key, bool before);

/* route_clock.c: record the cluster time from the response to a lookup that was sent at sent_ns.
 * wall_ms is 0 if the response carried no time. Takes route.lock. */
void route__clock_learn(struct route *r, uint64_t sent_ns, uint64_t wall_ms);

/* route_batch.c */
/* Allocate an empty batch. */
struct route_batch *route__batch_new(struct route *r);
void route__batch_free(struct route_batch *b);
void route__batch_add(struct route_batch *b, const struct route_lookup *l);
/* Decode the next lookup from a reader over route_batch.request. */
struct route_lookup route__batch_next(struct tc_reader *at);

/* route_find.c: return true if the table is being created or deleted, so that its record will soon
 * be stale. */
bool route__table_is_changing(const struct route_table *t);
/* Return true if the find need not wait for a newer record. Requires route.lock. */
bool route__table_satisfies(const struct route *r, const struct route_table *t,
                            const struct route_find *f);

/* route_lookup.c */
/* Queue a lookup. At most one of `find` and `call` may be set. That find or call waits for this
 * lookup's response, or for any other response with the information it needs. Requires
 * route.lock. */
void route__lookup_add(struct route *r, struct tc_slice name, uint64_t table_id,
                       struct tc_slice key, bool before, struct route_find *find,
                       struct route_call *call);
/* Send the queued lookups, or set a timer to send them. route.lock must not be held. */
void route__lookup_flush(struct route *r);
/* route_response.c: handle the response to batch b. If no response arrived, `reply` is NULL and
 * `err` gives the reason. */
void route__handle_lookup_response(struct route *r, const struct route_batch *b,
                                   const Tercet__Pb__LookupReply *reply, tc_err err);
/* Discard the queued lookups. No find or call may be waiting. */
void route__lookups_drop(struct route *r);

/* route_evict.c. Requires route.lock. */
void route__partitions_free(struct route__partitions *list);
/* Drop the partitions of a table or an index. */
void route__partitions_drop(struct route *r, uint64_t table_id);
/* Evict the partitions of every table or index that is in `old` but not in `now`. If `now` is NULL,
 * evict them all. */
void route__partitions_drop_removed(struct route *r, const Tercet__Pb__TableDescriptor *old,
                                    const Tercet__Pb__TableDescriptor *now);
/* If the cache is over its limit, evict partitions until a quarter of the cache is free. Never
 * evicts partitions of table_id or of the system table. */
void route__partitions_make_room(struct route *r, uint64_t table_id);

/* route_find.c: continue a find after its lookup completed. `table` is a reference or NULL. */
void route__find_resume(struct route *r, struct route_find *f, tc_err err,
                        struct route_table *table);
void route__find_retry(struct route *r, struct route_find *f);

/* route_table_check.c: called when memds does not know a table. If the table is cached, check with
 * the system group whether it was deleted. */
void route__check_table_exists(struct route *r, struct tc_slice name);
/* route_find.c: read the table from the system group, subject to the rate limit, then call f->done.
 * The caller has already counted the find as in flight. */
void route__find_confirm(struct route *r, struct route_find *f);

/* route_call.c */
void route__call_routed(struct route *r, struct route_call *c, tc_err err,
                        struct route_partition *p);
void route__call_retry(struct route *r, struct route_call *c);
void route__finished(struct route *r);
/* Count a find or call as in flight. Requires route.lock. A cache miss is counted twice, because
 * another thread may complete it while the submitting thread is still inside this module. The
 * submitting thread releases the second count with route__finished. */
void route__begun(struct route *r, bool missed);

/* route_deleted.c. Return true if all items of a RangeReply are valid records of other tables. */
bool route__records_lack_table(struct tc_slice items, uint64_t table_id);

/* route_recent.c; thread-safe. Records writes, and checks whether this router wrote to a table, an
 * item or a range within the last ROUTE__RECENT_MS. If a range is confined to one partition key,
 * only writes to that partition key count. For any other range, every write to the group counts. */
void route__recent_wrote(struct route__recent *recent, uint64_t table_id, uint64_t group_id,
                         struct tc_slice key, uint64_t now_ns);
bool route__recent_table(const struct route__recent *recent, uint64_t table_id, uint64_t now_ns);
bool route__recent_item(const struct route__recent *recent, uint64_t table_id, struct tc_slice key,
                        uint64_t now_ns);
bool route__recent_range(const struct route__recent *recent, uint64_t table_id, uint64_t group_id,
                         struct tc_slice start, struct tc_slice end, uint64_t now_ns);

/* route_serve.c: record that a leader has responded. */
void route__note_served(struct route *r);

/* route_retry.c */
void route__retry_call(struct route *r, struct route_call *c, uint64_t delay_ns);
void route__retry_find(struct route *r, struct route_find *f, uint64_t delay_ns);
void route__retry_flush(struct route *r, uint64_t at_ns);
uint64_t route__retry_run(void *user, void **entries, size_t count, uint64_t now_ns);

/* route_reply.c: the rpc_reply_fn of an attempt. `user` is the call. */
void route__on_storage_response(void *user, const struct rpc_reply *reply);
/* route_call.c: finish or retry the call. `reply` and its routing hint `moved` may be NULL. */
void route__attempt_ended(struct route *r, struct route_call *c, tc_err err,
                          const ProtobufCMessage *reply, const Tercet__Pb__Partition *moved);

/* route_peers.c: return the stream to a storage node, opening it on first use. Returns NULL if the
 * address is invalid or too many streams are open. */
struct rpc_peer *route__peer(struct route *r, const char *addr, uint64_t table_id);
/* Count a request or response toward its table's traffic, by which route__peer chooses. */
void route__note_message(struct route *r, uint64_t table_id, size_t bytes);
/* Close the peer that was evicted from the table (route.retired), if there is one. Runs
 * on the retry thread. */
void route__peers_close_retired(struct route *r);
void route__peers_close_all(struct route *r);

Tercet__Pb__Partition *route__partition_dup(const Tercet__Pb__Partition *p);

#endif
