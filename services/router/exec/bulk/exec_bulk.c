/* DescribeBulkOperation, CancelBulkOperation and ListBulkOperations.
 *
 * The router only reads and writes the records of bulk operations (engine/system/bulk.h), and
 * tercet-backup does the work. */
#include "router/exec/exec_private.h"

#include "router/api/bulk/api_write_bulk.h"
#include "router/api/transfer/api_write_transfer.h"
#include "router/exec/records/exec_record.h"

#include <stdio.h>

#define TOKEN_PREFIX "b0" /* pads a record's name to the 16 hex digits that the API requires */

enum {
    PAGE_DEFAULT = 10,
};

/* ---- by ARN */

static void read_operation(struct exec_op *op, exec_call_done done) {
    const struct api_arn_only *in = op->req->input;
    struct tc_slice name = api_bulk_id(in->arn);
    name.len = name.len < BULK_NAME_BYTES ? name.len : BULK_NAME_BYTES;
    exec__record_read(op, SYSTEM_KIND_BULK, name, done, 0);
}

/* Unpack the reply to read_operation. On failure, respond with the error and return NULL. */
static Tercet__Pb__BulkRecord *decode_operation(struct exec_op *op, tc_err err,
                                                const ProtobufCMessage *reply,
                                                struct system_record *ret_record) {
    const struct api_arn_only *in = op->req->input;
    bool found;
    err = exec__record_decode(err, reply, ret_record, &found);
    Tercet__Pb__BulkRecord *r = found ? bulk_unpack(ret_record->data) : NULL;
    if (r && tc_slice_eq(tc_slice_str(r->id), api_bulk_id(in->arn)) && !api_arn_foreign(in->arn) &&
        !bulk_has_expired(r, exec_wall_ms(op->exec)))
        return r;
    bulk_free(r);
    if (err != TC_OK)
        exec__storage_error(op, err, NULL);
    else
        exec__fail(op, API_RESOURCE_NOT_FOUND,
                   "Requested resource not found: Bulk operation: %.*s not found",
                   TC_SLICE_ARGS(in->arn));
    return NULL;
}

static void on_read_to_describe(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                                const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    struct system_record record;
    (void)partition;
    Tercet__Pb__BulkRecord *r = decode_operation(op, err, reply, &record);
    if (r == NULL)
        return;
    api_write_bulk(op->req->out, op->req->region, r);
    bulk_free(r);
    exec__complete(op);
}

void exec__describe_bulk(struct exec_op *op) {
    read_operation(op, on_read_to_describe);
}

/* ---- CancelBulkOperation */

static void on_cancel_written(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                              const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    (void)reply;
    (void)partition;
    if (err == TC_OK) {
        exec__complete(op);
        return;
    }
    tc_buf_clear(op->req->out);
    if (err == TC_ECONDITION) /* a checkpoint came first; the deadline ends this loop */
        exec__cancel_bulk(op);
    else
        exec__storage_error(op, err, NULL);
}

static void on_read_to_cancel(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                              const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    struct system_record record;
    (void)partition;
    Tercet__Pb__BulkRecord *r = decode_operation(op, err, reply, &record);
    if (r == NULL)
        return;
    if (bulk_has_ended(r)) {
        exec__fail(op, API_VALIDATION,
                   "The bulk operation cannot be cancelled, because its status is %s",
                   bulk_state_name(r->state));
    } else if (r->state == TERCET__PB__BULK_STATE__BULK_CANCELLING) {
        api_write_bulk_status(op->req->out, op->req->region, r);
        exec__complete(op);
    } else {
        r->state = TERCET__PB__BULK_STATE__BULK_CANCELLING;
        api_write_bulk_status(op->req->out, op->req->region, r);
        exec__record_write(op, SYSTEM_KIND_BULK, record.name, record.version + 1, record.version,
                           &r->base, on_cancel_written, 0);
    }
    bulk_free(r);
}

void exec__cancel_bulk(struct exec_op *op) {
    read_operation(op, on_read_to_cancel);
}

/* ---- ListBulkOperations */

static bool list_operation(struct exec_op *op, const struct system_record *record) {
    Tercet__Pb__BulkRecord *r = bulk_unpack(record->data);
    bool is_listed = r && !bulk_has_expired(r, exec_wall_ms(op->exec));
    if (is_listed)
        api_write_bulk_summary(op->req->out, op->req->region, r);
    bulk_free(r);
    return is_listed;
}

static void finish_list(struct exec_op *op, struct tc_slice last) {
    char token[sizeof TOKEN_PREFIX + BULK_NAME_BYTES] = "";
    if (last.len > 0)
        (void)snprintf(token, sizeof token, TOKEN_PREFIX "%.*s", TC_SLICE_ARGS(last));
    api_write_jobs_end(op->req->out, tc_slice_str(token));
    exec__complete(op);
}

void exec__list_bulk(struct exec_op *op) {
    const struct api_list_jobs *in = op->req->input;
    const struct tc_slice prefix = TC_SLICE_LIT(TOKEN_PREFIX), token = in->token;
    if (token.data &&
        (token.len != prefix.len + BULK_NAME_BYTES || !tc_slice_has_prefix(token, prefix))) {
        exec__fail(op, API_VALIDATION, "Invalid NextToken");
        return;
    }
    const struct exec_records page = {
        .kind = SYSTEM_KIND_BULK,
        .newest_first = true,
        .after = token.data ? tc_slice_from(token, prefix.len) : TC_SLICE_EMPTY,
        .wanted = in->limit.set ? (size_t)in->limit.value : PAGE_DEFAULT,
        .show = list_operation,
        .end = finish_list,
    };
    api_write_jobs_begin(op->req->out, "BulkOperationsSummaryList");
    exec__records_list(op, &page);
}
