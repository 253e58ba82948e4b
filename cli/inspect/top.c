/* `tercet top`: tables and nodes by the capacity that they serve, from two looks at every replica.
 */
#include "base/map.h"
#include "cli/commands.h"
#include "admin/groups.h"
#include "cli/common/json.h"
#include "cli/local/process.h"
#include "admin/records.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum {
    INTERVAL_S = 2,
    LINES = 24, /* of a terminal that does not say */
    HEAD_LINES = 5,
};

static const char usage[] =
    "usage: tercet top [--interval SECONDS] [--count N] [options]   tables and nodes by load\n"
    "\n"
    "  --interval S    between two looks (default 2)\n"
    "  --count N       end after N of them; --json ends after one\n"
    "\n"
    "  READS, WRITES   capacity units a second, as the storage nodes served them\n"
    "  REFUSED         requests a second that found a partition without capacity\n"
    "  HOTTEST         the group that served most, and its share of its table\n"
    "  LAG             log entries that the slowest replica has yet to take\n\n";

/* ---- what happened between two looks */

struct load {
    double reads, writes, refused; /* a second */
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
    struct tc_map before; /* of every replica: its counters at the last look */
    uint64_t before_ms;
    struct load nodes[CLUSTER_NODES_MAX];
    struct row *rows;
    size_t count;
};

struct replica_key {
    uint64_t group_id, replica_id, node;
};

struct counters {
    uint64_t read_mu, write_mu, throttled;
};

/* Counters begin anew when a replica is opened. */
static double grown(uint64_t now, uint64_t before) {
    return (double)(now >= before ? now - before : now);
}

static struct load load_of(struct top *t, size_t node, const Tercet__Pb__ReplicaInfo *r,
                           double seconds) {
    struct replica_key key = {r->partition->group_id, r->replica_id, node};
    struct counters *c = tc_map_get(&t->before, tc_slice(&key, sizeof key));
    struct load l = {0};
    if (c && seconds > 0) {
        l.reads = grown(r->read_mu, c->read_mu) / 1000 / seconds;
        l.writes = grown(r->write_mu, c->write_mu) / 1000 / seconds;
        l.refused = grown(r->throttled, c->throttled) / seconds;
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
    to->refused += l.refused;
}

static int by_table(const void *a, const void *b) {
    const struct row *x = a, *y = b;
    return (x->table_id > y->table_id) - (x->table_id < y->table_id);
}

static double weight(const struct row *r) {
    return r->load.reads + r->load.writes + r->load.refused;
}

static int by_load(const void *a, const void *b) {
    double x = weight(a), y = weight(b);
    return x != y ? (x < y) - (x > y) : by_table(a, b);
}

static void add_leader(struct row *row, const Tercet__Pb__ReplicaInfo *r) {
    row->groups++;
    row->items += r->item_count;
    for (size_t i = 0; i < r->n_peers; i++)
        if (r->last > r->peers[i]->match && r->last - r->peers[i]->match > row->lag)
            row->lag = r->last - r->peers[i]->match;
}

/* One row a replica, then one a table. */
static void gather(struct top *t, double seconds) {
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
    if (t->rows && t->count)
        qsort(t->rows, t->count, sizeof *t->rows, by_table);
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
    if (kept)
        qsort(t->rows, kept, sizeof *t->rows, by_load);
}

/* ---- telling it */

static void print_json(const struct top *t, const struct records *records) {
    const struct cluster *c = t->cluster;
    printf("{\"tables\":[");
    for (size_t i = 0; i < t->count; i++) {
        const struct row *r = &t->rows[i];
        printf("%s\n {\"table\":", i ? "," : "");
        json_text(records_table_name(records, r->table_id));
        printf(",\"read_units\":%.1f,\"write_units\":%.1f,\"refused\":%.1f,\"items\":%" PRIu64
               ",\"groups\":%zu,\"lag\":%" PRIu64 ",\"hottest_gid\":%" PRIu64
               ",\"hottest_units\":%.1f}",
               r->load.reads, r->load.writes, r->load.refused, r->items, r->groups, r->lag,
               r->hottest, r->hottest_units);
    }
    printf("],\n\"nodes\":[");
    for (size_t i = 0; i < c->storage_count; i++) {
        printf("%s\n {\"address\":\"%s\",\"answers\":%s,\"node\":", i ? "," : "", c->storage[i],
               c->reports[i] ? "true" : "false");
        json_text(c->reports[i] ? c->reports[i]->node : "");
        printf(",\"read_units\":%.1f,\"write_units\":%.1f,\"refused\":%.1f}", t->nodes[i].reads,
               t->nodes[i].writes, t->nodes[i].refused);
    }
    printf("]}\n");
}

static void print_nodes(const struct top *t) {
    const struct cluster *c = t->cluster;
    printf("%-32s %9s %9s %9s %7s\n", "NODE", "READS", "WRITES", "REFUSED", "LEADS");
    for (size_t i = 0; i < c->storage_count; i++) {
        const Tercet__Pb__NodeInfoReply *r = c->reports[i];
        size_t leads = 0;
        for (size_t k = 0; r && k < r->n_replicas; k++)
            leads += r->replicas[k]->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER;
        if (r)
            printf("%-32s %9.0f %9.0f %9.0f %7zu%s%s\n", r->node, t->nodes[i].reads,
                   t->nodes[i].writes, t->nodes[i].refused, leads,
                   r->disk_slow ? "  slow disk" : "", r->disk_fill ? "  disk nearly full" : "");
        else
            printf("%-32s does not answer\n", c->storage[i]);
    }
}

static void print_table(const struct row *r, const struct records *records) {
    double units = r->load.reads + r->load.writes;
    char hottest[48] = "";
    if (r->hottest_units > 0)
        (void)snprintf(hottest, sizeof hottest, "%" PRIu64 " (%.0f %%)", r->hottest,
                       100 * r->hottest_units / units);
    printf("%-32.32s %9.0f %9.0f %9.0f %7zu %10" PRIu64 " %8" PRIu64 "  %s\n",
           records_table_name(records, r->table_id), r->load.reads, r->load.writes, r->load.refused,
           r->groups, r->items, r->lag, hottest);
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
        printf("\033[H\033[J"); /* from the top of an empty screen */
    print_nodes(t);
    printf("\n%-32s %9s %9s %9s %7s %10s %8s  %s\n", "TABLE", "READS", "WRITES", "REFUSED",
           "GROUPS", "ITEMS", "LAG", "HOTTEST");
    for (size_t i = 0; i < t->count && i < room; i++)
        print_table(&t->rows[i], records);
    if (t->count > room)
        printf("... and %zu more: `tercet tables`\n", t->count - room);
    if (!terminal)
        printf("\n");
    fflush(stdout);
}

/* Tables come and go while it runs. */
static void tell(struct top *t) {
    struct groups g;
    struct records records;
    groups_of(t->cluster, &g);
    TC_IGNORE(records_open(&records, t->cluster, &g)); /* names only */
    if (t->cluster->json)
        print_json(t, &records);
    else
        print_text(t, &records);
    records_close(&records);
    groups_free(&g);
}

static int run(struct top *t, uint64_t interval_ms, uint64_t count) {
    for (uint64_t i = 0; count == 0 || i <= count; i++) {
        uint64_t now_ms = process_now_ms();
        if (cluster_ask(t->cluster) == 0) {
            fprintf(stderr, "tercet: no storage node answers; `tercet nodes` tells more\n");
            return 1;
        }
        gather(t, i ? (double)(now_ms - t->before_ms) / 1000 : 0);
        t->before_ms = now_ms;
        if (i > 0)
            tell(t);
        if (count == 0 || i < count)
            process_sleep_ms(interval_ms);
    }
    return 0;
}

/* NULL: the default. 0: no number. */
static uint64_t number_or(const char *text, uint64_t otherwise) {
    return text ? ctl_group_id(text) : otherwise;
}

int ctl_top(int argc, char **argv) {
    struct cluster c = {0};
    struct top t = {.cluster = &c};
    const char *interval = NULL, *count = NULL;
    bool help = ctl_help_asked(argc, argv);
    if (!help && !cluster_open(&c, &argc, argv))
        return 1;
    bool good = !help;
    for (int i = 0; good && i < argc; i++)
        good = ctl_option(argc, argv, &i, "--interval", &interval) ||
               ctl_option(argc, argv, &i, "--count", &count);
    uint64_t seconds = number_or(interval, INTERVAL_S), looks = number_or(count, c.json ? 1 : 0);
    good = good && seconds > 0 && seconds <= 3600 && (count == NULL || looks > 0);
    if (!good)
        fprintf(help ? stdout : stderr, "%s%s", usage, cluster_help);
    int code = good ? run(&t, seconds * 1000, looks) : help ? 0 : 2;
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&t.before, &at, &key, &value))
        free(value);
    tc_map_deinit(&t.before);
    free(t.rows);
    if (!help)
        cluster_close(&c);
    return code;
}
