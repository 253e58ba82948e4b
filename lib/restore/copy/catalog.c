/* Reads the catalog as of the restore point. A listing of the archive cannot tell the plan of a
 * deleted backup from one that was lost, or a retired group from one that a restore needs. */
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

/* The restore point is already archived, so waiting would not help. */
static bool skip_pause(void *user, uint32_t ms) {
    (void)ms;
    return copy__may_continue(user);
}

static uint64_t point_ms(void *user) {
    const struct copy_pass *p = user;
    return p->copy->point_ms;
}

static Tercet__Pb__BackupRecord *decode_backup(struct tc_slice item) {
    struct system_record r;
    if (system_decode(item, &r) != TC_OK)
        return NULL;
    return tercet__pb__backup_record__unpack(NULL, r.data.len, r.data.data);
}

static tc_err check_record(void *user, struct tc_slice key, struct tc_slice item) {
    struct copy_pass *p = user;
    struct tc_buf *defects = &p->copy->defects;
    const size_t defects_before = defects->len;
    if (index_key_kind(key) != INDEX_KIND_ITEM || !system_key_is_of(key, SYSTEM_KIND_BACKUP))
        return TC_OK;
    Tercet__Pb__BackupRecord *b = decode_backup(item);
    if (b == NULL)
        return copy__note_read(p, "the record of a backup", TC_ECORRUPT);
    const tc_err err = b->plan[0] ? copy__plan(p, b->plan) : TC_OK;
    if (defects->len > defects_before && b->table)
        tc_buf_printf(defects, "backup %s of table %s cannot be restored from the copy\n", b->name,
                      b->table->name);
    tercet__pb__backup_record__free_unpacked(b, NULL);
    return err;
}

static tc_err read_catalog(struct copy_pass *p, struct objstore *o,
                           tc_err (*visit)(void *pass, struct tc_slice key, struct tc_slice item),
                           struct tc_buf *ret_problem) {
    const struct archive_copy *c = p->copy;
    const struct scrub_env env = {.pause = skip_pause,
                                  .wall_ms = point_ms,
                                  .on_read = continue_after_read,
                                  .user = p,
                                  .fs = c->scratch_fs,
                                  .dir = c->scratch_dir,
                                  .store = o,
                                  .positions = &p->positions,
                                  .tails = archive_tails_new(o)};
    struct reference *catalog = scrub_rebuild_group_at(&env, SYSTEM_GID, c->point_ms, ret_problem);
    const tc_err err =
        catalog ? reference_rows(catalog, TC_SLICE_EMPTY, TC_SLICE_EMPTY, visit, p) : TC_EIO;
    reference_free(catalog);
    archive_tails_free(env.tails);
    return err;
}

tc_err copy__check_catalog(struct copy_pass *p) {
    struct archive_copy *c = p->copy;
    struct tc_buf problem = {0};
    const tc_err err = c->scratch_fs ? read_catalog(p, c->target, check_record, &problem) : TC_OK;
    if (problem.len > 0)
        tc_buf_printf(&c->why,
                      "cannot read the catalog in the copy: %.*s; if the copy is damaged, repair "
                      "it with --verify",
                      TC_SLICE_ARGS(tc_buf_slice(&problem)));
    tc_buf_deinit(&problem);
    return err;
}

/* ---- the groups and plans that a restore needs */

static void list_groups(struct copy_pass *p, const uint64_t *group_ids, size_t count) {
    for (size_t i = 0; i < count; i++)
        (void)tc_map_put(&p->listed, tc_map_u64_key(&group_ids[i]), p);
}

static tc_err list_plan(struct copy_pass *p, struct tc_slice item) {
    Tercet__Pb__BackupRecord *b = decode_backup(item);
    p->has_damaged_backup |= b == NULL;
    if (b && b->plan[0])
        (void)tc_map_put(&p->listed, tc_slice_str(b->plan), p);
    tercet__pb__backup_record__free_unpacked(b, NULL);
    return TC_OK;
}

static tc_err list_table(struct copy_pass *pass, struct tc_slice item) {
    struct system_record r;
    TC_TRY(system_decode(item, &r));
    Tercet__Pb__TableDescriptor *d =
        tercet__pb__table_descriptor__unpack(NULL, r.data.len, r.data.data);
    if (d == NULL)
        return TC_ECORRUPT;
    if (d->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING) {
        list_groups(pass, d->group_ids, d->n_group_ids);
        for (size_t i = 0; i < d->n_indexes; i++)
            list_groups(pass, d->indexes[i]->group_ids, d->indexes[i]->n_group_ids);
    }
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
    return TC_OK;
}

static tc_err list_record(void *pass, struct tc_slice key, struct tc_slice item) {
    if (index_key_kind(key) != INDEX_KIND_ITEM)
        return TC_OK;
    if (system_key_is_of(key, SYSTEM_KIND_BACKUP))
        return list_plan(pass, item);
    return system_key_is_of(key, SYSTEM_KIND_TABLE) ? list_table(pass, item) : TC_OK;
}

static bool is_unlisted(struct copy_pass *p, struct tc_slice name) {
    if (p->listed.count == 0 && p->copy->scratch_fs) {
        struct tc_buf problem = {0};
        list_groups(p, &(uint64_t){SYSTEM_GID}, 1);
        p->has_listed_all = read_catalog(p, p->source, list_record, &problem) == TC_OK;
        tc_buf_deinit(&problem);
    }
    return p->has_listed_all && tc_map_get(&p->listed, name) == NULL;
}

bool copy__is_retired(struct copy_pass *p, uint64_t group_id) {
    return is_unlisted(p, tc_map_u64_key(&group_id));
}

bool copy__is_unused_plan(struct copy_pass *p, const char *key) {
    return is_unlisted(p, tc_slice_str(key)) && !p->has_damaged_backup;
}
