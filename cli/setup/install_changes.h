/* install_changes: what `tercet install` changes about a machine that is already in use. */
#ifndef TC_CLI_SETUP_INSTALL_CHANGES_H
#define TC_CLI_SETUP_INSTALL_CHANGES_H

#include <stdbool.h>

/* Compare the directory of the last installation with that of the next. Print the reason and return
 * false if they have no certificate authority in common, or name different storage nodes. */
bool install_is_for_this_machine(const char *installed, const char *incoming);
/* Print what the operator must do after tercet.conf has changed from one text to the other. */
void install_print_changes(const char *before, const char *after);

#endif
