/* tercet-sim-suite: simulates whole clusters, each seed in a child process.
 *
 * Exits with 0 if every seed passes. For a failing seed it prints the command that replays it.
 */
#include "base/minmax.h"
#include "base/mutant.h"
#include "sim/quota/load.h"
#include "sim/suite/scenario/scenario.h"
#include "sim/suite/tool/probes.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

struct options {
    uint64_t from, seeds;
    const char *lasts; /* NULL: the scenario chooses */
    bool trace;
    const char *mutant;
    enum suite_scenario scenario;
    bool probes;
    bool twice; /* run each seed a second time and compare the hashes */
};

struct totals {
    uint64_t seeds, failures;
    struct suite_result sum;
};

static const struct option longs[] = {
    {"seed", required_argument, NULL, 's'},     {"seeds", required_argument, NULL, 'n'},
    {"trace", no_argument, NULL, 't'},          {"mutant", required_argument, NULL, 'm'},
    {"scenario", required_argument, NULL, 'c'}, {"twice", no_argument, NULL, '2'},
    {"probes", no_argument, NULL, 'p'},         {"lasts", required_argument, NULL, 'l'},
    {"help", no_argument, NULL, 'h'},           {0}};

static int print_usage(FILE *to, int code) {
    fprintf(to,
            "usage: tercet-sim-suite [--seeds N] [--seed FIRST] [--trace] [--twice]\n\n"
            "Simulate whole clusters. The real daemons run under a deterministic scheduler, with\n"
            "simulated disks, clocks and network, and are killed, paused and partitioned.\n\n"
            "  --seeds N   number of seeds to run (default 1)\n"
            "  --seed S    first seed (default 1)\n"
            "  --trace     print the faults and the daemons' log lines\n"
            "  --mutant M  enable mutant M and stop at the first failure (tercet-sim-suite_mutant "
            "only)\n"
            "  --scenario NAME  one-way, rolling, hanging-disk, slow-reads, overload: one fault\n"
            "                   stores: random faults, with two stores in each storage process\n"
            "                   bank: random faults, with transactions\n"
            "                   restore: random faults, with point-in-time restores\n"
            "                   streams: random faults, with consumers of streams\n"
            "                   global: a global table in two or three regions\n"
            "                   admission: gacs and up to 1,000 routers; each seed is one load "
            "pattern\n"
            "                   bit-flips: a flipped bit at each hop of each kind of request\n"
            "                   gac-outage: idle routers get traffic while all gacs are down\n"
            "                   lifetime: 400 days of tables, backups, restores and disasters\n"
            "  --lasts S   inject faults for S seconds of simulated time\n"
            "  --probes    list the rare branches reached; fail if a required one was not\n"
            "  --twice     run each seed twice; fail unless both runs are identical\n");
    return code;
}

/* _Exit() skips the destructor that writes gcov's counters, so call it directly. The public
 * __gcov_dump() would lock a mutex, and mutexes are simulated in this program. */
static void dump_counters(void) {
#ifdef SUITE_COVERAGE
    extern void __gcov_exit(void);
    __gcov_exit();
#endif
}

/* Run a seed in a child process, because killed daemons cannot free their memory. Return false
 * if the child crashed. */
static bool run_child(const struct options *o, uint64_t seed, bool trace,
                      struct suite_result *ret) {
    int pipes[2];
    if (pipe(pipes) != 0)
        return false;
    fflush(stdout);
    pid_t child = fork();
    if (child == 0) {
        close(pipes[0]);
        struct suite_result r = suite_run(seed, o->scenario, trace);
        fflush(stdout);
        if (write(pipes[1], &r, sizeof r) != (ssize_t)sizeof r)
            _Exit(1);
        probes_write(pipes[1]);
        dump_counters();
        _Exit(0);
    }
    close(pipes[1]);
    size_t got = 0;
    for (ssize_t n; got < sizeof *ret; got += (size_t)n)
        if ((n = read(pipes[0], (char *)ret + got, sizeof *ret - got)) <= 0)
            break;
    probes_read(pipes[0]);
    close(pipes[0]);
    int status = 0;
    (void)waitpid(child, &status, 0);
    return got == sizeof *ret;
}

static void add_result(struct totals *t, const struct suite_result *r) {
    struct suite_result *s = &t->sum;
    t->seeds++;
    s->simulated_ns += r->simulated_ns;
    s->events += r->events;
    s->switches += r->switches;
    s->messages += r->messages;
    s->faults += r->faults;
    s->kills += r->kills;
    s->ops += r->ops;
    s->unknowns += r->unknowns;
    s->undecided += r->undecided;
    s->reshapes += r->reshapes;
    s->timeout_elections += r->timeout_elections;
    s->transfer_elections += r->transfer_elections;
    s->stall_ms = max_u64(r->stall_ms, s->stall_ms);
    s->overload_groups += r->overload_groups;
    s->overload_slowest_ms = max_u64(r->overload_slowest_ms, s->overload_slowest_ms);
    s->overload_led_ms = max_u64(r->overload_led_ms, s->overload_led_ms);
}

static void run_seed(const struct options *o, uint64_t seed, struct totals *t) {
    struct suite_result r = {0}, again = {0};
    if (!run_child(o, seed, o->trace, &r)) {
        snprintf(r.failure, sizeof r.failure, "an assertion failed, or the process died");
        r.ok = false;
    } else if (o->twice && (!run_child(o, seed, false, &again) || again.hash != r.hash)) {
        snprintf(r.failure, sizeof r.failure, "two runs differ: %016lx and %016lx",
                 (unsigned long)r.hash, (unsigned long)again.hash);
        r.ok = false;
    }
    add_result(t, &r);
    if (r.ok)
        return;
    t->failures++;
    printf("FAIL seed %lu: %s\n  replay: ./dev sim --suite%s%s --seed %lu%s%s --trace\n",
           (unsigned long)seed, r.failure, o->scenario ? " --scenario " : "",
           o->scenario ? suite_scenario_name(o->scenario) : "", (unsigned long)seed,
           o->lasts ? " --lasts " : "", o->lasts ? o->lasts : "");
}

/* Return false if this program was built without mutants and one is requested. */
static bool set_mutant(const char *name) {
#ifdef TC_MUTANTS
    tc_mutant = name;
    return true;
#else
    return name == NULL;
#endif
}

int __real_clock_gettime(clockid_t clock, struct timespec *ret);

static double now_s(void) {
    struct timespec ts;
    (void)__real_clock_gettime(CLOCK_MONOTONIC, &ts);
    return (double)ts.tv_sec + (double)ts.tv_nsec / 1e9;
}

int main(int argc, char **argv) {
    struct options o = {.from = 1, .seeds = 1};
    struct totals t = {0};
    for (int c; (c = getopt_long(argc, argv, "", longs, NULL)) != -1;) {
        if (c == 's')
            o.from = strtoull(optarg, NULL, 10);
        else if (c == 'n')
            o.seeds = strtoull(optarg, NULL, 10);
        else if (c == 't')
            o.trace = true;
        else if (c == 'm')
            o.mutant = optarg;
        else if (c == 'l')
            o.lasts = optarg;
        else if (c == '2')
            o.twice = true;
        else if (c == 'p')
            o.probes = true;
        else if (c == 'c' && suite_scenario_find(optarg, &o.scenario))
            continue;
        else
            return print_usage(c == 'h' ? stdout : stderr, c == 'h' ? 0 : 2);
    }
    if (o.lasts)
        suite_scenario_set_duration(strtoull(o.lasts, NULL, 10) * SUITE_S);
    if (!set_mutant(o.mutant)) {
        fprintf(stderr,
                "tercet-sim-suite: this build has no mutants; use tercet-sim-suite_mutant\n");
        return 2;
    }
    if (o.scenario == SCENARIO_ADMISSION || o.scenario == SCENARIO_GAC_OUTAGE)
        sim_load_print_head();
    double began = now_s();
    for (uint64_t i = 0; i < o.seeds && !(o.mutant && t.failures);
         i++) /* one failure catches a mutant */
        run_seed(&o, o.from + i, &t);
    double took = now_s() - began;
    const struct suite_result *s = &t.sum;
    printf(
        "suite: %lu of %lu seeds ok, %.0f s simulated in %.1f s (x%.0f), %lu requests completed, "
        "%lu unknown, %lu faults, %lu kills, %lu splits and merges, %lu messages, %lu histories "
        "undecided\n",
        (unsigned long)(t.seeds - t.failures), (unsigned long)t.seeds,
        (double)s->simulated_ns / 1e9, took, (double)s->simulated_ns / 1e9 / took,
        (unsigned long)s->ops, (unsigned long)s->unknowns, (unsigned long)s->faults,
        (unsigned long)s->kills, (unsigned long)s->reshapes, (unsigned long)s->messages,
        (unsigned long)s->undecided);
    if (o.scenario == SCENARIO_OVERLOAD)
        printf("overload: %lu groups, %lu elections, slowest request %lu ms, all groups led "
               "%lu ms after the start\n",
               (unsigned long)s->overload_groups, (unsigned long)s->timeout_elections,
               (unsigned long)s->overload_slowest_ms, (unsigned long)s->overload_led_ms);
    else if (o.scenario == SCENARIO_ONE_WAY || o.scenario == SCENARIO_ROLLING ||
             o.scenario == SCENARIO_HANGING)
        printf("%s: %lu faults, %lu elections after a timeout, %lu after a transfer, longest stall "
               "of a partition %lu ms\n",
               suite_scenario_name(o.scenario), (unsigned long)s->faults,
               (unsigned long)s->timeout_elections, (unsigned long)s->transfer_elections,
               (unsigned long)s->stall_ms);
    bool reached = !o.probes || probes_report(o.scenario);
    return t.failures || !reached ? 1 : 0;
}
