/* The global tables that an instance knows, and when it works on them. */
#ifndef TC_REPLICATOR_GLOBAL_TABLE_H
#define TC_REPLICATOR_GLOBAL_TABLE_H

#include "replicator/global/service_private.h"

/* Return the table, which is added and due now if it was unknown. Outside global_maintain, the
 * pointer is valid until the task blocks. */
struct global_table *global__table(struct global_service *s, const char *name);
void global__table_free(struct global_table *table);
void global__table_close_links(struct global_table *table);
/* Keep a copy of the record. NULL drops it. */
void global__table_set_descriptor(struct global_table *table, const Tercet__Pb__TableDescriptor *d);
void global__table_set_progress(struct global_table *table, const Tercet__Pb__GlobalProgress *p);

/* Read the table's record again soon. */
void global__table_refresh(struct global_table *table);
/* Like global__table_refresh, and update the table's links before running any other table's round.
 */
void global__table_reassign(struct global_table *table);
/* Also run a round, even if another instance owns the table. */
void global__table_wake(struct global_table *table);
/* Also wake the other members. */
void global__table_announce(struct global_table *table);

#endif
