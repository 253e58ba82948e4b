/* shell_credentials: the access keys of --credentials or --credentials-file, and of
 * --canary-credentials. */
#ifndef TC_SERVICES_ROUTER_SHELL_CREDENTIALS_H
#define TC_SERVICES_ROUTER_SHELL_CREDENTIALS_H

#include "options.h"
#include "router/api/api.h"

struct credentials {
    struct tc_buf text, canary_text;
    struct api_credential list[API_CREDENTIALS_MAX];
    struct api_credentials keys; /* of list */
    struct credentials *older;   /* requests may still read what was in force before */
};

/* In the place of *newest, which becomes its older one.
 * Errors: TC_EINVAL, and one line of why is appended; *newest is as before. */
TC_MUST_USE tc_err credentials_load(struct credentials **newest, const struct router_options *o,
                                    struct tc_buf *ret_why);
/* Among them is the secret of `tercet local up`, which is the default of --credentials. */
bool credentials_has_public(const struct credentials *c);
/* With all older ones. */
void credentials_free(struct credentials *newest);

#endif
