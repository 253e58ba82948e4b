#include "restore/recovery/restore_proof.h"

#include "base/minmax.h"
#include "core/cluster/format_levels.h"
#include "engine/reference/reference.h"
#include "engine/system/system.h"
#include "restore/recovery/restore_point.h"
#include "restore/recovery/restore_time.h"
#include "restore/restore_points/restore_points.h"

#include <inttypes.h>

static bool report_unreadable(const struct offline_node *n, tc_err err) {
    const char *why = objstore_access_failure(n->archive);
    recovery_error(n->reporter, "the archive cannot be verified: %s",
                   why ? why : objstore_error_text(n->archive, err));
    return false;
}

bool restore_proof_load(struct restore_proof *p) {
    const tc_err err =
        restore_points_load(p->node->archive, &p->groups->complete_ms, &p->groups->positions);
    p->point_err = err;
    return err == TC_OK || err == TC_ENOTFOUND || err == TC_ECORRUPT ||
           report_unreadable(p->node, err);
}

static void lower_verdict(struct restore_proof *p, enum restore_verdict verdict) {
    if (verdict > p->verdict)
        p->verdict = verdict;
}

static uint64_t needed_ms(const struct restore_groups *g) {
    return g->at_ms == UINT64_MAX ? g->complete_ms : g->at_ms;
}

/* ---- a group without a position */

/* A manifest has only the times of writes, so it shows neither a split nor a scrub marker. */
static bool has_later_entry(struct restore_groups *g, uint64_t group_id) {
    struct tc_buf why = {0};
    struct reference *r = restore_groups_rebuild(g, group_id, UINT64_MAX, &why);
    const bool found = r && (reference_is_sealed(r) || reference_times(r).mark_ms > needed_ms(g));
    reference_free(r);
    tc_buf_deinit(&why);
    return found;
}

struct check {
    struct restore_proof *proof;
    struct restore_groups newest; /* the catalog at the end of the archive, read on demand */
    bool has_newest;
};

static bool select_none(void *user, uint64_t group_id) {
    (void)user, (void)group_id;
    return false;
}

static void ignore_result(void *user, const struct restore_result *t) {
    (void)user, (void)t;
}

static bool was_deleted_later(struct check *c, uint64_t group_id) {
    const struct restore_groups *g = c->proof->groups;
    if (archive_positions_is_removed(&g->positions, group_id))
        return true;
    if (c->newest.archive == NULL) {
        c->newest = (struct restore_groups){.archive = g->archive,
                                            .tails = g->tails,
                                            .fs = g->fs,
                                            .dir = g->dir,
                                            .at_ms = UINT64_MAX,
                                            .is_wanted = select_none,
                                            .on_result = ignore_result};
        c->has_newest = restore_groups_system(&c->newest) && c->newest.damaged.len == 0;
    }
    return c->has_newest && !restore_groups_lists(&c->newest, group_id);
}

/* Groups that are restored past the restore point may be newer than that point, or may
 * have been lost while the rest of the cluster recorded further points. */
static void check_without_position(struct check *c, const char *table, uint64_t group_id) {
    struct restore_proof *p = c->proof;
    if (has_later_entry(p->groups, group_id))
        return;
    const bool is_past_point = p->groups->at_ms > p->groups->complete_ms;
    const bool is_deleted = !is_past_point && was_deleted_later(c, group_id);
    recovery_note(
        p->node->reporter, "group %" PRIu64 " of %s cannot be verified, because %s", group_id,
        table, is_deleted ? "it was deleted later" : "no node had it at the latest restore point");
    lower_verdict(p, is_past_point || is_deleted ? RESTORE_UNPROVABLE : RESTORE_PROOF_MISSING);
}

/* ---- all groups */

static void check_log(struct check *c, const char *table, const struct archive_manifest *m) {
    struct restore_proof *p = c->proof;
    const struct archive_position *needed =
        archive_positions_find(&p->groups->positions, m->group_id);
    const uint64_t newest_ms = restore_point_newest_write(m);
    char text[RESTORE_TIME_BYTES];
    uint64_t chain = 0;
    if (newest_ms > p->groups->at_ms || (needed && archive_position_is_reached(needed, m)))
        return;
    if (needed == NULL) {
        if (newest_ms <= needed_ms(p->groups))
            check_without_position(c, table, m->group_id);
        return;
    }
    recovery_note(p->node->reporter,
                  "group %" PRIu64 " of %s is incomplete: its log ends at index %" PRIu64
                  " (last write: %s), but the restore point needs index %" PRIu64,
                  m->group_id, table, archive_manifest_last(m, &chain),
                  restore_time_text(newest_ms, text), needed->index);
    if (m->group_id == SYSTEM_GID)
        recovery_note(p->node->reporter,
                      "Tables that were created after that write cannot be restored.");
    p->ends_ms = min_u64(p->ends_ms, newest_ms);
    lower_verdict(p, RESTORE_INCOMPLETE);
}

static bool is_selected(const struct restore_proof *p, uint64_t group_id) {
    for (size_t i = 0; i < p->group_id_count; i++)
        if (p->group_ids[i] == group_id)
            return true;
    return p->group_id_count == 0;
}

static tc_err check_group(void *user, const char *table, uint64_t group_id) {
    struct check *c = user;
    const struct offline_node *n = c->proof->node;
    struct archive_manifest m = {0};
    if (!is_selected(c->proof, group_id))
        return TC_OK;
    const tc_err err = archive_log_load(n->archive, n->tails, group_id, &m);
    if (err == TC_OK)
        check_log(c, table, &m);
    archive_manifest_deinit(&m);
    return err == TC_ENOTFOUND || err == TC_ECORRUPT ? TC_OK : err;
}

static void judge_without_positions(struct restore_proof *p) {
    const bool is_damaged = p->point_err == TC_ECORRUPT;
    recovery_note(p->node->reporter, "The archive cannot be verified, because %s.",
                  is_damaged ? "its latest restore point in " RESTORE_POINTS_PREFIX " is damaged"
                  : p->point_err == TC_ENOTFOUND
                      ? "it has no restore point in " RESTORE_POINTS_PREFIX
                      : "its restore point has no log positions, which begin with format level 4");
    p->verdict = is_damaged || p->groups->format_level >= FORMAT_LEVEL_ARCHIVE_POSITIONS
                     ? RESTORE_PROOF_MISSING
                     : RESTORE_UNPROVABLE;
}

static void name_damaged_bundle(const struct offline_node *n) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    archive_bundle_key(n->tails->damaged, key);
    if (n->tails->damaged != 0)
        recovery_note(n->reporter, "The object %s is missing or damaged.", key);
}

bool restore_proof_check(struct restore_proof *p) {
    struct check c = {.proof = p};
    p->ends_ms = UINT64_MAX;
    name_damaged_bundle(p->node);
    if (p->groups->positions.count == 0) {
        judge_without_positions(p);
        return true;
    }
    p->verdict =
        needed_ms(p->groups) > p->groups->complete_ms ? RESTORE_UNPROVABLE : RESTORE_COMPLETE;
    if (p->groups->positions.is_partial) {
        recovery_note(p->node->reporter, "The archive cannot be verified, because it has had no "
                                         "restore point since a restore with --allow-partial.");
        lower_verdict(p, RESTORE_PROOF_MISSING);
    }
    const tc_err err = restore_groups_each(p->groups, check_group, &c);
    restore_groups_deinit(&c.newest);
    return err == TC_OK || report_unreadable(p->node, err);
}
