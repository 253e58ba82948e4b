#include "restore/recovery/restore_undo.h"

#include "engine/archive/tails.h"
#include "engine/system/system.h"
#include "objstore/walk.h"
#include "proto/arena.h"
#include "restore/plan/pins.h"
#include "restore/plan/plan.h"
#include "restore/recovery/restore_point.h"
#include "restore/recovery/restore_time.h"
#include "restore/restore_points/restore_points.h"
#include "scrub/run/run.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define TIMELINE_SLOT UINT64_MAX /* like POINT_SLOT, for the hash of the timeline */
#define NO_POINT      "this history has no restore point\n" /* in POINT_SLOT */

enum {
    KEY_BYTES = OBJSTORE_KEY_BYTES_MAX + 1,
    POINT_SLOT = 0, /* the restore point is stored like the manifest of a group with this id */
};

struct history {
    const struct offline_node *node;
    uint64_t id;
    char plan_key[KEY_BYTES]; /* empty if the history is not kept */
    struct tc_buf object;
    struct tc_buf pins; /* Tercet__Pb__PlanGroup *[], in `arena` */
    struct tc_arena arena;
};

static void history_deinit(struct history *h) {
    tc_buf_deinit(&h->object);
    tc_buf_deinit(&h->pins);
    tc_arena_deinit(&h->arena);
}

static const char *kept_key(const struct history *h, uint64_t group_id, char key[KEY_BYTES]) {
    (void)snprintf(key, KEY_BYTES, PINS_UNDO_PREFIX "%" PRIu64 "/%016" PRIx64, h->id, group_id);
    return key;
}

static tc_err read_kept(struct history *h, uint64_t group_id) {
    char key[KEY_BYTES];
    tc_buf_clear(&h->object);
    return objstore_get(h->node->archive, kept_key(h, group_id, key), &h->object);
}

static tc_err write_kept(const struct history *h, uint64_t group_id) {
    char key[KEY_BYTES];
    TC_TRY(objstore_remove(h->node->archive, kept_key(h, group_id, key)));
    return objstore_put(h->node->archive, key, tc_buf_slice(&h->object));
}

static tc_err copy_key(void *user, const char *key, uint64_t size_bytes) {
    (void)size_bytes;
    (void)snprintf(user, KEY_BYTES, "%s", key);
    return TC_OK;
}

static const char *plan_prefix(const struct history *h, char prefix[KEY_BYTES]) {
    (void)snprintf(prefix, KEY_BYTES, RESTORE_PLAN_PREFIX PINS_UNDO_NAME "%" PRIu64 "-", h->id);
    return prefix;
}

/* Set h->plan_key. The restore point is kept last, so a history without it is incomplete. */
static tc_err find_plan(struct history *h) {
    char prefix[KEY_BYTES];
    const tc_err err = read_kept(h, POINT_SLOT);
    if (err != TC_OK)
        return err == TC_ENOTFOUND ? TC_OK : err;
    return objstore_walk(h->node->archive, plan_prefix(h, prefix), copy_key, h->plan_key);
}

static bool report_failure(const struct offline_node *n, const char *action, tc_err err) {
    if (err != TC_OK)
        recovery_error(n->reporter, "cannot %s: %s. Correct that, and run the command again",
                       action, objstore_error_text(n->archive, err));
    return err == TC_OK;
}

/* ---- keeping */

static Tercet__Pb__PlanGroup *add_pin(struct history *h, uint64_t group_id, uint64_t last) {
    Tercet__Pb__PlanGroup *g = proto_arena_new(&h->arena, &tercet__pb__plan_group__descriptor);
    g->group_id = group_id;
    g->last = last;
    tc_buf_append(&h->pins, (const void *)&g, sizeof(void *));
    return g;
}

/* One entry pins the entire log, and each further one pins a snapshot. */
static void pin_objects(struct history *h, const struct archive_manifest *m) {
    uint64_t chain = 0;
    (void)add_pin(h, m->group_id, archive_manifest_last(m, &chain));
    for (size_t i = 0; i < m->snapshot_count; i++) {
        Tercet__Pb__PlanSnapshot *s =
            proto_arena_new(&h->arena, &tercet__pb__plan_snapshot__descriptor);
        s->index = m->snapshots[i].index;
        s->chain = m->snapshots[i].chain;
        s->crc = m->snapshots[i].crc;
        add_pin(h, m->group_id, s->index)->snapshot = s;
    }
}

/* Bundles cannot be pinned, so the tail first becomes a segment. */
static tc_err keep_manifest(struct history *h, struct archive_manifest *m) {
    TC_TRY(archive_tail_store(h->node->archive, m));
    pin_objects(h, m);
    tc_buf_clear(&h->object);
    archive_manifest_encode(m, &h->object);
    return write_kept(h, m->group_id);
}

static tc_err keep_group(struct history *h, uint64_t group_id) {
    struct archive_manifest m = {0};
    tc_err err = archive_log_load(h->node->archive, h->node->tails, group_id, &m);
    if (err != TC_OK)
        return err == TC_ENOTFOUND || err == TC_ECORRUPT ? TC_OK : err;
    err = keep_manifest(h, &m);
    archive_manifest_deinit(&m);
    return err;
}

static tc_err keep_groups(struct history *h) {
    struct tc_buf listed = {0};
    tc_err err = scrub_archived_groups(h->node->archive, &listed);
    const uint64_t *ids = (const void *)listed.data;
    for (size_t i = 0; err == TC_OK && i < listed.len / sizeof *ids; i++)
        err = keep_group(h, ids[i]);
    tc_buf_deinit(&listed);
    return err;
}

static tc_err store_plan(struct history *h) {
    Tercet__Pb__RestorePlan plan = TERCET__PB__RESTORE_PLAN__INIT;
    Tercet__Pb__TableDescriptor none = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    char name[KEY_BYTES];
    none.table_id = UINT64_MAX;
    plan.table = &none;
    plan.at_ms = h->id;
    plan.groups = (Tercet__Pb__PlanGroup **)(void *)h->pins.data;
    plan.n_groups = h->pins.len / sizeof(void *);
    (void)snprintf(name, sizeof name, PINS_UNDO_NAME "%" PRIu64, h->id);
    return restore_plan_store(h->node->archive, tc_slice_str(name), &plan, h->plan_key);
}

/* Timelines share a restore point if no scrubber has run between two restores. A point also holds
 * for every earlier time, so this lowers h->id until no other timeline has it. */
static tc_err choose_id(struct history *h, uint64_t timeline) {
    for (;; h->id--) {
        h->plan_key[0] = 0;
        TC_TRY(find_plan(h));
        if (h->plan_key[0] == 0)
            return TC_OK;
        const tc_err err = read_kept(h, TIMELINE_SLOT);
        if (err != TC_OK && err != TC_ENOTFOUND && err != TC_ECORRUPT)
            return err;
        struct tc_reader kept = tc_reader(tc_buf_slice(&h->object));
        if (err == TC_OK && tc_reader_u64(&kept) == timeline && tc_reader_ok(&kept))
            return TC_OK;
    }
}

static void report_damaged_bundle(const struct offline_node *n) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    archive_bundle_key(n->tails->damaged, key);
    if (n->tails->damaged != 0)
        recovery_note(n->reporter,
                      "The kept history may lack the writes from %s on, because that "
                      "object is missing or damaged.",
                      key);
}

static tc_err remove_plan(void *store, const char *key, uint64_t size_bytes) {
    (void)size_bytes;
    return pins_remove_plan(store, key);
}

/* The plan of an incomplete history with this id could be taken for the new one. Its expiry would
 * also delete the new history early. */
static tc_err remove_leftovers(const struct history *h) {
    char prefix[KEY_BYTES];
    return objstore_walk(h->node->archive, plan_prefix(h, prefix), remove_plan, h->node->archive);
}

/* positions is NULL if the archive has no restore point. */
static tc_err keep_history(struct history *h, const struct archive_positions *positions) {
    char key[RESTORE_POINTS_KEY_BYTES];
    struct archive_timeline timeline = {0};
    bool changed = false;
    TC_TRY(archive_timeline_check(h->node->archive, &timeline, &changed));
    TC_TRY(choose_id(h, timeline.hash));
    if (h->plan_key[0])
        return TC_OK;
    recovery_note(h->node->reporter, "Keeping the current history, for --undo %" PRIu64, h->id);
    TC_TRY(remove_leftovers(h));
    TC_TRY(keep_groups(h));
    report_damaged_bundle(h->node);
    TC_TRY(store_plan(h));
    tc_buf_clear(&h->object);
    tc_buf_append_u64(&h->object, timeline.hash);
    TC_TRY(write_kept(h, TIMELINE_SLOT));
    tc_buf_clear(&h->object);
    if (positions)
        restore_points_encode(h->id, positions, key, &h->object);
    else
        tc_buf_append_str(&h->object, NO_POINT);
    return write_kept(h, POINT_SLOT);
}

static tc_err keep_history_without_point(struct history *h) {
    struct archive_manifest m = {0};
    TC_TRY(archive_log_load(h->node->archive, h->node->tails, SYSTEM_GID, &m));
    h->id = restore_point_newest_write(&m);
    archive_manifest_deinit(&m);
    return h->id != 0 ? keep_history(h, /* positions= */ NULL) : TC_ENOTFOUND;
}

bool restore_undo_keep(const struct offline_node *n, uint64_t *ret_id) {
    struct history h = {.node = n};
    struct archive_positions positions = {0};
    tc_err err = restore_points_load(n->archive, &h.id, &positions);
    if (err == TC_OK || err == TC_ECORRUPT)
        err = keep_history(&h, &positions);
    else if (err == TC_ENOTFOUND)
        err = keep_history_without_point(&h);
    *ret_id = h.id;
    archive_positions_deinit(&positions);
    history_deinit(&h);
    return report_failure(n, "keep the archive's history", err);
}

/* ---- bringing back */

/* The kept lists become the next version, so that a surviving archiver notices the change. */
static tc_err replace_manifest(struct objstore *o, struct archive_manifest *kept) {
    struct archive_manifest current = {0};
    const tc_err err = archive_manifest_load(o, kept->group_id, &current);
    kept->version = current.version;
    kept->sealed = current.sealed;
    archive_manifest_deinit(&current);
    return err == TC_OK || err == TC_ENOTFOUND ? archive_manifest_store(o, kept) : err;
}

static tc_err read_manifests(struct history *h, const Tercet__Pb__RestorePlan *plan,
                             bool replaces) {
    for (size_t i = 0; i < plan->n_groups; i++) {
        struct archive_manifest m = {0};
        if (plan->groups[i]->snapshot)
            continue;
        TC_TRY(read_kept(h, plan->groups[i]->group_id));
        TC_TRY(archive_manifest_decode(tc_buf_slice(&h->object), &m));
        tc_err err = m.group_id == plan->groups[i]->group_id ? TC_OK : TC_ECORRUPT;
        if (err == TC_OK && replaces)
            err = replace_manifest(h->node->archive, &m);
        archive_manifest_deinit(&m);
        TC_TRY(err);
    }
    return TC_OK;
}

/* The bundles are deleted because their entries could continue a log of the other history. */
static tc_err replace_history(struct history *h, const Tercet__Pb__RestorePlan *plan) {
    struct objstore *o = h->node->archive;
    char key[KEY_BYTES];
    (void)snprintf(key, sizeof key, PINS_UNDO_RUNNING_PREFIX "%" PRIu64, h->id);
    TC_TRY(objstore_put(o, key, TC_SLICE_LIT("tercet restore --undo has not finished\n")));
    TC_TRY(read_manifests(h, plan, /* replaces= */ true));
    TC_TRY(objstore_remove_all(o, ARCHIVE_BUNDLE_PREFIX));
    TC_TRY(objstore_remove_all(o, RESTORE_POINTS_PREFIX));
    TC_TRY(read_kept(h, POINT_SLOT));
    (void)snprintf(key, sizeof key, RESTORE_POINTS_PREFIX "%020" PRIu64, h->id);
    if (!tc_slice_eq(tc_buf_slice(&h->object), TC_SLICE_LIT(NO_POINT)))
        TC_TRY(objstore_put(o, key, tc_buf_slice(&h->object)));
    TC_TRY(archive_timeline_begin(o, offline_node_random(NULL)));
    TC_TRY(objstore_remove_all(o, PINS_UNDO_RUNNING_PREFIX));
    /* The undo is complete, and cannot be repeated once a part of the kept history is deleted. */
    TC_IGNORE(pins_remove_plan(o, h->plan_key)); /* the scrubber deletes what is left */
    return TC_OK;
}

static tc_err offer_history(void *user, const char *key, uint64_t size_bytes) {
    struct history *h = user;
    char text[RESTORE_TIME_BYTES];
    (void)size_bytes;
    h->id = strtoull(key + strlen(RESTORE_PLAN_PREFIX PINS_UNDO_NAME), NULL, 10);
    if (read_kept(h, POINT_SLOT) == TC_OK)
        recovery_note(h->node->reporter, "--undo %" PRIu64 " has the history up to %s", h->id,
                      restore_time_text(h->id, text));
    return TC_OK;
}

/* Read everything once, so that a damaged history changes nothing. */
static bool load_history(struct history *h, Tercet__Pb__RestorePlan **ret_plan) {
    const struct offline_node *n = h->node;
    tc_err err = find_plan(h);
    if (err == TC_OK && h->plan_key[0] == 0) {
        recovery_error(n->reporter,
                       "the archive has no history with this id, so nothing was done. "
                       "A history is kept for %d days, and only in the archive that was restored",
                       PINS_UNDO_DAYS);
        TC_IGNORE(objstore_walk(n->archive, RESTORE_PLAN_PREFIX PINS_UNDO_NAME, offer_history, h));
        return false;
    }
    if (err == TC_OK)
        err = restore_plan_load(n->archive, h->plan_key, ret_plan);
    if (err == TC_OK)
        err = read_manifests(h, *ret_plan, /* replaces= */ false);
    return report_failure(n, "read the kept history", err);
}

static bool find_unfinished(const struct offline_node *n, char ret_key[KEY_BYTES]) {
    const tc_err err = objstore_walk(n->archive, PINS_UNDO_RUNNING_PREFIX, copy_key, ret_key);
    return report_failure(n, "list the archive", err);
}

bool restore_undo_apply(const struct offline_node *n, uint64_t id) {
    struct history h = {.node = n, .id = id};
    Tercet__Pb__RestorePlan *plan = NULL;
    char unfinished[KEY_BYTES] = "";
    uint64_t current_id = 0;
    const bool is_done =
        load_history(&h, &plan) && find_unfinished(n, unfinished) &&
        (unfinished[0] || restore_undo_keep(n, &current_id)) &&
        report_failure(n, "replace the archive's history", replace_history(&h, plan));
    restore_plan_free(plan);
    history_deinit(&h);
    return is_done;
}

bool restore_undo_check_finished(const struct offline_node *n) {
    char key[KEY_BYTES] = "";
    if (!find_unfinished(n, key))
        return false;
    if (key[0])
        recovery_error(n->reporter,
                       "`tercet restore --undo %s` was interrupted; run it again first",
                       key + strlen(PINS_UNDO_RUNNING_PREFIX));
    return key[0] == 0;
}
