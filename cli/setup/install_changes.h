/* install_changes: what `tercet install` changes about a machine that is already in use. */
#ifndef TC_CLI_SETUP_INSTALL_CHANGES_H
#define TC_CLI_SETUP_INSTALL_CHANGES_H

/* Compare the configuration directory that is already installed with the one about to be installed.
 * If they have no certificate authority in common, or if they name different storage nodes, print
 * the reason and return false. */
bool install_is_for_this_machine(const char *installed, const char *incoming);
/* Print what the operator must do after tercet.conf has changed from `before` to `after`. */
void install_print_changes(const char *before, const char *after);

#endif
