/* The zipfian generator is the one of Gray et al., "Quickly Generating Billion-Record Synthetic
 * Databases", SIGMOD 1994, with the constant that YCSB uses. */
#include "base/hash.h"
#include "bench.h"

#include <math.h>

static const double theta = 0.99;

static double random_fraction(struct tc_prng *p) {
    return (double)(tc_prng_u64(p) >> 11) / 9007199254740992.0;
}

static void zipf_init(struct bench_keys *k) {
    double two = 1 + pow(0.5, theta);
    k->zeta = 0;
    for (uint64_t i = 1; i <= k->count; i++)
        k->zeta += pow((double)i, -theta);
    k->zeta_count = k->count;
    k->half_pow = pow(0.5, theta);
    k->alpha = 1 / (1 - theta);
    k->eta = (1 - pow(2.0 / (double)k->count, 1 - theta)) / (1 - two / k->zeta);
}

/* Rank 0 is the most frequent. */
static uint64_t zipf_rank(struct bench_keys *k) {
    double u = random_fraction(&k->prng), at = u * k->zeta;
    if (at < 1)
        return 0;
    if (at < 1 + k->half_pow)
        return 1;
    uint64_t rank = (uint64_t)((double)k->zeta_count * pow(k->eta * u - k->eta + 1, k->alpha));
    return rank < k->zeta_count ? rank : k->zeta_count - 1;
}

bool bench_keys_init(struct bench_keys *k, char workload, uint64_t records, uint64_t seed) {
    static const struct {
        char name;
        enum bench_distribution distribution;
        uint32_t percent[BENCH_OPS];
    } workloads[] = {
        {'a', BENCH_ZIPFIAN, {[BENCH_READ] = 50, [BENCH_UPDATE] = 50}},
        {'b', BENCH_ZIPFIAN, {[BENCH_READ] = 95, [BENCH_UPDATE] = 5}},
        {'c', BENCH_ZIPFIAN, {[BENCH_READ] = 100}},
        {'d', BENCH_LATEST, {[BENCH_READ] = 95, [BENCH_INSERT] = 5}},
        {'e', BENCH_ZIPFIAN, {[BENCH_SCAN] = 95, [BENCH_INSERT] = 5}},
        {'f', BENCH_ZIPFIAN, {[BENCH_READ] = 50, [BENCH_MODIFY] = 50}},
    };
    *k = (struct bench_keys){.prng = tc_prng(seed), .count = records};
    for (size_t i = 0; i < sizeof workloads / sizeof workloads[0]; i++) {
        if (workloads[i].name != workload)
            continue;
        k->distribution = workloads[i].distribution;
        memcpy(k->percent, workloads[i].percent, sizeof k->percent);
        zipf_init(k);
        return true;
    }
    return false;
}

enum bench_op bench_keys_next(struct bench_keys *k, uint64_t *ret_record) {
    uint32_t draw = (uint32_t)tc_prng_below(&k->prng, 100), op = 0;
    while (op + 1 < BENCH_OPS && draw >= k->percent[op])
        draw -= k->percent[op++];
    uint64_t rank;
    if (op == BENCH_INSERT) {
        *ret_record = k->count++;
        return (enum bench_op)op;
    }
    switch (k->distribution) {
    case BENCH_ZIPFIAN:
        rank = zipf_rank(k);
        *ret_record = tc_hash64(tc_slice(&rank, sizeof rank), 0) % k->count;
        break;
    case BENCH_LATEST:
        *ret_record = k->count - 1 - zipf_rank(k);
        break;
    case BENCH_UNIFORM:
        *ret_record = tc_prng_below(&k->prng, k->count);
        break;
    }
    return (enum bench_op)op;
}
