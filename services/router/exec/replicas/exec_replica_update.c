/* UpdateTable with ReplicaUpdates. */
#include "router/exec/replicas/exec_replica_change.h"
#include "router/exec/streams/exec_settle.h"

static enum api_error plan_change(struct exec_op *op, Tercet__Pb__TableDescriptor *d) {
    const struct api_update_table *in = op->req->input;
    const Tercet__Pb__GlobalMember *self = exec__own_member(d);
    struct exec_settings c = exec__settings(op);
    c.region = tc_slice_str(self ? self->region : op->exec->region);
    enum api_error error = exec__replica_change(&c, in->replica_updates.items, d, op->req->arena,
                                                exec__change_for_replicator(op));
    if (error == API_OK && d->global == NULL && exec__has_changing_capture(d))
        return exec__reject(&op->diag, API_RESOURCE_IN_USE,
                            "Attempt to change a resource which is still in use: The stream is "
                            "being changed. Table: %s",
                            d->name);
    return error ? error : exec__require_active(op, d);
}

static void check_and_send(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    if (d->global)
        exec__change_write(op);
    else
        exec__require_streams(op, exec__change_write);
}

static void respond_with_table(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    struct api_table_description t = exec__description(op, d, exec__change_count(op));
    api_write_table(op->req->out, "TableDescription", &t);
}

void exec__update_replicas(struct exec_op *op) {
    const struct api_update_table *in = op->req->input;
    exec__table_change(op, &(struct exec_change){.table_name = in->table_name,
                                                 .apply = plan_change,
                                                 .before = check_and_send,
                                                 .counted = true,
                                                 .settles = true,
                                                 .respond = respond_with_table});
}
