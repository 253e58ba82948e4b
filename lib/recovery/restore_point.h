/* restore_moment: to which moment an archive can bring a cluster back, and whether one still writes
 * to it. Blocks; what is wrong is told on standard error. */
#ifndef TC_RECOVERY_RESTORE_POINT_H
#define TC_RECOVERY_RESTORE_POINT_H

#include "engine/archive/tails.h"

struct restore_moment {
    uint64_t at_ms;
    bool is_known; /* the archive has everything up to then, in all groups */
};

/* tails: of its bundles. until_ms: the operator's wish; 0: the last moment that is known to be
 * whole. False: there is none.
 */
bool restore_moment_choose(struct objstore *archive, struct archive_tails *tails, const char *url,
                           uint64_t until_ms, struct restore_moment *ret);
/* Return false if a running cluster writes to the archive, or if the archive is empty or
 * unreadable. Takes some seconds unless all writes are old. */
bool restore_moment_is_past(struct objstore *archive, struct archive_tails *tails, const char *url);
/* The newest write of a group; 0: none. */
uint64_t restore_moment_newest(const struct archive_manifest *m);

#endif
