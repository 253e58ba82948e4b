/* Compares the copy with its own catalog. A listing of the archive cannot tell the plan of a
 * deleted backup from one that was lost. */
#include "core/index/index_aux.h"
#include "engine/reference/reference.h"
#include "engine/system/system.h"
#include "proto/recovery.pb-c.h"
#include "restore/copy/copy_private.h"
#include "scrub/run/run.h"

static bool continue_after_read(void *user, uint64_t bytes) {
    (void)bytes;
    return copy__may_continue(user);
}

/* The copy does not change meanwhile, so waiting would not help. */
static bool skip_pause(void *user, uint32_t ms) {
    (void)ms;
    return copy__may_continue(user);
}

static uint64_t point_ms(void *user) {
    const struct copy_pass *p = user;
    return p->copy->point_ms;
}

static tc_err check_record(void *user, struct tc_slice key, struct tc_slice item) {
    struct copy_pass *p = user;
    struct tc_buf *defects = &p->copy->defects;
    const size_t defects_before = defects->len;
    struct system_record r;
    if (index_key_kind(key) != INDEX_KIND_ITEM || !system_key_is_of(key, SYSTEM_KIND_BACKUP))
        return TC_OK;
    TC_TRY(system_decode(item, &r));
    Tercet__Pb__BackupRecord *b = tercet__pb__backup_record__unpack(NULL, r.data.len, r.data.data);
    if (b == NULL)
        return copy__note_read(p, "the record of a backup", TC_ECORRUPT);
    const tc_err err = b->plan[0] ? copy__plan(p, b->plan) : TC_OK;
    if (defects->len > defects_before && b->table)
        tc_buf_printf(defects, "backup %s of table %s cannot be restored from the copy\n", b->name,
                      b->table->name);
    tercet__pb__backup_record__free_unpacked(b, NULL);
    return err;
}

tc_err copy__check_catalog(struct copy_pass *p) {
    struct archive_copy *c = p->copy;
    if (c->scratch_fs == NULL)
        return TC_OK;
    const struct scrub_env env = {.pause = skip_pause,
                                  .wall_ms = point_ms,
                                  .on_read = continue_after_read,
                                  .user = p,
                                  .fs = c->scratch_fs,
                                  .dir = c->scratch_dir,
                                  .store = c->target,
                                  .positions = &p->positions,
                                  .tails = archive_tails_new(c->target)};
    struct tc_buf problem = {0};
    struct reference *catalog = scrub_rebuild_group_at(&env, SYSTEM_GID, c->point_ms, &problem);
    tc_err err = TC_EIO;
    if (catalog)
        err = reference_rows(catalog, TC_SLICE_EMPTY, TC_SLICE_EMPTY, check_record, p);
    else
        tc_buf_printf(&c->why,
                      "cannot read the catalog in the copy: %.*s; if the copy is damaged, repair "
                      "it with --verify",
                      TC_SLICE_ARGS(tc_buf_slice(&problem)));
    reference_free(catalog);
    tc_buf_deinit(&problem);
    archive_tails_free(env.tails);
    return err;
}
