/* The checkpoint table: its items, and the DynamoDB requests that read and write them.
 *
 * All attributes are strings. Numbers have 16 hex digits.
 *
 *   id          partition key: TRIGGER ID/TABLE/CAPTURE ID/SHARD ID
 *   token       a new random number in every write; writes are conditional on it
 *   owner       the daemon process that holds the lease; 0: none
 *   checkpoint  the last sequence number that needs no delivery; empty: none
 *   state       "open", or "finished" when the whole shard needs no delivery
 *
 * Each daemon also keeps rewriting a heartbeat item, whose id is 0/daemon/OWNER/heartbeat.
 * The functions do no I/O. */
#ifndef TC_STREAM_TRIGGER_LEASE_H
#define TC_STREAM_TRIGGER_LEASE_H

#include "engine/system/system.h"
#include "stream/trigger/consumer.h"

#define TRIGGER_TABLE SYSTEM_TABLE_PREFIX "trigger.checkpoints"

enum {
    TRIGGER_KEY_BYTES = 400,
};

struct trigger_key {
    uint64_t trigger_id; /* 0: a heartbeat */
    char table[SYSTEM_NAME_BYTES_MAX + 1];
    uint64_t capture_id;
    char shard_id[TRIGGER_SHARD_ID_BYTES];
};

struct trigger_lease {
    uint64_t token; /* 0: the item does not exist */
    uint64_t owner;
    struct trigger_sequence checkpoint;
    bool finished;
};

struct trigger_row {
    struct trigger_key key;
    struct trigger_lease lease;
    bool lapsed; /* set by trigger_watch_rows: unchanged for the duration of a lease */
};

struct trigger_key trigger_heartbeat_key(uint64_t owner);
/* Compare two structs that begin with a trigger_key, for qsort and bsearch. Within a trigger and a
 * table, earlier streams and parent shards come first. */
int trigger_key_compare(const void *a, const void *b);

void trigger_put_create_table(struct tc_buf *out);
/* Append a PutItem request. Unless `expected` is NULL, it succeeds only if the item has the token
 * of `expected` or of `lease`. It can therefore be repeated after an unknown outcome. */
void trigger_put_save(struct tc_buf *out, const struct trigger_key *key,
                      const struct trigger_lease *lease, const struct trigger_lease *expected);
void trigger_put_delete(struct tc_buf *out, const struct trigger_key *key);
/* Append a consistent Scan request. `after` is a cursor from trigger_parse_scan, or empty. */
void trigger_put_scan(struct tc_buf *out, struct tc_slice after);
/* Append each item to `rows` as a struct trigger_row, and count the malformed ones in *skipped.
 * *ret_after points into the response, and is empty after the last page. Errors: TC_EINVAL */
TC_MUST_USE tc_err trigger_parse_scan(struct tc_slice response, struct tc_buf *rows,
                                      size_t *skipped, struct tc_slice *ret_after);

#endif
