/* archive intake: takes what storage replicas offer, checks it, archives it, compares replicas.
 *
 * A group's leader offers entries; they are checked one by one (density, checksums, chain hashes)
 * and must continue the archive's end, then become a segment object, then the manifest names it,
 * and only then the answer says so: what is trimmed because of an answer is in the archive.
 *
 * Short runs of many groups are kept for a moment instead and stored together, as one bundle
 * (tails.h): the answer waits for intake_flush. What bundles have of a group is held in memory too.
 * intake_tend makes a segment of it when it has grown, and deletes bundles that nobody needs.
 *
 * Every other replica is asked, range by range, for its chain hashes there; equal hashes mean equal
 * logs. A difference is attributed: if the archived object is intact, the replica differs, else the
 * archive does.
 *
 * Threads: one. Calls block on the object store. Memory: heap; one manifest per group seen.
 * Limits: INTAKE_GROUPS_MAX groups, INTAKE_REPLICAS_MAX replicas remembered per group.
 * Invariant: a manifest is held only while it equals the newest stored one; after any failed store
 * it is dropped and loaded again. Everything cached is dropped when a restore has started a new
 * timeline (timeline.h), and a group is reloaded before an offer that contradicts it is rejected.
 */
#ifndef TC_ARCHIVER_INTAKE_H
#define TC_ARCHIVER_INTAKE_H

#include "engine/archive/manifest.h"

enum {
    INTAKE_GROUPS_MAX = 1 << 16,
    INTAKE_REPLICAS_MAX = 8,
    INTAKE_NODE_BYTES_MAX = 64,
    INTAKE_PROBLEM_BYTES_MAX = 256,
    INTAKE_WHY_BYTES_MAX = 768,
    INTAKE_READ_ENTRIES_MAX = 1024,  /* of one page */
    INTAKE_READ_BYTES_MAX = 1 << 20, /* of bodies; one entry may always go alone */
    INTAKE_BUNDLES_LEVEL = 2,        /* of formats, from which on there are bundles */
    INTAKE_RUN_BYTES_MAX = 1 << 20,  /* of entries in a bundle; longer runs are segments */
    INTAKE_BUNDLE_BYTES = 8 << 20,   /* a bundle that has so much need not wait for more */
};

struct intake;

struct intake_offer {
    struct archive_segment segment; /* first 0: only asking. entries empty: chain hashes only */
    struct tc_slice node;
    uint32_t replica_id;
    uint64_t cluster_id; /* identity.h; 0: the node does not know it */
    /* A child of a split: its log continues its parent's at base_index. parent_group_id 0: none. */
    uint64_t parent_group_id;
    uint64_t base_index;
    uint64_t base_chain;
    /* A merged group: parent_group_id is the left one, which ends at parent_index. right_group_id
     * 0: none. */
    uint64_t parent_index;
    uint64_t right_group_id;
    uint64_t right_index;
    /* Where members of the group were given up, if the archive's end is not in its log; 0: it is.
     */
    uint64_t forced_index;
    uint64_t forced_chain;
    /* The group's leader was told that the archive ends here, and its log has no such entry. 0: no
     * end was rejected. */
    uint64_t rejected_index;
    uint64_t rejected_chain;
    uint64_t known_archived; /* the replica knows that the archive reaches so far; 0: it does not */
    uint32_t format_level;   /* in force in the cluster, as the replica knows it */
    bool awaited;            /* somebody waits for these entries to be archived */
};

struct intake_reply {
    bool waits;        /* for intake_flush: nothing else is set, and intake_answer tells then */
    uint64_t archived; /* 0: nothing yet (a child: base_index) */
    uint64_t archived_chain;
    uint64_t archived_ms;  /* wall time of the newest archived write; 0: none */
    uint64_t verify_first; /* 0: nothing to compare */
    uint64_t verify_last;
    char problem[INTAKE_PROBLEM_BYTES_MAX]; /* "": none */
    /* Why the group's log is not being archived: the offered entries were discarded, or its leader
     * cannot continue the archive's end. "": this offer shows nothing of the kind. */
    char rejection[INTAKE_WHY_BYTES_MAX];
    bool unproven; /* the end may be another cluster's, so it is no evidence of a rollback */
};

#define INTAKE_COUNTERS(X)                                                                         \
    X(offers, "offers taken")                                                                      \
    X(segments, "segments archived")                                                               \
    X(segment_bytes, "bytes of segment objects written")                                           \
    X(bundles, "bundles of many groups' short runs written")                                       \
    X(bundle_bytes, "bytes of bundles written")                                                    \
    X(bundled_runs, "runs of log in bundles, without those that were written again")               \
    X(bundles_damaged, "bundles found missing or unreadable")                                      \
    X(entries, "log entries archived")                                                             \
    X(entries_read, "archived entries given back to replicas")                                     \
    X(ranges_verified, "ranges in which a replica's log equals the archive")                       \
    X(replicas_differ, "ranges in which a replica's log differs from an intact archive")           \
    X(archive_damaged, "archived objects found unreadable or different from what was stored")      \
    X(entries_refused, "offers refused because an entry failed its check")                         \
    X(holes_refused, "offers that do not continue the archive's end")                              \
    X(listings_refused, "listings not believed: storage nodes know of a longer archive")           \
    X(lines_given_up, "archived ends left because their members were given up")                    \
    X(restores_seen, "restores after which the cached state of the archive was dropped")           \
    X(foreign_offers, "offers rejected because the archive belongs to another cluster")            \
    X(races_lost, "manifests and bundles that another archiver stored first")

struct intake_counters {
#define X(name, text) uint64_t name;
    INTAKE_COUNTERS(X)
#undef X
};

/* store is borrowed. */
struct intake *intake_new(struct objstore *store, bool compress);
/* Groups of which the store has nothing, though it ought to, begin a new archive: for an operator
 * who knows that the old one is lost. */
void intake_begin_anew(struct intake *in);
/* Admit only offers of the cluster that owns the archive (identity.h), and change nothing in the
 * archive before one has come. For every caller that takes offers from a running cluster. */
void intake_require_owner(struct intake *in);
/* What bundles have of all groups is held up to about so many bytes; beyond, the longest runs
 * become segments. */
void intake_hold_bytes(struct intake *in, uint64_t bytes);
void intake_free(struct intake *in);

/* Take one offer.
 *   Errors   TC_EINVAL   malformed; TC_ELIMIT too many groups
 *            TC_ESTALE   another archiver was first: offer again
 *            TC_EAUTH    also: the archive belongs to another cluster
 *            TC_ECORRUPT the newest manifest is damaged: nothing is archived over it
 *            TC_EUNAVAILABLE  also: the store lists less than storage nodes know to be archived.
 *                        Nothing is begun over that; it is looked at again with the next offer
 *            those of objstore: nothing was promised; offer again
 *            In all cases ret_reply is untouched, and intake_why says more. */
TC_MUST_USE tc_err intake_take(struct intake *in, const struct intake_offer *offer,
                               struct intake_reply *ret_reply);

/* Runs are kept that need not wait for more of them: intake_flush is due now. */
bool intake_is_full(const struct intake *in);
/* Store what is kept as one bundle. After an error nothing of it is archived, or it is not known
 * to be: it is to be offered again.
 *   now_ms   wall time
 *   Errors   TC_ESTALE  another archiver goes on with the bundles, or the cluster was restored;
 * those of objstore */
TC_MUST_USE tc_err intake_flush(struct intake *in, uint64_t now_ms);
/* The answer to an offer that waited, which was of entries up to last.
 *   Errors   TC_ESTALE  they are not archived: offer again; those of archive_manifest_load */
TC_MUST_USE tc_err intake_answer(struct intake *in, uint64_t group_id, uint32_t replica_id,
                                 uint64_t last, struct intake_reply *ret_reply);
/* One step of what has time: a segment is made of what bundles have of one group, or a few bundles
 * are deleted. False: there is nothing to do for now, or it cannot be done. Call it about once a
 * second: each call also makes the next offer check for a restore. */
bool intake_tend(struct intake *in, uint64_t now_ms);

/* Give archived entries of a group back: a page from first on, up to last at most, as it stands in
 * one segment, which is read and checked whole. Append them as archive_entry_encode does.
 *   Errors   TC_ENOTFOUND  nothing is archived at first; TC_EINVAL  no range
 *            TC_ECORRUPT   the manifest or the segment there is damaged or gone
 *            TC_ELIMIT, those of objstore. ret_entries is untouched. */
TC_MUST_USE tc_err intake_read(struct intake *in, uint64_t group_id, uint64_t first, uint64_t last,
                               struct tc_buf *ret_entries);

/* What is wrong with the store, when a call has just failed with err; valid until the next one. */
const char *intake_why(struct intake *in, tc_err err);
const struct intake_counters *intake_counters(const struct intake *in);

/* Return the first invariant that the intake violates, or NULL. This walks every cached manifest,
 * so only simulators, tests and TC_VERIFY builds call it. */
const char *intake_violation(const struct intake *in);

struct intake_group_status {
    uint64_t group_id;
    uint64_t archived;
    uint64_t segment_count;
    uint64_t last_ms;    /* wall time of the newest archived entry */
    const char *problem; /* newest one, "" if none is open */
};
/* In ascending group_id. */
void intake_each_group(struct intake *in,
                       void (*visit)(void *user, const struct intake_group_status *g), void *user);

#endif
