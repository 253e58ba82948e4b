/* Checks a peer's rows as strictly as a client's items. The function is pure. */
#ifndef TC_REPLICATOR_GLOBAL_LINK_VALIDATE_H
#define TC_REPLICATOR_GLOBAL_LINK_VALIDATE_H

#include "proto/region.pb-c.h"

/* Return NULL if the rows are valid for the table, and otherwise a constant text that says why. */
const char *link_validate_rows(const Tercet__Pb__TableDescriptor *d,
                               const Tercet__Pb__RegionRows *rows);

#endif
