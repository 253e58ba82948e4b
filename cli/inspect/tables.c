/* `tercet tables`: tables and their indexes, from the catalog and the reports of their leaders. */
#include "base/sort.h"
#include "cli/commands.h"
#include "cli/common/view.h"
#include "cluster/admin/groups.h"
#include "cluster/admin/records.h"
#include "cluster/emit/emit.h"
#include "engine/system/census.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static struct {
    bool all;
} options;

static const char *status_name(Tercet__Pb__TableStatus status) {
    static const char *const names[] = {"CREATING", "ACTIVE", "UPDATING", "DELETING"};
    return (unsigned)status < 4 ? names[status] : "?";
}

static const char *index_kind(const Tercet__Pb__IndexDescriptor *x) {
    return x->vector ? "vector" : x->global ? "global" : "local";
}

/* Totals over the groups of one table or global index, as their leaders report them. */
struct totals {
    size_t groups;
    size_t led;
    size_t with_schema; /* groups that have this schema version or a newer one */
    uint64_t items;
    uint64_t bytes;
    uint64_t outbox;
};

static int by_table_id(const void *a, const void *b) {
    const struct group *x = a, *y = b;
    return (x->table_id > y->table_id) - (x->table_id < y->table_id);
}

/* Return the groups of one table or global index. `all` is sorted by table id. */
static struct groups groups_of_table(const struct groups *all, uint64_t table_id) {
    const struct group key = {.table_id = table_id};
    struct groups g = {.at = tc_search(&key, all->at, all->count, sizeof key, by_table_id)};
    while (g.at && g.at > all->at && g.at[-1].table_id == table_id)
        g.at--;
    while (g.at && g.at + g.count < all->at + all->count && g.at[g.count].table_id == table_id)
        g.count++;
    return g;
}

static struct totals sum_groups(const struct groups *g, uint64_t table_id,
                                uint64_t schema_version) {
    struct totals h = {0};
    const struct groups own = groups_of_table(g, table_id);
    for (size_t i = 0; table_id && i < own.count; i++) {
        const Tercet__Pb__ReplicaInfo *leader = own.at[i].leader;
        if (leader && census_is_retired(leader))
            continue;
        h.groups++;
        if (leader == NULL)
            continue;
        h.led++;
        h.with_schema += leader->schema_version >= schema_version;
        h.items += leader->item_count;
        h.bytes += leader->item_bytes;
        h.outbox += leader->outbox_count;
    }
    return h;
}

static size_t count_backfilled(const struct groups *g, uint64_t table_id, uint32_t id) {
    size_t done = 0;
    const struct groups own = groups_of_table(g, table_id);
    for (size_t i = 0; i < own.count; i++) {
        const Tercet__Pb__ReplicaInfo *leader = own.at[i].leader;
        for (size_t k = 0; leader && k < leader->n_backfills; k++)
            done += leader->backfills[k]->id == id && leader->backfills[k]->done;
    }
    return done;
}

static void print_index_json(const struct groups *g, const Tercet__Pb__TableDescriptor *d,
                             const Tercet__Pb__IndexDescriptor *x) {
    struct totals h = sum_groups(g, x->table_id, 0);
    emit_object(NULL);
    emit_uint("id", x->id);
    emit_text("name", x->name);
    emit_text("kind", index_kind(x));
    emit_text("status", status_name(x->status));
    emit_bool("backfilling", x->backfilling);
    emit_uint("table_id", x->table_id);
    emit_uint("groups", h.groups);
    emit_uint("led", h.led);
    emit_uint("items", h.items);
    emit_uint("bytes", h.bytes);
    emit_uint("backfilled_groups", count_backfilled(g, d->table_id, x->id));
    emit_end();
}

static void print_table_json(const struct groups *g, const Tercet__Pb__TableDescriptor *d) {
    struct totals h = sum_groups(g, d->table_id, d->schema_version);
    emit_object(NULL);
    emit_text("name", d->name);
    emit_uint("table_id", d->table_id);
    emit_text("status", status_name(d->status));
    emit_uint("groups", h.groups);
    emit_uint("led", h.led);
    emit_uint("items", h.items);
    emit_uint("bytes", h.bytes);
    emit_uint("schema_version", d->schema_version);
    emit_uint("schema_groups", h.with_schema);
    emit_uint("outbox", h.outbox);
    emit_array("indexes");
    for (size_t i = 0; i < d->n_indexes; i++)
        print_index_json(g, d, d->indexes[i]);
    emit_end();
    emit_end();
}

static void print_index(const struct groups *g, const Tercet__Pb__TableDescriptor *d,
                        const Tercet__Pb__IndexDescriptor *x) {
    struct totals h = sum_groups(g, x->table_id, 0);
    char name[300], done[32] = "";
    (void)snprintf(name, sizeof name, "  %s (%s)", x->name, index_kind(x));
    if (x->backfilling)
        (void)snprintf(done, sizeof done, "%zu", count_backfilled(g, d->table_id, x->id));
    if (x->global)
        printf("%-32s %10" PRIu64 " %-9s %6zu %6zu %9" PRIu64 " %12" PRIu64 " %6s %6s\n", name,
               x->table_id, status_name(x->status), h.groups, h.led, h.items, h.bytes, "", done);
    else
        printf("%-32s %10s %-9s\n", name, "", status_name(x->status));
}

static void print_table(const struct groups *g, const Tercet__Pb__TableDescriptor *d) {
    struct totals h = sum_groups(g, d->table_id, d->schema_version);
    printf("%-32s %10" PRIu64 " %-9s %6zu %6zu %9" PRIu64 " %12" PRIu64 " %6zu %6s %8" PRIu64 "\n",
           d->name, d->table_id, status_name(d->status), h.groups, h.led, h.items, h.bytes,
           d->schema_version ? h.with_schema : h.led, "", h.outbox);
    for (size_t i = 0; i < d->n_indexes; i++)
        print_index(g, d, d->indexes[i]);
}

static bool is_internal_table(struct tc_slice name) {
    return tc_slice_has_prefix(name, TC_SLICE_LIT(SYSTEM_TABLE_PREFIX));
}

static void print_tables(struct records *r, const struct groups *g, bool json) {
    struct catalog_tables tables;
    if (catalog_decode_tables(&r->tables, &r->arena, &tables) != TC_OK)
        fprintf(stderr, "tercet tables: the record of table '%s' is damaged\n", tables.damaged);
    if (json)
        emit_array(NULL);
    else
        printf("%-32s %10s %-9s %6s %6s %9s %12s %6s %6s %8s\n", "TABLE", "ID", "STATUS", "GROUPS",
               "LED", "ITEMS", "BYTES", "SCHEMA", "DONE", "OUTBOX");
    for (size_t i = 0; i < tables.count; i++) {
        if (!options.all && is_internal_table(tables.names[i]))
            continue;
        if (json)
            print_table_json(g, tables.at[i]);
        else
            print_table(g, tables.at[i]);
    }
    if (json)
        emit_end();
}

static int run_tables(const struct command_call *call) {
    struct view v;
    bool is_open = view_open_or_report(&v, call->cluster);
    if (is_open) {
        tc_sort(v.groups.at, v.groups.count, sizeof *v.groups.at, by_table_id);
        print_tables(&v.records, &v.groups, call->json);
    }
    view_close(&v);
    return is_open ? 0 : 1;
}

static const struct command_option tables_option_table[] = {
    {"--all", .flag = &options.all,
     .help = "Include internal tables, such as those that the canaries probe."},
    {0},
};

const struct command tables_command = {
    .name = "tables",
    .summary = "List tables and indexes with their status, size and backfill progress.",
    .usage = "tables [--all] [options]",
    .description = "List every table, followed by its indexes.\n"
                   "\n"
                   "  ID\tId of the table or global index, shown as TABLE in `tercet partitions`.\n"
                   "  GROUPS\tNumber of partitions.\n"
                   "  LED\tNumber of partitions whose leader responds.\n"
                   "  SCHEMA\tNumber of partitions that have the current schema (indexes and "
                   "expiry settings).\n"
                   "  DONE\tFor an index, the number of the table's partitions that have finished "
                   "backfilling it.\n"
                   "  OUTBOX\tNumber of items whose global index entries are not up to date yet.",
    .exit_status = "  0\tSuccess.\n"
                   "  1\tThe system tables could not be read.",
    .options = tables_option_table,
    .access = COMMAND_READS_CLUSTER,
    .run = run_tables,
};
