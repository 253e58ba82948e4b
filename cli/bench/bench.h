/* bench: what the files of `tercet bench` share. */
#ifndef TC_CLI_BENCH_BENCH_H
#define TC_CLI_BENCH_BENCH_H

#include "base/buf.h"
#include "base/err.h"
#include "base/prng.h"

#include <stdio.h>

/* ---- bench_keys.c: which requests a workload consists of (YCSB, core workloads A to F). Pure. */

enum bench_op {
    BENCH_READ,   /* GetItem, strongly consistent */
    BENCH_UPDATE, /* PutItem over an item that is there */
    BENCH_INSERT, /* PutItem of the next new one */
    BENCH_SCAN,   /* Query of the items of one partition key */
    BENCH_MODIFY, /* GetItem, then PutItem: counted as one */
    BENCH_OPS,
};

enum bench_distribution {
    BENCH_ZIPFIAN, /* few are asked for often; they lie anywhere */
    BENCH_LATEST,  /* the newest are asked for often */
    BENCH_UNIFORM,
};

enum {
    BENCH_ITEMS_PER_KEY = 10, /* sort keys of a partition key */
};

struct bench_keys {
    struct tc_prng prng;
    uint32_t percent[BENCH_OPS];
    enum bench_distribution distribution;
    uint64_t count; /* records, with those inserted since */
    double zeta, alpha, eta, half_pow;
    uint64_t zeta_count;
};

/* False: there is no workload of this letter. */
bool bench_keys_init(struct bench_keys *k, char workload, uint64_t records, uint64_t seed);
enum bench_op bench_keys_next(struct bench_keys *k, uint64_t *ret_record);

/* ---- bench_load.c: many requests at a time */

enum {
    BENCH_BUCKETS = 640, /* of latencies: 20 to a power of two, in microseconds */
};

/* What happened in one second, or in all of them. */
struct bench_figures {
    uint64_t ok;
    uint64_t throttled;
    uint64_t failed;
    uint32_t latency[BENCH_OPS][BENCH_BUCKETS];
};

struct bench_target {
    const char *endpoint; /* "http://127.0.0.1:8000" */
    const char *table;
    const char *key_id;
    const char *secret;
    const char *region;
    const char *ca; /* PEM file for https; NULL: the system's */
    uint32_t item_bytes;
};

struct bench_run {
    struct bench_target target;
    struct bench_keys *keys; /* NULL: insert records 0 to `records` in turn */
    uint64_t records;
    uint32_t connections;
    uint32_t seconds;
    uint64_t rate; /* requests a second; 0: as many as come back */
    /* After each second, and with what is left at the end. */
    void (*second)(void *user, const struct bench_figures *f);
    void *user;
};

/* One request and its answer; TC_EUNAVAILABLE: nobody answers. */
TC_MUST_USE tc_err bench_call(const struct bench_target *t, const char *operation,
                              struct tc_slice body, long *ret_status, struct tc_buf *ret_answer);
/* Errors: TC_EUNAVAILABLE, and why was told. */
TC_MUST_USE tc_err bench_load(const struct bench_run *run);
void bench_figures_add(struct bench_figures *sum, const struct bench_figures *f);
/* How many of a kind were answered. */
uint64_t bench_count(const struct bench_figures *f, enum bench_op op);
/* In milliseconds; share 0.99: of the slowest of a hundred. BENCH_OPS: of all kinds. */
double bench_latency_ms(const struct bench_figures *f, enum bench_op op, double share);

/* ---- bench_plot.c: the run as a picture, SVG */

struct bench_second {
    double per_s, p50_ms, p99_ms;
};
void bench_plot(FILE *out, const char *title, const struct bench_second *seconds, size_t count);

#endif
