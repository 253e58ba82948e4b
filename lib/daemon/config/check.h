/* The checks of --check-config that depend on this machine: the addresses, directories and files
 * that the options name. How an option is checked depends on its name (..._listen) or on the `unit`
 * column of its table row ("directory", "file", "PEM file"). */
#ifndef TC_DAEMON_CHECK_H
#define TC_DAEMON_CHECK_H

#include "daemon/options.h"

/* Append one line per error to ret_problem. Problems that may disappear later or on another machine
 * go to ret_warning instead. These are remote host names that do not resolve, and addresses that
 * this machine does not have. --data is checked only if keeps_files is set.
 * Errors: TC_EINVAL if the daemon would fail to start. */
TC_MUST_USE tc_err daemon_check_machine(const struct daemon_options *o, bool keeps_files,
                                        struct tc_buf *ret_problem, struct tc_buf *ret_warning);

#endif
