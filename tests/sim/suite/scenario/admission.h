/* admission: the rows of sim/quota/load.h on the daemons' own code.
 *
 * Three gacs run as in every cluster. One more process stands for all routers: each of them is the
 * router's admission (services/router/admit) with its own thread and its own streams to the gacs,
 * and is asked whether a write of one unit may pass. There is no storage.
 *
 * Seed 1 is the first row, seed 2 the second, and after the last one they begin again. Where no gac
 * answers, they are killed in the first round and stand still in the second, and so on in turns.
 * A stream loses no message: those that a row calls lost come after their deadline.
 */
#ifndef TC_SIM_SUITE_ADMISSION_H
#define TC_SIM_SUITE_ADMISSION_H

#include "sim/suite/suite.h"

/* Lays the processes out, runs the seed's row, prints its figures and judges them. */
void suite_admission_run(struct suite *s);

#endif
