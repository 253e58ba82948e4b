/* Navigates JSON text without building a tree, so that records can be passed on unchanged.
 *
 * A value is the slice of its text. The empty slice stands for an absent value, and every function
 * accepts it. Check outside input with trigger_json_document first, because the other functions
 * treat a syntax error as the end of a container. The functions do no I/O. */
#ifndef TC_STREAM_TRIGGER_JSON_H
#define TC_STREAM_TRIGGER_JSON_H

#include "core/json/json.h"

/* Return the value that `text` consists of, or an absent value if it is not valid JSON. */
struct tc_slice trigger_json_document(struct tc_slice text);
/* Returns JSON_END for an absent value. */
enum json_type trigger_json_type(struct tc_slice value);
/* Return the object's first member with this name. */
struct tc_slice trigger_json_member(struct tc_slice object, struct tc_slice name);
struct tc_slice trigger_json_get(struct tc_slice object, const char *name);
/* Return a string's content, which points into `value` or the arena. Other types give "". */
struct tc_slice trigger_json_text(struct tc_slice value, struct tc_arena *arena);
/* Copy a string's content. Returns false and stores "" if the value is not a string, is empty, does
 * not fit or contains a zero byte. */
bool trigger_json_copy(struct tc_slice value, char *ret_text, size_t size);

/* Iterates over the members of an object or the elements of an array. */
struct trigger_json_cursor {
    struct tc_slice name, value; /* set by trigger_json_next; elements have no name */
    struct json_reader reader;
    bool is_object, more;
};

struct trigger_json_cursor trigger_json_open(struct tc_slice container, struct tc_arena *arena);
bool trigger_json_next(struct trigger_json_cursor *c);

#endif
