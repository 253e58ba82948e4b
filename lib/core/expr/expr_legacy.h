/* Compiles DynamoDB's legacy parameters (Expected, ScanFilter, QueryFilter, KeyConditions,
 * AttributeUpdates, AttributesToGet) to the same programs and key ranges as expressions. Storage
 * nodes cannot tell the two apart.
 *
 * The module does no I/O. Names are literal top-level attribute names of 1 to ITEM_NAME_BYTES_MAX
 * bytes: a dot is part of the name, and no word is reserved. Values are encoded. Names and values
 * are borrowed for the call, and `scratch` is used as in expr_compile. Only the size of the program
 * is limited, not the number of conditions or values.
 *
 * Errors of all functions (`out` is left unchanged):
 *    TC_EINVAL  the parameters are invalid; diag has the message for the client
 *    TC_ENOMEM  the arena is full; diag is unchanged
 */
#ifndef TC_CORE_EXPR_LEGACY_H
#define TC_CORE_EXPR_LEGACY_H

#include "core/expr/expr.h"

enum expr_compare {
    EXPR_COMPARE_EQ = 1,
    EXPR_COMPARE_NE,
    EXPR_COMPARE_LT,
    EXPR_COMPARE_LE,
    EXPR_COMPARE_GT,
    EXPR_COMPARE_GE,
    EXPR_COMPARE_BETWEEN,     /* two values, the lower one first */
    EXPR_COMPARE_IN,          /* any number of values */
    EXPR_COMPARE_NOT_NULL,    /* no value: the attribute exists */
    EXPR_COMPARE_NULL,        /* no value: the attribute does not exist */
    EXPR_COMPARE_BEGINS_WITH, /* one value, as for every operator without a comment */
    EXPR_COMPARE_CONTAINS,
    EXPR_COMPARE_NOT_CONTAINS, /* false if the attribute does not exist */
};

/* The caller must have checked that `count` is the number of values that `op` takes. */
struct expr_legacy_condition {
    struct tc_slice name;
    enum expr_compare op;
    const struct tc_slice *values;
    size_t count;
};

struct expr_legacy_conditions {
    const struct expr_legacy_condition *at;
    size_t count; /* at least 1 */
    bool any;     /* true: OR the conditions; false: AND them */
};

/* Append a program of kind EXPR_CONDITION or EXPR_FILTER. */
TC_MUST_USE tc_err expr_legacy_compile(enum expr_kind kind, const struct expr_legacy_conditions *c,
                                       struct tc_arena *scratch, struct tc_buf *out,
                                       struct tc_buf *diag);

/* Compile KeyConditions for the queried key schema. Rejects operators that are not allowed in a key
 * condition. */
TC_MUST_USE tc_err expr_legacy_compile_key(const struct expr_legacy_conditions *c,
                                           const struct expr_key_schema *schema,
                                           struct tc_arena *scratch,
                                           struct expr_key_range *ret_range, struct tc_buf *diag);

enum expr_legacy_action {
    EXPR_LEGACY_PUT = 1,
    EXPR_LEGACY_ADD,    /* a number, a set, or a list whose elements are appended */
    EXPR_LEGACY_DELETE, /* removes set elements, or the attribute if there is no value */
};

struct expr_legacy_update {
    struct tc_slice name;
    enum expr_legacy_action action;
    struct tc_slice value; /* TC_SLICE_EMPTY: none */
};

/* Append a program of kind EXPR_UPDATE. `count` must be at least 1. */
TC_MUST_USE tc_err expr_legacy_compile_updates(const struct expr_legacy_update *at, size_t count,
                                               struct tc_arena *scratch, struct tc_buf *out,
                                               struct tc_buf *diag);

/* Append a program of kind EXPR_PROJECTION. `count` must be at least 1.
 *   Errors  TC_EINVAL  "... Duplicate value in attribute name: a" */
TC_MUST_USE tc_err expr_legacy_compile_names(const struct tc_slice *names, size_t count,
                                             struct tc_arena *scratch, struct tc_buf *out,
                                             struct tc_buf *diag);

#endif
