/* `tercet top`: the throughput of tables and nodes, from successive samples of each replica's
 * counters. */
#include "base/alloc.h"
#include "base/map.h"
#include "base/sort.h"
#include "cli/commands.h"
#include "cluster/admin/groups.h"
#include "cluster/admin/records.h"
#include "cluster/emit/emit.h"
#include "env/posix/millis.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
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

/* ---- load between two samples */

struct load {
    double reads, writes, throttled; /* per second */
};

struct row {
    uint64_t table_id;
    struct load load;
    uint64_t items;
    size_t groups;
    uint64_t lag;
    uint64_t hottest; /* group id; 0: nothing was served */
    double hottest_units;
};

struct top {
    struct cluster *cluster;
    bool json;
    struct tc_map before; /* each replica's counters at the previous sample */
    uint64_t before_ms;
    struct load *nodes; /* one for each store */
    struct row *rows;
    size_t count;
};

struct replica_key {
    uint64_t group_id, replica_id, node;
};

struct counters {
    uint64_t read_mu, write_mu, throttled;
};

/* Counters restart from zero when a replica is opened. */
static double counter_delta(uint64_t now, uint64_t before) {
    return (double)(now >= before ? now - before : now);
}

static struct load load_of(struct top *t, size_t node, const Tercet__Pb__ReplicaInfo *r,
                           double seconds) {
    struct replica_key key = {r->partition->group_id, r->replica_id, node};
    struct counters *c = tc_map_get(&t->before, tc_slice(&key, sizeof key));
    struct load l = {0};
    if (c && seconds > 0) {
        l.reads = counter_delta(r->read_mu, c->read_mu) / 1000 / seconds;
        l.writes = counter_delta(r->write_mu, c->write_mu) / 1000 / seconds;
        l.throttled = counter_delta(r->throttled, c->throttled) / seconds;
    }
    if (c == NULL) {
        c = calloc(1, sizeof *c);
        if (c == NULL)
            return l;
        tc_map_put(&t->before, tc_slice(&key, sizeof key), c);
    }
    *c = (struct counters){r->read_mu, r->write_mu, r->throttled};
    return l;
}

static void add_load(struct load *to, struct load l) {
    to->reads += l.reads;
    to->writes += l.writes;
    to->throttled += l.throttled;
}

static int by_table(const void *a, const void *b) {
    const struct row *x = a, *y = b;
    return (x->table_id > y->table_id) - (x->table_id < y->table_id);
}

static double total_load(const struct row *r) {
    return r->load.reads + r->load.writes + r->load.throttled;
}

static int by_load(const void *a, const void *b) {
    double x = total_load(a), y = total_load(b);
    return x != y ? (x < y) - (x > y) : by_table(a, b);
}

static void add_leader(struct row *row, const Tercet__Pb__ReplicaInfo *r) {
    row->groups++;
    row->items += r->item_count;
    for (size_t i = 0; i < r->n_peers; i++)
        if (r->last > r->peers[i]->match && r->last - r->peers[i]->match > row->lag)
            row->lag = r->last - r->peers[i]->match;
}

/* Build one row per replica, and then merge them into one row per table. */
static void compute_rows(struct top *t, double seconds) {
    const struct cluster *c = t->cluster;
    size_t all = 0, kept = 0;
    for (size_t i = 0; i < c->storage_count; i++)
        all += c->reports[i] ? c->reports[i]->n_replicas : 0;
    free(t->rows);
    t->rows = calloc(all + 1, sizeof *t->rows);
    t->count = 0;
    for (size_t i = 0; t->rows && i < c->storage_count; i++) {
        t->nodes[i] = (struct load){0};
        for (size_t k = 0; c->reports[i] && k < c->reports[i]->n_replicas; k++) {
            const Tercet__Pb__ReplicaInfo *r = c->reports[i]->replicas[k];
            if (r->partition == NULL)
                continue;
            struct row *row = &t->rows[t->count++];
            row->table_id = r->partition->table_id;
            row->load = load_of(t, i, r, seconds);
            row->hottest = r->partition->group_id;
            row->hottest_units = row->load.reads + row->load.writes;
            if (r->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER)
                add_leader(row, r);
            add_load(&t->nodes[i], row->load);
        }
    }
    tc_sort(t->rows, t->count, sizeof *t->rows, by_table);
    for (size_t i = 0; t->rows && i < t->count; i++) {
        const struct row *from = &t->rows[i];
        struct row *to = kept ? &t->rows[kept - 1] : NULL;
        if (to == NULL || to->table_id != from->table_id) {
            t->rows[kept++] = *from;
            continue;
        }
        add_load(&to->load, from->load);
        to->items += from->items;
        to->groups += from->groups;
        to->lag = from->lag > to->lag ? from->lag : to->lag;
        if (from->hottest_units > to->hottest_units) {
            to->hottest = from->hottest;
            to->hottest_units = from->hottest_units;
        }
    }
    t->count = kept;
    tc_sort(t->rows, kept, sizeof *t->rows, by_load);
}

/* ---- output */

static void print_json_load(struct load load) {
    emit_fixed("read_units", load.reads, 1);
    emit_fixed("write_units", load.writes, 1);
    emit_fixed("refused", load.throttled, 1);
}

static void print_json(const struct top *t, const struct records *records) {
    const struct cluster *c = t->cluster;
    emit_object(NULL);
    emit_array("tables");
    for (const struct row *r = t->rows; r < t->rows + t->count; r++) {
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
    for (size_t i = 0; i < c->storage_count; i++) {
        emit_object(NULL);
        emit_text("address", c->storage[i]);
        emit_bool("answers", c->reports[i] != NULL);
        emit_text("node", c->reports[i] ? c->reports[i]->node : "");
        print_json_load(t->nodes[i]);
        emit_end();
    }
    emit_end();
    emit_end();
}

static void print_nodes(const struct top *t) {
    const struct cluster *c = t->cluster;
    printf("%-32s %9s %9s %9s %7s\n", "NODE", "READS", "WRITES", "THROTTLED", "LEADS");
    for (size_t i = 0; i < c->storage_count; i++) {
        const Tercet__Pb__NodeInfoReply *r = c->reports[i];
        size_t leads = 0;
        for (size_t k = 0; r && k < r->n_replicas; k++)
            leads += r->replicas[k]->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER;
        if (r)
            printf("%-32s %9.0f %9.0f %9.0f %7zu%s%s\n", r->node, t->nodes[i].reads,
                   t->nodes[i].writes, t->nodes[i].throttled, leads,
                   r->disk_slow ? "  slow disk" : "", r->disk_fill ? "  disk nearly full" : "");
        else
            printf("%-32s does not respond\n", c->storage[i]);
    }
}

static void print_table(const struct row *r, const struct records *records) {
    double units = r->load.reads + r->load.writes;
    char hottest[48] = "";
    if (r->hottest_units > 0)
        (void)snprintf(hottest, sizeof hottest, "%" PRIu64 " (%.0f %%)", r->hottest,
                       100 * r->hottest_units / units);
    printf("%-32.32s %9.0f %9.0f %9.0f %7zu %10" PRIu64 " %8" PRIu64 "  %s\n",
           records_table_name(records, r->table_id), r->load.reads, r->load.writes,
           r->load.throttled, r->groups, r->items, r->lag, hottest);
}

static size_t terminal_lines(void) {
    struct winsize size = {0};
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0)
        return size.ws_row;
    return LINES;
}

static void print_text(const struct top *t, const struct records *records) {
    bool terminal = isatty(STDOUT_FILENO);
    size_t used = t->cluster->storage_count + HEAD_LINES, lines = terminal_lines();
    size_t room = lines > used + 3 ? lines - used : 3;
    if (terminal)
        printf("\033[H\033[J"); /* clear the screen */
    print_nodes(t);
    printf("\n%-32s %9s %9s %9s %7s %10s %8s  %s\n", "TABLE", "READS", "WRITES", "THROTTLED",
           "GROUPS", "ITEMS", "LAG", "HOTTEST");
    for (size_t i = 0; i < t->count && i < room; i++)
        print_table(&t->rows[i], records);
    if (t->count > room)
        printf("... and %zu more: `tercet tables`\n", t->count - room);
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
        compute_rows(t, i ? (double)(now_ms - t->before_ms) / 1000 : 0);
        t->before_ms = now_ms;
        if (i > 0)
            print_report(t);
        if (count == 0 || i < count)
            posix_sleep_ms(interval_ms);
    }
    return 0;
}

static int run_top(const struct command_call *call) {
    struct top t = {.cluster = call->cluster, .json = call->json};
    t.nodes = tc_calloc(t.cluster->storage_count + 1, sizeof *t.nodes);
    uint64_t count = options.count == 0 && call->json ? 1 : options.count;
    int code = sample_and_print(&t, options.interval_s * 1000, count);
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&t.before, &at, &key, &value))
        free(value);
    free(t.nodes);
    tc_map_deinit(&t.before);
    free(t.rows);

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
                   "  HOTTEST\tThe table's busiest group, and its share of the table's load.",
    .exit_status = "  0\tSuccess.\n"
                   "  1\tNo storage node responds.",
    .options = top_option_table,
    .access = COMMAND_READS_CLUSTER,
    .run = run_top,
};
