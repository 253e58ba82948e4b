#include "replicator/global/link/progress.h"

#include "base/array.h"
#include "base/assert.h"
#include "base/minmax.h"
#include "core/key/key.h"

static struct tc_slice start_of(const struct link_progress *p, size_t i) {
    return i < p->count ? tc_buf_slice(&p->ranges[i].start) : TC_SLICE_EMPTY;
}

static size_t find_range(const struct link_progress *p, struct tc_slice key) {
    size_t low = 0, high = p->count;
    while (high - low > 1) {
        const size_t middle = low + (high - low) / 2;
        if (tc_slice_cmp(start_of(p, middle), key) <= 0)
            low = middle;
        else
            high = middle;
    }
    return low;
}

/* Make a range start at the key, and return its index. */
static size_t divide_at(struct link_progress *p, struct tc_slice key) {
    const size_t i = find_range(p, key);
    if (tc_slice_eq(start_of(p, i), key))
        return i;
    TC_RESERVE(p->ranges, p->cap, p->count + 1, 1);
    memmove(&p->ranges[i + 1], &p->ranges[i], (p->count++ - i) * sizeof *p->ranges);
    p->ranges[i + 1].start = (struct tc_buf){0};
    tc_buf_append_slice(&p->ranges[i + 1].start, key);
    return i + 1;
}

/* Remove each range in [first, end) that has the level of its predecessor. */
static void join_equal(struct link_progress *p, size_t first, size_t end) {
    size_t kept = first;
    for (size_t i = first; i < end; i++) {
        const struct link_level a = p->ranges[kept - 1].level, b = p->ranges[i].level;
        if (a.time_ns == b.time_ns && a.filled == b.filled)
            tc_buf_deinit(&p->ranges[i].start);
        else
            p->ranges[kept++] = p->ranges[i];
    }
    if (kept == end)
        return;
    memmove(&p->ranges[kept], &p->ranges[end], (p->count - end) * sizeof *p->ranges);
    p->count -= end - kept;
}

void link_progress_init(struct link_progress *p) {
    *p = (struct link_progress){.ranges = tc_calloc(1, sizeof *p->ranges), .count = 1, .cap = 1};
}

void link_progress_deinit(struct link_progress *p) {
    for (size_t i = 0; i < p->count; i++)
        tc_buf_deinit(&p->ranges[i].start);
    free(p->ranges);
}

void link_progress_raise(struct link_progress *p, struct tc_slice start, struct tc_slice end,
                         struct link_level level) {
    if (!key_in_range(start, start, end))
        return;
    const size_t first = divide_at(p, start);
    const size_t after = end.len > 0 ? divide_at(p, end) : p->count;
    for (size_t i = first; i < after; i++) {
        struct link_level *old = &p->ranges[i].level;
        old->time_ns = max_u64(old->time_ns, level.time_ns);
        old->filled |= level.filled;
    }
    join_equal(p, first > 0 ? first : 1, after < p->count ? after + 1 : after);
}

struct link_level link_progress_at(const struct link_progress *p, struct tc_slice key,
                                   struct tc_slice *ret_end) {
    const size_t i = find_range(p, key);
    *ret_end = start_of(p, i + 1);
    return p->ranges[i].level;
}

static struct link_level lower_level(struct link_level a, struct link_level b) {
    return (struct link_level){min_u64(a.time_ns, b.time_ns), a.filled && b.filled};
}

struct link_level link_progress_lowest(const struct link_progress *p, struct tc_slice start,
                                       struct tc_slice end) {
    size_t i = find_range(p, start);
    struct link_level lowest = p->ranges[i].level;
    while (link_end_is_before(start_of(p, ++i), end))
        lowest = lower_level(lowest, p->ranges[i].level);
    return lowest;
}

/* ---- checkpoints */

bool link_checkpoint_is_of(const Tercet__Pb__LinkCheckpoint *c, uint64_t epoch) {
    if (c == NULL || c->epoch != epoch || c->n_ranges == 0 || c->ranges[0]->start.len > 0)
        return false;
    for (size_t i = 1; i < c->n_ranges; i++) {
        const struct tc_slice start = proto_slice(c->ranges[i]->start);
        if (tc_slice_cmp(proto_slice(c->ranges[i - 1]->start), start) >= 0)
            return false;
    }
    return true;
}

void link_progress_load(struct link_progress *p, const Tercet__Pb__LinkCheckpoint *c,
                        uint64_t epoch, struct tc_slice start, struct tc_slice end) {
    if (!link_checkpoint_is_of(c, epoch))
        return;
    for (size_t i = 0; i < c->n_ranges; i++) {
        const Tercet__Pb__LinkRange *r = c->ranges[i];
        const struct tc_slice from = proto_slice(r->start);
        const struct tc_slice to = i + 1 < c->n_ranges ? proto_slice(c->ranges[i + 1]->start) : end;
        link_progress_raise(p, tc_slice_cmp(from, start) > 0 ? from : start,
                            link_first_end(to, end), (struct link_level){r->time_ns, r->filled});
    }
}

Tercet__Pb__LinkCheckpoint *link_progress_save(const struct link_progress *p, uint64_t epoch,
                                               struct tc_arena *arena) {
    Tercet__Pb__LinkCheckpoint *c =
        proto_arena_new(arena, &tercet__pb__link_checkpoint__descriptor);
    c->epoch = epoch;
    c->ranges = tc_arena_calloc(arena, p->count, sizeof(Tercet__Pb__LinkRange *));
    TC_ASSERT(c->ranges != NULL);
    for (size_t i = 0; i < p->count; i++) {
        Tercet__Pb__LinkRange *r = proto_arena_new(arena, &tercet__pb__link_range__descriptor);
        r->start = proto_bytes(tc_arena_dup(arena, start_of(p, i)));
        r->time_ns = p->ranges[i].level.time_ns;
        r->filled = p->ranges[i].level.filled;
        c->ranges[c->n_ranges++] = r;
    }
    return c;
}
