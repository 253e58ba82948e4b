/* UpdateTimeToLive and DescribeTimeToLive. The router changes only the table record. Groups receive
 * the setting with their schema (docs/internals/protocols/index.md) and delete expired items. */
#include "core/json/json.h"
#include "router/exec/replicas/exec_replica_view.h"
#include "router/exec/tables/exec_settings.h"
#include "router/exec/tables/exec_table.h"

static enum api_error apply_ttl_setting(struct exec_op *op, Tercet__Pb__TableDescriptor *d) {
    const struct api_update_ttl *in = op->req->input;
    struct exec_settings c = exec__settings(op);
    Tercet__Pb__TableStatus status = exec__local_status(d);
    if (status == TERCET__PB__TABLE_STATUS__TABLE_CREATING ||
        status == TERCET__PB__TABLE_STATUS__TABLE_DELETING)
        return exec__reject(
            &op->diag, API_RESOURCE_IN_USE,
            "Attempt to change a resource which is still in use: Table %s is being %s", d->name,
            status == TERCET__PB__TABLE_STATUS__TABLE_CREATING ? "created" : "deleted");
    enum api_error error = exec__set_ttl(&c, in->ttl, d);
    return error ? error : exec__change_synchronize(op);
}

static void respond_to_update(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    const struct api_update_ttl *in = op->req->input;
    (void)d;
    api_write_ttl(op->req->out, in->ttl->enabled == API_TRUE, in->ttl->attribute);
}

void exec__update_ttl(struct exec_op *op) {
    const struct api_update_ttl *in = op->req->input;
    exec__table_change(op, &(struct exec_change){.table_name = in->table_name,
                                                 .apply = apply_ttl_setting,
                                                 .respond = respond_to_update});
}

static void write_description(struct tc_buf *out, const Tercet__Pb__TableDescriptor *d) {
    json_begin(out);
    json_add_object(out, "TimeToLiveDescription");
    json_add_text(out, "TimeToLiveStatus", d->ttl_enabled ? "ENABLED" : "DISABLED");
    if (d->ttl_attribute.len > 0)
        json_add_string(out, "AttributeName", proto_slice(d->ttl_attribute));
    json_close(out, "}}");
}

/* Like DynamoDB, report the new setting immediately, although groups may not have it yet. */
static void respond_with_ttl(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                             const Tercet__Pb__TableCount *count) {
    const char *state = d->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING   ? "CREATING"
                        : d->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING ? "DELETING"
                                                                                : NULL;
    (void)count;
    if (state) {
        exec__fail(op, API_VALIDATION,
                   "Cannot describe time to live while table is in %s state: Current table state "
                   "is %s",
                   state, state);
        return;
    }
    write_description(op->req->out, d);
    exec__complete(op);
}

void exec__describe_ttl(struct exec_op *op) {
    const struct api_table_only *in = op->req->input;
    exec__table_describe(op, in->table_name, respond_with_ttl, /* waits= */ false);
}
