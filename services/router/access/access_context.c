/* The condition keys of DynamoDB, and those of tags. lib/iam supplies all other aws: keys. */
#include "router/access/access_private.h"

#include "schema/capture.h"

#define ABSENT ((struct policy_values){0})

void access__context_deinit(struct access_context *c) {
    tc_buf_deinit(&c->attributes);
    for (size_t i = 0; i < EXPR_KEY_PARTS_MAX; i++)
        tc_buf_deinit(&c->keys[i]);
    tc_buf_deinit(&c->scratch);
}

static struct policy_values values_of(const struct tc_buf *slices) {
    return (struct policy_values){(const void *)slices->data,
                                  slices->len / sizeof(struct tc_slice)};
}

static struct policy_values one_value(struct access_context *c, const char *text) {
    if (text == NULL)
        return ABSENT;
    struct tc_slice *value = access__alloc(c->a, sizeof *value);
    *value = tc_slice_str(text);
    return (struct policy_values){value, 1};
}

/* ---- items */

static const char *single_valued_key(struct access_context *c, struct tc_slice name) {
    static const char *const selects[] = {NULL, "ALL_ATTRIBUTES", "ALL_PROJECTED_ATTRIBUTES",
                                          "SPECIFIC_ATTRIBUTES", "COUNT"};
    static const char *const returns[] = {NULL,          "NONE",    "ALL_OLD",
                                          "UPDATED_OLD", "ALL_NEW", "UPDATED_NEW"};
    static const char *const capacities[] = {NULL, "INDEXES", "TOTAL", "NONE"};
    const struct access_items *items = c->need->items;
    if (tc_slice_eq(name, TC_SLICE_LIT("select")))
        return selects[items->select];
    if (tc_slice_eq(name, TC_SLICE_LIT("returnvalues")))
        return returns[items->return_values];
    if (tc_slice_eq(name, TC_SLICE_LIT("returnconsumedcapacity")))
        return capacities[items->return_capacity];
    if (tc_slice_eq(name, TC_SLICE_LIT("enclosingoperation")))
        return items->is_enclosed ? c->a->req->op->name : NULL;
    if (!tc_slice_eq(name, TC_SLICE_LIT("fulltablescan")))
        return NULL;
    access__find_keys(c);
    return c->full_scan;
}

static struct policy_values item_key(struct access_context *c, struct tc_slice name) {
    static const char *const parts[EXPR_KEY_PARTS_MAX] = {
        "firstpartitionkeyvalues", "secondpartitionkeyvalues", "thirdpartitionkeyvalues",
        "fourthpartitionkeyvalues"};
    if (tc_slice_eq(name, TC_SLICE_LIT("leadingkeys")))
        return access__partition_keys(c, 0);
    if (tc_slice_eq(name, TC_SLICE_LIT("attributes")))
        return access__attributes(c);
    for (size_t i = 0; i < EXPR_KEY_PARTS_MAX; i++)
        if (tc_slice_eq(name, tc_slice_str(parts[i])))
            return access__partition_keys(c, i);
    return one_value(c, single_valued_key(c, name));
}

/* ---- scalable targets */

static struct policy_values target_key(struct access_context *c, struct tc_slice name) {
    if (tc_slice_eq(name, TC_SLICE_LIT("service-namespace")))
        return one_value(c, ACCESS_SERVICE);
    if (tc_slice_eq(name, TC_SLICE_LIT("scalable-dimension")))
        return one_value(c, schema_target_dimension(*c->need->target));
    return ABSENT;
}

/* ---- tags. Condition keys ignore case and tag keys do not, so several tags may match. */

static void add_value(struct access_context *c, struct tc_slice value) {
    tc_buf_append(&c->scratch, &value, sizeof value);
}

static struct policy_values added_values(struct access_context *c) {
    struct policy_values values = values_of(&c->scratch);
    values.items = (const void *)ACCESS_JOIN(c->a, tc_buf_slice(&c->scratch)).data;
    return values;
}

static struct policy_values stored_tag(struct access_context *c, Tercet__Pb__Tag *const *tags,
                                       size_t count, struct tc_slice key) {
    for (size_t i = 0; i < count; i++)
        if (tc_ascii_eq(tc_slice_str(tags[i]->key), key))
            add_value(c, tc_slice_str(tags[i]->value));
    return added_values(c);
}

static struct policy_values table_tag(struct access_context *c, struct tc_slice key) {
    return c->descriptor ? stored_tag(c, c->descriptor->tags, c->descriptor->n_tags, key) : ABSENT;
}

/* A stream that is older than the table belongs to a deleted table with the same name. */
static bool belongs_to(uint64_t stream_id, const Tercet__Pb__TableDescriptor *d) {
    return d && (stream_id >= d->created_ms || schema_find_capture(d, stream_id));
}

/* The table's tag is used only in the second round, so it can deny access but never grant it. */
static struct policy_values stream_tag(struct access_context *c, struct tc_slice key) {
    const struct policy_values own =
        c->stream ? stored_tag(c, c->stream->tags, c->stream->n_tags, key) : ABSENT;
    if (own.count > 0 || !belongs_to(c->need->stream_id, c->descriptor))
        return own;
    const struct policy_values inherited = table_tag(c, key);
    c->lacks_table_tag |= inherited.count > 0;
    return c->round > 0 ? inherited : ABSENT;
}

static struct policy_values resource_tag(struct access_context *c, struct tc_slice key) {
    const struct schema_target_key *target = c->need->target;
    if (target == NULL)
        return c->need->is_stream ? stream_tag(c, key) : table_tag(c, key);
    const Tercet__Pb__ScalableTarget *t =
        c->descriptor ? schema_find_target(c->descriptor, *target) : NULL;
    return t ? stored_tag(c, t->tags, t->n_tags, key) : ABSENT;
}

static struct policy_values request_tag(struct access_context *c, struct tc_slice key) {
    const struct api_tag *tags = c->need->new_tags->items;
    for (size_t i = 0; i < c->need->new_tags->count; i++)
        if (tc_ascii_eq(tags[i].key, key))
            add_value(c, tags[i].value);
    return added_values(c);
}

static struct policy_values tag_keys(struct access_context *c) {
    const struct access_need *need = c->need;
    if (need->removed_tags)
        return (struct policy_values){need->removed_tags->items, need->removed_tags->count};
    for (size_t i = 0; need->new_tags && i < need->new_tags->count; i++)
        add_value(c, ((const struct api_tag *)need->new_tags->items)[i].key);
    return added_values(c);
}

static bool cut_prefix(struct tc_slice *key, struct tc_slice prefix) {
    if (!tc_slice_has_prefix(*key, prefix))
        return false;
    *key = tc_slice_from(*key, prefix.len);
    return true;
}

struct policy_values access__lookup(void *user, struct tc_slice key) {
    struct access_context *c = user;
    tc_buf_clear(&c->scratch);
    if (cut_prefix(&key, TC_SLICE_LIT(ACCESS_SERVICE ":")))
        return c->need->items ? item_key(c, key) : ABSENT;
    if (cut_prefix(&key, TC_SLICE_LIT("aws:resourcetag/")))
        return resource_tag(c, key);
    if (cut_prefix(&key, TC_SLICE_LIT("application-autoscaling:")))
        return c->need->target ? target_key(c, key) : ABSENT;
    if (cut_prefix(&key, TC_SLICE_LIT("aws:requesttag/")))
        return c->need->new_tags ? request_tag(c, key) : ABSENT;
    return tc_slice_eq(key, TC_SLICE_LIT("aws:tagkeys")) ? tag_keys(c) : ABSENT;
}
