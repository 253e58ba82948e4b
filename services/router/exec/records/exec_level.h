/* Rejects requests for features that a daemon of an older release would misunderstand. */
#ifndef TC_ROUTER_EXEC_LEVEL_H
#define TC_ROUTER_EXEC_LEVEL_H

#include "router/exec/exec_private.h"

/* Call `then` if the cluster's format level is at least `level`, or else respond with an error.
 * `features` is a static plural noun for its message, such as "Streams". */
void exec__require_level(struct exec_op *op, unsigned level, const char *features,
                         void (*then)(struct exec_op *op));

#endif
