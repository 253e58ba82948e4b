/* Navigates JSON text without building a tree, so that records can be passed on unchanged.
 *
 * Use this instead of json_node for documents that contain items, which can exceed its limits on
 * depth and keys. Duplicate keys are accepted.
 *
 * A value is the slice of its text. The empty slice stands for an absent value, and every function
 * accepts it. Check outside input with json_view_document first, because the other functions
 * treat a syntax error as the end of a container. The functions do no I/O. */
#ifndef TC_CORE_JSON_VIEW_H
#define TC_CORE_JSON_VIEW_H

#include "core/json/json.h"

/* Return the value that `text` consists of, or an absent value if it is not valid JSON. */
struct tc_slice json_view_document(struct tc_slice text);
/* Returns JSON_END for an absent value. */
enum json_type json_view_type(struct tc_slice value);
/* Return the object's first member with this name. */
struct tc_slice json_view_member(struct tc_slice object, struct tc_slice name);
struct tc_slice json_view_get(struct tc_slice object, const char *name);
/* Return a string's content, which points into `value` or the arena. Other types give "". */
struct tc_slice json_view_text(struct tc_slice value, struct tc_arena *arena);
/* Copy a string's content. Returns false and stores "" if the value is not a string, is empty, does
 * not fit or contains a zero byte. */
bool json_view_copy(struct tc_slice value, char *ret_text, size_t size);

/* Iterates over the members of an object or the elements of an array. */
struct json_cursor {
    struct tc_slice name, value; /* set by json_view_next; elements have no name */
    struct json_reader reader;
    bool is_object, more;
};

struct json_cursor json_view_open(struct tc_slice container, struct tc_arena *arena);
bool json_view_next(struct json_cursor *c);

#endif
