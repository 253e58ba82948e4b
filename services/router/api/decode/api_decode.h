/* Decodes a JSON request body directly into the operation's struct, using its table of fields.
 *
 * Errors are reported in DynamoDB's order of precedence:
 *   1. A wrong JSON type anywhere (SerializationException).
 *   2. All violated constraints, in one message ("2 validation errors detected: ...").
 *   3. Parameters that exclude each other.
 *   4. Invalid attribute values.
 *   5. The operation's own rules.
 *   6. Placeholder names, then placeholder values.
 *
 * Each thread needs its own decoder, which keeps only scratch buffers between requests.
 */
#ifndef TC_ROUTER_API_DECODE_H
#define TC_ROUTER_API_DECODE_H

#include "base/arena.h"
#include "core/json/json_item.h"
#include "router/api/api_op.h"

enum {
    API_PATH_DEPTH_MAX = 12,
    API_CONSTRAINTS_MAX = 10, /* violations reported in one message */
    API_JSON_DEPTH_MAX = 100,
    API_VALUE_TEXT_BYTES_MAX = 256, /* of an offending value, in a message */
};

struct api_path_step {
    const char *name;    /* a member, written with a lower-case first letter */
    struct tc_slice key; /* a map key, if name is NULL and key.data is not */
    size_t index;        /* otherwise a list index, counted from 1 */
};

struct api_decoder {
    struct json_item item;
    struct tc_buf scratch;
    struct tc_buf constraints; /* messages of violated constraints, separated by "; " */
    unsigned constraint_count;
    bool first_only;                    /* report only the first violation (UpdateItem) */
    bool is_reported;                   /* ignore further violations */
    struct json_diag diag;              /* the latest error of the JSON layer */
    struct json_diag item_fault;        /* the first ValidationException of an attribute value */
    struct json_diag placeholder_fault; /* the first such error in ExpressionAttributeValues */
    enum api_op op;
    bool in_placeholders;
    const char *missing;             /* the absent parameter that has API_MISSING_PLAINLY, if any */
    const char *arn_fault;           /* the message for a malformed ARN, if any */
    const char *nul_parameter;       /* a parameter with a U+0000 that is not allowed, if any */
    bool has_nul_in_schema;          /* see struct api_request */
    const struct api_field *refused; /* first parameter that is not supported */
    struct tc_slice named_table;     /* see struct api_request */
    struct api_slices arns;
    size_t arn_cap;
    struct api_path_step path[API_PATH_DEPTH_MAX];
    unsigned path_depth;
    struct tc_checksum_list *checksums; /* of the items, values and strings */
    struct json_reader reader;
    struct tc_arena *arena;
    enum api_error error;
    struct tc_buf text; /* the error message */
    bool is_final_text; /* `text` needs no prefix from api_fail_request */
};

void api_decoder_deinit(struct api_decoder *d);
/* Decode `body` as a request for the operation `op`. Returns the operation's struct, allocated in
 * `arena`. On failure, returns NULL and sets `d->error` and `d->text`. */
void *api_decode(struct api_decoder *d, const struct api_op_info *op, struct tc_slice body,
                 struct tc_arena *arena);

/* For validation rules: record an error and return false. */
bool api_invalid(struct api_decoder *d, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
bool api_reject(struct api_decoder *d, enum api_error error, const char *text);
/* Shorten a value for an error message. An absent one becomes "null". */
struct tc_slice api_quotable(struct tc_slice s);

#endif
