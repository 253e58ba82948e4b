/* admission: runs the load patterns (rows) of sim/quota/load.h on the real daemon code.
 *
 * Three gacs run as in any cluster, and there are no storage nodes. One more process hosts all
 * routers. Each router is an instance of lib/cluster/admit with its own thread and its own
 * streams to the gacs, and decides whether to admit writes of one unit.
 *
 * Seed 1 runs the first row, seed 2 the second, and so on cyclically. If a row has a gac outage,
 * the gacs are killed in odd cycles and paused in even ones. Streams never lose messages, so a
 * row's lost messages arrive after their deadline instead.
 *
 * The gac-outage scenario runs one row of its own with every seed. It checks the bound on admitted
 * requests when routers that have been idle first use a table while no gac responds.
 */
#ifndef TC_SIM_SUITE_ADMISSION_H
#define TC_SIM_SUITE_ADMISSION_H

#include "sim/suite/suite.h"

/* Start the processes, run the seed's row, and print and check its results. */
void suite_admission_run(struct suite *s);

#endif
