/* Signed requests to the cluster's routers. Any thread may send them on its own struct http. */
#ifndef TC_SERVICES_TRIGGER_SHELL_API_H
#define TC_SERVICES_TRIGGER_SHELL_API_H

#include "shell_context.h"
#include "shell_http.h"

struct api_call {
    struct http_call http;
    const char *operation;
    size_t router;
};

/* Read the access key from the options or the credentials file. After a failure, which is logged,
 * the previous key stays in use. Errors: TC_EINVAL */
TC_MUST_USE tc_err api_load_key(struct context *c);
/* Send call->http.body to the router in use. */
void api_start(struct context *c, struct http *h, struct api_call *call, const char *operation);
/* Classify the response of a call that is done, and log it if it is unexpected.
 *   Errors   TC_ENOTFOUND     the table, stream or shard does not exist, or has expired
 *            TC_EEXISTS       the table exists
 *            TC_ECONDITION    the condition failed
 *            TC_ESTALE        the iterator or another parameter was rejected
 *            TC_EUNAVAILABLE  any other failure; later calls use the next router */
tc_err api_result(struct context *c, const struct api_call *call);
/* Log a malformed response unless `err`, the result of parsing it, is TC_OK. Returns `err`. */
tc_err api_check_parsed(struct context *c, const struct api_call *call, tc_err err);

/* Sends one request at a time and waits for it. */
struct api_session {
    struct context *context;
    struct http http;
    struct api_call call; /* has the last response */
    struct tc_buf request;
    atomic_bool stopping; /* makes requests fail; call http_wake after setting it */
};

/* Send and clear s->request, trying a few routers if necessary. Errors: those of api_result */
TC_MUST_USE tc_err api_request(struct api_session *s, const char *operation);

#endif
