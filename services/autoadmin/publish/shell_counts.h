/* Stores each table's item count and size in the catalog, where DescribeTable reads them (records
 * of kind "count"; see lib/engine/system). The leaders of the table's groups report the values.
 *
 * A changed count is written when a pass that records counts visits the table. A table's record is
 * written immediately when its groups have a new schema version. Blocking and single-threaded.
 */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_COUNTS_H
#define TC_SERVICES_AUTOADMIN_SHELL_COUNTS_H

#include "../observe/shell_observe.h"

struct shell_counts_sum {
    uint64_t items, bytes, schema_version;
};

/* Sum the counts of the groups. Returns false if a group has no reachable leader, because the sum
 * would be too low. */
bool shell_counts_sum(const struct shell_view *v, const uint64_t *group_ids, size_t count,
                      struct shell_counts_sum *ret_sum);
/* Update the records of the tables in the focus. */
TC_MUST_USE tc_err shell_counts_publish(struct catalog *c, struct shell_view *v);

#endif
