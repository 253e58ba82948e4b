/* Private functions with which a scrub run reads the archive. See also run_private.h. */
#ifndef TC_SCRUB_RUN_ARCHIVE_PRIVATE_H
#define TC_SCRUB_RUN_ARCHIVE_PRIVATE_H

#include "engine/archive/snapshot.h"
#include "engine/archive/tails.h"
#include "scrub/run/run_private.h"

/* Create an empty reference replica if the scrub marker has been logged and archived. Otherwise
 * record in the "reference" check why no reference replica was created. */
void scrub__begin_reference(struct scrub_run *p, const struct archive_manifest *m);
/* Record the content checksums of the completed reference replica. Abandon the reference if it has
 * not reached the scrub marker. */
void scrub__finish_reference(struct scrub_run *p);
/* Load the newest manifest, waiting up to env->archive_wait_ms for it to include the scrub marker.
 * If the group ends or is deleted meanwhile, stop waiting and set p->replica_moved. */
TC_MUST_USE tc_err scrub__wait_for_archive(struct scrub_run *p, struct archive_manifest *m);
/* Free the reference replica and record why the "reference" check did not run. */
void scrub__abandon_reference(struct scrub_run *p, const char *why);
void scrub__abandon_for_scratch_file(struct scrub_run *p, tc_err err);
/* Return `err`, which a call on a reference has returned. If the scratch file caused it, also set
 * p->scratch_err and notify the environment. */
TC_MUST_USE tc_err scrub__note_scratch_error(struct scrub_run *p, tc_err err);
/* Read one object and verify it against its checksum from the manifest.
 * Errors  TC_ECORRUPT  the object is missing or damaged; a finding was added */
tc_err scrub__read_object(struct scrub_run *p, const char *key, uint32_t crc,
                          struct tc_buf *object);
/* Load a group's manifest, extended by the log entries that are in bundles (archive_log_load). */
TC_MUST_USE tc_err scrub__load_manifest(const struct scrub_run *p, uint64_t group_id,
                                        struct archive_manifest *ret_manifest);
/* Read and decode one segment listed in the manifest `m`. The result points into the buffers of `p`
 * or into `m`.
 * Errors  TC_ECORRUPT  damage was found and added as a finding */
tc_err scrub__load_segment(struct scrub_run *p, const struct archive_manifest *m,
                           const struct archive_segment_ref *ref,
                           struct archive_segment *ret_segment);
/* Read one segment listed in the manifest `m`, and apply its entries up to index `last` to the
 * reference replica.
 * Errors  TC_ECORRUPT  damage was found and added as a finding
 *         any other    the read failed */
tc_err scrub__apply_segment(struct scrub_run *p, const struct archive_manifest *m,
                            const struct archive_segment_ref *ref, uint64_t last);
/* The time of a log entry, and whether the entry ends its group's log. */
struct scrub__entry_info {
    bool is_end; /* the entry is a split, seal or merge */
    uint64_t next[2];
    uint64_t left_group_id; /* only for a SEAL entry */
    uint64_t at_ms;         /* 0: the entry has no relevant timestamp */
};
struct scrub__entry_info scrub__read_entry(const struct archive_entry *e);

/* Return the position of the last segment whose first write is at or before at_ms. The search uses
 * the time of the first write, because the time of the last write is unknown for a segment that a
 * restore has truncated. */
size_t scrub__find_segment_at(const struct archive_manifest *m, uint64_t at_ms);
/* A restore to at_ms starts from a snapshot. Return true if that snapshot covers the whole segment.
 * Such a segment has no write after at_ms and does not end the log, so damage to it does not affect
 * the restore. */
bool scrub__segment_is_covered(const struct archive_manifest *m,
                               const struct archive_segment_ref *ref, uint64_t at_ms);
/* Return the position of the first segment that may hold the split or merge entry that ended the
 * log. Manifests do not record that entry. The entry is either in the last segment or followed only
 * by segments that hold nothing but leader changes. */
size_t scrub__find_ending_segment(const struct archive_manifest *m);
/* Apply the log listed in the manifest `m` to the run's reference replica, up to index `last`.
 * Errors  TC_ENOTFOUND  the archived log does not reach that index
 *         TC_ECORRUPT   the log is damaged or cannot be applied; p->reference may be freed
 *         those of the archive and of the scratch file */
tc_err scrub__replay_log(struct scrub_run *p, const struct archive_manifest *m, uint64_t last);
/* Initialize the reference replica of a group that was created by a split or merge. Its initial
 * content is rebuilt from the archives of its ancestors. */
void scrub__rebuild_from_ancestors(struct scrub_run *p, const struct archive_manifest *m);
/* Load the newest intact snapshot at or below the scrub marker into the reference replica. Also
 * verify older snapshots, unless they were verified recently. */
tc_err scrub__check_snapshots(struct scrub_run *p, const struct archive_manifest *m);
/* Read one snapshot of a group. If `feed` is set, load it into the reference replica, which must be
 * empty and is unusable after an error.
 * Errors  TC_ECORRUPT  damage was found and added as a finding */
tc_err scrub__read_snapshot(struct scrub_run *p, uint64_t group_id,
                            const struct archive_snapshot_ref *ref, bool feed);

/* Reads the items of a snapshot in key order, with one part in memory at a time. Damage is added to
 * the findings of `p` and returned as TC_ECORRUPT. Close the reader even after an error. */
struct scrub__snapshot_reader {
    struct scrub_run *p;
    char key[ARCHIVE_OBJECT_KEY_BYTES]; /* of the object that was read last */
    struct tc_buf index;
    struct archive_snapshot snapshot; /* points into `index` */
    struct tc_slice parts;            /* those that have not been read */
    uint32_t part_count;              /* those that have */
    struct tc_buf object;
    struct tc_buf scratch;
    struct tc_slice items; /* the rest of the current part */
};
TC_MUST_USE tc_err scrub__snapshot_open(struct scrub__snapshot_reader *r, struct scrub_run *p,
                                        uint64_t group_id, const struct archive_snapshot_ref *ref);
/* Return the next item, which is valid until the next call, or TC_EEND. */
TC_MUST_USE tc_err scrub__snapshot_next(struct scrub__snapshot_reader *r, struct tc_slice *ret_key,
                                        struct tc_slice *ret_item);
void scrub__snapshot_close(struct scrub__snapshot_reader *r);

/* Return true if the run should write a snapshot at its scrub marker. */
bool scrub__snapshot_is_due(const struct scrub_run *p, const struct archive_manifest *m);

/* Return true if a clean deep scrub would now remove something from the manifest, or delete
 * garbage. This may change `m`, which must be discarded afterwards. */
bool scrub__trim_is_due(const struct scrub_env *env, struct archive_manifest *m);

/* Start a new run at a later scrub marker. Its reference replica is copied from a storage replica,
 * and is then verified to equal all storage replicas. The replicas must have agreed at the scrub
 * marker of the run `from`. `m` is the group's manifest, and is reloaded. Free the new run with
 * scrub__run_end.
 *
 * Errors  TC_ESTALE  the copy differs; TC_ECLOSED; those of the replicas and the archive
 */
TC_MUST_USE tc_err scrub__copy_replica(const struct scrub_run *from, struct archive_manifest *m,
                                       struct scrub_run **ret_pass);

/* Record a damaged segment or snapshot of the run's own group. Call this once per finding. */
void scrub__damage_add(struct scrub_run *p, const struct archive_garbage *object);
bool scrub__damage_has_snapshot(const struct scrub_run *p, uint64_t index);
/* Return true if all damage that the run has found is in objects that the manifest `m` no longer
 * lists. */
bool scrub__damage_is_gone(const struct scrub_run *p, const struct archive_manifest *m);

/* Store the manifest's statistics in the result, replacing earlier values. */
void scrub__report_archive(struct scrub_run *p, const struct archive_manifest *m);
/* Record in the result why the archive could not be changed. The first reason is kept. */
void scrub__report_archive_problem(struct scrub_run *p, const char *why);

#endif
