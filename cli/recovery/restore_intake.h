/* Append the first entries of a restored group to the archive, through the archiver's intake. */
#ifndef TC_CLI_RECOVERY_RESTORE_INTAKE_H
#define TC_CLI_RECOVERY_RESTORE_INTAKE_H

#include "base/buf.h"
#include "base/err.h"

struct intake;

/* Archive a segment of recovery/restore_timeline.h. Idempotent. why receives the text of an error.
 *   Errors   those of intake_handle_offer; TC_ECORRUPT  the archive does not accept the segment */
TC_MUST_USE tc_err restore_timeline_archive(struct tc_slice object, struct intake *in,
                                            struct tc_buf *why);

#endif
