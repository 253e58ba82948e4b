/* Invariants of the transaction state, for store_check. */
#include "base/assert.h"
#include "engine/store/group/group.h"
#include "engine/store/txn/query.h"
#include "engine/store/txn/txn.h"

/* Return true if a recovery query about the key is in flight in the replica's current term. */
static bool has_lock_query(const struct replica *r, struct tc_slice key) {
    const struct tc_list *queries = &r->store->txn.queries;
    for (const struct tc_list *at = queries->next; at != queries; at = at->next) {
        const struct txn_query *a = TC_CONTAINER(at, struct txn_query, link);
        if (a->kind == TXN_QUERY_LOCK && a->group_id == r->group_id &&
            a->term == r->group.term_ballot && tc_slice_eq(tc_buf_slice(&a->key), key))
            return true;
    }
    return false;
}

const char *store__txn_check(const struct replica *r) {
    const struct store_txn *t = r->txn.leader;
    size_t at = 0;
    struct tc_slice key;
    void *value;
    if (t == NULL || t->term != r->group.term_ballot || !store__group_leads(r))
        return NULL; /* the state of an earlier term is discarded before its next use */
    STORE_REQUIRE(t->passes.group_id == r->group_id && t->passes.term == t->term);
    STORE_REQUIRE(t->passes.floor <= t->passes.number);
    STORE_REQUIRE(TC_IMPLIES(t->watch.on, t->watch.floor <= r->data.applied.index));
    while (tc_map_next(&t->locks, &at, &key, &value)) {
        const struct txn_recovery_lock *lock = value;
        STORE_REQUIRE(lock->since_ns < lock->query_ns);
        /* Otherwise recovery would never query this lock again. */
        STORE_REQUIRE(TC_IMPLIES(lock->querying, has_lock_query(r, key)));
    }
    return txn_recovery_check(&t->recovery);
}

const char *store__txn_check_queries(const struct store *s) {
    const struct tc_list *queries = &s->txn.queries;
    uint64_t previous_id = 0;
    size_t count = 0;
    for (const struct tc_list *at = queries->next; at != queries; at = at->next, count++) {
        const struct txn_query *a = TC_CONTAINER(at, struct txn_query, link);
        STORE_REQUIRE(a->id > previous_id && a->id <= s->txn.last_query_id);
        STORE_REQUIRE((a->kind == TXN_QUERY_OUTCOME) == (a->parts.left > 0));
        STORE_REQUIRE(a->ignored_count <= TXN_QUERY_IGNORED_MAX);
        previous_id = a->id;
    }
    STORE_REQUIRE(count == s->txn.query_count && count <= TXN_QUERIES_MAX);
    return NULL;
}
