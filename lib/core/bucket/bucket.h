/* bucket: a token bucket that limits the capacity units used by a partition, or one
 * router's share of a table's throughput.
 *
 * Amounts are in milli-units (mu). One capacity unit is 1000 mu, so an eventually consistent read
 * of 4 KiB costs 500 mu. A request's exact cost is known only after it has been served, so a
 * request is admitted if the balance is positive, and its cost is debited afterward. The balance
 * may fall to -debt_mu_max, and later requests are throttled until the debt is repaid.
 *
 * The module does no I/O, allocates nothing and never blocks. The caller passes in the time.
 * Invariant: -debt_mu_max <= tokens_mu <= burst_mu and frac < 1e9.
 */
#ifndef TC_CORE_BUCKET_H
#define TC_CORE_BUCKET_H

#include "base/err.h"

#include <stdint.h>

enum {
    BUCKET_RATE_MU_MAX = 2000000000
};

struct bucket {
    uint64_t rate_mu_per_s; /* at most BUCKET_RATE_MU_MAX */
    int64_t burst_mu;
    int64_t debt_mu_max;
    int64_t tokens_mu;
    uint64_t frac; /* refill remainder in 1e-9 mu, which frequent calls would otherwise lose */
    uint64_t at_ns;
};

struct bucket_config {
    uint64_t rate_mu_per_s;
    uint64_t burst_mu;    /* capacity of the bucket */
    uint64_t debt_mu_max; /* how far one expensive request may overdraw */
};

/* Initialize a full bucket. */
void bucket_init(struct bucket *b, const struct bucket_config *config, uint64_t now_ns);
/* Change the limits. The balance is kept, clamped to the new limits. */
void bucket_configure(struct bucket *b, const struct bucket_config *config, uint64_t now_ns);
/* Refill up to now_ns, then remove cost_mu if it is available. A now_ns earlier than the previous
 * call's counts as no time passed.
 *   Errors  TC_ETHROTTLED  fewer than cost_mu tokens; none were removed */
TC_MUST_USE tc_err bucket_take(struct bucket *b, uint64_t cost_mu, uint64_t now_ns);
/* Refill, and return true if the balance is positive. */
bool bucket_open(struct bucket *b, uint64_t now_ns);
/* Add tokens, up to the burst size. */
void bucket_add(struct bucket *b, uint64_t tokens_mu);
/* Remove cost_mu regardless of the balance, down to the debt limit. */
void bucket_debit(struct bucket *b, uint64_t cost_mu, uint64_t now_ns);

#endif
