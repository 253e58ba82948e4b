/* The model's items as DynamoDB JSON. */
#include "sim/suite/lifetime/world.h"

#include <inttypes.h>

enum {
    PAGE_TIME_LIMIT_MS = 4000, /* after this time, the router reads no further partition */
};

const char *const life_attribute_names[LIFE_INDEXES] = {"l", "g", "h"};

static void write_key_attributes(struct tc_buf *b, uint32_t key) {
    suite_json_append(b, "'pk':{'S':'p%u'},'sk':{'N':'%u'}", key % LIFE_PARTITION_KEYS, key);
}

void life_key_write(struct tc_buf *b, uint32_t key) {
    suite_json_append(b, "{");
    write_key_attributes(b, key);
    suite_json_append(b, "}");
}

void life_item_write(struct tc_buf *b, uint32_t key, const struct life_item *item) {
    suite_json_append(b, "{");
    write_key_attributes(b, key);
    suite_json_append(b, ",'stamp':{'N':'%u'}", item->stamp);
    for (unsigned i = 0; i < LIFE_INDEXES; i++)
        if (item->attributes[i] != LIFE_ABSENT)
            suite_json_append(b, ",'%s':{'%s':'%u'}", life_attribute_names[i],
                              item->attributes[i] == LIFE_NUMBER ? "N" : "S", item->attributes[i]);
    if (item->expires_s)
        suite_json_append(b, ",'expires':{'N':'%" PRIu64 "'}", item->expires_s);
    suite_json_append(b, "}");
}

static struct life_item read_item(struct tc_slice json) {
    struct life_item item = {.stamp = (uint32_t)suite_json_u64(json, "stamp.N"),
                             .expires_s = suite_json_u64(json, "expires.N")};
    for (unsigned i = 0; i < LIFE_INDEXES; i++) {
        struct tc_slice value = suite_json_get(json, life_attribute_names[i]);
        item.attributes[i] =
            suite_json_get(value, "N").len ? LIFE_NUMBER : (uint8_t)suite_json_u64(value, "S");
    }
    return item;
}

static void read_page(const struct life_call *c, struct life_content *ret_content) {
    struct tc_slice items = life_call_get(c, "Items"), json;
    struct tc_buf again = {0};
    while ((json = suite_json_next(&items)).len > 0) {
        uint32_t key = (uint32_t)suite_json_u64(json, "sk.N");
        struct life_item item = read_item(json);
        tc_buf_clear(&again); /* the same length proves that there is no other attribute */
        life_item_write(&again, key, &item);
        if (key >= LIFE_KEYS || item.stamp == 0 || again.len != json.len)
            suite_fail(suite_current, "%s %.*s returned an unknown item: %.*s", c->operation,
                       TC_SLICE_ARGS(tc_buf_slice(&c->request)), TC_SLICE_ARGS(json));
        else if (ret_content->items[key].stamp != 0)
            ret_content->items[key].stamp = UINT32_MAX;
        else
            ret_content->items[key] = item;
    }
    tc_buf_deinit(&again);
}

/* Return false after the last page. The items fit in one page, so only a slow page may end early.
 * `common_bytes` is the length of the first request without its closing brace. */
static bool request_next_page(struct life_call *c, size_t common_bytes) {
    const struct tc_slice common = tc_slice(c->request.data, common_bytes);
    const struct tc_slice token = life_call_get(c, "NextToken");
    const struct tc_slice key = life_call_get(c, "LastEvaluatedKey");
    if (token.len == 0 && key.len == 0)
        return false;
    if (c->span.until_ms - c->span.from_ms < PAGE_TIME_LIMIT_MS)
        suite_fail(suite_current, "%s of at most %d items has a second page", c->operation,
                   LIFE_KEYS);
    else if (token.len > 0)
        life_call_start(c, c->operation, "%.*s,'NextToken':'%.*s'}", TC_SLICE_ARGS(common),
                        TC_SLICE_ARGS(token));
    else
        life_call_start(c, c->operation, "%.*s,'ExclusiveStartKey':%.*s}", TC_SLICE_ARGS(common),
                        TC_SLICE_ARGS(key));
    return life_call_require(c, NULL);
}

void life_items_read(struct life_call *c, struct life_content *ret_content) {
    const size_t common_bytes = c->request.len - 1;
    *ret_content = (struct life_content){0};
    do {
        read_page(c, ret_content);
    } while (request_next_page(c, common_bytes));
}

bool life_scan(const char *table, int index, struct life_content *ret_content) {
    struct life_call c = {0};
    if (life_uses_partiql(life.stamps))
        life_call_start(&c, "ExecuteStatement",
                        "{'Statement':'SELECT * FROM \\'%s%s%s\\'','ConsistentRead':%s}", table,
                        index < 0 ? "" : "\\'.\\'by-", index < 0 ? "" : life_attribute_names[index],
                        index <= LIFE_LOCAL ? "true" : "false");
    else if (index < 0)
        life_call_start(&c, "Scan", "{'TableName':'%s','ConsistentRead':true}", table);
    else
        life_call_start(&c, "Scan", "{'TableName':'%s','IndexName':'by-%s','ConsistentRead':%s}",
                        table, life_attribute_names[index], index == LIFE_LOCAL ? "true" : "false");
    (void)life_call_require(&c, NULL);
    life_items_read(&c, ret_content);
    life_call_deinit(&c);
    return !suite_current->failed;
}
