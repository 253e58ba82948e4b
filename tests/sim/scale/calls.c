/* autoadmin's calls to the storage nodes, its discovery of them, and its clocks. */
#include "base/assert.h"
#include "core/cluster/format_levels.h"
#include "proto/bytes.h"
#include "rpc/unary.h"
#include "world.h"

#include <stdlib.h>

enum {
    SEND_NS = 20000,        /* a call among many concurrent ones */
    ROUND_TRIP_NS = 500000, /* a call that is waited for */
    NO_REPLICAS_PERMILLE = 850,
};

typeof(rpc_unary) __wrap_rpc_unary;
typeof(rpc_unary_wait) __wrap_rpc_unary_wait;
typeof(catalog_stores_find) __wrap_catalog_stores_find;
typeof(catalog_move) __wrap_catalog_move;
uint64_t __wrap_posix_mono_ns(void);
uint64_t __wrap_posix_wall_ms(void);

/* ---- methods */

static int by_id(const void *a, const void *b) {
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

static void list_replicas(uint32_t store, struct tc_buf *entries) {
    const struct tc_buf *held = &world.stores[store].groups;
    uint32_t *ids = (void *)held->data;
    size_t count = held->len / sizeof *ids;
    if (count > 0)
        qsort(ids, count, sizeof *ids, by_id);
    for (size_t i = 0; i < count; i++) {
        const struct group *g = &world.groups[ids[i]];
        uint8_t position = groups_position(g, store);
        if (position != NOBODY && (i == 0 || ids[i] != ids[i - 1]))
            census_append(entries, ids[i], g->table_id, g->replicas[position].census);
    }
}

static void append_reports(uint32_t store, const Tercet__Pb__NodeInfoRequest *request,
                           struct tc_buf *out) {
    for (size_t i = 0; i < request->n_group_ids; i++) {
        uint32_t group_id = (uint32_t)request->group_ids[i];
        uint8_t position = groups_position(&world.groups[group_id], store);
        struct report report;
        if (position == NOBODY)
            continue;
        groups_report(group_id, position, &report);
        tc_buf_append_u8(out, 5 << 3 | 2); /* NodeInfoReply.replicas */
        tc_buf_append_varint(out, protobuf_c_message_get_packed_size(&report.info.base));
        proto_append(out, &report.info.base);
    }
}

static tc_err node_info(uint32_t store, const void *message, struct tc_buf *out) {
    const Tercet__Pb__NodeInfoRequest *request = message;
    Tercet__Pb__NodeInfoReply reply = TERCET__PB__NODE_INFO_REPLY__INIT;
    Tercet__Pb__CensusPosition position;
    Tercet__Pb__Census census;
    struct store *s = &world.stores[store];
    struct tc_buf all = {0};
    if (request->since == NULL && request->n_group_ids == 0)
        world_fail("autoadmin asks %s for its full report", s->name);
    reply.node = s->name;
    reply.zone = s->zone;
    reply.store_uuid = proto_bytes(tc_slice(s->uuid, sizeof s->uuid));
    reply.uptime_ms = 1 + (world.now_ns - s->started_ns) / MS_NS;
    reply.disk_free_bytes = s->disk_bytes - s->used_bytes;
    reply.disk_size_bytes = s->disk_bytes;
    reply.disk_id = store + 1;
    reply.disk_fill = disks_usage(store) >= NO_REPLICAS_PERMILLE;
    reply.directory_version = s->directory_version;
    reply.format_level = FORMAT_LEVEL_NEWEST;
    if (request->since) {
        census_feed_read(&s->census, request->since, &position, &census);
        reply.census = &census;
    }
    if (reply.census && census.whole) {
        list_replicas(store, &all);
        census_set_entries(&census, tc_buf_slice(&all));
    }
    proto_append(out, &reply.base);
    append_reports(store, request, out);
    tc_buf_deinit(&all);
    return TC_OK;
}

static tc_err system_changes(uint32_t store, const void *message, struct tc_buf *out) {
    (void)store;
    system_journal_read(&world.journal, message, out);
    return TC_OK;
}

static tc_err set_directory(uint32_t store, const void *message, struct tc_buf *out) {
    const Tercet__Pb__Directory *d = message;
    (void)out;
    world.stores[store].directory_version = world.directory_version = d->version;
    for (uint32_t i = 0; i < world.store_count; i++) {
        world.stores[i].listed = false;
        world.directory[i].state = HEAL_DOWN;
    }
    for (size_t i = 0; i < d->n_nodes; i++) {
        uint32_t at = stores_find(d->nodes[i]->node);
        world.stores[at].listed = true;
        world.directory[at].load = d->nodes[i]->replicas;
        if (d->nodes[i]->state == TERCET__PB__DIRECTORY_STATE__DIRECTORY_UP)
            world.directory[at].state = HEAL_UP;
    }
    return TC_OK;
}

static tc_err create_replica(uint32_t store, const void *message, struct tc_buf *out) {
    const Tercet__Pb__CreateReplicaRequest *request = message;
    (void)out;
    if (stores_find(request->partition->members[request->replica_id - 1]->node) != store)
        world_fail("%s is asked to create another store's replica", world.stores[store].name);
    groups_create(request->partition, request->replica_id);
    return TC_OK;
}

/* Find a member of a group that this store leads and that is not changing. */
static tc_err find_member(uint32_t store, uint64_t group_id, uint32_t replica_id,
                          uint8_t *ret_position) {
    const struct group *g = &world.groups[group_id];
    if (g->leader == NOBODY || g->replicas[g->leader].store != store)
        return TC_ENOTLEADER;
    for (*ret_position = 0; *ret_position < MEMBERS; ++*ret_position)
        if (g->replicas[*ret_position].id == replica_id)
            return g->step == STEP_NONE ? TC_OK : TC_EBUSY;
    return TC_EINVAL;
}

static tc_err change_replica(uint32_t store, const void *message, struct tc_buf *out) {
    const Tercet__Pb__ChangeReplicaRequest *request = message;
    const struct autoadmin_options *limits = &world.autoadmin.options;
    uint32_t to = stores_find(request->add->node);
    uint8_t position;
    (void)out;
    TC_TRY(find_member(store, request->group_id, request->remove_replica_id, &position));
    if (position == world.groups[request->group_id].leader || !world.stores[to].up)
        world_fail("autoadmin moves a leader, or moves a replica to a lost store");
    groups_change((uint32_t)request->group_id, position, to, /* requested= */ true);
    if (world.stores[to].requested > limits->heals_per_node ||
        world.requested_count > limits->membership_changes_max)
        world_fail("autoadmin runs %u changes at once, %u of them to %s", world.requested_count,
                   world.stores[to].requested, world.stores[to].name);
    world.counts.moves++;
    world.acted_ns = world.now_ns;
    return TC_OK;
}

/* The leader is already waiting to send the copy. */
static tc_err heal_replica(uint32_t store, const void *message, struct tc_buf *out) {
    const Tercet__Pb__HealReplicaRequest *request = message;
    uint8_t position;
    (void)out;
    return find_member(store, request->group_id, request->replica_id, &position);
}

static tc_err transfer(uint32_t store, const void *message, struct tc_buf *out) {
    const Tercet__Pb__TransferRequest *request = message;
    uint8_t position;
    (void)out;
    TC_TRY(find_member(store, request->group_id, request->replica_id, &position));
    char name[MODEL_NAME_BYTES];
    const bool balances = !system_find(SYSTEM_KIND_MOVE, model_id_name(request->group_id, name));
    if (balances && world.transferred_ns < world.round_ns &&
        world.round_ns < world.transferred_ns + TRANSFER_MS * MS_NS)
        world_fail("autoadmin balances again before its last transfer can have ended");
    world.transferred_ns = world.now_ns;
    groups_lead((uint32_t)request->group_id, position);
    world.counts.transfers++;
    world.counts.handovers += stores_in_leader_zone(store);
    world.acted_ns = world.now_ns;
    return TC_OK;
}

/* Clients put no load on the modeled stores, and a report without active replicas is empty. */
static tc_err activity(uint32_t store, const void *message, struct tc_buf *out) {
    (void)store, (void)message, (void)out;
    return TC_OK;
}

static const struct method {
    const char *name;
    const ProtobufCMessageDescriptor *request;
    tc_err (*serve)(uint32_t store, const void *message, struct tc_buf *out);
} methods[] = {
    {"NodeInfo", &tercet__pb__node_info_request__descriptor, node_info},
    {"Activity", &tercet__pb__activity_request__descriptor, activity},
    {"SystemChanges", &tercet__pb__system_changes_request__descriptor, system_changes},
    {"SetDirectory", &tercet__pb__directory__descriptor, set_directory},
    {"CreateReplica", &tercet__pb__create_replica_request__descriptor, create_replica},
    {"ChangeReplica", &tercet__pb__change_replica_request__descriptor, change_replica},
    {"HealReplica", &tercet__pb__heal_replica_request__descriptor, heal_replica},
    {"Transfer", &tercet__pb__transfer_request__descriptor, transfer},
};

/* ---- the network */

static const struct method *find_method(const char *path) {
    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++)
        if (strcmp(strrchr(path, '/') + 1, methods[i].name) == 0)
            return &methods[i];
    world_fail("autoadmin calls %s, for which the scenario gives no reason", path);
}

/* Every store gets the same directory, which starts with its version. It is unpacked only once. */
static bool takes_known_directory(uint32_t store, const struct method *m, struct tc_slice request) {
    Tercet__Pb__Directory known = TERCET__PB__DIRECTORY__INIT;
    uint8_t start[16];
    known.version = world.directory_version;
    struct tc_slice version = tc_slice(start, protobuf_c_message_pack(&known.base, start));
    if (m->serve != set_directory || version.len == 0 || !tc_slice_has_prefix(request, version))
        return false;
    world.stores[store].directory_version = known.version;
    return true;
}

static tc_err call(const char *target, const char *path, struct tc_slice request,
                   struct tc_buf *response) {
    const struct method *m = find_method(path);
    uint32_t store = stores_find(target);
    world.counts.calls++;
    if (!world.stores[store].up)
        return TC_EUNAVAILABLE;
    tc_err err = TC_OK;
    if (!takes_known_directory(store, m, request)) {
        ProtobufCMessage *message = proto_unpack(m->request, NULL, request.len, request.data);
        TC_ASSERT(message != NULL);
        err = m->serve(store, message, response);
        protobuf_c_message_free_unpacked(message, NULL);
    }
    world.counts.bytes += request.len + response->len;
    if (world.lose_one_in == 0 || !tc_prng_chance(&world.prng, 1, world.lose_one_in))
        return err;
    tc_buf_clear(response);
    return TC_ETIMEOUT;
}

tc_err __wrap_rpc_unary(struct rpc *rpc, const char *target, const char *method,
                        struct tc_slice payload, uint32_t deadline_ms, rpc_reply_fn done,
                        void *user) {
    struct tc_buf response = {0};
    (void)rpc;
    (void)deadline_ms;
    world.now_ns += SEND_NS;
    tc_err err = call(target, method, payload, &response);
    done(user, &(struct rpc_reply){
                   .err = err, .from_peer = err == TC_OK, .payload = tc_buf_slice(&response)});
    tc_buf_deinit(&response);
    return TC_OK;
}

tc_err __wrap_rpc_unary_wait(struct rpc *rpc, const char *target, const char *method,
                             struct tc_slice payload, uint32_t deadline_ms,
                             struct tc_buf *ret_payload) {
    (void)rpc;
    (void)deadline_ms;
    world.now_ns += ROUND_TRIP_NS;
    return call(target, method, payload, ret_payload);
}

/* ---- discovery and clocks */

/* Finds the stores that are in the directory or running. */
bool __wrap_catalog_stores_find(struct catalog_stores *s) {
    struct catalog *c = &world.autoadmin.system;
    size_t count = 0;
    bool changed = false;
    (void)s;
    for (uint32_t i = 0; i < world.store_count; i++) {
        if (!world.stores[i].listed && !world.stores[i].up)
            continue;
        changed = changed || world.addrs[count] != world.stores[i].addr;
        world.addrs[count++] = world.stores[i].addr;
    }
    changed = changed || count != c->addr_count;
    c->addrs = world.addrs;
    c->addr_count = count;
    world.counts.calls++;
    return changed;
}

tc_err __wrap_catalog_move(struct catalog *s, const char *const *addrs, size_t addr_count) {
    (void)addrs;
    (void)addr_count;
    s->leader_index = 0;
    return TC_OK;
}

uint64_t __wrap_posix_mono_ns(void) {
    return world.now_ns;
}

uint64_t __wrap_posix_wall_ms(void) {
    return world.now_ns / MS_NS;
}
