/* Monotonic time and sleeping, in milliseconds, for administrative commands that poll. */
#ifndef TC_CLUSTER_ADMIN_CLOCK_H
#define TC_CLUSTER_ADMIN_CLOCK_H

#include <stdint.h>

uint64_t admin_now_ms(void);
/* A signal ends the sleep early. */
void admin_sleep_ms(uint64_t ms);

#endif
