/* Builds the record of a restored table from the source's settings and the request's overrides. */
#include "base/alloc.h"
#include "router/exec/backups/exec_recovery.h"
#include "router/exec/indexes/exec_table_index.h"
#include "router/exec/tables/exec_encryption.h"

#define NOT_PROVISIONED                                                                            \
    EXEC_INVALID_VALUES                                                                            \
    "ReadCapacityUnits and WriteCapacityUnits must both be specified when BillingMode is "         \
    "PROVISIONED"
#define NOT_ON_DEMAND                                                                              \
    EXEC_INVALID_VALUES                                                                            \
    "Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when BillingMode is "       \
    "PAY_PER_REQUEST"

void exec__set_source(const struct exec_settings *c, Tercet__Pb__SourceKind kind,
                      struct tc_slice record, const Tercet__Pb__TableDescriptor *from,
                      uint64_t at_ms, Tercet__Pb__TableDescriptor *d) {
    Tercet__Pb__TableSource *s = tc_malloc(sizeof *s);
    tercet__pb__table_source__init(s);
    s->kind = kind;
    s->state = TERCET__PB__SOURCE_STATE__SOURCE_FILLING;
    s->at_ms = at_ms;
    s->asked_ms = c->now_ms;
    exec__set_text(&s->record, record);
    if (from) {
        exec__set_text(&s->table, tc_slice_str(from->name));
        s->table_id = from->table_id;
    }
    d->source = s;
}

/* ---- throughput */

static enum api_error set_billing(const struct exec_settings *c, const struct api_restore *in,
                                  const Tercet__Pb__TableDescriptor *from,
                                  Tercet__Pb__TableDescriptor *d) {
    bool was = exec__is_on_demand(from);
    bool on_demand = in->billing_mode ? in->billing_mode == API_BILLING_ON_DEMAND : was;
    d->billing = on_demand ? TERCET__PB__BILLING_MODE__BILLING_ON_DEMAND
                           : TERCET__PB__BILLING_MODE__BILLING_PROVISIONED;
    if (on_demand) {
        d->on_demand_switch_ms = d->created_ms;
        d->max_read_units = from->max_read_units;
        d->max_write_units = from->max_write_units;
        return in->throughput ? exec__reject(c->diag, API_VALIDATION, NOT_ON_DEMAND) : API_OK;
    }
    if (in->throughput == NULL && was)
        return exec__reject(c->diag, API_VALIDATION, NOT_PROVISIONED);
    d->rcu = in->throughput ? (uint64_t)in->throughput->read_units.value : from->rcu;
    d->wcu = in->throughput ? (uint64_t)in->throughput->write_units.value : from->wcu;
    return in->throughput ? exec__check_units(c, in->throughput) : API_OK;
}

/* The table starts with at least as many partitions as its source, because all data is loaded at
 * once. */
static enum api_error set_throughput(const struct exec_settings *c, const struct api_restore *in,
                                     const Tercet__Pb__TableDescriptor *from,
                                     Tercet__Pb__TableDescriptor *d) {
    uint32_t had = from->n_group_ids ? (uint32_t)from->n_group_ids : 1;
    enum api_error error = set_billing(c, in, from, d);
    if (error == API_OK && in->on_demand)
        error = exec__set_maxima(c, in->on_demand, d);
    if (error == API_OK)
        error = exec__start_warm(c, /* requested= */ NULL, d);
    if (exec__is_on_demand(d) || d->partitions_wanted < had)
        d->partitions_wanted = had;
    return error;
}

enum api_error exec__restore_table(const struct exec_settings *c, const struct api_restore *in,
                                   Tercet__Pb__TableDescriptor *from,
                                   Tercet__Pb__TableDescriptor *d) {
    enum api_error error = set_throughput(c, in, from, d);
    if (error == API_OK)
        error = exec__restore_indexes(c, in, from, d);
    if (error == API_OK)
        error = exec__start_encryption(c, in->sse, d);
    if (in->sse == NULL)
        exec__inherit_encryption(c, from, d);
    exec__restore_simple_settings(from, d);
    d->keys = from->keys;
    d->n_keys = from->n_keys;
    from->keys = NULL;
    from->n_keys = 0;
    return error;
}
