/* BatchGetItem and BatchWriteItem. Each item is a separate storage call, and all calls run
 * concurrently. The last one to finish writes the response. Throttled items are returned as
 * unprocessed. */
#include "router/exec/batches/exec_batch.h"

#include "base/alloc.h"
#include "base/sort.h"
#include "core/item/item_fits.h"
#include "router/exec/exec_checksum.h"
#include "router/exec/exec_render.h"

static void free_batch(void *state) {
    struct batch *b = state;
    for (size_t i = 0; i < b->part_count; i++) {
        tc_buf_deinit(&b->parts[i].key);
        tc_buf_deinit(&b->parts[i].item);
        free(b->parts[i].index_costs);
        free(b->parts[i].message);
    }
    for (size_t i = 0; i < b->table_count; i++) {
        tc_buf_deinit(&b->tables[i].projection);
        route_table_unref(b->tables[i].table);
    }
}

/* A part with a retryable error is returned as unprocessed. Any other error fails the whole
 * request. The request also fails if no part was processed. */
static void finish_batch(void *batch) {
    struct batch *b = batch;
    struct exec_op *op = b->op;
    tc_err worst = TC_OK;
    const struct part *last = NULL;
    size_t done = 0;
    for (size_t i = 0; i < b->part_count; i++) {
        const struct part *p = &b->parts[i];
        done += p->state == PART_DONE;
        if (p->err == TC_OK)
            continue;
        if (worst == TC_OK || !exec__is_retryable(p->err)) {
            worst = p->err;
            last = p;
        }
    }
    if (worst != TC_OK && (done == 0 || !exec__is_retryable(worst))) {
        op->table = b->tables[last->table_index].table; /* the error describes this table */
        b->tables[last->table_index].table = NULL;
        if (worst == TC_ETHROTTLED) {
            exec__respond_throttled(op, &last->throttle);
            return;
        }
        if (last->no_memory) {
            exec__fail(op, API_SERVICE_UNAVAILABLE, API_NO_MEMORY_TEXT);
            return;
        }
        exec__storage_error(op, worst, last->message);
        return;
    }
    bool intact = true;
    if (b->write)
        exec__batch_respond_write(b);
    else
        intact = exec__batch_respond_get(b);
    /* The client sends unprocessed items again as the response has them. */
    if (!intact)
        exec__checksum_fail(op);
    else if ((b->write && done == b->part_count) || exec__checksum_verify_input(op))
        exec__complete(op);
}

/* Parts finish concurrently, so this must not allocate from the request's arena. */
static void charge_indexes(struct part *p, const Tercet__Pb__ItemReply *reply) {
    p->collection_bytes = reply->collection_bytes;
    if (reply->n_index_units == 0)
        return;
    p->index_costs = tc_calloc(INDEX_DEFS_MAX, sizeof *p->index_costs);
    exec__indexes_charge(p->batch->op->exec, p->batch->tables[p->table_index].table->descriptor,
                         reply->index_units, reply->n_index_units, p->index_costs);
}

/* Keep an item until the response is written. An item beyond the size of a response, or for which
 * the router has no memory, is returned as an unprocessed key. */
static void keep_item(struct part *p, struct tc_slice item, uint64_t item_bytes) {
    struct batch *b = p->batch;
    p->state = PART_UNPROCESSED;
    if (__atomic_add_fetch(&b->read_bytes, item_bytes, __ATOMIC_RELAXED) > BATCH_RESPONSE_BYTES_MAX)
        return;
    /* Twice its size: JSON is larger than the encoding. */
    if (!http_response_reserve(b->op->req->http, 2 * item.len)) {
        p->err = TC_EBUSY;
        p->no_memory = true;
        return;
    }
    tc_buf_append_slice(&p->item, item);
    p->state = PART_DONE;
}

static void record_part_reply(struct part *p, const Tercet__Pb__ItemReply *reply) {
    struct batch *b = p->batch;
    const struct batch_table *t = &b->tables[p->table_index];
    uint64_t larger = reply->old_bytes > reply->new_bytes ? reply->old_bytes : reply->new_bytes;
    p->cost_mu = b->write ? exec__write_mu(reply->old_bytes, reply->new_bytes)
                          : exec__read_mu(larger, t->consistent);
    exec__charge(b->op->exec, t->table->descriptor, NULL, b->write, p->cost_mu);
    if (b->write && t->table->descriptor->n_indexes)
        charge_indexes(p, reply);
    p->found = reply->found && !b->write;
    p->checksum = reply->checksum;
    p->state = PART_DONE;
    if (p->found)
        keep_item(p, proto_slice(reply->new_item), larger);
}

static void part_finished(struct batch *b) {
    if (__atomic_sub_fetch(&b->pending, 1, __ATOMIC_ACQ_REL) == 0)
        exec__render(b->op, b->tables[0].table->descriptor->table_id, b->read_bytes, finish_batch);
}

static void throttle_part(struct part *p, struct exec_throttle why) {
    const struct batch *b = p->batch;
    p->err = TC_ETHROTTLED;
    p->throttle = why;
    exec__count_throttle(b->op->exec, b->tables[p->table_index].table->descriptor, &why);
}

static void part_done(struct route_call *c, tc_err err, const ProtobufCMessage *message,
                      const Tercet__Pb__Partition *partition) {
    struct part *p = c->user;
    const Tercet__Pb__ItemReply *reply = (const Tercet__Pb__ItemReply *)message;
    (void)partition;
    p->err = err;
    if (err == TC_OK)
        record_part_reply(p, reply);
    else if (err == TC_ETHROTTLED)
        throttle_part(p, (struct exec_throttle){.write = p->batch->write, .partition = true});
    else if (reply && exec__pb_text(reply->message))
        p->message = strdup(reply->message);
    part_finished(p->batch);
}

static void build_request(struct part *p) {
    struct batch *b = p->batch;
    struct batch_table *t = &b->tables[p->table_index];
    Tercet__Pb__ItemRequest *r = &p->call.request.item;
    tercet__pb__item_request__init(r);
    r->key = exec__pb(&p->key);
    r->op = TERCET__PB__ITEM_OP__ITEM_GET;
    r->consistent = t->consistent;
    r->projection = exec__pb(&t->projection);
    if (b->write) {
        const struct api_write_request *w = exec__batch_write_of(p);
        r->op = w->put ? TERCET__PB__ITEM_OP__ITEM_PUT : TERCET__PB__ITEM_OP__ITEM_DELETE;
        if (w->put)
            r->item = proto_bytes(w->put->item);
    }
    proto_checksum_set(&r->base);
}

static void send_part(struct part *p) {
    struct batch *b = p->batch;
    struct batch_table *t = &b->tables[p->table_index];
    Tercet__Pb__ItemRequest *r = &p->call.request.item;
    r->promised = exec__reserved_units(t->table->descriptor, NULL, b->write);
    r->insight = exec__insights_for_request(b->op, t->table->descriptor, NULL, &r->refused);
    p->call.kind = ROUTE_ITEM;
    p->call.table_id = t->table->descriptor->table_id;
    p->call.key = tc_buf_slice(&p->key);
    p->call.any_replica = !b->write && !t->consistent;
    p->call.deadline_ns = b->op->deadline_ns;
    p->call.done = part_done;
    p->call.user = p;
    exec__route_call(b->op, &p->call);
}

/* The extra pending count keeps the batch alive until the loop has ended. */
static void send_all(struct batch *b) {
    b->pending = b->part_count + 1;
    for (size_t i = 0; i < b->part_count; i++) {
        struct part *p = &b->parts[i];
        const struct route_table *t = b->tables[p->table_index].table;
        TC_ASSERT(t != NULL); /* all tables have been looked up */
        const Tercet__Pb__TableDescriptor *d = t->descriptor;
        struct exec_throttle why = {.write = b->write};
        if (exec__admit(b->op->exec, d, NULL, b->write) &&
            (!b->write || !d->n_indexes ||
             (why.index = exec__throttled_index(b->op->exec, d)) == NULL)) {
            send_part(p);
            continue;
        }
        exec__insights_sample_throttled(b->op->exec, d, NULL, tc_buf_slice(&p->key));
        throttle_part(p, why);
        part_finished(b);
    }
    part_finished(b);
}

static bool compile_projection(struct batch *b, size_t i) {
    struct exec_op *op = b->op;
    struct api_batch_get_table *in =
        (struct api_batch_get_table *)(uintptr_t)exec__batch_get_table(b, i);
    struct exec_expressions x = {.projection = in->projection_expression,
                                 .attributes_to_get = &in->attributes_to_get,
                                 .names = in->names.set ? &in->names.list : NULL};
    if (!exec__compile(op, &x))
        return false;
    exec__checksum_programs(op, &op->programs);
    b->tables[i].projection = op->programs.projection;
    op->programs.projection = (struct tc_buf){0};
    return true;
}

static tc_err key_of(struct part *p) {
    struct batch *b = p->batch;
    const Tercet__Pb__TableDescriptor *d = b->tables[p->table_index].table->descriptor;
    struct tc_buf *diag = &b->op->diag;
    if (!b->write)
        return exec__key_of_key(
            d, exec__batch_get_table(b, p->table_index)->keys.items[p->item_index], &p->key, diag);
    const struct api_write_request *w = exec__batch_write_of(p);
    if (w->del)
        return exec__key_of_key(d, w->del->key, &p->key, diag);
    if (!exec__item_has_key(d, w->put->item)) {
        tc_buf_append_str(diag, "The provided key element does not match the schema");
        return TC_EINVAL;
    }
    TC_TRY(exec__key_of_item(d, w->put->item, &p->key, diag));
    if (item_fits(w->put->item))
        return TC_OK;
    tc_buf_append_str(diag, "Item size has exceeded the maximum allowed size");
    return TC_EINVAL;
}

/* An item that violates an index's key schema fails the batch before anything is written. */
static bool fits_indexes(struct part *p) {
    const Tercet__Pb__TableDescriptor *d = p->batch->tables[p->table_index].table->descriptor;
    if (!p->batch->write || !d->n_indexes || !exec__batch_write_of(p)->put)
        return true;
    return exec__check_indexes(d, exec__batch_write_of(p)->put->item, tc_buf_slice(&p->key),
                               &p->batch->op->diag);
}

static int by_key(const void *a, const void *b) {
    const struct part *x = *(struct part *const *)a, *y = *(struct part *const *)b;
    if (x->table_index != y->table_index)
        return x->table_index < y->table_index ? -1 : 1;
    return tc_slice_cmp(tc_buf_slice(&x->key), tc_buf_slice(&y->key));
}

static bool has_duplicates(struct batch *b) {
    struct part **sorted = tc_arena_calloc(b->op->req->arena, b->part_count + 1, sizeof(void *));
    TC_ASSERT(sorted != NULL);
    for (size_t i = 0; i < b->part_count; i++)
        sorted[i] = &b->parts[i];
    tc_sort(sorted, b->part_count, sizeof(void *), by_key);
    for (size_t i = 1; i < b->part_count; i++)
        if (by_key(&sorted[i - 1], &sorted[i]) == 0)
            return true;
    return false;
}

static bool projects_scalars(struct batch *b) {
    for (size_t i = 0; i < b->table_count; i++)
        if (!exec__check_scalar_keys(b->tables[i].table->descriptor,
                                     tc_buf_slice(&b->tables[i].projection), &b->op->diag))
            return false;
    return true;
}

static void validate_and_send(struct batch *b) {
    for (size_t i = 0; i < b->part_count; i++)
        if (key_of(&b->parts[i]) != TC_OK || !fits_indexes(&b->parts[i])) {
            exec__invalid(b->op);
            return;
        }
    if (!projects_scalars(b)) {
        exec__invalid(b->op);
        return;
    }
    if (b->write && has_duplicates(b)) { /* api_check_batch_get has compared the keys of a read */
        tc_buf_append_str(&b->op->diag, "Provided list of item keys contains duplicates");
        exec__invalid(b->op);
        return;
    }
    for (size_t i = 0; i < b->part_count; i++)
        build_request(&b->parts[i]);
    if (exec__checksum_verify_input(b->op))
        send_all(b);
}

static void on_table_found(struct exec_op *op) {
    struct batch *b = op->state;
    b->tables[b->table_at++].table = op->table;
    op->table = NULL;
    if (b->table_count > 1)
        op->req->table = NULL;
    if (b->table_at < b->table_count)
        exec__find_table(op, b->tables[b->table_at].name, on_table_found);
    else
        validate_and_send(b);
}

static struct batch *batch_new(struct exec_op *op, bool write, size_t tables, size_t parts) {
    struct batch *b = tc_arena_calloc(op->req->arena, 1, sizeof *b);
    TC_ASSERT(b != NULL);
    *b = (struct batch){.op = op, .write = write, .table_count = tables, .part_count = parts};
    b->tables = tc_arena_calloc(op->req->arena, tables + 1, sizeof *b->tables);
    b->parts = tc_arena_calloc(op->req->arena, parts + 1, sizeof *b->parts);
    TC_ASSERT(b->tables != NULL && b->parts != NULL);
    op->state = b;
    op->free_state = free_batch;
    return b;
}

static void add_parts(struct batch *b, size_t table, size_t count, size_t *at) {
    b->tables[table].item_count = count;
    for (size_t k = 0; k < count; k++) {
        TC_ASSERT(*at < b->part_count);
        b->parts[(*at)++] = (struct part){.batch = b, .table_index = table, .item_index = k};
    }
}

void exec__batch_get(struct exec_op *op) {
    const struct api_batch_get *in = op->req->input;
    const struct api_batch_get_table *tables = in->tables.items;
    size_t parts = 0, at = 0;
    for (size_t i = 0; i < in->tables.count; i++)
        parts += tables[i].keys.count;
    struct batch *b = batch_new(op, /* write= */ false, in->tables.count, parts);
    for (size_t i = 0; i < in->tables.count; i++) {
        b->tables[i].name = tables[i].table_name;
        b->tables[i].consistent = tables[i].consistent_read == API_TRUE;
        add_parts(b, i, tables[i].keys.count, &at);
        if (!compile_projection(b, i)) {
            exec__invalid(op);
            return;
        }
    }
    exec__find_table(op, b->tables[0].name, on_table_found);
}

void exec__batch_write(struct exec_op *op) {
    const struct api_batch_write *in = op->req->input;
    const struct api_batch_write_table *tables = in->tables.items;
    size_t parts = 0, at = 0;
    for (size_t i = 0; i < in->tables.count; i++)
        parts += tables[i].writes.count;
    struct batch *b = batch_new(op, /* write= */ true, in->tables.count, parts);
    for (size_t i = 0; i < in->tables.count; i++) {
        b->tables[i].name = tables[i].table_name;
        add_parts(b, i, tables[i].writes.count, &at);
    }
    exec__find_table(op, b->tables[0].name, on_table_found);
}
