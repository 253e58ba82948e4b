/* Copies the objects that manifests and restore plans list, verified by the listed checksums.
 * It reads no bundles after those that were staged, because the target would not get them. */
#include "engine/archive/snapshot.h"

#include "base/assert.h"
#include "engine/archive/trim.h"
#include "objstore/encrypted/manage.h"
#include "objstore/walk.h"
#include "restore/copy/copy_private.h"
#include "restore/plan/pins.h"
#include "restore/plan/plan.h"
#include "scrub/run/run.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    ANCESTORS_MAX = 1024, /* that a rebuild reads */
};

static tc_err list_group(struct copy_pass *p, uint64_t group_id) {
    char prefix[ARCHIVE_OBJECT_KEY_BYTES];
    (void)snprintf(prefix, sizeof prefix, "groups/%016" PRIx64 "/", group_id);
    return copy__list(p, prefix);
}

/* ---- snapshots */

static tc_err copy_parts(struct copy_pass *p, struct archive_snapshot *s) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct archive_part_ref ref;
    for (uint32_t part = 0; archive_part_ref_next(&s->parts, &ref); part++) {
        archive_part_key(s->group_id, s->index, part, key);
        TC_TRY(copy__object(p, key, &ref.crc));
    }
    return TC_OK;
}

/* The index is read from the target, which may still have one that the source has lost. */
static tc_err copy_snapshot(struct copy_pass *p, uint64_t group_id, uint64_t index, uint32_t crc) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct archive_snapshot s;
    archive_snapshot_key(group_id, index, key);
    TC_TRY(copy__object(p, key, &crc));
    tc_err err = copy__read(p, p->copy->target, key, &crc);
    if (err == TC_ENOTFOUND || (err == TC_ECORRUPT && p->copy->verifies))
        return TC_OK; /* the source's defect is recorded */
    if (err == TC_ECORRUPT)
        return copy__fail(p->copy, err,
                          "a snapshot in the copy is damaged; repair it with --verify");
    TC_TRY(copy__check(p->copy, p->copy->target, err));
    struct tc_buf object = p->object;
    p->object = (struct tc_buf){0};
    err = archive_snapshot_decode(tc_buf_slice(&object), &s) == TC_OK
              ? copy_parts(p, &s)
              : copy__note_read(p, key, TC_ECORRUPT);
    tc_buf_deinit(&object);
    return err;
}

/* Most snapshots were copied by an earlier run, and cost no request. */
static tc_err copy_listed_snapshot(struct copy_pass *p, uint64_t group_id,
                                   const struct archive_snapshot_ref *ref) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    bool has = false;
    archive_snapshot_key(group_id, ref->index, key);
    if (!p->copy->verifies)
        TC_TRY(copy__has(p, key, &ref->crc, &has));
    for (uint32_t part = 0; has && part < ref->part_count; part++) {
        archive_part_key(group_id, ref->index, part, key);
        TC_TRY(copy__has(p, key, /* crc= */ NULL, &has));
    }
    return has ? TC_OK : copy_snapshot(p, group_id, ref->index, ref->crc);
}

/* ---- the proof that a group can be restored */

/* One group's log, and those of the ancestors that a rebuild at at_ms reads. */
struct ancestry {
    struct copy_pass *pass;
    uint64_t at_ms;
    struct tc_map seen; /* the ids of the ancestors */
};

static tc_err check_history(struct ancestry *a, const struct archive_manifest *m);

static tc_err check_parent(struct ancestry *a, uint64_t group_id, uint64_t end) {
    struct archive_manifest m = {0};
    uint64_t chain = 0;
    TC_ASSERT(a->seen.count <= ANCESTORS_MAX);
    if (a->seen.count == ANCESTORS_MAX)
        return TC_ENOTFOUND;
    if (group_id == 0 || tc_map_put(&a->seen, tc_map_u64_key(&group_id), a) != NULL)
        return TC_OK;
    (void)tc_map_put(&a->pass->ancestors, tc_map_u64_key(&group_id), a->pass);
    TC_TRY(archive_log_load_known(a->pass->tails, group_id, &m));
    const tc_err err =
        archive_manifest_last(&m, &chain) < end ? TC_ENOTFOUND : check_history(a, &m);
    archive_manifest_deinit(&m);
    return err;
}

/* A restore stops at the group's position if a gap follows. */
static uint64_t last_needed(const struct copy_pass *p, const struct archive_manifest *m,
                            uint64_t snapshot) {
    const struct archive_position *needed = archive_positions_find(&p->positions, m->group_id);
    uint64_t chain = 0;
    return needed && needed->index >= snapshot && archive_manifest_find(m, needed->index)
               ? needed->index
               : archive_manifest_last(m, &chain);
}

/* Errors   TC_ENOTFOUND  no snapshot and log lead up to the restore point */
static tc_err check_history(struct ancestry *a, const struct archive_manifest *m) {
    const struct archive_extent e = archive_extent_at(m, a->at_ms, /* index_max= */ UINT64_MAX);
    const bool needs_parents = e.snapshot == 0 && m->parent_group_id != 0;
    const bool is_ancestor = a->seen.count > 0;
    uint64_t chain = 0;
    const uint64_t last =
        is_ancestor ? archive_manifest_last(m, &chain) : last_needed(a->pass, m, e.snapshot);
    if (!archive_manifest_covers(m, needs_parents ? m->base_index : e.snapshot, last))
        return TC_ENOTFOUND;
    if (!needs_parents)
        return TC_OK;
    /* A group without a write by then may be newer than the restore point and its parents' logs. */
    const bool has_writes =
        archive_trim_restorable_ms(m) != 0 && archive_trim_restorable_ms(m) <= a->at_ms;
    const uint64_t left_end = m->right_group_id ? m->parent_index : m->base_index;
    TC_TRY(check_parent(a, m->parent_group_id, has_writes ? left_end : 0));
    return check_parent(a, m->right_group_id, has_writes ? m->right_index : 0);
}

static void note_group_defect(struct copy_pass *p, uint64_t group_id, const char *what) {
    tc_buf_printf(&p->copy->defects, "group %" PRIu64 " %s\n", group_id, what);
    p->lacks_point = true;
}

/* Groups that have ended have no position. Without positions, only trimming can be detected. */
static tc_err check_log(struct copy_pass *p, const struct archive_manifest *m) {
    const struct archive_position *needed = archive_positions_find(&p->positions, m->group_id);
    struct ancestry a = {.pass = p, .at_ms = p->copy->point_ms};
    if (needed && !archive_position_is_reached(needed, m))
        note_group_defect(p, m->group_id, "lacks the end of its log");
    tc_err err = needed ? check_history(&a, m) : TC_OK;
    tc_map_deinit(&a.seen);
    if (p->positions.count == 0 && m->cut_count > 0 && archive_trim_restorable_ms(m) > a.at_ms)
        err = TC_ENOTFOUND;
    if (err != TC_ENOTFOUND && err != TC_ECORRUPT)
        return copy__check(p->copy, p->copy->source, err);
    if (!copy__is_retired(p, m->group_id))
        note_group_defect(p, m->group_id,
                          "has no snapshot or log that leads up to the restore point");
    return TC_OK;
}

static tc_err confirm_position(struct archive_tails *tails, const struct archive_position *needed) {
    struct archive_manifest m = {0};
    TC_TRY(archive_log_load_known(tails, needed->group_id, &m));
    const bool is_reached = archive_position_is_reached(needed, &m);
    archive_manifest_deinit(&m);
    return is_reached ? TC_OK : TC_ECORRUPT;
}

tc_err copy__confirm(struct copy_pass *p) {
    struct archive_tails *tails = archive_tails_new(p->copy->target);
    tc_err err = archive_tails_refresh(tails);
    for (size_t i = 0; err == TC_OK && i < p->positions.count; i++)
        if (p->positions.at[i].index > 0 && p->positions.at[i].generation != ARCHIVE_GROUP_REMOVED)
            err = confirm_position(tails, &p->positions.at[i]);
    archive_tails_free(tails);
    if (err == TC_ENOTFOUND || err == TC_ECORRUPT)
        return copy__fail(p->copy, err,
                          "a manifest or bundle in the copy is damaged; repair it with --verify");
    return copy__check(p->copy, p->copy->target, err);
}

/* ---- groups */

static bool target_has_newer(const struct copy_pass *p, const char *manifest_key) {
    const struct tc_slice own = tc_slice_str(manifest_key);
    const size_t prefix_len = (size_t)(strrchr(manifest_key, '/') + 1 - manifest_key);
    struct tc_slice key;
    void *value;
    for (size_t at = 0; tc_map_next(&p->present, &at, &key, &value);)
        if (key.len == own.len && memcmp(key.data, own.data, prefix_len) == 0 &&
            tc_slice_cmp(key, own) > 0)
            return true;
    return false;
}

/* An older version never replaces the one in the target. */
static tc_err copy_manifest(struct copy_pass *p, const struct archive_manifest *m) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    archive_manifest_key(m->group_id, m->version, key);
    if (target_has_newer(p, key)) {
        tc_buf_printf(&p->copy->defects, "%s is older than the manifest in the copy\n", key);
        return TC_OK;
    }
    TC_TRY(copy__staged_object(p, key));
    for (size_t list = 0; list < ARCHIVE_LISTS; list++)
        for (size_t i = 0; i < m->runs[list].count; i++) {
            archive_manifest_run_key(m, list, i, key);
            TC_TRY(copy__object(p, key, /* crc= */ NULL));
        }
    return TC_OK;
}

/* Copy either the objects from the restore point's snapshot on, or the older ones. */
static tc_err copy_log(struct copy_pass *p, const struct archive_manifest *m, bool current) {
    const uint64_t from =
        archive_extent_at(m, p->copy->point_ms, /* index_max= */ UINT64_MAX).snapshot;
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    for (size_t i = 0; i + (m->tail.len > 0) < m->segment_count; i++) {
        const struct archive_segment_ref *s = &m->segments[i];
        if ((s->last > from) != current)
            continue;
        archive_segment_key(m->group_id, s->first, s->last, s->chain_after, key);
        TC_TRY(copy__object(p, key, &s->crc));
    }
    for (size_t i = 0; i < m->snapshot_count; i++)
        if ((m->snapshots[i].index >= from) == current)
            TC_TRY(copy_listed_snapshot(p, m->group_id, &m->snapshots[i]));
    return TC_OK;
}

/* Return true if a restore to the new point may read the group. */
static bool is_in_use(const struct copy_pass *p, uint64_t group_id) {
    return p->positions.count == 0 || archive_positions_find(&p->positions, group_id) != NULL ||
           archive_positions_is_removed(&p->positions, group_id) ||
           tc_map_get(&p->ancestors, tc_map_u64_key(&group_id)) != NULL;
}

/* The manifest comes first, because the source keeps only its newest versions. */
static tc_err copy_listed_objects(struct copy_pass *p, const struct archive_manifest *m) {
    const size_t defects_before = p->copy->defects.len;
    (void)tc_map_put(&p->copied, tc_map_u64_key(&m->group_id), p);
    TC_TRY(copy_manifest(p, m));
    TC_TRY(copy_log(p, m, /* current= */ true));
    p->lacks_point |= p->copy->defects.len > defects_before && is_in_use(p, m->group_id);
    TC_TRY(copy_log(p, m, /* current= */ false));
    return check_log(p, m);
}

/* A group has no manifest while it is new, and when only the objects of a backup remain. */
static tc_err copy_group(struct copy_pass *p, uint64_t group_id, bool is_required) {
    struct archive_manifest m = {0};
    char what[64];
    (void)snprintf(what, sizeof what, "the manifest of group %" PRIu64, group_id);
    TC_TRY(list_group(p, group_id));
    tc_err err = archive_log_load_known(p->tails, group_id, &m);
    p->groups_done += p->groups_done < p->group_count;
    if (err == TC_ENOTFOUND && !is_required)
        return TC_OK;
    p->lacks_point |= err != TC_OK && is_in_use(p, group_id);
    if (err != TC_OK)
        return copy__note_read(p, what, err);
    err = copy_listed_objects(p, &m);
    archive_manifest_deinit(&m);
    return err;
}

/* The groups of the restore point are copied even if the listing omits them. */
tc_err copy__groups(struct copy_pass *p) {
    struct tc_buf listed = {0};
    tc_err err = copy__check(p->copy, p->copy->source, scrub_archived_groups(p->source, &listed));
    const uint64_t *ids = (const void *)listed.data;
    p->group_count = listed.len / sizeof *ids;
    for (size_t i = 0; err == TC_OK && i < p->positions.count; i++)
        if (p->positions.at[i].generation != ARCHIVE_GROUP_REMOVED)
            err = copy_group(p, p->positions.at[i].group_id,
                             /* is_required= */ p->positions.at[i].index > 0);
    for (size_t i = 0; err == TC_OK && i < listed.len / sizeof *ids; i++)
        if (archive_positions_find(&p->positions, ids[i]) == NULL)
            err = copy_group(p, ids[i], /* is_required= */ false);
    tc_buf_deinit(&listed);
    return err;
}

/* ---- backups */

static tc_err copy_planned_group(struct copy_pass *p, const Tercet__Pb__PlanGroup *g) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    TC_TRY(list_group(p, g->group_id));
    for (size_t i = 0; i + (g->tail.len > 0) < g->n_segments; i++) {
        const Tercet__Pb__PlanSegment *s = g->segments[i];
        archive_segment_key(g->group_id, s->first, s->last, s->chain_after, key);
        TC_TRY(copy__object(p, key, &s->crc));
    }
    return g->snapshot ? copy_snapshot(p, g->group_id, g->snapshot->index, g->snapshot->crc)
                       : TC_OK;
}

/* A plan is stored after its objects, so a plan in the target needs no further look. */
tc_err copy__plan(struct copy_pass *p, const char *key) {
    struct archive_copy *c = p->copy;
    Tercet__Pb__RestorePlan *plan = NULL;
    const size_t defects_before = c->defects.len;
    bool has = false;
    if (tc_map_put(&p->plans, tc_slice_str(key), p) != NULL)
        return TC_OK;
    TC_TRY(copy__list(p, key));
    TC_TRY(copy__has(p, key, /* crc= */ NULL, &has));
    if (has && !c->verifies && !c->prunes)
        return TC_OK;
    tc_err err = restore_plan_load(c->source, key, &plan);
    if (err == TC_ECORRUPT && has && restore_plan_load(c->target, key, &plan) == TC_OK)
        err = TC_OK;
    if (err == TC_ECORRUPT) {
        tc_buf_printf(&c->defects, "%s is missing or damaged\n", key);
        return TC_OK;
    }
    if (err == TC_EKEY && objstore_met_foreign_key(c->source)) {
        tc_buf_printf(&c->defects, "%s\n", objstore_error_text(c->source, err));
        return TC_OK;
    }
    if (err != TC_OK)
        return copy__note_read(p, key, err);
    for (size_t i = 0; err == TC_OK && i < plan->n_groups; i++)
        err = copy_planned_group(p, plan->groups[i]);
    restore_plan_free(plan);
    if (err != TC_OK || has || c->defects.len > defects_before)
        return err;
    TC_TRY(copy__list(p, key));
    return copy__object(p, key, /* crc= */ NULL);
}

/* A discarded history cannot be brought back in a copy, so its snapshots would be useless.
 * A plan outlives its backup, and its defects must then not hold up the copy. */
static tc_err copy_plan(void *user, const char *key, uint64_t size_bytes) {
    struct copy_pass *p = user;
    const size_t defects_before = p->copy->defects.len;
    (void)size_bytes;
    if (pins_is_undo_plan(tc_slice_str(key)))
        return TC_OK;
    TC_TRY(copy__plan(p, key));
    if (p->copy->defects.len > defects_before && copy__is_unused_plan(p, key))
        p->copy->defects.len = defects_before;
    return TC_OK;
}

tc_err copy__plans(struct copy_pass *p) {
    struct objstore *source = p->copy->source;
    return copy__check(p->copy, source, objstore_walk(source, RESTORE_PLAN_PREFIX, copy_plan, p));
}
