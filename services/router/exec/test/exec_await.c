#include "router/exec/test/exec_await.h"

#include "daemon/worker.h"
#include "proto/arena.h"
#include "proto/methods.h"
#include "proto/stream.pb-c.h"
#include "router/exec/exec_calls.h"
#include "router/exec/replicas/exec_replica_view.h"
#include "router/exec/streams/exec_settle.h"
#include "router/exec/test/exec_faults_private.h"

#define MS_NS UINT64_C(1000000)

enum {
    CALL_WAIT_MS = 500, /* a router that stops waits for its calls */
    POLL_MS = 10,       /* for the work that autoadmin cannot report */
};

/* In the request's arena. The op's `substep` points to it during the wait. */
struct awaiting {
    struct exec_op *op;
    void *substep; /* the caller's */
    char *table;
    Tercet__Pb__TableDescriptor *d; /* NULL if only the count is awaited */
    void (*then)(struct exec_op *op);
    uint64_t until_ns;
    bool is_settled; /* according to the last call */
    bool pauses;     /* before the next read, because that call did not wait */
};

static void renew_deadline(struct exec_op *op) {
    op->deadline_ns = daemon_now_ns() + EXEC_DEADLINE_MS * MS_NS;
}

static bool must_give_up(const struct exec_op *op, uint64_t until_ns) {
    return daemon_now_ns() >= until_ns || exec_calls_is_stopping(op->exec->calls);
}

static void finish_wait(const struct awaiting *w) {
    w->op->substep = w->substep;
    renew_deadline(w->op);
    w->then(w->op);
}

static bool is_changing(const Tercet__Pb__TableDescriptor *d) {
    return schema_table_is_changing(d) || exec__members_are_changing(d) ||
           exec__local_status(d) != TERCET__PB__TABLE_STATUS__TABLE_ACTIVE;
}

/* Keep the record if it belongs to the awaited table. Returns false if that table is gone. */
static bool take_record(const struct awaiting *w, const struct system_record *r) {
    Tercet__Pb__TableDescriptor *d = route_table_unpack(r->data);
    if (d == NULL)
        return false;
    route_learn_table(w->op->exec->route, d);
    const bool is_same = strcmp(d->uuid, w->d->uuid) == 0;
    if (is_same) {
        const Tercet__Pb__TableDescriptor old = *w->d;
        *w->d = *d;
        *d = old;
    }
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
    return is_same;
}

static void call_autoadmin(struct awaiting *w);

static void on_record_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                           const Tercet__Pb__Partition *partition) {
    const struct exec_op *op = call->user;
    struct awaiting *w = op->substep;
    struct system_record record;
    bool found;
    (void)partition;
    err = exec__record_decode(err, reply, &record, &found);
    if (err == TC_OK && !found)
        route_forget_table(op->exec->route, tc_slice_str(w->table));
    if (!found || !take_record(w, &record) || (w->is_settled && !is_changing(w->d)) ||
        must_give_up(op, w->until_ns)) {
        finish_wait(w);
        return;
    }
    w->pauses = w->is_settled;
    call_autoadmin(w);
}

static void on_autoadmin_reply(void *user, const struct rpc_reply *result) {
    struct awaiting *w = user;
    if (w->d == NULL) {
        finish_wait(w);
        return;
    }
    Tercet__Pb__SettleReply *reply =
        tercet__pb__settle_reply__unpack(NULL, result->payload.len, result->payload.data);
    w->is_settled = result->err == TC_OK && reply && reply->settled;
    if (reply)
        tercet__pb__settle_reply__free_unpacked(reply, NULL);
    renew_deadline(w->op);
    exec__record_read(w->op, SYSTEM_KIND_TABLE, tc_slice_str(w->table), on_record_read,
                      w->pauses || result->err != TC_OK ? POLL_MS * MS_NS : 0);
}

static void call_autoadmin(struct awaiting *w) {
    const struct exec *e = w->op->exec;
    Tercet__Pb__SettleRequest request = TERCET__PB__SETTLE_REQUEST__INIT;
    struct tc_buf packed = {0};
    request.table = w->table;
    request.wait_ms = w->d ? CALL_WAIT_MS : 0;
    proto_append(&packed, &request.base);
    const tc_err err =
        exec_calls_start(e->calls, e->autoadmin, RPC_AUTOADMIN_SETTLE, tc_buf_slice(&packed),
                         EXEC_DEADLINE_MS, on_autoadmin_reply, w);
    tc_buf_deinit(&packed);
    if (err != TC_OK)
        on_autoadmin_reply(w, &(struct rpc_reply){.err = err});
}

static void start_wait(struct exec_op *op, struct tc_slice table, Tercet__Pb__TableDescriptor *d,
                       void (*then)(struct exec_op *op)) {
    if (!op->exec->is_test || op->exec->autoadmin == NULL) {
        then(op);
        return;
    }
    struct awaiting *w = tc_arena_alloc(op->req->arena, sizeof *w);
    TC_ASSERT(w != NULL);
    *w = (struct awaiting){.op = op,
                           .substep = op->substep,
                           .table = proto_arena_text(op->req->arena, table),
                           .d = d,
                           .then = then,
                           .until_ns = daemon_now_ns() + EXEC_AWAIT_MS * MS_NS};
    op->substep = w;
    if (d)
        exec__notify_streams(op->exec, d);
    call_autoadmin(w);
}

void exec__await_table(struct exec_op *op, Tercet__Pb__TableDescriptor *d,
                       void (*then)(struct exec_op *op)) {
    start_wait(op, tc_slice_str(d->name), d, then);
}

/* ---- counts */

struct awaited_count {
    struct exec_drain drain;
    struct tc_slice table;
    void (*then)(struct exec_op *op);
};

/* A table whose partitions do not respond must still be described. */
static void on_indexes_current(struct exec_drain *drain, tc_err err) {
    const struct awaited_count *w = TC_CONTAINER(drain, struct awaited_count, drain);
    (void)err;
    renew_deadline(drain->user);
    start_wait(drain->user, w->table, /* d= */ NULL, w->then);
}

/* Not every write has waited for its index rows: a transaction never does. */
void exec__await_count(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                       void (*then)(struct exec_op *op)) {
    if (!op->exec->is_test || d->n_indexes == 0 || exec__indexes_lag(d) || is_changing(d)) {
        start_wait(op, tc_slice_str(d->name), /* d= */ NULL, then);
        return;
    }
    struct awaited_count *w = tc_arena_alloc(op->req->arena, sizeof *w);
    TC_ASSERT(w != NULL);
    *w = (struct awaited_count){.drain = {.route = op->exec->route,
                                          .table_id = d->table_id,
                                          .done = on_indexes_current,
                                          .user = op},
                                .table = tc_slice_str(d->name),
                                .then = then};
    exec__drain(&w->drain);
}

/* ---- backups */

struct awaited_backup {
    const Tercet__Pb__BackupRecord *record;
    struct tc_slice id;
    exec_backup_done *then;
    uint64_t until_ns;
};

static void poll_backup(struct exec_op *op);

static void on_backup_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                           const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    const struct awaited_backup *w = op->substep;
    struct system_record record;
    bool found;
    (void)partition;
    TC_IGNORE(exec__record_decode(err, reply, &record, &found)); /* the backup exists anyway */
    Tercet__Pb__BackupRecord *r =
        found ? tercet__pb__backup_record__unpack(NULL, record.data.len, record.data.data) : NULL;
    if (r == NULL || r->table == NULL || must_give_up(op, w->until_ns))
        w->then(op, w->record, w->id);
    else if (r->state != TERCET__PB__BACKUP_STATE__BACKUP_CREATING)
        w->then(op, r, w->id);
    else
        poll_backup(op);
    if (r)
        tercet__pb__backup_record__free_unpacked(r, NULL);
}

static void poll_backup(struct exec_op *op) {
    const struct awaited_backup *w = op->substep;
    renew_deadline(op);
    exec__record_read(op, SYSTEM_KIND_BACKUP, w->id, on_backup_read, POLL_MS * MS_NS);
}

void exec__await_backup(struct exec_op *op, const Tercet__Pb__BackupRecord *r, struct tc_slice id,
                        exec_backup_done *then) {
    if (!op->exec->is_test) {
        then(op, r, id);
        return;
    }
    struct awaited_backup *w = tc_arena_alloc(op->req->arena, sizeof *w);
    TC_ASSERT(w != NULL);
    *w = (struct awaited_backup){r, id, then, daemon_now_ns() + EXEC_AWAIT_MS * MS_NS};
    op->substep = w;
    poll_backup(op);
}
