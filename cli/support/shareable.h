/* Decides which parts of the daemons' reports may leave the cluster in a support bundle.
 *
 * These are allow lists: a new text field or metric label is withheld until shareable.c lists it.
 * The daemons filter their own settings (daemon/rpc/settings.h). */
#ifndef TC_CLI_SUPPORT_SHAREABLE_H
#define TC_CLI_SUPPORT_SHAREABLE_H

#include "cluster/status/status.h"
#include "proto/storage.pb-c.h"

#define SHAREABLE_WITHHELD "(withheld)"

/* Filter the reports in place. Call this before status_check, whose findings quote them. */
void shareable_filter_status(struct status *s);
/* Write a store and its replicas as a JSON object (cluster/emit), without any keys. */
void shareable_emit_store(const char *address, const Tercet__Pb__NodeInfoReply *store);

#endif
