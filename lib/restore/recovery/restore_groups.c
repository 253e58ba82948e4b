#include "restore/recovery/restore_groups.h"

#include "core/index/index_aux.h"
#include "core/item/item.h"
#include "engine/archive/tails.h"
#include "engine/reference/reference.h"
#include "engine/store/store_import.h"
#include "engine/system/system.h"
#include "env/posix/millis.h"
#include "iam/registry/registry.h"
#include "proto/bytes.h"
#include "restore/recovery/restore_point.h"
#include "schema/schema.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    /* A table may have no archive yet if it was created at most so long before: */
    BEFORE_END_MS = 30000,     /* the archive's end, and */
    BEFORE_COMPLETE_MS = 5000, /* the time up to which the archive is known to be complete */
};

/* ---- one group */

struct rows {
    struct reference *from;
    struct tc_buf key;
    bool counts;
    struct restore_result *on_result;
};

static tc_err next_row(void *user, struct tc_slice *ret_key, struct tc_slice *ret_value) {
    struct rows *r = user;
    TC_TRY(reference_next(r->from, &r->key, ret_value));
    *ret_key = tc_buf_slice(&r->key);
    if (r->counts && index_key_kind(*ret_key) == INDEX_KIND_ITEM) {
        r->on_result->items++;
        r->on_result->bytes += item_size_bytes(*ret_value);
    }
    return TC_OK;
}

/* Only count the rows of a group that an earlier run has restored. */
static tc_err count_rows(struct rows *r) {
    struct tc_slice key, value;
    tc_err err = TC_OK;
    while (err == TC_OK)
        err = next_row(r, &key, &value);
    return err == TC_EEND ? TC_OK : err;
}

static bool sleep_and_continue(void *user, uint32_t ms) {
    (void)user;
    posix_sleep_ms(ms);
    return true;
}

static uint64_t wall_ms(void *user) {
    (void)user;
    return posix_wall_ms();
}

static void note_local_error(void *user, tc_err err) {
    struct restore_groups *r = user;
    if (err != TC_OK)
        r->local_err = err;
}

static void note_object(void *user, const char *key, uint64_t size_bytes) {
    (void)key;
    (void)size_bytes;
    *(bool *)user = true;
}

/* Objects without a manifest remain of a group whose history was deleted or lost. */
static bool has_no_objects(const struct restore_groups *r, uint64_t group_id) {
    char prefix[32];
    bool found = false, more = false;
    (void)snprintf(prefix, sizeof prefix, "groups/%016" PRIx64 "/", group_id);
    return objstore_list(r->archive, prefix, NULL, note_object, &found, &more) == TC_OK && !found &&
           archive_tails_refresh(r->tails) == TC_OK && !archive_tails_find(r->tails, group_id);
}

/* Return an empty group, or NULL if the archive has any trace of this one. */
static struct reference *new_group(struct restore_groups *r, uint64_t group_id) {
    char path[TC_FS_PATH_MAX];
    struct reference_opts opts = {.group_id = group_id};
    struct reference *from = NULL;
    const struct archive_position *archived = archive_positions_find(&r->positions, group_id);
    if (!r->is_young || (archived && archived->index > 0) || !has_no_objects(r, group_id))
        return NULL;
    (void)snprintf(path, sizeof path, "%s/reference-%" PRIu64, r->dir, group_id);
    const tc_err err = reference_new(r->fs, path, &opts, &from);
    note_local_error(r, err);
    return err == TC_OK ? from : NULL;
}

struct scrub_env restore_groups_env(struct restore_groups *r, uint64_t at_ms) {
    return (struct scrub_env){.pause = sleep_and_continue,
                              .wall_ms = wall_ms,
                              .on_scratch_error = note_local_error,
                              .user = r,
                              .fs = r->fs,
                              .dir = r->dir,
                              .store = r->archive,
                              .tails = r->tails,
                              .positions = at_ms <= r->complete_ms ? &r->positions : NULL};
}

struct reference *restore_groups_rebuild(struct restore_groups *r, uint64_t group_id,
                                         uint64_t at_ms, struct tc_buf *ret_why) {
    const struct scrub_env env = restore_groups_env(r, at_ms);
    return scrub_rebuild_group_at(&env, group_id, at_ms, ret_why);
}

static struct reference *rebuild_group(struct restore_groups *r, struct restore_result *t,
                                       struct tc_buf *why) {
    struct reference *from = new_group(r, t->group_id);
    t->is_new = from != NULL;
    if (from == NULL)
        from = restore_groups_rebuild(r, t->group_id, r->at_ms, why);
    if (from && reference_times(from).write_ms > r->at_ms)
        tc_buf_append_str(why, "its archive does not reach back to the restore point");
    return from;
}

/* A snapshot does not store the time of its scrub mark, and the new node's clock may be behind. New
 * entries must still be later than the restore point and than what the old cluster archived. */
static uint64_t time_floor_ns(const struct restore_groups *r, const struct reference *from) {
    uint64_t last_ms = r->at_ms != UINT64_MAX && r->at_ms > r->end_ms ? r->at_ms : r->end_ms;
    uint64_t last_ns = (last_ms + 1) * 1000000 - 1, newest_ns = reference_times(from).newest_ns;
    return newest_ns > last_ns ? newest_ns : last_ns;
}

static tc_err import_group(struct restore_groups *r, const Tercet__Pb__Partition *p,
                           struct reference *from, struct restore_result *t) {
    struct rows rows = {.from = from, .on_result = t, .counts = r->counts};
    tc_err err = r->before_import ? r->before_import(r->user, p, t->table, from) : TC_OK;
    struct store_import in = {.partition = p,
                              .table = t->table,
                              .at = reference_mark(from),
                              .hlc_ns = time_floor_ns(r, from),
                              .applied_ns = reference_times(from).newest_ns,
                              .next = next_row,
                              .user = &rows};
    if (err == TC_OK)
        err = store_import(r->store, &in);
    if (err == TC_EEXISTS && r->before_import)
        err = count_rows(&rows);
    if (err != TC_EINVAL && err != TC_ELIMIT) /* these are about the partition's record */
        note_local_error(r, err);
    tc_buf_deinit(&rows.key);
    return err;
}

/* Return the group's reference replica, which the caller frees, or NULL after reporting a
 * failure. */
static struct reference *restore_group(struct restore_groups *r, const Tercet__Pb__Partition *p,
                                       const char *table) {
    struct tc_buf why = {0};
    struct restore_result t = {.group_id = p->group_id, .table = table};
    struct reference *from = rebuild_group(r, &t, &why);
    if (from && why.len == 0 && reference_is_sealed(from)) {
        t.sealed_ms = reference_times(from).seal_ms;
        tc_buf_append_str(
            &why, "it was being split or merged, and the new groups are not in the catalog");
    }
    if (why.len == 0 && r->is_wanted && !r->is_wanted(r->user, p->group_id))
        return from; /* the system tables are only being read */
    tc_err err = why.len == 0 ? import_group(r, p, from, &t) : TC_OK;
    if (err != TC_OK)
        tc_buf_append_str(&why, tc_err_text(err));
    tc_buf_append_u8(&why, 0);
    t.why = why.len > 1 ? (const char *)why.data : NULL;
    r->on_result(r->user, &t);
    if (t.why) {
        reference_free(from);
        from = NULL;
    }
    tc_buf_deinit(&why);
    return from;
}

static bool report_lost(struct restore_groups *r, uint64_t group_id, const char *table,
                        const char *why) {
    const struct restore_result t = {.group_id = group_id, .table = table, .why = why};
    r->on_result(r->user, &t);
    return false;
}

/* ---- the system tables */

static void note_damaged(struct restore_groups *r, struct tc_slice name) {
    tc_buf_printf(&r->damaged, "%s%.*s", r->damaged.len > 0 ? ", " : "", TC_SLICE_ARGS(name));
}

static void collect_record(struct restore_groups *r, const struct system_record *record) {
    struct tc_slice d = record->data;
    Tercet__Pb__Partition *p = NULL;
    if (tc_slice_eq(record->kind, tc_slice_str(SYSTEM_KIND_PARTITION)))
        p = tercet__pb__partition__unpack(NULL, d.len, d.data);
    if (p) /* a group has one record, unless the catalog is damaged */
        tercet__pb__partition__free_unpacked(
            tc_map_put(&r->partitions, tc_map_u64_key(&p->group_id), p), NULL);
    if (tc_slice_eq(record->kind, tc_slice_str(SYSTEM_KIND_IDENTITY)) &&
        tc_slice_eq(record->name, tc_slice_str(REGISTRY_HEAD_NAME)))
        tc_buf_append_slice(&r->identity_head, d);
    if (tc_slice_eq(record->kind, tc_slice_str(SYSTEM_KIND_LEVEL)))
        r->format_level = record->version;
    if (tc_slice_eq(record->kind, tc_slice_str(SYSTEM_KIND_CLUSTER)))
        TC_IGNORE(cluster_origin_decode(d, &r->origin)); /* autoadmin reports a damaged one */
    if (!tc_slice_eq(record->kind, tc_slice_str(SYSTEM_KIND_TABLE)))
        return;
    void *message = tercet__pb__table_descriptor__unpack(NULL, d.len, d.data);
    if (message)
        tc_buf_append(&r->tables, &message, sizeof message);
    else
        note_damaged(r, record->name);
}

/* The system group is written every few seconds, so its log ends about where the archive does. */
static bool find_archive_end(struct restore_groups *r) {
    struct archive_manifest m = {0};
    tc_err err = archive_log_load(r->archive, r->tails, SYSTEM_GID, &m);
    r->end_ms = err == TC_OK ? restore_point_newest_write(&m) : 0;
    archive_manifest_deinit(&m);
    return err == TC_OK || report_lost(r, SYSTEM_GID, "system",
                                       err == TC_ENOTFOUND ? "it has no archive"
                                                           : objstore_error_text(r->archive, err));
}

static struct reference *restore_system_group(struct restore_groups *r) {
    Tercet__Pb__Partition system = TERCET__PB__PARTITION__INIT;
    system.group_id = SYSTEM_GID;
    system.table_id = SYSTEM_TABLE_ID;
    return restore_group(r, &system, "system");
}

bool restore_groups_restore_system(struct restore_groups *r) {
    struct reference *from = restore_system_group(r);
    bool restored = from != NULL;
    reference_free(from);
    return restored;
}

static tc_err note_listed(void *user, const char *table, uint64_t group_id) {
    (void)table;
    (void)tc_map_put(user, tc_map_u64_key(&group_id), user);
    return TC_OK;
}

bool restore_groups_system(struct restore_groups *r) {
    struct reference *from = find_archive_end(r) ? restore_system_group(r) : NULL;
    if (from == NULL)
        return false;
    struct tc_buf key = {0};
    struct tc_slice item;
    struct system_record record;
    tc_err err = TC_OK;
    r->origin = CLUSTER_ORIGIN_DEFAULT;
    while ((err = reference_next(from, &key, &item)) == TC_OK)
        if (system_decode(item, &record) == TC_OK)
            collect_record(r, &record);
        else if (index_key_kind(tc_buf_slice(&key)) == INDEX_KIND_ITEM &&
                 system_key_is_of(tc_buf_slice(&key), SYSTEM_KIND_TABLE))
            note_damaged(r, TC_SLICE_LIT("(name unknown)"));
    tc_buf_deinit(&key);
    reference_free(from);
    if (err == TC_EEND)
        err = restore_groups_each(r, note_listed, &r->listed);
    return err == TC_OK || report_lost(r, SYSTEM_GID, "system", tc_err_text(err));
}

size_t restore_groups_table_count(const struct restore_groups *r) {
    return r->tables.len / sizeof(Tercet__Pb__TableDescriptor *);
}

const Tercet__Pb__TableDescriptor *restore_groups_table(const struct restore_groups *r, size_t i) {
    return ((Tercet__Pb__TableDescriptor **)(void *)r->tables.data)[i];
}

static tc_err visit_table(const Tercet__Pb__TableDescriptor *d, restore_groups_visit *visit,
                          void *user) {
    for (size_t i = 0; i < d->n_group_ids; i++)
        TC_TRY(visit(user, d->name, d->group_ids[i]));
    for (size_t k = 0; k < d->n_indexes; k++)
        for (size_t i = 0; i < d->indexes[k]->n_group_ids; i++)
            TC_TRY(visit(user, d->name, d->indexes[k]->group_ids[i]));
    return TC_OK;
}

tc_err restore_groups_each(const struct restore_groups *r, restore_groups_visit *visit,
                           void *user) {
    TC_TRY(visit(user, "system", SYSTEM_GID));
    for (size_t i = 0; i < restore_groups_table_count(r); i++)
        if (restore_groups_table(r, i)->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING)
            TC_TRY(visit_table(restore_groups_table(r, i), visit, user));
    return TC_OK;
}

bool restore_groups_lists(const struct restore_groups *r, uint64_t group_id) {
    return tc_map_get(&r->listed, tc_map_u64_key(&group_id)) != NULL;
}

/* ---- a table */

/* Return true if these partitions may be too young to have an archive. Their age counts up to the
 * archive's end, not up to the restore point: a deleted table's archive is removed later on. The
 * first partitions have the ids after table_id; any others began with the items of a parent. */
static bool is_young(const struct restore_groups *r, const Tercet__Pb__TableDescriptor *d,
                     const Tercet__Pb__IndexDescriptor *index) {
    const uint64_t *group_ids = index ? index->group_ids : d->group_ids;
    for (size_t i = 0; i < (index ? index->n_group_ids : d->n_group_ids); i++)
        if (group_ids[i] != (index ? index->table_id : d->table_id) + 1 + i)
            return false;
    bool has_no_items = d->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING && d->source == NULL;
    uint64_t created_ms = index ? index->created_ms : d->created_ms;
    bool is_recent =
        created_ms + BEFORE_END_MS > r->end_ms && created_ms + BEFORE_COMPLETE_MS > r->complete_ms;
    return r->may_be_new && (has_no_items || is_recent);
}

/* schema is the table's index and expiry settings, which each group stores with its items. */
static bool restore_partitions(struct restore_groups *r, const char *table,
                               const uint64_t *group_ids, size_t count,
                               const struct tc_buf *schema) {
    bool complete = true;
    for (size_t i = 0; i < count; i++) {
        const Tercet__Pb__Partition *p = tc_map_get(&r->partitions, tc_map_u64_key(&group_ids[i]));
        if (r->is_wanted && !r->is_wanted(r->user, group_ids[i]))
            continue;
        if (p == NULL) {
            complete = report_lost(r, group_ids[i], table, "its key range is not in the catalog");
            continue;
        }
        Tercet__Pb__Partition with = *p;
        if (schema->len > 0)
            with.schema = proto_bytes(tc_buf_slice(schema));
        struct reference *from = restore_group(r, &with, table);
        complete = complete && from;
        reference_free(from);
    }
    return complete;
}

bool restore_groups_restore_table(struct restore_groups *r, const Tercet__Pb__TableDescriptor *d) {
    struct tc_buf schema = {0};
    if (d->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING)
        return true;
    tc_err err = schema_append_table(d, &schema);
    r->counts = true;
    r->is_young = is_young(r, d, NULL);
    bool complete =
        err == TC_OK && restore_partitions(r, d->name, d->group_ids, d->n_group_ids, &schema);
    r->counts = false;
    for (size_t i = 0; i < d->n_indexes && err == TC_OK; i++) {
        const Tercet__Pb__IndexDescriptor *x = d->indexes[i];
        if (x->n_group_ids == 0)
            continue;
        tc_buf_clear(&schema);
        err = schema_append_index(d, x, &schema);
        r->is_young = is_young(r, d, x);
        complete &=
            err == TC_OK && restore_partitions(r, d->name, x->group_ids, x->n_group_ids, &schema);
    }
    r->is_young = false;
    tc_buf_deinit(&schema);
    return err == TC_OK ? complete : report_lost(r, 0, d->name, "its record is damaged");
}

void restore_groups_deinit(struct restore_groups *r) {
    struct tc_slice key;
    void *partition;
    for (size_t at = 0; tc_map_next(&r->partitions, &at, &key, &partition);)
        tercet__pb__partition__free_unpacked(partition, NULL);
    Tercet__Pb__TableDescriptor **tables = (Tercet__Pb__TableDescriptor **)(void *)r->tables.data;
    for (size_t i = 0; i < restore_groups_table_count(r); i++)
        tercet__pb__table_descriptor__free_unpacked(tables[i], NULL);
    tc_map_deinit(&r->partitions);
    tc_map_deinit(&r->listed);
    archive_positions_deinit(&r->positions);
    tc_buf_deinit(&r->tables);
    tc_buf_deinit(&r->damaged);
    tc_buf_deinit(&r->identity_head);
}
