/* tercet-sim-capacity: tests throttling, splitting and balancing (core/fair, core/heat, core/plan)
 * in simulated time, under loads drawn from a seed. Each row of output has bounds that must hold.
 * --mutant NAME enables a mutant of mutants.txt. */
#include "base/mutant.h"
#include "capacity.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct {
    const char *name;
    bool (*run)(uint64_t seed);
} scenes[] = {
    {"node", scene_node},
    {"keys", scene_keys},
    {"growth", scene_growth},
    {"balance", scene_balance},
};

bool capacity_within(const char *what, double value, double bound) {
    if (value <= bound)
        return true;
    printf("  %s: %.3f, at most %.3f allowed\n", what, value, bound);
    return false;
}

int main(int argc, char **argv) {
    uint64_t seed = 1, seeds = 1;
    const char *only = "";
    for (int i = 1; i + 1 < argc; i += 2) {
        uint64_t value = strtoull(argv[i + 1], NULL, 10);
        if (strcmp(argv[i], "--seed") == 0)
            seed = value;
        else if (strcmp(argv[i], "--seeds") == 0)
            seeds = value;
        else if (strcmp(argv[i], "--scene") == 0)
            only = argv[i + 1];
#ifdef TC_MUTANTS
        else if (strcmp(argv[i], "--mutant") == 0)
            tc_mutant = argv[i + 1];
#endif
        else {
            fprintf(stderr, "usage: tercet-sim-capacity [--seed S] [--seeds N] [--scene NAME]\n");
            return 2;
        }
    }
    for (uint64_t end = seed + seeds; seed < end; seed++)
        for (size_t i = 0; i < sizeof scenes / sizeof scenes[0]; i++)
            if ((only[0] == 0 || strcmp(only, scenes[i].name) == 0) && !scenes[i].run(seed)) {
                printf("FAIL seed %llu: %s\n", (unsigned long long)seed, scenes[i].name);
                return 1;
            }
    return 0;
}
