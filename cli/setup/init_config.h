/* Generates a machine's tercet.conf from the plan, without the operator's edits. */
#ifndef TC_CLI_SETUP_INIT_CONFIG_H
#define TC_CLI_SETUP_INIT_CONFIG_H

#include "plan.h"

enum {
    INIT_PORT_HTTP = 8000,
    INIT_PORT_REGION = 7400,
};

/* Append the tercet.conf of the machine at index `at`. */
void init_config_text(const struct plan *p, size_t at, struct tc_buf *ret_text);
/* Append HOST:PORT, with brackets around an IPv6 address. */
void init_config_address(const char *host, unsigned long port, struct tc_buf *ret_text);

#endif
