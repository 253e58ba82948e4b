/* The needs of the operations that read or write items. */
#include "router/access/access_private.h"

#include "router/api/partiql/api_partiql.h"
#include "router/api/search/api_search.h"

/* One item operation, or one table of a batch, or one action or statement of a transaction. */
struct part {
    const char *action; /* NULL: the name of the operation */
    struct tc_slice table, index;
    struct access_items items;
    size_t statement;
};

static void need_part(struct access_request *a, const struct part *p) {
    const struct api_op_info *op = a->req->op;
    struct access_need *need =
        access__need_table(a, p->action ? p->action : op->name, p->table, p->index);
    struct access_items *items = access__alloc(a, sizeof *items);
    *items = p->items;
    items->is_enclosed = op->op == API_OP_TRANSACT || op->op == API_OP_STATEMENT_BATCH ||
                         op->op == API_OP_STATEMENT_TRANSACT;
    if (items->return_capacity == 0)
        items->return_capacity = API_CAPACITY_NONE;
    need->items = items;
    need->statement = p->statement;
}

/* dynamodb:Select is always present, or StringEqualsIfExists would let a plain read see all
 * attributes. */
static void need_read(struct access_request *a, struct part p, bool has_projection) {
    if (p.items.select == 0)
        p.items.select = has_projection ? API_SELECT_SPECIFIC
                         : p.index.data ? API_SELECT_ALL_PROJECTED
                                        : API_SELECT_ALL_ATTRIBUTES;
    need_part(a, &p);
}

/* A write that returns the item if its condition fails reveals as much as ReturnValues ALL_OLD. The
 * key has a single value, so a write that asks for both is decided twice. */
static void need_write(struct access_request *a, struct part p, unsigned on_success,
                       unsigned on_failure) {
    if (on_failure == API_RETURN_ALL_OLD) {
        p.items.return_values = API_RETURN_ALL_OLD;
        need_part(a, &p);
    }
    if (on_failure != API_RETURN_ALL_OLD || on_success > API_RETURN_ALL_OLD) {
        p.items.return_values = on_success ? on_success : API_RETURN_NONE;
        need_part(a, &p);
    }
}

static void need_get_item(struct access_request *a, const struct api_get_item *in,
                          unsigned capacity) {
    struct part p = {"GetItem", in->table_name, .items = {.get = in, .return_capacity = capacity}};
    need_read(a, p, in->projection_expression.data || in->attributes_to_get.count > 0);
}

static void need_write_item(struct access_request *a, const char *action,
                            const struct api_write_item *in, unsigned capacity) {
    struct part p = {action, in->table_name, .items = {.write = in, .return_capacity = capacity}};
    need_write(a, p, in->return_values, in->return_on_condition_fail);
}

void access__get_item(struct access_request *a) {
    const struct api_get_item *in = a->req->input;
    need_get_item(a, in, in->return_capacity);
}

void access__write_item(struct access_request *a) {
    const struct api_write_item *in = a->req->input;
    need_write_item(a, a->req->op->name, in, in->return_capacity);
}

void access__read_page(struct access_request *a) {
    const struct api_read_page *in = a->req->input;
    struct part p = {
        .table = in->table_name,
        .index = in->index_name,
        .items = {.page = in, .select = in->select, .return_capacity = in->return_capacity},
    };
    need_read(a, p, in->projection_expression.data || in->attributes_to_get.count > 0);
}

void access__search_vectors(struct access_request *a) {
    const struct api_search *in = a->req->input;
    struct part p = {
        .table = in->page.table_name,
        .index = in->page.index_name,
        .items = {.search = in, .return_capacity = in->page.return_capacity},
    };
    need_read(a, p, in->page.projection_expression.data != NULL);
}

void access__batch_get(struct access_request *a) {
    const struct api_batch_get *in = a->req->input;
    const struct api_batch_get_table *t = in->tables.items;
    for (size_t i = 0; i < in->tables.count; i++) {
        struct part p = {.table = t[i].table_name,
                         .items = {.batch_get = &t[i], .return_capacity = in->return_capacity}};
        need_read(a, p, t[i].projection_expression.data || t[i].attributes_to_get.count > 0);
    }
}

void access__batch_write(struct access_request *a) {
    const struct api_batch_write *in = a->req->input;
    const struct api_batch_write_table *t = in->tables.items;
    for (size_t i = 0; i < in->tables.count; i++) {
        struct part p = {.table = t[i].table_name,
                         .items = {.batch_write = &t[i], .return_capacity = in->return_capacity}};
        need_part(a, &p);
    }
}

void access__transact(struct access_request *a) {
    const struct api_transact *in = a->req->input;
    const struct api_transact_action *x = in->actions.items;
    for (size_t i = 0; i < in->actions.count; i++) {
        if (x[i].get)
            need_get_item(a, x[i].get, in->return_capacity);
        if (x[i].put)
            need_write_item(a, "PutItem", x[i].put, in->return_capacity);
        if (x[i].update)
            need_write_item(a, "UpdateItem", x[i].update, in->return_capacity);
        if (x[i].del)
            need_write_item(a, "DeleteItem", x[i].del, in->return_capacity);
        if (x[i].check)
            need_write_item(a, "ConditionCheckItem", x[i].check, in->return_capacity);
    }
}

/* A statement that cannot be parsed names no table and needs nothing. The executor rejects it. */
static void need_statement(struct access_request *a, const struct api_statement *in,
                           size_t position, unsigned capacity) {
    static const char *const actions[] = {
        [PARTIQL_SELECT] = "PartiQLSelect", [PARTIQL_INSERT] = "PartiQLInsert",
        [PARTIQL_UPDATE] = "PartiQLUpdate", [PARTIQL_DELETE] = "PartiQLDelete",
        [PARTIQL_EXISTS] = "PartiQLSelect",
    };
    struct partiql_source source = {in->text, in->parameters.items, in->parameters.count};
    struct partiql_statement *s = access__alloc(a, sizeof *s);
    struct tc_buf diag = {0};
    tc_err err = partiql_parse(&source, a->req->arena, s, &diag);
    if (err != TC_OK)
        a->invalid_statement = ACCESS_JOIN(a, tc_buf_slice(&diag));
    tc_buf_deinit(&diag);
    if (err != TC_OK)
        return;
    struct part p = {actions[s->verb],
                     s->table,
                     s->index,
                     {.statement = s, .return_capacity = capacity},
                     position};
    if (s->verb == PARTIQL_SELECT)
        need_read(a, p, s->column_count > 0);
    else if (s->verb == PARTIQL_EXISTS)
        need_read(a, p, in->return_on_condition_fail != API_RETURN_ALL_OLD);
    else
        need_write(a, p, api_return_values_of(s->returning), in->return_on_condition_fail);
}

void access__statement(struct access_request *a) {
    const struct api_statement *in = a->req->input;
    need_statement(a, in, 0, in->return_capacity);
}

void access__statements(struct access_request *a) {
    const struct api_statements *in = a->req->input;
    const struct api_statement *statements = in->statements.items;
    a->statement_count = in->statements.count;
    for (size_t i = 0; i < in->statements.count; i++)
        need_statement(a, &statements[i], i, in->return_capacity);
}
