#include "sim/suite/client/table.h"

#include "base/assert.h"

#include <stdlib.h>
#include <string.h>

#define LOOK_NS (200 * SUITE_MS)

struct table {
    struct suite *suite;
    const char *name;
    void (*opened)(struct suite *s);
};

static void described(void *user, enum suite_class class, struct tc_slice body);

static void describe(struct suite *s, void *arg) {
    const struct table *t = arg;
    struct tc_buf b = {0};
    suite_client_json(&b, "{\"TableName\":\"%s\"}", t->name);
    suite_call(s, "DescribeTable", tc_buf_slice(&b), described, arg);
    tc_buf_deinit(&b);
}

static void described(void *user, enum suite_class class, struct tc_slice body) {
    struct table *t = user;
    if (class != CLASS_OK ||
        memmem(body.data, body.len, "\"TableStatus\":\"ACTIVE\"", 22) == NULL) {
        suite_after(t->suite, LOOK_NS, describe, t);
        return;
    }
    t->opened(t->suite);
    free(t);
}

static void create(struct suite *s, void *arg);

static void created(void *user, enum suite_class class, struct tc_slice body) {
    struct table *t = user;
    (void)body;
    if (class == CLASS_UNKNOWN)
        suite_after(t->suite, LOOK_NS, create, t);
    else
        describe(t->suite, t);
}

static void create(struct suite *s, void *arg) {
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
    suite_call(s, "CreateTable", tc_buf_slice(&b), created, arg);
    tc_buf_deinit(&b);
}

static struct table *table_new(struct suite *s, const char *name, void (*opened)(struct suite *s)) {
    struct table *t = calloc(1, sizeof *t);
    TC_ASSERT(t != NULL);
    *t = (struct table){.suite = s, .name = name, .opened = opened};
    return t;
}

void suite_table_create(struct suite *s, const char *name, void (*opened)(struct suite *s)) {
    create(s, table_new(s, name, opened));
}

void suite_table_await(struct suite *s, const char *name, void (*opened)(struct suite *s)) {
    describe(s, table_new(s, name, opened));
}
