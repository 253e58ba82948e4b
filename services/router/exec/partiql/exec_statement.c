/* Prepares statements: parses them, looks up their tables, and builds their classic requests. */
#include "router/exec/partiql/exec_statement.h"

#include "base/list.h"
#include "core/expr/expr_tree.h"
#include "router/exec/exec_checksum.h"
#include "router/exec/queries/exec_page.h"

struct statement *exec__statement_of(struct exec_op *op) {
    return TC_CONTAINER(op, struct statement, op);
}

void exec__statement_set_error(struct statement *s, enum api_error error, struct tc_slice text) {
    s->error = error;
    tc_buf_clear(&s->message);
    tc_buf_append_slice(&s->message, text);
}

void exec__statement_condition_failed(struct statement *s) {
    if (s->parsed.verb == PARTIQL_INSERT)
        exec__statement_set_error(s, API_DUPLICATE_ITEM, TC_SLICE_LIT(EXEC_DUPLICATE_TEXT));
    else
        exec__statement_set_error(s, API_CONDITIONAL_CHECK_FAILED,
                                  TC_SLICE_LIT("The conditional request failed"));
}

void exec__statement_respond_error(struct statement *s) {
    struct tc_buf text = s->message;
    s->message = (struct tc_buf){0};
    exec__fail_with(s->all->op, s->error, tc_buf_slice(&text), TC_SLICE_EMPTY);
    tc_buf_deinit(&text);
}

void exec__consumed_add(struct tc_arena *arena, struct api_consumed *total,
                        const struct api_consumed *part) {
    total->detail = part->detail;
    total->table_name = part->table_name;
    total->units_mu += part->units_mu;
    if (part->index_count == 0)
        return;
    struct api_index_consumed *sum =
        tc_arena_calloc(arena, total->index_count + part->index_count, sizeof *sum);
    TC_ASSERT(sum != NULL);
    for (size_t i = 0; i < total->index_count; i++)
        sum[i] = total->indexes[i];
    total->indexes = sum;
    for (size_t i = 0; i < part->index_count; i++) {
        size_t at = 0;
        while (at < total->index_count && !tc_slice_eq(sum[at].name, part->indexes[i].name))
            at++;
        if (at == total->index_count) {
            sum[total->index_count++] = part->indexes[i];
        } else {
            sum[at].units_mu += part->indexes[i].units_mu;
            sum[at].vector_bytes += part->indexes[i].vector_bytes;
        }
    }
}

/* ---- parsing */

static void free_statements(void *state) {
    struct statements *all = state;
    for (size_t i = 0; i < all->count; i++) {
        struct statement *s = &all->at[i];
        exec__op_deinit(&s->op);
        tc_arena_deinit(&s->arena);
        tc_buf_deinit(&s->message);
        tc_buf_deinit(&s->item);
        tc_buf_deinit(&s->scratch);
    }
}

static void parse_statement(struct statement *s) {
    const struct exec_op *op = s->all->op;
    s->source =
        (struct partiql_source){s->in->text, s->in->parameters.items, s->in->parameters.count};
    s->info = *op->req->op;
    s->req = *op->req;
    s->req.op = &s->info;
    s->req.checksums = NULL; /* the client's input is verified once for all statements */
    s->req.input = &s->input;
    s->op.exec = op->exec;
    s->op.req = &s->req;
    s->op.deadline_ns = op->deadline_ns;
    if (partiql_parse(&s->source, op->req->arena, &s->parsed, &s->message) != TC_OK)
        s->error = API_VALIDATION;
    else if (s->parsed.verb == PARTIQL_EXISTS && op->req->op->op != API_OP_STATEMENT_TRANSACT)
        exec__statement_set_error(
            s, API_VALIDATION,
            TC_SLICE_LIT("EXISTS can only be used in ExecuteTransaction write requests."));
}

struct statements *exec__statements_parse(struct exec_op *op, const struct api_statement *in,
                                          size_t count, unsigned return_capacity) {
    struct statements *all = tc_arena_alloc(op->req->arena, sizeof *all);
    struct statement *at = tc_arena_calloc(op->req->arena, count, sizeof *at);
    struct tc_slice *tables = tc_arena_calloc(op->req->arena, count, sizeof *tables);
    TC_ASSERT(all != NULL && at != NULL && tables != NULL);
    *all =
        (struct statements){.op = op, .at = at, .count = count, .return_capacity = return_capacity};
    op->req->statement_tables = (struct api_slices){.set = true, .items = tables};
    op->state = all;
    op->free_state = free_statements;
    for (size_t i = 0; i < count; i++) {
        at[i].all = all;
        at[i].in = &in[i];
        parse_statement(&at[i]);
    }
    return all;
}

bool exec__statements_are_mixed(const struct statements *all) {
    bool reads = false, writes = false;
    for (size_t i = 0; i < all->count; i++) {
        enum partiql_verb verb = all->at[i].parsed.verb;
        reads = reads || verb == PARTIQL_SELECT;
        writes = writes || (verb != PARTIQL_SELECT && all->at[i].error == API_OK);
    }
    return reads && writes;
}

/* ---- planning */

static struct api_write_item write_request(const struct statement *s) {
    bool is_put = s->plan.operation == PARTIQL_PUT_ITEM;
    return (struct api_write_item){.table_name = s->parsed.table,
                                   .item = is_put ? s->plan.item : TC_SLICE_EMPTY,
                                   .key = is_put ? TC_SLICE_EMPTY : s->plan.item,
                                   .return_values = api_return_values_of(s->parsed.returning),
                                   .return_on_condition_fail = s->in->return_on_condition_fail,
                                   .return_capacity = s->all->return_capacity};
}

static void build_request(struct statement *s) {
    static const enum api_op ops[] = {
        [PARTIQL_GET_ITEM] = API_OP_GET_ITEM,
        [PARTIQL_QUERY] = API_OP_QUERY,
        [PARTIQL_SCAN] = API_OP_SCAN,
        [PARTIQL_PUT_ITEM] = API_OP_PUT_ITEM,
        [PARTIQL_UPDATE_ITEM] = API_OP_UPDATE_ITEM,
        [PARTIQL_DELETE_ITEM] = API_OP_DELETE_ITEM,
        [PARTIQL_CONDITION_CHECK] = API_OP_TRANSACT,
    };
    struct exec_programs *programs = &s->op.programs;
    s->info.op = ops[s->plan.operation];
    tc_buf_append_slice(&programs->projection, s->plan.projection);
    if (s->parsed.verb != PARTIQL_SELECT) {
        s->input.write = write_request(s);
        tc_buf_append_slice(&programs->condition, s->plan.condition);
        tc_buf_append_slice(&programs->update, s->plan.update);
    } else if (s->plan.operation == PARTIQL_GET_ITEM) {
        s->input.get = (struct api_get_item){.table_name = s->parsed.table,
                                             .key = s->plan.item,
                                             .consistent_read = s->in->consistent_read,
                                             .return_capacity = s->all->return_capacity};
    } else {
        s->input.page.limit = s->in->limit;
        s->input.page.consistent_read = s->in->consistent_read;
        s->input.page.return_capacity = s->all->return_capacity;
        tc_buf_append_slice(&programs->filter, s->plan.filter);
    }
}

/* DynamoDB words these two errors differently than for Query and Scan. */
static bool find_index(struct statement *s) {
    const struct tc_slice missing = TC_SLICE_LIT("The table does not have the specified index");
    struct tc_buf *diag = &s->op.diag;
    if (!exec__index_find(&s->op, /* query= */ false, &s->index)) {
        if (tc_slice_has_prefix(tc_buf_slice(diag), missing))
            diag->len = missing.len;
        return false;
    }
    if (s->index->def->global && s->in->consistent_read == API_TRUE)
        tc_buf_append_str(diag,
                          "Strongly consistent read is not supported on Global Secondary Indexes");
    return diag->len == 0;
}

static bool reject_select(struct statement *s) {
    tc_buf_printf(&s->op.diag,
                  "Select statements within %s must specify the primary key in the where clause.",
                  s->all->op->req->op->name);
    return false;
}

static bool tests_existence(const struct expr_node *node) {
    for (const struct expr_node *child = node->first; child != NULL; child = child->next)
        if (tests_existence(child))
            return true;
    return node->op == OP_EXISTS || node->op == OP_NOT_EXISTS;
}

/* A SELECT of a batch or a transaction reads one item. In a batch, DynamoDB also rejects a test of
 * whether an attribute exists. */
static bool is_select_allowed(const struct statement *s, const struct expr_key_schema *schema) {
    const enum api_op what = s->all->op->req->op->op;
    if (what == API_OP_STATEMENT)
        return true;
    return partiql_selects_one_item(&s->parsed, schema) &&
           (what != API_OP_STATEMENT_BATCH || !tests_existence(s->parsed.where));
}

static bool plan_statement(struct statement *s) {
    struct expr_key_schema schema = schema_table_key(s->op.table->descriptor);
    if (s->parsed.verb == PARTIQL_SELECT && !is_select_allowed(s, &schema))
        return reject_select(s);
    if (s->parsed.index.data != NULL) {
        if (!find_index(s))
            return false;
        schema = schema_index_key(s->index->def);
    }
    if (partiql_plan(&s->parsed, &schema, s->req.arena, &s->plan, &s->op.diag) != TC_OK)
        return false;
    build_request(s);
    struct exec_op *sender =
        s->all->op->req->op->op == API_OP_STATEMENT_TRANSACT ? s->all->op : &s->op;
    exec__checksum_input(sender, s->plan.item);
    exec__checksum_programs(sender, &s->op.programs);
    /* Now that the programs exist, check them against the index's projection. */
    bool is_plain_query = s->plan.operation == PARTIQL_QUERY && !s->parsed.has_or;
    return s->index == NULL || exec__index_find(&s->op, is_plain_query, &s->index);
}

/* ---- looking up the tables, one after another */

static void prepare_next(struct statements *all);

/* A request on several tables has no table label in the metrics. */
static void note_table(const struct statement *s) {
    struct api_request *req = s->all->op->req;
    struct api_slices *tables = &req->statement_tables;
    if (tables->count == 0)
        req->table = s->req.table;
    else if (!tc_slice_eq(tables->items[0], s->parsed.table))
        req->table = NULL;
    tables->items[tables->count++] = s->parsed.table;
}

static void on_lookup_failed(struct exec_op *op, enum api_error error, struct tc_slice text,
                             struct tc_slice more_members) {
    struct statement *s = exec__statement_of(op);
    (void)more_members;
    if (error != API_RESOURCE_NOT_FOUND)
        note_table(s);
    exec__statement_set_error(s, error, text);
    prepare_next(s->all);
}

static void on_record_current(struct exec_op *op) {
    struct statement *s = exec__statement_of(op);
    note_table(s);
    if (!plan_statement(s))
        exec__statement_set_error(s, API_VALIDATION, tc_buf_slice(&op->diag));
    prepare_next(s->all);
}

static void on_table_found(struct exec_op *op) {
    exec__refresh_for_index(op, on_record_current);
}

static void prepare_next(struct statements *all) {
    static const struct exec_sink lookup_sink = {.failed = on_lookup_failed};
    while (all->prepared < all->count && all->at[all->prepared].error != API_OK)
        all->prepared++;
    if (all->prepared == all->count) {
        if (exec__checksum_verify_input(all->op))
            all->on_prepared(all);
        return;
    }
    struct statement *s = &all->at[all->prepared++];
    s->input.page =
        (struct api_read_page){.table_name = s->parsed.table, .index_name = s->parsed.index};
    s->op.sink = &lookup_sink;
    exec__find_table(&s->op, s->parsed.table, on_table_found);
}

void exec__statements_prepare(struct statements *all, void (*on_prepared)(struct statements *all)) {
    all->on_prepared = on_prepared;
    prepare_next(all);
}
