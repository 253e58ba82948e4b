/* What the stores that respond know about the others: their names, whether they still send
 * heartbeats, and which groups have no leader. A healthy cluster is not asked. */
#include "cluster/status/status_private.h"

#include "cluster/admin/records.h"
#include "cluster/status/inventory.h"
#include "proto/addrbook.pb-c.h"
#include "proto/methods.h"

#include <stdio.h>

enum {
    WITNESSES_MAX = 8, /* each one sends the addresses of all stores */
};

struct survey {
    struct status *status;
    struct rpc *rpc;
    uint32_t deadline_ms;
    struct roster *roster;
    struct roster_members stores; /* those that respond */
    struct tc_arena arena;
};

static struct status_daemon *daemon_at(const struct status *s, const char *address) {
    for (size_t i = 0; i < s->daemon_count; i++)
        if (strcmp(s->daemons[i].address, address) == 0)
            return &s->daemons[i];
    return NULL;
}

static void request_info(struct survey *v, const Tercet__Pb__NodeInfoRequest *request) {
    const struct roster_call call = {RPC_STORAGE_NODE_INFO, &request->base,
                                     &tercet__pb__node_info_reply__descriptor,
                                     .deadline_ms = v->deadline_ms};
    roster_call_members(v->roster, v->stores, &call, &v->arena);
}

/* ---- heartbeats */

/* What keeps this process from a working store also keeps it from the rest of that machine. */
static void note_heartbeat(struct status *s, const struct status_daemon *store) {
    if (store == NULL || (store->contact != STATUS_UNREACHABLE && store->contact != STATUS_HUNG))
        return;
    const enum status_contact seen = store->contact;
    for (struct status_daemon *d = s->daemons; d < s->daemons + s->daemon_count; d++)
        if (d->contact == seen && tc_slice_eq(status__host(d), status__host(store)))
            d->contact = seen == STATUS_HUNG ? STATUS_RUNNING : STATUS_CUT_OFF;
}

static void request_heartbeats(struct survey *v) {
    const struct roster_call call = {RPC_CLUSTER_ADDRESSES,
                                     .reply_type = &tercet__pb__address_book__descriptor,
                                     .deadline_ms = v->deadline_ms};
    struct roster_members witnesses = v->stores;
    witnesses.count = witnesses.count < WITNESSES_MAX ? witnesses.count : WITNESSES_MAX;
    roster_call_members(v->roster, witnesses, &call, &v->arena);
    for (size_t i = 0; i < witnesses.count; i++) {
        const Tercet__Pb__AddressBook *book = witnesses.at[i].reply;
        for (size_t k = 0; book && k < book->n_stores; k++)
            if (book->stores[k]->live)
                note_heartbeat(v->status, daemon_at(v->status, book->stores[k]->addr));
    }
}

/* ---- names */

/* The stores of the node "n" are "n", "n.2" and so on. */
static bool is_store_of(const char *store, const char *node) {
    const size_t len = strlen(node);
    if (strncmp(store, node, len) != 0)
        return false;
    return store[len] == '\0' ||
           (store[len] == '.' && store[len + 1 + strspn(store + len + 1, "0123456789")] == '\0');
}

static const struct status_daemon *node_of(const struct status *s, const char *store) {
    for (const struct status_daemon *d = s->daemons; d < s->daemons + s->daemon_count; d++)
        if (status__has_role(d, "storage") && is_store_of(store, d->node))
            return d;
    return NULL;
}

static void note_store(struct status *s, const char *store, const char *zone, const char *address) {
    struct status_daemon *there = daemon_at(s, address);
    const struct status_daemon *node = node_of(s, store);
    if (there && there->report && node == NULL) {
        status_expect(s, "storage", store, zone, address);
        s->daemons[s->daemon_count - 1].err = TC_EUNAVAILABLE;
        s->daemons[s->daemon_count - 1].contact = STATUS_DISPLACED;
    } else if (there && there != node && strcmp(there->node, address) == 0) {
        snprintf(there->node, sizeof there->node, "%s", store);
        snprintf(there->zone, sizeof there->zone, "%s", zone);
        if (node && node->report == NULL) /* one entry is enough for a node that is down */
            memmove(there, there + 1,
                    (size_t)(s->daemons + --s->daemon_count - there) * sizeof *there);
    }
}

static void name_from_directory(struct survey *v, const char *system_leader) {
    struct records r;
    if (records_open_placement(&r, v->rpc, &system_leader) == TC_OK && r.directory)
        for (size_t i = 0; i < r.directory->n_nodes; i++) {
            const Tercet__Pb__DirectoryNode *n = r.directory->nodes[i];
            note_store(v->status, n->node, n->zone, n->addr);
        }
    records_close(&r);
}

/* The directory needs a quorum, but every replica knows the members of its group. */
static void name_from_groups(struct survey *v, struct inventory *inventory) {
    Tercet__Pb__NodeInfoRequest request = TERCET__PB__NODE_INFO_REQUEST__INIT;
    request.group_ids = inventory->listed;
    request.n_group_ids = inventory->listed_count;
    request_info(v, &request);
    for (size_t i = 0; i < v->stores.count; i++) {
        const Tercet__Pb__NodeInfoReply *reply = v->stores.at[i].reply;
        for (size_t k = 0; reply && k < reply->n_replicas; k++) {
            const Tercet__Pb__Partition *p = reply->replicas[k]->partition;
            for (size_t m = 0; p && m < p->n_members; m++)
                note_store(v->status, p->members[m]->node, p->members[m]->zone,
                           p->members[m]->addr);
        }
    }
}

/* ---- groups */

static struct inventory count_groups(struct survey *v) {
    Tercet__Pb__CensusPosition start = TERCET__PB__CENSUS_POSITION__INIT;
    Tercet__Pb__NodeInfoRequest request = TERCET__PB__NODE_INFO_REQUEST__INIT;
    request.since = &start;
    request_info(v, &request);
    const struct inventory inventory = inventory_of(v->stores, &v->arena);
    v->status->leaderless_groups = inventory.groups[INVENTORY_LEADERLESS];
    for (enum inventory_state state = 0; state < INVENTORY_RETIRED; state++)
        v->status->groups += inventory.groups[state];
    return inventory;
}

static bool misses_a_store(const struct status *s) {
    const struct status_count nodes = status_count(s, "storage", NULL);
    return nodes.responding < nodes.expected ||
           status_range(s, "tercet_storage_groups_short").max > 0 ||
           status_range(s, "tercet_storage_replicas_leaderless").max > 0 ||
           status_range(s, "tercet_autoadmin_nodes_silent").max > 0;
}

void status__survey_stores(struct status *s, struct rpc *rpc, uint32_t deadline_ms) {
    if (!misses_a_store(s))
        return;
    const struct roster_config config = {.rpc = rpc, .daemons_file = ""};
    struct survey v = {s, rpc, deadline_ms, .roster = roster_new(&config)};
    v.stores.at = tc_arena_calloc(&v.arena, s->daemon_count + 1, sizeof *v.stores.at);
    for (size_t i = 0; i < s->daemon_count; i++)
        if (s->daemons[i].report && status__has_role(&s->daemons[i], "storage"))
            v.stores.at[v.stores.count++].address = status__text(s, "%s", s->daemons[i].address);
    request_heartbeats(&v);
    struct inventory inventory = count_groups(&v);
    if (inventory.system_leader)
        name_from_directory(&v, inventory.system_leader);
    else if (inventory.listed_count > 0)
        name_from_groups(&v, &inventory);
    roster_free(v.roster);
    tc_arena_deinit(&v.arena);
}
