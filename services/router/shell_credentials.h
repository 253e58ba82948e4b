/* shell_credentials: the access keys of --credentials or --credentials-file, and of
 * --canary-credentials. */
#ifndef TC_SERVICES_ROUTER_SHELL_CREDENTIALS_H
#define TC_SERVICES_ROUTER_SHELL_CREDENTIALS_H

#include "options.h"
#include "router/api/api.h"

struct credentials {
    struct tc_buf text, canary_text;
    struct api_credential list[API_CREDENTIALS_MAX];
    struct api_credentials keys; /* points into list */
    struct credentials *older;   /* kept because requests in flight may still use it */
};

/* Load the keys into a new set and point *newest to it. The new set's `older` field keeps the
 * previous set. On failure, returns TC_EINVAL, appends a one-line reason and leaves *newest
 * unchanged. */
TC_MUST_USE tc_err credentials_load(struct credentials **newest, const struct router_options *o,
                                    struct tc_buf *ret_why);
/* Return true if a key uses the publicly known secret that --credentials and `tercet local up`
 * default to. */
bool credentials_has_public(const struct credentials *c);
/* Free this set and all older ones. */
void credentials_free(struct credentials *newest);

#endif
