/* Finds the times between which a table's archived logs are continuous. */
#include "base/minmax.h"
#include "engine/archive/trim.h"
#include "scrub/lineage/lineage_private.h"

struct walk {
    struct lineage *lineage;
    struct tc_map visited; /* the ids of the groups whose logs are continuous from from_ms on */
    uint64_t from_ms;
};

/* No write up to the index is later than a snapshot that contains it. */
static tc_err skip_to_snapshot(struct walk *w, const struct archive_manifest *a, uint64_t index) {
    for (size_t i = 0; i < a->snapshot_count; i++)
        if (a->snapshots[i].index >= index) {
            w->from_ms = max_u64(w->from_ms, a->snapshots[i].wall_ms);
            return TC_OK;
        }
    return TC_ENOTFOUND;
}

static tc_err visit_group(struct walk *w, uint64_t group_id) {
    struct archive_manifest a = {0};
    if (group_id == 0 || tc_map_get(&w->visited, tc_map_u64_key(&group_id)))
        return TC_OK;
    TC_TRY(scrub__load_manifest(w->lineage->p, group_id, &a));
    (void)tc_map_put(&w->visited, tc_map_u64_key(&group_id), w);
    const uint64_t missing = archive_manifest_last_missing(&a);
    tc_err err = missing != 0 ? TC_ENOTFOUND : TC_OK;
    if (err == TC_OK && archive_extent_at(&a, w->from_ms, UINT64_MAX).snapshot == 0) {
        err = visit_group(w, a.parent_group_id);
        if (err == TC_OK)
            err = visit_group(w, a.right_group_id);
    }
    if (err == TC_ENOTFOUND)
        err = skip_to_snapshot(w, &a, missing);
    if (err != TC_OK)
        (void)tc_map_del(&w->visited, tc_map_u64_key(&group_id));
    archive_manifest_deinit(&a);
    return err;
}

tc_err lineage_skip_missing_log(struct lineage *m, uint64_t *from_ms, struct tc_buf *ret_why) {
    struct walk w = {.lineage = m, .from_ms = *from_ms};
    tc_err err = TC_OK;
    for (size_t i = 0; i < m->count && err == TC_OK; i++)
        if (m->groups[i]->holds)
            err = visit_group(&w, m->groups[i]->m.group_id);
    tc_map_deinit(&w.visited);
    *from_ms = w.from_ms;
    return err == TC_OK ? TC_OK : lineage__explain(m, err, ret_why);
}

/* The manifest has the times of writes, but not those of scrub markers. */
static tc_err find_newest_entry(struct lineage *m, uint64_t group_id, uint64_t *newest_ms) {
    struct archive_manifest a = {0};
    struct archive_segment s;
    struct archive_entry e;
    uint64_t ms = 0;
    tc_err err = scrub__load_manifest(m->p, group_id, &a);
    for (size_t i = a.segment_count; err == TC_OK && ms == 0 && i > 0; i--) {
        err = scrub__load_segment(m->p, &a, &a.segments[i - 1], &s);
        while (err == TC_OK && archive_entry_next(&s.entries, &e))
            ms = max_u64(ms, scrub__read_entry(&e).at_ms);
    }
    archive_manifest_deinit(&a);
    *newest_ms = max_u64(*newest_ms, ms);
    return err;
}

tc_err lineage_find_newest(struct lineage *m, uint64_t *newest_ms, struct tc_buf *ret_why) {
    tc_err err = TC_OK;
    for (size_t i = 0; i < m->count && err == TC_OK; i++)
        if (m->groups[i]->holds)
            err = find_newest_entry(m, m->groups[i]->m.group_id, newest_ms);
    return err == TC_OK ? TC_OK : lineage__explain(m, err, ret_why);
}
