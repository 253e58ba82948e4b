/* Requests splits, merges, leadership transfers and more throughput at random times.
 * reshape_check.c checks the result. */
#include "sim/suite/admin/query.h"
#include "sim/suite/admin/task.h"

#include "cluster/catalog/reshape.h"
#include "core/item/item.h"
#include "core/key/key.h"
#include "proto/bytes.h"
#include "proto/table.pb-c.h"
#include "rpc/unary.h"

#include <stdio.h>

enum {
    GROWTH_MAX = 12, /* a table with this many groups gets no more throughput */
};

static struct tc_prng prng;

/* Append the storage key of a client's item, so that a split there separates two neighbors. */
static void client_key(struct suite *s, struct tc_buf *out) {
    char pk[8], sk[8];
    struct tc_buf value = {0};
    uint32_t key = (uint32_t)tc_prng_below(&prng, s->swarm.keys);
    snprintf(pk, sizeof pk, "p%u", key % 2);
    snprintf(sk, sizeof sk, "k%u", key);
    item_put_string(&value, tc_slice_str(pk));
    key_append_hash(out, item_value_at(tc_buf_slice(&value)));
    tc_buf_clear(&value);
    item_put_string(&value, tc_slice_str(sk));
    key_append_range(out, item_value_at(tc_buf_slice(&value)));
    tc_buf_deinit(&value);
}

static void hash_key(struct tc_buf *out) {
    uint64_t at = tc_prng_u64(&prng);
    for (int shift = 56; shift >= 0; shift -= 8)
        tc_buf_append_u8(out, (uint8_t)(at >> shift));
}

static bool is_live(const Tercet__Pb__ReplicaInfo *r) {
    return r->split == NULL && r->merge == NULL && r->seal == NULL;
}

static bool leads_key(const Tercet__Pb__ReplicaInfo *r, uint64_t table_id, struct tc_slice key) {
    const Tercet__Pb__Partition *p = r->partition;
    return p && r->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER && is_live(r) &&
           p->table_id >= SUITE_FIRST_TABLE_ID && (table_id == 0 || p->table_id == table_id) &&
           key_in_range(key, tc_slice(p->start.data, p->start.len),
                        tc_slice(p->end.data, p->end.len));
}

/* Find a led partition that holds the key. With table_id 0, pick among all tables and indexes. */
static const Tercet__Pb__Partition *find_leader(const struct suite_task *e, uint64_t table_id,
                                                struct tc_slice key) {
    const Tercet__Pb__Partition *found = NULL;
    uint64_t others = 0;
    for (uint32_t i = 0; i < e->storage_count; i++)
        for (size_t k = 0; e->infos[i] && k < e->infos[i]->n_replicas; k++)
            if (leads_key(e->infos[i]->replicas[k], table_id, key) &&
                tc_prng_below(&prng, ++others) == 0)
                found = e->infos[i]->replicas[k]->partition;
    return found;
}

static void request_split(struct suite_task *e, struct catalog *c) {
    struct tc_buf key = {0};
    if (tc_prng_chance(&prng, 1, 2))
        client_key(e->suite, &key);
    else
        hash_key(&key);
    const Tercet__Pb__Partition *p = find_leader(e, 0, tc_buf_slice(&key));
    if (p) {
        uint64_t group_id = p->group_id;
        Tercet__Pb__ReshapeOrder order = TERCET__PB__RESHAPE_ORDER__INIT;
        order.parents = &group_id;
        order.n_parents = 1;
        order.table_id = p->table_id;
        order.key = (ProtobufCBinaryData){.len = key.len, .data = key.data};
        tc_err err = catalog_reshape_submit(c, &order);
        e->suite->reshape_count += err == TC_OK;
        suite_trace(e->suite, "request to split group %lu: %s", (unsigned long)group_id,
                    tc_err_name(err));
    }
    tc_buf_deinit(&key);
}

/* The group that begins where p ends. */
static const Tercet__Pb__Partition *find_right(const struct suite_task *e,
                                               const Tercet__Pb__Partition *p) {
    struct tc_slice end = tc_slice(p->end.data, p->end.len);
    const Tercet__Pb__Partition *right = end.len ? find_leader(e, p->table_id, end) : NULL;
    bool adjacent = right && right->table_id == p->table_id &&
                    tc_slice_eq(tc_slice(right->start.data, right->start.len), end);
    return adjacent ? right : NULL;
}

static void request_merge(struct suite_task *e, struct catalog *c) {
    struct tc_buf key = {0};
    hash_key(&key);
    const Tercet__Pb__Partition *left = find_leader(e, 0, tc_buf_slice(&key));
    const Tercet__Pb__Partition *right = left ? find_right(e, left) : NULL;
    tc_buf_deinit(&key);
    if (right == NULL)
        return;
    uint64_t group_ids[2] = {left->group_id, right->group_id};
    Tercet__Pb__ReshapeOrder order = TERCET__PB__RESHAPE_ORDER__INIT;
    order.kind = TERCET__PB__RESHAPE_KIND__RESHAPE_MERGE;
    order.parents = group_ids;
    order.n_parents = 2;
    order.table_id = left->table_id;
    tc_err err = catalog_reshape_submit(c, &order);
    e->suite->reshape_count += err == TC_OK;
    suite_trace(e->suite, "request to merge groups %lu and %lu: %s", (unsigned long)group_ids[0],
                (unsigned long)group_ids[1], tc_err_name(err));
}

/* Update the table as a router does for more throughput. autoadmin then splits its groups. */
static void raise_partition_count(struct suite_task *e, struct catalog *c,
                                  const struct system_record *r) {
    Tercet__Pb__TableDescriptor *d =
        tercet__pb__table_descriptor__unpack(NULL, r->data.len, r->data.data);
    struct tc_buf data = {0};
    if (d && d->status == TERCET__PB__TABLE_STATUS__TABLE_ACTIVE && d->n_group_ids > 0 &&
        d->n_group_ids < GROWTH_MAX) {
        d->partitions_wanted = (uint32_t)d->n_group_ids + 1 + (uint32_t)tc_prng_below(&prng, 3);
        d->version = r->version + 1;
        proto_append(&data, &d->base);
        struct system_record fresh = {r->kind, r->name, d->version, tc_buf_slice(&data)};
        tc_err err = catalog_write(c, &fresh, r->version);
        suite_trace(e->suite, "request that table %s have %u groups: %s", d->name,
                    d->partitions_wanted, tc_err_name(err));
    }
    if (d)
        tercet__pb__table_descriptor__free_unpacked(d, NULL);
    tc_buf_deinit(&data);
}

static void request_growth(struct suite_task *e, struct catalog *c) {
    struct tc_arena arena = {0};
    struct catalog_records tables = {0};
    if (catalog_read(c, SYSTEM_KIND_TABLE, &arena, &tables) == TC_OK && tables.count > 0)
        raise_partition_count(e, c, &tables.at[tc_prng_below(&prng, tables.count)]);
    tc_arena_deinit(&arena);
}

static bool tables_grow(const struct suite *s) {
    return s->seed % 4 == 1 && s->region_count == 1;
}

/* Transfer the leadership of a random group to a random member. */
static void request_transfer(struct suite_task *e, struct catalog *c) {
    Tercet__Pb__TransferRequest transfer = TERCET__PB__TRANSFER_REQUEST__INIT;
    uint64_t others = 0;
    uint32_t from = 0;
    for (uint32_t i = 0; i < e->storage_count; i++)
        for (size_t k = 0; e->infos[i] && k < e->infos[i]->n_replicas; k++) {
            const Tercet__Pb__ReplicaInfo *r = e->infos[i]->replicas[k];
            if (r->role != TERCET__PB__REPLICA_ROLE__REPLICA_LEADER || r->partition == NULL ||
                r->partition->table_id < SUITE_FIRST_TABLE_ID || r->partition->n_members == 0 ||
                tc_prng_below(&prng, ++others) > 0)
                continue;
            size_t to = tc_prng_below(&prng, r->partition->n_members);
            transfer.group_id = r->partition->group_id;
            transfer.replica_id = r->partition->members[to]->replica_id;
            from = i;
        }
    if (others == 0)
        return;
    struct tc_buf request = {0}, reply = {0};
    proto_append(&request, &transfer.base);
    tc_err err = rpc_unary_wait(c->rpc, e->addrs[from], "/tercet.Storage/Transfer",
                                tc_buf_slice(&request), 1000, &reply);
    suite_trace(e->suite, "transfer of group %lu to its replica %u: %s",
                (unsigned long)transfer.group_id, transfer.replica_id, tc_err_name(err));
    tc_buf_deinit(&request);
    tc_buf_deinit(&reply);
}

static void run_operation(struct suite_task *e, struct catalog *c) {
    suite_task_get_node_info(e, c);
    if (e->suite->swarm.transfers) {
        request_transfer(e, c);
        return;
    }
    if (tables_grow(e->suite) && tc_prng_chance(&prng, 1, 3))
        request_growth(e, c);
    else if (e->suite->swarm.merges && tc_prng_chance(&prng, 2, 5))
        request_merge(e, c);
    else
        request_split(e, c);
}

/* Start the next request on a random process. The request is lost if that process dies. */
static void next_operation(struct suite *s, void *arg) {
    struct suite_task *before = arg;
    if (before && before->done) {
        suite_task_free(before);
        before = NULL;
    }
    if (s->faults_ended)
        return;
    struct suite_proc *host = suite_proc_pick_alive(s, &prng);
    if (host)
        before = suite_task_new(s, host, run_operation);
    suite_after(s, s->swarm.operation_every_ns + tc_prng_below(&prng, s->swarm.operation_every_ns),
                next_operation, before);
}

void suite_reshape_once(struct suite *s) {
    struct suite_proc *host = suite_proc_find(s, "gac-a");
    if (host->alive)
        (void)suite_task_new(s, host, run_operation);
}

void suite_reshape_begin(struct suite *s) {
    prng = sim_stream(s->seed, "reshape", 0);
    if (s->swarm.operation_every_ns)
        suite_after(s, s->swarm.operation_every_ns, next_operation, NULL);
}
