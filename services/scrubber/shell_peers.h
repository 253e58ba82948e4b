/* Connects the comparison of regions (scrub/regions) to the system tables and the replicators.
 *
 * Threads: the scrub thread only. */
#ifndef TC_SERVICES_SCRUBBER_SHELL_PEERS_H
#define TC_SERVICES_SCRUBBER_SHELL_PEERS_H

#include "cluster/catalog/replicator.h"
#include "scrub/regions/session.h"

/* A zeroed struct is ready for use. */
struct peers {
    struct tc_arena arena; /* the records of the latest session; the next one resets it */
    struct catalog_replicators replicators;
    struct regions_session session;
    bool waited_in_vain; /* the latest session of this run was not admitted to a hold */
};

/* Implements scrub_env.hold_floors for a struct work. */
struct regions_session *peers_hold_floors(void *work, uint64_t table_id);
/* Renew the holds, if there are any. */
void peers_renew(struct peers *p);
void peers_deinit(struct peers *p);

#endif
