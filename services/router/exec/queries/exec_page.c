/* Reads one page of a Query or Scan, in key order, from as many partitions as necessary. */
#include "router/exec/queries/exec_page.h"

#include "base/bytes.h"
#include "base/reader.h"
#include "core/json/json_item.h"
#include "daemon/process/scheduling.h"
#include "daemon/worker.h"
#include "router/exec/exec_checksum.h"

enum {
    PARTITIONS_MAX = 256, /* per page */
};

static void free_page(void *state) {
    struct exec_page *p = state;
    tc_buf_deinit(&p->start);
    tc_buf_deinit(&p->end);
    tc_buf_deinit(&p->after);
    tc_buf_deinit(&p->at);
    tc_buf_deinit(&p->began);
    tc_buf_deinit(&p->last);
    tc_buf_deinit(&p->watched);
}

struct exec_page *exec__page_new(struct exec_op *op) {
    struct exec_page *p = tc_arena_calloc(op->req->arena, 1, sizeof *p);
    TC_ASSERT(p != NULL);
    p->bytes_max = API_RESPONSE_PAGE_BYTES_MAX;
    if (op->free_state)
        op->free_state(op->state);
    op->state = p;
    op->free_state = free_page;
    return p;
}

static const struct api_read_page *page_request(const struct exec_op *op) {
    return op->req->input;
}

bool exec__page_is_final_key(const struct exec_op *op, struct tc_slice key) {
    const struct exec_page *p = op->state;
    const struct tc_slice end = tc_buf_slice(&p->end);
    if (op->req->op->op != API_OP_QUERY || p->index || key.len == 0)
        return false;
    if (op->table->descriptor->n_keys == 1)
        return true;
    if (p->reverse)
        return tc_slice_eq(key, tc_buf_slice(&p->start));
    return end.len == key.len + 1 && end.data[key.len] == 0 && tc_slice_has_prefix(end, key);
}

static bool ends_on_final_key(const struct exec_op *op) {
    const struct exec_page *p = op->state;
    struct tc_buf key = {0}, why = {0};
    const bool is_final =
        !p->index &&
        exec__key_of_key(op->table->descriptor, tc_buf_slice(&p->last), &key, &why) == TC_OK &&
        exec__page_is_final_key(op, tc_buf_slice(&key));
    tc_buf_deinit(&key);
    tc_buf_deinit(&why);
    return is_final;
}

static void finish_page(struct exec_op *op) {
    const struct api_read_page *in = page_request(op);
    struct exec_page *p = op->state;
    p->finished = p->finished || p->last.len == 0 || ends_on_final_key(op);
    uint64_t mu = exec__read_mu(p->bytes, in->consistent_read == API_TRUE);
    struct api_page_end end = {
        .select = p->select,
        .count = p->count,
        .scanned_count = p->scanned,
        .last_evaluated_key = p->finished ? TC_SLICE_EMPTY : tc_buf_slice(&p->last),
    };
    if (p->index) {
        end.consumed = exec__index_consumed(op, p->index, in, mu, p->fetch_units);
    } else {
        exec__charge(op->exec, op->table->descriptor, NULL, /* write= */ false, mu);
        end.consumed = exec__consumed(op, in->return_capacity, mu);
    }
    daemon_metric_add_in(op->exec->metrics->returned_items_total, op->table->descriptor->name,
                         op->req->op->name, p->count);
    if (op->sink) {
        op->sink->done(op, &(struct exec_result){.consumed = end.consumed});
        return;
    }
    api_write_page_end(op->req->out, &end);
    exec__complete(op);
}

/* Return false if the item is invalid. */
static bool render_item(struct exec_op *op, struct tc_slice item) {
    const struct exec_page *p = op->state;
    daemon_sched_allow_preemption();
    if (!op->sink && p->select != API_SELECT_COUNT)
        return json_add_untrusted_item(op->req->out, NULL, item) == TC_OK;
    if (item_check(item) != TC_OK)
        return false;
    if (op->sink)
        op->sink->row(op, item);
    return true;
}

/* Write the reply's items to the response, in place of those of an earlier attempt. */
static void render_items(struct route_call *c, const ProtobufCMessage *message) {
    struct exec_op *op = c->user;
    struct exec_page *p = op->state;
    struct tc_reader r = tc_reader(proto_slice(((const Tercet__Pb__RangeReply *)message)->items));
    op->req->out->len = op->output.len;
    p->has_invalid_item = false;
    json_item_reserve(op->req->out, r.rest.len);
    while (!p->has_invalid_item && !tc_reader_at_end(&r)) {
        struct tc_slice item = tc_reader_lenbytes(&r);
        p->has_invalid_item = !tc_reader_ok(&r) || !render_item(op, item);
    }
}

/* Return true if this is the last partition of the range. Otherwise move p->at to the next one. */
static bool is_range_exhausted(struct exec_page *p, const Tercet__Pb__Partition *partition) {
    struct tc_slice start = proto_slice(partition->start), end = proto_slice(partition->end);
    if (p->reverse) {
        if (start.len == 0 || tc_slice_cmp(start, tc_buf_slice(&p->start)) <= 0)
            return true;
        tc_buf_set(&p->at, start);
        tc_buf_clear(&p->after);
        return false;
    }
    if (end.len == 0 || (p->end.len && tc_slice_cmp(end, tc_buf_slice(&p->end)) >= 0))
        return true;
    tc_buf_set(&p->at, end);
    tc_buf_clear(&p->after);
    return false;
}

bool exec__page_is_late(const struct exec_op *op) {
    return daemon_now_ns() + EXEC_DEADLINE_MS / 2 * UINT64_C(1000000) >= op->deadline_ns;
}

bool exec__page_is_full(const struct exec_page *p) {
    return p->bytes >= p->bytes_max || (p->limited && p->limit_left == 0);
}

/* Partitions are read one after another, so a page that spans many must end before the request's
 * deadline. Return true if it ends before p->at; p->last is then set. */
static bool end_page_early(struct exec_op *op) {
    struct exec_page *p = op->state;
    bool late = exec__page_is_late(op);
    /* Over few partitions, the delay was an outage. Applications that expect a small Query to have
     * one page would then miss items, whereas they retry after a timeout. */
    if (op->req->op->op == API_OP_QUERY && p->partitions < EXEC_QUERY_CALLS_MIN)
        return false;
    if (p->scanned > 0)
        return p->last.len > 0 && (late || p->partitions >= PARTITIONS_MAX);
    return op->req->op->op == API_OP_SCAN && (late || p->partitions % PARTITIONS_MAX == 0) &&
           exec__key_between(op->table->descriptor, p->index, tc_buf_slice(&p->began),
                             tc_buf_slice(&p->at), &p->last);
}

/* The storage node stopped before it found a row. Move to its position, and return true if the page
 * can end there or earlier; p->last is then set. */
static bool end_page_at_position(struct exec_op *op, const Tercet__Pb__RangeReply *reply) {
    const Tercet__Pb__TableDescriptor *d = op->table->descriptor;
    struct exec_page *p = op->state;
    tc_buf_set(&p->at, proto_slice(reply->position));
    tc_buf_set(&p->after, proto_slice(reply->position));
    if (p->scanned > 0)
        return p->last.len > 0;
    return exec__key_from_passed(d, p, proto_slice(reply->position)) ||
           exec__key_from_passed(d, p, proto_slice(reply->previous_key)) || end_page_early(op);
}

/* Return true if the page ends with this response. Otherwise prepare for the next request. */
static bool advance_page(struct exec_op *op, const Tercet__Pb__RangeReply *reply,
                         const Tercet__Pb__Partition *partition) {
    struct exec_page *p = op->state;
    if (reply->position.len > 0)
        return end_page_at_position(op, reply);
    bool paused = reply->more || exec__page_is_full(p);
    /* Unlike Limit, the size limit yields a LastEvaluatedKey even at the last item. */
    bool at_end = reply->at_end && p->bytes < p->bytes_max;
    p->finished = (!paused || at_end) && is_range_exhausted(p, partition);
    return paused || p->finished || end_page_early(op);
}

static void send_page(struct exec_op *op);

static void part_done(struct route_call *c, tc_err err, const ProtobufCMessage *message,
                      const Tercet__Pb__Partition *partition) {
    struct exec_op *op = c->user;
    struct exec_page *p = op->state;
    const Tercet__Pb__RangeReply *reply = (const Tercet__Pb__RangeReply *)message;
    if (err == TC_OK && p->has_invalid_item)
        err = TC_ECORRUPT;
    if (err != TC_OK) {
        tc_buf_clear(op->req->out);
        exec__storage_error(op, err, NULL);
        return;
    }
    p->partitions++;
    p->count += reply->count;
    p->scanned += reply->scanned;
    p->bytes += reply->bytes;
    p->fetch_units += reply->fetch_units;
    p->limit_left -= reply->scanned < p->limit_left ? reply->scanned : p->limit_left;
    struct tc_slice last = proto_slice(reply->last_item);
    if (last.len && item_check(last) == TC_OK) {
        tc_buf_clear(&p->last);
        if (p->index)
            exec__index_project_key(p->index, last, &p->last);
        else
            exec__project_key(op->table->descriptor, last, &p->last);
    }
    if (advance_page(op, reply, partition))
        finish_page(op);
    else if (api_reserve_output(op->req))
        send_page(op);
    else
        exec__fail(op, API_SERVICE_UNAVAILABLE, API_NO_MEMORY_TEXT);
}

/* Restrict the request to the unread part of the range. The next partition may have been merged
 * with the previous one in the meantime. */
static void clip_to_unread(struct exec_page *p, Tercet__Pb__RangeRequest *r) {
    struct tc_slice at = tc_buf_slice(&p->at), end = tc_buf_slice(&p->end);
    if (!p->reverse && tc_slice_cmp(at, tc_buf_slice(&p->start)) > 0)
        r->start = exec__pb(&p->at);
    if (p->reverse && at.len > 0 && (end.len == 0 || tc_slice_cmp(at, end) < 0))
        r->end = exec__pb(&p->at);
}

/* Global indexes are updated asynchronously. A client that reads one just after a write sees its
 * change sooner on the index's leader than on a follower. */
static bool follows_own_write(const struct exec_op *op) {
    const struct exec_page *p = op->state;
    return p->index && p->index->def->global &&
           route_wrote_recently(op->exec->route, op->table->descriptor->table_id);
}

static void send_page(struct exec_op *op) {
    const struct api_read_page *in = page_request(op);
    struct exec_page *p = op->state;
    Tercet__Pb__RangeRequest *r = &op->call.request.range;
    exec__checksum_output(op);
    op->call = (struct route_call){.kind = ROUTE_RANGE};
    tercet__pb__range_request__init(r);
    r->start = exec__pb(&p->start);
    r->end = exec__pb(&p->end);
    clip_to_unread(p, r);
    r->after = exec__pb(&p->after);
    r->reverse = p->reverse;
    r->accepts_position = true;
    r->tell_end = p->tell_end;
    r->consistent = in->consistent_read == API_TRUE;
    r->count_only = p->select == API_SELECT_COUNT;
    r->limit = p->limited ? (uint32_t)p->limit_left : 0;
    r->max_bytes = (uint32_t)(p->bytes_max - p->bytes);
    r->filter = exec__pb(&op->programs.filter);
    r->projection = exec__pb(&op->programs.projection);
    r->promised =
        exec__reserved_units(op->table->descriptor, p->index ? p->index->descriptor : NULL,
                             /* write= */ false);
    op->call.table_id = op->table->descriptor->table_id;
    if (p->index)
        exec__index_address_call(p->index, &op->call);
    r->insight = exec__insights_for_request(op, op->table->descriptor,
                                            p->index ? p->index->descriptor : NULL, &r->refused);
    r->insight_key = exec__pb(&p->watched);
    op->call.key = tc_buf_slice(&p->at);
    op->call.before = p->reverse;
    op->call.any_replica = !r->consistent && !follows_own_write(op);
    op->call.deadline_ns = op->deadline_ns;
    op->call.copy = render_items;
    op->call.done = part_done;
    op->call.user = op;
    proto_checksum_set(&r->base);
    if (exec__checksum_verify_input(op))
        exec__route_call(op, &op->call);
}

static void start_page(struct exec_op *op) {
    const struct api_read_page *in = page_request(op);
    struct exec_page *p = op->state;
    const Tercet__Pb__IndexDescriptor *x = p->index ? p->index->descriptor : NULL;
    if (!p->is_admitted && !exec__admit(op->exec, op->table->descriptor, x, /* write= */ false)) {
        exec__insights_sample_throttled(op->exec, op->table->descriptor, x,
                                        tc_buf_slice(&p->watched));
        exec__throttled(op, &(struct exec_throttle){.index = x && x->global ? x : NULL});
        return;
    }
    p->limited = in->limit.set;
    p->limit_left = in->limit.set ? (uint64_t)in->limit.value : 0;
    if (p->after.len)
        tc_buf_set(&p->at, tc_buf_slice(&p->after));
    else
        tc_buf_set(&p->at, tc_buf_slice(p->reverse ? &p->end : &p->start));
    tc_buf_set(&p->began, tc_buf_slice(&p->at));
    send_page(op);
}

static bool is_empty(const struct exec_page *p) {
    return p->end.len && tc_slice_cmp(tc_buf_slice(&p->start), tc_buf_slice(&p->end)) >= 0;
}

void exec__page_run(struct exec_op *op) {
    struct exec_page *p = op->state;
    p->select = page_request(op)->select;
    if (!op->sink)
        api_write_page_begin(op->req->out, p->select);
    if (is_empty(p))
        finish_page(op);
    else
        start_page(op);
}
