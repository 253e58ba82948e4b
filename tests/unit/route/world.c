#include "world.h"

#include "base/assert.h"
#include "proto/bytes.h"
#include "proto/common.pb-c.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static uint64_t cpu_ns(void) {
    struct timespec t;
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

static void serve_lookup(struct world *w, struct rpc_conn *conn, const struct rpc_frame *f) {
    uint64_t before_ns = cpu_ns();
    Tercet__Pb__LookupRequest *request =
        tercet__pb__lookup_request__unpack(NULL, f->payload.len, f->payload.data);
    TC_ASSERT(request != NULL);
    struct held h = {.conn = conn, .id = f->id};
    TC_ASSERT(map_append_reply(&w->map, request, daemon_now_ns(), &h.answer) == TC_OK);
    w->lookups += request->n_lookups;
    tercet__pb__lookup_request__free_unpacked(request, NULL);
    w->messages++;
    w->cpu_ns += cpu_ns() - before_ns;
    if (w->answers == 0) {
        if (w->held_count == HELD_MAX) { /* this request never gets a response */
            tc_buf_deinit(&h.answer);
            return;
        }
        h.conn = rpc_conn_ref(conn);
        w->held[w->held_count++] = h;
        return;
    }
    w->answers--;
    rpc_conn_reply(conn, h.id, f->kind, TC_OK, tc_buf_slice(&h.answer));
    tc_buf_deinit(&h.answer);
}

static tc_err next_result(struct world *w) {
    if (w->failure_count == 0)
        return TC_OK;
    w->failure_count--;
    return *w->failures++;
}

static void serve_storage(struct world *w, struct rpc_conn *conn, const struct rpc_frame *f) {
    w->last_conn = conn;
    if (w->only_conn && conn != w->only_conn) {
        w->broken++;
        rpc_conn_close(conn);
    } else { /* an empty response means success */
        rpc_conn_reply(conn, f->id, f->kind, next_result(w), TC_SLICE_EMPTY);
    }
}

static void on_frames(void *user, struct rpc_conn *conn, struct rpc_frames *frames) {
    struct world *w = user;
    pthread_mutex_lock(&w->lock);
    for (size_t i = 0; i < frames->count; i++) {
        const struct rpc_frame *f = &frames->frames[i];
        if (f->kind == TERCET__PB__FRAME_KIND__FRAME_LOOKUP)
            serve_lookup(w, conn, f);
        else
            serve_storage(w, conn, f);
    }
    pthread_mutex_unlock(&w->lock);
    rpc_frames_unref(frames);
}

static void fill_map(struct world *w) {
    Tercet__Pb__Member member = TERCET__PB__MEMBER__INIT, *members[] = {&member};
    Tercet__Pb__Partition p[PARTITIONS], *partitions[PARTITIONS];
    Tercet__Pb__TableRecord table = TERCET__PB__TABLE_RECORD__INIT, *tables[] = {&table};
    Tercet__Pb__TableDescriptor d = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    Tercet__Pb__KeyAttribute key = TERCET__PB__KEY_ATTRIBUTE__INIT, *keys[] = {&key};
    Tercet__Pb__PushRequest push = TERCET__PB__PUSH_REQUEST__INIT;
    char name[] = "t", attribute[] = "pk", type[] = "S", bounds[PARTITIONS + 1] = "abcdefgh";
    struct tc_buf packed = {0};
    member.replica_id = 1;
    member.addr = w->addr;
    for (size_t i = 0; i < PARTITIONS; i++) {
        tercet__pb__partition__init(&p[i]);
        p[i].group_id = 70 + i;
        p[i].table_id = 7;
        p[i].epoch = p[i].leader_replica_id = 1;
        p[i].start = (ProtobufCBinaryData){i > 0, (uint8_t *)&bounds[i]};
        p[i].end = (ProtobufCBinaryData){i + 1 < PARTITIONS, (uint8_t *)&bounds[i + 1]};
        p[i].members = members;
        p[i].n_members = 1;
        partitions[i] = &p[i];
    }
    key.name = proto_bytes(tc_slice_str(attribute));
    key.type = type;
    d.name = table.name = name;
    d.table_id = table.table_id = 7;
    d.version = table.version = 1;
    d.keys = keys;
    d.n_keys = 1;
    d.status = TERCET__PB__TABLE_STATUS__TABLE_ACTIVE;
    proto_append(&packed, &d.base);
    table.descriptor = proto_bytes(tc_buf_slice(&packed));
    push.partitions = partitions;
    push.n_partitions = PARTITIONS;
    push.tables = tables;
    push.n_tables = 1;
    struct map_counts counts = {0};
    map_init(&w->map, /* record_count_max= */ 100, (struct map_time){0});
    TC_ASSERT(map_push(&w->map, &push, /* now_ms= */ 1, &counts) == TC_OK);
    TC_ASSERT(counts.taken == PARTITIONS + 1);
    tc_buf_deinit(&packed);
}

void world_begin(struct world *w) {
    *w = (struct world){.answers = SIZE_MAX};
    struct rpc_config rpc = {.self = {.cluster = "test", .daemon = "t", .node = "n"}};
    struct rpc_server_config server = {.listen = "127.0.0.1:0", .on_frames = on_frames, .user = w};
    pthread_mutex_init(&w->lock, NULL);
    TC_ASSERT(rpc_start(&rpc, &w->rpc) == TC_OK);
    TC_ASSERT(rpc_server_start(w->rpc, &server, &w->server) == TC_OK);
    snprintf(w->addr, sizeof w->addr, "127.0.0.1:%u", rpc_server_port(w->server));
    fill_map(w);
    w->memds = (struct daemon_addrs){.items = {w->addr}, .count = 1};
    struct route_config config = {.rpc = w->rpc, .memds = &w->memds, .zone = "a"};
    TC_ASSERT(route_new(&config, &w->route) == TC_OK);
}

void world_end(struct world *w) {
    route_free(w->route);
    rpc_stop(w->rpc); /* also stops the server */
    map_deinit(&w->map);
    pthread_mutex_destroy(&w->lock);
}

uint64_t world_wait(struct world *w, const uint64_t *counter, uint64_t least) {
    uint64_t deadline_ns = daemon_now_ns() + PATIENCE_S * UINT64_C(1000000000), seen;
    do {
        pthread_mutex_lock(&w->lock);
        seen = *counter;
        pthread_mutex_unlock(&w->lock);
        (void)nanosleep(&(struct timespec){.tv_nsec = 100000}, NULL);
    } while (seen < least && daemon_now_ns() < deadline_ns);
    TC_ASSERT(seen >= least);
    return seen;
}

static void on_call_done(struct route_call *c, tc_err err, const ProtobufCMessage *reply,
                         const Tercet__Pb__Partition *partition) {
    struct client *client = c->user;
    TC_ASSERT(err == TC_OK);
    TC_ASSERT(reply != NULL);
    TC_ASSERT(partition->start.len == 0 || partition->start.data[0] == client->key[0]);
    struct world *w = client->world;
    __atomic_store_n(&client->busy, false,
                     __ATOMIC_RELEASE); /* the client can be reused from here on */
    pthread_mutex_lock(&w->lock);
    w->done++;
    pthread_mutex_unlock(&w->lock);
}

void world_call(struct client *c) {
    c->call =
        (struct route_call){.kind = ROUTE_ITEM,
                            .table_id = 7,
                            .key = tc_slice_str(c->key),
                            .deadline_ns = daemon_now_ns() + PATIENCE_S * UINT64_C(1000000000),
                            .done = on_call_done,
                            .user = c};
    tercet__pb__item_request__init(&c->call.request.item);
    route_call(c->world->route, &c->call);
}

static void on_table_found(struct route_find *f, tc_err err, struct route_table *table) {
    TC_ASSERT(err == TC_OK);
    TC_ASSERT(table->descriptor->table_id == 7);
    route_table_unref(table);
    world_call(f->user);
}

void world_request(struct client *c, struct world *w, size_t n) {
    *c = (struct client){.world = w, .busy = true};
    snprintf(c->key, sizeof c->key, "%c%d", "abcdefgh"[n % PARTITIONS], (int)(n % 100));
    c->find =
        (struct route_find){.name = TC_SLICE_LIT("t"),
                            .deadline_ns = daemon_now_ns() + PATIENCE_S * UINT64_C(1000000000),
                            .done = on_table_found,
                            .user = c};
    route_find(w->route, &c->find);
}
