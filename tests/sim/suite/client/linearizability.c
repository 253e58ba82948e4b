#include "sim/suite/client/linearizability.h"

#include "base/assert.h"
#include "base/map.h"

#include <stdlib.h>
#include <string.h>

enum {
    WORDS = SUITE_LIN_OPS_MAX / 64,
};

/* A call or a return. The history is a list of these, in time order. */
struct event {
    uint64_t at_ns;
    uint32_t op;
    bool is_return;
    struct event *match; /* of a call: its return, NULL when the outcome is unknown */
    struct event *prev, *next;
};

struct step {
    struct event *call;
    uint64_t state;
};

struct search {
    const struct suite_lin_op *ops;
    struct event head;
    struct event *events;
    size_t event_count;
    uint64_t taken[WORDS];
    struct step *stack;
    size_t depth;
    uint64_t state;
    struct tc_map seen;
    uint64_t steps;
    size_t returns_left;
};

/* Return true if op's result is possible in this state, and compute the next state. */
static bool apply_op(const struct suite_lin_op *op, uint64_t state, uint64_t *ret_state) {
    bool known = op->return_ns != UINT64_MAX;
    *ret_state = state;
    switch (op->kind) {
    case LIN_READ:
        return !known || op->result == state;
    case LIN_WRITE:
        *ret_state = op->value;
        return true;
    case LIN_EXCHANGE:
        *ret_state = op->value;
        return !known || op->result == state;
    case LIN_CAS:
        if (state == op->expected)
            *ret_state = op->value;
        return !known || op->won == (state == op->expected);
    case LIN_INCREMENT:
        *ret_state = state + 1;
        return !known || op->result == state + 1;
    case LIN_MISS:
        return !known || state == 0 || (op->expected ? state % 4 != op->expected : state % 4 == 0);
    }
    return false;
}

static int by_time(const void *a, const void *b) {
    const struct event *x = a, *y = b;
    if (x->at_ns != y->at_ns)
        return x->at_ns < y->at_ns ? -1 : 1;
    if (x->is_return != y->is_return)
        return x->is_return ? 1 : -1; /* operations that touch overlap */
    return x->op < y->op ? -1 : x->op > y->op;
}

static void link_events(struct search *s) {
    struct event **calls = calloc(SUITE_LIN_OPS_MAX, sizeof(struct event *));
    struct event *last = &s->head;
    TC_ASSERT(calls != NULL);
    for (size_t i = 0; i < s->event_count; i++) {
        struct event *m = &s->events[i];
        m->prev = last;
        last->next = m;
        last = m;
        if (m->is_return)
            calls[m->op]->match = m;
        else
            calls[m->op] = m;
    }
    last->next = NULL;
    free(calls);
}

static void prepare_search(struct search *s, const struct suite_lin_op *ops, size_t count) {
    s->ops = ops;
    s->events = calloc(2 * count + 1, sizeof *s->events);
    s->stack = calloc(count + 1, sizeof *s->stack);
    TC_ASSERT(s->events != NULL && s->stack != NULL);
    for (size_t i = 0; i < count; i++) {
        s->events[s->event_count++] = (struct event){.at_ns = ops[i].call_ns, .op = (uint32_t)i};
        if (ops[i].return_ns != UINT64_MAX)
            s->events[s->event_count++] =
                (struct event){.at_ns = ops[i].return_ns, .op = (uint32_t)i, .is_return = true};
        s->returns_left += ops[i].return_ns != UINT64_MAX;
    }
    qsort(s->events, s->event_count, sizeof *s->events, by_time);
    link_events(s);
}

static void unlink_one(struct event *m) {
    m->prev->next = m->next;
    if (m->next)
        m->next->prev = m->prev;
}

static void relink_one(struct event *m) {
    m->prev->next = m;
    if (m->next)
        m->next->prev = m;
}

static void unlink_op(struct event *call) {
    unlink_one(call);
    if (call->match)
        unlink_one(call->match);
}

static void relink_op(struct event *call) {
    if (call->match)
        relink_one(call->match);
    relink_one(call);
}

/* Return true if the search has not yet visited this set of operations with this state. */
static bool is_new_configuration(struct search *s, uint64_t state) {
    uint64_t key[WORDS + 1];
    static uint8_t here;
    memcpy(key, s->taken, sizeof s->taken);
    key[WORDS] = state;
    struct tc_slice bytes = tc_slice(key, sizeof key);
    if (tc_map_get(&s->seen, bytes))
        return false;
    (void)tc_map_put(&s->seen, bytes, &here);
    return true;
}

static void toggle_taken(struct search *s, uint32_t op) {
    s->taken[op / 64] ^= UINT64_C(1) << (op % 64);
}

/* Linearize this call next, if it is valid and leads to a new configuration. */
static bool try_op(struct search *s, struct event *call) {
    uint64_t state;
    if (!apply_op(&s->ops[call->op], s->state, &state))
        return false;
    toggle_taken(s, call->op);
    if (!is_new_configuration(s, state)) {
        toggle_taken(s, call->op);
        return false;
    }
    s->stack[s->depth++] = (struct step){call, s->state};
    s->state = state;
    s->returns_left -= call->match != NULL;
    unlink_op(call);
    return true;
}

static struct event *undo_last_op(struct search *s) {
    struct step last = s->stack[--s->depth];
    s->state = last.state;
    toggle_taken(s, last.call->op);
    relink_op(last.call);
    s->returns_left += last.call->match != NULL;
    return last.call->next;
}

static enum suite_lin_verdict run_search(struct search *s, uint64_t steps_max) {
    struct event *at = s->head.next;
    while (s->returns_left > 0) {
        if (++s->steps > steps_max)
            return LIN_GAVE_UP;
        if (at && !at->is_return) {
            at = try_op(s, at) ? s->head.next : at->next;
            continue;
        }
        /* An operation returned before it was linearized, so backtrack. */
        if (s->depth == 0)
            return LIN_VIOLATED;
        at = undo_last_op(s);
    }
    return LIN_OK;
}

enum suite_lin_verdict suite_lin_check(const struct suite_lin_op *ops, size_t count,
                                       uint64_t steps_max) {
    struct search s = {0};
    if (count > SUITE_LIN_OPS_MAX)
        return LIN_GAVE_UP;
    prepare_search(&s, ops, count);
    enum suite_lin_verdict verdict = run_search(&s, steps_max);
    tc_map_deinit(&s.seen);
    free(s.events);
    free(s.stack);
    return verdict;
}
