/* Requests and responses of the PartiQL operations. The conventions of api_types.h and api_write.h
 * apply. */
#ifndef TC_ROUTER_API_PARTIQL_H
#define TC_ROUTER_API_PARTIQL_H

#include "core/partiql/partiql.h"
#include "router/api/api_error.h"
#include "router/api/api_write.h"

struct api_statement {
    struct tc_slice text;
    struct api_slices parameters;
    unsigned consistent_read;          /* not in a transaction */
    unsigned return_on_condition_fail; /* API_RETURN_NONE or _ALL_OLD */
    /* Only in ExecuteStatement. */
    unsigned return_capacity;
    struct api_integer limit;
    struct tc_slice next_token;
};

/* BatchExecuteStatement and ExecuteTransaction. */
struct api_statements {
    struct api_list statements; /* api_statement */
    unsigned return_capacity;
    struct tc_slice token; /* ExecuteTransaction */
};

/* Return the ReturnValues that a RETURNING clause stands for. */
enum api_return_values api_return_values_of(enum partiql_returning returning);

/* ExecuteStatement: call api_write_page_begin, api_write_page_item for each row, and then this
 * function. An empty token or key is omitted. */
void api_write_statement_end(struct tc_buf *out, struct tc_slice next_token,
                             struct tc_slice last_key, struct api_consumed consumed);

struct api_statement_response {
    struct tc_slice table_name;
    enum api_error error;
    struct tc_slice message;
    struct tc_slice item; /* the row, or the item that failed a condition; may be empty */
};
/* BatchExecuteStatement is written like a read transaction, with this for each response. */
void api_write_statement_response(struct tc_buf *out, const struct api_statement_response *r);

#endif
