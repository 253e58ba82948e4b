/* Measures the restart time of a storage node with a long log: the duration of store_open, and then
 * the time until every group has replayed its log and is serving. It also reports the memory used
 * by idle groups. There is one node, and each group has one replica.
 *
 * Usage: micro_restart DIR [MEGABYTES_OF_LOG] [GROUPS]. DIR must be empty. The results depend
 * heavily on its disk.
 */
#include "base/assert.h"
#include "core/item/item.h"
#include "core/key/key.h"
#include "engine/store/store.h"
#include "env/posix/posix.h"
#include "proto/bytes.h"

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <time.h>

enum {
    VALUE_BYTES = 1000,
    ROUND_COUNT = 256, /* requests between two log batches */
    REST_MS = 500,
};

struct bench {
    struct posix_fs fs;
    struct posix_clock clock;
    struct store_env env;
    struct store *store;
    uint64_t groups;
    uint64_t log_cache_bytes;
    uint64_t next;
};

static uint64_t random_bits(void *user) {
    uint64_t bits = 0;
    (void)user;
    TC_ASSERT(getrandom(&bits, sizeof bits, 0) == sizeof bits);
    return bits;
}

static double now_seconds(const struct bench *b) {
    return (double)tc_clock_mono_ns(b->env.clock) / 1e9;
}

static double cpu_seconds(void) {
    struct rusage u;
    getrusage(RUSAGE_SELF, &u);
    return (double)(u.ru_utime.tv_sec + u.ru_stime.tv_sec) +
           (double)(u.ru_utime.tv_usec + u.ru_stime.tv_usec) / 1e6;
}

static void exit_on_error(tc_err err, const char *what) {
    if (err == TC_OK)
        return;
    fprintf(stderr, "%s: %s\n", what, tc_err_name(err));
    exit(1);
}

static void open_store(struct bench *b, const char *dir) {
    struct store_options o = store_options_default();
    struct tc_buf diag = {0};
    o.wal_cache_bytes = b->log_cache_bytes;
    o.archive_required = false;
    o.checkpoint_ms = o.rest_ms = REST_MS;
    o.node = "bench";
    o.zone = "a";
    o.addr = "nowhere:1";
    exit_on_error(store_open(&b->env, dir, &o, &diag, &b->store), "open");
}

static void create_group(struct bench *b, uint64_t group_id) {
    struct tc_buf info = {0};
    char text[] = "bench", zone[] = "a", addr[] = "nowhere:1";
    store_node_info(b->store, 0, &info);
    Tercet__Pb__NodeInfoReply *me = tercet__pb__node_info_reply__unpack(NULL, info.len, info.data);
    Tercet__Pb__Member member = TERCET__PB__MEMBER__INIT, *members[1] = {&member};
    Tercet__Pb__Partition p = TERCET__PB__PARTITION__INIT;
    Tercet__Pb__CreateReplicaRequest req = TERCET__PB__CREATE_REPLICA_REQUEST__INIT;
    TC_ASSERT(me != NULL);
    member.replica_id = req.replica_id = 1;
    member.node = req.table_name = text;
    member.zone = zone;
    member.addr = addr;
    member.store_uuid = me->store_uuid;
    p.group_id = group_id;
    p.table_id = 5;
    p.epoch = 1;
    p.members = members;
    p.n_members = 1;
    req.partition = &p;
    exit_on_error(store_create_replica(b->store, &req), "create");
    tercet__pb__node_info_reply__free_unpacked(me, NULL);
    tc_buf_deinit(&info);
}

/* Do the work of the daemon's threads sequentially. */
static void run_round(struct bench *b) {
    struct store_effect *e;
    store_tick(b->store);
    store_end_round(b->store);
    for (struct store_batch *w = store_batch_take(b->store); w; w = store_batch_take(b->store))
        exit_on_error(store_batch_done(b->store, w, store_batch_write(w)), "log");
    while ((e = store_effect_next(b->store)) != NULL)
        store_effect_free(e);
    for (struct store_job *j; (j = store_save_take(b->store)) != NULL; store_job_done(b->store, j))
        store_job_run(j);
    for (struct store_job *j = store_job_take(b->store); j; j = store_job_take(b->store)) {
        store_job_run(j);
        store_job_done(b->store, j);
    }
}

static bool all_serve(const struct bench *b) {
    size_t led = 0, all = 0;
    store_replica_counts(b->store, &led, &all);
    return led == b->groups && !store_has_unapplied_entries(b->store);
}

static double wait_until_serving(struct bench *b) {
    struct timespec pause = {.tv_nsec = 1000000};
    double from = now_seconds(b);
    while (!all_serve(b)) {
        run_round(b);
        if (!store_has_unapplied_entries(b->store))
            (void)nanosleep(&pause, NULL);
    }
    return now_seconds(b) - from;
}

/* Wait until every group has been checkpointed and unloaded, then return the heap usage. */
static double idle_bytes(struct bench *b) {
    struct timespec pause = {.tv_nsec = 1000000};
    for (double from = now_seconds(b); now_seconds(b) - from < 8.0 * REST_MS / 1000;) {
        run_round(b);
        (void)nanosleep(&pause, NULL);
    }
    return (double)mallinfo2().uordblks;
}

static void put_item(struct bench *b, const struct tc_buf *item) {
    struct tc_buf key = {0}, value = {0};
    uint64_t n = b->next++;
    uint64_t id[2] = {n, 1};
    item_put_binary(&value, tc_slice(&n, sizeof n));
    key_append_hash(&key, item_value_at(tc_buf_slice(&value)));
    Tercet__Pb__ItemRequest req = TERCET__PB__ITEM_REQUEST__INIT;
    req.group_id = 100 + n % b->groups;
    req.op = TERCET__PB__ITEM_OP__ITEM_PUT;
    req.key = (ProtobufCBinaryData){.len = key.len, .data = key.data};
    req.item = (ProtobufCBinaryData){.len = item->len, .data = item->data};
    req.request_id = (ProtobufCBinaryData){.len = sizeof id, .data = (uint8_t *)id};
    store_item_request_take(b->store, n, (Tercet__Pb__ItemRequest *)proto_dup(&req.base));
    tc_buf_deinit(&key);
    tc_buf_deinit(&value);
}

static void write_items(struct bench *b, uint64_t bytes) {
    struct tc_buf item = {0}, value = {0}, text = {0};
    memset(tc_buf_extend(&text, VALUE_BYTES), 'x', VALUE_BYTES);
    item_put_string(&value, tc_buf_slice(&text));
    struct item_builder builder = {0};
    item_builder_add(&builder, tc_slice_str("a"), tc_buf_slice(&value));
    exit_on_error(item_builder_finish(&builder, &item), "item");
    for (uint64_t done = 0; done < bytes; done += (uint64_t)ROUND_COUNT * VALUE_BYTES) {
        for (int i = 0; i < ROUND_COUNT; i++)
            put_item(b, &item);
        run_round(b);
    }
    item_builder_deinit(&builder);
    tc_buf_deinit(&item);
    tc_buf_deinit(&value);
    tc_buf_deinit(&text);
}

int main(int argc, char **argv) {
    static struct bench b;
    if (argc < 2) {
        fprintf(stderr, "usage: %s DIR [MEGABYTES_OF_LOG] [GROUPS] [MEGABYTES_OF_LOG_CACHE]\n",
                argv[0]);
        return 2;
    }
    uint64_t megabytes = argc > 2 ? strtoull(argv[2], NULL, 10) : 900;
    b.groups = argc > 3 ? strtoull(argv[3], NULL, 10) : 12;
    b.log_cache_bytes = (argc > 4 ? strtoull(argv[4], NULL, 10) : 64) << 20;
    posix_fs_init(&b.fs);
    posix_clock_init(&b.clock);
    b.env = (struct store_env){
        .fs = &b.fs.fs, .clock = &b.clock.clock, .random = random_bits, .user = &b};
    open_store(&b, argv[1]);
    double empty = (double)mallinfo2().uordblks;
    for (uint64_t i = 0; i < b.groups; i++)
        create_group(&b, 100 + i);
    (void)wait_until_serving(&b);
    write_items(&b, megabytes << 20);
    (void)wait_until_serving(&b);
    uint64_t writes = store_counters(b.store)->writes;
    store_close(b.store);
    double from = now_seconds(&b), cpu = cpu_seconds();
    open_store(&b, argv[1]);
    double opened = now_seconds(&b) - from, opened_cpu = cpu_seconds() - cpu;
    double served = wait_until_serving(&b);
    double served_cpu = cpu_seconds() - cpu - opened_cpu;
    printf("%llu MB of log, %llu writes in %llu groups: open %.2f s (%.2f CPU), then all serve "
           "after %.2f s (%.2f CPU; boot quarantine of a lease included)\n",
           (unsigned long long)megabytes, (unsigned long long)writes, (unsigned long long)b.groups,
           opened, opened_cpu, served, served_cpu);
    printf("idle: %.1f KB per group\n", (idle_bytes(&b) - empty) / (double)b.groups / 1000);
    store_close(b.store);
    return 0;
}
