#include "replicator/global/serve/quota.h"

#include "engine/system/tombstone.h"
#include "schema/settings.h"
#include "schema/usage.h"

#include <inttypes.h>

static tc_err add_other_tables(struct global_replica *r, struct schema_usage *total) {
    struct catalog_records tables;
    TC_TRY(global__read_records(r->task, SYSTEM_KIND_TABLE, "", "", &tables));
    for (size_t i = 0; i < tables.count; i++)
        if (!tc_slice_eq(tables.at[i].name, tc_slice_str(r->name)) &&
            !system_is_tombstone(tables.at[i].name) &&
            schema_usage_add_record(total, tables.at[i].data) != TC_OK)
            return GLOBAL_FAIL(r->task, TC_ECORRUPT, "the record of another table is damaged");
    return TC_OK;
}

static tc_err reject_excess(struct global_replica *r, Tercet__Pb__RegionReply *reply, uint64_t most,
                            const char *what, const char *option) {
    return global__reject(r->task, reply, GLOBAL_FAULT(OVER_QUOTA),
                          "Subscriber limit exceeded: Region %s has a limit of %" PRIu64
                          " %s. The option --%s of its replicators raises it.",
                          r->task->service->options.region, most, what, option);
}

tc_err global__check_quotas(struct global_replica *r, const Tercet__Pb__GlobalConfig *config,
                            const Tercet__Pb__GlobalMember *self, Tercet__Pb__RegionReply *reply) {
    const struct global_options *o = &r->task->service->options;
    if (o->tables_max == 0)
        return TC_OK;
    const Tercet__Pb__TableDescriptor *settings =
        schema_settings_unpack(config, self, &r->task->arena);
    if (settings == NULL)
        return GLOBAL_FAIL(r->task, TC_EINVAL, "the table's settings are invalid");
    struct schema_usage before = {0}, after = {0};
    if (r->descriptor)
        schema_usage_add(&before, r->descriptor);
    schema_usage_add(&after, settings);
    if (after.highest_units > before.highest_units && after.highest_units > o->table_units_max)
        return reject_excess(r, reply, o->table_units_max, "capacity units per table or index",
                             "table-units-max");

    const bool is_new = r->descriptor == NULL;
    const bool adds_reads = after.read_units > before.read_units;
    const bool adds_writes = after.write_units > before.write_units;
    struct schema_usage total = after;
    if (is_new || adds_reads || adds_writes)
        TC_TRY(add_other_tables(r, &total));
    if (is_new && total.tables > o->tables_max)
        return reject_excess(r, reply, o->tables_max, "tables", "tables-max");
    if ((adds_reads && total.read_units > o->account_units_max) ||
        (adds_writes && total.write_units > o->account_units_max))
        return reject_excess(r, reply, o->account_units_max, "capacity units for all tables",
                             "account-units-max");
    return TC_OK;
}
