/* Reads the input of a bulk operation, writes its items, and counts the results.
 *
 * A checkpoint is taken only when no put is in flight, so its position, counts and output files
 * describe exactly the same records. */
#include "base/array.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "jobs/bulk/condition.h"
#include "jobs/runner/bulk_private.h"
#include "proto/bytes.h"
#include "restore/writer/writer.h"
#include "schema/schema.h"
#include "transfer/rows.h"

enum {
    CHECKPOINT_MS = 1000,
    OBJECTS_PER_MS = 10, /* each object enlarges the record, so checkpoints become rarer */
    STANDARD_WINDOW = 64,
    GLOBAL_DELAY_MS = 20000, /* leaders recognize a repeated put for 30 s */
};

struct load {
    struct bulk_job *job;
    Tercet__Pb__BulkRecord *r;
    struct bulk_writer *writer;
    struct tc_arena arena; /* for the names in `keys` */
    struct transfer_attribute keys[2];
    struct transfer_rows_config config;
    uint64_t finished_bytes; /* size of the objects in r->objects */
    uint64_t checkpoint_ms;  /* monotonic time of the last checkpoint */
    struct tc_map written;   /* hashes of the keys since then */
    uint64_t saved_steps;    /* count_steps at that time */
    uint64_t regional_ms;    /* a wall time at which the table had no replica; 0: none is known */
    struct tc_buf key, condition, diag;
};

static bool is_cancelled(const struct load *l) {
    return l->r->state != TERCET__PB__BULK_STATE__BULK_IN_PROGRESS;
}

/* ---- delays */

static uint64_t count_steps(const Tercet__Pb__BulkRecord *r) {
    return r->processed_items + r->n_objects;
}

/* Clients may have failed over while the operation was queued, stalled or interrupted. Its puts
 * would replace their writes, which not even a condition sees before this region has caught up. */
static tc_err check_delay(struct load *l) {
    struct bulk_job *x = l->job;
    const uint64_t now_ms = jobs__now_ms(x->jobs);
    if (now_ms < max_u64(l->r->updated_ms, l->regional_ms) + GLOBAL_DELAY_MS)
        return TC_OK;
    TC_TRY(bulk__read_table(x));
    if (x->table->global == NULL) {
        l->regional_ms = now_ms;
        return TC_OK;
    }
    x->code = "InterruptedOnGlobalTable";
    tc_buf_printf(&x->why,
                  "The operation was delayed, and could overwrite newer items from other "
                  "regions of global table %s; write the remaining items with BatchWriteItem",
                  l->r->request->table);
    return TC_EINVAL;
}

/* ---- results */

static tc_err report_error(struct load *l, size_t object, uint64_t index, struct tc_slice message) {
    const struct bulk_entry entry = {
        .object = transfer_found_name(&l->job->found, object), .index = index, .message = message};
    l->r->processed_items++;
    l->r->failed_items++;
    return bulk__output_result(l->job,
                               bulk_output_add(&l->job->output, BULK_REPORT_ERRORS, &entry));
}

static tc_err report_condition(struct load *l, const struct bulk_put *put, struct tc_slice old) {
    const struct bulk_entry entry = {.object = transfer_found_name(&l->job->found, put->object),
                                     .index = put->index,
                                     .message = TC_SLICE_LIT("The conditional request failed"),
                                     .new_item = proto_slice(put->request->item),
                                     .old_item = old};
    if (old.len > 0)
        TC_TRY(item_check(old));
    l->r->processed_items++;
    return bulk__output_result(l->job,
                               bulk_output_add(&l->job->output, BULK_REPORT_CONDITIONS, &entry));
}

static Tercet__Pb__BulkIndexUsage *usage_of(Tercet__Pb__BulkRecord *r,
                                            const Tercet__Pb__IndexDescriptor *index) {
    Tercet__Pb__BulkIndexUsage usage = TERCET__PB__BULK_INDEX_USAGE__INIT;
    for (size_t i = 0; i < r->n_indexes; i++)
        if (strcmp(r->indexes[i]->name, index->name) == 0)
            return r->indexes[i];
    usage.name = index->name;
    usage.global = index->global;
    TC_RESIZE(r->indexes, r->n_indexes + 1);
    r->indexes[r->n_indexes] = (Tercet__Pb__BulkIndexUsage *)proto_dup(&usage.base);
    return r->indexes[r->n_indexes++];
}

static const Tercet__Pb__IndexDescriptor *find_index(const Tercet__Pb__TableDescriptor *d,
                                                     uint32_t id) {
    for (size_t i = 0; i < d->n_indexes; i++)
        if (d->indexes[i]->id == id)
            return d->indexes[i];
    return NULL;
}

static tc_err count_index_units(struct bulk_job *x, const Tercet__Pb__IndexUnits *used) {
    if (find_index(x->table, used->id) == NULL)
        TC_TRY(bulk__read_table(x)); /* the index is new */
    const Tercet__Pb__IndexDescriptor *index = find_index(x->table, used->id);
    if (index && index->vector)
        usage_of(x->r, index)->vector_bytes += used->units;
    else if (index)
        usage_of(x->r, index)->units += used->units;
    return TC_OK;
}

/* ---- the writer's callbacks */

static tc_err on_put_done(void *user, const struct bulk_put *put, tc_err result,
                          const Tercet__Pb__ItemReply *reply) {
    struct load *l = user;
    if (result == TC_ECONDITION)
        return report_condition(l, put, proto_slice(reply->old_item));
    if (result != TC_OK)
        return report_error(l, put->object, put->index,
                            tc_slice_str(reply->message[0] ? reply->message : tc_err_text(result)));
    l->r->processed_items++;
    l->r->table_units += bulk_table_units(put, reply);
    for (size_t i = 0; i < reply->n_index_units; i++)
        TC_TRY(count_index_units(l->job, reply->index_units[i]));
    return TC_OK;
}

static uint64_t index_units(void *user, const Tercet__Pb__ItemReply *reply) {
    const struct load *l = user;
    uint64_t units = 0;
    for (size_t i = 0; i < reply->n_index_units; i++) {
        const Tercet__Pb__IndexDescriptor *x = find_index(l->job->table, reply->index_units[i]->id);
        if (x && x->vector == NULL)
            units += reply->index_units[i]->units;
    }
    return units;
}

static bool may_send(void *user) {
    struct load *l = user;
    return jobs__may_continue(l->job->jobs) && check_delay(l) == TC_OK;
}

static tc_err query_nodes(void *user, struct scrub_nodes *ret_nodes) {
    const struct load *l = user;
    struct jobs *j = l->job->jobs;
    /* Routes also fail when the cluster is restored or the table is deleted. */
    TC_TRY(bulk__confirm(l->job));
    TC_TRY(bulk__read_table(l->job));
    jobs__find_stores(j);
    scrub_nodes_query(&j->env, j->catalog.addrs, j->catalog.addr_count, ret_nodes);
    return TC_OK;
}

/* ---- checkpoints */

static tc_err take_checkpoint(struct load *l) {
    struct bulk_job *x = l->job;
    TC_TRY(bulk_writer_drain(l->writer));
    if (!jobs__may_continue(x->jobs))
        return TC_ECLOSED;
    TC_TRY(bulk__output_result(x, bulk_output_flush(&x->output)));
    if (l->r->n_objects < x->found.count && !is_cancelled(l))
        TC_TRY(check_delay(l));
    TC_TRY(count_steps(l->r) > l->saved_steps ? bulk__save(x) : bulk__save_keeping_time(x));
    l->saved_steps = count_steps(l->r);
    tc_map_deinit(&l->written);
    l->checkpoint_ms = jobs__mono_ms();
    return bulk__read_table(x);
}

static tc_err checkpoint_if_due(struct load *l) {
    uint64_t interval_ms = CHECKPOINT_MS + l->r->n_objects / OBJECTS_PER_MS;
    return jobs__mono_ms() < l->checkpoint_ms + interval_ms ? TC_OK : take_checkpoint(l);
}

/* ---- records */

/* The ID depends on the record's position, so leaders recognize a put that the next attempt
 * repeats. They forget older IDs first, however. A later put of the same key therefore gets a new
 * ID in each attempt, so that it is never skipped while the earlier put is applied again. */
static struct tc_hash128 choose_request_id(struct load *l, uint64_t index) {
    const uint64_t key_hash = tc_hash64(tc_buf_slice(&l->key), 0);
    const bool is_repeated = tc_map_put(&l->written, tc_map_u64_key(&key_hash), l) != NULL;
    const uint64_t parts[] = {l->r->n_objects, index, is_repeated ? l->r->worker : 0};
    return tc_hash128(tc_slice(parts, sizeof parts), tc_hash64(tc_slice_str(l->r->id), 0));
}

/* A leader takes its share of the provisioned throughput from each request, so this must be the
 * value that routers send. */
static uint32_t provisioned_share(const Tercet__Pb__TableDescriptor *d) {
    if (d->billing != TERCET__PB__BILLING_MODE__BILLING_PROVISIONED || d->n_group_ids == 0)
        return 0;
    return (uint32_t)min_u64((d->wcu + d->n_group_ids - 1) / d->n_group_ids, UINT32_MAX);
}

static tc_err put_record(struct load *l, uint64_t index, const struct transfer_record *record) {
    const Tercet__Pb__TableDescriptor *d = l->job->table;
    Tercet__Pb__ItemRequest request = TERCET__PB__ITEM_REQUEST__INIT;
    tc_buf_clear(&l->key);
    tc_buf_clear(&l->condition);
    tc_buf_clear(&l->diag);
    if (bulk_condition_compile(record, &l->condition, &l->diag) != TC_OK)
        return report_error(l, l->r->n_objects, index, tc_buf_slice(&l->diag));
    TC_TRY(schema_key_of_item(d, record->item, &l->key));
    const struct tc_hash128 id = choose_request_id(l, index);
    request.request_id = proto_bytes(tc_slice(&id, sizeof id));
    request.op = TERCET__PB__ITEM_OP__ITEM_PUT;
    request.key = proto_bytes(tc_buf_slice(&l->key));
    request.item = proto_bytes(record->item);
    request.condition = proto_bytes(tc_buf_slice(&l->condition));
    request.want =
        l->r->request->reports_conditions ? TERCET__PB__ITEM_WANT__WANT_OLD_ON_FAILURE : 0;
    request.promised = provisioned_share(d);
    request.insight = (uint32_t)d->insights;
    return bulk_writer_add(l->writer, &(struct bulk_put){l->r->n_objects, index, &request});
}

/* ---- objects */

static void finish_object(struct load *l, Tercet__Pb__BulkObjectStatus status) {
    Tercet__Pb__BulkRecord *r = l->r;
    l->finished_bytes += l->job->found.files[r->n_objects].bytes;
    r->processed_bytes = l->finished_bytes;
    r->objects[r->n_objects++] = r->object_items * BULK_OBJECT_STATUSES + (uint64_t)status;
    r->object_items = 0;
}

/* The unreadable rest of an object counts as one failed item, unless the bucket is the cause or the
 * object has changed. */
static tc_err abandon_object(struct load *l, tc_err err, const char *why) {
    struct bulk_job *x = l->job;
    if (x->input->transient || !jobs__is_about_object(err)) {
        const char *code =
            x->input->transient ? NULL : jobs__bucket_code(err, why, "InternalError");
        TC_TRY(take_checkpoint(l));
        tc_buf_printf(&x->why, "The object %s cannot be read: %s",
                      transfer_found_name(&x->found, l->r->n_objects), why);
        x->code = code;
        return err;
    }
    tc_buf_clear(&l->diag);
    tc_buf_printf(&l->diag, "The rest of the object was not processed: %s", why);
    TC_TRY(report_error(l, l->r->n_objects, l->r->object_items, tc_buf_slice(&l->diag)));
    finish_object(l, l->r->object_items > 0
                         ? TERCET__PB__BULK_OBJECT_STATUS__BULK_PARTIALLY_PROCESSED
                     : err == TC_ENOTFOUND ? TERCET__PB__BULK_OBJECT_STATUS__BULK_NOT_AVAILABLE
                                           : TERCET__PB__BULK_OBJECT_STATUS__BULK_NOT_PROCESSED);
    return TC_OK;
}

/* Compressed objects cannot be entered in the middle, so records before the checkpoint are read
 * again and skipped. */
static tc_err load_rows(struct load *l, struct transfer_source *file, struct transfer_rows *rows) {
    const uint64_t expected = l->job->found.files[l->r->n_objects].items;
    for (uint64_t index = 0; !is_cancelled(l); index++) {
        struct transfer_row row;
        tc_err err = transfer_rows_next(rows, &row);
        if (err == TC_EEND && expected != TRANSFER_ITEMS_UNKNOWN && index != expected)
            return abandon_object(l, TC_ECORRUPT,
                                  "the export's manifest records another number of items");
        if (err == TC_EEND) {
            finish_object(l, TERCET__PB__BULK_OBJECT_STATUS__BULK_FULLY_PROCESSED);
            break;
        }
        if (err != TC_OK && (row.malformed || !transfer_rows_can_continue(err)))
            return abandon_object(l, err, transfer_rows_why(rows));
        if (index >= l->r->object_items) {
            TC_TRY(err == TC_OK ? put_record(l, index, &row.record)
                                : report_error(l, l->r->n_objects, index,
                                               tc_slice_str(transfer_rows_why(rows))));
            l->r->object_items++;
            l->r->processed_bytes = l->finished_bytes + transfer_file_offset(file);
        }
        TC_TRY(checkpoint_if_due(l));
    }
    return TC_OK;
}

static tc_err load_objects(struct load *l) {
    const struct transfer_found *found = &l->job->found;
    while (l->r->n_objects < found->count && !is_cancelled(l)) {
        struct transfer_source *file =
            transfer_file_new(l->job->input, transfer_found_name(found, l->r->n_objects), 0);
        transfer_file_expect_md5(file, found->files[l->r->n_objects].md5);
        transfer_file_expect_version(file, found->files[l->r->n_objects].version);
        struct transfer_rows *rows = transfer_rows_new(file, &l->config);
        tc_err err = load_rows(l, file, rows);
        transfer_rows_free(rows);
        transfer_file_free(file);
        TC_TRY(err);
        TC_TRY(checkpoint_if_due(l));
    }
    return take_checkpoint(l);
}

/* The reader checks the table's keys. Leaders check those of the indexes, which can change. */
static void configure_reader(struct load *l) {
    const Tercet__Pb__TableDescriptor *d = l->job->table;
    const Tercet__Pb__BulkRequest *q = l->r->request;
    const size_t count = min_u64(d->n_keys, 2);
    for (size_t i = 0; i < count; i++) {
        const char type = d->keys[i]->type[0];
        l->keys[i] = (struct transfer_attribute){
            .name = tc_arena_dup(&l->arena, proto_slice(d->keys[i]->name)),
            .type = type == 'N'   ? ITEM_N
                    : type == 'B' ? ITEM_B
                                  : ITEM_S,
            .key = i == 0 ? TRANSFER_KEY_HASH : TRANSFER_KEY_RANGE};
    }
    l->config = (struct transfer_rows_config){
        .format = q->format == TERCET__PB__DATA_FORMAT__DATA_ION ? TRANSFER_FORMAT_ION
                                                                 : TRANSFER_FORMAT_JSON,
        .codec = q->compression == TERCET__PB__DATA_COMPRESSION__DATA_GZIP   ? TRANSFER_GZIP
                 : q->compression == TERCET__PB__DATA_COMPRESSION__DATA_ZSTD ? TRANSFER_ZSTD
                                                                             : TRANSFER_PLAIN,
        .csv = {.attributes = l->keys, .attribute_count = count},
        .conditions = true};
}

tc_err bulk__load(struct bulk_job *x) {
    struct load l = {.job = x, .r = x->r, .checkpoint_ms = jobs__mono_ms()};
    if (x->r->n_objects > x->found.count)
        return TC_ECORRUPT;
    l.saved_steps = count_steps(x->r);
    TC_RESIZE(x->r->objects, x->found.count + 1);
    for (size_t i = 0; i < x->r->n_objects; i++)
        l.finished_bytes += x->found.files[i].bytes;
    configure_reader(&l);
    l.writer = bulk_writer_new(&(struct bulk_writer_config){
        .rpc = x->jobs->config.rpc,
        .table_id = x->table->table_id,
        .window = x->r->request->accelerated ? BULK_WINDOW_MAX : STANDARD_WINDOW,
        .units_per_s = x->r->request->max_write_units,
        .may_send = may_send,
        .query_nodes = query_nodes,
        .done = on_put_done,
        .index_units = index_units,
        .user = &l});
    tc_err err = load_objects(&l);
    bulk_writer_free(l.writer);
    tc_arena_deinit(&l.arena);
    tc_map_deinit(&l.written);
    tc_buf_deinit(&l.key);
    tc_buf_deinit(&l.condition);
    tc_buf_deinit(&l.diag);
    return err;
}
