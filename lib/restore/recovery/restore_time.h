/* Parse and format restore points, in UTC. The functions do no I/O and keep no state. */
#ifndef TC_RESTORE_RECOVERY_RESTORE_TIME_H
#define TC_RESTORE_RECOVERY_RESTORE_TIME_H

#include <stdint.h>

enum {
    RESTORE_TIME_BYTES = 40,
};

/* Parse "2026-12-24T14:03:07" or Unix seconds. A space may replace the T, and a fraction and a
 * final Z are optional. A time without a fraction means the end of that second. Returns false if
 * the text is invalid. */
bool restore_time_parse(const char *text, uint64_t *ret_ms);
/* "2026-12-24 14:03:07.250 UTC" */
const char *restore_time_text(uint64_t ms, char text[RESTORE_TIME_BYTES]);

#endif
