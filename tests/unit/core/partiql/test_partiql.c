/* The grammar, the choice of operation, errors, limits and tokens. tests/fuzz/partiql checks that
 * the ranges and the filter of a plan select the right items. */
#include "core/json/json_item.h"
#include "core/partiql/partiql.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define COUNT(array)     (sizeof(array) / sizeof *(array))
#define ATTR(name, type) {{(const uint8_t *)(name), 1}, type}
#define SELECT           "SELECT * FROM tab WHERE "
#define INDEX            "SELECT * FROM tab.idx WHERE "
#define KEY              " WHERE p = 1 AND s = 'a'"

static const struct expr_key_schema table_key = {{ATTR("p", ITEM_N)}, 1, {ATTR("s", ITEM_S)}, 1};
static const struct expr_key_schema index_key = {
    {ATTR("p", ITEM_N), ATTR("q", ITEM_N)}, 2, {ATTR("s", ITEM_S), ATTR("t", ITEM_N)}, 2};

static struct tc_arena arena;
static struct tc_buf diag, text;
static struct partiql_source source;
static struct partiql_statement statement;
static struct partiql_plan plan;

static const char *terminated(struct tc_buf *b) {
    *tc_buf_reserve(b, 1) = 0;
    return (const char *)b->data;
}

static tc_err translate(const char *sql) {
    tc_arena_reset(&arena);
    tc_buf_clear(&diag);
    source.text = tc_slice_str(sql);
    TC_TRY(partiql_parse(&source, &arena, &statement, &diag));
    return partiql_plan(&statement, statement.index.data ? &index_key : &table_key, &arena, &plan,
                        &diag);
}

static void assert_accepted(const char *sql) {
    if (translate(sql) != TC_OK)
        fail_msg("%s: %s", sql, terminated(&diag));
}

static void assert_rejected(const char *sql, const char *part) {
    if (translate(sql) != TC_EINVAL || strstr(terminated(&diag), part) == NULL)
        fail_msg("%.200s: %s", sql, terminated(&diag));
}

static void the_cheapest_operation_is_chosen(void **state) {
    static const struct {
        const char *sql;
        enum partiql_operation operation;
        unsigned ranges;
        bool filters;
    } cases[] = {
        {"select/**/* from \"tab\" -- why\n where ('a' = s) and p in [1];", PARTIQL_GET_ITEM, 0,
         false},
        {SELECT "p = 1 AND (x = 1 AND s = 'a')", PARTIQL_GET_ITEM, 0, true},
        {SELECT "p = 1 AND s > 'ab' AND begins_with(s, 'a')", PARTIQL_QUERY, 1, false},
        {SELECT "p = 1 AND (s > 'a' OR x = 1)", PARTIQL_QUERY, 1, true},
        {SELECT "p = 1 AND (s = 'a' OR s <> 'b')", PARTIQL_QUERY, 1, true},
        {SELECT "p = 1 AND x = 1 OR p = 2 AND s = 'a'", PARTIQL_QUERY, 2, true},
        {SELECT "p = 1 AND (s = 'a') = false", PARTIQL_QUERY, 1, true},
        {SELECT "p = 1 AND x = 1 OR p = 1 AND x = 2", PARTIQL_QUERY, 1, true},
        {SELECT "p IN (1, 2, 1.0) AND (s < 'b' OR s >= 'b')", PARTIQL_QUERY, 4, false},
        {SELECT "p = 1 AND s > 'a' OR p = 2 AND s > 'b'", PARTIQL_QUERY, 2, false},
        {SELECT "p = 1 AND s > 'b' AND s < 'a'", PARTIQL_QUERY, 0, false},
        {SELECT "p = 'wrong' OR x = 1", PARTIQL_SCAN, 0, true},
        {SELECT "p > 1", PARTIQL_SCAN, 0, true},
        {SELECT "NOT p = 1", PARTIQL_SCAN, 0, true},
        {SELECT "p = x", PARTIQL_SCAN, 0, true},
        {INDEX "p = 1", PARTIQL_SCAN, 0, true},
        {INDEX "p = 1 AND q = 1 AND t = 1", PARTIQL_QUERY, 1, true},
        {INDEX "p = 1 AND q = 1 AND s = 'a' AND t > 1 ORDER BY t", PARTIQL_QUERY, 1, false},
        {"FROM tab" KEY " SET x = 1", PARTIQL_UPDATE_ITEM, 0, false},
        {"EXISTS(SELECT * FROM tab" KEY " AND x = 1)", PARTIQL_CONDITION_CHECK, 0, false},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        assert_accepted(cases[i].sql);
        if (plan.operation != cases[i].operation || plan.range_count != cases[i].ranges ||
            (plan.filter.len > 0) != cases[i].filters)
            fail_msg("%s: operation %d, %zu ranges", cases[i].sql, plan.operation,
                     plan.range_count);
    }
}

static void programs_equal_those_of_expressions(void **state) {
    static const char *const cases[][2] = {
        {SELECT "a = b OR NOT a != c AND d <= e", "a = b OR ((NOT a <> c) AND d <= e)"},
        {SELECT "a['b'].\"c\"[2] IS NOT MISSING", "NOT attribute_not_exists(a.b.c[2])"},
        {SELECT "SIZE(a) NOT BETWEEN b AND c AND a NOT IN [b, c]",
         "NOT size(a) BETWEEN b AND c AND NOT a IN (b, c)"},
        {"UPDATE tab SET a = b - c REMOVE d SET e = list_append(e, f) REMOVE g[1]" KEY,
         "SET a = b - c, e = list_append(e, f) REMOVE d, g[1]"},
    };
    struct expr_ctx ctx = {.scratch = &arena};
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        assert_accepted(cases[i][0]);
        enum expr_kind kind = plan.update.len > 0 ? EXPR_UPDATE : EXPR_FILTER;
        tc_buf_clear(&text);
        assert_int_equal(expr_compile(kind, tc_slice_str(cases[i][1]), &ctx, &text, &diag), TC_OK);
        assert_true(
            tc_slice_eq(tc_buf_slice(&text), kind == EXPR_UPDATE ? plan.update : plan.filter));
    }
}

static bool append_name(void *names, struct tc_slice name) {
    tc_buf_append_slice(names, name);
    return false;
}

static void conditions_are_boolean_operands(void **state) {
    static const struct {
        const char *sql, *names;
        bool holds;
    } cases[] = {
        {SELECT "b IS BOOL AND n IS NOT BOOL", "bn", true},
        {SELECT "attribute_exists(n) = true", "n", true},
        {SELECT "false = begins_with(n, 'a')", "n", true},
        {SELECT "attribute_exists(x) = b", "xb", false},
        {SELECT "attribute_exists(n) <> x", "nx", true},
        {SELECT "attribute_exists(n) = n", "nn", false},
        {SELECT "b IN [attribute_exists(x), attribute_type(n, 'N'), y]", "bxny", true},
        {SELECT "attribute_type(attribute_exists(x), 'BOOL')", "x", true},
        {SELECT "(x = 1 OR NOT n IN [2, y]) = b", "xnyb", true},
        {SELECT "x = 1 AND (n = 1) = true OR b = false", "xnb", false},
    };
    struct tc_buf item = {0};
    (void)state;
    assert_accepted("INSERT INTO tab VALUE {'n': 1, 'b': true}");
    tc_buf_append_slice(&item, plan.item);
    for (size_t i = 0; i < COUNT(cases); i++) {
        assert_accepted(cases[i].sql);
        assert_int_equal(expr_check(plan.filter, EXPR_FILTER), TC_OK);
        if (expr_match(plan.filter, tc_buf_slice(&item)) != cases[i].holds)
            fail_msg("%s", cases[i].sql);
        tc_buf_clear(&text);
        assert_false(expr_visit_names(plan.filter, append_name, &text));
        assert_string_equal(terminated(&text), cases[i].names);
    }
    tc_buf_deinit(&item);
}

static void literals_become_items(void **state) {
    (void)state;
    assert_accepted("INSERT INTO tab VALUE {'p': <<1e2, -.5>>, 'a': ['it''s', '', {}, null]}");
    tc_buf_clear(&text);
    json_item_write(&text, plan.item);
    assert_string_equal(terminated(&text),
                        "{\"a\":{\"L\":[{\"S\":\"it's\"},{\"S\":\"\"},{\"M\":{}},"
                        "{\"NULL\":true}]},\"p\":{\"NS\":[\"-0.5\",\"100\"]}}");
}

static void errors_name_their_cause(void **state) {
    static const char *const cases[][2] = {
        {"SELECT COUNT(*) FROM tab", "Unexpected path component at 1:8:5"},
        {"SELECT a AS b FROM tab", "Aliasing is not supported"},
        {"SELECT * FROM tab t", "Aliasing is not supported"},
        {"SELECT a.x, b.x FROM tab", "Duplicate identifiers"},
        {"SELECT * FROM tab; SELECT", "Only one query is allowed"},
        {"SELECT * FROM tab LIMIT 1", "Use the Limit parameter"},
        {"SELECT * FROM my-table", "needs double quotes at 1:15:2"},
        {"SELECT * FROM tab.title-index", "needs double quotes"},
        {"SELECT * FROM ab", "3 to 255 characters"},
        {"SELECT * FROM tab ORDER BY p", "Must have WHERE clause"},
        {SELECT "\n'é' = upper(a)", "Unrecognized function: upper at 2:7:5"},
        {SELECT "a = 'open", "Unclosed quote"},
        {SELECT "a", "Expected a comparison operator"},
        {SELECT "a = ?", "Number of parameters"},
        {SELECT "a = <<>>", "Empty bags are not supported"},
        {SELECT "a = <<1, 'a'>>", "Unsupported data type in Bag"},
        {SELECT "a = <<1, 1.0>>", "contains duplicates"},
        {SELECT "a = 1e126", "Number overflow"},
        {SELECT "a < [1]", "Incorrect operand type"},
        {SELECT "a + 1 = 2", "Arithmetic"},
        {SELECT "p = 'a'", "does not match schema type"},
        {SELECT "p = 1 AND (s > 'a' OR s = 'b')", "Overlapping conditions"},
        {SELECT "p = 1 AND (s = 'a' OR x = 1)", "Overlapping conditions"},
        {SELECT "p = 1 AND x = 1 OR p = 1 AND s = 'a'", "Overlapping conditions"},
        {SELECT "a BETWEEN attribute_exists(a) AND 5", "operand type: BOOL"},
        {SELECT "size(attribute_exists(a)) = 1", "operand type: BOOL"},
        {SELECT "attribute_type(a, attribute_exists(a))", "operand type: BOOL"},
        {SELECT "attribute_exists(attribute_exists(a))", "requires a document path"},
        {SELECT "contains(a) = true", "number of operands: 1"},
        {SELECT "p = 1 ORDER BY x", "Attribute x in ORDER BY"},
        {SELECT "p > 1 ORDER BY p", "non-optional hash key"},
        {SELECT "p IN [1, 2] ORDER BY s", "Must have hash key in ORDER BY"},
        {INDEX "p = 1 AND q = 1 ORDER BY t", "in order"},
        {INDEX "p = 1 AND q = 1 ORDER BY s, t DESC", "both ASC and DESC"},
        {"INSERT INTO \"my-table\".idx VALUE {}", "manipulation statements at 1:13:10"},
        {"INSERT INTO tab VALUE {\"p\": 1}", "single quotes"},
        {"INSERT INTO tab VALUE {'p': 1, 'p': 2}", "twice"},
        {"UPDATE tab.idx SET a = 1" KEY, "not supported on an index"},
        {"UPDATE tab REMOVE a, b" KEY, "Unexpected token after expression"},
        {"UPDATE tab SET a = 1 REMOVE a.b" KEY, "Two document paths overlap"},
        {"UPDATE tab SET a = set_add(b, <<1>>)" KEY, "the assigned path and a set"},
        {"DELETE FROM tab" KEY " OR x = 1", "mandatory equality"},
        {"DELETE FROM tab" KEY " AND p = 2", "Multiple conditions on same key"},
        {"DELETE FROM tab" KEY " RETURNING ALL NEW *", "clause: RETURNING ALL NEW *. Only"},
        {"EXISTS(SELECT * FROM tab" KEY ")", "additional condition"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++)
        assert_rejected(cases[i][0], cases[i][1]);
}

/* Each # in `part` becomes the number of the repetition. */
static const char *repeated(const char *head, const char *part, int count, const char *tail) {
    tc_buf_clear(&text);
    tc_buf_append_str(&text, head);
    for (int i = 1; i <= count; i++) {
        for (const char *c = part; *c != 0; c++) {
            if (*c == '#')
                tc_buf_printf(&text, "%d", i);
            else
                tc_buf_append(&text, c, 1);
        }
    }
    tc_buf_append_str(&text, tail);
    return terminated(&text);
}

static void limits_are_enforced(void **state) {
    (void)state;
    assert_accepted(repeated(SELECT "p IN [0", ",#", 49, "]"));
    assert_rejected(repeated(SELECT "p IN [0", ",#", 50, "]"), "Too many decomposed");
    assert_accepted(repeated(SELECT "p = 1 AND s IN ['0'", ",'#'", 99, "]"));
    assert_rejected(repeated(SELECT "x IN [0", ",#", 100, "]"), "number of operands: 101");
    assert_rejected(repeated(SELECT "p IN [1,2,3] AND s IN ['0'", ",'#'", 99, "]"), "Too many");
    assert_accepted(repeated(SELECT "p = 1", " AND (p = # OR x = #)", 70, ""));
    assert_accepted(repeated(SELECT "x = '", "é", 8000, "'"));
    assert_rejected(repeated(SELECT "x = '", "e", 8192, "'"), "longer than 8192");
    assert_accepted(repeated(INDEX "p = 1 AND q = 1 AND s = '", "e", 1024, "'"));
    assert_rejected(repeated(INDEX "p = 1 AND q = 1 AND s = '", "e", 1024, "' AND t > 1"),
                    "Aggregated size");
    assert_rejected(repeated(SELECT, "(", 8000, ""), "too many nested");
    assert_rejected(repeated(SELECT, "NOT ", 2000, ""), "too many operators");
    assert_rejected(repeated(SELECT "x = ", "[", 8000, ""), "Nesting Levels");
    assert_rejected(repeated(SELECT "x", ".x", 32, " = 1"), "too many nesting");
    assert_rejected(repeated("UPDATE tab SET x = 0", "+1", 301, KEY), "too many operators");
    assert_rejected(repeated("SELECT a.b", ",c#", 300, " FROM tab"), "at most 300");
    assert_accepted("SELECT a, a, a.b, a.b[0], a.b[0].c, a.b[1].c.d, a.b.e.c.f FROM tab");
    assert_rejected("SELECT a, a.b, a.b[0], a.b[0].c, a.b[0].c.d FROM tab", "contain one another");
}

static void a_full_arena_is_an_error(void **state) {
    const char *sql = "SELECT a.b[1] FROM tab WHERE p IN [1, 2] AND x IS NULL AND y = 'a''b'";
    tc_err err = TC_ENOMEM;
    (void)state;
    for (arena.max_bytes = 16; err == TC_ENOMEM; arena.max_bytes += 16)
        err = translate(sql);
    arena.max_bytes = 0;
    assert_int_equal(err, TC_OK);
}

static tc_err read_token(struct partiql_position *ret_position) {
    return partiql_token_read(&source, &plan, tc_buf_slice(&text), &arena, ret_position, &diag);
}

static void damaged_and_forged_tokens_are_rejected(void **state) {
    static const uint8_t key[] = {1, 1, 's', ITEM_S, 1, 'a'};
    const struct partiql_position forged[] = {{2, {key, sizeof key}}, {1, {key, sizeof key - 1}}};
    struct partiql_position read;
    (void)state;
    assert_accepted(SELECT "p IN [1, 2]");
    tc_buf_clear(&text);
    partiql_token_write(&source, (struct partiql_position){1, {key, sizeof key}}, &text);
    assert_int_equal(read_token(&read), TC_OK);
    assert_true(read.range == 1 && tc_slice_eq(read.key, tc_slice(key, sizeof key)));
    for (size_t at = 0; at < text.len; at++) {
        text.data[at] ^= 1;
        assert_int_equal(read_token(&read), TC_EINVAL);
        text.data[at] ^= 1;
    }
    for (size_t i = 0; i < COUNT(forged); i++) {
        tc_buf_clear(&text);
        partiql_token_write(&source, forged[i], &text);
        assert_int_equal(read_token(&read), TC_EINVAL);
    }
}

static int free_state(void **state) {
    (void)state;
    tc_arena_deinit(&arena);
    tc_buf_deinit(&diag);
    tc_buf_deinit(&text);
    return 0;
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_cheapest_operation_is_chosen),
        cmocka_unit_test(programs_equal_those_of_expressions),
        cmocka_unit_test(conditions_are_boolean_operands),
        cmocka_unit_test(literals_become_items),
        cmocka_unit_test(errors_name_their_cause),
        cmocka_unit_test(limits_are_enforced),
        cmocka_unit_test(a_full_arena_is_an_error),
        cmocka_unit_test(damaged_and_forged_tokens_are_rejected),
    };
    return cmocka_run_group_tests(tests, NULL, free_state);
}
