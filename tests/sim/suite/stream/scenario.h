/* The streams scenario: consumers read two busy tables under random faults, splits and merges.
 *
 *   scenario.c   the course of a run, and its final checks
 *   owner.c      creates the tables, disables and enables their streams, and deletes one table
 *   writer.c     every kind of write
 *
 * The lifetime scenario also uses feed.h, consumer.h and history.h.
 */
#ifndef TC_SIM_SUITE_STREAM_SCENARIO_H
#define TC_SIM_SUITE_STREAM_SCENARIO_H

#include "sim/suite/suite.h"

/* Start a cluster, and run the whole scenario. */
void suite_streams_run(struct suite *s);
/* Called with each line that the archiver logs. */
void suite_streams_archiver_log(const char *text);

#endif
