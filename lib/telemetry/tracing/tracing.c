#include "telemetry/tracing/tracing.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/minmax.h"

void tracing_deinit(struct tracing *t) {
    free(t->more);
    t->more = NULL;
}

uint64_t tracing_new_id(struct tracing *t) {
    const uint64_t number = __atomic_add_fetch(&t->id_count, 1, __ATOMIC_RELAXED);
    return t->context.span_id + number * TRACING_IDS_PER_STEP;
}

struct tracing_context tracing_context_of(const struct tracing *t, uint64_t id) {
    struct tracing_context context = t->context;
    context.span_id = id;
    return context;
}

void tracing_propagate(const struct tracing *t, uint64_t id, struct tc_buf *packed_request) {
    const struct tracing_context context = tracing_context_of(t, id);
    if (context.is_sampled)
        tracing_append_context(packed_request, &context);
}

static struct tracing_entry *more_entries(struct tracing *t) {
    struct tracing_entry *more = __atomic_load_n(&t->more, __ATOMIC_ACQUIRE);
    if (more)
        return more;
    struct tracing_entry *mine =
        tc_malloc((TRACING_STEPS_MAX - TRACING_INLINE_STEPS) * sizeof *mine);
    if (__atomic_compare_exchange_n(&t->more, &more, mine, /* weak= */ false, __ATOMIC_ACQ_REL,
                                    __ATOMIC_ACQUIRE))
        return mine;
    free(mine);
    return more;
}

/* Return NULL if the trace already has `limit` steps. */
static struct tracing_entry *claim_entry(struct tracing *t, uint32_t limit) {
    uint32_t at = __atomic_load_n(&t->step_count, __ATOMIC_RELAXED);
    do {
        if (at >= limit)
            return NULL;
    } while (!__atomic_compare_exchange_n(&t->step_count, &at, at + 1, /* weak= */ true,
                                          __ATOMIC_RELAXED, __ATOMIC_RELAXED));
    return at < TRACING_INLINE_STEPS ? &t->first[at] : &more_entries(t)[at - TRACING_INLINE_STEPS];
}

void tracing_add(struct tracing *t, const struct tracing_step *step, const char *address) {
    const bool is_long = step->end_ns >= step->start_ns + TRACING_LONG_STEP_NS;
    struct tracing_entry *e = claim_entry(t, is_long ? TRACING_STEPS_MAX : TRACING_SHORT_STEPS_MAX);
    if (e == NULL) {
        __atomic_add_fetch(&t->omitted_count, 1, __ATOMIC_RELAXED);
        return;
    }
    const size_t len = address ? strnlen(address, sizeof e->address - 1) : 0;
    e->step = *step;
    if (address)
        memcpy(e->address, address, len);
    e->address[len] = '\0';
}

void tracing_add_wait(struct tracing *t, const char *name, uint64_t start_ns, uint64_t end_ns) {
    const struct tracing_step step = {
        .name = name, .id = tracing_new_id(t), .start_ns = start_ns, .end_ns = end_ns};
    tracing_add(t, &step, /* address= */ NULL);
}

size_t tracing_count(const struct tracing *t) {
    return t->step_count;
}

const struct tracing_entry *tracing_at(const struct tracing *t, size_t index) {
    TC_ASSERT(index < t->step_count);
    return index < TRACING_INLINE_STEPS ? &t->first[index] : &t->more[index - TRACING_INLINE_STEPS];
}

static size_t more_bytes(const struct tracing *t) {
    return (max_u64(t->step_count, TRACING_INLINE_STEPS) - TRACING_INLINE_STEPS) * sizeof *t->more;
}

size_t tracing_copy_bytes(const struct tracing *t) {
    return sizeof *t + more_bytes(t) + (strlen(t->state) + 1) + (strlen(t->request_id) + 1) +
           (strlen(t->table) + 1) + (strlen(t->operation) + 1);
}

/* Copy the bytes to *cursor, advance it, and return the copy. */
static void *place(char **cursor, const void *data, size_t len) {
    void *copy = memcpy(*cursor, data, len);
    *cursor += len;
    return copy;
}

struct tracing *tracing_copy(const struct tracing *t) {
    struct tracing *copy = tc_malloc(tracing_copy_bytes(t));
    char *cursor = (char *)(copy + 1);
    *copy = *t;
    copy->more = t->more ? place(&cursor, t->more, more_bytes(t)) : NULL;
    copy->state = place(&cursor, t->state, strlen(t->state) + 1);
    copy->request_id = place(&cursor, t->request_id, strlen(t->request_id) + 1);
    copy->operation = place(&cursor, t->operation, strlen(t->operation) + 1);
    copy->table = place(&cursor, t->table, strlen(t->table) + 1);
    return copy;
}
