/* The requests of the bit-flips scenario, and the hops of each. In their texts, @ stands for the
 * number of the attempt, and $ for the stream iterator or backup ARN. */
#include "sim/suite/flips/flips.h"

#include "base/checksum.h"
#include "sim/suite/global/regions.h"

#define KEY_VALUE   "{'S':'" FLIP_INTACT "'}"
#define VALUE       "{'S':'" FLIP_INTACT "@'}"
#define OTHER_KEY   "{'S':'" FLIP_INTACT "-too'}"
#define KEY         "{'k':" KEY_VALUE "}"
#define ITEM        "{'k':" KEY_VALUE ",'v':" VALUE "}"
#define PUT(table)  "{'TableName':'" table "','Item':" ITEM "}"
#define GET(table)  "{'TableName':'" table "','Key':" KEY "}"
#define SCAN(table) "{'TableName':'" table "'}"
#define UPDATE                                                                                     \
    "'TableName':'plain','Key':" KEY                                                               \
    ",'UpdateExpression':'SET v = :v','ExpressionAttributeValues':{':v':" VALUE "}"
#define FAILING                                                                                    \
    "{'TableName':'plain','Key':" KEY ",'ConditionExpression':'attribute_not_exists(k)','"         \
    "ReturnValuesOnConditionCheckFailure':'ALL_OLD'}"
#define SET                                                                                        \
    "{'Statement':'UPDATE plain SET v = ? WHERE k = ?','Parameters':[" VALUE "," KEY_VALUE "]}"
#define SELECT "{'Statement':'SELECT * FROM plain WHERE k = ?','Parameters':[" KEY_VALUE "]}"
#define TABLE(name, attributes)                                                                    \
    "'TableName':'" name                                                                           \
    "','BillingMode':'PAY_PER_REQUEST','KeySchema':[{'AttributeName':'k','KeyType':'HASH'}],'"     \
    "AttributeDefinitions':[{'AttributeName':'k','AttributeType':'S'}" attributes "]"

#define REQUEST(type) "router/holds/input router/sends/" type " storage/unpacks/" type " "
#define WRITE(type)   REQUEST(type) "storage/evaluates/ItemRequest storage/encodes/entry "
#define REPLY(type)   "router/unpacks/" type " router/renders/item "
#define FILL          "backup/sends/FillRequest storage/unpacks/FillRequest storage/encodes/entry"

enum {
    SETTLE_MS = 200,
};

struct trial {
    const char *operation;
    const char *request;
    const char *hops;
    const char *scan; /* must come to show the new value; NULL: the response must have an item */
    uint32_t scan_region;
    bool has_both_items; /* the scan or the response need only show KEY and OTHER_KEY */
};

static const struct trial item_trials[] = {
    {"PutItem", PUT("plain"), WRITE("ItemRequest"), .scan = SCAN("plain")},
    {"UpdateItem", "{" UPDATE ",'ReturnValues':'ALL_OLD'}", WRITE("ItemRequest") REPLY("ItemReply"),
     .scan = SCAN("plain")},
    {"BatchWriteItem",
     "{'RequestItems':{'plain':[{'PutRequest':{'Item':" ITEM
     "}}],'other':[{'DeleteRequest':{'Key':" KEY "}}]}}",
     WRITE("ItemRequest"), .scan = SCAN("plain")},
    {"TransactWriteItems", "{'TransactItems':[{'Put':" PUT("other") "},{'Update':{" UPDATE "}}]}",
     WRITE("TxnRequest") "router/unpacks/TxnReply", .scan = SCAN("plain")},
    {"ExecuteStatement", SET, REQUEST("ItemRequest"), .scan = SCAN("plain")},
    {"BatchExecuteStatement", "{'Statements':[" SET "]}", REQUEST("ItemRequest"),
     .scan = SCAN("plain")},
    {"ExecuteTransaction", "{'TransactStatements':[" SET "]}", REQUEST("TxnRequest"),
     .scan = SCAN("plain")},
    {"GetItem", GET("plain"), .hops = REQUEST("ItemRequest") REPLY("ItemReply")},
    {"BatchGetItem", "{'RequestItems':{'plain':{'Keys':[" KEY "]}}}",
     .hops = REQUEST("ItemRequest") REPLY("ItemReply")},
    {"TransactGetItems", "{'TransactItems':[{'Get':" GET("plain") "}]}",
     .hops = REQUEST("TxnRequest") REPLY("TxnReply")},
    {"Query",
     "{'TableName':'plain','KeyConditionExpression':'k = "
     ":k','ExpressionAttributeValues':{':k':" KEY_VALUE "}}",
     .hops = REQUEST("RangeRequest") REPLY("RangeReply")},
    {"Scan", SCAN("plain"), .hops = REPLY("RangeReply"), .has_both_items = true},
    {"ExecuteStatement", SELECT, .hops = REPLY("ItemReply")},
    {"ExecuteStatement",
     "{'Statement':'SELECT * FROM plain WHERE k IN [?, ?]','Parameters':[" KEY_VALUE "," OTHER_KEY
     "]}",
     .hops = REPLY("RangeReply") "router/holds/output", .has_both_items = true},
    {"BatchExecuteStatement", "{'Statements':[" SELECT "]}", .hops = REPLY("ItemReply")},
    {"DeleteItem", FAILING, .hops = REQUEST("ItemRequest") REPLY("ItemReply")},
    {"TransactWriteItems", "{'TransactItems':[{'Delete':" FAILING "}]}", .hops = REPLY("TxnReply")},
    {"PutItem", PUT("indexed"),
     "storage/sends/IndexRequest storage/unpacks/IndexRequest storage/encodes/entry",
     .scan = "{'TableName':'indexed','IndexName':'by-v'}"},
    {"ImportTable",
     "{'S3BucketSource':{'S3Bucket':'exports','S3KeyPrefix':'input@/"
     "'},'InputFormat':'DYNAMODB_JSON','TableCreationParameters':{" TABLE("copy@", "") "}}",
     FILL, .scan = SCAN("copy@")},
    {"StartBulkPutItems",
     "{'TableName':'plain','InputS3Configuration':{'S3Bucket':'exports','S3KeyPrefix':'input@/"
     "','InputFormat':'DYNAMODB_JSON'},'OutputS3Configuration':{'S3Bucket':'exports','OutputType':["
     "'ERROR']}}",
     "backup/sends/ItemRequest storage/unpacks/ItemRequest", .scan = SCAN("plain")},
};
static const struct trial restore_trial = {"RestoreTableFromBackup",
                                           "{'BackupArn':'$','TargetTableName':'copy@'}", FILL,
                                           SCAN("copy@"), .has_both_items = true};
static const struct trial stream_trial = {
    "GetRecords", "{'ShardIterator':'$','Limit':1}",
    .hops = "streams/holds/entry streams/sends/GetRecordsReply " REPLY("GetRecordsReply")};
static const struct trial region_trial = {
    "PutItem", PUT("other"),
    "storage/unpacks/GroupReply replicator/unpacks/GroupReply replicator/sends/RegionRequest "
    "replicator/unpacks/RegionRequest replicator/sends/GroupRequest storage/unpacks/GroupRequest "
    "storage/encodes/entry",
    SCAN("other"), .scan_region = 1};

static struct life_call call;
static struct tc_buf argument;
static unsigned attempt;

/* Return a string that is valid until `b` changes. */
static const char *expand(struct tc_buf *b, const char *text) {
    tc_buf_clear(b);
    for (; *text; text++)
        if (*text == '@')
            tc_buf_printf(b, "%05u", attempt);
        else if (*text == '$')
            tc_buf_append_slice(b, tc_buf_slice(&argument));
        else
            tc_buf_append_u8(b, (uint8_t)(*text == '\'' ? '"' : *text));
    tc_buf_append_u8(b, 0);
    return (const char *)b->data;
}

static void send_request(const char *operation, const char *request) {
    struct tc_buf b = {0};
    (void)life_call(&call, operation, "%s", expand(&b, request));
    tc_buf_deinit(&b);
    if (life_call_contains(&call, FLIP_DAMAGED))
        suite_fail(life.suite, "%s returns damaged data", operation);
}

/* Repeat a request until its response contains the text. */
static void await_text(const char *operation, const char *request, const char *text) {
    const uint64_t since_ns = life.suite->now_ns;
    struct tc_buf b = {0};
    do {
        send_request(operation, request);
    } while (!life_call_contains(&call, expand(&b, text)) &&
             life_poll(since_ns, "%s %s lacks %s: %.*s", operation, request, text,
                       TC_SLICE_ARGS(tc_buf_slice(&call.response))));
    tc_buf_deinit(&b);
}

static void set_argument(const char *path) {
    tc_buf_clear(&argument);
    tc_buf_append_slice(&argument, life_call_get(&call, path));
}

static bool has_items(const struct trial *t) {
    if (!t->has_both_items)
        return life_call_contains(&call, FLIP_INTACT);
    return life_call_contains(&call, FLIP_INTACT "\"") &&
           life_call_contains(&call, FLIP_INTACT "-too");
}

static void run_attempt(const struct trial *t) {
    struct tc_buf name = {0}, line = {0};
    attempt++;
    if (strstr(t->request, "input@"))
        life_bucket_put(expand(&name, "input@/items"),
                        tc_slice_str(expand(&line, "{'Item':" ITEM "}\n")));
    tc_buf_deinit(&name);
    tc_buf_deinit(&line);
    send_request(t->operation, t->request);
    if (t->scan ? !call.ok : !has_items(t))
        suite_fail(life.suite, "%s fails: %.*s", t->operation,
                   TC_SLICE_ARGS(tc_buf_slice(&call.response)));
    if (t->scan == NULL)
        return;
    REGIONS_IN(t->scan_region) {
        if (t->has_both_items) {
            await_text("Scan", t->scan, FLIP_INTACT "'");
            await_text("Scan", t->scan, FLIP_INTACT "-too");
        } else {
            await_text("Scan", t->scan, FLIP_INTACT "@");
        }
    }
    life_sleep_ms(SETTLE_MS);
}

/* Flip a bit the first time that the data passes the hop, then the second time, and so on. */
static void run_hop(const struct trial *t, struct tc_slice hop) {
    bool flipped = true;
    for (unsigned skip = 0; flipped && life_ok(); skip++) {
        const uint64_t mismatches = tc_checksum_mismatches();
        suite_trace(life.suite, "---- %s, pass %u of %.*s", t->operation, skip, TC_SLICE_ARGS(hop));
        flip_arm(hop, skip);
        run_attempt(t);
        flipped = flip_disarm();
        if (!flipped && skip == 0)
            suite_fail(life.suite, "%s does not pass %.*s", t->operation, TC_SLICE_ARGS(hop));
        if (flipped && tc_checksum_mismatches() == mismatches)
            suite_fail(life.suite, "%s: a flip at %.*s is not reported", t->operation,
                       TC_SLICE_ARGS(hop));
    }
}

static void run_trial(const struct trial *t) {
    for (struct tc_slice rest = tc_slice_str(t->hops); rest.len > 0;)
        run_hop(t, tc_slice_cut(&rest, ' '));
}

static void create_tables(void) {
    send_request("CreateTable", "{" TABLE("plain", "") "}");
    send_request("CreateTable",
                 "{" TABLE("other", "") ",'StreamSpecification':{'StreamEnabled':true,'"
                                        "StreamViewType':'NEW_AND_OLD_IMAGES'}}");
    send_request(
        "CreateTable",
        "{" TABLE(
            "indexed",
            ",{'AttributeName':'v','AttributeType':'S'}") ",'GlobalSecondaryIndexes':[{'IndexName':"
                                                          "'by-v','Projection':{'ProjectionType':'"
                                                          "ALL'},'KeySchema':[{'AttributeName':'v',"
                                                          "'KeyType':'HASH'}]}]}");
    await_text("Scan", SCAN("plain"), "Items");
    await_text("Scan", SCAN("other"), "Items");
    await_text("Scan", SCAN("indexed"), "Items");
    send_request("PutItem", "{'TableName':'plain','Item':{'k':" OTHER_KEY "}}");
}

/* Set the argument to the start of the shard that has records. */
static void find_iterator(void) {
    struct life_call stream = {0};
    send_request("DescribeTable", SCAN("other"));
    (void)life_call(&stream, "DescribeStream", "{'StreamArn':'%.*s'}",
                    TC_SLICE_ARGS(life_call_get(&call, "Table.LatestStreamArn")));
    struct tc_slice rest = life_call_get(&stream, "StreamDescription.Shards"), shard;
    while (!life_call_contains(&call, FLIP_INTACT) && (shard = suite_json_next(&rest)).len > 0) {
        (void)life_call(&call, "GetShardIterator",
                        "{'StreamArn':'%.*s','ShardId':'%.*s','ShardIteratorType':'TRIM_HORIZON'}",
                        TC_SLICE_ARGS(life_call_get(&stream, "StreamDescription.StreamArn")),
                        TC_SLICE_ARGS(suite_json_get(shard, "ShardId")));
        set_argument("ShardIterator");
        send_request(stream_trial.operation, stream_trial.request);
    }
    life_call_deinit(&stream);
}

void suite_flips_run(struct suite *s) {
    life_init(s);
    s->swarm.streams = true;
    s->swarm.replicators = 1;
    suite_layout(s);
    suite_layout(s);
    life_tool_init();
    life_faults_init();
    regions_introduce();
    create_tables();
    for (size_t i = 0; i < sizeof item_trials / sizeof *item_trials; i++)
        run_trial(&item_trials[i]);

    await_text("CreateBackup", "{'TableName':'plain','BackupName':'backup'}", "BackupArn");
    set_argument("BackupDetails.BackupArn");
    await_text("DescribeBackup", "{'BackupArn':'$'}", "AVAILABLE");
    run_trial(&restore_trial);

    find_iterator();
    run_trial(&stream_trial);

    regions_request_replica("other", 1);
    regions_await_members("other", regions_all());
    run_trial(&region_trial);
}
