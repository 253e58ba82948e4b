/* The root key of a local cluster. Errors go to standard error. */
#ifndef TC_CLI_LOCAL_LOCAL_ROOT_KEY_H
#define TC_CLI_LOCAL_LOCAL_ROOT_KEY_H

#include "local.h"

/* Apply --root-key or --no-encryption to the layout. */
bool local_set_root_key(struct layout *l, const struct local_options *o);
/* Print the line of the greeting. The cluster must be running. */
void local_print_root_key(const struct layout *l);

#endif
