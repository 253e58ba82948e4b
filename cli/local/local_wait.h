/* Waiting until a local cluster that was just started can serve every operation. */
#ifndef TC_CLI_LOCAL_LOCAL_WAIT_H
#define TC_CLI_LOCAL_LOCAL_WAIT_H

#include "layout.h"

/* Wait until every daemon is ready. Returns false, after printing an error, if the routers do not
 * become ready. Another daemon that has exited or stays unready causes only a warning, because a
 * damaged cluster must run in order to be repaired. */
bool local_wait_ready(const struct layout *l);

#endif
