/* TagResource, UntagResource, ListTagsOfResource. */
#include "router/exec/policies/exec_stream_property.h"
#include "router/exec/records/exec_level.h"
#include "router/exec/replicas/exec_replica_view.h"
#include "router/exec/tables/exec_settings.h"
#include "router/exec/tables/exec_table.h"

#include "core/cluster/format_levels.h"
#include "schema/arn.h"

#include <stdlib.h>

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
    Tercet__Pb__Tag *t = malloc(sizeof *t);
    TC_ASSERT(t != NULL);
    tercet__pb__tag__init(t);
    exec__set_text(&t->key, key);
    return t;
}

static void put_tag(struct tag_set set, const struct api_tag *tag) {
    bool found;
    size_t at = find_tag(set, tag->key, &found);
    if (!found) {
        *set.tags = realloc(*set.tags, (*set.count + 1) * sizeof **set.tags);
        TC_ASSERT(*set.tags != NULL);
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
    const struct api_tag_resource *tag = op->req->input;
    const struct api_untag_resource *untag = op->req->input;
    const struct api_list_tags *list = op->req->input;
    if (op->req->op->op == API_OP_LIST_TAGS)
        return list->arn;
    return op->req->op->op == API_OP_TAG_RESOURCE ? tag->arn : untag->arn;
}

static enum api_error change_tags(struct exec_op *op, struct tag_set set) {
    const struct api_tag_resource *tag = op->req->input;
    const struct api_untag_resource *untag = op->req->input;
    if (op->req->op->op == API_OP_TAG_RESOURCE)
        return add_tags(&op->diag, &tag->tags, set);
    drop_tags(&untag->keys, set);
    return API_OK;
}

static void respond_with_tags(struct exec_op *op, Tercet__Pb__Tag *const *tags, size_t count) {
    api_write_tags_begin(op->req->out);
    for (size_t i = 0; i < count; i++)
        api_write_tag(op->req->out, tc_slice_str(tags[i]->key), tc_slice_str(tags[i]->value));
    api_write_tags_end(op->req->out);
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
