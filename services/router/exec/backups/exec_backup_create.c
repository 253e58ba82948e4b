/* Creates a backup. Only a record is written, because the table's data is already in the
 * archive. */
#include "router/exec/backups/exec_recovery.h"

struct backup_creation {
    struct exec_backup backup;
    Tercet__Pb__BackupRecord record;
    uint64_t created_ms;
    struct tc_slice id;
    tc_err failure; /* of the second read of the table */
};

static void write_record(struct exec_op *op);

/* ---- a concurrent DeleteTable
 *
 * Autoadmin keeps a deleted table's unarchived log only for backups that were recorded before the
 * table became DELETING. The table is therefore read again after the backup has been recorded. */

static void withdraw_backup(struct exec_op *op);

static void on_backup_withdrawn(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                                const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    const struct backup_creation *t = op->substep;
    (void)reply;
    (void)partition;
    if (err == TC_ECONDITION) /* the backup daemon has changed the record */
        withdraw_backup(op);
    else if (err != TC_OK || t->failure != TC_OK)
        exec__storage_error(op, err != TC_OK ? err : t->failure, NULL);
    else
        exec__fail(op, API_TABLE_NOT_FOUND, "Table not found: %s", t->record.table->name);
}

static void backup_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                        const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    const struct backup_creation *t = op->substep;
    struct system_record record;
    bool found;
    err = exec__record_decode(err, reply, &record, &found);
    if (found)
        exec__record_delete(op, SYSTEM_KIND_BACKUP, t->id, record.version, on_backup_withdrawn);
    else
        on_backup_withdrawn(call, err, NULL, partition);
}

static void withdraw_backup(struct exec_op *op) {
    const struct backup_creation *t = op->substep;
    exec__record_read(op, SYSTEM_KIND_BACKUP, t->id, backup_read, 0);
}

static void table_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                       const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    struct backup_creation *t = op->substep;
    struct system_record record;
    bool found;
    (void)partition;
    t->failure = exec__record_decode(err, reply, &record, &found);
    Tercet__Pb__TableDescriptor *d = found ? route_table_unpack(record.data) : NULL;
    bool exists = d && d->table_id == t->record.table->table_id &&
                  d->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING;
    if (d)
        tercet__pb__table_descriptor__free_unpacked(d, NULL);
    else if (found)
        t->failure = TC_ECORRUPT;
    if (exists)
        t->backup.then(op, &t->record, t->id);
    else
        withdraw_backup(op);
}

/* ---- the record */

/* If the id is already in use, retry with the next millisecond. */
static void on_backup_written(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                              const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    struct backup_creation *t = op->substep;
    (void)reply;
    (void)partition;
    if (err == TC_ECONDITION) {
        t->created_ms++;
        write_record(op);
    } else if (err != TC_OK) {
        exec__storage_error(op, err, NULL);
    } else if (t->backup.system) { /* DeleteTable marks the table DELETING only after this */
        t->backup.then(op, &t->record, t->id);
    } else {
        exec__table_read(op, tc_slice_str(t->record.table->name), table_read);
    }
}

static void write_record(struct exec_op *op) {
    struct backup_creation *t = op->substep;
    t->id = exec__record_id(op, t->created_ms, t->backup.system ? 0 : exec__record_random_suffix());
    exec__record_write(op, SYSTEM_KIND_BACKUP, t->id, 1, 0, &t->record.base, on_backup_written,
                       t->backup.system ? 0 : exec__delay_past_ns(op->exec, t->record.at_ms));
}

static void on_count_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                          const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    struct backup_creation *t = op->substep;
    Tercet__Pb__TableCount *count;
    (void)partition;
    err = exec__count_decode(err, reply, &count);
    if (err != TC_OK) {
        exec__storage_error(op, err, NULL);
        return;
    }
    t->record.items = count ? count->items : 0;
    t->record.bytes = count ? count->bytes : 0;
    exec__count_free(count);
    write_record(op);
}

void exec__backup_create(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                         const struct exec_backup *backup) {
    struct backup_creation *t = tc_arena_calloc(op->req->arena, 1, sizeof *t);
    TC_ASSERT(t != NULL);
    t->backup = *backup;
    t->created_ms = exec_wall_ms(op->exec);
    t->record = backup->system ? *schema_system_backup(d, t->created_ms, op->req->arena)
                               : *schema_backup(d, backup->name, t->created_ms, op->req->arena);
    op->substep = t;
    exec__count_read(op, d->table_id, on_count_read);
}
