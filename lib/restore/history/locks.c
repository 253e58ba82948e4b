/* Resolves the locks that existed at the restore point. This relies on the primary partition
 * keeping a transaction's outcome row until all its locks are released. */
#include "base/alloc.h"
#include "base/mutant.h"
#include "core/key/key.h"
#include "restore/history/history_private.h"

/* ---- the locks of a table */

struct lock_collector {
    const struct restore_history *history;
    struct tc_map *locks;
};

static tc_err collect_lock(void *user, struct tc_slice key, struct tc_slice value) {
    const struct lock_collector *t = user;
    struct restore_history_lock *l = tc_calloc(1, sizeof *l);
    tc_buf_append_slice(&l->lock, value);
    tc_err err = txn_lock_decode(tc_buf_slice(&l->lock), &l->decoded);
    if (err == TC_OK && l->decoded.writes) {
        /* Returns NULL, because an item has one lock. */
        l = tc_map_put(t->locks, index_key_owner(key), l);
        if (t->history->locked)
            err = t->history->locked(t->history->locked_user, index_key_owner(key));
    }
    if (l) {
        tc_buf_deinit(&l->lock);
        free(l);
    }
    return err;
}

tc_err restore_history__collect_locks(const struct restore_history *p, struct tc_map *locks,
                                      struct reference *rows) {
    struct lock_collector t = {.history = p, .locks = locks};
    struct tc_buf start = {0}, end = {0};
    index_kind_range(INDEX_KIND_LOCK, &start, &end);
    tc_err err = reference_rows(rows, tc_buf_slice(&start), tc_buf_slice(&end), collect_lock, &t);
    tc_buf_deinit(&start);
    tc_buf_deinit(&end);
    return err;
}

void restore_history__locks_free(struct tc_map *locks) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(locks, &at, &key, &value)) {
        struct restore_history_lock *l = value;
        tc_buf_deinit(&l->lock);
        tc_buf_deinit(&l->before);
        free(l);
    }
    tc_map_deinit(locks);
}

/* ---- the outcomes of their transactions */

static tc_err decide_lock(struct reference *primary, struct restore_history_lock *l,
                          uint64_t table_id, struct tc_slice key) {
    static thread_local struct txn_outcome o;
    struct tc_buf at = {0};
    struct tc_slice value;
    index_outcome_key(l->decoded.token, l->decoded.home_key, &at);
    tc_err err = reference_get(primary, tc_buf_slice(&at), &value);
    tc_buf_deinit(&at);
    if (err == TC_ENOTFOUND || TC_MUTANT("restore-ignores-lock-outcome"))
        return TC_OK;
    TC_TRY(err);
    TC_TRY(txn_outcome_decode(value, &o));
    l->committed = memcmp(o.txid, l->decoded.txid, TXN_ID_BYTES) == 0 &&
                   txn_outcome_covers_lock(&o, table_id, key, l->decoded.lock);
    return TC_OK;
}

tc_err restore_history__locks_decide(struct tc_map *locks, uint64_t table_id,
                                     uint64_t home_table_id, const struct lineage *m,
                                     struct reference *rows) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(locks, &at, &key, &value)) {
        struct restore_history_lock *l = value;
        if (l->decided || l->decoded.home_table_id != home_table_id ||
            !lineage_covers(m, l->decoded.home_key))
            continue;
        TC_TRY(decide_lock(rows, l, table_id, key));
        l->decided = l->committed || home_table_id == table_id ||
                     lineage_is_complete_for(m, l->decoded.home_key);
    }
    return TC_OK;
}

struct primaries {
    struct tc_map *locks;
    uint64_t table_id; /* the table of the primary partitions */
};

static bool holds_primary_key(void *user, struct tc_slice start, struct tc_slice end) {
    const struct primaries *h = user;
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(h->locks, &at, &key, &value)) {
        const struct restore_history_lock *l = value;
        if (!l->decided && l->decoded.home_table_id == h->table_id &&
            key_in_range(l->decoded.home_key, start, end))
            return true;
    }
    return false;
}

static tc_err read_primaries(struct restore_history *p, struct primaries *h, uint64_t table_id,
                             struct tc_buf *ret_why) {
    struct lineage *m = NULL;
    struct reference *rows = NULL;
    if (restore_history_table(p, h->table_id) == NULL)
        TC_TRY(restore_history__read_tables(p, ret_why));
    const Tercet__Pb__TableDescriptor *d = restore_history_table(p, h->table_id);
    if (d == NULL)
        return p->has_damaged_table ? TC_ECORRUPT : TC_OK;
    tc_err err = restore_history__open_lineage(p, d, &m, ret_why);
    if (m)
        lineage_filter(m, holds_primary_key, h);
    while (err == TC_OK && (err = lineage_next(m, &rows, ret_why)) == TC_OK)
        err = restore_history__locks_decide(h->locks, table_id, h->table_id, m, rows);
    lineage_free(m);
    return err == TC_EEND ? TC_OK : err;
}

/* A lock that stays undecided without an error has its primary partition in a deleted table. If
 * that table was gone by the restore point, it had finished all its committed transactions. */
static tc_err decide_in_table(struct restore_history *p, struct primaries *h, uint64_t table_id,
                              struct tc_buf *ret_why) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    tc_err err = read_primaries(p, h, table_id, ret_why);
    if (err != TC_OK &&
        (!restore_history_is_damage(err) || TC_MUTANT("restore-needs-primary-history")))
        return err;
    tc_buf_clear(ret_why);
    while (tc_map_next(h->locks, &at, &key, &value)) {
        struct restore_history_lock *l = value;
        if (l->decided || l->decoded.home_table_id != h->table_id)
            continue;
        l->decided = true;
        l->orphaned = err != TC_OK || restore_history_table(p, h->table_id) != NULL;
        l->primary_deleted = err == TC_OK;
    }
    return TC_OK;
}

tc_err restore_history__locks_decide_all(struct restore_history *p, struct tc_map *locks,
                                         uint64_t table_id, struct tc_buf *ret_why) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(locks, &at, &key, &value)) {
        const struct restore_history_lock *l = value;
        struct primaries h = {.locks = locks, .table_id = l->decoded.home_table_id};
        if (!l->decided)
            TC_TRY(decide_in_table(p, &h, table_id, ret_why));
    }
    return TC_OK;
}
