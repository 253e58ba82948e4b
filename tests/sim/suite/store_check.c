/* Checks the invariants of each simulated store after every round. A check visits all replicas, so
 * a store with many replicas is checked less often, to keep the cost per round constant. It also
 * gives some runs so little cache that most requests wait for the disk. */
#include "engine/store/store_private.h"
#include "sim/suite/scenario/scenario.h"
#include "sim/suite/suite.h"

enum {
    REPLICAS_PER_ROUND = 32,
    COLD_CACHE_BYTES = 64 << 10,
    COLD_SLICE_BYTES = 256,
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

tc_err __real_store_open(const struct store_env *env, const char *dir,
                         const struct store_options *options, struct tc_buf *diag,
                         struct store **ret_store);
tc_err __wrap_store_open(const struct store_env *env, const char *dir,
                         const struct store_options *options, struct tc_buf *diag,
                         struct store **ret_store);

/* Lifetime runs restart their stores dozens of times, and mix cold ones with warm ones. */
static bool is_cold(const struct suite *s) {
    static unsigned starts;
    if (s->scenario == SCENARIO_LIFETIME && starts++ % 3 != 0)
        return false;
    bool may_be = suite_scenario_has_random_faults(s) || suite_is_scripted(s);
    return s->scenario == SCENARIO_SLOW_READS || (may_be && s->seed % 3 == 1);
}

/* The daemon's options cannot make the caches this small. */
tc_err __wrap_store_open(const struct store_env *env, const char *dir,
                         const struct store_options *options, struct tc_buf *diag,
                         struct store **ret_store) {
    struct store_options o = *options;
    if (o.readers > 0 && is_cold(suite_current)) {
        o.cache_bytes = COLD_CACHE_BYTES;
        o.slice_bytes = COLD_SLICE_BYTES;
        o.wal_cache_bytes = 0;
    }
    const tc_err err = __real_store_open(env, dir, &o, diag, ret_store);
    if (err == TC_OK)
        suite_proc_self()->opened_ns = suite_current->now_ns;
    return err;
}
