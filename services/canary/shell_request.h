/* One signed API request of a probe. It is repeated only to correct for clock skew. */
#ifndef TC_SERVICES_CANARY_SHELL_REQUEST_H
#define TC_SERVICES_CANARY_SHELL_REQUEST_H

#include "shell_probe.h"

enum {
    REQUEST_ANSWER_BYTES_MAX = 1 << 20,
};

struct request_result {
    const char *operation; /* "GetItem" */
    char outcome[64];      /* "" on success; the exception's name, "timeout", "unreachable", ... */
    char text[PROBE_TEXT_BYTES_MAX]; /* the error message, with quotes replaced */
    long http_status;
    uint64_t took_ns;
};

void request_open(struct probe *p);
/* The next request opens a new connection, without resuming the TLS session. */
void request_close(struct probe *p);
/* Return true if the address reports at /readyz that it cannot serve requests. */
bool request_finds_unready(struct probe *p);
/* Send p->body, and store the response body in p->answer. `operation` must be a string literal. */
struct request_result request_send(struct probe *p, const char *operation);
/* Read the counter (Item.n.N) from the GetItem response in `p->answer`. The value is 0 if the
 * response has no item. Returns TC_EINVAL if the response is malformed. */
TC_MUST_USE tc_err request_counter(struct probe *p, uint64_t *ret_value);

#endif
