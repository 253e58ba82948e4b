#include "core/failover/failover.h"

#include "base/assert.h"
#include "base/hash.h"

#define RETRY_NS (FAILOVER_RETRY_MS * UINT64_C(1000000))

/* Return the server's failure record, or NULL if its last request did not fail. */
static struct failover_failure *find_failure(struct failover *f, uint64_t id) {
    for (size_t i = 0; i < FAILOVER_SERVERS_MAX; i++)
        if (f->failures[i].at_ns != 0 && f->failures[i].id == id)
            return &f->failures[i];
    return NULL;
}

/* Return a free slot, or else the oldest failure, which usually belongs to a removed server. */
static struct failover_failure *oldest_slot(struct failover *f) {
    struct failover_failure *oldest = &f->failures[0];
    for (size_t i = 1; i < FAILOVER_SERVERS_MAX; i++)
        if (f->failures[i].at_ns < oldest->at_ns)
            oldest = &f->failures[i];
    return oldest;
}

static uint64_t rank(const struct failover_servers *servers, size_t at, uint64_t key) {
    if (!servers->share_keys)
        return servers->count - at;
    const struct tc_slice bytes = {.data = (const uint8_t *)&key, .len = sizeof key};
    return tc_hash64(bytes, servers->ids[at]);
}

size_t failover_choose(struct failover *f, const struct failover_servers *servers, uint64_t key,
                       uint64_t now_ns) {
    TC_ASSERT(servers->count > 0 && now_ns != 0);
    size_t best = 0;
    uint64_t best_failed_ns = UINT64_MAX, best_rank = 0;
    for (size_t i = 0; i < servers->count; i++) {
        const struct failover_failure *failure = find_failure(f, servers->ids[i]);
        uint64_t failed_ns = failure && now_ns - failure->at_ns <= RETRY_NS ? failure->at_ns : 0;
        uint64_t its_rank = rank(servers, i, key);
        if (failed_ns < best_failed_ns || (failed_ns == best_failed_ns && its_rank > best_rank)) {
            best = i;
            best_failed_ns = failed_ns;
            best_rank = its_rank;
        }
    }
    struct failover_failure *on_trial = find_failure(f, servers->ids[best]);
    if (on_trial)
        on_trial->at_ns = now_ns;
    return best;
}

void failover_failed(struct failover *f, uint64_t id, uint64_t now_ns) {
    struct failover_failure *failure = find_failure(f, id);
    *(failure ? failure : oldest_slot(f)) = (struct failover_failure){.id = id, .at_ns = now_ns};
}

void failover_succeeded(struct failover *f, uint64_t id) {
    struct failover_failure *failure = find_failure(f, id);
    if (failure)
        failure->at_ns = 0;
}
