/* The leader of the system group pushes table records to memds (docs/internals/contracts.md). */
#ifndef TC_ENGINE_STORE_GROUP_TABLES_H
#define TC_ENGINE_STORE_GROUP_TABLES_H

#include "engine/store/store_private.h"

/* Push the table record that a mutation of the system group changes. Call it before applying. */
void store__tables_changing(struct replica *r, const struct entry_mutation *m);
/* If the replica leads the system group, push the next `count` table records. After the last
 * table, the next call starts again at the first. */
void store__tables_push(struct replica *r, size_t count);

#endif
