/* The scenes of tercet-sim-capacity. Each prints a table and returns false if a bound is
 * exceeded. */
#ifndef TC_TESTS_SIM_CAPACITY_H
#define TC_TESTS_SIM_CAPACITY_H

#include <stdint.h>

/* core/fair: an overloaded node. */
bool scene_node(uint64_t seed);
/* core/heat: the choice of split points for typical key distributions. */
bool scene_keys(uint64_t seed);
/* core/plan: a table that splits and merges as its load changes. */
bool scene_growth(uint64_t seed);
/* core/plan: one day of balancing leaders and replicas by load. */
bool scene_balance(uint64_t seed);

/* Return true if value <= bound. Otherwise print both. */
bool capacity_within(const char *what, double value, double bound);

#endif
