/* The planner's blocking requests to the checkpoint table (stream/trigger/lease.h). Errors are
 * those of api_request, which logs them. */
#ifndef TC_SERVICES_TRIGGER_SHELL_CHECKPOINTS_H
#define TC_SERVICES_TRIGGER_SHELL_CHECKPOINTS_H

#include "shell_api.h"
#include "stream/trigger/plan.h"

/* Read all rows into `watch`. TC_ENOTFOUND means that the table is absent or still being created.
 */
TC_MUST_USE tc_err checkpoints_scan(struct api_session *api, struct trigger_watch *watch);
/* Succeeds if the table exists already. */
TC_MUST_USE tc_err checkpoints_create_table(struct api_session *api);
TC_MUST_USE tc_err checkpoints_write_heartbeat(struct api_session *api);
TC_MUST_USE tc_err checkpoints_delete(struct api_session *api, const struct trigger_key *key);

#endif
