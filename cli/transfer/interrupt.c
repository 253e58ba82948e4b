#include "interrupt.h"

#include <signal.h>
#include <string.h>

static volatile int asked;

static void ask(int sig) {
    (void)sig;
    asked = 1;
}

const volatile int *stop_asked(void) {
    struct sigaction a;
    memset(&a, 0, sizeof a);
    a.sa_handler = ask;
    a.sa_flags = (int)SA_RESETHAND;
    (void)sigaction(SIGINT, &a, NULL);
    (void)sigaction(SIGTERM, &a, NULL);
    return &asked;
}
