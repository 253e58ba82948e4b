/* `tercet local link`: show and change the links between local regions. */
#ifndef TC_CLI_LOCAL_LOCAL_LINK_H
#define TC_CLI_LOCAL_LOCAL_LINK_H

#include "cli/common/command.h"
#include "local.h"

extern const struct command_option local_link_option_table[];

/* Returns the exit status. */
int local_link(const struct command_call *call, const struct local_clusters *all, bool json);
/* Make sure that the region's relay serves all its links, and warn of those that are impaired.
 * Returns false after printing an error. */
bool local_link_start(const struct layout *l);

#endif
