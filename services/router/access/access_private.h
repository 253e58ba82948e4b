/* The needs of a request, and the functions shared by the files of access. */
#ifndef TC_ROUTER_ACCESS_PRIVATE_H
#define TC_ROUTER_ACCESS_PRIVATE_H

#include "router/access/access.h"

#include "base/assert.h"
#include "core/partiql/partiql.h"
#include "http/server/http_peer.h"
#include "iam/caller.h"
#include "schema/arn.h"
#include "schema/scaling.h"

#define ACCESS_SERVICE "dynamodb"

/* The part of a request that reads or writes items. Exactly one of the pointers is set. */
struct access_items {
    const struct api_get_item *get;
    const struct api_write_item *write;
    const struct api_read_page *page;
    const struct api_search *search;
    const struct api_batch_get_table *batch_get;
    const struct api_batch_write_table *batch_write;
    const struct partiql_statement *statement;
    unsigned select;          /* enum api_select; 0 for a write */
    unsigned return_values;   /* enum api_return_values; 0 if the action has no such key */
    unsigned return_capacity; /* enum api_return_capacity */
    bool is_enclosed;         /* the request's operation is the dynamodb:EnclosingOperation */
};

/* A permission that a request needs. */
struct access_need {
    struct access_need *next;
    struct tc_slice action;
    struct tc_slice resource; /* an ARN, or "*" */
    bool is_prefix;           /* see policy_request */
    struct tc_slice table;    /* in the ARN; may be empty */
    struct tc_slice region;   /* of a replica; empty: the cluster's */
    struct tc_slice path;     /* the ARN from "table/" on */
    bool uses_record;         /* the table's tags and resource policy apply */
    struct tc_slice index;
    bool is_stream;
    uint64_t stream_id;
    /* If set, this target's tags apply instead of the table's tags and resource policy. */
    const struct schema_target_key *target;
    const struct access_items *items;
    const struct api_list *new_tags; /* of api_tag */
    const struct api_slices *removed_tags;
    size_t statement; /* its position in a PartiQL request */

    /* The decision, and the version of the record that it was made with. */
    bool is_decided;
    uint64_t version, created_ms;
    bool is_explicit;
    struct tc_slice denial; /* for the client; empty if the need is met */
    struct tc_slice reason; /* for the audit log */
};

struct access_request {
    struct api_request *req;
    const char *region;
    const struct iam_caller *caller; /* the request's, or the one that is being explained */
    bool is_declared;
    struct access_need *needs, *last;
    const struct access_need *denied;           /* the first need that was denied */
    const Tercet__Pb__Capture *unlisted_stream; /* may be NULL */
    size_t statement_count;                     /* of a batch or transaction of statements */
    struct tc_slice invalid_statement;          /* why a PartiQL statement has no needs */
    struct tc_slice explained; /* the principal that an explanation was requested for */
    struct access_explaining *explaining;
    uint64_t steps;            /* of policy evaluation, for all needs together */
    uint64_t steps_if_missing; /* counted apart, so that a denial's text depends on no table */
    bool has_origin;
    struct iam_origin origin;
};

/* access_need.c */
void *access__alloc(struct access_request *a, size_t bytes); /* zeroed */
/* Concatenate slices in the request's arena. */
#define ACCESS_JOIN(a, ...)                                                                        \
    access__join(a, (const struct tc_slice[]){__VA_ARGS__},                                        \
                 sizeof((const struct tc_slice[]){__VA_ARGS__}) / sizeof(struct tc_slice))
struct tc_slice access__join(struct access_request *a, const struct tc_slice *parts, size_t count);
struct tc_slice access__arn(struct access_request *a, struct tc_slice region, struct tc_slice path);
/* Add a need. An action without a colon belongs to DynamoDB. */
struct access_need *access__need(struct access_request *a, const char *action,
                                 struct tc_slice resource);
/* Add a need for an action of the request's own service. The resource is copied. */
struct access_need *access__need_in_service(struct access_request *a, struct tc_slice operation,
                                            struct tc_slice resource);
/* Add a need that ignores the table's record. An empty region means that of the cluster. */
struct access_need *access__need_arn(struct access_request *a, const char *action,
                                     struct api_arn arn);
/* Add a need on a table, or on an index of it if index.data is set. */
struct access_need *access__need_table(struct access_request *a, const char *action,
                                       struct tc_slice table, struct tc_slice index);

/* Each of these functions adds the needs of a->req. */
#define OP(name, id, shape, execute, forward_by, declare, ...)                                     \
    void declare(struct access_request *a);
#include "schema/operations.inc"

/* access_declare_tables.c: add the needs for a table that will receive a copy of another table's
 * items. */
void access__need_copy(struct access_request *a, struct api_arn table);
/* Add a need for the request's own action on a table or a stream. */
struct access_need *access__need_resource(struct access_request *a, struct tc_slice arn);

/* access.c */
/* Decide a need that is not one of the request's, without denying the request. */
bool access__would_allow(struct access_request *a, struct access_need need,
                         const struct access_table *table);
struct access_need *access__needs(struct access_request *a);
struct tc_slice access__principal(struct access_request *a, const struct iam_caller *caller);
struct iam_origin *access__origin(struct access_request *a);

/* access_policies.c: get the resource policy of a need's table or stream, or NULL if it has none.
 *   Errors  TC_EINVAL  the stored document does not compile */
TC_MUST_USE tc_err access__resource_policy_of(struct access_request *a,
                                              const struct access_need *need,
                                              const struct access_table *table,
                                              const struct policy **ret_policy);
/* Return a need's stream, or NULL if it has none or the stream does not exist. `d` may be NULL. */
const Tercet__Pb__Capture *access__stream_of(const struct access_request *a,
                                             const struct access_need *need,
                                             const Tercet__Pb__TableDescriptor *d);
/* Return true if a need's stream is the internal one of a Kinesis destination. It is meant for
 * tercet-trigger, and has entire items whatever the view and the policy of the table's stream are.
 */
bool access__names_destination(const struct access_request *a, const struct access_need *need,
                               const Tercet__Pb__TableDescriptor *d);

/* access_context.c: the condition keys of one need. They are computed when a policy first looks
 * them up. Each buffer is an array of struct tc_slice. */
struct access_context {
    struct access_request *a;
    const struct access_need *need;
    const Tercet__Pb__TableDescriptor *descriptor; /* may be NULL */
    const Tercet__Pb__Capture *stream;             /* may be NULL */
    size_t round;                                  /* see access__next_round */
    bool has_attributes, has_keys;
    bool lacks_table_tag; /* a policy tests a tag that the table has and its stream does not */
    struct tc_buf attributes;
    struct tc_buf keys[EXPR_KEY_PARTS_MAX];
    const char *full_scan; /* set with `keys` */
    struct tc_buf scratch;
};
/* Implements policy_context_fn. `user` is the struct access_context. */
struct policy_values access__lookup(void *user, struct tc_slice key);
void access__context_deinit(struct access_context *c);

/* access_context_items.c. A part of a request that is invalid adds no values. That is safe, because
 * the executor rejects the request for the same reason before it accesses an item. */
struct policy_values access__attributes(struct access_context *c);
void access__find_keys(struct access_context *c);
/* Return the current round's values of one attribute of the partition key. */
struct policy_values access__partition_keys(struct access_context *c, size_t part);
/* A need must be allowed in every round. A statement has a round for each partition key.
 * A stream has a second round, in which its table supplies the tags that it lacks.
 * Call this after evaluating the policies. Returns false if no round is left that could have
 * another result. */
bool access__next_round(struct access_context *c);

#endif
