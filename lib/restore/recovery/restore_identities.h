/* The identity ring of a restored cluster.
 *
 * The ring is in the system tables, so at the restore point it may be wrapped by a root key that
 * has since been destroyed. A ring keeps all its generations, so the restore replaces it with the
 * newest one in the archive. */
#ifndef TC_RESTORE_RECOVERY_RESTORE_IDENTITIES_H
#define TC_RESTORE_RECOVERY_RESTORE_IDENTITIES_H

#include "restore/recovery/restore_cluster.h"

/* Set j->identity_head if the ring must be replaced, and warn if the root key does not unwrap it.
 * Call this after restore_groups_system. Returns false after reporting an error. */
bool restore_identities_prepare(struct cluster_restore *j);
/* Warn that the restore has undone IAM changes, if the cluster has identities. */
void restore_identities_report(struct cluster_restore *j);

#endif
