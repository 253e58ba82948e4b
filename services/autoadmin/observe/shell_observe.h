/* Builds the snapshot that plan_step reads. A view is made in three steps, in this order:
 *
 *   1. Poll every node for its census changes, and then read the changed system records. A replica
 *      is thus never newer than the records by which it is judged to be an orphan.
 *   2. Choose the focus from the model.
 *   3. Ask the nodes for reports on the groups in the focus. These are newer than the records, so a
 *      report on a table that is DELETING includes the last writes to that table.
 */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_OBSERVE_H
#define TC_SERVICES_AUTOADMIN_SHELL_OBSERVE_H

#include "../model/model_focus.h"
#include "cluster/catalog/catalog.h"
#include "core/plan/plan.h"
#include "proto/common.pb-c.h"
#include "proto/storage.pb-c.h"
#include "proto/system.pb-c.h"
#include "proto/table.pb-c.h"
#include "shell_follow.h"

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

/* All data of one round, which is freed together. Several arrays are parallel to arrays in the
 * snapshot: `descriptors`, `table_records` and `focus.tables` to `tables`, `infos` to `replicas`,
 * `leaders` to `groups`, `partitions` and `partition_records` to `partitions`, `order_records` to
 * `orders`, and `dropped_records` to `dropped_ids`. The partition records have no data. */
struct shell_view {
    struct tc_arena arena;
    struct model *model;
    struct model_focus focus;
    struct plan_snapshot snapshot;
    struct plan_node *nodes;             /* snapshot.nodes */
    struct plan_table *tables;           /* snapshot.tables */
    const struct plan_node **by_name;    /* the same, sorted */
    Tercet__Pb__NodeInfoReply **reports; /* for each node; NULL if it is unreachable */
    const Tercet__Pb__ReplicaInfo **infos;
    struct catalog_records table_records;
    struct catalog_records partition_records;
    struct catalog_records counters;
    struct catalog_records mark_records;
    struct catalog_records order_records;
    struct catalog_records dropped_records;
    struct catalog_records directory_records;
    struct catalog_records encryption_records;
    Tercet__Pb__TableDescriptor **descriptors;
    Tercet__Pb__Partition **partitions;
    const Tercet__Pb__ReplicaInfo **leaders;
    Tercet__Pb__Directory *directory; /* from the catalog; NULL if there is none yet */
    uint64_t directory_version;       /* version of its record; 0 if there is none */
    uint32_t format_level; /* format level that the operator has enabled; 0 if never set */
    Tercet__Pb__EncryptionTarget *encryption; /* NULL if the cluster does not encrypt */
};

/* Step 1. This never fails: anything that is unavailable is missing from the snapshot, and
 * plan_step accounts for that. The snapshot has no tables and groups yet, and must not be used for
 * planning. */
void shell_view_init(struct shell_view *v, struct shell_observer *o,
                     const struct shell_limits *limits, uint64_t now_ns);
/* Steps 2 and 3. */
void shell_view_focus(struct shell_view *v, struct shell_observer *o,
                      const struct shell_limits *limits, const struct model_focus_request *request);
void shell_view_deinit(struct shell_view *v);
/* Find the position of a group's placement record. Returns false if the view has none. */
bool shell_view_partition(const struct shell_view *v, uint64_t group_id, size_t *ret_at);
/* Find the table or global index whose groups have this table id. *ret_table is set to the table's
 * position in `descriptors`. *ret_index is set to the global index, or to NULL if the id is that of
 * the table itself. Returns false if the view has no such table or index. */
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
