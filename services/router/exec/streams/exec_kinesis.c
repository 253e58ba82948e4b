/* The Kinesis streaming destination operations. A destination is a capture in the table record, and
 * tercet-trigger delivers its records to the endpoint that an operator has mapped its ARN to. */
#include "router/api/streams/api_write_streams.h"
#include "router/exec/replicas/exec_replica_view.h"
#include "router/exec/streams/exec_settle.h"

static struct api_kinesis_destination destination_of(const Tercet__Pb__Capture *c) {
    static const char *const statuses[] = {"ENABLING", "ACTIVE", "DISABLING", "DISABLED"};
    return (struct api_kinesis_destination){tc_slice_str(c->kinesis_arn), statuses[c->state & 3],
                                            c->microseconds};
}

/* ---- enabling, disabling and updating */

static enum api_error apply_change(struct exec_op *op, Tercet__Pb__TableDescriptor *d) {
    struct exec_settings c = exec__settings(op);
    if (d->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING ||
        exec__local_status(d) == TERCET__PB__TABLE_STATUS__TABLE_DELETING)
        return exec__require_active(op, d);
    if (op->req->op->op == API_OP_ENABLE_KINESIS)
        return exec__enable_destination(&c, op->req->input, d);
    if (op->req->op->op == API_OP_DISABLE_KINESIS)
        return exec__disable_destination(&c, op->req->input, d);
    return exec__update_destination(&c, op->req->input, d);
}

static void fail_unmapped(struct exec_op *op) {
    const struct api_kinesis *in = op->req->input;
    exec__fail(op, API_VALIDATION,
               "The Kinesis data stream has no endpoint; an operator must add one with `tercet "
               "trigger create %.*s --kinesis URL --credentials-file FILE`",
               TC_SLICE_ARGS(in->arn));
}

static void on_mapping_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                            const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    struct system_record mapping;
    bool found;
    (void)partition;
    err = exec__record_decode(err, reply, &mapping, &found);
    if (err != TC_OK)
        exec__storage_error(op, err, NULL);
    else if (found)
        exec__require_streams(op, exec__change_write);
    else
        fail_unmapped(op);
}

/* The mapping is the trigger record that is named after the ARN (proto/trigger.proto). */
static void require_mapping(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    const struct api_kinesis *in = op->req->input;
    (void)d;
    if (tc_slice_has_prefix(in->arn, TC_SLICE_LIT("arn:")) && in->arn.len <= SYSTEM_NAME_BYTES_MAX)
        exec__record_read(op, SYSTEM_KIND_TRIGGER, in->arn, on_mapping_read, 0);
    else
        fail_unmapped(op);
}

static void respond_changed(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    bool updated = op->req->op->op == API_OP_UPDATE_KINESIS;
    struct api_kinesis_destination k =
        destination_of(schema_newest_capture(d, TERCET__PB__CAPTURE_KIND__CAPTURE_KINESIS));
    if (updated)
        k.status = "UPDATING";
    api_write_kinesis_change(op->req->out, tc_slice_str(d->name), &k,
                             updated ? "UpdateKinesisStreamingConfiguration"
                                     : "EnableKinesisStreamingConfiguration");
}

void exec__change_kinesis(struct exec_op *op) {
    const struct api_kinesis *in = op->req->input;
    bool enables = op->req->op->op == API_OP_ENABLE_KINESIS;
    exec__table_change(op, &(struct exec_change){.table_name = in->table_name,
                                                 .apply = apply_change,
                                                 .before = enables ? require_mapping : NULL,
                                                 .settles = true,
                                                 .settle_wait_ms = EXEC_SETTLE_WAIT_MS,
                                                 .respond = respond_changed});
}

/* ---- DescribeKinesisStreamingDestination */

static bool is_newest_of_its_arn(const Tercet__Pb__TableDescriptor *d, size_t at) {
    for (size_t i = at + 1; i < d->n_captures; i++)
        if (strcmp(d->captures[i]->kinesis_arn, d->captures[at]->kinesis_arn) == 0)
            return false;
    return true;
}

static void respond_with_destinations(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                                      const Tercet__Pb__TableCount *count) {
    (void)count;
    exec__settle_in_background(op->exec, d);
    api_write_kinesis_begin(op->req->out, tc_slice_str(d->name));
    for (size_t i = d->n_captures; i-- > 0;) {
        if (d->captures[i]->kind != TERCET__PB__CAPTURE_KIND__CAPTURE_KINESIS ||
            !is_newest_of_its_arn(d, i))
            continue;
        struct api_kinesis_destination k = destination_of(d->captures[i]);
        api_write_kinesis_each(op->req->out, &k);
    }
    api_write_kinesis_end(op->req->out);
    exec__complete(op);
}

void exec__describe_kinesis(struct exec_op *op) {
    const struct api_table_only *in = op->req->input;
    exec__table_describe(op, in->table_name, respond_with_destinations, /* waits= */ false);
}
