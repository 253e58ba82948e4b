#include "sim/quota/load.h"

#include "base/assert.h"
#include "base/prng.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    SLICES_PER_S = 10,
    SECONDS_MAX = 400,
    WARM_S = 5, /* warm-up, excluded from the figures */
    JUMP_S = 20,
};

#define ROW(name_, routers_, limit_, wanted_, shape_, ...)                                         \
    {.name = name_,                                                                                \
     .routers = routers_,                                                                          \
     .limit = limit_,                                                                              \
     .wanted = wanted_,                                                                            \
     .shape = SIM_LOAD_##shape_,                                                                   \
     __VA_ARGS__}
#define NO_GAC .seconds = 160, .away_from_s = 30, .away_to_s = 150

/* L is the table's limit. A bound per minute checks the promise of core/quota/quota.h. The other
 * bounds detect regressions, and leave room for the randomness of the requests:
 *   - When demand moves to another router, the previous router's demand counts at the gac for
 *     1.2 s longer. Below the limit, that throttles about 0.5 % of the requests of 10 routers.
 *   - A router whose message is lost keeps its rate until its timeout, while the gac has already
 *     given that rate to the others. That raises the excess within a second. */
static const struct sim_load_row rows[] = {
    ROW("10 routers, 0.9 L, it jumps", 10, 1000, 0.9, JUMPS, .throttled = 0.0075),
    ROW("10 routers, 3 L, it jumps", 10, 1000, 3, JUMPS, .over_second = 0.25, .over_minute = 0.015,
        .unused = 0.015),
    ROW("one wants 5 L, nine 0.05 L", 10, 1000, 5.45, GREEDY, .throttled = 0.005),
    ROW("2 routers, 3 L", 2, 1000, 3, JUMPS, .over_second = 0.25, .over_minute = 0.015,
        .unused = 0.015),
    ROW("100 routers, 0.9 L", 100, 5000, 0.9, JUMPS, .throttled = 0.01),
    ROW("100 routers, 3 L", 100, 5000, 3, JUMPS, .over_second = 0.25, .over_minute = 0.015,
        .unused = 0.015),
    ROW("1,000 routers, 0.9 L", 1000, 20000, 0.9, JUMPS, .throttled = 0.015),
    ROW("1,000 routers, 3 L", 1000, 20000, 3, JUMPS, .over_second = 0.3, .over_minute = 0.02,
        .unused = 0.02),
    ROW("100, 5 % of messages lost", 100, 5000, 3, JUMPS, .over_second = 0.7, .over_minute = 0.02,
        .loss = 5),
    ROW("100, clocks 5 % fast", 100, 5000, 3, JUMPS, .over_second = 0.25, .over_minute = 0.02,
        .fast = 5),
    ROW("100, one restarts each second", 100, 5000, 3, JUMPS, .over_second = 0.3,
        .over_minute = 0.02, .restart_ms = 1000),
    ROW("8, one restarts each 4 s", 8, 1000, 3, EVEN, .over_second = 0.3, .over_minute = 0.02,
        .restart_ms = 4000),
    ROW("100, a gac of three dies", 100, 5000, 3, JUMPS, .over_second = 0.3, .over_minute = 0.02,
        .gac_dies_s = 30),
    ROW("100, all four troubles", 100, 5000, 3, JUMPS, .over_second = 0.7, .over_minute = 0.02,
        .loss = 5, .fast = 5, .restart_ms = 1000, .gac_dies_s = 30),
    ROW("no gac, 0.9 L, even", 100, 5000, 0.9, EVEN, .throttled = 0.01, NO_GAC),
    ROW("no gac, 0.9 L, zipfian", 100, 5000, 0.9, ZIPF, .throttled = 0.45, NO_GAC),
    ROW("no gac, 0.9 L, it jumps", 100, 5000, 0.9, JUMPS, .throttled = 0.75, NO_GAC),
    ROW("no gac, 3 L, even", 100, 5000, 3, EVEN, .over_second = 2.25, NO_GAC),
    ROW("no gac, 10 L, it jumps", 100, 1000, 10, JUMPS, .over_minute = 2.25, NO_GAC),
    ROW("gacs come back, 0.9 L", 100, 5000, 0.9, EVEN, .unused = 0.14, .away_from_s = 30,
        .away_to_s = 90),
    ROW("10 units, 10 routers, 3 L", 10, 10, 3, EVEN, .over_minute = 0.15),
    ROW("20 s of L saved, a gac dies", 10, 1000, 3, EVEN, .over_all = 0.24, .saved_ms = 20000,
        .gac_dies_s = 25),
};

size_t sim_load_row_count(void) {
    return sizeof rows / sizeof rows[0];
}

const struct sim_load_row *sim_load_row(size_t index) {
    return index < sim_load_row_count() ? &rows[index] : NULL;
}

struct quota_limit sim_load_limit(const struct sim_load_row *row) {
    return (struct quota_limit){row->limit * QUOTA_UNIT_MU, row->saved_ms ? row->saved_ms : 250};
}

static unsigned seconds_of(const struct sim_load_row *row) {
    return row->seconds ? row->seconds : 125;
}

uint64_t sim_load_ticks(const struct sim_load_row *row) {
    return (uint64_t)seconds_of(row) * SIM_LOAD_TICKS_PER_S;
}

/* ---- faults */

bool sim_load_gac_is_dead(const struct sim_load_row *row, size_t gac, uint64_t tick) {
    uint64_t turn = row->gac_dies_s ? tick / SIM_LOAD_TICKS_PER_S / row->gac_dies_s : 0;
    return turn > 0 && turn % SIM_LOAD_GACS == gac;
}

bool sim_load_gacs_are_away(const struct sim_load_row *row, uint64_t tick) {
    uint64_t second = tick / SIM_LOAD_TICKS_PER_S;
    return second >= row->away_from_s && second < row->away_to_s;
}

bool sim_load_router_restarts(const struct sim_load_row *row, uint64_t tick) {
    return row->restart_ms && tick % row->restart_ms == 0;
}

/* ---- requests */

struct source {
    double rate;   /* requests per second */
    double next_s; /* when the next one comes */
};

struct sim_load {
    const struct sim_load_row *row;
    bool (*admit)(void *user, size_t router);
    void *user;
    struct tc_prng prng;
    uint64_t asked, refused; /* among the checked requests */
    double admitted[SECONDS_MAX * SLICES_PER_S];
    struct source sources[]; /* one for each router */
};

/* Return router i's fraction of the total demand after this many jumps. */
static double part_of(const struct sim_load_row *row, size_t i, size_t jumps) {
    size_t count = row->routers, tenth = count < 10 ? 1 : count / 10;
    if (row->shape == SIM_LOAD_EVEN)
        return 1 / (double)count;
    if (row->shape == SIM_LOAD_JUMPS)
        return i / tenth == jumps % (count / tenth) ? 1 / (double)tenth : 0;
    if (row->shape == SIM_LOAD_GREEDY)
        return (i == 0 ? 5 : 0.05) / row->wanted;
    double harmonic = 0;
    for (size_t k = 1; k <= count; k++)
        harmonic += 1 / (double)k;
    return 1 / (double)((i + jumps * tenth) % count + 1) / harmonic;
}

static double gap_s(struct sim_load *l, double rate) {
    double u = (double)(tc_prng_below(&l->prng, UINT32_MAX) + 1) / UINT32_MAX;
    return rate > 0 ? -log(u) / rate : INFINITY;
}

static void move_demand(struct sim_load *l, size_t jumps) {
    for (size_t i = 0; i < l->row->routers; i++) {
        double rate = (double)l->row->limit * l->row->wanted * part_of(l->row, i, jumps);
        l->sources[i] = (struct source){rate, (double)(jumps * JUMP_S) + gap_s(l, rate)};
    }
}

struct sim_load *sim_load_new(const struct sim_load_row *row, uint64_t seed,
                              bool (*admit)(void *user, size_t router), void *user) {
    struct sim_load *l = calloc(1, sizeof *l + row->routers * sizeof l->sources[0]);
    TC_ASSERT(l != NULL && seconds_of(row) <= SECONDS_MAX);
    l->row = row;
    l->admit = admit;
    l->user = user;
    l->prng = tc_prng(seed ^ 0x6c6f6164);
    move_demand(l, 0);
    return l;
}

void sim_load_free(struct sim_load *l) {
    free(l);
}

static bool is_checked(const struct sim_load_row *row, size_t router, uint64_t tick) {
    return tick >= WARM_S * SIM_LOAD_TICKS_PER_S && (row->shape != SIM_LOAD_GREEDY || router > 0) &&
           (row->away_to_s == 0 || sim_load_gacs_are_away(row, tick));
}

void sim_load_offer(struct sim_load *l, uint64_t tick) {
    double now_s = (double)tick / SIM_LOAD_TICKS_PER_S;
    if (tick % (JUMP_S * SIM_LOAD_TICKS_PER_S) == 0)
        move_demand(l, tick / (JUMP_S * SIM_LOAD_TICKS_PER_S));
    for (size_t i = 0; i < l->row->routers; i++)
        for (struct source *s = &l->sources[i]; s->next_s <= now_s;
             s->next_s += gap_s(l, s->rate)) {
            bool admitted = l->admit(l->user, i), checked = is_checked(l->row, i, tick);
            l->asked += checked;
            l->refused += checked && !admitted;
            l->admitted[tick * SLICES_PER_S / SIM_LOAD_TICKS_PER_S] += admitted;
        }
}

/* ---- verdict */

/* Return the largest excess over the limit in any window, as a fraction of the limit. */
static double most_over(const struct sim_load *l, unsigned window_s) {
    double sum = 0, most = 0;
    size_t window = window_s * SLICES_PER_S;
    for (size_t i = WARM_S * SLICES_PER_S; i < seconds_of(l->row) * SLICES_PER_S; i++) {
        sum += l->admitted[i];
        if (i >= WARM_S * SLICES_PER_S + window)
            sum -= l->admitted[i - window];
        most = sum > most ? sum : most;
    }
    return most / (double)l->row->limit / window_s - 1;
}

static bool check_bound(const char *what, double value, double bound) {
    if (bound == 0 || value <= bound)
        return true;
    printf("  %s: %.2f %%, at most %.2f %% allowed\n", what, 100 * value, 100 * bound);
    return false;
}

void sim_load_print_head(void) {
    printf("%-32s %10s %10s %10s %10s %8s\n", "", "throttled", "over 1 s", "over 60 s", "unused",
           "asks/s");
}

bool sim_load_check(const struct sim_load *l, uint64_t asks) {
    const struct sim_load_row *row = l->row;
    unsigned seconds = seconds_of(row);
    double throttled = (double)l->refused / (double)(l->asked + 1);
    double unused = -most_over(l, seconds - WARM_S);
    double second = most_over(l, 1), minute = most_over(l, 60);
    printf("%-32s %8.2f %% %+8.1f %% %+8.2f %% %8.2f %% %8.0f\n", row->name, 100 * throttled,
           100 * second, 100 * minute, 100 * unused, (double)asks / seconds);
    bool fine = check_bound("throttled", throttled, row->throttled);
    fine = check_bound("over in a second", second, row->over_second) && fine;
    fine = check_bound("over in a minute", minute, row->over_minute) && fine;
    fine = check_bound("over in all", -unused, row->over_all) && fine;
    return check_bound("unused", unused, row->unused) && fine;
}
