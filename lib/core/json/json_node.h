/* Reads a small JSON document into a tree, for callers that need its members in any order.
 *
 * Unlike the pull reader, this rejects duplicate keys: in a policy or a token, two programs must
 * not see different values. A leading byte order mark is ignored.
 */
#ifndef TC_CORE_JSON_NODE_H
#define TC_CORE_JSON_NODE_H

#include "core/json/json.h"

enum {
    JSON_NODE_DEPTH_MAX = 16,
    JSON_NODE_KEYS_MAX = 256, /* in one object */
};

struct json_node {
    enum json_type type;
    struct tc_slice key;           /* if the parent is an object */
    struct tc_slice raw;           /* the value as written */
    struct tc_slice text;          /* the content of a string; otherwise the same as `raw` */
    const struct json_node *first; /* the children of an object or array */
    size_t count;
    const struct json_node *next; /* the next sibling */
};

/* The tree points into `document` and the arena.
 *    ret_error_offset  where reading stopped; may be NULL
 *    Errors            TC_EINVAL   invalid JSON
 *                      TC_EEXISTS  a duplicate key
 *                      TC_ELIMIT   too deeply nested, or too many keys
 *                      TC_ENOMEM   the arena is full */
TC_MUST_USE tc_err json_node_parse(struct tc_slice document, struct tc_arena *arena,
                                   const struct json_node **ret_root, size_t *ret_error_offset);

/* Return the member with this key, or NULL if there is none or `node` is not an object. */
const struct json_node *json_node_get(const struct json_node *node, const char *key);
/* Return the text of a member, or an empty slice if it is absent or not a string. */
struct tc_slice json_node_string(const struct json_node *node, const char *key);
/* Return true if `node` is not NULL and is this string. */
bool json_node_is(const struct json_node *node, const char *text);

/* Many formats accept a single value in place of an array of one. These visit either form. */
static inline size_t json_node_list_count(const struct json_node *list) {
    return list->type == JSON_ARRAY ? list->count : 1;
}
#define JSON_NODE_EACH(item, list)                                                                 \
    for (const struct json_node *item = (list)->type == JSON_ARRAY ? (list)->first : (list); item; \
         item = item == (list) ? NULL : item->next)

#endif
