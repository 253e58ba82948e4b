/* The widest transaction: 100 items with the longest keys, in a table with all indexes. The model
 * has fewer keys, so the action uses a table of its own. */
#include "base/probe.h"
#include "core/key/key.h"
#include "core/txn/txn.h"
#include "sim/suite/lifetime/vectors.h"
#include "sim/suite/lifetime/world.h"

static void append_put(struct tc_buf *b, const char *table, uint32_t key, uint32_t stamp) {
    suite_json_append(b,
                      "%s{'Put':{'TableName':'%s','Item':{'stamp':{'N':'%u'},%s:{'S':'%0*u'},%s:",
                      key ? "," : "", table, stamp, life_attribute_json(LIFE_PARTITION_KEY),
                      KEY_HASH_BYTES_MAX, key, life_attribute_json(LIFE_SORT_KEY));
    (void)life_value_write(b, LIFE_SORT_KEY, 0, NULL);
    for (unsigned i = 0; i < LIFE_INDEXES; i++)
        suite_json_append(b, ",%s:{'S':'%0*u'}", life_attribute_json(i), KEY_RANGE_BYTES_MAX,
                          stamp);
    if (life_profile.dimensions > 0) {
        suite_json_append(b, ",%s:", life_attribute_json(LIFE_VECTOR));
        (void)life_value_write(b, LIFE_VECTOR, key, &(struct life_item){.stamp = stamp});
    }
    suite_json_append(b, "}}}");
}

/* All rows fit in one page. */
static void await_rows(const char *table, unsigned index, uint32_t stamp) {
    const uint64_t since_ns = life.suite->now_ns;
    struct life_call c = {0};
    do
        life_call_start(&c, "Scan",
                        "{'TableName':'%s','IndexName':'%s','Select':'COUNT','FilterExpression':"
                        "'stamp = :s','ExpressionAttributeValues':{':s':{'N':'%u'}}}",
                        table, life_index_name(index), stamp);
    while (life_call_require(&c, NULL) &&
           suite_json_u64(tc_buf_slice(&c.response), "Count") != TXN_PARTS_MAX &&
           life_poll(since_ns, "index %u lacks rows of the widest transaction", index));
    life_call_deinit(&c);
}

static void await_hits(const char *table, unsigned index) {
    const uint64_t since_ns = life.suite->now_ns;
    struct life_call c = {0};
    struct tc_buf query = {0};
    life_vector_write(&query, 0, life.stamps);
    do
        life_call_start(&c, "SearchVectors",
                        "{'TableName':'%s','IndexName':'%s','TopK':%d,'SearchVector':%.*s}", table,
                        life_index_name(index), TXN_PARTS_MAX, TC_SLICE_ARGS(tc_buf_slice(&query)));
    while (life_call_require(&c, NULL) &&
           suite_json_at(life_call_get(&c, "SearchResults"), TXN_PARTS_MAX - 1).len == 0 &&
           life_poll(since_ns, "index %u lacks vectors of the widest transaction", index));
    tc_buf_deinit(&query);
    life_call_deinit(&c);
}

static void put_all(const char *table) {
    const uint32_t stamp = ++life.stamps;
    struct life_call c = {0};
    struct tc_buf b = {0};
    for (uint32_t key = 0; key < TXN_PARTS_MAX; key++)
        append_put(&b, table, key, stamp);
    life_call_start(&c, "TransactWriteItems",
                    "{'ClientRequestToken':'token-%u','TransactItems':[%.*s]}", stamp,
                    TC_SLICE_ARGS(tc_buf_slice(&b)));
    (void)life_call_require(&c, NULL);
    tc_buf_deinit(&b);
    life_call_deinit(&c);
}

unsigned life_every_index(void) {
    return LIFE_EVERY_SECONDARY | (life_vectors_are_allowed() ? LIFE_EVERY_VECTOR : 0);
}

void life_act_widest_transaction(void) {
    char table[LIFE_NAME_BYTES];
    life_new_table_name(table, "wide");
    life_create_table(table, life_every_index());
    put_all(table);
    put_all(table); /* this one also removes every row of every index */
    for (unsigned i = 0; i < LIFE_FIRST_VECTOR; i++)
        await_rows(table, i, life.stamps);
    for (unsigned i = LIFE_FIRST_VECTOR; i < LIFE_ALL_INDEXES && life_vectors_are_allowed(); i++)
        if (life_vector_index(i)->hash == LIFE_NO_HASH)
            await_hits(table, i);
    (void)life_drop_table(table);
    TC_PROBE("lifetime: a transaction writes 100 items with 25 indexes");
}
