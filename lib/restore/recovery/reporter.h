/* Callbacks through which disaster recovery reports errors and progress to its caller. The library
 * prints nothing itself. */
#ifndef TC_RESTORE_RECOVERY_REPORTER_H
#define TC_RESTORE_RECOVERY_REPORTER_H

#include <stdint.h>

struct recovery_reporter {
    /* Receive a message for the operator, without a final newline. An error explains why a call
     * failed; any other message is a note on progress or on lost data. */
    void (*message)(void *user, bool is_error, const char *text);
    /* Receive the number of groups restored so far. A `total` of 0 marks the end of an attempt. May
     * be NULL. */
    void (*progress)(void *user, uint64_t done, uint64_t total);
    void *user;
};

void recovery_error(const struct recovery_reporter *r, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void recovery_note(const struct recovery_reporter *r, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
