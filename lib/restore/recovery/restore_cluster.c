#include "restore/recovery/restore_cluster.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "engine/archive/tails.h"
#include "engine/archive/timeline.h"
#include "restore/recovery/refill.h"
#include "restore/recovery/restore_identities.h"
#include "restore/recovery/restore_point.h"
#include "restore/recovery/restore_private.h"
#include "restore/recovery/restore_time.h"
#include "restore/recovery/restore_undo.h"
#include "restore/restore_points/restore_points.h"
#include "schema/capture.h"

#include <inttypes.h>

enum {
    TRIES_MAX = 20,
    USUAL_LAG_MS = 30000, /* of the latest restore point behind the archived writes */
};

static bool fail_restore(const struct cluster_restore *j, const char *why) {
    recovery_error(j->node.reporter, "%s", why);
    return false;
}

/* ---- one attempt */

static bool accept_verdict(const struct cluster_restore *j, const struct restore_proof *p) {
    char text[RESTORE_TIME_BYTES];
    if (p->verdict <= RESTORE_UNPROVABLE || j->allows_partial)
        return true;
    if (p->verdict == RESTORE_PROOF_MISSING && j->groups.positions.is_partial)
        return fail_restore(j, "an earlier restore may have left writes out, and has rewound the "
                               "archive. Add --allow-partial again, or restore from another copy");
    if (p->verdict == RESTORE_PROOF_MISSING)
        return fail_restore(j, "the archive lacks the proof that it is complete. Put any missing "
                               "objects back, or add --allow-partial to restore what it has");
    if (p->ends_ms > 1)
        recovery_note(j->node.reporter, "These logs are complete for --until '%s'.",
                      restore_time_text(p->ends_ms - 1, text));
    return fail_restore(
        j, "the archive lacks log entries of the groups listed above: it has lost objects, or is a "
           "copy that was not made by `tercet archive copy`. Put the missing objects back, or "
           "choose an earlier time.\n"
           "--allow-partial accepts incomplete transactions instead. If the objects may be found "
           "later, duplicate the archive first, because a restore rewinds it");
}

/* The verdict must describe the logs from which the groups were loaded. A rewound log reaches
 * every position, and a repaired one has writes that an earlier run did not load. */
static bool verify_archive(struct cluster_restore *j, struct restore_proof *p) {
    struct restore_state *s = &j->state;
    if (s->is_rewinding)
        return true;
    if (!restore_proof_check(p) || !accept_verdict(j, p))
        return false;
    if (s->verdict != p->verdict && (s->verdict != RESTORE_UNCHECKED || s->groups.count > 0)) {
        recovery_note(j->node.reporter, "The earlier run may have read other logs; starting again");
        j->retry_ms = s->at_ms;
        return false;
    }
    s->verdict = p->verdict;
    return restore__save(j);
}

/* During a split or merge the system records do not name the groups that hold the items. If the
 * restore point falls into one, retry just before it began. */
static bool load_tables(struct cluster_restore *j, uint64_t part) {
    if (!restore__load_tables(j, part))
        return false;
    if (j->sealed_ms == 0)
        return true;
    recovery_note(j->node.reporter, "A partition was being split or merged at the restore "
                                    "point; restoring to just before that instead");
    j->retry_ms = j->sealed_ms - 1;
    return false;
}

/* Part 1 also tries the groups that the other parts could not load, and so finds every problem. */
static bool restore_all_groups(struct cluster_restore *j) {
    struct restore_proof proof = {.node = &j->node, .groups = &j->groups};
    restore__begin_attempt(j);
    if (!restore_proof_load(&proof) || !restore__read_catalog(j) || !verify_archive(j, &proof) ||
        !restore_identities_prepare(j))
        return false;
    if (j->part_count > 1 &&
        !(restore__open_session(j) && load_tables(j, j->part) && restore__gather_parts(j)))
        return false;
    return load_tables(j, /* part= */ 0) &&
           ((j->lost_groups > 0 && !j->allows_partial) || restore__load_system(j));
}

/* ---- the steps of a restore */

/* Two clusters that write to one archive would corrupt it for both. */
static bool open_idle_archive(struct cluster_restore *j) {
    return offline_node_open_archive(&j->node, /* is_shared= */ true) &&
           (j->is_archive_private || restore_point_check_archive_idle(&j->node));
}

static bool open_state(struct cluster_restore *j) {
    struct restore_state *s = &j->state;
    if (!j->is_drill && !offline_node_lock(&j->node))
        return false;
    if (!restore_state_open(j->node.directory, s)) {
        recovery_error(j->node.reporter,
                       "cannot open the progress file in %s; check that directory and its disk",
                       s->dir);
        return false;
    }
    if (s->is_rewinding && (s->part != j->part || s->part_count != j->part_count)) {
        recovery_error(j->node.reporter,
                       "this node has loaded part %" PRIu64 "/%" PRIu64
                       " of an unfinished restore. "
                       "Resume that part, or empty the directories of all nodes",
                       s->part, s->part_count);
        return false;
    }
    return true;
}

static bool resume_or_begin(struct cluster_restore *j) {
    char text[RESTORE_TIME_BYTES];
    struct restore_state *s = &j->state;
    bool has_session = false;
    if (!open_state(j) || !restore__check_session(j, &has_session))
        return false;
    if (s->is_rewinding && !has_session)
        return fail_restore(
            j, "another restore has taken over the archive; empty this node's directory");
    bool other = !has_session || s->part != j->part || s->part_count != j->part_count ||
                 strcmp(s->archive, j->node.archive_url) != 0 ||
                 (j->until_ms != 0 && j->until_ms != s->at_ms);
    if (s->at_ms != 0 && s->is_rewinding && other) {
        recovery_error(j->node.reporter,
                       "an earlier run has already begun to rewind the archive %s to %s; run the "
                       "command again without --until",
                       s->archive, restore_time_text(s->at_ms, text));
        return false;
    }
    if (s->at_ms != 0 && !other) {
        recovery_note(j->node.reporter,
                      "Resuming an earlier run, which restored %zu groups as of %s",
                      s->groups.count, restore_time_text(s->at_ms, text));
        return true;
    }
    uint64_t at_ms = 0;
    return restore_point_choose(&j->node, j->until_ms, &at_ms) && restore__begin(j, at_ms);
}

static bool restore_with_retries(struct cluster_restore *j) {
    for (int tries = 0; tries < TRIES_MAX; tries++) {
        if (!offline_node_open_store(&j->node))
            return false;
        if (restore_all_groups(j))
            return true;
        offline_node_close_store(&j->node);
        if (j->retry_ms == 0 || j->state.is_rewinding || !restore__begin(j, j->retry_ms))
            return false;
    }
    return false;
}

/* The few writes after the latest restore point are not known to be consistent, so they alone are
 * no reason to keep a history. A stopped scrubber or a gap can hold that point back for days.
 * Without a restore point, any discarded write may be wanted. */
static bool keep_later_history(struct cluster_restore *j) {
    const struct restore_state *s = &j->state;
    const uint64_t point_ms = j->groups.complete_ms;
    const bool is_point_old =
        point_ms == 0 || max_u64(s->sum.newest_ms, j->groups.end_ms) > s->at_ms + USUAL_LAG_MS;
    if (j->is_drill || s->is_rewinding || (s->at_ms >= point_ms && !is_point_old))
        return true;
    return restore_undo_keep(&j->node, &j->state.undo_id) && restore__save(j);
}

static tc_err store_tail(const struct offline_node *n, uint64_t group_id) {
    struct archive_manifest m = {0};
    tc_err err = archive_log_load_known(n->tails, group_id, &m);
    if (err != TC_OK) /* without a manifest, nothing was restored from this log */
        return err == TC_ENOTFOUND || err == TC_ECORRUPT ? TC_OK : err;
    err = archive_tail_store(n->archive, &m);
    archive_manifest_deinit(&m);
    return err;
}

/* The daemons do not find the entries before a damaged bundle, which the new logs continue. */
static tc_err store_salvaged_tails(const struct offline_node *n) {
    const struct archive_tail *tail = NULL;
    while ((tail = archive_tails_next_oldest(n->tails, tail)) != NULL)
        if (tail->before_damage)
            TC_TRY(store_tail(n, tail->run.group_id));
    return TC_OK;
}

/* The new generations reach every position, so a second restore would seem complete. */
static tc_err rewind_restore_point(const struct cluster_restore *j) {
    if (j->state.verdict >= RESTORE_PROOF_MISSING && j->groups.positions.count > 0)
        return restore_points_rewind_partial(j->node.archive, j->state.at_ms);
    return restore_points_rewind(j->node.archive, j->state.at_ms);
}

static bool rewind_group(struct cluster_restore *j, uint64_t group_id) {
    TC_ASSERT(j->state.is_rewinding);
    struct tc_buf object = {0}, why = {0};
    tc_err err = restore__load_timeline(j, group_id, &object);
    if (err != TC_OK)
        tc_buf_append_str(&why, objstore_error_text(j->node.archive, err));
    else if (object.len > 0)
        err = j->archive_segment(j->user, tc_buf_slice(&object), &why);
    if (err != TC_OK)
        recovery_error(j->node.reporter, "cannot rewind the archive of group %" PRIu64 ": %.*s",
                       group_id, TC_SLICE_ARGS(tc_buf_slice(&why)));
    tc_buf_deinit(&object);
    tc_buf_deinit(&why);
    return err == TC_OK;
}

/* Discard everything archived after the restore point. The timeline id is written last, so that
 * daemons that were left running drop whatever they have cached until then. */
static bool rewind_archive(struct cluster_restore *j) {
    TC_ASSERT(j->part == 1 && (j->lost_groups == 0 || j->allows_partial));
    size_t at = 0;
    struct tc_slice key;
    void *value;
    bool done = restore_state_end(&j->state) && store_salvaged_tails(&j->node) == TC_OK &&
                rewind_restore_point(j) == TC_OK;
    while (done && tc_map_next(&j->state.groups, &at, &key, &value)) {
        uint64_t group_id = 0;
        memcpy(&group_id, key.data, sizeof group_id);
        done = rewind_group(j, group_id);
    }
    return done && archive_timeline_begin(j->node.archive, offline_node_random(NULL)) == TC_OK;
}

static void report_new_captures(const struct cluster_restore *j,
                                const Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; i < d->n_captures; i++) {
        const Tercet__Pb__Capture *c = d->captures[i];
        if (!schema_wants_capture(d, c))
            continue;
        if (c->kind == TERCET__PB__CAPTURE_KIND__CAPTURE_STREAM)
            recovery_note(j->node.reporter,
                          "The stream of %s ends at the restore point, and the table gets a new "
                          "one. Its consumers may have read writes that are now lost: "
                          "resynchronize them, and give them the new LatestStreamArn.",
                          d->name);
        else
            recovery_note(j->node.reporter,
                          "The Kinesis destination of %s starts again. %s may have received writes "
                          "that are now lost: resynchronize its consumers.",
                          d->name, c->kinesis_arn);
    }
}

/* ---- public functions */

bool cluster_restore_run(struct cluster_restore *j) {
    TC_ASSERT(j->part >= 1 && j->part <= j->part_count);
    j->node.salvages_tails = true;
    if (j->part > 1)
        return offline_node_read_archive(&j->node, /* is_shared= */ true) && open_state(j) &&
               restore__follow(j);
    TC_ASSERT(j->archive_segment != NULL);
    if (!open_idle_archive(j) || !restore_undo_check_finished(&j->node) || !resume_or_begin(j))
        return false;
    if (!restore_with_retries(j))
        return fail_restore(j, "the restore failed, and this run has not changed the archived "
                               "history. Run the command again to resume");
    if (j->lost_groups > 0 && !j->allows_partial)
        return fail_restore(j, "the groups listed above cannot be restored. Run the command again "
                               "to retry, or add --allow-partial to continue without them");
    if (!keep_later_history(j) || !rewind_archive(j) || !restore__release_parts(j))
        return fail_restore(j, "the archive could not be written; run the command again to resume");
    offline_node_close_store(&j->node);
    if (j->is_drill)
        return true;
    for (size_t i = 0; i < restore_groups_table_count(&j->groups); i++) {
        const Tercet__Pb__TableDescriptor *d = restore_groups_table(&j->groups, i);
        if (refill_applies_to(d))
            refill_report(j->node.reporter, d->name);
        else
            report_new_captures(j, d);
    }
    restore_identities_report(j);
    return true;
}

bool cluster_restore_undo(struct cluster_restore *j, uint64_t undo_id) {
    j->node.salvages_tails = true;
    if (!open_idle_archive(j) || !open_state(j))
        return false;
    if (j->state.at_ms != 0)
        return fail_restore(
            j, "this node has an unfinished restore; empty the directories of all nodes first");
    return restore__release_parts(j) && restore_undo_apply(&j->node, undo_id);
}

bool cluster_restore_finish(struct cluster_restore *j) {
    TC_ASSERT(j->state.is_rewinding && j->node.store == NULL);
    return restore_state_finish(&j->state, j->node.directory) ||
           fail_restore(j,
                        "the data directory could not be written; run the command again to resume");
}

void cluster_restore_deinit(struct cluster_restore *j) {
    restore_groups_deinit(&j->groups);
    restore_state_close(&j->state);
    tc_map_deinit(&j->due);
    tc_buf_deinit(&j->reset_ids);
    tc_buf_deinit(&j->incomplete);
    tc_arena_deinit(&j->arena);
    offline_node_close(&j->node);
}
