/* A snapshot of the system tables for administrative commands: table names, drain marks, move
 * requests and the node directory. Calls block, and only one thread may use a snapshot. */
#ifndef TC_CLUSTER_ADMIN_RECORDS_H
#define TC_CLUSTER_ADMIN_RECORDS_H

#include "cluster/admin/cluster.h"
#include "cluster/admin/groups.h"
#include "cluster/catalog/catalog.h"
#include "proto/system.pb-c.h"
#include "proto/table.pb-c.h"

enum {
    RECORDS_ARENA_BYTES_MAX = 1024 * 1024 * 1024,
};

struct records_name {
    uint64_t table_id;
    const char *text; /* "table" or "table/index" */
};

/* A zeroed struct can be closed. */
struct records {
    struct catalog catalog;
    struct tc_arena arena;
    bool open;
    struct catalog_records tables;
    struct catalog_records marks;
    struct catalog_records moves;
    struct records_name *names; /* of tables and global indexes, ascending by id */
    size_t name_count;
    Tercet__Pb__Directory *directory; /* NULL if none has been published */
    uint32_t format_level;            /* the highest level that may be written */
};

/* Read all records. If no node report shows a leader of the system group, search for the leader for
 * up to CATALOG_DEADLINE_MS. The caller must call records_close even after an error. After an
 * error, lookups are safe but may find nothing. Errors: TC_EUNAVAILABLE */
TC_MUST_USE tc_err records_open(struct records *r, struct cluster *c, const struct groups *g);
/* Like records_open, but leave out the tables, and ask only the store at the address `*leader`. */
TC_MUST_USE tc_err records_open_placement(struct records *r, struct rpc *rpc,
                                          const char *const *leader);
void records_close(struct records *r);

/* Set `names` from `tables`, as records_open does. */
void records_index_names(struct records *r, struct tc_arena *arena);
/* Return the table's name, "table/index" for a global index, or the id in digits if it is
 * unknown. The result is valid until the thread's next call. */
const char *records_table_name(const struct records *r, uint64_t table_id);
bool records_draining(const struct records *r, const char *node);
/* Look up a node in the directory by address or by name. Returns NULL if it is not listed. */
const Tercet__Pb__DirectoryNode *records_at_addr(const struct records *r, const char *addr);
const Tercet__Pb__DirectoryNode *records_named(const struct records *r, const char *node);
/* Return true if this node of the directory responds nowhere, and its address in `c` belongs to
 * another node. A list that is made from the addresses in `c` lacks such a node. */
bool records_is_displaced(const struct records *r, const struct cluster *c,
                          const Tercet__Pb__DirectoryNode *n);

/* Set or clear a node's drain mark. The call is idempotent. */
TC_MUST_USE tc_err records_set_draining(struct records *r, const char *node, bool draining);
/* Set the cluster's format level, which allows daemons to write data formats up to that level. */
TC_MUST_USE tc_err records_set_level(struct records *r, uint32_t level);
/* Request a replica move, replacing any earlier request for the group. If `to` is NULL, cancel the
 * group's request instead, or return TC_ENOTFOUND if it has none. */
TC_MUST_USE tc_err records_request_move(struct records *r, uint64_t group_id, const char *from,
                                        const char *to);

#endif
