/* route: locates a table's partitions, and sends requests to the storage nodes that serve them.
 *
 * Cache. Table records and partitions are cached. Every cache access, hit or miss, sends one lookup
 * to memds, so the load on memds depends on the traffic and not on the miss rate
 * (docs/internals/protocols/routing.md). A miss waits for the response to its lookup, or for an
 * earlier response with the same information. A storage node that receives a misrouted request
 * returns the correct route, which updates the cache.
 *
 * If memds does not know a table, this module reads the table from the system group, at a limited
 * rate. A table is therefore usable as soon as its creation is acknowledged. If the system group
 * confirms that a cached table was deleted, the table is evicted with its partitions and those of
 * its global indexes. When the cache exceeds the limits below, it evicts the partitions of tables
 * that were not used recently.
 *
 * Requests. A request goes to the partition's leader. An eventually consistent read goes to a
 * replica in the router's zone instead, unless this router recently wrote the data. Requests are
 * retried with the same request ID while that is safe and the deadline allows; storage nodes detect
 * duplicate writes by that ID (docs/internals/decisions/0002).
 *
 * Threads: all functions are thread-safe, and one instance serves all event loops. Callbacks run on
 * an RPC thread, the retry thread or the pool, or synchronously in the caller. They must not block.
 * Memory: the caller owns each route_find and route_call. This module does not access the struct
 * after invoking its callback.
 */
#ifndef TC_CLUSTER_ROUTE_ROUTE_H
#define TC_CLUSTER_ROUTE_ROUTE_H

#include "core/item/item.h"
#include "daemon/log.h"
#include "daemon/options.h"
#include "proto/global.pb-c.h"
#include "proto/memds.pb-c.h"
#include "proto/storage.pb-c.h"
#include "proto/table.pb-c.h"
#include "rpc/peer.h"

enum {
    ROUTE_ATTEMPT_MS = 2000,
    ROUTE_INDEXES_AGE_MS = 1000, /* shorter than the backfill of a single item */
    ROUTE_RECORD_AGE_MS = 3000,
    ROUTE_IDLE_RECORD_AGE_MS = 30000,
    ROUTE_TABLES_MAX = 65536,      /* cached tables */
    ROUTE_PARTITIONS_MAX = 262144, /* cached partitions of all tables, about 1.5 KB each */
    ROUTE_LOOKUPS_MAX = 65536,     /* queued memds lookups; further refreshes are dropped */
    ROUTE_CONFIRMS_PER_S = 200,    /* system group reads for tables unknown to memds */
};

#define ROUTE_PASS_NS UINT64_C(20000000000)

struct compute_pool;
struct route;
struct tracing;

/* A fencing token, which entitles its holder to decide a transaction (core/txn). */
struct route_fencing_token {
    uint64_t group_id;
    uint64_t term;
    uint64_t number;
    bool claims_tokens; /* the client's token must be claimed before the decision */
};

struct route_config {
    struct rpc *rpc;
    const struct daemon_addrs *memds;
    struct daemon_log *log; /* may be NULL */
    const char *zone;
    size_t partitions_max;     /* 0: ROUTE_PARTITIONS_MAX */
    struct compute_pool *pool; /* handles large responses; may be NULL */
    bool retries_throttled;    /* wait for an overloaded node until the call's deadline */
};

/* Data that a caller has derived from a table record. It is freed with the record. */
struct route_attachment {
    void (*free)(struct route_attachment *attachment);
};

/* An immutable, reference-counted table record. */
struct route_table {
    int refs; /* atomic */
    Tercet__Pb__TableDescriptor *descriptor;
    struct route_attachment *attachment; /* atomic; may be set once */
    uint64_t refreshed_ns;               /* private: when it was stored or last looked up */
    struct tc_buf packed; /* private: the bytes from memds, used to skip identical responses */
    bool doubted;         /* private: a check that the table still exists is in progress */
};

void route_table_unref(struct route_table *t);

/* A lookup of a table by name. `done` receives TC_OK and a reference to the table, or TC_ENOTFOUND,
 * TC_ECORRUPT or TC_EUNAVAILABLE. */
struct route_find {
    struct tc_slice name; /* must stay valid until `done` is called */
    uint64_t deadline_ns; /* 0: best effort; asks only memds, once, and not while that is failing */
    /* Only use refreshes a record, so a find waits for memds if the record is older than
     * ROUTE_IDLE_RECORD_AGE_MS. If this is set, or the table has a resource policy, the limit is
     * ROUTE_RECORD_AGE_MS. The find still returns the cached record if memds cannot supply one. */
    bool wants_recent;
    bool wants_all_indexes; /* likewise, with ROUTE_INDEXES_AGE_MS */
    void (*done)(struct route_find *f, tc_err err, struct route_table *table);
    void *user;
    struct tracing *trace;   /* receives a span if the find has to wait; may be NULL */
    struct route_find *next; /* this field and those below are private */
    uint64_t since_ns;       /* when a traced find began to wait for memds, or 0 */
    struct route_batch *asked;
    size_t asked_at;
    tc_err answer;
    struct route_table *found;
    bool confirming;
    struct tc_buf scratch;
    Tercet__Pb__ItemRequest *request;
    struct route_call *call;
};

enum route_call_kind {
    ROUTE_ITEM,   /* request.item */
    ROUTE_RANGE,  /* request.range */
    ROUTE_INDEX,  /* request.index: rows sorted by key, all in one partition */
    ROUTE_TXN,    /* request.txn: all keys in one partition */
    ROUTE_GLOBAL, /* request.global: `key` must be the request's key */
};

/* One request to a storage node. This module fills in group_id, the partition's epoch and, for
 * writes, request_id. */
struct route_call {
    enum route_call_kind kind;
    union {
        Tercet__Pb__ItemRequest item;
        Tercet__Pb__RangeRequest range;
        Tercet__Pb__IndexRequest index;
        Tercet__Pb__TxnRequest txn;
        Tercet__Pb__GroupRequest global;
    } request;
    uint64_t table_id;
    struct tc_slice key; /* selects the partition whose range contains this key */
    bool before;         /* select the partition that contains the keys just below `key` instead */
    bool any_replica;    /* eventually consistent: any storage replica may serve it */
    uint64_t deadline_ns;
    /* Called once, with the storage node's error or the last local one. `reply` is an ItemReply,
     * RangeReply, IndexReply, TxnReply or GroupReply, or NULL if no node responded; it is freed
     * after `done` returns. `partition` is the partition that served the request. For ROUTE_INDEX
     * and ROUTE_TXN, TC_EMOVED means that the keys span several partitions; the attempt that
     * detected this wrote nothing. */
    void (*done)(struct route_call *c, tc_err err, const ProtobufCMessage *reply,
                 const Tercet__Pb__Partition *partition);
    /* May be NULL. Called with each successful reply before its checksum is verified, so that one
     * verification covers both the reply's way here and the copying. The reply may be damaged: the
     * copy is valid only if `done` follows with TC_OK, and a later call replaces it. */
    void (*copy)(struct route_call *c, const ProtobufCMessage *reply);
    void *user;
    struct tracing *trace; /* receives a span for each attempt and each wait; may be NULL */

    /* The remaining fields are private. */
    struct route *route;
    struct route_call *next;
    struct route_batch *asked;
    size_t asked_at;
    tc_err answer;
    struct route_partition *found;
    struct route_partition *partition;
    uint64_t due_ns;
    uint32_t attempts;
    uint32_t conflicts; /* retries caused by a conflict with a transaction */
    bool maybe_applied; /* an attempt ended with an unknown outcome */
    uint8_t request_id[16];
    struct {
        const char *name;    /* NULL if there is none */
        const char *address; /* NULL for a wait */
        uint64_t id, since_ns;
        uint64_t responded_ns; /* when the attempt's response arrived, or 0 */
    } span;                    /* the current attempt or wait of a traced call */
};

TC_MUST_USE tc_err route_new(const struct route_config *config, struct route **ret_route);
/* Wait for all finds and calls in flight. Later ones fail immediately with TC_EUNAVAILABLE. Blocks,
 * so it must not be called from a callback. Use it if the threads that submit requests must keep
 * running until those requests complete: call route_stop, then end the threads, then call
 * route_free. NULL is a no-op. */
void route_stop(struct route *r);
/* Stop and free r, which no other thread may use any longer. Blocks. Call before rpc_stop. NULL is
 * a no-op. */
void route_free(struct route *r);

/* Return the cluster's time in milliseconds since 1970, or 0 if it is not known yet. The time comes
 * from the storage nodes through memds. They cross-check their clocks, whereas the local clock may
 * be wrong. A slow response does not set the time back; see core/clocks/follower.h. */
uint64_t route_wall_ms(struct route *r);

void route_find(struct route *r, struct route_find *f);
/* Like route_find, but read the current record from the system group. Use it when the cached record
 * lacks something that the caller expects. Also fails with TC_EUNAVAILABLE when there are more than
 * ROUTE_CONFIRMS_PER_S such reads per second. */
void route_find_newest(struct route *r, struct route_find *f);
/* Return true if the system group has confirmed that no table has this id. Otherwise ask it in the
 * background, for a later call. That reads every table record, so use it only after a request has
 * failed to find the table. */
bool route_confirm_deleted(struct route *r, uint64_t table_id);
/* Unpack a table descriptor, which the caller frees with free_unpacked. Returns NULL if the bytes
 * are invalid or the table does not have one or two key attributes of valid key types. Users of a
 * descriptor rely on this check. */
Tercet__Pb__TableDescriptor *route_table_unpack(struct tc_slice bytes);
/* Cache a descriptor obtained by a strongly consistent read of the system table. It is ignored
 * unless it is newer than the cached one. */
void route_learn_table(struct route *r, const Tercet__Pb__TableDescriptor *d);
/* Evict a table and its partitions, after such a read has shown that it no longer exists. */
void route_forget_table(struct route *r, struct tc_slice name);

void route_call(struct route *r, struct route_call *c);
/* Like route_call, but send the request after delay_ns. */
void route_call_later(struct route *r, struct route_call *c, uint64_t delay_ns);
/* Append the end key of the cached partition that contains `key`; the last partition's end key is
 * empty. Returns false if the partition is not cached; the next route_call for `key` will cache it.
 * Sends no requests. */
bool route_partition_end(struct route *r, uint64_t table_id, struct tc_slice key,
                         struct tc_buf *ret_end);

/* Generate an ID that is unique across all routers. */
void route_new_id(struct route *r, uint8_t ret_id[16]);

/* Get the latest fencing token issued by the leader of the partition that contains `key`. Returns
 * false if none was received within ROUTE_PASS_NS. */
bool route_cached_fencing_token(struct route *r, uint64_t table_id, struct tc_slice key,
                                struct route_fencing_token *ret_pass);

/* Return true if this router recently wrote an item of the table. The global index updates for that
 * write may still be in flight, and an index's leader sees them before its followers do. */
bool route_wrote_recently(const struct route *r, uint64_t table_id);

/* Return true once the system group has been located. Until then, each call queries memds. */
bool route_ready(struct route *r);
/* Return the time of the last response to a request that only a leader can serve, or 0 if there has
 * been no such response. */
uint64_t route_served_ns(const struct route *r);
/* Pick a key from a cached partition, excluding the system table. Successive values of `turn`
 * rotate through the tables and partitions. Returns false if there is no such partition. */
bool route_some_key(struct route *r, uint64_t turn, uint64_t *ret_table_id, struct tc_buf *ret_key);
/* Evict every cached table and partition. For tests and operators. */
void route_flush(struct route *r);

struct route_stats {
    uint64_t finds, find_misses;
    uint64_t calls, call_misses;
    uint64_t lookups; /* lookups sent to memds: one for each find and each call */
    uint64_t dropped; /* refreshes dropped because memds did not keep up */
    uint64_t retries;
    uint64_t moved; /* routes corrected by a storage node */
    uint64_t confirms;
    uint64_t tables, partitions; /* currently cached */
};
void route_stats(struct route *r, struct route_stats *ret_stats);
/* Add the counters that /status shows to an open JSON object. */
void route_add_status(struct route *r, struct tc_buf *json);

#endif
