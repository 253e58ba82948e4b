/* Pushes table records from the leader of the system group to memds
 * (docs/internals/contracts.md). */
#ifndef TC_ENGINE_STORE_GROUP_TABLES_H
#define TC_ENGINE_STORE_GROUP_TABLES_H

#include "engine/store/store_private.h"

/* If the mutation `m` of the system group changes a table record, push that record. Call this
 * before applying the mutation. */
void store__tables_changing(struct replica *r, const struct entry_mutation *m);
/* Read the pages that store__tables_changing needs. */
TC_MUST_USE tc_err store__tables_prepare(struct replica *r, const struct entry_mutation *m);
/* If the replica leads the system group, push the next `count` table records. After the last
 * table, the next call starts again at the first. A push that has to wait for a page is
 * continued by the next call, whose `count` may be 0. */
void store__tables_push(struct replica *r, size_t count);

#endif
