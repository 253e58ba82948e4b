/* Checks the invariants of each simulated store after every round. A check visits all replicas, so
 * a store with many replicas is checked less often, to keep the cost per round constant. */
#include "engine/store/store_private.h"
#include "sim/suite/suite.h"

enum {
    REPLICAS_PER_ROUND = 32,
};

void __real_store_end_round(struct store *s);
void __wrap_store_end_round(struct store *s);

void __wrap_store_end_round(struct store *s) {
    static size_t rounds;
    uint64_t group_id = 0;
    __real_store_end_round(s);
    if (rounds++ % (1 + s->replica_count / REPLICAS_PER_ROUND) != 0)
        return;
    const char *violated = store_check(s, &group_id);
    if (violated)
        suite_fail(suite_current, "group %llu: store invariant violated: %s",
                   (unsigned long long)group_id, violated);
}
