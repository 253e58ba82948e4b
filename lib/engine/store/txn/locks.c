#include "base/assert.h"
#include "base/map_free.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "engine/store/group/group.h"
#include "engine/store/replica/read.h"
#include "engine/store/replica/replica.h"
#include "engine/store/txn/close.h"
#include "engine/store/txn/txn.h"

#include <stdlib.h>

/* A value of store_txn.locks. Other files know only its first member. */
struct lock_note {
    struct txn_recovery_lock recovery;
    /* The key's lock in the B-tree, which pending entries may have resolved or replaced. */
    bool applied;
    uint64_t time_ns; /* of its entry; 0: an earlier leader took it */
    uint64_t epoch;   /* of the global table at that entry */
    uint64_t schema_version;
};

static void clear_locks(struct store_txn *t) {
    tc_map_free_all(&t->locks);
}

static struct lock_note *note_lock(struct replica *r, struct tc_slice key) {
    struct lock_note *note = tc_map_get(&r->txn.leader->locks, key);
    if (note == NULL) {
        note = calloc(1, sizeof *note);
        TC_ASSERT(note != NULL);
        (void)tc_map_put(&r->txn.leader->locks, key, note);
    }
    note->recovery = txn_recovery_new_lock(store__now_ns(r->store));
    return note;
}

void store__txn_lock(struct replica *r, struct tc_slice key) {
    (void)note_lock(r, key);
}

void store__txn_note_large_lock(struct replica *r) {
    r->txn.leader->large_before_ns = store__now_ns(r->store) + 1;
}

bool store__txn_may_have_large_lock(const struct replica *r) {
    const struct store_txn *t = r->txn.leader;
    size_t at = 0;
    struct tc_slice key;
    void *note;
    if (t == NULL || t->term != r->group.term_ballot)
        return r->data.aux.count > 0 && r->txn.scanned_term != r->group.term_ballot;
    while (tc_map_next(&t->locks, &at, &key, &note))
        if (((const struct txn_recovery_lock *)note)->since_ns < t->large_before_ns)
            return true;
    return !t->locks_known;
}

/* Load all lock rows. The B-tree suffices, because a leader serves only after applying all
 * earlier entries. */
static bool load_locks(struct replica *r) {
    struct lsm_cursor c;
    struct tc_buf from = {0}, to = {0};
    index_kind_range(INDEX_KIND_LOCK, &from, &to);
    lsm_cursor_init(&c, r->tree);
    tc_err err = lsm_cursor_seek(&c, BTREE_GE, tc_buf_slice(&from));
    while (err == TC_OK && tc_slice_cmp(tc_buf_slice(&c.key), tc_buf_slice(&to)) < 0) {
        note_lock(r, index_key_owner(tc_buf_slice(&c.key)))->applied = true;
        store__txn_note_large_lock(r); /* the row does not tell */
        err = lsm_cursor_next(&c);
    }
    lsm_cursor_deinit(&c);
    tc_buf_deinit(&from);
    tc_buf_deinit(&to);
    if (err != TC_EPENDING && TC_MUTANT("serve-with-unreadable-locks"))
        return true;
    store__replica_note_read(r, err);
    return err == TC_OK || err == TC_EEND;
}

static void begin_term(struct replica *r) {
    struct store_txn *t = r->txn.leader;
    if (t == NULL) {
        t = r->txn.leader = calloc(1, sizeof *t);
        TC_ASSERT(t != NULL);
    }
    clear_locks(t);
    t->term = r->group.term_ballot;
    t->watch.on = false;
    t->outcome_index = r->data.applied.index;
    store__txn_close_free(t);
    (void)txn_recovery_step(&t->recovery,
                            &(struct txn_recovery_event){.type = TXN_RECOVERY_EV_TERM});
    txn_fencing_begin_term(&t->passes, r->group_id, t->term, r->group.term_ns);
    t->locks_known = r->data.aux.count == 0 || TC_MUTANT("leader-forgets-locks");
}

struct store_txn *store__txn_state(struct replica *r) {
    if (r->txn.leader == NULL || r->txn.leader->term != r->group.term_ballot)
        begin_term(r);
    if (!r->txn.leader->locks_known && r->state == REPLICA_OK)
        r->txn.leader->locks_known = load_locks(r);
    return r->txn.leader;
}

/* A group without transactions needs no state, and no ticks for their recovery. */
static bool is_unused(const struct replica *r) {
    return r->txn.leader == NULL && r->txn.scanned_term == r->group.term_ballot;
}

tc_err store__txn_load_locks(struct replica *r) {
    if (r->txn.leader == NULL && r->data.aux.count == 0)
        r->txn.scanned_term = r->group.term_ballot;
    return is_unused(r) || store__txn_state(r)->locks_known ? TC_OK : TC_EUNAVAILABLE;
}

uint64_t store__txn_oldest_lock_ns(const struct replica *r) {
    const struct store_txn *t = r->txn.leader;
    uint64_t oldest_ns = UINT64_MAX;
    size_t at = 0;
    struct tc_slice key;
    void *value;
    if (!store__group_leads(r))
        return 0;
    if (t == NULL || t->term != r->group.term_ballot || !t->locks_known)
        return is_unused(r) ? UINT64_MAX : 0;
    while (tc_map_next(&t->locks, &at, &key, &value)) {
        const struct lock_note *note = value;
        if (note->applied)
            oldest_ns = min_u64(oldest_ns,
                                note->epoch == r->group.replication.row.epoch ? note->time_ns : 0);
    }
    return oldest_ns;
}

static uint64_t schema_version_of(const struct replica *r) {
    return r->data.schema ? r->data.schema->version : 0;
}

bool store__txn_may_have_lock_of_old_schema(const struct replica *r) {
    const struct store_txn *t = r->txn.leader;
    size_t at = 0;
    struct tc_slice key;
    void *value;
    if (t == NULL || t->term != r->group.term_ballot || !t->locks_known)
        return !is_unused(r);
    while (tc_map_next(&t->locks, &at, &key, &value)) {
        const struct lock_note *note = value;
        if (note->applied && note->schema_version < schema_version_of(r))
            return true;
    }
    return false;
}

void store__txn_free(struct replica *r) {
    if (r->txn.leader == NULL)
        return;
    clear_locks(r->txn.leader);
    tc_map_deinit(&r->txn.leader->admitted);
    store__txn_close_free(r->txn.leader);
    txn_fencing_deinit(&r->txn.leader->passes);
    txn_recovery_deinit(&r->txn.leader->recovery);
    free(r->txn.leader);
    r->txn.leader = NULL;
    r->txn.scanned_term = 0;
}

tc_err store__txn_find(struct replica *r, struct tc_slice key, struct txn_lock *ret_lock,
                       uint64_t *ret_index) {
    struct store_txn *t = store__txn_state(r);
    struct tc_slice value = TC_SLICE_EMPTY;
    struct tc_buf at = {0};
    uint64_t index = 0;
    if (!t->locks_known)
        return TC_EUNAVAILABLE;
    if (t->locks.count == 0 || tc_map_get(&t->locks, key) == NULL)
        return TC_ENOTFOUND;
    index_lock_key(key, &at);
    tc_err err = store__read_latest(r, tc_buf_slice(&at), &value, &index);
    tc_buf_deinit(&at);
    if (index > *ret_index)
        *ret_index = index;
    if (err == TC_OK && value.len == 0 && index <= r->data.applied.index)
        free(tc_map_del(&t->locks, key));
    if (value.len == 0 && (err == TC_OK || TC_MUTANT("unreadable-lock-is-resolved")))
        return TC_ENOTFOUND;
    return err == TC_OK && txn_lock_decode(value, ret_lock) == TC_OK ? TC_OK : TC_EUNAVAILABLE;
}

bool store__txn_is_locked(struct replica *r, struct tc_slice key) {
    struct txn_lock lock;
    uint64_t index = 0;
    return store__txn_find(r, key, &lock, &index) != TC_ENOTFOUND &&
           !TC_MUTANT("write-ignores-locks");
}

enum txn_visibility store__txn_visibility(struct replica *r, struct tc_slice key,
                                          struct txn_lock *ret_lock, uint64_t *ret_index) {
    *ret_index = 0;
    tc_err err = store__txn_find(r, key, ret_lock, ret_index);
    if (err == TC_EUNAVAILABLE)
        return TXN_ITEM_UNKNOWN;
    if (err == TC_OK && ret_lock->writes)
        return TXN_ITEM_LOCKED;
    /* This also applies if the current lock is only a condition check, because an earlier lock
     * may have written the item. */
    return *ret_index > r->data.applied.index && !TC_MUTANT("read-before-resolve-applied")
               ? TXN_ITEM_PENDING
               : TXN_ITEM_CLEAR;
}

static void apply_lock_row(struct replica *r, const struct entry_mutation *m) {
    const struct tc_slice key = index_key_owner(m->key);
    struct lock_note *note = tc_map_get(&r->txn.leader->locks, key);
    struct store_overlay_hit pending;
    if (m->op == ENTRY_PUT) {
        note = note ? note : note_lock(r, key);
        note->applied = true;
        note->schema_version = schema_version_of(r);
        note->time_ns = r->group.time.last_write_ns;
        note->epoch = r->group.replication.row.epoch;
    } else if (note && store_overlay_get(&r->data.overlay, m->key, &pending)) {
        note->applied = false;
    } else {
        free(tc_map_del(&r->txn.leader->locks, key));
    }
}

void store__txn_applied(struct replica *r, const struct entry_mutation *m, uint64_t index) {
    struct store_txn *t = r->txn.leader;
    if (index_key_kind(m->key) == INDEX_KIND_LOCK && t->term == r->group.term_ballot)
        apply_lock_row(r, m);
    if (index_key_kind(m->key) == INDEX_KIND_OUTCOME && m->op == ENTRY_PUT)
        t->outcome_index = index;
    /* Version rows have hash zero, so every write would invalidate the reads of that bucket. */
    if (t->watch.on && m->key.len >= 8 && !index_key_is_auxiliary(m->key) &&
        (m->op == ENTRY_PUT || !TC_MUTANT("validation-ignores-deletes")))
        t->watch.last[m->key.data[7]] = index;
}
