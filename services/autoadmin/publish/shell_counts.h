/* Stores each table's item count and size in the catalog, where DescribeTable reads them (records
 * of kind "count"; see lib/engine/system). The leaders of the table's groups report the values.
 *
 * Changed records are written together, at most once per interval. A table's record is written
 * immediately when its groups have a new schema version. An unchanged table costs one comparison in
 * memory for each round that polls the nodes. Blocking and single-threaded.
 */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_COUNTS_H
#define TC_SERVICES_AUTOADMIN_SHELL_COUNTS_H

#include "../observe/shell_observe.h"
#include "base/map.h"

enum {
    SHELL_COUNTS_WRITES_MAX = 128, /* per round; the rest are written in later rounds */
};

struct shell_counts {
    struct tc_map written; /* table id -> contents of its record */
    bool loaded;
    uint64_t written_ns;
};

struct shell_counts_sum {
    uint64_t items, bytes, schema_version;
};

/* Sum the counts of the groups. Returns false if a group has no reachable leader, because the sum
 * would be too low. */
bool shell_counts_sum(const struct shell_view *v, const uint64_t *group_ids, size_t count,
                      struct shell_counts_sum *ret_sum);
/* Update the records from a full view whose tables were read. */
TC_MUST_USE tc_err shell_counts_publish(struct shell_counts *k, struct catalog *c,
                                        const struct shell_view *v, uint64_t interval_ms,
                                        uint64_t now_ns);
void shell_counts_deinit(struct shell_counts *k);

#endif
