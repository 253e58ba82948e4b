/* Append the first entries of a restored group to the archive, through the archiver's intake. */
#ifndef TC_CLI_RECOVERY_RESTORE_INTAKE_H
#define TC_CLI_RECOVERY_RESTORE_INTAKE_H

#include "base/buf.h"
#include "base/err.h"

struct intake;

/* Archive a segment built by restore/recovery/restore_timeline.h. The call is idempotent. On
 * failure, `why` receives the error message. Errors: those of intake_handle_offer, or TC_ECORRUPT
 * if the archive rejects the segment. */
TC_MUST_USE tc_err restore_timeline_archive(struct tc_slice object, struct intake *in,
                                            struct tc_buf *why);

#endif
