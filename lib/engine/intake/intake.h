/* The archiver's intake: validates and archives log entries, and verifies replicas against the
 * archive. A request from a storage replica is called an offer. An offer either uploads entries,
 * submits the chain hashes of a range for verification, or only queries where the archive ends.
 *
 * A group's leader uploads entries. The intake checks their indexes, checksums and chain hashes,
 * and that they continue the archived log. It stores them as a segment object, adds the segment to
 * the manifest, and only then responds. A replica may therefore trim every acknowledged entry.
 *
 * Small uploads from many groups are instead buffered briefly and stored together as one bundle
 * (engine/archive/tails.h). The responses to these uploads wait for intake_flush. A group's bundled
 * entries are called its tail, and are also kept in memory. intake_maintain compacts large tails
 * into segments and deletes bundles that are no longer needed.
 *
 * The intake asks the group's other replicas for their chain hashes, one range at a time. Equal
 * hashes mean equal logs. If the hashes differ, the intake reads the archived object. If the object
 * is intact, the replica is wrong. Otherwise the archive is damaged.
 *
 * The intake is single-threaded, and its calls block on the object store. It keeps one manifest per
 * known group on the heap. A group that sends no offer for one to two INTAKE_SWEEP_MS, because it
 * is quiet or has ended, is forgotten. Its next offer is handled as after a restart. Limits:
 * INTAKE_REPLICAS_MAX tracked replicas per group. Invariant: a manifest is cached only while it
 * equals the newest stored version. After a failed write, the manifest is dropped and reloaded. All
 * cached state is dropped when a restore has started a new timeline (timeline.h). If an offer
 * contradicts a group's cached state, the intake reloads the group before it rejects the offer.
 */
#ifndef TC_ENGINE_INTAKE_INTAKE_H
#define TC_ENGINE_INTAKE_INTAKE_H

#include "engine/archive/manifest.h"
#include "objstore/encrypted/encrypted.h"

enum {
    INTAKE_SWEEP_MS = 30 * 60 * 1000, /* longer than the interval of a follower's queries */
    INTAKE_REPLICAS_MAX = 8,
    INTAKE_NODE_BYTES_MAX = 64,
    INTAKE_PROBLEM_BYTES_MAX = 256,
    INTAKE_WHY_BYTES_MAX = 768,
    INTAKE_READ_ENTRIES_MAX = 1024,  /* per page */
    INTAKE_READ_BYTES_MAX = 1 << 20, /* entry bodies per page, unless it has one entry */
    INTAKE_RUN_BYTES_MAX = 1 << 20,  /* larger uploads become segments */
    INTAKE_BUNDLE_BYTES = 8 << 20,   /* a bundle of this size is stored immediately */
};

struct intake;

struct intake_offer {
    /* A query has segment.first == 0. A range without entries submits only its chain hashes. */
    struct archive_segment segment;
    struct tc_slice node;
    uint32_t replica_id;
    uint64_t cluster_id; /* see identity.h; 0 if the node does not know it */
    /* For a child of a split, whose log continues its parent's at base_index. parent_group_id is 0
     * if the group has no parent. */
    uint64_t parent_group_id;
    uint64_t base_index;
    uint64_t base_chain;
    /* For a merged group: parent_group_id is the left parent, whose log ends at parent_index.
     * right_group_id is 0 if the group is not the result of a merge. */
    uint64_t parent_index;
    uint64_t right_group_id;
    uint64_t right_index;
    /* The log position of a forced recovery that removed members. Set only if the archive's last
     * entry is not in the replica's log; otherwise 0. */
    uint64_t forced_index;
    uint64_t forced_chain;
    /* Set if an earlier reply reported this index and chain hash as the archive's last entry, but
     * the leader's log has no such entry; otherwise 0. */
    uint64_t rejected_index;
    uint64_t rejected_chain;
    uint64_t known_archived; /* highest index that the replica knows is archived, or 0 */
    uint32_t format_level;   /* the cluster's format level, as known to the replica */
    bool awaited;            /* a caller waits for these entries, or for the log's current end */
    bool allows_gap;         /* known_archived may include entries that a full log has dropped */
    bool guards_election;    /* a query for which other archivers' bundles are read first */
    enum objstore_encryption encryption; /* what the node's own encryption demands of the archive */
};

struct intake_reply {
    /* The reply is deferred and no other field is set. Call intake_finish_reply after intake_flush.
     */
    bool waits;
    uint64_t archived; /* last archived index; if there is none, 0 or a child's base_index */
    uint64_t archived_chain;
    uint64_t archived_ballot;
    uint64_t archived_ms;  /* wall time of the newest archived write; 0: none */
    uint64_t verify_first; /* the range for which the replica must send hashes; 0: none */
    uint64_t verify_last;
    char problem[INTAKE_PROBLEM_BYTES_MAX]; /* "": none */
    /* The reason why the group's log is not being archived. Either the offered entries were
     * discarded, or the group's leader cannot continue the archived log. Empty if this offer shows
     * neither problem. */
    char rejection[INTAKE_WHY_BYTES_MAX];
    /* The archive may be another cluster's, so its last index does not prove that the replica was
     * rolled back. */
    bool unproven;
    bool accepts_gap;            /* the leader may continue the archive at any later index */
    bool needs_snapshot;         /* the group cannot be restored until it has a new snapshot */
    uint64_t restorable_from_ms; /* otherwise, no later time lies in a gap */
};

#define INTAKE_COUNTERS(X)                                                                         \
    X(offers, "offers processed")                                                                  \
    X(segments, "segments archived")                                                               \
    X(segment_bytes, "bytes of segment objects written")                                           \
    X(bundles, "bundles written")                                                                  \
    X(bundle_bytes, "bytes of bundles written")                                                    \
    X(bundled_runs, "uploads stored in bundles, not counting rewritten tails")                     \
    X(bundles_damaged, "bundles found missing or unreadable")                                      \
    X(trims_failed, "failed attempts to delete obsolete bundles")                                  \
    X(entries, "log entries archived")                                                             \
    X(entries_read, "archived entries sent to replicas")                                           \
    X(ranges_verified, "ranges in which a replica's log equals the archive")                       \
    X(replicas_differ, "ranges in which a replica's log differs from an intact archive")           \
    X(archive_damaged, "archived objects found unreadable or different from what was stored")      \
    X(entries_refused, "uploads rejected because an entry failed validation")                      \
    X(holes_refused, "uploads that do not continue the archived log")                              \
    X(listings_refused, "listings rejected because storage nodes know of a longer archive")        \
    X(gaps, "uploads that continue an archived log after a gap")                                   \
    X(lines_given_up, "timelines discarded after a restore or forced recovery")                    \
    X(restores_seen, "restores after which the cached state of the archive was dropped")           \
    X(foreign_offers, "offers rejected because the archive belongs to another cluster")            \
    X(groups_forgotten, "idle or ended groups whose cached state was dropped")                     \
    X(races_lost, "manifests and bundles that another archiver stored first")

struct intake_counters {
#define X(name, text) uint64_t name;
    INTAKE_COUNTERS(X)
#undef X
};

/* The store is borrowed and must outlive the intake. */
struct intake *intake_new(struct objstore *store, bool compress);
/* Let a group continue after a gap, even though storage nodes know of archived entries that are
 * missing from the object store. This is for an operator who knows that those entries are lost. */
void intake_reset_lost_archive(struct intake *in);
/* Admit only offers from the cluster that owns the archive (identity.h), and do not modify the
 * archive before such an offer has arrived. Call this whenever the offers come from a running
 * cluster. */
void intake_require_owner(struct intake *in);
/* Limit the total size of the tails in memory to about `bytes`. Above that, the largest tails are
 * compacted into segments. */
void intake_hold_bytes(struct intake *in, uint64_t bytes);
/* Keep obsolete bundles for `delay_ms` instead of an hour, so that their readers can finish. */
void intake_delete_after(struct intake *in, uint64_t delay_ms);
void intake_free(struct intake *in);

/* Process one offer. After an error ret_reply is unchanged, and intake_error_text returns the
 * details.
 *
 *   Errors   TC_EINVAL        the offer is malformed
 *            TC_ELIMIT        the group's manifest is full
 *            TC_ESTALE        another archiver won a race; retry
 *            TC_EAUTH         the archive belongs to another cluster
 *            TC_ECORRUPT      the newest manifest is damaged, so nothing is added to it
 *            TC_EUNAVAILABLE  the object store's listing lacks entries that storage nodes know were
 *                             archived. Nothing is written, and the next offer checks again
 *            those of objstore: nothing was acknowledged; retry */
TC_MUST_USE tc_err intake_handle_offer(struct intake *in, const struct intake_offer *offer,
                                       struct intake_reply *ret_reply);

/* Return true if intake_flush should be called now, because the pending entries fill a bundle or a
 * caller is waiting for some of them. */
bool intake_is_full(const struct intake *in);
/* Store the pending entries as one bundle. After an error they may or may not be archived, and must
 * be offered again. now_ms is wall time.
 *   Errors   TC_ESTALE  another archiver has stored newer bundles, or the cluster was restored
 *            those of objstore */
TC_MUST_USE tc_err intake_flush(struct intake *in, uint64_t now_ms);
/* Build the deferred reply to an upload whose last index was `last`.
 *   Errors   TC_ESTALE  the entries are not archived; retry
 *            those of archive_manifest_load */
TC_MUST_USE tc_err intake_finish_reply(struct intake *in, uint64_t group_id, uint32_t replica_id,
                                       uint64_t last, struct intake_reply *ret_reply);
/* Run one step of background maintenance: forget idle groups, compact one group's tail into a
 * segment, and delete a few old bundles. Return false if there is nothing to do or the step failed.
 * If the step increments trims_failed, intake_error_text returns the reason.
 * Call this about once a second. Each call also causes the intake to check, at the next offer,
 * whether the cluster was restored, and to read new bundles for the next guards_election query. */
bool intake_maintain(struct intake *in, uint64_t now_ms);
/* Return true if the latest attempt to delete old bundles failed. */
bool intake_trim_is_failing(const struct intake *in);

/* Append one page of a group's archived entries, from `first` up to at most `last`, in the format
 * of archive_entry_encode. A page comes from a single segment, which is read and verified in full.
 * After an error ret_entries is unchanged.
 *   Errors   TC_ENOTFOUND  entry `first` is not archived
 *            TC_EINVAL  the range is invalid
 *            TC_ECORRUPT  the manifest or the segment is damaged or missing
 *            TC_ELIMIT, those of objstore */
TC_MUST_USE tc_err intake_read(struct intake *in, uint64_t group_id, uint64_t first, uint64_t last,
                               struct tc_buf *ret_entries);

/* Describe why the last call failed with err. The text is valid until the next call. */
const char *intake_error_text(struct intake *in, tc_err err);
const struct intake_counters *intake_counters(const struct intake *in);

/* Return the first invariant that the intake violates, or NULL. This walks every cached manifest,
 * so only simulators, tests and TC_VERIFY builds call it. */
const char *intake_violation(const struct intake *in);

struct intake_group_status {
    uint64_t group_id;
    uint64_t archived;
    uint64_t segment_count;
    uint64_t last_ms;    /* wall time of the newest archived entry */
    const char *problem; /* the latest unresolved problem, or "" */
};
/* Return the number of groups whose state is cached. */
size_t intake_group_count(const struct intake *in);
/* Visit every known group, in ascending order of group_id. */
void intake_each_group(struct intake *in,
                       void (*visit)(void *user, const struct intake_group_status *g), void *user);

#endif
