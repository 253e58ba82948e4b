/* tercet-sim-global: the protocol simulator of global tables (README.md). */
#include "base/mutant.h"
#include "sim/global/world.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

[[noreturn]] static void usage(void) {
    fputs("usage: tercet-sim-global [--seed FIRST] [--seeds N] [--scenario NAME] [--mutant NAME]\n"
          "                         [--trace] [--probes]\n"
          "The scenarios are listed in tests/sim/global/faults.c and scripts.c.\n",
          stderr);
    exit(2);
}

static const char *required(const char *text) {
    if (text == NULL)
        usage();
    return text;
}

static uint64_t number(const char *text) {
    char *end;
    const uint64_t value = strtoull(required(text), &end, 10);
    if (end == text || *end != 0)
        usage();
    return value;
}

static void print_probe(void *user, const struct tc_probe *p) {
    (void)user;
    printf("%10" PRIu64 "  %s\n", p->count, p->name);
}

static void on_abort(int signal_number) {
    (void)signal_number;
    fail("an assertion failed");
}

int main(int argc, char **argv) {
    uint64_t first = 1, count = 1;
    bool traces = false, probes = false;
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--seed") == 0)
            first = number(argv[++i]);
        else if (strcmp(argv[i], "--seeds") == 0)
            count = number(argv[++i]);
        else if (strcmp(argv[i], "--scenario") == 0)
            world.scenario = required(argv[++i]);
        else if (strcmp(argv[i], "--mutant") == 0)
            tc_mutant = required(argv[++i]);
        else if (strcmp(argv[i], "--trace") == 0)
            traces = true;
        else if (strcmp(argv[i], "--probes") == 0)
            probes = true;
        else
            usage();
    }
    if (world.scenario != NULL && !faults_choose())
        usage();
    sigaction(SIGABRT, &(struct sigaction){.sa_handler = on_abort}, NULL);
    for (uint64_t i = 0; i < count; i++)
        run_seed(first + i, world.scenario, traces);
    if (probes)
        tc_probe_each(print_probe, NULL);
    printf("%" PRIu64 " seeds passed, with %" PRIu64 " writes and %" PRIu64 " filled replicas\n",
           count, tc_probe_count("sim: writes"), tc_probe_count("sim: filled replicas"));
    return 0;
}
