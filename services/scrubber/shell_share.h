/* Keeps this scrubber registered in the system tables, and tells the other threads which work is
 * theirs (lib/core/membership/membership.h). It is safe for two scrubbers to do the same work.
 *
 * A scrubber registers only while it can write to the cluster's archive and to its scratch
 * files. Otherwise its peers take over, while it keeps trying its own groups. Below format level 3
 * no scrubber registers, and each does all the work, as the scrubbers of earlier releases do.
 *
 * Threads: the registration has a thread of its own, and any thread may call share_takes.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_SHARE_H
#define TC_SERVICES_SCRUBBER_SHELL_SHARE_H

#include "scrubber/shell_recorder.h"

/* Start the thread. Without a recorder there is no archive, and *ret_share stays NULL.
 * Errors: TC_EUNAVAILABLE (cannot create the thread). */
TC_MUST_USE tc_err share_start(const struct run_config *config, const struct recorder *recorder,
                               struct share **ret_share);
/* Return true if this scrubber is responsible for the key, such as a group ID. If `s` is NULL, it
 * is responsible for everything. */
bool share_takes(struct share *s, uint64_t key);
/* share_halt signals the thread to stop. share_stop also joins the thread and frees `s`. NULL is a
 * no-op for both. */
void share_halt(struct share *s);
void share_stop(struct share *s);

#endif
