/* `tercet availability`: the share of successful requests by table, from the archive. */
#include "base/sort.h"
#include "cli/commands.h"
#include "cli/common/view.h"
#include "cluster/emit/emit.h"
#include "engine/system/tables.h"
#include "env/posix/posix.h"
#include "proto/methods.h"
#include "rpc/target.h"
#include "telemetry/availability/tally/tally.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

enum {
    DAYS_MAX = 3660,
    READ_MS = 300000,
    STRIP_CHARS = 48,
};

static struct {
    uint64_t days;
} options;

/* In the order of the output. */
enum source {
    SOURCE_CLUSTER,
    SOURCE_SDK,
    SOURCE_BALANCER,
    SOURCE_ROUTER,
    SOURCE_CANARY
};

static const struct {
    const char *name, *suffix;
} sources[] = {
    [SOURCE_CLUSTER] = {"cluster", AVAILABILITY_CLUSTER},
    [SOURCE_SDK] = {"sdk", AVAILABILITY_SDK},
    [SOURCE_BALANCER] = {"balancer", AVAILABILITY_BALANCER},
    [SOURCE_ROUTER] = {"router", NULL},
    [SOURCE_CANARY] = {"canary", NULL},
};

/* One row of one day. */
struct entry {
    uint32_t day;
    enum source source;
    const char *name; /* a table, an SDK's client ID, or "*" for the cluster */
    bool is_global;
    const Tercet__Pb__AvailabilityRow *row;
};

struct summary {
    uint64_t requests, failed, windows, missed_windows;
    double failed_shares; /* summed over the windows */
};

static uint32_t failed_ppm_max(const struct entry *e) {
    return e->is_global ? AVAILABILITY_GLOBAL_FAILED_PPM_MAX : AVAILABILITY_FAILED_PPM_MAX;
}

static double objective_percent(const struct entry *e) {
    return 100 - failed_ppm_max(e) / 1e4;
}

static bool misses_objective(const struct entry *e, const Tercet__Pb__AvailabilityWindow *w) {
    return availability_failed_ppm((struct availability_count){w->requests, w->failed}) >
           failed_ppm_max(e);
}

static void summary_add(struct summary *s, const struct entry *e) {
    const Tercet__Pb__AvailabilityRow *row = e->row;
    s->requests += row->clean_requests;
    s->windows += row->clean_windows + row->n_windows;
    for (size_t i = 0; i < row->n_windows; i++) {
        const Tercet__Pb__AvailabilityWindow *w = row->windows[i];
        s->requests += w->requests;
        s->failed += w->failed;
        s->missed_windows += misses_objective(e, w);
        s->failed_shares += (double)w->failed / (double)w->requests;
    }
}

static double summary_percent(const struct summary *s) {
    return s->windows ? 100 - 100 * s->failed_shares / (double)s->windows : 100;
}

/* Rounded down, so that a failure never shows as 100 %. */
static double shown_percent(const struct summary *s) {
    return (double)(uint64_t)(summary_percent(s) * 1e4) / 1e4;
}

static void summary_print(const struct summary *s) {
    printf("%10.4f %% %14" PRIu64 " %10" PRIu64 " %8" PRIu64, shown_percent(s), s->requests,
           s->failed, s->missed_windows);
}

#define SUMMARY_HEAD "AVAILABILITY       REQUESTS     FAILED   MISSED"

/* The start of a window as 2026-01-31T23:55:00Z; its first 10 characters are the day. */
static const char *time_text(uint32_t day, uint32_t window, char to[32]) {
    time_t at = (time_t)day * 86400 + (time_t)window * AVAILABILITY_WINDOW_S;
    struct tm tm;
    return gmtime_r(&at, &tm) && strftime(to, 32, "%FT%TZ", &tm) ? to : "?";
}

/* ---- rows of all days, sorted by source, name and day */

/* Removes the source's suffix from row->table. */
static struct entry take_entry(uint32_t day, Tercet__Pb__AvailabilityRow *row) {
    struct entry e = {.day = day, .row = row};
    e.source = strcmp(row->source, "router") == 0 ? SOURCE_ROUTER : SOURCE_CANARY;
    char *suffix = strchr(row->table, '(');
    for (enum source s = SOURCE_CLUSTER; suffix && sources[s].suffix; s++)
        if (strcmp(suffix, sources[s].suffix) == 0) {
            e.source = s;
            *suffix = '\0';
        }
    e.name = e.source == SOURCE_CLUSTER ? "*" : row->table;
    return e;
}

static void mark_global_tables(struct cluster *c, struct entry *entries, size_t count) {
    struct view v = {0};
    struct catalog_tables tables = {0};
    struct tc_map names = {0};
    if (view_open(&v, c) != TC_OK ||
        catalog_decode_tables(&v.records.tables, &v.records.arena, &tables) != TC_OK)
        fputs("tercet availability: cannot read which tables are global, so they may be shown with "
              "the objective of 99.99 %; run `tercet status`\n",
              stderr);
    for (size_t i = 0; i < tables.count; i++)
        if (tables.at[i]->global)
            (void)tc_map_put(&names, tc_slice_str(tables.at[i]->name), tables.at[i]->global);
    for (struct entry *e = entries; e < entries + count; e++)
        e->is_global = e->source == SOURCE_ROUTER && tc_map_get(&names, tc_slice_str(e->name));
    tc_map_deinit(&names);
    view_close(&v);
}

static int compare_rows(const struct entry *a, const struct entry *b) {
    return a->source != b->source ? (int)a->source - (int)b->source : strcmp(a->name, b->name);
}

static int compare_entries(const void *a, const void *b) {
    const struct entry *x = a, *y = b;
    int order = compare_rows(x, y);
    return order != 0 ? order : (x->day > y->day) - (x->day < y->day);
}

/* A total outage leaves no trace in the routers' counts, so this precedes them. */
static void print_cluster(const struct summary *s, size_t day_count) {
    const uint64_t today =
        posix_wall_ms() / 1000 / AVAILABILITY_WINDOW_S % AVAILABILITY_DAY_WINDOWS + 1;
    if (s->windows == 0)
        printf("No canary has reported yet whether clients could use the cluster.\n");
    else
        printf("Clients could use the cluster %.4f %% of the time, in the %" PRIu64 " of %" PRIu64
               " five-minute windows that canaries have reported.\n",
               shown_percent(s), s->windows, (day_count - 1) * AVAILABILITY_DAY_WINDOWS + today);
    if (s->windows == 0 || s->failed > 0)
        printf(
            "Routers count only the requests that reach them, so their rows can omit an outage.\n");
    putchar('\n');
}

static void print_tables(const struct entry *entries, size_t count) {
    printf(SUMMARY_HEAD "  OBJECTIVE  SOURCE    TABLE OR CLIENT\n");
    struct summary s = {0};
    for (size_t i = 0; i < count; i++) {
        summary_add(&s, &entries[i]);
        if (i + 1 < count && compare_rows(&entries[i], &entries[i + 1]) == 0)
            continue;
        summary_print(&s);
        printf("  %7g %%  %-8s  %s\n", objective_percent(&entries[i]),
               sources[entries[i].source].name, entries[i].name);
        s = (struct summary){0};
    }
    printf(
        "\nMISSED is the number of five-minute windows below the objective. `tercet availability "
        "TABLE` lists them.\n");
}

static void print_day(const struct entry *e) {
    char date[32], strip[STRIP_CHARS + 1] = "";
    struct summary s = {0};
    memset(strip, '.', STRIP_CHARS);
    for (size_t i = 0; i < e->row->n_windows; i++)
        if (misses_objective(e, e->row->windows[i]))
            strip[e->row->windows[i]->number * STRIP_CHARS / AVAILABILITY_DAY_WINDOWS] = '#';
    summary_add(&s, e);
    printf("%.10s  %-8s  ", time_text(e->day, 0, date), sources[e->source].name);
    summary_print(&s);
    printf("  %s\n", strip);
}

static void print_days(const struct entry *entries, size_t count) {
    printf("DAY         SOURCE    " SUMMARY_HEAD "  0h          6h          12h         18h\n");
    for (size_t i = 0; i < count; i++)
        print_day(&entries[i]);
    const char *title = "\nWindows below the objective:\n";
    for (const struct entry *e = entries; e < entries + count; e++)
        for (size_t i = 0; i < e->row->n_windows; i++) {
            const Tercet__Pb__AvailabilityWindow *w = e->row->windows[i];
            char start[32];
            if (!misses_objective(e, w))
                continue;
            printf("%s%s  %-8s  %" PRIu64 " of %" PRIu64 " requests failed (objective: %g %%)\n",
                   title, time_text(e->day, w->number, start), sources[e->source].name, w->failed,
                   w->requests, objective_percent(e));
            title = "";
        }
}

static void print_json(const struct entry *entries, size_t count) {
    char text[32], day[11];
    emit_array(NULL);
    for (const struct entry *e = entries; e < entries + count; e++) {
        struct summary s = {0};
        summary_add(&s, e);
        snprintf(day, sizeof day, "%.10s", time_text(e->day, 0, text));
        emit_object(NULL);
        emit_text("table", e->name);
        emit_text("source", sources[e->source].name);
        emit_text("day", day);
        emit_fixed("availability_percent", summary_percent(&s), 8);
        emit_fixed("objective_percent", objective_percent(e), 3);
        emit_uint("requests", s.requests);
        emit_uint("failed", s.failed);
        emit_uint("windows", s.windows);
        emit_uint("missed_windows", s.missed_windows);
        emit_array("windows_with_failures");
        for (size_t i = 0; i < e->row->n_windows; i++) {
            const Tercet__Pb__AvailabilityWindow *w = e->row->windows[i];
            emit_object(NULL);
            emit_text("start", time_text(e->day, w->number, text));
            emit_uint("requests", w->requests);
            emit_uint("failed", w->failed);
            emit_end();
        }
        emit_end();
        emit_end();
    }
    emit_end();
}

static void print_report(struct cluster *c, Tercet__Pb__AvailabilityDay *const *days,
                         size_t day_count, const char *table, bool json) {
    struct tc_buf list = {0};
    struct summary cluster = {0};
    for (size_t i = 0; i < day_count; i++)
        for (size_t k = 0; days[i] && k < days[i]->n_rows; k++) {
            const struct entry e = take_entry(days[i]->day, days[i]->rows[k]);
            if (e.source == SOURCE_CLUSTER)
                summary_add(&cluster, &e);
            if (table == NULL || strcmp(table, e.name) == 0)
                tc_buf_append(&list, &e, sizeof e);
        }
    struct entry *entries = (struct entry *)(void *)list.data;
    size_t count = list.len / sizeof *entries;
    tc_sort(entries, count, sizeof *entries, compare_entries);
    if (count > 0)
        mark_global_tables(c, entries, count);
    if (count > 0 && !json)
        print_cluster(&cluster, day_count);
    if (json)
        print_json(entries, count);
    else if (count == 0 && table)
        printf("No requests to a table '%s' were recorded in these days. `tercet availability` "
               "lists the tables that have some.\n",
               table);
    else if (count == 0)
        printf("No requests were recorded in these days. Routers and canaries report once a "
               "minute, if they have the option --scrubber.\n");
    else if (table)
        print_days(entries, count);
    else
        print_tables(entries, count);
    tc_buf_deinit(&list);
}

/* ---- reading */

static tc_err read_day(const struct cluster *c, uint32_t day,
                       Tercet__Pb__AvailabilityDay **ret_day) {
    Tercet__Pb__AvailabilityRequest request = TERCET__PB__AVAILABILITY_REQUEST__INIT;
    struct tc_buf reply = {0};
    char text[32];
    const char *date = time_text(day, 0, text);
    request.day = day;
    tc_err err = proto_call(rpc_target(c->rpc, c->scrubber, READ_MS), RPC_SCRUBBER_AVAILABILITY,
                            &request.base, &reply);
    if (err == TC_OK && (*ret_day = availability_unpack(tc_buf_slice(&reply), day)) == NULL)
        err = TC_ECORRUPT;
    if (err == TC_ECORRUPT || (err == TC_OK && (*ret_day)->damaged_reports > 0)) {
        fprintf(stderr, "tercet availability: damaged records for %.10s are left out\n", date);
        err = TC_ECORRUPT;
    } else if (err != TC_OK) {
        struct tc_slice why = reply.len > 0            ? tc_buf_slice(&reply)
                              : err == TC_ENOTFOUND    ? TC_SLICE_LIT("it has no --archive")
                              : err == TC_EUNSUPPORTED ? TC_SLICE_LIT("it needs to be upgraded")
                                                       : tc_slice_str(tc_err_text(err));
        fprintf(stderr,
                "tercet availability: the scrubber at %s cannot read the records for %.10s: %.*s\n",
                c->scrubber, date, TC_SLICE_ARGS(why));
    }
    tc_buf_deinit(&reply);
    return err;
}

static int run_availability(const struct command_call *call) {
    struct cluster *c = call->cluster;
    const char *table = call->arg_count > 0 ? call->args[0] : NULL;
    const size_t day_count = (size_t)options.days;
    cluster_choose_scrubber(c);
    if (c->scrubber[0] == '\0')
        return command_usage_error(
            call, "no scrubber is known; give its address with --scrubber HOST:PORT");
    static Tercet__Pb__AvailabilityDay *days[DAYS_MAX];
    uint32_t today = (uint32_t)(posix_wall_ms() / 86400000);
    bool is_damaged = false, is_readable = true;
    for (size_t i = 0; i < day_count && is_readable; i++) {
        if (isatty(STDERR_FILENO))
            fprintf(stderr, "reading day %zu of %zu\r", i + 1, day_count);
        tc_err err = read_day(c, today - (uint32_t)i, &days[i]);
        is_damaged = is_damaged || err == TC_ECORRUPT;
        is_readable = err == TC_OK || err == TC_ECORRUPT;
    }
    if (isatty(STDERR_FILENO))
        fputs("\033[K", stderr);
    if (is_readable)
        print_report(c, days, day_count, table, call->json);
    for (size_t i = 0; i < day_count; i++)
        if (days[i])
            tercet__pb__availability_day__free_unpacked(days[i], NULL);
    return is_readable && !is_damaged ? 0 : 1;
}

static const struct command_option availability_option_table[] = {
    {"--days", .value = "N", .number = &options.days, .min = 1, .max = DAYS_MAX, .fallback = "7",
     .help = "Number of days to show, including today."},
    {0},
};

const struct command availability_command = {
    .name = "availability",
    .summary = "Show the share of successful requests by table and day.",
    .usage = "availability [TABLE] [--days N] [options]",
    .description =
        "Show the share of requests that succeeded, as counted by routers, canaries and SDKs. The "
        "share is averaged over the five-minute windows that had requests. The objective is 99.99 "
        "%, or 99.999 % for a global table. With TABLE, show that table's availability for each "
        "day, and list the windows that missed the objective. TABLE can also be an SDK's client "
        "ID, or '*' for the cluster. Times are in UTC.",
    .exit_status = "  0\tSuccess.\n"
                   "  1\tThe records could not be read, or some are damaged.",
    .options = availability_option_table,
    .args_max = 1,
    .access = COMMAND_READS_CLUSTER,
    .allows_dash_args = true,
    .run = run_availability,
};
