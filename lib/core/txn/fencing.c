/* Fencing tokens: tracks which attempts may still decide a transaction. */
#include "core/txn/txn.h"

#include "base/assert.h"

enum {
    FENCES_MAX = 65536,
};

static struct tc_slice key_of(const uint8_t token[TXN_ID_BYTES]) {
    return tc_slice(token, TXN_ID_BYTES);
}

void txn_fencing_deinit(struct txn_fencing *p) {
    tc_map_deinit(&p->fences);
    *p = (struct txn_fencing){0};
}

void txn_fencing_begin_term(struct txn_fencing *p, uint64_t group_id, uint64_t term,
                            uint64_t now_ns) {
    txn_fencing_deinit(p);
    p->group_id = group_id;
    p->term = term;
    p->number = p->floor = p->mark = 1;
    p->mark_ns = p->since_ns = now_ns;
}

struct txn_fencing_token txn_fencing_issue(const struct txn_fencing *p) {
    return (struct txn_fencing_token){p->group_id, p->term, p->number};
}

static uint64_t fence_of(const struct txn_fencing *p, const uint8_t token[TXN_ID_BYTES]) {
    return (uint64_t)(uintptr_t)tc_map_get(&p->fences, key_of(token));
}

bool txn_fencing_is_valid(const struct txn_fencing *p, const struct txn_fencing_token *pass,
                          const uint8_t token[TXN_ID_BYTES]) {
    return pass->group_id == p->group_id && pass->term == p->term && pass->number >= p->floor &&
           pass->number <= p->number && pass->number >= fence_of(p, token);
}

void txn_fencing_fence(struct txn_fencing *p, const uint8_t token[TXN_ID_BYTES]) {
    p->number++;
    if (p->fences.count >= FENCES_MAX) { /* invalidate all tokens; running attempts get new ones */
        tc_map_deinit(&p->fences);
        p->floor = p->mark = p->number;
        p->since_ns = UINT64_MAX;
    }
    (void)tc_map_put(&p->fences, key_of(token), (void *)(uintptr_t)p->number);
}

uint64_t txn_fencing_unfenced_ns(const struct txn_fencing *p, const uint8_t token[TXN_ID_BYTES],
                                 uint64_t now_ns) {
    return fence_of(p, token) > 0 || now_ns < p->since_ns ? 0 : now_ns - p->since_ns;
}

void txn_fencing_tick(struct txn_fencing *p, uint64_t now_ns) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    if (now_ns < p->mark_ns + TXN_FENCING_TOKEN_NS / 2)
        return;
    if (p->since_ns == UINT64_MAX)
        p->since_ns = now_ns;
    else if (p->since_ns < p->mark_ns) /* older fences are forgotten below */
        p->since_ns = p->mark_ns;
    TC_ASSERT(p->mark >= p->floor); /* a lower floor would make fenced tokens valid again */
    p->floor = p->mark;
    p->mark = ++p->number;
    p->mark_ns = now_ns;
    while (tc_map_next(&p->fences, &at, &key, &value))
        if ((uint64_t)(uintptr_t)value <= p->floor)
            (void)tc_map_del(&p->fences, key);
}
