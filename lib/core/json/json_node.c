#include "core/json/json_node.h"

static const struct json_node *find(const struct json_node *object, struct tc_slice key) {
    const struct json_node *member = object->first;
    while (member && !tc_slice_eq(member->key, key))
        member = member->next;
    return member;
}

static tc_err read_node(struct json_reader *r, struct json_node **ret_node);

static tc_err read_children(struct json_reader *r, struct json_node *parent) {
    const bool is_object = parent->type == JSON_OBJECT;
    TC_TRY(is_object ? json_object_begin(r) : json_array_begin(r));
    for (const struct json_node **link = &parent->first;; parent->count++) {
        struct tc_slice key = TC_SLICE_EMPTY;
        bool more;
        TC_TRY(is_object ? json_object_next(r, &more, &key) : json_array_next(r, &more));
        if (!more)
            return TC_OK;
        if (is_object && parent->count == JSON_NODE_KEYS_MAX)
            return TC_ELIMIT;
        if (is_object && find(parent, key))
            return TC_EEXISTS;
        struct json_node *child;
        TC_TRY(read_node(r, &child));
        child->key = key;
        *link = child;
        link = &child->next;
    }
}

/* The reader limits the depth of the recursion. */
static tc_err read_node(struct json_reader *r, struct json_node **ret_node) {
    struct json_node *node = tc_arena_calloc(r->arena, 1, sizeof *node);
    if (node == NULL)
        return TC_ENOMEM;
    node->type = json_peek(r);
    const uint8_t *start = r->at;
    if (node->type == JSON_OBJECT || node->type == JSON_ARRAY)
        TC_TRY(read_children(r, node));
    else
        TC_TRY(node->type == JSON_STRING ? json_string(r, &node->text) : json_skip(r));
    node->raw = tc_slice(start, (size_t)(r->at - start));
    if (node->type != JSON_STRING)
        node->text = node->raw;
    *ret_node = node;
    return TC_OK;
}

tc_err json_node_parse(struct tc_slice document, struct tc_arena *arena,
                       const struct json_node **ret_root, size_t *ret_error_offset) {
    const struct tc_slice mark = TC_SLICE_LIT("\xef\xbb\xbf");
    const size_t skipped = tc_slice_has_prefix(document, mark) ? mark.len : 0;
    struct json_reader r =
        json_reader(tc_slice_from(document, skipped), arena, JSON_NODE_DEPTH_MAX);
    struct json_node *root = NULL;
    tc_err err = read_node(&r, &root);
    if (err == TC_OK)
        err = json_end(&r);
    if (err == TC_OK)
        *ret_root = root;
    else if (ret_error_offset)
        *ret_error_offset = skipped + (r.err ? r.error_offset : (size_t)(r.at - r.start));
    return err;
}

const struct json_node *json_node_get(const struct json_node *node, const char *key) {
    return node->type == JSON_OBJECT ? find(node, tc_slice_str(key)) : NULL;
}

struct tc_slice json_node_string(const struct json_node *node, const char *key) {
    const struct json_node *member = json_node_get(node, key);
    return member && member->type == JSON_STRING ? member->text : TC_SLICE_EMPTY;
}

bool json_node_is(const struct json_node *node, const char *text) {
    return node && node->type == JSON_STRING && tc_slice_eq(node->text, tc_slice_str(text));
}
