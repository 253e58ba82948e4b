/* Serves RegionChange: passes it to the sequencer, or issues the next configuration. */
#ifndef TC_REPLICATOR_GLOBAL_SERVE_CHANGE_H
#define TC_REPLICATOR_GLOBAL_SERVE_CHANGE_H

#include "replicator/global/replica.h"

/* `from` is NULL or a member. Errors include TC_ESTALE and TC_EPENDING: nothing was changed yet, so
 * load the replica and call again. */
TC_MUST_USE tc_err global__serve_change(struct global_replica *r, const char *from,
                                        const Tercet__Pb__RegionChange *change,
                                        Tercet__Pb__RegionReply *reply);

#endif
