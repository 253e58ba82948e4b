/* Turns the properties of an AWS::DynamoDB::Table into CreateTable and the calls that follow it. */
#include "template/resolver_private.h"

#include "base/array.h"

/* These properties of a table or an index have the same name and form in CreateTable. */
#define SAME_IN_API                                                                                \
    "AttributeDefinitions, BillingMode, DeletionProtectionEnabled, IndexName, KeySchema, "         \
    "LocalSecondaryIndexes, OnDemandThroughput, Projection, ProvisionedThroughput, TableClass, "   \
    "Tags, VectorIndexes, WarmThroughput"

struct template_call *template__add_call(struct template_resolver *r, struct template_table *table,
                                         const char *operation, const struct doc *request) {
    struct tc_buf json = {0};
    doc_write_json(request, &json);
    TC_GROW(table->calls, table->call_count);
    struct template_call *call = &table->calls[table->call_count++];
    *call = (struct template_call){.operation = operation,
                                   .body = doc_string(r->arena, tc_buf_slice(&json)),
                                   .place = template__place(r, request->at)};
    tc_buf_deinit(&json);
    return call;
}

static void add_text(struct tc_arena *a, struct doc *map, const char *key, const char *text) {
    doc_add(a, map, key, doc_scalar(a, DOC_TEXT, map->at, text));
}

static struct doc *new_request(struct template_draft *t, struct doc_place at) {
    struct doc *request = doc_new(t->s.arena, DOC_MAP, at);
    add_text(t->s.arena, request, "TableName", t->table.name);
    return request;
}

static bool is_true(const struct doc *map, const char *key) {
    return doc_equals(doc_get(map, key), "true");
}

/* Return the text of a value that the table works without. If it is unresolved, add a note. */
static const struct doc *optional_text(struct template_draft *t, const struct doc *map,
                                       const char *key, const char *consequence) {
    const struct doc *value = doc_get(map, key);
    if (value == NULL || doc_equals(value, ""))
        return NULL;
    if (value->kind == DOC_ERROR)
        template__note(t->s.r, map->at, "%s: %s, because %s", t->table.name, consequence,
                       value->text);
    else if (value->kind != DOC_TEXT)
        template__fail(t->s.r, value->at, "%s must be a single value", key);
    return value->kind == DOC_TEXT ? value : NULL;
}

/* ---- CreateTable */

/* Templates that switch the billing mode with a condition set the unused capacity to 0, which
 * CloudFormation accepts. */
static bool is_unused_capacity(const struct doc *table, const struct doc *value) {
    return doc_equals(doc_get(table, "BillingMode"), "PAY_PER_REQUEST") &&
           doc_equals(doc_get(value, "ReadCapacityUnits"), "0") &&
           doc_equals(doc_get(value, "WriteCapacityUnits"), "0");
}

static struct doc *copy_same(struct tc_arena *a, const struct doc *table, const struct doc *from,
                             struct doc *to) {
    DOC_EACH(m, from) {
        if (template__is_among(m->key, SAME_IN_API) && !is_unused_capacity(table, m->value))
            doc_add_member(a, to, *m);
    }
    return to;
}

static const struct doc *global_indexes(struct tc_arena *a, const struct doc *table) {
    const struct doc *indexes = doc_get(table, "GlobalSecondaryIndexes");
    if (indexes == NULL)
        return NULL;
    struct doc *list = doc_new(a, DOC_LIST, indexes->at);
    DOC_EACH(m, indexes) {
        doc_add(a, list, NULL, copy_same(a, table, m->value, doc_new(a, DOC_MAP, m->at)));
    }
    return list;
}

static const struct doc *stream(struct tc_arena *a, const struct doc *spec) {
    if (spec == NULL)
        return NULL;
    struct doc *result = doc_new(a, DOC_MAP, spec->at);
    doc_add(a, result, "StreamEnabled", doc_scalar(a, DOC_LITERAL, spec->at, "true"));
    doc_add(a, result, "StreamViewType", doc_get(spec, "StreamViewType"));
    return result;
}

static const struct doc *encryption(struct template_draft *t, const struct doc *spec) {
    struct tc_arena *a = t->s.arena;
    if (!is_true(spec, "SSEEnabled"))
        return NULL;
    struct doc *result = doc_new(a, DOC_MAP, spec->at);
    doc_add(a, result, "Enabled", doc_get(spec, "SSEEnabled"));
    doc_add(a, result, "SSEType", doc_get(spec, "SSEType"));
    doc_add(a, result, "KMSMasterKeyId",
            optional_text(t, spec, "KMSMasterKeyId", "the default KMS key is used"));
    return result;
}

static void add_create(struct template_draft *t, const struct doc *table) {
    struct tc_arena *a = t->s.arena;
    struct doc *request = copy_same(a, table, table, new_request(t, t->at));
    doc_add(a, request, "GlobalSecondaryIndexes", global_indexes(a, table));
    doc_add(a, request, "StreamSpecification", stream(a, doc_get(table, "StreamSpecification")));
    doc_add(a, request, "SSESpecification", encryption(t, doc_get(table, "SSESpecification")));
    doc_add(a, request, "ResourcePolicy", template__policy(t, doc_get(table, "ResourcePolicy")));
    /* A global table has added its auto scaling calls already. */
    const struct template_call create =
        *template__add_call(t->s.r, &t->table, "CreateTable", request);
    memmove(t->table.calls + 1, t->table.calls, (t->table.call_count - 1) * sizeof create);
    t->table.calls[0] = create;
}

/* ---- later calls */

static void add_time_to_live(struct template_draft *t, const struct doc *spec) {
    t->table.ttl_attribute = "";
    if (!is_true(spec, "Enabled"))
        return;
    t->table.ttl_attribute = doc_get_text(spec, "AttributeName");
    if (t->table.ttl_attribute[0] == 0)
        template__fail(t->s.r, spec->at,
                       "TimeToLiveSpecification needs the property AttributeName");
    struct doc *request = new_request(t, spec->at);
    doc_add(t->s.arena, request, "TimeToLiveSpecification", spec);
    template__add_call(t->s.r, &t->table, "UpdateTimeToLive", request);
}

static void add_recovery(struct template_draft *t, const struct doc *spec) {
    if (!is_true(spec, "PointInTimeRecoveryEnabled"))
        return;
    struct doc *request = new_request(t, spec->at);
    doc_add(t->s.arena, request, "PointInTimeRecoverySpecification", spec);
    template__add_call(t->s.r, &t->table, "UpdateContinuousBackups", request);
}

/* `owner` is the table or one of its indexes. */
static void add_insights(struct template_draft *t, const struct doc *owner) {
    const struct doc *spec = doc_get(owner, "ContributorInsightsSpecification");
    if (!is_true(spec, "Enabled"))
        return;
    struct doc *request = new_request(t, spec->at);
    doc_add(t->s.arena, request, "IndexName", doc_get(owner, "IndexName"));
    add_text(t->s.arena, request, "ContributorInsightsAction", "ENABLE");
    doc_add(t->s.arena, request, "ContributorInsightsMode", doc_get(spec, "Mode"));
    template__add_call(t->s.r, &t->table, "UpdateContributorInsights", request);
}

static void add_stream_call(struct template_draft *t, const char *operation, const char *key,
                            const struct doc *value) {
    if (value == NULL)
        return;
    struct doc *request = doc_new(t->s.arena, DOC_MAP, value->at);
    doc_add(t->s.arena, request, key, value);
    template__add_call(t->s.r, &t->table, operation, request)->is_for_stream = true;
}

static void add_kinesis(struct template_draft *t, const struct doc *spec) {
    static const char PRECISION[] = "ApproximateCreationDateTimePrecision";
    struct tc_arena *a = t->s.arena;
    const struct doc *arn = optional_text(t, spec, "StreamArn", "changes are not sent to Kinesis");
    if (arn == NULL)
        return;
    struct doc *request = new_request(t, spec->at), *options = doc_new(a, DOC_MAP, spec->at);
    doc_add(a, request, "StreamArn", arn);
    doc_add(a, options, PRECISION, doc_get(spec, PRECISION));
    if (options->count > 0)
        doc_add(a, request, "EnableKinesisStreamingConfiguration", options);
    template__add_call(t->s.r, &t->table, "EnableKinesisStreamingDestination", request)
        ->is_optional = true;
}

static void set_import(struct template_draft *t, const struct doc *spec) {
    if (spec == NULL)
        return;
    const struct doc *csv = doc_get(doc_get(spec, "InputFormatOptions"), "Csv");
    const struct doc *header = doc_get(csv, "HeaderList"), *separator = doc_get(csv, "Delimiter");
    struct tc_buf columns = {0};
    DOC_EACH(m, header) {
        if (strchr(m->value->text, ','))
            template__fail(t->s.r, m->at, "a name in HeaderList must not contain a comma");
        tc_buf_printf(&columns, "%s%s", m == header->members ? "" : ",", m->value->text);
    }
    t->table.import_place = template__place(t->s.r, spec->at);
    t->table.csv_columns = header ? doc_string(t->s.arena, tc_buf_slice(&columns)) : NULL;
    t->table.separator = separator ? separator->text : NULL;
    tc_buf_deinit(&columns);
}

/* The importer relies on a valid key. The endpoint checks everything else. */
static void check_key(struct template_draft *t, const struct doc *table) {
    const struct doc *keys = doc_get(table, "KeySchema");
    const struct doc *definitions = doc_get(table, "AttributeDefinitions");
    for (size_t i = 0; i < keys->count; i++) {
        const struct doc *key = keys->members[i].value;
        const char *name = doc_get_text(key, "AttributeName");
        bool is_defined = false;
        if (i > 1 || !doc_equals(doc_get(key, "KeyType"), i == 0 ? "HASH" : "RANGE") ||
            (i == 1 && doc_equals(doc_get(keys->members[0].value, "AttributeName"), name))) {
            template__fail(t->s.r, key->at,
                           "KeySchema must have a HASH key, and then at most one RANGE key");
            return;
        }
        DOC_EACH(m, definitions) {
            is_defined |= doc_equals(doc_get(m->value, "AttributeName"), name);
        }
        if (!is_defined)
            template__fail(t->s.r, key->at, "the key %.300s is missing from AttributeDefinitions",
                           name);
    }
}

void template__add_calls(struct template_draft *t, const struct doc *properties) {
    const struct doc *indexes = doc_get(properties, "GlobalSecondaryIndexes");
    const struct doc *stream_spec = doc_get(properties, "StreamSpecification");
    check_key(t, properties);
    add_create(t, properties);
    add_time_to_live(t, doc_get(properties, "TimeToLiveSpecification"));
    add_recovery(t, doc_get(properties, "PointInTimeRecoverySpecification"));
    add_insights(t, properties);
    DOC_EACH(m, indexes) {
        add_insights(t, m->value);
    }
    add_stream_call(t, "TagResource", "Tags", doc_get(stream_spec, "Tags"));
    add_stream_call(t, "PutResourcePolicy", "Policy",
                    template__policy(t, doc_get(stream_spec, "ResourcePolicy")));
    add_kinesis(t, doc_get(properties, "KinesisStreamSpecification"));
    set_import(t, doc_get(properties, "ImportSourceSpecification"));
    t->table.is_protected = is_true(properties, "DeletionProtectionEnabled");
}
