/* Records the latest restore point. Every --moment-interval-ms, it asks each storage node up to
 * what time its logs are archived, and stores the time up to which the archive has every write
 * (services/scrubber/moments/moments.h).
 *
 * Threads: one of its own. Memory: this struct.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_MOMENT_H
#define TC_SERVICES_SCRUBBER_SHELL_MOMENT_H

#include "scrubber/shell_run.h"

struct moment;

/* Start the thread, unless no archive is configured.
 * Errors: TC_EINVAL (archive URL), TC_EUNAVAILABLE (cannot create the thread). */
TC_MUST_USE tc_err moment_start(const struct run_config *config, struct moment **ret_moment);
/* Return true if the last check found that the archive belongs to this cluster. Thread-safe. */
bool moment_owns_archive(const struct moment *m);
/* moment_halt signals the thread to stop. moment_stop also joins it and frees m. NULL is a no-op
 * for both. */
void moment_halt(struct moment *m);
void moment_stop(struct moment *m);

#endif
