/* The state of a scrub run for one group, and the private functions that work on it. */
#ifndef TC_SCRUB_RUN_RUN_PRIVATE_H
#define TC_SCRUB_RUN_RUN_PRIVATE_H

#include "engine/archive/manifest.h"
#include "engine/reference/reference.h"
#include "scrub/compare/compare.h"
#include "scrub/run/run.h"

enum {
    SCRUB_REPLICAS_MAX = COMPARE_COPIES_MAX - 1,
    SCRUB_NAME_BYTES_MAX = 160,
    SCRUB_POLL_MS = 100,
    SCRUB_DEADLINE_MS = 5000,
};

struct scrub_run_replica {
    const char *addr; /* NULL: its node is unreachable */
    char name[SCRUB_NAME_BYTES_MAX];
    const Tercet__Pb__ReplicaInfo *info;
    bool has_vector;
    struct compare_copy copy;
};

/* The initial part of a group's archive, by log index, that was verified recently. */
struct scrub_verified_prefix {
    uint64_t log;      /* segments up to this index */
    uint64_t snapshot; /* snapshots up to this index */
    uint64_t since_ms; /* when the first of them was read; 0: none is verified */
};

struct scrub_run {
    const struct scrub_env *env;
    uint64_t group_id;
    Tercet__Pb__ScrubGroup *out;
    const Tercet__Pb__Partition *partition; /* borrowed from the nodes' reports */
    struct regions_session *regions;        /* NULL: the table is not known to be global */
    struct scrub_run_replica replica[SCRUB_REPLICAS_MAX];
    size_t replica_count;
    bool majority_agrees;        /* most replicas have responded, and no copies differ */
    bool replica_moved;          /* a node no longer has a replica that it reported */
    uint64_t index;              /* log index of the scrub marker; 0: none could be logged */
    struct reference *reference; /* the reference replica at index; NULL: could not be built */
    struct compare_copy reference_copy;
    tc_err scratch_err; /* why the reference could not be stored, if it was abandoned for that */
    /* The reference will be compared with the replicas, which needs only the hashes of its rows. It
     * also has the values of the log's rows if `snapshot_is_due`. */
    bool compares;
    bool snapshot_is_due;
    struct archive_snapshot_ref base;   /* the group's snapshot that was loaded; index 0: none */
    bool was_overtaken;                 /* another scrubber changed the archive while it was read */
    bool logs_differed;                 /* see scrub__logs_differ */
    struct scrub_verified_prefix known; /* archive objects that need not be read again */
    struct tc_buf damaged;       /* struct archive_garbage[]: damaged segments and snapshots */
    size_t archive_findings;     /* including those beyond SCRUB_FINDINGS_MAX */
    bool lacks_beginning;        /* the log has a gap, and there is no snapshot after it */
    uint64_t failed_ancestor_id; /* whose archive could not be read to its end, or 0 */
    bool is_quick;               /* the run does not read the archive */
    /* Index of the newest snapshot; 0 after a read error other than damage. */
    uint64_t read_snapshot;
    struct tc_buf object; /* buffer for reading archive objects */
    struct tc_buf scratch;
};

/* Create and free a run. scrub__run_end returns the reference replica, which the caller must free.
 */
struct scrub_run *scrub__run_new(const struct scrub_env *env, uint64_t group_id);
struct reference *scrub__run_end(struct scrub_run *p);

/* ---- result.c */
/* Set the state of a check. A state that is already set can only be replaced by "damaged". */
void scrub__set_check(struct scrub_run *p, const char *name, Tercet__Pb__ScrubState state,
                      const char *fmt, ...) __attribute__((format(printf, 4, 5)));
/* Add a finding and return it. Return NULL if the result already has SCRUB_FINDINGS_MAX. */
Tercet__Pb__ScrubFinding *scrub__add_finding(struct scrub_run *p, const char *check,
                                             const char *copy, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
ProtobufCBinaryData scrub__dup_bytes(struct tc_slice s);
/* Return true if the check ran and found no damage. */
bool scrub__is_clean(const struct scrub_run *p, const char *name);
/* Return the reason that the check has recorded, or "no result". */
const char *scrub__check_reason(const struct scrub_run *p, const char *name);
/* Return the number of findings that the check has so far. */
size_t scrub__count_findings(const struct scrub_run *p, const char *check);

/* Report what the run is waiting for; max_ms is the timeout. scrub__report_wait_end reports that
 * the wait is over. */
void scrub__report_wait(const struct scrub_run *p, uint32_t max_ms, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void scrub__report_wait_end(const struct scrub_run *p);

/* ---- nodes.c */
/* Return true if all nodes responded and none has a replica of the group that still holds data. */
bool scrub__has_ended(const struct scrub_nodes *n, uint64_t group_id);
/* A group can be deleted before its scrub marker is archived. Return true if a wait for the archive
 * that has lasted waited_ms should check for that. The interval between checks doubles each time.
 */
bool scrub__is_deletion_check_due(uint32_t waited_ms);
/* Request NodeInfo again from the nodes in `known`. */
void scrub__nodes_query_again(const struct scrub_env *env, const struct scrub_nodes *known,
                              struct scrub_nodes *ret_nodes);
/* Request NodeInfo again and replace the responses in n. */
void scrub__nodes_refresh(const struct scrub_env *env, struct scrub_nodes *n);

/* Fill p->replica with the group's storage replicas. Return false if no node has the group. */
bool scrub__collect_replicas(struct scrub_run *p, const struct scrub_nodes *nodes);

/* ---- the steps of a run */
/* Wait until the archive has everything that was written to the table before this call. The leader
 * of each group logs a scrub marker, and the call then waits for all markers together. For a group
 * that has ended, it waits for the last log entry. It does not wait for a group that is deleted
 * before or during the call. ret_why describes a failure.
 *
 * Errors  TC_EUNAVAILABLE  a group has no leader; TC_ETIMEOUT  the archive lags; TC_ECLOSED
 */
TC_MUST_USE tc_err scrub__sync_archive(const struct scrub_env *env, const struct scrub_nodes *nodes,
                                       uint64_t table_id, struct tc_buf *ret_why);

/* Have the leader log a scrub marker, and store its index in p->index. */
tc_err scrub__log_marker(struct scrub_run *p);
/* Log a scrub marker and fetch every replica's vector of content checksums at its index. */
void scrub__fetch_vectors(struct scrub_run *p);
/* Compare the replicas and the reference, and set the "vectors" and "reference" checks. */
void scrub__compare_vectors(struct scrub_run *p);

/* Add findings for the individual keys in the buckets in which the copies differ. */
void scrub__find_differing_keys(struct scrub_run *p, const struct compare_result *v);

/* Compare the reference with the other regions, release their floors, and set the "regions" check.
 */
void scrub__check_regions(struct scrub_run *p);

/* Have every replica verify its live pages, and set the "pages" check. */
void scrub__check_pages(struct scrub_run *p);

/* Get and set the recently verified part of the group's archive. Setting a zeroed struct marks the
 * whole archive as unverified. */
struct scrub_verified_prefix scrub__get_verified(const struct scrub_run *p);
void scrub__set_verified(const struct scrub_run *p, const struct scrub_verified_prefix *known);

/* If a snapshot is due and the reference replica equals the storage replicas, store it as a
 * snapshot. If damage to the archive prevented building the reference replica, store a copy of a
 * storage replica instead. */
void scrub__write_snapshot(struct scrub_run *p);

/* If all copies are equal, remove the archived data that is not needed for any retained restore
 * point. */
void scrub__trim_archive(struct scrub_run *p);

/* Verify the archive, set the "archive" check, and build the reference at p->index if possible. */
void scrub__check_archive(struct scrub_run *p);

#endif
