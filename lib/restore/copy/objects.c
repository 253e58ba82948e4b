/* Reads, verifies and stores single objects. */
#include "base/crc32c.h"
#include "engine/archive/pack.h"
#include "engine/archive/timeline.h"
#include "objstore/walk.h"
#include "restore/copy/copy_private.h"
#include "restore/plan/plan.h"
#include "restore/restore_points/restore_points.h"

tc_err copy__check(struct archive_copy *c, struct objstore *o, tc_err err) {
    if (err != TC_OK && c->why.len == 0)
        tc_buf_printf(&c->why, "cannot %s: %s",
                      o == c->source ? "read the archive" : "update the copy",
                      objstore_error_text(o, err));
    return err;
}

tc_err copy__fail(struct archive_copy *c, tc_err err, const char *why) {
    tc_buf_append_str(&c->why, why);
    return err;
}

tc_err copy__note_read(struct copy_pass *p, const char *what, tc_err err) {
    if (err != TC_ENOTFOUND && err != TC_ECORRUPT)
        return copy__check(p->copy, p->copy->source, err);
    tc_buf_printf(&p->copy->defects, "%s is %s\n", what,
                  err == TC_ENOTFOUND ? "missing" : "damaged");
    return TC_OK;
}

bool copy__may_continue(const struct copy_pass *p) {
    const struct archive_copy *c = p->copy;
    if (c->progress)
        c->progress(c->user, p->groups_done, p->group_count);
    return c->may_continue == NULL || c->may_continue(c->user);
}

static tc_err compare_with_second_read(struct objstore *o, const char *key, struct tc_slice first) {
    struct tc_buf second = {0};
    const tc_err err = objstore_get(o, key, &second);
    const bool is_same = tc_slice_eq(first, tc_buf_slice(&second));
    tc_buf_deinit(&second);
    return err == TC_OK && !is_same ? TC_EUNAVAILABLE : err;
}

tc_err copy__verify(struct objstore *o, const char *key, struct tc_slice object) {
    const struct tc_slice name = tc_slice_str(key);
    if (strcmp(key, ARCHIVE_COPY_RUN_KEY) == 0)
        return TC_OK; /* it is only compared with the id of the pass */
    if (tc_slice_has_prefix(name, TC_SLICE_LIT(RESTORE_POINTS_PREFIX)))
        return restore_points_verify(object);
    const bool has_footer = tc_slice_has_prefix(name, TC_SLICE_LIT("groups/")) ||
                            tc_slice_has_prefix(name, TC_SLICE_LIT(ARCHIVE_BUNDLE_PREFIX)) ||
                            tc_slice_has_prefix(name, TC_SLICE_LIT(RESTORE_PLAN_PREFIX));
    return has_footer ? archive_verify_footer(object) : compare_with_second_read(o, key, object);
}

tc_err copy__read(struct copy_pass *p, struct objstore *o, const char *key, const uint32_t *crc) {
    if (!copy__may_continue(p))
        return copy__fail(p->copy, TC_ECLOSED, "the run was interrupted");
    tc_buf_clear(&p->object);
    TC_TRY(objstore_get(o, key, &p->object));
    if (crc == NULL)
        return copy__verify(o, key, tc_buf_slice(&p->object));
    return tc_crc32c(0, p->object.data, p->object.len) != *crc ? TC_ECORRUPT : TC_OK;
}

tc_err copy__overwrite(struct objstore *o, const char *key, struct tc_slice bytes) {
    const tc_err err = objstore_put(o, key, bytes);
    if (err != TC_EEXISTS)
        return err;
    TC_TRY(objstore_remove(o, key));
    return objstore_put(o, key, bytes);
}

static tc_err note_present(void *user, const char *key, uint64_t size_bytes) {
    struct copy_pass *p = user;
    (void)size_bytes;
    (void)tc_map_put(&p->present, tc_slice_str(key), p);
    return TC_OK;
}

tc_err copy__list(struct copy_pass *p, const char *prefix) {
    tc_map_deinit(&p->present);
    p->present = (struct tc_map){0};
    return copy__check(p->copy, p->copy->target,
                       objstore_walk(p->copy->target, prefix, note_present, p));
}

tc_err copy__has(struct copy_pass *p, const char *key, const uint32_t *crc, bool *ret_has) {
    struct archive_copy *c = p->copy;
    if (c->prunes)
        (void)tc_map_put(&p->needed, tc_slice_str(key), p);
    *ret_has = tc_map_get(&p->present, tc_slice_str(key)) != NULL;
    const tc_err err = *ret_has && c->verifies ? copy__read(p, c->target, key, crc) : TC_OK;
    if (err != TC_ECORRUPT)
        return copy__check(c, c->target, err);
    *ret_has = false;
    return TC_OK;
}

static tc_err count_written(struct copy_pass *p, const char *key, tc_err err) {
    struct archive_copy *c = p->copy;
    TC_TRY(copy__check(c, c->target, err));
    c->objects++;
    c->bytes += p->object.len;
    c->repaired += tc_map_get(&p->present, tc_slice_str(key)) != NULL;
    return TC_OK;
}

tc_err copy__store(struct copy_pass *p, const char *key) {
    TC_TRY(copy__check_encryption(p->copy));
    return count_written(p, key, copy__overwrite(p->copy->target, key, tc_buf_slice(&p->object)));
}

static tc_err copy_unless_present(struct copy_pass *p, const char *key, const uint32_t *crc,
                                  bool stages) {
    bool has = false;
    TC_TRY(copy__has(p, key, crc, &has));
    if (has)
        return TC_OK;
    const tc_err err = copy__read(p, stages ? p->source : p->copy->source, key, crc);
    if (err != TC_OK)
        return copy__note_read(p, key, err);
    return stages ? count_written(p, key, copy__stage(p, key)) : copy__store(p, key);
}

tc_err copy__object(struct copy_pass *p, const char *key, const uint32_t *crc) {
    return copy_unless_present(p, key, crc, /* stages= */ false);
}

tc_err copy__staged_object(struct copy_pass *p, const char *key) {
    return copy_unless_present(p, key, /* crc= */ NULL, /* stages= */ true);
}
