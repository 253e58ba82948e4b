/* Decides which shards of a trigger may be delivered now, and by which daemon.
 *
 * The caller must read the checkpoint table BEFORE it lists the streams and their shards. A row
 * whose shard is not listed then proves that the shard has expired. The functions do no I/O. */
#ifndef TC_STREAM_TRIGGER_PLAN_H
#define TC_STREAM_TRIGGER_PLAN_H

#include "core/membership/membership.h"
#include "proto/trigger.pb-c.h"
#include "stream/trigger/lease.h"

/* One daemon's view of the checkpoint table. Zero it, and set the first two fields. */
struct trigger_watch {
    uint64_t owner; /* this daemon */
    uint64_t lease_ms;
    struct trigger_row *rows; /* sorted by key */
    size_t row_count;
    struct tc_buf memory;
    struct membership leases;  /* the rows of shards */
    struct membership daemons; /* the heartbeats */
};

/* Replace the rows with those of a Scan that ended at now_ms, and set their `lapsed` flags. Leases
 * are timed on the observer's monotonic clock, so the daemons' clocks need not agree. */
void trigger_watch_rows(struct trigger_watch *w, struct tc_buf *rows_take, uint64_t now_ms);
void trigger_watch_deinit(struct trigger_watch *w);

enum trigger_verdict {
    TRIGGER_SKIP,   /* finished, waiting for an earlier shard, or assigned to another daemon */
    TRIGGER_AWAIT,  /* assigned to this daemon, but the row showed another daemon's valid lease */
    TRIGGER_RUN,    /* assigned to this daemon, which may take the lease */
    TRIGGER_FORGET, /* the row is no longer needed */
};

struct trigger_shard {
    struct trigger_key key;
    char parent[TRIGGER_SHARD_ID_BYTES];
    struct trigger_sequence last;
    bool microseconds; /* the precision of a Kinesis destination */
    /* trigger_plan sets the remaining fields. */
    struct trigger_lease lease;
    bool lapsed;
    bool expired;     /* the stream no longer lists the shard */
    bool parent_lost; /* the parent expired before its delivery began */
    enum trigger_verdict verdict;
};

/* `shards` is an array of struct trigger_shard. For each table it holds the shards of the trigger's
 * streams, up to and including the first stream that was not DISABLED when its listing began. Add
 * the expired shards that have rows, sort the array by key, and set the verdicts. */
void trigger_plan(const struct trigger_watch *w, const Tercet__Pb__TriggerRecord *d,
                  struct tc_buf *shards);

static inline struct trigger_shard *trigger_shards(const struct tc_buf *shards) {
    return (struct trigger_shard *)(void *)shards->data;
}

static inline size_t trigger_shard_count(const struct tc_buf *shards) {
    return shards->len / sizeof(struct trigger_shard);
}

#endif
