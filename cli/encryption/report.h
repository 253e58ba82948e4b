/* The output of `tercet encryption status`. */
#ifndef TC_CLI_ENCRYPTION_REPORT_H
#define TC_CLI_ENCRYPTION_REPORT_H

#include "state.h"

/* Returns true if the cluster is encrypted and nothing is pending. */
bool encryption_report(const struct encryption_state *s, bool json);

#endif
