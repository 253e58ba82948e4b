/* The API's operations, and the tables that describe their parameters. To add a parameter, add an
 * api_field row. To add an operation, add a row to schema/operations.inc. */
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
    API_KIND_STRING_MAP,      /* the same for a string; needs API_ATTRIBUTE_KEYS */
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

/* What a request does. Several operations can share a value, as TransactGetItems and
 * TransactWriteItems do, and a PartiQL statement takes the value of the operation it runs as. */
enum api_op {
    API_OP_UNBUILT, /* recognized but not implemented; see api_unbuilt.h */
#define OP(name, id, ...) id,
#define OP_LIKE(...)
#include "schema/operations.inc"
    API_OP_CONSOLE, /* TercetConsole.*: only authorized and audited, for tercet-console */
};

/* Identifies the operation that the client named. It indexes arrays that hold other columns. */
enum api_row {
    API_ROW_NONE,
#define OP(name, ...) API_ROW_##name,
#include "schema/operations.inc"
};

/* The sections of schema/operations.inc, in order. Each has its own prefix in X-Amz-Target. */
enum api_service {
    API_SERVICE_TABLES,
    API_SERVICE_STREAMS,
    API_SERVICE_SCALING, /* Application Auto Scaling */
    API_SERVICE_KMS,
    API_SERVICE_CONSOLE,
    API_SERVICE_TEST,
    API_SERVICE_COUNT,
};

const char *api_service_prefix(enum api_service service);
/* Return the service's name in signatures, permissions and the audit log. */
const char *api_service_signing_name(enum api_service service);

enum api_plane {
    API_PLANE_DATA,   /* reads or writes items or stream records; audited only if denied */
    API_PLANE_READ,   /* describes or lists */
    API_PLANE_CHANGE, /* anything else */
};

/* A row of schema/operations.inc, which describes the columns. The arrays for `declare` and
 * `execute` are in access.c and exec.c. */
struct api_op_info {
    const char *name;
    enum api_row row;
    enum api_op op;
    const struct api_shape *shape;
    const char *forward_by;
    enum api_plane plane;

    /* The remaining members are optional. */
    enum api_service service;
    bool skips_table_record; /* may name a table without reading it; see exec__run_in_region */
    /* The operation continues while the system tables are unavailable, so it uses the cached list
     * of connected regions. The others need those tables anyway, and read the current list. */
    bool survives_outage;
    /* Validation rules that involve several members. Either callback may be NULL. A callback
     * returns false after reporting an error. `mix` checks for members that exclude each other, and
     * runs before invalid attribute values are reported. `check` runs after that. */
    bool (*mix)(struct api_decoder *d, const void *input);
    bool (*check)(struct api_decoder *d, const void *input);
};

/* Return the name in X-Amz-Target, which lacks the suffix that some rows have. */
static inline struct tc_slice api_op_name(const struct api_op_info *op) {
    return tc_slice(op->name, strcspn(op->name, "_"));
}

#define OP(name, id, shape, execute, forward_by, declare, check, ...)                              \
    extern const struct api_shape shape;                                                           \
    bool check(struct api_decoder *d, const void *input);
#include "schema/operations.inc"

bool api_check_tags(struct api_decoder *d, const struct api_list *tags); /* of api_tag */
bool api_check_tag_keys(struct api_decoder *d, const struct api_slices *keys);
bool api_mix_write_item(struct api_decoder *d, const void *input);
bool api_mix_update_item(struct api_decoder *d, const void *input);
bool api_mix_search(struct api_decoder *d, const void *input);
bool api_mix_get_item(struct api_decoder *d, const void *input);

#endif
