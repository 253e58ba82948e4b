/* The coordinator of one write transaction, as a pure step machine.
 *
 * An attempt has four phases (docs/internals/protocols/transactions.md):
 *   begin     Get a fencing token from the primary partition, which decides the transaction.
 *   prepare   Lock the items of all other partitions, and concurrently claim the client token (the
 *             request's idempotency token).
 *   decide    The primary writes its own items and the outcome in one log entry.
 *   resolve   Commit or release the locks.
 * After a conflict, a partition change or an expired fencing token, a new attempt starts.
 *
 * A client may time out, resend its request to another router and be told that the transaction was
 * canceled. Two rules ensure that the first router cannot commit it afterward. First, a coordinator
 * reports a cancellation only after the primary has fenced the client token (txn.h). Second, a
 * coordinator never accepts a fencing token that may be newer than such a fence.
 *
 * Each step takes one event and returns one effect. The driver performs the effect and reports the
 * result as the next event, until the effect is TXN_EFFECT_RESPOND. The driver owns the items, keys
 * and locks; the coordinator sees only error codes and outcomes.
 *
 * The coordinator does no I/O, allocates no memory and is not thread-safe. Time and randomness
 * arrive in events.
 */
#ifndef TC_CORE_TXN_COORDINATOR_H
#define TC_CORE_TXN_COORDINATOR_H

#include "core/txn/txn.h"

enum {
    TXN_ATTEMPTS_MAX = 200,
    TXN_CONFLICT_WAIT_MS = 2000,   /* how long conflicts are retried, from the first one */
    TXN_OUTCOME_RESERVE_MS = 1500, /* the end of a request's time is reserved for a fence */
    TXN_FRESH_REQUEST_MS = 100,    /* no client resends a request sooner than this */
};

/* Retry state of a read or write transaction. Starts zeroed. */
struct txn_retry {
    uint32_t attempts;
    uint64_t conflict_deadline_ns; /* 0 until the first conflict */
};

/* Return the delay before the next attempt after a conflict: exponential backoff, with jitter taken
 * from `random`. Returns 0 once conflicts have lasted TXN_CONFLICT_WAIT_MS. */
uint64_t txn_retry_backoff_ns(struct txn_retry *retry, uint64_t now_ns, uint64_t random);

/* A fencing token, in the form in which the primary partition returns it. */
struct txn_grant {
    struct txn_fencing_token token;
    bool requires_claim; /* the client token must be claimed before the decision */
};

/* The transaction's outcome, as reported in a response from the primary partition. */
enum txn_reply {
    TXN_REPLY_NOT_COMMITTED,  /* the decision's fencing token is no longer valid */
    TXN_REPLY_COMMITTED,      /* this attempt committed */
    TXN_REPLY_REJECTED,       /* one of the primary's own actions failed; the token is fenced */
    TXN_REPLY_REPLAYED,       /* another attempt of the same request committed */
    TXN_REPLY_TOKEN_MISMATCH, /* a different request with the same client token committed */
};

/* The result of claiming a client token or looking up its claim. */
enum txn_claim_state {
    TXN_CLAIM_UNKNOWN,
    TXN_CLAIM_MATCH,    /* the client token is not bound to a different request */
    TXN_CLAIM_MISMATCH, /* it is bound to a different request, so this one must not commit */
};

/* The comments list the fields of txn_event that each type uses in addition to `now_ns`. */
enum txn_event_type {
    TXN_EVENT_START,             /* grant: a cached one, if any */
    TXN_EVENT_THROTTLED,         /* replaces START when the router has throttled the request */
    TXN_EVENT_BEGUN,             /* err, grant, unfenced_ms */
    TXN_EVENT_TOKEN_TABLE_FOUND, /* err */
    TXN_EVENT_PREPARED,          /* errors; err and claim if a claim was requested */
    TXN_EVENT_DECIDED,           /* err, reply, grant, errors */
    TXN_EVENT_FENCED,            /* err, reply, grant */
    TXN_EVENT_CLAIM_READ,        /* err, claim */
    TXN_EVENT_RELEASED,          /* random */
};

/* The errors of the current attempt so far. TC_OK also stands for "not sent yet". */
struct txn_errors {
    const tc_err *parts; /* the result of the call to each partition */
    size_t part_count;
    const tc_err *actions; /* why each action cancels the transaction */
    size_t action_count;
};

/* Pointers are borrowed for the duration of the step. */
struct txn_event {
    enum txn_event_type type;
    uint64_t now_ns;
    tc_err err;
    enum txn_reply reply;
    const struct txn_grant *grant; /* may be NULL */
    uint64_t unfenced_ms;          /* how long the client token is known not to have been fenced */
    enum txn_claim_state claim;
    struct txn_errors errors;
    uint64_t random;
};

/* The comments name the event that reports each effect's result. */
enum txn_effect_type {
    TXN_EFFECT_BEGIN,            /* After delay_ns, request a fencing token. BEGUN. */
    TXN_EFFECT_FIND_TOKEN_TABLE, /* Find or create the token table. TOKEN_TABLE_FOUND. */
    TXN_EFFECT_PREPARE,          /* Group the actions; prepare all but the primary. PREPARED. */
    TXN_EFFECT_PREPARE_PRIMARY,  /* Prepare the primary, to collect its errors too. PREPARED. */
    TXN_EFFECT_DECIDE,           /* Send the decision to the primary. DECIDED. */
    TXN_EFFECT_FENCE,            /* Fence the client token and read its outcome. FENCED. */
    TXN_EFFECT_READ_CLAIM,       /* Look up the client token without claiming it. CLAIM_READ. */
    TXN_EFFECT_RELEASE,          /* Resolve the attempt's locks and wait for that. RELEASED. */
    TXN_EFFECT_RESPOND,          /* Respond to the client. No event follows. */
};

enum txn_result {
    TXN_RESULT_COMMITTED,      /* the driver commits the locks, and responds without waiting */
    TXN_RESULT_REPLAYED,       /* an earlier attempt of this request committed */
    TXN_RESULT_CANCELED,       /* the actions' errors are the cancellation reasons */
    TXN_RESULT_TOKEN_MISMATCH, /* the client token belongs to a different request */
    TXN_RESULT_IN_PROGRESS,    /* another router may be handling the same request */
    /* see `err`; if the outcome is unknown, the transaction may have committed */
    TXN_RESULT_ERROR,
};

struct txn_effect {
    enum txn_effect_type type;
    bool new_attempt;               /* first discard all results and choose a new transaction id */
    uint64_t deadline_ns;           /* of the calls; 0 for RELEASE and RESPOND */
    uint64_t delay_ns;              /* BEGIN */
    bool claim;                     /* PREPARE: also claim the client token */
    bool one_per_call;              /* PREPARE: send each action in a call of its own */
    struct txn_fencing_token token; /* DECIDE */
    bool commit;                    /* RELEASE: always false, except in a mutant */
    enum txn_result result;         /* RESPOND */
    tc_err err;                     /* RESPOND with TXN_RESULT_ERROR */
};

/* What the coordinator is waiting for. */
enum txn_phase {
    TXN_PHASE_NEW,
    TXN_PHASE_BEGIN,
    TXN_PHASE_FIND_TOKEN_TABLE,
    TXN_PHASE_PREPARE,
    TXN_PHASE_DECIDE,
    TXN_PHASE_LEARN_OUTCOME,    /* a fence, because the decision's outcome is unknown */
    TXN_PHASE_FAILED_FENCE,     /* a fence, because an action failed during prepare */
    TXN_PHASE_FAILED_PREPARE,   /* after that fence, the errors of the primary's own actions */
    TXN_PHASE_RELEASE,          /* release of a failed attempt's locks */
    TXN_PHASE_RELEASE_REPLAYED, /* the same, when the client token had already committed */
    TXN_PHASE_CANCEL_FENCE,     /* a fence, before a cancellation is reported */
    TXN_PHASE_CANCEL_FIND_TOKEN_TABLE,
    TXN_PHASE_CANCEL_READ_CLAIM,
    TXN_PHASE_DONE,
};

struct txn_request {
    uint64_t arrived_ns;
    uint64_t deadline_ns;
    bool has_client_token; /* if false, the router generated a token that only it knows */
};

struct txn_coordinator {
    struct txn_request request;
    enum txn_phase phase;
    struct txn_retry retry;
    struct txn_grant grant; /* the latest one accepted */
    bool has_grant;         /* false if there is none, or the primary has rejected it */
    bool fenced;            /* attempts that began before this one can no longer commit */
    bool has_token_table;
    bool one_per_call; /* the actions of one partition did not fit in one log entry */
    enum txn_claim_state claim;
    tc_err failure;         /* why the latest attempt failed */
    enum txn_result result; /* valid in TXN_PHASE_RELEASE_REPLAYED and TXN_PHASE_DONE */
};

void txn_coordinator_init(struct txn_coordinator *c, const struct txn_request *request);
/* Advance by one event, whose type must be the one that the previous effect calls for. */
void txn_coordinator_step(struct txn_coordinator *c, const struct txn_event *event,
                          struct txn_effect *ret_effect);
/* Return true if all invariants hold. Takes constant time. */
bool txn_coordinator_check(const struct txn_coordinator *c);

#endif
