/* Actions that create, change and delete tables. */
#include "base/assert.h"
#include "sim/suite/lifetime/vectors.h"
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

void life_new_table_name(char ret_name[LIFE_NAME_BYTES], const char *prefix) {
    life_new_name(ret_name, prefix);
    life_lengthen_name(ret_name);
}

struct life_table *life_add_table(const char *name, unsigned indexes) {
    struct life_table *t = calloc(1, sizeof *t);
    TC_ASSERT(t != NULL && life.table_count < LIFE_TABLES_MAX);
    snprintf(t->name, sizeof t->name, "%s", name);
    t->indexes = indexes;
    life.tables[life.table_count++] = t;
    return t;
}

static void append_key_schema(struct tc_buf *b, unsigned sort_key) {
    suite_json_append(b,
                      "'KeySchema':[{'AttributeName':%s,'KeyType':'HASH'},"
                      "{'AttributeName':%s,'KeyType':'RANGE'}]",
                      life_attribute_json(LIFE_PARTITION_KEY), life_attribute_json(sort_key));
}

static void append_index(struct tc_buf *b, unsigned index) {
    suite_json_append(b, "{'IndexName':'%s',%s", life_index_name(index),
                      life_index_is_vector(index) ? "" : "'Projection':{'ProjectionType':'ALL'},");
    if (life_index_is_vector(index))
        life_vector_index_write(b, index);
    else if (life_index_is_local(index))
        append_key_schema(b, life_index_key(index));
    else
        suite_json_append(b, "'KeySchema':[{'AttributeName':%s,'KeyType':'HASH'}]%s",
                          life_attribute_json(life_index_key(index)),
                          life_profile.dimensions > 0 ? "" : "," THROUGHPUT);
    suite_json_append(b, "}");
}

static const char *kind_of(unsigned index) {
    if (life_index_is_vector(index))
        return "Vector";
    return life_index_is_local(index) ? "LocalSecondary" : "GlobalSecondary";
}

static void append_indexes(struct tc_buf *b, unsigned indexes, const char *kind) {
    bool any = false;
    for (unsigned i = 0; i < LIFE_ALL_INDEXES; i++) {
        if (!(indexes >> i & 1) || strcmp(kind_of(i), kind) != 0)
            continue;
        suite_json_append(b, ",");
        if (!any)
            suite_json_append(b, "'%sIndexes':[", kind);
        append_index(b, i);
        any = true;
    }
    if (any)
        suite_json_append(b, "]");
}

/* Append AttributeDefinitions and a comma, unless the set is empty. The table's key comes first. */
static void append_attributes(struct tc_buf *b, unsigned attributes) {
    size_t count = 0;
    for (unsigned n = 0; n < LIFE_ATTRIBUTES; n++) {
        const unsigned i = (LIFE_PARTITION_KEY + n) % LIFE_ATTRIBUTES;
        const bool is_number =
            i == LIFE_STAMP || i == LIFE_EXPIRES || (i == LIFE_SORT_KEY && !life_profile.long_keys);
        if (attributes >> i & 1)
            suite_json_append(b, "%s{'AttributeName':%s,'AttributeType':'%s'}",
                              count++ ? "," : "'AttributeDefinitions':[", life_attribute_json(i),
                              is_number ? "N" : "S");
    }
    if (count > 0)
        suite_json_append(b, "],");
}

void life_table_definition(struct tc_buf *b, const char *name, unsigned indexes) {
    suite_json_append(b, "{'TableName':'%s',%s,", name,
                      life_profile.dimensions > 0 ? "'BillingMode':'PAY_PER_REQUEST'" : THROUGHPUT);
    append_attributes(b, 1U << LIFE_PARTITION_KEY | 1U << LIFE_SORT_KEY |
                             life_schema_attributes(indexes));
    append_key_schema(b, LIFE_SORT_KEY);
    append_indexes(b, indexes, "LocalSecondary");
    append_indexes(b, indexes, "GlobalSecondary");
    append_indexes(b, indexes, "Vector");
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

void life_create_scratch_table(char ret_name[LIFE_NAME_BYTES]) {
    struct life_call c = {0};
    life_new_name(ret_name, "scratch");
    life_call_start(&c, "CreateTable",
                    "{'TableName':'%s','BillingMode':'PAY_PER_REQUEST',"
                    "'KeySchema':[{'AttributeName':'k','KeyType':'HASH'}],"
                    "'AttributeDefinitions':[{'AttributeName':'k','AttributeType':'N'}]}",
                    ret_name);
    (void)life_call_require(&c, "ResourceInUse");
    (void)life_await_table(ret_name, "created");
    life_call_deinit(&c);
}

/* A local index keeps the items of a partition key together, so it is rarer with splits by size. */
static unsigned draw_indexes(void) {
    if (life_profile.all_indexes && life.names == 0)
        return life_every_index();
    const bool has_local = life.suite->swarm.partition_bytes ? life_one_in(3) : !life_one_in(3);
    return (has_local ? 1U << LIFE_LOCAL : 0) | (life_one_in(5) ? 1U << (LIFE_LOCAL + 1) : 0) |
           life_draw_vector_indexes();
}

void life_act_create_table(void) {
    char name[LIFE_NAME_BYTES];
    if (life.table_count == LIFE_TABLES_MAX)
        return;
    const unsigned indexes = draw_indexes();
    life_new_table_name(name, "table");
    life_create_table(name, indexes);
    struct life_table *t = life_add_table(name, indexes);
    if (life_action_is_enabled(life_act_switch_pitr) && life_one_in(2))
        life_switch_pitr(t, true);
    if (life.suite->swarm.streams && life_format_level() >= 3 && !life_one_in(3))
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
    append_attributes(&b, adds ? life_schema_attributes(1U << index) : 0);
    suite_json_append(&b, "'%sIndexUpdates':[{'%s':", kind_of(index), adds ? "Create" : "Delete");
    if (adds)
        append_index(&b, index);
    else
        suite_json_append(&b, "{'IndexName':'%s'}", life_index_name(index));
    life_call_start(c, "UpdateTable", "{'TableName':'%s',%.*s}]}", name,
                    TC_SLICE_ARGS(tc_buf_slice(&b)));
    tc_buf_deinit(&b);
}

void life_change_index(struct life_table *t, unsigned index) {
    struct life_call c = {0};
    const int wrong = life_index_is_vector(index) ? LIFE_SPOILER : (int)index;
    t->indexes ^= 1U << index;
    t->new_indexes = 1U << index;
    life_request_index(&c, t->name, index, t->indexes >> index & 1);
    bool races = t->indexes >> index & 1 && !life_one_in(4);
    for (int n = 0; races && n < RACE_MAX; n++)
        races = life_transact(t, life.wrong_types ? wrong : -1);
    (void)life_call_require(&c, "Exception");
    if (life_await_table(t->name, "an index was added or dropped") != t->indexes)
        suite_fail(life.suite, "UpdateTable did not change the indexes of %s", t->name);
    t->new_indexes = 0;
    life_check_table(t);
    life_call_deinit(&c);
}

void life_act_change_index(void) {
    struct life_table *t = life_any_table();
    life_change_index(t, life_draw_changed_index(t));
}

void life_enable_ttl(const char *name) {
    struct life_call c = {0};
    life_call_start(&c, "UpdateTimeToLive",
                    "{'TableName':'%s','TimeToLiveSpecification':"
                    "{'Enabled':true,'AttributeName':%s}}",
                    name, life_attribute_json(LIFE_EXPIRES));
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
