/* Determines which groups a table had at a restore point. A manifest lists the group's parents, and
 * the last entry of a log lists its successors. */
#include "base/mutant.h"
#include "core/paxos/ballot.h"
#include "engine/archive/trim.h"
#include "scrub/lineage/lineage_private.h"

#include <stdlib.h>

/* ---- where a group's log ends */

/* Search a segment for the first entry after the restore point, or the entry that ends the log. */
static tc_err search_segment(struct lineage *m, struct lineage__group *g,
                             const struct archive_segment_ref *ref, bool *ret_found) {
    struct archive_segment s;
    struct archive_entry e;
    TC_TRY(scrub__load_segment(m->p, &g->m, ref, &s));
    while (!*ret_found && archive_entry_next(&s.entries, &e)) {
        struct scrub__entry_info at = scrub__read_entry(&e);
        g->continues_later = at.at_ms > m->at_ms;
        g->generation = paxos_ballot_generation(e.ballot);
        *ret_found = g->continues_later || at.is_end;
        if (*ret_found)
            g->log_end = g->continues_later ? e.index - 1 + TC_MUTANT("restore-one-write-late") -
                                                  TC_MUTANT("restore-one-write-early")
                                            : e.index;
        if (*ret_found && !g->continues_later) {
            memcpy(g->next, at.next, sizeof g->next);
            g->left_group_id = at.left_group_id;
        }
    }
    return TC_OK;
}

/* A log without a known end may continue in an unreadable bundle. */
static tc_err check_bundles(const struct lineage *m) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    uint64_t damaged = m->p->env->tails->damaged;
    if (damaged == 0)
        return TC_OK;
    archive_bundle_key(damaged, key);
    scrub__add_finding(m->p, "archive", key, "the bundle is missing or damaged");
    return TC_ECORRUPT;
}

/* Set g->log_end. If the log cannot prove that it is complete up to the restore point, set
 * m->behind and return TC_ETIMEOUT. */
static tc_err find_end(struct lineage *m, struct lineage__group *g) {
    const struct archive_manifest *a = &g->m;
    size_t begun = scrub__find_segment_at(a, m->at_ms), end = scrub__find_ending_segment(a);
    uint64_t chain = 0;
    bool found = false;
    g->log_end = archive_manifest_last(a, &chain);
    g->has_writes = archive_extent_at(a, m->at_ms, /* index_max= */ 0).last > a->base_index;
    for (size_t i = begun; i < a->segment_count && !found; i++) {
        if (a->segments[i].last_ms <= m->at_ms && i != begun && i < end)
            continue;
        tc_err err = search_segment(m, g, &a->segments[i], &found);
        if (err != TC_ECORRUPT || !scrub__segment_is_covered(a, &a->segments[i], m->at_ms))
            TC_TRY(err);
    }
    bool complete = found || m->as_archived || lineage__is_gone(m, a->group_id) ||
                    TC_MUTANT("restore-before-archived");
    m->lagging_group_id = complete ? 0 : a->group_id;
    if (!complete)
        return TC_ETIMEOUT;
    return found ? TC_OK : check_bundles(m);
}

/* ---- choosing the objects to read */

/* Choose the same extent that trimming retains. Its snapshot may be after the restore point in the
 * log if nothing was written in between. The extent's end is trusted only for a retained point. For
 * any other point, the log must reach an entry that proves the point complete. */
static struct archive_extent choose_extent(const struct lineage *m,
                                           const struct lineage__group *g) {
    struct archive_extent e = archive_extent_at(&g->m, m->at_ms, g->snapshots_below - 1);
    if (!m->retained || g->next[0] != 0 || g->log_end < e.last || TC_MUTANT("trim-cuts-backup-log"))
        e.last = g->log_end > e.snapshot ? g->log_end : e.snapshot;
    return e;
}

/* Reduce the manifest to at most one snapshot and the required segments after it, because a
 * manifest may list a month of log. */
static void keep_needed(const struct lineage *m, struct lineage__group *g) {
    struct archive_manifest *a = &g->m;
    const struct archive_extent extent = choose_extent(m, g);
    size_t start = a->snapshot_count, kept = 0;
    uint64_t last = a->segment_count > 0 ? a->segments[a->segment_count - 1].last : 0;
    while (start > 0 && a->snapshots[start - 1].index != extent.snapshot)
        start--;
    uint64_t from = start > 0 ? extent.snapshot : a->base_index;
    g->end = extent.last;
    for (size_t i = 0; i < a->segment_count; i++)
        if (g->end > from && a->segments[i].last > from && a->segments[i].first <= g->end)
            a->segments[kept++] = a->segments[i];
    if (kept == 0 || a->segments[kept - 1].last != last)
        tc_buf_deinit(&a->tail); /* the tail belonged to the last segment */
    a->segment_count = kept;
    if (start > 0)
        a->snapshots[0] = a->snapshots[start - 1];
    a->snapshot_count = start > 0;
    struct archive_segment_ref *less = realloc(a->segments, (kept + 1) * sizeof *less);
    if (less) {
        a->segments = less;
        a->segment_cap = kept + 1;
    }
}

tc_err lineage__reload(struct lineage *m, struct lineage__group *g) {
    uint64_t group_id = g->m.group_id;
    archive_manifest_deinit(&g->m);
    g->m = (struct archive_manifest){0};
    tc_err err = scrub__load_manifest(m->p, group_id, &g->m);
    g->m.group_id = group_id;
    if (err == TC_OK)
        keep_needed(m, g);
    return err;
}

tc_err lineage__group(struct lineage *m, uint64_t group_id, struct lineage__group **ret) {
    struct lineage__group *known = lineage__find_group(m, group_id);
    if (known) {
        *ret = known;
        return TC_OK;
    }
    if (m->planned)
        return TC_ECORRUPT;
    if (m->count == LINEAGE_GROUPS_MAX)
        return TC_ELIMIT;
    struct lineage__group g = {.snapshots_below = UINT64_MAX};
    tc_err err = scrub__load_manifest(m->p, group_id, &g.m);
    if (err == TC_ENOTFOUND && !m->as_archived)
        m->lagging_group_id = group_id; /* the group is too new to be archived */
    if (err == TC_OK)
        err = find_end(m, &g);
    if (err != TC_OK) {
        archive_manifest_deinit(&g.m);
        return err;
    }
    keep_needed(m, &g);
    *ret = lineage__add_group(m, &g);
    return TC_OK;
}

/* ---- finding the groups that held the table */

/* A group that starts from a snapshot needs its parent only to learn whether the group existed at
 * the restore point. If the parent's archive has been garbage-collected, the parent ended long
 * before. */
static tc_err parent_of(struct lineage *m, const struct lineage__group *g, uint64_t parent_id,
                        struct lineage__group **ret) {
    tc_err err = parent_id != 0 ? lineage__group(m, parent_id, ret) : TC_OK;
    bool collected = err == TC_ENOTFOUND || err == TC_ECORRUPT || m->lagging_group_id == parent_id;
    const bool is_gap = err == TC_ENOTFOUND && m->lost_ancestor_is_gap;
    if (err == TC_OK || (lineage__needs_parents(g) && !is_gap) || !collected)
        return err;
    m->lagging_group_id = 0;
    return TC_OK;
}

static tc_err parents_of(struct lineage *m, const struct lineage__group *g,
                         struct lineage__group *ret[2]) {
    ret[0] = ret[1] = NULL;
    if (g->has_writes && !lineage__needs_parents(g))
        return TC_OK;
    TC_TRY(parent_of(m, g, g->m.parent_group_id, &ret[0]));
    return parent_of(m, g, g->m.right_group_id, &ret[1]);
}

/* Determine whether the group had been created by the restore point. */
static tc_err was_created(struct lineage *m, const struct lineage__group *g, bool *ret) {
    struct lineage__group *parents[2];
    TC_TRY(parents_of(m, g, parents));
    *ret = !(parents[0] && parents[0]->continues_later) &&
           !(parents[1] && parents[1]->continues_later);
    return TC_OK;
}

/* Set `holds` on the group or, if it did not exist yet, on its ancestors. */
static tc_err mark_holders(struct lineage *m, struct lineage__group *g) {
    struct lineage__group *parents[2];
    TC_TRY(was_created(m, g, &g->holds));
    TC_TRY(parents_of(m, g, parents));
    if (g->holds)
        return TC_OK;
    if (parents[0] == NULL || (g->m.right_group_id != 0 && parents[1] == NULL))
        return TC_ENOTFOUND;
    TC_TRY(mark_holders(m, parents[0]));
    return parents[1] ? mark_holders(m, parents[1]) : TC_OK;
}

/* After the right group is sealed and before the merge is logged, the merged group does not exist
 * yet, not even in the archive. */
static tc_err waits_for_merge(struct lineage *m, const struct lineage__group *g, bool *ret) {
    struct lineage__group *left = NULL;
    *ret = false;
    if (g->left_group_id == 0)
        return TC_OK;
    TC_TRY(lineage__group(m, g->left_group_id, &left));
    *ret = left->next[0] != g->next[0];
    return TC_OK;
}

tc_err lineage__resolve_group(struct lineage *m, uint64_t group_id) {
    struct lineage__group *g = NULL;
    bool made = false, waits = false;
    TC_TRY(lineage__group(m, group_id, &g));
    if (g->resolved)
        return TC_OK; /* both sides of a merge lead to this group */
    g->resolved = true;
    TC_TRY(was_created(m, g, &made));
    TC_TRY(waits_for_merge(m, g, &waits));
    if (!made || waits || g->next[0] == 0 || TC_MUTANT("restore-ignores-successors"))
        return mark_holders(m, g);
    TC_TRY(lineage__resolve_group(m, g->next[0]));
    return g->next[1] ? lineage__resolve_group(m, g->next[1]) : TC_OK;
}
