/* Compare tables with the model, through the API alone. */
#include "core/global/version.h"
#include "replicator/global/service.h"
#include "sim/suite/lifetime/vectors.h"
#include "sim/suite/lifetime/world.h"

#include <string.h>

/* Add the indexes of a list to *bits. Return false if one is not ACTIVE. */
static bool read_indexes(struct tc_slice list, unsigned *bits) {
    struct tc_slice index;
    bool active = true;
    while ((index = suite_json_next(&list)).len > 0) {
        struct tc_slice name = suite_json_get(index, "IndexName");
        struct tc_slice status = suite_json_get(index, "IndexStatus"); /* local ones have none */
        active &= status.len == 0 || tc_slice_eq(status, TC_SLICE_LIT("ACTIVE"));
        for (unsigned k = 0; k < LIFE_ALL_INDEXES; k++)
            if (tc_slice_eq(name, tc_slice_str(life_index_name(k))))
                *bits |= 1U << k;
    }
    return active;
}

unsigned life_await_table(const char *name, const char *origin) {
    struct life_call c = {0};
    uint64_t since_ns = life.suite->now_ns;
    unsigned indexes;
    bool active;
    do {
        if (!life_call(&c, "DescribeTable", "{'TableName':'%s'}", name))
            suite_fail(life.suite, "table %s (%s) has disappeared; last warning: %s", name, origin,
                       life.warning);
        indexes = 0;
        active = suite_json_is(tc_buf_slice(&c.response), "Table.TableStatus", "ACTIVE") &&
                 read_indexes(life_call_get(&c, "Table.LocalSecondaryIndexes"), &indexes) &&
                 read_indexes(life_call_get(&c, "Table.GlobalSecondaryIndexes"), &indexes) &&
                 read_indexes(life_call_get(&c, "Table.VectorIndexes"), &indexes);
    } while (!active &&
             life_poll(since_ns, "table %s (%s) does not become ACTIVE; last warning: %s", name,
                       origin, life.warning));
    life_call_deinit(&c);
    return indexes;
}

void life_await_indexes(const char *name, unsigned indexes) {
    uint64_t since_ns = life.suite->now_ns;
    while (life_await_table(name, "a replica") != indexes &&
           life_poll(since_ns, "%s does not get the indexes %#x in %s", name, indexes,
                     suite_here()->name)) {
    }
}

/* The first key whose row in the index differs from the table, or -1. */
static int index_difference(const struct life_content *table, const struct life_content *rows,
                            unsigned index) {
    static const struct life_item absent;
    for (int key = 0; key < LIFE_KEYS; key++) {
        const struct life_item *item = &table->items[key];
        if (!life_item_equal(&rows->items[key], life_item_is_indexed(item, index) ? item : &absent))
            return key;
    }
    return -1;
}

/* A global index may lag behind, and TTL may delete an item between the two scans. */
static void check_index(const char *name, unsigned index, bool has_ttl) {
    struct life_content table, rows;
    uint64_t since_ns = life.suite->now_ns;
    while (life_scan(name, -1, &table) && life_scan(name, (int)index, &rows)) {
        int key = index_difference(&table, &rows, index);
        if (key < 0)
            return;
        if (life_index_is_local(index) && !(has_ttl && table.items[key].expires_s))
            since_ns -= 2 * LIFE_TIMEOUT_NS; /* no second try */
        (void)life_poll(since_ns, "item %d of %s has stamp %u, but its row in index %s has %u", key,
                        name, table.items[key].stamp, life_index_name(index),
                        rows.items[key].stamp);
    }
}

void life_check_indexes(const char *name, unsigned indexes, bool has_ttl) {
    for (unsigned i = 0; i < LIFE_ALL_INDEXES; i++)
        if (indexes >> i & 1 && life_index_is_vector(i))
            life_check_searches(name, i);
        else if (indexes >> i & 1 && (i < LIFE_INDEXES || life_one_in(8)))
            check_index(name, i, has_ttl);
}

/* Record the items that TTL has deleted. Return true if none that is due remains. */
static bool record_expiry(struct life_table *t, const struct life_content *content) {
    bool all = true;
    for (uint32_t key = 0; key < LIFE_KEYS; key++) {
        struct life_item item = life_model_item(t, key);
        struct life_span span = {life_model_due_ms(t, &item), life_now_ms()};
        if (item.stamp != 0 && content->items[key].stamp == 0)
            life_model_record(t, (struct life_change){.key = key, .span = span});
        else if (span.from_ms <= span.until_ms)
            all = false;
    }
    return all;
}

void life_check_table(struct life_table *t) {
    struct life_content content;
    char why[LIFE_WHY_BYTES];
    /* TTL waits for the floor, which a scrubber may have held before it was killed. */
    uint64_t since_ns = life.suite->now_ns + (t->is_global ? GLOBAL_HOLD_MS * SUITE_MS : 0);
    life_sleep_ms(LIFE_CLOCK_ERROR_MS + 1); /* from now on only the newest write is correct */
    do {
        struct life_span span = {.from_ms = life_now_ms()};
        if (!(life_one_in(4) ? life_batch_get(t->name, &content)
                             : life_scan(t->name, -1, &content)))
            return;
        span.until_ms = life_now_ms();
        if (!life_model_allows(t, span, &content, why))
            suite_fail(life.suite, "table %s is wrong: %s", t->name, why);
    } while (!record_expiry(t, &content) &&
             life_poll(since_ns, "TTL does not delete the expired items of %s", t->name));
    life_check_indexes(t->name, t->indexes, t->ttl_since_ms != 0);
    life_check_partitions(t);
    life_check_scaling(t);
    if (t->is_global)
        life_check_replica(t);
}

void life_check_copy(const char *name, const char *origin, const struct life_table *source,
                     struct life_span span, unsigned indexes) {
    struct life_content content;
    char why[LIFE_WHY_BYTES];
    unsigned found = life_await_table(name, origin);
    if (!life_scan(name, -1, &content))
        return;
    if (found != indexes)
        suite_fail(life.suite, "table %s (%s) has the indexes %#x instead of %#x", name, origin,
                   found, indexes);
    if (!life_model_allows(source, span, &content, why))
        suite_fail(life.suite, "table %s (%s) is wrong: %s", name, origin, why);
    life_check_indexes(name, indexes, /* has_ttl= */ false);
    if (life.table_count == LIFE_TABLES_MAX || life_one_in(2)) {
        (void)life_drop_table(name);
        return;
    }
    struct life_table *t = life_add_table(name, indexes);
    for (uint32_t key = 0; key < LIFE_KEYS; key++)
        life_model_record(t, (struct life_change){.key = key, .item = content.items[key]});
}
