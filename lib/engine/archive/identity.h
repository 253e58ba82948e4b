/* archive identity: which cluster may write to an archive.
 *
 * A cluster's identity is a random number that autoadmin chooses and sends to all storage nodes
 * (Directory.cluster_id). The archive records it in write-once objects:
 *
 *   identity/owner          the first identity: 16 hex digits and a newline
 *   identity/<16 hex>       a later identity of the same cluster, with the same kind of content
 *
 * A cluster gets a later identity if it loses the first, for example when it is restored to a
 * time before it had an identity. The archiver records the later identity once the system
 * group's log has proved that the cluster is the same (lib/engine/intake/intake_admit.c).
 * The content of the objects is compared, never parsed.
 *
 * The calls block, and follow the threading rules of the object store.
 */
#ifndef TC_ENGINE_ARCHIVE_IDENTITY_H
#define TC_ENGINE_ARCHIVE_IDENTITY_H

#include "objstore/objstore.h"

enum archive_ownership {
    ARCHIVE_UNCLAIMED, /* the archive records no identity, or the record is damaged */
    ARCHIVE_OURS,
    ARCHIVE_FOREIGN, /* it records only other identities */
};

/* The message that every daemon reports when the archive belongs to another cluster. */
#define ARCHIVE_FOREIGN_TEXT                                                                       \
    "the archive belongs to another cluster, so nothing is written to it: give this cluster its "  \
    "own bucket, prefix or directory in --archive, or bring the other cluster back with tercet "   \
    "restore"

/* Find out whether the archive belongs to the cluster. If cluster_id is 0 (unknown), the result is
 * never ARCHIVE_OURS. The check takes one object store request if cluster_id is the archive's first
 * identity, and two otherwise.
 *   Errors   those of objstore_get, except TC_ENOTFOUND and TC_ECORRUPT */
TC_MUST_USE tc_err archive_identity_find(struct objstore *o, uint64_t cluster_id,
                                         enum archive_ownership *ret_standing);
/* Record the first identity.
 *   Errors   TC_EEXISTS  another cluster was first; those of objstore_put */
TC_MUST_USE tc_err archive_identity_claim(struct objstore *o, uint64_t cluster_id);
/* Record a first or later identity. The caller must have proved that the archive belongs to the
 * cluster with this identity.
 *   Errors   those of objstore_put */
TC_MUST_USE tc_err archive_identity_adopt(struct objstore *o, uint64_t cluster_id);

#endif
