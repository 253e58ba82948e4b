/* `tercet trigger create`: builds a definition from the options and stores it in the catalog. */
#ifndef TC_CLI_STREAMS_TRIGGER_CREATE_H
#define TC_CLI_STREAMS_TRIGGER_CREATE_H

#include "cli/common/command.h"

extern const struct command_option trigger_create_option_table[];

/* Check the options before connecting to the cluster. Returns the exit status. */
int trigger_create(const struct command_call *call);

#endif
