/* Checks that the configured archive belongs to the cluster that the storage nodes form.
 *
 * Every daemon but the archiver must call this before it writes to the archive or deletes from it.
 * The archiver has its own check, and records the identities (engine/archive/identity.h).
 */
#ifndef TC_SCRUB_RUN_OWNER_H
#define TC_SCRUB_RUN_OWNER_H

#include "scrub/run/run.h"

/* Return TC_OK if the archive records the nodes' cluster identity, or has the log of their system
 * group. Nodes that run a release without cluster identities report neither of these, and are
 * trusted. This normally takes one object store request. Only env->store and env->tails are used.
 * On failure, an explanation for the operator is appended to `why`.
 *
 * Errors  TC_EAUTH         the archive is another cluster's, or the store denies access
 *         TC_EUNAVAILABLE  not known yet: no node responds, or nothing has been archived
 *         those of objstore
 */
TC_MUST_USE tc_err scrub_owns_archive(const struct scrub_env *env, const struct scrub_nodes *nodes,
                                      struct tc_buf *why);

#endif
