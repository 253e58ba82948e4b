#include "core/turns/turns.h"

#include "base/assert.h"
#include "base/minmax.h"

uint64_t turns_use_at(struct turns_use u, enum turns_half_life half_life, uint64_t now_ns) {
    const uint64_t halvings = max_u64(now_ns >> half_life, u.period) - u.period;
    return halvings < 64 ? u.amount >> halvings : 0;
}

void turns_use_add(struct turns_use *u, enum turns_half_life half_life, uint64_t amount,
                   uint64_t now_ns) {
    u->amount = turns_use_at(*u, half_life, now_ns) + amount;
    u->period = max_u64(now_ns >> half_life, u->period);
}

void turns_init(struct turns *t) {
    tc_list_init(&t->waiting);
}

void turns_account_init(struct turns_account *a) {
    *a = (struct turns_account){0};
    tc_list_init(&a->link);
    for (size_t i = 0; i < TURNS_KIND_COUNT; i++)
        tc_list_init(&a->queues[i]);
}

void turns_charge(struct turns_account *a, uint64_t ns, uint64_t now_ns) {
    turns_use_add(&a->use, TURNS_16_MS, ns, now_ns);
}

void turns_push(struct turns *t, struct turns_account *a, enum turns_kind kind,
                struct turns_entry *e, uint64_t now_ns) {
    TC_ASSERT(e->account == NULL);
    e->account = a;
    e->queued_ns = now_ns;
    tc_list_push_back(&a->queues[kind], &e->link);
    if (tc_list_empty(&a->link))
        tc_list_push_back(&t->waiting, &a->link);
}

void turns_move_to_front(struct turns_entry *e, enum turns_kind kind) {
    tc_list_remove(&e->link);
    tc_list_push_front(&e->account->queues[kind], &e->link);
}

void turns_cancel(struct turns_entry *e) {
    struct turns_account *a = e->account;
    if (a == NULL)
        return;
    e->account = NULL;
    tc_list_remove(&e->link);
    for (size_t i = 0; i < TURNS_KIND_COUNT; i++)
        if (!tc_list_empty(&a->queues[i]))
            return;
    tc_list_remove(&a->link);
}

static struct turns_account *least_used(const struct turns *t, uint64_t now_ns) {
    struct turns_account *least = NULL;
    uint64_t least_ns = UINT64_MAX;
    for (struct tc_list *at = t->waiting.next; at != &t->waiting && least_ns > 0; at = at->next) {
        struct turns_account *a = TC_CONTAINER(at, struct turns_account, link);
        const uint64_t used_ns = turns_use_at(a->use, TURNS_16_MS, now_ns);
        if (!a->is_held && used_ns < least_ns) {
            least = a;
            least_ns = used_ns;
        }
    }
    return least;
}

struct tc_list *turns_next(struct turns *t, uint64_t now_ns) {
    struct turns_account *a = least_used(t, now_ns);
    if (a == NULL)
        return NULL;
    tc_list_remove(&a->link); /* accounts with equal use rotate */
    tc_list_push_back(&t->waiting, &a->link);
    do
        a->last_kind = (a->last_kind + 1) % TURNS_KIND_COUNT;
    while (tc_list_empty(&a->queues[a->last_kind]));
    return &a->queues[a->last_kind];
}

static struct turns_entry *first_of(const struct tc_list *queue) {
    return tc_list_empty(queue) ? NULL : TC_CONTAINER(queue->next, struct turns_entry, link);
}

struct turns_entry *turns_take(struct tc_list *queue) {
    struct turns_entry *e = first_of(queue);
    if (e)
        turns_cancel(e);
    return e;
}

uint64_t turns_delay_ns(const struct turns *t, uint64_t now_ns) {
    uint64_t oldest_ns = now_ns;
    for (struct tc_list *at = t->waiting.next; at != &t->waiting; at = at->next) {
        const struct turns_account *a = TC_CONTAINER(at, struct turns_account, link);
        for (size_t kind = 0; kind < TURNS_BACKGROUND; kind++) {
            const struct turns_entry *e = first_of(&a->queues[kind]);
            oldest_ns = e ? min_u64(oldest_ns, e->queued_ns) : oldest_ns;
        }
    }
    return now_ns - oldest_ns;
}
