/* The needs of the operations on tables, their settings, their replicas and their streams. */
#include "router/access/access_private.h"

#include "router/api/api_unbuilt.h"
#include "router/api/replicas/api_replicas.h"
#include "router/api/streams/api_stream_arn.h"
#include "router/api/streams/api_types_streams.h"

static struct access_need *need_table(struct access_request *a, struct tc_slice name_or_arn) {
    return access__need_table(a, a->req->op->name, api_arn_name(name_or_arn), TC_SLICE_EMPTY);
}

/* A valid signature suffices. */
void access__nothing(struct access_request *a) {
    (void)a;
}

void access__account(struct access_request *a) {
    access__need(a, a->req->op->name, TC_SLICE_LIT("*"));
}

/* The resource is the table in the parameter TableName. */
void access__table(struct access_request *a) {
    const struct api_op_info *op = a->req->op;
    const struct api_shape *shape =
        op->op == API_OP_UNBUILT ? api_unbuilt_find(op->name)->shape : op->shape;
    for (size_t i = 0; i < shape->count; i++) {
        const void *member = (const char *)a->req->input + shape->fields[i].offset;
        if (strcmp(shape->fields[i].name, "TableName") == 0)
            need_table(a, *(const struct tc_slice *)member);
    }
    TC_ASSERT(a->needs != NULL);
}

void access__create_table(struct access_request *a) {
    const struct api_create_table *in = a->req->input;
    const struct api_arn table = {.table = in->table_name};
    access__need_arn(a, "CreateTable", table)->new_tags = &in->tags;
    if (in->tags.count > 0)
        access__need_arn(a, "TagResource", table)->new_tags = &in->tags;
    if (in->resource_policy.data)
        access__need_arn(a, "PutResourcePolicy", table)->new_tags = &in->tags;
}

void access__need_copy(struct access_request *a, struct api_arn table) {
    static const char *const actions[] = {"Scan",       "Query",      "GetItem",       "PutItem",
                                          "UpdateItem", "DeleteItem", "BatchWriteItem"};
    for (size_t i = 0; i < sizeof actions / sizeof *actions; i++)
        access__need_arn(a, actions[i], table);
}

/* The other region trusts this one's replicator, so its share of the work is authorized here. */
static void need_replica(struct access_request *a, struct tc_slice table,
                         const struct api_replica_update *u) {
    if (u->create) {
        const struct api_arn replica = {.region = u->create->region, .table = table};
        access__need_arn(a, "CreateTable", replica);
        access__need_arn(a, "CreateTableReplica", replica);
        access__need_copy(a, replica);
    }
    if (u->del) {
        const struct api_arn replica = {.region = u->del->region, .table = table};
        access__need_arn(a, "DeleteTable", replica);
        access__need_arn(a, "DeleteTableReplica", replica);
    }
    if (u->update)
        access__need_arn(a, "UpdateTable", (struct api_arn){u->update->region, .table = table});
    if (u->disassociate)
        access__need_arn(a, "DisassociateTableReplica",
                         (struct api_arn){u->disassociate->region, .table = table});
}

void access__update_table(struct access_request *a) {
    const struct api_update_table *in = a->req->input;
    const struct api_replica_update *updates = in->replica_updates.items;
    const struct access_need *own = need_table(a, in->table_name);
    for (size_t i = 0; i < in->replica_updates.count; i++)
        need_replica(a, in->table_name, &updates[i]);
    /* The local table's policy applies if the replica is the local one. */
    for (struct access_need *need = own->next; need; need = need->next)
        need->uses_record = own->uses_record && tc_slice_eq(need->resource, own->resource);
}

void access__insights(struct access_request *a) {
    const struct api_insights *in = a->req->input;
    access__need_table(a, a->req->op->name, in->table_name, in->index_name);
}

/* Records are delivered with the cluster's credentials, so the caller must be allowed to send them.
 */
void access__enable_kinesis(struct access_request *a) {
    const struct api_kinesis *in = a->req->input;
    need_table(a, in->table_name);
    access__need(a, "kinesis:PutRecords", in->arn);
}

/* ---- streams */

static void need_stream(struct access_request *a, struct tc_slice text) {
    struct api_stream_arn stream;
    struct api_arn arn;
    if (!api_stream_arn_read(text, &stream) || !api_arn_read(text, "stream", &arn)) {
        access__account(a);
        return;
    }
    arn.region = TC_SLICE_EMPTY;
    struct access_need *need = access__need_arn(a, a->req->op->name, arn);
    need->uses_record = need->is_stream = true;
    need->stream_id = stream.id;
}

void access__describe_stream(struct access_request *a) {
    const struct api_describe_stream *in = a->req->input;
    need_stream(a, in->arn);
}

void access__get_iterator(struct access_request *a) {
    const struct api_get_iterator *in = a->req->input;
    need_stream(a, in->arn);
}

/* An iterator grants nothing. tercet-streams reads only shards of the stream that it names. */
void access__get_records(struct access_request *a) {
    const struct api_get_records *in = a->req->input;
    struct api_stream_arn stream;
    struct tc_slice token;
    need_stream(a, api_iterator_read(in->iterator, &stream, &token) ? stream.text : TC_SLICE_EMPTY);
}

/* ---- operations on a table or a stream */

struct access_need *access__need_resource(struct access_request *a, struct tc_slice arn) {
    struct api_stream_arn stream;
    if (!api_stream_arn_read(arn, &stream))
        return need_table(a, arn);
    need_stream(a, arn);
    return a->last;
}

void access__resource_policy(struct access_request *a) {
    const struct api_resource_policy *in = a->req->input;
    access__need_resource(a, in->arn);
}

/* ---- operations that are not implemented */

void access__global_table(struct access_request *a) {
    const struct api_unbuilt_input *in = a->req->input;
    struct tc_slice path = ACCESS_JOIN(a, TC_SLICE_LIT("global-table/"), in->resource);
    access__need(a, a->req->op->name, access__arn(a, TC_SLICE_EMPTY, path));
}
