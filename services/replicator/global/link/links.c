/* What the links of one daemon share: memory and timers. */
#include "base/alloc.h"
#include "base/assert.h"
#include "base/backoff.h"
#include "replicator/global/link/link_private.h"

enum {
    SEND_COPIES = 2,    /* of a row: in its batch, and in the encoded request */
    INTAKE_COPIES = 4,  /* the peer's request and the one to the group, each encoded and decoded */
    BATCHES_MAX = 4096, /* unless the memory exceeds CALL_BYTES_MAX for each */
    CALL_BYTES_MAX = 16 << 10,
    SHARE_BYTES_MAX = 16 << 20,
    PAGE_BYTES_MAX = 256 << 10,
    PAGES_PER_SHARE_MIN = 16,
    BACKOFF_MS_MIN = 10,
    BACKOFF_MS_MAX = 1000,
    TIMER_STEP_MS = 5, /* timers fire together, which saves wakeups */
};

struct global_links *global_links_new(const struct global_env *env, uint64_t memory_bytes) {
    struct global_links *links = tc_calloc(1, sizeof *links);
    links->env = *env;
    links->intake_bytes_max = memory_bytes / 2 / INTAKE_COPIES;
    links->send_bytes_max = memory_bytes / 2 / SEND_COPIES;
    links->call_bytes = min_u64(links->send_bytes_max / BATCHES_MAX, CALL_BYTES_MAX);
    links->announced_ms = UINT64_MAX;
    tc_list_init(&links->timers);
    tc_list_init(&links->intakes);
    return links;
}

void global_links_free(struct global_links *links) {
    if (links == NULL)
        return;
    TC_ASSERT(links->count == 0 && tc_list_empty(&links->timers));
    TC_ASSERT(links->send_bytes == 0 && tc_list_empty(&links->intakes));
    free(links);
}

/* ---- memory */

uint64_t link__guaranteed_bytes(const struct global_links *links) {
    return links->send_bytes_max / 2 / max_u64(links->count, 1);
}

/* A link borrows only half of what the others have left, so that the next one can borrow too. */
uint64_t link__share_bytes(const struct global_link *link) {
    const struct global_links *links = link->links;
    TC_ASSERT(link->bytes <= links->send_bytes);
    const uint64_t pool = links->send_bytes_max / 2;
    const uint64_t left = pool - min_u64(links->send_bytes - link->bytes, pool);
    return min_u64(max_u64(link__guaranteed_bytes(links), left / 2), SHARE_BYTES_MAX);
}

uint64_t link__page_bytes(const struct global_link *link) {
    return min_u64(link__share_bytes(link) / PAGES_PER_SHARE_MIN + 1, PAGE_BYTES_MAX);
}

void link__account(struct global_link *link, uint64_t freed_bytes, uint64_t added_bytes) {
    TC_ASSERT(freed_bytes <= link->bytes);
    link->bytes = link->bytes - freed_bytes + added_bytes;
    link->links->send_bytes = link->links->send_bytes - freed_bytes + added_bytes;
}

/* ---- timers */

uint64_t link__now_ms(const struct global_links *links) {
    return links->env.mono_ms(links->env.user);
}

uint64_t link__backoff_ms(uint32_t failures) {
    return tc_backoff(BACKOFF_MS_MIN, failures, BACKOFF_MS_MAX);
}

static struct link_timer *timer_of(struct tc_list *node) {
    return TC_CONTAINER(node, struct link_timer, node);
}

void link__timer_init(struct link_timer *t, void (*fire)(void *arg), void *arg) {
    *t = (struct link_timer){.fire = fire, .arg = arg};
    tc_list_init(&t->node);
}

void link__timer_stop(struct link_timer *t) {
    tc_list_remove(&t->node);
}

bool link__timer_is_running(const struct link_timer *t) {
    return !tc_list_empty(&t->node);
}

/* Most delays are the shortest or the longest, so the search runs from both ends. */
static void insert_timer(struct tc_list *timers, struct link_timer *t) {
    for (struct tc_list *low = timers->next, *high = timers->prev;;
         low = low->next, high = high->prev) {
        if (high == timers || timer_of(high)->due_ms <= t->due_ms) {
            tc_list_push_front(high, &t->node);
            return;
        }
        if (timer_of(low)->due_ms >= t->due_ms) {
            tc_list_push_back(low, &t->node);
            return;
        }
    }
}

void link__timer_start(struct global_links *links, struct link_timer *t, uint64_t delay_ms) {
    link__timer_stop(t);
    t->due_ms = ((link__now_ms(links) + delay_ms) / TIMER_STEP_MS + 1) * TIMER_STEP_MS;
    insert_timer(&links->timers, t);
    if (t->due_ms < links->announced_ms) {
        links->announced_ms = t->due_ms;
        links->env.wake_tick(links->env.user);
    }
}

static uint64_t first_due_ms(const struct global_links *links) {
    return tc_list_empty(&links->timers) ? UINT64_MAX : timer_of(links->timers.next)->due_ms;
}

uint64_t global_links_tick(struct global_links *links) {
    const uint64_t now_ms = link__now_ms(links);
    links->announced_ms = now_ms;
    while (first_due_ms(links) <= now_ms) {
        struct link_timer *t = timer_of(links->timers.next);
        link__timer_stop(t);
        t->fire(t->arg);
    }
    links->announced_ms = first_due_ms(links);
    return links->announced_ms;
}
