#include "recovery/restore_cluster.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "engine/archive/tails.h"
#include "engine/archive/timeline.h"
#include "engine/reference/reference.h"
#include "engine/system/system.h"
#include "recovery/refill.h"
#include "recovery/reporter.h"
#include "recovery/restore_identities.h"
#include "recovery/restore_point.h"
#include "recovery/restore_proof.h"
#include "recovery/restore_time.h"
#include "recovery/restore_timeline.h"
#include "restore/restore_points/restore_points.h"
#include "schema/capture.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

#define SAVED_TIMELINE "saved timeline" /* the name under which one is encrypted */

enum {
    TRIES_MAX = 20,
    TOKEN_LIFETIME_MS = 600000, /* of a ClientRequestToken */
};

/* ---- one group */

/* Set *ret if the archive has entries of the group beyond the restore point, or has none at all. */
static tc_err needs_new_timeline(struct cluster_restore *j, uint64_t group_id,
                                 struct reference *from, bool *ret) {
    struct archive_manifest m = {0};
    uint64_t chain = 0;
    tc_err err = archive_log_load(j->node.archive, j->node.tails, group_id, &m);
    j->newest_ms = err == TC_OK ? restore_point_newest_write(&m) : 0;
    *ret = err == TC_ENOTFOUND || archive_manifest_last(&m, &chain) != reference_mark(from).index;
    archive_manifest_deinit(&m);
    return err == TC_ENOTFOUND ? TC_OK : err;
}

static tc_err make_system_records(struct cluster_restore *j, struct reference *from,
                                  struct restore_records *ret) {
    struct tc_buf ids = {0};
    uint64_t highest = 0;
    /* A table's versions count up from its creation time in milliseconds, and a capture's id is its
     * creation time. The old cluster may have outlived its archive, and this clock may be behind.
     */
    const struct restore_reset reset = {
        .table_ids = tc_buf_slice(&j->reset_ids),
        .version = j->groups.end_ms,
        .identity_head = j->identity_head.version ? &j->identity_head : NULL,
        .now_s = posix_wall_ms() / 1000,
        .random = offline_node_random(NULL),
        .used_capture_id =
            max_u64(posix_wall_ms(), max_u64(j->groups.end_ms, j->state.sum.newest_ms))};
    tc_err err = scrub_archived_groups(j->node.archive, &ids);
    if (err == TC_OK && ids.len > 0)
        memcpy(&highest, ids.data + ids.len - sizeof highest, sizeof highest);
    tc_buf_deinit(&ids);
    return err == TC_OK ? restore_records_make(from, highest + 1, reset, ret) : err;
}

/* A timeline has key ranges and system records, so it is saved in the archive's encrypted form. */
static tc_err save_timeline(struct cluster_restore *j, uint64_t group_id, struct tc_slice object) {
    struct tc_buf saved = {0};
    tc_err err = objstore_encrypt_bytes(j->node.archive, SAVED_TIMELINE, object, &saved);
    if (err == TC_OK && !restore_state_save_timeline(&j->state, group_id, tc_buf_slice(&saved)))
        err = TC_EIO;
    tc_buf_deinit(&saved);
    return err;
}

/* ret_object stays empty if none was saved. */
static tc_err load_timeline(struct cluster_restore *j, uint64_t group_id,
                            struct tc_buf *ret_object) {
    struct tc_buf saved = {0};
    tc_err err = restore_state_load_timeline(&j->state, group_id, &saved);
    if (err == TC_ENOTFOUND)
        err = TC_OK;
    else if (err == TC_OK)
        err = objstore_decrypt_bytes(j->node.archive, SAVED_TIMELINE, tc_buf_slice(&saved),
                                     ret_object);
    tc_buf_deinit(&saved);
    return err;
}

static tc_err create_timeline(struct cluster_restore *j, const Tercet__Pb__Partition *p,
                              const char *table, struct reference *from, struct tc_buf *object) {
    struct restore_records records = {0};
    const struct archive_position *latest =
        archive_positions_find(&j->groups.positions, p->group_id);
    struct restore_timeline line = {.partition = p,
                                    .table = table,
                                    .at_ms = j->state.at_ms,
                                    .used_generation = latest ? latest->generation : 0};
    tc_err err = p->group_id == SYSTEM_GID ? make_system_records(j, from, &records) : TC_OK;
    line.mutations = records.mutations;
    line.mutation_count = records.count;
    if (err == TC_OK)
        err = restore_timeline_create(&line, from, object);
    if (err == TC_OK)
        err = save_timeline(j, p->group_id, tc_buf_slice(object));
    restore_records_free(&records);
    return err;
}

/* Reuse the entries of an earlier run, because the group may already have been written with
 * them. */
static tc_err apply_timeline(void *user, const Tercet__Pb__Partition *p, const char *table,
                             struct reference *from) {
    struct cluster_restore *j = user;
    struct tc_buf object = {0};
    bool always = p->group_id == SYSTEM_GID, beyond = false;
    tc_err err = load_timeline(j, p->group_id, &object);
    j->newest_ms = 0;
    if (object.len > 0) {
        err = restore_timeline_apply(tc_buf_slice(&object), from);
    } else if (err == TC_OK) {
        err = needs_new_timeline(j, p->group_id, from, &beyond);
        if (err == TC_OK && (always || beyond))
            err = create_timeline(j, p, table, from, &object);
    }
    tc_buf_deinit(&object);
    return err;
}

static bool is_wanted(void *user, uint64_t group_id) {
    const struct cluster_restore *j = user;
    return (group_id != SYSTEM_GID || j->system_is_due) &&
           tc_map_get(&j->state.groups, tc_map_u64_key(&group_id)) == NULL;
}

/* The canaries' tables and the token table. The cluster works if they start empty. */
static bool is_internal_table(const char *table) {
    return strncmp(table, SYSTEM_TABLE_PREFIX, strlen(SYSTEM_TABLE_PREFIX)) == 0;
}

/* An empty token table could let a recent transaction run twice, so the operator must agree. */
static bool may_start_empty(const struct cluster_restore *j, const char *table) {
    bool has_tokens = strcmp(table, SYSTEM_TOKEN_TABLE) == 0 &&
                      j->state.at_ms + TOKEN_LIFETIME_MS > posix_wall_ms();
    return is_internal_table(table) && (j->allows_partial || !has_tokens);
}

static void report_progress(const struct cluster_restore *j, uint64_t total) {
    const struct recovery_reporter *r = j->node.reporter;
    if (r->progress)
        r->progress(r->user, j->state.groups.count, total);
}

static void record_lost_group(struct cluster_restore *j, const struct restore_result *t) {
    recovery_note(j->node.reporter, "group %" PRIu64 " of %s is not restored: %s", t->group_id,
                  t->table, t->why);
    if (strcmp(t->table, SYSTEM_TOKEN_TABLE) == 0 && j->groups.local_err == TC_OK)
        recovery_note(
            j->node.reporter,
            "It holds client request tokens that are still valid. With --allow-partial, a "
            "transaction that a client retries may run twice.\nTo avoid that, run the "
            "restore again when the restore point is ten minutes old.");
    j->lost_groups++;
}

static void record_restored_group(struct cluster_restore *j, const struct restore_result *t) {
    if (t->is_new && !is_internal_table(t->table))
        recovery_note(j->node.reporter,
                      "group %" PRIu64
                      " of %s starts empty: it had just been created, and has no archive yet",
                      t->group_id, t->table);
    const struct restore_done d = {.items = is_internal_table(t->table) ? 0 : t->items,
                                   .bytes = is_internal_table(t->table) ? 0 : t->bytes,
                                   .newest_ms = j->newest_ms};
    if (!restore_state_add(&j->state, t->group_id, &d))
        recovery_error(j->node.reporter,
                       "could not save progress; the next run will restore this group again");
}

static void record_result(void *user, const struct restore_result *t) {
    struct cluster_restore *j = user;
    if (t->sealed_ms != 0)
        j->sealed_ms = t->sealed_ms;
    else if (t->why && j->groups.local_err == TC_OK && may_start_empty(j, t->table))
        recovery_note(j->node.reporter,
                      "The internal table %s will be created again, empty (group %" PRIu64 ": %s)",
                      t->table, t->group_id, t->why);
    else if (t->why)
        record_lost_group(j, t);
    else
        record_restored_group(j, t);
    if (j->group_count > 0)
        report_progress(j, j->group_count);
}

/* ---- all groups */

static uint64_t count_groups(const struct restore_groups *g) {
    uint64_t count = 1;
    for (size_t i = 0; i < restore_groups_table_count(g); i++) {
        const Tercet__Pb__TableDescriptor *d = restore_groups_table(g, i);
        if (d->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING)
            continue;
        count += d->n_group_ids;
        for (size_t k = 0; k < d->n_indexes; k++)
            count += d->indexes[k]->n_group_ids;
    }
    return count;
}

static void restore_table(struct cluster_restore *j, const Tercet__Pb__TableDescriptor *d) {
    if (restore_groups_restore_table(&j->groups, d))
        return;
    if (is_internal_table(d->name))
        tc_buf_append(&j->reset_ids, &d->table_id, sizeof d->table_id);
    else
        tc_buf_printf(&j->incomplete, "%s%s", j->incomplete.len > 0 ? ", " : "", d->name);
}

/* A group that cannot be fetched, decrypted or stored is not lost, so it is neither skipped nor
 * started empty. */
static bool lacks_access(const struct cluster_restore *j) {
    const char *why = objstore_access_failure(j->node.archive);
    if (why != NULL && (j->lost_groups > 0 || j->reset_ids.len > 0)) {
        recovery_error(j->node.reporter, "%s", why);
        return true;
    }
    if (j->groups.local_err != TC_OK)
        recovery_error(j->node.reporter,
                       "cannot use the data directory %s: %s. Check its disk and its free space",
                       j->node.directory, tc_err_text(j->groups.local_err));
    return j->groups.local_err != TC_OK;
}

static bool restore_all_groups(struct cluster_restore *j) {
    tc_buf_clear(&j->reset_ids);
    tc_buf_clear(&j->incomplete);
    j->system_is_due = false;
    restore_groups_deinit(&j->groups);
    j->groups = (struct restore_groups){.archive = j->node.archive,
                                        .tails = j->node.tails,
                                        .fs = &j->node.fs.fs,
                                        .dir = j->state.dir,
                                        .store = j->node.store,
                                        .at_ms = j->state.at_ms,
                                        .may_be_new = true,
                                        .is_wanted = is_wanted,
                                        .before_import = apply_timeline,
                                        .on_result = record_result,
                                        .user = j};
    if (!restore_proof_load(j))
        return false;
    j->group_count = 0;
    const bool has_system = restore_groups_system(&j->groups);
    if (lacks_access(j) || !has_system || !restore_proof_check(j) || !restore_identities_prepare(j))
        return false;
    j->group_count = count_groups(&j->groups);
    report_progress(j, j->group_count);
    for (size_t i = 0; i < restore_groups_table_count(&j->groups) && j->sealed_ms == 0; i++)
        restore_table(j, restore_groups_table(&j->groups, i));
    if (lacks_access(j))
        return false;
    j->system_is_due = j->sealed_ms == 0 && (j->lost_groups == 0 || j->allows_partial);
    bool done = j->system_is_due ? restore_groups_restore_system(&j->groups) : j->sealed_ms == 0;
    report_progress(j, /* total= */ 0);
    return done;
}

/* ---- the steps of a restore */

static bool resume_or_begin(struct cluster_restore *j) {
    char text[RESTORE_TIME_BYTES];
    struct restore_state *s = &j->state;
    if (!offline_node_lock(&j->node))
        return false;
    if (!restore_state_open(j->node.directory, s)) {
        recovery_error(j->node.reporter,
                       "cannot open the progress file in %s; check that directory and its disk",
                       s->dir);
        return false;
    }
    bool other = strcmp(s->archive, j->node.archive_url) != 0 ||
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
    return restore_point_choose(&j->node, j->until_ms, &at_ms) &&
           restore_state_begin(s, j->node.directory, j->node.archive_url, at_ms);
}

/* During a split or merge the system records do not name the groups that hold the items. If the
 * restore point falls into one, retry just before it began. */
static bool restore_with_retries(struct cluster_restore *j) {
    for (int tries = 0; tries < TRIES_MAX; tries++) {
        if (!offline_node_open_store(&j->node))
            return false;
        j->sealed_ms = 0;
        j->lost_groups = 0;
        if (restore_all_groups(j))
            return true;
        offline_node_close_store(&j->node);
        if (j->sealed_ms == 0 || j->state.is_rewinding)
            return false;
        recovery_note(j->node.reporter, "A partition was being split or merged at the restore "
                                        "point; restoring to just before that instead");
        if (!restore_state_begin(&j->state, j->node.directory, j->node.archive_url,
                                 j->sealed_ms - 1))
            return false;
    }
    return false;
}

static bool rewind_group(struct cluster_restore *j, uint64_t group_id) {
    struct tc_buf object = {0}, why = {0};
    tc_err err = load_timeline(j, group_id, &object);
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

    size_t at = 0;
    struct tc_slice key;
    void *value;
    bool done = restore_state_end(&j->state) &&
                restore_points_rewind(j->node.archive, j->state.at_ms) == TC_OK;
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

size_t cluster_restore_table_count(const struct cluster_restore *j) {
    size_t count = 0;
    for (size_t i = 0; i < restore_groups_table_count(&j->groups); i++) {
        const Tercet__Pb__TableDescriptor *d = restore_groups_table(&j->groups, i);
        count +=
            d->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING && !is_internal_table(d->name);
    }
    return count;
}

static bool fail_restore(const struct cluster_restore *j, const char *why) {
    recovery_error(j->node.reporter, "%s", why);
    return false;
}

bool cluster_restore_run(struct cluster_restore *j) {
    TC_ASSERT(j->archive_segment != NULL);
    /* Two clusters that write to one archive would corrupt it for both. */
    if (!offline_node_open_archive(&j->node, /* is_shared= */ true) ||
        (!j->is_archive_private && !restore_point_check_archive_idle(&j->node)) ||
        !resume_or_begin(j))
        return false;
    if (!restore_with_retries(j))
        return fail_restore(j, "the restore failed; it changed nothing except this node's data "
                               "directory. Run the command again to resume");
    if (j->lost_groups > 0 && !j->allows_partial)
        return fail_restore(j, "the groups listed above cannot be restored. Run the command again "
                               "to retry, or add --allow-partial to continue without them");
    if (!rewind_archive(j))
        return fail_restore(j, "the archive could not be written; run the command again to resume");
    for (size_t i = 0; i < restore_groups_table_count(&j->groups); i++) {
        const Tercet__Pb__TableDescriptor *d = restore_groups_table(&j->groups, i);
        if (refill_applies_to(d))
            refill_report(j->node.reporter, d->name);
        else
            report_new_captures(j, d);
    }
    restore_identities_report(j);
    offline_node_close_store(&j->node);
    return true;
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
    tc_buf_deinit(&j->reset_ids);
    tc_buf_deinit(&j->incomplete);
    tc_arena_deinit(&j->arena);
    offline_node_close(&j->node);
}
