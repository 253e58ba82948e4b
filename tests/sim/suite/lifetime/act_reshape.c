/* Actions that split and merge partitions with the `tercet` command. They only submit the request:
 * autoadmin carries it out while the following actions run. */
#include "base/assert.h"
#include "base/probe.h"
#include "sim/suite/lifetime/world.h"

#include <inttypes.h>
#include <string.h>

enum {
    GROUPS_MAX = 512,
    PARTITIONS_MAX = 3,     /* of one table */
    LAG_ENTRIES = 320,      /* enough for the leader to trim its log */
    REQUEST_IDS_MS = 60000, /* until the log is no longer needed for retried requests */
    TRIM_MS = 3000,
};

static struct group {
    uint64_t id;
    uint64_t table_id;
    uint64_t items, bytes;
    bool has_parent, is_retired;
    char table[2 * LIFE_NAME_BYTES];
} groups[GROUPS_MAX];
static size_t group_count;

void life_groups_refresh(void) {
    struct tc_buf out = {0};
    struct tc_slice row;
    (void)life_tool(&out, "partitions --json %s", life_tool_cluster());
    const bool listed = out.len > 0 && out.data[0] == '[';
    group_count = 0;
    for (struct tc_slice rest = tc_buf_slice(&out);
         listed && (row = suite_json_next(&rest)).len > 0;) {
        if (!suite_json_is(row, "role", "leader") || !suite_json_is(row, "state", "ok"))
            continue;
        TC_ASSERT(group_count < GROUPS_MAX);
        struct group *g = &groups[group_count++];
        g->id = suite_json_u64(row, "gid");
        g->table_id = suite_json_u64(row, "table_id");
        g->items = suite_json_u64(row, "items");
        g->bytes = suite_json_u64(row, "bytes");
        g->has_parent = suite_json_u64(row, "parent") != 0;
        g->is_retired = suite_json_is(row, "retired", "true");
        snprintf(g->table, sizeof g->table, "%.*s", TC_SLICE_ARGS(suite_json_get(row, "table")));
    }
    tc_buf_deinit(&out);
}

const char *life_group_table(uint64_t group_id) {
    for (size_t i = 0; i < group_count; i++)
        if (groups[i].id == group_id)
            return groups[i].table;
    return NULL;
}

static size_t count_siblings(const struct group *g) {
    size_t count = 0;
    for (size_t i = 0; i < group_count; i++)
        count += groups[i].table_id == g->table_id;
    return count;
}

/* A random group of t or of one of its indexes, which has between min and max partitions. */
static const struct group *draw_group(const struct life_table *t, size_t min, size_t max) {
    const struct group *found = NULL;
    size_t seen = 0, len = strlen(t->name);
    life_groups_refresh();
    for (const struct group *g = groups; g < groups + group_count; g++)
        if (strncmp(g->table, t->name, len) == 0 && (g->table[len] == 0 || g->table[len] == '/') &&
            count_siblings(g) >= min && count_siblings(g) <= max && life_below(++seen) == 0)
            found = g;
    return found;
}

/* The command may reject the request, for example while another one is in progress. */
static void request_split(const struct life_table *t) {
    struct tc_buf out = {0};
    const struct group *g = draw_group(t, 1, PARTITIONS_MAX - 1);
    if (g && life_tool(&out, "split %" PRIu64 " --no-wait %s", g->id, life_tool_cluster()) == 0)
        life.suite->reshape_count++;
    tc_buf_deinit(&out);
}

void life_act_split(void) {
    request_split(life_any_table());
    life_sleep_ms(life_below(1000));
}

void life_act_merge(void) {
    struct tc_buf out = {0};
    const struct group *left = draw_group(life_any_table(), 2, GROUPS_MAX);
    for (const struct group *g = groups; left && g < groups + group_count; g++)
        if (g != left && g->table_id == left->table_id &&
            (life_tool(&out, "merge %" PRIu64 " %" PRIu64 " --no-wait %s", left->id, g->id,
                       life_tool_cluster()) == 0 ||
             life_tool(&out, "merge %" PRIu64 " %" PRIu64 " --no-wait %s", g->id, left->id,
                       life_tool_cluster()) == 0)) {
            life.suite->reshape_count++;
            break;
        }
    tc_buf_deinit(&out);
    life_sleep_ms(life_below(1000));
}

/* A group can be split unless it has one item, or one partition key in a table with a local index.
 */
static const struct group *find_oversized(const struct life_table *t) {
    const uint64_t collection =
        life_profile.one_partition_key ? LIFE_KEYS : LIFE_KEYS / LIFE_PARTITION_KEYS;
    const uint64_t together = t->indexes >> LIFE_LOCAL & 1 ? collection : 1;
    const struct group *found = NULL;
    size_t filled = 0, children = 0;
    life_groups_refresh();
    for (const struct group *g = groups; g < groups + group_count; g++) {
        if (strcmp(g->table, t->name) != 0 || g->is_retired)
            continue;
        children += g->has_parent; /* a restored table begins with its source's partition count */
        if (children > 2 * LIFE_KEYS)
            suite_fail(life.suite, "splits have put %d items into %zu partitions of %s", LIFE_KEYS,
                       children, t->name);
        if (g->bytes > life.suite->swarm.partition_bytes && g->items > together)
            found = g;
        filled += g->items > 0;
    }
    if (filled > 1 && life_profile.one_partition_key)
        TC_PROBE("lifetime: the items of one partition key are in several partitions");
    return found;
}

void life_check_partitions(const struct life_table *t) {
    const uint64_t since_ns = life.suite->now_ns;
    const struct group *g;
    if (life_profile.zeros_in_keys && life_format_level() < 4) /* such split keys are too long */
        return;
    while (life.suite->swarm.partition_bytes > 0 && (g = find_oversized(t)) != NULL &&
           life_poll(since_ns, "group %" PRIu64 " of %s is not split at %" PRIu64 " bytes", g->id,
                     t->name, g->bytes))
        life_sleep_ms(1000);
}

/* A node misses so much that it needs a snapshot, and returns around the time of a split. */
void life_act_lagging_replica(void) {
    static const char *const nodes[] = {"storage-a", "storage-b", "storage-c"};
    struct suite_proc *p = suite_proc_find(life.suite, nodes[life_below(3)]);
    struct life_table *t = life_any_table();
    life_heal();
    life_await_healing();
    life_stop(p);
    life_write_many(t, LAG_ENTRIES);
    life_skip(REQUEST_IDS_MS);
    life_sleep_ms(TRIM_MS);
    if (!life_one_in(4))
        request_split(t);
    life_sleep_ms(life_below(1500));
    life_start(p);
    life_sleep_ms(TRIM_MS);
    life_check_table(t);
}
