/* ExportTableToPointInTime, DescribeExport and ListExports. The router only writes and reads job
 * records; tercet-backup runs the export. */
#include "base/alloc.h"
#include "core/cluster/format_levels.h"
#include "router/exec/records/exec_level.h"
#include "router/exec/transfer/exec_job.h"

#include <inttypes.h>

enum {
    MINUTE_MS = 60 * 1000,
    INCREMENT_MAX_MS = 24 * 60 * MINUTE_MS,
};

#define PERIOD "Difference between export period from time and export period to time is "

static struct tc_slice filter_text(const Tercet__Pb__ExportRecord *r) {
    return r->filter ? tc_slice_str(r->filter->specification) : TC_SLICE_EMPTY;
}

/* The result points into r. */
static struct api_export_description
describe_export(struct exec_op *op, const Tercet__Pb__ExportRecord *r, struct tc_slice id) {
    return (struct api_export_description){
        .job = {.arn = {op->req->region, tc_slice_str(r->table->name), "export", id},
                .status = exec__job_status(r->state),
                .started_ms = r->asked_ms,
                .ended_ms = r->ended_ms,
                .token = tc_slice_str(r->client_token),
                .bucket = tc_slice_str(r->bucket),
                .bucket_owner = tc_slice_str(r->bucket_owner),
                .prefix = tc_slice_str(r->prefix),
                .failure_code = tc_slice_str(r->failure_code),
                .failure_text = tc_slice_str(r->failure_text)},
        .table_uuid = tc_slice_str(r->table->uuid),
        .at_ms = r->at_ms,
        .from_ms = r->from_ms,
        .old_images = r->old_images,
        .format = exec__api_format(r->format),
        .filter = filter_text(r),
        .manifest = tc_slice_str(r->manifest),
        .sse_algorithm = tc_slice_str(r->sse_algorithm),
        .sse_key = tc_slice_str(r->sse_kms_key),
        .bytes = r->bytes,
        .items = r->items,
    };
}

/* Returns NULL if the record is corrupt. */
static Tercet__Pb__ExportRecord *unpack_export(const struct system_record *record) {
    Tercet__Pb__ExportRecord *r =
        tercet__pb__export_record__unpack(NULL, record->data.len, record->data.data);
    if (r && r->table)
        return r;
    if (r)
        tercet__pb__export_record__free_unpacked(r, NULL);
    return NULL;
}

static void respond_with_export(struct exec_op *op, const Tercet__Pb__ExportRecord *r,
                                struct tc_slice id) {
    struct api_export_description e = describe_export(op, r, id);
    api_write_export(op->req->out, &e);
    exec__complete(op);
}

/* ---- parameters */

static void free_export(void *state) {
    tercet__pb__export_record__free_unpacked(state, NULL);
}

static enum api_error check_period(struct exec_op *op, uint64_t from_ms, uint64_t to_ms) {
    uint64_t min_ms = op->exec->limits.increment_min_ms;
    bool minutes = min_ms % MINUTE_MS == 0;
    if (to_ms < from_ms + min_ms)
        return exec__reject(&op->diag, API_VALIDATION, PERIOD "less than %" PRIu64 " %s",
                            min_ms / (minutes ? MINUTE_MS : 1), minutes ? "minutes" : "ms");
    if (to_ms > from_ms + INCREMENT_MAX_MS)
        return exec__reject(&op->diag, API_VALIDATION, PERIOD "greater than 24 hours");
    return API_OK;
}

static enum api_error set_times(struct exec_op *op, Tercet__Pb__ExportRecord *r) {
    const struct api_export *in = op->req->input;
    uint64_t now_ms = exec_wall_ms(op->exec);
    struct exec_window w = exec__restore_window(r->table, now_ms);
    struct tc_slice at = in->increment ? in->increment->to : in->at;
    r->asked_ms = now_ms;
    exec__set_text(&r->region, op->req->region);
    r->at_ms = at.data ? exec__time_ms(at) : now_ms + SCHEMA_CLOCK_SKEW_MS;
    r->from_ms = in->increment ? exec__time_ms(in->increment->from) : 0;
    r->old_images = in->increment && in->increment->view != API_VIEW_NEW;
    if ((at.data && (r->at_ms < w.earliest_ms || r->at_ms > now_ms)) ||
        (in->increment && r->from_ms < w.earliest_ms))
        return exec__reject(&op->diag, API_INVALID_EXPORT_TIME,
                            "The specified ExportTime is outside of the point in time recovery "
                            "window.");
    return in->increment ? check_period(op, r->from_ms, r->at_ms) : API_OK;
}

static void set_target(const struct api_export *in, Tercet__Pb__ExportRecord *r) {
    static const char *const algorithms[] = {"", "AES256", "KMS"};
    exec__set_text(&r->bucket, in->bucket);
    exec__set_text(&r->prefix, in->prefix);
    exec__set_text(&r->bucket_owner, in->bucket_owner);
    exec__set_text(&r->client_token, in->token);
    exec__set_text(&r->sse_algorithm, tc_slice_str(algorithms[in->sse_algorithm]));
    exec__set_text(&r->sse_kms_key, in->sse_key);
    r->format = exec__stored_format(in->format);
}

/* ---- the new record */

static void write_record(struct exec_op *op);

static void on_export_written(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                              const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    const struct tc_slice *id = op->substep;
    (void)reply;
    (void)partition;
    if (err == TC_ECONDITION) /* the id is in use; choose another */
        write_record(op);
    else if (err != TC_OK)
        exec__storage_error(op, err, NULL);
    else
        respond_with_export(op, op->state, *id);
}

static void write_record(struct exec_op *op) {
    const Tercet__Pb__ExportRecord *r = op->state;
    struct tc_slice *id = tc_arena_calloc(op->req->arena, 1, sizeof *id);
    TC_ASSERT(id != NULL);
    *id = exec__record_id(op, r->asked_ms, exec__record_random_suffix());
    op->substep = id;
    exec__record_write(op, SYSTEM_KIND_EXPORT, *id, 1, 0, &r->base, on_export_written,
                       exec__delay_past_ns(op->exec, r->at_ms));
}

/* ---- retries with the same ClientToken */

static bool has_token(struct exec_op *op, const struct system_record *record) {
    const struct api_export *in = op->req->input;
    Tercet__Pb__ExportRecord *r = unpack_export(record);
    bool same = r && tc_slice_eq(tc_slice_str(r->client_token), in->token);
    if (r)
        tercet__pb__export_record__free_unpacked(r, NULL);
    return same;
}

/* The export time is compared only if the client gave one, because the default is the current
 * time. */
static bool is_same(const struct api_export *in, const Tercet__Pb__ExportRecord *now,
                    const Tercet__Pb__ExportRecord *r) {
    bool timed = in->increment ? in->increment->to.data != NULL : in->at.data != NULL;
    return strcmp(r->table->uuid, now->table->uuid) == 0 && strcmp(r->bucket, now->bucket) == 0 &&
           strcmp(r->prefix, now->prefix) == 0 && strcmp(r->bucket_owner, now->bucket_owner) == 0 &&
           strcmp(r->sse_algorithm, now->sse_algorithm) == 0 &&
           strcmp(r->sse_kms_key, now->sse_kms_key) == 0 && r->from_ms == now->from_ms &&
           r->format == now->format && tc_slice_eq(filter_text(r), filter_text(now)) &&
           r->old_images == now->old_images && (!timed || r->at_ms == now->at_ms);
}

static void on_token_searched(struct exec_op *op, const struct system_record *found) {
    Tercet__Pb__ExportRecord *r = found ? unpack_export(found) : NULL;
    if (r == NULL) {
        write_record(op);
        return;
    }
    if (is_same(op->req->input, op->state, r))
        respond_with_export(op, r, found->name);
    else
        exec__fail(op, API_EXPORT_CONFLICT,
                   "Export conflict: Duplicate request detected with conflicting parameters");
    free_export(r);
}

/* ---- ExportTableToPointInTime */

static void source_read(struct exec_op *op, Tercet__Pb__TableDescriptor *d) {
    const struct api_export *in = op->req->input;
    Tercet__Pb__ExportRecord *r = tc_malloc(sizeof *r);
    tercet__pb__export_record__init(r);
    tercet__pb__global_state__free_unpacked(d->global, NULL);
    d->global = NULL;
    r->table = d;
    op->state = r;
    op->free_state = free_export;
    set_target(in, r);
    enum api_error error = exec__require_recovery(op, d);
    if (error == API_OK)
        error = set_times(op, r);
    if (error == API_OK && in->filter)
        error = exec__set_export_filter(op, in->filter, r);
    if (error)
        exec__fail(op, error, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&op->diag)));
    else if (in->token.len)
        exec__record_search(op, &(struct exec_search){.kind = SYSTEM_KIND_EXPORT,
                                                      .match = has_token,
                                                      .then = on_token_searched});
    else
        write_record(op);
}

static void read_source(struct exec_op *op) {
    const struct api_export *in = op->req->input;
    exec__source_read(op, api_arn_name(in->table_arn), in->table_arn, source_read);
}

void exec__export(struct exec_op *op) {
    const struct api_export *in = op->req->input;
    if (in->filter && !exec__compile_export_filter(op, in->filter))
        exec__invalid(op);
    else if (in->filter || in->format == API_FORMAT_ION)
        exec__require_level(op, FORMAT_LEVEL_ION_AND_FILTERS, "Ion exports and filtered exports",
                            read_source);
    else
        read_source(op);
}

/* ---- DescribeExport, ListExports */

static bool write_export(struct exec_op *op, const struct system_record *record,
                         const struct tc_slice *table, bool summary) {
    Tercet__Pb__ExportRecord *r = unpack_export(record);
    bool matches = r && exec__job_matches(r->table, table);
    if (matches) {
        struct api_export_description d = describe_export(op, r, record->name);
        (summary ? api_write_exports_each : api_write_export)(op->req->out, &d);
    }
    if (r)
        free_export(r);
    return matches;
}

static const struct exec_job_type export_type = {
    .kind = SYSTEM_KIND_EXPORT,
    .list_member = "ExportSummaries",
    .not_found = API_EXPORT_NOT_FOUND,
    .not_found_text = "Export not found: Export not found: ",
    .write = write_export,
};

void exec__describe_export(struct exec_op *op) {
    exec__describe_job(op, &export_type);
}

void exec__list_exports(struct exec_op *op) {
    exec__list_jobs(op, &export_type);
}
