#include "engine/store/schedule/turns.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "engine/store/runtime/runtime.h"

#include <stdlib.h>

enum {
    NS_PER_SLICE_BYTE = 8, /* converts store_options.slice_bytes to time */
    ROUND_SLICES = 2,
    ARRIVAL_SHARE = 4,   /* even in a long round, each table may use this fraction of a slice */
    CLOCK_READ_NS = 100, /* so that work also takes time under a simulator's clock */
};

struct store_tenant *store__tenant(struct replica *r) {
    if (r->schedule.tenant)
        return r->schedule.tenant;
    struct tc_map *tenants = &r->store->schedule.time.tenants;
    const uint64_t table_id = r->desc->partition->table_id;
    struct store_tenant *t = tc_map_get(tenants, tc_map_u64_key(&table_id));
    if (t == NULL) {
        t = tc_calloc(1, sizeof *t);
        t->table_id = table_id;
        turns_account_init(&t->account);
        turns_account_init(&t->window.waiting);
        (void)tc_map_put(tenants, tc_map_u64_key(&table_id), t);
    }
    t->replica_count++;
    r->schedule.tenant = t;
    return t;
}

void store__turns_drop(struct replica *r) {
    struct store_tenant *t = r->schedule.tenant;
    for (size_t i = 0; i < STORE_CHORE_COUNT; i++)
        turns_cancel(&r->schedule.chores[i].entry);
    r->schedule.tenant = NULL;
    if (t == NULL || --t->replica_count > 0)
        return;
    TC_ASSERT(tc_list_empty(&t->account.link) && tc_list_empty(&t->window.waiting.link));
    free(tc_map_del(&r->store->schedule.time.tenants, tc_map_u64_key(&t->table_id)));
}

/* ---- timing */

static uint64_t slice_ns(const struct store *s) {
    return s->options.slice_bytes * NS_PER_SLICE_BYTE;
}

static uint64_t worked_ns(struct store_time *time, uint64_t now_ns) {
    time->clock_reads++;
    return now_ns - time->began_ns + time->clock_reads * CLOCK_READ_NS;
}

void store__work_charge(struct replica *r, uint64_t ns, uint64_t now_ns) {
    struct store_time *time = &r->store->schedule.time;
    struct store_tenant *t = store__tenant(r);
    r->schedule.used_ns += ns;
    turns_charge(&t->account, ns, now_ns);
    turns_use_add(&t->use, TURNS_1_S, ns, now_ns);
    if (t->use.amount > turns_use_at(time->heaviest, TURNS_1_S, now_ns))
        time->heaviest = t->use;
}

void store__job_charge(struct replica *r, uint64_t ns) {
    r->schedule.used_ns += ns;
    turns_charge(&store__tenant(r)->account, ns, store__now_ns(r->store));
}

void store__work_begin(struct replica *r) {
    struct store_time *time = &r->store->schedule.time;
    if (time->depth++ > 0)
        return;
    time->began_ns = store__now_ns(r->store);
    time->clock_reads = 0;
}

static uint64_t used_in_round_ns(const struct store_time *time, const struct store_tenant *t) {
    return t->round == time->round ? t->round_ns : 0;
}

void store__work_end(struct replica *r) {
    struct store_time *time = &r->store->schedule.time;
    if (--time->depth > 0)
        return;
    struct store_tenant *t = store__tenant(r);
    const uint64_t now_ns = store__now_ns(r->store), ns = worked_ns(time, now_ns);
    store__work_charge(r, ns, now_ns);
    t->round_ns = used_in_round_ns(time, t) + ns;
    t->round = time->round;
    time->round_ns += ns;
}

uint64_t store__work_ns(struct store *s) {
    return s->schedule.time.depth > 0 ? worked_ns(&s->schedule.time, store__now_ns(s)) : 0;
}

bool store__slice_is_over(struct store *s, uint64_t extra_ns) {
    return s->options.readers > 0 && store__work_ns(s) >= slice_ns(s) + extra_ns;
}

/* ---- waiting for a turn */

static bool round_is_long(const struct store *s) {
    return s->schedule.time.round_ns >= ROUND_SLICES * slice_ns(s);
}

bool store__turn_is_now(struct replica *r) {
    const struct store *s = r->store;
    if (s->options.readers == 0)
        return true;
    const struct store_tenant *t = store__tenant(r);
    return tc_list_empty(&t->account.queues[TURNS_NEW]) &&
           (!round_is_long(s) ||
            used_in_round_ns(&s->schedule.time, t) < slice_ns(s) / ARRIVAL_SHARE);
}

void store__turn_queue(struct store_turn *turn, enum turns_kind kind) {
    struct store *s = turn->r->store;
    turns_push(&s->schedule.time.turns, &store__tenant(turn->r)->account, kind, &turn->entry,
               store__now_ns(s));
}

void store__chore_queue(struct replica *r, enum store_chore chore,
                        void (*run)(struct store_turn *turn)) {
    struct store_turn *turn = &r->schedule.chores[chore];
    if (turn->entry.account)
        return;
    *turn = (struct store_turn){.r = r, .run = run};
    store__turn_queue(turn, TURNS_BACKGROUND);
}

/* `only` is NULL for the jobs of all replicas. */
static void release_jobs(struct store *s, const struct replica *only) {
    struct tc_list *held = &s->schedule.time.held_jobs;
    for (struct tc_list *at = held->next, *next; at != held; at = next) {
        struct store_job *j = TC_CONTAINER(at, struct store_job, link);
        next = at->next;
        if (only && j->r != only)
            continue;
        tc_list_remove(at);
        j->r->jobs_out--;
        store__job_add(s, j->r, j);
    }
}

static void release_own_jobs(struct store_turn *turn) {
    release_jobs(turn->r->store, turn->r);
}

void store__turns_release_jobs(struct store *s) {
    release_jobs(s, NULL);
}

void store__job_add_in_turn(struct replica *r, struct store_job *j) {
    j->r = r;
    r->jobs_out++;
    tc_list_push_back(&r->store->schedule.time.held_jobs, &j->link);
    store__chore_queue(r, STORE_CHORE_JOBS, release_own_jobs);
}

static void run_slice(struct store *s, struct tc_list *queue) {
    const uint64_t until_ns = s->schedule.time.round_ns + slice_ns(s);
    while (!tc_list_empty(queue) && s->schedule.time.round_ns < until_ns) {
        struct store_turn *turn = TC_CONTAINER(turns_take(queue), struct store_turn, entry);
        struct replica *r = turn->r; /* `run` may free the turn */
        store__work_begin(r);
        turn->run(turn);
        store__work_end(r);
    }
}

/* The turns get at least as much time as a slice. They also get half as much as the round's other
 * work, so that a flood of replication messages cannot starve them. */
void store__turns_run(struct store *s) {
    struct store_time *time = &s->schedule.time;
    const uint64_t until_ns = time->round_ns + time->round_ns / 2 + slice_ns(s);
    TC_ASSERT(time->depth == 0);
    while (turns_are_waiting(&time->turns) && time->round_ns < until_ns)
        run_slice(s, turns_next(&time->turns, store__now_ns(s)));
    time->round++;
    time->round_ns = 0;
}
