/* suite_lin: checks that the history of one key is linearizable, using only what clients saw.
 *
 * This is Wing and Gong's search with Lowe's memoization: it tries every order of the operations
 * that real time allows, until one explains all responses. An operation with an unknown outcome
 * may have taken effect at any time after its call, or never.
 *
 * Memory: heap. The result is LIN_GAVE_UP beyond SUITE_LIN_OPS_MAX operations or steps_max
 * steps.
 */
#ifndef TC_SIM_SUITE_LINEARIZABILITY_H
#define TC_SIM_SUITE_LINEARIZABILITY_H

#include <stddef.h>
#include <stdint.h>

enum {
    SUITE_LIN_OPS_MAX = 2048,
};

enum suite_lin_kind {
    LIN_READ,      /* saw result */
    LIN_WRITE,     /* state becomes value; 0: deleted */
    LIN_EXCHANGE,  /* state becomes value; saw result before */
    LIN_CAS,       /* if state is expected it becomes value; won says whether it was */
    LIN_INCREMENT, /* state rises by one; saw result after */
    LIN_MISS,      /* saw no local index row with letter `expected` (0: any); see index/index.h */
};

struct suite_lin_op {
    enum suite_lin_kind kind;
    uint64_t call_ns;
    uint64_t return_ns; /* UINT64_MAX: outcome unknown */
    uint64_t value;
    uint64_t expected;
    uint64_t result;
    bool won;
};

enum suite_lin_verdict {
    LIN_OK,
    LIN_VIOLATED,
    LIN_GAVE_UP,
};

/* Every key starts at 0. */
enum suite_lin_verdict suite_lin_check(const struct suite_lin_op *ops, size_t count,
                                       uint64_t steps_max);

#endif
