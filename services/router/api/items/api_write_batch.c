#include "router/api/api_write_private.h"

void api_write_batch_get_begin(struct tc_buf *out) {
    json_begin(out);
    json_add_object(out, "Responses");
}

void api_write_batch_table_begin(struct tc_buf *out, struct tc_slice table_name) {
    json_add_name(out, table_name);
    tc_buf_append_u8(out, '[');
}

void api_write_batch_table_end(struct tc_buf *out) {
    json_close(out, "]");
}

void api_write_batch_get_unprocessed_begin(struct tc_buf *out) {
    json_close(out, "}");
    json_add_object(out, "UnprocessedKeys");
}

static void write_names(struct tc_buf *out, const struct api_bindings *names) {
    if (!names->set)
        return;
    json_add_object(out, "ExpressionAttributeNames");
    for (size_t i = 0; i < names->list.count; i++) {
        json_add_name(out, names->list.at[i].token);
        json_put_string(out, names->list.at[i].target);
    }
    json_close(out, "}");
}

static void write_attributes_to_get(struct tc_buf *out, const struct api_slices *names) {
    if (!names->set)
        return;
    json_add_array(out, "AttributesToGet");
    for (size_t i = 0; i < names->count; i++)
        json_add_string(out, NULL, names->items[i]);
    json_close(out, "]");
}

void api_write_batch_get_unprocessed(struct tc_buf *out, const struct api_batch_get_table *table,
                                     const bool *done) {
    json_add_name(out, table->given_name);
    json_begin(out);
    json_add_array(out, "Keys");
    for (size_t i = 0; i < table->keys.count; i++)
        if (!done[i])
            api_write_page_item(out, table->keys.items[i]);
    json_close(out, "]");
    write_attributes_to_get(out, &table->attributes_to_get);
    if (table->consistent_read != API_UNSET)
        json_add_bool(out, "ConsistentRead", table->consistent_read == API_TRUE);
    if (table->projection_expression.data != NULL)
        json_add_string(out, "ProjectionExpression", table->projection_expression);
    write_names(out, &table->names);
    json_close(out, "}");
}

void api_write_batch_write_begin(struct tc_buf *out) {
    json_begin(out);
    json_add_object(out, "UnprocessedItems");
}

static void write_request(struct tc_buf *out, const struct api_write_request *w) {
    json_add_object(out, NULL);
    json_add_object(out, w->put != NULL ? "PutRequest" : "DeleteRequest");
    if (w->put != NULL)
        json_add_item(out, "Item", w->put->item);
    else
        json_add_item(out, "Key", w->del->key);
    json_close(out, "}}");
}

void api_write_batch_write_unprocessed(struct tc_buf *out,
                                       const struct api_batch_write_table *table,
                                       const bool *done) {
    const struct api_write_request *w = table->writes.items;
    api_write_batch_table_begin(out, table->given_name);
    for (size_t i = 0; i < table->writes.count; i++)
        if (!done[i])
            write_request(out, &w[i]);
    api_write_batch_table_end(out);
}

void api_write_batch_end(struct tc_buf *out, const struct api_consumed *consumed, size_t count) {
    json_close(out, "}");
    api_write_consumed_list(out, consumed, count);
}

void api_write_consumed_list(struct tc_buf *out, const struct api_consumed *consumed,
                             size_t count) {
    if (count > 0 && consumed[0].detail != 0 && consumed[0].detail != API_CAPACITY_NONE) {
        json_add_array(out, "ConsumedCapacity");
        for (size_t i = 0; i < count; i++) {
            json_add_key(out, NULL);
            api__consumed(out, consumed[i]);
        }
        json_close(out, "]");
    }
}

void api_write_batch_metrics_begin(struct tc_buf *out) {
    json_add_object(out, "ItemCollectionMetrics");
}

void api_write_batch_collection(struct tc_buf *out, struct api_collection collection) {
    json_add_key(out, NULL);
    api__collection(out, collection);
}

void api_write_batch_metrics_end(struct tc_buf *out) {
    json_close(out, "}");
}

void api_write_end(struct tc_buf *out) {
    json_close(out, "}");
}

void api_write_transact_begin(struct tc_buf *out) {
    json_begin(out);
}

void api_write_transact_responses_begin(struct tc_buf *out) {
    json_add_array(out, "Responses");
}

void api_write_transact_response(struct tc_buf *out, struct tc_slice item) {
    json_add_object(out, NULL);
    if (item.len > 0 && item_iter(item).left > 0)
        json_add_item(out, "Item", item);
    json_close(out, "}");
}

void api_write_transact_responses_end(struct tc_buf *out) {
    json_close(out, "]");
}
