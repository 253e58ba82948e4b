/* init_steps: what `tercet init` prints after it has written the files. Commands are indented by
 * two spaces and can be run as they are, in their order. */
#ifndef TC_CLI_SETUP_INIT_STEPS_H
#define TC_CLI_SETUP_INIT_STEPS_H

#include "init_files.h"

/* Warnings go to standard error. `machines` has one element per machine of the plan. */
void init_steps_print(const struct plan *p, const struct init_machine *machines);

#endif
