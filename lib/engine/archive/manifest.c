#include "engine/archive/manifest.h"

#include "base/array.h"
#include "base/assert.h"
#include "base/crc32c.h"

#include <stdio.h>

void archive_manifest_deinit(struct archive_manifest *m) {
    tc_buf_deinit(&m->table);
    tc_buf_deinit(&m->start);
    tc_buf_deinit(&m->end);
    tc_buf_deinit(&m->tail);
    free(m->segments);
    free(m->snapshots);
    free(m->cuts);
    free(m->wastes);
    for (size_t i = 0; i < ARCHIVE_LISTS; i++)
        free(m->runs[i].at);
    *m = (struct archive_manifest){0};
}

uint64_t archive_manifest_last(const struct archive_manifest *m, uint64_t *ret_chain) {
    uint64_t last = m->base_index;
    *ret_chain = m->base_chain;
    if (m->segment_count > 0) {
        last = m->segments[m->segment_count - 1].last;
        *ret_chain = m->segments[m->segment_count - 1].chain_after;
    }
    if (m->cut_count > 0 && m->cuts[m->cut_count - 1].last > last) {
        last = m->cuts[m->cut_count - 1].last;
        *ret_chain = m->cuts[m->cut_count - 1].chain_after;
    }
    return last;
}

bool archive_manifest_covers(const struct archive_manifest *m, uint64_t from, uint64_t last) {
    uint64_t chain = 0;
    for (size_t i = 0; i < m->cut_count; i++)
        if (m->cuts[i].first <= last && m->cuts[i].last > from)
            return false;
    return from >= last || (from >= m->base_index && last <= archive_manifest_last(m, &chain));
}

const struct archive_segment_ref *archive_manifest_find(const struct archive_manifest *m,
                                                        uint64_t index) {
    size_t lo = 0;
    size_t hi = m->segment_count;
    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;
        if (m->segments[mid].last < index)
            lo = mid + 1;
        else
            hi = mid;
    }
    bool found = lo < m->segment_count && m->segments[lo].first <= index;
    return found ? &m->segments[lo] : NULL;
}

tc_err archive_manifest_add_segment(struct archive_manifest *m,
                                    const struct archive_segment_ref *s) {
    uint64_t chain = 0;
    uint64_t last = archive_manifest_last(m, &chain);
    if (s->first != last + 1 || s->last < s->first || s->chain_before != chain)
        return TC_ESTALE;
    if (m->segment_count == ARCHIVE_SEGMENTS_MAX)
        return TC_ELIMIT;
    TC_RESERVE(m->segments, m->segment_cap, m->segment_count + 1, 16);
    m->segments[m->segment_count++] = *s;
    return TC_OK;
}

tc_err archive_manifest_add_gap(struct archive_manifest *m, uint64_t last, uint64_t chain) {
    struct archive_cut gap = {.last = last, .chain_after = chain};
    gap.first = archive_manifest_last(m, &gap.chain_before) + 1;
    TC_ASSERT(gap.first <= gap.last);
    if (m->cut_count == ARCHIVE_CUTS_MAX)
        return TC_ELIMIT;
    TC_RESIZE(m->cuts, m->cut_count + 1);
    m->cuts[m->cut_count++] = gap;
    return TC_OK;
}

uint64_t archive_manifest_last_missing(const struct archive_manifest *m) {
    if (m->cut_count > 0)
        return m->cuts[m->cut_count - 1].last;
    return m->parent_group_id == 0 ? m->base_index : 0;
}

bool archive_manifest_needs_snapshot(const struct archive_manifest *m) {
    const uint64_t newest = m->snapshot_count > 0 ? m->snapshots[m->snapshot_count - 1].index : 0;
    return newest < archive_manifest_last_missing(m);
}

static bool snapshot_fits(const struct archive_manifest *m, const struct archive_snapshot_ref *s) {
    uint64_t chain = 0;
    uint64_t last = archive_manifest_last(m, &chain);
    if (s->index < m->base_index || s->index > last || s->part_count == 0)
        return false;
    const struct archive_segment_ref *at = archive_manifest_find(m, s->index);
    /* The manifest has the chain hash only at the end of a segment. Elsewhere the restore checks
     * it. */
    if (at && at->last == s->index && at->chain_after != s->chain)
        return false;
    return s->index != m->base_index || s->chain == m->base_chain;
}

tc_err archive_manifest_add_snapshot(struct archive_manifest *m,
                                     const struct archive_snapshot_ref *s) {
    bool above = m->snapshot_count == 0 || s->index > m->snapshots[m->snapshot_count - 1].index;
    if (!above || !snapshot_fits(m, s))
        return TC_ESTALE;
    if (m->snapshot_count == ARCHIVE_SNAPSHOTS_MAX)
        return TC_ELIMIT;
    TC_RESERVE(m->snapshots, m->snapshot_cap, m->snapshot_count + 1, 16);
    m->snapshots[m->snapshot_count++] = *s;
    return TC_OK;
}

/* ---- invariants */

/* The progress of a walk along the log. */
struct log_walk {
    struct archive_cut previous; /* the last range that was accepted */
    const char *violation;       /* NULL if none has been found */
    uint64_t violation_index;
};

static bool report_violation(struct log_walk *w, const char *violation, uint64_t index) {
    w->violation = violation;
    w->violation_index = index;
    return false;
}

/* The range is that of a segment or of a cut. */
static bool check_range(struct log_walk *w, const struct archive_cut *range) {
    uint64_t next = w->previous.last + 1;
    if (range->first != next)
        return report_violation(w, range->first > next ? "segment missing" : "segments overlap",
                                next);
    if (range->last < range->first || range->last == UINT64_MAX)
        return report_violation(w, "segment without a range", range->first);
    if (range->chain_before != w->previous.chain_after)
        return report_violation(w, "chain does not continue", range->first);
    w->previous = *range;
    return true;
}

static bool check_log(struct log_walk *w, const struct archive_manifest *m) {
    size_t k = 0;
    for (size_t i = 0; i < m->segment_count; i++) {
        const struct archive_segment_ref *s = &m->segments[i];
        for (; k < m->cut_count && m->cuts[k].first == w->previous.last + 1; k++)
            if (!check_range(w, &m->cuts[k]))
                return false;
        const struct archive_cut range = {s->first, s->last, s->chain_before, s->chain_after};
        if (!check_range(w, &range))
            return false;
    }
    for (; k < m->cut_count; k++)
        if (!check_range(w, &m->cuts[k]))
            return false;
    return true;
}

static bool check_snapshots(struct log_walk *w, const struct archive_manifest *m) {
    for (size_t i = 0; i < m->snapshot_count; i++) {
        if (i > 0 && m->snapshots[i].index <= m->snapshots[i - 1].index)
            return report_violation(w, "snapshots out of order", m->snapshots[i].index);
        if (!snapshot_fits(m, &m->snapshots[i]))
            return report_violation(w, "snapshot outside the log", m->snapshots[i].index);
    }
    return true;
}

static struct log_walk walk_manifest(const struct archive_manifest *m) {
    struct log_walk w = {.previous = {.last = m->base_index, .chain_after = m->base_chain}};
    if (check_log(&w, m))
        (void)check_snapshots(&w, m);
    return w;
}

const char *archive_manifest_violation(const struct archive_manifest *m) {
    return walk_manifest(m).violation;
}

tc_err archive_manifest_check(const struct archive_manifest *m, struct tc_buf *diag) {
    const struct log_walk w = walk_manifest(m);
    if (w.violation == NULL)
        return TC_OK;
    if (diag)
        tc_buf_printf(diag, "%s at index %llu", w.violation, (unsigned long long)w.violation_index);
    return TC_ECORRUPT;
}

void archive_manifest_key(uint64_t group_id, uint64_t version,
                          char ret_key[ARCHIVE_OBJECT_KEY_BYTES]) {
    int n = snprintf(ret_key, ARCHIVE_OBJECT_KEY_BYTES, "groups/%016llx/manifest/%020llu",
                     (unsigned long long)group_id, (unsigned long long)version);
    TC_ASSERT(n > 0 && n < ARCHIVE_OBJECT_KEY_BYTES);
}
