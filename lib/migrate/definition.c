/* Reads a definition. definition_use.c compares and writes it. */
#include "migrate/definition.h"

#include "base/hash.h"
#include "base/minmax.h"
#include "core/json/json_view.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    PROJECTED_MAX = 1000, /* of one index; DynamoDB allows 20 */
    ATTRIBUTES_MAX = 2 + DEFINITION_INDEXES_MAX * DEFINITION_KEYS_MAX,
};

/* A pebibyte. Sums over all tables cannot overflow. */
#define COUNT_MAX (UINT64_C(1) << 50)

const struct definition_kind_names definition_kinds[DEFINITION_KINDS] = {
    [DEFINITION_TABLE] = {"table", "Table"},
    [DEFINITION_LOCAL] = {"local index", "LocalSecondaryIndexes"},
    [DEFINITION_GLOBAL] = {"global index", "GlobalSecondaryIndexes"},
    [DEFINITION_VECTOR] = {"vector index", "VectorIndexes"},
};

struct reader {
    struct tc_arena *arena;
    struct definition_key *attributes;
    size_t attribute_count;
};

static struct tc_slice get_text(struct reader *r, struct tc_slice object, const char *name) {
    return json_view_text(json_view_get(object, name), r->arena);
}

/* Anything but a positive integer gives 0. DynamoDB writes -1 for "no maximum". */
static uint64_t get_count(struct reader *r, struct tc_slice object, const char *name) {
    struct json_reader json = json_reader(json_view_get(object, name), r->arena, 1);
    int64_t value;
    return json_integer(&json, 0, INT64_MAX, &value) == TC_OK ? min_u64((uint64_t)value, COUNT_MAX)
                                                              : 0;
}

static bool is_true(struct tc_slice object, const char *name) {
    return json_view_type(json_view_get(object, name)) == JSON_TRUE;
}

static bool equals(struct tc_slice text, const char *other) {
    return tc_slice_eq(text, tc_slice_str(other));
}

/* An absent or null list is empty. */
static tc_err count_elements(struct reader *r, struct tc_slice list, size_t max,
                             size_t *ret_count) {
    const enum json_type type = json_view_type(list);
    *ret_count = 0;
    if (type != JSON_ARRAY)
        return type == JSON_END || type == JSON_NULL ? TC_OK : TC_EINVAL;
    for (struct json_cursor c = json_view_open(list, r->arena); json_view_next(&c);)
        ++*ret_count;
    return *ret_count <= max ? TC_OK : TC_EINVAL;
}

static tc_err read_attributes(struct reader *r, struct tc_slice list) {
    size_t count;
    TC_TRY(count_elements(r, list, ATTRIBUTES_MAX, &count));
    r->attributes = tc_arena_calloc(r->arena, count + 1, sizeof *r->attributes);
    for (struct json_cursor c = json_view_open(list, r->arena); json_view_next(&c);) {
        const struct tc_slice type = get_text(r, c.value, "AttributeType");
        if (!equals(type, "S") && !equals(type, "N") && !equals(type, "B"))
            return TC_EINVAL;
        r->attributes[r->attribute_count++] = (struct definition_key){
            .name = get_text(r, c.value, "AttributeName"), .type = (char)type.data[0]};
    }
    return TC_OK;
}

/* Returns 0 if the attribute is not defined. */
static char find_type(const struct reader *r, struct tc_slice name) {
    for (size_t i = 0; i < r->attribute_count; i++)
        if (tc_slice_eq(r->attributes[i].name, name))
            return r->attributes[i].type;
    return 0;
}

/* Append the keys of one role, in their order. */
static tc_err add_keys(struct reader *r, struct tc_slice list, bool is_sort, size_t max,
                       struct definition_part *p) {
    const size_t end = p->key_count + max;
    for (struct json_cursor c = json_view_open(list, r->arena); json_view_next(&c);) {
        if (!equals(get_text(r, c.value, "KeyType"), is_sort ? "RANGE" : "HASH"))
            continue;
        const struct tc_slice name = get_text(r, c.value, "AttributeName");
        const char type = find_type(r, name);
        if (p->key_count == end || name.len == 0 || type == 0)
            return TC_EINVAL;
        p->keys[p->key_count++] =
            (struct definition_key){.name = name, .type = type, .is_sort = is_sort};
    }
    return TC_OK;
}

static tc_err read_keys(struct reader *r, struct tc_slice list, size_t max_per_role,
                        struct definition_part *p) {
    size_t count;
    TC_TRY(count_elements(r, list, DEFINITION_KEYS_MAX, &count));
    TC_TRY(add_keys(r, list, false, max_per_role, p));
    if (p->key_count == 0)
        return TC_EINVAL;
    TC_TRY(add_keys(r, list, true, max_per_role, p));
    return p->key_count == count ? TC_OK : TC_EINVAL;
}

static tc_err read_vector(struct reader *r, struct tc_slice json, struct definition_part *p) {
    const struct tc_slice list = json_view_get(json, "SearchSchema");
    size_t count;
    TC_TRY(count_elements(r, list, DEFINITION_KEYS_MAX, &count));
    for (struct json_cursor c = json_view_open(list, r->arena); json_view_next(&c);) {
        const struct tc_slice name = get_text(r, c.value, "AttributeName"),
                              role = get_text(r, c.value, "SearchSchemaElementType");
        const struct definition_key key = {
            .name = name, .type = find_type(r, name), .is_filter = equals(role, "INLINE_FILTER")};
        if (name.len == 0 || key.type == 0 || (!key.is_filter && !equals(role, "HASH")))
            return TC_EINVAL;
        p->keys[p->key_count++] = key;
    }
    p->vector = get_text(r, json_view_get(json, "VectorAttribute"), "AttributeName");
    p->distance = get_text(r, json, "DistanceFunction");
    p->dimensions = get_count(r, json, "Dimensions");
    return p->vector.len > 0 && p->distance.len > 0 && p->dimensions > 0 ? TC_OK : TC_EINVAL;
}

static tc_err read_part(struct reader *r, struct tc_slice json, enum definition_kind kind,
                        struct definition_part *p) {
    const bool is_index = kind != DEFINITION_TABLE;
    const struct tc_slice warm = json_view_get(json, "WarmThroughput"),
                          provisioned = json_view_get(json, "ProvisionedThroughput"),
                          maximum = json_view_get(json, "OnDemandThroughput");
    *p = (struct definition_part){
        .kind = kind,
        .name = get_text(r, json, is_index ? "IndexName" : "TableName"),
        .status = get_text(r, json, is_index ? "IndexStatus" : "TableStatus"),
        .items = get_count(r, json, "ItemCount"),
        .bytes = get_count(r, json, is_index ? "IndexSizeBytes" : "TableSizeBytes"),
        .warm_reads = get_count(r, warm, "ReadUnitsPerSecond"),
        .warm_writes = get_count(r, warm, "WriteUnitsPerSecond"),
        .provisioned_reads = get_count(r, provisioned, "ReadCapacityUnits"),
        .provisioned_writes = get_count(r, provisioned, "WriteCapacityUnits"),
        .has_maximum = get_count(r, maximum, "MaxReadRequestUnits") > 0 ||
                       get_count(r, maximum, "MaxWriteRequestUnits") > 0,
    };
    if (p->status.len == 0)
        p->status = TC_SLICE_LIT("ACTIVE");
    if (p->name.len == 0)
        return TC_EINVAL;
    if (kind == DEFINITION_VECTOR)
        return read_vector(r, json, p);
    return read_keys(r, json_view_get(json, "KeySchema"), is_index ? API_INDEX_KEY_ATTRS_MAX : 1,
                     p);
}

static tc_err read_projection(struct reader *r, struct tc_slice json, struct definition_part *p) {
    const struct tc_slice list = json_view_get(json, "NonKeyAttributes");
    size_t count;
    TC_TRY(count_elements(r, list, PROJECTED_MAX, &count));
    p->projection = get_text(r, json, "ProjectionType");
    p->projected = tc_arena_calloc(r->arena, count + 1, sizeof *p->projected);
    for (struct json_cursor c = json_view_open(list, r->arena); json_view_next(&c);) {
        const struct tc_slice name = json_view_text(c.value, r->arena);
        if (name.len == 0)
            return TC_EINVAL;
        p->projected[p->projected_count++] = name;
    }
    return p->projection.len > 0 ? TC_OK : TC_EINVAL;
}

static tc_err add_indexes(struct reader *r, struct tc_slice list, enum definition_kind kind,
                          struct definition *d) {
    for (struct json_cursor c = json_view_open(list, r->arena); json_view_next(&c);) {
        /* Its attributes may have left AttributeDefinitions already. */
        if (equals(get_text(r, c.value, "IndexStatus"), "DELETING"))
            continue;
        struct definition_part *p = &d->indexes[d->index_count];
        TC_TRY(read_part(r, c.value, kind, p));
        TC_TRY(read_projection(r, json_view_get(c.value, "Projection"), p));
        for (size_t i = 0; i < d->index_count; i++)
            if (tc_slice_eq(d->indexes[i].name, p->name))
                return TC_EINVAL;
        d->index_count++;
    }
    return TC_OK;
}

static tc_err read_indexes(struct reader *r, struct tc_slice json, struct definition *d) {
    size_t total = 0;
    for (enum definition_kind kind = DEFINITION_LOCAL; kind < DEFINITION_KINDS; kind++) {
        size_t count;
        TC_TRY(count_elements(r, json_view_get(json, definition_kinds[kind].member),
                              DEFINITION_INDEXES_MAX - total, &count));
        total += count;
    }
    d->indexes = tc_arena_calloc(r->arena, total + 1, sizeof *d->indexes);
    for (enum definition_kind kind = DEFINITION_LOCAL; kind < DEFINITION_KINDS; kind++)
        TC_TRY(add_indexes(r, json_view_get(json, definition_kinds[kind].member), kind, d));
    return TC_OK;
}

static void read_id(struct tc_slice json, struct definition *d) {
    static const char SAFE[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-";
    const struct tc_slice id = json_view_get(json, "TableId");
    if (json_view_copy(id, d->id, sizeof d->id) && d->id[strspn(d->id, SAFE)] == 0)
        return;
    uint64_t seed = tc_hash64(id, tc_hash64(d->table.name, 0));
    seed = tc_hash64(json_view_get(json, "CreationDateTime"), seed);
    const struct tc_hash128 hash = tc_hash128(d->arn, seed);
    (void)snprintf(d->id, sizeof d->id, "%016" PRIx64 "%016" PRIx64, hash.hi, hash.lo);
}

/* LatestStreamArn remains after a stream has been disabled. */
static tc_err read_stream(struct tc_slice json, struct definition *d) {
    const struct tc_slice spec = json_view_get(json, "StreamSpecification"),
                          arn = json_view_get(json, "LatestStreamArn");
    if (!is_true(spec, "StreamEnabled"))
        return TC_OK;
    if (!json_view_copy(json_view_get(spec, "StreamViewType"), d->stream_view,
                        sizeof d->stream_view))
        return TC_EINVAL;
    const bool has_arn = json_view_copy(arn, d->stream_arn, sizeof d->stream_arn);
    return has_arn || json_view_type(arn) != JSON_STRING ? TC_OK : TC_EINVAL;
}

static tc_err read_settings(struct reader *r, struct tc_slice json, struct definition *d) {
    const struct tc_slice billing =
        get_text(r, json_view_get(json, "BillingModeSummary"), "BillingMode");
    size_t replicas;
    d->table_class = get_text(r, json_view_get(json, "TableClassSummary"), "TableClass");
    if (equals(d->table_class, "STANDARD"))
        d->table_class = TC_SLICE_EMPTY;
    d->kms_key = get_text(r, json_view_get(json, "SSEDescription"), "KMSMasterKeyArn");
    d->is_protected = is_true(json, "DeletionProtectionEnabled");
    d->is_provisioned = !equals(billing, "PAY_PER_REQUEST") && d->table.provisioned_writes > 0;
    TC_TRY(count_elements(r, json_view_get(json, "Replicas"), SIZE_MAX, &replicas));
    d->is_global = replicas > 0;
    return TC_OK;
}

tc_err definition_read(struct tc_slice description, struct tc_arena *arena,
                       struct definition *ret) {
    struct reader r = {.arena = arena};
    const struct tc_slice json = json_view_document(description);
    *ret = (struct definition){.arn = get_text(&r, json, "TableArn")};
    TC_TRY(read_attributes(&r, json_view_get(json, "AttributeDefinitions")));
    TC_TRY(read_part(&r, json, DEFINITION_TABLE, &ret->table));
    TC_TRY(read_indexes(&r, json, ret));
    read_id(json, ret);
    TC_TRY(read_stream(json, ret));
    return read_settings(&r, json, ret);
}
