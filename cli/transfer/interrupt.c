#include "interrupt.h"

#include <signal.h>
#include <string.h>

static volatile int interrupted;

static void on_signal(int sig) {
    (void)sig;
    interrupted = 1;
}

const volatile int *interrupt_install(void) {
    struct sigaction a;
    memset(&a, 0, sizeof a);
    a.sa_handler = on_signal;
    a.sa_flags = (int)SA_RESETHAND;
    (void)sigaction(SIGINT, &a, NULL);
    (void)sigaction(SIGTERM, &a, NULL);
    return &interrupted;
}
