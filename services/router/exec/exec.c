#include "router/exec/records/exec_record.h"

#include "core/cluster/format_levels.h"
#include "core/index/index_derive.h"
#include "daemon/worker.h"
#include "env/posix/posix.h"
#include "router/exec/access/exec_access.h"
#include "router/exec/exec_checksum.h"
#include "router/exec/records/exec_level.h"
#include "router/exec/replicas/exec_forward.h"
#include "router/exec/replicas/exec_scope.h"
#include "router/exec/test/exec_faults.h"
#include "router/exec/transactions/exec_transact.h"
#include "schema/members.h"
#include "schema/settings.h"

#include <stdarg.h>
#include <stdio.h>

struct exec_op *exec__op_new(struct exec *e, struct api_request *req) {
    /* Decoding is finished, so lift the arena's limit. Later allocations are bounded by the request
     * limits (see exec_legacy.c for the exception) and must not fail just because decoding used
     * most of the arena. */
    req->arena->max_bytes = 0;
    struct exec_op *op = tc_arena_calloc(req->arena, 1, sizeof *op);
    TC_ASSERT(op != NULL);
    op->exec = e;
    op->req = req;
    op->deadline_ns = daemon_now_ns() + (uint64_t)EXEC_DEADLINE_MS * 1000000u;
    return op;
}

void exec__op_deinit(struct exec_op *op) {
    route_table_unref(op->table);
    route_table_unref(op->authorized);
    op->table = op->authorized = NULL;
    tc_buf_deinit(&op->programs.condition);
    tc_buf_deinit(&op->programs.update);
    tc_buf_deinit(&op->programs.projection);
    tc_buf_deinit(&op->programs.filter);
    tc_buf_deinit(&op->key);
    tc_buf_deinit(&op->item);
    tc_buf_deinit(&op->diag);
    if (op->free_state)
        op->free_state(op->state);
    op->free_state = NULL;
}

void exec__route_call(const struct exec_op *op, struct route_call *call) {
    call->trace = op->req->trace;
    if (op->exec->is_test)
        exec__faults_call(op, call);
    else
        route_call(op->exec->route, call);
}

void exec__route_find(struct exec_op *op) {
    /* Only the router can reject a whole batch for an item that violates an index. A search of a
     * replaced index would wait for its deleted partitions until the deadline. */
    op->find.wants_all_indexes =
        op->req->op->op == API_OP_BATCH_WRITE_ITEM || op->req->op->op == API_OP_SEARCH;
    op->find.trace = op->req->trace;
    route_find(op->exec->route, &op->find);
}

void exec__fail_with(struct exec_op *op, enum api_error error, struct tc_slice text,
                     struct tc_slice more_members) {
    if (more_members.len > 0 && op->output.source && !proto_checksum_verify(op->output.source)) {
        exec__checksum_fail(op);
        return;
    }
    if (op->sink) {
        op->sink->failed(op, error, text, more_members);
        return;
    }
    exec__op_deinit(op);
    api_fail_with(op->req, error, text, more_members);
}

void exec__fail(struct exec_op *op, enum api_error error, const char *fmt, ...) {
    char text[1024];
    va_list args;
    va_start(args, fmt);
    vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    exec__fail_with(op, error, api_error_clip(tc_slice_str(text)), TC_SLICE_EMPTY);
}

/* Return the op's error message, which the caller frees. */
static struct tc_buf take_message(struct exec_op *op) {
    struct tc_buf text = op->diag;
    op->diag = (struct tc_buf){0};
    return text;
}

void exec__invalid(struct exec_op *op) {
    struct tc_buf text = take_message(op);
    exec__fail_with(op, API_VALIDATION, tc_buf_slice(&text), TC_SLICE_EMPTY);
    tc_buf_deinit(&text);
}

void exec__invalid_request(struct exec_op *op) {
    struct tc_buf text = take_message(op);
    exec__op_deinit(op);
    api_fail_request(op->req, API_VALIDATION, tc_buf_slice(&text));
    tc_buf_deinit(&text);
}

void exec__complete(struct exec_op *op) {
    if (!exec__checksum_output_is_intact(op)) {
        exec__checksum_fail(op);
        return;
    }
    exec__op_deinit(op);
    api_complete(op->req);
}

bool exec__has_data(const struct route_table *t) {
    return schema_table_serves(t->descriptor);
}

/* Copy the table name for the metrics, because the table record may be freed before they are
 * updated. */
static void name_table(struct api_request *req, const char *name) {
    struct tc_slice copy = tc_arena_dup(req->arena, tc_slice(name, strlen(name) + 1));
    req->table = (const char *)copy.data;
}

static void table_found(struct route_find *f, tc_err err, struct route_table *table) {
    struct exec_op *op = f->user;
    op->table = table;
    if (err == TC_OK)
        name_table(op->req, table->descriptor->name);
    if (err == TC_OK && table->descriptor->global &&
        !exec__is_for_this_replica(op, table->descriptor))
        return;
    if (err == TC_OK && !exec__may_use(op, table->descriptor))
        return;
    if (err == TC_OK && exec__has_data(table)) {
        op->found(op);
        return;
    }
    if (err == TC_OK && table->descriptor->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING &&
        api_suggests_test_mode(op->req))
        exec__fail(
            op, API_RESOURCE_NOT_FOUND,
            "Requested resource not found: the table is still being created." API_TEST_MODE_HINT);
    else if (err == TC_OK || err == TC_ENOTFOUND)
        exec__fail(op, API_RESOURCE_NOT_FOUND, "Requested resource not found");
    else
        exec__fail(op, API_SERVICE_UNAVAILABLE, EXEC_NO_METADATA_TEXT);
}

void exec__find_table(struct exec_op *op, struct tc_slice table_name,
                      void (*found)(struct exec_op *op)) {
    exec__checksum_programs(op, &op->programs);
    op->found = found;
    op->find = (struct route_find){
        .name = table_name, .deadline_ns = op->deadline_ns, .done = table_found, .user = op};
    struct route_table *authorized = op->authorized;
    if (authorized && tc_slice_eq(table_name, tc_slice_str(authorized->descriptor->name))) {
        op->authorized = NULL;
        table_found(&op->find, TC_OK, authorized);
    } else {
        exec__route_find(op);
    }
}

bool exec__is_retryable(tc_err err) {
    return err == TC_ETHROTTLED || err == TC_EUNAVAILABLE || err == TC_EBUSY || err == TC_EFULL ||
           err == TC_ENOTLEADER || err == TC_EMOVED || err == TC_ECONFLICT;
}

const char *exec__pb_text(const char *s) {
    return s && *s ? s : NULL;
}

/* The partition that op->call went to is out of capacity. */
static void throttled_by_partition(struct exec_op *op) {
    const Tercet__Pb__TableDescriptor *d = op->table->descriptor;
    const struct route_call *c = &op->call;
    struct exec_throttle t = {.partition = true,
                              .write = c->kind == ROUTE_ITEM &&
                                       c->request.item.op != TERCET__PB__ITEM_OP__ITEM_GET};
    for (size_t i = 0; i < d->n_indexes && c->table_id != d->table_id; i++)
        if (d->indexes[i]->table_id == c->table_id)
            t.index = d->indexes[i];
    exec__throttled(op, &t);
}

void exec__storage_error(struct exec_op *op, tc_err err, const char *message) {
    if (err == TC_ETHROTTLED) {
        throttled_by_partition(op);
    } else if (err == TC_ECONFLICT) {
        daemon_metric_add_in(op->exec->metrics->transaction_conflicts_total,
                             op->table->descriptor->name, "", 1);
        exec__fail(op, API_TRANSACTION_CONFLICT, "Transaction is ongoing for the item");
    } else if (err == TC_EEND) { /* the cache does not show that the replica has stopped serving */
        exec__fail(op, API_RESOURCE_NOT_FOUND, "Requested resource not found");
    } else if (err == TC_ECONDITION) {
        exec__fail(op, API_CONDITIONAL_CHECK_FAILED, "The conditional request failed");
    } else if (err == TC_ELIMIT && message && strcmp(message, INDEX_COLLECTION_FULL_TEXT) == 0) {
        exec__fail(op, API_ITEM_COLLECTION_SIZE_LIMIT, "%s", message);
    } else if (err == TC_EINVAL || err == TC_ETYPE || err == TC_ELIMIT) {
        exec__fail(op, API_VALIDATION, "%s", exec__pb_text(message) ? message : tc_err_text(err));
    } else if (exec__is_retryable(err)) {
        exec__fail(op, API_SERVICE_UNAVAILABLE,
                   "The partition cannot be reached now; the request was not applied");
    } else {
        exec__fail(op, API_INTERNAL_SERVER_ERROR,
                   "The request could not be completed (%s). If it makes a change, that change "
                   "may have been applied",
                   tc_err_name(err));
    }
}

uint64_t exec_wall_ms(const struct exec *exec) {
    uint64_t reported_ms = route_wall_ms(exec->route);
    return reported_ms != 0 ? reported_ms : posix_wall_ms();
}

static void run_operation(struct exec_op *op) {
    static void (*const run[])(struct exec_op *op) = {
#define OP(name, id, shape, execute, ...) [API_ROW_##name] = execute,
#include "schema/operations.inc"
    };
    const enum api_row row = op->req->op->row;
    TC_ASSERT(row < sizeof run / sizeof run[0] && run[row] != NULL);
    exec__run_in_region(op, run[row]);
}

static void check_format_level(struct exec_op *op) {
    if (op->req->has_nul_in_schema)
        exec__require_level(op, FORMAT_LEVEL_NUL_NAMES, "Attribute names that contain U+0000",
                            run_operation);
    else
        run_operation(op);
}

static void check_scope(struct exec_op *op) {
    exec__check_scope(op, check_format_level);
}

void exec_execute(void *user, struct api_request *req) {
    struct exec_op *op = exec__op_new(user, req);
    if (exec__transact_is_abandoned(req))
        exec__transact_in_progress(op);
    else
        exec__authorize(op, check_scope);
}

/* ---- expressions */

static bool compile_expression(struct exec_op *op, enum expr_kind kind, struct tc_slice text,
                               struct expr_ctx *ctx, struct tc_buf *out) {
    if (text.data == NULL)
        return true;
    if (expr_compile(kind, text, ctx, out, &op->diag) == TC_OK)
        return true;
    if (op->diag.len == 0)
        tc_buf_append_str(&op->diag, "The expression needs more memory than a request may use");
    return false;
}

static bool parse_key(struct exec_op *op, struct tc_slice text, struct expr_ctx *ctx) {
    return text.data == NULL ||
           expr_parse_key_condition(text, ctx, &op->key_condition, &op->diag) == TC_OK;
}

static bool check_used(struct exec_op *op, struct expr_bindings *names,
                       struct expr_bindings *values) {
    return (names == NULL || expr_bindings_check_used(names, '#', &op->diag) == TC_OK) &&
           (values == NULL || expr_bindings_check_used(values, ':', &op->diag) == TC_OK);
}

/* The decoder has already prepared both sets of bindings (api/items/api_check.c). */
static bool check_size(struct exec_op *op, const struct expr_bindings *names,
                       const struct expr_bindings *values) {
    if (names == NULL || values == NULL || names->bytes + values->bytes <= EXPR_BINDINGS_BYTES_MAX)
        return true;
    tc_buf_append_str(&op->diag, "ExpressionAttributeValues exceeds max size");
    return false;
}

/* A program contains a placeholder's value once for each use, so it can be far larger than its
 * request. Without this limit, the 100 actions of a transaction could compile to 1.6 GB. */
static bool check_total_size(struct exec_op *op) {
    const struct exec_programs *p = &op->programs;
    op->program_bytes += p->update.len + p->condition.len + p->filter.len + p->projection.len;
    if (op->program_bytes <= 2 * (size_t)EXPR_PROGRAM_BYTES_MAX)
        return true;
    tc_buf_append_str(&op->diag, "Expression size has exceeded the maximum allowed size");
    return false;
}

bool exec__compile(struct exec_op *op, const struct exec_expressions *x) {
    struct expr_ctx ctx = {.names = x->names, .values = x->values, .scratch = op->req->arena};
    if (!check_size(op, x->names, x->values))
        return false;
    if (!compile_expression(op, EXPR_UPDATE, x->update, &ctx, &op->programs.update) ||
        !compile_expression(op, EXPR_CONDITION, x->condition, &ctx, &op->programs.condition) ||
        !parse_key(op, x->key_condition, &ctx) ||
        !compile_expression(op, EXPR_FILTER, x->filter, &ctx, &op->programs.filter) ||
        !compile_expression(op, EXPR_PROJECTION, x->projection, &ctx, &op->programs.projection))
        return false;
    if (x->attributes_to_get && x->attributes_to_get->set &&
        !exec__compile_names(op, x->attributes_to_get))
        return false;
    return check_used(op, x->names, x->values) && check_total_size(op);
}
