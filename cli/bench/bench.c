/* `tercet bench`: measure throughput and latency with the YCSB core workloads. */
#include "bench.h"

#include "base/alloc.h"
#include "base/bytes.h"
#include "cli/commands.h"
#include "cli/transfer/endpoint.h"
#include "cli/transfer/table_info.h"
#include "core/json/json.h"
#include "env/posix/millis.h"

#include <stdlib.h>
#include <string.h>

enum {
    SECONDS_MAX = 86400,
    CONNECTIONS_MAX = 4096,
};

struct options {
    const char *plot;
    const char *distribution;
    char workload;
    const char *table;
    uint64_t records, bytes, seconds, connections, rate;
};

static struct options options;

struct progress {
    struct bench_second *seconds;
    size_t count;
    uint64_t records; /* number of records during the initial load, and then 0 */
    struct bench_figures sum;
};

/* ---- output */

static void print_second(void *user, const struct bench_figures *f) {
    struct progress *p = user;
    if (f->ok + f->throttled + f->failed == 0)
        return;
    bench_figures_add(&p->sum, f);
    if (p->records) {
        printf("\rloading: %llu of %llu records, %llu per second   ", (unsigned long long)p->sum.ok,
               (unsigned long long)p->records, (unsigned long long)f->ok);
        (void)fflush(stdout);
        return;
    }
    struct bench_second s = {(double)f->ok, bench_latency_ms(f, BENCH_OPS, 0.5),
                             bench_latency_ms(f, BENCH_OPS, 0.99)};
    if (p->count < SECONDS_MAX)
        p->seconds[p->count++] = s;
    printf("%5zu s %8.0f/s   median %7.2f ms   p99 %7.2f ms   throttled %llu   failed %llu\n",
           p->count, s.per_s, s.p50_ms, s.p99_ms, (unsigned long long)f->throttled,
           (unsigned long long)f->failed);
    (void)fflush(stdout);
}

static const char *const op_names[BENCH_OPS] = {"reads", "updates", "inserts", "queries",
                                                "read-modify-writes"};

static void print_summary(const struct progress *p, char workload, double took_s) {
    const struct bench_figures *f = &p->sum;
    printf("\n"
           "workload %c: %.0f requests per second; latency median %.2f ms, p99 %.2f ms, p99.9 %.2f "
           "ms; throttled %llu, failed %llu\n",
           workload, (double)f->ok / took_s, bench_latency_ms(f, BENCH_OPS, 0.5),
           bench_latency_ms(f, BENCH_OPS, 0.99), bench_latency_ms(f, BENCH_OPS, 0.999),
           (unsigned long long)f->throttled, (unsigned long long)f->failed);
    for (enum bench_op op = 0; op < BENCH_OPS; op++)
        if (bench_count(f, op) > 0 && bench_count(f, op) < f->ok)
            printf("  %-20s %10llu   median %7.2f ms   p99 %7.2f ms\n", op_names[op],
                   (unsigned long long)bench_count(f, op), bench_latency_ms(f, op, 0.5),
                   bench_latency_ms(f, op, 0.99));
}

static bool write_plot(const struct options *o, const struct bench_target *t,
                       const struct progress *p) {
    char title[512];
    FILE *out = o->plot ? fopen(o->plot, "w") : NULL;
    if (o->plot == NULL)
        return true;
    snprintf(title, sizeof title, "workload %c, table %s at %s", o->workload, t->table,
             t->api.endpoint);
    if (out)
        bench_plot(out, title, p->seconds, p->count);
    if (out == NULL || fclose(out) != 0) {
        fprintf(stderr, "tercet bench: cannot write %s\n", o->plot);
        return false;
    }
    printf("chart: %s\n", o->plot);
    return true;
}

/* ---- the table */

static bool is_active(const struct tc_buf *response) {
    return tc_slice_contains(tc_buf_slice(response), TC_SLICE_LIT("\"TableStatus\":\"ACTIVE\""));
}

/* Create the table unless it exists, and wait until it is active. Sets *ret_new if it was
 * created. */
static bool ensure_table(const struct bench_target *t, bool *ret_new) {
    struct tc_buf name = {0}, body = {0}, response = {0};
    long status = 0;
    json_begin(&name);
    json_add_text(&name, "TableName", t->table);
    json_close(&name, "}");
    json_begin(&body);
    json_add_text(&body, "TableName", t->table);
    tc_buf_append_str(&body,
                      ",\"BillingMode\":\"PAY_PER_REQUEST\",\"KeySchema\":["
                      "{\"AttributeName\":\"pk\",\"KeyType\":\"HASH\"},"
                      "{\"AttributeName\":\"sk\",\"KeyType\":\"RANGE\"}],\"AttributeDefinitions\":["
                      "{\"AttributeName\":\"pk\",\"AttributeType\":\"S\"},"
                      "{\"AttributeName\":\"sk\",\"AttributeType\":\"N\"}]}");
    tc_err err = bench_call(t, "DescribeTable", tc_buf_slice(&name), &status, &response);
    *ret_new = err == TC_OK && status == 400 &&
               tc_slice_contains(tc_buf_slice(&response), TC_SLICE_LIT("ResourceNotFound"));
    if (*ret_new)
        err = bench_call(t, "CreateTable", tc_buf_slice(&body), &status, &response);
    while (err == TC_OK && status == 200 && !is_active(&response)) {
        posix_sleep_ms(100);
        err = bench_call(t, "DescribeTable", tc_buf_slice(&name), &status, &response);
    }
    bool exists = err == TC_OK && status == 200;
    if (!exists)
        fprintf(stderr, "tercet bench: %s: %.*s\n", t->api.endpoint,
                TC_SLICE_ARGS(tc_buf_slice(&response)));
    tc_buf_deinit(&name);
    tc_buf_deinit(&body);
    tc_buf_deinit(&response);
    return exists;
}

static int load_and_measure(struct options *o, struct bench_run *r) {
    bool fresh = false;
    struct bench_keys keys;
    if (!bench_keys_init(&keys, o->workload, o->records, /* seed= */ 1)) {
        fprintf(stderr, "tercet bench: unknown workload '%c'; use a letter from a to f\n",
                o->workload);
        return 2;
    }
    if (o->distribution)
        keys.distribution = o->distribution[0] == 'u'   ? BENCH_UNIFORM
                            : o->distribution[0] == 'l' ? BENCH_LATEST
                                                        : BENCH_ZIPFIAN;
    if (!ensure_table(&r->target, &fresh))
        return 1;
    struct progress p = {.records = o->records};
    p.seconds = tc_calloc(SECONDS_MAX, sizeof *p.seconds);
    r->second = print_second;
    r->user = &p;
    r->records = o->records;
    uint64_t rate = r->rate, began_ms = posix_mono_ms();
    r->rate = 0;
    if (fresh && bench_load(r) == TC_OK)
        printf("\nloaded after %.1f s\n\n", (double)(posix_mono_ms() - began_ms) / 1e3);
    p.records = 0;
    p.sum = (struct bench_figures){0};
    r->keys = &keys;
    r->rate = rate;
    began_ms = posix_mono_ms();
    tc_err err = bench_load(r);
    print_summary(&p, o->workload, (double)(posix_mono_ms() - began_ms) / 1e3);
    bool drawn = write_plot(o, &r->target, &p);
    free(p.seconds);
    return err == TC_OK && drawn && p.sum.ok > 0 ? 0 : 1;
}

/* ---- options */

static const char *from_environment(const char *name, const char *otherwise) {
    const char *value = getenv(name);
    return value && value[0] ? value : otherwise;
}

static bool is_distribution(const char *name) {
    return name == NULL || strcmp(name, "zipfian") == 0 || strcmp(name, "latest") == 0 ||
           strcmp(name, "uniform") == 0;
}

static int run_bench(const struct command_call *call) {
    const char *workload = "b";
    for (size_t i = 0; i < call->arg_count; i++) {
        workload = call->args[i];
        if (strlen(workload) != 1)
            return command_usage_error(call, "unknown workload '%s'; use a letter from a to f",
                                       workload);
    }
    if (!table_info_is_name(options.table))
        return command_usage_error(call, "'%s' is not a valid table name", options.table);
    if (!is_distribution(options.distribution))
        return command_usage_error(call,
                                   "unknown distribution '%s'; use zipfian, latest or uniform",
                                   options.distribution);
    const char *region = from_environment("AWS_DEFAULT_REGION", NULL);
    struct bench_run r = {
        .target = {.api = {.endpoint =
                               from_environment("AWS_ENDPOINT_URL", "http://127.0.0.1:8000"),
                           .key_id = from_environment("AWS_ACCESS_KEY_ID", "tercet"),
                           .secret =
                               from_environment("AWS_SECRET_ACCESS_KEY", "tercet-local-secret"),
                           .region = region ? region : "us-east-1",
                           .means_endpoint = region == NULL},
                   .table = options.table,
                   .item_bytes = (uint32_t)options.bytes},
        .seconds = (uint32_t)options.seconds,
        .connections = (uint32_t)options.connections,
        .rate = options.rate};
    endpoint_apply_options(&r.target.api);
    options.workload = workload[0];
    return load_and_measure(&options, &r);
}

static const struct command_option bench_option_table[] = {
    {"--table", .value = "NAME", .text = &options.table, .fallback = "tercet-bench",
     .help = "Table to use. It is created in on-demand mode if it does not exist, and is kept "
             "afterwards."},
    {"--records", .value = "N", .number = &options.records, .min = 100, .max = 1000000000,
     .fallback = "100000", .help = "Number of records. They are loaded first if the table is new."},
    {"--bytes", .value = "N", .number = &options.bytes, .min = 1, .max = 400000, .fallback = "900",
     .help = "Size of each item's value."},
    {"--seconds", .value = "N", .number = &options.seconds, .min = 1, .max = SECONDS_MAX,
     .fallback = "30", .help = "Duration of the run."},
    {"--connections", .value = "N", .number = &options.connections, .min = 1,
     .max = CONNECTIONS_MAX, .fallback = "64", .help = "Number of concurrent requests."},
    {"--rate", .value = "N", .number = &options.rate, .min = 1, .max = 10000000,
     .help = "Requests per second. Default: unlimited."},
    {"--distribution", .value = "NAME", .text = &options.distribution,
     .help = "Key distribution: zipfian, latest or uniform. Default: that of the workload."},
    {"--plot", .value = "FILE", .text = &options.plot,
     .help = "Write an SVG chart of the run to this file."},
    {0},
};

const struct command bench_command = {
    .name = "bench",
    .summary = "Measure throughput and latency with the YCSB workloads.",
    .usage = "bench [WORKLOAD] [options]",
    .description =
        "Load a table and run one of the YCSB core workloads against it. Reads are strongly "
        "consistent. Except in workload d, keys follow a zipfian distribution.\n"
        "\n"
        "  a\t50 % reads and 50 % updates.\n"
        "  b\t95 % reads and 5 % updates. This is the default.\n"
        "  c\tOnly reads.\n"
        "  d\t95 % reads of the newest items and 5 % inserts.\n"
        "  e\t95 % queries of ten items and 5 % inserts.\n"
        "  f\t50 % reads and 50 % read-modify-writes.\n"
        "\n" ENDPOINT_CREDENTIALS_HELP,
    .exit_status =
        "  0\tThe benchmark ran.\n"
        "  1\tThe table is unavailable, no request succeeded, or the chart could not be written.",
    .options = bench_option_table,
    .args_max = COMMAND_ARGS_UNLIMITED,
    .shared_options = endpoint_option_table,
    .run = run_bench,
};
