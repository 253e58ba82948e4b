/* Scrubs one group: queries its replicas, rebuilds a reference replica from the archive, compares
 * all copies, and reports which of them are damaged.
 *
 * The leader first logs a scrub marker. These checks then run for the marker's log index:
 *   vectors    the content checksums of all storage replicas are equal
 *   reference  a replica rebuilt from the archive alone has the same checksums
 *   pages      every live page of every replica is intact
 *   archive    the manifest, snapshots and segments are intact and have no gap
 *   changes    the stream records in the replayed log match the items; listed only if it fails
 *   regions    the other regions have the same items at the floor; listed only for a global table
 *
 * One more check runs for each global index of a table:
 *   index      the index holds exactly the rows that the table's items imply
 *
 * The result of a check is clean, damaged (its findings name the damaged copy), or not run (with a
 * reason).
 *
 * Threads: calls block, so they need a thread of their own. All calls to storage nodes, sleeps and
 * archive accesses go through struct scrub_env, so tests can use in-memory replicas.
 *
 * Memory: results are protobuf messages (proto/scrubber.proto), which the daemon stores, displays
 * and sends. Free them with tercet__pb__scrub_group__free_unpacked(g, NULL).
 *
 * Limits: COMPARE_COPIES_MAX - 1 replicas and SCRUB_FINDINGS_MAX findings per group. Further
 * findings are dropped.
 */
#ifndef TC_SCRUB_RUN_RUN_H
#define TC_SCRUB_RUN_RUN_H

#include "base/buf.h"
#include "base/err.h"
#include "proto/scrubber.pb-c.h"
#include "scrub/run/nodes.h"
#include "scrub/schedule/schedule.h"

enum {
    SCRUB_FINDINGS_MAX = 200,
};

#define SCRUB_CHECK_REGIONS "regions"

struct archive_extent;

/* What trimming must retain in a group's archive. */
struct scrub_retention {
    uint64_t window_ms;    /* retain every restore point of the last window_ms */
    const uint64_t *at_ms; /* additional restore points; borrowed until the next call */
    size_t at_count;
    const struct archive_extent *pins; /* extents that restore plans list; borrowed */
    size_t pin_count;
    /* For streams: retain every write in or after this millisecond, and all entries that follow
     * one, also in successor groups. 0: nothing. */
    uint64_t log_from_ms;
    bool frozen; /* remove nothing, because it is not known what a backup needs */
};

struct archive_positions;
struct archive_tails;
struct objstore;
struct regions_session;
struct tc_fs;
struct scrub_verified;

struct scrub_env {
    /* Make a blocking unary call to a storage node and append the response to ret_reply. */
    tc_err (*ask)(void *user, const char *addr, const char *method, struct tc_slice request,
                  uint32_t deadline_ms, struct tc_buf *ret_reply);
    /* Request NodeInfo from the nodes concurrently, and set the `info` of those that respond. If
     * this is NULL, they are asked one after the other. */
    void (*ask_nodes)(void *user, struct scrub_node *nodes, size_t count, uint32_t deadline_ms);
    /* Sleep. Return false if the daemon is stopping and the run should end. */
    bool (*pause)(void *user, uint32_t ms);
    uint64_t (*wall_ms)(void *user);
    /* Report what the run is waiting for, and the timeout. "" means that the wait is over. May be
     * NULL. */
    void (*on_wait)(void *user, const char *what, uint32_t max_ms);
    /* Called after each segment or snapshot object is read. It may sleep to pace the reads, and
     * returns false to abort the run. May be NULL. */
    bool (*on_read)(void *user, uint64_t bytes);
    /* Called when a scratch file cannot be created, written or read. May be NULL. */
    void (*on_scratch_error)(void *user, tc_err err);
    /* If the table is global, return a session of at least two members on which regions_hold was
     * called, and otherwise NULL. The environment renews the holds while the run reads the archive,
     * and the run releases them. May be NULL. */
    struct regions_session *(*hold_floors)(void *user, uint64_t table_id);
    void *user;
    struct tc_fs *fs;       /* for the scratch file of the reference replica */
    const char *dir;        /* directory of the scratch file; must exist */
    struct objstore *store; /* the archive; NULL: none configured */
    /* Log tails from bundles, shared by all groups; NULL: ignore bundles. */
    struct archive_tails *tails;
    uint32_t election_wait_ms;  /* wait for a leader, if all storage replicas respond */
    uint32_t apply_wait_ms;     /* wait for replicas to apply the scrub marker */
    uint32_t archive_wait_ms;   /* wait for the archive to reach the scrub marker */
    uint32_t pages_deadline_ms; /* timeout for checking the pages of one replica */
    uint32_t pace_ms;           /* pause between two archive objects */
    /* Recently verified archive objects. An object that the rebuild does not need is read only if
     * it is not recorded here. If this is NULL, such objects are never read. */
    struct scrub_verified *verified;
    /* A snapshot is due when the log archived since the newest snapshot has reached both this size
     * and the size of that snapshot. 0 disables snapshots. */
    uint64_t snapshot_bytes;
    /* Optional: positions that include every write up to the time of scrub_rebuild_group_at. */
    const struct archive_positions *positions;
    bool short_keys_only; /* the format level is below FORMAT_LEVEL_LONG_KEYS */
    /* Get what the archive must retain for a group. Return false if that is not known, in which
     * case everything is retained. NULL disables trimming. */
    bool (*retention)(void *user, uint64_t group_id, uint64_t table_id,
                      struct scrub_retention *ret_retention);
    uint64_t delete_after_ms; /* delay before unneeded objects are deleted */
};

enum scrub_depth {
    SCRUB_QUICK, /* only the vectors check: one or two messages per replica */
    SCRUB_DEEP,  /* all checks: reads all live pages and the group's archive */
};

Tercet__Pb__ScrubGroup *scrub_check_group(const struct scrub_env *env,
                                          const struct scrub_nodes *nodes, uint64_t group_id,
                                          enum scrub_depth depth);
/* Like scrub_check_group, for a long run in which `nodes` may have become stale. If no replica logs
 * the scrub marker or a replica has moved, refresh `nodes` and check the group once more. Return
 * NULL if the group has been split, merged or deleted; its successors get their own results. */
Tercet__Pb__ScrubGroup *scrub_check_group_refreshing(const struct scrub_env *env,
                                                     struct scrub_nodes *nodes, uint64_t group_id,
                                                     enum scrub_depth depth);

/* Measure, in bytes, what was archived for a group after since_index, and determine whether a deep
 * scrub would change its archive. The group's log now ends at last_index. Only the manifest is
 * read.
 *
 * Errors  those of archive_log_load
 */
TC_MUST_USE tc_err scrub_measure_backlog(const struct scrub_env *env, uint64_t group_id,
                                         uint64_t since_index, uint64_t last_index,
                                         struct scrub_backlog *ret_backlog);

/* A global index, as described by the schema of its table's groups. */
struct scrub_global_index {
    uint64_t table_id;
    uint64_t index_table_id; /* table ID of the index's own groups */
    uint32_t id;
    char name[256];
};
/* Append the global indexes in the reported schemas, as an array of struct scrub_global_index. */
void scrub_list_indexes(const struct scrub_nodes *n, struct tc_buf *ret_indexes);
/* Like scrub_nodes_idle_index, for all groups of the table and the index. Return a number that
 * changes with every write, or 0 if a write may be in progress. */
uint64_t scrub_index_idle(const struct scrub_nodes *n, const struct scrub_global_index *which);
/* Compare a global index with its table. The group_id of the result is the index's table ID, which
 * never equals the ID of a group. */
Tercet__Pb__ScrubGroup *scrub_check_index(const struct scrub_env *env,
                                          const struct scrub_nodes *nodes,
                                          const struct scrub_global_index *which);

struct reference;
/* Like scrub_rebuild_group, but include only the writes up to the end of millisecond at_ms. If a
 * split or merge had ended the log by then, the rebuilt replica is marked as sealed
 * (reference_is_sealed). */
struct reference *scrub_rebuild_group_at(const struct scrub_env *env, uint64_t group_id,
                                         uint64_t at_ms, struct tc_buf *ret_problem);
/* Rebuild a group from the archive alone, including its ancestors, up to the end of its log. Free
 * the result with reference_free. On failure, return NULL and append the reason to ret_problem. */
struct reference *scrub_rebuild_group(const struct scrub_env *env, uint64_t group_id,
                                      struct tc_buf *ret_problem);

/* Create a cache that records which archive objects were verified. With this cache, an object is
 * verified when it is new and then once every again_ms. Memory: one small record per group. */
struct scrub_verified *scrub_verified_new(uint64_t again_ms);
/* Return when all objects of the group were last verified, or 0 if that is not known. */
uint64_t scrub_verified_since_ms(const struct scrub_verified *s, uint64_t group_id);
/* Forget which objects of a group were verified. A group_id of 0 means all groups. */
void scrub_verified_forget(struct scrub_verified *s, uint64_t group_id);
/* NULL is a no-op. */
void scrub_verified_free(struct scrub_verified *s);

/* Append the IDs of all groups that have objects in the archive, as a sorted uint64_t array.
 *
 * Errors  those of objstore_list
 */
TC_MUST_USE tc_err scrub_archived_groups(struct objstore *store, struct tc_buf *ret_ids);

struct scrub_ended_rules {
    bool (*in_catalog)(void *user, uint64_t group_id);
    /* Get what the archive must retain for the group, even if its table no longer exists. table_id
     * is 0 for a group without a manifest. */
    void (*retention)(void *user, uint64_t group_id, uint64_t table_id,
                      struct scrub_retention *ret_retention);
    /* Called after each manifest is read, which may take hours in all. It may refresh the nodes'
     * reports, and returns false to end the call with TC_ECLOSED before anything is deleted. May be
     * NULL. */
    bool (*on_manifest)(void *user);
    void *user;
    const Tercet__Pb__Directory *directory; /* for scrub_nodes_show_all_groups */
    uint64_t keep_ms;                       /* minimum retention after the group's newest write */
    /* If a restore plan pins some of a group's objects, allow the group's other objects to be
     * deleted. This is unsafe before format level 3, where backups are restored from the group's
     * manifest. */
    bool prunes;
};

struct scrub_ended_counts {
    uint64_t groups; /* groups in the archive */
    uint64_t ended;  /* ended groups whose archive will be deleted */
    uint64_t deleted;
};

/* Garbage-collect the archives of groups that have ended. A group ends when its table is deleted,
 * or when it is split or merged.
 *
 * When a call first finds that a group is neither in the catalog nor on any node, it stores the
 * current time (unused.h). A later call deletes the group's objects once all of these are true:
 *   - The stored time has been outside every retention window for env->delete_after_ms.
 *   - The group's newest write is at least rules->keep_ms old.
 *   - The stored time is before log_from_ms, if that is set.
 *   - No group that is still retained needs this group's archive in order to be rebuilt.
 * Objects that a restore plan lists are never deleted.
 *
 * Errors  those of archive_manifest_load and objstore; deletion stops at the first error
 */
TC_MUST_USE tc_err scrub_collect_ended(const struct scrub_env *env, const struct scrub_nodes *nodes,
                                       const struct scrub_ended_rules *rules,
                                       struct scrub_ended_counts *ret_counts);

/* Return the worst state among a group's checks: damaged, then not run, then clean. The check
 * "regions" does not count, because it does not describe this cluster's copies. */
Tercet__Pb__ScrubState scrub_group_state(const Tercet__Pb__ScrubGroup *g);
/* Return the state of the check "regions", or clean if the group has none. */
Tercet__Pb__ScrubState scrub_regions_state(const Tercet__Pb__ScrubGroup *g);

#endif
