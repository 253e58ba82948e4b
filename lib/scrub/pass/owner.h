/* owner: whether the configured archive belongs to the cluster that the storage nodes form.
 *
 * Everything but the archiver calls this before it writes to the archive or deletes from it. The
 * archiver has its own check, and is the one that records identities (engine/archive/identity.h).
 */
#ifndef TC_SCRUB_PASS_OWNER_H
#define TC_SCRUB_PASS_OWNER_H

#include "scrub/pass/pass.h"

/* TC_OK: the archive records the nodes' identity, or has their system group's log. Nodes of a
 * release without identities report neither, and are trusted. Normally one request to the object
 * store. Of env, only store and tails are used. A sentence for the operator is appended to why.
 *   Errors   TC_EAUTH         the archive belongs to another cluster, or the store denies access
 *            TC_EUNAVAILABLE  not known yet: no node responds, or nothing has been archived
 *            those of objstore */
TC_MUST_USE tc_err pass_owns_archive(const struct pass_env *env, const struct pass_nodes *nodes,
                                     struct tc_buf *why);

#endif
