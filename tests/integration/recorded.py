"""Responses recorded from Amazon DynamoDB in 2026, one per row. test_recorded.py sends the same requests to Tercet.

A row has a description, the operation, the request body, the exception name (None for success) and the complete message, in which "..." matches text
that varies between calls. `differs` explains why Tercet responds differently; tools/compat/compat.py lists those rows in docs/using/compatibility.md.
The contents of successful responses are in recorded_answers.py.
"""
import dataclasses
from typing import Any

# The table UNITS is provisioned and has deletion protection.
TABLE, HASH_ONLY, UNITS, NOWHERE = "recorded", "recorded-hash", "recorded-units", "recorded-nowhere"
ARN = "arn:aws:dynamodb:us-east-1:000000000000:table/"
ONE = "1 validation error detected: "  # DynamoDB counts the validation errors of single-item writes
WRONG = "One or more parameter values were invalid: "
INVALID, MISSING, IN_USE = "ValidationException", "ResourceNotFoundException", "ResourceInUseException"
MEMBER = "failed to satisfy constraint: Member must "
KEY = {"pk": {"S": "a"}, "sk": {"S": "1"}}
DEEP = {"S": "x"}
for _ in range(32):
    DEEP = {"M": {"d": DEEP}}


@dataclasses.dataclass(frozen=True)
class Row:
    what: str
    operation: str
    body: dict[str, Any]
    error: str | None = None
    text: str = ""
    differs: str = ""


def put(what: str, text: str | None, differs: str = "", item: dict[str, Any] | None = None, table: str = TABLE, **more: Any) -> Row:
    body = {"TableName": table, "Item": {**KEY, **(item or {})}, **more}
    return Row(what, "PutItem", body, None if text is None else INVALID, text or "", differs)


def value(what: str, v: dict[str, Any], text: str | None, differs: str = "") -> Row:
    return put(what, text, differs, {"v": v})


def condition(what: str, expression: str, text: str | None, names: dict[str, str] | None = None, values: dict[str, Any] | None = None,
              differs: str = "") -> Row:
    more: dict[str, Any] = {"ConditionExpression": expression}
    more |= {"ExpressionAttributeNames": names} if names else {}
    more |= {"ExpressionAttributeValues": values} if values else {}
    return put(what, text, differs, **more)


def update(what: str, expression: str | None, text: str | None, differs: str = "", **more: Any) -> Row:
    body = {"TableName": TABLE, "Key": KEY, **({"UpdateExpression": expression} if expression is not None else {}), **more}
    return Row(what, "UpdateItem", body, None if text is None else INVALID, text or "", differs)


def get(what: str, projection: str, text: str | None, **more: Any) -> Row:
    return Row(what, "GetItem", {"TableName": TABLE, "Key": KEY, "ProjectionExpression": projection, **more}, None if text is None else INVALID, text or "")


def query(what: str, text: str | None, index: str | None = None, key: str = "pk = :k", differs: str = "", **more: Any) -> Row:
    body = {"TableName": TABLE, "KeyConditionExpression": key, **({"IndexName": index} if index else {}), **more}
    body["ExpressionAttributeValues"] = {":k": {"S": "a"}, **more.get("ExpressionAttributeValues", {})}
    return Row(what, "Query", body, None if text is None else INVALID, text or "", differs)


def scan(what: str, text: str | None, differs: str = "", **more: Any) -> Row:
    return Row(what, "Scan", {"TableName": TABLE, **more}, None if text is None else INVALID, text or "", differs)


def create(what: str, text: str, differs: str = "", error: str = INVALID, keys: str = "pk:HASH", types: str = "pk:S", **more: Any) -> Row:
    body = {"TableName": "recorded-new", "BillingMode": "PAY_PER_REQUEST",
            "KeySchema": [{"AttributeName": k.split(":")[0], "KeyType": k.split(":")[1]} for k in keys.split()],
            "AttributeDefinitions": [{"AttributeName": t.split(":")[0], "AttributeType": t.split(":")[1]} for t in types.split()], **more}
    return Row(what, "CreateTable", {k: v for k, v in body.items() if v is not None}, error, text, differs)


def change(what: str, text: str, differs: str = "", error: str = INVALID, **more: Any) -> Row:
    return Row(what, "UpdateTable", {"TableName": TABLE, **more}, error, text, differs)


def expire(what: str, text: str, attribute: str, enabled: bool = True) -> Row:
    return Row(what, "UpdateTimeToLive", {"TableName": UNITS, "TimeToLiveSpecification": {"Enabled": enabled, "AttributeName": attribute}}, INVALID, text)


def index(name: str, keys: str, projection: dict[str, Any] | None = None) -> dict[str, Any]:
    return {"IndexName": name, "KeySchema": [{"AttributeName": k.split(":")[0], "KeyType": k.split(":")[1]} for k in keys.split()],
            "Projection": projection if projection is not None else {"ProjectionType": "ALL"}}


N5 = {"ReadCapacityUnits": 5, "WriteCapacityUnits": 5}
V = {":v": {"S": "x"}}

NOT_FOUND = [
    Row("item of no table", "GetItem", {"TableName": NOWHERE, "Key": KEY}, MISSING, "Requested resource not found"),
    Row("batch of no table", "BatchGetItem", {"RequestItems": {NOWHERE: {"Keys": [KEY]}}}, MISSING, "Requested resource not found"),
    Row("DescribeTable of no table", "DescribeTable", {"TableName": NOWHERE}, MISSING, f"Requested resource not found: Table: {NOWHERE} not found"),
    Row("DeleteTable of no table", "DeleteTable", {"TableName": NOWHERE}, MISSING, f"Requested resource not found: Table: {NOWHERE} not found"),
    Row("tags of no table", "ListTagsOfResource", {"ResourceArn": ARN + NOWHERE}, MISSING,
        f"Requested resource not found: ResourceArn: {ARN}{NOWHERE} not found"),
    Row("backups of no table", "DescribeContinuousBackups", {"TableName": NOWHERE}, "TableNotFoundException", f"Table not found: {NOWHERE}"),
    Row("DescribeTable by ARN", "DescribeTable", {"TableName": ARN + TABLE}),
    change("index that is not there", f"Requested resource not found: Index nope for table {TABLE}", error=MISSING,
           GlobalSecondaryIndexUpdates=[{"Delete": {"IndexName": "nope"}}]),
    Row("export that is not there", "DescribeExport", {"ExportArn": ARN + TABLE + "/export/01700000000000-a1b2c3d4"}, "ExportNotFoundException",
        f"Export not found: Export not found: {ARN}{TABLE}/export/01700000000000-a1b2c3d4"),
    Row("policy that is not there", "DeleteResourcePolicy", {"ResourceArn": ARN + TABLE}),
    put("an expression is checked before its table", ONE + "Invalid ConditionExpression: The expression can not be empty;", table=NOWHERE,
        ConditionExpression=""),
    put("a value is checked before its table", ONE + "The parameter cannot be converted to a numeric value: abc", item={"v": {"N": "abc"}}, table=NOWHERE),
]

SHAPES = [
    Row("no TableName", "PutItem", {"Item": KEY}, INVALID, ONE + "Value null at 'tableName' " + MEMBER + "not be null"),
    put("empty TableName", ONE + "Value at 'TableName' " + MEMBER + "have length greater than or equal to 1", table=""),
    put("TableName of 256 characters", ONE + f"Value '{'t' * 256}' at 'tableName' " + MEMBER + "have length less than or equal to 255", table="t" * 256),
    put("characters of a TableName", ONE + "Value 'a!' at 'tableName' " + MEMBER + "satisfy regular expression pattern: [a-zA-Z0-9_.-]+", table="a!"),
    put("three unknown words", "3 validation errors detected: Value 'INVALID' at 'returnConsumedCapacity' " + MEMBER + "satisfy enum value set: "
        "[INDEXES, TOTAL, NONE]; Failed to satisfy constraint: Member must satisfy enum value set: [ALL_OLD, UPDATED_OLD, ALL_NEW, UPDATED_NEW, NONE]; "
        "Value 'INVALID' at 'returnItemCollectionMetrics' " + MEMBER + "satisfy enum value set: [SIZE, NONE]",
        ReturnConsumedCapacity="INVALID", ReturnValues="INVALID", ReturnItemCollectionMetrics="INVALID"),
    put("empty TableName beside another fault", ONE + "Value at 'TableName' " + MEMBER + "have length greater than or equal to 1", table="",
        ReturnValues="INVALID"),
    update("two unknown words of UpdateItem", None, ONE + "Failed to satisfy constraint: Member must satisfy enum value set: "
           "[ALL_OLD, UPDATED_OLD, ALL_NEW, UPDATED_NEW, NONE]", ReturnValues="INVALID", ReturnConsumedCapacity="INVALID"),
    Row("BatchGetItem of nothing", "BatchGetItem", {"RequestItems": {}}, INVALID,
        ONE + "Value at 'RequestItems' " + MEMBER + "have length greater than or equal to 1"),
    Row("BatchWriteItem of nothing", "BatchWriteItem", {"RequestItems": {}}, INVALID,
        ONE + "Value at 'RequestItems' " + MEMBER + "have length greater than or equal to 1"),
    Row("TransactWriteItems with an empty key", "TransactWriteItems", {"TransactItems": [{"Delete": {"TableName": HASH_ONLY, "Key": {"pk": {"S": ""}}}}]},
        INVALID, "One or more parameter values are not valid. The AttributeValue for a key attribute cannot contain an empty string value. Key: pk"),
    Row("TransactWriteItems of nothing", "TransactWriteItems", {"TransactItems": []}, INVALID,
        ONE + "Value at 'TransactItems' " + MEMBER + "have length greater than or equal to 1"),
    scan("Limit of 0", ONE + "Value at 'Limit' " + MEMBER + "have value greater than or equal to 1", Limit=0),
    scan("Segment below 0", ONE + "Value at 'Segment' " + MEMBER + "have value greater than or equal to 0", Segment=-1, TotalSegments=2),
    scan("Segment beyond the last", "The Segment parameter is zero-based and must be less than parameter TotalSegments", Segment=5, TotalSegments=5),
    scan("ExclusiveStartKey that does not fit", "The provided starting key is invalid", ExclusiveStartKey={"pk": {"S": "a"}}),
    query("ExclusiveStartKey of a Query that does not fit", "The provided starting key is invalid", ExclusiveStartKey={"pk": {"S": "a"}}),
    query("SPECIFIC_ATTRIBUTES of nothing", ONE + "Must specify the AttributesToGet or ProjectionExpression when choosing to get SPECIFIC_ATTRIBUTES",
          Select="SPECIFIC_ATTRIBUTES"),
    Row("batch of 26 writes", "BatchWriteItem", {"RequestItems": {HASH_ONLY: [{"DeleteRequest": {"Key": {"pk": {"S": str(i)}}}} for i in range(26)]}},
        INVALID, ONE + "Value '{" + HASH_ONLY + "=[...]}' at 'requestItems' failed to satisfy constraint: Map value must satisfy constraint: "
        "[Member must have length less than or equal to 25, Member must have length greater than or equal to 1]"),
    Row("PartiQL with an empty list of parameters", "ExecuteStatement", {"Statement": "SELECT * FROM x", "Parameters": []}, INVALID,
        ONE + "Value '[]' at 'parameters' " + MEMBER + "have length greater than or equal to 1"),
]

EXPRESSIONS = [
    put("Expected beside ConditionExpression", ONE + "Can not use both expression and non-expression parameters in the same request: Non-expression "
        "parameters: {Expected} Expression parameters: {ConditionExpression}", Expected={"a": {"Exists": False}}, ConditionExpression="attribute_exists(a)"),
    put("values without an expression", ONE + "ExpressionAttributeValues can only be specified when using expressions", ExpressionAttributeValues=V),
    condition("unused name", "attribute_exists(a)", ONE + "Value provided in ExpressionAttributeNames unused in expressions: keys: {#unused}",
              {"#unused": "a"}),
    condition("unused value", "attribute_exists(a)", ONE + "Value provided in ExpressionAttributeValues unused in expressions: keys: {:unused}",
              values={":unused": {"S": "a"}}),
    update("undefined value", "SET a = :v",
           ONE + "Invalid UpdateExpression: An expression attribute value used in expression is not defined; attribute value: :v"),
    get("undefined name", "#undef",
        "Invalid ProjectionExpression: An expression attribute name used in the document path is not defined; attribute name: #undef"),
    update("empty expression", "", ONE + "Invalid UpdateExpression: The expression can not be empty;"),
    update("malformed expression", "INVALID SYNTAX", ONE + 'Invalid UpdateExpression: Syntax error; token: "INVALID", near: "INVALID SYNTAX"'),
    condition("name that begins with _", "attribute_exists(_x)", ONE + 'Invalid ConditionExpression: Syntax error; token: "_", near: "(_x"'),
    condition("redundant brackets", "((a = :b))", ONE + "Invalid ConditionExpression: The expression has redundant parentheses;", values={":b": {"S": "b"}}),
    condition("an operand twice", "contains(#d, #d)", ONE + "Invalid ConditionExpression: The first operand must be distinct from the remaining operands for "
              "this operator or function; operator: contains, first operand: [data]", {"#d": "data"}),
    get("reserved word", "status", "Invalid ProjectionExpression: Attribute name is a reserved keyword; reserved keyword: status"),
    update("reserved word in a write", "SET status = a", ONE + "Invalid UpdateExpression: Attribute name is a reserved keyword; reserved keyword: status"),
    condition("expression of 4,097 bytes", "a = :v" + " " * 4091, ONE + "Invalid ConditionExpression: Expression size has exceeded the maximum allowed size",
              values=V),
    update("update of a key", "SET pk = :v", WRONG + "Cannot update attribute pk. This attribute is part of the key", ExpressionAttributeValues=V),
    get("only blanks", "   ", 'Invalid ProjectionExpression: Syntax error; token: "<EOF>", near: "   "'),
    condition("placeholder of 256 bytes", f"attribute_exists(#{'n' * 255})", ONE + "ExpressionAttributeNames contains invalid key: The expression attribute "
              "map contains a key that is too long; size of key: 256", {"#" + "n" * 255: "a"}),
    condition("placeholder with a hyphen", "attribute_exists(a)", ONE + 'ExpressionAttributeNames contains invalid key: Syntax error; key: "#a-b"',
              {"#a-b": "a"}),
    scan("attribute_type of a path", "Invalid FilterExpression: Incorrect operand type for operator or function; operator or function: attribute_type, operand "
         "type: {S,SS,N,NS,B,BS,BOOL,NULL,L,M,HD,DOUBLE,FLOAT,HDS,FS,DOUBLESET,DICT,DECIMAL,INT,DECIMALSET,INTSET}", FilterExpression="attribute_type(a, b)"),
    get("overlapping paths", "a, a.b", "Invalid ProjectionExpression: Two document paths overlap with each other; must remove or rewrite one of these paths; "
        "path one: [a], path two: [a, b]"),
    query("key condition of another type", "One or more parameter values were invalid: Condition parameter type does not match schema type",
          key="pk = :k AND sk = :n", ExpressionAttributeValues={":n": {"N": "1"}}),
    query("key condition on a nested attribute", "Invalid KeyConditionExpression: KeyConditionExpressions cannot have conditions on nested attributes",
          key="pk = :k AND sk.a = :k"),
    get("[01]", "l[01]", 'Invalid ProjectionExpression: Syntax error; token: "01", near: "..."'),
    get("an element twice", "#l[0], #l[0]", "Invalid ProjectionExpression: Two document paths overlap with each other; must remove or rewrite one of these "
        "paths; path one: [l, [0]], path two: [l, [0]]", ExpressionAttributeNames={"#l": "l"}),
    query("more conditions than keys", "The number of query conditions (3) exceeds the number of key attributes defined in the schema (2)",
          key="pk = :k AND sk = :k AND third = :k"),
    query("unequal partition key", "Query key condition not supported", key="pk > :k"),
    update("empty index key", "SET gk = :e", "One or more parameter values are not valid. The update expression attempted to update a secondary index key to a "
           "value that is not supported. The AttributeValue for a key attribute cannot contain an empty string value.",
           ExpressionAttributeValues={":e": {"S": ""}}),
    update("path through what is not there", "SET nope.b = :v", "The document path provided in the update expression is invalid for update",
           ExpressionAttributeValues=V),
    update("attribute that is not there", "SET b = nope", "The provided expression refers to an attribute that does not exist in the item"),
    query("bounds the other way round", None, key="pk = :k AND :k <= sk"),
]

VALUES = [
    value("no number", {"N": "abc"}, ONE + "The parameter cannot be converted to a numeric value: abc"),
    value("empty number", {"N": ""}, ONE + "The parameter cannot be converted to a numeric value: "),
    value("number too large", {"N": "1e126"}, ONE + "Number overflow. Attempting to store a number with magnitude larger than supported range"),
    value("number much too large", {"N": "1e2147483647"}, ONE + "Number overflow. Attempting to store a number with magnitude larger than supported range"),
    *(value(f"number {n}", {"N": n}, None) for n in ("+5", ".5", "5.", "1.e5")),
    *(value(f"number {n}", {"N": n}, ONE + f"The parameter cannot be converted to a numeric value: {n}") for n in ("1+2", "1.2.3", "+e2", "1e", " 1")),
    value("empty set of strings", {"SS": []}, ONE + WRONG + "An string set  may not be empty"),
    value("empty set of numbers", {"NS": []}, ONE + WRONG + "An number set  may not be empty"),
    value("empty set of binaries", {"BS": []}, ONE + WRONG + "Binary sets should not be empty"),
    update("empty set as a placeholder's value", "ADD t :e", ONE + WRONG + "An string set  may not be empty", ExpressionAttributeValues={":e": {"SS": []}}),
    value("set with a string twice", {"SS": ["a", "a"]}, ONE + WRONG + 'Input collection ["a", "a"] contains duplicates.'),
    value("set with a binary twice", {"BS": ["", ""]}, ONE + WRONG + 'Input collection ["",""]of type BS contains duplicates.'),
    value("empty string in a set", {"SS": [""]}, None),
    value("empty number in a set", {"NS": [""]}, ONE + "The parameter cannot be converted to a numeric value: "),
    put("attribute name of 65,535 bytes", None, item={"n" * 65_535: {"S": "x"}}),
    put("attribute name of 65,536 bytes", ONE + "Attribute name is too large, must be less than 65536 bytes", item={"n" * 65_536: {"S": "x"}}),
    value("31 levels", DEEP["M"]["d"], None),
    value("32 levels", DEEP, ONE + "Nesting Levels have exceeded supported limits: Attributes in the item have nested levels beyond supported limit"),
    value("NULL that is false", {"NULL": False}, ONE + WRONG + "Null attribute value types must have the value of true"),
    *(value(f"BOOL as text: {t}", {"BOOL": t}, None) for t in ("yes", "t", "1", "no", "f", "0")),
    Row("BOOL as a number", "PutItem", {"TableName": TABLE, "Item": {**KEY, "v": {"BOOL": 1}}}, "SerializationException",
        "NUMBER_VALUE cannot be converted to Boolean"),
    Row("BOOL as another text", "PutItem", {"TableName": TABLE, "Item": {**KEY, "v": {"BOOL": "dog"}}}, "SerializationException",
        "Unexpected token received from parser"),
    value("a type beside null", {"S": "a", "N": None}, None),
    value("null as a string", {"S": None}, ONE + "Supplied AttributeValue is empty, must contain exactly one of the supported datatypes"),
    put("empty key", "One or more parameter values are not valid. The AttributeValue for a key attribute cannot contain an empty string value. Key: pk",
        item={"pk": {"S": ""}}),
    put("item of 409,601 bytes", "Item size has exceeded the maximum allowed size", item={"v": {"S": "x" * (409_601 - 7)}}, table=HASH_ONLY),
    put("item of 409,600 bytes", None, item={"v": {"S": "x" * (409_600 - 7)}}, table=HASH_ONLY),
    *(row for n, size in (("1", 2), ("123", 3), ("0", 1), ("0.0000001", 2), ("1E125", 2), ("1.5", 3), ("100.5", 4), ("-42", 3), ("1" * 38, 20)) for row in (
        put(f"number {n} of {size} bytes", None, item={"n": {"N": n}, "v": {"S": "x" * (409_600 - 8 - size)}}, table=HASH_ONLY),
        put(f"number {n} of more than {size - 1} bytes", "Item size has exceeded the maximum allowed size",
            item={"n": {"N": n}, "v": {"S": "x" * (409_600 - 7 - size)}}, table=HASH_ONLY))),
    Row("update to 409,601 bytes", "UpdateItem", {"TableName": HASH_ONLY, "Key": {"pk": {"S": "big"}}, "UpdateExpression": "SET v = :v",
        "ExpressionAttributeValues": {":v": {"S": "x" * (409_601 - 6)}}}, INVALID, "Item size to update has exceeded the maximum allowed size"),
    Row("wrong type in Key", "GetItem", {"TableName": TABLE, "Key": {"pk": {"N": "1"}, "sk": {"S": "1"}}}, INVALID,
        "The provided key element does not match the schema"),
]

INDEXES = [
    *(query(f"filter by what {i} lacks", WRONG + f"Secondary index {i} does not project one or more filter attributes: [secret]", i, k,
            FilterExpression="secret = :k") for i, k in (("lsi", "pk = :k"), ("gsi", "gk = :k"))),
    *(scan(f"the same of a Scan of {i}", None, IndexName=i, FilterExpression="attribute_exists(secret)") for i in ("lsi", "gsi")),
    query("projection that gsi lacks", WRONG + "Global secondary index gsi does not project [secret]", "gsi", "gk = :k", ProjectionExpression="secret"),
    query("projection that lsi lacks", None, "lsi", ProjectionExpression="secret"),
    scan("projection and filter that gsi lacks", WRONG + "Global secondary index gsi does not project [secret]", IndexName="gsi",
         ProjectionExpression="secret", FilterExpression="attribute_exists(secret)"),
    query("an attribute that gsi lacks, twice", WRONG + "Secondary index gsi does not project one or more filter attributes: [secret, secret]", "gsi",
          "gk = :k", FilterExpression="secret = :k OR secret > :k"),
]

TABLES = [
    change("UpdateTable of nothing", "At least one of ProvisionedThroughput, BillingMode, UpdateStreamEnabled, GlobalSecondaryIndexUpdates, SSESpecification, "
           "ReplicaUpdates, MultiAccountReplicaReady, ReplicaTransitRoleArn, MultiRegionConsistency, DeletionProtectionEnabled, OnDemandThroughput, "
           "WarmThroughput or TableClass is required"),
    create("first key element", "Invalid KeySchema: The first KeySchemaElement is not a HASH key type", keys="pk:RANGE"),
    create("second key element", "Invalid KeySchema: The second KeySchemaElement is not a RANGE key type", keys="pk:HASH sk:HASH", types="pk:S sk:S"),
    create("one attribute as both keys", "Both the Hash Key and the Range Key element in the KeySchema have the same name", keys="pk:HASH pk:RANGE",
           types="pk:S sk:S"),
    create("unused definition", WRONG + "Number of attributes in KeySchema does not exactly match number of attributes defined in AttributeDefinitions",
           types="pk:S other:S"),
    create("undefined key", WRONG + "Some index key attributes are not defined in AttributeDefinitions. Keys: [pk], AttributeDefinitions: [other]",
           types="other:S"),
    create("units of an on-demand table", WRONG + "Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when BillingMode is PAY_PER_REQUEST",
           ProvisionedThroughput=N5),
    create("no units", WRONG + "ReadCapacityUnits and WriteCapacityUnits must both be specified when BillingMode is PROVISIONED", BillingMode="PROVISIONED"),
    create("no global index", WRONG + "List of GlobalSecondaryIndexes is empty", GlobalSecondaryIndexes=[]),
    create("index name twice", WRONG + "Duplicate index name: twice", types="pk:S a:S", GlobalSecondaryIndexes=[index("twice", "a:HASH")] * 2),
    create("INCLUDE of nothing", WRONG + "ProjectionType is INCLUDE, but NonKeyAttributes is not specified", types="pk:S a:S",
           GlobalSecondaryIndexes=[index("ind", "a:HASH", {"ProjectionType": "INCLUDE"})]),
    create("index without a ProjectionType", WRONG + "Unknown ProjectionType: null", types="pk:S a:S", GlobalSecondaryIndexes=[index("ind", "a:HASH", {})]),
    create("local index of a table without a sort key", WRONG + "Table KeySchema does not have a range key, which is required when specifying a "
           "LocalSecondaryIndex", types="pk:S a:S", LocalSecondaryIndexes=[index("ind", "pk:HASH a:RANGE")]),
    create("local index with another partition key", WRONG + "Index KeySchema does not have the same leading hash key as table KeySchema for index: ind. index "
           "hash key: a, table hash key: pk", keys="pk:HASH sk:RANGE", types="pk:S sk:S a:S", LocalSecondaryIndexes=[index("ind", "a:HASH sk:RANGE")]),
    create("local index without a sort key", WRONG + "Index KeySchema does not have a range key for index: ind", keys="pk:HASH sk:RANGE", types="pk:S sk:S",
           LocalSecondaryIndexes=[index("ind", "pk:HASH")]),
    create("table that is there", f"Table already exists: {TABLE}", error=IN_USE, TableName=TABLE),
    create("ceiling of a provisioned table", WRONG + "MaxReadRequestUnits for OnDemandThroughput cannot be specified when table BillingMode is PROVISIONED.",
           BillingMode="PROVISIONED", ProvisionedThroughput=N5, OnDemandThroughput={"MaxReadRequestUnits": 5}),
    create("ceiling of 0", WRONG + "Requested MaxReadRequestUnits for OnDemandThroughput for table is outside of valid range",
           OnDemandThroughput={"MaxReadRequestUnits": 0}),
    change("index that is there", "Attempting to create an index which already exists", AttributeDefinitions=[{"AttributeName": "gk", "AttributeType": "S"}],
           GlobalSecondaryIndexUpdates=[{"Create": index("gsi", "gk:HASH")}]),
    change("no change of an index", WRONG + "One of GlobalSecondaryIndexUpdate.Update, GlobalSecondaryIndexUpdate.Create, GlobalSecondaryIndexUpdate.Delete "
           "must not be null", GlobalSecondaryIndexUpdates=[{}]),
    change("no units for a provisioned table", WRONG + "ProvisionedThroughput must be specified when BillingMode is PROVISIONED", BillingMode="PROVISIONED"),
    create("attribute defined twice", "Attribute Name is duplicated: pk", types="pk:S pk:S"),
    create("a bad KeySchema of a table that is there", "Invalid KeySchema: The first KeySchemaElement is not a HASH key type", keys="pk:RANGE",
           TableName=TABLE),
    create("no units of an index", WRONG + "ProvisionedThroughput is not specified for index: ind", types="pk:S a:S", BillingMode="PROVISIONED",
           ProvisionedThroughput=N5, GlobalSecondaryIndexes=[index("ind", "a:HASH")]),
    create("21 global indexes", WRONG + "GlobalSecondaryIndex count exceeds the per-table limit of 20", types="pk:S a:S",
           GlobalSecondaryIndexes=[index(f"ind{i}", "a:HASH") for i in range(21)]),
    create("6 local indexes", WRONG + "Number of LocalSecondaryIndexes exceeds per-table limit of 5", keys="pk:HASH sk:RANGE", types="pk:S sk:S a:S",
           LocalSecondaryIndexes=[index(f"ind{i}", "pk:HASH a:RANGE") for i in range(6)]),
    create("sort key before a partition key", WRONG + "All HASH key attributes must precede RANGE key attributes in the KeySchema", types="pk:S a:S b:S c:S",
           GlobalSecondaryIndexes=[index("ind", "a:HASH b:RANGE c:HASH")]),
    create("stream without a view", WRONG + "Table is being created with a stream enabled, UpdateViewType is required",
           StreamSpecification={"StreamEnabled": True}),
    create("view without a stream", WRONG + "Table is being created with a stream disabled, UpdateViewType should not be specified",
           StreamSpecification={"StreamEnabled": False, "StreamViewType": "NEW_IMAGE"}),
    change("stream without a view", WRONG + "If stream is being enabled then UpdateViewType is required", StreamSpecification={"StreamEnabled": True}),
    change("view without a stream", WRONG + "If stream is being disabled, then UpdateViewType must not be specified",
           StreamSpecification={"StreamEnabled": False, "StreamViewType": "NEW_IMAGE"}),
    change("no stream to disable", f"Table has no stream to disable: TableName: {TABLE}", StreamSpecification={"StreamEnabled": False}),
    change("class and protection", WRONG + "DeletionProtection modification must be the only operation in the request", BillingMode="PAY_PER_REQUEST",
           DeletionProtectionEnabled=True),
    change("units of an index of an on-demand table", WRONG + "The only Updates for index: gsi when TableThroughputMode is PAY_PER_REQUEST can be to "
           "OnDemandThroughput, WarmThroughput", GlobalSecondaryIndexUpdates=[{"Update": {"IndexName": "gsi", "ProvisionedThroughput": N5}}]),
    change("ceiling of a provisioned table", WRONG + "MaxReadRequestUnits for OnDemandThroughput cannot be specified when the table BillingMode is PROVISIONED",
           TableName=UNITS, OnDemandThroughput={"MaxReadRequestUnits": 5}),
    change("the same units again", "The provisioned throughput for the table will not change. The requested value equals the current value. Current "
           "ReadCapacityUnits provisioned for the table: 5. Requested ReadCapacityUnits: 5. Current WriteCapacityUnits provisioned for the table: 5. Requested "
           "WriteCapacityUnits: 5. Refer to the Amazon DynamoDB Developer Guide for current limits and how to request higher limits.", TableName=UNITS,
           ProvisionedThroughput=N5),
    change("index without units", WRONG + "Both ReadCapacityUnits and WriteCapacityUnits must be specified for index: ind", TableName=UNITS,
           AttributeDefinitions=[{"AttributeName": "a", "AttributeType": "S"}], GlobalSecondaryIndexUpdates=[{"Create": index("ind", "a:HASH")}]),
    Row("protected table", "DeleteTable", {"TableName": UNITS}, INVALID,
        "Resource cannot be deleted as it is currently protected against deletion. Disable deletion protection first."),
    expire("expiry times that are enabled", "TimeToLive is already enabled", "t"),
    expire("expiry times in another attribute", "TimeToLive is active on a different AttributeName: current AttributeName is t", "u"),
    expire("a second change of expiry times", "Time to live has been modified multiple times within a fixed interval", "t", enabled=False),
    Row("expiry times that are disabled", "UpdateTimeToLive", {"TableName": TABLE, "TimeToLiveSpecification": {"Enabled": False,
        "AttributeName": "t"}}, INVALID,
        "TimeToLive is already disabled"),
    Row("reserved tag", "TagResource", {"ResourceArn": ARN + TABLE, "Tags": [{"Key": "aws:x", "Value": "1"}]}, INVALID,
        "Tag Key cannot be prefixed with aws:, Key: aws:x"),
    Row("no tag", "TagResource", {"ResourceArn": ARN + TABLE, "Tags": []}, INVALID, "Atleast one Tag needs to be provided as Input."),
    Row("51 tags", "TagResource", {"ResourceArn": ARN + TABLE, "Tags": [{"Key": str(i), "Value": "1"} for i in range(51)]}, INVALID,
        "Number of Tags exceed the current limit for the provided ResourceArn"),
    Row("tag that is not there", "UntagResource", {"ResourceArn": ARN + TABLE, "TagKeys": ["absent"]}),
]

ROWS = {"Tables that are not there": NOT_FOUND, "Parameters": SHAPES, "Expressions": EXPRESSIONS, "Values": VALUES, "Indexes": INDEXES, "Tables": TABLES}
