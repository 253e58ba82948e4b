/* Builds the snapshot that plan_step reads, from the nodes' reports and the catalog. */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_OBSERVE_H
#define TC_SERVICES_AUTOADMIN_SHELL_OBSERVE_H

#include "catalog/catalog.h"
#include "core/plan/plan.h"
#include "proto/common.pb-c.h"
#include "proto/storage.pb-c.h"
#include "proto/system.pb-c.h"
#include "proto/table.pb-c.h"

enum {
    SHELL_REPORT_DEADLINE_MS = 800,
};

struct shell_limits {
    struct plan_pace pace;
    uint64_t full_bytes;      /* a node with less free space gets no new replicas */
    uint64_t partition_bytes; /* a larger group is split; 0 disables this */
    /* Adjacent groups that are cold for this long are merged; 0 disables this. */
    uint64_t merge_after_ms;
};

/* All data of one round, which is freed together. Four arrays are parallel to arrays in the
 * snapshot: `descriptors` to `tables`, `leaders` to `groups`, `order_records` to `orders`, and
 * `dropped_records` to `dropped_ids`. */
struct shell_view {
    struct tc_arena arena;
    struct plan_snapshot snapshot;
    Tercet__Pb__NodeInfoReply **reports; /* for each node; NULL if it is unreachable */
    struct plan_replica *replicas;       /* snapshot.replicas */
    struct catalog_records table_records;
    struct catalog_records partition_records;
    struct catalog_records counters;
    struct catalog_records mark_records;
    struct catalog_records order_records;
    struct catalog_records dropped_records;
    struct catalog_records directory_records;
    Tercet__Pb__TableDescriptor **descriptors;
    Tercet__Pb__Partition **partitions;
    const Tercet__Pb__ReplicaInfo **leaders;
    Tercet__Pb__Directory *directory; /* from the catalog; NULL if there is none yet */
    uint64_t directory_version;       /* version of its record; 0 if there is none */
    uint32_t format_level; /* format level that the operator has enabled; 0 if never set */
};

/* Read the table records. If `whole` is set, build a full view: also poll every node and read all
 * other records. Only a full view may be used for planning. This never fails: anything that is
 * unavailable is missing from the snapshot, and plan_step accounts for that. */
void shell_view_init(struct shell_view *v, struct catalog *system,
                     const struct shell_limits *limits, bool whole);
void shell_view_deinit(struct shell_view *v);
/* Mark the replicas of each table that has just become DELETING as not fully archived. The nodes
 * are polled before the table records are read, so the nodes' reports may lack the last writes to
 * such a table. `known` holds the ids (uint64_t) of the tables that were DELETING in the previous
 * view, and this function updates it. */
void shell_view_note_deleting(struct shell_view *v, struct tc_buf *known);
/* Find the table or global index whose groups have this table id. *ret_table is set to the table's
 * position in `descriptors`. *ret_index is set to the global index, or to NULL if the id is that of
 * the table itself. Returns false if the catalog has no such table or index. */
bool shell_view_owner(const struct shell_view *v, uint64_t table_id, size_t *ret_table,
                      const Tercet__Pb__IndexDescriptor **ret_index);
/* Return the entry in the node directory for node `i`, which is unreachable. The entry is matched
 * by store id if the id is known, and otherwise by address. Returns NULL if no entry matches, or if
 * the entry's name now belongs to a reachable node with a new disk. */
const Tercet__Pb__DirectoryNode *shell_view_recorded(const struct shell_view *v,
                                                     const struct catalog *system, size_t i);
/* Return the index of the node with this name, or PLAN_NODE_NONE if no such node exists or the node
 * has never responded. */
uint32_t shell_view_node(const struct shell_view *v, const char *name);
/* Allocate zeroed memory that lives as long as the view. */
void *shell_view_alloc(struct shell_view *v, size_t count, size_t size);

#endif
