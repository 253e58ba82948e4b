/* The steps of a run. The restore point is read first, then the bundles, then the manifests. Each
 * of these has at least what the previous one relies on. */
#include "restore/copy/copy.h"

#include "base/assert.h"
#include "objstore/walk.h"
#include "restore/copy/copy_private.h"
#include "restore/restore_points/restore_points.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    /* Trimming can overtake a long pass. The next one has less to copy. */
    PASSES_MAX = 3,
};

/* ---- copying */

static tc_err check_target_is_older(struct copy_pass *p) {
    const tc_err err = restore_points_newest(p->copy->target, &p->previous_ms);
    if (p->previous_ms > p->copy->point_ms)
        return copy__fail(p->copy, TC_EEXISTS,
                          "the copy is newer than the archive; check both locations");
    return err == TC_ENOTFOUND ? TC_OK : err;
}

static tc_err load_point(struct copy_pass *p) {
    struct archive_copy *c = p->copy;
    const tc_err err = restore_points_load(p->source, &c->point_ms, &p->positions);
    if (err == TC_ENOTFOUND)
        return copy__fail(
            c, err,
            "the archive has no restore point; check its location, and that a scrubber runs");
    if (err == TC_ECORRUPT)
        return copy__fail(c, err,
                          "the newest restore point in " RESTORE_POINTS_PREFIX
                          " is damaged; see docs/runbooks/damaged-page.md");
    return copy__check(c, c->source, err);
}

static tc_err stage_point(struct copy_pass *p) {
    char key[RESTORE_POINTS_KEY_BYTES];
    tc_buf_clear(&p->object);
    restore_points_encode(p->copy->point_ms, &p->positions, key, &p->object);
    return copy__stage(p, key);
}

static tc_err stage_bundles(struct copy_pass *p) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    TC_TRY(copy__check(p->copy, p->copy->source, archive_tails_refresh(p->tails)));
    TC_TRY(copy__list(p, ARCHIVE_BUNDLE_PREFIX));
    for (uint64_t number = p->tails->floor; number != 0 && number <= p->tails->number; number++) {
        archive_bundle_key(number, key);
        TC_TRY(copy__staged_object(p, key));
    }
    archive_bundle_key(p->tails->damaged, key);
    if (p->tails->damaged != 0 && p->copy->defects.len == 0)
        tc_buf_printf(&p->copy->defects, "%s is missing or damaged\n", key);
    p->lacks_point = p->copy->defects.len > 0;
    return TC_OK;
}

static tc_err copy_listed(void *user, const char *key, uint64_t size_bytes) {
    (void)size_bytes;
    return copy__object(user, key, /* crc= */ NULL);
}

static tc_err copy_prefix(struct copy_pass *p, const char *prefix) {
    TC_TRY(copy__list(p, prefix));
    return copy__check(p->copy, p->copy->source,
                       objstore_walk(p->copy->source, prefix, copy_listed, p));
}

static tc_err copy_and_stage(struct copy_pass *p) {
    TC_TRY(load_point(p));
    TC_TRY(copy__claim(p));
    TC_TRY(copy__begin(p));
    TC_TRY(check_target_is_older(p));
    TC_TRY(stage_bundles(p));
    TC_TRY(copy__groups(p));
    TC_TRY(copy__plans(p));
    TC_TRY(copy_prefix(p, COPY_IDENTITY_PREFIX));
    TC_TRY(copy_prefix(p, COPY_DAYS_PREFIX));
    TC_TRY(stage_point(p));
    return copy__claim(p); /* either archive may have been restored meanwhile */
}

/* ---- deleting */

static tc_err remove_obsolete_bundle(void *user, const char *key, uint64_t size_bytes) {
    const struct copy_pass *p = user;
    char floor[ARCHIVE_OBJECT_KEY_BYTES];
    (void)size_bytes;
    archive_bundle_key(p->tails->floor, floor);
    return strcmp(key, floor) < 0 ? objstore_remove(p->copy->target, key) : TC_OK;
}

/* ---- the run */

static tc_err run_pass(struct copy_pass *p, bool accepts_defects) {
    struct archive_copy *c = p->copy;
    TC_TRY(copy__check(c, c->source, copy__open_view(&p->view, c->source, &p->source)));
    p->tails = archive_tails_new(p->source);
    TC_TRY(copy_and_stage(p));
    if (c->defects.len > 0 && (!accepts_defects || (p->lacks_point && p->previous_ms != 0)))
        return TC_OK;
    TC_ASSERT(TC_IMPLIES(p->lacks_point, c->defects.len > 0));
    TC_TRY(copy__commit(p));
    p->has_committed = true;
    if (c->defects.len > 0)
        return TC_OK;
    TC_TRY(copy__confirm(p));
    TC_TRY(objstore_walk(c->target, ARCHIVE_BUNDLE_PREFIX, remove_obsolete_bundle, p));
    TC_TRY(copy__check_catalog(p));
    return c->prunes && c->defects.len == 0 ? copy__prune(p) : TC_OK;
}

static void pass_deinit(struct copy_pass *p) {
    archive_positions_deinit(&p->positions);
    archive_tails_free(p->tails);
    tc_map_deinit(&p->present);
    tc_map_deinit(&p->needed);
    tc_map_deinit(&p->copied);
    tc_map_deinit(&p->absent);
    tc_map_deinit(&p->ancestors);
    tc_map_deinit(&p->listed);
    tc_map_deinit(&p->plans);
    tc_buf_deinit(&p->object);
}

tc_err archive_copy_run(struct archive_copy *c) {
    bool has_committed = false;
    c->is_encrypted = copy__source_has_ring(c);
    for (uint64_t pass = 1; pass <= PASSES_MAX; pass++) {
        struct copy_pass p = {.copy = c};
        (void)snprintf(p.id, sizeof p.id, "%016" PRIx64, c->run_id + pass);
        tc_buf_clear(&c->defects);
        const tc_err err =
            run_pass(&p, /* accepts_defects= */ c->allows_partial && pass == PASSES_MAX);
        has_committed |= p.has_committed;
        pass_deinit(&p);
        if (err != TC_OK || c->defects.len == 0)
            return copy__check(c, c->target, err); /* errors of the source are already described */
    }
    if (has_committed)
        return copy__fail(c, TC_ECORRUPT, "the copy was updated, but it has the archive's defects");
    return copy__fail(c, TC_ECORRUPT,
                      "the archive has defects, so the copy keeps its previous "
                      "restore point; see docs/operating/off-site-copy.md");
}

void archive_copy_deinit(struct archive_copy *c) {
    tc_buf_deinit(&c->defects);
    tc_buf_deinit(&c->why);
}
