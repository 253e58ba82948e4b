/* ImportTable, DescribeImport and ListImports. ImportTable writes the job record and then the
 * record of the new table. If it is interrupted in between, a retry with the same token finishes
 * it. */
#include "base/alloc.h"
#include "core/cluster/format_levels.h"
#include "router/access/access.h"
#include "router/exec/indexes/exec_table_index.h"
#include "router/exec/records/exec_level.h"
#include "router/exec/tables/exec_encryption.h"
#include "router/exec/transfer/exec_job.h"

static void free_import(void *state) {
    tercet__pb__import_record__free_unpacked(state, NULL);
}

/* Returns NULL if the record is corrupt. */
static Tercet__Pb__ImportRecord *unpack_import(const struct system_record *record) {
    Tercet__Pb__ImportRecord *r =
        tercet__pb__import_record__unpack(NULL, record->data.len, record->data.data);
    if (r && r->table && r->table->source && r->table->n_keys > 0)
        return r;
    if (r)
        free_import(r);
    return NULL;
}

/* ---- responses */

static unsigned compression_of(const Tercet__Pb__ImportRecord *r) {
    return r->compression == TERCET__PB__DATA_COMPRESSION__DATA_GZIP   ? API_COMPRESSION_GZIP
           : r->compression == TERCET__PB__DATA_COMPRESSION__DATA_ZSTD ? API_COMPRESSION_ZSTD
                                                                       : API_COMPRESSION_NONE;
}

/* The result points into r and into the request's arena. */
static struct api_import_description
describe_import(struct exec_op *op, const Tercet__Pb__ImportRecord *r, struct tc_slice id) {
    struct api_table_description *t = tc_arena_calloc(op->req->arena, 1, sizeof *t);
    struct tc_slice *header = tc_arena_calloc(op->req->arena, r->n_header + 1, sizeof *header);
    TC_ASSERT(t != NULL && header != NULL);
    *t = exec__description(op, r->table, NULL);
    for (size_t i = 0; i < r->n_header; i++)
        header[i] = tc_slice_str(r->header[i]);
    const bool ended =
        r->state >= TERCET__PB__JOB_STATE__JOB_DONE; /* the table is active or has been deleted */
    return (struct api_import_description){
        .job = {.arn = {op->req->region, tc_slice_str(r->table->name), "import", id},
                .status = exec__job_status(r->state),
                .started_ms = r->asked_ms,
                .ended_ms = ended ? r->ended_ms : 0,
                .token = tc_slice_str(r->client_token),
                .bucket = tc_slice_str(r->bucket),
                .bucket_owner = tc_slice_str(r->bucket_owner),
                .prefix = tc_slice_str(r->prefix),
                .failure_code = tc_slice_str(ended ? r->failure_code : ""),
                .failure_text = tc_slice_str(ended ? r->failure_text : "")},
        .table = t,
        .format = exec__api_format(r->format),
        .compression = compression_of(r),
        .delimiter = tc_slice_str(r->delimiter),
        .header = header,
        .header_count = r->n_header,
        .read_bytes = r->read_bytes,
        .read_items = r->read_items,
        .taken_items = r->taken_items,
        .errors = r->errors,
    };
}

static void respond_with_import(struct exec_op *op, const Tercet__Pb__ImportRecord *r,
                                struct tc_slice id) {
    struct api_import_description i = describe_import(op, r, id);
    api_write_import(op->req->out, &i);
    exec__complete(op);
}

/* The import's id is stored in the source field of its table. */
static struct tc_slice id_of(const Tercet__Pb__ImportRecord *r) {
    return tc_slice_str(r->table->source->record);
}

/* ---- the table record, written after the job record */

static void on_import_withdrawn(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                                const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    const struct api_import *in = op->req->input;
    (void)reply;
    (void)partition;
    if (err == TC_OK || err == TC_ECONDITION)
        exec__fail(op, API_RESOURCE_IN_USE, "Table already exists: %.*s",
                   TC_SLICE_ARGS(in->table->table_name));
    else
        exec__storage_error(op, err, NULL);
}

/* The table name exists. Check whether an earlier attempt of this import created it. */
static void table_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                       const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    const Tercet__Pb__ImportRecord *r = op->state;
    struct system_record record;
    bool found;
    (void)partition;
    err = exec__record_decode(err, reply, &record, &found);
    if (err != TC_OK) {
        exec__storage_error(op, err, NULL);
        return;
    }
    Tercet__Pb__TableDescriptor *d = found ? route_table_unpack(record.data) : NULL;
    bool ours = d && d->source && tc_slice_eq(tc_slice_str(d->source->record), id_of(r));
    if (d)
        tercet__pb__table_descriptor__free_unpacked(d, NULL);
    if (ours)
        respond_with_import(op, r, id_of(r));
    else
        exec__record_delete(op, SYSTEM_KIND_IMPORT, id_of(r), 1, on_import_withdrawn);
}

static void table_written(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                          const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    const Tercet__Pb__ImportRecord *r = op->state;
    (void)reply;
    (void)partition;
    if (err == TC_ECONDITION)
        exec__table_read(op, tc_slice_str(r->table->name), table_read);
    else if (err != TC_OK)
        exec__storage_error(op, err, NULL);
    else
        respond_with_import(op, r, id_of(r));
}

static void write_table(struct exec_op *op) {
    const Tercet__Pb__ImportRecord *r = op->state;
    exec__table_write(op, r->table, 0, table_written);
}

/* ---- the job record */

static void write_record(struct exec_op *op);

static void on_import_written(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                              const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    (void)reply;
    (void)partition;
    if (err == TC_ECONDITION) /* the id is in use; choose another */
        write_record(op);
    else if (err != TC_OK)
        exec__storage_error(op, err, NULL);
    else
        write_table(op);
}

static void write_record(struct exec_op *op) {
    const Tercet__Pb__ImportRecord *r = op->state;
    struct tc_slice id = exec__record_id(op, r->asked_ms, exec__record_random_suffix());
    exec__set_text(&r->table->source->record, id);
    exec__record_write(op, SYSTEM_KIND_IMPORT, id, 1, 0, &r->base, on_import_written, 0);
}

/* ---- retries with the ClientToken of a running import */

static bool has_token(struct exec_op *op, const struct system_record *record) {
    const struct api_import *in = op->req->input;
    Tercet__Pb__ImportRecord *r = unpack_import(record);
    bool same = r && r->state != TERCET__PB__JOB_STATE__JOB_DONE &&
                r->state != TERCET__PB__JOB_STATE__JOB_FAILED &&
                tc_slice_eq(tc_slice_str(r->client_token), in->token);
    if (r)
        free_import(r);
    return same;
}

static bool is_same(const Tercet__Pb__ImportRecord *a, const Tercet__Pb__ImportRecord *b) {
    if (a->n_header != b->n_header)
        return false;
    for (size_t i = 0; i < a->n_header; i++)
        if (strcmp(a->header[i], b->header[i]) != 0)
            return false;
    return strcmp(a->table->name, b->table->name) == 0 && strcmp(a->bucket, b->bucket) == 0 &&
           strcmp(a->prefix, b->prefix) == 0 && strcmp(a->bucket_owner, b->bucket_owner) == 0 &&
           a->format == b->format && a->compression == b->compression &&
           strcmp(a->delimiter, b->delimiter) == 0;
}

static void on_token_searched(struct exec_op *op, const struct system_record *found) {
    Tercet__Pb__ImportRecord *r = found ? unpack_import(found) : NULL;
    if (r == NULL) {
        write_record(op);
        return;
    }
    if (is_same(op->state, r)) {
        free_import(op->state);
        op->state = r;
        write_table(op);
        return;
    }
    free_import(r);
    exec__fail(op, API_IMPORT_CONFLICT,
               "Import conflict: Duplicate request detected with conflicting parameters");
}

static void start_import(struct exec_op *op) {
    const struct api_import *in = op->req->input;
    if (in->token.len)
        exec__record_search(op, &(struct exec_search){.kind = SYSTEM_KIND_IMPORT,
                                                      .match = has_token,
                                                      .then = on_token_searched});
    else
        write_record(op);
}

/* ---- ImportTable */

static void set_header(const struct api_slices *names, Tercet__Pb__ImportRecord *r) {
    r->header = tc_calloc(names->count + 1, sizeof *r->header);
    r->n_header = names->count;
    for (size_t i = 0; i < names->count; i++)
        exec__set_text(&r->header[i], names->items[i]);
}

static void set_job(const struct api_import *in, Tercet__Pb__ImportRecord *r) {
    static const Tercet__Pb__DataCompression compressions[] = {
        [API_COMPRESSION_GZIP] = TERCET__PB__DATA_COMPRESSION__DATA_GZIP,
        [API_COMPRESSION_ZSTD] = TERCET__PB__DATA_COMPRESSION__DATA_ZSTD,
        [API_COMPRESSION_NONE] = TERCET__PB__DATA_COMPRESSION__DATA_PLAIN,
    };
    exec__set_text(&r->bucket, in->source->bucket);
    exec__set_text(&r->prefix, in->source->prefix);
    exec__set_text(&r->bucket_owner, in->source->bucket_owner);
    exec__set_text(&r->client_token, in->token);
    r->format = exec__stored_format(in->format);
    r->compression = compressions[in->compression ? in->compression : API_COMPRESSION_NONE];
    if (in->options && in->options->csv) {
        exec__set_text(&r->delimiter, in->options->csv->delimiter);
        set_header(&in->options->csv->header, r);
    }
}

static void prepare_import(struct exec_op *op) {
    const struct api_import *in = op->req->input;
    struct exec_settings c = exec__settings(op);
    Tercet__Pb__ImportRecord *r = tc_malloc(sizeof *r);
    Tercet__Pb__TableDescriptor *d = tc_malloc(sizeof *d);
    tercet__pb__import_record__init(r);
    r->table = d;
    r->asked_ms = c.now_ms;
    r->confined = !access_is_root(op->req->access);
    op->state = r;
    op->free_state = free_import;
    set_job(in, r);
    enum api_error error = exec__new_table(&c, in->table, d);
    exec__set_source(&c, TERCET__PB__SOURCE_KIND__SOURCE_IMPORT, TC_SLICE_EMPTY, /* from= */ NULL,
                     /* at_ms= */ 0, d);
    if (error)
        exec__fail(op, error, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&op->diag)));
    else
        exec__check_quota(op, d, /* creating= */ true, start_import);
}

static void check_encryption(struct exec_op *op) {
    const struct api_import *in = op->req->input;
    exec__require_encryption(op, in->table->sse, prepare_import);
}

static void check_format(struct exec_op *op) {
    const struct api_import *in = op->req->input;
    if (in->format == API_FORMAT_ION)
        exec__require_level(op, FORMAT_LEVEL_ION_AND_FILTERS, "Ion imports", check_encryption);
    else
        check_encryption(op);
}

void exec__import(struct exec_op *op) {
    const struct api_import *in = op->req->input;
    exec__require_vectors(op, &in->table->vector_indexes, check_format);
}

/* ---- DescribeImport, ListImports */

static bool write_import(struct exec_op *op, const struct system_record *record,
                         const struct tc_slice *table, bool summary) {
    Tercet__Pb__ImportRecord *r = unpack_import(record);
    bool matches = r && exec__job_matches(r->table, table);
    if (matches) {
        struct api_import_description d = describe_import(op, r, record->name);
        (summary ? api_write_imports_each : api_write_import)(op->req->out, &d);
    }
    if (r)
        free_import(r);
    return matches;
}

static const struct exec_job_type import_type = {
    .kind = SYSTEM_KIND_IMPORT,
    .list_member = "ImportSummaryList",
    .not_found = API_IMPORT_NOT_FOUND,
    .not_found_text = "Import not found: ",
    .write = write_import,
};

void exec__describe_import(struct exec_op *op) {
    exec__describe_job(op, &import_type);
}

void exec__list_imports(struct exec_op *op) {
    exec__list_jobs(op, &import_type);
}
