/* TagResource, UntagResource, ListTagsOfResource. */
#include "router/access/access_private.h"
#include "router/api/decode/api_decode.h"
#include "router/api/decode/api_shapes_private.h"
#include "router/api/streams/api_stream_arn.h"
#include "router/exec/policies/exec_stream_property.h"
#include "router/exec/records/exec_level.h"
#include "router/exec/replicas/exec_replica_view.h"
#include "router/exec/tables/exec_settings.h"
#include "router/exec/tables/exec_table.h"

#include "base/array.h"
#include "core/cluster/format_levels.h"
#include "core/json/json.h"
#include "schema/arn.h"

#include <stdio.h>

/* ---- parameters */

struct tag_request {
    struct tc_slice arn;  /* of a table or a stream */
    struct api_list tags; /* of api_tag */
    struct api_slices keys;
    struct tc_slice next_token;
};

#define ARN_ROW(type) {"ResourceArn", API_KIND_STRING, 0, AT(type, arn), NULL, NULL, 1, 1283}

static const struct api_field tag_resource_rows[] = {
    ARN_ROW(tag_request),
    {"Tags", API_KIND_STRUCT_LIST, API_REQUIRED, AT(tag_request, tags), &api__shape_tag, NULL, 0,
     0},
};
SHAPE(api_shape_tag_resource, tag_resource_rows, tag_request);

static const struct api_field untag_resource_rows[] = {
    ARN_ROW(tag_request),
    {"TagKeys", API_KIND_STRING_LIST, API_REQUIRED, AT(tag_request, keys), NULL, NULL, 0, 0},
};
SHAPE(api_shape_untag_resource, untag_resource_rows, tag_request);

static const struct api_field list_tags_rows[] = {
    ARN_ROW(tag_request),
    STRING_ROW("NextToken", tag_request, next_token),
};
SHAPE(api_shape_list_tags, list_tags_rows, tag_request);

/* ---- validation */

/* ARNs of other accounts or services are denied, without revealing whether the resource exists. */
static bool deny_access(struct api_decoder *d, const char *op, struct tc_slice arn) {
    char text[512];
    (void)snprintf(text, sizeof text,
                   "User is not authorized to perform: dynamodb:%s on resource: %.*s", op,
                   TC_SLICE_ARGS(api_quotable(arn)));
    return api_reject(d, API_ACCESS_DENIED, text);
}

static bool check_arn(struct api_decoder *d, const char *op, struct tc_slice arn) {
    struct tc_slice name;
    struct api_stream_arn stream;
    if (arn.data == NULL)
        return api_invalid(d, "Invalid TableArn");
    if (!tc_slice_has_prefix(arn, TC_SLICE_LIT("arn:")))
        return api_invalid(
            d, "One or more parameter values were invalid: ARNs must start with 'arn:': %.*s",
            TC_SLICE_ARGS(api_quotable(arn)));
    if (api_arn_foreign(arn))
        return deny_access(d, op, arn);
    if (!api_arn_table(arn, &name) && !api_stream_arn_read(arn, &stream))
        return api_invalid(d, "Invalid TableArn: Invalid ResourceArn provided as input %.*s",
                           TC_SLICE_ARGS(api_quotable(arn)));
    return true;
}

bool api_check_tag_resource(struct api_decoder *d, const void *input) {
    const struct tag_request *in = input;
    if (!check_arn(d, "TagResource", in->arn))
        return false;
    if (in->tags.count == 0)
        return api_invalid(d, "Atleast one Tag needs to be provided as Input.");
    return api_check_tags(d, &in->tags);
}

bool api_check_untag_resource(struct api_decoder *d, const void *input) {
    const struct tag_request *in = input;
    if (!check_arn(d, "UntagResource", in->arn))
        return false;
    if (in->keys.count == 0)
        return api_invalid(d, "Atleast one Tag Key needs to be provided as Input.");
    return api_check_tag_keys(d, &in->keys);
}

/* All tags of a table fit in one response, so no NextToken is ever valid. */
bool api_check_list_tags(struct api_decoder *d, const void *input) {
    const struct tag_request *in = input;
    if (in->next_token.data != NULL)
        return api_invalid(d, "Invalid NextToken");
    return check_arn(d, "ListTagsOfResource", in->arn);
}

/* ---- permissions */

void access__tag(struct access_request *a) {
    const struct tag_request *in = a->req->input;
    access__need_resource(a, in->arn)->new_tags = &in->tags;
}

void access__untag(struct access_request *a) {
    const struct tag_request *in = a->req->input;
    access__need_resource(a, in->arn)->removed_tags = &in->keys;
}

void access__list_tags(struct access_request *a) {
    const struct tag_request *in = a->req->input;
    access__need_resource(a, in->arn);
}

/* ---- the tags in a record */

/* The malloc'd field of a table or a stream. */
struct tag_set {
    Tercet__Pb__Tag ***tags;
    size_t *count;
};

static size_t find_tag(struct tag_set set, struct tc_slice key, bool *ret_found) {
    size_t at = 0;
    int order = 1;
    while (at < *set.count && (order = tc_slice_cmp(tc_slice_str((*set.tags)[at]->key), key)) < 0)
        at++;
    *ret_found = at < *set.count && order == 0;
    return at;
}

static Tercet__Pb__Tag *new_tag(struct tc_slice key) {
    Tercet__Pb__Tag *t = tc_malloc(sizeof *t);
    tercet__pb__tag__init(t);
    exec__set_text(&t->key, key);
    return t;
}

static void put_tag(struct tag_set set, const struct api_tag *tag) {
    bool found;
    size_t at = find_tag(set, tag->key, &found);
    if (!found) {
        TC_RESIZE(*set.tags, *set.count + 1);
        memmove(*set.tags + at + 1, *set.tags + at, (*set.count - at) * sizeof **set.tags);
        (*set.tags)[at] = new_tag(tag->key);
        (*set.count)++;
    }
    exec__set_text(&(*set.tags)[at]->value, tag->value);
}

static enum api_error add_tags(struct tc_buf *diag, const struct api_list *tags,
                               struct tag_set set) {
    const struct api_tag *t = tags->items;
    for (size_t i = 0; i < tags->count; i++)
        put_tag(set, &t[i]);
    if (*set.count <= API_TAGS_MAX)
        return API_OK;
    return exec__reject(diag, API_VALIDATION,
                        "Number of Tags exceed the current limit for the provided ResourceArn");
}

static void drop_tags(const struct api_slices *keys, struct tag_set set) {
    for (size_t i = 0; i < keys->count; i++) {
        bool found;
        size_t at = find_tag(set, keys->items[i], &found);
        if (!found)
            continue;
        tercet__pb__tag__free_unpacked((*set.tags)[at], NULL);
        (*set.count)--;
        memmove(*set.tags + at, *set.tags + at + 1, (*set.count - at) * sizeof **set.tags);
    }
}

enum api_error exec__add_tags(const struct exec_settings *c, const struct api_list *tags,
                              Tercet__Pb__TableDescriptor *d) {
    return add_tags(c->diag, tags, (struct tag_set){&d->tags, &d->n_tags});
}

void exec__drop_tags(const struct api_slices *keys, Tercet__Pb__TableDescriptor *d) {
    drop_tags(keys, (struct tag_set){&d->tags, &d->n_tags});
}

/* ---- the operations */

static struct tc_slice arn_of(const struct exec_op *op) {
    const struct tag_request *in = op->req->input;
    return in->arn;
}

static enum api_error change_tags(struct exec_op *op, struct tag_set set) {
    const struct tag_request *in = op->req->input;
    if (op->req->op->op == API_OP_TAG_RESOURCE)
        return add_tags(&op->diag, &in->tags, set);
    drop_tags(&in->keys, set);
    return API_OK;
}

static void respond_with_tags(struct exec_op *op, Tercet__Pb__Tag *const *tags, size_t count) {
    struct tc_buf *out = op->req->out;
    json_begin(out);
    json_add_array(out, "Tags");
    for (size_t i = 0; i < count; i++) {
        json_add_object(out, NULL);
        json_add_string(out, "Key", tc_slice_str(tags[i]->key));
        json_add_string(out, "Value", tc_slice_str(tags[i]->value));
        json_close(out, "}");
    }
    json_close(out, "]}");
    exec__complete(op);
}

static void list_of_stream(struct exec_op *op, const Tercet__Pb__Capture *stream) {
    respond_with_tags(op, stream->tags, stream->n_tags);
}

static enum api_error change_stream(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                                    Tercet__Pb__Capture *stream) {
    (void)d;
    return change_tags(op, (struct tag_set){&stream->tags, &stream->n_tags});
}

const struct exec_stream_property exec__stream_tags = {
    .arn = arn_of,
    .read_op = API_OP_LIST_TAGS,
    .respond_to_read = list_of_stream,
    .change = change_stream,
};

/* Tags can be changed unless the table is being created or deleted. */
static enum api_error change_table(struct exec_op *op, Tercet__Pb__TableDescriptor *d) {
    enum api_error error = exec__local_status(d) == TERCET__PB__TABLE_STATUS__TABLE_UPDATING
                               ? API_OK
                               : exec__require_active(op, d);
    return error ? error : change_tags(op, (struct tag_set){&d->tags, &d->n_tags});
}

void exec__change_tags(struct exec_op *op) {
    if (exec__names_stream(op))
        exec__require_level(op, FORMAT_LEVEL_STREAM_TAGS, "Tags on streams", exec__stream_property);
    else
        exec__table_change(op, &(struct exec_change){.table_name = api_arn_name(arn_of(op)),
                                                     .missing = EXEC_MISSING_ARN,
                                                     .arn = arn_of(op),
                                                     .apply = change_table});
}

static void list_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                      const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    (void)partition;
    Tercet__Pb__TableDescriptor *d =
        exec__table_decode(op, EXEC_MISSING_ARN, arn_of(op), err, reply);
    if (d == NULL)
        return;
    respond_with_tags(op, d->tags, d->n_tags);
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
}

void exec__list_tags(struct exec_op *op) {
    if (exec__names_stream(op))
        exec__stream_property(op);
    else
        exec__table_read(op, api_arn_name(arn_of(op)), list_read);
}
