/* A partition receives 2,000 requests per second and is split after ten seconds at the key that
 * core/heat chooses. The scene measures the larger child's share of the later requests. */
#include "base/prng.h"
#include "capacity.h"
#include "core/heat/heat.h"

#include <math.h>
#include <stdio.h>

enum {
    TRIES = 40, /* per load */
    REQUESTS = 20000,
    KEYS = 10000,
};

struct load {
    const char *name;
    double skew;     /* Zipf exponent */
    unsigned hot;    /* percent of requests for a single item */
    unsigned rising; /* percent of requests for ever-increasing keys */
    unsigned turns;  /* if not 0, this many clients take turns, each with its own key */
    double larger, refused, accepted; /* upper bounds */
};

static const struct load loads[] = {
    {"uniform", 0, 0, 0, 0, 0.54, 0.05, 1},
    {"zipf 0.99", 0.99, 0, 0, 0, 0.55, 0.05, 1},
    {"zipf 1.2", 1.2, 0, 0, 0, 0.57, 0.05, 1},
    {"156 clients that take turns", 0, 0, 0, 156, 0.60, 0.05, 1},
    {"rising keys", 0, 0, 100, 0, 1, 1, 0},
    {"one item 90 %", 0, 90, 0, 0, 1, 1, 0},
    /* Any split leaves 85 % to one child. About one sample in 600 looks better by chance. */
    {"70 % rising, the rest uniform", 0, 0, 70, 0, 1, 1, 0.06},
};

struct client {
    const struct load *l;
    struct tc_prng prng;
    uint64_t n;
    double sum[KEYS];
};

static uint64_t mix_bits(uint64_t x) {
    x = (x ^ x >> 31) * UINT64_C(0x7fb5d329728ea185);
    return (x ^ x >> 27) * UINT64_C(0x81dadef4bc2dd44d);
}

static uint32_t draw_zipf(struct client *c) {
    double at = (double)tc_prng_below(&c->prng, UINT32_MAX) / UINT32_MAX * c->sum[KEYS - 1];
    uint32_t low = 0, high = KEYS - 1;
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        if (c->sum[middle] < at)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static uint64_t next_value(struct client *c) {
    const struct load *l = c->l;
    uint64_t draw = tc_prng_below(&c->prng, 100);
    c->n++;
    if (l->turns)
        return mix_bits(c->n % l->turns + 3);
    if (draw < l->hot)
        return mix_bits(1);
    return draw < l->hot + l->rising ? (UINT64_C(1) << 63) + c->n : mix_bits(draw_zipf(c) + 3);
}

/* Big endian, so that keys sort like the numbers. */
static struct tc_slice next_key(struct client *c, uint8_t key[8]) {
    uint64_t value = next_value(c);
    for (int i = 0; i < 8; i++)
        key[i] = (uint8_t)(value >> (56 - 8 * i));
    return tc_slice(key, 8);
}

/* Return the larger child's share of the load, or a negative number if the partition is not
 * split. */
static double measure_split(const struct load *l, uint64_t seed) {
    static struct client c;
    static struct heat h;
    uint8_t key[8];
    c = (struct client){.l = l, .prng = tc_prng(seed)};
    double all = 0;
    for (int i = 0; i < KEYS; i++)
        c.sum[i] = all += pow(i + 1, -l->skew);
    heat_deinit(&h);
    heat_init(&h, seed);
    heat_pace(&h, REQUESTS);
    for (int i = 0; i < REQUESTS; i++)
        heat_note(&h, next_key(&c, key));
    struct heat_point p = heat_split_point(&h);
    if (p.kind != HEAT_SPLITS)
        return -1;
    int left = 0;
    for (int i = 0; i < REQUESTS; i++)
        left += tc_slice_cmp(next_key(&c, key), p.key) < 0;
    return fmax(left, REQUESTS - left) / REQUESTS;
}

static bool run_load(const struct load *l, uint64_t seed) {
    double sum = 0, refused = 0;
    for (uint64_t i = 0; i < TRIES; i++) {
        double larger = measure_split(l, seed * TRIES + i);
        sum += fmax(larger, 0);
        refused += larger < 0;
    }
    double mean = refused < TRIES ? sum / (TRIES - refused) : 0;
    printf("%-40s %10.2f %8.0f %%\n", l->name, mean, 100 * refused / TRIES);
    bool ok = capacity_within("larger child", mean, l->larger);
    ok = capacity_within("not split", refused / TRIES, l->refused) && ok;
    return capacity_within("useless splits", 1 - refused / TRIES, l->accepted) && ok;
}

bool scene_keys(uint64_t seed) {
    bool ok = true;
    printf("%-40s %10s %10s\n", "split points", "larger", "not split");
    for (size_t i = 0; i < sizeof loads / sizeof loads[0]; i++)
        ok = run_load(&loads[i], seed) && ok;
    return ok;
}
