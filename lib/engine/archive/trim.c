#include "engine/archive/trim.h"

#include "base/array.h"
#include "base/mutant.h"

struct need {
    const struct archive_manifest *m;
    uint64_t sound_index;
    bool *segments; /* indexed like the manifest's lists */
    bool *snapshots;
};

/* ---- what is needed */

static uint64_t snapshot_at(const struct archive_manifest *m, uint64_t at_ms, uint64_t index_max) {
    for (size_t i = m->snapshot_count; i-- > 0;)
        if (m->snapshots[i].wall_ms <= at_ms && m->snapshots[i].index <= index_max)
            return m->snapshots[i].index;
    return 0;
}

/* Return the last index that may have been written by at_ms. Segments without a write have no
 * time. */
static uint64_t last_index_at(const struct archive_manifest *m, uint64_t at_ms) {
    for (size_t i = m->segment_count; i-- > 0;)
        if (m->segments[i].first_ms != 0 && m->segments[i].first_ms <= at_ms)
            return m->segments[i].last;
    return m->base_index;
}

struct archive_extent archive_extent_at(const struct archive_manifest *m, uint64_t at_ms,
                                        uint64_t index_max) {
    uint64_t snapshot = snapshot_at(m, at_ms, index_max), last = last_index_at(m, at_ms);
    return (struct archive_extent){.snapshot = snapshot, .last = last > snapshot ? last : snapshot};
}

static bool reads_log(const struct archive_extent *e, uint64_t first, uint64_t last) {
    return e->last > e->snapshot && last > e->snapshot && first <= e->last;
}

bool archive_extents_read(const struct archive_extent *extents, size_t count,
                          const struct archive_garbage *w) {
    for (size_t i = 0; i < count; i++)
        if (w->parts > 0 ? extents[i].snapshot == w->first
                         : reads_log(&extents[i], w->first, w->last))
            return true;
    return false;
}

/* Return the position of the first segment that ends after `index`. */
static size_t segment_after(const struct archive_manifest *m, uint64_t index) {
    size_t lo = 0, hi = m->segment_count;
    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;
        if (m->segments[mid].last <= index)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

static void mark_extent(const struct need *n, struct archive_extent e) {
    const struct archive_manifest *m = n->m;
    for (size_t i = segment_after(m, e.snapshot);
         i < m->segment_count && reads_log(&e, m->segments[i].first, m->segments[i].last); i++)
        n->segments[i] =
            !TC_MUTANT("trim-one-segment-too-many") || m->segments[i].first > e.snapshot + 1;
    for (size_t i = 0; i < m->snapshot_count; i++)
        n->snapshots[i] |= m->snapshots[i].index == e.snapshot;
}

static void mark_restore_points(const struct need *n, const struct archive_restore_points *points) {
    const struct archive_manifest *m = n->m;
    uint64_t since_ms = TC_MUTANT("trim-picks-newer-snapshot") ? UINT64_MAX : points->since_ms;
    uint64_t oldest = archive_extent_at(m, since_ms, n->sound_index).snapshot;
    mark_extent(n, (struct archive_extent){.snapshot = oldest, .last = UINT64_MAX});
    for (size_t i = 0; i < m->snapshot_count; i++)
        n->snapshots[i] = m->snapshots[i].index >= oldest;
    for (size_t i = 0; i < points->at_count; i++)
        mark_extent(n, archive_extent_at(m, points->at_ms[i], n->sound_index));
    for (size_t i = 0; i < points->pin_count; i++)
        mark_extent(n, points->pins[i]);
    for (size_t i = 0; i < m->snapshot_count; i++)
        n->snapshots[i] |= m->snapshots[i].index > n->sound_index;
    if (m->segment_count > 0)
        n->segments[m->segment_count - 1] = true;
}

/* ---- removing the rest */

static struct archive_garbage segment_garbage(const struct archive_segment_ref *s,
                                              uint64_t now_ms) {
    return (struct archive_garbage){now_ms, s->first, s->last, s->chain_after, 0};
}

static struct archive_garbage snapshot_garbage(const struct archive_snapshot_ref *s,
                                               uint64_t now_ms) {
    return (struct archive_garbage){now_ms, s->index, s->index, s->chain, s->part_count};
}

/* Append a cut, or merge it into the previous one if they are adjacent. */
static void add_cut(struct archive_cut *cuts, size_t *count, const struct archive_cut *c) {
    if (*count > 0 && cuts[*count - 1].last + 1 == c->first) {
        cuts[*count - 1].last = c->last;
        cuts[*count - 1].chain_after = c->chain_after;
        return;
    }
    cuts[(*count)++] = *c;
}

/* Return the cuts after the trim, including the existing ones. */
static struct archive_cut *make_cuts(const struct need *n, size_t *ret_count) {
    const struct archive_manifest *m = n->m;
    struct archive_cut *cuts = tc_calloc(m->cut_count + m->segment_count + 1, sizeof *cuts);
    size_t k = 0;
    *ret_count = 0;
    for (size_t i = 0; i < m->segment_count; i++) {
        const struct archive_segment_ref *s = &m->segments[i];
        for (; k < m->cut_count && m->cuts[k].first < s->first; k++)
            add_cut(cuts, ret_count, &m->cuts[k]);
        const struct archive_cut c = {s->first, s->last, s->chain_before, s->chain_after};
        if (!n->segments[i])
            add_cut(cuts, ret_count, &c);
    }
    for (; k < m->cut_count; k++)
        add_cut(cuts, ret_count, &m->cuts[k]);
    return cuts;
}

static size_t count_unneeded(const struct need *n) {
    size_t count = 0;
    for (size_t i = 0; i < n->m->segment_count; i++)
        count += !n->segments[i];
    for (size_t i = 0; i < n->m->snapshot_count; i++)
        count += !n->snapshots[i];
    return count;
}

static void remove_unneeded(struct archive_manifest *m, const struct need *n, uint64_t now_ms) {
    size_t left = 0;
    for (size_t i = 0; i < m->segment_count; i++)
        if (n->segments[i])
            m->segments[left++] = m->segments[i];
        else
            m->wastes[m->waste_count++] = segment_garbage(&m->segments[i], now_ms);
    m->segment_count = left;
    left = 0;
    for (size_t i = 0; i < m->snapshot_count; i++)
        if (n->snapshots[i])
            m->snapshots[left++] = m->snapshots[i];
        else
            m->wastes[m->waste_count++] = snapshot_garbage(&m->snapshots[i], now_ms);
    m->snapshot_count = left;
}

bool archive_trim(struct archive_manifest *m, const struct archive_restore_points *points,
                  uint64_t sound_index, uint64_t now_ms) {
    struct need n = {.m = m,
                     .sound_index = sound_index,
                     .segments = tc_calloc(m->segment_count + 1, sizeof *n.segments),
                     .snapshots = tc_calloc(m->snapshot_count + 1, sizeof *n.snapshots)};
    mark_restore_points(&n, points);
    size_t unneeded = count_unneeded(&n), cut_count = 0;
    struct archive_cut *cuts = make_cuts(&n, &cut_count);
    bool changes = unneeded > 0 && cut_count <= ARCHIVE_CUTS_MAX &&
                   m->waste_count + unneeded <= ARCHIVE_GARBAGE_MAX;
    if (changes) {
        TC_RESIZE(m->wastes, m->waste_count + unneeded);
        remove_unneeded(m, &n, now_ms);
        free(m->cuts);
        m->cuts = cuts;
        m->cut_count = cut_count;
    } else {
        free(cuts);
    }
    free(n.segments);
    free(n.snapshots);
    return changes;
}

/* ---- garbage */

tc_err archive_trim_add_garbage(struct archive_manifest *m, const struct archive_garbage *w) {
    if (m->waste_count >= ARCHIVE_GARBAGE_MAX)
        return TC_ELIMIT;
    TC_RESIZE(m->wastes, m->waste_count + 1);
    m->wastes[m->waste_count++] = *w;
    return TC_OK;
}

bool archive_trim_is_garbage(const struct archive_manifest *m, const struct archive_garbage *w) {
    for (size_t i = 0; i < m->waste_count; i++) {
        const struct archive_garbage *known = &m->wastes[i];
        if (known->first == w->first && (known->parts > 0) == (w->parts > 0) &&
            (w->parts > 0 || (known->last == w->last && known->chain == w->chain)))
            return true;
    }
    return false;
}

bool archive_trim_may_delete(const struct archive_manifest *m, const struct archive_garbage *w) {
    if (w->parts == 0) {
        const struct archive_segment_ref *s = archive_manifest_find(m, w->last);
        return s == NULL || s->first != w->first || s->last != w->last ||
               s->chain_after != w->chain;
    }
    for (size_t i = 0; i < m->snapshot_count; i++)
        if (m->snapshots[i].index == w->first)
            return false;
    return true;
}

/* ---- queries */

bool archive_trim_needs_parents(const struct archive_manifest *m,
                                const struct archive_restore_points *points) {
    bool needs = snapshot_at(m, points->since_ms, UINT64_MAX) == 0;
    for (size_t i = 0; i < points->at_count; i++)
        needs |= snapshot_at(m, points->at_ms[i], UINT64_MAX) == 0;
    return needs;
}

uint64_t archive_trim_restorable_ms(const struct archive_manifest *m) {
    uint64_t cut = archive_manifest_last_missing(m);
    for (size_t i = 0; i < m->snapshot_count && cut > 0; i++)
        if (m->snapshots[i].index >= cut)
            return m->snapshots[i].wall_ms;
    for (size_t i = 0; i < m->segment_count && m->parent_group_id != 0; i++)
        if (m->segments[i].first_ms != 0)
            return m->segments[i].first_ms;
    return 0;
}
