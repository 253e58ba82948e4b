#include "catalog.h"

#include "core/index/index.h"
#include "core/json/json_view.h"
#include "result.h"

static const struct {
    const char *member, *kind;
} index_lists[] = {{"LocalSecondaryIndexes", "local index"},
                   {"GlobalSecondaryIndexes", "global index"},
                   {"VectorIndexes", "vector index"}};

static struct tc_slice text_of(struct tc_slice object, const char *member, struct tc_arena *arena) {
    return json_view_text(json_view_get(object, member), arena);
}

/* Return the array's element in which `member` is the string `wanted`. */
static struct tc_slice find_element(struct tc_slice array, const char *member,
                                    struct tc_slice wanted, struct tc_arena *arena) {
    struct json_cursor c = json_view_open(array, arena);
    while (json_view_next(&c))
        if (tc_slice_eq(text_of(c.value, member, arena), wanted))
            return c.value;
    return TC_SLICE_EMPTY;
}

static enum item_type type_of(struct tc_slice description, struct tc_slice name,
                              struct tc_arena *arena) {
    const struct tc_slice all = json_view_get(description, "AttributeDefinitions");
    const struct tc_slice type =
        text_of(find_element(all, "AttributeName", name, arena), "AttributeType", arena);
    if (tc_slice_eq(type, TC_SLICE_LIT("N")))
        return ITEM_N;
    return tc_slice_eq(type, TC_SLICE_LIT("B")) ? ITEM_B : ITEM_S;
}

struct expr_key_schema sql_key_schema(struct tc_slice description, struct tc_slice index,
                                      struct tc_arena *arena) {
    struct tc_slice owner = index.data ? TC_SLICE_EMPTY : description;
    for (size_t i = 0; owner.len == 0 && i < sizeof index_lists / sizeof *index_lists; i++)
        owner = find_element(json_view_get(description, index_lists[i].member), "IndexName", index,
                             arena);
    const size_t parts_max = index.data ? EXPR_KEY_PARTS_MAX : 1;
    struct expr_key_schema schema = {0};
    struct json_cursor c = json_view_open(json_view_get(owner, "KeySchema"), arena);
    while (json_view_next(&c)) {
        const struct tc_slice name = text_of(c.value, "AttributeName", arena);
        const struct expr_key_attr attribute = {name, type_of(description, name, arena)};
        const bool is_hash = tc_slice_eq(text_of(c.value, "KeyType", arena), TC_SLICE_LIT("HASH"));
        if (is_hash && schema.hash_count < parts_max)
            schema.hash[schema.hash_count++] = attribute;
        if (!is_hash && schema.sort_count < parts_max)
            schema.sort[schema.sort_count++] = attribute;
    }
    return schema;
}

tc_err sql_fetch_description(struct sql_session *s, struct tc_slice table, enum sql_effect effect,
                             struct tc_arena *arena, struct tc_slice *ret_description) {
    struct tc_buf message = {0};
    tc_buf_append_str(&message, "{\"TableName\":");
    json_put_string(&message, table);
    tc_buf_append_str(&message, "}");
    const tc_err err = sql_request(s, "DescribeTable", effect, &message);
    if (err == TC_OK)
        *ret_description = tc_arena_dup(arena, json_view_get(tc_buf_slice(&message), "Table"));
    tc_buf_deinit(&message);
    return err;
}

/* ---- commands */

static void put_key(struct tc_buf *row, const char *column, const struct expr_key_attr *attributes,
                    size_t count) {
    struct tc_buf text = {0};
    for (size_t i = 0; i < count; i++) {
        const enum item_type type = attributes[i].type;
        tc_buf_append_str(&text, i ? ", " : "");
        tc_buf_append_slice(&text, attributes[i].name);
        tc_buf_printf(&text, " (%c)", type == ITEM_N ? 'N' : type == ITEM_B ? 'B' : 'S');
    }
    sql_row_put(row, column, "S", tc_buf_slice(&text));
    tc_buf_deinit(&text);
}

/* Write the attributes of a vector index that have one role in its SearchSchema. */
static void put_searched(struct tc_buf *row, const char *column, struct tc_slice description,
                         struct tc_slice index, const char *role, struct tc_arena *arena) {
    struct expr_key_attr attributes[INDEX_FILTERS_MAX];
    size_t count = 0;
    struct json_cursor c = json_view_open(json_view_get(index, "SearchSchema"), arena);
    while (count < INDEX_FILTERS_MAX && json_view_next(&c)) {
        const struct tc_slice name = text_of(c.value, "AttributeName", arena);
        if (tc_slice_eq(text_of(c.value, "SearchSchemaElementType", arena), tc_slice_str(role)))
            attributes[count++] = (struct expr_key_attr){name, type_of(description, name, arena)};
    }
    put_key(row, column, attributes, count);
}

static void put_vector(struct tc_buf *row, struct tc_slice index, struct tc_arena *arena) {
    const struct tc_slice dimensions = json_view_get(index, "Dimensions"),
                          distance = text_of(index, "DistanceFunction", arena);
    struct tc_buf text = {0};
    tc_buf_append_slice(&text,
                        text_of(json_view_get(index, "VectorAttribute"), "AttributeName", arena));
    tc_buf_printf(&text, " (%.*s dimensions, %.*s)", TC_SLICE_ARGS(dimensions),
                  TC_SLICE_ARGS(distance));
    sql_row_put(row, "vector", "S", tc_buf_slice(&text));
    tc_buf_deinit(&text);
}

/* `index` is the description of an index, or empty for the table itself. */
static tc_err add_keys(struct sql_result *r, struct tc_slice description, struct tc_slice index,
                       const char *kind, struct tc_arena *arena) {
    const struct tc_slice name = index.len ? text_of(index, "IndexName", arena) : TC_SLICE_EMPTY;
    const struct expr_key_schema schema = sql_key_schema(description, name, arena);
    struct tc_buf row = {0};
    sql_row_put(&row, "name", "S", index.len ? name : text_of(description, "TableName", arena));
    sql_row_put(&row, "kind", "S", tc_slice_str(kind));
    const bool is_vector = json_view_get(index, "VectorAttribute").len > 0;
    if (is_vector)
        put_searched(&row, "partition_key", description, index, "HASH", arena);
    else
        put_key(&row, "partition_key", schema.hash, schema.hash_count);
    put_key(&row, "sort_key", schema.sort, schema.sort_count);
    sql_row_put(&row, "projection", "S",
                text_of(json_view_get(index, "Projection"), "ProjectionType", arena));
    if (is_vector) {
        put_vector(&row, index, arena);
        put_searched(&row, "filters", description, index, "INLINE_FILTER", arena);
    }
    return sql_result_add_row(r, &row);
}

static tc_err add_description(struct sql_result *r, struct tc_slice table, struct tc_arena *arena) {
    struct tc_slice description = TC_SLICE_EMPTY;
    TC_TRY(sql_fetch_description(r->session, table, SQL_READ, arena, &description));
    TC_TRY(add_keys(r, description, TC_SLICE_EMPTY, "table", arena));
    for (size_t i = 0; i < sizeof index_lists / sizeof *index_lists; i++) {
        struct json_cursor c =
            json_view_open(json_view_get(description, index_lists[i].member), arena);
        while (json_view_next(&c))
            TC_TRY(add_keys(r, description, c.value, index_lists[i].kind, arena));
    }
    return TC_OK;
}

tc_err sql_describe(struct sql_session *s, struct tc_slice table) {
    if (table.len >= 2 && table.data[0] == '"' && table.data[table.len - 1] == '"')
        table = tc_slice(table.data + 1, table.len - 2);
    if (table.len == 0)
        return sql_fail(s, "\\describe takes the name of a table; \\tables lists them");
    struct tc_arena arena = {0};
    struct sql_result result = sql_result_begin(s);
    const tc_err err = add_description(&result, table, &arena);
    tc_arena_deinit(&arena);
    return sql_result_end(&result, err);
}

static tc_err add_tables(struct sql_result *r, struct tc_buf *message, struct tc_arena *arena) {
    tc_buf_append_str(message, "{}");
    for (;;) {
        TC_TRY(sql_request(r->session, "ListTables", SQL_READ, message));
        tc_arena_reset(arena);
        const struct tc_slice page = tc_arena_dup(arena, tc_buf_slice(message));
        struct json_cursor c = json_view_open(json_view_get(page, "TableNames"), arena);
        while (json_view_next(&c)) {
            struct tc_buf row = {0};
            sql_row_put(&row, "table", "S", json_view_text(c.value, arena));
            TC_TRY(sql_result_add_row(r, &row));
        }
        const struct tc_slice last = json_view_get(page, "LastEvaluatedTableName");
        if (json_view_type(last) != JSON_STRING)
            return TC_OK;
        tc_buf_clear(message);
        tc_buf_printf(message, "{\"ExclusiveStartTableName\":%.*s}", TC_SLICE_ARGS(last));
    }
}

tc_err sql_list_tables(struct sql_session *s) {
    struct tc_buf message = {0};
    struct tc_arena arena = {0};
    struct sql_result result = sql_result_begin(s);
    const tc_err err = add_tables(&result, &message, &arena);
    tc_arena_deinit(&arena);
    tc_buf_deinit(&message);
    return sql_result_end(&result, err);
}
