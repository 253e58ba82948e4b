/* Reloading the options of a running daemon. */
#ifndef TC_DAEMON_RELOAD_H
#define TC_DAEMON_RELOAD_H

#include "daemon/options.h"

/* The result of a reload. Zero it before use. The lists are comma-separated flags, such as
 * "--log-level,--credentials". */
struct daemon_reload {
    struct tc_buf changed; /* options whose new values are in effect */
    struct tc_buf waiting; /* options that changed but need a restart */
    struct tc_buf problem; /* one-line error message after a failure */
};

/* Parse the options again, as daemon_options_parse did. `live` is a NULL-terminated list of field
 * names, or NULL. The listed fields are overwritten with their new values, so no other thread may
 * read them. All other fields keep their values.
 * Errors: TC_EINVAL; nothing has changed. */
TC_MUST_USE tc_err daemon_options_reload(struct daemon_options *o, int argc, char **argv,
                                         char **env, const char *const *verbs,
                                         const char *const *live, struct daemon_reload *ret_reload);
void daemon_reload_deinit(struct daemon_reload *r);

#endif
