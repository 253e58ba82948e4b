/* Declarations shared by the files of `tercet bench`. */
#ifndef TC_CLI_BENCH_BENCH_H
#define TC_CLI_BENCH_BENCH_H

#include "base/buf.h"
#include "base/err.h"
#include "base/prng.h"
#include "http/apiclient/connection.h"

#include <stdio.h>

/* ---- bench_keys.c: the request mix of YCSB's core workloads A to F; it does no I/O */

enum bench_op {
    BENCH_READ,   /* GetItem, strongly consistent */
    BENCH_UPDATE, /* PutItem of an existing item */
    BENCH_INSERT, /* PutItem of a new item */
    BENCH_SCAN,   /* Query of the items of one partition key */
    BENCH_MODIFY, /* GetItem, then PutItem: counted as one */
    BENCH_OPS,
};

enum bench_distribution {
    BENCH_ZIPFIAN, /* a few popular items, scattered over the key space */
    BENCH_LATEST,  /* the newest items are the most popular */
    BENCH_UNIFORM,
};

enum {
    BENCH_ITEMS_PER_KEY = 10, /* sort keys of a partition key */
};

struct bench_keys {
    struct tc_prng prng;
    uint32_t percent[BENCH_OPS];
    enum bench_distribution distribution;
    uint64_t count; /* number of records, including inserted ones */
    double zeta, alpha, eta, half_pow;
    uint64_t zeta_count;
};

/* Return false if there is no workload with this letter. */
bool bench_keys_init(struct bench_keys *k, char workload, uint64_t records, uint64_t seed);
enum bench_op bench_keys_next(struct bench_keys *k, uint64_t *ret_record);

/* ---- bench_load.c: concurrent requests, without retries */

enum {
    BENCH_BUCKETS = 640, /* latency histogram in microseconds, 20 buckets per doubling */
};

/* The results of one second, or of a whole run. */
struct bench_figures {
    uint64_t ok;
    uint64_t throttled;
    uint64_t failed;
    uint32_t latency[BENCH_OPS][BENCH_BUCKETS];
};

struct bench_target {
    struct client_target api;
    const char *table;
    uint32_t item_bytes;
};

struct bench_run {
    struct bench_target target;
    struct bench_keys *keys; /* NULL: insert the initial records in order */
    uint64_t records;
    uint32_t connections;
    uint32_t seconds;
    uint64_t rate; /* requests per second; 0: unlimited */
    /* Called after each second, and once at the end with the remainder. */
    void (*second)(void *user, const struct bench_figures *f);
    void *user;
};

/* Send one request and wait for the response. If no response arrives, returns TC_EUNAVAILABLE and
 * puts the reason in `ret_response`. */
TC_MUST_USE tc_err bench_call(const struct bench_target *t, const char *operation,
                              struct tc_slice body, long *ret_status, struct tc_buf *ret_response);
/* Send the requests of the workload that `run` describes. The first failed request is printed on
 * standard error. */
TC_MUST_USE tc_err bench_load(const struct bench_run *run);
void bench_figures_add(struct bench_figures *sum, const struct bench_figures *f);
/* Return the number of successful requests of this kind. */
uint64_t bench_count(const struct bench_figures *f, enum bench_op op);
/* Return a latency quantile, such as 0.99, in milliseconds. BENCH_OPS selects all kinds of
 * request. */
double bench_latency_ms(const struct bench_figures *f, enum bench_op op, double share);

/* ---- bench_plot.c: an SVG chart of the run */

struct bench_second {
    double per_s, p50_ms, p99_ms;
};
void bench_plot(FILE *out, const char *title, const struct bench_second *seconds, size_t count);

#endif
