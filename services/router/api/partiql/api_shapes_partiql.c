/* Parameters of ExecuteStatement, BatchExecuteStatement and ExecuteTransaction. */
#include "core/partiql/partiql.h"
#include "core/txn/txn.h"
#include "router/api/decode/api_shapes_private.h"
#include "router/api/partiql/api_partiql.h"

#define STATEMENT_ROWS                                                                             \
    {"Statement", API_KIND_STRING,       API_REQUIRED, AT(api_statement, text), NULL, NULL,        \
     1,           PARTIQL_TEXT_CHARS_MAX},                                                         \
        {"Parameters", API_KIND_VALUE_LIST, 0, AT(api_statement, parameters), NULL, NULL, 1, 0},   \
        ENUM_ROW("ReturnValuesOnConditionCheckFailure", api_statement, return_on_condition_fail,   \
                 "NONE, ALL_OLD")

static const struct api_field execute_rows[] = {
    STATEMENT_ROWS,
    BOOL_ROW("ConsistentRead", api_statement, consistent_read),
    CAPACITY_ROW(api_statement),
    {"Limit", API_KIND_INTEGER, 0, AT(api_statement, limit), NULL, NULL, 1, INT32_MAX},
    {"NextToken", API_KIND_STRING, 0, AT(api_statement, next_token), NULL, NULL, 1, 32768},
};
SHAPE(api_shape_statement, execute_rows, api_statement);

static const struct api_field batch_member_rows[] = {
    STATEMENT_ROWS,
    BOOL_ROW("ConsistentRead", api_statement, consistent_read),
};
LOCAL_SHAPE(batch_member_shape, batch_member_rows, api_statement, "BatchStatementRequest");

static const struct api_field batch_rows[] = {
    {"Statements", API_KIND_STRUCT_LIST, API_REQUIRED, AT(api_statements, statements),
     &batch_member_shape, NULL, 1, API_BATCH_WRITE_MAX},
    CAPACITY_ROW(api_statements),
};
SHAPE(api_shape_statement_batch, batch_rows, api_statements);

static const struct api_field action_rows[] = {
    STATEMENT_ROWS,
};
LOCAL_SHAPE(action_shape, action_rows, api_statement, "ParameterizedStatement");

static const struct api_field transaction_rows[] = {
    {"TransactStatements", API_KIND_STRUCT_LIST, API_REQUIRED, AT(api_statements, statements),
     &action_shape, NULL, 1, TXN_PARTS_MAX},
    {"ClientRequestToken", API_KIND_STRING, 0, AT(api_statements, token), NULL, NULL, 1, 36},
    CAPACITY_ROW(api_statements),
};
SHAPE(api_shape_statement_transact, transaction_rows, api_statements);

enum api_return_values api_return_values_of(enum partiql_returning returning) {
    static const enum api_return_values return_values[] = {
        [PARTIQL_RETURN_NOTHING] = API_RETURN_NONE,
        [PARTIQL_RETURN_ALL_OLD] = API_RETURN_ALL_OLD,
        [PARTIQL_RETURN_MODIFIED_OLD] = API_RETURN_UPDATED_OLD,
        [PARTIQL_RETURN_ALL_NEW] = API_RETURN_ALL_NEW,
        [PARTIQL_RETURN_MODIFIED_NEW] = API_RETURN_UPDATED_NEW,
    };
    return return_values[returning];
}
