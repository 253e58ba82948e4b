/* Submits and reads requests to split or merge groups. Autoadmin executes them (lib/core/reshape).
 * Calls block, like all catalog calls. */
#ifndef TC_CLUSTER_CATALOG_RESHAPE_H
#define TC_CLUSTER_CATALOG_RESHAPE_H

#include "cluster/catalog/catalog.h"
#include "proto/system.pb-c.h"

/* Record a split or merge request at step RESHAPE_ASKED, stamped with the current time.
 *    Errors   TC_EBUSY  one of the groups is part of an unfinished or concurrent request
 *             and the errors of catalog_read and catalog_write */
TC_MUST_USE tc_err catalog_reshape_submit(struct catalog *c, const Tercet__Pb__ReshapeOrder *order);
/* Read the split or merge request of a group. The caller frees *ret_order, which is NULL if the
 * group has no request. */
TC_MUST_USE tc_err catalog_reshape_read(struct catalog *c, uint64_t group_id,
                                        Tercet__Pb__ReshapeOrder **ret_order);
/* Return true if the request has reached a final step. */
bool catalog_reshape_is_closed(const Tercet__Pb__ReshapeOrder *order);
/* Format the name of a request's record: the group ID as 20 decimal digits. */
void catalog_reshape_record_name(uint64_t group_id, char ret_name[24]);

#endif
