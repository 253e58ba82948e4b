/* init_config: the tercet.conf that a plan gives a machine, before any edits. */
#ifndef TC_CLI_SETUP_INIT_CONFIG_H
#define TC_CLI_SETUP_INIT_CONFIG_H

#include "plan.h"

enum {
    INIT_PORT_HTTP = 8000,
};

/* Append the file of the machine with this index. */
void init_config_text(const struct plan *p, size_t at, struct tc_buf *ret_text);
/* Append HOST:PORT, with brackets around an IPv6 address. */
void init_config_address(const char *host, unsigned long port, struct tc_buf *ret_text);

#endif
