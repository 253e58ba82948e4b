/* StartBulkPutItems: check the format level, read the table, check the existing operations, and
 * create the next record. */
#include "core/cluster/format_levels.h"
#include "router/api/bulk/api_write_bulk.h"
#include "router/exec/access/exec_access.h"
#include "router/exec/exec_private.h"
#include "router/exec/records/exec_level.h"
#include "router/exec/tables/exec_table.h"

enum {
    PAGE_RECORDS = 100,
};

/* The op's state. It and all strings are in the request's arena. */
struct starting {
    Tercet__Pb__BulkRecord record;
    Tercet__Pb__BulkRequest request;
    Tercet__Pb__BulkLocation input, output;
    struct bulk_admission admission;
    struct exec_walk walk;
    /* Why the table cannot be loaded, with the message in op->diag. It is reported only after the
     * client token has been looked up, because a repeated request must still succeed. */
    enum api_error table_error;
};

static char *copy_text(struct exec_op *op, struct tc_slice text) {
    char *copy = tc_arena_calloc(op->req->arena, text.len + 1, 1);
    TC_ASSERT(copy != NULL);
    if (text.len > 0)
        memcpy(copy, text.data, text.len);
    return copy;
}

static void set_location(struct exec_op *op, const struct api_bulk_location *at,
                         Tercet__Pb__BulkLocation *ret) {
    tercet__pb__bulk_location__init(ret);
    ret->bucket = copy_text(op, at->bucket);
    ret->owner = copy_text(op, at->owner);
    ret->prefix = copy_text(op, at->prefix);
}

static bool has_type(const struct api_bulk_output *o, const char *type) {
    for (size_t i = 0; i < o->types.count; i++)
        if (tc_slice_eq(o->types.items[i], tc_slice_str(type)))
            return true;
    return false;
}

static void set_request(struct exec_op *op, struct starting *s) {
    static const char *const algorithms[] = {"", "AES256", "KMS"};
    const struct api_start_bulk *in = op->req->input;
    Tercet__Pb__BulkRequest *q = &s->request;
    tercet__pb__bulk_request__init(q);
    q->table = copy_text(op, in->table_name);
    q->client_token = copy_text(op, in->token);
    q->input = &s->input;
    q->output = &s->output;
    set_location(op, &in->input->at, q->input);
    set_location(op, &in->output->at, q->output);
    if (in->input->format == API_FORMAT_ION)
        q->format = TERCET__PB__DATA_FORMAT__DATA_ION;
    if (in->input->compression == API_COMPRESSION_GZIP)
        q->compression = TERCET__PB__DATA_COMPRESSION__DATA_GZIP;
    if (in->input->compression == API_COMPRESSION_ZSTD)
        q->compression = TERCET__PB__DATA_COMPRESSION__DATA_ZSTD;
    q->sse_algorithm = copy_text(op, tc_slice_str(algorithms[in->output->sse_algorithm]));
    q->sse_kms_key = copy_text(op, in->output->sse_key);
    q->reports_errors = has_type(in->output, API_BULK_ERRORS);
    q->reports_conditions = has_type(in->output, API_BULK_CONDITIONS);
    q->max_write_units = in->max_write_units.set ? (uint64_t)in->max_write_units.value : 0;
    q->accelerated = in->tier == API_BULK_ACCELERATED;
}

/* ---- the new record */

static void check_operations(struct exec_op *op);

static void on_record_created(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                              const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    const struct starting *s = op->state;
    (void)reply;
    (void)partition;
    if (err == TC_ECONDITION) { /* another request took the number; the deadline ends this loop */
        check_operations(op);
    } else if (err != TC_OK) {
        exec__storage_error(op, err, NULL);
    } else {
        api_write_bulk(op->req->out, op->req->region, &s->record);
        exec__complete(op);
    }
}

static void create_record(struct exec_op *op, Tercet__Pb__BulkRecord *r) {
    r->id = copy_text(op, exec__record_id(op, r->number, exec__record_random_suffix()));
    exec__record_write(op, SYSTEM_KIND_BULK, tc_slice(r->id, BULK_NAME_BYTES), 1, 0, &r->base,
                       on_record_created, 0);
}

/* ---- the existing records */

static tc_err check_operation(struct exec_walk *w, const struct system_record *record) {
    struct starting *s = w->op->state;
    Tercet__Pb__BulkRecord *r = bulk_unpack(record->data);
    if (r == NULL)
        return TC_ECORRUPT;
    w->enough = !bulk_admission_check(&s->admission, r);
    if (s->admission.verdict == BULK_REPEATED)
        api_write_bulk(w->op->req->out, w->op->req->region, r);
    bulk_free(r);
    return TC_OK;
}

static void on_operations_checked(struct exec_walk *w) {
    struct exec_op *op = w->op;
    struct starting *s = op->state;
    const enum bulk_verdict verdict = s->admission.verdict;
    if (verdict == BULK_REPEATED)
        exec__complete(op);
    else if (verdict == BULK_TOKEN_MISMATCH)
        exec__fail(op, API_IDEMPOTENT_PARAMETER_MISMATCH,
                   "The ClientToken was already used with different parameters; use a new token");
    else if (s->table_error)
        exec__fail(op, s->table_error, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&op->diag)));
    else if (verdict == BULK_TABLE_IN_USE)
        exec__fail(op, API_RESOURCE_IN_USE,
                   "Table %s already has a bulk operation in progress; wait for it or cancel it",
                   s->request.table);
    else if (verdict == BULK_TIER_FULL)
        exec__fail(
            op, API_LIMIT_EXCEEDED,
            "%d bulk operations of this performance tier are in progress; wait for one to end",
            BULK_PER_TIER_MAX);
    else
        create_record(op, &s->record);
}

static void check_operations(struct exec_op *op) {
    struct starting *s = op->state;
    s->record.started_ms = s->record.updated_ms = exec_wall_ms(op->exec);
    s->admission = bulk_admission_begin(&s->record);
    s->walk = (struct exec_walk){.op = op,
                                 .kind = SYSTEM_KIND_BULK,
                                 .newest_first = true,
                                 .limit = PAGE_RECORDS,
                                 .visit = check_operation,
                                 .end = on_operations_checked};
    exec__records_walk(&s->walk);
}

/* ---- the table */

static enum api_error check_table(const char *name, const Tercet__Pb__TableDescriptor *d,
                                  struct tc_buf *diag) {
    if (d == NULL || d->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING)
        return exec__reject(diag, API_RESOURCE_NOT_FOUND,
                            "Requested resource not found: Table: %s not found", name);
    if (d->global)
        return exec__reject(diag, API_VALIDATION,
                            "Bulk operations are not supported on global table %s; use "
                            "BatchWriteItem, or load the table before adding replicas",
                            name);
    bool is_creating = d->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING;
    for (size_t i = 0; i < d->n_indexes; i++)
        is_creating |= d->indexes[i]->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING;
    if (is_creating)
        return exec__reject(
            diag, API_RESOURCE_IN_USE,
            "Table %s or one of its indexes is being created; wait until it is ACTIVE", name);
    return API_OK;
}

static void on_table_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                          const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    struct starting *s = op->state;
    struct system_record record;
    bool found;
    (void)partition;
    err = exec__record_decode(err, reply, &record, &found);
    Tercet__Pb__TableDescriptor *d = found ? route_table_unpack(record.data) : NULL;
    if (err != TC_OK || (found && d == NULL)) {
        exec__storage_error(op, err != TC_OK ? err : TC_ECORRUPT, NULL);
        return;
    }
    if (d && !exec__may_use(op, d)) {
        tercet__pb__table_descriptor__free_unpacked(d, NULL);
        return;
    }
    s->table_error = check_table(s->request.table, d, &op->diag);
    if (d)
        s->record.table_uuid = copy_text(op, tc_slice_str(d->uuid));
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
    check_operations(op);
}

static void read_table(struct exec_op *op) {
    const struct api_start_bulk *in = op->req->input;
    exec__table_read(op, in->table_name, on_table_read);
}

void exec__start_bulk(struct exec_op *op) {
    struct starting *s = tc_arena_calloc(op->req->arena, 1, sizeof *s);
    TC_ASSERT(s != NULL);
    tercet__pb__bulk_record__init(&s->record);
    s->record.request = &s->request;
    s->record.confined = !access_is_root(op->req->access);
    set_request(op, s);
    op->state = s;
    exec__require_level(op, FORMAT_LEVEL_BULK_PUTS, "Bulk operations", read_table);
}
