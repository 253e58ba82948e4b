/* Lets a long command stop cleanly on Ctrl-C or SIGTERM. A second signal ends it immediately. */
#ifndef TC_CLI_TRANSFER_INTERRUPT_H
#define TC_CLI_TRANSFER_INTERRUPT_H

enum {
    INTERRUPT_EXIT_STATUS = 130, /* exit status of an interrupted command, as in shells */
};

/* Install the signal handlers. The returned flag becomes nonzero when a signal arrives. */
const volatile int *interrupt_install(void);

#endif
