#include "sim/suite/scenario/overload.h"

#include "base/minmax.h"
#include "base/probe.h"
#include "proto/storage.pb-c.h"
#include "sim/suite/admin/query.h"
#include "sim/suite/client/client.h"

#include <stdlib.h>
#include <string.h>

enum {
    TABLES = 16,
    TABLE_GROUPS = 64,
    GROUPS_MAX = 2 * TABLES * TABLE_GROUPS,
    USED_TABLES = 4,
    USED_KEYS = 4, /* per table */
    SLOWNESS = 20, /* a share of 5 % of a CPU */
    ELECTIONS_PER_GROUP_MAX = 3,
};

#define BUSY_NS         (30 * SUITE_S)
#define WATCH_EVERY_NS  (2 * SUITE_S)
#define DISK_PROBE      "store: a leadership is given away because of the disk"
#define LED_MAX_NS      (120 * SUITE_S)
#define SLOWEST_MAX_MS  UINT64_C(3500)
#define SYNC_CPU_MAX_NS SUITE_MS
#define THINK_NS        (100 * SUITE_MS)

void suite_overload_swarm(struct suite *s) {
    s->swarm.storage_count = 3;
    s->swarm.clients = 2;
    s->swarm.canary = false;
    s->swarm.operation_every_ns = 0;
    s->net.delay_max_ns = SUITE_MS;
    s->net.window_ns = 0;
}

/* ---- tables */

static uint32_t tables_active;

static void describe_table(struct suite *s, void *arg);

static void on_described(void *user, enum suite_outcome outcome, struct tc_slice body) {
    if (outcome == OUTCOME_OK && memmem(body.data, body.len, "\"ACTIVE\"", 8) != NULL)
        tables_active++;
    else
        suite_after(suite_current, SUITE_S, describe_table, user);
}

static void describe_table(struct suite *s, void *arg) {
    struct tc_buf b = {0};
    tc_buf_printf(&b, "{\"TableName\":\"overload%lu\"}", (unsigned long)(uintptr_t)arg);
    suite_call(s, "DescribeTable", tc_buf_slice(&b), on_described, arg);
    tc_buf_deinit(&b);
}

static void on_created(void *user, enum suite_outcome outcome, struct tc_slice body);

static void create_table(struct suite *s, void *arg) {
    struct tc_buf b = {0};
    tc_buf_printf(
        &b,
        "{\"TableName\":\"overload%lu\",\"AttributeDefinitions\":[{\"AttributeName\":\"pk\","
        "\"AttributeType\":\"S\"}],\"KeySchema\":[{\"AttributeName\":\"pk\",\"KeyType\":"
        "\"HASH\"}],\"BillingMode\":\"PROVISIONED\",\"ProvisionedThroughput\":{"
        "\"ReadCapacityUnits\":1000,\"WriteCapacityUnits\":%u}}",
        (unsigned long)(uintptr_t)arg, 1000 * TABLE_GROUPS);
    suite_call(s, "CreateTable", tc_buf_slice(&b), on_created, arg);
    tc_buf_deinit(&b);
}

static void on_created(void *user, enum suite_outcome outcome, struct tc_slice body) {
    (void)body;
    suite_after(suite_current, SUITE_S, outcome == OUTCOME_UNKNOWN ? create_table : describe_table,
                user);
}

static bool all_active(struct suite *s) {
    (void)s;
    return tables_active == TABLES;
}

/* ---- the state of the storage nodes */

static int by_number(const void *a, const void *b) {
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

/* Count the groups that have a leader. */
static size_t count_led(struct suite *s) {
    static uint64_t group_ids[GROUPS_MAX];
    size_t count = 0, led = 0;
    for (uint32_t i = 0; i < s->proc_count; i++) {
        struct suite_query q = {.caller = "router-a", .deadline_ms = 10000};
        Tercet__Pb__NodeInfoReply *info = NULL;
        if (suite_proc_is(&s->procs[i], "storage") &&
            suite_query_run(s, &q, s->procs[i].name, "/tercet.Storage/NodeInfo"))
            info = tercet__pb__node_info_reply__unpack(NULL, q.reply.len, q.reply.data);
        suite_query_deinit(&q);
        for (size_t k = 0; info && k < info->n_replicas && count < GROUPS_MAX; k++)
            if (info->replicas[k]->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER &&
                info->replicas[k]->partition)
                group_ids[count++] = info->replicas[k]->partition->group_id;
        if (info && info->disk_slow)
            suite_fail(s, "%s reports a slow disk, but only its CPU is busy", info->node);
        if (info)
            tercet__pb__node_info_reply__free_unpacked(info, NULL);
    }
    qsort(group_ids, count, sizeof group_ids[0], by_number);
    for (size_t i = 0; i < count; i++)
        led += i == 0 || group_ids[i] != group_ids[i - 1];
    return led;
}

/* ---- clients, which retry each request until it succeeds */

struct user {
    struct tc_prng prng;
    uint32_t table, key;
    uint64_t began_ns;
    uint64_t count;
};

static struct user users[USED_TABLES];
static bool stopping;

static uint64_t stores_opened_ns(const struct suite *s) {
    uint64_t opened_ns = 0;
    for (uint32_t i = 0; i < s->proc_count; i++)
        opened_ns = max_u64(opened_ns, s->procs[i].opened_ns);
    return opened_ns;
}

/* Opening the stores does not count, because it depends on the seed's disk. See check_opening. */
static void record_latency(struct suite *s, const struct user *u) {
    uint64_t ms = (s->now_ns - max_u64(u->began_ns, stores_opened_ns(s))) / SUITE_MS;
    if (ms >= 1000)
        suite_trace(s, "---- a request to table overload%u takes %lu ms", u->table,
                    (unsigned long)ms);
    if (ms > s->overload_slowest_ms)
        s->overload_slowest_ms = ms;
}

static void send_request(struct suite *s, void *arg);

static void on_response(void *arg, enum suite_outcome outcome, struct tc_slice body) {
    struct suite *s = suite_current;
    struct user *u = arg;
    (void)body;
    if (outcome == OUTCOME_OK) {
        record_latency(s, u);
        u->began_ns = 0;
        u->count++;
        s->clients->ok++;
    }
    suite_after(s, THINK_NS, send_request, u);
}

static void send_request(struct suite *s, void *arg) {
    struct user *u = arg;
    struct tc_buf b = {0};
    if (u->began_ns == 0) {
        if (stopping)
            return;
        u->began_ns = s->now_ns;
        u->key = (uint32_t)tc_prng_below(&u->prng, USED_KEYS);
    }
    bool writes = u->count % 2 == 0;
    tc_buf_printf(&b, "{\"TableName\":\"overload%u\",\"%s\":{\"pk\":{\"S\":\"k%u\"}}%s}", u->table,
                  writes ? "Item" : "Key", u->key, writes ? "" : ",\"ConsistentRead\":true");
    suite_call(s, writes ? "PutItem" : "GetItem", tc_buf_slice(&b), on_response, u);
    tc_buf_deinit(&b);
}

static void use_tables(struct suite *s) {
    for (uint32_t i = 0; i < USED_TABLES; i++) {
        users[i] = (struct user){.prng = sim_stream(s->seed, "overload client", i),
                                 .table = i * TABLES / USED_TABLES};
        suite_after(s, SUITE_MS, send_request, &users[i]);
    }
}

/* ---- restarting the cluster */

static bool all_exited(struct suite *s) {
    for (uint32_t i = 0; i < s->proc_count; i++)
        if (s->procs[i].alive)
            return false;
    return true;
}

static void stop_all(struct suite *s) {
    bool drained = s->seed % 2 == 0;
    for (uint32_t i = 0; i < s->proc_count && drained; i++)
        suite_proc_stop(&s->procs[i]);
    if (drained)
        (void)suite_run_until(s, 20 * SUITE_S, all_exited);
    for (uint32_t i = 0; i < s->proc_count; i++)
        suite_proc_kill(&s->procs[i], /* power= */ false);
    s->fault_count++;
}

static void set_slowness(struct suite *s, uint32_t slowness) {
    for (uint32_t i = 0; i < s->proc_count; i++)
        if (suite_proc_is(&s->procs[i], "storage"))
            s->procs[i].cpu_slowness = slowness;
}

static uint64_t count_elections(void) {
    return tc_probe_count("paxos: a campaign because no leader was heard") +
           tc_probe_count("paxos: a campaign on a resignation");
}

/* Wait for one interval, then record the time if all groups have a leader for the first time. */
static void poll_leaders(struct suite *s, uint64_t from_ns) {
    suite_run_for(s, WATCH_EVERY_NS);
    size_t led = count_led(s);
    suite_trace(s, "---- %zu groups have a leader", led);
    if (led >= s->overload_groups && s->overload_led_ms == 0)
        s->overload_led_ms = (s->now_ns - from_ns) / SUITE_MS;
}

/* A store syncs the file and the directory of each checkpointed replica when it opens. */
static void check_opening(struct suite *s, uint64_t from_ns) {
    const uint64_t sync_ns = s->swarm.disk_sync_ns + SYNC_CPU_MAX_NS;
    const uint64_t took_ns = stores_opened_ns(s) - from_ns;
    if (took_ns > 2 * s->overload_groups * sync_ns)
        suite_fail(s, "opening the stores took %lu ms", (unsigned long)(took_ns / SUITE_MS));
    for (uint32_t i = 0; i < s->proc_count; i++)
        if (s->procs[i].opened_ns != 0 && s->procs[i].opened_ns < from_ns)
            suite_fail(s, "process %u has not opened its store again", i);
}

static void check_results(struct suite *s, uint64_t given) {
    if (s->overload_led_ms == 0)
        suite_fail(s, "some groups have no leader although the machines are idle again");
    else if (s->overload_slowest_ms > SLOWEST_MAX_MS)
        suite_fail(s, "a request took %lu ms", (unsigned long)s->overload_slowest_ms);
    else if (s->timeout_elections > ELECTIONS_PER_GROUP_MAX * s->overload_groups)
        suite_fail(s, "%lu elections for %lu groups", (unsigned long)s->timeout_elections,
                   (unsigned long)s->overload_groups);
    else if (given)
        suite_fail(s,
                   "%lu leaderships were transferred because of a slow disk, but no disk is slow",
                   (unsigned long)given);
}

static void start_all(struct suite *s) {
    set_slowness(s, SLOWNESS);
    for (uint32_t i = 0; i < s->proc_count; i++)
        suite_proc_start(&s->procs[i]);
}

void suite_overload_run(struct suite *s) {
    for (uintptr_t i = 0; i < TABLES; i++)
        create_table(s, (void *)i);
    if (!suite_run_until(s, 300 * SUITE_S, all_active))
        suite_fail(s, "%u of %d tables are active", tables_active, TABLES);
    suite_run_for(s, 5 * SUITE_S);
    s->overload_groups = count_led(s);
    if (s->overload_groups < TABLES * TABLE_GROUPS)
        suite_fail(s, "only %lu groups have a leader before the restart",
                   (unsigned long)s->overload_groups);
    suite_trace(s, "---- %lu groups; stopping all processes", (unsigned long)s->overload_groups);
    stop_all(s);
    suite_run_for(s, SUITE_S);
    uint64_t before = count_elections(), given = tc_probe_count(DISK_PROBE), from_ns = s->now_ns;
    start_all(s);
    use_tables(s);
    while (!s->failed && s->now_ns < from_ns + BUSY_NS)
        poll_leaders(s, from_ns);
    for (uint32_t i = 0; i < USED_TABLES; i++)
        if (users[i].began_ns)
            record_latency(s, &users[i]);
    suite_trace(s, "---- the machines are idle again");
    set_slowness(s, 1);
    while (!s->failed && s->overload_led_ms == 0 && s->now_ns < from_ns + BUSY_NS + LED_MAX_NS)
        poll_leaders(s, from_ns);
    stopping = true;
    set_slowness(s, 0);
    s->timeout_elections = count_elections() - before;
    check_opening(s, from_ns);
    check_results(s, tc_probe_count(DISK_PROBE) - given);
}
