/* The root keys of a plan. A key file that is named without a directory, as in file:root.key, is
 * kept in the plan's directory and copied to /etc/tercet on every machine. The operator provides
 * all other files. Failures are reported on standard error. */
#ifndef TC_CLI_SETUP_INIT_ROOT_KEY_H
#define TC_CLI_SETUP_INIT_ROOT_KEY_H

#include "plan.h"

/* Apply --root-key, which may be NULL. A new cluster gets a generated key by default. */
bool init_root_key_choose(const char *urls, bool is_new_cluster, struct plan *p);
/* Check the URLs and the key files, and that no machine's copy of a key would be replaced. */
bool init_root_key_check(const struct plan *p);
TC_MUST_USE tc_err init_root_key_copy(const struct plan *p, const char *machine_directory);
/* Append the line for tercet.conf, if the plan has a root key. */
void init_root_key_append_setting(const struct plan *p, struct tc_buf *ret_text);
/* Print what the operator must do about a new or changed root key. */
void init_root_key_print_steps(const struct plan *previous, const struct plan *p);

#endif
