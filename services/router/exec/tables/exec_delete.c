/* DeleteTable. The router marks the record DELETING. Autoadmin then drops the partitions and
 * finally the record. A table with point-in-time recovery gets a system backup first. */
#include "router/exec/backups/exec_recovery.h"
#include "router/exec/streams/exec_capture.h"

/* Return true if an index of an existing table is being changed. The indexes of a table that is
 * still being created do not count. */
static bool has_open_index(const Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; i < d->n_indexes; i++)
        if (d->indexes[i]->status != TERCET__PB__TABLE_STATUS__TABLE_ACTIVE)
            return d->status == TERCET__PB__TABLE_STATUS__TABLE_ACTIVE ||
                   d->status == TERCET__PB__TABLE_STATUS__TABLE_UPDATING;
    return false;
}

/* A new table stays CREATING until its stream is enabled, which never happens while tercet-streams
 * is down. Such a table can be deleted. */
static bool waits_for_stream(const Tercet__Pb__TableDescriptor *d) {
    return d->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING && exec__has_changing_capture(d);
}

static enum api_error mark_deleting(struct exec_op *op, Tercet__Pb__TableDescriptor *d) {
    if (has_open_index(d))
        return exec__reject(&op->diag, API_RESOURCE_IN_USE,
                            "Attempt to change a resource which is still in use: Cannot delete "
                            "table while indexes are being created, updated, or deleted.");
    if (d->status == TERCET__PB__TABLE_STATUS__TABLE_UPDATING)
        return exec__reject(&op->diag, API_RESOURCE_IN_USE,
                            "Attempt to change a resource which is still in use: Table: %s is in "
                            "the process of being updated.",
                            d->name);
    enum api_error error = waits_for_stream(d) ? API_OK : exec__require_active(op, d);
    if (error)
        return error;
    if (d->deletion_protection)
        return exec__reject(
            &op->diag, API_VALIDATION,
            "Resource cannot be deleted as it is currently protected against deletion. "
            "Disable deletion protection first.");
    d->status = TERCET__PB__TABLE_STATUS__TABLE_DELETING;
    if (d->n_captures > 0)
        d->schema_version++; /* the captures leave the schema */
    return API_OK;
}

/* ---- the system backup */

static void backed_up(struct exec_op *op, const Tercet__Pb__BackupRecord *r, struct tc_slice id) {
    (void)r;
    (void)id;
    exec__change_write(op);
}

/* Create the backup only once, even if the change of the table record is retried. */
static void back_up(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    struct tc_buf name = {0};
    if (!d->recovery || op->substep != NULL) {
        exec__change_write(op);
        return;
    }
    tc_buf_printf(&name, "%s$DeletedTableBackup", d->name);
    exec__backup_create(
        op, d,
        &(struct exec_backup){.name = tc_buf_slice(&name), .system = true, .then = backed_up});
    tc_buf_deinit(&name);
}

static void respond_deleting(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    struct api_table_description t = exec__description(op, d, NULL);
    t.deleting = true;
    api_write_table(op->req->out, "TableDescription", &t);
}

void exec__delete_table(struct exec_op *op) {
    const struct api_table_only *in = op->req->input;
    exec__table_change(op, &(struct exec_change){.table_name = in->table_name,
                                                 .apply = mark_deleting,
                                                 .before = back_up,
                                                 .settles = true,
                                                 .respond = respond_deleting});
}
