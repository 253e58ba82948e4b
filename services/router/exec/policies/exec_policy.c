#include "router/exec/policies/exec_policy.h"

#include "core/json/json.h"
#include "proto/arena.h"
#include "router/api/streams/api_stream_arn.h"
#include "router/exec/replicas/exec_replica_view.h"
#include "schema/capture.h"
#include "stream/state.h"

#include <inttypes.h>
#include <stdio.h>

struct target {
    struct tc_slice arn, table;
    bool is_stream;
    uint64_t stream_id;
};

static struct target target_of(const struct exec_op *op) {
    const struct api_resource_policy *in = op->req->input;
    struct api_stream_arn stream = {0};
    bool is_stream = api_stream_arn_read(in->arn, &stream);
    return (struct target){in->arn, api_arn_name(in->arn), is_stream, stream.id};
}

static bool is_stream(const Tercet__Pb__Capture *capture) {
    return capture && capture->kind == TERCET__PB__CAPTURE_KIND__CAPTURE_STREAM;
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

/* ---- a policy in the table's record */

static bool lists_target(const struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    struct target t = target_of(op);
    return !t.is_stream || is_stream(schema_find_capture(d, t.stream_id));
}

/* `d` must list the target. */
static const Tercet__Pb__ResourcePolicy *policy_in(const struct exec_op *op,
                                                   const Tercet__Pb__TableDescriptor *d) {
    struct target t = target_of(op);
    return t.is_stream ? schema_find_capture(d, t.stream_id)->policy : d->policy;
}

static uint64_t previous_revision(const struct exec_op *op) {
    return revision_of(policy_in(op, exec__change_previous(op)));
}

static bool is_unchanged(const struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    return revision_of(policy_in(op, d)) == previous_revision(op);
}

static enum api_error apply(struct exec_op *op, Tercet__Pb__TableDescriptor *d) {
    struct target t = target_of(op);
    if (!lists_target(op, d))
        return exec__reject(&op->diag, API_RESOURCE_IN_USE, EXEC_STREAM_IN_USE_TEXT);
    enum api_error error = put_or_delete(
        op, d, t.is_stream ? &schema_find_capture(d, t.stream_id)->policy : &d->policy);
    if (error || is_unchanged(op, d) ||
        exec__local_status(d) == TERCET__PB__TABLE_STATUS__TABLE_UPDATING)
        return error;
    return exec__require_active(op, d);
}

static void finish_change(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    struct target t = target_of(op);
    write_revision(op, previous_revision(op), revision_of(policy_in(op, d)));
    if (t.is_stream) /* even without a change, because an earlier attempt may have failed here */
        exec__copy_policy_and_complete(op, t.table, t.stream_id);
    else
        exec__complete(op);
}

static void write_if_changed(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    if (is_unchanged(op, d))
        finish_change(op, d);
    else
        exec__change_write(op);
}

static void change_table(struct exec_op *op) {
    exec__table_change(op, &(struct exec_change){.table_name = target_of(op).table,
                                                 .apply = apply,
                                                 .before = write_if_changed,
                                                 .after = finish_change});
}

/* ---- a stream that its table no longer lists */

struct old_stream {
    struct stream_name name;
    Tercet__Pb__TableDescriptor *table; /* NULL if it has been deleted */
    Tercet__Pb__StreamRecord *record;
    uint64_t previous_revision;
};

static void free_old_stream(void *state) {
    struct old_stream *s = state;
    tercet__pb__table_descriptor__free_unpacked(s->table, NULL);
    tercet__pb__stream_record__free_unpacked(s->record, NULL);
}

static void on_stream_written(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                              const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    const struct old_stream *s = op->state;
    (void)reply, (void)partition;
    if (err == TC_ECONDITION) {
        exec__fail(op, API_RESOURCE_IN_USE, EXEC_STREAM_IN_USE_TEXT);
    } else if (err != TC_OK) {
        exec__storage_error(op, err, NULL);
    } else {
        write_revision(op, s->previous_revision, revision_of(s->record->capture->policy));
        exec__complete(op);
    }
}

static void change_stream(struct exec_op *op, uint64_t version) {
    struct old_stream *s = op->state;
    s->previous_revision = revision_of(s->record->capture->policy);
    enum api_error error = put_or_delete(op, s->table, &s->record->capture->policy);
    if (error)
        fail(op, error);
    else
        exec__record_write(op, SYSTEM_KIND_STREAM, tc_slice_str(s->name.text), version + 1, version,
                           &s->record->base, on_stream_written, 0);
}

static void on_stream_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                           const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    struct old_stream *s = op->state;
    struct target t = target_of(op);
    struct system_record r;
    bool found;
    (void)partition;
    err = exec__record_decode(err, reply, &r, &found);
    if (found)
        s->record = tercet__pb__stream_record__unpack(NULL, r.data.len, r.data.data);
    if (err != TC_OK || (found && s->record == NULL))
        exec__storage_error(op, err != TC_OK ? err : TC_ECORRUPT, NULL);
    else if (!found || !is_stream(s->record->capture) ||
             !tc_slice_eq(tc_slice_str(s->record->table), t.table))
        exec__fail(op, API_RESOURCE_NOT_FOUND,
                   "Requested resource not found: Stream: %.*s not found", TC_SLICE_ARGS(t.arn));
    else if (op->req->op->op == API_OP_GET_POLICY)
        get(op, s->record->capture->policy);
    else
        change_stream(op, r.version);
}

/* Takes ownership of `table`. */
static void read_old_stream(struct exec_op *op, Tercet__Pb__TableDescriptor *table) {
    struct target t = target_of(op);
    struct old_stream *s = tc_arena_calloc(op->req->arena, 1, sizeof *s);
    TC_ASSERT(s != NULL);
    s->name = stream_name(proto_arena_text(op->req->arena, t.table), t.stream_id);
    s->table = table;
    op->state = s;
    op->free_state = free_old_stream;
    exec__record_read(op, SYSTEM_KIND_STREAM, tc_slice_str(s->name.text), on_stream_read, 0);
}

/* ---- finding the policy */

static void on_table_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                          const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    struct target t = target_of(op);
    struct system_record r;
    bool found;
    (void)partition;
    if (t.is_stream && exec__record_decode(err, reply, &r, &found) == TC_OK && !found) {
        read_old_stream(op, NULL);
        return;
    }
    Tercet__Pb__TableDescriptor *d =
        exec__table_decode(op, EXEC_MISSING_TABLE, t.table, err, reply);
    if (d == NULL)
        return;
    if (!lists_target(op, d)) {
        read_old_stream(op, d);
        return;
    }
    if (op->req->op->op == API_OP_GET_POLICY)
        get(op, policy_in(op, d));
    else
        change_table(op);
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
}

static void read_table(struct exec_op *op) {
    exec__table_read(op, target_of(op).table, on_table_read);
}

void exec__resource_policy(struct exec_op *op) {
    const struct api_resource_policy *in = op->req->input;
    exec__require_policies(op, in->policy, read_table);
}
