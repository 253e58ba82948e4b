/* Sends one unary call to several storage nodes concurrently, so that it takes only as long as the
 * slowest response. Blocking and single-threaded. */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_FAN_H
#define TC_SERVICES_AUTOADMIN_SHELL_FAN_H

#include "catalog/catalog.h"

struct shell_fan_response {
    tc_err err;
    struct tc_buf payload; /* the caller frees it */
};

/* Call each node `c->addrs[i]` for which `to[i]` is true, and store its response in
 * `ret_responses[i]`. The other entries are unchanged. If `to` is NULL, every node is called. */
void shell_fan(const struct catalog *c, const bool *to, const char *method, struct tc_slice payload,
               uint32_t deadline_ms, struct shell_fan_response *ret_responses);

#endif
