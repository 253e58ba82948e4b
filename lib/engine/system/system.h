/* system: the records of the system tables, stored as ordinary items in group 1 (see
 * docs/internals/contracts.md).
 *
 * Each record is one item in table 1, with these attributes:
 *   k (S)  partition key: the kind of record
 *   n (S)  sort key: the record's name
 *   v (N)  version, which increases with every change
 *   d (B)  data, usually a packed protobuf message
 *
 * Group and table ids in names are written as 20 digits. The id of a backup, export or import has
 * the form "<created_ms>-<8 hex digits>".
 *
 *   kind         name         data
 *   "table"      table name   TableDescriptor (table.proto)
 *   "partition"  group id     Partition (common.proto): range and placement, written first
 *   "counter"    "id"         empty; v is the next unused table or group id
 *   "lease"      "autoadmin"  the holder's name; the holder keeps incrementing v
 *   "node"       node name    NodeMark (system.proto): the operator's settings for the node
 *   "move"       group id     MoveOrder (system.proto)
 *   "reshape"    group id     ReshapeOrder (system.proto): a split or merge and its progress
 *   "dropped"    table id     empty; its groups are removed, unless a table's record has the id
 *   "count"      table id     TableCount (system.proto): item count and size
 *   "directory"  "nodes"      the last published Directory (storage.proto); v is its version
 *   "level"      "formats"    empty; v is the highest format level that may be written
 *   "cluster"    "origin"     ClusterOrigin (system.proto): what was chosen at bootstrap
 *   "encryption" "generation" empty; v is the stores' key generation; absent: they do not encrypt
 *   "encryption" "rewraps"    empty; v counts the requests to wrap the stores' key rings again
 *   "backup"     id           BackupRecord (recovery.proto)
 *   "window"     table id     WindowCheck: the last test restore from the recovery window
 *   "export"     id           ExportRecord
 *   "import"     id           ImportRecord
 *   "bulk"       number       BulkRecord (bulk.proto)
 *   "job"        kind/hash    holder of a job lease (docs/internals/protocols/jobs.md)
 *   "worker"     "archive"    holder of the global job lease that older scrubbers use
 *   "service"    "backup"     name of the first tercet-backup; scrubbers leave the jobs to it
 *   "scrubber"   node name    empty; the scrubber keeps incrementing v (from format level 3)
 *   "recovery"   "transactions"  a pending check of `tercet recover`
 * (restore/recovery/recover_pending.h) "stream"     hash/id      StreamRecord (stream.proto)
 *   "shard"      hash/id/n    JournalRecord (stream.proto)
 *   "trigger"    name         an operator's definition of a trigger (trigger.proto)
 *   "region"     region name  RegionRecord (region.proto): another region that this one trusts
 *   "replicator" node name    ReplicatorRecord; the daemon keeps incrementing v
 *   "global"     table name   GlobalProgress
 *   "link"       id/member    LinkCheckpoint
 *   "identity"   "head"       IdentityHead (identity.proto): the identity ring and the page ids
 *   "iam"        page id      IdentityPage: users, groups, roles, policies and providers
 *
 * Every write is conditional on the version that the writer read, so concurrent writers cannot
 * overwrite each other's changes. The functions are pure, except that they allocate buffers.
 * Decoded slices point into the item.
 */
#ifndef TC_ENGINE_SYSTEM_H
#define TC_ENGINE_SYSTEM_H

#include "base/buf.h"
#include "base/err.h"
#include "core/item/api_limits.h"

enum {
    SYSTEM_GID = 1,
    SYSTEM_TABLE_ID = 1,
    SYSTEM_NAME_BYTES_MAX = API_NAME_BYTES_MAX,
};

/* Name prefix of the cluster's internal tables. ListTables omits them. */
#define SYSTEM_TABLE_PREFIX "tercet-canary-"
/* Holds the claims of ClientRequestTokens (docs/internals/protocols/transactions.md). */
#define SYSTEM_TOKEN_TABLE SYSTEM_TABLE_PREFIX "txn.tokens"

#define SYSTEM_KIND_TABLE      "table"
#define SYSTEM_KIND_PARTITION  "partition"
#define SYSTEM_KIND_COUNTER    "counter"
#define SYSTEM_KIND_LEASE      "lease"
#define SYSTEM_KIND_NODE       "node"
#define SYSTEM_KIND_MOVE       "move"
#define SYSTEM_KIND_RESHAPE    "reshape"
#define SYSTEM_KIND_DROPPED    "dropped"
#define SYSTEM_KIND_DIRECTORY  "directory"
#define SYSTEM_KIND_COUNT      "count"
#define SYSTEM_KIND_LEVEL      "level"
#define SYSTEM_KIND_CLUSTER    "cluster"
#define SYSTEM_KIND_ENCRYPTION "encryption"
#define SYSTEM_KIND_BACKUP     "backup"
#define SYSTEM_KIND_WINDOW     "window"
#define SYSTEM_KIND_REGION     "region"
#define SYSTEM_KIND_REPLICATOR "replicator"
#define SYSTEM_KIND_GLOBAL     "global"
#define SYSTEM_KIND_LINK       "link"
#define SYSTEM_KIND_EXPORT     "export"
#define SYSTEM_KIND_IMPORT     "import"
#define SYSTEM_KIND_BULK       "bulk"
#define SYSTEM_KIND_JOB        "job"
#define SYSTEM_KIND_WORKER     "worker"
#define SYSTEM_KIND_SERVICE    "service"
#define SYSTEM_KIND_SCRUBBER   "scrubber"
#define SYSTEM_KIND_RECOVERY   "recovery"
#define SYSTEM_KIND_STREAM     "stream"
#define SYSTEM_KIND_SHARD      "shard"
#define SYSTEM_KIND_TRIGGER    "trigger"
#define SYSTEM_KIND_IDENTITY   "identity"
#define SYSTEM_KIND_IAM        "iam"

#define SYSTEM_CLUSTER_ORIGIN        "origin"
#define SYSTEM_ENCRYPTION_GENERATION "generation"
#define SYSTEM_ENCRYPTION_REWRAPS    "rewraps"

struct system_record {
    struct tc_slice kind;
    struct tc_slice name;
    uint64_t version;
    struct tc_slice data;
};

/* Append the storage key of a record. */
void system_key(struct tc_buf *out, const char *kind, struct tc_slice name);
/* Return true if this is the storage key of a record of that kind. */
bool system_key_is_of(struct tc_slice key, const char *kind);
/* If this is the storage key of a record of that kind, return the record's name, which points into
 * the key. Otherwise return an empty slice. */
struct tc_slice system_key_name(struct tc_slice key, const char *kind);
/* Append the range [start, end) of all records of one kind. */
void system_kind_range(const char *kind, struct tc_buf *start, struct tc_buf *end);
/* Append the encoded item. */
void system_item(struct tc_buf *out, const struct system_record *r);
/* Decode an item that has passed item_check. Returns TC_ECORRUPT if it is not a system record. */
TC_MUST_USE tc_err system_decode(struct tc_slice item, struct system_record *ret_record);
/* Advance the pagination cursor `after` to last_key. An empty cursor means the first page.
 *   Errors   TC_ECORRUPT  last_key is not greater than `after`, so the caller would read the same
 *                         page forever; `after` is unchanged
 */
TC_MUST_USE tc_err system_page_next(struct tc_buf *after, struct tc_slice last_key);
/* Append a compiled condition that requires the record to have the given version. If `version`
 * is 0, the condition requires that the record does not exist. */
void system_condition(struct tc_buf *out, uint64_t version);

#endif
