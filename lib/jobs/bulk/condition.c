#include "jobs/bulk/condition.h"

#include "base/assert.h"
#include "core/expr/expr.h"

static tc_err reject_bindings(char sigil, const char *problem, struct tc_buf *diag) {
    tc_buf_printf(diag, "ExpressionAttribute%s %s", sigil == '#' ? "Names" : "Values", problem);
    return TC_EINVAL;
}

static tc_err read_bindings(struct tc_slice item, char sigil, struct tc_arena *arena,
                            struct expr_bindings *ret, struct tc_buf *diag) {
    struct tc_slice token;
    struct item_value value;
    if (item.len == 0)
        return TC_OK;
    struct item_iter it = item_iter(item);
    if (it.left == 0)
        return reject_bindings(sigil, "must not be empty", diag);
    ret->at = tc_arena_calloc(arena, it.left, sizeof *ret->at);
    TC_ASSERT(ret->at != NULL);
    while (item_next(&it, &token, &value))
        ret->at[ret->count++] = (struct expr_binding){
            .token = token, .target = sigil == '#' ? value.body : value.encoded};
    return expr_bindings_prepare(ret, sigil, diag);
}

static tc_err compile_in_arena(const struct transfer_record *r, struct tc_arena *arena,
                               struct tc_buf *out, struct tc_buf *diag) {
    struct expr_bindings names = {0}, values = {0};
    struct expr_ctx ctx = {.names = r->names.len ? &names : NULL,
                           .values = r->values.len ? &values : NULL,
                           .scratch = arena};
    TC_TRY(read_bindings(r->names, '#', arena, &names, diag));
    TC_TRY(read_bindings(r->values, ':', arena, &values, diag));
    if (names.bytes + values.bytes > EXPR_BINDINGS_BYTES_MAX)
        return reject_bindings(':', "exceeds max size", diag);
    TC_TRY(expr_compile(EXPR_CONDITION, r->condition, &ctx, out, diag));
    TC_TRY(expr_bindings_check_used(&names, '#', diag));
    return expr_bindings_check_used(&values, ':', diag);
}

tc_err bulk_condition_compile(const struct transfer_record *record, struct tc_buf *out,
                              struct tc_buf *diag) {
    struct tc_arena arena = {0};
    if (record->condition.data == NULL && record->names.len + record->values.len > 0)
        return reject_bindings(record->names.len ? '#' : ':',
                               "can only be specified when using expressions", diag);
    if (record->condition.data == NULL)
        return TC_OK;
    tc_err err = compile_in_arena(record, &arena, out, diag);
    tc_arena_deinit(&arena);
    return err;
}
