/* availability archive: reports and daily totals in the object store.
 *
 *   availability/reports/<day>/<hour>-<reporter>-<sequence>   the highest sequence number wins
 *   availability/days/<day>                                   the totals, kept forever
 *
 * Days count from 1970. Both kinds of object hold an AvailabilityDay message
 * (proto/availability.proto). A day's totals are written an hour after its reporting deadline, and
 * its reports are then deleted. Several scrubbers may do all of this concurrently.
 *
 * Every function can also return the errors of the object store.
 */
#ifndef TC_TELEMETRY_AVAILABILITY_ARCHIVE_ARCHIVE_H
#define TC_TELEMETRY_AVAILABILITY_ARCHIVE_ARCHIVE_H

#include "objstore/objstore.h"
#include "telemetry/availability/tally/tally.h"

/* Store a report, and delete the ones that it replaces.
 *   Errors   TC_EINVAL  the report is invalid
 *            TC_ESTALE  the deadline for the report's day has passed at now_hour */
TC_MUST_USE tc_err availability_archive_store(struct objstore *store,
                                              const Tercet__Pb__AvailabilityReport *report,
                                              uint64_t now_hour);
/* Append the totals of a day to `out`. This also works for a day that is not over yet, or for which
 * nothing was reported. */
TC_MUST_USE tc_err availability_archive_read(struct objstore *store, uint32_t day,
                                             struct tc_buf *out);
/* Write the totals of every day that is due at now_hour. */
TC_MUST_USE tc_err availability_archive_close_days(struct objstore *store, uint64_t now_hour);

#endif
