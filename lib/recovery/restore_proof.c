#include "recovery/restore_proof.h"

#include "base/minmax.h"
#include "recovery/restore_point.h"
#include "recovery/restore_time.h"
#include "restore/restore_points/restore_points.h"

#include <inttypes.h>

struct proof {
    struct cluster_restore *restore;
    uint64_t ends_ms; /* the time of the last write in the log that ends earliest */
};

static bool report_unreadable(const struct cluster_restore *j, tc_err err) {
    const char *why = objstore_access_failure(j->node.archive);
    recovery_error(j->node.reporter, "the archive cannot be verified: %s",
                   why ? why : objstore_error_text(j->node.archive, err));
    return false;
}

/* A restore that has begun to rewind the archive can only be completed. */
static bool may_lack_proof(const struct cluster_restore *j) {
    return j->allows_partial || j->state.is_rewinding;
}

bool restore_proof_load(struct cluster_restore *j) {
    struct restore_groups *g = &j->groups;
    const tc_err err = restore_points_load(j->node.archive, &g->complete_ms, &g->positions);
    j->is_estimate = err != TC_OK || j->state.at_ms > g->complete_ms;
    if (err == TC_ECORRUPT && !may_lack_proof(j)) {
        recovery_error(j->node.reporter,
                       "the restore point " RESTORE_POINTS_PREFIX "%020" PRIu64
                       " is damaged, so the "
                       "archive cannot be verified. Add --allow-partial to restore what it has",
                       g->complete_ms);
        return false;
    }
    if (err != TC_OK && err != TC_ENOTFOUND && err != TC_ECORRUPT)
        return report_unreadable(j, err);
    if (g->positions.count == 0)
        recovery_note(
            j->node.reporter,
            "The archive records no log positions. If it was copied by "
            "another tool while its cluster was running, writes may be missing unnoticed.");
    return true;
}

static void check_log(struct proof *p, const char *table, const struct archive_manifest *m) {
    struct cluster_restore *j = p->restore;
    const struct archive_position *needed =
        archive_positions_find(&j->groups.positions, m->group_id);
    const uint64_t newest_ms = restore_point_newest_write(m);
    char text[RESTORE_TIME_BYTES];
    uint64_t chain = 0;
    if (newest_ms > j->state.at_ms || (needed && archive_position_is_reached(needed, m)))
        return;
    if (needed == NULL) {
        recovery_note(j->node.reporter,
                      "group %" PRIu64 " of %s cannot be verified, because no node "
                      "had it at the latest restore point",
                      m->group_id, table);
        j->is_estimate = true;
        return;
    }
    recovery_note(j->node.reporter,
                  "group %" PRIu64 " of %s is incomplete: its log ends at index %" PRIu64
                  " (last write: %s), but the restore point needs index %" PRIu64,
                  m->group_id, table, archive_manifest_last(m, &chain),
                  restore_time_text(newest_ms, text), needed->index);
    p->ends_ms = min_u64(p->ends_ms, newest_ms);
    j->short_groups++;
}

static tc_err check_groups(struct proof *p, const char *table, const uint64_t *group_ids,
                           size_t count) {
    const struct offline_node *n = &p->restore->node;
    for (size_t i = 0; i < count; i++) {
        struct archive_manifest m = {0};
        const tc_err err = archive_log_load(n->archive, n->tails, group_ids[i], &m);
        if (err == TC_OK)
            check_log(p, table, &m);
        else if (err != TC_ENOTFOUND && err != TC_ECORRUPT)
            return err;
        archive_manifest_deinit(&m);
    }
    return TC_OK;
}

static tc_err check_all_groups(struct proof *p) {
    const struct restore_groups *g = &p->restore->groups;
    const uint64_t system = SYSTEM_GID;
    TC_TRY(check_groups(p, "system", &system, 1));
    for (size_t i = 0; i < restore_groups_table_count(g); i++) {
        const Tercet__Pb__TableDescriptor *d = restore_groups_table(g, i);
        if (d->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING)
            continue;
        TC_TRY(check_groups(p, d->name, d->group_ids, d->n_group_ids));
        for (size_t k = 0; k < d->n_indexes; k++)
            TC_TRY(check_groups(p, d->name, d->indexes[k]->group_ids, d->indexes[k]->n_group_ids));
    }
    return TC_OK;
}

bool restore_proof_check(struct cluster_restore *j) {
    struct proof p = {.restore = j, .ends_ms = UINT64_MAX};
    char text[RESTORE_TIME_BYTES];
    j->short_groups = 0;
    const tc_err err = j->groups.positions.count > 0 ? check_all_groups(&p) : TC_OK;
    if (err != TC_OK)
        return report_unreadable(j, err);
    if (j->short_groups == 0 || may_lack_proof(j))
        return true;
    if (p.ends_ms > 1)
        recovery_note(j->node.reporter, "These logs are complete for --until '%s'.",
                      restore_time_text(p.ends_ms - 1, text));
    recovery_error(j->node.reporter,
                   "the archive lacks log entries of the groups listed above, as a copy does that "
                   "was not made by `tercet archive copy`. Put the missing objects back, choose an "
                   "earlier time, or accept incomplete transactions with --allow-partial");
    return false;
}
