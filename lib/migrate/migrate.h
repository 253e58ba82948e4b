/* The protocol of `tercet migrate`: copies tables between two DynamoDB endpoints while an
 * application writes, follows their changes, verifies every item, and drains for a cutover.
 * docs/internals/protocols/migration.md explains its rules.
 *
 * The module does no I/O. The caller sends each call that migrate_next_call returns exactly once,
 * and passes the outcome to migrate_finish_call. The module does all retries. Responses are
 * untrusted. Memory does not depend on the size of the tables.
 *
 * `now_ms` is Unix time from a clock that never steps. One thread uses a migration.
 *
 *    m = migrate_new(&state, &config, now_ms);
 *    save the state durably
 *    until migrate_status says enough:
 *        send every call of migrate_next_call; wait up to 10 ms; finish the calls that have ended
 *        now and then: migrate_checkpoint, and save the state
 */
#ifndef TC_MIGRATE_MIGRATE_H
#define TC_MIGRATE_MIGRATE_H

#include "migrate/state.h"

enum {
    MIGRATE_CONNECTIONS_MAX = 256,
    MIGRATE_READ_UNITS_MAX = 1000000,
    MIGRATE_REJECTED_MAX = 1000, /* the migration fails if the target rejects this many items */
    /* DynamoDB keeps records for 24 hours. A reader that is further behind than this has a gap. */
    MIGRATE_BEHIND_MS_MAX = 23 * 3600 * 1000,
};

enum migrate_finding_kind {
    MIGRATE_CHANGED,   /* the sides have different items */
    MIGRATE_MISSING,   /* only the source has the item */
    MIGRATE_EXTRA,     /* only the target has the item */
    MIGRATE_UNSETTLED, /* the item changed during every comparison; only without `follows` */
    MIGRATE_REJECTED,  /* the target rejects the item; `text` has its reason */
    MIGRATE_GAP,       /* records were lost; `text` says how, and there is no key */
    MIGRATE_STRAY,     /* with `watches`: the application has changed the item in the source */
    MIGRATE_FINDING_KINDS,
};

/* The slices are valid only during the callback. */
struct migrate_finding {
    enum migrate_finding_kind kind;
    const struct migrate_table *table;
    struct tc_slice key; /* DynamoDB JSON */
    struct tc_slice text;
};

struct migrate_config {
    bool follows; /* read the source's streams, and synchronize the keys in them */
    bool scans;   /* run each table's remaining passes */
    bool repairs; /* synchronize the keys that differ; required if `follows` and `scans` are set */
    bool watches; /* alone: report the keys in the streams as MIGRATE_STRAY, and write nothing */
    uint32_t connections;   /* concurrent requests of each activity; at least 1 */
    uint64_t read_units;    /* per second, on the source; 0: no limit */
    uint64_t late_write_ms; /* how long after its request was given up a write can take effect */
    uint64_t settle_ms;     /* how long a difference must persist */
    uint64_t patience_ms;   /* how long a request is retried; 0: forever */
    uint64_t seed;          /* of the jitter */
    void (*report)(void *user, const struct migrate_finding *f);
    void *user;
};

/* A request. It stays valid and unchanged until it is finished, or until migrate_free. */
struct migrate_call {
    enum migrate_side side;
    const char *operation; /* of DynamoDB or DynamoDB Streams, such as "Scan" */
    struct tc_buf body;
};

struct migrate_response {
    long status;          /* HTTP status; 0 if there was no response */
    struct tc_slice body; /* with status 0, a description of the failure */
    bool was_not_sent;    /* with status 0: no byte of the request has left */
    bool is_too_long;     /* with status 0: the response exceeded the client's limit */
    bool is_transient;    /* the caller knows that this error can pass, as an expired key can */
};

struct migrate_status {
    const char *error;     /* why the migration has failed and sends nothing more, or NULL */
    const char *trouble;   /* the error of a request that has been retried for 10 s, or NULL */
    uint64_t wait_ms;      /* until the writes with unknown outcomes can no longer take effect */
    uint64_t lag_ms;       /* the estimated age of the oldest change that the target lacks */
    uint64_t pending;      /* keys that are still to be synchronized, without the rejected ones */
    uint64_t rejected;     /* keys whose items the target rejects at present */
    uint64_t synchronized; /* keys, in this run */
    uint64_t findings[MIGRATE_FINDING_KINDS]; /* in this run */
    uint64_t read_units;                      /* consumed on the source in this run */
    uint64_t changed_ms; /* when the last record of an application's write was read; 0: never */
    uint64_t covered_ms; /* older records have been read, even in shards that were unknown then */
    bool is_located;     /* every shard has been read in this run, so a gap would be known */
    bool is_verified;    /* every table is */
    bool is_drained;     /* see migrate_drain */
    bool is_stopped;     /* see migrate_stop */
};

struct migrate;

/* The state is borrowed, and the migration updates it. The caller must save it before it sends the
 * first call. */
struct migrate *migrate_new(struct migrate_state *state, const struct migrate_config *config,
                            uint64_t now_ms);
/* Calls that are in flight are abandoned. */
void migrate_free(struct migrate *m);

/* Return a request to send, or NULL if there is none at this time. */
struct migrate_call *migrate_next_call(struct migrate *m, uint64_t now_ms);
void migrate_finish_call(struct migrate *m, struct migrate_call *call,
                         const struct migrate_response *response, uint64_t now_ms);

/* Complete the state, so that it can be saved. It may be saved only directly after this call. */
void migrate_checkpoint(struct migrate *m, uint64_t now_ms);
/* The strings are valid until the next call of another function. */
struct migrate_status migrate_status(struct migrate *m, uint64_t now_ms);

/* The writers have stopped. The status becomes `is_drained` once the streams have shown no write
 * of the application for quiet_ms, no key is pending, and no write can take effect late. The
 * migration then sends nothing more. This is no proof, because a record can be delayed. */
void migrate_drain(struct migrate *m, uint64_t quiet_ms, uint64_t now_ms);
/* The caller is about to disable the source's streams. The status becomes `is_drained` once every
 * shard has been read to its end, and the other conditions above hold. If the tables are verified
 * and no key is rejected, this proves that the target has every write that preceded the disabling.
 */
void migrate_drain_closed(struct migrate *m, uint64_t now_ms);
/* Send no further request. The status becomes `is_stopped` when no write is in flight. Only a
 * checkpoint after that can spare the next run its wait for late writes. */
void migrate_stop(struct migrate *m);

#endif
