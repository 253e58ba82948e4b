#include "engine/store/request/park.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/probe.h"
#include "engine/btree/pool.h"
#include "engine/store/group/group.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/schedule/turns.h"
#include "engine/store/schedule/window.h"
#include "engine/store/store_parked.h"
#include "proto/checksum.h"

#include <stdlib.h>

enum {
    INTERLEAVED_MAX = 32, /* with more parked requests, a group finishes one after the other */
    QUEUED_OVERHEAD_BYTES = 1024,
    LONG_WORK_MS = 200,
};

enum parked_phase {
    PHASE_NEW,    /* it is counted nowhere */
    PHASE_QUEUED, /* it waits for its first run */
    PHASE_PARKED,
};

struct store_parked {
    struct store_waiter waiter;
    struct store_turn turn; /* its replica is NULL if the store does not have the group */
    struct tc_list link;    /* in store_request.parked; unlinked until it first waits */
    enum parked_phase phase;
    uint64_t token;
    uint64_t deadline_ns;
    uint64_t proposed_index; /* 0: none */
    size_t bytes;
    struct store_continuation now; /* without `drop`, the state is a borrowed message */
    struct store_continuation next;
    struct tc_map memos; /* of struct tc_buf */
    bool parks;
    bool yields;
    bool awaits_holder;
    bool is_extended;
    bool has_partial_result;
    uint64_t used_ns;     /* by its earlier runs */
    uint64_t repeated_ns; /* the part of this run that the next one would repeat; 0: unknown */
};

static bool is_parked(const struct store_parked *p) {
    return p->phase == PHASE_PARKED;
}

static bool has_waited(const struct store *s, const struct store_parked *p, uint64_t ms) {
    return is_parked(p) &&
           store__now_ns(s) + (STORE_PARKED_MS_MAX - ms) * STORE_MS_NS >= p->deadline_ns;
}

static void drop_message(void *message) {
    protobuf_c_message_free_unpacked(message, NULL);
}

static void leave_queue(struct store *s, struct store_parked *p) {
    p->phase = PHASE_NEW;
    p->turn.r->request.queued_count--;
    store__tenant(p->turn.r)->queued_bytes -= p->bytes + QUEUED_OVERHEAD_BYTES;
    s->request.queued_bytes -= p->bytes + QUEUED_OVERHEAD_BYTES;
}

static void free_memos(struct tc_map *memos) {
    struct tc_slice key;
    void *memo;
    for (size_t at = 0; tc_map_next(memos, &at, &key, &memo); free(memo))
        tc_buf_deinit(memo);
    tc_map_deinit(memos);
}

/* The waiting requests run in their order of arrival. */
static void release_items(struct store *s, struct store_tenant *t) {
    t->holder = NULL;
    for (struct tc_list *at = s->request.parked.next; at != &s->request.parked; at = at->next) {
        struct store_parked *p = TC_CONTAINER(at, struct store_parked, link);
        const bool is_idle = p->turn.entry.account == NULL && !p->waiter.base.missed;
        if (p->awaits_holder && is_idle && store__tenant(p->turn.r) == t)
            store__turn_queue(&p->turn, TURNS_NEW);
    }
}

static void end_request(struct store *s, struct store_parked *p) {
    TC_ASSERT(p->turn.r != NULL || (p->phase != PHASE_QUEUED && !is_parked(p)));
    if (p->turn.r && store__tenant(p->turn.r)->holder == p)
        release_items(s, store__tenant(p->turn.r));
    if (p->phase == PHASE_QUEUED)
        leave_queue(s, p);
    if (is_parked(p)) {
        p->turn.r->request.parked_count--;
        s->request.parked_count--;
        s->request.parked_bytes -= p->bytes;
    }
    tc_list_remove(&p->link);
    store__window_leave(&p->turn, p->proposed_index);
    turns_cancel(&p->turn.entry);
    free_memos(&p->memos);
    btree_waiter_reset(&p->waiter.base);
    if (p->now.drop)
        p->now.drop(p->now.state);
    if (s->request.spare)
        free(p);
    else
        s->request.spare = p;
}

static void set_deadline(struct store *s, struct store_parked *p) {
    p->deadline_ns = store__now_ns(s) + (uint64_t)STORE_PARKED_MS_MAX * STORE_MS_NS;
    tc_list_remove(&p->link);
    tc_list_push_back(&s->request.parked, &p->link);
}

/* Prepare the request to outlive the call that brought it. */
static void keep_request(struct store *s, struct store_parked *p) {
    if (p->now.drop == NULL) {
        p->now.state = proto_dup(p->now.state);
        p->now.drop = drop_message;
    }
    if (p->now.drop == drop_message)
        p->bytes = protobuf_c_message_get_packed_size(p->now.state);
    if (tc_list_empty(&p->link))
        set_deadline(s, p);
}

/* An old request gets consecutive turns, so that some finish even if there is no time for all. */
static void queue_next_turn(struct store *s, struct store_parked *p) {
    const bool is_crowded = p->turn.r->request.parked_count > INTERLEAVED_MAX;
    const uint64_t queued_ns = p->turn.entry.queued_ns;
    store__turn_queue(&p->turn, TURNS_CONTINUED);
    if (is_parked(p) && !p->is_extended && (is_crowded || has_waited(s, p, STORE_OLD_MS))) {
        turns_move_to_front(&p->turn.entry, TURNS_CONTINUED);
        if (is_crowded && queued_ns != 0) /* the delay of the queue is that of its first entry */
            p->turn.entry.queued_ns = queued_ns;
    }
}

static void park(struct store *s, struct store_parked *p) {
    p->used_ns += store__work_ns(s);
    if (p->waiter.base.missed || p->awaits_holder)
        p->turn.entry.queued_ns = 0;
    else
        queue_next_turn(s, p);
    if (is_parked(p))
        return;
    TC_PROBE("store: a request is parked");
    keep_request(s, p);
    p->phase = PHASE_PARKED;
    p->turn.r->request.parked_count++;
    s->request.parked_count++;
    s->request.parked_bytes += p->bytes;
    s->counters.requests_parked++;
}

static void reject(struct store *s, struct store_parked *p) {
    s->counters.refused_cold++;
    store__reply(s, p->token, TC_EBUSY, NULL);
    end_request(s, p);
}

bool store__request_is_intact(const struct store *s) {
    const struct store_parked *p = s->request.running;
    const bool has_message = p != NULL && (p->now.drop == NULL || p->now.drop == drop_message);
    return !has_message || proto_checksum_verify(p->now.state);
}

static uint64_t next_index(const struct store_parked *p) {
    return p->turn.r ? store__group_next_index(p->turn.r) : 0;
}

/* Runs can nest: a write may apply entries, which lets deferred reads run again. */
static void run_request(struct store *s, struct store_parked *p) {
    struct store_parked *outer = s->request.running;
    struct btree_waiter *outer_waiter = btree_pool_set_waiter(s->trees, &p->waiter.base);
    const uint64_t index = next_index(p);
    s->request.running = p;
    s->request.resumed = is_parked(p);
    p->parks = p->yields = p->awaits_holder = p->waiter.base.missed = false;
    p->repeated_ns = 0;
    p->next = p->now;
    if (store__request_is_intact(s))
        p->now.run(s, p->token, p->now.state);
    else
        store__reply(s, p->token, TC_ECORRUPT, NULL);
    s->request.running = outer;
    s->request.resumed = outer && is_parked(outer);
    (void)btree_pool_set_waiter(s->trees, outer_waiter);
    if (p->next.state != p->now.state && p->now.drop)
        p->now.drop(p->now.state);
    p->now = p->next;
    if (!p->parks) {
        p->proposed_index = next_index(p) > index ? index : 0;
        end_request(s, p);
    } else if (p->waiter.base.prefetch) {
        reject(s, p);
    } else {
        park(s, p);
    }
}

static void run_timed(struct store *s, struct store_parked *p) {
    struct replica *r = p->turn.r;
    store__work_begin(r);
    run_request(s, p);
    store__work_end(r);
}

static void on_ready(struct store *s, struct store_waiter *w) {
    struct store_parked *p = TC_CONTAINER(w, struct store_parked, waiter);
    if (p->turn.entry.account)
        return;
    if (store__turn_is_now(p->turn.r))
        run_timed(s, p);
    else /* one that starts from the top is short, and must not wait behind the scans */
        store__turn_queue(&p->turn, p->now.drop == drop_message ? TURNS_NEW : TURNS_CONTINUED);
}

static bool has_room(const struct replica *r) {
    const struct store *s = r->store;
    if (s->request.parked_count == 0)
        return true;
    uint64_t bytes = s->request.parked_bytes + btree_pool_stats(s->trees).pinned_bytes;
    if (s->request.parked_count >= STORE_PARKED_MAX || bytes >= STORE_PARKED_BYTES_MAX)
        return false;
    bool crowded =
        s->request.parked_count >= STORE_PARKED_MAX / 2 || bytes >= STORE_PARKED_BYTES_MAX / 2;
    return r->request.parked_count < STORE_PARKED_GROUP_MAX / (crowded ? STORE_CROWDED_SHARE : 1);
}

/* Without room, a request is still served from the cache. Its misses only prefetch for a retry. */
static void start_request(struct store *s, struct store_parked *p) {
    p->waiter.base.share = p->turn.r->desc->partition->table_id;
    p->waiter.base.prefetch = !has_room(p->turn.r);
    run_timed(s, p);
}

static void on_turn(struct store_turn *turn) {
    struct store_parked *p = TC_CONTAINER(turn, struct store_parked, turn);
    struct store *s = turn->r->store;
    if (is_parked(p)) {
        run_request(s, p);
        return;
    }
    leave_queue(s, p);
    start_request(s, p);
}

static void expire_request(struct store *s, struct store_parked *p) {
    if (p->now.expire == NULL) {
        reject(s, p);
        return;
    }
    p->now.expire(s, p->token, p->now.state);
    end_request(s, p);
}

static void queue_request(struct store *s, struct store_parked *p, bool is_in_window) {
    struct store_tenant *t = store__tenant(p->turn.r);
    if (is_in_window)
        store__turn_queue(&p->turn, TURNS_NEW);
    else /* even if it is rejected below, because it must not free room in the window */
        store__window_wait(&p->turn);
    if (s->request.queued_bytes + t->queued_bytes >= STORE_QUEUED_BYTES_MAX) {
        expire_request(s, p);
        return;
    }
    TC_PROBE("store: a request waits for its table's turn");
    keep_request(s, p);
    p->phase = PHASE_QUEUED;
    p->turn.r->request.queued_count++;
    t->queued_bytes += p->bytes + QUEUED_OVERHEAD_BYTES;
    s->request.queued_bytes += p->bytes + QUEUED_OVERHEAD_BYTES;
}

void store__request_run_take(struct store *s, uint64_t group_id, uint64_t token,
                             struct store_continuation first) {
    struct replica *r = store__find(s, group_id);
    struct store_parked *p = s->request.spare ? s->request.spare : tc_malloc(sizeof *p);
    s->request.spare = NULL;
    *p = (struct store_parked){.waiter.ready = on_ready,
                               .turn = {.r = r, .run = on_turn, .write_bytes = first.write_bytes},
                               .token = token,
                               .now = first};
    tc_list_init(&p->link);
    btree_waiter_init(&p->waiter.base);
    p->waiter.base.prefetch = r == NULL;
    if (r == NULL)
        run_request(s, p);
    else if (!store__window_enter(&p->turn))
        queue_request(s, p, /* is_in_window= */ false);
    else if (store__turn_is_now(r))
        start_request(s, p);
    else
        queue_request(s, p, /* is_in_window= */ true);
}

void store__request_run(struct store *s, uint64_t group_id, uint64_t token, store_handler *run,
                        const ProtobufCMessage *req) {
    store__request_run_write(s, group_id, token, run, req, 0);
}

void store__request_run_write(struct store *s, uint64_t group_id, uint64_t token,
                              store_handler *run, const ProtobufCMessage *req, size_t write_bytes) {
    struct store_continuation first = {
        .run = run, .state = (void *)(uintptr_t)req, .write_bytes = write_bytes};
    store__request_run_take(s, group_id, token, first);
}

void store__request_run_message_take(struct store *s, uint64_t group_id, uint64_t token,
                                     store_handler *run, ProtobufCMessage *req,
                                     size_t write_bytes) {
    struct store_continuation first = {
        .run = run, .drop = drop_message, .state = req, .write_bytes = write_bytes};
    store__request_run_take(s, group_id, token, first);
}

/* ---- for handlers */

bool store__request_parks(struct store *s) {
    struct store_parked *p = s->request.running;
    p->parks = p->waiter.base.missed || p->yields;
    return p->parks;
}

bool store__request_may_park(const struct store *s) {
    return s->options.readers > 0 && !s->request.running->waiter.base.prefetch;
}

bool store__request_is_overdue(const struct store *s) {
    return !store__request_may_park(s) || has_waited(s, s->request.running, STORE_OVERDUE_MS);
}

bool store__request_should_yield(struct store *s) {
    struct store_parked *p = s->request.running;
    if (p->repeated_ns == 0)
        p->repeated_ns = store__work_ns(s);
    return store__slice_is_over(s, 2 * p->repeated_ns);
}

void store__request_yield(struct store *s) {
    TC_ASSERT(s->options.readers > 0);
    s->request.running->yields = s->request.running->parks = true;
}

struct tc_buf *store__request_memo(struct store *s, struct tc_slice key) {
    struct tc_map *memos = &s->request.running->memos;
    if (tc_map_get(memos, key) == NULL)
        (void)tc_map_put(memos, key, tc_calloc(1, sizeof(struct tc_buf)));
    return tc_map_get(memos, key);
}

bool store__request_hold_items(struct store *s) {
    struct store_tenant *t = store__tenant(s->request.running->turn.r);
    if (t->holder == NULL)
        t->holder = s->request.running;
    return t->holder == s->request.running;
}

bool store__request_item_is_held(struct store *s, struct tc_slice key) {
    const struct store_parked *holder = store__tenant(s->request.running->turn.r)->holder;
    return holder && holder != s->request.running && tc_map_get(&holder->memos, key) != NULL;
}

tc_err store__request_await_holder(struct store *s) {
    TC_ASSERT(store__tenant(s->request.running->turn.r)->holder != NULL);
    s->request.running->awaits_holder = true;
    store__request_yield(s);
    return TC_EPENDING;
}

void store__request_continue_take(struct store *s, struct store_continuation next) {
    TC_ASSERT(store__request_may_park(s) && next.drop != NULL);
    s->request.running->next = next;
    s->request.running->parks = true;
}

void store__request_progress(struct store *s) {
    btree_waiter_unpin(&s->request.running->waiter.base);
}

void store__request_note_partial_result(struct store *s, bool has_result) {
    s->request.running->has_partial_result = has_result;
}

void store__request_extend(struct store *s) {
    s->request.running->is_extended = true;
    if (is_parked(s->request.running))
        set_deadline(s, s->request.running);
}

void store__request_read_ahead(struct store *s, uint32_t pages) {
    s->request.running->waiter.base.ahead = pages;
}

/* ---- for the round */

/* A retry would repeat all the work of such a request, and expire too. */
static bool is_in_grace_period(const struct store_parked *p, uint64_t now_ns) {
    return p->used_ns >= (uint64_t)LONG_WORK_MS * STORE_MS_NS && !p->has_partial_result &&
           now_ns < p->deadline_ns + (uint64_t)STORE_GRACE_MS * STORE_MS_NS;
}

void store__parked_expire(struct store *s, uint64_t now_ns) {
    for (struct tc_list *kept = &s->request.parked; kept->next != &s->request.parked;) {
        struct store_parked *p = TC_CONTAINER(kept->next, struct store_parked, link);
        if (now_ns < p->deadline_ns)
            return;
        if (is_in_grace_period(p, now_ns)) {
            kept = &p->link;
            continue;
        }
        TC_PROBE("store: a request was parked for too long");
        expire_request(s, p);
    }
}

size_t store_parked_tokens(const struct store *s, struct store_parked_token *ret_tokens,
                           size_t count_max) {
    const struct tc_list *parked = &s->request.parked;
    size_t count = 0;
    for (struct tc_list *at = parked->next; at != parked && count < count_max; at = at->next) {
        const struct store_parked *p = TC_CONTAINER(at, struct store_parked, link);
        ret_tokens[count++] = (struct store_parked_token){p->token, p->phase == PHASE_QUEUED};
    }
    return count;
}

void store__parked_free(struct replica *r) {
    struct store *s = r->store;
    for (struct tc_list *at = s->request.parked.next, *next;
         r->request.parked_count + r->request.queued_count > 0; at = next) {
        struct store_parked *p = TC_CONTAINER(at, struct store_parked, link);
        next = at->next;
        if (p->turn.r != r)
            continue;
        store__reply(s, p->token, TC_EMOVED, NULL);
        end_request(s, p);
    }
}

struct store_reads store_reads(const struct store *s) {
    struct btree_pool_stats p = btree_pool_stats(s->trees);
    return (struct store_reads){.running = p.running_reads + s->group.fetches.running_count,
                                .queued = p.queued_reads,
                                .parked = s->request.parked_count,
                                .blocking = p.blocking_reads + s->reading.blocking_log_reads -
                                            s->reading.excused_reads};
}
