#include "bucket_retry.h"

#include "cli/common/printable.h"
#include "env/posix/millis.h"
#include "interrupt.h"

#include <stdio.h>

enum {
    BUDGET_MS = 120000,
};

static bool wait_to_retry(void *user, uint32_t delay_ms, const char *why) {
    (void)user;
    const volatile int *stop = interrupt_install();
    if (*stop)
        return false;
    printable_fprintf(stderr, "tercet: request to the bucket failed, retrying in %.1f s: %s\n",
                      delay_ms / 1000.0, why);
    posix_sleep_ms(delay_ms); /* a signal ends it early */
    return !*stop;
}

void bucket_retry_enable(struct transfer_place *place) {
    place->retry = (struct transfer_retry){.budget_ms = BUDGET_MS, .wait = wait_to_retry};
}
