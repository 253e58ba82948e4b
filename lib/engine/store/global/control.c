/* GroupControl and rewrite (proto/global.proto). */
#include "base/minmax.h"
#include "core/cluster/format_levels.h"
#include "engine/store/archive/archive.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/global/op.h"
#include "engine/store/global/row.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/group/seal.h"
#include "engine/store/index/expire.h"
#include "engine/store/replica/aux.h"
#include "engine/store/replica/read.h"
#include "engine/store/replica/replica.h"
#include "engine/store/replica/span.h"
#include "engine/store/request/admit.h"
#include "engine/store/txn/txn.h"

/* ---- what the group holds */

/* The applied state, before the command. */
struct contents {
    bool items; /* evaluated only for GLOBAL_FILL */
    bool versions;
    bool due_items;
    bool locks; /* including pending ones */
    bool recovered_locks;
    bool pending; /* there are entries that are not applied */
};

static tc_err check_kind(const struct lsm_cursor *c, tc_err moved, enum index_kind kind) {
    return moved == TC_OK && index_key_kind(tc_buf_slice(&c->key)) != kind ? TC_EEND : moved;
}

static tc_err seek_kind(struct lsm_cursor *c, enum index_kind kind) {
    const uint8_t first[] = {[STORE_KEY_HASH_BYTES] = (uint8_t)kind};
    return check_kind(c, lsm_cursor_seek(c, BTREE_GE, tc_slice(first, sizeof first)), kind);
}

static tc_err find_item(struct lsm_cursor *c) {
    struct store_span span = {0};
    tc_err err = store__span_first(&span, c);
    store__span_deinit(&span);
    return err;
}

static tc_err find_recovered_lock(struct lsm_cursor *c, const struct global_group *row) {
    struct tc_slice value;
    struct txn_lock lock;
    TC_TRY(seek_kind(c, INDEX_KIND_LOCK));
    for (;;) {
        TC_TRY(lsm_cursor_value(c, &value));
        TC_TRY(txn_lock_decode(value, &lock));
        if (global_lock_predates_recovery(row, lock.lock))
            return TC_OK;
        TC_TRY(check_kind(c, lsm_cursor_next(c), INDEX_KIND_LOCK));
    }
}

/* A search returns TC_EEND if there is no such row. */
static tc_err note_found(tc_err err, bool *ret_found) {
    *ret_found = err == TC_OK;
    return err == TC_EEND ? TC_OK : err;
}

static tc_err find_rows(struct replica *r, struct lsm_cursor *c, bool fills, struct contents *has) {
    const struct global_group row = store__replication_newest(r);
    if (fills)
        TC_TRY(note_found(find_item(c), &has->items));
    if (row.recovered_ns != 0)
        TC_TRY(note_found(find_recovered_lock(c, &row), &has->recovered_locks));
    if (row.epoch != 0)
        TC_TRY(note_found(seek_kind(c, INDEX_KIND_VERSION), &has->versions));
    if (r->data.aux.count > 0)
        TC_TRY(note_found(seek_kind(c, INDEX_KIND_LOCK), &has->locks));
    return has->versions ? TC_OK : store__expire_find_due(r, &has->due_items);
}

static tc_err read_contents(struct replica *r, bool fills, struct contents *has) {
    struct lsm_cursor c;
    TC_TRY(store__capture_load(r));
    has->pending = store__group_next_index(r) > r->data.applied.index + 1;
    const bool listed_locks = store__txn_has_locks(r);
    lsm_cursor_init(&c, r->tree);
    tc_err err = find_rows(r, &c, fills, has);
    lsm_cursor_deinit(&c);
    store__replica_note_read(r, err);
    has->locks = has->locks || listed_locks;
    return err;
}

/* ---- commands */

static bool supports_horizon(const struct replica *r) {
    return r->group.replication.row.horizon_ns != 0 ||
           store__directory_level(r->store) >= FORMAT_LEVEL_DELAYED_VERSIONS;
}

static tc_err decode_command(const struct global_op *op, struct global_command *ret_command) {
    const Tercet__Pb__GroupControl *c = op->req->control;
    const bool is_table = op->r->group_id != STORE_SYSTEM_GID && !store__aux_is_global(op->r);
    if (c->command > GLOBAL_DISSOLVE || max_u64(c->floor_ns, c->received_ns) > GLOBAL_TIME_NS_MAX ||
        (c->command != GLOBAL_QUERY && !is_table))
        return TC_EINVAL;
    *ret_command = (struct global_command){.kind = (enum global_command_kind)c->command,
                                           .epoch = op->req->epoch,
                                           .member = c->member,
                                           .filling = c->filling,
                                           .closed = c->closed,
                                           .expires = c->expires,
                                           .floor_ns = c->floor_ns};
    if (c->command == GLOBAL_MARK && supports_horizon(op->r)) {
        ret_command->expires &= op->r->data.schema != NULL && op->r->data.schema->ttl.len > 0;
        ret_command->received_ns = c->received_ns;
        ret_command->now_ns = store__hybrid_time_next(op->r);
    }
    return TC_OK;
}

/* An existing row proves that the cluster has the format level, even if this store's directory is
 * out of date. */
static tc_err admit_row(struct replica *r) {
    if (r->group.replication.row.epoch == 0 &&
        store__directory_level(r->store) < FORMAT_LEVEL_GLOBAL_TABLES)
        return store__directory_known(r->store) ? TC_EUNSUPPORTED : TC_EUNAVAILABLE;
    return store__admit_room(r, /* deletes= */ true);
}

/* A recovered lock must commit with a time from before the recovery. A fence would forget the
 * recovery, and a higher floor would raise the version. */
static tc_err run_command(struct global_op *op, struct global_command c,
                          const struct contents *has) {
    struct global_group row = store__replication_newest(op->r);
    if (c.kind == GLOBAL_MARK && has->recovered_locks)
        c.floor_ns = 0;
    op->wait_index = store__replication_pending_index(op->r);
    if (!global_group_step(&row, &c))
        return TC_OK;
    if (has->recovered_locks && (c.kind == GLOBAL_FENCE || c.kind == GLOBAL_FILL)) {
        op->reply.unfinished = true;
        return TC_OK;
    }
    if (c.kind == GLOBAL_FILL && !has->items && !has->versions && !has->pending)
        row.phase = GLOBAL_FILLING;
    TC_TRY(admit_row(op->r));
    return store__global_row_write(op->r, row, &op->wait_index);
}

static bool has_work_left(struct global_group before, struct global_group after,
                          const struct contents *has) {
    if (after.phase == GLOBAL_REGIONAL) /* a pending write may have a version */
        return has->versions || (has->pending && before.phase != GLOBAL_REGIONAL);
    return after.phase == GLOBAL_PURGING ||
           (has->locks && (after.closed || global_group_is_incomplete(&after)));
}

/* Entries that only begin a term change no row, and are archived with the next write. */
static uint64_t archived_index(struct replica *r) {
    if (!store__seal_check_ancestors(r))
        return 0;
    return store__archive_waits(r) ? r->status.archived : r->data.applied.index;
}

tc_err store__global_control(struct global_op *op) {
    struct replica *r = op->r;
    struct global_command command;
    struct contents has = {0};
    const struct global_group before = store__replication_applied(r);
    TC_TRY(decode_command(op, &command));
    if (r->group.blocked) /* a pending row may be missing from the overlay */
        return TC_EBUSY;
    TC_TRY(read_contents(r, command.kind == GLOBAL_FILL, &has));
    TC_TRY(run_command(op, command, &has));
    op->reply.unfinished |= has_work_left(before, store__replication_newest(r), &has);
    op->reply.needs_floor = has.versions || has.due_items;
    op->reply.archived = archived_index(r);
    if (op->req->control->hurry)
        store__archive_hurry(r, max_u64(op->wait_index, r->data.applied.index));
    return TC_OK;
}

/* ---- rewrite */

tc_err store__global_rewrite(struct global_op *op) {
    struct replica *r = op->r;
    const struct global_group row = store__replication_newest(r);
    const struct tc_slice key = proto_slice(op->req->key);
    struct tc_buf message = {0};
    struct tc_slice stored;
    struct txn_entry e;
    if (row.phase != GLOBAL_SERVING || row.closed)
        return TC_ECONDITION;
    TC_TRY(store__admit_room(r, /* deletes= */ false));
    if (store__txn_is_locked(r, key))
        return TC_ECONFLICT;
    TC_TRY(store__txn_entry(r, &e));
    TC_TRY(store__read_latest(r, key, &stored, &e.seen_index));
    const struct tc_slice item = tc_arena_dup(&r->store->scratch, stored);
    if (stored.len > 0 && item.data == NULL)
        return TC_ENOMEM;
    e.allow_violations = true;
    tc_err err =
        store__txn_entry_item(&e, key, item, /* updated= */ true, /* forced= */ true, &message);
    tc_buf_deinit(&message);
    return err == TC_OK ? store__txn_entry_propose(&e, &op->wait_index) : err;
}
