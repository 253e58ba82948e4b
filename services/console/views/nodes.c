/* The view "nodes": every store, and the groups that are healing, moving or without a leader.
 * It also works while the system tables are unavailable, but then lacks names and drain marks. */
#include "list.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/sort.h"
#include "cluster/admin/records.h"
#include "cluster/admin/repair.h"
#include "cluster/status/inventory.h"
#include "proto/methods.h"

enum {
    NAMES_AGE_MAX_MS = 30000,
};

static void request_info(struct view *v, struct roster_members stores,
                         const Tercet__Pb__NodeInfoRequest *request) {
    const struct roster_call call = {RPC_STORAGE_NODE_INFO, &request->base,
                                     .reply_type = &tercet__pb__node_info_reply__descriptor};
    roster_call_members(v->roster, stores, &call, v->arena);
}

/* The result has only the addresses and the latest replies. */
static struct cluster cluster_of(struct view *v, struct roster_members stores) {
    struct cluster c = {.storage_count = stores.count};
    c.storage = (const char **)tc_arena_calloc(v->arena, stores.count + 1, sizeof(void *));
    c.reports =
        (Tercet__Pb__NodeInfoReply **)tc_arena_calloc(v->arena, stores.count + 1, sizeof(void *));
    TC_ASSERT(c.storage != NULL && c.reports != NULL);
    for (size_t i = 0; i < stores.count; i++) {
        c.storage[i] = stores.at[i].address;
        c.reports[i] = stores.at[i].reply;
    }
    return c;
}

/* ---- stores */

static void emit_report(const Tercet__Pb__NodeInfoReply *r, const struct inventory_store *counts) {
    emit_object("report");
    emit_uint("replicas", counts->replicas);
    emit_uint("leaders", counts->leaders);
    emit_uint("incomplete", counts->incomplete);
    emit_uint("freeBytes", r->disk_free_bytes);
    emit_uint("logBytes", r->wal_bytes);
    emit_rounded("busy", r->busy_permille / 1000.0);
    emit_uint("uptimeMs", r->uptime_ms);
    emit_uint("readsLevel", max_u64(r->format_level, 1));
    emit_text("diskDrain", r->disk_drain);
    emit_end();
}

/* Take the name and zone from the store itself, the node directory or the list of daemons. */
static struct roster_member identify(const struct roster_member *store,
                                     const Tercet__Pb__DirectoryNode *known,
                                     struct roster_members listed) {
    const Tercet__Pb__NodeInfoReply *report = store->reply;
    if (report)
        return (struct roster_member){.node = report->node, .zone = report->zone};
    if (known)
        return (struct roster_member){.node = known->node, .zone = known->zone};
    for (size_t i = 0; i < listed.count; i++)
        if (strcmp(listed.at[i].address, store->address) == 0)
            return listed.at[i];
    return *store;
}

static void emit_displaced(struct view *v, struct roster_members stores, const struct records *r) {
    const struct cluster c = cluster_of(v, stores);
    for (size_t i = 0; r->directory && i < r->directory->n_nodes; i++) {
        const Tercet__Pb__DirectoryNode *n = r->directory->nodes[i];
        if (!records_is_displaced(r, &c, n))
            continue;
        emit_object(NULL);
        emit_text("node", n->node);
        emit_text("zone", n->zone);
        emit_text("address", n->addr);
        emit_text("state", group_node_state(NULL, records_draining(r, n->node), /* full= */ false));
        emit_end();
    }
}

static void emit_stores(struct view *v, struct roster_members stores,
                        const struct inventory *inventory, const struct records *records) {
    struct roster_members listed = roster_list(v->roster, "storage", v->arena);
    emit_array("stores");
    for (size_t i = 0; i < stores.count; i++) {
        const struct roster_member *store = &stores.at[i];
        const Tercet__Pb__DirectoryNode *known = records_at_addr(records, store->address);
        struct roster_member name = identify(store, known, listed);
        bool full = known && known->state == TERCET__PB__DIRECTORY_STATE__DIRECTORY_FULL;
        emit_object(NULL);
        emit_text("node", name.node);
        emit_text("zone", name.zone);
        emit_text("address", store->address);
        emit_text("state",
                  group_node_state(store->reply, records_draining(records, name.node), full));
        if (store->reply)
            emit_report(store->reply, &inventory->stores[i]);
        emit_end();
    }
    emit_displaced(v, stores, records);
    emit_end();
}

/* ---- groups */

static void emit_group_counts(const struct inventory *inventory) {
    emit_object("groups");
    emit_uint("leaderless", inventory->groups[INVENTORY_LEADERLESS]);
    emit_uint("healing", inventory->groups[INVENTORY_HEALING]);
    emit_uint("moving", inventory->groups[INVENTORY_MOVING]);
    emit_uint("waiting", inventory->groups[INVENTORY_WAITING]);
    emit_uint("healthy", inventory->groups[INVENTORY_HEALTHY]);
    emit_end();
}

static tc_err load_names(struct view *v, const void **ret_value) {
    struct records *names = tc_arena_calloc(v->arena, 1, sizeof *names);
    TC_ASSERT(names != NULL);
    TC_TRY(catalog_read(v->catalog, SYSTEM_KIND_TABLE, v->arena, &names->tables));
    records_index_names(names, v->arena);
    *ret_value = names;
    return TC_OK;
}

/* A table whose name is unknown is shown by its id. */
static const struct records *table_names(struct view *v, bool is_readable) {
    static const struct view_shared shared = {NAMES_AGE_MAX_MS, load_names};
    static const struct records none;
    const void *names = NULL;
    return is_readable && view_share(v, &shared, &names) == TC_OK ? names : &none;
}

static int compare_ids(const void *a, const void *b) {
    const uint64_t *x = a, *y = b;
    return (*x > *y) - (*x < *y);
}

static void emit_repair(struct repair repair, const struct records *names) {
    emit_object(NULL);
    emit_uint("group", repair.group->group_id);
    emit_text("table", records_table_name(names, repair.group->table_id));
    emit_text("state", repair.state);
    emit_text("node", repair.node);
    emit_uint("done", repair.done);
    emit_uint("total", repair.total);
    emit_uint("replicas", repair.group->storage_count);
    emit_end();
}

/* Request the details of the listed groups, which replace the stores' replies. */
static void emit_repairs(struct view *v, struct roster_members stores,
                         const struct inventory *inventory, const struct records *names) {
    Tercet__Pb__NodeInfoRequest request = TERCET__PB__NODE_INFO_REQUEST__INIT;
    uint64_t ids[INVENTORY_LISTED_MAX];
    struct groups groups;
    /* Stores report in the order of the request, and cluster/admin/groups.h needs ascending ids. */
    memcpy(ids, inventory->listed, sizeof ids);
    tc_sort(ids, inventory->listed_count, sizeof ids[0], compare_ids);
    request.group_ids = ids;
    request.n_group_ids = inventory->listed_count;
    request_info(v, stores, &request);
    const struct cluster c = cluster_of(v, stores);
    groups_of(&c, &groups);
    for (size_t i = 0; i < inventory->listed_count; i++) {
        const struct group *g = groups_find(&groups, inventory->listed[i]);
        if (g && (g->storage_count < GROUPS_REPLICAS || repair_is_running(g)))
            emit_repair(repair_describe(&c, g), names);
    }
    groups_free(&groups);
}

tc_err view_nodes(struct view *v) {
    Tercet__Pb__CensusPosition start = TERCET__PB__CENSUS_POSITION__INIT;
    Tercet__Pb__NodeInfoRequest request = TERCET__PB__NODE_INFO_REQUEST__INIT;
    struct roster_members stores = roster_list(v->roster, ROSTER_STORES, v->arena);
    struct records records = {0};
    request.since = &start;
    request_info(v, stores, &request);
    const struct inventory inventory = inventory_of(stores, v->arena);
    bool has_records = inventory.system_leader &&
                       records_open_placement(&records, v->rpc, &inventory.system_leader) == TC_OK;
    emit_object(NULL);
    emit_uint_or_null("formatLevel", has_records ? records.format_level : UINT64_MAX);
    emit_stores(v, stores, &inventory, &records);
    emit_group_counts(&inventory);
    emit_array("repairs");
    if (inventory.listed_count > 0)
        emit_repairs(v, stores, &inventory, table_names(v, has_records));
    emit_end();
    emit_end();
    records_close(&records);
    return TC_OK;
}
