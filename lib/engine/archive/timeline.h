/* archive timeline: lets a process with cached archive state detect that `tercet restore` has
 * rewound the archive, or that an archiver has replaced a lost one.
 *
 * The archive only grows, except when a restore discards everything after its restore point or
 * starts from an older copy. A restore or replacement therefore rewrites the object
 * "timeline/current" with new random content. When a process finds that this content has changed,
 * the process must drop what it has cached: manifests, bundle tails, and its record of verified
 * objects. The content is never parsed.
 *
 * The calls block, and follow the threading rules of the object store.
 */
#ifndef TC_ENGINE_ARCHIVE_TIMELINE_H
#define TC_ENGINE_ARCHIVE_TIMELINE_H

#include "objstore/objstore.h"

#define ARCHIVE_TIMELINE_KEY "timeline/current"
/* An archive with this object and no timeline is a copy (lib/restore/copy). */
#define ARCHIVE_COPY_RUN_KEY "copy/running"

/* What a process read from "timeline/current" at its last check. Zero it before the first check. */
struct archive_timeline {
    bool seen;
    uint64_t hash; /* of the object's content; 0: there was none */
};

/* Read "timeline/current" with one request, and set `ret_changed` if its content has changed
 * since the previous check. The first check always reports no change.
 *   Errors   those of objstore_get, except TC_ENOTFOUND and TC_ECORRUPT */
TC_MUST_USE tc_err archive_timeline_check(struct objstore *o, struct archive_timeline *t,
                                          bool *ret_changed);
/* Start a new timeline with a random nonce. Safe to retry.
 *   Errors   those of objstore */
TC_MUST_USE tc_err archive_timeline_begin(struct objstore *o, uint64_t nonce);

#endif
