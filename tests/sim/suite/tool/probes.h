/* probes: counts the rare branches that the daemons reached (base/probe.h) across all seeds. */
#ifndef TC_SIM_SUITE_TOOL_PROBES_H
#define TC_SIM_SUITE_TOOL_PROBES_H

#include "sim/suite/suite.h"

/* In the child process: write its probe counts to fd. */
void probes_write(int fd);
/* In the parent process: read a child's counts until end of file, and add them to the totals. */
void probes_read(int fd);
/* Print the totals. Return false if a required probe was never reached. */
bool probes_report(enum suite_scenario scenario);

#endif
