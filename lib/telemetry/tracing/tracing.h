/* Records where the time of one API request goes (docs/operating/tracing.md).
 *
 * Every request is recorded, because it is not known in advance which ones will be slow. Recording
 * therefore takes no lock, and allocates nothing for a request with few steps. Only the traces that
 * are displayed or exported are turned into spans (telemetry/tracing/spans.h). The caller supplies
 * all times and random numbers.
 *
 * Threads: tracing_new_id and tracing_add may run concurrently. Reading the steps requires that
 * those calls have returned, so add a step before calling whatever may complete the request. */
#ifndef TC_TELEMETRY_TRACING_TRACING_H
#define TC_TELEMETRY_TRACING_TRACING_H

#include "base/err.h"
#include "telemetry/tracing/wire.h"

enum {
    TRACING_INLINE_STEPS = 2,
    TRACING_STEPS_MAX = 256,
    TRACING_SHORT_STEPS_MAX = 192, /* the remaining room is kept for long steps */
    TRACING_LONG_STEP_NS = 50000000,
    TRACING_ADDRESS_BYTES = 80, /* longer addresses are truncated */
    /* A step's id is followed by those of the server's span and its phases. */
    TRACING_IDS_PER_STEP = 2 + TRACING_PHASE_COUNT,
};

/* One call to another daemon, or one wait. */
struct tracing_step {
    const char *name;    /* a static string */
    const char *service; /* the daemon that was called, as a static string; NULL for a wait */
    uint64_t id;         /* from tracing_new_id */
    uint64_t start_ns, end_ns;
    uint64_t group_id; /* 0: none */
    tc_err err;
    struct tracing_timing server;
};

struct tracing_entry {
    struct tracing_step step;
    char address[TRACING_ADDRESS_BYTES];
};

/* The owner zeroes the struct and sets the public fields. Strings are borrowed and not NULL. */
struct tracing {
    struct tracing_context context; /* with the id of the request's own span */
    uint64_t parent_id;             /* 0: the trace starts here */
    const char *state, *request_id, *table, *operation;
    const char *error; /* a static string, which is empty after a success */
    bool is_fault;     /* the error is not the client's */
    uint64_t start_ns, decoded_ns, end_ns;
    uint64_t start_unix_ns;

    /* The remaining fields are private. All but `first` are atomic. */
    uint32_t id_count, step_count, omitted_count;
    struct tracing_entry *more;
    struct tracing_entry first[TRACING_INLINE_STEPS];
};

void tracing_deinit(struct tracing *t);

uint64_t tracing_new_id(struct tracing *t);
/* Return the context to send with the step that has this id. */
struct tracing_context tracing_context_of(const struct tracing *t, uint64_t id);
/* Append that context to a packed request if the trace is sampled. */
void tracing_propagate(const struct tracing *t, uint64_t id, struct tc_buf *packed_request);
/* Add a finished step, or count it as omitted. `address` is copied, and may be NULL. */
void tracing_add(struct tracing *t, const struct tracing_step *step, const char *address);
/* Add a step that calls no daemon. `name` is a static string. */
void tracing_add_wait(struct tracing *t, const char *name, uint64_t start_ns, uint64_t end_ns);

size_t tracing_count(const struct tracing *t);
const struct tracing_entry *tracing_at(const struct tracing *t, size_t index);

static inline uint64_t tracing_duration_ns(const struct tracing *t) {
    return t->end_ns - t->start_ns;
}

/* Return a read-only copy with its own strings, in one block of tracing_copy_bytes for free(). */
struct tracing *tracing_copy(const struct tracing *t);
size_t tracing_copy_bytes(const struct tracing *t);

#endif
