/* stop: Ctrl-C and SIGTERM as a wish that a long command hears. A second one ends it at once. */
#ifndef TC_CLI_TRANSFER_INTERRUPT_H
#define TC_CLI_TRANSFER_INTERRUPT_H

enum {
    STOP_STATUS = 130, /* exit status of a command that was stopped, as shells have it */
};

/* From now on; not 0 once it was asked for. */
const volatile int *stop_asked(void);

#endif
