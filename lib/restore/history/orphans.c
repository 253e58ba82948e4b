/* Locks whose transaction was decided by a table whose archive is missing or incomplete.
 *
 * The table's own log shows how each lock ended: the entry that commits a lock also writes its
 * item. It does not show when the transaction was decided. A committed transaction is included if
 * it had placed all its locks in this table by the restore point. It was then either acknowledged
 * or in flight, and its items could not have changed in between. If it placed a lock later, it was
 * decided after the restore point and is left out completely. Other tables with point-in-time
 * recovery are searched for such a lock too, so that tables restored to one point agree. */
#include "base/alloc.h"
#include "base/map_free.h"
#include "restore/history/history_private.h"

enum {
    NS_PER_MS = 1000000,
};

struct transaction {
    bool primary_deleted; /* as in restore_history_lock */
    bool committed;       /* the log shows the commit of one of its locks */
    bool began_late;      /* it committed a lock that was placed after the restore point */
};

/* A lock of such a transaction, tracked until the log shows its release. */
struct open_lock {
    struct transaction *transaction;
    uint64_t number;
    struct restore_history_lock *orphan; /* NULL: placed after the restore point */
};

struct search {
    struct tc_map transactions; /* txid -> struct transaction */
    struct tc_map open;         /* item key -> struct open_lock */
    uint64_t committed_ms;      /* the time of the last commit of an orphan */
};

static struct tc_slice txid_of(const struct txn_lock *lock) {
    return tc_slice(lock->txid, TXN_ID_BYTES);
}

static void track_lock(struct search *s, struct tc_slice key, struct open_lock lock) {
    struct open_lock *copy = tc_malloc(sizeof *copy);
    *copy = lock;
    free(tc_map_put(&s->open, key, copy));
}

static void begin_search(struct search *s, const struct tc_map *locks) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(locks, &at, &key, &value)) {
        struct restore_history_lock *l = value;
        if (!l->orphaned)
            continue;
        struct transaction *t = tc_map_get(&s->transactions, txid_of(&l->decoded));
        if (t == NULL) {
            t = tc_calloc(1, sizeof *t);
            tc_map_put(&s->transactions, txid_of(&l->decoded), t);
        }
        t->primary_deleted = l->primary_deleted;
        l->committed = false;
        track_lock(s, key,
                   (struct open_lock){.transaction = t, .number = l->decoded.lock, .orphan = l});
    }
}

/* ---- reading the later log */

static bool writes_item(const struct entry_write *w, struct tc_slice key) {
    struct entry_mutation m;
    for (struct entry_iter it = entry_iter(w); entry_next(&it, &m);)
        if (tc_slice_eq(m.key, key))
            return true;
    return false;
}

static void handle_unlock(struct search *s, const struct entry_write *w, struct tc_slice key) {
    struct open_lock *lock = tc_map_del(&s->open, key);
    if (lock && writes_item(w, key)) {
        uint64_t at_ms = w->hlc_ns / NS_PER_MS;
        lock->transaction->committed = true;
        if (lock->orphan) {
            lock->orphan->committed = true;
            s->committed_ms = at_ms > s->committed_ms ? at_ms : s->committed_ms;
        } else {
            lock->transaction->began_late = true;
        }
    }
    free(lock);
}

/* A lock with another number replaces the one of an abandoned attempt. */
static tc_err handle_lock(struct search *s, struct tc_slice key, struct tc_slice row) {
    struct txn_lock lock;
    TC_TRY(txn_lock_decode(row, &lock));
    const struct open_lock *before = tc_map_get(&s->open, key);
    if (before && before->number == lock.lock)
        return TC_OK;
    free(tc_map_del(&s->open, key));
    struct transaction *t = tc_map_get(&s->transactions, txid_of(&lock));
    if (t && lock.writes)
        track_lock(s, key, (struct open_lock){.transaction = t, .number = lock.lock});
    return TC_OK;
}

static tc_err handle_write(void *user, const struct entry_write *w) {
    struct entry_mutation m;
    for (struct entry_iter it = entry_iter(w); entry_next(&it, &m);) {
        if (index_key_kind(m.key) != INDEX_KIND_LOCK)
            continue;
        if (m.op == ENTRY_DELETE)
            handle_unlock(user, w, index_key_owner(m.key));
        else
            TC_TRY(handle_lock(user, index_key_owner(m.key), m.item));
    }
    return TC_OK;
}

/* ---- deciding the outcome */

static void leave_out_late(const struct search *s, struct tc_map *locks) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(locks, &at, &key, &value)) {
        struct restore_history_lock *l = value;
        const struct transaction *t = tc_map_get(&s->transactions, txid_of(&l->decoded));
        if (l->orphaned && t && t->began_late)
            l->committed = false;
    }
}

/* Call this at the end of the log. A lock whose primary partition is gone will never be committed.
 */
static void discard_abandoned(struct search *s) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&s->open, &at, &key, &value)) {
        const struct transaction *t = ((const struct open_lock *)value)->transaction;
        if (!t->primary_deleted || t->committed)
            return;
    }
    tc_map_free_all(&s->open);
}

/* Search another table for late locks of the same transactions. A table that cannot be restored to
 * this point need not agree. */
static tc_err search_other(const struct restore_history *p, const Tercet__Pb__TableDescriptor *d,
                           struct search *s, uint64_t until_ms, bool *ret_open,
                           struct tc_buf *ret_why) {
    const struct lineage_config config = {.env = p->env,
                                          .table_id = d->table_id,
                                          .group_ids = d->group_ids,
                                          .group_count = d->n_group_ids,
                                          .at_ms = p->at_ms};
    struct lineage *m = NULL;
    uint64_t complete_ms = 0;
    tc_err err = lineage_open(&config, &m, ret_why);
    if (err == TC_OK)
        err = lineage_follow(m, until_ms, handle_write, s, &complete_ms, ret_why);
    lineage_free(m);
    *ret_open |= err == TC_OK && s->open.count > 0 && complete_ms == until_ms;
    tc_map_free_all(&s->open);
    if (!restore_history_is_damage(err))
        return err;
    tc_buf_clear(ret_why);
    return TC_OK;
}

static tc_err search_others(const struct restore_history *p, uint64_t table_id, struct search *s,
                            uint64_t until_ms, struct tc_buf *ret_why) {
    bool open = false;
    for (size_t i = 0; p->backup == NULL && i < restore_history__table_count(p); i++) {
        const Tercet__Pb__TableDescriptor *d = restore_history__table_at(p, i);
        if (d->recovery && d->table_id != table_id)
            TC_TRY(search_other(p, d, s, until_ms, &open, ret_why));
    }
    return open && until_ms != UINT64_MAX ? TC_EEND : TC_OK;
}

/* Return TC_EEND if the log up to until_ms does not show every outcome. */
static tc_err search_until(const struct restore_history *p, uint64_t table_id, struct tc_map *locks,
                           struct lineage *m, uint64_t until_ms, struct tc_buf *ret_why) {
    struct search s = {0};
    uint64_t complete_ms = 0;
    tc_err err = TC_OK;
    begin_search(&s, locks);
    if (s.open.count > 0)
        err = lineage_follow(m, until_ms, handle_write, &s, &complete_ms, ret_why);
    if (complete_ms == UINT64_MAX) /* a gap in the log could hide a commit */
        discard_abandoned(&s);
    if (err == TC_OK && (s.open.count > 0 || s.committed_ms > complete_ms))
        err = TC_EEND;
    if (err == TC_OK && s.committed_ms != 0)
        err = search_others(p, table_id, &s, until_ms, ret_why);
    if (err == TC_OK)
        leave_out_late(&s, locks);
    tc_map_free_all(&s.open);
    tc_map_free_all(&s.transactions);
    return err;
}

tc_err restore_history__orphans_decide(const struct restore_history *p, uint64_t table_id,
                                       struct tc_map *locks, struct lineage *m,
                                       struct tc_buf *ret_why) {
    /* A lock normally ends within milliseconds, and within seconds if its coordinator died. */
    const uint64_t until_ms[] = {p->at_ms + 10000, p->at_ms + 3600000, UINT64_MAX};
    for (size_t i = 0; i < sizeof until_ms / sizeof *until_ms; i++) {
        tc_err err = search_until(p, table_id, locks, m, until_ms[i], ret_why);
        if (err != TC_EEND)
            return err;
    }
    tc_buf_append_str(ret_why, "a transaction was in flight at the restore point, and neither "
                               "table's archive shows its outcome");
    return TC_ENOTFOUND;
}
