/* `tercet encryption enable`, `rotate`, `rewrap`, `revoke-sessions` and `reset-secrets`.
 *
 * This process changes the rings of the archive and of the identities. Stores change their own
 * rings when a counter in the system tables rises. Each function returns true only when its change
 * is complete everywhere, and can be interrupted and repeated at any point. */
#ifndef TC_CLI_ENCRYPTION_CHANGE_H
#define TC_CLI_ENCRYPTION_CHANGE_H

#include "survey.h"

struct encryption_change {
    struct survey *survey;
    uint64_t deadline_ms; /* of posix_mono_ms, for waiting on the daemons */
    bool archive_is_offline;
    bool is_forced;
};

bool encryption_enable(const struct encryption_change *c);
bool encryption_rotate(const struct encryption_change *c);
bool encryption_rewrap(const struct encryption_change *c);
/* Routers apply this change with their next refresh of the identities. */
bool encryption_revoke_sessions(const struct encryption_change *c);
bool encryption_reset_secrets(const struct encryption_change *c);

#endif
