/* quota: divides a table's throughput among the routers that serve it (global admission control,
 * run by the gac service).
 *
 * A router with traffic requests a rate once a second, and immediately when it runs out of tokens.
 * Rates follow demand by max-min fairness: routers with low demand get all they need, and the
 * others share the rest evenly. A client that retries throttled requests therefore cannot starve
 * others.
 *
 * Unused throughput accrues as credit in one account per table, up to `limit.saved_ms`
 * milliseconds' worth of the full rate. Usage beyond the limit is charged to the same account, so
 * allocation errors do not accumulate. Routers keep a copy of the balance, so the state here may be
 * lost at any time and is rebuilt from the next reports.
 *
 * The module does no I/O, and the caller supplies the time. One entry is kept for each router that
 * reported within QUOTA_FORGET_NS.
 *
 * Over a minute, the routers together admit at most 1.02 times the limit, plus the saved credit. If
 * every gac is down, they admit at most (1.25 + QUOTA_ALONE_TIMES) times the limit (quota/share.h).
 *
 * Source: "Amazon DynamoDB", USENIX ATC 2022, section 4.2.
 */
#ifndef TC_CORE_QUOTA_H
#define TC_CORE_QUOTA_H

#include "base/buf.h"

enum {
    QUOTA_ROUTERS_MAX = 4096,
    QUOTA_GACS_MAX = 64,
    QUOTA_NAME_BYTES_MAX = 64,
    QUOTA_LEASE_MS = 2000, /* how long a granted rate is valid */
    QUOTA_UNIT_MU = 1000,  /* milli-units in a capacity unit */
};

#define QUOTA_FORGET_NS UINT64_C(60000000000)

struct quota_limit {
    uint64_t rate_mu;  /* milli-units per second */
    uint32_t saved_ms; /* maximum credit, as time at the full rate */
};

/* A router's report for one table and capacity type (read or write). The counters are cumulative
 * since the router started, so a lost report loses no data. */
struct quota_report {
    struct tc_slice router;
    uint64_t used_mu, refused_mu;
    uint64_t recent_mu;      /* usage since the last report that a gac responded to */
    uint64_t since_first_ns; /* age of the oldest request since that report */
    /* `hold_mu` of the router's last grant if that is still valid; otherwise 0 */
    uint64_t hold_mu;
    bool knows_credit; /* credit_mu is set, from an earlier grant of any gac */
    int64_t credit_mu; /* that grant's balance plus the credit accrued since */
};

struct quota_grant {
    uint64_t rate_mu; /* what the router may admit per second */
    uint64_t hold_mu; /* the rate to keep if no gac responds */
    uint32_t next_ms; /* delay before a router that is out of tokens may report again */
    int64_t credit_mu;
};

/* The state for one table and capacity type. A zeroed struct is ready for use. */
struct quota {
    struct quota_limit limit;
    int64_t credit_mu;
    uint64_t budget_mu; /* the budget used for the last grant */
    uint64_t at_ns;     /* when credit last accrued; 0 before the first report */
    uint64_t born_ns;   /* start of the current uninterrupted run of reports */
    struct tc_buf routers;
};

void quota_deinit(struct quota *q);
/* Return how many routers have current demand for this table. */
uint32_t quota_asking(const struct quota *q, uint64_t now_ns);
/* Process a report and return the router's grant. The rate is 0 if QUOTA_ROUTERS_MAX other routers
 * are already tracked. `routers` is the number of routers in the cluster. */
struct quota_grant quota_take_report(struct quota *q, const struct quota_limit *limit,
                                     const struct quota_report *report, uint32_t routers,
                                     uint64_t now_ns);

/* Return the cumulative usage (used_mu) in the router's last report, or 0 if the router is
 * unknown. */
uint64_t quota_last_used(const struct quota *q, struct tc_slice router);

/* Return which of the `count` gac nodes is responsible for a table. This is rendezvous hashing: the
 * highest hash of (node, table) wins, so adding or removing a node moves only that node's tables.
 * Rank 0 is the owner, rank 1 its first fallback, and so on.
 */
size_t quota_ring_pick(uint64_t table_id, const char *const *nodes, size_t count, size_t rank);

#endif
