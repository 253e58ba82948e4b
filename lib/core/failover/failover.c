#include "core/failover/failover.h"

#include "base/assert.h"
#include "core/rendezvous/rendezvous.h"

#define RETRY_NS (FAILOVER_RETRY_MS * UINT64_C(1000000))

static_assert((int)FAILOVER_SERVERS_MAX <= (int)RENDEZVOUS_SERVERS_MAX, "too many servers to rank");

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

/* Write the positions of the servers that may get the request to ret_positions, and return their
 * number. These are the servers without a recent failure, or else those that failed longest ago. */
static size_t find_candidates(struct failover *f, const struct failover_servers *servers,
                              uint64_t now_ns, size_t *ret_positions) {
    size_t count = 0;
    uint64_t oldest_ns = UINT64_MAX;
    for (size_t i = 0; i < servers->count; i++) {
        const struct failover_failure *failure = find_failure(f, servers->ids[i]);
        uint64_t failed_ns = failure && now_ns - failure->at_ns <= RETRY_NS ? failure->at_ns : 0;
        if (failed_ns < oldest_ns) {
            oldest_ns = failed_ns;
            count = 0;
        }
        if (failed_ns == oldest_ns)
            ret_positions[count++] = i;
    }
    return count;
}

size_t failover_choose(struct failover *f, const struct failover_servers *servers, uint64_t key,
                       uint64_t now_ns) {
    TC_ASSERT(servers->count > 0 && servers->count <= FAILOVER_SERVERS_MAX && now_ns != 0);
    size_t positions[FAILOVER_SERVERS_MAX];
    struct rendezvous_pair pairs[FAILOVER_SERVERS_MAX];
    const struct tc_slice key_bytes = {.data = (const uint8_t *)&key, .len = sizeof key};
    size_t count = find_candidates(f, servers, now_ns, positions);
    TC_ASSERT(count > 0);
    for (size_t i = 0; i < count; i++)
        pairs[i] = (struct rendezvous_pair){.bytes = key_bytes, .seed = servers->ids[positions[i]]};
    size_t best =
        positions[key == FAILOVER_KEY_FIRST ? 0 : rendezvous_pick(pairs, count, /* rank= */ 0)];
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
