/* DynamoDB expressions. The router compiles them and storage nodes evaluate them
 * (docs/internals/decisions/0003-expression-programs.md).
 *
 * Condition, filter, projection and update expressions compile to programs. A program is
 * position-independent bytecode in prefix order, with attribute names and values inlined. It fits
 * in one message field, and evaluating it needs no placeholder lookups. A key condition compiles to
 * a key range instead, and stays in the router.
 *
 * The module does no I/O and has no shared state. Programs and items are borrowed for the call.
 * Compiling allocates memory only in the `out` buffer and in ctx->scratch (about 100 bytes per
 * token; 1 MiB is enough for any expression). On failure, `out` is unchanged and the complete
 * message for the client's ValidationException is appended to `diag`.
 *
 * Program format: u8 version (EXPR_VERSION), u8 enum expr_kind, then the node or trie described in
 * expr_private.h.
 *
 * Limits (from DynamoDB's developer guide): 4 KiB of text, 300 operators and functions, 100
 * operands of IN, and 32 path elements.
 *
 * Errors of all functions:
 *    TC_EINVAL  the expression or an operand is invalid; diag says why
 *    TC_ENOMEM  the arena is full; diag is unchanged
 */
#ifndef TC_CORE_EXPR_H
#define TC_CORE_EXPR_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "core/item/api_limits.h"
#include "core/item/item.h"

enum {
    EXPR_VERSION = 1,
    EXPR_TEXT_BYTES_MAX = 4096,
    EXPR_OPERATORS_MAX = 300,
    EXPR_IN_OPERANDS_MAX = 100,
    EXPR_PATH_ELEMENTS_MAX = 32,
    EXPR_DEPTH_MAX = 320, /* nesting limit; deeper expressions exceed the operator limit anyway */
    EXPR_PROGRAM_DEPTH_MAX = 640,
    EXPR_TOKEN_BYTES_MAX = 255,                /* a placeholder, including its # or : */
    EXPR_BINDINGS_BYTES_MAX = 2 * 1024 * 1024, /* all substitutions of one request */
    EXPR_PROGRAM_BYTES_MAX = 8 * 1024 * 1024,  /* each use of a substitution counts */
};

enum expr_kind {
    EXPR_CONDITION = 1,
    EXPR_FILTER = 2, /* evaluated like a condition; only the error messages differ */
    EXPR_UPDATE = 3,
    EXPR_PROJECTION = 4,
    EXPR_KEY_CONDITION = 5, /* never compiled to a program */
};

/* ---- placeholders ---------------------------------------------------------------------------- */

/* One substitution: "#n" -> attribute name bytes, or ":v" -> one encoded value (item encoding). */
struct expr_binding {
    struct tc_slice token;
    struct tc_slice target;
    bool used; /* initially false; set by the compiler */
};

/* The ExpressionAttributeNames or ExpressionAttributeValues of one request. The caller owns the
 * array. */
struct expr_bindings {
    struct expr_binding *at;
    size_t count;
    uint64_t bytes; /* total size of tokens and targets; set by expr_bindings_prepare */
};

/* Sort the bindings for lookup and validate their placeholders. Call once, before compiling.
 *    sigil   '#' or ':'
 *    Errors  TC_EINVAL  "ExpressionAttributeNames contains invalid key: Syntax error; key: "x"" */
TC_MUST_USE tc_err expr_bindings_prepare(struct expr_bindings *b, char sigil, struct tc_buf *diag);
/* Check that every binding was used. Call after compiling all of the request's expressions.
 *    Errors  TC_EINVAL  "Value provided in ExpressionAttributeValues unused in expressions: ..." */
TC_MUST_USE tc_err expr_bindings_check_used(const struct expr_bindings *b, char sigil,
                                            struct tc_buf *diag);

struct expr_ctx {
    struct expr_bindings *names;  /* prepared; NULL: none given */
    struct expr_bindings *values; /* prepared; NULL: none given */
    struct tc_arena *scratch;     /* the owner may reset it after the call */
};

/* ---- compile (router) ------------------------------------------------------------------------ */

/* Compile `text` and append the program to `out`. `kind` must not be EXPR_KEY_CONDITION. */
TC_MUST_USE tc_err expr_compile(enum expr_kind kind, struct tc_slice text, struct expr_ctx *ctx,
                                struct tc_buf *out, struct tc_buf *diag);

struct expr_key_attr {
    struct tc_slice name;
    enum item_type type; /* ITEM_S, ITEM_N or ITEM_B */
};

enum {
    EXPR_KEY_PARTS_MAX = API_INDEX_KEY_ATTRS_MAX,
};

/* The key attributes of a table or index. A table has one hash attribute and at most one sort
 * attribute. A global index has up to four of each. */
struct expr_key_schema {
    struct expr_key_attr hash[EXPR_KEY_PARTS_MAX];
    size_t hash_count;
    struct expr_key_attr sort[EXPR_KEY_PARTS_MAX];
    size_t sort_count;
};

enum expr_sort_op {
    EXPR_SORT_ALL = 0, /* no sort key condition other than those in equal[] */
    EXPR_SORT_EQ,
    EXPR_SORT_LT,
    EXPR_SORT_LE,
    EXPR_SORT_GT,
    EXPR_SORT_GE,
    EXPR_SORT_BETWEEN,
    EXPR_SORT_BEGINS_WITH,
};

/* A compiled key condition. All values are encoded, and borrowed from ctx->values. */
struct expr_key_range {
    struct tc_slice hash[EXPR_KEY_PARTS_MAX];  /* one value per hash attribute of the schema */
    struct tc_slice equal[EXPR_KEY_PARTS_MAX]; /* leading sort attributes, matched by equality */
    /* `op` applies to the sort attribute at this index; later ones are unconstrained */
    size_t equal_count;
    enum expr_sort_op op;
    struct tc_slice low;  /* the operand; lower bound of BETWEEN */
    struct tc_slice high; /* BETWEEN only */
};

/* A KeyConditionExpression can be compiled in separate steps, because errors in its text must be
 * reported before the table is looked up. The parsed condition is allocated in ctx->scratch. */
struct expr_node;
TC_MUST_USE tc_err expr_parse_key_condition(struct tc_slice text, struct expr_ctx *ctx,
                                            const struct expr_node **ret_condition,
                                            struct tc_buf *diag);
/* Check that the condition has the form of a key condition, regardless of the attribute names.
 * expr_match_key_condition performs this check too. */
TC_MUST_USE tc_err expr_check_key_condition(const struct expr_node *condition, struct tc_buf *diag);
/* Match the condition against the key schema of the queried table or index, and return its range.
 */
TC_MUST_USE tc_err expr_match_key_condition(const struct expr_node *condition,
                                            const struct expr_key_schema *schema,
                                            struct expr_key_range *ret_range, struct tc_buf *diag);
/* Parse and match in one call. */
TC_MUST_USE tc_err expr_compile_key_condition(struct tc_slice text,
                                              const struct expr_key_schema *schema,
                                              struct expr_ctx *ctx,
                                              struct expr_key_range *ret_range,
                                              struct tc_buf *diag);

/* Return true if the program refers to the top-level attribute `name`. In an update expression,
 * only the attributes that its actions modify are considered. */
bool expr_touches(struct tc_slice program, struct tc_slice name);
/* Call `visit` for each top-level attribute that the program refers to; a name may be visited more
 * than once. Stops and returns true as soon as `visit` returns true. */
typedef bool (*expr_visit_name)(void *user, struct tc_slice name);
bool expr_visit_names(struct tc_slice program, expr_visit_name visit, void *user);
/* Like expr_visit_names, but visit only the attributes that a condition, filter or projection uses
 * in a nested path, such as a.b or a[0]. */
bool expr_visit_nested(struct tc_slice program, expr_visit_name visit, void *user);
/* Reject an update or filter that uses a key attribute. Call once for each key attribute.
 * Conditions and projections may use keys and always pass.
 *    Errors  TC_EINVAL  "One or more parameter values were invalid: Cannot update attribute k. ..."
 *                       "Filter Expression can only contain non-primary key attributes: ..." */
TC_MUST_USE tc_err expr_forbid_key(struct tc_slice program, struct tc_slice key_name,
                                   struct tc_buf *diag);

/* ---- evaluate (storage) ---------------------------------------------------------------------- */

/* Fully validate an untrusted program: structure, bounds, depth, names and literal values. A
 * program must pass this check before the functions below use it. Kind EXPR_CONDITION also accepts
 * filters.
 *    Errors  TC_EINVAL  the bytes are not a valid program of this kind and version */
TC_MUST_USE tc_err expr_check(struct tc_slice program, enum expr_kind kind);

/* Evaluate a condition or filter on an item. Pass TC_SLICE_EMPTY if the item does not exist. An
 * empty program evaluates to true. */
bool expr_match(struct tc_slice program, struct tc_slice item);

/* Apply an update and append the new item to `out`. Right-hand sides are evaluated on the old item,
 * or on the key if there is none. If there is no old item and the program has only REMOVE and
 * DELETE actions, no item is created and nothing is appended.
 *    old_item  TC_SLICE_EMPTY if there is none; the new item then starts from key_item
 *    key_item  the key attributes as an encoded item
 *    program   if empty, the update only ensures that the item exists
 *    Errors    TC_EINVAL  e.g. "The document path provided in the update expression is invalid for
 *                         update", "Item size to update has exceeded the maximum allowed size"
 *              TC_ETYPE   "An operand in the update expression has an incorrect data type" */
TC_MUST_USE tc_err expr_update(struct tc_slice program, struct tc_slice old_item,
                               struct tc_slice key_item, struct tc_arena *scratch,
                               struct tc_buf *out, struct tc_buf *diag);

/* Append the parts of `item` that a projection selects, or an item without attributes if it selects
 * nothing. Selected list elements are compacted in index order. An empty program copies the item.
 */
void expr_project(struct tc_slice program, struct tc_slice item, struct tc_buf *out);

/* Append the parts of `item` that an update's actions target. Applied to the old or the new item,
 * this gives the Attributes of an UPDATED_OLD or UPDATED_NEW response. */
void expr_update_project(struct tc_slice program, struct tc_slice item, struct tc_buf *out);

#endif
