/* tercet-sim-scale: creates a large table, loses a store and then a zone, and adds stores. With
 * --skewed, it balances disks of different sizes instead. world.h says what is real. Prints one
 * JSON object per line: a sample for about every second, a summary for each phase, and the memory
 * at the end. bench/macro/scale.py tabulates and plots them. */
#include "base/assert.h"
#include "base/minmax.h"
#include "proto/bytes.h"
#include "world.h"

#include <malloc.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum {
    QUIET_S = 20, /* a phase ends when nothing has happened for this long */
    SPREAD_PERMILLE_MAX = 100,
    PHASE_S_MAX = 20000,
    REQUESTS_PER_S = 200,
    HOT_GROUPS = 2000,          /* half of the requests go to these */
    COMPARE_GROUPS_MAX = 10000, /* up to this size, the model is also checked while it changes */
    COMPARE_S = 10,
    /* Three calls to each of four nodes per millisecond, and two other calls. The bound does not
     * depend on the size of the cluster. */
    CALLS_PER_S_MAX = 14000,
    BYTES_PER_PARTITION_MAX = 150,
    MEMORY_GROUPS_MIN = 100000, /* with fewer groups, the cost of the stores dominates */
};

#define SCALE_OPTIONS(X)                                                                           \
    X(U64, stores, "1000", 16, 3000, "stores", "size of the cluster, which has four zones")        \
    X(U64, groups, "1000000", 100, 20000000, "groups", "partitions, in tables of 100")             \
    X(U64, new_stores, "100", 3, 1000, "stores", "stores to add in the last phase")                \
    X(U64, new_partitions, "4096", 1, 4096, "groups", "size of the table that is created")         \
    X(DURATION, copy_ms, "1s", 100, 6000, "ms", "time that one copy of a replica takes")           \
    X(U64, load, "0", 0, 10000, "permille", "constant load on each group of every second table")   \
    X(BOOL, skewed, "false", 0, 0, "", "balance skewed tables on disks of different sizes")        \
    X(U64, seed, "1", 0, 4294967295, "", "seed of the random placement and delays")

DAEMON_OPTIONS(scale_options, "Simulation", SCALE_OPTIONS)

struct world world;
static struct scale_options options;

void world_fail(const char *format, ...) {
    va_list args;
    va_start(args, format);
    fprintf(stderr, "FAILED with seed %llu: ", (unsigned long long)options.seed);
    vfprintf(stderr, format, args);
    fprintf(stderr, "\n");
    va_end(args);
    exit(1);
}

/* ---- the cluster at the start */

static void add_group(uint32_t table_id, uint32_t group_id, uint32_t position, uint32_t count) {
    struct group *g = &world.groups[group_id];
    uint32_t skipped = (uint32_t)tc_prng_below(&world.prng, ZONES);
    struct report report;
    char name[MODEL_NAME_BYTES];
    *g =
        (struct group){.table_id = table_id,
                       .epoch = 1,
                       .bytes = disks_group_bytes(table_id),
                       .leader = NOBODY,
                       .start = plan_partition_start(position, count),
                       .end = position + 1 < count ? plan_partition_start(position + 1, count) : 0};
    for (uint32_t i = 0; i < MEMBERS; i++) {
        uint64_t store = tc_prng_below(&world.prng, world.store_count / ZONES) * ZONES +
                         (skipped + 1 + i) % ZONES;
        g->replicas[i] = (struct replica){.id = i + 1, .store = (uint16_t)store, .exists = true};
        tc_buf_append(&world.stores[store].groups, &group_id, sizeof group_id);
        world.stores[store].used_bytes += g->bytes;
    }
    groups_report(group_id, 0, &report);
    if (group_id != SYSTEM_GID)
        system_put(SYSTEM_KIND_PARTITION, model_id_name(group_id, name), 1, &report.partition.base);
    groups_lead(group_id, (uint8_t)tc_prng_below(&world.prng, MEMBERS));
}

/* A table with id 0 is yet to be placed. */
static void add_table(uint32_t table_id, uint32_t partitions) {
    Tercet__Pb__TableDescriptor d = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    Tercet__Pb__KeyAttribute key = TERCET__PB__KEY_ATTRIBUTE__INIT, *keys = &key;
    uint64_t group_ids[TABLE_PARTITIONS];
    char name[32], key_name[] = "pk", key_type[] = "S";
    (void)snprintf(name, sizeof name, "table-%u", table_id);
    key.name = proto_bytes(tc_slice_str(key_name));
    key.type = key_type;
    d.name = name;
    d.keys = &keys;
    d.n_keys = d.version = 1;
    d.table_id = table_id;
    d.partitions_wanted = partitions;
    d.group_ids = group_ids;
    d.billing = TERCET__PB__BILLING_MODE__BILLING_PROVISIONED;
    d.wcu = world.skewed && table_id % 7 == 0 ? UINT64_C(200) * partitions : 0;
    d.status = table_id ? TERCET__PB__TABLE_STATUS__TABLE_ACTIVE
                        : TERCET__PB__TABLE_STATUS__TABLE_CREATING;
    for (uint32_t i = 0; table_id != 0 && i < partitions; i++) {
        group_ids[d.n_group_ids++] = table_id + 1 + i;
        add_group(table_id, table_id + 1 + i, i, partitions);
    }
    system_put(SYSTEM_KIND_TABLE, tc_slice_str(name), 1, &d.base);
}

static void build_cluster(void) {
    uint32_t tables = (uint32_t)options.groups / TABLE_PARTITIONS, id = PLAN_FIRST_ID;
    size_t stores = options.stores + options.new_stores;
    world.prng = tc_prng(options.seed);
    world.copy_ms = options.copy_ms;
    world.skewed = options.skewed;
    world.load = options.load;
    world.group_end = id + tables * (1 + TABLE_PARTITIONS) + 1 + (uint32_t)options.new_partitions;
    world.groups = calloc(world.group_end, sizeof *world.groups);
    world.stores = calloc(stores, sizeof *world.stores);
    world.directory = calloc(stores, sizeof *world.directory);
    world.addrs = calloc(stores, sizeof(char *));
    TC_ASSERT(world.groups && world.stores && world.directory && world.addrs);
    system_journal_init(&world.journal, (struct system_position){0});
    routing_start();
    for (uint32_t i = 0; i < options.stores; i++)
        stores_add(i % ZONES);
    add_group(SYSTEM_TABLE_ID, SYSTEM_GID, 0, 1);
    for (uint32_t i = 0; i < tables; i++, id += 1 + TABLE_PARTITIONS)
        add_table(id, TABLE_PARTITIONS);
    system_put(SYSTEM_KIND_COUNTER, TC_SLICE_LIT("id"), id, NULL);
    world.now_ns = DAY_S * SECOND_NS;
    world.tick = DAY_S * 1000 / TICK_MS;
    world.counts = (struct counts){0};
}

/* ---- running a phase */

struct phase {
    const char *name;
    uint64_t began_ns;
    uint64_t healthy_ns; /* since when every group has had three storage replicas */
    struct counts before;
    uint64_t calls_max, pushes_max, copying_max;
    double autoadmin_s; /* CPU time of the rounds, including the model's responses */
};

static double seconds(uint64_t ns) {
    return (double)ns / (double)SECOND_NS;
}

static double cpu_seconds(void) {
    return (double)clock() / CLOCKS_PER_SEC;
}

static void route_requests(void) {
    for (uint32_t i = 0; i < REQUESTS_PER_S; i++)
        routing_request((uint32_t)tc_prng_below(
            &world.prng, i % 2 ? world.group_end : min_u64(HOT_GROUPS, world.group_end)));
}

/* Run rounds for at least a second, and print their rates. */
static void run_second(struct phase *p) {
    const struct counts before = world.counts;
    uint64_t began_ns = world.now_ns, copying = 0;
    while (world.now_ns < began_ns + SECOND_NS) {
        double cpu_s = cpu_seconds();
        world.round_ns = world.now_ns;
        uint64_t next_ns = shell_round_run(&world.autoadmin, NULL, 0, world.now_ns);
        p->autoadmin_s += cpu_seconds() - cpu_s;
        copying = max_u64(copying, world.copying_count);
        p->healthy_ns = world.unhealthy_count > 0 ? next_ns : p->healthy_ns;
        world.now_ns = next_ns;
        groups_run();
    }
    route_requests();
    uint64_t took_ms = (world.now_ns - began_ns) / MS_NS;
    uint64_t calls = (world.counts.calls - before.calls) * 1000 / took_ms;
    uint64_t pushes = (world.counts.pushes - before.pushes) * 1000 / took_ms;
    uint32_t fewest, most, lowest, highest;
    disks_spread(&lowest, &highest);
    check_spread(/* leaders= */ false, &fewest, &most);
    p->calls_max = max_u64(p->calls_max, calls);
    p->pushes_max = max_u64(p->pushes_max, pushes);
    p->copying_max = max_u64(p->copying_max, copying);
    if (calls > CALLS_PER_S_MAX)
        world_fail("autoadmin makes %llu calls per second", (unsigned long long)calls);
    printf("{\"sample\":\"%s\",\"s\":%.1f,\"unhealthy\":%u,\"copying\":%llu,\"calls\":%llu,"
           "\"pushes\":%llu,\"fewest\":%u,\"most\":%u,\"usage\":[%u,%u]}\n",
           p->name, seconds(world.now_ns - p->began_ns), world.unhealthy_count,
           (unsigned long long)copying, (unsigned long long)calls, (unsigned long long)pushes,
           fewest, most, lowest, highest);
}

static void print_phase(const struct phase *p) {
    const struct counts *a = &p->before, *b = &world.counts;
    uint32_t replicas[2], leaders[2], usage[2];
    disks_spread(&usage[0], &usage[1]);
    check_spread(/* leaders= */ false, &replicas[0], &replicas[1]);
    check_spread(/* leaders= */ true, &leaders[0], &leaders[1]);
    printf("{\"phase\":\"%s\",\"s\":%.1f,\"healthy_s\":%.1f,\"settled_s\":%.1f,\"cpu_s\":%.2f,",
           p->name, seconds(world.now_ns - p->began_ns), seconds(p->healthy_ns - p->began_ns),
           seconds(world.acted_ns - p->began_ns), p->autoadmin_s);
    const struct {
        const char *name;
        uint64_t value;
    } figures[] = {{"calls_max", p->calls_max},
                   {"pushes_max", p->pushes_max},
                   {"copying_max", p->copying_max},
                   {"calls", b->calls - a->calls},
                   {"bytes", b->bytes - a->bytes},
                   {"copies", b->copies - a->copies},
                   {"moves", b->moves - a->moves},
                   {"moved_bytes", b->moved_bytes - a->moved_bytes},
                   {"returns", b->returns - a->returns},
                   {"usage_min", usage[0]},
                   {"usage_max", usage[1]},
                   {"transfers", b->transfers - a->transfers},
                   {"zone_moves", b->zone_moves - a->zone_moves},
                   {"handovers", b->handovers - a->handovers},
                   {"requests", b->requests - a->requests},
                   {"stale", b->stale - a->stale}};
    for (size_t i = 0; i < sizeof figures / sizeof figures[0]; i++)
        printf("\"%s\":%llu,", figures[i].name, (unsigned long long)figures[i].value);
    printf("\"replicas\":[%u,%u],\"leaders\":[%u,%u]}\n", replicas[0], replicas[1], leaders[0],
           leaders[1]);
    fflush(stdout);
}

static bool prefers_zone(void) {
    return world.autoadmin.options.leader_zone[0] != 0;
}

/* Let replicas and the growth of disks count as old, so that no wait hides a move. */
static void end_waits(void) {
    struct model *m = &world.autoadmin.observer.model;
    world.aged_s = world.now_ns / SECOND_NS;
    for (uint32_t i = 0; i < m->node_count; i++)
        m->nodes[i].disk.end_ns = 0;
}

/* Run until the cluster is at rest. Return what has happened meanwhile. */
static struct counts run_phase(const char *name) {
    struct phase p = {
        .name = name, .began_ns = world.now_ns, .healthy_ns = world.now_ns, .before = world.counts};
    const uint64_t quiet_s = QUIET_S + (prefers_zone() ? PLAN_STEADY_MS / 1000u : 0);
    world.acted_ns = world.now_ns;
    for (uint32_t id = 0; id < world.group_end; id++)
        memset(world.groups[id].left, 0, sizeof world.groups[id].left);
    for (uint32_t step = 1;
         world.now_ns < max_u64(p.healthy_ns, world.acted_ns) + quiet_s * SECOND_NS; step++) {
        run_second(&p);
        if (options.groups <= COMPARE_GROUPS_MAX && step % COMPARE_S == 2)
            check_model();
        if (world.now_ns > max_u64(p.healthy_ns, world.acted_ns) + QUIET_S / 2 * SECOND_NS)
            world.lose_one_in = 0;
        if (world.skewed && world.now_ns > world.acted_ns + QUIET_S / 4 * SECOND_NS)
            end_waits();
        /* A leadership leaves the leader zone for each move there, and then returns. */
        if (world.counts.transfers - p.before.transfers >
            world.group_end + 2 * (world.counts.handovers - p.before.handovers))
            world_fail("leaderships move back and forth in the phase \"%s\"", name);
        if (step == PHASE_S_MAX)
            world_fail("the phase \"%s\" does not end", name);
    }
    check_at_rest();
    print_phase(&p);
    if (world.counts.handovers - p.before.handovers > world.counts.zone_moves - p.before.zone_moves)
        world_fail("leaderships leave the leader zone without a move in the phase \"%s\"", name);
    return (struct counts){.copies = world.counts.copies - p.before.copies,
                           .moves = world.counts.moves - p.before.moves,
                           .returns = world.counts.returns - p.before.returns};
}

/* ---- the scenario */

/* Meanwhile, responses get lost, and one store restarts and so forgets its census. */
static void create_table(void) {
    add_table(0, (uint32_t)options.new_partitions);
    world.lose_one_in = 10 * world.store_count;
    world.stores[0].census.id += 2;
    (void)run_phase("create a table");
    const struct system_record *r = system_find(SYSTEM_KIND_TABLE, TC_SLICE_LIT("table-0"));
    Tercet__Pb__TableDescriptor *d =
        tercet__pb__table_descriptor__unpack(NULL, r->data.len, r->data.data);
    if (d->status != TERCET__PB__TABLE_STATUS__TABLE_ACTIVE ||
        d->n_group_ids != options.new_partitions)
        world_fail("the new table is not ACTIVE with all its partitions");
    for (size_t i = 0; i < d->n_group_ids; i++)
        if (world.groups[d->group_ids[i]].start != (i ? world.groups[d->group_ids[i - 1]].end : 0))
            world_fail("the new table's partitions leave a gap");
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
}

/* Each lost replica must be copied once, and no store may attract much more than its share. */
static void lose_stores(const char *name, uint32_t first, uint32_t stride, uint32_t targets) {
    uint64_t lost = 0;
    TC_ASSERT(targets > 0);
    for (uint32_t i = 0; i < world.store_count; i++)
        world.stores[i].healed = 0;
    for (uint32_t i = first; i < world.store_count; i += stride) {
        lost += world.stores[i].census.replica_count;
        stores_lose(i);
    }
    struct counts done = run_phase(name);
    if (done.copies - done.moves != lost)
        world_fail("%llu copies replace %llu replicas",
                   (unsigned long long)(done.copies - done.moves), (unsigned long long)lost);
    for (uint32_t i = 0; i < world.store_count; i++)
        if (world.stores[i].healed > 10 + 5 * lost / targets)
            world_fail("%s gets %u of %llu new replicas", world.stores[i].name,
                       world.stores[i].healed, (unsigned long long)lost);
}

/* The operator drains the lost stores, so that autoadmin forgets them. The new stores must fill up,
 * with no more moves than that takes. */
static void add_stores(void) {
    Tercet__Pb__NodeMark mark = TERCET__PB__NODE_MARK__INIT;
    uint64_t running = options.new_stores, replicas = 0;
    TC_ASSERT(running > 0);
    mark.draining = true;
    for (uint32_t i = 0; i < world.store_count; i++) {
        running += world.stores[i].up;
        replicas += world.stores[i].up ? world.stores[i].census.replica_count : 0;
        if (!world.stores[i].up)
            system_put(SYSTEM_KIND_NODE, tc_slice_str(world.stores[i].name), 1, &mark.base);
    }
    for (uint32_t i = 0; i < options.new_stores; i++)
        stores_add(i % (ZONES - 1));
    struct counts done = run_phase("add stores");
    uint32_t fewest, most;
    uint64_t mean = replicas / running;
    check_spread(/* leaders= */ false, &fewest, &most);
    if (fewest + 40 + mean / 12 < mean || done.moves > options.new_stores * mean)
        world_fail("after %llu moves, stores have %u to %u replicas",
                   (unsigned long long)done.moves, fewest, most);
    check_spread(/* leaders= */ true, &fewest, &most);
    if (!prefers_zone() && fewest * MEMBERS < mean / 2)
        world_fail("stores lead %u to %u groups", fewest, most);
    if (world.autoadmin.system.addr_count != running)
        world_fail("autoadmin has not forgotten the lost stores");
}

static void run_failures(void) {
    (void)run_phase("start");
    (void)run_phase("idle");
    create_table();
    lose_stores("lose a store", 0, world.store_count, world.store_count / ZONES - 1);
    lose_stores("lose a zone", ZONES - 1, ZONES, world.store_count / ZONES * (ZONES - 1));
    add_stores();
}

/* ---- the scenario with --skewed */

static void converge(const char *name) {
    const struct counts done = run_phase(name);
    uint32_t lowest, highest;
    disks_spread(&lowest, &highest);
    if (highest - lowest > SPREAD_PERMILLE_MAX)
        world_fail("disk usage is between %u and %u permille", lowest, highest);
    if (done.returns > 0)
        world_fail("%llu replicas move back", (unsigned long long)done.returns);
}

/* In the last phase, every disk is too full to accept a replica before the new stores arrive. */
static void run_skewed(void) {
    uint64_t total_bytes = 0;
    disks_vary();
    converge("balance disks");
    for (uint32_t i = 0; i < world.store_count; i++) {
        world.stores[i].disk_bytes = world.stores[i].used_bytes / 88 * 100;
        total_bytes += world.stores[i].disk_bytes;
    }
    for (uint32_t i = 0; i < options.new_stores; i++) {
        stores_add(i % ZONES);
        world.stores[world.store_count - 1].disk_bytes = total_bytes / 5 / options.new_stores;
    }
    converge("relieve full disks");
}

/* ---- memory */

static size_t heap_bytes(void) {
    struct mallinfo2 info = mallinfo2();
    return info.uordblks + info.hblkhd;
}

/* Each figure is what freeing returns to the allocator. Under a sanitizer, that is nothing. */
static void free_and_measure(void) {
    size_t groups = options.groups + options.new_partitions, before = heap_bytes();
    shell_round_deinit(&world.autoadmin);
    size_t between = heap_bytes();
    map_deinit(&world.memds);
    size_t autoadmin = (before - between) / groups, memds = (between - heap_bytes()) / groups;
    printf("{\"memory\":\"bytes per partition\",\"autoadmin\":%zu,\"memds\":%zu}\n", autoadmin,
           memds);
    if (options.groups >= MEMORY_GROUPS_MIN && max_u64(autoadmin, memds) > BYTES_PER_PARTITION_MAX)
        world_fail("a partition takes more than %d bytes", BYTES_PER_PARTITION_MAX);
    routing_stop();
    system_free();
}

/* autoadmin's own options are accepted too. */
int main(int argc, char **argv) {
    static struct daemon_options parser;
    struct autoadmin *a = &world.autoadmin;
    daemon_options_add(&parser, scale_options_table(), &options);
    daemon_options_add(&parser, autoadmin_options_table(), &a->options);
    if (daemon_options_parse(&parser, argc, argv, NULL, (const char *const[]){NULL}) != TC_OK) {
        struct tc_buf help = {0};
        daemon_options_help(&parser, &help);
        fprintf(stderr, "%.*s\n%.*s", TC_SLICE_ARGS(tc_buf_slice(&parser.problem)),
                TC_SLICE_ARGS(tc_buf_slice(&help)));
        tc_buf_deinit(&help);
        return 2;
    }
    build_cluster();
    (void)snprintf(a->daemon.node, sizeof a->daemon.node, "autoadmin");
    a->daemon.log = daemon_log_new(STDERR_FILENO, /* json= */ false, DAEMON_LOG_ERROR);
    a->daemon.metrics = daemon_metrics_new();
    daemon_metrics_add(a->daemon.metrics, autoadmin_metrics_table(), &a->metrics);
    pthread_mutex_init(&a->lock, NULL);
    shell_round_init(a);
    if (options.skewed)
        run_skewed();
    else
        run_failures();
    check_model();
    free_and_measure();
    return 0;
}
