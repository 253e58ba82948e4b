/* turns: decides whose work runs next, by the time that each table has recently used.
 *
 * The next turn goes to the waiting account that has used the least time. A table with little load
 * therefore waits for at most the work that is running, and tables that always have work get equal
 * time, whatever their requests cost. Use is forgotten within tens of milliseconds, so a table is
 * not punished for time that no other table wanted.
 *
 * An account has one queue for each kind of work. They take the account's turns in rotation, so
 * that no kind starves another.
 *
 * The module does no I/O and allocates nothing. The caller measures the time.
 */
#ifndef TC_CORE_TURNS_H
#define TC_CORE_TURNS_H

#include "base/list.h"

#include <stdint.h>

/* Half-lives, as powers of two of nanoseconds. */
enum turns_half_life {
    TURNS_16_MS = 24,
    TURNS_1_S = 30,
};

/* A sum of time or bytes that is halved periodically. A zeroed struct is ready for use. */
struct turns_use {
    uint64_t amount;
    uint64_t period; /* the number of the half-life in which `amount` was set */
};

uint64_t turns_use_at(struct turns_use u, enum turns_half_life half_life, uint64_t now_ns);
void turns_use_add(struct turns_use *u, enum turns_half_life half_life, uint64_t amount,
                   uint64_t now_ns);

enum turns_kind {
    TURNS_NEW,       /* requests that have not started */
    TURNS_CONTINUED, /* requests that have */
    TURNS_BACKGROUND,
    TURNS_KIND_COUNT,
};

struct turns_account {
    struct tc_list link; /* in turns.waiting while it has entries */
    struct tc_list queues[TURNS_KIND_COUNT];
    enum turns_kind last_kind;
    struct turns_use use;
    bool is_held; /* while the caller sets this, the account gets no turn */
};

/* One piece of work, embedded in the caller's struct. Zero it before its first use. */
struct turns_entry {
    struct tc_list link;
    struct turns_account *account; /* NULL unless the entry is queued */
    uint64_t queued_ns;
};

struct turns {
    struct tc_list waiting;
};

void turns_init(struct turns *t);
void turns_account_init(struct turns_account *a);
void turns_charge(struct turns_account *a, uint64_t ns, uint64_t now_ns);

void turns_push(struct turns *t, struct turns_account *a, enum turns_kind kind,
                struct turns_entry *e, uint64_t now_ns);
/* Let a queued entry of this kind go before the others in its queue. */
void turns_move_to_front(struct turns_entry *e, enum turns_kind kind);
/* Remove an entry if it is queued. */
void turns_cancel(struct turns_entry *e);

/* Return the queue whose turn it is, or NULL. The cost is linear in the waiting accounts, so a
 * caller with short entries takes several of them in one turn. */
struct tc_list *turns_next(struct turns *t, uint64_t now_ns);
/* Remove and return the first entry of a queue, or NULL. */
struct turns_entry *turns_take(struct tc_list *queue);

static inline bool turns_are_waiting(const struct turns *t) {
    return !tc_list_empty(&t->waiting);
}
/* Return the longest time for which a request at the front of a queue has waited. */
uint64_t turns_delay_ns(const struct turns *t, uint64_t now_ns);

#endif
