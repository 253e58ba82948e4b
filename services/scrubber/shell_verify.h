/* Test restores of every backup and of random points in every recovery window.
 *
 * A test restore runs the code of a real restore (lib/restore/history) and discards the items. A
 * backup must yield its recorded item count and checksum. The result is written to the backup's
 * record, or to the table's "window" record, so it survives a restart and every scrubber reports
 * the same result. The scrubbers divide the periodic tests among themselves.
 *
 * The verifier runs on its own thread, which reads at most --verify-bytes-per-s. verify_now runs in
 * its caller's thread.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_VERIFY_H
#define TC_SERVICES_SCRUBBER_SHELL_VERIFY_H

#include "scrubber/shell_work.h"

struct verifier;

/* Start the verifier's thread.
 * Errors: TC_EINVAL (invalid archive URL), TC_EIO (cannot create the verifier's directory),
 * TC_EUNAVAILABLE (cannot create the thread). */
TC_MUST_USE tc_err verifier_start(const struct run_config *config, struct verifier **ret_verifier);
/* verifier_halt signals the thread to stop. verifier_stop also joins the thread and frees `v`. NULL
 * is a no-op for both. */
void verifier_halt(struct verifier *v);
void verifier_stop(struct verifier *v);

/* Test every backup and recovery window now, without a rate limit, and append the results as a
 * packed ScrubRunReply. */
void verify_now(struct work *w, struct tc_buf *ret_reply);

#endif
