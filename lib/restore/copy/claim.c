/* Decides whether the target may be changed: it must be empty, or a copy of this source.
 *
 * A restore or the replacement of a lost archive discards history that the copy should keep. The
 * copy therefore follows one timeline. That is recorded in an object's name, which is never
 * encrypted. */
#include "objstore/encrypted/manage.h"
#include "objstore/walk.h"
#include "restore/copy/copy_private.h"
#include "restore/plan/pins.h"

#include <inttypes.h>
#include <stdio.h>

#define ORIGIN_PREFIX "copy/origin/"
#define OWNER_KEY     COPY_IDENTITY_PREFIX "owner"

struct origin {
    char key[64];
    bool is_recorded;
};

static tc_err compare_origin(void *user, const char *key, uint64_t size_bytes) {
    struct origin *o = user;
    (void)size_bytes;
    o->is_recorded = true;
    return strcmp(key, o->key) == 0 ? TC_OK : TC_EEXISTS;
}

/* A copy has no timeline of its own until a cluster is restored from it. */
static tc_err reject_timeline(void *user, const char *key, uint64_t size_bytes) {
    (void)key, (void)size_bytes;
    return copy__fail(user, TC_EEXISTS,
                      "the target is the archive of a cluster; choose an empty location");
}

/* An interrupted first run may have left the key ring. */
static tc_err reject_content(void *user, const char *key, uint64_t size_bytes) {
    struct archive_copy *c = user;
    (void)size_bytes;
    if (c->is_encrypted && (tc_slice_has_prefix(tc_slice_str(key), TC_SLICE_LIT("keys/")) ||
                            tc_slice_has_prefix(tc_slice_str(key), TC_SLICE_LIT("keys-copy/"))))
        return TC_OK;
    tc_buf_printf(&c->why, "the target is not a copy, and contains %s; choose an empty location",
                  key);
    return TC_EEXISTS;
}

/* The archive of an early release gets its identity only after an upgrade. */
static tc_err compare_owners(struct copy_pass *p) {
    struct archive_copy *c = p->copy;
    struct tc_buf owner = {0};
    tc_err err = copy__read(p, c->target, OWNER_KEY, /* crc= */ NULL);
    if (err != TC_OK)
        return err == TC_ENOTFOUND || err == TC_ECORRUPT ? TC_OK : err;
    err = objstore_get(c->source, OWNER_KEY, &owner);
    const bool is_same = tc_slice_eq(tc_buf_slice(&owner), tc_buf_slice(&p->object));
    tc_buf_deinit(&owner);
    TC_TRY(copy__check(c, c->source, err == TC_ENOTFOUND ? TC_OK : err));
    return is_same ? TC_OK : TC_EEXISTS;
}

static tc_err reject_unfinished_undo(void *user, const char *key, uint64_t size_bytes) {
    struct archive_copy *c = user;
    (void)size_bytes;
    tc_buf_printf(&c->why,
                  "`tercet restore --undo %s` has not finished in the archive; finish it first",
                  key + strlen(PINS_UNDO_RUNNING_PREFIX));
    return TC_ESTALE;
}

bool copy__source_has_ring(const struct archive_copy *c) {
    return c->source_keys && objstore_keys_has_ring(c->source_keys);
}

/* A process holds the ring before it decrypts its first object, and never drops it. */
tc_err copy__check_encryption(struct archive_copy *c) {
    if (c->is_encrypted || !copy__source_has_ring(c))
        return TC_OK;
    return copy__fail(c, TC_EEXISTS,
                      "the archive was encrypted during this copy; when `tercet encryption enable` "
                      "has finished, start a new one in an empty location, or repeat the drill");
}

static tc_err claim_target(struct copy_pass *p) {
    struct archive_copy *c = p->copy;
    struct archive_timeline timeline = {0};
    struct origin origin = {0};
    bool changed = false;
    TC_TRY(
        copy__check(c, c->source,
                    objstore_walk(c->source, PINS_UNDO_RUNNING_PREFIX, reject_unfinished_undo, c)));
    TC_TRY(copy__check(c, c->source, archive_timeline_check(c->source, &timeline, &changed)));
    TC_TRY(copy__check_encryption(c));
    (void)snprintf(origin.key, sizeof origin.key, ORIGIN_PREFIX "%016" PRIx64, timeline.hash);
    TC_TRY(objstore_walk(c->target, ARCHIVE_TIMELINE_KEY, reject_timeline, c));
    TC_TRY(objstore_walk(c->target, ORIGIN_PREFIX, compare_origin, &origin));
    if (!origin.is_recorded)
        TC_TRY(objstore_walk(c->target, "", reject_content, c));
    if (c->is_encrypted)
        TC_TRY(objstore_encryption_share(c->source, c->target));
    return origin.is_recorded
               ? compare_owners(p)
               : objstore_put(c->target, origin.key, TC_SLICE_LIT("made by tercet archive copy\n"));
}

tc_err copy__claim(struct copy_pass *p) {
    const tc_err err = claim_target(p);
    if (err != TC_EEXISTS || p->copy->why.len > 0)
        return err;
    return copy__fail(
        p->copy, err,
        "the target is a copy of another archive, or this one has since been restored, "
        "replaced or encrypted; keep that copy, and start a new one in an empty location");
}
