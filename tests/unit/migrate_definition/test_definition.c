#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "migrate/definition.h"

/* The tests write JSON with single quotes. */
#define ATTRIBUTE(name, type) "{'AttributeName':'" name "','AttributeType':'" type "'}"
#define HASH(name)            "{'AttributeName':'" name "','KeyType':'HASH'}"
#define RANGE(name)           "{'AttributeName':'" name "','KeyType':'RANGE'}"

#define DEFINED           ATTRIBUTE("pk", "S") "," ATTRIBUTE("sk", "N") "," ATTRIBUTE("b", "B")
#define ATTRIBUTES        "'AttributeDefinitions':[" DEFINED "]"
#define KEYED(keys, rest) "{'TableName':'t'," ATTRIBUTES ",'KeySchema':[" keys "]" rest "}"
#define TABLE(rest)       KEYED(HASH("pk"), rest)

#define ALL            "'Projection':{'ProjectionType':'ALL'}"
#define INCLUDE(names) "'Projection':{'ProjectionType':'INCLUDE','NonKeyAttributes':[" names "]}"

#define INDEX(name, keys, rest) "{'IndexName':'" name "','KeySchema':[" keys "]," rest "}"
#define GLOBAL(indexes)         ",'GlobalSecondaryIndexes':[" indexes "]"
#define LOCAL(indexes)          ",'LocalSecondaryIndexes':[" indexes "]"
#define CREATE(attributes, rest)                                                                   \
    "{'TableName':'copy','BillingMode':'PAY_PER_REQUEST','AttributeDefinitions':[" attributes      \
    "],'KeySchema':[" HASH("pk") "]" rest "}"

static struct tc_arena arena;

static struct tc_slice json(const char *text) {
    char *copy = tc_arena_calloc(&arena, strlen(text) + 1, 1);
    for (size_t i = 0; text[i]; i++)
        copy[i] = (char)(text[i] == '\'' ? '"' : text[i]);
    return tc_slice_str(copy);
}

static struct definition parse(const char *text) {
    struct definition d;
    assert_int_equal(definition_read(json(text), &arena, &d), TC_OK);
    return d;
}

static void rejects(const char *text) {
    struct definition d;
    assert_int_equal(definition_read(json(text), &arena, &d), TC_EINVAL);
}

static void assert_text(struct tc_buf *actual, const char *expected) {
    tc_buf_append_u8(actual, 0);
    assert_string_equal((const char *)actual->data, expected);
    tc_buf_deinit(actual);
}

static void creates(const char *description, const char *tags, bool is_warm, const char *request) {
    const struct definition d = parse(description);
    struct tc_buf out = {0};
    definition_write_create(&d, "copy", json(tags), is_warm, &out);
    assert_text(&out, (const char *)json(request).data);
}

/* `difference` is "" for equal definitions. */
static void compares(const char *source, const char *target, const char *difference) {
    const struct definition a = parse(source), b = parse(target);
    struct tc_buf why = {0};
    assert_int_equal(definition_same_keys(&a, &b, &why) && definition_same_indexes(&a, &b, &why),
                     difference[0] == 0);
    assert_text(&why, difference);
}

static void invalid_descriptions(void **state) {
    (void)state;
    rejects("");
    rejects("{}");
    rejects(TABLE("") "}");
    rejects(KEYED("", ""));
    rejects(KEYED(RANGE("sk"), ""));
    rejects(KEYED(HASH("undefined"), ""));
    rejects(KEYED(HASH("pk") "," HASH("sk"), ""));
    rejects(KEYED(HASH("pk") ",{'AttributeName':'sk','KeyType':'OTHER'}", ""));
    rejects("{'TableName':'t','AttributeDefinitions':[" ATTRIBUTE(
        "pk", "BOOL") "],'KeySchema':[" HASH("pk") "]}");
    rejects(TABLE(",'GlobalSecondaryIndexes':{}"));
    rejects(TABLE(GLOBAL(INDEX("g", HASH("b"), "'Projection':{}"))));
    rejects(TABLE(GLOBAL(INDEX("g", HASH("b"), INCLUDE("1")))));
    rejects(TABLE(GLOBAL(INDEX("g", HASH("b"), ALL) "," INDEX("g", HASH("sk"), ALL))));
    rejects(TABLE(GLOBAL(
        INDEX("g", HASH("b") "," HASH("b") "," HASH("b") "," HASH("b") "," HASH("b"), ALL))));
    rejects(TABLE(",'StreamSpecification':{'StreamEnabled':true}"));
}

static void ids(void **state) {
    (void)state;
    assert_string_equal(parse(TABLE(",'TableId':'0b1d-4E'")).id, "0b1d-4E");
    const struct definition first = parse(TABLE(",'TableArn':'a','CreationDateTime':1.5E9"));
    assert_int_equal(strspn(first.id, "0123456789abcdef"), 32);
    assert_string_equal(first.id,
                        parse(TABLE(",'TableArn':'a','CreationDateTime':1.5E9,'ItemCount':1")).id);
    assert_string_not_equal(first.id, parse(TABLE(",'TableArn':'a','CreationDateTime':1.6E9")).id);
    assert_string_not_equal(first.id, parse(TABLE(",'TableArn':'b','CreationDateTime':1.5E9")).id);
    /* These are not valid in a tag. */
    assert_int_equal(strlen(parse(TABLE(",'TableId':'a!'")).id), 32);
    assert_string_not_equal(parse(TABLE(",'TableId':'a!'")).id, parse(TABLE(",'TableId':'b!'")).id);
}

static void streams_and_settings(void **state) {
    (void)state;
    struct definition d =
        parse(TABLE(",'StreamSpecification':{'StreamEnabled':true,'StreamViewType':'NEW_IMAGE'},"
                    "'LatestStreamArn':'arn','Replicas':[{}],"
                    "'ProvisionedThroughput':{'ReadCapacityUnits':7,'WriteCapacityUnits':3},"
                    "'OnDemandThroughput':{'MaxWriteRequestUnits':9}"));
    assert_string_equal(d.stream_arn, "arn");
    assert_string_equal(d.stream_view, "NEW_IMAGE");
    assert_true(d.is_global && d.is_provisioned && d.table.has_maximum);
    assert_int_equal(d.table.provisioned_reads, 7);

    d = parse(TABLE(",'LatestStreamArn':'disabled','Replicas':[],'GlobalSecondaryIndexes':null,"
                    "'ProvisionedThroughput':{'ReadCapacityUnits':0,'WriteCapacityUnits':0},"
                    "'OnDemandThroughput':{'MaxWriteRequestUnits':-1}"));
    assert_string_equal(d.stream_arn, "");
    assert_false(d.is_global || d.is_provisioned || d.table.has_maximum);
}

static void create_requests(void **state) {
    (void)state;
    creates(
        TABLE(",'TableClassSummary':{'TableClass':'STANDARD'},'DeletionProtectionEnabled':false,"
              "'StreamSpecification':{'StreamEnabled':true,'StreamViewType':'NEW_IMAGE'}"),
        "[{'Key':'aws:stack','Value':'s'},{'Key':'tercet:migrating-from','Value':'id'}]", true,
        CREATE(ATTRIBUTE("pk", "S"), ""));
    creates(TABLE(",'TableClassSummary':{'TableClass':'STANDARD_INFREQUENT_ACCESS'},"
                  "'DeletionProtectionEnabled':true"),
            "[{'Key':'awsome'},{'Key':'aws\\u003ax'}]", true,
            CREATE(ATTRIBUTE("pk", "S"),
                   ",'TableClass':'STANDARD_INFREQUENT_ACCESS','DeletionProtectionEnabled':true,"
                   "'Tags':[{'Key':'awsome','Value':''}]"));
    /* An index that is being deleted takes its attribute with it. */
    creates(TABLE(GLOBAL(INDEX("old", HASH("sk"), "'IndexStatus':'DELETING'," ALL) "," INDEX(
                "new", HASH("b") "," HASH("pk"), "'IndexStatus':'CREATING'," INCLUDE("'z','a'")))),
            "[]", true,
            CREATE(ATTRIBUTE("pk", "S") "," ATTRIBUTE("b", "B"),
                   GLOBAL(INDEX("new", HASH("b") "," HASH("pk"), INCLUDE("'z','a'")))));
    creates(TABLE(LOCAL(INDEX("l", HASH("pk") "," RANGE("b"), INCLUDE("'a\\u0000b'")))), "[]", true,
            CREATE(ATTRIBUTE("pk", "S") "," ATTRIBUTE("b", "B"),
                   LOCAL(INDEX("l", HASH("pk") "," RANGE("b"), INCLUDE("'a\\u0000b'")))));
}

static void comparisons(void **state) {
    (void)state;
    compares(KEYED(RANGE("sk") "," HASH("pk"), ""), KEYED(HASH("pk") "," RANGE("sk"), ""), "");
    compares(TABLE(""), KEYED(HASH("pk") "," RANGE("sk"), ""),
             "the key is pk (S) in the source, but pk (S), sk (N, sort key) in the target");
    compares(TABLE(""),
             "{'TableName':'t','AttributeDefinitions':[" ATTRIBUTE(
                 "pk", "B") "],'KeySchema':[" HASH("pk") "]}",
             "the key is pk (S) in the source, but pk (B) in the target");
    compares(
        TABLE(GLOBAL(INDEX("g", HASH("b"), INCLUDE("'x','y'")) "," INDEX("h", HASH("sk"), ALL))),
        TABLE(GLOBAL(INDEX("h", HASH("sk"), ALL) "," INDEX("g", HASH("b"), INCLUDE("'y','x'")))),
        "");
    compares(TABLE(GLOBAL(INDEX("g", HASH("b"), INCLUDE("'a\\u0000x'")))),
             TABLE(GLOBAL(INDEX("g", HASH("b"), INCLUDE("'a\\u0000x','a\\u0000y'")))),
             "the global index g has b (B), projecting INCLUDE a\\u0000x in the source, but b (B), "
             "projecting INCLUDE a\\u0000x, a\\u0000y in the target");
    compares(
        TABLE(GLOBAL(INDEX("g", HASH("b") "," HASH("sk"), ALL))),
        TABLE(GLOBAL(INDEX("g", HASH("b") "," RANGE("sk"), ALL))),
        "the global index g has b (B), sk (N), projecting ALL in the source, but b (B), sk (N, "
        "sort key), projecting ALL in the target");
    compares(TABLE(LOCAL(INDEX("i", HASH("pk") "," RANGE("b"), ALL))),
             TABLE(GLOBAL(INDEX("i", HASH("pk") "," RANGE("b"), ALL))),
             "the local index i exists only in the source");
    compares(TABLE(""), TABLE(GLOBAL(INDEX("g", HASH("b"), ALL))),
             "the global index g exists only in the target");
}

static void warms(const char *description, uint64_t reads, uint64_t writes) {
    const struct definition d = parse(description);
    assert_int_equal(definition_warm(&d.table).reads, reads);
    assert_int_equal(definition_warm(&d.table).writes, writes);
    assert_int_equal(definition_needs_warm(&d), writes > 0);
}

static void warm_throughput(void **state) {
    (void)state;
    warms(TABLE(",'ItemCount':400000,'TableSizeBytes':40000000,"
                "'WarmThroughput':{'ReadUnitsPerSecond':12000,'WriteUnitsPerSecond':4000}"),
          0, 0);
    warms(TABLE(",'ItemCount':1000000"), 12000, 9000);
    warms(TABLE(",'ItemCount':400000,'TableSizeBytes':1000000000"), 12000, 10000);
    warms(TABLE(",'ProvisionedThroughput':{'ReadCapacityUnits':15000}"), 15000, 4000);
    warms(TABLE(",'WarmThroughput':{'ReadUnitsPerSecond':90000}"), 40000, 4000);
    warms(TABLE(",'ItemCount':9223372036854775807,'TableSizeBytes':9223372036854775807"), 12000,
          40000);

#define LARGE "'ItemCount':1200000," ALL
    const char *indexed =
        TABLE(LOCAL(INDEX("l", HASH("pk"), LARGE)) GLOBAL(INDEX("g", HASH("pk"), LARGE)));
    const struct definition d = parse(indexed);
    assert_true(definition_needs_warm(&d));
    creates(indexed, "[]", true,
            CREATE(ATTRIBUTE("pk", "S"), LOCAL(INDEX("l", HASH("pk"), ALL)) GLOBAL(INDEX(
                                             "g", HASH("pk"),
                                             ALL ",'WarmThroughput':{'ReadUnitsPerSecond':12000,"
                                                 "'WriteUnitsPerSecond':10000}"))));
    creates(indexed, "[]", false,
            CREATE(ATTRIBUTE("pk", "S"),
                   LOCAL(INDEX("l", HASH("pk"), ALL)) GLOBAL(INDEX("g", HASH("pk"), ALL))));
}

static void costs(const char *description, uint64_t copy, uint64_t verify) {
    const struct definition d = parse(description);
    assert_int_equal(definition_cost(&d).copy, copy);
    assert_int_equal(definition_cost(&d).verify, verify);
}

static void read_units(void **state) {
    (void)state;
    costs(TABLE(""), 1, 1);
    costs(TABLE(",'ItemCount':1000,'TableSizeBytes':100000"), 25, 25 + 1000);
    costs(TABLE(",'ItemCount':1000,'TableSizeBytes':4096000"), 1000, 1000 + 1000);
    costs(TABLE(",'ItemCount':1000,'TableSizeBytes':4097000"), 1001, 1001 + 2000);
}

#define VECTOR(attribute, dimensions, distance, rest)                                              \
    ",'VectorIndexes':[{'IndexName':'near','VectorAttribute':{'AttributeName':'" attribute         \
    "'},'Dimensions':" dimensions ",'DistanceFunction':'" distance "'," rest ALL "}]"
#define ELEMENT(name, role) "{'AttributeName':'" name "','SearchSchemaElementType':'" role "'}"
#define FILTER(name)        ELEMENT(name, "INLINE_FILTER")
#define SEARCHED(elements)  VECTOR("v", "2", "COSINE", "'SearchSchema':[" elements "],")
#define PLAIN_VECTOR        VECTOR("v", "2", "COSINE", "")
#define FOUR(x)             x "," x "," x "," x
#define VECTORS_DIFFER(source, target)                                                             \
    "the vector index near has v (2 dimensions, COSINE)" source                                    \
    ", projecting ALL in the source, but " target ", projecting ALL in the target"

static void vector_indexes(void **state) {
    (void)state;
    rejects(TABLE(VECTOR("", "2", "COSINE", "")));
    rejects(TABLE(VECTOR("v", "0", "COSINE", "")));
    rejects(TABLE(SEARCHED(FILTER("undefined"))));
    rejects(TABLE(SEARCHED(ELEMENT("b", "RANGE"))));
    rejects(TABLE(SEARCHED(FOUR(FOUR(FILTER("b")) "," FILTER("b")))));

    /* A vector index has no warm throughput, however large it is. */
    creates(TABLE(VECTOR("v", "2", "COSINE", "'ItemCount':100000000,'SearchSchema':[],")), "[]",
            true, CREATE(ATTRIBUTE("pk", "S"), PLAIN_VECTOR));
    creates(TABLE(SEARCHED(FILTER("sk") "," ELEMENT("b", "HASH"))), "[]", true,
            CREATE(DEFINED, SEARCHED(FILTER("sk") "," ELEMENT("b", "HASH"))));

    compares(TABLE(SEARCHED(FILTER("sk") "," FILTER("b"))),
             TABLE(SEARCHED(FILTER("b") "," FILTER("sk"))), "");
    compares(TABLE(PLAIN_VECTOR), TABLE(GLOBAL(INDEX("near", HASH("b"), ALL))),
             "the vector index near exists only in the source");
    compares(TABLE(PLAIN_VECTOR), TABLE(VECTOR("w", "2", "COSINE", "")),
             VECTORS_DIFFER("", "w (2 dimensions, COSINE)"));
    compares(TABLE(PLAIN_VECTOR), TABLE(VECTOR("v", "3", "COSINE", "")),
             VECTORS_DIFFER("", "v (3 dimensions, COSINE)"));
    compares(TABLE(PLAIN_VECTOR), TABLE(VECTOR("v", "2", "EUCLIDEAN", "")),
             VECTORS_DIFFER("", "v (2 dimensions, EUCLIDEAN)"));
    compares(TABLE(SEARCHED(FILTER("b"))), TABLE(SEARCHED(ELEMENT("b", "HASH"))),
             VECTORS_DIFFER(", b (B, filter)", "v (2 dimensions, COSINE), b (B)"));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(invalid_descriptions), cmocka_unit_test(ids),
        cmocka_unit_test(streams_and_settings), cmocka_unit_test(create_requests),
        cmocka_unit_test(comparisons),          cmocka_unit_test(warm_throughput),
        cmocka_unit_test(read_units),           cmocka_unit_test(vector_indexes),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    tc_arena_deinit(&arena);
    return failed;
}
