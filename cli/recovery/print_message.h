/* Print the messages of lib/restore/recovery on standard error. */
#ifndef TC_CLI_RECOVERY_PRINT_MESSAGE_H
#define TC_CLI_RECOVERY_PRINT_MESSAGE_H

#include <stdio.h>

/* An error is prefixed with the name of the command. */
static inline void print_recovery_message(const char *command, bool is_error, const char *text) {
    if (is_error)
        fprintf(stderr, "tercet %s: ", command);
    fprintf(stderr, "%s\n", text);
}

#endif
