/* Measures the storage engine's CPU time per PutItem, with requests for many groups in flight.
 * Three stores run in one thread and communicate by direct calls, without gRPC. Time is simulated,
 * so every run does the same work, even under a tool that counts instructions.
 *
 * Usage: micro_replicate [DIR [WRITES [GROUPS [WRITERS]]]]. DIR must be empty. It may be in memory
 * (/dev/shm), because log writes are timed separately.
 */
#include "base/assert.h"
#include "core/item/item.h"
#include "core/key/key.h"
#include "engine/store/store.h"
#include "env/posix/posix.h"
#include "env/sim/sim.h"
#include "proto/bytes.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

enum {
    NODES = 3,
    GROUPS_MAX = 1000,
    VALUE_BYTES = 900,
    KEYS = 20000,
    ROUND_NS = 200000, /* virtual */
    TICK_NS = 10000000,
    FIRST_GID = 100,
};

enum phase {
    REQUEST,
    RECEIVE,
    SEND,
    LOG_WRITE,
    TICK,
    PHASES
};
static const char *const phase_names[PHASES] = {"requests", "receive", "send", "log write", "tick"};

struct parcel {
    struct tc_list link;
    enum store_effect_type type;
    struct tc_buf bytes;
};

struct node {
    struct store *store;
    char dir[256], addr[16], name[16], zone[2];
    uint8_t uuid[STORE_UUID_BYTES];
    struct tc_list inbox;
    uint64_t ticked_ns;
};

struct bench {
    struct posix_fs fs;
    struct sim_clock clock;
    struct store_env env;
    struct tc_prng prng;
    struct node nodes[NODES];
    size_t groups;
    int leaders[GROUPS_MAX];
    struct tc_buf item;
    uint64_t next, done, refused, sends;
    size_t outstanding;
    uint64_t spent_ns[PHASES];
    uint64_t from_ns;
};

static uint64_t random_bits(void *user) {
    return tc_prng_u64(&((struct bench *)user)->prng);
}

static void exit_on_error(tc_err err, const char *what) {
    if (err == TC_OK)
        return;
    fprintf(stderr, "%s: %s\n", what, tc_err_name(err));
    exit(1);
}

/* Charge this thread's CPU time since the previous call to `phase`. */
static void charge_phase(struct bench *b, enum phase phase) {
    struct timespec t;
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    uint64_t now_ns = (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
    b->spent_ns[phase] += now_ns - b->from_ns;
    b->from_ns = now_ns;
}

/* ---- three stores, and groups that have a replica on each */

static void open_node(struct bench *b, int i, const char *dir) {
    struct node *n = &b->nodes[i];
    struct store_options o = store_options_default();
    struct tc_buf diag = {0}, info = {0};
    (void)snprintf(n->dir, sizeof n->dir, "%s/%d", dir, i);
    (void)snprintf(n->name, sizeof n->name, "storage-%c", '0' + i);
    (void)snprintf(n->addr, sizeof n->addr, "node:%c", '0' + i);
    n->zone[0] = (char)('a' + i);
    tc_list_init(&n->inbox);
    o.node = n->name;
    o.zone = n->zone;
    o.addr = n->addr;
    o.archive_required = false;
    exit_on_error(mkdir(n->dir, 0755) ? TC_EIO : TC_OK, n->dir);
    exit_on_error(store_open(&b->env, n->dir, &o, &diag, &n->store), "open");
    store_node_info(n->store, 0, &info);
    Tercet__Pb__NodeInfoReply *me = tercet__pb__node_info_reply__unpack(NULL, info.len, info.data);
    TC_ASSERT(me != NULL && me->store_uuid.len == sizeof n->uuid);
    memcpy(n->uuid, me->store_uuid.data, sizeof n->uuid);
    tercet__pb__node_info_reply__free_unpacked(me, NULL);
    tc_buf_deinit(&info);
}

static void create_group(struct bench *b, uint64_t group_id) {
    Tercet__Pb__Member member[NODES], *members[NODES];
    Tercet__Pb__Partition p = TERCET__PB__PARTITION__INIT;
    Tercet__Pb__CreateReplicaRequest req = TERCET__PB__CREATE_REPLICA_REQUEST__INIT;
    char table[] = "bench";
    for (int i = 0; i < NODES; i++) {
        struct node *n = &b->nodes[i];
        member[i] = (Tercet__Pb__Member)TERCET__PB__MEMBER__INIT;
        member[i].replica_id = (uint32_t)i + 1;
        member[i].node = n->name;
        member[i].zone = n->zone;
        member[i].addr = n->addr;
        member[i].store_uuid = (ProtobufCBinaryData){sizeof n->uuid, n->uuid};
        members[i] = &member[i];
    }
    p.group_id = group_id;
    p.table_id = 5;
    p.epoch = 1;
    p.members = members;
    p.n_members = NODES;
    req.partition = &p;
    req.table_name = table;
    for (int i = 0; i < NODES; i++) {
        req.replica_id = (uint32_t)i + 1;
        exit_on_error(store_create_replica(b->nodes[i].store, &req), "create");
    }
}

/* ---- messages */

static void deliver_parcel(struct node *n, const struct parcel *p) {
    static const ProtobufCMessageDescriptor *const kinds[] = {
        [STORE_SEND] = &tercet__pb__paxos_message__descriptor,
        [STORE_SEND_CHUNK] = &tercet__pb__snapshot_chunk__descriptor,
        [STORE_SEND_HEARTBEAT] = &tercet__pb__node_beat__descriptor,
        [STORE_SEND_HEARTBEAT_ACK] = &tercet__pb__node_beat_ack__descriptor,
    };
    void *m = proto_unpack(kinds[p->type], NULL, p->bytes.len, p->bytes.data);
    TC_ASSERT(m != NULL);
    if (p->type == STORE_SEND)
        store_receive(n->store, m);
    else if (p->type == STORE_SEND_CHUNK)
        store_receive_chunk(n->store, m);
    else if (p->type == STORE_SEND_HEARTBEAT)
        store_receive_heartbeat(n->store, m);
    else
        store_receive_heartbeat_ack(n->store, m);
    protobuf_c_message_free_unpacked(m, NULL);
}

static void take_inbox(struct node *n) {
    struct tc_list all, *l;
    tc_list_init(&all);
    while ((l = tc_list_pop_front(&n->inbox)) != NULL) /* later arrivals wait for the next round */
        tc_list_push_back(&all, l);
    while ((l = tc_list_pop_front(&all)) != NULL) {
        struct parcel *p = TC_CONTAINER(l, struct parcel, link);
        deliver_parcel(n, p);
        tc_buf_deinit(&p->bytes);
        free(p);
    }
}

static void post_parcel(struct bench *b, struct store_effect *e) {
    struct parcel *p = calloc(1, sizeof *p);
    TC_ASSERT(p != NULL);
    p->type = e->type;
    p->bytes = e->payload;
    e->payload = (struct tc_buf){0};
    b->sends += e->type == STORE_SEND;
    tc_list_push_back(&b->nodes[e->addr[5] - '0'].inbox, &p->link);
}

/* The token is the group's number. */
static void handle_response(struct bench *b, const struct store_effect *e) {
    b->outstanding--;
    b->done += e->err == TC_OK;
    b->refused += e->err != TC_OK;
    if (e->err != TC_OK) /* try the next node */
        b->leaders[e->token] = (b->leaders[e->token] + 1) % NODES;
}

static void perform_effects(struct bench *b, struct node *n) {
    struct store_effect *e;
    while ((e = store_effect_next(n->store)) != NULL) {
        if (e->type == STORE_REPLY)
            handle_response(b, e);
        else if (e->type == STORE_CALL)
            store_call_done(n->store, e->token, TC_EUNAVAILABLE, TC_SLICE_EMPTY);
        else if (e->type != STORE_PUSH)
            post_parcel(b, e);
        store_effect_free(e);
    }
}

/* ---- event loop rounds, as in the daemon's store thread */

static void put_item(struct bench *b, int node, size_t group) {
    struct tc_buf key = {0}, value = {0};
    uint64_t id[2] = {b->next++, 1}, n = tc_prng_below(&b->prng, KEYS);
    item_put_binary(&value, tc_slice(&n, sizeof n));
    key_append_hash(&key, item_value_at(tc_buf_slice(&value)));
    Tercet__Pb__ItemRequest req = TERCET__PB__ITEM_REQUEST__INIT;
    req.group_id = FIRST_GID + group;
    req.op = TERCET__PB__ITEM_OP__ITEM_PUT;
    req.key = (ProtobufCBinaryData){.len = key.len, .data = key.data};
    req.item = (ProtobufCBinaryData){.len = b->item.len, .data = b->item.data};
    req.request_id = (ProtobufCBinaryData){.len = sizeof id, .data = (uint8_t *)id};
    b->outstanding++;
    store_item_request_take(b->nodes[node].store, group,
                            (Tercet__Pb__ItemRequest *)proto_dup(&req.base));
    tc_buf_deinit(&key);
    tc_buf_deinit(&value);
}

static void run_round(struct bench *b, int i, size_t writers) {
    struct node *n = &b->nodes[i];
    charge_phase(b, TICK);
    take_inbox(n);
    charge_phase(b, RECEIVE);
    for (size_t tries = 0; tries < writers && b->outstanding < writers; tries++) {
        size_t group = tc_prng_below(&b->prng, b->groups);
        if (b->leaders[group] == i)
            put_item(b, i, group);
    }
    charge_phase(b, REQUEST);
    if (b->clock.now_ns >= n->ticked_ns + TICK_NS) {
        n->ticked_ns = b->clock.now_ns;
        store_tick(n->store);
    }
    store_end_round(n->store);
    charge_phase(b, TICK);
    struct store_batch *batch = store_batch_take(n->store);
    perform_effects(b, n);
    charge_phase(b, SEND);
    if (batch) {
        tc_err err = store_batch_write(batch);
        charge_phase(b, LOG_WRITE);
        exit_on_error(store_batch_done(n->store, batch, err), "log");
        store_end_round(n->store);
        perform_effects(b, n);
        charge_phase(b, SEND);
    }
    for (struct store_job *j; (j = store_save_take(n->store)) != NULL; store_job_done(n->store, j))
        store_job_run(j);
    for (struct store_job *j = store_job_take(n->store); j; j = store_job_take(n->store)) {
        store_job_run(j);
        store_job_done(n->store, j);
    }
    charge_phase(b, LOG_WRITE);
}

static void run_writes(struct bench *b, uint64_t writes, size_t writers) {
    for (uint64_t until = b->done + writes; b->done < until; b->clock.now_ns += ROUND_NS)
        for (int i = 0; i < NODES; i++)
            run_round(b, i, writers);
}

static void make_item(struct tc_buf *to) {
    struct tc_buf value = {0}, text = {0};
    struct item_builder builder = {0};
    memset(tc_buf_extend(&text, VALUE_BYTES), 'x', VALUE_BYTES);
    item_put_string(&value, tc_buf_slice(&text));
    item_builder_add(&builder, tc_slice_str("a"), tc_buf_slice(&value));
    exit_on_error(item_builder_finish(&builder, to), "item");
    item_builder_deinit(&builder);
    tc_buf_deinit(&value);
    tc_buf_deinit(&text);
}

static void print_report(const struct bench *b, uint64_t writes, uint64_t sends) {
    uint64_t sum_ns = 0;
    for (int i = 0; i < PHASES; i++) {
        printf("%s %.1f, ", phase_names[i], (double)b->spent_ns[i] / 1e3 / (double)writes);
        sum_ns += i == LOG_WRITE ? 0 : b->spent_ns[i];
    }
    printf("without log writes %.1f us of CPU per PutItem on three nodes; %.2f messages, %llu "
           "failed\n",
           (double)sum_ns / 1e3 / (double)writes, (double)sends / (double)writes,
           (unsigned long long)b->refused);
}

static int remove_one(const char *path, const struct stat *st, int kind, struct FTW *at) {
    (void)st;
    (void)kind;
    (void)at;
    return remove(path);
}

int main(int argc, char **argv) {
    static struct bench b;
    char made[] = "/dev/shm/micro_replicate.XXXXXX";
    const char *dir = argc > 1 ? argv[1] : mkdtemp(made);
    uint64_t writes = argc > 2 ? strtoull(argv[2], NULL, 10) : 40000;
    b.groups = argc > 3 ? strtoull(argv[3], NULL, 10) : 40;
    size_t writers = argc > 4 ? strtoull(argv[4], NULL, 10) : 64;
    if (dir == NULL || b.groups == 0 || b.groups > GROUPS_MAX)
        return 2;
    posix_fs_init(&b.fs);
    sim_clock_init(&b.clock, 1000000000, 1700000000000000000u);
    b.prng = tc_prng(7);
    b.env = (struct store_env){
        .fs = &b.fs.fs, .clock = &b.clock.clock, .random = random_bits, .user = &b};
    make_item(&b.item);
    for (int i = 0; i < NODES; i++)
        open_node(&b, i, dir);
    for (size_t i = 0; i < b.groups; i++)
        create_group(&b, FIRST_GID + i);
    run_writes(&b, writes / 4, writers);
    for (int i = 0; i < 5; i++) {
        uint64_t sends = b.sends, done = b.done;
        memset(b.spent_ns, 0, sizeof b.spent_ns);
        b.refused = 0;
        run_writes(&b, writes / 5, writers);
        print_report(&b, b.done - done, b.sends - sends);
    }
    for (int i = 0; i < NODES; i++)
        store_close(b.nodes[i].store);
    tc_buf_deinit(&b.item);
    return argc > 1 ? 0 : nftw(dir, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}
