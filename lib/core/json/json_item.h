/* Converts between DynamoDB JSON, such as {"a":{"S":"x"},"n":{"N":"1"}}, and the item encoding
 * (core/item).
 *
 * The conversion does no I/O, makes one pass and builds no tree. struct json_item keeps its scratch
 * memory between calls, so that the hot path does not allocate. Use one per thread.
 *
 * Errors have the same precedence as in DynamoDB: a SerializationException anywhere in the value
 * overrides an earlier ValidationException. After a ValidationException, the entire value has been
 * consumed and the caller can keep reading, unless the reader itself failed (r->err).
 */
#ifndef TC_CORE_JSON_ITEM_H
#define TC_CORE_JSON_ITEM_H

#include "core/item/item.h"
#include "core/json/json.h"

enum {
    JSON_DIAG_TEXT_BYTES_MAX = 1024,
    JSON_ITEM_DEPTH = 2 * (ITEM_DEPTH_MAX + 2), /* enough JSON nesting for any valid item */
    /* Total entries in open maps and sets; limits scratch memory. */
    JSON_ITEM_ENTRIES_MAX = 1 << 20,
};

/* The exception that the client receives. */
enum json_diag_kind {
    JSON_DIAG_NONE,
    JSON_DIAG_SERIALIZATION, /* SerializationException */
    JSON_DIAG_VALIDATION,    /* ValidationException */
};

struct json_diag {
    enum json_diag_kind kind;
    /* NUL-terminated, and truncated at a character boundary. May be empty if the input is not JSON
     */
    char text[JSON_DIAG_TEXT_BYTES_MAX];
};

/* The Java package name that precedes the names of API types (shapes) in DynamoDB's error
 * messages. */
#define JSON_DIAG_MODEL "com.amazonaws.dynamodb.v20120810."

/* A zeroed struct is ready for use. */
struct json_item {
    /* Values whose encoding is larger than this are rejected; 0 selects ITEM_ENCODED_BYTES_MAX. A
     * caller that raises the limit must check a value's size before passing the value on, because
     * item_check rejects oversized values. */
    size_t bytes_max;
    struct tc_buf spans;  /* stack of the entries of open maps and sets */
    struct tc_buf copy;   /* a container's body while it is being sorted */
    struct tc_buf sorted; /* views into `copy` */
    struct tc_buf *out;
    struct json_diag *diag;
    size_t base; /* offset in `out` at which the current value starts */
    bool too_large;
};

void json_item_deinit(struct json_item *j);

/* Read an attribute map and append it to `out` as an item.
 *    Errors  TC_EINVAL, TC_ELIMIT, TC_ETYPE, TC_ENOMEM; `diag` is set, `out` is unchanged */
TC_MUST_USE tc_err json_item_read(struct json_item *j, struct json_reader *r, struct tc_buf *out,
                                  struct json_diag *diag);
/* Read one attribute value, such as {"S":"x"}, and append its encoding. */
TC_MUST_USE tc_err json_item_read_value(struct json_item *j, struct json_reader *r,
                                        struct tc_buf *out, struct json_diag *diag);

/* Append a checked item or value as DynamoDB JSON. */
void json_item_write(struct tc_buf *out, struct tc_slice item);
void json_item_write_value(struct tc_buf *out, struct item_value v);
/* Add a checked item as a member or element, like the json_add functions of json.h. */
void json_add_item(struct tc_buf *out, const char *key, struct tc_slice item);
/* Like item_check followed by json_add_item, in one pass. If item_check would fail, return
 * TC_ECORRUPT and add nothing. */
TC_MUST_USE tc_err json_add_untrusted_item(struct tc_buf *out, const char *key,
                                           struct tc_slice item);
/* Make room for the usual JSON of items with this total encoded size, so that `out` is not copied
 * while they are added. */
void json_item_reserve(struct tc_buf *out, size_t encoded_bytes);

/* Fill diag with DynamoDB's SerializationException for a value of the wrong JSON type. The value is
 * the reader's next one, and is not consumed. `wanted` is the expected Java type, such as "String",
 * "Boolean", "Integer", "Long", "List" or "AttributeValue". */
void json_diag_type(struct json_diag *diag, const char *wanted, const struct json_reader *r);
/* Like json_diag_type, when a map is expected. `element` is the Java type of the map's values, such
 * as "java.lang.String". */
void json_diag_map(struct json_diag *diag, const char *element, const struct json_reader *r);
/* Like json_diag_type, when a structure is expected. `name` is the shape's name, or NULL for the
 * request body. Set `member` if the structure is a member of another structure rather than an
 * element of a list or map. */
void json_diag_struct(struct json_diag *diag, const char *name, bool member,
                      const struct json_reader *r);

#endif
