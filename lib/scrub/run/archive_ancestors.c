/* Builds the reference replica of a group that was created by a split or merge.
 *
 * Each ancestor is replayed up to the entry that ended it, starting from its newest intact snapshot
 * or from the end of its own parents. Splits and merges can lead to one ancestor along several
 * paths, so all ancestors are collected first and each is read once, parents before children.
 */
#include "base/array.h"
#include "base/probe.h"
#include "base/sort.h"
#include "scrub/run/archive_private.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    ANCESTORS_MAX = 1024,
};

struct ancestor {
    struct archive_manifest m;
    uint64_t end;                /* its last log index, according to its children */
    uint32_t uses;               /* children that have not yet taken its content */
    struct reference *reference; /* its content so far; NULL: not built yet, or taken by a child */
};

struct ancestry {
    struct scrub_run *p;
    struct ancestor *groups; /* after sorting, the scrubbed group is last */
    uint32_t count;
    uint64_t current_id;        /* the group that is being read */
    struct reference_opts opts; /* for the references of all groups */
};

static struct ancestor *find_group(const struct ancestry *l, uint64_t group_id) {
    for (uint32_t i = 0; i < l->count; i++)
        if (l->groups[i].m.group_id == group_id)
            return &l->groups[i];
    return NULL;
}

static void scratch_path(const struct ancestry *l, uint64_t group_id, char path[TC_FS_PATH_MAX]) {
    (void)snprintf(path, TC_FS_PATH_MAX, "%s/reference-%" PRIu64 "-%" PRIu64, l->p->env->dir,
                   l->p->group_id, group_id);
}

static tc_err new_reference(const struct ancestry *l, uint64_t group_id, struct reference **ret) {
    char path[TC_FS_PATH_MAX];
    struct reference_opts opts = l->opts;
    opts.group_id = group_id;
    scratch_path(l, group_id, path);
    TC_TRY(reference_new(l->p->env->fs, path, &opts, ret));
    if (l->p->compares)
        reference_check_changes(*ret);
    return TC_OK;
}

/* ---- finding the ancestors */

/* Start from a snapshot before the group's end, if it has one. Its parents are then not needed. */
static tc_err begin_at_snapshot(const struct ancestry *l, struct ancestor *g) {
    struct scrub_run *p = l->p;
    for (size_t i = g->m.snapshot_count; i-- > 0 && g->reference == NULL;) {
        if (g->m.snapshots[i].index >= g->end || g->m.group_id == p->group_id ||
            !archive_manifest_covers(&g->m, g->m.snapshots[i].index, g->end))
            continue; /* the run has already tried the scrubbed group's own snapshots */
        TC_TRY(new_reference(l, g->m.group_id, &p->reference));
        tc_err err = scrub__read_snapshot(p, g->m.group_id, &g->m.snapshots[i], /* feed= */ true);
        if (err == TC_OK)
            g->reference = p->reference;
        else
            reference_free(p->reference);
        p->reference = NULL;
        if (err != TC_OK && err != TC_ECORRUPT)
            return err;
    }
    return TC_OK;
}

static tc_err add_parent(struct ancestry *l, uint64_t group_id, uint64_t end) {
    struct ancestor *g = find_group(l, group_id);
    if (g == NULL) {
        if (l->count == ANCESTORS_MAX)
            return TC_ELIMIT;
        TC_RESIZE(l->groups, l->count + 1);
        g = &l->groups[l->count];
        *g = (struct ancestor){.end = end};
        l->current_id = group_id;
        TC_TRY(scrub__load_manifest(l->p, group_id, &g->m));
        l->count++;
    }
    g->uses++;
    return g->end == end ? TC_OK : TC_ECORRUPT;
}

static tc_err add_parents(struct ancestry *l, uint32_t at) {
    /* Copy the fields, because adding a parent reallocates l->groups. */
    uint64_t parent = l->groups[at].m.parent_group_id, right = l->groups[at].m.right_group_id;
    uint64_t right_end = l->groups[at].m.right_index;
    uint64_t end = right ? l->groups[at].m.parent_index : l->groups[at].m.base_index;
    l->current_id = l->groups[at].m.group_id;
    TC_TRY(begin_at_snapshot(l, &l->groups[at]));
    if (parent == 0 || l->groups[at].reference != NULL)
        return TC_OK;
    TC_TRY(add_parent(l, parent, end));
    return right ? add_parent(l, right, right_end) : TC_OK;
}

static int by_base(const void *a, const void *b) {
    const struct ancestor *x = a, *y = b;
    return x->m.base_index < y->m.base_index ? -1 : x->m.base_index > y->m.base_index;
}

/* Collect the group and its ancestors. Sorting by base index puts parents before children. */
static tc_err collect_ancestors(struct ancestry *l, uint64_t group_id) {
    TC_TRY(add_parent(l, group_id, UINT64_MAX));
    for (uint32_t at = 0; at < l->count; at++)
        TC_TRY(add_parents(l, at));
    tc_sort(l->groups, l->count, sizeof *l->groups, by_base);
    return TC_OK;
}

/* ---- replaying the ancestors */

/* Take the parent's reference, or a copy of it if another child still needs it. */
static tc_err take_reference(const struct ancestry *l, struct ancestor *parent, uint64_t group_id,
                             struct reference **ret) {
    char path[TC_FS_PATH_MAX];
    if (parent == NULL || parent->reference == NULL || parent->uses == 0)
        return TC_ECORRUPT; /* the ancestry has a cycle */
    if (--parent->uses > 0) {
        scratch_path(l, group_id, path);
        return reference_copy(parent->reference, path, ret);
    }
    *ret = parent->reference;
    parent->reference = NULL;
    return TC_OK;
}

static tc_err merge_parents(const struct ancestry *l, struct ancestor *g) {
    struct reference *right = NULL;
    const struct ancestor *r = find_group(l, g->m.right_group_id);
    if (r == NULL || r->uses != 1)
        return TC_ECORRUPT; /* a group can be merged only once */
    TC_TRY(take_reference(l, find_group(l, g->m.right_group_id), g->m.right_group_id, &right));
    tc_err err = reference_merge(g->reference, right, g->m.group_id);
    reference_free(right);
    TC_PROBE("scrubber: a reference was rebuilt through a merge");
    return err;
}

static tc_err begin_reference(const struct ancestry *l, struct ancestor *g) {
    if (g->reference != NULL)
        return TC_OK;
    if (g->m.parent_group_id == 0 && g->m.base_index > 0)
        return TC_ENOTFOUND; /* this archive replaces a lost one, and has no snapshot */
    if (g->m.parent_group_id == 0)
        return new_reference(l, g->m.group_id, &g->reference);
    TC_TRY(take_reference(l, find_group(l, g->m.parent_group_id), g->m.group_id, &g->reference));
    return g->m.right_group_id ? merge_parents(l, g) : reference_child(g->reference, g->m.group_id);
}

tc_err scrub__replay_log(struct scrub_run *p, const struct archive_manifest *m, uint64_t last) {
    if (!archive_manifest_covers(m, reference_mark(p->reference).index, last))
        return TC_ENOTFOUND;
    for (size_t i = 0; i < m->segment_count && m->segments[i].first <= last; i++) {
        if (m->segments[i].last <= reference_mark(p->reference).index)
            continue;
        TC_TRY(scrub__apply_segment(p, m, &m->segments[i], last));
        if (p->reference == NULL) /* it was abandoned; the check has the reason */
            return p->scratch_err != TC_OK ? p->scratch_err : TC_ECORRUPT;
    }
    return reference_mark(p->reference).index == last ? TC_OK : TC_ENOTFOUND;
}

/* Replay all ancestors. The caller replays the scrubbed group's own log. */
static tc_err replay_ancestors(struct ancestry *l) {
    struct scrub_run *p = l->p;
    for (uint32_t i = 0; i < l->count; i++) {
        struct ancestor *g = &l->groups[i];
        l->current_id = g->m.group_id;
        TC_TRY(scrub__note_scratch_error(p, begin_reference(l, g)));
        bool is_last = g->m.group_id == p->group_id;
        p->reference = g->reference;
        g->reference = NULL;
        if (is_last)
            return TC_OK;
        TC_TRY(scrub__replay_log(p, &g->m, g->end));
        g->reference = p->reference;
        p->reference = NULL;
    }
    return TC_ECORRUPT; /* the group sorts before an ancestor, so there is a cycle */
}

static void ancestry_deinit(struct ancestry *l) {
    for (uint32_t i = 0; i < l->count; i++) {
        reference_free(l->groups[i].reference);
        archive_manifest_deinit(&l->groups[i].m);
    }
    free(l->groups);
}

void scrub__rebuild_from_ancestors(struct scrub_run *p, const struct archive_manifest *m) {
    struct ancestry l = {.p = p};
    /* Rows that a split gave to another group need not be stored. Only a comparison would reveal a
     * wrong key range in the manifest, so a restore relies on the logs alone. */
    if (p->compares) {
        l.opts.start = tc_buf_slice(&m->start);
        l.opts.end = tc_buf_slice(&m->end);
    }
    reference_free(p->reference);
    p->reference = NULL;
    tc_err err = collect_ancestors(&l, m->group_id);
    if (err == TC_OK)
        err = replay_ancestors(&l);
    if (err == TC_OK && reference_mark(p->reference).chain != m->base_chain) {
        scrub__add_finding(p, "archive", "manifest",
                           "the log does not begin where the logs of its parent groups end");
        err = TC_ECORRUPT;
    }
    ancestry_deinit(&l);
    p->failed_ancestor_id = err != TC_OK && l.current_id != m->group_id ? l.current_id : 0;
    p->lacks_beginning = err == TC_ENOTFOUND && m->snapshot_count == 0;
    if (p->scratch_err != TC_OK)
        scrub__abandon_for_scratch_file(p, p->scratch_err);
    else if (err != TC_OK)
        scrub__abandon_reference(p, "the archive of a parent group cannot be read to its end");
    TC_PROBE("scrubber: a reference was rebuilt through a line of groups");
}
