/* Keeps a caller's policies narrowed for each action and resource that the caller uses, so that the
 * cost of a decision does not grow with the statements about other actions and tables.
 *
 * A slot is filled once and never replaced, so readers need no lock. If all candidate slots of a
 * request are taken, the request uses the complete policies. */
#include "iam/iam_private.h"

#include "base/hash.h"

enum {
    SLOT_COUNT = 32,
    CANDIDATE_COUNT = 4,
    ENTRY_FIRST_BYTES = 1024,
    ENTRY_BYTES_MAX = 4096,
};

struct entry {
    struct tc_slice action;
    struct tc_slice resource;
    struct policy_set policies;
    struct tc_arena arena; /* holds the entry itself */
};

struct iam_narrowed {
    struct entry *slots[SLOT_COUNT];
};

void iam_caller_enable_narrowing(struct iam_caller *caller) {
    caller->narrowed = tc_arena_calloc(&caller->arena, 1, sizeof *caller->narrowed);
}

static void entry_free(struct entry *e) {
    struct tc_arena arena = e->arena;
    tc_arena_deinit(&arena);
}

void iam__narrowed_deinit(struct iam_narrowed *narrowed) {
    for (size_t i = 0; narrowed && i < SLOT_COUNT; i++)
        if (narrowed->slots[i])
            entry_free(narrowed->slots[i]);
}

/* Return the slot's entry, which may be one that another thread has stored meanwhile. */
static const struct entry *fill(struct entry **slot, const struct iam_caller *caller,
                                const struct iam_request *request) {
    struct tc_arena arena = {.first_bytes = ENTRY_FIRST_BYTES, .max_bytes = ENTRY_BYTES_MAX};
    struct entry *e = tc_arena_alloc(&arena, sizeof *e), *stored = NULL;
    e->action = tc_arena_dup(&arena, request->action);
    e->resource = tc_arena_dup(&arena, request->resource);
    e->policies = policy_narrow(&caller->policies, e->action, e->resource, &arena);
    e->arena = arena;
    if (__atomic_compare_exchange_n(slot, &stored, e, false, __ATOMIC_ACQ_REL, __ATOMIC_ACQUIRE))
        return e;
    entry_free(e);
    return stored;
}

const struct policy_set *iam__policies_for(const struct iam_caller *caller,
                                           const struct iam_request *request) {
    if (!caller->narrowed || caller->explanation || request->is_prefix ||
        request->action.len + request->resource.len > ENTRY_FIRST_BYTES)
        return &caller->policies;
    const uint64_t hash = tc_hash64(request->resource, request->action.len);
    for (size_t i = 0; i < CANDIDATE_COUNT; i++) {
        struct entry **slot = &caller->narrowed->slots[(hash % SLOT_COUNT + i) % SLOT_COUNT];
        const struct entry *e = __atomic_load_n(slot, __ATOMIC_ACQUIRE);
        if (e == NULL)
            e = fill(slot, caller, request);
        if (tc_slice_eq(e->action, request->action) && tc_slice_eq(e->resource, request->resource))
            return &e->policies;
    }
    return &caller->policies;
}
