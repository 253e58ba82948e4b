#include "stream/trigger/lease.h"

#include "core/json/json_view.h"

#include <inttypes.h>
#include <stdio.h>

#define REQUEST "{\"TableName\":\"" TRIGGER_TABLE "\""
#define HEX     "%016" PRIx64

struct trigger_key trigger_heartbeat_key(uint64_t owner) {
    return (struct trigger_key){.table = "daemon", .capture_id = owner, .shard_id = "heartbeat"};
}

int trigger_key_compare(const void *a, const void *b) {
    const struct trigger_key *x = a, *y = b;
    if (x->trigger_id != y->trigger_id)
        return x->trigger_id < y->trigger_id ? -1 : 1;
    int order = strcmp(x->table, y->table);
    if (order != 0)
        return order;
    if (x->capture_id != y->capture_id)
        return x->capture_id < y->capture_id ? -1 : 1;
    return strcmp(x->shard_id, y->shard_id);
}

/* ---- requests */

static void put_string(struct tc_buf *out, const char *before, const char *text) {
    tc_buf_append_str(out, before);
    json_begin(out);
    json_add_text(out, "S", text);
    json_close(out, "}");
}

static void put_hex(struct tc_buf *out, const char *before, uint64_t value) {
    tc_buf_printf(out, "%s{\"S\":\"" HEX "\"}", before, value);
}

static void put_key(struct tc_buf *out, const char *before, const struct trigger_key *k) {
    char id[TRIGGER_KEY_BYTES];
    snprintf(id, sizeof id, HEX "/%s/" HEX "/%s", k->trigger_id, k->table, k->capture_id,
             k->shard_id);
    put_string(out, before, id);
}

void trigger_put_create_table(struct tc_buf *out) {
    tc_buf_append_str(out,
                      REQUEST ",\"BillingMode\":\"PAY_PER_REQUEST\","
                              "\"DeletionProtectionEnabled\":true,"
                              "\"KeySchema\":[{\"AttributeName\":\"id\",\"KeyType\":\"HASH\"}],"
                              "\"AttributeDefinitions\":"
                              "[{\"AttributeName\":\"id\",\"AttributeType\":\"S\"}]}");
}

void trigger_put_save(struct tc_buf *out, const struct trigger_key *key,
                      const struct trigger_lease *lease, const struct trigger_lease *expected) {
    put_key(out, REQUEST ",\"Item\":{\"id\":", key);
    put_hex(out, ",\"token\":", lease->token);
    put_hex(out, ",\"owner\":", lease->owner);
    put_string(out, ",\"checkpoint\":", lease->checkpoint.text);
    put_string(out, ",\"state\":", lease->finished ? "finished" : "open");
    if (expected) {
        json_close(out, "}");
        json_add_text(out, "ConditionExpression",
                      expected->token ? "#t = :old OR #t = :new"
                                      : "attribute_not_exists(#t) OR #t = :new");
        tc_buf_append_str(out, ",\"ExpressionAttributeNames\":{\"#t\":\"token\"}");
        put_hex(out, ",\"ExpressionAttributeValues\":{\":new\":", lease->token);
        if (expected->token)
            put_hex(out, ",\":old\":", expected->token);
    }
    json_close(out, "}}");
}

void trigger_put_delete(struct tc_buf *out, const struct trigger_key *key) {
    put_key(out, REQUEST ",\"Key\":{\"id\":", key);
    json_close(out, "}}");
}

void trigger_put_scan(struct tc_buf *out, struct tc_slice after) {
    tc_buf_printf(out, REQUEST ",\"ConsistentRead\":true%s%.*s}",
                  after.len ? ",\"ExclusiveStartKey\":" : "", TC_SLICE_ARGS(after));
}

/* ---- responses */

static struct tc_slice attribute(struct tc_slice item, const char *name, struct tc_arena *arena) {
    return json_view_text(json_view_get(json_view_get(item, name), "S"), arena);
}

static bool parse_hex(struct tc_slice text, uint64_t *ret_value) {
    *ret_value = 0;
    for (size_t i = 0; i < text.len; i++) {
        int digit = tc_hex_digit(text.data[i]);
        if (digit < 0)
            return false;
        *ret_value = *ret_value << 4 | (uint64_t)digit;
    }
    return text.len == 16;
}

static bool copy_text(struct tc_slice text, char *ret_text, size_t size) {
    return text.len < size &&
           snprintf(ret_text, size, "%.*s", TC_SLICE_ARGS(text)) == (int)text.len;
}

static bool parse_row(struct tc_slice item, struct tc_arena *arena, struct trigger_row *ret) {
    struct trigger_key *k = &ret->key;
    struct trigger_lease *l = &ret->lease;
    struct tc_slice id = attribute(item, "id", arena);
    l->finished = tc_slice_eq(attribute(item, "state", arena), TC_SLICE_LIT("finished"));
    return parse_hex(tc_slice_cut(&id, '/'), &k->trigger_id) &&
           copy_text(tc_slice_cut(&id, '/'), k->table, sizeof k->table) &&
           parse_hex(tc_slice_cut(&id, '/'), &k->capture_id) &&
           copy_text(id, k->shard_id, sizeof k->shard_id) &&
           parse_hex(attribute(item, "token", arena), &l->token) && l->token != 0 &&
           parse_hex(attribute(item, "owner", arena), &l->owner) &&
           copy_text(attribute(item, "checkpoint", arena), l->checkpoint.text,
                     sizeof l->checkpoint.text);
}

tc_err trigger_parse_scan(struct tc_slice response, struct tc_buf *rows, size_t *skipped,
                          struct tc_slice *ret_after) {
    struct tc_slice page = json_view_document(response), items = json_view_get(page, "Items");
    if (json_view_type(items) != JSON_ARRAY)
        return TC_EINVAL;
    struct tc_arena arena = {0};
    for (struct json_cursor c = json_view_open(items, &arena); json_view_next(&c);) {
        struct trigger_row row = {0};
        if (parse_row(c.value, &arena, &row))
            tc_buf_append(rows, &row, sizeof row);
        else
            ++*skipped;
    }
    tc_arena_deinit(&arena);
    *ret_after = json_view_get(page, "LastEvaluatedKey");
    return TC_OK;
}
