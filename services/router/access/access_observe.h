/* Reports finished DynamoDB requests to the audit log and the metrics. */
#ifndef TC_ROUTER_ACCESS_OBSERVE_H
#define TC_ROUTER_ACCESS_OBSERVE_H

#include "router/api/api.h"
#include "router/audit/audit.h"

/* Call this from api_observer.done. `audit` may be NULL. */
void access_observe(struct audit *audit, struct daemon_metric *denied_total,
                    const struct api_request *req, enum api_error error);

#endif
