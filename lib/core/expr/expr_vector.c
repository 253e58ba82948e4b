#include "core/expr/expr_vector.h"

#include "core/expr/expr_private.h"

#define PARAMETER         "SearchConditionExpression"
#define INVALID_CONDITION "Invalid condition in " PARAMETER ": "
#define NOT_ALLOWED       "The function is not allowed in a search condition; function: "
#define ONLY_VALUES       "expression attribute values (:value), not attribute names"

/* ---- the expression alone */

typedef tc_err (*test_check)(struct expr_parser *p, struct expr_node *test);

static tc_err check_tests(struct expr_parser *p, struct expr_node *node, test_check check) {
    if (expr_is_test(node))
        return check(p, node);
    for (struct expr_node *child = node->first; child; child = child->next)
        TC_TRY(check_tests(p, child, check));
    return TC_OK;
}

static unsigned count_tests(const struct expr_node *node) {
    if (expr_is_test(node))
        return 1;
    unsigned count = 0;
    for (const struct expr_node *child = node->first; child; child = child->next)
        count += count_tests(child);
    return count;
}

/* This precedes the checks of all conditions, which have another message for it. */
static tc_err check_list_length(struct expr_parser *p, struct expr_node *test) {
    if (test->op != OP_IN || test->count - 1 <= EXPR_IN_OPERANDS_MAX)
        return TC_OK;
    (void)expr__fail(p, "The IN operator is provided with too many operands; number of operands: ");
    tc_buf_printf(p->diag, "%u", test->count - 1);
    return TC_EINVAL;
}

static void put_attribute_first(struct expr_node *test) {
    struct expr_node *value = test->first, *path = test->last;
    if (test->op > OP_GE || value->op != OP_VALUE)
        return;
    test->op = expr_mirror_operator(test->op);
    test->first = path;
    test->last = path->next = value;
    value->next = NULL;
}

static const char *second_name_text(enum expr_op op) {
    if (op == OP_IN)
        return "The IN operator list must contain only " ONLY_VALUES;
    if (op == OP_BETWEEN)
        return "The BETWEEN operator bounds must be " ONLY_VALUES;
    return INVALID_CONDITION "Multiple attribute names used in one condition";
}

static tc_err check_form(struct expr_parser *p, struct expr_node *test) {
    if (test->op > OP_NOT_EXISTS)
        return expr__fail_about(p, NOT_ALLOWED, expr__op_text(test->op));
    put_attribute_first(test);
    TC_ASSERT(test->first != NULL);
    for (const struct expr_node *o = test->first; o; o = o->next) {
        if (o->op != OP_PATH && o->op != OP_VALUE)
            return expr__fail_about(p, NOT_ALLOWED, expr__op_text(o->op));
        if (o->op == OP_PATH && o != test->first)
            return expr__fail(p, second_name_text(test->op));
        if (o->op == OP_PATH && o->elems->next != NULL)
            return expr__fail(p, PARAMETER " cannot have conditions on nested attributes");
    }
    if (test->first->op != OP_PATH)
        return expr__fail(p, INVALID_CONDITION "No key attribute specified");
    return TC_OK;
}

static tc_err check_size(struct expr_parser *p, const struct expr_node *root) {
    const unsigned count = count_tests(root);
    if (p->inlined_bytes > EXPR_SEARCH_BYTES_MAX)
        return expr__fail(p, "Expression size has exceeded the maximum allowed size;");
    if (count <= EXPR_SEARCH_TESTS_MAX)
        return TC_OK;
    (void)expr__fail(p, "The expression contains too many conditions; number of conditions: ");
    tc_buf_printf(p->diag, "%u, maximum: %d", count, EXPR_SEARCH_TESTS_MAX);
    return TC_EINVAL;
}

tc_err expr_parse_search_condition(struct tc_slice text, struct expr_ctx *ctx,
                                   const struct expr_node **ret_root, struct tc_buf *diag) {
    struct expr_parser p = {.kind = EXPR_FILTER, .parameter = PARAMETER, .ctx = ctx, .diag = diag};
    struct expr_node *root;
    TC_TRY(expr__start(&p, text));
    TC_TRY(expr__parse_condition(&p, &root));
    TC_TRY(check_tests(&p, root, check_list_length));
    TC_TRY(expr__validate_condition(&p, root));
    TC_TRY(check_tests(&p, root, check_form));
    TC_TRY(check_size(&p, root));
    *ret_root = root;
    return TC_OK;
}

/* ---- the SearchSchema */

static tc_err reject(struct tc_buf *diag, const char *text, struct tc_slice name) {
    tc_buf_append_str(diag, text);
    tc_buf_append_slice(diag, name);
    return TC_EINVAL;
}

struct hash_uses {
    struct tc_slice name;
    const struct expr_node *test;
    unsigned count;
    bool is_misused;
};

static void find_uses(struct hash_uses *uses, const struct expr_node *node, bool is_required) {
    if (!expr_is_test(node)) {
        for (const struct expr_node *child = node->first; child; child = child->next)
            find_uses(uses, child, is_required && node->op == OP_AND);
    } else if (tc_slice_eq(expr_tested_name(node), uses->name)) {
        uses->test = node;
        uses->count++;
        uses->is_misused |= !is_required || node->op != OP_EQ;
    }
}

tc_err expr_find_search_hash(const struct expr_node *root, struct tc_slice name,
                             const struct expr_node **ret_test, struct tc_buf *diag) {
    struct hash_uses uses = {.name = name};
    if (root == NULL)
        return reject(diag, PARAMETER " must be provided when SearchSchema has a HASH key",
                      TC_SLICE_EMPTY);
    find_uses(&uses, root, /* is_required= */ true);
    if (uses.count == 0)
        return reject(diag, PARAMETER " must have all HASH attributes in configured SearchSchema",
                      TC_SLICE_EMPTY);
    if (uses.is_misused)
        return reject(diag,
                      PARAMETER
                      " must use = on the HASH attribute, not inside OR or NOT; HASH attribute: ",
                      name);
    if (uses.count > 1)
        return reject(diag,
                      PARAMETER
                      " must contain only one condition on the HASH attribute; to search more than "
                      "one HASH value, make one SearchVectors call for each value",
                      TC_SLICE_EMPTY);
    *ret_test = uses.test;
    return TC_OK;
}

tc_err expr_check_search_test(const struct expr_node *test, enum item_type type,
                              struct tc_buf *diag) {
    const struct tc_slice name = expr_tested_name(test);
    if (type == 0)
        return reject(
            diag,
            PARAMETER
            " must not contain any attributes that is not in SearchSchema. Invalid attribute: ",
            name);
    if (test->op >= OP_LT && test->op <= OP_BETWEEN && type != ITEM_N) {
        tc_buf_printf(
            diag,
            PARAMETER
            " allows this operator only on Number (N) attributes; operator: %.*s, attribute: ",
            TC_SLICE_ARGS(expr__op_text(test->op)));
        tc_buf_append_slice(diag, name);
        return reject(diag, ", attribute type: ", tc_slice_str(item_type_name(type)));
    }
    for (const struct expr_node *value = test->first->next; value; value = value->next) {
        if (expr__static_type(value) == type)
            continue;
        (void)reject(diag, "Type of '", name);
        tc_buf_printf(diag,
                      "' attribute in " PARAMETER " (%s) does not match type in search schema (%s)",
                      item_type_name(expr__static_type(value)), item_type_name(type));
        return TC_EINVAL;
    }
    return TC_OK;
}
