#include "core/expr/expr_private.h"

/* Return true if the text contains no token. */
static bool is_blank(struct tc_slice text) {
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.data[i];
        if (c != ' ' && c != '\t' && c != '\r' && c != '\n')
            return false;
    }
    return true;
}

tc_err expr__start(struct expr_parser *p, struct tc_slice text) {
    TC_ASSERT(p->ctx->scratch != NULL && p->diag != NULL);
    if (text.len == 0)
        return expr__fail(p, "The expression can not be empty;");
    if (text.len > EXPR_TEXT_BYTES_MAX)
        return expr__fail(p, "Expression size has exceeded the maximum allowed size");
    if (is_blank(text)) {
        (void)expr__fail(p, "Syntax error; token: \"<EOF>\", near: \"");
        tc_buf_append_slice(p->diag, text);
        tc_buf_append_u8(p->diag, '"');
        return TC_EINVAL;
    }
    expr__lex_start(p, text);
    return TC_OK;
}

static tc_err parse_tree(struct expr_parser *p, struct tc_slice text, struct expr_node **ret_root) {
    TC_TRY(expr__start(p, text));
    if (p->kind == EXPR_UPDATE)
        return expr__parse_update(p, ret_root);
    if (p->kind == EXPR_PROJECTION)
        return expr__parse_projection(p, ret_root);
    return expr__parse_condition(p, ret_root);
}

static tc_err validate_tree(struct expr_parser *p, struct expr_node *root) {
    if (p->kind == EXPR_UPDATE)
        return expr__validate_update(p, root);
    if (p->kind == EXPR_PROJECTION)
        return expr__validate_projection(p, root);
    return expr__validate_condition(p, root);
}

static tc_err compile_tree(struct expr_parser *p, struct expr_node *root, struct tc_buf *out) {
    TC_TRY(validate_tree(p, root));
    expr__emit_header(out, p->kind);
    if (p->kind == EXPR_CONDITION || p->kind == EXPR_FILTER)
        expr__emit_condition(out, root);
    else
        expr__emit_actions(out, p->sorted, root->count);
    return TC_OK;
}

tc_err expr_compile(enum expr_kind kind, struct tc_slice text, struct expr_ctx *ctx,
                    struct tc_buf *out, struct tc_buf *diag) {
    TC_ASSERT(kind >= EXPR_CONDITION && kind <= EXPR_PROJECTION);
    struct expr_parser p = {.kind = kind, .ctx = ctx, .diag = diag};
    struct expr_node *root;
    TC_TRY(parse_tree(&p, text, &root));
    return compile_tree(&p, root, out);
}

tc_err expr_tree_parse(enum expr_kind kind, struct tc_slice text, struct expr_ctx *ctx,
                       const struct expr_node **ret_root, struct tc_buf *diag) {
    struct expr_parser p = {.kind = kind, .ctx = ctx, .diag = diag};
    struct expr_node *root;
    TC_TRY(parse_tree(&p, text, &root));
    TC_TRY(validate_tree(&p, root));
    *ret_root = root;
    return TC_OK;
}

tc_err expr_tree_check_condition(struct expr_node *root, struct tc_buf *diag) {
    struct expr_parser p = {.kind = EXPR_CONDITION, .is_tree = true, .diag = diag};
    return expr__validate_condition(&p, root);
}

tc_err expr_tree_compile(enum expr_kind kind, struct expr_node *root, struct tc_arena *scratch,
                         struct tc_buf *out, struct tc_buf *diag) {
    TC_ASSERT(kind >= EXPR_CONDITION && kind <= EXPR_PROJECTION);
    struct expr_ctx ctx = {.scratch = scratch};
    struct expr_parser p = {.kind = kind, .is_tree = true, .ctx = &ctx, .diag = diag};
    return compile_tree(&p, root, out);
}
