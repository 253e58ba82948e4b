/* availability tally: requests and failures of one day, by source, table and five-minute window.
 *
 * The module does no I/O. A struct that is zero except for its day is an empty tally.
 */
#ifndef TC_TELEMETRY_AVAILABILITY_TALLY_TALLY_H
#define TC_TELEMETRY_AVAILABILITY_TALLY_TALLY_H

#include "base/buf.h"
#include "base/err.h"
#include "base/map.h"
#include "proto/availability.pb-c.h"

/* A canary marks what it measures besides single routers with a suffix of the row's table. No real
 * table has such a name, and every release can store it. */
#define AVAILABILITY_CLUSTER  "(cluster)"  /* intervals, which fail if clients cannot be served */
#define AVAILABILITY_BALANCER "(balancer)" /* probes through a load balancer */
#define AVAILABILITY_SDK      "(sdk)"      /* calls that an SDK reported; follows the client ID */

enum {
    AVAILABILITY_VERSION = 1,
    AVAILABILITY_WINDOW_S = 300,
    AVAILABILITY_HOUR_WINDOWS = 12,
    AVAILABILITY_DAY_WINDOWS = 288,
    AVAILABILITY_FAILED_PPM_MAX = 100,       /* the objective of 99.99 % */
    AVAILABILITY_GLOBAL_FAILED_PPM_MAX = 10, /* 99.999 % for a global table */
    /* Reports are accepted for this many hours after their day has ended. */
    AVAILABILITY_LATE_HOURS = 12,
    /* Tables beyond this number of rows are counted together, under the name "(other)". */
    AVAILABILITY_ROWS_MAX = 20000,
};

struct availability_count {
    uint64_t requests, failed;
};

struct availability_tally {
    uint32_t day; /* since 1970 */
    uint32_t damaged_reports;
    struct tc_map rows; /* keyed by source, NUL and table */
};

void availability_tally_deinit(struct availability_tally *t);
/* Add `count` to one five-minute window of this source and table, and return the window's new
 * count. Names are truncated to 255 bytes. */
struct availability_count availability_tally_add(struct availability_tally *t, const char *source,
                                                 struct tc_slice table, uint32_t window,
                                                 struct availability_count count);
/* Add a report's counts.
 *   Errors   TC_ECORRUPT  the counts are invalid or for another day; the tally is unchanged */
TC_MUST_USE tc_err availability_tally_merge(struct availability_tally *t, struct tc_slice packed);
/* Append an AvailabilityDay, sorted by table. If as_totals is set, the windows without failures are
 * summed instead of listed. */
void availability_tally_pack(const struct availability_tally *t, bool as_totals,
                             struct tc_buf *out);

/* Return NULL if the bytes are not a valid AvailabilityDay for `day`. The caller frees the
 * result. */
Tercet__Pb__AvailabilityDay *availability_unpack(struct tc_slice packed, uint32_t day);
/* Return the share of failed requests in parts per million, rounded up so that a single failure
 * never gives zero. */
uint32_t availability_failed_ppm(struct availability_count count);
/* Return the first hour (counted from 1970) in which reports for `day` are rejected. */
static inline uint64_t availability_deadline_hour(uint32_t day) {
    return ((uint64_t)day + 1) * 24 + AVAILABILITY_LATE_HOURS;
}

#endif
