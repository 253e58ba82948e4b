/* certificates: a private authority, and one certificate for each machine, as PEM files. */
#ifndef TC_TOOLS_CTL_CERTIFICATES_H
#define TC_TOOLS_CTL_CERTIFICATES_H

#include "base/err.h"

/* FOLDER/ca.crt and ca.key; those that are there stay. */
TC_MUST_USE tc_err certificates_authority(const char *folder, const char *cluster);
/* TO/node.crt and node.key, signed by the authority in folder, for the address or name `host` and
 * for this machine's own; those that are there stay. A key can be read by its owner only. */
TC_MUST_USE tc_err certificates_node(const char *folder, const char *to, const char *host);

#endif
