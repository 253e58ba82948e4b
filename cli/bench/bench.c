/* `tercet bench`: what a cluster serves, by the workloads that everybody knows. */
#include "bench.h"

#include "base/assert.h"
#include "cli/commands.h"
#include "cli/local/process.h"

#include <stdlib.h>
#include <string.h>

static const char usage[] =
    "usage: tercet bench [WORKLOAD] [options]   load a table and ask for its items, by the "
    "workloads "
    "of\n"
    "                                           YCSB\n"
    "\n"
    "  a  half reads, half updates        d  95 % reads of the newest, 5 % inserts\n"
    "  b  95 % reads, 5 % updates (default) e  95 % queries of ten items, 5 % inserts\n"
    "  c  reads                           f  half reads, half read-modify-writes\n"
    "\n"
    "  Few items are asked for often (zipfian). Reads are strongly consistent.\n"
    "\n"
    "  --endpoint URL       (default AWS_ENDPOINT_URL, or http://127.0.0.1:8000)\n"
    "  --table NAME         made on demand if it is not there, and kept (default tercet-bench)\n"
    "  --records N          that are loaded first, if the table is new (default 100000)\n"
    "  --bytes N            of an item's value (default 900)\n"
    "  --seconds N          (default 30)\n"
    "  --connections N      (default 64)\n"
    "  --rate N             requests a second (default: as many as are answered)\n"
    "  --distribution NAME  zipfian, latest or uniform, instead of the workload's\n"
    "  --plot FILE          a picture of the run, SVG\n"
    "  --ca FILE            authority of an https endpoint\n"
    "\n"
    "  Credentials: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or those of `tercet local up`.\n";

enum {
    SECONDS_MAX = 86400,
    CONNECTIONS_MAX = 4096,
};

struct options {
    const char *plot;
    const char *distribution;
    char workload;
    uint64_t records;
};

struct progress {
    struct bench_second *seconds;
    size_t count;
    uint64_t records; /* while they are loaded; else 0 */
    struct bench_figures sum;
};

/* ---- telling */

static void second(void *user, const struct bench_figures *f) {
    struct progress *p = user;
    if (f->ok + f->throttled + f->failed == 0)
        return;
    bench_figures_add(&p->sum, f);
    if (p->records) {
        printf("\rloading: %llu of %llu records, %llu a second   ", (unsigned long long)p->sum.ok,
               (unsigned long long)p->records, (unsigned long long)f->ok);
        (void)fflush(stdout);
        return;
    }
    struct bench_second s = {(double)f->ok, bench_latency_ms(f, BENCH_OPS, 0.5),
                             bench_latency_ms(f, BENCH_OPS, 0.99)};
    if (p->count < SECONDS_MAX)
        p->seconds[p->count++] = s;
    printf("%5zu s %8.0f/s   median %7.2f ms   1 in 100 %7.2f ms   throttled %llu   failed %llu\n",
           p->count, s.per_s, s.p50_ms, s.p99_ms, (unsigned long long)f->throttled,
           (unsigned long long)f->failed);
    (void)fflush(stdout);
}

static const char *const op_names[BENCH_OPS] = {"reads", "updates", "inserts", "queries",
                                                "read-modify-writes"};

static void conclude(const struct progress *p, char workload, double took_s) {
    const struct bench_figures *f = &p->sum;
    printf("\nworkload %c: %.0f requests a second; answers within %.2f ms (median), %.2f (99 of "
           "100), %.2f (999 of 1000); throttled %llu, failed %llu\n",
           workload, (double)f->ok / took_s, bench_latency_ms(f, BENCH_OPS, 0.5),
           bench_latency_ms(f, BENCH_OPS, 0.99), bench_latency_ms(f, BENCH_OPS, 0.999),
           (unsigned long long)f->throttled, (unsigned long long)f->failed);
    for (enum bench_op op = 0; op < BENCH_OPS; op++)
        if (bench_count(f, op) > 0 && bench_count(f, op) < f->ok)
            printf("  %-20s %10llu   median %7.2f ms   1 in 100 %7.2f ms\n", op_names[op],
                   (unsigned long long)bench_count(f, op), bench_latency_ms(f, op, 0.5),
                   bench_latency_ms(f, op, 0.99));
}

static bool plot(const struct options *o, const struct bench_target *t, const struct progress *p) {
    char title[512];
    FILE *out = o->plot ? fopen(o->plot, "w") : NULL;
    if (o->plot == NULL)
        return true;
    snprintf(title, sizeof title, "workload %c, table %s at %s", o->workload, t->table,
             t->endpoint);
    if (out)
        bench_plot(out, title, p->seconds, p->count);
    if (out == NULL || fclose(out) != 0) {
        fprintf(stderr, "tercet bench: cannot write %s\n", o->plot);
        return false;
    }
    printf("picture: %s\n", o->plot);
    return true;
}

/* ---- the table */

static bool is_active(const struct tc_buf *answer) {
    return answer->len && memmem(answer->data, answer->len, "\"TableStatus\":\"ACTIVE\"", 22);
}

/* *ret_new: it was made just now. */
static bool make_table(const struct bench_target *t, bool *ret_new) {
    struct tc_buf name = {0}, body = {0}, answer = {0};
    long status = 0;
    tc_buf_printf(&name, "{\"TableName\":\"%s\"}", t->table);
    tc_buf_printf(&body,
                  "{\"TableName\":\"%s\",\"BillingMode\":\"PAY_PER_REQUEST\",\"KeySchema\":["
                  "{\"AttributeName\":\"pk\",\"KeyType\":\"HASH\"},"
                  "{\"AttributeName\":\"sk\",\"KeyType\":\"RANGE\"}],\"AttributeDefinitions\":["
                  "{\"AttributeName\":\"pk\",\"AttributeType\":\"S\"},"
                  "{\"AttributeName\":\"sk\",\"AttributeType\":\"N\"}]}",
                  t->table);
    tc_err err = bench_call(t, "DescribeTable", tc_buf_slice(&name), &status, &answer);
    *ret_new = err == TC_OK && status == 400 &&
               memmem(answer.data, answer.len, "ResourceNotFound", 16) != NULL;
    if (*ret_new)
        err = bench_call(t, "CreateTable", tc_buf_slice(&body), &status, &answer);
    while (err == TC_OK && status == 200 && !is_active(&answer)) {
        process_sleep_ms(100);
        err = bench_call(t, "DescribeTable", tc_buf_slice(&name), &status, &answer);
    }
    bool there = err == TC_OK && status == 200;
    if (!there)
        fprintf(stderr, "tercet bench: %s: %.*s\n", t->endpoint,
                TC_SLICE_ARGS(tc_buf_slice(&answer)));
    tc_buf_deinit(&name);
    tc_buf_deinit(&body);
    tc_buf_deinit(&answer);
    return there;
}

static int run(struct options *o, struct bench_run *r) {
    bool fresh = false;
    struct bench_keys keys;
    if (!bench_keys_init(&keys, o->workload, o->records, /* seed= */ 1)) {
        fprintf(stderr, "tercet bench: no workload '%c'\n\n%s", o->workload, usage);
        return 2;
    }
    if (o->distribution)
        keys.distribution = o->distribution[0] == 'u'   ? BENCH_UNIFORM
                            : o->distribution[0] == 'l' ? BENCH_LATEST
                                                        : BENCH_ZIPFIAN;
    if (!make_table(&r->target, &fresh))
        return 1;
    struct progress p = {.records = o->records};
    p.seconds = calloc(SECONDS_MAX, sizeof *p.seconds);
    TC_ASSERT(p.seconds != NULL);
    r->second = second;
    r->user = &p;
    r->records = o->records;
    uint64_t rate = r->rate, began_ms = process_now_ms();
    r->rate = 0;
    if (fresh && bench_load(r) == TC_OK)
        printf("\nloaded after %.1f s\n\n", (double)(process_now_ms() - began_ms) / 1e3);
    p.records = 0;
    p.sum = (struct bench_figures){0};
    r->keys = &keys;
    r->rate = rate;
    began_ms = process_now_ms();
    tc_err err = bench_load(r);
    conclude(&p, o->workload, (double)(process_now_ms() - began_ms) / 1e3);
    bool drawn = plot(o, &r->target, &p);
    free(p.seconds);
    return err == TC_OK && drawn && p.sum.ok > 0 ? 0 : 1;
}

/* ---- options */

static const char *from_environment(const char *name, const char *otherwise) {
    const char *value = getenv(name);
    return value && value[0] ? value : otherwise;
}

/* False: it is no number from least to most, which was told. */
static bool number(const char *name, const char *text, uint64_t least, uint64_t most,
                   uint64_t *ret_value) {
    char *end;
    if (text == NULL)
        return true;
    uint64_t value = strtoull(text, &end, 10);
    if (*end || end == text || text[0] == '-' || value < least || value > most) {
        fprintf(stderr, "tercet bench: %s takes a number from %llu to %llu\n", name,
                (unsigned long long)least, (unsigned long long)most);
        return false;
    }
    *ret_value = value;
    return true;
}

/* The API's names of tables, which need no escapes. */
static bool is_table_name(const char *name) {
    size_t len = strlen(name);
    return len >= API_NAME_BYTES_MIN && len <= API_NAME_BYTES_MAX &&
           strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-") == len;
}

static bool is_distribution(const char *name) {
    return name == NULL || strcmp(name, "zipfian") == 0 || strcmp(name, "latest") == 0 ||
           strcmp(name, "uniform") == 0;
}

int ctl_bench(int argc, char **argv) {
    const char *records = NULL, *bytes = NULL, *seconds = NULL, *connections = NULL, *rate = NULL;
    struct options o = {.workload = 'b', .records = 100000};
    struct bench_run r = {
        .target = {.endpoint = from_environment("AWS_ENDPOINT_URL", "http://127.0.0.1:8000"),
                   .table = "tercet-bench",
                   .key_id = from_environment("AWS_ACCESS_KEY_ID", "tercet"),
                   .secret = from_environment("AWS_SECRET_ACCESS_KEY", "tercet-local-secret"),
                   .region = from_environment("AWS_DEFAULT_REGION", "us-east-1")}};
    if (ctl_help_asked(argc, argv)) {
        printf("%s", usage);
        return 0;
    }
    for (int i = 0; i < argc; i++) {
        if (ctl_option(argc, argv, &i, "--endpoint", &r.target.endpoint) ||
            ctl_option(argc, argv, &i, "--table", &r.target.table) ||
            ctl_option(argc, argv, &i, "--records", &records) ||
            ctl_option(argc, argv, &i, "--bytes", &bytes) ||
            ctl_option(argc, argv, &i, "--seconds", &seconds) ||
            ctl_option(argc, argv, &i, "--connections", &connections) ||
            ctl_option(argc, argv, &i, "--rate", &rate) ||
            ctl_option(argc, argv, &i, "--distribution", &o.distribution) ||
            ctl_option(argc, argv, &i, "--plot", &o.plot) ||
            ctl_option(argc, argv, &i, "--ca", &r.target.ca))
            continue;
        if (strlen(argv[i]) != 1) {
            fprintf(stderr, "tercet bench: no option '%s'\n\n%s", argv[i], usage);
            return 2;
        }
        o.workload = argv[i][0];
    }
    uint64_t item = 900, duration = 30, clients = 64;
    if (!number("--records", records, 100, 1000000000, &o.records) ||
        !number("--bytes", bytes, 1, 400000, &item) ||
        !number("--seconds", seconds, 1, SECONDS_MAX, &duration) ||
        !number("--connections", connections, 1, CONNECTIONS_MAX, &clients) ||
        !number("--rate", rate, 1, 10000000, &r.rate))
        return 2;
    if (!is_table_name(r.target.table) || !is_distribution(o.distribution)) {
        fprintf(stderr, "tercet bench: %s is no %s\n",
                is_table_name(r.target.table) ? o.distribution : r.target.table,
                is_table_name(r.target.table) ? "distribution: zipfian, latest or uniform"
                                              : "name of a table");
        return 2;
    }
    r.target.item_bytes = (uint32_t)item;
    r.seconds = (uint32_t)duration;
    r.connections = (uint32_t)clients;
    return run(&o, &r);
}
