#include "sim/suite/client/table.h"

#include "base/assert.h"

#include <stdlib.h>
#include <string.h>

#define POLL_NS (200 * SUITE_MS)

struct table {
    struct suite *suite;
    const char *name;
    void (*on_active)(struct suite *s);
};

static void on_described(void *user, enum suite_outcome outcome, struct tc_slice body);

static void describe_table(struct suite *s, void *arg) {
    const struct table *t = arg;
    struct tc_buf b = {0};
    suite_client_json(&b, "{\"TableName\":\"%s\"}", t->name);
    suite_call(s, "DescribeTable", tc_buf_slice(&b), on_described, arg);
    tc_buf_deinit(&b);
}

static void on_described(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct table *t = user;
    if (outcome != OUTCOME_OK ||
        memmem(body.data, body.len, "\"TableStatus\":\"ACTIVE\"", 22) == NULL) {
        suite_after(t->suite, POLL_NS, describe_table, t);
        return;
    }
    t->on_active(t->suite);
    free(t);
}

static void create_table(struct suite *s, void *arg);

static void on_created(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct table *t = user;
    (void)body;
    if (outcome == OUTCOME_UNKNOWN)
        suite_after(t->suite, POLL_NS, create_table, t);
    else
        describe_table(t->suite, t);
}

static void create_table(struct suite *s, void *arg) {
    const struct table *t = arg;
    struct tc_buf b = {0};
    suite_client_json(&b,
                      "{\"TableName\":\"%s\",\"BillingMode\":\"PAY_PER_REQUEST\","
                      "\"AttributeDefinitions\":["
                      "{\"AttributeName\":\"pk\",\"AttributeType\":\"S\"},"
                      "{\"AttributeName\":\"sk\",\"AttributeType\":\"S\"}],\"KeySchema\":["
                      "{\"AttributeName\":\"pk\",\"KeyType\":\"HASH\"},"
                      "{\"AttributeName\":\"sk\",\"KeyType\":\"RANGE\"}]}",
                      t->name);
    suite_call(s, "CreateTable", tc_buf_slice(&b), on_created, arg);
    tc_buf_deinit(&b);
}

static struct table *table_new(struct suite *s, const char *name,
                               void (*on_active)(struct suite *s)) {
    struct table *t = calloc(1, sizeof *t);
    TC_ASSERT(t != NULL);
    *t = (struct table){.suite = s, .name = name, .on_active = on_active};
    return t;
}

void suite_table_create(struct suite *s, const char *name, void (*on_active)(struct suite *s)) {
    create_table(s, table_new(s, name, on_active));
}

void suite_table_await(struct suite *s, const char *name, void (*on_active)(struct suite *s)) {
    describe_table(s, table_new(s, name, on_active));
}
