/* The API's operations, and the tables that describe their parameters. To add a parameter, add an
 * api_field row. To add an operation, add an api_op_info row and its shape. */
#ifndef TC_ROUTER_API_OP_H
#define TC_ROUTER_API_OP_H

#include "router/api/api_error.h"
#include "router/api/api_types.h"

struct api_shape;
struct api_decoder;

/* The kind of a request member. The comments give the C type of the field that receives it. */
enum api_kind {
    API_KIND_STRING,      /* struct tc_slice */
    API_KIND_TABLE,       /* struct tc_slice: a table's name, taken out of an ARN if it is one */
    API_KIND_BOOL,        /* unsigned, enum api_bool */
    API_KIND_INTEGER,     /* struct api_integer */
    API_KIND_LONG,        /* struct api_integer */
    API_KIND_NUMBER,      /* struct tc_slice: the literal of a double or a timestamp */
    API_KIND_ENUM,        /* unsigned, 1 for the first name */
    API_KIND_STRUCT,      /* pointer to the shape's struct */
    API_KIND_STRUCT_LIST, /* struct api_list of the shape's structs */
    /* Like STRUCT_LIST; each struct begins with its key as a tc_slice. If the key is a table name,
     * a second tc_slice holds the key as the client sent it, which may be an ARN. */
    API_KIND_STRUCT_MAP,
    API_KIND_STRUCT_LIST_MAP, /* like STRUCT_MAP; each list goes into the shape's only field */
    API_KIND_STRING_LIST,     /* struct api_slices */
    API_KIND_VALUE,           /* struct tc_slice: one encoded value */
    API_KIND_VALUE_LIST,      /* struct api_slices of them */
    API_KIND_ITEM,            /* struct tc_slice */
    API_KIND_ITEM_LIST,       /* struct api_slices */
    API_KIND_NAME_MAP,        /* struct api_bindings */
    API_KIND_VALUE_MAP,       /* struct api_bindings */
    API_KIND_REFUSED,         /* no field; the request is rejected as unsupported */
};

enum {
    API_REQUIRED = 1,
    API_NAME_PATTERN = 2, /* [a-zA-Z0-9_.-]+ */
    /* The keys of a STRUCT_MAP are unique attribute names. Without this flag they are table
     * names. */
    API_ATTRIBUTE_KEYS = 4,
    /* Violations use DynamoDB's other message format, which omits the value and keeps the capitals
     * in the path. */
    API_PLAIN_MESSAGE = 8,
    /* If absent, report "The parameter ... is required" instead of a violation. */
    API_MISSING_PLAINLY = 16,
};

struct api_field {
    const char *name;
    enum api_kind kind;
    unsigned flags;
    size_t offset;
    const struct api_shape *shape;
    const char *enum_names; /* "A, B, C"; for API_KIND_REFUSED, advice or NULL */
    int64_t min, max;       /* length, count or value; a `max` of 0 means no upper limit */
};

struct api_shape {
    const struct api_field *fields;
    size_t count;
    size_t struct_bytes;
    const char *name; /* the name in the service model; NULL for an operation's input */
};

enum api_op {
    API_OP_BATCH_GET_ITEM,
    API_OP_BATCH_WRITE_ITEM,
    API_OP_CANCEL_BULK,
    API_OP_CREATE_BACKUP,
    API_OP_CREATE_TABLE,
    API_OP_DELETE_BACKUP,
    API_OP_DELETE_ITEM,
    API_OP_DELETE_POLICY,
    API_OP_DELETE_TABLE,
    API_OP_DESCRIBE_BACKUP,
    API_OP_DESCRIBE_BULK,
    API_OP_DESCRIBE_ENDPOINTS,
    API_OP_DESCRIBE_EXPORT,
    API_OP_DESCRIBE_IMPORT,
    API_OP_DESCRIBE_INSIGHTS,
    API_OP_DESCRIBE_KINESIS,
    API_OP_DESCRIBE_LIMITS,
    API_OP_DESCRIBE_RECOVERY, /* DescribeContinuousBackups */
    API_OP_DESCRIBE_STREAM,
    API_OP_DESCRIBE_TABLE,
    API_OP_DESCRIBE_TTL,
    API_OP_DISABLE_KINESIS,
    API_OP_ENABLE_KINESIS,
    API_OP_EXPORT,
    API_OP_GET_ITEM,
    API_OP_GET_ITERATOR,
    API_OP_GET_POLICY,
    API_OP_GET_RECORDS,
    API_OP_IMPORT,
    API_OP_LIST_BACKUPS,
    API_OP_LIST_BULK,
    API_OP_LIST_EXPORTS,
    API_OP_LIST_IMPORTS,
    API_OP_LIST_INSIGHTS,
    API_OP_LIST_STREAMS,
    API_OP_LIST_TABLES,
    API_OP_LIST_TAGS,
    API_OP_PUT_ITEM,
    API_OP_PUT_POLICY,
    API_OP_QUERY,
    API_OP_RESTORE_BACKUP, /* RestoreTableFromBackup */
    API_OP_RESTORE_POINT,  /* RestoreTableToPointInTime */
    API_OP_SCAN,
    API_OP_START_BULK,
    API_OP_TAG_RESOURCE,
    API_OP_UNTAG_RESOURCE,
    API_OP_UPDATE_INSIGHTS,
    API_OP_UPDATE_ITEM,
    API_OP_UPDATE_KINESIS,
    API_OP_UPDATE_RECOVERY, /* UpdateContinuousBackups */
    API_OP_UPDATE_TABLE,
    API_OP_UPDATE_TTL,
    API_OP_STATEMENT_BATCH,    /* BatchExecuteStatement */
    API_OP_STATEMENT,          /* ExecuteStatement */
    API_OP_STATEMENT_TRANSACT, /* ExecuteTransaction */
    API_OP_TRANSACT,           /* TransactGetItems, TransactWriteItems */
    API_OP_CONSOLE, /* TercetConsole.*: only authorized and audited, for tercet-console */
    API_OP_UNBUILT, /* recognized but not implemented; see api_unbuilt.h */
};

struct api_op_info {
    const char *name;
    enum api_op op;
    bool streams; /* DynamoDBStreams_20120810 */
    const struct api_shape *shape;
    /* Validation rules that involve several members. Either callback may be NULL. A callback
     * returns false after reporting an error. `mix` checks for members that exclude each other, and
     * runs before invalid attribute values are reported. `check` runs after that. */
    bool (*mix)(struct api_decoder *d, const void *input);
    bool (*check)(struct api_decoder *d, const void *input);
};

/* Find an operation by the value of X-Amz-Target. Returns NULL if it is unknown. */
const struct api_op_info *api_op_find(struct tc_slice target);
/* Return all operations, for metrics and tests. */
const struct api_op_info *api_op_all(size_t *ret_count);

extern const struct api_shape api_shape_statement, api_shape_statement_batch,
    api_shape_statement_transact;
extern const struct api_shape api_shape_create_table, api_shape_update_table, api_shape_table_only,
    api_shape_list_tables, api_shape_nothing, api_shape_put_item, api_shape_delete_item,
    api_shape_update_item, api_shape_get_item, api_shape_query, api_shape_scan, api_shape_batch_get,
    api_shape_batch_write, api_shape_update_ttl, api_shape_tag_resource, api_shape_untag_resource,
    api_shape_list_tags, api_shape_transact_get, api_shape_transact_write,
    api_shape_update_recovery, api_shape_restore_point, api_shape_restore_backup,
    api_shape_create_backup, api_shape_backup_only, api_shape_list_backups, api_shape_export,
    api_shape_export_only, api_shape_list_exports, api_shape_import, api_shape_import_only,
    api_shape_list_imports, api_shape_describe_insights, api_shape_list_insights,
    api_shape_update_insights, api_shape_list_streams, api_shape_describe_stream,
    api_shape_get_iterator, api_shape_get_records, api_shape_kinesis, api_shape_update_kinesis;
extern const struct api_shape api_shape_start_bulk, api_shape_bulk_only, api_shape_list_bulk;
extern const struct api_shape api_shape_put_policy, api_shape_get_policy, api_shape_delete_policy;

bool api_check_create_table(struct api_decoder *d, const void *input);
bool api_check_update_table(struct api_decoder *d, const void *input);
bool api_check_tag_resource(struct api_decoder *d, const void *input);
bool api_check_untag_resource(struct api_decoder *d, const void *input);
bool api_check_list_tags(struct api_decoder *d, const void *input);
bool api_check_resource_policy(struct api_decoder *d, const void *input);
bool api_check_list_insights(struct api_decoder *d, const void *input);
bool api_check_tags(struct api_decoder *d, const struct api_list *tags); /* of api_tag */
bool api_mix_write_item(struct api_decoder *d, const void *input);
bool api_mix_update_item(struct api_decoder *d, const void *input);
bool api_mix_get_item(struct api_decoder *d, const void *input);
bool api_check_write_item(struct api_decoder *d, const void *input);
bool api_check_update_item(struct api_decoder *d, const void *input);
bool api_check_get_item(struct api_decoder *d, const void *input);
bool api_check_query(struct api_decoder *d, const void *input);
bool api_check_scan(struct api_decoder *d, const void *input);
bool api_check_batch_get(struct api_decoder *d, const void *input);
bool api_check_batch_write(struct api_decoder *d, const void *input);
bool api_check_transact(struct api_decoder *d, const void *input);
bool api_check_restore_point(struct api_decoder *d, const void *input);
bool api_check_restore_backup(struct api_decoder *d, const void *input);
bool api_check_arn_only(struct api_decoder *d, const void *input);
bool api_check_export(struct api_decoder *d, const void *input);
bool api_check_import(struct api_decoder *d, const void *input);
bool api_check_start_bulk(struct api_decoder *d, const void *input);
bool api_check_bulk_only(struct api_decoder *d, const void *input);
bool api_check_describe_stream(struct api_decoder *d, const void *input);
bool api_check_get_iterator(struct api_decoder *d, const void *input);
bool api_check_disable_kinesis(struct api_decoder *d, const void *input);
bool api_check_update_kinesis(struct api_decoder *d, const void *input);

#endif
