/* Writes the files that list the daemons of all machines. They follow each machine's tercet.conf,
 * including the operator's edits, and every run replaces them.
 *
 *   DIRECTORY/HOST/daemons         for `tercet status`
 *   DIRECTORY/haproxy.cfg          if the cluster has a load balancer
 *   DIRECTORY/prometheus.yml       if one Prometheus can reach every admin port
 *   DIRECTORY/tercet.targets.yml   the daemons that this Prometheus scrapes
 */
#ifndef TC_CLI_SETUP_INIT_LISTS_H
#define TC_CLI_SETUP_INIT_LISTS_H

#include "init_files.h"

#define INIT_HAPROXY_FILE "haproxy.cfg"
#define INIT_TARGETS_FILE "tercet.targets.yml"

/* `machines` has one element per machine of the plan. Failures are reported on standard error. */
TC_MUST_USE tc_err init_lists_write(const struct plan *p, const struct init_machine *machines);

#endif
