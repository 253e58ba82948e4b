/* Reports how many items are locked, and the oldest locks. */
#include "engine/store/group/group.h"
#include "engine/store/txn/txn.h"
#include "proto/bytes.h"

bool store__txn_has_locks(const struct replica *r) {
    return r->txn.leader && r->txn.leader->term == r->group.term_ballot &&
           r->txn.leader->locks.count > 0 && store__group_leads(r);
}

void store_txn_counts(const struct store *s, struct store_txn_counts *ret) {
    uint64_t now_ns = store__now_ns(s);
    *ret = (struct store_txn_counts){0};
    for (size_t i = 0; i < s->replica_count; i++) {
        size_t at = 0;
        struct tc_slice key;
        void *value;
        if (!store__txn_has_locks(s->replicas[i]))
            continue;
        while (tc_map_next(&s->replicas[i]->txn.leader->locks, &at, &key, &value)) {
            uint64_t age_ns = now_ns - ((const struct txn_recovery_lock *)value)->since_ns;
            ret->locks++;
            ret->age_ns = age_ns > ret->age_ns ? age_ns : ret->age_ns;
        }
    }
}

/* Keep the oldest STORE_TXN_SHOWN_MAX locks, oldest first. */
static void insert_by_age(Tercet__Pb__TxnLockInfo *rows, size_t *count, struct tc_slice key,
                          uint64_t age_ms) {
    size_t at = *count;
    while (at > 0 && rows[at - 1].age_ms < age_ms)
        at--;
    if (at == STORE_TXN_SHOWN_MAX)
        return;
    *count += *count < STORE_TXN_SHOWN_MAX;
    memmove(&rows[at + 1], &rows[at], (*count - 1 - at) * sizeof *rows);
    tercet__pb__txn_lock_info__init(&rows[at]);
    rows[at].key = proto_bytes(key);
    rows[at].age_ms = age_ms;
}

void store__txn_fill(const struct replica *r, struct txn_report *report,
                     Tercet__Pb__ReplicaInfo *info) {
    size_t at = 0, count = 0;
    struct tc_slice key;
    void *value;
    if (!store__txn_has_locks(r))
        return;
    uint64_t now_ns = store__now_ns(r->store);
    while (tc_map_next(&r->txn.leader->locks, &at, &key, &value))
        insert_by_age(report->rows, &count, key,
                      (now_ns - ((const struct txn_recovery_lock *)value)->since_ns) / STORE_MS_NS);
    for (size_t i = 0; i < count; i++)
        report->list[i] = &report->rows[i];
    info->txn_lock_count = (uint32_t)r->txn.leader->locks.count;
    info->txn_locks = report->list;
    info->n_txn_locks = count;
}
