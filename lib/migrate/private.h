/* Declarations shared by the files that implement migrate.h. */
#ifndef TC_MIGRATE_PRIVATE_H
#define TC_MIGRATE_PRIVATE_H

#include "base/hash.h"
#include "base/list.h"
#include "base/map.h"
#include "base/prng.h"
#include "core/bucket/bucket.h"
#include "core/item/api_limits.h"
#include "core/json/json_item.h"
#include "core/json/json_view.h"
#include "migrate/migrate.h"

enum {
    /* Beyond this many keys in one state, the activity that adds them pauses. */
    MIGRATE_KEYS_MAX = 20000,
    MIGRATE_UNIT_MU = 1000,
    MIGRATE_PAGE_MU = 256 * MIGRATE_UNIT_MU, /* a strongly consistent page of 1 MB */
    MIGRATE_READ_KEYS_MAX = 100,
    MIGRATE_MESSAGE_BYTES = 1536,
};

/* ---- requests.c: queues and retries */

/* In order of priority. */
enum queue_kind {
    QUEUE_LISTING,
    QUEUE_STREAM,
    QUEUE_SYNC,
    QUEUE_SCAN, /* also the writes and reads of a page's items */
    QUEUE_KINDS,
};

struct queue {
    struct tc_list waiting;
    uint64_t due_ms; /* no request is due earlier */
    uint32_t in_flight;
};

/* A response that is not worth retrying as it is. */
struct outcome {
    bool ok, is_too_large;
    struct tc_slice body;
    char error[64]; /* "ValidationException" */
    char text[1024];
};

struct table;
struct request {
    struct migrate_call call;
    struct table *table;
    enum queue_kind queue;
    bool is_write;
    uint64_t estimate_mu; /* of a read of the source's items; 0 for other requests */
    void (*done)(struct migrate *m, struct request *r, const struct outcome *o);
    /* The rest is set by requests.c. */
    struct tc_list node;
    bool is_in_flight;
    uint64_t due_ms, sent_ms;
    uint64_t cost_mu;       /* of the last response */
    uint64_t late_until_ms; /* an attempt since migrate__send may take effect until then; or 0 */
    uint64_t failing_ms;    /* when the present series of failures began */
    uint32_t failures;
};

void migrate__request_init(struct request *r, struct table *t, enum queue_kind queue);
/* Remove a request that is waiting, and free its body. */
void migrate__request_deinit(struct request *r);
/* Clear the body and open its object. */
struct tc_buf *migrate__begin(struct request *r, enum migrate_side side, const char *operation);
/* Queue the request, or change the delay of one that is waiting. */
void migrate__send(struct migrate *m, struct request *r, uint64_t delay_ms);
/* Move a waiting request to the front of its queue. */
void migrate__expedite(struct migrate *m, struct request *r);
/* Like migrate__send after an attempt that made no progress: the delay grows, and patience ends. */
void migrate__retry(struct migrate *m, struct request *r, const char *why);
struct request *migrate__pick(struct migrate *m);
void migrate__finish(struct migrate *m, struct request *r, const struct migrate_response *response);
/* End the migration because of this response. Only the first failure is kept. */
void migrate__fail(struct migrate *m, const struct request *r, const char *why);
void migrate__fail_with(struct migrate *m, const struct request *r, const struct outcome *o);

/* ---- capacity.c: the limit on the source's read units */

struct capacity {
    struct bucket all, scans;
    uint64_t limit, scan_limit; /* units per second; throttling halves the second */
    uint64_t used_mu;
    uint64_t second_ms, second_mu, last_second_mu; /* recent use */
    uint64_t throttled_ms;
};

void migrate__capacity_init(struct capacity *c, uint64_t limit, uint64_t now_ms);
/* Charge the request's estimate, or return false if it must wait. */
bool migrate__capacity_admit(struct capacity *c, const struct request *r, uint64_t now_ms);
/* Replace the estimate with r->cost_mu. */
void migrate__capacity_settle(struct capacity *c, const struct request *r, uint64_t now_ms);
void migrate__capacity_throttled(struct capacity *c, uint64_t now_ms);
/* Return how much one request of this queue should cost at most. */
uint64_t migrate__capacity_budget_mu(const struct capacity *c, enum queue_kind queue);

/* ---- items.c: canonical keys and digests */

/* What one side holds for a key. */
struct digest {
    struct tc_hash128 hash;
    bool is_present;
    bool has_expired_elsewhere; /* the other side's TTL may have deleted this item */
};

/* Find the key in an item or key in DynamoDB JSON. The result is the encoded key attributes, which
 * are equal for equal keys. It is empty if there is no valid key, and valid until the next call. */
struct tc_slice migrate__key_of(struct migrate *m, const struct table *t, struct tc_slice item);
void migrate__add_key(struct tc_buf *out, const char *name, const struct table *t,
                      struct tc_slice key);
/* Add the members that make a read return only the key attributes. */
void migrate__add_projection(struct tc_buf *out, const struct table *t);
struct digest migrate__digest(struct migrate *m, const struct table *t, enum migrate_side side,
                              struct tc_slice item);
bool migrate__is_same(struct digest a, struct digest b);
/* Like migrate__is_same for the two sides, but allow for TTL. */
bool migrate__agree(const struct digest sides[MIGRATE_SIDES]);
/* Count and report a finding. `key` is empty for a gap. */
void migrate__report(struct migrate *m, enum migrate_finding_kind kind, const struct table *t,
                     struct tc_slice key, const char *text);

/* ---- keys.c: the keys that need attention, and their synchronization */

enum key_state {
    KEY_QUEUED,   /* waits for a synchronization */
    KEY_WRITING,  /* is in a batch that will write it */
    KEY_LATE,     /* waits until an earlier write can no longer take effect */
    KEY_REJECTED, /* waits for another change, or for the next run */
    KEY_DOUBTED,  /* seemed to differ, and waits for its first comparison */
    KEY_SETTLING, /* has differed in a comparison, and waits for the next */
    KEY_CHECKING, /* is in a batch that compares it */
    KEY_RECENT,   /* is synchronized, but a page of the copy may hold an older item */
    KEY_STATES,
};

struct key {
    struct tc_list node; /* in its table's list for its state, oldest first */
    enum key_state state;
    bool is_dirty; /* a record arrived while it was in a batch */
    /* The target may lack the changes from then on. KEY_SETTLING: the time of the last comparison.
     * KEY_RECENT: the time of the synchronization. */
    uint64_t since_ms;
    uint64_t late_until_ms;
    uint32_t comparisons;
    struct digest digests[MIGRATE_SIDES]; /* of the last comparison */
    size_t len;
    uint8_t bytes[];
};

static inline struct tc_slice migrate__key_bytes(const struct key *k) {
    return tc_slice(k->bytes, k->len);
}
struct key *migrate__key_new(struct migrate *m, struct table *t, struct tc_slice bytes,
                             enum key_state state);
void migrate__key_free(struct migrate *m, struct table *t, struct key *k);
void migrate__key_move(struct migrate *m, struct table *t, struct key *k, enum key_state state);
/* Return the oldest key in this state, or NULL. */
struct key *migrate__key_first(const struct table *t, enum key_state state);
/* The source's item may have changed at or after since_ms. */
void migrate__key_changed(struct migrate *m, struct table *t, struct tc_slice bytes,
                          uint64_t since_ms);
/* Records were lost, so nothing that is known about the table's keys can be trusted. */
void migrate__keys_distrust(struct migrate *m, struct table *t);
void migrate__keys_load(struct migrate *m, struct table *t);
void migrate__keys_save(const struct table *t);
void migrate__keys_plan(struct migrate *m);

/* ---- batch.c: reads and writes of several keys of one table */

struct entry {
    struct tc_slice bytes; /* the key */
    struct key *key;       /* NULL in the lookup of a scanned item */
    struct tc_slice item;  /* what to write, as JSON; empty: delete */
    struct digest digests[MIGRATE_SIDES];
    enum {
        ENTRY_WANTED,
        ENTRY_SENT,
        ENTRY_DONE,
    } step;
    bool is_rejected;
};

/* Every read is strongly consistent. */
enum read_mode {
    READ_ITEMS,    /* sets `item` */
    READ_DIGESTS,  /* sets the side's digest */
    READ_PRESENCE, /* sets only `is_present` of the side's digest */
};

struct batch;
typedef void batch_step(struct migrate *m, struct batch *b);

struct batch {
    struct tc_list node;
    struct request request;
    struct page *page; /* whose items it holds, or NULL */
    uint64_t began_ms;
    uint64_t since_ms; /* the least of its queued keys, or UINT64_MAX */
    struct tc_arena arena;
    size_t count;
    struct entry entries[MIGRATE_READ_KEYS_MAX];
    /* The present step. */
    enum migrate_side side;
    enum read_mode mode;
    size_t request_keys_max;
    batch_step *next;
};

struct batch *migrate__batch_new(struct migrate *m, struct table *t, enum queue_kind queue);
void migrate__batch_free(struct migrate *m, struct batch *b);
/* Add a key. Without `key`, the bytes are copied. */
struct entry *migrate__batch_add(struct batch *b, struct tc_slice bytes, struct key *key);
/* Read or write every entry, with as many requests as that takes, and then call `next`. */
void migrate__batch_read(struct migrate *m, struct batch *b, enum migrate_side side,
                         enum read_mode mode, batch_step *next);
void migrate__batch_write(struct migrate *m, struct batch *b, batch_step *next);
/* Return how many keys one read of the source should have, at most `most`. */
size_t migrate__batch_room(const struct migrate *m, const struct table *t, enum queue_kind queue,
                           size_t most);
/* In keys.c: give each key of a written batch its next state. */
void migrate__keys_written(struct migrate *m, struct batch *b);

/* ---- shards.c lists a stream's shards, and records.c reads them */

struct shard {
    struct migrate_shard *saved;
    struct request request;
    struct tc_buf iterator; /* with its terminating zero; empty: there is none */
    bool has_read;          /* a page was read since this run began or records were lost */
    bool has_child;
    bool is_missing; /* a request did not find it, when it was no longer listed as open */
    uint64_t read_until_ms;
    uint64_t ended_ms;     /* not 0 from its end until its children are known */
    uint64_t open_ms;      /* no unknown child is older; a new shard inherits the value */
    uint64_t listing;      /* the last one that had it */
    uint64_t open_listing; /* the last one in which it was open */
};

struct stream {
    struct request request; /* DescribeStream */
    struct shard **shards;  /* in the order of the saved ones */
    struct tc_map by_id;
    struct trigger_shard_info *found; /* new shards of the present listing */
    size_t found_count;
    char missing_parent[TRIGGER_SHARD_ID_BYTES]; /* for which a listing was last repeated */
    uint32_t repetitions;                        /* of the present listing */
    uint64_t listings;                           /* complete ones in this run */
    uint64_t began_ms;                           /* of the present listing; 0: none has begun */
    uint64_t listed_ms;                          /* when the last complete one began */
    uint64_t ended_ms;                           /* when a shard last ended, at the latest */
    uint64_t covered_ms;                         /* see migrate_status */
    bool was_disabled;                           /* on every page of the present listing */
    bool had_ended;  /* every shard had, when the present listing began */
    bool is_closed;  /* the stream is disabled, and all of it has been read */
    bool has_news;   /* read_until_ms must be computed again */
    bool is_located; /* no record that is written from now on can be missed unnoticed */
};

void migrate__stream_open(struct migrate *m, struct table *t);
void migrate__stream_close(struct table *t);
void migrate__stream_list_soon(struct migrate *m, struct table *t);
/* Return true if a quiet drain needs another listing, because a child may be listed late. */
bool migrate__stream_awaits_children(const struct migrate *m, const struct table *t);
/* Update the table's read_until_ms, covered_ms and is_located. */
void migrate__stream_plan(struct migrate *m, struct table *t);
void migrate__note_gap(struct migrate *m, struct table *t, const char *why);
void migrate__shard_read(struct migrate *m, struct shard *s, uint64_t delay_ms);

/* ---- scan.c runs the passes, and verify.c compares */

struct page {
    struct tc_list node; /* in migrate.pages */
    struct request request;
    size_t segment;
    struct tc_buf items, next; /* from the response */
    struct tc_arena arena;
    struct json_cursor cursor; /* at the items that are in no batch yet */
    uint64_t count;
    size_t batches;
};

void migrate__scan_plan(struct migrate *m);
void migrate__page_free(struct migrate *m, struct page *p);
/* Free a batch that has handled its items of a page. */
void migrate__page_batch_done(struct migrate *m, struct batch *b);
/* Look a batch of scanned items up on the other side. */
void migrate__verify_look_up(struct migrate *m, struct batch *b);
void migrate__verify_plan(struct migrate *m);
bool migrate__has_doubts(const struct table *t);

/* ---- migrate.c */

struct table {
    struct migrate_table *saved;
    struct tc_map keys;
    struct tc_list by_state[KEY_STATES];
    struct stream stream;
    size_t pages, next_segment;
    uint64_t item_mu, key_mu; /* the recent cost of a scanned item, and of a read by key */
};

enum drain {
    DRAIN_NONE,
    DRAIN_QUIET,
    DRAIN_CLOSED,
};

struct migrate {
    struct migrate_state *state;
    struct migrate_config config;
    uint64_t now_ms;
    struct tc_prng prng;
    struct table *tables;
    size_t table_count;
    size_t sync_turn, scan_turn; /* the tables that are served next */

    struct queue queues[QUEUE_KINDS];
    struct capacity capacity;
    uint32_t writes_in_flight;
    uint64_t listed_ms;     /* when the last DescribeStream was sent */
    uint64_t hold_until_ms; /* the writes of an earlier run can take effect until then */
    uint64_t late_until_ms; /* and any write with an unknown outcome */

    size_t key_counts[KEY_STATES];
    struct tc_list batches, pages;
    size_t batch_counts[QUEUE_KINDS];
    size_t page_count;

    enum drain drain;
    uint64_t drain_ms, quiet_ms;
    bool is_quiet; /* the streams are left alone, so that TTL deletions cannot prolong a drain */
    bool is_drained, is_stopping;

    uint64_t changed_ms, synchronized;
    uint64_t findings[MIGRATE_FINDING_KINDS];
    char error[MIGRATE_MESSAGE_BYTES], trouble[MIGRATE_MESSAGE_BYTES];
    uint64_t trouble_ms;

    /* Scratch memory. The arena is reset before each response and each plan. */
    struct tc_arena arena;
    struct json_item reader;
    struct tc_buf key, item;
};

#endif
