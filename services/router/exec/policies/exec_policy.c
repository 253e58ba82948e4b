#include "router/exec/policies/exec_policy.h"

#include "core/json/json.h"
#include "router/exec/policies/exec_stream_property.h"
#include "router/exec/replicas/exec_replica_view.h"
#include "schema/arn.h"

#include <inttypes.h>
#include <stdio.h>

static struct tc_slice arn_of(const struct exec_op *op) {
    const struct api_resource_policy *in = op->req->input;
    return in->arn;
}

/* ---- the three operations, wherever the policy is stored */

/* 0 stands for no policy. */
static uint64_t revision_of(const Tercet__Pb__ResourcePolicy *policy) {
    return policy ? policy->revision_ms : 0;
}

static bool is_expected(const struct api_resource_policy *in, uint64_t revision) {
    char text[24] = "NO_POLICY";
    if (revision != 0)
        (void)snprintf(text, sizeof text, "%" PRIu64, revision);
    return in->expected_revision.data == NULL ||
           tc_slice_eq(in->expected_revision, tc_slice_str(text));
}

static enum api_error reject_missing_policy(struct exec_op *op) {
    const struct api_resource_policy *in = op->req->input;
    return exec__reject(&op->diag, API_POLICY_NOT_FOUND,
                        "Resource-based policy not found for the provided ResourceArn: %.*s%s%.*s",
                        TC_SLICE_ARGS(in->arn),
                        in->expected_revision.data ? " and ExpectedRevisionId: " : "",
                        TC_SLICE_ARGS(in->expected_revision));
}

static enum api_error put_or_delete(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                                    Tercet__Pb__ResourcePolicy **stored) {
    if (!is_expected(op->req->input, revision_of(*stored)))
        return reject_missing_policy(op);
    if (op->req->op->op == API_OP_PUT_POLICY)
        return exec__set_policy(op, op->req->input, d, stored);
    tercet__pb__resource_policy__free_unpacked(*stored, NULL);
    *stored = NULL;
    return API_OK;
}

/* A deletion reports the revision that it has removed. */
static void write_revision(struct exec_op *op, uint64_t before, uint64_t after) {
    if (before == 0 && after == 0)
        tc_buf_append_str(op->req->out, "{}");
    else
        tc_buf_printf(op->req->out, "{\"RevisionId\":\"%" PRIu64 "\"}", after ? after : before);
}

static void fail(struct exec_op *op, enum api_error error) {
    exec__fail(op, error, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&op->diag)));
}

static void get(struct exec_op *op, const Tercet__Pb__ResourcePolicy *stored) {
    struct tc_buf document = {0}, *out = op->req->out;
    enum api_error error =
        stored ? exec__show_policy(op, stored, &document) : reject_missing_policy(op);
    if (error) {
        fail(op, error);
    } else {
        tc_buf_append_str(out, "{\"Policy\":");
        json_put_string(out, tc_buf_slice(&document));
        tc_buf_printf(out, ",\"RevisionId\":\"%" PRIu64 "\"}", revision_of(stored));
        exec__complete(op);
    }
    tc_buf_deinit(&document);
}

/* ---- a stream's policy */

static void get_of_stream(struct exec_op *op, const Tercet__Pb__Capture *stream) {
    get(op, stream->policy);
}

static enum api_error change_stream(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                                    Tercet__Pb__Capture *stream) {
    return put_or_delete(op, d, &stream->policy);
}

static void describe_stream_change(struct exec_op *op, const Tercet__Pb__Capture *before,
                                   const Tercet__Pb__Capture *after) {
    write_revision(op, revision_of(before->policy), revision_of(after->policy));
}

const struct exec_stream_property exec__stream_policy = {
    .arn = arn_of,
    .read_op = API_OP_GET_POLICY,
    .respond_to_read = get_of_stream,
    .change = change_stream,
    .describe_change = describe_stream_change,
};

/* ---- a table's policy */

static uint64_t previous_revision(const struct exec_op *op) {
    return revision_of(exec__change_previous(op)->policy);
}

static enum api_error apply(struct exec_op *op, Tercet__Pb__TableDescriptor *d) {
    enum api_error error = put_or_delete(op, d, &d->policy);
    if (error || revision_of(d->policy) == previous_revision(op) ||
        exec__local_status(d) == TERCET__PB__TABLE_STATUS__TABLE_UPDATING)
        return error;
    return exec__require_active(op, d);
}

static void finish_change(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    write_revision(op, previous_revision(op), revision_of(d->policy));
    exec__complete(op);
}

static void write_if_changed(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    if (revision_of(d->policy) == previous_revision(op))
        finish_change(op, d);
    else
        exec__change_write(op);
}

static void on_table_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                          const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    struct tc_slice name = api_arn_name(arn_of(op));
    (void)partition;
    Tercet__Pb__TableDescriptor *d = exec__table_decode(op, EXEC_MISSING_TABLE, name, err, reply);
    if (d == NULL)
        return;
    if (op->req->op->op == API_OP_GET_POLICY)
        get(op, d->policy);
    else
        exec__table_change(op, &(struct exec_change){.table_name = name,
                                                     .apply = apply,
                                                     .before = write_if_changed,
                                                     .after = finish_change});
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
}

static void read_table(struct exec_op *op) {
    exec__table_read(op, api_arn_name(arn_of(op)), on_table_read);
}

void exec__resource_policy(struct exec_op *op) {
    const struct api_resource_policy *in = op->req->input;
    exec__require_policies(op, in->policy,
                           exec__names_stream(op) ? exec__stream_property : read_table);
}
