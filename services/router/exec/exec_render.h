/* Moves the rendering of a response that was collected from many parts to the pool. */
#ifndef TC_ROUTER_EXEC_RENDER_H
#define TC_ROUTER_EXEC_RENDER_H

#include "router/exec/exec_private.h"

/* Call `render` with op->state: at once if the items are small, and otherwise in a turn of the
 * table. No other thread may be working on the op. */
void exec__render(struct exec_op *op, uint64_t table_id, size_t item_bytes,
                  void (*render)(void *state));

#endif
