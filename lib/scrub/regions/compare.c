#include "scrub/regions/compare.h"

#include "base/map.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "core/global/rules.h"

enum {
    PARTS_PER_PAUSE = 16,
    PAGES_PER_GROUP = 64,
    PAGE_KEYS_MAX = 500000,
    SCAN_BYTES = 64 * 1024,
};

struct walk {
    const struct regions_comparison *c;
    struct regions_session *session;
    struct tc_map reported; /* keys; a wrong local item differs from every member */
    size_t differences;
    uint64_t parts; /* compared so far */
};

static bool continues(const struct walk *w) {
    return w->differences < REGIONS_DIFFERENCES_MAX && regions_can_compare(w->session);
}

/* Move the start of the range to covered_end, which is copied into `storage`. Return false if
 * nothing remains. */
static bool advance(struct regions_range *range, struct tc_slice covered_end,
                    struct tc_buf *storage) {
    if (tc_slice_eq(covered_end, range->end))
        return false;
    tc_buf_clear(storage);
    tc_buf_append_slice(storage, covered_end);
    range->start = tc_buf_slice(storage);
    return true;
}

static Tercet__Pb__GroupRequest request_for(struct regions_range range) {
    Tercet__Pb__GroupRequest request = TERCET__PB__GROUP_REQUEST__INIT;
    request.key = proto_bytes(range.start);
    request.end = proto_bytes(range.end);
    return request;
}

/* ---- sums */

struct tally {
    struct global_sum sum;
    uint64_t items;
};

/* Both regions' sums over the same keys. */
struct sums {
    struct regions_page part; /* what the member's response covers */
    struct tally ours;
    struct tally theirs;
    uint64_t skipped;
};

static void sum_own_items(struct sums *s, const Tercet__Pb__GroupReply *reply,
                          struct tc_arena *arena) {
    struct regions_keys recent = {tc_arena_calloc(arena, reply->n_rows + 1, sizeof *recent.at),
                                  reply->n_rows};
    s->skipped = s->part.recent.count;
    for (size_t i = 0; i < recent.count; i++) {
        recent.at[i] = reply->rows[i]->key;
        s->skipped += regions_keys_find(s->part.recent, proto_slice(recent.at[i])) == SIZE_MAX;
    }
    for (size_t i = 0; i < s->part.settled.count; i++) {
        if (regions_keys_find(recent, proto_slice(s->part.settled.at[i])) != SIZE_MAX &&
            !TC_MUTANT("global-scrub-ignores-recent-keys"))
            continue;
        global_sum_add(&s->ours.sum, s->part.hashes[i]);
        s->ours.items++;
    }
}

/* The response may cover only the beginning of the range. */
static bool fetch_sums(struct walk *w, struct regions_member *m, const struct regions_page *page,
                       struct regions_range range, struct tc_arena *arena, struct sums *ret_sums) {
    const struct regions_keys skip = regions_page_part(page, range).recent;
    Tercet__Pb__GroupRequest request = request_for(range);
    Tercet__Pb__GroupSum sum = TERCET__PB__GROUP_SUM__INIT;
    sum.floor_ns = w->session->floor_ns;
    sum.skip = skip.at;
    sum.n_skip = skip.count;
    request.sum = &sum;
    const Tercet__Pb__GroupReply *reply = regions_read(w->session, m, &request, arena, &range.end);
    if (reply == NULL)
        return false;
    *ret_sums =
        (struct sums){.part = regions_page_part(page, range), .theirs.items = reply->summed};
    if (global_sum_decode(proto_slice(reply->sum), &ret_sums->theirs.sum) != TC_OK) {
        regions_exclude(m, "its response has no valid sum");
        return false;
    }
    sum_own_items(ret_sums, reply, arena);
    return true;
}

static bool sums_differ(const struct sums *s) {
    if (TC_MUTANT("global-scrub-ignores-missing-items") && s->theirs.items < s->ours.items)
        return false;
    return s->ours.items != s->theirs.items || !global_sum_eq(s->ours.sum, s->theirs.sum);
}

/* ---- one key */

bool regions_copies_differ(struct regions_copy a, struct regions_copy b) {
    return a.state != REGIONS_COPY_UNKNOWN && b.state != REGIONS_COPY_UNKNOWN &&
           (a.state != b.state || !global_sum_eq(a.hash, b.hash));
}

static size_t find_majority(const struct regions_copy *copies, size_t count) {
    for (size_t i = 0; i < count; i++) {
        size_t votes = 0;
        for (size_t k = 0; k < count; k++)
            votes +=
                copies[k].state == copies[i].state && global_sum_eq(copies[k].hash, copies[i].hash);
        if (copies[i].state != REGIONS_COPY_UNKNOWN && 2 * votes > count)
            return i;
    }
    return SIZE_MAX;
}

static struct regions_copy copy_of(struct tally t) {
    return (struct regions_copy){t.items > 0 ? REGIONS_COPY_PRESENT : REGIONS_COPY_ABSENT, t.sum};
}

/* Read every member's copy. Return true if the key is reported, now or earlier. */
static bool examine_key(struct walk *w, const struct regions_page *page, struct tc_slice key) {
    struct regions_session *s = w->session;
    struct regions_difference d = {.key = key};
    struct tc_arena arena = {0};
    struct tc_buf end = {0};
    bool differs = false;
    if (tc_map_get(&w->reported, key))
        return true;
    tc_buf_append_slice(&end, key);
    tc_buf_append_u8(&end, 0);
    const struct regions_range range = {key, tc_buf_slice(&end)};
    for (size_t i = 1; i < s->member_count; i++) {
        struct sums sums;
        if (!fetch_sums(w, &s->members[i], page, range, &arena, &sums) || sums.skipped > 0)
            continue;
        d.copies[0] = copy_of(sums.ours);
        d.copies[i] = copy_of(sums.theirs);
        differs |= regions_copies_differ(d.copies[0], d.copies[i]);
    }
    tc_buf_deinit(&end);
    tc_arena_deinit(&arena);
    if (!differs)
        return false;
    d.majority = find_majority(d.copies, s->member_count);
    tc_map_put(&w->reported, key, w); /* any value but NULL */
    w->differences++;
    w->c->on_key(w->c->user, &d);
    return true;
}

/* ---- ranges; each function returns true if it has reported a difference */

/* Halving cannot find the keys that only the member has, so list its items. */
static bool find_extra_items(struct walk *w, struct regions_member *m,
                             const struct regions_page *page) {
    struct regions_range rest = page->range;
    struct tc_arena arena = {0};
    struct tc_buf start = {0};
    Tercet__Pb__GroupScan scan = TERCET__PB__GROUP_SCAN__INIT;
    bool found = false;
    scan.items = true;
    scan.after_ns = w->session->floor_ns;
    scan.max_bytes = SCAN_BYTES;
    for (bool more = true; more && continues(w); tc_arena_reset(&arena)) {
        Tercet__Pb__GroupRequest request = request_for(rest);
        struct tc_slice end;
        request.scan = &scan;
        const Tercet__Pb__GroupReply *reply = regions_read(w->session, m, &request, &arena, &end);
        for (size_t i = 0; reply && i < reply->n_rows && continues(w); i++) {
            const struct tc_slice key = proto_slice(reply->rows[i]->key);
            if (reply->rows[i]->time_ns == 0 && regions_keys_find(page->settled, key) == SIZE_MAX &&
                regions_keys_find(page->recent, key) == SIZE_MAX)
                found |= examine_key(w, page, key);
        }
        more = reply && advance(&rest, end, &start);
    }
    tc_buf_deinit(&start);
    tc_arena_deinit(&arena);
    return found;
}

static bool compare_range(struct walk *w, struct regions_member *m, const struct regions_page *page,
                          struct regions_range range, bool counts);

/* Each level of the recursion halves the page. */
static void narrow_down(struct walk *w, struct regions_member *m, const struct regions_page *page) {
    const struct regions_range all = page->range;
    bool found = false;
    if (page->settled.count > 1) {
        const struct tc_slice middle = proto_slice(page->settled.at[page->settled.count / 2]);
        const struct regions_range halves[] = {{all.start, middle}, {middle, all.end}};
        for (size_t i = 0; i < 2; i++)
            found |= compare_range(w, m, page, halves[i], /* counts= */ false);
    } else {
        found = page->settled.count == 1 && examine_key(w, page, proto_slice(page->settled.at[0]));
        found |= find_extra_items(w, m, page);
    }
    if (!found) {
        w->differences++;
        w->c->on_range(w->c->user, m, all);
    }
}

static bool compare_range(struct walk *w, struct regions_member *m, const struct regions_page *page,
                          struct regions_range range, bool counts) {
    struct tc_arena arena = {0};
    struct tc_buf start = {0};
    struct sums sums;
    bool found = false, more = true;
    while (more && continues(w) && fetch_sums(w, m, page, range, &arena, &sums)) {
        if (counts) {
            m->compared += sums.ours.items;
            m->skipped += sums.skipped;
        }
        if (sums_differ(&sums)) {
            narrow_down(w, m, &sums.part);
            found = true;
        }
        more = advance(&range, sums.part.range.end, &start);
        tc_arena_reset(&arena);
    }
    tc_buf_deinit(&start);
    tc_arena_deinit(&arena);
    return found;
}

/* ---- the group */

static void compare_page(struct walk *w, const struct regions_page *page) {
    struct regions_session *s = w->session;
    struct tc_slice start = page->range.start;
    do {
        const struct regions_page part = regions_page_for_request(page, start, w->c->request_keys);
        for (size_t i = 1; i < s->member_count; i++)
            (void)compare_range(w, &s->members[i], &part, part.range, /* counts= */ true);
        if (++w->parts % PARTS_PER_PAUSE == 0 && !s->env.pause(s->env.user, 0))
            regions_exclude(&s->members[0], "the scrubber is stopping");
        start = part.range.end;
    } while (continues(w) && !tc_slice_eq(start, page->range.end));
}

/* Each page needs two seeks, and a seek reads up to a 64th of the reference. Pages therefore grow
 * with the group; otherwise the time would be quadratic in its size. */
static size_t keys_per_page(const struct regions_comparison *c) {
    return max_u64(c->request_keys, min_u64(c->reference_rows / PAGES_PER_GROUP, PAGE_KEYS_MAX));
}

static tc_err compare_pages(struct walk *w) {
    struct regions_range rest = w->c->range;
    struct tc_arena arena = {0};
    struct tc_buf start = {0};
    struct regions_page page;
    tc_err err = TC_OK;
    for (bool more = true; more && continues(w); tc_arena_reset(&arena)) {
        err = regions_page_read(w->c->reference, rest, w->session->floor_ns, keys_per_page(w->c),
                                &arena, &page);
        if (err == TC_OK)
            compare_page(w, &page);
        more = err == TC_OK && advance(&rest, page.range.end, &start);
    }
    tc_buf_deinit(&start);
    tc_arena_deinit(&arena);
    return err;
}

size_t regions_compare(const struct regions_comparison *c) {
    struct regions_session *s = c->session;
    struct walk w = {.c = c, .session = s};
    struct global_group group;
    tc_err err = regions_read_group(c->reference, &group);
    if (err == TC_OK && global_group_may_compare(&group, s->epoch, s->floor_ns))
        err = compare_pages(&w);
    else if (err == TC_OK)
        regions_exclude(&s->members[0], "the group is being filled or recovered, or its epoch or "
                                        "floor has changed");
    if (err != TC_OK)
        regions_exclude(&s->members[0], tc_err_text(err));
    tc_map_deinit(&w.reported);
    return w.differences;
}
