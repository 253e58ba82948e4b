/* Decides in which intervals a router is probed (--unwatched-slowdown).
 *
 * With a slowdown of N, only every Nth interval has a probe once N probes in a row have succeeded.
 * A failure or a reader of the metrics restores the full rate. A probe's weight is the number of
 * intervals that it represents. Without weights, outages would count N times too much.
 *
 * The module does no I/O and reads no clock.
 */
#ifndef TC_SERVICES_CANARY_PACE_H
#define TC_SERVICES_CANARY_PACE_H

#include <stdint.h>

struct pace {
    uint64_t slowdown;      /* at least 1 */
    uint64_t ok_count;      /* consecutive successful probes */
    uint64_t skipped_count; /* intervals since the last probe */
};

/* Return the weight of this interval's probe, or 0 to skip it. `interval` numbers the intervals on
 * the machine's clock, so that all probes on a machine use the same ones. */
uint64_t pace_begin(struct pace *p, uint64_t interval, bool is_watched);
void pace_end(struct pace *p, bool ok);

#endif
