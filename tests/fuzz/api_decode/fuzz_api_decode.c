/* Fuzzes API request decoding. The first line of the input names an operation, and the rest is the
 * request body, which is decompressed first if it is gzip. A decoded request must have valid items
 * and respect all limits. A rejected one must have an error message. */
#include "base/assert.h"
#include "http/server/http_gzip.h"
#include "router/api/api_unbuilt.h"
#include "router/api/decode/api_decode.h"
#include "router/api/transfer/api_types_transfer.h"
#include "router/exec/exec_operations.h"
#include "schema/arn.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

enum {
    PLAIN_BYTES_MAX = 65536,
};

/* Check what the executor assumes about conditions: their names and values are present. */
static void check_conditions(const struct api_list *list) {
    const struct api_condition *c = list->items;
    for (size_t i = 0; i < list->count; i++) {
        TC_ASSERT(c[i].name.len > 0 && c[i].name.len <= ITEM_NAME_BYTES_MAX);
        TC_ASSERT(c[i].value.data == NULL || item_value_check(c[i].value) == TC_OK);
        for (size_t j = 0; j < c[i].values.count; j++)
            TC_ASSERT(item_value_check(c[i].values.items[j]) == TC_OK);
    }
}

static void check_updates(const struct api_list *list) {
    const struct api_attribute_update *u = list->items;
    for (size_t i = 0; i < list->count; i++) {
        TC_ASSERT(u[i].name.len > 0 && u[i].action <= API_ACTION_PUT);
        TC_ASSERT(u[i].value.data ? item_value_check(u[i].value) == TC_OK
                                  : u[i].action == API_ACTION_DELETE);
    }
}

/* Check what the executor assumes about tables: defined keys, tags and their ARNs. */
static void check_tags(const struct api_list *list) {
    const struct api_tag *t = list->items;
    TC_ASSERT(list->count <= API_TAGS_MAX);
    for (size_t i = 0; i < list->count; i++)
        TC_ASSERT(t[i].key.len > 0 && t[i].value.data != NULL);
}

/* Find a parameter of an operation whose struct is private. */
static const void *parameter(const struct api_op_info *op, const void *input, const char *name) {
    size_t i = 0;
    while (i < op->shape->count && strcmp(op->shape->fields[i].name, name) != 0)
        i++;
    TC_ASSERT(i < op->shape->count);
    return (const char *)input + op->shape->fields[i].offset;
}

static void check_tables(const struct api_op_info *op, const void *input) {
    if (op->op == API_OP_CREATE_TABLE) {
        const struct api_create_table *in = input;
        const struct api_key_element *k = in->key_schema.items;
        TC_ASSERT(in->key_schema.count >= 1 && in->key_schema.count <= 2);
        TC_ASSERT(k[0].type == API_KEY_HASH);
        TC_ASSERT(in->billing_mode == API_BILLING_ON_DEMAND || in->throughput != NULL);
        check_tags(&in->tags);
    } else if (op->op == API_OP_TAG_RESOURCE) {
        const struct tc_slice *arn = parameter(op, input, "ResourceArn");
        const struct api_list *tags = parameter(op, input, "Tags");
        TC_ASSERT(api_is_name(api_arn_name(*arn)) && tags->count > 0);
        check_tags(tags);
    } else if (op->op == API_OP_UNTAG_RESOURCE) {
        const struct tc_slice *arn = parameter(op, input, "ResourceArn");
        const struct api_slices *keys = parameter(op, input, "TagKeys");
        TC_ASSERT(api_is_name(api_arn_name(*arn)) && keys->count <= API_TAGS_MAX);
    } else if (op->op == API_OP_UPDATE_TTL) {
        const struct api_update_ttl *in = input;
        TC_ASSERT(in->ttl != NULL && in->ttl->enabled != API_UNSET && in->ttl->attribute.len > 0);
    }
}

/* Check what the executor assumes about restores and imports: a source and a key schema. */
static void check_recovery(const struct api_op_info *op, const void *input) {
    if (op->op == API_OP_RESTORE_POINT) {
        const struct api_restore *in = input;
        TC_ASSERT((in->source_arn.data != NULL) != (in->source_name.data != NULL));
        TC_ASSERT(in->target.len >= API_NAME_BYTES_MIN);
    } else if (op->op == API_OP_IMPORT) {
        const struct api_import *in = input;
        TC_ASSERT(in->source != NULL && in->table != NULL);
        TC_ASSERT(in->table->key_schema.count >= 1 && in->table->key_schema.count <= 2);
    } else if (op->op == API_OP_DESCRIBE_BACKUP) {
        const struct api_arn_only *in = input;
        struct api_arn arn;
        if (api_arn_read(in->arn, "backup", &arn))
            TC_ASSERT(arn.id.len > 0 && tc_slice_eq(api_arn_name(in->arn), arn.table));
    }
}

static void check_request(const struct api_op_info *op, const void *input) {
    check_tables(op, input);
    check_recovery(op, input);
    if (op->op == API_OP_PUT_ITEM) {
        const struct api_write_item *in = input;
        TC_ASSERT(item_check(in->item) == TC_OK);
        TC_ASSERT(in->table_name.len >= API_NAME_BYTES_MIN);
        for (size_t i = 0; i < in->values.list.count; i++)
            TC_ASSERT(item_value_check(in->values.list.at[i].target) == TC_OK);
        check_conditions(&in->expected);
    } else if (op->op == API_OP_UPDATE_ITEM) {
        const struct api_write_item *in = input;
        check_conditions(&in->expected);
        check_updates(&in->attribute_updates);
    } else if (op->op == API_OP_QUERY || op->op == API_OP_SCAN) {
        const struct api_read_page *in = input;
        check_conditions(&in->key_conditions);
        check_conditions(&in->filter_conditions);
    } else if (op->op == API_OP_BATCH_GET_ITEM) {
        const struct api_batch_get *in = input;
        const struct api_batch_get_table *t = in->tables.items;
        TC_ASSERT(in->tables.count >= 1);
        for (size_t i = 0; i < in->tables.count; i++)
            for (size_t j = 0; j < t[i].keys.count; j++)
                TC_ASSERT(item_check(t[i].keys.items[j]) == TC_OK);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    static struct api_decoder decoder;
    struct tc_arena arena;
    const uint8_t *end = len ? memchr(data, '\n', len) : NULL;
    if (end == NULL)
        return 0;
    struct tc_slice name = tc_slice(data, (size_t)(end - data));
    struct tc_slice body = tc_slice_from(tc_slice(data, len), name.len + 1);
    const struct api_op_info *op = api_op_find(name);
    if (op == NULL)
        return 0;
    tc_arena_init(&arena, 1 << 24);
    struct api_op_info known = *op;
    if (op->op == API_OP_UNBUILT) {
        TC_ASSERT(api_unbuilt_find(op->name) != NULL);
        known.shape = api_unbuilt_find(op->name)->shape;
    }
    struct tc_buf plain = {0};
    if (http_gzip_decompress(body, PLAIN_BYTES_MAX, &plain) == TC_OK)
        body = tc_buf_slice(&plain);
    const void *input = api_decode(&decoder, &known, body, &arena);
    TC_ASSERT((input == NULL) == (decoder.error != API_OK));
    if (input != NULL)
        check_request(op, input);
    tc_arena_deinit(&arena);
    tc_buf_deinit(&plain);
    return 0;
}
