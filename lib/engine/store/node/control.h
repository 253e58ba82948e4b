/* The control requests that wait for a file to be saved; see store_control.h. */
#ifndef TC_ENGINE_STORE_NODE_CONTROL_H
#define TC_ENGINE_STORE_NODE_CONTROL_H

#include "engine/store/store_private.h"

/* Continue the requests that waited for the group's descriptor, or for the node directory if
 * `group_id` is 0. If the save failed, they fail with its error `err`. */
void store__control_resume(struct store *s, uint64_t group_id, tc_err err);

#endif
