/* Request bodies from the shapes of the API, so that a new parameter is fuzzed once it has a row.
 */
#include "generate.h"

#include "router/api/api_unbuilt.h"
#include "router/exec/exec_operations.h"

#include <stdio.h>

#define POLICY                                                                                     \
    "{\\\"Statement\\\":{\\\"Effect\\\":\\\"Deny\\\",\\\"Principal\\\":\\\"*\\\","                 \
    "\\\"Action\\\":\\\"dynamodb:Scan\\\",\\\"Resource\\\":\\\"*\\\"}}"
#define STREAM_ARN                                                                                 \
    "arn:aws:dynamodb:us-east-1:000000000000:table/indexed/stream/2024-11-18T14:36:44.149"
#define TARGET_ARN                                                                                 \
    "arn:aws:application-autoscaling:us-east-1:000000000000:scalable-target/7363616c6564"
#define COUNT_OF(array) (sizeof(array) / sizeof *(array))

static void write_structure(struct generator *g, const void *shape);

void generator_deinit(struct generator *g) {
    tc_buf_deinit(&g->out);
    tc_buf_deinit(&g->names);
    tc_buf_deinit(&g->values);
}

static bool is_named(const struct api_field *f, const char *name) {
    return strcmp(f->name, name) == 0;
}

/* words begins and ends with a space. */
static bool is_among(const struct api_field *f, const char *words) {
    for (const char *at = words; f->name[0] && (at = strstr(at, f->name)) != NULL; at++)
        if (at[-1] == ' ' && at[strlen(f->name)] == ' ')
            return true;
    return false;
}

/* ---- scalars */

static const char *table_name(struct generator *g) {
    static const char *const names[] = {"indexed", "plain", "indexed", "plain", "created"};
    bool creates = strcmp(g->op, "CreateTable") == 0 || strcmp(g->op, "ImportTable") == 0;
    return creates ? "created" : names[(gen_pick(g, 5) + g->serial) % COUNT_OF(names)];
}

/* Write the ARN from an earlier response if it has this member, and a table ARN otherwise. */
static void write_arn(struct generator *g, const char *member) {
    char text[256];
    size_t len = (size_t)snprintf(text, sizeof text, "\"%s\":\"", member);
    const char *at = g->reply.len ? memmem(g->reply.data, g->reply.len, text, len) : NULL;
    if (at != NULL)
        (void)snprintf(text, sizeof text, "%.*s", (int)strcspn(at + len, "\""), at + len);
    else
        (void)snprintf(text, sizeof text, "arn:aws:dynamodb:us-east-1:000000000000:table/%s",
                       table_name(g));
    gen_string(g, text, /* unique= */ false);
}

/* Return a plausible value for a member of Application Auto Scaling or KMS, or else NULL. */
static const char *scaling_text(struct generator *g, const struct api_field *f) {
    static const char *const values[][3] = {
        {" ServiceNamespace ", "dynamodb", "ecs"},
        {" ResourceId ResourceIds ", "table/scaled", "table/indexed/index/global"},
        {" ScalableDimension ", "dynamodb:table:ReadCapacityUnits",
         "dynamodb:index:WriteCapacityUnits"},
        {" PolicyName PolicyNames ", "track", "other"},
        {" PolicyType ", "TargetTrackingScaling", "StepScaling"},
        {" PredefinedMetricType ", "DynamoDBReadCapacityUtilization",
         "DynamoDBWriteCapacityUtilization"},
        {" ResourceARN ", TARGET_ARN "-read", TARGET_ARN "-676c6f62616c-write"},
        {" KeyId ", "alias/aws/dynamodb", "arn:aws:kms:r:1:key/k"},
    };
    if (is_named(f, "NextToken") && strncmp(g->op, "DescribeSc", strlen("DescribeSc")) == 0)
        return "7363616c656420207220"; /* the first position in the table "scaled" */
    for (size_t i = 0; i < COUNT_OF(values); i++)
        if (is_among(f, values[i][0]))
            return values[i][gen_chance(g, 8) ? 2 : 1];
    return NULL;
}

static void write_string(struct generator *g, const struct api_field *f) {
    const char *text = scaling_text(g, f);
    static const char *const indexes[] = {"local", "global", "composite", "another"};
    static const char *const keys[] = {"pk", "sk"};
    if (text)
        gen_string(g, text, /* unique= */ false);
    else if (strstr(f->name, "Expression"))
        gen_expression(g, f->name);
    else if (is_named(f, "Statement"))
        gen_statement(g);
    else if (is_among(f, " Policy ResourcePolicy "))
        gen_string(g, POLICY, /* unique= */ false);
    else if (strstr(f->name, "StreamArn"))
        gen_string(g, strstr(g->op, "Kinesis") ? GEN_KINESIS_ARN : STREAM_ARN, /* unique= */ false);
    else if (is_named(f, "ShardIterator"))
        gen_string(g, STREAM_ARN "|1|00ff", /* unique= */ false);
    else if (strstr(f->name, "ShardId") || is_named(f, "SequenceNumber"))
        gen_string(g, "100000000010000000000000000000", /* unique= */ false);
    else if (strstr(f->name, "Arn"))
        write_arn(g, f->name);
    else if (is_named(f, "TargetTableName"))
        gen_string(g, "created", /* unique= */ false);
    else if (strstr(f->name, "TableName"))
        gen_string(g, table_name(g), /* unique= */ false);
    else if (is_named(f, "IndexName") && strcmp(g->op, "SearchVectors") == 0 && !gen_chance(g, 16))
        gen_string(g, gen_chance(g, 2) ? "hashed" : "whole", /* unique= */ false);
    else if (is_named(f, "IndexName"))
        gen_string(g, indexes[gen_pick(g, COUNT_OF(indexes))], /* unique= */ true);
    else if (is_named(f, "AttributeName"))
        gen_string(g, keys[g->serial % 2], /* unique= */ g->serial > 1);
    else
        gen_string(g, is_named(f, "Delimiter") ? "," : "text", /* unique= */ true);
}

static void write_enum(struct generator *g, const struct api_field *f) {
    const char *at = f->enum_names;
    if (gen_chance(g, 64)) {
        gen_string(g, "NEITHER", /* unique= */ false);
        return;
    }
    if (is_named(f, "KeyType") && !gen_chance(g, 16))
        at = g->serial ? "RANGE" : "HASH";
    else if (is_named(f, "BillingMode") && !gen_chance(g, 4))
        at = "PAY_PER_REQUEST";
    else if (is_named(f, "ComparisonOperator") && !gen_chance(g, 2))
        at = "EQ";
    const char *first = at;
    for (size_t skip = gen_pick(g, 16); skip > 0; skip--)
        at = strchr(at, ',') ? strchr(at, ',') + 2 : first;
    tc_buf_printf(&g->out, "\"%.*s\"", (int)strcspn(at, ","), at);
}

static void write_integer(struct generator *g, const struct api_field *f) {
    static const char *const edges[] = {"0",
                                        "-1",
                                        "2",
                                        "100",
                                        "40000",
                                        "1000000",
                                        "2147483647",
                                        "2147483648",
                                        "1800000000",
                                        "9223372036854775807",
                                        "-9223372036854775808",
                                        "1e300",
                                        "0.5"};
    if (gen_chance(g, 4))
        gen_put(g, edges[gen_pick(g, COUNT_OF(edges))]);
    else if (is_among(f, " MinCapacity MaxCapacity TargetValue "))
        gen_put(g, "50");
    else
        tc_buf_printf(&g->out, "%lld", (long long)(gen_chance(g, 4) ? f->max : f->min));
}

/* ---- members */

static void member_value(struct generator *g, const struct api_field *f);

static void map_entry(struct generator *g, const struct api_field *f) {
    if (is_named(f, "KeyConditions"))
        gen_string(g, g->serial ? "sk" : "pk", /* unique= */ g->serial > 1);
    else if (f->flags & API_ATTRIBUTE_KEYS)
        gen_string(g, gen_attribute(g), /* unique= */ true);
    else
        gen_string(g, table_name(g), /* unique= */ g->serial > 1);
    gen_put(g, ":");
    if (f->kind == API_KIND_STRUCT_MAP)
        write_structure(g, f->shape);
    else
        member_value(g, &f->shape->fields[0]);
}

static void write_element(struct generator *g, const void *field) {
    const struct api_field *f = field;
    if (f->kind == API_KIND_STRUCT_LIST)
        write_structure(g, f->shape);
    else if (is_among(f, " ResourceIds PolicyNames "))
        write_string(g, f);
    else if (f->kind == API_KIND_STRING_LIST)
        gen_string(g, "a", /* unique= */ true);
    else if (is_named(f, "SearchVector"))
        gen_key_value(g, "n");
    else if (f->kind == API_KIND_VALUE_LIST)
        gen_value(g);
    else if (f->kind == API_KIND_ITEM_LIST)
        gen_item(g, /* key_only= */ true);
    else
        map_entry(g, f);
}

static void write_collection(struct generator *g, const struct api_field *f) {
    bool map = f->kind == API_KIND_STRUCT_MAP || f->kind == API_KIND_STRUCT_LIST_MAP ||
               f->kind == API_KIND_STRING_MAP;
    bool pair = is_among(
        f, " KeySchema AttributeDefinitions TransactItems Keys Statements TransactStatements ");
    gen_put(g, map ? "{" : "[");
    gen_repeat(g, gen_count(g, pair ? 2 : 1), write_element, f);
    gen_put(g, map ? "}" : "]");
}

static void member_value(struct generator *g, const struct api_field *f) {
    switch (f->kind) {
    case API_KIND_STRING:
    case API_KIND_TABLE:
        write_string(g, f);
        break;
    case API_KIND_BOOL:
        gen_put(g, gen_chance(g, 2) ? "false" : "true");
        break;
    case API_KIND_INTEGER:
    case API_KIND_LONG:
    case API_KIND_NUMBER:
        write_integer(g, f);
        break;
    case API_KIND_ENUM:
        write_enum(g, f);
        break;
    case API_KIND_STRUCT:
        write_structure(g, f->shape);
        break;
    case API_KIND_ITEM:
        gen_item(g, /* key_only= */ !is_named(f, "Item"));
        break;
    case API_KIND_VALUE:
    case API_KIND_NAME_MAP: /* these two reach here only as members of the wrong type */
    case API_KIND_VALUE_MAP:
    case API_KIND_REFUSED:
        gen_value(g);
        break;
    case API_KIND_STRUCT_LIST:
    case API_KIND_STRUCT_MAP:
    case API_KIND_STRUCT_LIST_MAP:
    case API_KIND_STRING_MAP:
    case API_KIND_STRING_LIST:
    case API_KIND_VALUE_LIST:
    case API_KIND_ITEM_LIST:
        write_collection(g, f);
        break;
    }
}

/* Expressions and legacy parameters exclude each other, so a structure rarely has both. */
static bool is_present(struct generator *g, const struct api_field *f, bool legacy) {
    bool is_legacy = is_among(f, " Expected AttributeUpdates AttributesToGet KeyConditions "
                                 "QueryFilter ScanFilter ConditionalOperator ");
    if (f->kind == API_KIND_REFUSED || f->kind == API_KIND_NAME_MAP ||
        f->kind == API_KIND_VALUE_MAP || is_named(f, "Parameters") ||
        (legacy ? strstr(f->name, "Expression") != NULL : is_legacy))
        return gen_chance(g, 256);
    if (f->flags & API_REQUIRED)
        return !gen_chance(g, 256);
    if (is_among(f, " UpdateExpression KeyConditionExpression AttributeUpdates KeyConditions "
                    "AttributeValueList Value BillingMode KeySchema AttributeDefinitions "
                    "ProjectionType SourceTableName UseLatestRestorableTime "
                    "SearchConditionExpression "
                    "TargetTrackingScalingPolicyConfiguration PredefinedMetricSpecification "))
        return !gen_chance(g, 8);
    return gen_chance(g, 5);
}

/* Return true if the shape expects exactly one member, like a transaction's action. */
static bool is_union(const struct api_shape *shape) {
    for (size_t i = 0; i < shape->count; i++)
        if (shape->fields[i].kind != API_KIND_STRUCT)
            return false;
    return shape->count > 0;
}

static void begin_member(struct generator *g, const char *name) {
    tc_buf_printf(&g->out, "%s\"%s\":", g->out.data[g->out.len - 1] == '{' ? "" : ",", name);
}

static void write_placeholders(struct generator *g, const char *name, struct tc_buf *members) {
    if (members->len == 0)
        return;
    begin_member(g, name);
    gen_put(g, "{");
    tc_buf_append_slice(&g->out, tc_buf_slice(members));
    gen_put(g, "}");
    tc_buf_clear(members);
}

static void write_structure(struct generator *g, const void *of) {
    const struct api_shape *shape = of;
    const bool one = is_union(shape) && !gen_chance(g, 64), legacy = gen_chance(g, 4);
    const size_t chosen = one ? gen_pick(g, shape->count) : 0;
    bool takes_placeholders = false;
    gen_put(g, "{");
    for (size_t i = 0; i < shape->count; i++) {
        const struct api_field *f = &shape->fields[i];
        takes_placeholders |= f->kind == API_KIND_NAME_MAP;
        if (one ? i != chosen : !is_present(g, f, legacy))
            continue;
        begin_member(g, f->name);
        member_value(g, f);
    }
    if (takes_placeholders) {
        write_placeholders(g, "ExpressionAttributeNames", &g->names);
        write_placeholders(g, "ExpressionAttributeValues", &g->values);
    }
    gen_put(g, "}");
}

const struct api_op_info *generate_request(struct generator *g) {
    static const char *const common[] = {"PutItem",          "UpdateItem",   "GetItem",
                                         "DeleteItem",       "Query",        "Scan",
                                         "BatchWriteItem",   "BatchGetItem", "TransactWriteItems",
                                         "TransactGetItems", "CreateTable",  "UpdateTable"};
    size_t count;
    const struct api_op_info *op = api_op_all_of_aws(&count);
    if (gen_chance(g, 3)) {
        op += gen_pick(g, count);
    } else {
        for (const char *name = common[gen_pick(g, COUNT_OF(common))]; strcmp(op->name, name) != 0;)
            op++;
    }
    tc_buf_clear(&g->out);
    tc_buf_clear(&g->names);
    tc_buf_clear(&g->values);
    g->op = op->name;
    write_structure(g, op->op == API_OP_UNBUILT ? api_unbuilt_find(op->name)->shape : op->shape);
    return op;
}
