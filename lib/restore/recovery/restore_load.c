/* Loads the groups of a cluster restore into one node, and prepares their new timelines. */
#include "base/minmax.h"
#include "engine/archive/tails.h"
#include "engine/reference/reference.h"
#include "restore/recovery/restore_point.h"
#include "restore/recovery/restore_private.h"
#include "restore/recovery/restore_timeline.h"
#include "scrub/lineage/lineage.h"

#include <inttypes.h>

#define SAVED_TIMELINE "saved timeline" /* the name under which one is encrypted */

enum {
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

static bool is_table_proved(const struct cluster_restore *j, uint64_t table_id) {
    for (size_t i = 0; i < restore_groups_table_count(&j->groups); i++) {
        const Tercet__Pb__TableDescriptor *d = restore_groups_table(&j->groups, i);
        if (d->table_id == table_id && d->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING)
            return j->state.verdict == RESTORE_COMPLETE && j->lost_groups == 0;
    }
    return false;
}

/* The proof covers a log that has no entry after the backup, but not a gap or an earlier recovery.
 */
static tc_err check_backup(void *user, const Tercet__Pb__BackupRecord *b, bool *ret_is_complete) {
    struct cluster_restore *j = user;
    enum lineage_loss loss = LINEAGE_LOSS_NONE;
    *ret_is_complete = false;
    if (b->at_ms > j->state.at_ms || !is_table_proved(j, b->table->table_id))
        return TC_OK;
    const struct scrub_env env = restore_groups_env(&j->groups, b->at_ms);
    const tc_err err = lineage_find_archived_loss(&env, b->table->group_ids, b->table->n_group_ids,
                                                  b->at_ms, &loss);
    *ret_is_complete = err == TC_OK && loss <= LINEAGE_LOSS_VANISHED;
    return err == TC_ENOTFOUND || err == TC_ECORRUPT || err == TC_ELIMIT ? TC_OK : err;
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
        .check_backup = check_backup,
        .user = j,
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
tc_err restore__save_timeline(struct cluster_restore *j, uint64_t group_id,
                              struct tc_slice object) {
    struct tc_buf saved = {0};
    tc_err err = objstore_encrypt_bytes(j->node.archive, SAVED_TIMELINE, object, &saved);
    if (err == TC_OK && !restore_state_save_timeline(&j->state, group_id, tc_buf_slice(&saved)))
        err = TC_EIO;
    tc_buf_deinit(&saved);
    return err;
}

tc_err restore__load_timeline(struct cluster_restore *j, uint64_t group_id,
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
        err = restore__save_timeline(j, p->group_id, tc_buf_slice(object));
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
    tc_err err = restore__load_timeline(j, p->group_id, &object);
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
    return tc_map_get(&j->due, tc_map_u64_key(&group_id)) != NULL &&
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
    if (j->due_count > 0)
        report_progress(j, j->due_count);
}

/* ---- all groups */

struct selection {
    struct cluster_restore *restore;
    uint64_t part;
    uint64_t visited;
};

/* All parts read the same catalog, so they can take the groups in turn. Splits limit the size of a
 * group. The system group is loaded last, when reset_ids is known. */
static tc_err select_group(void *user, const char *table, uint64_t group_id) {
    struct selection *s = user;
    struct cluster_restore *j = s->restore;
    const uint64_t part = 1 + s->visited++ % j->part_count;
    (void)table;
    if (group_id != SYSTEM_GID && (s->part == 0 || s->part == part))
        (void)tc_map_put(&j->due, tc_map_u64_key(&group_id), j);
    j->due_count += is_wanted(j, group_id);
    return TC_OK;
}

static void clear_results(struct cluster_restore *j) {
    tc_buf_clear(&j->reset_ids);
    tc_buf_clear(&j->incomplete);
    tc_map_deinit(&j->due);
    j->due = (struct tc_map){0};
    j->lost_groups = 0;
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

void restore__begin_attempt(struct cluster_restore *j) {
    clear_results(j);
    j->sealed_ms = j->retry_ms = 0;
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
}

bool restore__read_catalog(struct cluster_restore *j) {
    const bool has_system = restore_groups_system(&j->groups);
    return !lacks_access(j) && has_system;
}

bool restore__load_tables(struct cluster_restore *j, uint64_t part) {
    clear_results(j);
    if (j->groups.damaged.len > 0) { /* their groups are unknown, and count as one */
        tc_buf_append_slice(&j->incomplete, tc_buf_slice(&j->groups.damaged));
        recovery_note(j->node.reporter, "tables with damaged records are not restored: %.*s",
                      TC_SLICE_ARGS(tc_buf_slice(&j->incomplete)));
        j->lost_groups++;
    }
    j->due_count = j->state.groups.count;
    TC_IGNORE(restore_groups_each(&j->groups, select_group, &(struct selection){j, part, 0}));
    report_progress(j, j->due_count);
    for (size_t i = 0; i < restore_groups_table_count(&j->groups) && j->sealed_ms == 0; i++)
        restore_table(j, restore_groups_table(&j->groups, i));
    j->due_count = 0;
    report_progress(j, /* total= */ 0);
    return !lacks_access(j);
}

bool restore__load_system(struct cluster_restore *j) {
    const uint64_t group_id = SYSTEM_GID;
    (void)tc_map_put(&j->due, tc_map_u64_key(&group_id), j);
    return restore_groups_restore_system(&j->groups);
}

size_t cluster_restore_table_count(const struct cluster_restore *j) {
    size_t count = 0;
    for (size_t i = 0; i < restore_groups_table_count(&j->groups); i++) {
        const Tercet__Pb__TableDescriptor *d = restore_groups_table(&j->groups, i);
        count +=
            d->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING && !is_internal_table(d->name);
    }
    return count;
}

/* ---- the progress file */

static bool report_unsaved(const struct cluster_restore *j) {
    recovery_error(j->node.reporter, "cannot write in %s; check that directory and its disk",
                   j->state.dir);
    return false;
}

bool restore__save(struct cluster_restore *j) {
    return restore_state_save(&j->state) || report_unsaved(j);
}

bool restore__begin(struct cluster_restore *j, uint64_t at_ms) {
    struct restore_state *s = &j->state;
    if (!restore_state_begin(s, j->node.directory, j->node.archive_url, at_ms))
        return report_unsaved(j);
    s->verdict = RESTORE_UNCHECKED;
    s->undo_id = s->session_id = 0;
    s->part = j->part;
    s->part_count = j->part_count;
    return restore__save(j);
}
