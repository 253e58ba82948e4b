/* What the archive's part of a pass is made of; see pass_private.h. */
#ifndef TC_SCRUB_PASS_ARCHIVE_PRIVATE_H
#define TC_SCRUB_PASS_ARCHIVE_PRIVATE_H

#include "engine/archive/tails.h"
#include "scrub/pass/pass_private.h"

/* An empty reference, if the mark is set and archived; else the check says why there is none. */
void pass__archive_begin(struct pass *p, const struct archive_manifest *m);
/* The reference has been fed: record its sums, or give up if it has not reached the mark. */
void pass__archive_finish(struct pass *p);
/* Load the newest manifest once it covers the mark or the wait is over. */
TC_MUST_USE tc_err pass__archive_wait(struct pass *p, struct archive_manifest *m);
/* Drop the reference and say why there is none. */
void pass__archive_give_up(struct pass *p, const char *why);
/* Read one object and hold it against the checksum the manifest has of it. TC_ECORRUPT: missing or
 * damaged, and a finding names it. */
tc_err pass__archive_read(struct pass *p, const char *key, uint32_t crc, struct tc_buf *object);
/* All that is archived of a group, as archive_log_load tells. */
TC_MUST_USE tc_err pass__archive_log(const struct pass *p, uint64_t group_id,
                                     struct archive_manifest *ret_manifest);
/* Read and decode one segment of m; it lies in p's buffers or in m. TC_ECORRUPT: a finding was
 * added. */
tc_err pass__archive_load(struct pass *p, const struct archive_manifest *m,
                          const struct archive_segment_ref *ref,
                          struct archive_segment *ret_segment);
/* Read one segment of m and feed the reference its entries up to last. TC_ECORRUPT: a finding was
 * added; others: the segment could not be read. */
tc_err pass__archive_segment(struct pass *p, const struct archive_manifest *m,
                             const struct archive_segment_ref *ref, uint64_t last);
/* The last segment that begins by then; times rise. Of one that was cut off when a group went on
 * below its archive's end, the time of the newest write is not known. */
size_t pass__archive_begun(const struct archive_manifest *m, uint64_t at_ms);
/* The snapshot that a restore to at_ms starts from includes the whole segment. Such a segment has
 * no later write and does not end the log, so damage to it does not affect the restore. */
bool pass__archive_is_covered(const struct archive_manifest *m,
                              const struct archive_segment_ref *ref, uint64_t at_ms);
/* The first segment that may hold the entry which ended the log. Segments say when their newest
 * write came, but not when a split or merge ended the log: that stands in the last one, or before
 * some that only say who led. */
size_t pass__archive_end(const struct archive_manifest *m);
/* Feed p's reference the log that m names, up to last. TC_ENOTFOUND: it does not lead there. After
 * TC_ECORRUPT there may be no reference any more. */
tc_err pass__archive_replay(struct pass *p, const struct archive_manifest *m, uint64_t last);
/* The group of m was split off another one or merged from two: begin the reference with what their
 * archive holds up to their ends, and what their own parents' holds. */
void pass__archive_line(struct pass *p, const struct archive_manifest *m);
/* The newest sound snapshot at or below the mark becomes the reference's start. Older ones are read
 * if that was not done lately. */
tc_err pass__archive_snapshots(struct pass *p, const struct archive_manifest *m);
/* Read one snapshot of group group_id; feed: into the reference, which is empty. TC_ECORRUPT: a
 * finding was added. After an error the reference is of no use. */
tc_err pass__archive_snapshot(struct pass *p, uint64_t group_id,
                              const struct archive_snapshot_ref *ref, bool feed);

/* replica_copy.c: a new pass at a later mark, whose reference was copied from a replica and equals
 * all replicas. The replicas of `from` must agree at its mark. m is its manifest, and is reloaded.
 * End the new pass with pass__end.
 *   Errors   TC_ESTALE  the copy differs; TC_ECLOSED; those of the replicas and the archive */
TC_MUST_USE tc_err pass__replica_copy(const struct pass *from, struct archive_manifest *m,
                                      struct pass **ret_pass);

/* damage.c: record a segment or snapshot of the pass's own group that has caused one finding. */
void pass__damage_note(struct pass *p, const struct archive_waste *object);
bool pass__damage_has_snapshot(const struct pass *p, uint64_t index);
/* All damage that the pass has found lies in objects that m does not name. */
bool pass__damage_is_gone(const struct pass *p, const struct archive_manifest *m);

/* Put what the manifest names into the result, in place of what stood there. */
void pass__archive_tell(struct pass *p, const struct archive_manifest *m);
/* Why a snapshot that was due was not written. */
void pass__archive_tell_problem(struct pass *p, const char *why);

#endif
