/* Validates a SearchVectors request against its index. */
#include "router/exec/search/exec_search.h"

#include "core/expr/expr_vector.h"
#include "router/exec/exec_checksum.h"
#include "router/exec/queries/exec_page.h"
#include "schema/schema.h"

static void free_search(void *state) {
    struct exec_search *s = state;
    tc_buf_deinit(&s->prefix);
    vector_hits_deinit(&s->hits);
    pthread_mutex_destroy(&s->lock);
}

static bool reject_index(struct exec_search *s, const char *text) {
    tc_buf_printf(&s->op->diag, "%s: %.*s", text, TC_SLICE_ARGS(s->in->page.index_name));
    return false;
}

static bool find_index(struct exec_search *s) {
    const Tercet__Pb__TableDescriptor *d = s->op->table->descriptor;
    const Tercet__Pb__IndexDescriptor *x = schema_live_index(d, s->in->page.index_name);
    if (x == NULL || x->vector == NULL)
        return reject_index(s, "The table does not have the specified index");
    if (x->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING)
        return reject_index(s, "Cannot search backfilling vector index");
    if (schema_of_index(d, x, &s->index.schema) != TC_OK)
        return reject_index(s, "The index's record is damaged");
    s->index.descriptor = x;
    s->index.def = &s->index.schema.defs[0];
    return true;
}

static bool check_dimensions(struct exec_search *s) {
    if (s->in->elements.count == s->index.def->vector.dimensions)
        return true;
    tc_buf_printf(&s->op->diag,
                  "Input search vector dimension %zu does not match vector index dimension %u",
                  s->in->elements.count, s->index.def->vector.dimensions);
    return false;
}

/* On error, returns false and sets op->diag. */
static bool plan_search(struct exec_search *s) {
    const struct tc_slice projection = tc_buf_slice(&s->op->programs.projection);
    tc_buf_clear(&s->op->diag);
    tercet__pb__vector_search__init(&s->request);
    if (!find_index(s) || !check_dimensions(s) || exec__search_compile(s) != TC_OK)
        return false;
    s->request.vector = proto_bytes(s->in->vector);
    s->request.wants_vectors = expr_touches(projection, s->index.def->vector.attribute);
    exec__checksum_input(s->op, tc_buf_slice(&s->prefix));
    return true;
}

static void admit_search(struct exec_op *op) {
    struct exec_search *s = op->state;
    if (exec__admit(op->exec, op->table->descriptor, s->index.descriptor, /* write= */ false))
        exec__search_run(s);
    else
        exec__throttled(op, &(struct exec_throttle){.index = s->index.descriptor});
}

static void table_refreshed(struct exec_op *op) {
    if (plan_search(op->state))
        admit_search(op);
    else
        exec__invalid(op);
}

/* The cached record may lack the index, or describe an earlier one with the same name. */
static void table_found(struct exec_op *op) {
    if (plan_search(op->state))
        admit_search(op);
    else
        exec__refresh_table(op, table_refreshed);
}

static bool parse_expressions(struct exec_search *s) {
    struct api_read_page *page = (struct api_read_page *)(uintptr_t)&s->in->page;
    const struct exec_expressions x = {.projection = page->projection_expression,
                                       .names = page->names.set ? &page->names.list : NULL,
                                       .values = page->values.set ? &page->values.list : NULL};
    struct expr_ctx ctx = {.names = x.names, .values = x.values, .scratch = s->op->req->arena};
    const struct tc_slice text = s->in->condition_expression;
    if (text.data && expr_parse_search_condition(text, &ctx, &s->condition, &s->op->diag) != TC_OK)
        return false;
    return exec__compile(s->op, &x);
}

void exec__search_vectors(struct exec_op *op) {
    struct exec_search *s = tc_arena_calloc(op->req->arena, 1, sizeof *s);
    TC_ASSERT(s != NULL);
    s->op = op;
    s->in = op->req->input;
    s->hits.limit = (size_t)s->in->top_k.value;
    tercet__pb__range_reply__init(&s->merged);
    pthread_mutex_init(&s->lock, NULL);
    op->state = s;
    op->free_state = free_search;
    if (parse_expressions(s))
        exec__find_table(op, s->in->page.table_name, table_found);
    else
        exec__invalid(op);
}
