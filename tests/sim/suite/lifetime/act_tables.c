/* Actions that create, change and delete tables. */
#include "base/assert.h"
#include "sim/suite/lifetime/world.h"

#include <stdlib.h>

/* Small enough for one partition, which keeps a run cheap. */
#define THROUGHPUT "'ProvisionedThroughput':{'ReadCapacityUnits':600,'WriteCapacityUnits':700}"

enum {
    RACE_MAX = 150, /* transactions that race with the creation of an index */
};

void life_new_name(char ret_name[LIFE_NAME_BYTES], const char *prefix) {
    snprintf(ret_name, LIFE_NAME_BYTES, "%s-%u", prefix, ++life.names);
}

struct life_table *life_add_table(const char *name, unsigned indexes) {
    struct life_table *t = calloc(1, sizeof *t);
    TC_ASSERT(t != NULL && life.table_count < LIFE_TABLES_MAX);
    snprintf(t->name, sizeof t->name, "%s", name);
    t->indexes = indexes;
    life.tables[life.table_count++] = t;
    return t;
}

static void append_index(struct tc_buf *b, unsigned index) {
    const char *name = life_attribute_names[index];
    suite_json_append(b, "{'IndexName':'by-%s','Projection':{'ProjectionType':'ALL'},", name);
    if (index == LIFE_LOCAL)
        suite_json_append(b,
                          "'KeySchema':[{'AttributeName':'pk','KeyType':'HASH'},"
                          "{'AttributeName':'%s','KeyType':'RANGE'}]}",
                          name);
    else
        suite_json_append(
            b, "'KeySchema':[{'AttributeName':'%s','KeyType':'HASH'}]," THROUGHPUT "}", name);
}

void life_table_definition(struct tc_buf *b, const char *name, unsigned indexes) {
    suite_json_append(b,
                      "{'TableName':'%s'," THROUGHPUT ",'KeySchema':["
                      "{'AttributeName':'pk','KeyType':'HASH'},"
                      "{'AttributeName':'sk','KeyType':'RANGE'}],'AttributeDefinitions':["
                      "{'AttributeName':'pk','AttributeType':'S'},"
                      "{'AttributeName':'sk','AttributeType':'N'}",
                      name);
    for (unsigned i = 0; i < LIFE_INDEXES; i++)
        if (indexes >> i & 1)
            suite_json_append(b, ",{'AttributeName':'%s','AttributeType':'S'}",
                              life_attribute_names[i]);
    suite_json_append(b, "]");
    for (unsigned i = 0; i <= LIFE_LOCAL + 1; i++)
        if (indexes >> i & 1) {
            suite_json_append(b, ",'%sSecondaryIndexes':[", i == LIFE_LOCAL ? "Local" : "Global");
            append_index(b, i);
            suite_json_append(b, "]");
        }
    suite_json_append(b, "}");
}

void life_create_table(const char *name, unsigned indexes) {
    struct life_call c = {0};
    struct tc_buf b = {0};
    life_table_definition(&b, name, indexes);
    life_call_start(&c, "CreateTable", "%.*s", TC_SLICE_ARGS(tc_buf_slice(&b)));
    (void)life_call_require(&c, "ResourceInUse");
    (void)life_await_table(name, "created");
    tc_buf_deinit(&b);
    life_call_deinit(&c);
}

void life_act_create_table(void) {
    char name[LIFE_NAME_BYTES];
    if (life.table_count == LIFE_TABLES_MAX)
        return;
    unsigned indexes = life_one_in(3) ? 0 : 1U << LIFE_LOCAL;
    indexes |= life_one_in(5) ? 1U << (LIFE_LOCAL + 1) : 0;
    life_new_name(name, "table");
    life_create_table(name, indexes);
    struct life_table *t = life_add_table(name, indexes);
    if (life_action_is_enabled(life_act_switch_pitr) && life_one_in(2))
        life_switch_pitr(t, true);
    if (life.suite->swarm.streams && !life_one_in(3))
        life_enable_stream(t);
    if (!life_one_in(8))
        life_write_many(t, LIFE_KEYS);
    if (life.suite->region_count > 1 && !life_one_in(3))
        life_add_replica(t);
}

struct life_span life_drop_table(const char *name) {
    struct life_call c = {0};
    life_call_start(&c, "DeleteTable", "{'TableName':'%s'}", name);
    (void)life_call_require(&c, "Resource");
    life_call_deinit(&c);
    return c.span;
}

void life_delete_table(struct life_table *t) {
    size_t i = 0;
    life_check_table(t);
    life_delete_replica(t);
    life_end_stream(t);
    struct life_backup b = {
        .table = t, .indexes = t->indexes, .span = life_drop_table(t->name), .system = true};
    snprintf(b.name, sizeof b.name, "%s$DeletedTableBackup", t->name);
    if (t->pitr_since_ms)
        life_add_backup(&b);
    while (life.tables[i] != t)
        i++;
    life.tables[i] = life.tables[--life.table_count];
}

void life_retire_table(struct life_table *t) {
    life_delete_table(t);
    if (life.table_count == 0)
        life_act_create_table();
}

void life_act_delete_table(void) {
    life_retire_table(life_any_table());
}

void life_request_index(struct life_call *c, const char *name, unsigned index, bool adds) {
    struct tc_buf b = {0};
    append_index(&b, index);
    if (adds)
        life_call_start(c, "UpdateTable",
                        "{'TableName':'%s','AttributeDefinitions':[{'AttributeName':'%s',"
                        "'AttributeType':'S'}],'GlobalSecondaryIndexUpdates':[{'Create':%.*s}]}",
                        name, life_attribute_names[index], TC_SLICE_ARGS(tc_buf_slice(&b)));
    else
        life_call_start(c, "UpdateTable",
                        "{'TableName':'%s','GlobalSecondaryIndexUpdates':"
                        "[{'Delete':{'IndexName':'by-%s'}}]}",
                        name, life_attribute_names[index]);
    tc_buf_deinit(&b);
}

void life_act_change_index(void) {
    struct life_table *t = life_any_table();
    struct life_call c = {0};
    unsigned index = LIFE_LOCAL + 1 + life_below(LIFE_INDEXES - 1);
    t->indexes ^= 1U << index;
    life_request_index(&c, t->name, index, t->indexes >> index & 1);
    bool races = t->indexes >> index & 1 && !life_one_in(4);
    for (int n = 0; races && n < RACE_MAX; n++)
        races = life_transact(t, life.wrong_types ? (int)index : -1);
    (void)life_call_require(&c, "Exception");
    if (life_await_table(t->name, "an index was added or dropped") != t->indexes)
        suite_fail(life.suite, "UpdateTable did not change the indexes of %s", t->name);
    life_check_table(t);
    life_call_deinit(&c);
}

void life_enable_ttl(const char *name) {
    struct life_call c = {0};
    life_call_start(&c, "UpdateTimeToLive",
                    "{'TableName':'%s','TimeToLiveSpecification':"
                    "{'Enabled':true,'AttributeName':'expires'}}",
                    name);
    (void)life_call_require(&c, "Validation");
    life_call_deinit(&c);
}

void life_act_enable_ttl(void) {
    struct life_table *t = life_any_table();
    if (t->ttl_since_ms)
        return;
    t->ttl_since_ms = life_now_ms();
    life_enable_ttl(t->name);
}

void life_act_check_table(void) {
    life_check_table(life_any_table());
}
