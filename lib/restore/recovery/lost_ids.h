/* Chooses the next table or group id after the system group may have lost writes.
 *
 * An id that the lost writes had allocated must not be used again. The archive may hold a group
 * with that id, and a router that has cached the lost table would send its requests to the new one.
 * No record of such ids need have survived, so far more are skipped than a cluster allocates. The
 * result also depends on the time, so that two recoveries from the same copy get different ids. */
#ifndef TC_RESTORE_RECOVERY_LOST_IDS_H
#define TC_RESTORE_RECOVERY_LOST_IDS_H

#include <stdint.h>

enum {
    LOST_IDS_SKIPPED = 1 << 20,
};

static inline uint64_t lost_ids_skip(uint64_t next_id, uint64_t unix_s) {
    return (next_id > unix_s ? next_id + unix_s % LOST_IDS_SKIPPED : unix_s) + LOST_IDS_SKIPPED;
}

#endif
