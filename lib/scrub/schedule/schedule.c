#include "scrub/schedule/schedule.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/buf.h"
#include "base/hash.h"
#include "base/map.h"
#include "base/map_free.h"
#include "base/sort.h"

enum urgency {
    NOT_DUE,
    ROUTINE, /* it has no result, or an old one */
    CHANGED,
};

struct record {
    uint64_t id;
    uint64_t plan; /* the last plan to which it was added */
    bool has_result;
    bool has_failed; /* the last deep scrub was not clean */
    bool is_damaged;
    uint64_t position;
    uint64_t verified_ms;
    uint64_t measured_position; /* the backlog up to here was too small */
    enum urgency urgency;
    uint64_t due_ms;
};

struct waiting {
    uint64_t id;
    enum urgency urgency;
    uint64_t due_ms;
    uint64_t lot;
};

struct scrub_schedule {
    struct scrub_schedule_config config;
    struct tc_map records; /* id -> struct record */
    uint64_t plan;
    struct tc_buf queue;  /* struct waiting[] */
    size_t taken;         /* from the front of the queue */
    size_t changed_count; /* the position of the first routine subject */
};

struct scrub_schedule *scrub_schedule_new(const struct scrub_schedule_config *config) {
    struct scrub_schedule *s = tc_calloc(1, sizeof *s);
    s->config = *config;
    return s;
}

void scrub_schedule_reset(struct scrub_schedule *s) {
    tc_map_free_all(&s->records);
}

void scrub_schedule_free(struct scrub_schedule *s) {
    if (s == NULL)
        return;
    scrub_schedule_reset(s);
    tc_buf_deinit(&s->queue);
    free(s);
}

static struct record *find_or_add(struct scrub_schedule *s, uint64_t id) {
    struct record *r = tc_map_get(&s->records, tc_map_u64_key(&id));
    if (r == NULL) {
        r = tc_calloc(1, sizeof *r);
        r->id = id;
        tc_map_put(&s->records, tc_map_u64_key(&id), r);
    }
    return r;
}

/* ---- planning */

/* Without a result, only the need for a snapshot or for trimming moves a subject ahead of the
 * others. After a start, all busy groups would otherwise be urgent at once. */
static bool has_enough_backlog(const struct scrub_schedule *s, struct record *r,
                               const struct scrub_subject *subject) {
    struct scrub_backlog b = {0};
    if (subject->position == r->measured_position)
        return false;
    if (subject->written_percent == 0 || subject->position < r->position ||
        !s->config.measure(s->config.user, subject, r->position, &b))
        return true;
    if (!b.is_partial)
        r->measured_position = subject->position;
    return b.needs_upkeep || (r->has_result && b.written > 0 &&
                              b.written * 100 >= b.stored * subject->written_percent);
}

/* A result from the future was dated by a wrong clock. */
static bool is_old(const struct scrub_schedule *s, const struct record *r, uint64_t now_ms) {
    return !r->has_result || now_ms < r->verified_ms ||
           now_ms - r->verified_ms >= s->config.age_max_ms;
}

static enum urgency urgency_of(const struct scrub_schedule *s, struct record *r,
                               const struct scrub_subject *subject, uint64_t now_ms) {
    if (r->urgency == CHANGED || r->is_damaged || subject->is_suspect ||
        (r->has_failed && !subject->delays_retry) ||
        (!subject->ignores_writes && has_enough_backlog(s, r, subject)))
        return CHANGED;
    return r->urgency == ROUTINE || is_old(s, r, now_ms) ? ROUTINE : NOT_DUE;
}

void scrub_schedule_begin(struct scrub_schedule *s) {
    s->plan++;
    tc_buf_clear(&s->queue);
    s->taken = s->changed_count = 0;
}

void scrub_schedule_add(struct scrub_schedule *s, const struct scrub_subject *subject,
                        uint64_t now_ms) {
    struct record *r = find_or_add(s, subject->id);
    if (s->plan == 1 && !r->has_result && subject->written_percent > 0)
        r->measured_position = subject->position; /* measuring all of them would delay the start */
    r->plan = s->plan;
    r->due_ms = r->urgency == NOT_DUE || now_ms < r->due_ms ? now_ms : r->due_ms;
    r->urgency = urgency_of(s, r, subject, now_ms);
    if (r->urgency == NOT_DUE)
        return;
    const struct waiting w = {.id = r->id,
                              .urgency = r->urgency,
                              .due_ms = r->due_ms,
                              .lot = tc_hash64(tc_map_u64_key(&r->id), s->config.seed)};
    tc_buf_append(&s->queue, &w, sizeof w);
    s->changed_count += r->urgency == CHANGED;
}

static int by_turn(const void *a, const void *b) {
    const struct waiting *x = a, *y = b;
    if (x->urgency != y->urgency)
        return x->urgency > y->urgency ? -1 : 1;
    if (x->due_ms != y->due_ms)
        return x->due_ms < y->due_ms ? -1 : 1;
    return (x->lot > y->lot) - (x->lot < y->lot);
}

static size_t queue_length(const struct scrub_schedule *s) {
    return s->queue.len / sizeof(struct waiting);
}

void scrub_schedule_end(struct scrub_schedule *s, bool is_complete) {
    struct tc_slice key;
    void *value;
    tc_sort(s->queue.data, queue_length(s), sizeof(struct waiting), by_turn);
    for (size_t at = 0; is_complete && tc_map_next(&s->records, &at, &key, &value);) {
        struct record *r = value;
        if (r->plan == s->plan)
            continue;
        s->config.forget(s->config.user, r->id);
        free(tc_map_del(&s->records, tc_map_u64_key(&r->id)));
    }
}

/* ---- the queue */

struct scrub_queue scrub_schedule_queue(const struct scrub_schedule *s) {
    const struct waiting *all = (const void *)s->queue.data;
    struct scrub_queue q = {.count = queue_length(s) - s->taken};
    if (q.count == 0)
        return q;
    q.next_id = all[s->taken].id;
    q.next_is_routine = s->taken >= s->changed_count;
    q.since_ms = all[s->taken].due_ms;
    if (!q.next_is_routine && s->changed_count < queue_length(s) &&
        all[s->changed_count].due_ms < q.since_ms)
        q.since_ms = all[s->changed_count].due_ms;
    return q;
}

void scrub_schedule_pop(struct scrub_schedule *s) {
    TC_ASSERT(s->taken < queue_length(s));
    s->taken++;
}

/* ---- results */

void scrub_schedule_record(struct scrub_schedule *s, uint64_t id, uint64_t position,
                           enum scrub_outcome outcome, uint64_t verified_ms) {
    struct record *r = find_or_add(s, id);
    *r = (struct record){.id = id,
                         .plan = r->plan,
                         .has_result = true,
                         .has_failed = outcome != SCRUB_OUTCOME_CLEAN,
                         .is_damaged = outcome == SCRUB_OUTCOME_DAMAGED ||
                                       (outcome == SCRUB_OUTCOME_NOT_RUN && r->is_damaged),
                         .position = position,
                         .verified_ms = verified_ms,
                         .measured_position = position};
}

void scrub_schedule_record_damage(struct scrub_schedule *s, uint64_t id) {
    find_or_add(s, id)->is_damaged = true;
}

bool scrub_schedule_is_damaged(const struct scrub_schedule *s, uint64_t id) {
    const struct record *r = tc_map_get(&s->records, tc_map_u64_key(&id));
    return r != NULL && r->is_damaged;
}
