/* The SearchConditionExpression of a vector search. Its three groups of checks are separate
 * functions, in DynamoDB's order. Errors are those of expr.h. */
#ifndef TC_CORE_EXPR_VECTOR_H
#define TC_CORE_EXPR_VECTOR_H

#include "core/expr/expr_tree.h"

enum {
    EXPR_SEARCH_TESTS_MAX = 50,
    EXPR_SEARCH_BYTES_MAX = EXPR_BINDINGS_BYTES_MAX, /* each use of a substitution counts */
};

/* Return false for AND, OR and NOT. Any other node of a search condition is a test, from OP_EQ to
 * OP_NOT_EXISTS. Its first operand is a top-level attribute, and the others are values. */
static inline bool expr_is_test(const struct expr_node *node) {
    return node->op != OP_AND && node->op != OP_OR && node->op != OP_NOT;
}
static inline struct tc_slice expr_tested_name(const struct expr_node *test) {
    return test->first->elems->text;
}

/* Parse the text and check what does not depend on the index. The tree is in ctx->scratch. */
TC_MUST_USE tc_err expr_parse_search_condition(struct tc_slice text, struct expr_ctx *ctx,
                                               const struct expr_node **ret_root,
                                               struct tc_buf *diag);
/* Find the only test of the HASH attribute. It is an equality, and all its ancestors are ANDs.
 * `root` is NULL if the request has no condition. */
TC_MUST_USE tc_err expr_find_search_hash(const struct expr_node *root, struct tc_slice name,
                                         const struct expr_node **ret_test, struct tc_buf *diag);
/* Check a test's operator and values against its attribute's type, which is 0 if the attribute is
 * not in the SearchSchema. */
TC_MUST_USE tc_err expr_check_search_test(const struct expr_node *test, enum item_type type,
                                          struct tc_buf *diag);

#endif
