/* `tercet top`: the throughput of tables and nodes, from successive samples of each replica's
 * counters. */
#include "base/sort.h"
#include "cli/commands.h"
#include "cluster/admin/groups.h"
#include "cluster/admin/load.h"
#include "cluster/admin/records.h"
#include "cluster/emit/emit.h"
#include "env/posix/millis.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum {
    LINES = 24, /* assumed if the terminal's height is unknown */
    HEAD_LINES = 5,
};

static struct {
    uint64_t interval_s;
    uint64_t count; /* 0: not given */
} options;

struct top {
    struct cluster *cluster;
    bool json;
    struct load_meter meter;
};

static double total_load(const struct load_table *r) {
    return r->load.reads + r->load.writes + r->load.throttled;
}

/* Differences below one percent are noise, and older nodes report no time. */
static int by_load(const void *a, const void *b) {
    const struct load_table *x = a, *y = b;
    const int more_time = (int)y->load.time_percent - (int)x->load.time_percent;
    if (more_time != 0)
        return more_time;
    if (total_load(x) != total_load(y))
        return total_load(x) < total_load(y) ? 1 : -1;
    return (x->table_id > y->table_id) - (x->table_id < y->table_id);
}

/* ---- output */

static void print_json_load(struct load_rates load) {
    emit_fixed("read_units", load.reads, 1);
    emit_fixed("write_units", load.writes, 1);
    emit_fixed("refused", load.throttled, 1);
    emit_fixed("time_percent", load.time_percent, 1);
}

static void print_json_node(const char *addr, const char *node, bool responds,
                            struct load_rates load) {
    emit_object(NULL);
    emit_text("address", addr);
    emit_bool("answers", responds);
    emit_text("node", node);
    print_json_load(load);
    emit_end();
}

/* Print the stopped nodes whose addresses other nodes have taken, and return their number. */
static size_t print_displaced(const struct top *t, const struct records *r) {
    size_t count = 0;
    for (size_t i = 0; r->directory && i < r->directory->n_nodes; i++) {
        const Tercet__Pb__DirectoryNode *n = r->directory->nodes[i];
        if (!records_is_displaced(r, t->cluster, n))
            continue;
        if (t->json)
            print_json_node(n->addr, n->node, /* responds= */ false, (struct load_rates){0});
        else
            printf("%-32s does not respond\n", n->node);
        count++;
    }
    return count;
}

static void print_json(const struct top *t, const struct records *records) {
    const struct cluster *c = t->cluster;
    emit_object(NULL);
    emit_array("tables");
    for (const struct load_table *r = t->meter.tables; r < t->meter.tables + t->meter.table_count;
         r++) {
        emit_object(NULL);
        emit_text("table", records_table_name(records, r->table_id));
        print_json_load(r->load);
        emit_uint("items", r->items);
        emit_uint("groups", r->groups);
        emit_uint("lag", r->lag);
        emit_uint("hottest_gid", r->hottest);
        emit_fixed("hottest_units", r->hottest_units, 1);
        emit_end();
    }
    emit_end();
    emit_array("nodes");
    for (size_t i = 0; i < c->storage_count; i++)
        print_json_node(c->storage[i], c->reports[i] ? c->reports[i]->node : "",
                        c->reports[i] != NULL, t->meter.nodes[i]);
    (void)print_displaced(t, records);
    emit_end();
    emit_end();
}

static void print_nodes(const struct top *t) {
    const struct cluster *c = t->cluster;
    printf("%-32s %9s %9s %9s %7s %6s\n", "NODE", "READS", "WRITES", "THROTTLED", "LEADS", "TIME%");
    for (size_t i = 0; i < c->storage_count; i++) {
        const Tercet__Pb__NodeInfoReply *r = c->reports[i];
        size_t leads = 0;
        for (size_t k = 0; r && k < r->n_replicas; k++)
            leads += r->replicas[k]->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER;
        if (r)
            printf("%-32s %9.0f %9.0f %9.0f %7zu %6.1f%s%s\n", r->node, t->meter.nodes[i].reads,
                   t->meter.nodes[i].writes, t->meter.nodes[i].throttled, leads,
                   t->meter.nodes[i].time_percent, r->disk_slow ? "  slow disk" : "",
                   r->disk_fill ? "  disk nearly full" : "");
        else
            printf("%-32s does not respond\n", c->storage[i]);
    }
}

static void print_table(const struct load_table *r, const struct records *records) {
    double units = r->load.reads + r->load.writes;
    char hottest[48] = "";
    if (r->hottest_units > 0)
        (void)snprintf(hottest, sizeof hottest, "%" PRIu64 " (%.0f %%)", r->hottest,
                       100 * r->hottest_units / units);
    printf("%-32.32s %9.0f %9.0f %9.0f %7zu %10" PRIu64 " %8" PRIu64 " %6.1f  %s\n",
           records_table_name(records, r->table_id), r->load.reads, r->load.writes,
           r->load.throttled, r->groups, r->items, r->lag, r->load.time_percent, hottest);
}

static size_t terminal_lines(void) {
    struct winsize size = {0};
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0)
        return size.ws_row;
    return LINES;
}

static void print_text(const struct top *t, const struct records *records) {
    bool terminal = isatty(STDOUT_FILENO);
    if (terminal)
        printf("\033[H\033[J"); /* clear the screen */
    print_nodes(t);
    size_t displaced = print_displaced(t, records);
    size_t used = t->cluster->storage_count + displaced + HEAD_LINES, lines = terminal_lines();
    size_t room = lines > used + 3 ? lines - used : 3;
    printf("\n%-32s %9s %9s %9s %7s %10s %8s %6s  %s\n", "TABLE", "READS", "WRITES", "THROTTLED",
           "GROUPS", "ITEMS", "LAG", "TIME%", "HOTTEST");
    for (size_t i = 0; i < t->meter.table_count && i < room; i++)
        print_table(&t->meter.tables[i], records);
    if (t->meter.table_count > room)
        printf("... and %zu more: `tercet tables`\n", t->meter.table_count - room);
    if (!terminal)
        printf("\n");
    fflush(stdout);
}

/* Read the table names again each time, because tables may be created and deleted meanwhile. */
static void print_report(struct top *t) {
    struct groups g;
    struct records records;
    groups_of(t->cluster, &g);
    TC_IGNORE(records_open(&records, t->cluster, &g)); /* names only */
    if (t->json)
        print_json(t, &records);
    else
        print_text(t, &records);
    records_close(&records);
    groups_free(&g);
}

static int sample_and_print(struct top *t, uint64_t interval_ms, uint64_t count) {
    for (uint64_t i = 0; count == 0 || i <= count; i++) {
        uint64_t now_ms = posix_mono_ms();
        if (cluster_request_reports(t->cluster) == 0) {
            fprintf(stderr, "tercet: no storage node responds; run `tercet nodes` for details\n");
            return 1;
        }
        load_meter_sample(&t->meter, t->cluster->reports, t->cluster->storage_count, now_ms);
        tc_sort(t->meter.tables, t->meter.table_count, sizeof *t->meter.tables, by_load);
        if (i > 0)
            print_report(t);
        if (count == 0 || i < count)
            posix_sleep_ms(interval_ms);
    }
    return 0;
}

static int run_top(const struct command_call *call) {
    struct top t = {.cluster = call->cluster, .json = call->json};
    uint64_t count = options.count == 0 && call->json ? 1 : options.count;
    int code = sample_and_print(&t, options.interval_s * 1000, count);
    load_meter_deinit(&t.meter);
    return code;
}

static const struct command_option top_option_table[] = {
    {"--interval", .value = "SECONDS", .number = &options.interval_s, .min = 1, .max = 3600,
     .fallback = "2", .help = "Time between updates."},
    {"--count", .value = "N", .number = &options.count, .min = 1, .max = UINT64_MAX,
     .help = "Exit after N updates. Default: unlimited, or 1 with --json."},
    {0},
};

const struct command top_command = {
    .name = "top",
    .summary = "Show the live load of each table and storage node.",
    .usage = "top [--interval SECONDS] [--count N] [options]",
    .description = "Show the load of each storage node and table, and refresh it periodically.\n"
                   "\n"
                   "  READS, WRITES\tCapacity units per second that the storage nodes served.\n"
                   "  THROTTLED\tRequests per second that were throttled because a partition had "
                   "no capacity left.\n"
                   "  LAG\tNumber of log entries by which the slowest replica is behind.\n"
                   "  TIME%\tTime that storage nodes spent on requests, replication and background "
                   "work. 100 is one thread. Tables are sorted by it.\n"
                   "  HOTTEST\tThe table's busiest group, and its share of the table's load.",
    .exit_status = "  0\tSuccess.\n"
                   "  1\tNo storage node responds.",
    .options = top_option_table,
    .access = COMMAND_READS_CLUSTER,
    .run = run_top,
};
