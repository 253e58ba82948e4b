/* paged_report: fetches a store's report of all its replicas with several NodeInfo calls.
 *
 * Use it if the request for the full report fails with TC_ELIMIT, because the response does not fit
 * in a message. The store's census lists the groups, whose reports are then requested by id. This
 * repeats until the census has no new group, so a concurrent split or merge hides no key range.
 */
#ifndef TC_ENGINE_SYSTEM_PAGED_REPORT_H
#define TC_ENGINE_SYSTEM_PAGED_REPORT_H

#include "proto/call.h"

/* Return the report with its replicas sorted by group id, or NULL if any part is unavailable. It
 * has no digest. The caller frees it with tercet__pb__node_info_reply__free_unpacked. */
Tercet__Pb__NodeInfoReply *paged_report_fetch(struct proto_target store,
                                              struct tc_slice failed_request);

#endif
