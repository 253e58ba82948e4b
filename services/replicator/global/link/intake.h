/* The receiving end of a link: validates a peer's rows, and passes them to the table's groups. */
#ifndef TC_REPLICATOR_GLOBAL_LINK_INTAKE_H
#define TC_REPLICATOR_GLOBAL_LINK_INTAKE_H

#include "replicator/global/link/link.h"

/* The caller has checked the sender and the epoch. `d` is needed only during this call, and `from`
 * and `rows` until `done`, which may be called before this returns. */
void global_intake(struct global_links *links, const Tercet__Pb__TableDescriptor *d,
                   const char *from, const Tercet__Pb__RegionRows *rows, global_region_done *done,
                   void *arg);

#endif
