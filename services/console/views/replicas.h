/* The stores' reports on the replicas of a table or index. */
#ifndef TC_CONSOLE_VIEWS_REPLICAS_H
#define TC_CONSOLE_VIEWS_REPLICAS_H

#include "console/views/view.h"
#include "proto/storage.pb-c.h"

/* Send the request to every store. The replies are in v->arena. A reply that exceeds a message is
 * fetched in pages and then also lists the store's other groups, which the caller must skip. */
struct roster_members replicas_request(struct view *v, const Tercet__Pb__NodeInfoRequest *request);

#endif
