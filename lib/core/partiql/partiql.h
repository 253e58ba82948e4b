/* DynamoDB's subset of PartiQL. A statement is translated into one of the classic operations and
 * its expression programs, so storage nodes do not know about PartiQL.
 *
 * Translation has two steps. partiql_parse needs only the text and the parameters, and finds the
 * names of the table and the index. partiql_plan also needs their key schema.
 *
 * The module does no I/O and has no shared state. Statements and plans point into the text, the
 * parameters and the arena, which must outlive them.
 *
 * Limits: those below, and those of core/expr on operators, nesting, IN and paths.
 *
 * Errors of all functions:
 *    TC_EINVAL  the message for the client's ValidationException was appended to `diag`
 *    TC_ENOMEM  the arena is full
 */
#ifndef TC_CORE_PARTIQL_H
#define TC_CORE_PARTIQL_H

#include "core/expr/expr.h"

enum {
    PARTIQL_TEXT_CHARS_MAX = 8192,
    PARTIQL_PARTITION_KEYS_MAX = 50,  /* that one SELECT queries */
    PARTIQL_RANGES_MAX = 256,         /* over all of these partition keys */
    PARTIQL_NESTED_COLUMNS_MAX = 300, /* in a select list that contains a nested path */
    PARTIQL_COPIES_MAX = 4,           /* of a value in a row: SELECT a, a.b has two of a.b */
    PARTIQL_KEY_ATTRS_MAX = 2 * EXPR_KEY_PARTS_MAX,
};

/* ---- parsing --------------------------------------------------------------------------------- */

struct partiql_source {
    struct tc_slice text;
    const struct tc_slice *parameters; /* an encoded value for each question mark */
    size_t parameter_count;
};

enum partiql_verb {
    PARTIQL_SELECT = 1,
    PARTIQL_INSERT,
    PARTIQL_UPDATE,
    PARTIQL_DELETE,
    PARTIQL_EXISTS,
};

enum partiql_returning {
    PARTIQL_RETURN_NOTHING,
    PARTIQL_RETURN_ALL_OLD,
    PARTIQL_RETURN_MODIFIED_OLD,
    PARTIQL_RETURN_ALL_NEW,
    PARTIQL_RETURN_MODIFIED_NEW,
};

struct partiql_column {
    struct tc_slice name; /* in the result: a.b[1] is returned as "b[1]" */
    const struct expr_node *path;
    size_t position; /* in the select list; repeated paths leave gaps */
};

struct partiql_order {
    struct tc_slice name;
    bool descending;
};

struct partiql_statement {
    enum partiql_verb verb;
    struct tc_slice table;
    struct tc_slice index;          /* data NULL: the table itself */
    struct partiql_column *columns; /* sorted by name */
    size_t column_count;            /* 0: SELECT *, or not a SELECT */
    bool has_nested_column;
    struct expr_node *where; /* NULL: none */
    bool has_or;
    struct partiql_order order[PARTIQL_KEY_ATTRS_MAX];
    size_t order_count;
    struct tc_slice item;            /* INSERT */
    struct tc_slice update;          /* UPDATE: the program */
    const struct expr_node *actions; /* UPDATE: the first of the program's actions */
    enum partiql_returning returning;
};

/* Parse one statement, and check everything that does not depend on the table. */
TC_MUST_USE tc_err partiql_parse(const struct partiql_source *source, struct tc_arena *arena,
                                 struct partiql_statement *ret_statement, struct tc_buf *diag);

/* ---- planning -------------------------------------------------------------------------------- */

enum partiql_operation {
    PARTIQL_GET_ITEM = 1,
    PARTIQL_QUERY, /* one for each range */
    PARTIQL_SCAN,
    PARTIQL_PUT_ITEM,
    PARTIQL_UPDATE_ITEM,
    PARTIQL_DELETE_ITEM,
    PARTIQL_CONDITION_CHECK,
};

/* The rows from the start of `from` to the end of `to`. A single key condition could not express
 * `sk > 1 AND sk < 5`. Both have the same `hash` and `equal` values, and an open end has the
 * operator EXPR_SORT_ALL. */
struct partiql_range {
    struct expr_key_range from, to;
};

struct partiql_plan {
    const struct partiql_statement *statement; /* names the table and the index */
    enum partiql_operation operation;
    /* Operations on one item. The values are not yet checked against the key schema. */
    struct tc_slice item;          /* the key, or the complete item of a put */
    struct tc_slice partition_key; /* encoded value; empty if the item of a put has none */
    /* Queries. The ranges are disjoint and in result order. There are none if the conditions on the
     * key contradict each other. from.hash holds the partition key values. */
    const struct partiql_range *ranges;
    size_t range_count;
    bool reverse; /* read each range backwards */
    /* Programs, each of which may be empty. */
    struct tc_slice filter, projection; /* reads */
    struct tc_slice condition, update;  /* writes and condition checks */
};

/* Choose the cheapest operation. `schema` is the key of the index if the statement names one, and
 * otherwise that of the table. The plan points to the statement, but not into the schema. */
TC_MUST_USE tc_err partiql_plan(const struct partiql_statement *statement,
                                const struct expr_key_schema *schema, struct tc_arena *arena,
                                struct partiql_plan *ret_plan, struct tc_buf *diag);
/* Return true if the WHERE clause has an equality for every key attribute of a table. Such a SELECT
 * is planned as PARTIQL_GET_ITEM. */
bool partiql_selects_one_item(const struct partiql_statement *statement,
                              const struct expr_key_schema *schema);

/* Turn an item that the plan's operation returned into a result row. This applies the filter of a
 * GetItem, and gives nested columns their names. Returns `item`, the new content of `scratch`, or
 * an empty slice if the item is empty or filtered out. */
struct tc_slice partiql_row(const struct partiql_plan *plan, struct tc_slice item,
                            struct tc_buf *scratch);

/* ---- paging ---------------------------------------------------------------------------------- */

struct partiql_position {
    size_t range;        /* 0 for a scan */
    struct tc_slice key; /* the exclusive start key as an item; data NULL: the range's start */
};

/* Append a NextToken that is valid only with the same text and parameters. */
void partiql_token_write(const struct partiql_source *source, struct partiql_position position,
                         struct tc_buf *out);
/* Decode a NextToken. Clients can forge tokens, so the caller must check the key like any other
 * ExclusiveStartKey. */
TC_MUST_USE tc_err partiql_token_read(const struct partiql_source *source,
                                      const struct partiql_plan *plan, struct tc_slice token,
                                      struct tc_arena *arena, struct partiql_position *ret_position,
                                      struct tc_buf *diag);

#endif
