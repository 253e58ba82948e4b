#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "template/doc.h"
#include "template/plan.h"

#define LIST(...) ((const char *const[]){__VA_ARGS__, NULL})
#define KEY                                                                                        \
    "      AttributeDefinitions: [{AttributeName: id, AttributeType: S}]\n"                        \
    "      KeySchema: [{AttributeName: id, KeyType: HASH}]\n"
/* What follows these begins on line 7, or 5. */
#define TABLE  "Resources:\n  Orders:\n    Type: AWS::DynamoDB::Table\n    Properties:\n" KEY
#define GLOBAL "Resources:\n  Orders:\n    Type: AWS::DynamoDB::GlobalTable\n    Properties:\n" KEY
#define SIMPLE "Resources:\n  Orders:\n    Type: AWS::Serverless::SimpleTable\n    Properties:\n"

static struct template_plan plan;
static struct tc_buf outcome; /* the messages, and the calls if there is no error */

/* `user` is a list of paths and contents. */
static tc_err read_file(void *user, const char *path, size_t bytes_max, struct tc_buf *out,
                        const char **ret_why) {
    (void)bytes_max;
    for (const char *const *f = user; *f; f += 2) {
        if (strncmp(f[0], path, strlen(path)) == 0 && f[0][strlen(path)] == '/')
            return TC_ETYPE;
        if (strcmp(f[0], path) == 0) {
            tc_buf_append_str(out, f[1]);
            return TC_OK;
        }
    }
    *ret_why = "no such file";
    return TC_ENOTFOUND;
}

static size_t count_of(const char *const *list) {
    size_t count = 0;
    while (list && list[count])
        count++;
    return count;
}

static bool resolve_files(const char *const *paths, const char *const *files,
                          const char *const *parameters) {
    const struct template_input input = {.paths = paths,
                                         .path_count = count_of(paths),
                                         .parameters = parameters,
                                         .parameter_count = count_of(parameters),
                                         .region = "us-east-1",
                                         .account = "000000000000",
                                         .read = read_file,
                                         .user = (void *)files};
    template_plan_deinit(&plan);
    const bool ok = template_resolve(&input, &plan);
    tc_buf_clear(&outcome);
    for (size_t i = 0; i < plan.message_count; i++)
        tc_buf_printf(&outcome, "%s: %s: %s\n", plan.messages[i].place,
                      plan.messages[i].is_error ? "error" : "note", plan.messages[i].text);
    for (size_t i = 0; ok && i < plan.table_count; i++)
        for (size_t k = 0; k < plan.tables[i].call_count; k++)
            tc_buf_printf(&outcome, "%s %s\n", plan.tables[i].calls[k].operation,
                          plan.tables[i].calls[k].body);
    for (size_t i = 0; i < outcome.len; i++) /* so that expectations need no escapes */
        if (outcome.data[i] == '"')
            outcome.data[i] = '\'';
    tc_buf_append_u8(&outcome, 0);
    return ok;
}

static bool resolve(const char *text, const char *const *parameters) {
    return resolve_files(LIST("t"), LIST("t", text), parameters);
}

static void expect(const char *part) {
    if (strstr((const char *)outcome.data, part) == NULL)
        fail_msg("expected %s\nin %s", part, outcome.data);
}

static void expect_no(const char *part) {
    if (strstr((const char *)outcome.data, part))
        fail_msg("did not expect %s\nin %s", part, outcome.data);
}

static void accepts(const char *text, const char *part) {
    const bool ok = resolve(text, NULL);
    expect(part);
    assert_true(ok);
}

static void rejects(const char *text, const char *part) {
    const bool ok = resolve(text, NULL);
    expect(part);
    assert_false(ok);
}

/* ---- files */

static void json_that_yaml_rejects(void **state) {
    (void)state;
    accepts("\xef\xbb\xbf{\r\n\t\"Resources\": {\"Orders\"\r\n\t: {\"Type\": "
            "\"AWS::Serverless::SimpleTable\",\r\n\t\t\"Properties\": {\"Tags\": {\"a\\/b\": "
            "\"\\ud83d\\ude00\", \"n\": 1.50}}}}}",
            "[{'Key':'a/b','Value':'\xf0\x9f\x98\x80'},{'Key':'n','Value':'1.50'}]");
    accepts("{Resources: {Orders: {Type: AWS::Serverless::SimpleTable}}}", "'TableName':'Orders'");
    rejects("{\n\"Resources\": {\n\"A\": {}\n\"B\": {}}}", "t:4: error: invalid JSON");
    rejects("{\n\"Resources\": {\n", "t:2: error: invalid JSON: the file ends too early");
    rejects("{\"Resources\": {\"a\\u0000\": 1}}", "t:1: error: the text contains");
}

static void encodings(void **state) {
    (void)state;
    static const char utf16[] = "\xff\xfe"
                                "a\0:\0 \0\xe9\0\r\0\n\0b\0:\0 \0c\0";
    struct tc_arena arena = {0};
    size_t western_line;
    const struct doc *d = doc_parse(&arena, "t", tc_slice(utf16, sizeof utf16 - 1), &western_line);
    assert_string_equal(doc_get_text(d, "a"), "\xc3\xa9");
    assert_int_equal(doc_get(d, "b")->at.line, 2);
    tc_arena_deinit(&arena);
    accepts(SIMPLE "      Tags: {a: caf\xe9 noir}\n", "'caf\xc3\xa9 noir'");
    expect("t:5: note: the file is not UTF-8");
}

static void yaml_mistakes(void **state) {
    (void)state;
    rejects("A:\xc2\xa0x\nB: y\n", "t:1: error: invalid YAML: the line has a no-break space");
    rejects("```yaml\n", "t:1: error: invalid YAML: the line is a Markdown code fence");
    rejects("", "t: error: the file is empty");
    rejects("Resources:\n\tA: 1\n", "t:2: error: invalid YAML: the line is indented with a tab");
    accepts(SIMPLE "\t\n      TableName: abc\t\n---\n", "'abc'");
    rejects(SIMPLE "---\nResources: {}\n", "t:6: error: a second YAML document");
    rejects(SIMPLE "      TableName: a\n      TableName: b\n",
            "t:6: error: TableName is already defined on line 5");
    accepts(SIMPLE "  Other: {Type: A::B::C, Properties: {a: 1, a: 2}}\n", "CreateTable");
    rejects(TABLE "    Tags: []\n", "t:7: error: 'Tags' is not an attribute of a resource");
    rejects(TABLE "Other:\n  Type: AWS::DynamoDB::Table\n", "t:7: error: 'Other' is not a section");
    rejects("Resources:\n  A:\n    Type: A::B::C\n    B: {Type: AWS::Serverless::SimpleTable}\n",
            "t:2: error: A has a table inside it");
    accepts(SIMPLE "  Trail: {Type: A::B::C, Properties: {D: [{Type: AWS::DynamoDB::Table, Values: "
                   "[]}]}}\n",
            "CreateTable");
    rejects("Resources: {A: {Type: AWS::DynamoDb::Table}}", "is not a resource type");
    rejects("Resources: {A: {Type: AWS::S3::Bucket}}", "t: error: found no AWS::DynamoDB::Table");
    rejects("service: shop\nresources: {}\n", "serverless package");
}

static void anchors_and_limits(void **state) {
    (void)state;
    struct tc_buf text = {0};
    accepts("Metadata: {a: &a {x: 1, y: 2}, b: &b {y: 3, z: 4}}\n" SIMPLE
            "      Tags: {<<: [*a, *b], x: 5}\n",
            "[{'Key':'x','Value':'5'},{'Key':'y','Value':'2'},{'Key':'z','Value':'4'}]");
    rejects("Resources: &a {b: *a}", "t:1: error: the alias *a has no complete anchor");
    tc_buf_append_str(&text, "a0: &a0 [x, x]\n");
    for (int i = 1; i < 70; i++)
        tc_buf_printf(&text, "a%d: &a%d [*a%d, *a%d]\n", i, i, i - 1, i - 1);
    rejects((const char *)text.data, "more than 500000 values, counting aliases");
    for (int json = 0; json < 2; json++) {
        tc_buf_clear(&text);
        for (int i = 0; i < 500; i++)
            tc_buf_printf(&text, "%s", json ? "{\"a\":" : "[");
        rejects((const char *)text.data, "nested more than 100 deep");
    }
    tc_buf_clear(&text);
    tc_buf_append_str(&text, SIMPLE "    Condition: c60\nConditions:\n  c0: !Equals [a, a]\n");
    for (int i = 1; i <= 60; i++)
        tc_buf_printf(&text, "  c%d: !And [!Condition c%d, !Condition c%d]\n", i, i - 1, i - 1);
    rejects((const char *)text.data, "takes too long to evaluate");
    rejects(SIMPLE "      TableName: !Sub ${Orders}\n", "t:5: error: this value refers to itself");
    rejects(SIMPLE "    Condition: c\nConditions: {c: !Condition c}\n", "refers to itself");
    tc_buf_deinit(&text);
}

/* ---- functions */

static const char *with_tag(const char *expression) {
    static struct tc_buf text;
    tc_buf_clear(&text);
    tc_buf_printf(&text,
                  SIMPLE "      Tags:\n        a: %s\n"
                         "  Key: {Type: AWS::KMS::Key}\n"
                         "Parameters:\n"
                         "  Stage: {Type: String, Default: dev, AllowedValues: [dev, prod]}\n"
                         "  Zones: {Type: CommaDelimitedList, Default: 'a, b ,c'}\n"
                         "  Flag: {Type: String, Default: True}\n"
                         "  Open: {Type: String}\n"
                         "  Ssm: {Type: 'AWS::SSM::Parameter::Value<String>', Default: /a}\n"
                         "Mappings: {M: {dev: {k: v}}}\n"
                         "Conditions:\n"
                         "  Dev: !Equals [!Ref Stage, dev]\n"
                         "  On: !Equals [!Ref Flag, 'true']\n"
                         "  Doubt: !Equals [!Ref Open, x]\n"
                         "  Any: !Or [!Condition Doubt, !Condition Dev]\n"
                         "  All: !And [!Condition Doubt, !Not [!Condition Dev]]\n",
                  expression);
    return (const char *)text.data;
}

static void functions(void **state) {
    (void)state;
    static const char *const cases[][2] = {
        {"!Sub '${Stage}-${AWS::Region}-${!x}-${ Orders }'", "'dev-us-east-1-${x}-Orders'"},
        {"!Sub ['${a}${Stage}', {a: !Ref 'AWS::StackName', b: !Ref Open, Stage: 1}]", "'local1'"},
        {"!Join ['+', !Ref Zones]", "'a+b+c'"},
        {"!Join ['+', [a, !Ref 'AWS::NoValue', b]]", "'a+b'"},
        {"!Select ['2', !Split ['--', 'a----c']]", "'Value':'c'"},
        {"!Select [0, [x, !Ref Open]]", "'Value':'x'"},
        {"!FindInMap [M, !Ref Stage, k]", "'Value':'v'"},
        {"!FindInMap [M, qa, k, DefaultValue: d]", "'Value':'d'"},
        {"!If [On, x, !Ref Open]", "'Value':'x'"},
        {"!If [Any, x, y]", "'Value':'x'"},
        {"!If [All, x, y]", "'Value':'y'"},
        {"!GetAtt Orders.Arn", "'arn:aws:dynamodb:us-east-1:000000000000:table/Orders'"},
        {"{'Fn::GetAtt': [Orders, Arn]}", "table/Orders'"},
        {"!Base64 abc", "'YWJj'"},
        {"{'Fn::Length': !Ref Zones}", "'Value':'3'"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        accepts(with_tag(cases[i][0]), cases[i][1]);
    assert_false(plan.uses_account);
    accepts(with_tag("!Ref AWS::AccountId"), "'000000000000'");
    assert_true(plan.uses_account);
    assert_string_equal(plan.skipped, "1 AWS::KMS::Key");
}

static void unresolved_values(void **state) {
    (void)state;
    static const char *const supplied[][3] = {
        {"!Ref Open", "t:6: error: Open is a parameter without a default", "Open=x=y"},
        {"!Ref Ssm", "t:6: error: Ssm is a parameter that is stored in Systems", "Ssm=x=y"},
        {"!Ref Key", "--parameter Key=VALUE", "Key=x=y"},
        {"!Sub ${Key.Arn}", "--parameter Key.Arn=VALUE", "Key.Arn=x=y"},
        {"!ImportValue a:b", "t:6: error: a:b is not exported", "a:b=x=y"},
        {"!Sub 'x{{resolve:ssm:/${Stage}}}'", "--parameter '{{resolve:ssm:/dev}}=VALUE'",
         "{{resolve:ssm:/dev}}==y"},
    };
    for (size_t i = 0; i < sizeof supplied / sizeof *supplied; i++) {
        rejects(with_tag(supplied[i][0]), supplied[i][1]);
        assert_true(resolve(with_tag(supplied[i][0]), LIST(supplied[i][2])));
        expect("'Value':'x=y'");
    }
    rejects(with_tag("!If [Doubt, a, b]"), "t:18: error: Open is a parameter");
    rejects(with_tag("!Ref Stag"), "t:6: error: Stag is neither a parameter nor a resource");
    rejects(with_tag("!If [No, a, b]"), "the condition No is not defined");
    rejects(with_tag("!FindInMap [M, qa, k]"), "t:6: error: Mappings.M has no key 'qa'");
    rejects(with_tag("!Select [3, !Ref Zones]"), "the index 3, but a list of 3");
    rejects(with_tag("!Join [a]"), "Fn::Join takes [SEPARATOR, LIST]");
    rejects(with_tag("!Sub '${a'"), "no closing brace");
    rejects(with_tag("!GetAZs ''"), "t:6: error: Fn::GetAZs is not supported");
    rejects(
        "Resources:\n  Fn::ForEach::T: [N, [a], {'T${N}': {Type: AWS::Serverless::SimpleTable}}]",
        "t:2: error: Fn::ForEach::T is not supported");
}

static void parameters(void **state) {
    (void)state;
    const char *text = with_tag("!Ref Stage");
    assert_true(resolve(text, LIST("Stage=qa", "Stage=prod", "Open=unused", "Orders=other")));
    expect("'Value':'prod'");
    expect("'TableName':'other'");
    assert_false(resolve(text, LIST("Stage=qa")));
    expect("t:9: error: 'qa' is not among the AllowedValues of Stage");
    assert_false(resolve(text, LIST("stage=prod")));
    expect("--parameter: error: no template takes a value for stage");
    assert_false(resolve(text, LIST("Stage")));
    expect("is not of the form NAME=VALUE");
}

/* ---- properties */

static void conversions(void **state) {
    (void)state;
    accepts(TABLE
            "      ProvisionedThroughput: {ReadCapacityUnits: '05', WriteCapacityUnits: 2.0}\n"
            "      DeletionProtectionEnabled: 'True'\n"
            "      SSESpecification: {SSEEnabled: no}\n"
            "      TimeToLiveSpecification: {Enabled: false}\n"
            "      GlobalSecondaryIndexes: []\n"
            "      Tags: !Ref AWS::NoValue\n",
            "'KeyType':'HASH'}],'ProvisionedThroughput':{'ReadCapacityUnits':5,"
            "'WriteCapacityUnits':2},'DeletionProtectionEnabled':true}\n");
    assert_int_equal(plan.tables[0].call_count, 1);
    accepts(TABLE "      BillingMode: PAY_PER_REQUEST\n"
                  "      ProvisionedThroughput: {ReadCapacityUnits: 0, WriteCapacityUnits: 0}\n",
            "'BillingMode':'PAY_PER_REQUEST'}\n");
    rejects(TABLE "      OnDemandThroughput: {MaxReadRequestUnits: 1.5}\n"
                  "      DeletionProtectionEnabled: 1\n"
                  "      BillingMode: ON_DEMAND\n"
                  "      Tags:\n"
                  "      Streams: true\n"
                  "      StreamSpecification: {}\n"
                  "      VectorIndexes: [{}]\n"
                  "      TableName: a b\n",
            "t:7: error: MaxReadRequestUnits must be an integer, not '1.5'");
    expect("t:8: error: DeletionProtectionEnabled must be true or false");
    expect("t:9: error: BillingMode must be one of PROVISIONED, PAY_PER_REQUEST");
    expect("t:10: error: Tags must be a list");
    expect("t:11: error: 'Streams' is not a property of AWS::DynamoDB::Table");
    expect("t:12: error: StreamSpecification needs the property StreamViewType");
    expect("t:13: error: VectorIndexes needs the property Dimensions");
    expect("t:14: error: 'a b' is not a table name");
    rejects("Resources:\n  Orders: {Type: AWS::DynamoDB::Table}",
            "t:2: error: AWS::DynamoDB::Table needs");
}

static void properties_with_notes(void **state) {
    (void)state;
    accepts(TABLE "      SSESpecification: {SSEEnabled: true, KMSMasterKeyId: !Ref Key}\n"
                  "      KinesisStreamSpecification: {StreamArn: !GetAtt Key.Arn}\n"
                  "      ResourcePolicy: {PolicyDocument: {Statement: [{Effect: Allow, Principal: "
                  "{AWS: !GetAtt Key.Arn}}]}}\n"
                  "  Key: {Type: A::B::C}\n",
            "'SSESpecification':{'Enabled':true}}\n");
    expect("t:7: note: Orders: the default KMS key is used");
    expect("t:8: note: Orders: changes are not sent to Kinesis");
    expect("t:9: note: Orders: the policy omits a grant");
    rejects(TABLE "      ResourcePolicy: {PolicyDocument: {Statement: [{Effect: Deny, Principal: "
                  "{AWS: !GetAtt Key.Arn}}]}}\n"
                  "  Key: {Type: A::B::C}\n",
            "t:7: error: Key.Arn is known only after a deployment");
    accepts(TABLE "      ImportSourceSpecification: {S3BucketSource: {S3Bucket: !Ref B}, "
                  "InputFormat: CSV, InputFormatOptions: {Csv: {HeaderList: [id, b]}}}\n"
                  "Transform: [AWS::LanguageExtensions, Mine]\n",
            "t:8: note: the macro Mine is not run");
    assert_string_equal(plan.tables[0].import_place, "t:7");
    assert_string_equal(plan.tables[0].csv_columns, "id,b");
}

static void global_tables(void **state) {
    (void)state;
    static const char text[] =
        GLOBAL "      MultiRegionConsistency: STRONG\n"
               "      WriteProvisionedThroughputSettings:\n"
               "        WriteCapacityAutoScalingSettings: {MinCapacity: 1, SeedCapacity: 2, "
               "MaxCapacity: 9, TargetTrackingScalingPolicyConfiguration: {TargetValue: 62.5}}\n"
               "      Replicas:\n"
               "        - {Region: eu-west-1, ReadProvisionedThroughputSettings: "
               "{ReadCapacityUnits: 3}}\n"
               "        - {Region: us-east-1, ReadProvisionedThroughputSettings: "
               "{ReadCapacityUnits: 4}}\n";
    accepts(text, "{'ReadCapacityUnits':4,'WriteCapacityUnits':2}}\nRegisterScalableTarget "
                  "{'ServiceNamespace':'dynamodb','ResourceId':'table/Orders','ScalableDimension':"
                  "'dynamodb:table:WriteCapacityUnits','MinCapacity':1,'MaxCapacity':9}");
    expect("{'TargetValue':62.5,'PredefinedMetricSpecification':{'PredefinedMetricType':"
           "'DynamoDBWriteCapacityUtilization'}}");
    expect("t:7: note: MultiRegionConsistency is not applied");
    expect("only the replica in us-east-1 is created");
    assert_true(resolve(text, LIST("AWS::Region=ap-south-1")));
    expect("'ReadCapacityUnits':3");
    expect("has no replica in ap-south-1, and gets the settings of eu-west-1");
    rejects(GLOBAL "      Replicas: [{Region: a, GlobalSecondaryIndexes: [{IndexName: i}]}]\n",
            "t:7: error: the table has no global index i");
}

static void scaling_resources(void **state) {
    (void)state;
    accepts(
        SIMPLE
        "  Policy:\n"
        "    Type: AWS::ApplicationAutoScaling::ScalingPolicy\n"
        "    Properties:\n"
        "      {PolicyName: p, PolicyType: TargetTrackingScaling, ScalingTargetId: !Ref T,\n"
        "       TargetTrackingScalingPolicyConfiguration: {TargetValue: '70',\n"
        "         PredefinedMetricSpecification: {PredefinedMetricType: M}}}\n"
        "  T:\n"
        "    Type: AWS::ApplicationAutoScaling::ScalableTarget\n"
        "    Properties:\n"
        "      {ServiceNamespace: dynamodb, ResourceId: !Sub 'table/${Orders}', RoleARN: !Ref R,\n"
        "       ScalableDimension: D, MinCapacity: 1, MaxCapacity: 9}\n"
        "  Other:\n"
        "    Type: AWS::ApplicationAutoScaling::ScalableTarget\n"
        "    Properties: {ServiceNamespace: ecs, ResourceId: !Ref R}\n",
        "'MaxCapacity':9}\nPutScalingPolicy {'ServiceNamespace':'dynamodb','ResourceId':"
        "'table/Orders','ScalableDimension':'D','PolicyName':'p'");
    assert_string_equal(plan.skipped, "1 AWS::ApplicationAutoScaling::ScalableTarget");
}

static void sam_globals(void **state) {
    (void)state;
#define GLOBALS "Globals: {SimpleTable: {SSESpecification: {SSEEnabled: true, SSEType: KMS}}}\n"
    accepts(GLOBALS SIMPLE "      SSESpecification: {KMSMasterKeyId: k}\n",
            "'BillingMode':'PAY_PER_REQUEST','SSESpecification':{'Enabled':true,'SSEType':'KMS',"
            "'KMSMasterKeyId':'k'}");
    accepts(GLOBALS SIMPLE "      PrimaryKey: {Name: n, Type: Binary}\n    IgnoreGlobals: '*'\n",
            "{'AttributeName':'n','AttributeType':'B'}");
    expect_no("SSE");
}

/* ---- several files */

static void nested_stacks_and_exports(void **state) {
    (void)state;
    static const char parent[] =
        "Resources:\n"
        "  Data: {Type: AWS::Serverless::Application, Properties: {Location: ./data/t, "
        "Parameters: {P: !Ref 'AWS::StackName'}}}\n"
        "  Far: {Type: AWS::CloudFormation::Stack, Properties: {TemplateURL: 'https://a/b'}}\n"
        "  Copy: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: !Sub "
        "'${Data.Outputs.O}2'}}\n";
    static const char child[] =
        "Parameters: {P: {Type: String}}\n" SIMPLE "      Tags: {p: !Ref P}\n"
        "Outputs: {O: {Value: !Ref Orders, Export: {Name: !Sub '${P}-e'}}}\n";
    assert_true(resolve_files(LIST("d/t", "u"),
                              LIST("d/t", parent, "d/data/t", child, "u",
                                   SIMPLE "      Tags: {e: !ImportValue local-e}\n"),
                              NULL));
    expect("'TableName':'Data-Orders2'");
    expect("{'Key':'p','Value':'local'}");
    expect("{'Key':'e','Value':'Data-Orders'}");
    expect("d/t:3: note: the nested stack Far is not a local file");
    assert_false(resolve_files(LIST("d/t"), LIST("d/t", parent), NULL));
    expect("d/t:2: error: cannot read d/data/t: no such file");
    assert_false(resolve_files(LIST("d"), LIST("d/t", parent), NULL));
    expect("d is a directory without manifest.json");
    rejects("Resources: {A: {Type: AWS::CloudFormation::Stack, Properties: {TemplateURL: t}}}",
            "stacks are nested more than 10 deep");
}

static void repeated_names(void **state) {
    (void)state;
    assert_true(resolve_files(LIST("a", "b"), LIST("a", SIMPLE, "b", SIMPLE), NULL));
    assert_int_equal(plan.table_count, 1);
    assert_false(resolve_files(LIST("a", "b"), LIST("a", SIMPLE, "b", TABLE), NULL));
    expect("b:2: error: Orders is defined differently at a:2");
}

/* ---- existing tables */

static void compares(const char *more, enum template_match match, const char *why) {
    struct tc_buf description = {0}, text = {0};
    tc_buf_printf(&description,
                  "{'AttributeDefinitions':[{'AttributeName':'id','AttributeType':'S'}],"
                  "'KeySchema':[{'KeyType':'HASH','AttributeName':'id'}]%s}",
                  more);
    for (size_t i = 0; i < description.len; i++)
        if (description.data[i] == '\'')
            description.data[i] = '"';
    assert_int_equal(template_compare(&plan.tables[0], tc_buf_slice(&description), &text), match);
    tc_buf_append_u8(&text, 0);
    assert_string_equal((const char *)text.data, why);
    tc_buf_deinit(&description);
    tc_buf_deinit(&text);
}

static void comparison(void **state) {
    (void)state;
#define INDEX                                                                                      \
    ",'GlobalSecondaryIndexes':[{'IndexName':'i','KeySchema':[{'AttributeName':'id','KeyType':"    \
    "'HASH'}],'Projection':{'ProjectionType':'INCLUDE','NonKeyAttributes':['a','b']}}]"
    accepts(TABLE
            "      GlobalSecondaryIndexes: [{IndexName: i, KeySchema: [{AttributeName: id, "
            "KeyType: HASH}], Projection: {ProjectionType: INCLUDE, NonKeyAttributes: [b, a]}}]",
            "CreateTable");
    compares(INDEX, TEMPLATE_MATCHES, "");
    compares("", TEMPLATE_SCHEMA_DIFFERS,
             "the global index i is absent in the table, but id (S, HASH) projecting INCLUDE a b "
             "in the template");
    accepts(SIMPLE, "CreateTable");
    compares(INDEX, TEMPLATE_SCHEMA_DIFFERS,
             "the global index i is id (S, HASH) projecting INCLUDE a b in the table, but absent "
             "in the template");
    compares("", TEMPLATE_SETTINGS_DIFFER,
             "the billing mode is PROVISIONED in the table, but PAY_PER_REQUEST in the template");
    accepts(SIMPLE "      PrimaryKey: {Name: id, Type: Number}\n", "CreateTable");
    compares("", TEMPLATE_SCHEMA_DIFFERS,
             "the key is id (S, HASH) in the table, but id (N, HASH) in the template");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(json_that_yaml_rejects),
        cmocka_unit_test(encodings),
        cmocka_unit_test(yaml_mistakes),
        cmocka_unit_test(anchors_and_limits),
        cmocka_unit_test(functions),
        cmocka_unit_test(unresolved_values),
        cmocka_unit_test(parameters),
        cmocka_unit_test(conversions),
        cmocka_unit_test(properties_with_notes),
        cmocka_unit_test(global_tables),
        cmocka_unit_test(scaling_resources),
        cmocka_unit_test(sam_globals),
        cmocka_unit_test(nested_stacks_and_exports),
        cmocka_unit_test(repeated_names),
        cmocka_unit_test(comparison),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    template_plan_deinit(&plan);
    tc_buf_deinit(&outcome);
    return failed;
}
