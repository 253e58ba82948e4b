/* init_files: write the directory of each machine, and keep what the operator has edited there.
 *
 *   DIRECTORY/HOST/tercet.conf     merged with the operator's edits (config_text.h)
 *                  credentials     the clients' access keys; written once
 *                  node.crt, node.key, ca.crt, s3-credentials
 *   DIRECTORY/.generated/HOST      the tercet.conf as last generated, without edits
 *
 * init_lists.h describes the other files.
 */
#ifndef TC_CLI_SETUP_INIT_FILES_H
#define TC_CLI_SETUP_INIT_FILES_H

#include "base/err.h"
#include "cli/common/config_text.h"
#include "plan.h"

/* What `tercet init` has written for one machine. */
struct init_machine {
    bool is_new;
    bool has_new_names;        /* its router's certificate was reissued for the load balancer */
    struct config_text before; /* its tercet.conf; empty if there was none */
    struct config_text after;
};

/* Write the files for the plan `p`. `previous` is the plan of the last run. `ret_machines` must
 * have one zeroed element per machine in `p`. The caller deinitializes `before` and `after` in each
 * element, even after a failure. Failures are reported on standard error. */
TC_MUST_USE tc_err init_files_write(const struct plan *previous, const struct plan *p,
                                    struct init_machine *ret_machines);

#endif
