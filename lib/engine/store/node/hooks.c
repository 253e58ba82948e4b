/* Routes the events of the lower layers (runtime/hooks.h) to the higher ones. */
#include "base/mutant.h"
#include "core/index/index_aux.h"
#include "engine/store/archive/archive.h"
#include "engine/store/archive/idle.h"
#include "engine/store/archive/restore.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/global/row.h"
#include "engine/store/global/sweep.h"
#include "engine/store/global/tail.h"
#include "engine/store/group/group.h"
#include "engine/store/group/replication.h"
#include "engine/store/group/send.h"
#include "engine/store/group/tables.h"
#include "engine/store/heal/heal.h"
#include "engine/store/index/expire.h"
#include "engine/store/index/outbox.h"
#include "engine/store/lifecycle/lifecycle.h"
#include "engine/store/node/control.h"
#include "engine/store/node/node.h"
#include "engine/store/replica/aux.h"
#include "engine/store/replica/view.h"
#include "engine/store/report/changes.h"
#include "engine/store/report/digest.h"
#include "engine/store/request/capture.h"
#include "engine/store/reshape/presplit.h"
#include "engine/store/reshape/split.h"
#include "engine/store/rollback/rollback.h"
#include "engine/store/schedule/schedule.h"
#include "engine/store/scrub/scrub.h"
#include "engine/store/serve/complete.h"
#include "engine/store/snapshot/compaction.h"
#include "engine/store/snapshot/snapshot.h"
#include "engine/store/stream/period.h"
#include "engine/store/txn/txn.h"
#include "engine/system/system.h"
#include "engine/vector/cache.h"

static void on_tree_invalidated(struct replica *r) {
    if (!(TC_MUTANT("presplit-survives-snapshot") && r->state == REPLICA_INSTALLING))
        store__presplit_drop(r);
    store__views_lose(r);
    store__tails_reset(r);
    store__capture_forget(r);
    store__expire_forget(r);
    store__replication_forget(r);
    if (r->serve.codes && !TC_MUTANT("codes-survive-snapshot"))
        vector_cache_clear(r->serve.codes);
}

/* A task that is not continued here runs in the replica's next tick. */
static void on_task_ready(struct replica *r, enum store_task task) {
    store__schedule_touch(r, store__now_ns(r->store));
    if (task == STORE_TASK_APPLY)
        store__group_continue(r);
    else if (task == STORE_TASK_CAPTURE)
        store__period_tick(r);
    else if (task == STORE_TASK_GLOBAL)
        store__global_row_tick(r);
    else if (task == STORE_TASK_EXPIRE)
        store__expire_resume(r);
    else if (task == STORE_TASK_TABLES)
        store__tables_push(r, 0);
    else if (task == STORE_TASK_OUTBOX_SEND || task == STORE_TASK_BACKFILL)
        store__outbox_wake(r->store);
    else if ((task == STORE_TASK_LOCKS || task == STORE_TASK_RESOLVE) && r->txn.leader)
        r->txn.leader->recovery.tick_ns = 0; /* continue while the pages are still pinned */
}

static void on_log_fetched(struct replica *r, enum store_fetch_user user) {
    store__schedule_touch(r, store__now_ns(r->store));
    if (user == STORE_FETCH_APPLY || user == STORE_FETCH_IDS)
        store__group_continue(r);
    else if (user == STORE_FETCH_SEND)
        store__send_postponed(r);
    else if (user == STORE_FETCH_TIME)
        store__archive_time_fetched(r);
    else
        r->archive.next_ns = 0;
}

static void on_log_gap_found(struct replica *r, const struct paxos_out *out) {
    for (size_t i = 0; i < out->snapshot_count; i++)
        store__heal_below_base(r, out->snapshots[i]);
    if (out->restore_index != 0)
        store__restore_begin(r, out->restore_index);
}

static void on_term_changing(struct replica *r) {
    if (r->group.term_ballot != 0)
        store__complete_term_ended(r);
    store__tails_reset(r);
    store__heal_reset(r);
    store__expire_reset(r);
    store__sweep_reset(r);
    r->archive.end_known = false;
    r->archive.offered = false;
}

static void on_proposals_rejected(struct replica *r, uint64_t first) {
    store__complete_rejected(r, first);
    store__sweep_reset(r);
}

static void on_mutation_applied(struct replica *r, const struct entry_mutation *m) {
    if (store__aux_concerns(r, m->key)) {
        store__expire_applied(r, m);
        store__period_applied(r, m);
        store__sweep_applied(r, m);
        if (tc_slice_eq(m->key, global_group_key()))
            store__replication_set(r, m->item);
    }
    if (r->serve.codes && !index_key_is_auxiliary(m->key) && !TC_MUTANT("codes-miss-writes"))
        vector_cache_write(r->serve.codes, m->key, m->op == ENTRY_PUT ? m->item : TC_SLICE_EMPTY);
    if (r->reshape.presplit)
        store__presplit_applied(r, m);
}

static void on_write_applied(struct replica *r, const struct entry_write *w, uint64_t index) {
    struct entry_mutation m;
    if (r->txn.leader)
        for (struct entry_iter it = entry_iter(w); entry_next(&it, &m);)
            store__txn_applied(r, &m, index);
    if (r->index.outbox)
        store__outbox_applied(r);
    if (r->tails.news_index != 0)
        store__tails_written(r, w, index);
    store__changes_written(r, w, index);
    store__idle_note_write(r, w);
    store__compaction_note_write(r, w);
}

static void on_apply_finished(struct replica *r) {
    store__changes_applied(r);
    store__complete_applied(r);
}

static tc_err apply_scrub(struct replica *r, const struct paxos_entry *e, struct tc_slice body) {
    uint64_t hlc_ns = 0;
    TC_TRY(entry_scrub_decode(body, &hlc_ns));
    TC_TRY(store__scrub_remember(r, e));
    if (e->index != r->archive.unhurried_index)
        r->archive.urgent_index = e->index;
    return TC_OK;
}

static tc_err apply_control_entry(struct replica *r, const struct paxos_entry *e,
                                  struct tc_slice body) {
    if (e->type == PAXOS_SCRUB)
        return apply_scrub(r, e, body);
    store__tails_reset(r);
    return store__seal_apply(r, e, body);
}

static void on_descriptor_saved(struct replica *r) {
    if (r->data.descriptor.state == DESC_DELETED) {
        TC_IGNORE(store__replica_delete(r)); /* the sweep retries if a job still uses it */
    } else if (r->paxos) {
        store__schedule_touch(r, store__now_ns(r->store));
        store__receive_early_messages(r);
        store__group_announce(r);
        store__group_continue(r);
        store__snapshot_tick(r, store__now_ns(r->store));
    }
}

/* The first entries that carry the cluster's id claim the archive, and streams wait for that. */
static void on_directory_saved(struct store *s) {
    struct replica *system = store__find(s, SYSTEM_GID);
    if (system && system->paxos && system->status.archived == 0 &&
        store__directory_cluster_id(s) != 0)
        store__archive_hurry(system, system->group.committed);
}

static void on_file_saved(struct store *s, uint64_t group_id, tc_err err) {
    struct replica *r = store__find(s, group_id);
    if (r && err == TC_OK)
        on_descriptor_saved(r);
    if (group_id == 0 && err == TC_OK)
        on_directory_saved(s);
    store__control_resume(s, group_id, err);
}

static void on_load_changed(struct replica *r) {
    store__digest_note(r, store__now_ns(r->store));
}

const struct store_hooks *store__hooks(void) {
    static const struct store_hooks hooks = {
        .tree_invalidated = on_tree_invalidated,
        .before_step = store__rollback_before_step,
        .log_gap_found = on_log_gap_found,
        .term_changing = on_term_changing,
        .proposals_rejected = on_proposals_rejected,
        .task_ready = on_task_ready,
        .log_fetched = on_log_fetched,
        .step_coming = store__outbox_settle,
        .mutation_coming = store__presplit_coming,
        .mutation_applied = on_mutation_applied,
        .write_applied = on_write_applied,
        .apply_control_entry = apply_control_entry,
        .apply_finished = on_apply_finished,
        .create_child = store__replica_make_child,
        .file_saved = on_file_saved,
        .load_changed = on_load_changed,
    };
    return &hooks;
}
