/* crowd: a cluster with some thousand idle groups ends whole (killed, in every other seed drained)
 * and starts again on machines that leave its storage nodes a small share of a CPU (cpu.c). A few
 * clients go on using a handful of the tables.
 *
 * Judged: no request takes longer than SLOWEST_MAX_MS, from the first try to success; elections
 * stay within a small multiple of the groups, so no storm feeds itself; no disk is called slow;
 * once the machines are idle again every group has a leader within LED_MAX_NS.
 */
#ifndef TC_SIM_SUITE_OVERLOAD_H
#define TC_SIM_SUITE_OVERLOAD_H

#include "sim/suite/suite.h"

void suite_overload_swarm(struct suite *s);
void suite_overload_run(struct suite *s);

#endif
