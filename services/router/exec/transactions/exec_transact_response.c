/* Responses to TransactWriteItems and TransactGetItems. */
#include "router/exec/transactions/exec_transact.h"

#include "base/minmax.h"
#include "base/name_text.h"
#include "core/index/index_derive.h"
#include "core/json/json.h"
#include "router/exec/exec_checksum.h"

void exec__transact_in_progress(struct exec_op *op) {
    exec__fail(op, API_TRANSACTION_IN_PROGRESS,
               "The transaction with the given request token is already in progress.");
}

void exec__transact_fail(struct transact *t, struct transact_action *a, tc_err err) {
    struct exec_op *op = t->op;
    if (err == TC_EUNSUPPORTED) {
        exec__fail(op, API_UNKNOWN_OPERATION,
                   "Transactions are not available until the upgrade is finalized. "
                   "Upgrade all storage nodes, then run: tercet upgrade finalize");
        return;
    }
    op->table = a->table;
    a->table = NULL;
    exec__storage_error(op, err == TC_ENOTFOUND ? TC_EUNAVAILABLE : err, NULL);
}

/* After a mismatch, responds with an error and returns false. */
static bool verify_items(struct transact *t) {
    for (size_t i = 0; i < t->count; i++) {
        const struct transact_action *a = &t->actions[i];
        if (a->has_damaged_reply ||
            (a->item.len > 0 &&
             !tc_checksum_verify(tc_buf_slice(&a->item), a->item_checksum, "item of a response"))) {
            exec__checksum_fail(t->op);
            return false;
        }
    }
    return true;
}

/* ---- cancellation */

static bool is_duplicate_insert(const struct transact_action *a) {
    return a->err == TC_ECONDITION && a->plan && a->plan->operation == PARTIQL_PUT_ITEM;
}

static const char *code_of(const struct transact_action *a) {
    switch ((int)a->err) {
    case TC_OK:
        return "None";
    case TC_ECONDITION:
        return is_duplicate_insert(a) ? "DuplicateItem" : "ConditionalCheckFailed";
    case TC_ENOTFOUND:
        return "ResourceNotFound";
    case TC_ECONFLICT:
        return "TransactionConflict";
    case TC_ETHROTTLED:
        return a->table->descriptor->billing == TERCET__PB__BILLING_MODE__BILLING_PROVISIONED
                   ? "ProvisionedThroughputExceeded"
                   : "ThrottlingError";
    case TC_ELIMIT:
        return tc_slice_eq(tc_buf_slice(&a->message), TC_SLICE_LIT(INDEX_COLLECTION_FULL_TEXT))
                   ? "ItemCollectionSizeLimitExceeded"
                   : "ValidationError";
    default:
        return "ValidationError";
    }
}

static struct tc_slice message_of(const struct exec *e, const struct transact_action *a) {
    if (is_duplicate_insert(a))
        return TC_SLICE_LIT(EXEC_DUPLICATE_TEXT);
    if (a->err == TC_ECONDITION)
        return TC_SLICE_LIT("The conditional request failed");
    if (a->err == TC_ECONFLICT)
        return TC_SLICE_LIT("Transaction is ongoing for the item");
    if (a->err == TC_ETHROTTLED)
        return tc_slice_str(exec__throttle_text(e, a->table->descriptor, &a->throttle));
    return a->message.len ? tc_buf_slice(&a->message) : tc_slice_str(tc_err_text(a->err));
}

static void append_reason(const struct exec *e, struct tc_buf *text, struct tc_buf *members,
                          const struct transact_action *a) {
    const char *code = code_of(a);
    tc_buf_append_str(text, code);
    tc_buf_printf(members, "{\"Code\":\"%s\"", code);
    if (a->err == TC_ECONDITION && a->item.len > 0 && item_check(tc_buf_slice(&a->item)) == TC_OK)
        api_write_condition_item(members, tc_buf_slice(&a->item));
    if (a->err != TC_OK) {
        tc_buf_append_str(members, ",\"Message\":");
        json_put_string(members, message_of(e, a));
    }
    tc_buf_append_str(members, "}");
}

/* DynamoDB reports an empty table or index key as a ValidationException, not as a cancellation. */
static const struct transact_action *with_empty_key(const struct transact *t) {
    for (size_t i = 0; i < t->count; i++)
        if (tc_slice_has_prefix(tc_buf_slice(&t->actions[i].message),
                                TC_SLICE_LIT("One or more parameter values are not valid. ")))
            return &t->actions[i];
    return NULL;
}

void exec__transact_cancel(struct transact *t) {
    const struct transact_action *bad = with_empty_key(t);
    if (bad) {
        exec__fail(t->op, API_VALIDATION, "%s", tc_name_text(tc_buf_slice(&bad->message)).text);
        return;
    }
    struct tc_buf text = {0}, members = {0};
    tc_buf_append_str(&text, "Transaction cancelled, please refer cancellation reasons for "
                             "specific reasons [");
    tc_buf_append_str(&members, ",\"CancellationReasons\":[");
    for (size_t i = 0; i < t->count; i++) {
        if (t->actions[i].err == TC_ECONFLICT)
            daemon_metric_add_in(t->op->exec->metrics->transaction_conflicts_total,
                                 t->actions[i].table->descriptor->name, "", 1);
        tc_buf_append_str(&text, i ? ", " : "");
        tc_buf_append_str(&members, i ? "," : "");
        append_reason(t->op->exec, &text, &members, &t->actions[i]);
    }
    tc_buf_append_str(&text, "]");
    tc_buf_append_str(&members, "]");
    struct api_request *req = t->op->req;
    if (verify_items(t)) {
        exec__op_deinit(t->op);
        api_fail_with(req, API_TRANSACTION_CANCELED, tc_buf_slice(&text), tc_buf_slice(&members));
    }
    tc_buf_deinit(&text);
    tc_buf_deinit(&members);
}

/* ---- capacity */

static Tercet__Pb__ItemReply *sizes_of(const struct transact_action *a) {
    Tercet__Pb__ItemReply *reply =
        tercet__pb__item_reply__unpack(NULL, a->reply.len, a->reply.data);
    TC_ASSERT(reply != NULL); /* the router packed it */
    return reply;
}

/* An action costs twice as much as the same operation outside a transaction. A replayed request is
 * billed as a read. */
static uint64_t cost_mu(const struct transact *t, const struct transact_action *a,
                        const Tercet__Pb__ItemReply *sizes) {
    uint64_t after = sizes->new_bytes;
    if (a->write == NULL)
        return 2 * exec__read_mu(after, /* consistent= */ true);
    if (a->op == TERCET__PB__ITEM_OP__ITEM_PUT)
        after = item_size_bytes(a->write->item); /* known even if the response was lost */
    if (!t->replayed)
        return 2 * exec__write_mu(sizes->old_bytes, after);
    return 2 * max_u64(exec__read_mu(after, /* consistent= */ true),
                       a->replay_units * exec__read_mu(1, /* consistent= */ true));
}

/* Charge all actions on one table. `first` is the index of the first action on that table. */
static struct api_consumed charge_table(struct transact *t, size_t first, unsigned detail) {
    const Tercet__Pb__TableDescriptor *d = t->actions[first].table->descriptor;
    bool write = t->actions[first].write != NULL && !t->replayed;
    uint64_t index_costs[INDEX_DEFS_MAX] = {0}, total = 0;
    for (size_t i = first; i < t->count; i++) {
        if (t->actions[i].table->descriptor->table_id != d->table_id)
            continue;
        Tercet__Pb__ItemReply *sizes = sizes_of(&t->actions[i]);
        uint64_t mu = cost_mu(t, &t->actions[i], sizes);
        exec__charge(t->op->exec, d, NULL, write, mu);
        exec__indexes_charge(t->op->exec, d, sizes->index_units, sizes->n_index_units, index_costs);
        total += mu;
        tercet__pb__item_reply__free_unpacked(sizes, NULL);
    }
    struct api_consumed c = exec__indexes_consumed(t->op, d, detail, total, index_costs);
    c.split = write ? API_SPLIT_WRITE : API_SPLIT_READ;
    return c;
}

static bool is_first_of_table(const struct transact *t, size_t at) {
    for (size_t i = 0; i < at; i++)
        if (t->actions[i].table->descriptor->table_id == t->actions[at].table->descriptor->table_id)
            return false;
    return true;
}

static void write_consumed(struct transact *t) {
    const struct api_transact *in = t->op->req->input;
    struct api_consumed *list = tc_arena_calloc(t->op->req->arena, t->count, sizeof *list);
    size_t count = 0;
    TC_ASSERT(list != NULL);
    for (size_t i = 0; i < t->count; i++)
        if (is_first_of_table(t, i))
            list[count++] = charge_table(t, i, in->return_capacity);
    api_write_consumed_list(t->op->req->out, list, count);
}

/* ---- TransactWriteItems */

/* Write the metrics of the action's item collection, unless an earlier action already covered
 * it. */
static void write_collection(struct transact *t, size_t at, bool *any) {
    const Tercet__Pb__TableDescriptor *d = t->actions[at].table->descriptor;
    struct api_collection c = {0};
    for (size_t i = 0; i <= at; i++) {
        const struct transact_action *a = &t->actions[i];
        if (a->table->descriptor->table_id != d->table_id || a->op == TERCET__PB__ITEM_OP__ITEM_GET)
            continue;
        Tercet__Pb__ItemReply *sizes = sizes_of(a);
        struct api_collection other = exec__collection(
            t->op, d, a->write->key.data ? a->write->key : a->write->item, sizes->collection_bytes);
        tercet__pb__item_reply__free_unpacked(sizes, NULL);
        if (i == at)
            c = other;
        else if (tc_slice_eq(other.key, exec__collection(t->op, d,
                                                         t->actions[at].write->key.data
                                                             ? t->actions[at].write->key
                                                             : t->actions[at].write->item,
                                                         0)
                                            .key))
            return;
    }
    if (!*any)
        api_write_batch_table_begin(t->op->req->out, t->actions[at].table_name);
    *any = true;
    api_write_batch_collection(t->op->req->out, c);
}

static void write_metrics(struct transact *t) {
    struct tc_buf *out = t->op->req->out;
    api_write_batch_metrics_begin(out);
    for (size_t first = 0; first < t->count; first++) {
        const Tercet__Pb__TableDescriptor *d = t->actions[first].table->descriptor;
        bool any = false;
        if (!exec__has_local_index(d) || !is_first_of_table(t, first))
            continue;
        for (size_t i = first; i < t->count; i++)
            if (t->actions[i].table->descriptor->table_id == d->table_id &&
                t->actions[i].op != TERCET__PB__ITEM_OP__ITEM_GET)
                write_collection(t, i, &any);
        if (any)
            api_write_batch_table_end(out);
    }
    api_write_batch_metrics_end(out);
}

static bool any_table_has_local_index(const struct transact *t) {
    for (size_t i = 0; i < t->count; i++)
        if (exec__has_local_index(t->actions[i].table->descriptor))
            return true;
    return false;
}

void exec__transact_respond_write(struct transact *t) {
    const struct api_transact *in = t->op->req->input;
    api_write_transact_begin(t->op->req->out);
    if (t->actions[0].plan) {
        api_write_transact_responses_begin(t->op->req->out);
        api_write_transact_responses_end(t->op->req->out);
    }
    write_consumed(t);
    if (in->return_collection_metrics == API_METRICS_SIZE && !t->replayed &&
        any_table_has_local_index(t))
        write_metrics(t);
    api_write_end(t->op->req->out);
    exec__complete(t->op);
}

/* ---- TransactGetItems */

void exec__transact_respond_read(struct transact *t) {
    struct tc_buf *out = t->op->req->out;
    uint64_t bytes = 0;
    for (size_t i = 0; i < t->count; i++) {
        Tercet__Pb__ItemReply *sizes = sizes_of(&t->actions[i]);
        bytes += sizes->new_bytes;
        tercet__pb__item_reply__free_unpacked(sizes, NULL);
    }
    if (bytes > TXN_BYTES_MAX) {
        exec__fail(t->op, API_VALIDATION, "Payload in response is too large.");
        return;
    }
    api_write_transact_begin(out);
    api_write_transact_responses_begin(out);
    for (size_t i = 0; i < t->count; i++) {
        const struct transact_action *a = &t->actions[i];
        struct tc_slice item = tc_buf_slice(&a->item);
        api_write_transact_response(out, a->plan ? partiql_row(a->plan, item, &t->op->item) : item);
    }
    api_write_transact_responses_end(out);
    write_consumed(t);
    api_write_end(out);
    if (verify_items(t))
        exec__complete(t->op);
}
