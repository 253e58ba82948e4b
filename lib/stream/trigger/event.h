/* What the sinks send, and what their responses mean. The functions do no I/O, and the parsers
 * accept any bytes. */
#ifndef TC_STREAM_TRIGGER_EVENT_H
#define TC_STREAM_TRIGGER_EVENT_H

#include "stream/trigger/consumer.h"

/* One or more records of a shard, in order. */
struct trigger_batch {
    const struct trigger_record *records;
    size_t count;
};

/* Why an attempt did not deliver a whole batch. */
enum trigger_cause {
    TRIGGER_CAUSE_UNKNOWN,  /* possibly any of the records */
    TRIGGER_CAUSE_RECEIVER, /* an outage or throttling, so bisecting would not help */
    TRIGGER_CAUSE_SIZE,     /* the request was too large */
    TRIGGER_CAUSE_RECORD,   /* the first unacknowledged record was rejected by itself */
};

struct trigger_outcome {
    size_t acknowledged; /* leading records */
    /* NULL, or for each record of the batch whether it is acknowledged. A record may be marked only
     * if all earlier changes of its item are. */
    const bool *stored;
    enum trigger_cause cause;
};

/* Return the record with the userIdentity of a TTL deletion as Lambda and Kinesis spell it. The
 * Streams API capitalizes the names of its members. The result may point into the arena. */
struct tc_slice trigger_respell_identity(struct tc_slice record, struct tc_arena *arena);
/* Append a record as Lambda presents it, which is with its eventSourceARN. */
void trigger_put_record(struct tc_buf *out, const struct trigger_record *r, const char *arn);
/* Append Lambda's event. */
void trigger_put_event(struct tc_buf *out, struct trigger_batch batch, const char *arn);
/* Return how many leading records a webhook's 2xx response acknowledges. That is all of them,
 * unless the body has batchItemFailures or is a malformed JSON object. */
size_t trigger_webhook_acknowledged(struct tc_slice response, struct trigger_batch batch);

struct trigger_kinesis_format {
    const char *arn; /* of the Kinesis stream */
    const char *table;
    bool microseconds;
};

/* Append the body of a PutRecords request. */
void trigger_put_kinesis(struct tc_buf *out, struct trigger_batch batch,
                         const struct trigger_kinesis_format *format);
/* Set one flag for each record of the batch from a PutRecords response, and return how many leading
 * flags are true. *ret_code is the JSON text of the first ErrorCode, and may be empty. */
size_t trigger_kinesis_acknowledged(struct tc_slice response, struct trigger_batch batch,
                                    bool *ret_stored, struct tc_slice *ret_code);

struct trigger_failure {
    const char *trigger, *arn, *shard_id;
    const char *condition; /* "RetryAttemptsExhausted" or "RecordAgeExceeded" */
    uint32_t attempts;
    uint64_t wall_ms;
};

/* Append Lambda's report of a dropped batch. */
void trigger_put_failure(struct tc_buf *out, struct trigger_batch batch,
                         const struct trigger_failure *f);

#endif
