/* The sum by which regions compare a set of items (GroupSum in proto/global.proto).
 *
 * Each half adds up that half of btree_item_hash, modulo 2^64, because a reference replica keeps
 * only those hashes. The sum does not depend on the order of the items, so the sums of disjoint
 * sets can be added. Regions may run different releases, so its definition must not change. The
 * functions are pure.
 *
 *    encoding  u64 lo | u64 hi */
#ifndef TC_CORE_GLOBAL_SUM_H
#define TC_CORE_GLOBAL_SUM_H

#include "base/buf.h"
#include "base/err.h"

/* Zero is the sum of no items. */
struct global_sum {
    uint64_t lo;
    uint64_t hi;
};

static inline void global_sum_add(struct global_sum *sum, struct global_sum other) {
    sum->lo += other.lo;
    sum->hi += other.hi;
}
static inline bool global_sum_eq(struct global_sum a, struct global_sum b) {
    return a.lo == b.lo && a.hi == b.hi;
}

void global_sum_encode(struct global_sum sum, struct tc_buf *out);
/* Errors: TC_ECORRUPT */
TC_MUST_USE tc_err global_sum_decode(struct tc_slice bytes, struct global_sum *ret_sum);

#endif
