/* An object store wrapper that can fail from the n-th modification on, or run a hook before each.
 */
#ifndef TC_TESTS_SCRUBBER_FLAKY_H
#define TC_TESTS_SCRUBBER_FLAKY_H

#include "cluster.h"

struct flaky {
    struct objstore store;
    struct objstore *inner;
    uint64_t changes;                  /* number of modifications so far */
    uint64_t fails_from;               /* first modification that fails, as in a crash; 0: never */
    void (*before_change)(void *user); /* may be NULL */
    void *user;
};

void flaky_init(struct flaky *f, struct objstore *inner);

#endif
