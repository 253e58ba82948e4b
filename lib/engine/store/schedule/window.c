#include "engine/store/schedule/window.h"

#include "base/assert.h"
#include "base/probe.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/schedule/turns.h"

static bool is_paced(const struct store_turn *turn) {
    return turn->write_bytes >= STORE_WINDOW_WRITE_BYTES_MIN && turn->r != NULL &&
           turn->r->store->options.readers > 0;
}

static bool is_full(const struct store_window *w) {
    return w->starting_bytes + w->proposed_bytes >= STORE_WINDOW_BYTES;
}

static void reopen_if_due(struct store *s, struct store_window *w) {
    const struct replica *r = store__find(s, w->group_id);
    if (r == NULL || r->status.commit >= w->index)
        w->proposed_bytes = 0;
    if (store__now_ns(s) >= w->reopens_ns)
        w->proposed_bytes = w->starting_bytes = 0;
}

/* Only the first write sets the time. Otherwise steady writes would keep a full window closed. */
static void count_write(struct store_window *w, const struct store_turn *turn) {
    if (w->starting_bytes + w->proposed_bytes == 0)
        w->reopens_ns =
            store__now_ns(turn->r->store) + (uint64_t)STORE_WINDOW_CLOSED_MS_MAX * STORE_MS_NS;
    w->starting_bytes += turn->write_bytes;
}

bool store__window_enter(struct store_turn *turn) {
    if (!is_paced(turn))
        return true;
    struct store_window *w = &store__tenant(turn->r)->window;
    reopen_if_due(turn->r->store, w);
    if (is_full(w) || !tc_list_empty(&w->waiting.link))
        return false;
    count_write(w, turn);
    return true;
}

void store__window_wait(struct store_turn *turn) {
    struct store *s = turn->r->store;
    TC_PROBE("store: a large write waits for its table's window");
    turns_push(&s->schedule.time.windows, &store__tenant(turn->r)->window.waiting, TURNS_NEW,
               &turn->entry, store__now_ns(s));
}

void store__window_leave(const struct store_turn *turn, uint64_t index) {
    if (!is_paced(turn))
        return;
    struct store_window *w = &store__tenant(turn->r)->window;
    if (turn->entry.account == &w->waiting)
        return;
    /* The window may have reopened since the request entered it. */
    w->starting_bytes -=
        w->starting_bytes < turn->write_bytes ? w->starting_bytes : turn->write_bytes;
    if (index == 0)
        return;
    w->proposed_bytes += turn->write_bytes;
    w->group_id = turn->r->group_id;
    w->index = index;
}

static void release_writes(struct store *s, struct store_window *w) {
    reopen_if_due(s, w);
    for (struct tc_list *queue = &w->waiting.queues[TURNS_NEW]; !tc_list_empty(queue);) {
        struct store_turn *turn = TC_CONTAINER(queue->next, struct store_turn, entry.link);
        const uint64_t waited_ms = (store__now_ns(s) - turn->entry.queued_ns) / STORE_MS_NS;
        if (is_full(w) && waited_ms < STORE_WINDOW_WAIT_MS_MAX)
            return;
        count_write(w, turn);
        turns_cancel(&turn->entry);
        store__turn_queue(turn, TURNS_NEW);
    }
}

void store__windows_release(struct store *s) {
    struct tc_list *windows = &s->schedule.time.windows.waiting;
    for (struct tc_list *at = windows->next, *next; at != windows; at = next) {
        next = at->next;
        release_writes(s, TC_CONTAINER(at, struct store_window, waiting.link));
    }
}

uint64_t store__windows_deadline_ns(const struct store *s) {
    const struct tc_list *windows = &s->schedule.time.windows.waiting;
    uint64_t deadline_ns = UINT64_MAX;
    for (struct tc_list *at = windows->next; at != windows; at = at->next) {
        const struct store_window *w = TC_CONTAINER(at, struct store_window, waiting.link);
        deadline_ns = store__min_ns(deadline_ns, w->reopens_ns);
    }
    return deadline_ns;
}
