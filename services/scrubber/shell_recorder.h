/* Records the latest restore point. Every --restore-point-interval-ms, the recorder asks each
 * storage node for the time up to which that node's logs are archived. From the responses, it
 * computes and stores the time up to which the archive contains every write in the cluster
 * (lib/restore/restore_points/restore_points.h).
 *
 * The recorder runs on its own thread.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_RECORDER_H
#define TC_SERVICES_SCRUBBER_SHELL_RECORDER_H

#include "scrubber/shell_run.h"

struct recorder;

/* Start the thread, unless no archive is configured.
 * Errors: TC_EINVAL (archive URL), TC_EUNAVAILABLE (cannot create the thread). */
TC_MUST_USE tc_err recorder_start(const struct run_config *config, struct recorder **ret_recorder);
/* Return true if the last check found that the archive belongs to this cluster. Thread-safe. */
bool recorder_owns_archive(const struct recorder *m);
/* Return true if the last attempt to record a restore point succeeded. Thread-safe. */
bool recorder_writes_archive(const struct recorder *m);
/* Set the gauge of the restore point's age, which grows even while the thread waits for the object
 * store. Thread-safe, and allowed until recorder_free. NULL is a no-op. */
void recorder_update_age(const struct recorder *m);
/* recorder_halt signals the thread to stop, and recorder_stop also joins it. recorder_free must
 * follow. NULL is a no-op for all three. */
void recorder_halt(struct recorder *m);
void recorder_stop(struct recorder *m);
void recorder_free(struct recorder *m);

#endif
