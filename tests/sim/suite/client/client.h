/* client: simulated clients of the DynamoDB API, and the histories of what they observed. */
#ifndef TC_SIM_SUITE_CLIENT_H
#define TC_SIM_SUITE_CLIENT_H

#include "sim/suite/client/linearizability.h"
#include "sim/suite/suite.h"

enum {
    SUITE_PAGE_TIME_LIMIT_MS = 4000, /* after this time, the router reads no further partition */
};

enum suite_outcome {
    OUTCOME_OK,
    OUTCOME_CONDITION_FAILED, /* its condition was false */
    OUTCOME_REJECTED,         /* rejected without any effect */
    OUTCOME_UNKNOWN,
};

/* Send an API request to a random router. `done` is called exactly once, with the outcome and
 * the response body. The outcome is OUTCOME_UNKNOWN if no response arrives within
 * SUITE_CALL_TIMEOUT_NS. */
#define SUITE_CALL_TIMEOUT_NS (12 * SUITE_S)
typedef void (*suite_call_fn)(void *user, enum suite_outcome c, struct tc_slice body);
void suite_call(struct suite *s, const char *operation, struct tc_slice body, suite_call_fn done,
                void *user);
/* Within `done`: return the true time before which no router had the request. */
uint64_t suite_call_connected_ns(void);
/* Like suite_call, with another timeout. The router may still be working when it expires. */
void suite_call_with_timeout(struct suite *s, uint64_t timeout_ns, const char *operation,
                             struct tc_slice body, suite_call_fn done, void *user);
/* Like suite_call, with a format of json.h. */
void suite_call_json(const char *operation, suite_call_fn done, void *user, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

struct suite_key {
    char id[24];
    char secret[48];
    char token[512]; /* of a session */
};
extern const struct suite_key suite_root_user;
/* Like suite_call, for a form-encoded request to the service "iam" or "sts". */
void suite_query(struct suite *s, const struct suite_key *key, const char *service,
                 struct tc_slice form, suite_call_fn done, void *user);

bool suite_contains(struct tc_slice body, const char *text);
/* Return the absolute value of a numeric attribute in a JSON item, or 0 if it is missing. */
uint64_t suite_item_number(struct tc_slice item, const char *name, bool *ret_negative);

struct suite_history {
    struct suite_lin_op *ops;
    size_t count;
    size_t cap;
};

enum suite_op_kind {
    OP_ITEM,   /* one key */
    OP_QUERY,  /* all keys of one partition key value */
    OP_LOCAL,  /* a query of the local index, for all letters or one */
    OP_GLOBAL, /* a query of the global index, for one letter */
    OP_FILLER, /* an item without a history */
};

/* One operation of a client, while it is in flight. */
struct suite_op {
    struct suite *suite;
    struct tc_prng *prng; /* the stream of its client */
    enum suite_op_kind what;
    uint32_t key;
    uint32_t partition;
    uint64_t letter; /* the index key value that is queried (see index/index.h); 0: all */
    unsigned shows;  /* the attributes that the response includes if the item has them */
    struct suite_lin_op lin;
};

struct suite_index; /* index/index.h */

struct suite_clients {
    struct tc_prng prngs[SUITE_CLIENTS_MAX]; /* one stream per client */
    struct suite_history keys[SUITE_KEYS_MAX];
    uint64_t last_seen[SUITE_KEYS_MAX];
    uint64_t stamps;    /* counter for unique values */
    uint32_t in_flight; /* operations without a response */
    bool stopping;
    bool created; /* the table is ACTIVE */
    uint64_t ok, unknown, rejected;
    struct suite_index *index;
};

void suite_client_record(struct suite_clients *c, uint32_t key, struct suite_lin_op op);

/* ---- request.c */
#define SUITE_TABLE "\"TableName\":\"suite\""
void suite_client_json(struct tc_buf *b, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Choose a random operation on op's key. Append its request to b and return its name. */
const char *suite_client_build(struct suite_op *op, struct tc_buf *b);

/* Keys below SUITE_COUNTERS are counters; the others are registers. */
enum {
    SUITE_COUNTERS = 1,
    SUITE_PARTITIONS = 2, /* partition key values; key k has k % 2 */
};

#endif
