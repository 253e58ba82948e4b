#include "engine/store/group/apply.h"

#include "base/assert.h"
#include "base/probe.h"
#include "engine/btree/pool.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/group/log.h"
#include "engine/store/group/log_fetch.h"
#include "engine/store/group/members.h"
#include "engine/store/group/tables.h"
#include "engine/store/replica/aux.h"
#include "engine/store/replica/dedup.h"
#include "engine/store/replica/overlay.h"
#include "engine/store/replica/reading.h"
#include "engine/store/replica/replica.h"
#include "engine/store/replica/view.h"
#include "engine/store/schedule/turns.h"

enum {
    SMALL_BYTES = 64 * BTREE_PAGE_BYTES, /* a replica with fewer dirty bytes never waits */
    PREFETCH_COUNT = 64, /* entries whose pages are requested before they are applied */
    COLD_MS = 10000,     /* how long that continues after the last miss */
};

static tc_err change_tree(struct replica *r, const struct entry_mutation *m) {
    if (r->group_id == STORE_SYSTEM_GID)
        store__tables_changing(r, m);
    if (store__aux_concerns(r, m->key))
        return store__aux_apply(r, m);
    if (m->op == ENTRY_PUT)
        return lsm_put(r->tree, m->key, m->item);
    tc_err err = lsm_delete(r->tree, m->key);
    return err == TC_ENOTFOUND ? TC_OK : err;
}

/* Read all that applying the mutation will need, and change nothing. */
static tc_err prepare_mutation(struct replica *r, const struct entry_mutation *m) {
    TC_TRY(store__aux_prepare(r->tree, store__aux_is_global(r), m));
    if (r->group_id == STORE_SYSTEM_GID)
        TC_TRY(store__tables_prepare(r, m));
    TC_TRY(store__views_save(r, m->key));
    return r->store->hooks->mutation_coming(r, m);
}

/* Continues after a miss, so that the reads of all mutations run side by side. */
static tc_err prepare_write(struct replica *r, const struct entry_write *w) {
    struct entry_mutation m;
    tc_err result = TC_OK;
    for (struct entry_iter it = entry_iter(w); entry_next(&it, &m);) {
        tc_err err = prepare_mutation(r, &m);
        if (err != TC_OK && err != TC_EPENDING)
            return err;
        result = err == TC_OK ? result : err;
    }
    return result;
}

/* Preparing misses a page only if the entry adds a key, alone in a new leaf, and deletes it again.
 * Half an entry must not become visible, so that page is worth a blocking read. */
static tc_err change_prepared(struct replica *r, const struct entry_mutation *m) {
    tc_err err = change_tree(r, m);
    if (err != TC_EPENDING)
        return err;
    struct btree_waiter *waiter = btree_pool_set_waiter(r->store->trees, NULL);
    err = change_tree(r, m);
    (void)btree_pool_set_waiter(r->store->trees, waiter);
    return err;
}

static tc_err apply_mutations(struct replica *r, const struct entry_write *w, bool prepared) {
    struct entry_mutation m;
    for (struct entry_iter it = entry_iter(w); entry_next(&it, &m);) {
        TC_TRY(prepared ? change_prepared(r, &m) : change_tree(r, &m));
        r->store->hooks->mutation_applied(r, &m);
    }
    return TC_OK;
}

/* Apply all mutations, or return TC_EPENDING and apply none. A single change of the tree has that
 * property by itself. */
static tc_err apply_atomically(struct replica *r, const struct entry_write *w) {
    bool single = w->mutation_count == 1 && r->data.views == NULL && !r->data.mirrored &&
                  r->group_id != STORE_SYSTEM_GID;
    if (single || r->store->options.readers == 0)
        return apply_mutations(r, w, /* prepared= */ false);
    btree_pool_hold(r->store->trees);
    tc_err err = prepare_write(r, w);
    if (err == TC_OK)
        err = apply_mutations(r, w, /* prepared= */ true);
    btree_pool_release(r->store->trees);
    return err;
}

/* After a failure, the entry is applied again from its first mutation. That is safe because puts
 * and deletes are idempotent. */
static tc_err apply_write(struct replica *r, const struct paxos_entry *e, struct tc_slice body) {
    struct entry_write w;
    TC_TRY(entry_write_decode(body, &w));
    const tc_err err = apply_atomically(r, &w);
    if (err != TC_OK && err != TC_EPENDING)
        r->data.torn_index = e->index;
    TC_TRY(err);
    struct entry_mutation m;
    for (struct entry_iter it = entry_iter(&w);
         r->data.overlay.keys.count > 0 && entry_next(&it, &m);)
        store_overlay_applied(&r->data.overlay, m.key, e->index);
    store_dedup_add(&r->data.dedup, w.request_id, e->index, store__now_ns(r->store));
    r->group.time.last_write_ns = w.hlc_ns;
    r->store->hooks->write_applied(r, &w, e->index);
    return TC_OK;
}

static tc_err apply_body(struct replica *r, const struct paxos_entry *e, struct tc_slice body) {
    switch ((enum paxos_entry_type)e->type) {
    case PAXOS_WRITE:
        return apply_write(r, e, body);

    case PAXOS_CONF:
        return store__members_apply(r, body);
    case PAXOS_LEAD:
    case PAXOS_GENESIS:
    case PAXOS_ARCHIVED:
        return TC_OK;
    case PAXOS_SCRUB:
    case PAXOS_SPLIT:
    case PAXOS_SEAL:
    case PAXOS_MERGE:
        TC_TRY(lsm_reload(r->tree));
        return r->store->hooks->apply_control_entry(r, e, body);
    case PAXOS_TXN_PREPARE:
    case PAXOS_TXN_COMMIT:
    case PAXOS_TXN_CANCEL:
        break;
    }
    return TC_ECORRUPT; /* only a newer release could have written these */
}

/* Return true if the entry's body has to be read from the disk first, and start that read. */
static bool waits_for_body(struct replica *r, const struct paxos_entry *e,
                           enum store_fetch_user user) {
    if (store__log_has_body(r, e))
        return false;
    store__log_fetch(r, user, e->index);
    return true;
}

static tc_err apply_entry(struct replica *r, const struct paxos_entry *e) {
    struct tc_blob *body = NULL;
    if (waits_for_body(r, e, STORE_FETCH_APPLY))
        return TC_EPENDING;
    if (store__log_body(r, e, &body) != TC_OK)
        return TC_EUNAVAILABLE; /* applied after it is repaired from a peer */
    tc_err err = apply_body(r, e, tc_blob_slice(body));
    if (err == TC_OK) {
        store__hybrid_time_applied(r, e, tc_blob_slice(body));
        r->data.checkpoint.log_bytes += WAL_HEADER_BYTES + body->len;
        r->store->counters.applied++;
    }
    tc_blob_unref(body);
    return err;
}

/* A lack of memory is resolved by a checkpoint. After any other error the B-tree cannot follow
 * the log, and must be replaced by a snapshot. */
static void handle_apply_error(struct replica *r, tc_err err) {
    if (r->store->runtime.failed) {
        r->data.stalled = true; /* the disk has failed; the B-tree is not damaged */
        return;
    }
    if (err == TC_EUNAVAILABLE || err == TC_EPENDING)
        return;
    if (err == TC_EBUSY || err == TC_EFULL) {
        r->data.stalled = true;
        r->data.checkpoint.wanted = true;
        return;
    }
    store__replica_read_failed(r, err,
                               err == TC_ECORRUPT ? "an entry or a page it needs is damaged"
                                                  : "an entry could not be applied");
}

/* Return true if the replica must not dirty more pages until a checkpoint has freed memory, or
 * must not add more runs until a compaction has ended. */
static bool waits_for_memory(const struct replica *r) {
    /* A sealing entry is applied repeatedly, adds no items, and stops the compactions. */
    if (lsm_run_count(r->tree) >= LSM_RUNS_CONGESTED && r->group.seal == NULL) {
        TC_PROBE("store: the log is applied as fast as runs are compacted");
        return true;
    }
    struct btree_pool_stats p = btree_pool_stats(r->store->trees);
    if (p.dirty_bytes < p.memory_bytes / 4 * 3 || lsm_stats(r->tree).dirty_bytes < SMALL_BYTES)
        return false;
    TC_PROBE("store: the log is applied as fast as checkpoints are written");
    return true;
}

static void continue_applying(struct store_turn *turn) {
    store__group_continue(turn->r);
}

/* A follower that is far behind does not pause. Its long rounds then slow its leaders down. */
static bool pause_applying(struct replica *r) {
    if (r->group.committed - r->data.applied.index > STORE_APPLY_COUNT_MAX ||
        !store__slice_is_over(r->store, 0))
        return false;
    store__chore_queue(r, STORE_CHORE_APPLY, continue_applying);
    return true;
}

static void apply_entries(struct replica *r, const struct store_attempt *attempt) {
    for (int i = 0; i < STORE_APPLY_COUNT_MAX; i++) {
        if (r->state != REPLICA_OK || r->data.stalled ||
            r->data.applied.index >= r->group.committed || waits_for_memory(r) ||
            (i > 0 && pause_applying(r)))
            return;
        const struct paxos_entry *e = paxos_entry_at(r->paxos, r->data.applied.index + 1);
        if (e == NULL) {
            store__replica_damaged(r,
                                   "the log lacks the entries that follow the B-tree's last one");
            return;
        }
        tc_err err = apply_entry(r, e);
        if (err != TC_OK) {
            handle_apply_error(r, err);
            return;
        }
        r->data.applied = (struct paxos_mark){e->index, e->ballot, e->chain};
        r->group.ids_loaded = e->index;
        store__task_progress(attempt);
    }
}

void store__apply(struct replica *r) {
    if (r->data.applied.index >= r->group.committed || store__task_waits(r, STORE_TASK_APPLY))
        return;
    if (store__log_is_fetching(r, STORE_FETCH_IDS))
        return; /* request ids are recorded in log order */
    uint64_t reads = btree_pool_stats(r->store->trees).deferred_reads;
    struct store_attempt attempt = store__task_begin(r, STORE_TASK_APPLY);
    apply_entries(r, &attempt);
    store__log_fetch_release(r, STORE_FETCH_APPLY, r->data.applied.index);
    if (!store__task_end(&attempt))
        return;
    TC_PROBE("store: applying waits for a page");
    r->group.cold_until_ns = store__now_ns(r->store) + (uint64_t)COLD_MS * STORE_MS_NS;
    /* A prefetch gets only one level further. If this entry needed more, so do the next ones. */
    if (btree_pool_stats(r->store->trees).deferred_reads != reads)
        r->group.prefetched = r->data.applied.index + 1;
}

static void prefetch_entry(struct replica *r, const struct paxos_entry *e) {
    struct tc_blob *body = NULL;
    struct entry_write w;
    struct entry_mutation m;
    if (e == NULL || e->type != PAXOS_WRITE || (e->flags & PAXOS_FAULTY) ||
        !store__log_has_body(r, e) || store__log_body(r, e, &body) != TC_OK)
        return;
    if (entry_write_decode(tc_blob_slice(body), &w) == TC_OK)
        for (struct entry_iter it = entry_iter(&w); entry_next(&it, &m);)
            TC_IGNORE(store__aux_prepare(r->tree, store__aux_is_global(r), &m));
    tc_blob_unref(body);
}

void store__apply_prefetch(struct replica *r) {
    struct replica_group *g = &r->group;
    if (g->cold_until_ns != 0 && store__now_ns(r->store) >= g->cold_until_ns)
        g->cold_until_ns = 0;
    if (g->cold_until_ns == 0 || r->state != REPLICA_OK)
        return;
    struct btree_waiter w = {
        .share = r->desc->partition->table_id, .urgent = true, .prefetch = true};
    struct btree_waiter *outer = btree_pool_set_waiter(r->store->trees, &w);
    if (g->prefetched < r->data.applied.index)
        g->prefetched = r->data.applied.index;
    while (g->prefetched < r->status.last.index &&
           g->prefetched < r->data.applied.index + PREFETCH_COUNT)
        prefetch_entry(r, paxos_entry_at(r->paxos, ++g->prefetched));
    (void)btree_pool_set_waiter(r->store->trees, outer);
    if (w.missed)
        g->cold_until_ns = store__now_ns(r->store) + (uint64_t)COLD_MS * STORE_MS_NS;
}

void store__apply_add_pending(struct replica *r, uint64_t index, struct tc_blob *body) {
    struct entry_write w;
    tc_err err = entry_write_decode(tc_blob_slice(body), &w);
    TC_ASSERT(err == TC_OK);
    struct entry_mutation m;
    for (struct entry_iter it = entry_iter(&w); entry_next(&it, &m);)
        store_overlay_put(&r->data.overlay, m.key, index, body, m.item);
}

static void load_request_id(struct replica *r, const struct paxos_entry *e) {
    struct tc_blob *body = NULL;
    struct entry_write w;
    if (e->type != PAXOS_WRITE || (e->flags & PAXOS_FAULTY) ||
        store__log_body(r, e, &body) != TC_OK)
        return;
    if (entry_write_decode(tc_blob_slice(body), &w) == TC_OK) {
        store_dedup_add(&r->data.dedup, w.request_id, e->index, store__now_ns(r->store));
        store__hybrid_time_advance(r, w.hlc_ns);
    }
    tc_blob_unref(body);
}

void store__apply_load_request_ids(struct replica *r) {
    uint64_t last =
        r->group.committed < r->data.applied.index ? r->group.committed : r->data.applied.index;
    if (r->group.ids_loaded < r->status.base.index)
        r->group.ids_loaded = r->status.base.index;
    while (r->group.ids_loaded < last) {
        const struct paxos_entry *e = paxos_entry_at(r->paxos, r->group.ids_loaded + 1);
        if (e == NULL)
            return; /* the log after a snapshot has not arrived yet */
        if (e->type == PAXOS_WRITE && waits_for_body(r, e, STORE_FETCH_IDS))
            return;
        load_request_id(r, e);
        r->group.ids_loaded++;
    }
    store__log_fetch_release(r, STORE_FETCH_IDS, r->group.ids_loaded);
}

static void follow_entry(struct replica *r, const struct paxos_entry *e, bool *ret_stop) {
    struct tc_blob *body = NULL;
    if (e->type != PAXOS_CONF)
        return;
    tc_err err =
        waits_for_body(r, e, STORE_FETCH_APPLY) ? TC_EPENDING : store__log_body(r, e, &body);
    if (err == TC_OK)
        err = store__members_apply(r, tc_blob_slice(body));
    tc_blob_unref(body);
    *ret_stop = err != TC_OK;
}

void store__learner_follow(struct replica *r) {
    bool stop = false;
    if (!r->status.log_only)
        return;
    for (int i = 0; i < STORE_APPLY_COUNT_MAX && r->data.applied.index < r->group.committed; i++) {
        const struct paxos_entry *e = paxos_entry_at(r->paxos, r->data.applied.index + 1);
        if (e == NULL || (e->flags & PAXOS_FAULTY))
            return; /* wait for a repair or a new log base */
        follow_entry(r, e, &stop);
        if (stop)
            return;
        r->data.applied = (struct paxos_mark){e->index, e->ballot, e->chain};
        r->group.reported = e->index;
    }
}
