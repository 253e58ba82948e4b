/* The four operations of DynamoDB Streams. Each is one call to a tercet-streams daemon. Consumers
 * take "not found" for the end of a shard, so every other failure must be a server error. */
#include "base/hash.h"
#include "base/minmax.h"
#include "proto/methods.h"
#include "router/exec/backups/exec_recovery.h"
#include "router/exec/exec_checksum.h"
#include "router/exec/streams/exec_settle.h"
#include "router/exec/streams/exec_streams_reply.h"

#include <time.h>

enum {
    TOKEN_GROUP_DIGITS = 16,
    TIME_TEXT_BYTES = 48,
};

struct method {
    const char *name;
    const ProtobufCMessageDescriptor *reply_type;
    void (*respond)(struct exec_op *op, const void *reply);
};

/* The op's state, in the request's arena. */
struct reading {
    const struct method *method;
    struct api_stream_arn stream;
    Tercet__Pb__StreamRef ref;
};

static struct reading *begin_reading(struct exec_op *op, const struct method *method) {
    struct reading *r = tc_arena_calloc(op->req->arena, 1, sizeof *r);
    TC_ASSERT(r != NULL);
    r->method = method;
    op->state = r;
    return r;
}

static char *c_string(struct exec_op *op, struct tc_slice text) {
    char *copy = tc_arena_calloc(op->req->arena, 1, text.len + 1);
    TC_ASSERT(copy != NULL);
    if (text.len > 0)
        memcpy(copy, text.data, text.len);
    return copy;
}

static Tercet__Pb__StreamRef *stream_ref(struct exec_op *op) {
    struct reading *r = op->state;
    tercet__pb__stream_ref__init(&r->ref);
    r->ref.table = c_string(op, r->stream.table);
    r->ref.capture_id = r->stream.id;
    return &r->ref;
}

static uint32_t page_limit(struct api_integer requested, uint32_t max) {
    return requested.set ? (uint32_t)min_u64((uint64_t)requested.value, max) : max;
}

static void fail_invalid_reply(struct exec_op *op) {
    exec__streams_outage(op, TC_ECORRUPT, TC_SLICE_LIT("the daemon sent an invalid response"));
}

static void complete_if_valid(struct exec_op *op, bool valid) {
    if (valid)
        exec__complete(op);
    else
        fail_invalid_reply(op);
}

static void on_reply(void *user, tc_err err, struct tc_slice payload) {
    struct exec_op *op = user;
    const struct reading *r = op->state;
    if (err != TC_OK) {
        exec__streams_outage(op, err, payload);
        return;
    }
    ProtobufCMessage *reply = proto_checksum_unpack(r->method->reply_type, payload);
    if (reply == NULL) {
        fail_invalid_reply(op);
        return;
    }
    r->method->respond(op, reply);
    protobuf_c_message_free_unpacked(reply, NULL);
}

static void call_daemon(struct exec_op *op, const ProtobufCMessage *request, struct tc_slice key) {
    const struct reading *r = op->state;
    const struct streams_call call = {.method = r->method->name,
                                      .request = request,
                                      .key = tc_hash64(key, 0),
                                      .attempt_ms = STREAMS_ATTEMPT_MS,
                                      .deadline_ns = op->deadline_ns,
                                      .done = on_reply,
                                      .user = op,
                                      .trace = op->req->trace};
    if (op->exec->streams)
        streams_client_call(op->exec->streams, &call);
    else
        exec__fail(op, API_INTERNAL_SERVER_ERROR, EXEC_NO_STREAMS_TEXT);
}

/* ---- faults */

static void fail_no_stream(struct exec_op *op) {
    const struct reading *r = op->state;
    exec__fail(op, API_RESOURCE_NOT_FOUND, "Requested resource not found: Stream: %.*s not found",
               TC_SLICE_ARGS(r->stream.text));
}

/* If the notification of a new capture was lost, the table names a stream that the daemons do not
 * know yet. */
static void on_unknown_stream_table(struct route_call *call, tc_err err,
                                    const ProtobufCMessage *reply,
                                    const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    const struct reading *r = op->state;
    struct system_record record;
    bool found;
    (void)partition;
    if (exec__record_decode(err, reply, &record, &found) == TC_OK && !found) {
        fail_no_stream(op);
        return;
    }
    Tercet__Pb__TableDescriptor *d =
        exec__table_decode(op, EXEC_MISSING_TABLE, r->stream.table, err, reply);
    if (d == NULL)
        return;
    const Tercet__Pb__Capture *capture = schema_find_capture(d, r->stream.id);
    exec__settle_in_background(op->exec, d);
    if (capture && schema_wants_capture(d, capture))
        exec__streams_outage(op, TC_ESTALE, TC_SLICE_LIT("the stream is being enabled"));
    else
        fail_no_stream(op);
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
}

/* Triggers and the console take the sequence number from this message. */
static void fail_at_gap(struct exec_op *op, const char *resume_after) {
    exec__fail(op, API_TRIMMED_DATA_ACCESS,
               "The data you are trying to access has been trimmed. To skip the lost records, "
               "continue with AFTER_SEQUENCE_NUMBER %s",
               resume_after);
}

/* TercetShardEnded tells triggers that this router would have named a gap's end. */
static void fail_with_fault(struct exec_op *op, Tercet__Pb__StreamFault fault) {
    const struct reading *r = op->state;
    if (fault == TERCET__PB__STREAM_FAULT__FAULT_NO_STREAM)
        exec__table_read(op, r->stream.table, on_unknown_stream_table);
    else if (fault == TERCET__PB__STREAM_FAULT__FAULT_NO_SHARD)
        exec__fail(op, API_RESOURCE_NOT_FOUND,
                   "Requested resource not found: Shard does not exist");
    else if (fault == TERCET__PB__STREAM_FAULT__FAULT_TRIMMED)
        exec__fail_with(op, API_TRIMMED_DATA_ACCESS,
                        TC_SLICE_LIT("The data you are trying to access has been trimmed"),
                        TC_SLICE_LIT(",\"TercetShardEnded\":true"));
    else if (fault == TERCET__PB__STREAM_FAULT__FAULT_ITERATOR_INVALID)
        exec__fail(op, API_VALIDATION, "Invalid ShardIterator");
    else if (fault == TERCET__PB__STREAM_FAULT__FAULT_SEQUENCE_INVALID)
        exec__fail(op, API_VALIDATION, "Invalid SequenceNumber for the shard");
    else
        fail_invalid_reply(op);
}

static const char *time_text(uint64_t unix_ms, char text[TIME_TEXT_BYTES]) {
    time_t seconds = (time_t)(unix_ms / 1000);
    struct tm t;
    bool formatted = gmtime_r(&seconds, &t) &&
                     strftime(text, TIME_TEXT_BYTES, "%a %b %d %H:%M:%S UTC %Y", &t) > 0;
    return formatted ? text : "unknown";
}

static void fail_expired(struct exec_op *op, uint64_t issued_ms) {
    char issued[TIME_TEXT_BYTES], now[TIME_TEXT_BYTES];
    exec__fail(op, API_EXPIRED_ITERATOR,
               "Iterator expired. The iterator was created at time %s while right now it is %s "
               "which is further in the future than the tolerated delay of 900000 milliseconds.",
               time_text(issued_ms, issued), time_text(exec_wall_ms(op->exec), now));
}

/* Set the op's stream. On failure, responds with an error and returns false. */
static bool parse_stream(struct exec_op *op, struct tc_slice arn) {
    struct reading *r = op->state;
    if (!api_stream_arn_read(arn, &r->stream))
        exec__fail(op, API_VALIDATION, "Invalid StreamArn");
    else if (r->stream.id == 0)
        fail_no_stream(op);
    else
        return true;
    return false;
}

/* ---- ListStreams */

static void complete_empty_list(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                                const Tercet__Pb__TableCount *count) {
    (void)count;
    if (op->exec->streams == NULL && d->n_captures > 0)
        exec__fail(op, API_INTERNAL_SERVER_ERROR, EXEC_NO_STREAMS_TEXT);
    else
        exec__complete(op);
}

/* Streams outlive their table, so a missing table is an error only if it has none. */
static void respond_with_streams(struct exec_op *op, const void *message) {
    const struct api_list_streams *in = op->req->input;
    const Tercet__Pb__ListStreamsReply *reply = message;
    bool valid = exec__write_streams(op->req->out, op->req->region, reply);
    if (valid && reply->n_streams == 0 && in->table_name.data && in->start_arn.data == NULL)
        exec__table_describe(op, in->table_name, complete_empty_list, /* waits= */ false);
    else
        complete_if_valid(op, valid);
}

void exec__list_streams(struct exec_op *op) {
    static const struct method method = {
        RPC_STREAMS_LIST, &tercet__pb__list_streams_reply__descriptor, respond_with_streams};
    const struct api_list_streams *in = op->req->input;
    struct reading *r = begin_reading(op, &method);
    if (in->start_arn.data &&
        (!api_stream_arn_read(in->start_arn, &r->stream) || r->stream.id == 0)) {
        exec__fail(op, API_VALIDATION, "Invalid ExclusiveStartStreamArn");
        return;
    }
    if (op->exec->streams == NULL) { /* tools list streams even in a cluster that has none */
        respond_with_streams(op,
                             &(Tercet__Pb__ListStreamsReply)TERCET__PB__LIST_STREAMS_REPLY__INIT);
        return;
    }
    Tercet__Pb__ListStreamsRequest request;
    tercet__pb__list_streams_request__init(&request);
    request.table = c_string(op, in->table_name);
    request.after = in->start_arn.data ? stream_ref(op) : NULL;
    request.limit = page_limit(in->limit, API_STREAMS_PAGE_MAX);
    call_daemon(op, &request.base, tc_slice_str(request.table));
}

/* ---- DescribeStream */

static void respond_with_stream(struct exec_op *op, const void *message) {
    const struct reading *r = op->state;
    const Tercet__Pb__DescribeStreamReply *reply = message;
    if (reply->fault)
        fail_with_fault(op, reply->fault);
    else
        complete_if_valid(op, exec__write_stream(op->req->out, &r->stream, reply));
}

void exec__describe_stream(struct exec_op *op) {
    static const struct method method = {
        RPC_STREAMS_DESCRIBE, &tercet__pb__describe_stream_reply__descriptor, respond_with_stream};
    const struct api_describe_stream *in = op->req->input;
    const struct reading *r = begin_reading(op, &method);
    if (!parse_stream(op, in->arn))
        return;
    Tercet__Pb__DescribeStreamRequest request;
    tercet__pb__describe_stream_request__init(&request);
    request.stream = stream_ref(op);
    request.after_shard_id = c_string(op, in->start_shard_id);
    request.limit = page_limit(in->limit, API_STREAMS_PAGE_MAX);
    if (in->filter)
        request.parent_shard_id = c_string(op, in->filter->shard_id);
    call_daemon(op, &request.base, r->stream.table);
}

/* ---- GetShardIterator */

static void respond_with_iterator(struct exec_op *op, const void *message) {
    const struct reading *r = op->state;
    const Tercet__Pb__GetIteratorReply *reply = message;
    if (reply->resume_after[0])
        fail_at_gap(op, reply->resume_after);
    else if (reply->fault)
        fail_with_fault(op, reply->fault);
    else
        complete_if_valid(op, exec__write_iterator(op->req->out, &r->stream, reply));
}

void exec__get_iterator(struct exec_op *op) {
    static const struct method method = {RPC_STREAMS_GET_ITERATOR,
                                         &tercet__pb__get_iterator_reply__descriptor,
                                         respond_with_iterator};
    static const Tercet__Pb__IteratorType types[] = {
        [API_ITERATOR_TRIM_HORIZON] = TERCET__PB__ITERATOR_TYPE__ITERATOR_TRIM_HORIZON,
        [API_ITERATOR_LATEST] = TERCET__PB__ITERATOR_TYPE__ITERATOR_LATEST,
        [API_ITERATOR_AT_SEQUENCE] = TERCET__PB__ITERATOR_TYPE__ITERATOR_AT_SEQUENCE,
        [API_ITERATOR_AFTER_SEQUENCE] = TERCET__PB__ITERATOR_TYPE__ITERATOR_AFTER_SEQUENCE,
        [API_ITERATOR_AT_TIMESTAMP] = TERCET__PB__ITERATOR_TYPE__ITERATOR_AT_TIMESTAMP,
    };
    const struct api_get_iterator *in = op->req->input;
    const struct reading *r = begin_reading(op, &method);
    if (!parse_stream(op, in->arn))
        return;
    Tercet__Pb__GetIteratorRequest request;
    tercet__pb__get_iterator_request__init(&request);
    request.stream = stream_ref(op);
    request.shard_id = c_string(op, in->shard_id);
    request.type = types[in->type];
    request.sequence = c_string(op, in->sequence);
    request.timestamp_ms = in->timestamp.data ? exec__time_ms(in->timestamp) : 0;
    request.now_ms = exec_wall_ms(op->exec);
    call_daemon(op, &request.base, r->stream.table);
}

/* ---- GetRecords */

static void write_records(struct exec_op *op, const Tercet__Pb__GetRecordsReply *reply) {
    const struct reading *r = op->state;
    op->output.source = &reply->base;
    complete_if_valid(op, exec__write_records(op->req->out, &r->stream, reply));
}

static void respond_with_records(struct exec_op *op, const void *message) {
    const Tercet__Pb__GetRecordsReply *reply = message;
    if (reply->fault == TERCET__PB__STREAM_FAULT__FAULT_ITERATOR_EXPIRED)
        fail_expired(op, reply->issued_ms);
    else if (reply->resume_after[0])
        fail_at_gap(op, reply->resume_after);
    else if (reply->fault)
        fail_with_fault(op, reply->fault);
    else
        write_records(op, reply);
}

void exec__get_records(struct exec_op *op) {
    static const struct method method = {
        RPC_STREAMS_GET_RECORDS, &tercet__pb__get_records_reply__descriptor, respond_with_records};
    const struct api_get_records *in = op->req->input;
    struct reading *r = begin_reading(op, &method);
    struct tc_slice token;
    if (!api_iterator_read(in->iterator, &r->stream, &token)) {
        fail_with_fault(op, TERCET__PB__STREAM_FAULT__FAULT_ITERATOR_INVALID);
        return;
    }
    Tercet__Pb__GetRecordsRequest request;
    tercet__pb__get_records_request__init(&request);
    request.stream = stream_ref(op);
    request.token = c_string(op, token);
    request.limit = page_limit(in->limit, API_STREAM_RECORDS_MAX);
    request.now_ms = exec_wall_ms(op->exec);
    call_daemon(op, &request.base, tc_slice(token.data, min_u64(token.len, TOKEN_GROUP_DIGITS)));
}
