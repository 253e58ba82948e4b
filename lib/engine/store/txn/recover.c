/* Drives transaction recovery (core/txn/recovery.h): reads locks and outcomes from the B-tree,
 * sends the queries and proposes the entries that the state machine asks for. */
#include "base/assert.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "base/reader.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/replica/read.h"
#include "engine/store/replica/reading.h"
#include "engine/store/replica/replica.h"
#include "engine/store/request/leader_write.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/txn/close.h"
#include "engine/store/txn/query.h"
#include "engine/store/txn/txn.h"

static enum txn_recovery_action step_recovery(struct replica *r, struct txn_recovery_event ev) {
    return txn_recovery_step(&r->txn.leader->recovery, &ev);
}

/* ---- old locks */

/* Returns false if too many queries are outstanding. */
static bool query_lock(struct replica *r, struct tc_slice key, struct txn_recovery_lock *state) {
    struct txn_lock lock;
    uint64_t index = 0;
    struct txn_query *a = store__txn_query_new(r, TXN_QUERY_LOCK);
    if (a == NULL)
        return false;
    tc_buf_append_slice(&a->key, key); /* store__txn_find may remove the key from the map */
    if (store__txn_find(r, tc_buf_slice(&a->key), &lock, &index) != TC_OK) {
        store__txn_query_remove(r->store, a);
        store__txn_query_free(a);
        return true;
    }
    TC_PROBE("txn: a lock is asked about, its coordinator is silent");
    store__txn_query_primary(r, a, &lock, TERCET__PB__TXN_STEP__TXN_FENCE);
    (void)step_recovery(
        r, (struct txn_recovery_event){.type = TXN_RECOVERY_EV_LOCK_QUERIED, .lock = state});
    if (TC_MUTANT("old-lock-dropped"))
        TC_IGNORE(store__txn_query_resolve(r, a, /* commit= */ false, &index));
    return true;
}

static void visit_locks(struct replica *r, uint64_t now_ns) {
    size_t at = 0;
    struct tc_slice key;
    void *state;
    while (tc_map_next(&r->txn.leader->locks, &at, &key, &state)) {
        struct txn_recovery_event ev = {
            .type = TXN_RECOVERY_EV_LOCK, .now_ns = now_ns, .lock = state};
        if (step_recovery(r, ev) == TXN_RECOVERY_QUERY_LOCK && !query_lock(r, key, state))
            return;
    }
}

static void on_lock_response(struct replica *r, const struct txn_query *a, tc_err err,
                             const Tercet__Pb__TxnReply *reply) {
    struct txn_part parts[TXN_PARTS_MAX];
    struct tc_slice key = tc_buf_slice(&a->key);
    struct txn_recovery_event ev = {.type = TXN_RECOVERY_EV_LOCK_RESPONSE,
                                    .now_ns = store__now_ns(r->store),
                                    .lock = tc_map_get(&r->txn.leader->locks, key),
                                    .err = err,
                                    .responded = reply != NULL,
                                    .held = {r->desc->partition->table_id, key, a->lock},
                                    .committed = parts};
    bool committed = reply && reply->outcome == TERCET__PB__TXN_OUTCOME__TXN_COMMITTED;
    for (size_t i = 0; committed && i < reply->n_parts && i < TXN_PARTS_MAX; i++) {
        const Tercet__Pb__TxnPart *p = reply->parts[i];
        parts[ev.committed_count++] = (struct txn_part){p->table_id, proto_slice(p->key), p->lock};
    }
    enum txn_recovery_action action = step_recovery(r, ev);
    if (action == TXN_RECOVERY_NOTHING)
        return;
    uint64_t index = 0;
    ev.type = TXN_RECOVERY_EV_LOCK_RESOLVED;
    ev.err = store__txn_query_resolve(r, a, action == TXN_RECOVERY_COMMIT_LOCK, &index);
    if (ev.err != TC_OK && store__task_waits(r, STORE_TASK_RESOLVE))
        ev.err = TC_EPENDING;
    ev.lock = tc_map_get(&r->txn.leader->locks, key); /* resolving may have freed it */
    (void)step_recovery(r, ev);
}

/* ---- expired outcomes */

static void finish_parts(struct replica *r, struct tc_slice row_key, const struct txn_outcome *o) {
    bool busy = r->store->txn.query_count >=
                TXN_QUERIES_MAX / 2; /* the other half is for locks and reads */
    struct txn_query *a = busy ? NULL : store__txn_query_new(r, TXN_QUERY_OUTCOME);
    if (a == NULL)
        return;
    tc_buf_append_slice(&a->key, row_key);
    a->parts.left = o->part_count;
    for (size_t i = 0; i < o->part_count; i++)
        store__txn_query_finish(r, a, row_key, o, i);
}

tc_err store__txn_visit_outcomes(struct replica *r, const struct tc_buf *cursor,
                                 txn_visit_outcome *visit, void *user) {
    static thread_local struct txn_outcome o;
    struct lsm_cursor c;
    struct tc_buf from = {0}, to = {0};
    struct tc_slice value;
    struct store_attempt attempt = store__task_begin(r, STORE_TASK_OUTCOME_SCAN);
    index_kind_range(INDEX_KIND_OUTCOME, &from, &to);
    lsm_cursor_init(&c, r->tree);
    tc_err err = lsm_cursor_seek(&c, cursor->len ? BTREE_GT : BTREE_GE,
                                 tc_buf_slice(cursor->len ? cursor : &from));
    for (; err == TC_OK; err = lsm_cursor_next(&c)) {
        bool in_range = tc_slice_cmp(tc_buf_slice(&c.key), tc_buf_slice(&to)) < 0;
        if ((err = in_range ? lsm_cursor_value(&c, &value) : TC_EEND) != TC_OK)
            break;
        store__task_progress(&attempt);
        if (!visit(user, tc_buf_slice(&c.key), txn_outcome_decode(value, &o) == TC_OK ? &o : NULL))
            break;
    }
    lsm_cursor_deinit(&c);
    tc_buf_deinit(&from);
    tc_buf_deinit(&to);
    if (store__task_end(&attempt))
        return TC_EPENDING;
    store__replica_note_read(r, err);
    return err;
}

struct expiry_scan {
    struct replica *r;
    size_t count;
};

static bool check_expiry(void *user, struct tc_slice key, const struct txn_outcome *o) {
    struct expiry_scan *scan = user;
    const struct txn_recovery_event ev = {.type = TXN_RECOVERY_EV_ROW, .key = key, .outcome = o};
    if (step_recovery(scan->r, ev) == TXN_RECOVERY_FINISH_PARTS)
        finish_parts(scan->r, key, o);
    return ++scan->count < TXN_RECOVERY_SCAN_ROWS;
}

/* Returns the number of rows that were scanned. After a miss it returns the maximum, so that the
 * next tick continues the scan. */
static size_t scan_outcomes(struct replica *r) {
    struct expiry_scan scan = {.r = r};
    tc_err err = store__txn_visit_outcomes(r, &r->txn.leader->recovery.cursor, check_expiry, &scan);
    return err == TC_EPENDING ? TXN_RECOVERY_SCAN_ROWS : scan.count;
}

/* One entry deletes all rows. If it is rejected, the next scan finds them again. Returns false
 * if the rows have to be read first. */
static bool delete_outcomes(struct replica *r) {
    static thread_local struct txn_outcome o;
    const struct txn_recovery *recovery = &r->txn.leader->recovery;
    struct tc_reader keys = tc_reader(tc_buf_slice(&recovery->deletable));
    uint64_t index = 0;
    size_t count = 0;
    tc_arena_reset(&r->store->scratch);
    struct entry_mutation *m =
        tc_arena_calloc(&r->store->scratch, recovery->deletable_count + 1, sizeof *m);
    struct store_attempt attempt = store__task_begin(r, STORE_TASK_OUTCOME_DELETE);
    for (size_t i = 0; i < recovery->deletable_count && m != NULL; i++) {
        struct tc_slice value, key = tc_reader_bytes(&keys, tc_reader_u32(&keys));
        uint64_t pending = 0;
        /* The row may have been rewritten since it was queued, even by a pending entry. */
        if (store__read_latest(r, key, &value, &pending) == TC_OK &&
            txn_outcome_decode(value, &o) == TC_OK && txn_recovery_expired(recovery, &o))
            m[count++] = (struct entry_mutation){.op = ENTRY_DELETE, .key = key};
    }
    if (store__task_end(&attempt))
        return false;
    if (count > 0)
        TC_IGNORE(store__leader_write(r, m, count, store__hybrid_time_next(r), /* if_room= */ true,
                                      &index));
    return true;
}

/* ---- inputs */

/* Return TC_OK if the B-tree has lock or outcome rows, and TC_EEND if it has none. */
static tc_err find_rows(struct replica *r) {
    struct lsm_cursor c;
    struct tc_buf from = {0}, to = {0}, unused = {0};
    index_kind_range(INDEX_KIND_LOCK, &from, &unused);
    index_kind_range(INDEX_KIND_OUTCOME, &unused, &to);
    lsm_cursor_init(&c, r->tree);
    tc_err err = lsm_cursor_seek(&c, BTREE_GE, tc_buf_slice(&from));
    if (err == TC_OK && tc_slice_cmp(tc_buf_slice(&c.key), tc_buf_slice(&to)) >= 0)
        err = TC_EEND;
    lsm_cursor_deinit(&c);
    tc_buf_deinit(&from);
    tc_buf_deinit(&to);
    tc_buf_deinit(&unused);
    return err;
}

static void run_recovery(struct replica *r, uint64_t now_ns) {
    struct store_txn *t = store__txn_state(r);
    if (!TC_MUTANT("token-never-expires"))
        txn_fencing_tick(&t->passes, now_ns);
    store__txn_expire_admitted(t, now_ns);
    struct txn_recovery_event ev = {.type = TXN_RECOVERY_EV_TICK,
                                    .now_ns = now_ns,
                                    .applied_hlc_ns = r->group.time.last_write_ns};
    for (enum txn_recovery_action action;
         (action = step_recovery(r, ev)) != TXN_RECOVERY_NOTHING;) {
        if (action == TXN_RECOVERY_VISIT_LOCKS) {
            visit_locks(r, now_ns);
            ev.type = TXN_RECOVERY_EV_LOCKS_END;
        } else if (action == TXN_RECOVERY_SCAN) {
            ev.row_count = scan_outcomes(r);
            ev.type = TXN_RECOVERY_EV_SCAN_END;
        } else {
            TC_ASSERT(action == TXN_RECOVERY_DELETE);
            if (!delete_outcomes(r))
                return;
            ev.type = TXN_RECOVERY_EV_DELETED;
        }
    }
}

/* Find out once in each term whether recovery has anything to do. */
static void scan_for_rows(struct replica *r) {
    struct store_attempt attempt = store__task_begin(r, STORE_TASK_LOCKS);
    tc_err err = r->txn.leader ? TC_OK : find_rows(r);
    if (err != TC_EEND && err != TC_EPENDING)
        (void)store__txn_state(r);
    if (!store__task_end(&attempt))
        r->txn.scanned_term = r->group.term_ballot;
}

void store__txn_tick(struct replica *r, uint64_t now_ns) {
    if (r->data.aux.count > 0 && r->txn.scanned_term != r->group.term_ballot &&
        store__group_leads(r) && !store__task_waits(r, STORE_TASK_LOCKS))
        scan_for_rows(r);
    if (r->txn.leader == NULL || now_ns < r->txn.leader->recovery.tick_ns || !store__group_leads(r))
        return;
    struct store_attempt attempt = store__task_begin(r, STORE_TASK_LOCKS);
    run_recovery(r, now_ns);
    (void)store__task_end(&attempt);
}

void store__txn_recovery_response(struct store *s, struct replica *r, struct txn_query *a,
                                  tc_err err, const Tercet__Pb__TxnReply *reply) {
    struct txn_recovery_event ev = {.type = TXN_RECOVERY_EV_PART_RESPONSE,
                                    .key = tc_buf_slice(&a->key),
                                    .parts = &a->parts,
                                    .err = err};
    if (a->kind == TXN_QUERY_LOCK && r)
        on_lock_response(r, a, err, reply);
    else if (a->kind == TXN_QUERY_CLOSE && r)
        store__txn_close_response(r, a->table_id, err);
    else if (a->kind == TXN_QUERY_OUTCOME && r)
        (void)step_recovery(r, ev);
    else if (a->kind == TXN_QUERY_OUTCOME)
        a->parts.left--;
    if (a->parts.left > 0)
        return;
    store__txn_query_remove(s, a);
    store__txn_query_free(a);
}
