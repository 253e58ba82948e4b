/* The planner's thread keeps one runner for each trigger, assigns shards to the runners, and
 * deletes old checkpoints. Without triggers, it only reads the catalog every 4 seconds. */
#ifndef TC_SERVICES_TRIGGER_SHELL_PLANNER_H
#define TC_SERVICES_TRIGGER_SHELL_PLANNER_H

#include "rpc/rpc.h"
#include "shell_context.h"

struct planner;

/* Does not wait for the cluster. */
TC_MUST_USE tc_err planner_start(struct context *c, struct rpc *rpc, struct planner **ret_planner);
/* Append the JSON for /status. Any thread may call this. */
void planner_status(struct planner *p, struct tc_buf *ret_json);
/* Stop all threads and free the planner. NULL is a no-op. */
void planner_stop(struct planner *p);

#endif
