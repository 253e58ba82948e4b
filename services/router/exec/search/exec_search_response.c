/* Charges for a search, and writes its response. */
#include "router/exec/search/exec_search.h"

#include "base/minmax.h"
#include "core/json/json_item.h"
#include "daemon/process/scheduling.h"
#include "router/exec/exec_checksum.h"
#include "router/exec/exec_render.h"

enum {
    /* The examined bytes that count as one byte of an ordinary read, for the metrics and the
     * account's limit. A partition charges as much for the codes of these vectors. */
    EXAMINED_BYTES_PER_BYTE = 2048,
    VECTOR_RENDERING_COST = 16, /* of a byte of floats, compared with a byte of an item */
};

/* Append an item with what the projection selects of the hit's vector. */
static tc_err project_vector(const struct exec_search *s, const Tercet__Pb__SearchHit *hit,
                             struct tc_buf *out) {
    struct tc_buf list = {0}, whole = {0};
    struct item_builder b = {0};
    TC_TRY(api_vector_unpack(proto_slice(hit->vector), &list));
    item_builder_add(&b, s->index.def->vector.attribute, tc_buf_slice(&list));
    const tc_err err = item_builder_finish(&b, &whole);
    if (err == TC_OK)
        expr_project(tc_buf_slice(&s->op->programs.projection), tc_buf_slice(&whole), out);
    item_builder_deinit(&b);
    tc_buf_deinit(&whole);
    tc_buf_deinit(&list);
    return err;
}

static void add_attributes(struct tc_buf *out, struct tc_slice item) {
    struct item_iter it = item_iter(item);
    struct tc_slice name;
    struct item_value value;
    while (item_next(&it, &name, &value)) {
        json_add_name(out, name);
        json_item_write_value(out, value);
    }
}

/* Storage has projected the other attributes. Doing that twice would select other list elements. */
static tc_err add_item(const struct exec_search *s, const Tercet__Pb__SearchHit *hit,
                       struct tc_buf *out) {
    struct tc_buf vector = {0};
    if (!s->request.wants_vectors)
        return json_add_untrusted_item(out, "Item", proto_slice(hit->item));
    TC_TRY(item_check(proto_slice(hit->item)));
    TC_TRY(project_vector(s, hit, &vector));
    json_add_object(out, "Item");
    add_attributes(out, proto_slice(hit->item));
    add_attributes(out, tc_buf_slice(&vector));
    json_close(out, "}");
    tc_buf_deinit(&vector);
    return TC_OK;
}

static tc_err write_response(const struct exec_search *s, struct tc_buf *out) {
    const bool is_negated = s->index.def->vector.distance == INDEX_DOT_PRODUCT;
    const unsigned capacity = s->in->page.return_capacity;
    json_item_reserve(out, s->hits.bytes);
    json_begin(out);
    json_add_array(out, "SearchResults");
    for (size_t i = 0; i < s->hits.count; i++) {
        const Tercet__Pb__SearchHit *hit = s->hits.at[i];
        daemon_sched_allow_preemption();
        json_add_object(out, NULL);
        if (add_item(s, hit, out) != TC_OK)
            return TC_ECORRUPT;
        api_write_score(out, is_negated ? -hit->distance : hit->distance);
        json_close(out, "}");
        if (!api_reserve_output(s->op->req))
            return TC_ENOMEM;
    }
    json_close(out, "]");
    if (capacity == API_CAPACITY_TOTAL || capacity == API_CAPACITY_INDEXES) {
        json_add_object(out, "ConsumedCapacity");
        json_add_u64(out, "VectorSearchRequestBytes",
                     max_u64(s->examined_bytes, INDEX_VECTOR_CHARGE_BYTES_MIN));
        tc_buf_append_str(out, ".0"); /* it is a double */
        json_close(out, "}");
    }
    json_close(out, "}");
    return TC_OK;
}

static void fail_search(struct exec_search *s, tc_err err) {
    tc_buf_deinit(s->op->req->out);
    if (err == TC_ETHROTTLED)
        exec__throttled(s->op,
                        &(struct exec_throttle){.index = s->index.descriptor, .partition = true});
    else if (err == TC_ENOMEM)
        exec__fail(s->op, API_SERVICE_UNAVAILABLE, API_NO_MEMORY_TEXT);
    else
        exec__storage_error(s->op, err, NULL);
}

static void render_hits(void *state) {
    struct exec_search *s = state;
    struct exec_op *op = s->op;
    const tc_err err = write_response(s, op->req->out);
    if (err != TC_OK) {
        fail_search(s, err);
        return;
    }
    daemon_metric_add_in(op->exec->metrics->returned_items_total, op->table->descriptor->name,
                         op->req->op->name, s->hits.count);
    op->output.source = &s->merged.base;
    exec__complete(op);
}

static bool is_too_large(const struct vector_hits *hits) {
    for (size_t i = 0; i < hits->count; i++)
        if (hits->at[i]->item.len == 0)
            return true;
    return false;
}

/* A search changes nothing, so one verification of its input after all calls is early enough. */
void exec__search_respond(struct exec_search *s) {
    struct exec_op *op = s->op;
    const size_t vector_bytes = s->request.wants_vectors ? s->hits.count * s->in->vector.len : 0;
    if (s->replies > 0)
        exec__charge(
            op->exec, op->table->descriptor, s->index.descriptor, /* write= */ false,
            exec__read_mu(s->examined_bytes / EXAMINED_BYTES_PER_BYTE, /* consistent= */ false));
    if (!exec__checksum_verify_input(op))
        return;
    if (s->err != TC_OK)
        fail_search(s, s->err);
    else if (is_too_large(&s->hits))
        exec__fail(op, API_VALIDATION,
                   "The search results exceed the maximum response size of 16 MB. Use a lower "
                   "TopK, or select fewer attributes with a ProjectionExpression");
    else
        exec__render(op, op->table->descriptor->table_id,
                     s->hits.bytes + vector_bytes * VECTOR_RENDERING_COST, render_hits);
}
