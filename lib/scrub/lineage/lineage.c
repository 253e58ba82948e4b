#include "scrub/lineage/lineage.h"

#include "base/array.h"
#include "base/assert.h"
#include "base/probe.h"
#include "core/key/key.h"
#include "scrub/lineage/lineage_private.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    CATCH_UP_MAX = 50, /* attempts to advance the logs' time past the restore point */
};

/* ---- opening and closing */

/* A finding is preferred to the error text, because it names the damaged object. */
tc_err lineage__explain(const struct lineage *m, tc_err err, struct tc_buf *ret_why) {
    const Tercet__Pb__ScrubGroup *found = m->p->out;
    if (ret_why->len > 0)
        return err;
    if (m->lagging_group_id != 0)
        tc_buf_printf(ret_why, "group %" PRIu64 ": the archive lags behind", m->lagging_group_id);
    else if (found->n_findings > 0)
        tc_buf_printf(ret_why, "%s: %s", found->findings[0]->copy, found->findings[0]->what);
    else
        tc_buf_append_str(ret_why, err == TC_ENOTFOUND
                                       ? "the archive does not reach back to the restore point"
                                       : objstore_error_text(m->p->env->store, err));
    return err;
}

/* Logs that were found complete are cached and not read again. */
static tc_err place_all(struct lineage *m, const struct lineage_config *config) {
    m->lagging_group_id = 0;
    for (size_t i = 0; i < m->count; i++)
        m->groups[i]->resolved = m->groups[i]->holds = false;
    for (size_t i = 0; i < config->group_count; i++)
        TC_TRY(lineage__resolve_group(m, config->group_ids[i]));
    return TC_OK;
}

struct lineage *lineage__new(const struct scrub_env *env, uint64_t first_group_id, uint64_t at_ms) {
    struct lineage *m = tc_calloc(1, sizeof *m);
    m->p = scrub__run_new(env, first_group_id);
    m->at_ms = at_ms;
    return m;
}

struct lineage__group *lineage__add_group(struct lineage *m, const struct lineage__group *g) {
    struct lineage__group *copy = tc_malloc(sizeof *copy);
    TC_RESIZE(m->groups, m->count + 1);
    *copy = *g;
    m->groups[m->count++] = copy;
    tc_map_put(&m->by_id, tc_map_u64_key(&g->m.group_id), copy);
    return copy;
}

struct lineage__group *lineage__find_group(const struct lineage *m, uint64_t group_id) {
    return tc_map_get(&m->by_id, tc_map_u64_key(&group_id));
}

tc_err lineage_open(const struct lineage_config *config, struct lineage **ret_lineage,
                    struct tc_buf *ret_why) {
    TC_ASSERT(config->env->tails != NULL);
    struct lineage *m = lineage__new(
        config->env, config->group_count > 0 ? config->group_ids[0] : 0, config->at_ms);
    m->retained = config->retained;
    m->lost_ancestor_is_gap = config->lost_ancestor_is_gap;
    m->nodes = config->nodes;
    m->table_id = config->table_id;
    m->as_archived = config->nodes == NULL;
    tc_err err = place_all(m, config);
    for (int tries = 0; m->lagging_group_id != 0 && config->nodes && tries < CATCH_UP_MAX;
         tries++) {
        tc_err caught = lineage__catch_up(m, config, tries > 0, ret_why);
        if (caught == TC_ECLOSED || caught == TC_ENOTFOUND) {
            err = caught;
            break;
        }
        /* Even after an error: a log that has ended accepts no marker. */
        err = place_all(m, config);
        if (caught != TC_OK && m->lagging_group_id != 0) {
            err = caught;
            break;
        }
        tc_buf_clear(ret_why);
    }
    if (err != TC_OK) {
        err = lineage__explain(m, err, ret_why);
        lineage_free(m);
        return err;
    }
    *ret_lineage = m;
    return TC_OK;
}

static void end_family(struct lineage *m) {
    for (size_t i = 0; i < m->count; i++) {
        reference_free(m->groups[i]->reference);
        m->groups[i]->reference = NULL;
    }
}

void lineage_free(struct lineage *m) {
    if (m == NULL)
        return;
    end_family(m);
    for (size_t i = 0; i < m->count; i++) {
        archive_manifest_deinit(&m->groups[i]->m);
        free(m->groups[i]);
    }
    free(m->groups);
    tc_map_deinit(&m->by_id);
    reference_free(scrub__run_end(m->p));
    tc_buf_deinit(&m->deleted_groups);
    free(m);
}

void lineage_filter(struct lineage *m,
                    bool (*is_asked)(void *user, struct tc_slice start, struct tc_slice end),
                    void *user) {
    for (size_t i = 0; i < m->count; i++) {
        struct lineage__group *g = m->groups[i];
        g->holds = g->holds && is_asked(user, tc_buf_slice(&g->m.start), tc_buf_slice(&g->m.end));
    }
}

void lineage_observe(struct lineage *m, struct reference_observer observer) {
    m->observer = observer;
}

/* ---- choosing a family */

static tc_err require_group(struct lineage *m, uint64_t group_id) {
    struct lineage__group *g = NULL;
    if (group_id == 0)
        return TC_OK;
    TC_TRY(lineage__group(m, group_id, &g));
    g->wanted = true;
    return TC_OK;
}

/* Set `wanted` on the groups that have not been returned yet and on the ancestors that they need.
 * This may load ancestors for the first time. */
static tc_err require_ancestors(struct lineage *m) {
    for (size_t i = 0; i < m->count; i++)
        m->groups[i]->wanted = m->groups[i]->holds && !m->groups[i]->returned;
    for (bool more = true; more;) {
        size_t before = 0, after = 0;
        for (size_t i = 0; i < m->count; i++) {
            const struct lineage__group *g = m->groups[i];
            before += g->wanted;
            if (!g->wanted || !lineage__needs_parents(g))
                continue;
            TC_TRY(require_group(m, g->m.parent_group_id));
            TC_TRY(require_group(m, g->m.right_group_id));
        }
        for (size_t i = 0; i < m->count; i++)
            after += m->groups[i]->wanted;
        more = after != before;
    }
    return TC_OK;
}

static struct lineage__group *in_family(struct lineage *m, uint64_t group_id) {
    struct lineage__group *g = lineage__find_group(m, group_id);
    return g && g->in_family ? g : NULL;
}

static bool add_to_family(struct lineage *m, uint64_t group_id) {
    struct lineage__group *g = lineage__find_group(m, group_id);
    if (g == NULL || g->in_family)
        return false;
    g->in_family = true;
    return true;
}

/* Add the parents and children of the family's members. Return false if no group was added. */
static bool grow_family(struct lineage *m) {
    bool added = false;
    for (size_t i = 0; i < m->count; i++) {
        struct lineage__group *g = m->groups[i];
        if (!g->wanted || !lineage__needs_parents(g))
            continue;
        if (!g->in_family && !in_family(m, g->m.parent_group_id) &&
            !in_family(m, g->m.right_group_id))
            continue;
        added = !g->in_family || added;
        g->in_family = true;
        added = add_to_family(m, g->m.parent_group_id) || added;
        added = add_to_family(m, g->m.right_group_id) || added;
    }
    return added;
}

static tc_err choose_family(struct lineage *m) {
    struct lineage__group *first = NULL;
    TC_TRY(require_ancestors(m));
    for (size_t i = 0; i < m->count; i++) {
        struct lineage__group *g = m->groups[i];
        g->in_family = false;
        if (first == NULL && g->holds && !g->returned)
            first = g;
    }
    if (first == NULL)
        return TC_EEND;
    first->in_family = true;
    while (grow_family(m))
        TC_PROBE("scrubber: groups of a table are read together");
    return TC_OK;
}

/* ---- reading a family */

static struct reference *any_reference(const struct lineage *m) {
    for (size_t i = 0; i < m->count; i++)
        if (m->groups[i]->reference)
            return m->groups[i]->reference;
    return NULL;
}

static tc_err begin_empty(struct lineage *m, struct lineage__group *g) {
    char path[TC_FS_PATH_MAX];
    struct reference_opts opts = {.group_id = g->m.group_id, .observer = m->observer};
    struct reference *other = any_reference(m);
    if (other) {
        g->reference = reference_new_shared(other, g->m.group_id);
        return TC_OK;
    }
    (void)snprintf(path, sizeof path, "%s/lineage-%" PRIu64, m->p->env->dir, m->p->group_id);
    return reference_new(m->p->env->fs, path, &opts, &g->reference);
}

/* After TC_ECORRUPT the snapshot is excluded, and the family must be chosen again. */
static tc_err begin_at_snapshot(struct lineage *m, struct lineage__group *g) {
    struct scrub_run *p = m->p;
    p->reference = g->reference;
    g->reference = NULL;
    tc_err err = scrub__read_snapshot(p, g->m.group_id, &g->m.snapshots[0], /* feed= */ true);
    g->reference = p->reference;
    p->reference = NULL;
    if (err == TC_ECORRUPT)
        g->snapshots_below = g->m.snapshots[0].index;
    return err;
}

static tc_err begin_at_parents(struct lineage *m, struct lineage__group *g) {
    struct lineage__group *left = in_family(m, g->m.parent_group_id);
    struct lineage__group *right = in_family(m, g->m.right_group_id);
    if (left == NULL || left->reference == NULL || (right && right->reference == NULL))
        return TC_ECORRUPT; /* the ancestry has a cycle */
    tc_err err = right ? reference_merge_shared(left->reference, right->reference, g->m.group_id,
                                                &g->reference)
                       : reference_branch(left->reference, g->m.group_id, &g->reference);
    if (err == TC_OK && reference_mark(g->reference).chain == g->m.base_chain)
        return TC_OK;
    if (err != TC_OK && err != TC_EINVAL)
        return err;
    scrub__add_finding(m->p, "archive", "manifest",
                       "the log does not begin where the logs of its parent groups end");
    return TC_ECORRUPT;
}

static tc_err begin_group(struct lineage *m, struct lineage__group *g) {
    uint64_t from = g->m.snapshot_count > 0 ? g->m.snapshots[0].index : g->m.base_index;
    if (!archive_manifest_covers(&g->m, from, g->end))
        return TC_ENOTFOUND; /* the required log has been trimmed */
    if (lineage__needs_parents(g))
        return begin_at_parents(m, g);
    TC_TRY(begin_empty(m, g));
    return g->m.snapshot_count > 0 ? begin_at_snapshot(m, g) : TC_OK;
}

/* Drop the rows of each split child that does not continue from g in this family. That child
 * belongs to another family, or starts from a snapshot. */
static tc_err drop_halves(struct lineage *m, struct lineage__group *g) {
    for (int i = 0; i < 2 && g->next[1] != 0; i++) {
        const struct lineage__group *child = in_family(m, g->next[i]);
        if (child == NULL || !lineage__needs_parents(child))
            TC_TRY(reference_drop_child(g->reference, g->next[i], tc_buf_slice(&g->m.start),
                                        tc_buf_slice(&g->m.end)));
    }
    return TC_OK;
}

static tc_err read_group(struct lineage *m, struct lineage__group *g) {
    struct scrub_run *p = m->p;
    TC_TRY(begin_group(m, g));
    p->reference = g->reference;
    g->reference = NULL;
    tc_err err = scrub__replay_log(p, &g->m, g->end);
    g->reference = p->reference;
    p->reference = NULL;
    TC_TRY(err);
    if (!g->holds)
        return drop_halves(m, g);
    return reference_times(g->reference).write_ms <= m->at_ms ? TC_OK : TC_ENOTFOUND;
}

/* Choose the unread group with the lowest base index, so that parents come before children. */
static struct lineage__group *next_to_read(struct lineage *m) {
    struct lineage__group *next = NULL;
    for (size_t i = 0; i < m->count; i++) {
        struct lineage__group *g = m->groups[i];
        if (g->in_family && g->reference == NULL &&
            (next == NULL || g->m.base_index < next->m.base_index))
            next = g;
    }
    return next;
}

static tc_err read_family(struct lineage *m) {
    struct lineage__group *g = NULL;
    while ((g = next_to_read(m)) != NULL) {
        tc_err err = read_group(m, g);
        if (err == TC_ECORRUPT && !m->planned && g->m.snapshot_count > 0 &&
            g->snapshots_below == g->m.snapshots[0].index) {
            end_family(m);
            TC_TRY(lineage__reload(m, g));
            return TC_EBUSY;
        }
        TC_TRY(err);
    }
    return TC_OK;
}

tc_err lineage_next(struct lineage *m, struct reference **ret_rows, struct tc_buf *ret_why) {
    tc_err err = TC_EBUSY;
    end_family(m);
    while (err == TC_EBUSY) { /* a snapshot was damaged, so retry without it */
        err = choose_family(m);
        if (err == TC_EEND)
            return err;
        if (err == TC_OK)
            err = read_family(m);
    }
    if (err != TC_OK)
        return lineage__explain(m, err, ret_why);
    for (size_t i = 0; i < m->count; i++) {
        struct lineage__group *g = m->groups[i];
        g->returned = g->returned || (g->in_family && g->holds);
        g->was_read = g->was_read || g->in_family;
    }
    *ret_rows = any_reference(m);
    return TC_OK;
}

static const struct lineage__group *holder_of(const struct lineage *m, struct tc_slice key) {
    for (size_t i = 0; i < m->count; i++) {
        const struct lineage__group *g = m->groups[i];
        if (g->in_family && g->holds &&
            key_in_range(key, tc_buf_slice(&g->m.start), tc_buf_slice(&g->m.end)))
            return g;
    }
    return NULL;
}

bool lineage_covers(const struct lineage *m, struct tc_slice key) {
    return holder_of(m, key) != NULL;
}

bool lineage_is_complete_for(const struct lineage *m, struct tc_slice key) {
    const struct lineage__group *g = holder_of(m, key);
    /* A sealed group's keys are not written until its left neighbor has logged the merge. */
    if (g && g->left_group_id != 0)
        g = lineage__find_group(m, g->left_group_id);
    return g && g->continues_later;
}
