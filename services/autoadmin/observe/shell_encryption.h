/* Decides whether, and with which key generation, the stores encrypt
 * (docs/internals/protocols/encryption.md). autoadmin itself needs no key. */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_ENCRYPTION_H
#define TC_SERVICES_AUTOADMIN_SHELL_ENCRYPTION_H

#include "shell_observe.h"

/* Derive the target from the view's records and reports. The result lives as long as the view, and
 * is NULL if the cluster does not encrypt. */
Tercet__Pb__EncryptionTarget *shell_encryption_target(struct shell_view *v);
/* Decide whether a cluster that is about to be bootstrapped encrypts, and fill in its target. */
bool shell_encryption_first_target(const struct shell_view *v,
                                   Tercet__Pb__EncryptionTarget *ret_target);
/* Raise the system records to the view's target. They are behind it after a bootstrap or a restore.
 *   Errors   those of catalog_write */
TC_MUST_USE tc_err shell_encryption_record(struct catalog *c, const struct shell_view *v);

#endif
