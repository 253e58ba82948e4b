/* Compiles an export's FilterSpecification into the programs that tercet-backup evaluates. */
#include "router/exec/transfer/exec_job.h"

#include "base/alloc.h"

enum {
    FILTER_BYTES_MAX = 256 * 1024, /* the job's record must fit in one item */
};

bool exec__compile_export_filter(struct exec_op *op, struct api_read_page *in) {
    const struct exec_expressions x = {.key_condition = in->key_condition_expression,
                                       .filter = in->filter_expression,
                                       .projection = in->projection_expression,
                                       .names = in->names.set ? &in->names.list : NULL,
                                       .values = in->values.set ? &in->values.list : NULL};
    /* The job reads every item, so it evaluates the key condition as an ordinary condition. */
    const struct exec_expressions key = {
        .condition = x.key_condition, .names = x.names, .values = x.values};
    return exec__compile(op, &x) &&
           (op->key_condition == NULL ||
            (expr_check_key_condition(op->key_condition, &op->diag) == TC_OK &&
             exec__compile(op, &key)));
}

/* Apply the rules of Query if there is a key condition, and otherwise those of Scan. */
static bool fits_table(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    const struct tc_slice filter = tc_buf_slice(&op->programs.filter);
    if (op->key_condition) {
        const struct expr_key_schema schema = schema_table_key(d);
        struct expr_key_range range;
        if (expr_match_key_condition(op->key_condition, &schema, &range, &op->diag) != TC_OK)
            return false;
        for (size_t i = 0; i < d->n_keys && filter.len > 0; i++)
            if (expr_forbid_key(filter, proto_slice(d->keys[i]->name), &op->diag) != TC_OK)
                return false;
    }
    return exec__check_scalar_keys(d, tc_buf_slice(&op->programs.projection), &op->diag) &&
           exec__check_scalar_keys(d, filter, &op->diag);
}

static ProtobufCBinaryData take_program(struct tc_buf *program) {
    const ProtobufCBinaryData bytes = {.len = program->len, .data = program->data};
    *program = (struct tc_buf){0};
    return bytes;
}

enum api_error exec__set_export_filter(struct exec_op *op, const struct api_read_page *in,
                                       Tercet__Pb__ExportRecord *r) {
    struct tc_buf json = {0};
    if (!fits_table(op, r->table))
        return API_VALIDATION;
    r->filter = tc_malloc(sizeof *r->filter);
    tercet__pb__export_filter__init(r->filter);
    api_write_export_filter(&json, in);
    exec__set_text(&r->filter->specification, tc_buf_slice(&json));
    tc_buf_deinit(&json);
    r->filter->key_condition = take_program(&op->programs.condition);
    r->filter->filter = take_program(&op->programs.filter);
    r->filter->projection = take_program(&op->programs.projection);
    if (tercet__pb__export_filter__get_packed_size(r->filter) <= FILTER_BYTES_MAX)
        return API_OK;
    return exec__reject(&op->diag, API_VALIDATION,
                        "Invalid Request: Invalid FilterSpecification: The specification and its "
                        "compiled expressions exceed %d bytes; use smaller values",
                        FILTER_BYTES_MAX);
}
