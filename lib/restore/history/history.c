#include "base/alloc.h"
#include "base/assert.h"
#include "base/hash.h"
#include "core/cluster/format_levels.h"
#include "core/index/index_aux.h"
#include "engine/system/system.h"
#include "restore/history/history_private.h"
#include "restore/plan/plan.h"

#include <inttypes.h>

/* ---- the system tables */

static tc_err add_record(void *user, struct tc_slice key, struct tc_slice item) {
    struct restore_history *p = user;
    struct system_record r;
    if (index_key_kind(key) != INDEX_KIND_ITEM)
        return TC_OK;
    if (system_decode(item, &r) != TC_OK) {
        p->has_damaged_table |= system_key_is_of(key, SYSTEM_KIND_TABLE);
        return TC_OK;
    }
    if (tc_slice_eq(r.kind, tc_slice_str(SYSTEM_KIND_LEVEL)))
        p->format_level = r.version;
    if (!tc_slice_eq(r.kind, tc_slice_str(SYSTEM_KIND_TABLE)))
        return TC_OK;
    Tercet__Pb__TableDescriptor *d =
        tercet__pb__table_descriptor__unpack(NULL, r.data.len, r.data.data);
    p->has_damaged_table |= d == NULL;
    if (d)
        tc_buf_append(&p->tables, &d, sizeof d);
    return TC_OK;
}

tc_err restore_history__read_tables(struct restore_history *p, struct tc_buf *ret_why) {
    if (p->has_tables)
        return TC_OK;
    uint64_t group_id = SYSTEM_GID;
    Tercet__Pb__TableDescriptor system = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    struct lineage *m = NULL;
    struct reference *rows = NULL;
    system.table_id = SYSTEM_TABLE_ID;
    system.group_ids = &group_id;
    system.n_group_ids = 1;
    tc_err err = restore_history__open_lineage(p, &system, &m, ret_why);
    while (err == TC_OK && (err = lineage_next(m, &rows, ret_why)) == TC_OK)
        err = reference_rows(rows, TC_SLICE_EMPTY, TC_SLICE_EMPTY, add_record, p);
    lineage_free(m);
    p->has_tables = err == TC_EEND;
    return err == TC_EEND ? TC_OK : err;
}

size_t restore_history__table_count(const struct restore_history *p) {
    return p->tables.len / sizeof(Tercet__Pb__TableDescriptor *);
}

Tercet__Pb__TableDescriptor *restore_history__table_at(const struct restore_history *p, size_t i) {
    return ((Tercet__Pb__TableDescriptor **)(void *)p->tables.data)[i];
}

const Tercet__Pb__TableDescriptor *restore_history_table(const struct restore_history *p,
                                                         uint64_t table_id) {
    if (p->backup && p->backup->table->table_id == table_id)
        return p->backup->table;
    for (size_t i = 0; i < restore_history__table_count(p); i++)
        if (restore_history__table_at(p, i)->table_id == table_id)
            return restore_history__table_at(p, i);
    return NULL;
}

struct restore_history *restore_history__new(const struct scrub_env *env,
                                             const struct scrub_nodes *nodes, uint64_t at_ms) {
    struct restore_history *p = tc_calloc(1, sizeof *p);
    p->env = env;
    p->nodes = nodes;
    p->at_ms = at_ms;
    return p;
}

tc_err restore_history_open(const struct scrub_env *env, const struct scrub_nodes *nodes,
                            uint64_t at_ms, struct restore_history **ret_history,
                            struct tc_buf *ret_why) {
    struct restore_history *p = restore_history__new(env, nodes, at_ms);
    tc_err err = env->store ? restore_history__read_tables(p, ret_why) : TC_EUNSUPPORTED;
    if (env->store == NULL)
        tc_buf_append_str(ret_why, RESTORE_HISTORY__NO_ARCHIVE);
    if (err != TC_OK) {
        restore_history_close(p);
        return err;
    }
    *ret_history = p;
    return TC_OK;
}

void restore_history_close(struct restore_history *p) {
    if (p == NULL)
        return;
    for (size_t i = 0; i < restore_history__table_count(p); i++)
        tercet__pb__table_descriptor__free_unpacked(restore_history__table_at(p, i), NULL);
    tc_buf_deinit(&p->tables);
    if (p->backup)
        tercet__pb__backup_record__free_unpacked(p->backup, NULL);
    restore_plan_free(p->plan);
    restore_plan_free(p->draft);
    free(p);
}

tc_err restore_history__open_lineage(struct restore_history *p,
                                     const Tercet__Pb__TableDescriptor *d,
                                     struct lineage **ret_lineage, struct tc_buf *ret_why) {
    const struct lineage_config config = {.env = p->env,
                                          .nodes = p->nodes,
                                          .table_id = d->table_id,
                                          .group_ids = d->group_ids,
                                          .group_count = d->n_group_ids,
                                          .at_ms = p->at_ms,
                                          .lost_ancestor_is_gap = p->lost_ancestor_is_gap,
                                          .retained = p->backup && d == p->backup->table};
    if (p->plan == NULL || !config.retained)
        return lineage_open(&config, ret_lineage, ret_why);
    tc_err err = lineage_open_plan(p->env, p->plan, ret_lineage);
    if (err != TC_OK)
        tc_buf_printf(ret_why, "%s: the restore plan is malformed", p->backup->plan);
    return err;
}

tc_err restore_history_wait(const struct scrub_env *env, const struct scrub_nodes *nodes,
                            uint64_t at_ms, const Tercet__Pb__TableDescriptor *d,
                            struct tc_buf *ret_why) {
    struct restore_history p = {.env = env, .nodes = nodes, .at_ms = at_ms};
    struct lineage *m = NULL;
    tc_err err = restore_history__open_lineage(&p, d, &m, ret_why);
    lineage_free(m);
    return err;
}

/* ---- lost writes */

static tc_err find_loss(struct restore_history *p, struct lineage *m, bool *ret_found,
                        struct tc_buf *ret_why) {
    enum lineage_loss loss = LINEAGE_LOSS_NONE;
    uint64_t group_id = 0;
    TC_TRY(lineage_find_loss(m, p->requested_ms, &loss, &group_id, ret_why));
    const bool vanished = loss == LINEAGE_LOSS_VANISHED;
    if (vanished)
        TC_TRY(restore_history__read_tables(p, ret_why));
    *ret_found =
        vanished ? p->format_level >= FORMAT_LEVEL_FINAL_SCHEMAS : loss != LINEAGE_LOSS_NONE;
    if (loss == LINEAGE_LOSS_GAP)
        tc_buf_printf(
            ret_why,
            "acknowledged writes may be missing, because the archived log of group %" PRIu64
            " has a gap at the restore point; see docs/runbooks/archive-down.md",
            group_id);
    else if (*ret_found)
        tc_buf_printf(ret_why,
                      "acknowledged writes may be missing, because group %" PRIu64
                      " lost %s before the restore point was archived; see "
                      "docs/runbooks/lost-quorum.md",
                      group_id, vanished ? "all replicas" : "its quorum");
    return TC_OK;
}

tc_err restore_history_wait_backup(const struct scrub_env *env, const struct scrub_nodes *nodes,
                                   const Tercet__Pb__BackupRecord *b, bool *ret_incomplete,
                                   struct tc_buf *ret_why) {
    struct restore_history *p = restore_history__new(env, nodes, b->at_ms);
    struct lineage *m = NULL;
    p->requested_ms = b->at_ms;
    p->lost_ancestor_is_gap = b->system; /* only a system backup can skip a gap */
    tc_err err = restore_history__open_lineage(p, b->table, &m, ret_why);
    if (err == TC_OK)
        err = find_loss(p, m, ret_incomplete, ret_why);
    lineage_free(m);
    restore_history_close(p);
    return err;
}

/* Returns TC_ENOTFOUND if writes are lost without a gap, because no snapshot will follow. */
static tc_err find_lost_end(struct restore_history *p, const Tercet__Pb__TableDescriptor *d,
                            bool *ret_found, struct tc_buf *ret_why) {
    enum lineage_loss loss = LINEAGE_LOSS_NONE;
    struct lineage *m = NULL;
    uint64_t gap_id = 0, group_id = 0;
    TC_TRY(restore_history__open_lineage(p, d, &m, ret_why));
    tc_err err = lineage_find_gap(m, &gap_id, ret_why);
    if (err == TC_OK)
        err = lineage_find_lost_end(m, p->at_ms, &loss, &group_id, ret_why);
    *ret_found = loss != LINEAGE_LOSS_NONE;
    if (*ret_found && gap_id == 0)
        err = TC_ENOTFOUND;
    lineage_free(m);
    return err;
}

static bool may_hide_group(const struct scrub_nodes *nodes) {
    struct tc_buf names = {0};
    const size_t count = scrub_nodes_unreachable(nodes, &names);
    tc_buf_deinit(&names);
    return count > 1;
}

tc_err restore_history_skip_gap(const struct scrub_env *env, const struct scrub_nodes *nodes,
                                const Tercet__Pb__BackupRecord *b, uint64_t later_ms,
                                bool *ret_incomplete, struct tc_buf *ret_why) {
    struct restore_history p = {
        .env = env, .nodes = nodes, .at_ms = b->at_ms, .lost_ancestor_is_gap = true};
    struct lineage *m = NULL;
    TC_TRY(find_lost_end(&p, b->table, ret_incomplete, ret_why));
    const struct scrub_replicas replicas = scrub_nodes_table(nodes, b->table->table_id);
    for (size_t i = 0; i < replicas.count; i++)
        if (replicas.at[i].info->archive_needs_snapshot || replicas.at[i].info->archive_waits)
            return TC_EUNAVAILABLE;
    p.at_ms = later_ms;
    TC_TRY(restore_history__open_lineage(&p, b->table, &m, ret_why));
    uint64_t gap_id = 0;
    const tc_err err = lineage_find_gap(m, &gap_id, ret_why);
    lineage_free(m);
    TC_TRY(err);
    if (gap_id != 0)
        return replicas.count > 0 || may_hide_group(nodes) ? TC_EUNAVAILABLE : TC_ENOTFOUND;
    if (*ret_incomplete) {
        tc_buf_clear(ret_why);
        tc_buf_append_str(ret_why, "acknowledged writes may be missing, because a group lost its "
                                   "quorum while the archive was down; see "
                                   "docs/runbooks/lost-quorum.md");
    }
    return TC_OK;
}

void restore_history_require_complete(struct restore_history *p, uint64_t requested_ms) {
    p->requested_ms = requested_ms;
}

/* ---- items */

struct walk {
    struct restore_history *history;
    struct tc_map locks; /* item key -> struct restore_history_lock */
    restore_history_visit *visit;
    void *user;
    struct reference *rows; /* the family that is being visited, or NULL */
    struct tc_buf key;      /* its last visited row */
    int64_t due_bytes;      /* read from the next family, less those visited meanwhile */
    tc_err err;             /* ended the visits */
};

void restore_history_read_ahead(struct restore_history *p) {
    p->reads_ahead = true;
}

void restore_history_watch_locks(struct restore_history *p, restore_history_visit_lock *locked,
                                 void *user) {
    p->locked = locked;
    p->locked_user = user;
}

void restore_history_watch_alternatives(struct restore_history *p,
                                        restore_history_visit *alternative, void *user) {
    p->alternative = alternative;
    p->alternative_user = user;
}

static tc_err emit_item(const struct walk *w, struct tc_slice key, struct tc_slice item) {
    w->history->totals.items++;
    w->history->totals.checksum += tc_hash64(item, tc_hash64(key, 0));
    return w->visit ? w->visit(w->user, key, item) : TC_OK;
}

struct restore_history_totals restore_history_totals(const struct restore_history *p) {
    return p->totals;
}

/* Locked items are held back, because their value is known only once the locks are decided. */
static tc_err visit_row(struct walk *w, struct tc_slice key, struct tc_slice item) {
    if (index_key_kind(key) != INDEX_KIND_ITEM)
        return TC_OK;
    struct restore_history_lock *l = w->locks.count ? tc_map_get(&w->locks, key) : NULL;
    if (l == NULL)
        return emit_item(w, key, item);
    tc_buf_append_slice(&l->before, item);
    return TC_OK;
}

/* Whether a write counts depends on what the archive still has of the table that decided it. */
static tc_err report_alternative(const struct restore_history *p, uint64_t table_id,
                                 struct tc_slice key, const struct restore_history_lock *l) {
    if (p->alternative == NULL || !l->decoded.writes || l->decoded.home_table_id == table_id)
        return TC_OK;
    if (!l->committed)
        return p->alternative(p->alternative_user, key, l->decoded.item);
    return l->orphaned ? p->alternative(p->alternative_user, key, tc_buf_slice(&l->before)) : TC_OK;
}

static tc_err visit_locked(const struct walk *w, uint64_t table_id) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&w->locks, &at, &key, &value)) {
        const struct restore_history_lock *l = value;
        struct tc_slice item = l->committed ? l->decoded.item : tc_buf_slice(&l->before);
        TC_ASSERT(l->decided);
        TC_TRY(report_alternative(w->history, table_id, key, l));
        if (item.len > 0)
            TC_TRY(emit_item(w, key, item));
    }
    return TC_OK;
}

static void end_family(struct walk *w, tc_err err) {
    w->err = err;
    reference_free(w->rows);
    w->rows = NULL;
    tc_buf_deinit(&w->key);
}

static void visit_next_row(struct walk *w) {
    struct tc_slice item = TC_SLICE_EMPTY;
    tc_err err = reference_next(w->rows, &w->key, &item);
    if (err == TC_OK)
        err = visit_row(w, tc_buf_slice(&w->key), item);
    w->due_bytes -= (int64_t)(w->key.len + item.len);
    if (err != TC_OK)
        end_family(w, err == TC_EEND ? TC_OK : err);
}

static bool keep_pace(void *user, size_t read_bytes) {
    struct walk *w = user;
    w->due_bytes += (int64_t)read_bytes;
    while (w->rows && w->due_bytes > 0)
        visit_next_row(w);
    return w->err == TC_OK;
}

static tc_err finish_family(struct walk *w) {
    while (w->rows)
        visit_next_row(w);
    w->due_bytes = 0;
    return w->err;
}

static tc_err visit_groups(struct walk *w, struct lineage *m, uint64_t table_id,
                           struct tc_buf *ret_why) {
    lineage_observe(m, (struct reference_observer){keep_pace, w});
    for (;;) {
        struct reference *rows = NULL;
        const tc_err err = lineage_next(m, &rows, ret_why);
        if (w->err != TC_OK)
            tc_buf_clear(ret_why); /* the read was only cancelled */
        else if (err != TC_OK && err != TC_EEND)
            end_family(w, err);
        if (finish_family(w) != TC_OK || err == TC_EEND)
            return w->err;
        TC_TRY(restore_history__collect_locks(w->history, &w->locks, rows));
        if (w->history->plan == NULL)
            TC_TRY(restore_history__locks_decide(&w->locks, table_id, table_id, m, rows));
        w->rows = reference_new_shared(rows, /* group_id= */ 0);
        if (!w->history->reads_ahead)
            TC_TRY(finish_family(w));
    }
}

static tc_err walk_table(struct walk *w, struct lineage *m, uint64_t table_id,
                         struct tc_buf *ret_why) {
    struct restore_history *p = w->history;
    bool incomplete = false;
    if (p->requested_ms != 0)
        TC_TRY(find_loss(p, m, &incomplete, ret_why));
    if (incomplete)
        return TC_ENOTFOUND;
    TC_TRY(visit_groups(w, m, table_id, ret_why));
    if (p->plan)
        restore_history__plan_decide(p->plan, &w->locks);
    TC_TRY(restore_history__locks_decide_all(p, &w->locks, table_id, ret_why));
    TC_TRY(restore_history__orphans_decide(p, table_id, &w->locks, m, ret_why));
    TC_TRY(visit_locked(w, table_id));
    return p->backup ? restore_history__backup_finish(p, m, &w->locks, ret_why) : TC_OK;
}

tc_err restore_history_items(struct restore_history *p, uint64_t table_id,
                             restore_history_visit *visit, void *user, struct tc_buf *ret_why) {
    const Tercet__Pb__TableDescriptor *d = restore_history_table(p, table_id);
    if (d == NULL || (p->backup && d != p->backup->table)) {
        tc_buf_printf(ret_why, "%s at the restore point",
                      p->has_damaged_table ? "a table record is damaged"
                                           : "the table did not exist");
        return p->has_damaged_table ? TC_ECORRUPT : TC_ENOTFOUND;
    }
    if (d->global && d->global->incomplete) {
        tc_buf_append_str(ret_why,
                          "the replica was being filled from another region at the restore "
                          "point; choose another time or region");
        return TC_EINVAL;
    }
    struct walk w = {.history = p, .visit = visit, .user = user};
    struct lineage *m = NULL;
    p->totals = (struct restore_history_totals){0};
    TC_TRY(restore_history__open_lineage(p, d, &m, ret_why));
    tc_err err = walk_table(&w, m, table_id, ret_why);
    lineage_free(m);
    restore_history__locks_free(&w.locks);
    return err;
}
