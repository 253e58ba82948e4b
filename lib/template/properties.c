/* The properties of each resource type, as in CloudFormation's resource schemas. */
#include "template/resolver_private.h"

#include "base/ascii.h"

enum type {
    TEXT,
    INTEGER,
    DECIMAL,
    BOOLEAN,
    OBJECT,
    UNCHECKED,   /* the code that uses the value checks it, and decides whether an error matters */
    REGIONAL,    /* concerns only other regions, and is removed with a note */
    UNSUPPORTED, /* an error */
};

enum {
    REQUIRED = 1,
    LIST = 2,
    DIGITS_MAX = 18,
};

struct field {
    const char *name;
    enum type type;
    unsigned flags;
    const struct field *fields; /* of an OBJECT */
    const char *choices;        /* of a TEXT; NULL: any */
};

/* clang-format off */
#define FIELD(name, type, flags)     {name, type, flags, NULL, NULL}
#define CHOICE(name, flags, choices) {name, TEXT, flags, NULL, choices}
#define NESTED(name, flags, fields)  {name, OBJECT, flags, fields, NULL}
#define SHAPE(name, ...)             static const struct field name[] = {__VA_ARGS__, {0}}

/* ---- shared parts */

SHAPE(ATTRIBUTE, FIELD("AttributeName", TEXT, REQUIRED),
      CHOICE("AttributeType", REQUIRED, "S, N, B"));
SHAPE(KEY, FIELD("AttributeName", TEXT, REQUIRED), CHOICE("KeyType", REQUIRED, "HASH, RANGE"));
SHAPE(PROJECTION, CHOICE("ProjectionType", 0, "ALL, KEYS_ONLY, INCLUDE"),
      FIELD("NonKeyAttributes", TEXT, LIST));
SHAPE(PROVISIONED, FIELD("ReadCapacityUnits", INTEGER, REQUIRED),
      FIELD("WriteCapacityUnits", INTEGER, REQUIRED));
SHAPE(ON_DEMAND, FIELD("MaxReadRequestUnits", INTEGER, 0),
      FIELD("MaxWriteRequestUnits", INTEGER, 0));
SHAPE(WARM, FIELD("ReadUnitsPerSecond", INTEGER, 0), FIELD("WriteUnitsPerSecond", INTEGER, 0));
SHAPE(INSIGHTS, FIELD("Enabled", BOOLEAN, REQUIRED),
      CHOICE("Mode", 0, "ACCESSED_AND_THROTTLED_KEYS, THROTTLED_KEYS"));
SHAPE(KINESIS, FIELD("StreamArn", UNCHECKED, REQUIRED),
      CHOICE("ApproximateCreationDateTimePrecision", 0, "MICROSECOND, MILLISECOND"));
SHAPE(RECOVERY, FIELD("PointInTimeRecoveryEnabled", BOOLEAN, 0),
      FIELD("RecoveryPeriodInDays", INTEGER, 0));
SHAPE(POLICY, FIELD("PolicyDocument", UNCHECKED, REQUIRED));
SHAPE(SSE, FIELD("SSEEnabled", BOOLEAN, REQUIRED), FIELD("SSEType", TEXT, 0),
      FIELD("KMSMasterKeyId", UNCHECKED, 0));
SHAPE(TAG, FIELD("Key", TEXT, REQUIRED), FIELD("Value", TEXT, REQUIRED));
SHAPE(TTL, FIELD("AttributeName", TEXT, 0), FIELD("Enabled", BOOLEAN, REQUIRED));

#define VIEW_TYPE                                                                                  \
    CHOICE("StreamViewType", REQUIRED, "KEYS_ONLY, NEW_IMAGE, OLD_IMAGE, NEW_AND_OLD_IMAGES")
#define INDEX_FIELDS                                                                               \
    FIELD("IndexName", TEXT, REQUIRED), NESTED("KeySchema", REQUIRED | LIST, KEY),                 \
    NESTED("Projection", REQUIRED, PROJECTION)
SHAPE(LOCAL_INDEX, INDEX_FIELDS);

SHAPE(VECTOR_ATTRIBUTE, FIELD("AttributeName", TEXT, REQUIRED));
SHAPE(SEARCH_ELEMENT, FIELD("AttributeName", TEXT, REQUIRED),
      CHOICE("SearchSchemaElementType", REQUIRED, "HASH, INLINE_FILTER"));
SHAPE(VECTOR_INDEX, FIELD("IndexName", TEXT, REQUIRED),
      NESTED("VectorAttribute", REQUIRED, VECTOR_ATTRIBUTE), FIELD("Dimensions", INTEGER, REQUIRED),
      CHOICE("DistanceFunction", REQUIRED, "COSINE, DOT_PRODUCT, EUCLIDEAN"),
      NESTED("SearchSchema", LIST, SEARCH_ELEMENT), NESTED("Projection", REQUIRED, PROJECTION));

/* template__table_name has checked the name. */
#define TABLE_FIELDS                                                                               \
    FIELD("TableName", UNCHECKED, 0),                                                              \
    NESTED("AttributeDefinitions", REQUIRED | LIST, ATTRIBUTE),                                    \
    NESTED("KeySchema", REQUIRED | LIST, KEY),                                                     \
    CHOICE("BillingMode", 0, "PROVISIONED, PAY_PER_REQUEST"),                                      \
    NESTED("LocalSecondaryIndexes", LIST, LOCAL_INDEX),                                            \
    NESTED("TimeToLiveSpecification", 0, TTL),                                                     \
    NESTED("WarmThroughput", 0, WARM),                                                             \
    NESTED("VectorIndexes", LIST, VECTOR_INDEX)
#define PER_REGION_FIELDS                                                                          \
    NESTED("ContributorInsightsSpecification", 0, INSIGHTS),                                       \
    FIELD("DeletionProtectionEnabled", BOOLEAN, 0),                                                \
    NESTED("KinesisStreamSpecification", 0, KINESIS),                                              \
    NESTED("PointInTimeRecoverySpecification", 0, RECOVERY),                                       \
    NESTED("ResourcePolicy", 0, POLICY),                                                           \
    CHOICE("TableClass", 0, "STANDARD, STANDARD_INFREQUENT_ACCESS"),                               \
    NESTED("Tags", LIST, TAG)

/* ---- AWS::DynamoDB::Table */

SHAPE(GLOBAL_INDEX, INDEX_FIELDS, NESTED("ProvisionedThroughput", 0, PROVISIONED),
      NESTED("OnDemandThroughput", 0, ON_DEMAND), NESTED("WarmThroughput", 0, WARM),
      NESTED("ContributorInsightsSpecification", 0, INSIGHTS));
SHAPE(STREAM, VIEW_TYPE, NESTED("ResourcePolicy", 0, POLICY), NESTED("Tags", LIST, TAG));
SHAPE(CSV, FIELD("Delimiter", TEXT, 0), FIELD("HeaderList", TEXT, LIST));
SHAPE(IMPORT_OPTIONS, NESTED("Csv", 0, CSV));
SHAPE(IMPORT, FIELD("S3BucketSource", UNCHECKED, REQUIRED),
      CHOICE("InputFormat", REQUIRED, "CSV, DYNAMODB_JSON, ION"),
      CHOICE("InputCompressionType", 0, "GZIP, ZSTD, NONE"),
      NESTED("InputFormatOptions", 0, IMPORT_OPTIONS));
SHAPE(TABLE, TABLE_FIELDS, PER_REGION_FIELDS,
      NESTED("GlobalSecondaryIndexes", LIST, GLOBAL_INDEX),
      NESTED("ImportSourceSpecification", 0, IMPORT),
      NESTED("OnDemandThroughput", 0, ON_DEMAND),
      NESTED("ProvisionedThroughput", 0, PROVISIONED),
      NESTED("SSESpecification", 0, SSE),
      NESTED("StreamSpecification", 0, STREAM));

/* ---- AWS::DynamoDB::GlobalTable */

#define TRACKING_FIELDS                                                                            \
    FIELD("TargetValue", DECIMAL, REQUIRED), FIELD("DisableScaleIn", BOOLEAN, 0),                  \
    FIELD("ScaleInCooldown", INTEGER, 0), FIELD("ScaleOutCooldown", INTEGER, 0)
SHAPE(TRACKING, TRACKING_FIELDS);
SHAPE(SCALING, FIELD("MinCapacity", INTEGER, REQUIRED), FIELD("MaxCapacity", INTEGER, REQUIRED),
      FIELD("SeedCapacity", INTEGER, 0),
      NESTED(TEMPLATE_TRACKING, REQUIRED, TRACKING));
SHAPE(READ_PROVISIONED, FIELD("ReadCapacityUnits", INTEGER, 0),
      NESTED("ReadCapacityAutoScalingSettings", 0, SCALING));
SHAPE(WRITE_PROVISIONED, NESTED("WriteCapacityAutoScalingSettings", 0, SCALING));
SHAPE(READ_ON_DEMAND, FIELD("MaxReadRequestUnits", INTEGER, 0));
SHAPE(WRITE_ON_DEMAND, FIELD("MaxWriteRequestUnits", INTEGER, 0));

#define READ_FIELDS                                                                                \
    NESTED("ReadProvisionedThroughputSettings", 0, READ_PROVISIONED),                              \
    NESTED("ReadOnDemandThroughputSettings", 0, READ_ON_DEMAND)
#define WRITE_FIELDS                                                                               \
    NESTED("WriteProvisionedThroughputSettings", 0, WRITE_PROVISIONED),                            \
    NESTED("WriteOnDemandThroughputSettings", 0, WRITE_ON_DEMAND)

SHAPE(SHARED_INDEX, INDEX_FIELDS, READ_FIELDS, WRITE_FIELDS, NESTED("WarmThroughput", 0, WARM));
SHAPE(SHARED_SSE, FIELD("SSEEnabled", BOOLEAN, REQUIRED), FIELD("SSEType", TEXT, 0));
SHAPE(SHARED_STREAM, VIEW_TYPE);
SHAPE(GLOBAL_TABLE, TABLE_FIELDS, READ_FIELDS, WRITE_FIELDS,
      NESTED("GlobalSecondaryIndexes", LIST, SHARED_INDEX),
      FIELD("GlobalTableSourceArn", UNSUPPORTED, 0),
      FIELD("GlobalTableWitnesses", REGIONAL, LIST),
      FIELD("MultiRegionConsistency", REGIONAL, 0),
      FIELD("TableType", REGIONAL, 0),
      FIELD("Replicas", UNCHECKED, REQUIRED),
      NESTED("SSESpecification", 0, SHARED_SSE),
      NESTED("StreamSpecification", 0, SHARED_STREAM));

SHAPE(REPLICA_INDEX, FIELD("IndexName", TEXT, REQUIRED), READ_FIELDS,
      NESTED("ContributorInsightsSpecification", 0, INSIGHTS));
SHAPE(REPLICA_SSE, FIELD("KMSMasterKeyId", UNCHECKED, REQUIRED));
SHAPE(REPLICA_STREAM, NESTED("ResourcePolicy", 0, POLICY), NESTED("Tags", LIST, TAG));
SHAPE(REPLICA, FIELD("Region", TEXT, REQUIRED), PER_REGION_FIELDS, READ_FIELDS,
      FIELD("DisassociationProtectionEnabled", REGIONAL, 0),
      NESTED("GlobalSecondaryIndexes", LIST, REPLICA_INDEX),
      FIELD("GlobalTableSettingsReplicationMode", REGIONAL, 0),
      NESTED("ReplicaStreamSpecification", 0, REPLICA_STREAM),
      NESTED("SSESpecification", 0, REPLICA_SSE));

/* ---- other types */

SHAPE(PRIMARY_KEY, FIELD("Name", TEXT, REQUIRED),
      CHOICE("Type", REQUIRED, "String, Number, Binary"));
SHAPE(SIMPLE_TABLE, FIELD("TableName", UNCHECKED, 0), NESTED("PrimaryKey", 0, PRIMARY_KEY),
      NESTED("PointInTimeRecoverySpecification", 0, RECOVERY),
      NESTED("ProvisionedThroughput", 0, PROVISIONED),
      FIELD("SSESpecification", UNCHECKED, 0), FIELD("Tags", UNCHECKED, 0));

SHAPE(SUSPENDED, FIELD("DynamicScalingInSuspended", BOOLEAN, 0),
      FIELD("DynamicScalingOutSuspended", BOOLEAN, 0),
      FIELD("ScheduledScalingSuspended", BOOLEAN, 0));
SHAPE(SCALABLE_TARGET, FIELD("ServiceNamespace", TEXT, REQUIRED),
      FIELD("ResourceId", TEXT, REQUIRED), FIELD("ScalableDimension", TEXT, REQUIRED),
      FIELD("MinCapacity", INTEGER, REQUIRED), FIELD("MaxCapacity", INTEGER, REQUIRED),
      FIELD("RoleARN", UNCHECKED, 0), FIELD("ScheduledActions", UNCHECKED, 0),
      NESTED("SuspendedState", 0, SUSPENDED));
SHAPE(METRIC, FIELD("PredefinedMetricType", TEXT, REQUIRED));
SHAPE(METRIC_TRACKING, TRACKING_FIELDS, NESTED("PredefinedMetricSpecification", REQUIRED, METRIC));
SHAPE(SCALING_POLICY, FIELD("PolicyName", TEXT, REQUIRED),
      CHOICE("PolicyType", REQUIRED, "TargetTrackingScaling"),
      FIELD("ScalingTargetId", UNCHECKED, 0), FIELD("ServiceNamespace", TEXT, 0),
      FIELD("ResourceId", TEXT, 0), FIELD("ScalableDimension", TEXT, 0),
      NESTED(TEMPLATE_TRACKING, REQUIRED, METRIC_TRACKING));
/* clang-format on */

/* ---- checking */

static const struct doc *conform_number(struct template_resolver *r, const struct field *f,
                                        const struct doc *value, struct doc_place at) {
    const bool is_negative = value->text[0] == '-';
    const char *digits = value->text + is_negative;
    while (digits[0] == '0' && digits[1] >= '0' && digits[1] <= '9')
        digits++;
    size_t len = strspn(digits, "0123456789");
    const char *rest = digits + len;
    if (rest[0] == '.')
        rest += 1 + strspn(rest + 1, f->type == DECIMAL ? "0123456789" : "0");
    if (f->type == DECIMAL && len > 0 && rest > digits + len + 1)
        len = (size_t)(rest - digits);
    if (len > 0 && len <= DIGITS_MAX && rest[0] == 0)
        return doc_scalar(r->arena, DOC_LITERAL, at,
                          doc_format(r->arena, "%s%.*s", is_negative ? "-" : "", (int)len, digits));
    template__fail(r, at, "%s must be %s, not \"%.200s\"", f->name,
                   f->type == DECIMAL ? "a number" : "an integer", value->text);
    return NULL;
}

static const struct doc *conform_boolean(struct template_resolver *r, const struct field *f,
                                         const struct doc *value, struct doc_place at) {
    static const char *const WORDS[] = {"true", "false", "yes", "no", "on", "off"}; /* YAML 1.1 */
    for (size_t i = 0; i < sizeof WORDS / sizeof *WORDS; i++)
        if (tc_ascii_eq(tc_slice_str(value->text), tc_slice_str(WORDS[i])))
            return doc_scalar(r->arena, DOC_LITERAL, at, WORDS[i % 2]);
    template__fail(r, at, "%s must be true or false, not \"%.200s\"", f->name, value->text);
    return NULL;
}

static const struct doc *conform_field(struct template_resolver *r, const struct field *f,
                                       const struct doc_member *m);

static const struct doc *conform_object(struct template_resolver *r, const struct field *object,
                                        const struct doc *value, struct doc_place at) {
    struct doc *result = doc_new(r->arena, DOC_MAP, at);
    DOC_EACH(m, value) {
        const struct field *f = object->fields;
        while (f->name && strcmp(f->name, m->key) != 0)
            f++;
        if (f->name)
            doc_add_member(r->arena, result,
                           (struct doc_member){f->name, m->at, conform_field(r, f, m)});
        else
            template__fail(r, m->at,
                           "\"%.200s\" is not a property of %s; check its spelling and indentation",
                           m->key, object->name);
    }
    for (const struct field *f = object->fields; f->name; f++)
        if ((f->flags & REQUIRED) && doc_get(value, f->name) == NULL)
            template__fail(r, at, "%s needs the property %s", object->name, f->name);
    return result;
}

/* Check a value, or one element of a list. */
static const struct doc *conform_one(struct template_resolver *r, const struct field *f,
                                     const struct doc *value, struct doc_place at) {
    if (template__failed(r, value))
        return NULL;
    if (value->kind != (f->type == OBJECT ? DOC_MAP : DOC_TEXT)) {
        template__fail(r, at, "%s%s %s", f->flags & LIST ? "an element of " : "", f->name,
                       value->kind == DOC_NULL ? "has no value; give one, or remove it"
                       : f->type == OBJECT     ? "must be a map"
                                               : "must be a single value");
        return NULL;
    }
    if (f->type == OBJECT)
        return conform_object(r, f, value, at);
    if (f->type == INTEGER || f->type == DECIMAL)
        return conform_number(r, f, value, at);
    if (f->type == BOOLEAN)
        return conform_boolean(r, f, value, at);
    if (f->choices && !template__is_among(value->text, f->choices))
        template__fail(r, at, "%s must be one of %s, not \"%.200s\"", f->name, f->choices,
                       value->text);
    return value;
}

static const struct doc *conform_field(struct template_resolver *r, const struct field *f,
                                       const struct doc_member *m) {
    const struct doc *value = m->value;
    if (f->type == UNCHECKED)
        return value;
    if ((f->flags & LIST) && value->kind == DOC_LIST && value->count == 0) {
        if (f->flags & REQUIRED)
            template__fail(r, m->at, "%s must not be empty", f->name);
        return NULL;
    }
    if (f->type == REGIONAL) {
        template__note(r, m->at, "%s is not applied, because only one replica is created", f->name);
        return NULL;
    }
    if (f->type == UNSUPPORTED) {
        template__fail(r, m->at, "Tercet does not support %s; remove it, or omit it with Fn::If",
                       f->name);
        return NULL;
    }
    if (!(f->flags & LIST))
        return conform_one(r, f, value, m->at);
    if (template__failed(r, value))
        return NULL;
    if (value->kind != DOC_LIST) {
        template__fail(r, m->at, "%s must be a list", f->name);
        return NULL;
    }
    struct doc *list = doc_new(r->arena, DOC_LIST, m->at);
    DOC_EACH(item, value) {
        doc_add(r->arena, list, NULL, conform_one(r, f, item->value, item->at));
    }
    return list;
}

const struct doc *template__conform(struct template_resolver *r, const struct doc *properties,
                                    enum template_shape shape) {
    static const struct field ROOTS[] = {
        [TEMPLATE_SHAPE_TABLE] = NESTED(TEMPLATE_TABLE, 0, TABLE),
        [TEMPLATE_SHAPE_GLOBAL_TABLE] = NESTED(TEMPLATE_GLOBAL_TABLE, 0, GLOBAL_TABLE),
        [TEMPLATE_SHAPE_REPLICA] = NESTED("a replica", 0, REPLICA),
        [TEMPLATE_SHAPE_SIMPLE_TABLE] = NESTED(TEMPLATE_SIMPLE_TABLE, 0, SIMPLE_TABLE),
        [TEMPLATE_SHAPE_SCALABLE_TARGET] = NESTED("a scalable target", 0, SCALABLE_TARGET),
        [TEMPLATE_SHAPE_SCALING_POLICY] = NESTED("a scaling policy", 0, SCALING_POLICY),
    };
    const size_t errors = r->errors;
    const struct doc *result = conform_one(r, &ROOTS[shape], properties, properties->at);
    return r->errors == errors ? result : NULL;
}
