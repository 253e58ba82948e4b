/* restore_time: moments as operators write and read them, in UTC. Pure. */
#ifndef TC_RECOVERY_RESTORE_TIME_H
#define TC_RECOVERY_RESTORE_TIME_H

#include <stdbool.h>
#include <stdint.h>

enum {
    RESTORE_TIME_BYTES = 40,
};

/* "2026-12-24T14:03:07", with a blank for the T, with fractions of a second, with a Z at the end;
 * or seconds since 1970. A whole second counts to its end. False: it is none of these. */
bool restore_time_parse(const char *text, uint64_t *ret_ms);
/* "2026-12-24 14:03:07.250 UTC" */
const char *restore_time_text(uint64_t ms, char text[RESTORE_TIME_BYTES]);

#endif
