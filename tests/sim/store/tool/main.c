/* tercet-sim-store: runs seeds of the store simulator, or replays one. Exits with 0 if all seeds
 * pass. A failing seed is run a second time to print the end of its trace. */
#include "base/mutant.h"
#include "base/probe.h"
#include "sim/store/scenario.h"
#include "sim/store/world.h"

#include <getopt.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum {
    TAIL_LINES = 60,
    LINE_BYTES = 600,
};

struct tail {
    char lines[TAIL_LINES][LINE_BYTES];
    uint64_t count;
    bool all;
};

struct options {
    uint64_t from;
    uint64_t seeds;
    uint64_t stride;
    bool trace;
    bool probes;
    bool one_failure; /* stop at the first failure, which means the mutant is caught */
};

struct totals {
    uint64_t seeds, failures, simulated_ns, events, ops, acked, unknown, faults, restarts;
    uint64_t snapshots, damage, trimmed, lost, wiped, moves, joins, heals, splits, merges, restored;
    uint64_t indexes, rows;
};

static uint64_t current_seed;
static const struct world_scenario *scenario; /* NULL: none */
static struct tail *abort_tail;

static void keep_line(void *user, const char *line) {
    struct tail *t = user;
    if (t->all)
        puts(line);
    else
        snprintf(t->lines[t->count % TAIL_LINES], LINE_BYTES, "%s", line);
    t->count++;
}

static void print_replay_command(uint64_t seed) {
    printf("  replay: ./dev sim --store --seed %" PRIu64, seed);
    if (scenario)
        printf(" --scenario %s", scenario->name);
    if (tc_mutant)
        printf(" --mutant %s", tc_mutant);
    puts(" --trace");
}

static void print_tail(const struct tail *t) {
    uint64_t first = t->all ? t->count : t->count > TAIL_LINES ? t->count - TAIL_LINES : 0;
    for (uint64_t i = first; i < t->count; i++)
        printf("    %s\n", t->lines[i % TAIL_LINES]);
}

/* Print the seed before a failed assertion ends the process. */
static void on_abort(int signal_number) {
    (void)signal_number;
    if (abort_tail)
        print_tail(abort_tail);
    printf("FAIL seed %" PRIu64 ": an assertion failed\n", current_seed);
    print_replay_command(current_seed);
    fflush(stdout);
    _exit(1);
}

static void add_result(struct totals *t, const struct world_result *r) {
    t->seeds++;
    t->failures += !r->ok;
    t->simulated_ns += r->simulated_ns;
    t->events += r->event_count;
    t->ops += r->op_count;
    t->acked += r->acked_count;
    t->unknown += r->unknown_count;
    t->faults += r->fault_count;
    t->restarts += r->restart_count;
    t->snapshots += r->snapshot_count;
    t->damage += r->damage_count;
    t->trimmed += r->trimmed_count;
    t->lost += r->lost_count;
    t->wiped += r->wiped_count;
    t->moves += r->move_count;
    t->joins += r->join_count;
    t->heals += r->heal_count;
    t->splits += r->split_count;
    t->merges += r->merge_count;
    t->restored += r->restored_count;
    t->indexes += r->indexed;
    t->rows += r->row_count;
}

static void report_failure(uint64_t seed, const struct world_result *r, struct tail *tail) {
    printf("FAIL seed %" PRIu64 ": %s\n", seed, r->failure);
    tail->count = 0;
    (void)world_run(scenario, seed, keep_line, tail);
    print_tail(tail);
    print_replay_command(seed);
    fflush(stdout);
}

static void run_seed(uint64_t seed, const struct options *o, struct totals *t) {
    static struct tail tail;
    current_seed = seed;
    tail = (struct tail){.all = o->trace};
    abort_tail = o->trace ? NULL : &tail;
    struct world_result r = world_run(scenario, seed, o->trace ? keep_line : NULL, &tail);
    add_result(t, &r);
    if (o->trace)
        printf("seed %" PRIu64 ": %s, hash %016" PRIx64 "\n", seed, r.ok ? "ok" : r.failure,
               r.hash);
    else if (!r.ok)
        report_failure(seed, &r, &tail);
}

/* Probes that several hundred seeds must reach. A probe that none reaches shows a gap in the
 * workload. */
static const char *const required_probes[] = {
    "sim: a disk is lost in a run with splits or merges",
    "sim: a disk is lost between a seal and its merge",
    "sim: a replica moves so that two groups can merge",
    "sim: the members of several groups change concurrently",
    "sim: a disk gets full",
    "lsm: a merge combines runs",
    "lsm: a merge rewrites the base",
    "lsm: a run could not be written",
    "store: a compaction is abandoned",
    "store: a compaction waits for disk space",
    "store: a start deletes a stray file",
    "store: the log is applied as fast as runs are compacted",
    "sim: a write reaches a store whose disk is full",
    "sim: a store accepts writes again",
    "sim: a store asks to be drained because its disk is slow",
    "sim: a replica moves away from a store that asks to be drained",
    "sim: a store no longer asks to be drained",
    "store: an entry that found no room on the disk is applied again",
    "store: a request was parked for too long",
    "store: a row changed ahead of a paused scan",
    "store: applying waits for a page",
    "store: an old key generation is dropped",
    "wal deletes an outdated segment",
    "store: a message waits for its entries to be read",
};

enum {
    REQUIRED_COUNT = sizeof required_probes / sizeof required_probes[0],
    REQUIRED_SEEDS = 500, /* fewer seeds may miss a probe */
};

static void print_probe(void *user, const struct tc_probe *p) {
    bool *reached = user;
    printf("  probe %10" PRIu64 "  %s\n", p->count, p->name);
    for (size_t i = 0; i < REQUIRED_COUNT; i++)
        reached[i] = reached[i] || (p->count && strcmp(required_probes[i], p->name) == 0);
}

/* Print all probes. Returns false if a required one was not reached. */
static bool report_probes(uint64_t seeds) {
    bool reached[REQUIRED_COUNT] = {false}, all = true;
    tc_probe_each(print_probe, reached);
    for (size_t i = 0; i < REQUIRED_COUNT && seeds >= REQUIRED_SEEDS && scenario == NULL; i++) {
        if (!reached[i])
            printf("  probe          0  %s  NOT REACHED\n", required_probes[i]);
        all = all && reached[i];
    }
    return all;
}

static double seconds_now(void) {
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static void print_summary(const struct totals *t, double real_s) {
    double sim_s = (double)t->simulated_ns / 1e9;
    printf(
        "store: %" PRIu64 " seeds, %.0f s simulated in %.1f s (x%.0f), %" PRIu64 " failures; "
        "%" PRIu64 " operations (%" PRIu64 " acknowledged, %" PRIu64 " unknown), %" PRIu64
        " faults, %" PRIu64 " restarts, %" PRIu64 " snapshots, %" PRIu64 " damaged, %" PRIu64
        " disks abandoned, %" PRIu64 " entries trimmed, %" PRIu64 " disks lost, %" PRIu64
        " moves, %" PRIu64 " log replicas joined, %" PRIu64 " healed, %" PRIu64 " splits, %" PRIu64
        " merges, %" PRIu64 " entries restored, %" PRIu64 " indexes with %" PRIu64 " rows\n",
        t->seeds, sim_s, real_s, sim_s / (real_s > 0 ? real_s : 1), t->failures, t->ops, t->acked,
        t->unknown, t->faults, t->restarts, t->snapshots, t->damage, t->lost, t->trimmed, t->wiped,
        t->moves, t->joins, t->heals, t->splits, t->merges, t->restored, t->indexes, t->rows);
}

[[noreturn]] static void usage(void) {
    fputs("usage: tercet-sim-store [--seeds N] [--seed FIRST] [--stride K] [--scenario NAME]\n"
          "                        [--mutant NAME] [--trace] [--probes]\n"
          "  --seeds N        Run N seeds (default 50, or 1 if --seed is given).\n"
          "  --seed FIRST     Start at this seed (default 1).\n"
          "  --stride K       Run every K-th seed (default 1).\n"
          "  --mutant NAME    Enable a mutant listed in tests/sim/store/mutants.txt and stop at\n"
          "                   the first failure. Requires tercet-sim-store_mutant.\n"
          "  --trace          Print every trace line.\n"
          "  --probes         Print how often each rare branch was reached.\n"
          "  --scenario NAME  Concentrate on one kind of failure:\n",
          stderr);
    for (const struct world_scenario *s = world_scenarios; s->name; s++)
        fprintf(stderr, "    %-18s %s\n", s->name, s->summary);
    exit(2);
}

static void set_mutant(const char *name) {
#ifdef TC_MUTANTS
    tc_mutant = name;
#else
    fprintf(stderr, "tercet-sim-store cannot enable mutant %s; use tercet-sim-store_mutant\n",
            name);
    exit(2);
#endif
}

static void parse_option(struct options *o, int opt) {
    switch (opt) {
    case 'n':
        o->seeds = strtoull(optarg, NULL, 10);
        break;
    case 's':
        o->from = strtoull(optarg, NULL, 10);
        break;
    case 'k':
        o->stride = strtoull(optarg, NULL, 10);
        break;
    case 't':
        o->trace = true;
        break;
    case 'p':
        o->probes = true;
        break;
    case 'c':
        scenario = world_scenario_find(optarg);
        if (scenario == NULL)
            usage();
        break;
    case 'm':
        set_mutant(optarg);
        o->one_failure = true;
        break;
    default:
        usage();
    }
}

static struct options parse_options(int argc, char **argv) {
    static const struct option table[] = {
        {"seeds", required_argument, NULL, 'n'},  {"seed", required_argument, NULL, 's'},
        {"stride", required_argument, NULL, 'k'}, {"trace", no_argument, NULL, 't'},
        {"probes", no_argument, NULL, 'p'},       {"scenario", required_argument, NULL, 'c'},
        {"mutant", required_argument, NULL, 'm'}, {NULL, 0, NULL, 0}};
    struct options o = {.stride = 1};
    int opt;
    while ((opt = getopt_long(argc, argv, "", table, NULL)) != -1)
        parse_option(&o, opt);
    if (optind != argc || o.stride == 0)
        usage();
    if (o.seeds == 0)
        o.seeds = o.from ? 1 : 50;
    if (o.from == 0)
        o.from = 1;
    return o;
}

int main(int argc, char **argv) {
    struct options o = parse_options(argc, argv);
    struct totals t = {0};
    double began = seconds_now();
    signal(SIGABRT, on_abort);
    for (uint64_t i = 0; i < o.seeds; i++) {
        run_seed(o.from + i * o.stride, &o, &t);
        if (o.one_failure && t.failures)
            break;
    }
    print_summary(&t, seconds_now() - began);
    bool reached = !o.probes || report_probes(o.seeds);
    return t.failures > 0 || !reached;
}
