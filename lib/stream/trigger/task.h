/* The delivery of one shard by one daemon, as a state machine without I/O or clocks.
 *
 *   take the lease -> locate -> read -> deliver -> save the checkpoint -> ... -> save "finished"
 *                                          \-> retry, bisect, or report a dropped batch
 *
 * The caller performs the actions that trigger_task_next returns, and passes each result to the
 * function named below. One SAVE and one other action can be in flight, so a slow receiver does not
 * delay the renewal of the lease.
 *
 * Invariants:
 *   - The checkpoint passes a record only if it was acknowledged, filtered out or reported.
 *   - A batch is sent only under a valid lease, and only after the previous checkpoint was saved.
 *
 * A task owns copies of its records on the heap: less than one batch, plus one page. */
#ifndef TC_STREAM_TRIGGER_TASK_H
#define TC_STREAM_TRIGGER_TASK_H

#include "base/prng.h"
#include "stream/trigger/event.h"
#include "stream/trigger/plan.h"

enum {
    /* With each record's ARN, a batch stays below Lambda's 6 MB and Kinesis's 5 MiB. */
    TRIGGER_BATCH_BYTES_MAX = 4 << 20,
    TRIGGER_BACKOFF_MS_MAX = 30000,
};

struct trigger_task_config {
    const Tercet__Pb__TriggerRecord *definition; /* must outlive the task */
    uint64_t owner;
    uint64_t lease_ms;
    uint64_t poll_ms;
};

enum trigger_action {
    TRIGGER_IDLE,    /* nothing to do until a result arrives, or until trigger_task_due_ms */
    TRIGGER_SAVE,    /* write `saving` if the row is shard.lease      -> trigger_task_saved */
    TRIGGER_LOCATE,  /* get an iterator for `position`                -> trigger_task_read */
    TRIGGER_READ,    /* get the records at `iterator`                 -> trigger_task_read */
    TRIGGER_DELIVER, /* send trigger_task_batch to the sink           -> trigger_task_delivered */
    TRIGGER_REPORT,  /* report that trigger_task_batch is dropped     -> trigger_task_reported */
    TRIGGER_ALARM,   /* tell the operator that records are lost; there is no result */
    TRIGGER_END,     /* cancel the actions in flight, and free the task */
};

/* The time, and which of the caller's resources are exhausted. */
struct trigger_conditions {
    uint64_t now_ms; /* monotonic, like all other times here */
    uint64_t wall_ms;
    bool saves_full, reads_full, sends_full;
    bool memory_full; /* nothing is read, and batching windows end early */
};

struct trigger_task {
    struct trigger_task_config config;
    struct trigger_shard shard; /* its lease is the row as last read or written */
    struct tc_prng prng;
    bool yielding; /* the caller sets this to release the lease after the batch in flight */

    bool holds_lease;
    uint64_t ends_ms; /* when the lease runs out */
    struct trigger_sequence checkpoint;
    struct trigger_lease saving; /* the write with an unknown outcome; token 0: none */
    bool save_in_flight;
    uint64_t save_began_ms, save_due_ms;

    struct trigger_position position; /* of the next record to read */
    char iterator[TRIGGER_ITERATOR_BYTES];
    bool at_end, alarm;
    uint32_t read_failures;
    uint64_t read_ms, read_due_ms;
    uint64_t page_wall_ms; /* time of the last page's last record; 0: the page was empty */

    struct tc_buf queue; /* of struct trigger_record */
    size_t queued_bytes;
    struct trigger_sequence stored_ahead; /* the last record acknowledged before an earlier one */
    size_t batch_bytes_max;               /* falls when the receiver finds a request too large */
    uint64_t window_ends_ms, send_due_ms;
    size_t batch_count;      /* the batch is a prefix of the queue; 0: none is formed */
    uint32_t attempts;       /* failed deliveries of the batch that count toward its limit */
    uint32_t send_failures;  /* consecutive, for the backoff */
    bool passed_gap;         /* records of this shard were lost */
    const char *dropped_for; /* Lambda's name of the condition; NULL: the batch is not dropped */
    enum trigger_action in_flight;
};

/* `seed` must differ between all tasks of all daemons, because it determines the tokens. */
void trigger_task_init(struct trigger_task *t, const struct trigger_task_config *config,
                       uint64_t seed, const struct trigger_shard *shard, uint64_t now_ms);
void trigger_task_deinit(struct trigger_task *t);
/* Apply a newer plan. `shard` is NULL if the plan does not have the task's shard. */
void trigger_task_replan(struct trigger_task *t, const struct trigger_shard *shard);

/* Call this until it returns TRIGGER_IDLE or TRIGGER_END. */
enum trigger_action trigger_task_next(struct trigger_task *t, const struct trigger_conditions *c);
uint64_t trigger_task_due_ms(const struct trigger_task *t, uint64_t now_ms);
/* The records stay valid until the result of the action is passed in. */
struct trigger_batch trigger_task_batch(const struct trigger_task *t);
/* Return how far delivery is behind the table. After an empty page, that is the time since then. */
uint64_t trigger_task_age_ms(const struct trigger_task *t, const struct trigger_conditions *c);

/* TC_ECONDITION means that the row has changed. After any other error the write is repeated. */
void trigger_task_saved(struct trigger_task *t, tc_err err, uint64_t now_ms);
/* The result of LOCATE is a page without records. TC_ENOTFOUND means that records are gone,
 * and TC_ESTALE that the iterator was rejected. After an error, only the page's gap is used. */
void trigger_task_read(struct trigger_task *t, tc_err err, const struct trigger_page *page,
                       uint64_t now_ms);
/* Acknowledged records leave the batch, so a retry sends only the others. */
void trigger_task_delivered(struct trigger_task *t, struct trigger_outcome o, uint64_t now_ms);
void trigger_task_reported(struct trigger_task *t, bool accepted, uint64_t now_ms);

#endif
