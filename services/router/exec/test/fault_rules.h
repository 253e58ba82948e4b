/* The rules that decide which requests suffer a fault (docs/using/faults.md).
 *
 * Pure: time is an argument, and the only randomness is each rule's seed. The same rules and the
 * same sequence of requests therefore give the same faults. Not thread-safe.
 *
 * A request may consult the rules many times, once for each of its items. A rule still counts the
 * request once, and gives the same decision each time.
 *
 * Invariant: for each rule, fired <= matched, and fired <= count unless count is 0. */
#ifndef TC_ROUTER_EXEC_TEST_FAULT_RULES_H
#define TC_ROUTER_EXEC_TEST_FAULT_RULES_H

#include "base/buf.h"
#include "base/prng.h"
#include "core/item/api_limits.h"

enum {
    FAULT_RULES_MAX = 256,
    FAULT_DELAY_MS_MAX = 60000,
    FAULT_CERTAIN_PPM = 1000000,
};

/* Each list of names is in the order of its enum, whose first named value is 1. */
#define FAULT_KIND_NAMES "Throttle, Unprocessed, Latency, ErrorAfterWrite, StaleRead, Conflict"
enum fault_kind {
    FAULT_THROTTLE = 1,
    FAULT_UNPROCESSED,
    FAULT_LATENCY,
    FAULT_ERROR_AFTER_WRITE,
    FAULT_STALE_READ,
    FAULT_CONFLICT,
};

#define FAULT_OPERATION_NAMES                                                                      \
    "GetItem, PutItem, UpdateItem, DeleteItem, Query, Scan, BatchGetItem, BatchWriteItem, "        \
    "TransactGetItems, TransactWriteItems, ExecuteStatement, BatchExecuteStatement, "              \
    "ExecuteTransaction, SearchVectors"
enum fault_operation {
    FAULT_NO_OPERATION,
    FAULT_GET_ITEM,
    FAULT_PUT_ITEM,
    FAULT_UPDATE_ITEM,
    FAULT_DELETE_ITEM,
    FAULT_QUERY,
    FAULT_SCAN,
    FAULT_BATCH_GET,
    FAULT_BATCH_WRITE,
    FAULT_TRANSACT_GET,
    FAULT_TRANSACT_WRITE,
    FAULT_STATEMENT,
    FAULT_STATEMENT_BATCH,
    FAULT_STATEMENT_TRANSACT,
    FAULT_SEARCH,
};

struct fault_rule {
    enum fault_kind kind;
    char table[API_NAME_BYTES_MAX + 1]; /* empty: every table */
    enum fault_operation operation;     /* none: every operation to which the kind applies */
    uint64_t skip;                      /* matching requests that are spared first */
    uint64_t count;                     /* how often it may fire; 0: without limit */
    uint32_t probability_ppm;           /* 0: always */
    bool has_seed;
    uint64_t seed;
    uint32_t delay_ms; /* the latency, or how long an item stays stale (0: until removed) */
    uint32_t items;    /* left unprocessed; 0: half of them, rounded down */
    /* These are set by the functions below. */
    uint64_t id;
    uint64_t added_ns;
    uint64_t matched; /* requests, until the count was reached */
    uint64_t fired;
    struct tc_prng prng;
};

/* A zeroed struct has no rules. */
struct fault_rules {
    struct fault_rule at[FAULT_RULES_MAX]; /* oldest first */
    size_t count;
    uint64_t last_id;
};

/* The decisions that were made for one request. Zero it, and set `operation`. */
struct fault_request {
    enum fault_operation operation;
    size_t count;
    struct fault_decision {
        uint64_t rule_id;
        bool fires;
    } decisions[FAULT_RULES_MAX];
};

/* A place in a list of items. */
struct fault_position {
    size_t following; /* the items after this one */
    size_t count;
};

/* One item or page that a request reads or writes. */
struct fault_access {
    struct tc_slice table;
    /* For FAULT_UNPROCESSED: the item's place in its batch, and among its table's items there. */
    struct fault_position in_batch, in_table;
    /* For FAULT_STALE_READ: the latest write that the read could miss, or 0, and the time. */
    uint64_t written_ns, now_ns;
};

struct tc_slice fault_kind_name(enum fault_kind kind);
struct tc_slice fault_operation_name(enum fault_operation operation);
/* Return FAULT_NO_OPERATION if no fault applies to the API operation with this name. */
enum fault_operation fault_operation_find(const char *name);

/* Return true if every setting of the rule can have an effect. Otherwise append the reason. */
bool fault_rule_check(const struct fault_rule *rule, struct tc_buf *why);
/* Add a copy of a checked rule, and return it. Returns NULL if there are FAULT_RULES_MAX rules. */
const struct fault_rule *fault_rules_add(struct fault_rules *rules, const struct fault_rule *rule,
                                         uint64_t now_ns);
/* Remove the rule with this id or, if `id` is 0, those that name the table or, if that is empty
 * too, all rules. Returns their number. Ids are not reused. */
size_t fault_rules_remove(struct fault_rules *rules, uint64_t id, struct tc_slice table);

/* Return the oldest rule of this kind that fires for the access, or NULL. Newer rules are consulted
 * only if it does not fire. The result is valid until the rules are changed. */
const struct fault_rule *fault_rules_fire(struct fault_rules *rules, struct fault_request *request,
                                          enum fault_kind kind, const struct fault_access *access);
/* Return true if a rule may still serve stale reads of the table, whose writes must then keep the
 * items that they replace. */
bool fault_rules_need_images(const struct fault_rules *rules, struct tc_slice table);
/* Return the time of the earliest write that a stale read under this rule misses. */
uint64_t fault_rule_stale_since_ns(const struct fault_rule *rule, uint64_t now_ns);

#endif
