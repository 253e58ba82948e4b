#include "router/api/api_write.h"

#include "router/api/api_write_private.h"

static void put_members(struct tc_buf *out, enum api_split split, uint64_t units_mu) {
    json_add_milli(out, "CapacityUnits", units_mu);
    if (split == API_SPLIT_NONE)
        return;
    json_add_milli(out, split == API_SPLIT_READ ? "ReadCapacityUnits" : "WriteCapacityUnits",
                   units_mu);
}

static void put_units(struct tc_buf *out, enum api_split split, uint64_t units_mu) {
    json_begin(out);
    put_members(out, split, units_mu);
    json_close(out, "}");
}

static void put_vector_bytes(struct tc_buf *out, uint64_t bytes) {
    json_begin(out);
    json_add_milli(out, "VectorWriteRequestBytes", bytes * 1000); /* the API's type is a double */
    json_close(out, "}");
}

/* Write the indexes of one kind. The member is omitted if there are none. */
static void put_indexes(struct tc_buf *out, const struct api_consumed *c,
                        enum api_index_kind kind) {
    bool any = false;
    for (size_t i = 0; i < c->index_count; i++) {
        if (c->indexes[i].kind != kind)
            continue;
        if (!any)
            json_add_object(out, api__index_list_name(kind));
        any = true;
        json_add_name(out, c->indexes[i].name);
        if (kind == API_INDEX_VECTOR)
            put_vector_bytes(out, c->indexes[i].vector_bytes);
        else
            put_units(out, c->split, c->indexes[i].units_mu);
    }
    if (any)
        json_close(out, "}");
}

void api__consumed(struct tc_buf *out, struct api_consumed c) {
    uint64_t table_mu = c.units_mu;
    for (size_t i = 0; i < c.index_count; i++)
        table_mu -= c.indexes[i].units_mu;
    json_begin(out);
    json_add_string(out, "TableName", c.table_name);
    put_members(out, c.split, c.units_mu + c.failed_mu);
    if (c.detail == API_CAPACITY_INDEXES) {
        json_add_key(out, "Table");
        put_units(out, c.split, table_mu);
        put_indexes(out, &c, API_INDEX_LOCAL);
        put_indexes(out, &c, API_INDEX_GLOBAL);
        put_indexes(out, &c, API_INDEX_VECTOR);
    }
    json_close(out, "}");
}

void api__member_consumed(struct tc_buf *out, struct api_consumed c) {
    if (c.detail == 0 || c.detail == API_CAPACITY_NONE)
        return;
    json_add_key(out, "ConsumedCapacity");
    api__consumed(out, c);
}

/* Like DynamoDB, report the size as a range of whole gigabytes. */
void api__collection(struct tc_buf *out, struct api_collection c) {
    uint64_t gb = c.bytes >> 30;
    json_begin(out);
    json_add_item(out, "ItemCollectionKey", c.key);
    json_add_key(out, "SizeEstimateRangeGB");
    tc_buf_printf(out, "[%llu.0,%llu.0]}", (unsigned long long)gb, (unsigned long long)gb + 1);
}

static void write_single(struct tc_buf *out, const char *member, struct tc_slice item,
                         struct api_consumed consumed, struct api_collection collection) {
    json_begin(out);
    if (item.data != NULL)
        json_add_item(out, member, item);
    api__member_consumed(out, consumed);
    if (collection.key.data != NULL) {
        json_add_key(out, "ItemCollectionMetrics");
        api__collection(out, collection);
    }
    json_close(out, "}");
}

void api_write_get_item(struct tc_buf *out, struct tc_slice item, struct api_consumed consumed) {
    write_single(out, "Item", item, consumed, (struct api_collection){0});
}

void api_write_write_item(struct tc_buf *out, struct tc_slice attributes,
                          struct api_consumed consumed, struct api_collection collection) {
    write_single(out, "Attributes", attributes, consumed, collection);
}

void api_write_condition_item(struct tc_buf *out, struct tc_slice item) {
    tc_buf_append_u8(out, ',');
    json_add_item(out, "Item", item);
}

void api_write_page_begin(struct tc_buf *out, unsigned select) {
    json_begin(out);
    if (select == API_SELECT_COUNT)
        return;
    json_add_array(out, "Items");
}

void api_write_page_item(struct tc_buf *out, struct tc_slice item) {
    json_add_item(out, NULL, item);
}

void api_write_page_end(struct tc_buf *out, const struct api_page_end *end) {
    if (end->select != API_SELECT_COUNT)
        json_close(out, "]");
    json_add_u64(out, "Count", end->count);
    json_add_u64(out, "ScannedCount", end->scanned_count);
    if (end->last_evaluated_key.data != NULL)
        json_add_item(out, "LastEvaluatedKey", end->last_evaluated_key);
    api__member_consumed(out, end->consumed);
    json_close(out, "}");
}
