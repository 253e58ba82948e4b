/* Deletes the objects of the target that no manifest or plan lists any longer.
 *
 * The manifest of an ended group may have expired in the source, or have been deleted by mistake.
 * The target keeps such a group until no recovery window can reach back to it. */
#include "base/assert.h"
#include "base/reader.h"
#include "objstore/walk.h"
#include "restore/copy/copy_private.h"
#include "restore/plan/plan.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define GROUPS_PREFIX  "groups/"
#define ABSENT_PREFIX  "copy/absent/"
#define ABSENT_KEPT_MS (35 * UINT64_C(86400000)) /* the longest recovery window */

static uint64_t group_of(const char *key) {
    return strtoull(key + strlen(GROUPS_PREFIX), NULL, 16);
}

/* Get the restore point that `key` holds, or else store the current one there. */
static tc_err date_absence(struct copy_pass *p, const char *key, uint64_t *ret_ms) {
    const tc_err err = copy__read(p, p->copy->target, key, /* crc= */ NULL);
    if (err != TC_OK && err != TC_ENOTFOUND && err != TC_ECORRUPT)
        return err;
    if (err != TC_OK || p->object.len != sizeof *ret_ms) {
        tc_buf_clear(&p->object);
        tc_buf_append_u64(&p->object, p->copy->point_ms);
        TC_TRY(copy__overwrite(p->copy->target, key, tc_buf_slice(&p->object)));
    }
    struct tc_reader r = tc_reader(tc_buf_slice(&p->object));
    *ret_ms = tc_reader_u64(&r);
    return TC_OK;
}

static tc_err keep_unless_expired(struct copy_pass *p, uint64_t group_id) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    uint64_t since_ms = 0;
    (void)snprintf(key, sizeof key, ABSENT_PREFIX "%016" PRIx64, group_id);
    TC_TRY(date_absence(p, key, &since_ms));
    if (p->copy->point_ms < since_ms + ABSENT_KEPT_MS) {
        (void)tc_map_put(&p->absent, tc_map_u64_key(&group_id), p);
        (void)tc_map_put(&p->needed, tc_slice_str(key), p);
    }
    return TC_OK;
}

/* Another run's new objects are not among the needed ones. */
static tc_err prune_object(void *user, const char *key, uint64_t size_bytes) {
    struct copy_pass *p = user;
    (void)size_bytes;
    if (tc_map_get(&p->needed, tc_slice_str(key)))
        return TC_OK;
    TC_TRY(copy__check_turn(p));
    p->copy->pruned++;
    return objstore_remove(p->copy->target, key);
}

static tc_err prune_in_group(void *user, const char *key, uint64_t size_bytes) {
    struct copy_pass *p = user;
    const uint64_t group_id = group_of(key);
    if (!copy__may_continue(p))
        return copy__fail(p->copy, TC_ECLOSED, "the run was interrupted");
    return tc_map_get(&p->absent, tc_map_u64_key(&group_id)) ? TC_OK
                                                             : prune_object(p, key, size_bytes);
}

static tc_err prune_manifest(void *user, const char *key, uint64_t size_bytes) {
    struct copy_pass *p = user;
    const uint64_t group_id = group_of(key);
    if (strstr(key, "/manifest/") == NULL)
        return TC_OK;
    if (tc_map_get(&p->copied, tc_map_u64_key(&group_id)) == NULL)
        TC_TRY(keep_unless_expired(p, group_id));
    return prune_in_group(p, key, size_bytes);
}

/* Plans and manifests go before the objects that they list. */
tc_err copy__prune(struct copy_pass *p) {
    TC_ASSERT(p->copy->prunes && p->has_committed && p->copy->defects.len == 0);
    struct objstore *target = p->copy->target;
    TC_TRY(objstore_walk(target, RESTORE_PLAN_PREFIX, prune_object, p));
    TC_TRY(objstore_walk(target, GROUPS_PREFIX, prune_manifest, p));
    TC_TRY(objstore_walk(target, GROUPS_PREFIX, prune_in_group, p));
    TC_TRY(objstore_walk(target, ABSENT_PREFIX, prune_object, p));
    return objstore_walk(target, COPY_DAYS_PREFIX, prune_object, p);
}
