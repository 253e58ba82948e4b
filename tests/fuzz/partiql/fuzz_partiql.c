/* Parses the input as a statement and plans it for several key schemas. Storage nodes must accept
 * every program, and a read must return exactly the items that a scan with the entire WHERE clause
 * would return. */
#include "base/assert.h"
#include "base/hash.h"
#include "base/prng.h"
#include "base/utf8.h"
#include "core/expr/expr_tree.h"
#include "core/partiql/partiql.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

enum {
    ITEMS = 24,
    PARAMETERS_MAX = 16,
};

#define ATTR(name, type) {{(const uint8_t *)(name), 1}, type}

/* The last one is valid only for an index. */
static const struct expr_key_schema schemas[] = {
    {{ATTR("p", ITEM_N)}, 1, {ATTR("s", ITEM_S)}, 0},
    {{ATTR("p", ITEM_N)}, 1, {ATTR("s", ITEM_S)}, 1},
    {{ATTR("p", ITEM_N), ATTR("q", ITEM_N)}, 2, {ATTR("s", ITEM_S), ATTR("t", ITEM_N)}, 2},
};

/* Few distinct values make it likely that a statement mentions them. */
static void make_item(struct tc_prng *prng, struct tc_buf *out) {
    static const char *const strings[] = {"a", "ab", "abc", "b", "c"}, *const numbers[] = {"1", "2",
                                                                                           "3"};
    tc_buf_clear(out);
    tc_buf_append_varint(out, 5);
    for (const char *name = "pqstx"; *name != 0; name++) {
        tc_buf_append_varint(out, 1);
        tc_buf_append(out, name, 1);
        if (*name == 's') {
            item_put_string(out, tc_slice_str(strings[tc_prng_below(prng, 5)]));
        } else {
            tc_err err = item_put_number(out, tc_slice_str(numbers[tc_prng_below(prng, 3)]));
            TC_ASSERT(err == TC_OK);
        }
    }
}

static struct item_value attribute(struct tc_slice item, struct tc_slice name) {
    struct item_value v;
    bool found = item_get(item, name, &v);
    TC_ASSERT(found);
    return v;
}

/* Return true if the item is on the inner side of one end of a range. */
static bool is_within(const struct expr_key_schema *schema, const struct expr_key_range *end,
                      struct tc_slice item) {
    for (size_t i = 0; i < schema->hash_count; i++)
        if (!tc_slice_eq(attribute(item, schema->hash[i].name).encoded, end->hash[i]))
            return false;
    for (size_t i = 0; i < end->equal_count; i++)
        if (!tc_slice_eq(attribute(item, schema->sort[i].name).encoded, end->equal[i]))
            return false;
    if (end->op == EXPR_SORT_ALL)
        return true;
    struct item_value v = attribute(item, schema->sort[end->equal_count].name);
    struct item_value limit = item_value_at(end->low);
    TC_ASSERT(limit.type == v.type && limit.body.len > 0);
    int order = tc_slice_cmp(v.body, limit.body);
    if (end->op == EXPR_SORT_BEGINS_WITH)
        return order < 0 || tc_slice_has_prefix(v.body, limit.body);
    if (order == 0)
        return end->op == EXPR_SORT_LE || end->op == EXPR_SORT_GE;
    return (order < 0) == (end->op == EXPR_SORT_LT || end->op == EXPR_SORT_LE);
}

static size_t times_read(const struct expr_key_schema *schema, const struct partiql_plan *plan,
                         struct tc_slice item) {
    if (plan->operation == PARTIQL_GET_ITEM) {
        struct item_iter key = item_iter(plan->item);
        struct tc_slice name;
        struct item_value v;
        while (item_next(&key, &name, &v))
            if (!tc_slice_eq(attribute(item, name).encoded, v.encoded))
                return 0;
        return 1;
    }
    size_t times = plan->operation == PARTIQL_SCAN;
    for (size_t i = 0; i < plan->range_count; i++)
        times += is_within(schema, &plan->ranges[i].from, item) &&
                 is_within(schema, &plan->ranges[i].to, item);
    return times;
}

static void compare_with_scan(const struct expr_key_schema *schema, const struct partiql_plan *plan,
                              struct tc_arena *arena, uint64_t seed) {
    struct tc_buf where = {0}, item = {0}, scratch = {0};
    struct tc_prng prng = tc_prng(seed);
    if (plan->statement->where != NULL) {
        tc_err err =
            expr_tree_compile(EXPR_FILTER, plan->statement->where, arena, &where, &scratch);
        TC_ASSERT(err == TC_OK);
    }
    for (int i = 0; i < ITEMS; i++) {
        make_item(&prng, &item);
        struct tc_slice it = tc_buf_slice(&item);
        size_t times = times_read(schema, plan, it);
        TC_ASSERT(times <= 1);
        TC_ASSERT((times == 1 && expr_match(plan->filter, it)) ==
                  expr_match(tc_buf_slice(&where), it));
        struct tc_slice row = partiql_row(plan, it, &scratch);
        TC_ASSERT(row.len == 0 || item_check(row) == TC_OK);
    }
    tc_buf_deinit(&where);
    tc_buf_deinit(&item);
    tc_buf_deinit(&scratch);
}

static void check_programs(const struct partiql_plan *plan) {
    TC_ASSERT(plan->filter.len == 0 || expr_check(plan->filter, EXPR_FILTER) == TC_OK);
    TC_ASSERT(plan->condition.len == 0 || expr_check(plan->condition, EXPR_CONDITION) == TC_OK);
    TC_ASSERT(plan->update.len == 0 || expr_check(plan->update, EXPR_UPDATE) == TC_OK);
    TC_ASSERT(plan->projection.len == 0 || expr_check(plan->projection, EXPR_PROJECTION) == TC_OK);
    TC_ASSERT(plan->item.len == 0 || item_check(plan->item) == TC_OK);
    TC_ASSERT(plan->range_count <= PARTIQL_RANGES_MAX);
}

/* A failure must come with a message that JSON can carry. */
static bool succeeded(tc_err err, struct tc_buf *diag) {
    TC_ASSERT(err == (diag->len > 0 ? TC_EINVAL : TC_OK) && tc_utf8_valid(tc_buf_slice(diag)));
    tc_buf_clear(diag);
    return err == TC_OK;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    static const uint8_t values[][6] = {{ITEM_S, 1, 'a'},
                                        {ITEM_B, 1, 0xff},
                                        {ITEM_L, 2, 1, ITEM_NULL},
                                        {ITEM_M, 4, 1, 1, 'p', ITEM_NULL},
                                        {ITEM_SS, 3, 1, 1, 'a'}};
    struct tc_slice parameters[PARAMETERS_MAX];
    struct partiql_source source = {.text = tc_slice(data, len), .parameters = parameters};
    for (size_t at = 0; at < len && source.parameter_count < PARAMETERS_MAX; at++)
        if (data[at] == '?')
            parameters[source.parameter_count++] =
                item_value_at(tc_slice(values[at % 5], 6)).encoded;
    struct tc_arena arena = {0};
    struct tc_buf diag = {0};
    struct partiql_statement statement;
    struct partiql_plan plan = {.operation = PARTIQL_SCAN};
    struct partiql_position position;
    (void)succeeded(partiql_token_read(&source, &plan, source.text, &arena, &position, &diag),
                    &diag);
    if (succeeded(partiql_parse(&source, &arena, &statement, &diag), &diag)) {
        for (size_t i = 0; i < (statement.index.data != NULL ? 3u : 2u); i++) {
            if (!succeeded(partiql_plan(&statement, &schemas[i], &arena, &plan, &diag), &diag))
                continue;
            check_programs(&plan);
            if (statement.verb == PARTIQL_SELECT)
                compare_with_scan(&schemas[i], &plan, &arena, tc_hash64(source.text, i));
        }
    }
    tc_buf_deinit(&diag);
    tc_arena_deinit(&arena);
    return 0;
}
