/* index: plans changes to an active table's indexes and schema.
 *
 * A group's schema (core/index) says what the group maintains besides items, such as indexes. The
 * catalog has the desired schema, and each group's leader reports the one in effect. They are
 * reconciled as follows:
 *
 * - A new global index is placed, and its groups are created. Once they have leaders, `backfilling`
 *   is set and the index is added to the schema. The index becomes ACTIVE when every group of the
 *   table has that schema and reports its backfill complete.
 * - An index whose throughput was raised is split until it has enough partitions, and then becomes
 *   ACTIVE.
 * - A deleted index is first removed from every group's schema, so that nothing writes to it. Then
 *   its replicas are deleted, and finally its records.
 * - Any other change, such as TTL or a stream, gives the schema a new version. The new schema is
 * sent to every group, including groups that were unreachable and the children of splits.
 *
 * The table is UPDATING until all its indexes are ACTIVE. At most one action per round changes a
 * table's record. Like the rest of core/plan, this module does no I/O.
 */
#ifndef TC_CORE_PLAN_INDEX_H
#define TC_CORE_PLAN_INDEX_H

#include "core/plan/plan.h"

/* Append the actions for the table's indexes, schema and status. New IDs are taken from
 * *next_id. */
void plan_indexes(const struct plan_snapshot *s, uint32_t table, uint64_t *next_id,
                  struct plan_out *out);
/* Return true if the group belongs to a table or index that is being created or deleted, so that
 * healing must leave it alone. The exceptions are an initial data load and the wait for a new
 * table's stream, which can take hours. Such a group is healed normally once it has had a leader
 * for long enough that all its replicas have been created. */
bool plan_is_unsettled(const struct plan_snapshot *s, const struct plan_group *g);

/* Return true if the table is being created or deleted, or one of its indexes is being deleted. */
bool plan_has_unsettled(const struct plan_table *t);

#endif
