/* shell_availability: counts item requests and failures per table
 * (docs/operating/availability.md), and adds them to the history of traffic. */
#ifndef TC_SERVICES_ROUTER_SHELL_AVAILABILITY_H
#define TC_SERVICES_ROUTER_SHELL_AVAILABILITY_H

#include "metrics.h"
#include "router/exec/exec.h"
#include "telemetry/availability/reporter/reporter.h"

/* A batch or a transaction counts once for each of its tables. This function is thread-safe.
 * `reporter` may be NULL. */
void availability_observe(const struct exec *exec, struct availability_reporter *reporter,
                          const struct api_request *req, enum api_error error, uint64_t took_ns);

#endif
