/* shell_moment: asks all storage nodes every --moment-interval-ms up to when the archive has what
 * they know, and writes the moment up to which it has everything (moments/moments.h).
 *
 * Threads: one of its own. Memory: this struct.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_MOMENT_H
#define TC_SERVICES_SCRUBBER_SHELL_MOMENT_H

#include "scrubber/shell_run.h"

struct moment;

/* Without an archive there is nothing to do. Errors: TC_EINVAL (archive URL), TC_EUNAVAILABLE (no
 * thread). */
TC_MUST_USE tc_err moment_start(const struct run_config *config, struct moment **ret_moment);
/* Whether the last round found that the archive is this cluster's. Any thread. */
bool moment_owns_archive(const struct moment *m);
/* Wake it out of whatever it waits for; moment_stop waits for its end. NULL is a no-op for both. */
void moment_halt(struct moment *m);
void moment_stop(struct moment *m);

#endif
