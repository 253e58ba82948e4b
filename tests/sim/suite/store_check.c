/* Checks the invariants of each simulated store after every round. */
#include "engine/store/store.h"
#include "sim/suite/suite.h"

void __real_store_end_round(struct store *s);
void __wrap_store_end_round(struct store *s);

void __wrap_store_end_round(struct store *s) {
    uint64_t group_id = 0;
    __real_store_end_round(s);
    const char *violated = store_check(s, &group_id);
    if (violated)
        suite_fail(suite_now, "group %llu: store invariant violated: %s",
                   (unsigned long long)group_id, violated);
}
