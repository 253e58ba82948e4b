/* The slow-reads scenario: all reads from all disks hang for three seconds while the items of one
 * group are in memory and those of another are not. No leader may be lost, and the first group must
 * answer every read at once. */
#ifndef TC_SIM_STORE_FAULTS_SLOW_READS_H
#define TC_SIM_STORE_FAULTS_SLOW_READS_H

#include "sim/store/swarm.h"

struct world;

void world_slow_reads_adjust(struct world_swarm *s);
bool world_slow_reads_run(struct world *w);

#endif
