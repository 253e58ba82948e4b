/* Actions that write items. */
#include "base/minmax.h"
#include "base/probe.h"
#include "sim/suite/lifetime/vectors.h"
#include "sim/suite/lifetime/world.h"

enum {
    TRANSACTION_ITEMS_MAX = 4,
    BODY_INTERVAL_MS = 30000,
    BODIES_MAX = 6, /* in that time, because large items cost throughput and CPU time */
};

struct write {
    struct life_table *table;
    uint32_t key;
    struct life_item item;
};

static struct life_item draw_item(const struct life_table *t, uint32_t stamp) {
    struct life_item item = {.stamp = stamp};
    const unsigned checked = life_checked_attributes(t->indexes);
    for (unsigned i = 0; i < LIFE_INDEXES; i++) {
        bool wrong = life.wrong_types && i != LIFE_LOCAL && life_one_in(checked >> i & 1 ? 20 : 4);
        item.attributes[i] = wrong ? LIFE_NUMBER : (uint8_t)life_below(LIFE_STRINGS + 1);
    }
    if (life_one_in(4))
        item.expires_s = life_now_ms() / 1000 + 1 + life_below(life_one_in(4) ? 20 : 90 * 86400);
    return item;
}

/* A put, or sometimes a delete. */
static struct write draw_write(struct life_table *t, uint32_t key, uint32_t stamp) {
    return (struct write){t, key, life_one_in(7) ? (struct life_item){0} : draw_item(t, stamp)};
}

void life_sometimes_add_body(const struct life_table *t, uint32_t key, struct life_item *item) {
    static uint64_t since_ms;
    static uint32_t count;
    if (life_profile.body_bytes_max == 0 || item->stamp == 0 || !life_one_in(3))
        return;
    if (life_now_ms() > since_ms + BODY_INTERVAL_MS) {
        since_ms = life_now_ms();
        count = 0;
    }
    if (++count > BODIES_MAX)
        return;
    const uint32_t room = life_body_room(t, key, item);
    const uint32_t most = (uint32_t)min_u64(room, life_profile.body_bytes_max);
    item->body_bytes = life_one_in(3) ? most : life_below(most >> life_below(8));
    if (item->body_bytes == room)
        TC_PROBE("lifetime: an item has exactly 400 KB");
}

static void sometimes_add_body(struct write *w) {
    life_sometimes_add_body(w->table, w->key, &w->item);
}

/* The members of a PutItem or DeleteItem request. */
static void append_write(struct tc_buf *b, const struct write *w) {
    suite_json_append(b, "{'TableName':'%s','%s':", w->table->name, w->item.stamp ? "Item" : "Key");
    if (w->item.stamp)
        life_item_write(b, w->key, &w->item);
    else
        life_key_write(b, w->key);
    suite_json_append(b, "}");
}

static const struct write *find_forbidden(const struct write *writes, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (life_item_violates(&writes[i].item, writes[i].table->indexes))
            return &writes[i];
    return NULL;
}

/* An active index rejects a number or an invalid vector, unless an update leaves it unchanged. */
static void check_accepted(const struct life_call *c, const struct write *w) {
    const unsigned active = life_checked_attributes(w->table->indexes & ~w->table->new_indexes);
    const struct life_item kept =
        strstr(c->operation, "Execute") ? life_model_item(w->table, w->key) : (struct life_item){0};
    for (unsigned k = 0; k < LIFE_INDEXES; k++)
        if (active >> k & 1 && w->item.attributes[k] == LIFE_NUMBER &&
            kept.attributes[k] != LIFE_NUMBER)
            suite_fail(life.suite, "%s stored a value that an active index must reject",
                       c->operation);
}

/* Return true if an earlier attempt of a statement explains why the client's retry has failed. An
 * INSERT then finds its own item. An UPDATE finds none if TTL has deleted what it wrote. */
static bool failed_after_own_attempt(const struct life_call *c, const struct write *w) {
    if (!c->retried || strcmp(c->operation, "ExecuteStatement") != 0 || w->item.stamp == 0)
        return false;
    if (life_model_item(w->table, w->key).stamp == 0)
        return life_call_contains(c, "DuplicateItem");
    struct life_content content;
    return life_call_contains(c, "ConditionalCheckFailed") &&
           life_model_due_ms(w->table, &w->item) <= c->span.until_ms + LIFE_CLOCK_ERROR_MS &&
           life_scan(w->table->name, -1, &content) && content.items[w->key].stamp == 0;
}

/* Wait for a request and record its writes. An index may reject it, possibly after an earlier
 * attempt has succeeded. Return true if it took effect. */
static bool finish_writes(struct life_call *c, const struct write *writes, size_t count,
                          uint32_t request) {
    const struct write *forbidden = find_forbidden(writes, count);
    bool applied = life_call_wait(c) || (count == 1 && failed_after_own_attempt(c, writes));
    if (!applied && forbidden && life_call_contains(c, "Validation")) {
        struct life_content content;
        applied = c->retried && life_scan(forbidden->table->name, -1, &content) &&
                  content.items[forbidden->key].stamp == forbidden->item.stamp;
    } else if (!applied) {
        (void)life_call_require(c, NULL);
    }
    for (size_t i = 0; applied && i < count; i++)
        check_accepted(c, &writes[i]);
    for (size_t i = 0; applied && i < count; i++)
        life_model_record(writes[i].table,
                          (struct life_change){writes[i].key, request, writes[i].item, c->span});
    life_call_deinit(c);
    return applied;
}

void life_write_keys(struct life_table *t, uint32_t count) {
    struct life_call calls[LIFE_KEYS] = {0};
    struct write writes[LIFE_KEYS];
    uint32_t first = life_below(LIFE_KEYS);
    for (uint32_t i = 0; i < count; i++) {
        struct tc_buf b = {0};
        writes[i] = draw_write(t, (first + i) % LIFE_KEYS, ++life.stamps);
        sometimes_add_body(&writes[i]);
        const char *operation = writes[i].item.stamp ? "PutItem" : "DeleteItem";
        if (life_uses_partiql(life.stamps) &&
            life_statement_write(&b, t, writes[i].key, &writes[i].item))
            operation = "ExecuteStatement";
        else
            append_write(&b, &writes[i]);
        life_call_start(&calls[i], operation, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&b)));
        tc_buf_deinit(&b);
    }
    for (uint32_t i = 0; i < count; i++)
        (void)finish_writes(&calls[i], &writes[i], 1, 0);
}

void life_write_many(struct life_table *t, uint32_t count) {
    for (uint32_t i = 0; i < count && life_ok(); i += LIFE_KEYS)
        life_write_keys(t, LIFE_KEYS);
}

void life_act_write(void) {
    life_write_keys(life_any_table(), 1 + life_below(LIFE_KEYS));
}

/* ---- batches */

static void remove_wrong_types(struct life_item *item) {
    for (unsigned k = 0; k < LIFE_INDEXES; k++)
        if (item->attributes[k] == LIFE_NUMBER)
            item->attributes[k] = LIFE_ABSENT;
}

/* Draw writes of `count` different keys, and append them as a member of RequestItems. */
static void draw_batch(struct tc_buf *b, struct life_table *t, uint32_t count,
                       struct write *ret_writes) {
    const uint32_t first = life_below(LIFE_KEYS);
    suite_json_append(b, "%s'%s':[", b->len ? "," : "", t->name);
    for (uint32_t i = 0; i < count; i++) {
        struct write *w = &ret_writes[i];
        *w = draw_write(t, (first + i) % LIFE_KEYS, ++life.stamps);
        remove_wrong_types(&w->item);
        sometimes_add_body(w);
        suite_json_append(b, "%s{%s:", i ? "," : "",
                          w->item.stamp ? "'PutRequest':{'Item'" : "'DeleteRequest':{'Key'");
        life_item_write(b, w->key, &w->item);
        suite_json_append(b, "}}");
    }
    suite_json_append(b, "]");
}

void life_act_batch(void) {
    const uint64_t since_ns = life.suite->now_ns, from_ms = life_now_ms();
    struct write writes[API_BATCH_WRITE_MAX];
    struct life_call c = {0};
    struct tc_buf b = {0};
    uint32_t count = 0;
    for (size_t i = 0; i < life.table_count && count < API_BATCH_WRITE_MAX; i++) {
        const uint32_t n =
            (uint32_t)min_u64(1 + life_below(LIFE_KEYS), API_BATCH_WRITE_MAX - count);
        draw_batch(&b, life.tables[i], n, writes + count);
        count += n;
    }
    life_call_start(&c, "BatchWriteItem", "{'RequestItems':{%.*s}}",
                    TC_SLICE_ARGS(tc_buf_slice(&b)));
    while (life_call_require(&c, NULL) && life_batch_continue(&c, "UnprocessedItems", since_ns)) {
    }
    c.span.from_ms = from_ms;
    (void)finish_writes(&c, writes, count, 0);
    tc_buf_deinit(&b);
}

/* ---- transactions */

/* A strongly consistent query of the local index must show a write that was just acknowledged. */
static void query_local_index(const struct write *w) {
    struct life_call c = {0};
    struct life_content rows;
    struct tc_buf b = {0};
    if (life_uses_partiql(life.stamps)) {
        life_statement_query(&b, w->table, w->key);
        life_call_start(&c, "ExecuteStatement", "%.*s", TC_SLICE_ARGS(tc_buf_slice(&b)));
    } else {
        (void)life_value_write(&b, LIFE_PARTITION_KEY, w->key, NULL);
        life_call_start(&c, "Query",
                        "{'TableName':'%s','IndexName':'%s','ConsistentRead':true,"
                        "'KeyConditionExpression':'#p = :p','ExpressionAttributeNames':{'#p':%s},"
                        "'ExpressionAttributeValues':{':p':%.*s}}",
                        w->table->name, life_index_name(LIFE_LOCAL),
                        life_attribute_json(LIFE_PARTITION_KEY), TC_SLICE_ARGS(tc_buf_slice(&b)));
    }
    tc_buf_deinit(&b);
    (void)life_call_require(&c, NULL);
    life_items_read(&c, &rows);
    uint32_t expected = life_item_is_indexed(&w->item, LIFE_LOCAL) ? w->item.stamp : 0;
    uint32_t found = rows.items[w->key].stamp;
    bool expired = life_model_due_ms(w->table, &w->item) <= life_now_ms() + LIFE_CLOCK_ERROR_MS;
    if (found != expected && !(found == 0 && expired))
        suite_fail(life.suite,
                   "after a transaction, the local index of %s has stamp %u for item %u, not %u",
                   w->table->name, found, w->key, expected);
    life_call_deinit(&c);
}

/* The first item decides which partition coordinates. The last one is always in t. */
static size_t draw_transaction(struct life_table *t, int wrong, struct write *ret_writes) {
    size_t count = 2 + life_below(TRANSACTION_ITEMS_MAX - 1);
    uint32_t first = life_below(LIFE_KEYS), stamp = ++life.stamps;
    struct life_table *other = life_any_table();
    if (other == t)
        other = life_any_table();
    for (uint32_t i = 0; i < count; i++) {
        bool elsewhere = i + 1 < count && (i == 0 ? !life_one_in(4) : life_one_in(2));
        ret_writes[i] = draw_write(elsewhere ? other : t, (first + i) % LIFE_KEYS, stamp);
        if (wrong >= 0)
            remove_wrong_types(&ret_writes[i].item);
        if (wrong >= 0 && ret_writes[i].table == t && ret_writes[i].item.stamp)
            ret_writes[i].item.attributes[wrong] = LIFE_NUMBER;
        sometimes_add_body(&ret_writes[i]);
    }
    return count;
}

static bool start_statements(struct life_call *c, const struct write *writes, size_t count) {
    struct tc_buf b = {0};
    bool possible = true;
    for (size_t i = 0; possible && i < count; i++) {
        tc_buf_append_str(&b, i ? "," : "");
        possible = life_statement_write(&b, writes[i].table, writes[i].key, &writes[i].item);
    }
    if (possible)
        life_call_start(c, "ExecuteTransaction",
                        "{'ClientRequestToken':'token-%u','TransactStatements':[%.*s]}",
                        life.stamps, TC_SLICE_ARGS(tc_buf_slice(&b)));
    tc_buf_deinit(&b);
    return possible;
}

static void start_actions(struct life_call *c, const struct write *writes, size_t count) {
    struct tc_buf b = {0};
    for (size_t i = 0; i < count; i++) {
        suite_json_append(&b, "%s{'%s':", i ? "," : "", writes[i].item.stamp ? "Put" : "Delete");
        append_write(&b, &writes[i]);
        suite_json_append(&b, "}");
    }
    life_call_start(c, "TransactWriteItems",
                    "{'ClientRequestToken':'token-%u','TransactItems':[%.*s]}", life.stamps,
                    TC_SLICE_ARGS(tc_buf_slice(&b)));
    tc_buf_deinit(&b);
}

bool life_transact(struct life_table *t, int wrong) {
    struct write writes[TRANSACTION_ITEMS_MAX];
    struct life_call c = {0};
    size_t count = draw_transaction(t, wrong, writes);
    if (!life_uses_partiql(life.stamps) || !start_statements(&c, writes, count))
        start_actions(&c, writes, count);
    bool applied = finish_writes(&c, writes, count, life.stamps);
    if (applied && t->indexes >> LIFE_LOCAL & 1 && life_one_in(2))
        query_local_index(&writes[count - 1]);
    return applied;
}

void life_act_transact(void) {
    struct life_table *t = life_any_table();
    for (uint32_t n = 1 + life_below(10); n > 0; n--)
        (void)life_transact(t, -1);
}
