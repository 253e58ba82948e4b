/* Writes the indexes in a table description. */
#include "router/api/api_write_private.h"

static void put_keys(struct tc_buf *out, const struct api_index_description *x) {
    const bool is_vector = x->kind == API_INDEX_VECTOR;
    const char *other_type = is_vector ? "INLINE_FILTER" : "RANGE";
    if (x->key_count == 0)
        return;
    json_add_array(out, is_vector ? "SearchSchema" : "KeySchema");
    for (size_t i = 0; i < x->key_count; i++) {
        json_add_object(out, NULL);
        json_add_string(out, "AttributeName", x->keys[i].name);
        json_add_text(out, is_vector ? "SearchSchemaElementType" : "KeyType",
                      x->keys[i].type == API_KEY_HASH ? "HASH" : other_type);
        json_close(out, "}");
    }
    json_close(out, "]");
}

static void put_projection(struct tc_buf *out, const struct api_index_description *x) {
    static const char *const names[] = {
        [API_PROJECTION_ALL] = "ALL",
        [API_PROJECTION_KEYS_ONLY] = "KEYS_ONLY",
        [API_PROJECTION_INCLUDE] = "INCLUDE",
    };
    json_add_object(out, "Projection");
    json_add_text(out, "ProjectionType", names[x->projection]);
    if (x->attribute_count) {
        json_add_array(out, "NonKeyAttributes");
        for (size_t i = 0; i < x->attribute_count; i++)
            json_add_string(out, NULL, x->attributes[i]);
        json_close(out, "]");
    }
    json_close(out, "}");
}

static void put_throughput(struct tc_buf *out, const struct api_index_description *x) {
    json_add_object(out, "ProvisionedThroughput");
    if (x->last_increase_ms)
        json_add_milli(out, "LastIncreaseDateTime", x->last_increase_ms);
    if (x->last_decrease_ms)
        json_add_milli(out, "LastDecreaseDateTime", x->last_decrease_ms);
    json_add_u64(out, "NumberOfDecreasesToday", x->decreases_today);
    json_add_u64(out, "ReadCapacityUnits", x->on_demand ? 0 : x->read_units);
    json_add_u64(out, "WriteCapacityUnits", x->on_demand ? 0 : x->write_units);
    json_close(out, "}");
}

static void put_maxima(struct tc_buf *out, const struct api_index_description *x) {
    if (!x->max_read_units && !x->max_write_units)
        return;
    json_add_object(out, "OnDemandThroughput");
    if (x->max_read_units)
        json_add_u64(out, "MaxReadRequestUnits", x->max_read_units);
    if (x->max_write_units)
        json_add_u64(out, "MaxWriteRequestUnits", x->max_write_units);
    json_close(out, "}");
}

static void put_warm(struct tc_buf *out, const struct api_index_description *x) {
    bool settled = x->status == API_TABLE_ACTIVE;
    json_add_object(out, "WarmThroughput");
    json_add_u64(out, "ReadUnitsPerSecond", x->warm_read_units);
    json_add_u64(out, "WriteUnitsPerSecond", x->warm_write_units);
    json_add_text(out, "Status", settled ? "ACTIVE" : "UPDATING");
    json_close(out, "}");
}

static void put_arn(struct tc_buf *out, const struct api_table_description *t,
                    const struct api_index_description *x) {
    api__member_arn(out, "IndexArn", (struct api_arn){t->region, t->name, "index", x->name});
}

static void put_status(struct tc_buf *out, const struct api_index_description *x) {
    json_add_string(out, "IndexStatus", api__table_status(x->status));
    if (x->shows_backfilling)
        json_add_bool(out, "Backfilling", x->backfilling);
}

static void put_vector(struct tc_buf *out, const struct api_index_description *x) {
    static const char *const distances[] = {
        [API_DISTANCE_COSINE] = "COSINE",
        [API_DISTANCE_DOT_PRODUCT] = "DOT_PRODUCT",
        [API_DISTANCE_EUCLIDEAN] = "EUCLIDEAN",
    };
    json_add_object(out, "VectorAttribute");
    json_add_string(out, "AttributeName", x->vector_attribute);
    json_close(out, "}");
    json_add_u64(out, "Dimensions", x->dimensions);
    json_add_text(out, "DistanceFunction", distances[x->distance]);
}

static void put_settings(struct tc_buf *out, const struct api_index_description *x) {
    json_add_string(out, "IndexName", x->name);
    put_keys(out, x);
    put_projection(out, x);
    if (x->kind == API_INDEX_VECTOR)
        put_vector(out, x);
}

static void put_index(struct tc_buf *out, const struct api_table_description *t,
                      const struct api_index_description *x) {
    put_settings(out, x);
    if (x->kind != API_INDEX_LOCAL)
        put_status(out, x);
    if (x->kind == API_INDEX_GLOBAL) {
        put_throughput(out, x);
        put_maxima(out, x);
        if (!t->creating || x->warm_asked)
            put_warm(out, x);
    }
    json_add_u64(out, "IndexSizeBytes", x->size_bytes);
    json_add_u64(out, "ItemCount", x->item_count);
    put_arn(out, t, x);
}

static void put_index_definition(struct tc_buf *out, const struct api_table_description *t,
                                 const struct api_index_description *x) {
    (void)t;
    put_settings(out, x);
    if (x->kind != API_INDEX_GLOBAL)
        return;
    api__member_units(out, x->on_demand, x->read_units, x->write_units);
    put_maxima(out, x);
}

const char *api__index_list_name(enum api_index_kind kind) {
    static const char *const names[] = {
        [API_INDEX_LOCAL] = "LocalSecondaryIndexes",
        [API_INDEX_GLOBAL] = "GlobalSecondaryIndexes",
        [API_INDEX_VECTOR] = "VectorIndexes",
    };
    return names[kind];
}

static void member_list(struct tc_buf *out, const struct api_table_description *t,
                        enum api_index_kind kind,
                        void (*put)(struct tc_buf *out, const struct api_table_description *t,
                                    const struct api_index_description *x)) {
    bool any = false;
    for (size_t i = 0; i < t->index_count; i++) {
        if (t->indexes[i].kind != kind)
            continue;
        if (!any)
            json_add_array(out, api__index_list_name(kind));
        any = true;
        json_add_object(out, NULL);
        put(out, t, &t->indexes[i]);
        json_close(out, "}");
    }
    if (any)
        json_close(out, "]");
}

void api__member_indexes(struct tc_buf *out, const struct api_table_description *t) {
    for (enum api_index_kind kind = API_INDEX_LOCAL; kind <= API_INDEX_VECTOR; kind++)
        member_list(out, t, kind, put_index);
}

void api__member_index_settings(struct tc_buf *out, const struct api_table_description *t) {
    for (enum api_index_kind kind = API_INDEX_LOCAL; kind <= API_INDEX_VECTOR; kind++)
        member_list(out, t, kind, put_index_definition);
}
