/* Reads of whole tables and indexes, page by page. */
#include "core/item/item.h"
#include "sim/suite/client/client.h"
#include "sim/suite/lifetime/world.h"

enum {
    FULL_PAGE_BYTES = API_RESPONSE_PAGE_BYTES_MAX - ITEM_BYTES_MAX, /* the next item may not fit */
};

static void add_items(const struct life_call *c, struct tc_slice items,
                      struct life_content *content) {
    struct tc_slice json;
    while ((json = suite_json_next(&items)).len > 0) {
        struct life_item item;
        uint32_t key;
        if (!life_item_read(json, &key, &item) || item.stamp == 0)
            suite_fail(suite_current, "%s returned an unknown item: %.*s", c->operation,
                       TC_SLICE_ARGS(json));
        else if (content->items[key].stamp != 0)
            content->items[key].stamp = UINT32_MAX;
        else
            content->items[key] = item;
    }
}

/* Return false after the last page. `common_bytes` is the length of the first request without its
 * closing brace. */
static bool request_next_page(struct life_call *c, size_t common_bytes) {
    const struct tc_slice common = tc_slice(c->request.data, common_bytes);
    const struct tc_slice token = life_call_get(c, "NextToken");
    struct tc_buf key = {0};
    suite_json_protect(&key, life_call_get(c, "LastEvaluatedKey"));
    if (token.len == 0 && key.len == 0)
        return false;
    if (c->span.until_ms - c->span.from_ms < SUITE_PAGE_TIME_LIMIT_MS &&
        c->response.len < FULL_PAGE_BYTES)
        suite_fail(suite_current, "a page of %s ends after %zu bytes", c->operation,
                   c->response.len);
    else if (token.len > 0)
        life_call_start(c, c->operation, "%.*s,'NextToken':'%.*s'}", TC_SLICE_ARGS(common),
                        TC_SLICE_ARGS(token));
    else
        life_call_start(c, c->operation, "%.*s,'ExclusiveStartKey':%.*s}", TC_SLICE_ARGS(common),
                        TC_SLICE_ARGS(tc_buf_slice(&key)));
    tc_buf_deinit(&key);
    return life_call_require(c, NULL);
}

void life_items_read(struct life_call *c, struct life_content *ret_content) {
    const size_t common_bytes = c->request.len - 1;
    *ret_content = (struct life_content){0};
    do {
        add_items(c, life_call_get(c, "Items"), ret_content);
    } while (request_next_page(c, common_bytes));
}

bool life_scan(const char *table, int index, struct life_content *ret_content) {
    struct life_call c = {0};
    const char *name = index < 0 ? "" : life_index_name((unsigned)index);
    const char *consistent = index < 0 || life_index_is_local((unsigned)index) ? "true" : "false";
    if (life_uses_partiql(life.stamps))
        life_call_start(&c, "ExecuteStatement",
                        "{'Statement':'SELECT * FROM \\'%s%s%s\\'','ConsistentRead':%s}", table,
                        index < 0 ? "" : "\\'.\\'", name, consistent);
    else if (index < 0)
        life_call_start(&c, "Scan", "{'TableName':'%s','ConsistentRead':true}", table);
    else
        life_call_start(&c, "Scan", "{'TableName':'%s','IndexName':'%s','ConsistentRead':%s}",
                        table, name, consistent);
    (void)life_call_require(&c, NULL);
    life_items_read(&c, ret_content);
    life_call_deinit(&c);
    return life_ok();
}

bool life_batch_continue(struct life_call *c, const char *member, uint64_t since_ns) {
    const struct tc_slice unprocessed = life_call_get(c, member);
    struct tc_buf rest = {0};
    if (unprocessed.len <= 2 || !life_poll(since_ns, "%s keeps returning %s", c->operation, member))
        return false;
    suite_json_protect(&rest, unprocessed);
    life_call_start(c, c->operation, "{'RequestItems':%.*s}", TC_SLICE_ARGS(tc_buf_slice(&rest)));
    tc_buf_deinit(&rest);
    return true;
}

bool life_batch_get(const char *table, struct life_content *ret_content) {
    const uint64_t since_ns = life.suite->now_ns;
    struct life_call c = {0};
    struct tc_buf keys = {0};
    *ret_content = (struct life_content){0};
    for (uint32_t key = 0; key < LIFE_KEYS; key++) {
        tc_buf_append_str(&keys, key ? "," : "");
        life_key_write(&keys, key);
    }
    life_call_start(&c, "BatchGetItem",
                    "{'RequestItems':{'%s':{'ConsistentRead':true,'Keys':[%.*s]}}}", table,
                    TC_SLICE_ARGS(tc_buf_slice(&keys)));
    do {
        (void)life_call_require(&c, NULL);
        add_items(&c, suite_json_member(life_call_get(&c, "Responses"), tc_slice_str(table)),
                  ret_content);
    } while (life_batch_continue(&c, "UnprocessedKeys", since_ns));
    tc_buf_deinit(&keys);
    life_call_deinit(&c);
    return life_ok();
}
