/* The availability that clients see now. Routers cannot measure it, because they do not count the
 * requests that never reach them. */
#ifndef TC_CONSOLE_VIEWS_AVAILABILITY_H
#define TC_CONSOLE_VIEWS_AVAILABILITY_H

#include "cluster/status/status.h"

/* Return the share of the canaries' recent probes that succeeded: through the load balancers, or
 * without one, through the best router. The result is 0 in an outage. It is NAN if there were no
 * probes, or if they all succeeded although the cluster is not known to serve every table. */
double availability_of_clients(const struct status *s);

#endif
