#include "table_info.h"

#include "cli/common/printable.h"
#include "core/item/api_limits.h"
#include "core/json/json_fields.h"
#include "core/json/json_view.h"
#include "env/posix/millis.h"

#include <stdio.h>

enum {
    WAIT_MS = 100,
    KEYS_MAX = 2,
    FIRST_PATIENCE_MS = 3000, /* short, so that a wrong endpoint is noticed quickly */
};

bool table_info_is_name(const char *name) {
    size_t len = strlen(name);
    return len >= API_NAME_BYTES_MIN && len <= API_NAME_BYTES_MAX &&
           strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-") == len;
}

void table_info_deinit(struct table_info *d) {
    tc_arena_deinit(&d->arena);
    tc_buf_deinit(&d->response);
    *d = (struct table_info){0};
}

/* ---- reading */

/* [{"AttributeName":..., second:...}, ...] */
static tc_err read_pairs(struct tc_slice list, const char *second,
                         void (*store)(struct table_info *, struct tc_slice, struct tc_slice),
                         struct table_info *d) {
    if (list.len > 0 && json_view_type(list) != JSON_ARRAY)
        return TC_ETYPE;
    for (struct json_cursor c = json_view_open(list, &d->arena); json_view_next(&c);) {
        struct tc_slice name = TC_SLICE_EMPTY, value = TC_SLICE_EMPTY;
        const struct json_field fields[] = {
            {"AttributeName", .text = &name}, {second, .text = &value}, {0}};
        TC_TRY(json_fields_read(c.value, &d->arena, fields));
        store(d, name, value);
    }
    return TC_OK;
}

static struct transfer_attribute *find_or_add_attribute(struct table_info *d,
                                                        struct tc_slice name) {
    for (size_t i = 0; i < d->attribute_count; i++)
        if (tc_slice_eq(d->attributes[i].name, name))
            return &d->attributes[i];
    if (d->attribute_count == TABLE_INFO_ATTRIBUTES_MAX)
        return &d->attributes[TABLE_INFO_ATTRIBUTES_MAX - 1]; /* more than a table can define */
    d->attributes[d->attribute_count] = (struct transfer_attribute){.name = name, .type = ITEM_S};
    return &d->attributes[d->attribute_count++];
}

static void set_type(struct table_info *d, struct tc_slice name, struct tc_slice type) {
    find_or_add_attribute(d, name)->type = tc_slice_eq(type, TC_SLICE_LIT("N"))   ? ITEM_N
                                           : tc_slice_eq(type, TC_SLICE_LIT("B")) ? ITEM_B
                                                                                  : ITEM_S;
}

static void set_key_role(struct table_info *d, struct tc_slice name, struct tc_slice role) {
    find_or_add_attribute(d, name)->key =
        tc_slice_eq(role, TC_SLICE_LIT("HASH")) ? TRANSFER_KEY_HASH : TRANSFER_KEY_RANGE;
}

static void set_search_role(struct table_info *d, struct tc_slice name, struct tc_slice role) {
    for (size_t i = 0; i < d->attribute_count; i++)
        if (tc_slice_eq(d->attributes[i].name, name))
            d->attributes[i].is_filter |= tc_slice_eq(role, TC_SLICE_LIT("INLINE_FILTER"));
}

static tc_err read_response(struct table_info *d) {
    struct tc_slice definitions = TC_SLICE_EMPTY, keys = TC_SLICE_EMPTY, vectors = TC_SLICE_EMPTY;
    const struct json_field fields[] = {
        {"AttributeDefinitions", .raw = &definitions},
        {"KeySchema", .raw = &keys},
        {"VectorIndexes", .raw = &vectors},
        {"TableArn", .text = &d->arn},
        {"TableId", .text = &d->id},
        {"TableStatus", .text = &d->status},
        {"ItemCount", .number = &d->items},
        {"TableSizeBytes", .number = &d->bytes},
        {0},
    };
    TC_TRY(json_fields_read(tc_buf_slice(&d->response), &d->arena, fields));
    TC_TRY(read_pairs(definitions, "AttributeType", set_type, d));
    for (struct json_cursor c = json_view_open(vectors, &d->arena); json_view_next(&c);)
        TC_TRY(read_pairs(json_view_get(c.value, "SearchSchema"), "SearchSchemaElementType",
                          set_search_role, d));
    return read_pairs(keys, "KeyType", set_key_role, d);
}

static void keys_first(struct table_info *d) {
    size_t at = 0;
    for (enum transfer_key k = TRANSFER_KEY_HASH; k <= TRANSFER_KEY_RANGE; k++)
        for (size_t i = at; i < d->attribute_count; i++)
            if (d->attributes[i].key == k) {
                struct transfer_attribute a = d->attributes[i];
                d->attributes[i] = d->attributes[at];
                d->attributes[at++] = a;
            }
}

tc_err table_info_parse(const char *name, struct tc_slice description, struct table_info *ret) {
    table_info_deinit(ret);
    (void)snprintf(ret->name, sizeof ret->name, "%s", name);
    tc_buf_append_slice(&ret->response, description);
    const tc_err err = read_response(ret);
    keys_first(ret);
    if (err == TC_OK && ret->attribute_count > 0 && ret->attributes[0].key != TRANSFER_KEY_NONE)
        return TC_OK;
    printable_fprintf(
        stderr,
        "tercet: %s: the response is not a valid DescribeTable response; check --endpoint\n", name);
    return TC_EINVAL;
}

/* ---- DescribeTable */

static tc_err report_failure(const struct client *c, const struct client_call *call,
                             const char *name) {
    struct client_fault f = client_fault(call);
    if (strcmp(f.name, "ResourceNotFoundException") == 0)
        return TC_ENOTFOUND;
    printable_fprintf(stderr, "tercet: %s: %s%s%s\n", call->status == 0 ? client_endpoint(c) : name,
                      f.name, f.name[0] ? ": " : "", f.text);
    return TC_EUNAVAILABLE;
}

tc_err table_info_get(struct client *c, const char *name, struct table_info *ret) {
    struct client_call call = {.operation = "DescribeTable", .patience_ms = FIRST_PATIENCE_MS};
    json_begin(&call.body);
    json_add_text(&call.body, "TableName", name);
    json_close(&call.body, "}");
    client_send_and_wait(c, &call);
    tc_err err = call.status == 200 ? TC_OK : report_failure(c, &call, name);
    if (err == TC_OK)
        err = table_info_parse(name, json_view_get(tc_buf_slice(&call.response), "Table"), ret);
    client_call_deinit(c, &call);
    return err;
}

/* ---- CreateTable */

struct keys {
    struct tc_slice name[KEYS_MAX];
    char type[KEYS_MAX];
    size_t count;
};

/* A name may contain colons, so the type follows the last one. */
static bool parse_keys(const char *text, struct keys *k) {
    struct tc_slice rest = tc_slice_str(text);
    *k = (struct keys){0};
    while (rest.len > 0) {
        struct tc_slice part = tc_slice_cut(&rest, ',');
        if (k->count == KEYS_MAX || part.len < 3 || part.data[part.len - 2] != ':' ||
            !strchr("SNB", part.data[part.len - 1]))
            return false;
        k->type[k->count] = (char)part.data[part.len - 1];
        k->name[k->count++] = tc_slice(part.data, part.len - 2);
    }
    return k->count > 0;
}

bool table_info_has_keys(const struct table_info *d, const char *keys) {
    struct keys k;
    if (!parse_keys(keys, &k))
        return false;
    for (size_t i = 0; i < k.count; i++)
        if (i >= d->attribute_count || d->attributes[i].key == TRANSFER_KEY_NONE ||
            !tc_slice_eq(d->attributes[i].name, k.name[i]) ||
            item_type_name(d->attributes[i].type)[0] != k.type[i])
            return false;
    return d->attribute_count == k.count || d->attributes[k.count].key == TRANSFER_KEY_NONE;
}

static void append_create(struct tc_buf *b, const char *name, const struct keys *k) {
    json_begin(b);
    json_add_text(b, "TableName", name);
    json_add_text(b, "BillingMode", "PAY_PER_REQUEST");
    json_add_array(b, "KeySchema");
    for (size_t i = 0; i < k->count; i++) {
        json_add_object(b, NULL);
        json_add_text(b, "KeyType", i ? "RANGE" : "HASH");
        json_add_string(b, "AttributeName", k->name[i]);
        json_close(b, "}");
    }
    json_close(b, "]");
    json_add_array(b, "AttributeDefinitions");
    for (size_t i = 0; i < k->count; i++) {
        json_add_object(b, NULL);
        json_add_string(b, "AttributeType", tc_slice(&k->type[i], 1));
        json_add_string(b, "AttributeName", k->name[i]);
        json_close(b, "}");
    }
    json_close(b, "]}");
}

static tc_err require_keys(const char *keys, struct keys *ret) {
    if (parse_keys(keys, ret))
        return TC_OK;
    printable_fprintf(
        stderr, "tercet: %s: keys are NAME:TYPE[,NAME:TYPE], where TYPE is S, N or B\n", keys);
    return TC_EINVAL;
}

tc_err table_info_assume(const char *name, const char *keys, struct table_info *ret) {
    struct keys k;
    TC_TRY(require_keys(keys, &k));
    (void)snprintf(ret->name, sizeof ret->name, "%s", name);
    for (size_t i = 0; i < k.count; i++) {
        set_type(ret, k.name[i], tc_slice(&k.type[i], 1));
        set_key_role(ret, k.name[i], tc_slice_str(i ? "RANGE" : "HASH"));
    }
    return TC_OK;
}

tc_err table_info_create(struct client *c, const char *name, const char *keys,
                         struct table_info *ret) {
    struct keys k;
    TC_TRY(require_keys(keys, &k));
    struct client_call call = {.operation = "CreateTable"};
    append_create(&call.body, name, &k);
    client_send_and_wait(c, &call);
    tc_err err = call.status == 200 ? TC_OK : report_failure(c, &call, name);
    client_call_deinit(c, &call);
    if (err == TC_OK)
        err = table_info_get(c, name, ret);
    while (err == TC_OK && !tc_slice_eq(ret->status, TC_SLICE_LIT("ACTIVE"))) {
        posix_sleep_ms(WAIT_MS);
        err = table_info_get(c, name, ret);
    }
    return err;
}
