/* Translates a search condition into a key prefix and the steps of a filter. */
#include "router/exec/search/exec_search.h"

#include "core/expr/expr_vector.h"
#include "core/index/index_range.h"
#include "engine/vector/filter.h"
#include "router/exec/exec_checksum.h"

#define STEP(name) TERCET__PB__SEARCH_OP__SEARCH_##name

enum {
    STEPS_MAX = 3 * EXPR_SEARCH_TESTS_MAX + EXPR_OPERATORS_MAX, /* BETWEEN has three steps */
};
static_assert((int)STEPS_MAX <= INDEX_SEARCH_STEPS_MAX &&
                  EXPR_SEARCH_TESTS_MAX + 1 <= VECTOR_FILTER_DEPTH_MAX,
              "storage accepts the filter of every valid condition");

static void *allocate(struct exec_search *s, size_t count, size_t bytes) {
    void *memory = tc_arena_calloc(s->op->req->arena, count, bytes);
    TC_ASSERT(memory != NULL); /* the arena has no limit after decoding */
    return memory;
}

/* The step gets `count` values, from `value` on. */
static void add_step(struct exec_search *s, Tercet__Pb__SearchOp op, uint32_t attribute,
                     const struct expr_node *value, size_t count) {
    Tercet__Pb__SearchStep *step = allocate(s, 1, sizeof *step);
    tercet__pb__search_step__init(step);
    step->op = op;
    step->attribute = attribute;
    step->n_values = count;
    step->values = count > 0 ? allocate(s, count, sizeof *step->values) : NULL;
    for (size_t i = 0; i < count; i++, value = value->next)
        step->values[i] = proto_bytes(value->text);
    exec__checksum_input(s->op, tc_slice(step, sizeof *step));
    TC_ASSERT(s->request.n_filter < STEPS_MAX);
    s->request.filter[s->request.n_filter++] = step;
}

static void add_operator(struct exec_search *s, Tercet__Pb__SearchOp op) {
    add_step(s, op, 0, NULL, 0);
}

static void add_test(struct exec_search *s, const struct expr_node *test, uint32_t attribute) {
    static const Tercet__Pb__SearchOp steps[] = {
        [OP_EQ] = STEP(IN), [OP_NE] = STEP(IN),         [OP_IN] = STEP(IN),
        [OP_LT] = STEP(LT), [OP_LE] = STEP(LE),         [OP_GT] = STEP(GT),
        [OP_GE] = STEP(GE), [OP_EXISTS] = STEP(EXISTS), [OP_NOT_EXISTS] = STEP(EXISTS),
    };
    if (test->op == OP_BETWEEN) {
        add_step(s, STEP(GE), attribute, test->first->next, 1);
        add_step(s, STEP(LE), attribute, test->last, 1);
        add_operator(s, STEP(AND));
        return;
    }
    add_step(s, steps[test->op], attribute, test->first->next, test->count - 1);
    if (test->op == OP_NE || test->op == OP_NOT_EXISTS)
        add_operator(s, STEP(NOT));
}

static tc_err compile_test(struct exec_search *s, const struct expr_node *test) {
    const struct index_vector *vector = &s->index.def->vector;
    const struct index_attr *filters = s->index.schema.filters + vector->filter_at;
    uint32_t at = 0;
    while (at < vector->filter_count && !tc_slice_eq(filters[at].name, expr_tested_name(test)))
        at++;
    TC_TRY(expr_check_search_test(test, at < vector->filter_count ? filters[at].type : 0,
                                  &s->op->diag));
    add_test(s, test, at);
    return TC_OK;
}

/* The test of the HASH attribute adds no step, so its AND has one operand less. */
static tc_err compile_node(struct exec_search *s, const struct expr_node *node,
                           const struct expr_node *hash) {
    if (node == hash)
        return expr_check_search_test(node, s->index.def->hash[0].type, &s->op->diag);
    if (expr_is_test(node))
        return compile_test(s, node);
    size_t operands = 0;
    for (const struct expr_node *child = node->first; child; child = child->next) {
        TC_TRY(compile_node(s, child, hash));
        if (child != hash && ++operands > 1)
            add_operator(s, node->op == OP_AND ? STEP(AND) : STEP(OR));
    }
    if (node->op == OP_NOT)
        add_operator(s, STEP(NOT));
    return TC_OK;
}

static tc_err set_prefix(struct exec_search *s, struct tc_slice encoded) {
    const struct expr_key_schema key = schema_index_key(s->index.def);
    const struct item_value value = item_value_at(encoded);
    TC_TRY(expr_check_key_value(&key, 0, NULL, encoded, &s->op->diag));
    index_append_hash(s->index.def, &value, &s->prefix);
    return TC_OK;
}

tc_err exec__search_compile(struct exec_search *s) {
    const struct index_def *def = s->index.def;
    const struct expr_node *hash = NULL;
    if (def->hash_count > 0)
        TC_TRY(expr_find_search_hash(s->condition, def->hash[0].name, &hash, &s->op->diag));
    if (s->condition == NULL)
        return TC_OK;
    s->request.filter = allocate(s, STEPS_MAX, sizeof(Tercet__Pb__SearchStep *));
    TC_TRY(compile_node(s, s->condition, hash));
    return hash ? set_prefix(s, hash->last->text) : TC_OK;
}
