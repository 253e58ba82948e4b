#include "explain.h"

#include "base/sort.h"
#include "catalog.h"
#include "core/json/json.h"
#include "core/partiql/partiql.h"
#include "result.h"

struct analysis {
    struct tc_arena arena;
    struct tc_buf diag;
    struct partiql_statement statement;
    struct expr_key_schema schema;
    struct partiql_plan plan;
};

static void analysis_deinit(struct analysis *a) {
    tc_arena_deinit(&a->arena);
    tc_buf_deinit(&a->diag);
}

static tc_err parse(struct analysis *a, struct tc_slice text) {
    return partiql_parse(&(struct partiql_source){.text = text}, &a->arena, &a->statement,
                         &a->diag);
}

static tc_err fetch_schema(struct sql_session *s, struct analysis *a, enum sql_effect effect) {
    struct tc_slice description = TC_SLICE_EMPTY;
    TC_TRY(sql_fetch_description(s, a->statement.table, effect, &a->arena, &description));
    a->schema = sql_key_schema(description, a->statement.index, &a->arena);
    return TC_OK;
}

/* The partition key attributes come first. */
static struct tc_slice key_name(const struct expr_key_schema *schema, size_t i) {
    return i < schema->hash_count ? schema->hash[i].name
                                  : schema->sort[i - schema->hash_count].name;
}

/* ---- EXPLAIN */

/* Return how many key attributes limit what every request of the plan reads. */
static size_t count_used_keys(const struct analysis *a) {
    if (a->plan.operation == PARTIQL_SCAN)
        return 0;
    size_t sort_count = a->schema.sort_count;
    for (size_t i = 0; a->plan.operation == PARTIQL_QUERY && i < a->plan.range_count; i++) {
        const struct partiql_range *r = &a->plan.ranges[i];
        const bool is_bounded = r->from.op != EXPR_SORT_ALL || r->to.op != EXPR_SORT_ALL;
        if (r->from.equal_count + is_bounded < sort_count)
            sort_count = r->from.equal_count + is_bounded;
    }
    return a->schema.hash_count + sort_count;
}

static void put_plan(struct tc_buf *row, const struct analysis *a) {
    static const char *const operations[] = {
        [PARTIQL_GET_ITEM] = "GetItem",
        [PARTIQL_QUERY] = "Query",
        [PARTIQL_SCAN] = "Scan",
        [PARTIQL_PUT_ITEM] = "PutItem",
        [PARTIQL_UPDATE_ITEM] = "UpdateItem",
        [PARTIQL_DELETE_ITEM] = "DeleteItem",
        [PARTIQL_CONDITION_CHECK] = "ConditionCheck",
    };
    struct tc_buf text = {0};
    sql_row_put(row, "operation", "S", tc_slice_str(operations[a->plan.operation]));
    sql_row_put(row, "table", "S", a->statement.table);
    sql_row_put(row, "index", "S", a->statement.index);
    for (size_t i = 0, count = count_used_keys(a); i < count; i++) {
        tc_buf_append_str(&text, i ? ", " : "");
        tc_buf_append_slice(&text, key_name(&a->schema, i));
    }
    sql_row_put(row, "key", "S", tc_buf_slice(&text));
    if (a->plan.operation == PARTIQL_QUERY) {
        tc_buf_clear(&text);
        tc_buf_printf(&text, "%zu", a->plan.range_count);
        sql_row_put(row, "queries", "N", tc_buf_slice(&text));
    }
    if (a->statement.verb == PARTIQL_SELECT)
        tc_buf_printf(row, ",\"filter\":{\"BOOL\":%s}", a->plan.filter.len ? "true" : "false");
    tc_buf_deinit(&text);
}

static tc_err explain(struct sql_session *s, struct analysis *a, struct tc_slice text) {
    if (parse(a, text) != TC_OK)
        return sql_fail(s, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&a->diag)));
    TC_TRY(fetch_schema(s, a, SQL_READ));
    if (a->schema.hash_count == 0)
        return sql_fail(
            s, "the table has no index '%.*s' that PartiQL can read; \\describe lists its indexes",
            TC_SLICE_ARGS(a->statement.index));
    if (partiql_plan(&a->statement, &a->schema, &a->arena, &a->plan, &a->diag) != TC_OK)
        return sql_fail(s, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&a->diag)));
    struct tc_buf row = {0};
    struct sql_result result = sql_result_begin(s);
    put_plan(&row, a);
    return sql_result_end(&result, sql_result_add_row(&result, &row));
}

tc_err sql_explain(struct sql_session *s, struct tc_slice text) {
    struct analysis a = {0};
    const tc_err err = explain(s, &a, text);
    analysis_deinit(&a);
    return err;
}

/* ---- the order of columns */

static void put_name(struct tc_buf *array, struct tc_slice name) {
    if (array->data[array->len - 1] != '[')
        tc_buf_append_str(array, ",");
    json_put_string(array, name);
}

static int by_position(const void *a, const void *b) {
    const struct partiql_column *x = a, *y = b;
    return (x->position > y->position) - (x->position < y->position);
}

static void put_leading_names(struct sql_session *s, struct analysis *a, struct tc_buf *array) {
    const struct partiql_statement *statement = &a->statement;
    tc_sort(statement->columns, statement->column_count, sizeof *statement->columns, by_position);
    for (size_t i = 0; i < statement->column_count; i++)
        put_name(array, statement->columns[i].name);
    if (statement->column_count == 0 && fetch_schema(s, a, SQL_OPTIONAL_READ) == TC_OK)
        for (size_t i = 0; i < a->schema.hash_count + a->schema.sort_count; i++)
            put_name(array, key_name(&a->schema, i));
}

void sql_leading_columns(struct sql_session *s, struct tc_slice text, struct tc_buf *out) {
    struct analysis a = {0};
    tc_buf_append_str(out, "[");
    if (parse(&a, text) == TC_OK)
        put_leading_names(s, &a, out);
    tc_buf_append_str(out, "]");
    analysis_deinit(&a);
}
