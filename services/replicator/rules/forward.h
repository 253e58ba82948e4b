/* Validates an HTTP request that another region wants to have sent to this region's router. The
 * router checks its signature; these rules confine it to the management of one table. */
#ifndef TC_REPLICATOR_FORWARD_H
#define TC_REPLICATOR_FORWARD_H

#include "proto/region.pb-c.h"

/* Names the region that the request came from. A router never forwards such a request again. */
#define FORWARD_ORIGIN_HEADER "X-Tercet-Forwarded"

enum {
    FORWARD_HEAD_BYTES_MAX = 64 << 10,
    FORWARD_BODY_BYTES_MAX = 1 << 20,
};

/* Return NULL if the request may be sent, or else the reason. */
const char *forward_check(const Tercet__Pb__RegionForward *request, const char *table);
/* Like forward_check, for a table that is not shared with the region `from`. Terraform manages a
 * replica through the endpoint of the replica's region, also before it exists and after it is gone.
 * That region may therefore forward DescribeTable, and an UpdateTable that only creates a replica
 * in `from`. */
const char *forward_check_unshared(const Tercet__Pb__RegionForward *request, const char *table,
                                   const char *from);
/* Return false for a header that describes the client's connection, not the request. */
bool forward_keeps_header(const char *name);

#endif
